"""The report's model: the content of ``report.json``, from which page, tables and summary derive."""

from datetime import UTC, datetime, tzinfo
from typing import Any
from zoneinfo import ZoneInfo

from pydantic import BaseModel, ConfigDict

from sim.measure.actors import Actors
from sim.measure.columns import Tally
from sim.measure.contention.concentration import Concentration, Fairness
from sim.measure.contention.crowds import CrowdFigures
from sim.measure.contention.race_count import Races
from sim.measure.drivers.active_drivers import ActiveDrivers
from sim.measure.drivers.results import Activity, Drivers
from sim.measure.drivers.vehicle_outcomes import ClassOutcomes, HourlyService, Service
from sim.measure.faults.bystanders import Bystanders
from sim.measure.faults.effects import Fault
from sim.measure.faults.never_decided import NeverDecided
from sim.measure.faults.outages import Outages
from sim.measure.headroom.estimate import Headroom
from sim.measure.latency import LatencyPair
from sim.measure.latency_breakdown import Queues, SlowRequest, WaySpread
from sim.measure.limits.judging import LimitVerdict
from sim.measure.node_record import GossipRates, Usage
from sim.measure.nodes import NodeFigures
from sim.measure.operation_table import OperationCounts, bookings, main_booking
from sim.measure.own_figures import OwnFigure
from sim.measure.partners import CompanyCharges
from sim.measure.points import Occupancy, PointFigures
from sim.measure.propagation.figures import StalenessFigures
from sim.measure.refusals_by_view import RefusedByView
from sim.measure.request_figures import Requests
from sim.measure.run_metadata import MODEL, OCPP, VIRTUAL, Agreed, Gauge, GeneratorHealth, ProcessUse
from sim.measure.site_power.economics import SiteEconomics
from sim.measure.site_power.power import SitePower
from sim.measure.stations import StationLoad
from sim.measure.throughput import Throughput
from sim.measure.timeline import Heatmap, LatencyOverTime, Timeline
from sim.measure.waiting import LineFigures
from sim.report.control.comparison import Control
from sim.report.diagram import Diagram
from sim.report.findings import Finding
from sim.report.own_checks.results import CheckResult
from sim.report.verdict import Promise
from sim.report.wording import clock, duration
from sim.scenario.report_kind import ReportKind

SCHEMA_VERSION = 3
"""Version of the schema of ``report.json``.

Must be raised when a member is removed or changes its meaning, but not for new members.
"""


class Run(BaseModel):
    """Identification of the run, and how to repeat the run."""

    model_config = ConfigDict(frozen=True, defer_build=True)

    name: str
    description: str
    """The scenario's description."""
    seed: int
    """Seed of all random draws."""
    mode: str
    """Mode of the run, such as ``virtual`` or ``local``."""
    scenario_hash: str
    """Hash of the resolved scenario."""
    trace_hash: str | None
    """Trace hash of a virtual run, equal for equal scenarios."""
    run_id: str
    """Id of the run, which is part of the run's idempotency keys, and in remote runs of the drivers' names."""
    started: datetime
    """Start of the run, by the wall clock."""
    command: str
    """The command that started the run."""
    versions: dict[str, str]
    """Versions of the software that played the run."""
    duration_s: float
    """Length of the run in the history's time: real time, or virtual time."""
    scale: float
    """Seconds of the scenario's time per second of the history's."""
    civil_start: datetime
    """Start of the run in the scenario's time and time zone."""
    civil_end: datetime
    """End of the run in the scenario's time and time zone."""
    vehicles: int
    """Number of vehicles."""
    points: int
    """Number of points."""
    nodes: int
    """Number of nodes."""
    through_api: bool = False
    """Whether requests went through the nodes' HTTP API. Applies to virtual runs."""
    planted: str | None = None
    """Name of the planted bug, or None if no bug was planted."""
    figures: dict[str, int] = {}
    """Counters of the simulated world of a virtual run."""
    aborted_by: str | None = None
    """The limit that aborted the run."""
    ignored: list[str] = []
    """Keys of the scenario that had no effect in this mode.

    For a run without nodes, whole sections such as ``faults``.
    """
    vehicles_expected: float | None = None
    """Mean of ``vehicles`` over all seeds, or None if the number isn't drawn."""
    sweep_command: str | None = None
    """Command that shows how much runs with other seeds differ, or None if the vehicles aren't drawn or the run is
    about servers.
    """
    cpu: str | None = None
    """Name of the CPU profile of a virtual run, or None if computing took no time."""
    time_zone: str | None = None
    """The scenario's time zone, or None if all times have the offset of ``civil_start``."""
    users: int = 0
    """The highest number of users in a closed model, whose visits ``vehicles`` counts; otherwise 0."""
    has_ramp: bool = False
    """Whether the load follows ``fleet.ramp``."""
    has_times_of_day: bool = True
    """Whether times are shown as times of day. If false, they are shown as the scenario's time since the start."""
    has_wishes: bool = True
    """Whether the scenario is about the energy that drivers want. If false, the summary and the page leave that energy out."""

    @property
    def zone(self) -> tzinfo:
        """The time zone of clock times."""
        return ZoneInfo(self.time_zone) if self.time_zone else self.civil_start.tzinfo or UTC

    @property
    def local_start(self) -> datetime:
        """``civil_start`` in the time zone of clock times."""
        return self.civil_start.astimezone(self.zone)

    @property
    def axis_start(self) -> datetime | None:
        """The time of day at which a chart's axis begins, or None if the axis shows the time since the start."""
        return self.local_start if self.has_times_of_day else None

    @property
    def has_nodes(self) -> bool:
        """Whether nodes answered the requests."""
        return self.mode not in (MODEL, OCPP)

    @property
    def is_virtual(self) -> bool:
        """Whether the run was in virtual time, so that latencies are simulated."""
        return self.mode == VIRTUAL

    def clock(self, civil_ms: int, *, seconds: bool = False) -> str:
        """Format a time of the scenario: ``12 min``, or ``07:12`` with the date if the run lasted a day or more."""
        if not self.has_times_of_day:
            return duration(max(0, civil_ms / 1000 - self.civil_start.timestamp()))
        return clock(civil_ms, self.zone, seconds=seconds, date=(self.civil_end - self.civil_start).days > 0)

    def clock_at(self, at_s: float) -> str:
        """Format a time of the history as the scenario's time."""
        return self.clock(round((self.civil_start.timestamp() + at_s * self.scale) * 1000), seconds=True)

    def both_times(self, at_s: float) -> str:
        """Format a time of the history as the scenario's time, followed by the history's time if that reads otherwise."""
        civil = self.clock_at(at_s)
        return civil if civil == duration(at_s) else f"{civil} ({duration(at_s)})"


