"""The report's model: the content of ``report.json``, from which page, tables and summary derive."""

from datetime import UTC, datetime, tzinfo
from typing import Any
from zoneinfo import ZoneInfo

from pydantic import BaseModel, ConfigDict

from sim.measure.columns import Tally
from sim.measure.companies import CompanyCharges
from sim.measure.contention import Concentration, Fairness
from sim.measure.drivers import Drivers
from sim.measure.economics import SiteEconomics
from sim.measure.faults import Fault
from sim.measure.latency import LatencyPair
from sim.measure.latency_breakdown import Queues, SlowRequest, WaySpread
from sim.measure.limits import LimitVerdict
from sim.measure.lines import LineFigures
from sim.measure.nodes import NodeFigures
from sim.measure.ocpp import OCPP, StationLoad
from sim.measure.operation_table import OperationCounts, bookings, main_booking
from sim.measure.outages import Outages
from sim.measure.points import Occupancy, PointFigures
from sim.measure.power import SitePower
from sim.measure.race_count import Races
from sim.measure.run_metadata import MODEL, VIRTUAL, Agreed, Gauge, GeneratorHealth, ProcessUse
from sim.measure.staleness import RefusedByView, StalenessFigures
from sim.measure.timeline import Heatmap, LatencyOverTime, Timeline
from sim.measure.vehicle_outcomes import ClassOutcomes, HourlyService, Service
from sim.report.control import Control
from sim.report.diagram import Diagram
from sim.report.verdict import Promise
from sim.report.wording import clock

SCHEMA_VERSION = 3
"""Raise it when a member is removed or changes its meaning; not for new members."""


class Run(BaseModel):
    """Identification of the run, and how to repeat it."""

    model_config = ConfigDict(frozen=True, defer_build=True)

    name: str
    description: str
    """The scenario's description."""
    seed: int
    """Seed of all random draws."""
    mode: str
    """How it was played, such as ``virtual`` or ``local``."""
    scenario_hash: str
    """Hash of the resolved scenario."""
    trace_hash: str | None
    """Virtual runs: the trace hash, equal for equal scenarios."""
    run_id: str
    """Part of its idempotency keys, and in remote runs of its drivers' names."""
    started: datetime
    """When it began, by the wall clock."""
    command: str
    """The command that started it."""
    versions: dict[str, str]
    """Versions of the software that played it."""
    duration_s: float
    """In the history's time: real time, or virtual time."""
    scale: float
    """Seconds of the scenario's time per second of the history's."""
    civil_start: datetime
    """The scenario's time at the beginning, in its time zone."""
    civil_end: datetime
    """The same at the end."""
    vehicles: int
    """Number of vehicles."""
    points: int
    """Number of points."""
    nodes: int
    """Number of nodes."""
    through_api: bool = False
    """Virtual runs: whether requests went through the nodes' HTTP API."""
    planted: str | None = None
    """The planted bug, if there was one."""
    figures: dict[str, int] = {}
    """Virtual runs: counters of the simulated world."""
    aborted_by: str | None = None
    """The limit that aborted the run."""
    ignored: list[str] = []
    """Keys of the scenario that had no effect in this mode; of a run without nodes, whole parts such as ``faults``."""
    vehicles_expected: float | None = None
    """Mean of ``vehicles`` over all seeds; None: the number isn't drawn."""
    sweep_command: str | None = None
    """Command that shows how much runs with other seeds differ. None: the vehicles aren't drawn, or the run is about
    servers."""
    cpu: str | None = None
    """Virtual runs: the name of the CPU profile; None: computing took no time."""
    time_zone: str | None = None
    """The scenario's; None: its times have the offset of ``civil_start`` throughout."""

    @property
    def zone(self) -> tzinfo:
        """The time zone of clock times."""
        return ZoneInfo(self.time_zone) if self.time_zone else self.civil_start.tzinfo or UTC

    @property
    def local_start(self) -> datetime:
        """``civil_start`` in that zone."""
        return self.civil_start.astimezone(self.zone)

    @property
    def has_nodes(self) -> bool:
        """Whether nodes answered the requests."""
        return self.mode not in (MODEL, OCPP)

    @property
    def is_virtual(self) -> bool:
        """Whether it ran in virtual time. Its latencies are simulated."""
        return self.mode == VIRTUAL

    def clock(self, civil_ms: int, *, seconds: bool = False) -> str:
        """Format a time of the scenario, with the date if it is longer than a day."""
        return clock(civil_ms, self.zone, seconds=seconds, date=(self.civil_end - self.civil_start).days > 0)