class Note(BaseModel):
    """A warning or assumption to read before the figures, such as a limit or a default that changed the figures."""

    model_config = ConfigDict(frozen=True, defer_build=True)

    key: str
    """The scenario key that the note is about."""
    text: str
    """Text of the note in whole sentences: what happened, why, and what to do."""
    vehicles: int | None = None
    """Number of affected vehicles, or None if the note isn't about single vehicles."""
    is_warning: bool = True
    """True for a warning: the figures may not answer the question asked. False for an assumption behind the figures."""

    @property
    def is_about_import(self) -> bool:
        """Whether the note only says how a file of prices, load or solar power was read, without doubts about the
        amounts.
        """
        is_of_file = self.key in ("power.prices", "power.load", "power.solar") and self.vehicles is None
        doubts = (" gap", "VAT", "for cents", "kWp", "running total", "network.currency")
        return is_of_file and not any(words in self.text for words in doubts)

    @staticmethod
    def assumption(key: str, text: str, vehicles: int | None = None) -> Note:
        """Return a note that is no warning."""
        return Note(key=key, text=text, vehicles=vehicles, is_warning=False)


class Report(BaseModel):
    """The report of a run: verdict, promises, limits and all measured figures."""

    model_config = ConfigDict(frozen=True, defer_build=True)

    schema_version: int
    """Version of this schema. Rises when a member is removed or changes its meaning, but not for new members."""
    run: Run
    verdict: str
    """Verdict of the run: ``PASS``, ``FAIL`` or ``INVALID``."""
    explanation: str
    """The verdict's reasons."""
    promises: dict[str, Promise]
    """The audit's result, for ``P1`` to ``P16``."""
    generator: GeneratorHealth
    slo: list[LimitVerdict]
    """Results of the scenario's limits."""
    operations: dict[str, OperationCounts]
    """Outcomes by kind of request."""
    latency_ms: dict[str, dict[str, LatencyPair]]
    """Latencies by kind of request, then by outcome; ``all`` is all outcomes together."""
    heatmap: Heatmap | None
    """Latency heatmap of the more frequent kind of reservation request, or None if there were no such requests."""
    ways: list[WaySpread]
    """Latency breakdown by kind of request."""
    slowest: list[SlowRequest]
    """The ten slowest requests."""
    timeline: Timeline
    concentration: Concentration
    fairness: Fairness
    refused_by_view: RefusedByView
    staleness: StalenessFigures
    gauges: list[Gauge]
    """The highest value of each limited resource of the nodes, in virtual runs."""
    agreed: Agreed | None
    """How fast views agreed with their owners at the end, if measured."""
    queues: Queues
    resources: list[ProcessUse]
    """CPU time of each process.

    Given in local runs on Linux, together with memory, and in virtual runs with a CPU profile.
    """
    fates: list[ClassOutcomes]
    """Outcomes of vehicles by class."""
    points: list[PointFigures]
    """Demand and use of each point."""
    nodes: list[NodeFigures]
    """Demand and use of each node's points, summed by node."""
    faults: list[Fault]
    """Each fault, with the outcomes of requests and the staleness of views during the fault."""
    occupancy: Occupancy
    """When the 120 busiest points were reserved and used."""
    scenario: str
    """The resolved scenario, as YAML."""
    service: Service | None = None
    """Number of vehicles that charged, and the waiting times; None in files of older versions."""
    service_by_hour: list[HourlyService] = []
    """The figures of ``service`` by the hour of the day in which the vehicles decided to charge."""
    drivers: Drivers = Drivers(0, {})
    """The drivers' results: outcomes, waiting times, and when and where chargers were scarce."""
    outages: Outages | None = None
    """Chargers that failed, or were out of service by plan; None in files of older versions."""
    stations: StationLoad | None = None
    """The behaviour of the central system as observed by the charging stations, or None if there were no stations."""
    power: list[SitePower] = []
    """Power and energy of each site, over the whole run; also the tables ``sites`` and ``site_classes``."""
    economics: list[SiteEconomics] = []
    """Yearly revenue and costs of each site that has the key ``economics``."""
    companies: list[CompanyCharges] = []
    """Charges and debts between companies, in runs with ``network.companies``."""
    lines: list[LineFigures] = []
    """Entries and waiting times of the waiting lines by site, in runs with ``asks_for: line``."""
    notes: list[Note] = []
    """Limits and defaults that changed the figures, warnings first."""
    diagrams: list[Diagram] = []
    """Sequence diagrams: violations, the most contended races, a trip."""
    balance_problems: list[str] = []
    """Errors that the audit has found in the sites' balances. With any error, the verdict is not ``PASS``."""
    checks: list[CheckResult] = []
    """The results of the user's own checks."""
    races: Races | None = None
    """Counts of races for points, or None if the run had no nodes or the file is of an older version."""
    control: Control | None = None
    """Result of the control run (``--control``): the same drivers without concurrency control."""
    latency_over_time: LatencyOverTime | None = None
    """p50, p95 and p99 of the same requests as in ``heatmap``, or None if there were no such requests or the file
    is of an older version.
    """
    crowds: list[CrowdFigures] = []
    """The results of each entry of ``fleet.crowds``, and of the random crowds."""
    findings: list[Finding] = []
    """The reasons why the run did not pass, the worst first; empty in files of older versions."""
    throughput: Throughput | None = None
    """Requests sent, decided and failed per second, or None if no node was asked or the file is of an older version."""
    kind: ReportKind = "site"
    """The layout of the page and of the summary: ``load`` leads with requests, and ``site`` with drivers and power."""
    requests: Requests | None = None
    """Counts, rates and latencies of the requests, or None if no node was asked or the file is of an older version."""
    usage: Usage | None = None
    """CPU, memory, gossip and queues of each node over time; None without nodes, and in files of older versions."""
    gossip: GossipRates | None = None
    """MQTT messages per second over time; None without gossip between nodes, and in files of older versions."""
    active_drivers: ActiveDrivers | None = None
    """Drivers and users over time; None without requests to nodes, and in files of older versions."""
    actors: Actors | None = None
    """Mailboxes, suspicions and each node's views; None without requests to nodes, and in files of older versions."""
    headroom: Headroom | None = None
    """How many times the load the nodes would take; None without nodes, and in files of older versions."""
    bystanders: list[Bystanders] = []
    """The cost of each fault and each entry of large crowds to the other requests."""
    never_decided: NeverDecided | None = None
    """The requests of all faults together that were never decided; None without faults, and in files of older versions."""
    undecided_visits: int | None = None
    """Number of drivers in the whole run who gave up or were lost for lack of a decision; None in files of older versions."""
    own_figures: list[OwnFigure] = []
    """The figures that the user's behaviours have recorded."""

    @property
    def load_s(self) -> float:
        """Length of the load in the history's time; of the whole run in files of older versions."""
        return self.timeline.load_s or self.run.duration_s

    @property
    def has_waits(self) -> bool:
        """Whether the run says anything about waits in mailboxes. Without CPU time, only locks and disks cause any."""
        return not self.run.is_virtual or self.run.cpu is not None or any(queue.max_ms for queue in self.queues.nodes)

    @property
    def has_only_crowds(self) -> bool:
        """Whether crowds were the whole load, so that there is nothing to say about charging."""
        return bool(self.crowds) and not self.run.vehicles and self.stations is None

    def to_json(self) -> dict[str, Any]:
        """Return the content of ``report.json``."""
        return self.model_dump(mode="json")

    @property
    def warnings(self) -> list[str]:
        """The texts of the notes that are warnings."""
        return [note.text for note in self.notes if note.is_warning]

    @property
    def assumptions(self) -> list[str]:
        """The texts of the notes that are assumptions."""
        return [note.text for note in self.notes if not note.is_warning]

    @property
    def bookings(self) -> Tally:
        """Counts of all requests to reserve: reservations and whole trips."""
        return bookings(self.operations)

    @property
    def activity(self) -> Activity:
        """The vehicles over the whole run."""
        drivers = self.drivers
        on_timeline = Activity(self.timeline.civil_bucket_ms, drivers.under_way, drivers.charging, drivers.idle)
        return drivers.whole_run or on_timeline

    @property
    def main_booking(self) -> str:
        """The more frequent kind of request to reserve: ``reserve`` or ``trip``."""
        return main_booking(self.operations)

    @property
    def trips(self) -> Tally:
        """All requests for trips."""
        found = self.operations.get("trip")
        return Tally() if found is None else found.total