class Note(BaseModel):
    """What to know before reading the figures: a limit or a default changed them."""

    model_config = ConfigDict(frozen=True, defer_build=True)

    key: str
    """The key of the scenario that changes it."""
    text: str
    """What happened, why, and what to do, in whole sentences."""
    vehicles: int | None = None
    """Vehicles that it affected; None: it isn't about single vehicles."""
    is_warning: bool = True
    """True: the figures may not answer the question that was asked. False: an assumption that they rest on."""

    @property
    def is_about_import(self) -> bool:
        """Whether it says how a file of prices, load or solar power was read, and has no doubt about its amounts."""
        is_of_file = self.key in ("power.prices", "power.load", "power.solar") and self.vehicles is None
        doubts = (" gap", "VAT", "for cents", "kWp", "running total", "network.currency")
        return is_of_file and not any(words in self.text for words in doubts)

    @staticmethod
    def assumption(key: str, text: str, vehicles: int | None = None) -> "Note":
        """Return a note that is no warning."""
        return Note(key=key, text=text, vehicles=vehicles, is_warning=False)


class Report(BaseModel):
    """A report."""

    model_config = ConfigDict(frozen=True, defer_build=True)

    schema_version: int
    """Rises when a member is removed or changes its meaning; not for new members."""
    run: Run
    verdict: str
    """``PASS``, ``FAIL`` or ``INVALID``."""
    explanation: str
    """The verdict's reasons."""
    promises: dict[str, Promise]
    """The audit's result, for ``P1`` to ``P16``."""
    generator: GeneratorHealth
    slo: list[LimitVerdict]
    """Limits of the scenario."""
    operations: dict[str, OperationCounts]
    """Outcomes by kind of request."""
    latency_ms: dict[str, dict[str, LatencyPair]]
    """By kind of request, then by outcome; ``all`` is all outcomes together."""
    heatmap: Heatmap | None
    """Latencies of the more frequent kind of request to reserve. None: there were none."""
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
    """Virtual runs: the highest value of each limited resource of the nodes."""
    agreed: Agreed | None
    """How fast views agreed with their owners at the end, if measured."""
    queues: Queues
    resources: list[ProcessUse]
    """CPU time of each process: in local runs on Linux, with its memory, and in virtual runs with a CPU profile."""
    fates: list[ClassOutcomes]
    """Outcomes of vehicles by class."""
    points: list[PointFigures]
    """Demand and use of each point."""
    nodes: list[NodeFigures]
    """The same sums for each node."""
    faults: list[Fault]
    """Each fault, and what requests and views met meanwhile."""
    occupancy: Occupancy
    """When the 120 busiest points were reserved and used."""
    scenario: str
    """The resolved scenario, as YAML."""
    service: Service | None = None
    """Vehicles that charged and their waiting time; None in files of older versions."""
    service_by_hour: list[HourlyService] = []
    """The same by hour of the day in which the vehicles decided to charge."""
    drivers: Drivers = Drivers(0, {})
    """Outcomes that add up, waiting times, and when and where chargers were short."""
    outages: Outages | None = None
    """Chargers that failed, or were out of service by plan; None in files of older versions."""
    stations: StationLoad | None = None
    """What charging stations saw of their central system; None: there were none."""
    power: list[SitePower] = []
    """Power and energy of each site, over the whole run; also the tables ``sites`` and ``site_classes``."""
    economics: list[SiteEconomics] = []
    """A year of each site that has the key ``economics``."""
    companies: list[CompanyCharges] = []
    """With ``network.companies``: who charged where, and who owes whom."""
    lines: list[LineFigures] = []
    """With ``asks_for: line``: who waited at which site, and for how long."""
    notes: list[Note] = []
    """Limits and defaults that changed the figures, warnings first."""
    diagrams: list[Diagram] = []
    """Sequence diagrams: violations, the fiercest races, a trip."""
    balance_problems: list[str] = []
    """What the audit has found wrong in the sites' balances. The verdict is then not ``PASS``."""
    races: Races | None = None
    """None: the run had no nodes, or the file is of an older version."""
    control: Control | None = None
    """With ``--control``: what the same drivers cause without concurrency control."""
    latency_over_time: LatencyOverTime | None = None
    """p50, p95 and p99 of the same requests as in ``heatmap``. None: there were none, or the file is of an older version."""

    def to_json(self) -> dict[str, Any]:
        """Return the content of ``report.json``."""
        return self.model_dump(mode="json")

    @property
    def warnings(self) -> list[str]:
        """The texts of the notes that are warnings."""
        return [note.text for note in self.notes if note.is_warning]

    @property
    def assumptions(self) -> list[str]:
        """The texts of the other notes."""
        return [note.text for note in self.notes if not note.is_warning]

    @property
    def bookings(self) -> Tally:
        """Counts of all requests to reserve: reservations and whole trips."""
        return bookings(self.operations)

    @property
    def main_booking(self) -> str:
        """The more frequent kind of request to reserve: ``reserve`` or ``trip``."""
        return main_booking(self.operations)

    @property
    def trips(self) -> Tally:
        """All requests for trips."""
        found = self.operations.get("trip")
        return Tally() if found is None else found.total
