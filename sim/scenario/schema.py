"""The scenario schema: what a scenario file may contain. Units are in the key names; defaults suit an ordinary run."""

import re
from collections import Counter
from collections.abc import Iterator
from datetime import UTC, datetime, timedelta, tzinfo
from typing import Annotated, Any, Literal
from zoneinfo import ZoneInfo

from pydantic import AfterValidator, AwareDatetime, BeforeValidator, Field, model_validator

from nodes.documents.problems import found
from nodes.documents.table_cells import written_time
from nodes.domain.fields import Member
from nodes.domain.point import Terms
from nodes.domain.tariff import CURRENCY_PATTERN
from nodes.responses.record_models import ModelOf
from nodes.util.time_zones import checked_time_zone, is_time_zone
from sim.scenario._ramp import RATE_PER_S_MAX, RampPoint, steps_of_ramp, vehicles_of_ramp
from sim.scenario.faults import BaseFault, Fault
from sim.scenario.limits import Limit
from sim.scenario.quantities import NOT_NODES, YEAR_S, Name, NodeId, ScenarioModel, Seconds, Share
from sim.scenario.random_faults import RandomFaults
from sim.scenario.sites import ChargerKind, Site, SiteChargers, area_around
from sim.scenario.stations import Stations
from sim.scenario.sweep import Sweep
from sim.scenario.vehicle_class import VehicleClass
from sim.scenario.virtual import Virtual
from sim.scenario.week import ByTime, Step, mean_arrivals, steps_by_time


class Client(ScenarioModel):
    """HTTP client of the vehicles. Times are in wall-clock time."""

    timeout_ms: Annotated[int, Field(ge=10, le=60_000)] = 5_000
    """How long a vehicle waits for a response. After that it doesn't know whether the request had an effect."""
    connections_max: Annotated[int, Field(ge=1, le=1_000)] = 64
    """Connections to one node. Further requests wait for a free one, and count as sent late."""
    retries_max: Annotated[int, Field(ge=0, le=20)] = 4
    """Retries with the same idempotency key after a timeout, a 429 or a 503."""


class Generator(ScenarioModel):
    """Checks that the load generator kept up with the schedule, in local and remote runs."""

    late_ms_p99_max: Annotated[float, Field(gt=0)] = 250
    """99th percentile of how late requests are sent, in wall-clock ms. Above it the run is INVALID: it measured the
    load generator, not the nodes."""
    begun_share_max: Share = 0.05
    """Share of the requests to reserve that may be refused because their window had begun on arrival. Above it the run
    is INVALID: ``time.scale`` is so high that the time a request takes decides who gets a point. Requests during
    faults don't count."""


def _as_iso(value: object) -> object:
    """Return a time such as ``05.06.2026 15:00`` in ISO 8601, with its offset if it has one; other values as they are.

    Raises ``ValueError`` for a date that has two meanings or none.
    """
    if not isinstance(value, str) or value[4:5] == "-" or not re.search(r"\d[./ -]\w+\.?[./ -]\d", value):
        return value
    return written_time(value).isoformat()


def _with_offset(value: object) -> object:
    """Reject times without an offset, and plain numbers, which pydantic would read as seconds since 1970."""
    value = _as_iso(value)
    if not isinstance(value, datetime) and not (isinstance(value, str) and value[4:5] == "-"):
        raise ValueError(f"expected a time with a time zone, such as 2026-05-04T07:00:00-03:00, found {found(value)}")
    if (local := _without_offset(value)) is not None:
        raise ValueError(f"expected a UTC offset, such as {local.isoformat()}-03:00, or the key time_zone")
    return value


def _without_offset(value: object) -> datetime | None:
    """Return the time in a text that names no offset; None for all else."""
    try:
        text = _as_iso(value)
        time = datetime.fromisoformat(text) if isinstance(text, str) else None
    except ValueError:
        return None
    return time if time is not None and time.tzinfo is None else None


def _in_time_zone(data: object, *keys: str) -> object:
    """Add the offset of a section's ``time_zone`` to its times without one. What is wrong is left for the fields to say."""
    name = data.get("time_zone") if isinstance(data, dict) else None
    if not isinstance(data, dict) or name is None:
        return data
    zone = ZoneInfo(name) if isinstance(name, str) and is_time_zone(name) else UTC  # one error is enough
    local = {key: time for key in keys if (time := _without_offset(data.get(key))) is not None}
    return data | {key: time.replace(tzinfo=zone).isoformat() for key, time in local.items()}


def _as_code(value: object) -> object:
    """Return a currency's code in capitals."""
    if isinstance(value, str) and not re.fullmatch(CURRENCY_PATTERN, value.upper()):
        raise ValueError(f"expected the three letters of ISO 4217, such as EUR, USD or BRL, found {found(value)}")
    return value.upper() if isinstance(value, str) else value


def _check_year(value: datetime) -> datetime:
    """Reject years that milliseconds since 1970 can't represent in the nodes' range."""
    if not 1970 < value.year < 9000:
        raise ValueError("expected a year from 1971 to 8999")
    return value


Moment = Annotated[AwareDatetime, Field(strict=False), BeforeValidator(_with_offset), AfterValidator(_check_year)]


_START = "2026-05-04T07:00:00"


class Time(ScenarioModel):
    """When the scenario takes place, how long, and how fast. *Civil time* is the scenario's own time, which passes
    ``scale`` times as fast as the wall clock.
    """

    start: Moment = datetime.fromisoformat(f"{_START}+00:00")
    """Civil time at which the scenario begins: RFC 3339, or ``05.06.2026 15:00``. Without a UTC offset it is local time in
    ``time_zone``."""
    time_zone: Annotated[str, AfterValidator(checked_time_zone)] | None = None
    """IANA time zone of all clock times, such as ``Europe/Lisbon``. Default: the UTC offset of ``start``."""
    duration_s: Annotated[float, Field(gt=0, le=YEAR_S, allow_inf_nan=False)]
    """How long vehicles keep arriving, in seconds of civil time."""
    drain_s: Seconds = 3_600
    """How long after ``duration_s`` vehicles may go on charging, in seconds of civil time. Then all must unplug.
    Default: until the last vehicle has left."""
    scale: Annotated[float, Field(gt=0, le=10_000, allow_inf_nan=False)] = 60
    """Seconds of civil time per second of wall-clock time, in local and remote runs."""

    @model_validator(mode="before")
    @classmethod
    def _start_in_time_zone(cls, data: object) -> object:
        if isinstance(data, dict) and data.get("time_zone") is not None:
            data = {"start": _START} | data
        return _in_time_zone(data, "start")

    @property
    def zone(self) -> tzinfo:
        """The time zone of clock times."""
        if self.time_zone is not None:
            return ZoneInfo(self.time_zone)
        assert self.start.tzinfo is not None, "``Moment`` has an offset"
        return self.start.tzinfo


class PointKind(ChargerKind):
    """A type of charging point."""

    share: Annotated[float, Field(gt=0, allow_inf_nan=False)] = 1
    """Weight of this type among the generated points."""


def _terms_field(member: Member) -> tuple[Any, Any]:
    """Return type and default of a field of ``TermsModel``: optional, as the node has defaults."""
    return member.type | None, None


class TermsModel(ModelOf[ScenarioModel, Terms, _terms_field]):
    """Reservation terms of all generated points, in seconds. Default: the node's, but ``min_window_s``, ``max_window_s`` and
    ``horizon_s`` admit what the drivers ask for.
    """

    @model_validator(mode="after")
    def _are_terms(self) -> "TermsModel":
        self.terms()
        return self

    def terms(self) -> Terms:
        """Return the terms. Raises ``ValueError`` naming the field that is out of range."""
        return Terms(**self.model_dump(exclude_none=True))


class Area(ScenarioModel):
    """Area of points and vehicles: a disc on the map. Default with ``sites`` that have coordinates: around them."""

    lat: Annotated[float, Field(ge=-85, le=85)] = -8.063
    """Latitude of the centre, in degrees."""
    lon: Annotated[float, Field(ge=-180, le=180)] = -34.871
    """Longitude of the centre, in degrees."""
    radius_m: Annotated[float, Field(gt=0, le=200_000)] = 5_000
    """Radius in metres. Points and vehicles are spread over the whole area."""


POINTS_MAX = 20_000
"""Points of one node."""


class Network(ScenarioModel):
    """The nodes and their charging points: at sites, scattered over an area, or from points files."""

    nodes: Annotated[int, Field(ge=1, le=50)] | Annotated[list[NodeId], Field(min_length=1, max_length=50)] = 3
    """Number of nodes (``server1``, ``server2``, …), or their ids. Default with ``sites``: the nodes that these name."""
    sites: Annotated[list[Site], Field(max_length=10_000)] = []
    """Places with their own chargers and their own demand."""
    points_per_node: Annotated[int, Field(ge=1, le=POINTS_MAX)] | None = 20
    """Points generated for each node, scattered over ``area``. Ignored if points come from files or from replayed
    sessions. Default with ``sites``: none."""
    kinds: Annotated[list[PointKind], Field(min_length=1)] = [PointKind()]
    """Types of charging point, assigned by share."""
    terms: TermsModel = TermsModel()
    currency: Annotated[str, Field(pattern="^[A-Za-z]{3}$"), BeforeValidator(_as_code)] | None = None
    """Currency of the prices of all generated points, ISO 4217, such as ``EUR``. Default: ``BRL``."""
    area: Area = Area()
    strategy: Literal["mailbox", "row_lock", "optimistic", "none"] = "mailbox"
    """How nodes serialize concurrent requests for the same point (docs/concurrency.md). All but ``mailbox`` are for
    comparison. ``none`` has no concurrency control; it works in virtual runs without faults only, because a node
    that has sold a window twice can't be restarted."""
    points_files: dict[NodeId, str] = {}
    """Points files by node, instead of generated points. Paths are relative to the scenario file."""
    stations: Stations = Stations()

    @property
    def node_ids(self) -> list[str]:
        """Ids of all nodes, in order."""
        if isinstance(self.nodes, int):
            return [f"server{number}" for number in range(1, self.nodes + 1)]
        return list(self.nodes)

    def charger_kinds(self) -> Iterator[tuple[tuple[str | int, ...], ChargerKind]]:
        """Yield every kind of charger that the scenario describes, with its path in this section."""
        for number, kind in enumerate(self.kinds):
            yield ("kinds", number), kind
        for number, site in enumerate(self.sites):
            for place, chargers in enumerate(site.charger_kinds):
                listed = (place,) if isinstance(site.chargers, list) else ()
                yield ("sites", number, "chargers", *listed), chargers

    @property
    def has_outages(self) -> bool:
        """Whether chargers fail, or are out of service by plan."""
        return any(
            kind.mtbf_h is not None or (isinstance(kind, SiteChargers) and kind.out_of_service is not None)
            for _, kind in self.charger_kinds()
        )

    @model_validator(mode="before")
    @classmethod
    def _only_sites_by_default(cls, data: object) -> object:
        """With sites, there are no other points, no nodes without points, and vehicles come where the sites are, unless the
        scenario says so.
        """
        if not isinstance(data, dict) or not isinstance(sites := data.get("sites"), list) or not sites:
            return data
        named = [each.get("node") if isinstance(each, dict) else getattr(each, "node", None) for each in sites]
        files = data.get("points_files")
        ids = [*named, *(files if isinstance(files, dict) else ())]
        nodes = list(dict.fromkeys(each for each in ids if isinstance(each, str))) or ["server1"]
        return {"nodes": nodes, "points_per_node": None} | area_around(sites) | data

    @model_validator(mode="after")
    def _has_valid_sites(self) -> "Network":
        if not self.sites and self.points_per_node is None:
            raise ValueError("points_per_node: expected a whole number, found nothing (null)")
        names: set[str] = set()
        counts: Counter[str] = Counter()
        for number, site in enumerate(self.sites):
            node = site.node or self.node_ids[0]
            if node not in self.node_ids:
                raise ValueError(f"sites[{number}].node: there is no node {node}; there are {', '.join(self.node_ids)}")
            if site.name in names:
                raise ValueError(f"sites[{number}].name: there is another site {site.name!r}")
            if site.points is not None and node not in self.points_files:
                raise ValueError(f"sites[{number}].points: expected network.points_files.{node}, which has the points")
            names.add(site.name)
            counts[node] += sum(kind.count for kind in site.charger_kinds)
            if counts[node] > POINTS_MAX:
                raise ValueError(
                    f"sites[{number}].chargers: {node} would have {counts[node]}; expected at most {POINTS_MAX}"
                )
        return self

    @model_validator(mode="after")
    def _is_consistent(self) -> "Network":
        ids = self.node_ids
        if len(set(ids)) != len(ids):
            raise ValueError("nodes: expected different ids")
        for reserved in NOT_NODES:
            if reserved in ids:
                raise ValueError(f"nodes: {reserved} cannot be a node's id: it names another host in faults")
        for node in self.points_files:
            if node not in ids:
                raise ValueError(f"points_files.{node}: there is no such node; there are {', '.join(ids)}")
        return self


class RateStep(ScenarioModel):
    """A step of the arrival rate, which applies until the next step."""

    from_s: Seconds
    """Start of the step, in seconds of civil time after the scenario's start."""
    weight: Annotated[float, Field(ge=0, allow_inf_nan=False)]
    """Arrival rate relative to the other steps."""


ColumnName = Annotated[str, Field(min_length=1, max_length=200)]
ColumnNames = ColumnName | Annotated[list[ColumnName], Field(min_length=2, max_length=2)]
"""A column, or two: date and time of day, or a meter's readings at the start and at the end."""


class ReplayColumns(ScenarioModel):
    """Names of columns in a file of sessions, without regard to case, spaces and punctuation. Columns that aren't given are
    looked for by their usual names.
    """

    arrival: ColumnNames | None = None
    """When the vehicle was plugged in; a list of two names if date and time of day have a column each."""
    departure: ColumnNames | None = None
    """When it was unplugged; a list of two names if date and time of day have a column each."""
    duration: ColumnName | None = None
    """How long it was plugged in, instead of ``departure``: ``h:mm:ss``, or a number whose unit is in the column's name, such
    as ``duration_min``."""
    energy_kwh: ColumnNames | None = None
    """Energy that was charged, in kWh; a list of two names for the meter's readings at the start and at the end."""
    energy_wh: ColumnNames | None = None
    """Energy that was charged, in Wh, instead of ``energy_kwh``."""
    station: ColumnName | None = None
    """Name or number of the charging station."""
    connector: ColumnName | None = None
    """Number of the station's connector or port, if it has several."""
    site: ColumnName | None = None
    """Where the station is. It tells stations of the same name apart."""

    @model_validator(mode="after")
    def _have_one_meaning(self) -> "ReplayColumns":
        if self.energy_kwh is not None and self.energy_wh is not None:
            raise ValueError("energy_wh: expected energy_kwh or energy_wh, not both")
        return self


def _as_text(value: object) -> object:
    """Return a name such as 2026, which YAML reads as a number, as text."""
    return str(value) if type(value) is int else value


class Replay(ScenarioModel):
    """Recorded charging sessions to replay: one vehicle per row, at the station of that session."""

    format: Literal["auto", "acn"] = "auto"
    """``auto`` recognises a file by its columns (docs/session_files.md). ``acn`` takes only ACN-Data's: arrival, departure,
    delivered energy in kWh, station_id."""
    path: str
    """CSV or JSON file, plain or gzip, or an Excel workbook; relative to the scenario file."""
    sheet: Annotated[str, Field(min_length=1), BeforeValidator(_as_text)] | None = None
    """Sheet of a workbook; default: the only one with sessions."""
    columns: ReplayColumns = ReplayColumns()
    """Which columns hold what, if they have unusual names."""
    time_zone: Annotated[str, AfterValidator(checked_time_zone)] | None = None
    """IANA time zone of times that don't name theirs, such as Europe/Lisbon."""
    date_order: Literal["dmy", "mdy"] | None = None
    """Whether dates such as 3/2/2026 begin with the day (``dmy``) or the month (``mdy``); default: as the column shows."""
    invalid_rows: Literal["reject", "skip"] = "reject"
    """What happens with rows that can't be replayed, such as sessions without an end: an error, or they are left out."""
    from_: Moment | None = Field(default=None, alias="from")
    """Earliest arrival to include, written as ``time.start``, without an offset in the replay's ``time_zone``; default: the
    first in the file."""
    to: Moment | None = None
    """Arrivals from this time on are left out, written as ``from``; default: none."""
    reserve_ahead_s: Seconds = 1_800
    """How long before its arrival a vehicle reserves."""

    @model_validator(mode="before")
    @classmethod
    def _names_its_file(cls, data: object) -> object:
        if isinstance(data, dict) and data.get("path") is None:
            raise ValueError("path: expected a file of sessions, here or with --set fleet.replay.path=FILE")
        return _in_time_zone(data, "from", "to")


VEHICLES_MAX = 10_000_000


class Fleet(ScenarioModel):
    """The vehicles and their arrivals."""

    vehicles: Annotated[int, Field(ge=1, le=VEHICLES_MAX)] | None = 100
    """Number of vehicles that arrive in ``time.duration_s``, besides those that come to a site in particular. Default
    with such sites: none. ``null`` with ``network.stations``: only stations."""
    rate_per_h: Annotated[float, Field(gt=0, le=3_600 * RATE_PER_S_MAX, allow_inf_nan=False)] | None = None
    """Mean arrivals per hour of ``time.duration_s``, as a Poisson process. If given, ``vehicles`` is ignored."""
    ramp: Annotated[list[RampPoint], Field(min_length=1, max_length=1_000)] | None = None
    """Arrivals per second over time, as a Poisson process: linear from point to point, constant before the first and after
    the last. If given, ``vehicles``, ``rate_per_h`` and ``arrivals`` are ignored."""
    arrivals: list[RateStep] | ByTime = [RateStep(from_s=0, weight=1)]
    """Arrival rate over time, in relative weights: by weekday and clock time, such as ``{Mo-Fr 07:00-09:00: 3, Sa: 1}``,
    or in steps by seconds after the start. Within a step arrivals are uniformly distributed."""
    popularity_zipf_s: Annotated[float, Field(ge=0, le=10)] = 1.0
    """Exponent of Zipf's law over points. 0: all are equally popular; 1: the n-th is wanted 1/n as often as the
    first."""
    candidates: Annotated[int, Field(ge=1, le=100)] = 5
    """Points that a driver considers in one search."""
    look_radius_m: Annotated[float, Field(gt=0, le=200_000)] = 2_500
    """Radius in which a driver searches for points."""
    meter_every_s: Annotated[float, Field(ge=1)] = 300
    """Interval between two meter readings of a session, in seconds of civil time."""
    classes: Annotated[list[VehicleClass], Field(min_length=1)] = [VehicleClass()]
    """Classes of drivers, assigned by share."""
    replay: Replay | None = None
    """Recorded sessions to replay, instead of generated vehicles."""
    only: Annotated[list[Annotated[int, Field(ge=0)]], Field(max_length=100_000)] | None = None
    """Numbers of the vehicles that take part, from 0; default: all. The plans of the remaining vehicles don't
    change."""

    @property
    def has_drawn_size(self) -> bool:
        """Whether the number of vehicles follows from a rate, and so differs from seed to seed."""
        return self.rate_per_h is not None or self.ramp is not None

    def mean_vehicles(self, duration_s: float) -> float:
        """Return the expected number of vehicles in ``duration_s``."""
        if self.ramp is not None:
            return vehicles_of_ramp(self.ramp, duration_s)
        return float(self.vehicles or 0) if self.rate_per_h is None else self.rate_per_h * duration_s / 3_600

    @model_validator(mode="after")
    def _is_consistent(self) -> "Fleet":
        if self.only is not None and len(set(self.only)) != len(self.only):
            raise ValueError("only: expected different numbers")
        names = [each.name for each in self.classes]
        if len(set(names)) != len(names):
            raise ValueError("classes: expected different names")
        if self.ramp is not None and (times := [each.at_s for each in self.ramp]) != sorted(times):
            raise ValueError("ramp: expected points in rising order of at_s")
        if isinstance(self.arrivals, dict):
            return self
        starts = [step.from_s for step in self.arrivals]
        if starts != sorted(set(starts)):
            raise ValueError("arrivals: expected steps in rising order of from_s")
        if not any(step.weight > 0 for step in self.arrivals):
            raise ValueError("arrivals: expected a weight above 0")
        return self


def _has_visited_sites(network: object) -> bool:
    """Whether a network, given as data or as a model, has sites with their own demand."""
    if isinstance(network, Network):
        return any(site.has_demand for site in network.sites)
    sites = network.get("sites") if isinstance(network, dict) else None
    return isinstance(sites, list) and any(
        site.has_demand
        if isinstance(site, Site)
        else isinstance(site, dict) and any(site.get(key) is not None for key in ("vehicles_per_day", "vehicles_per_h"))
        for site in sites
    )


class Scenario(ScenarioModel):
    """A simulation scenario: nodes, vehicles, faults and limits."""

    name: Name
    """Name of the scenario in reports and of its run folders."""
    description: Annotated[str, Field(max_length=2_000)] = ""
    """What the scenario shows. The report begins with it."""
    seed: Annotated[int, Field(ge=0, le=2**63 - 1)] = 1
    """Seed of all random draws: the same seed and settings give the same run."""
    time: Time
    network: Network = Network()
    fleet: Fleet = Fleet()
    faults: Annotated[list[Fault], Field(max_length=10_000)] = []
    """Scheduled faults."""
    random_faults: RandomFaults = RandomFaults()
    """Faults at random times, in addition to ``faults``."""
    virtual: Virtual = Virtual()
    client: Client = Client()
    generator: Generator = Generator()
    slo: Annotated[list[Limit], Field(max_length=100)] = []
    """Limits on the run's figures: the run fails if one doesn't hold."""
    sweep: Sweep | None = None
    """Settings that ``recarga sweep`` varies. Other commands ignore it."""

    @model_validator(mode="before")
    @classmethod
    def _defaults_for_sites(cls, data: object) -> object:
        """Where vehicles come to sites, others come only if the scenario says so, and all come without a reservation and
        wait for a charger unless their class says otherwise.
        """
        if not isinstance(data, dict) or not _has_visited_sites(data.get("network")):
            return data
        fleet = data.get("fleet", {})
        if not isinstance(fleet, dict) or not isinstance(classes := fleet.get("classes", [{}]), list):
            return data
        visitors = [
            {"walk_up_share": 1, "queue_share": 1} | each if isinstance(each, dict) else each for each in classes
        ]
        return data | {"fleet": {"vehicles": None} | fleet | {"classes": visitors}}

    @property
    def arrival_steps(self) -> list[Step]:
        """Weights of the arrivals of ``fleet.vehicles`` or ``fleet.rate_per_h``, by seconds after the start."""
        arrivals, time = self.fleet.arrivals, self.time
        if self.fleet.ramp is not None:
            return steps_of_ramp(self.fleet.ramp, time.duration_s)
        if isinstance(arrivals, dict):
            return steps_by_time(arrivals, time.start, time.duration_s, time.zone)
        return [(step.from_s, step.weight) for step in arrivals]

    @property
    def stations_until_s(self) -> float:
        """Until when the stations' drivers come at least. Without a ramp or a storm they leave with the last vehicle."""
        stations = self.network.stations
        are_load = stations.ramp_s or stations.storms or not self.fleet.mean_vehicles(self.time.duration_s)
        return self.time.duration_s if stations.per_node and are_load else 0.0

    @property
    def has_steady_arrivals(self) -> bool:
        """Whether vehicles arrive at a constant mean rate."""
        time = self.time
        rates = [site.arrival_rates(time.start, time.duration_s, time.zone) for site in self.visited_sites]
        return self.fleet.replay is None and all(len(steps) == 1 for steps in (self.arrival_steps, *rates))

    @property
    def visited_sites(self) -> list[Site]:
        """The sites with a demand of their own."""
        return [site for site in self.network.sites if site.has_demand]

    @model_validator(mode="after")
    def _has_vehicles(self) -> "Scenario":
        time, fleet, visited = self.time, self.fleet, self.visited_sites
        mean = fleet.mean_vehicles(time.duration_s)
        if mean and not any(weight > 0 and from_s < time.duration_s for from_s, weight in self.arrival_steps):
            raise ValueError("fleet.arrivals: expected a weight above 0 before time.duration_s")
        if fleet.ramp is not None and not mean:
            raise ValueError("fleet.ramp: expected a rate_per_s above 0 before time.duration_s")
        if mean > VEHICLES_MAX:
            key = "rate_per_h" if fleet.ramp is None else "ramp"
            raise ValueError(f"fleet.{key}: expected at most {VEHICLES_MAX} vehicles in time.duration_s")
        if not mean and not visited and not self.network.stations.per_node:
            raise ValueError("fleet.vehicles: expected a whole number, found nothing (null)")
        if visited and fleet.replay is not None:
            raise ValueError("fleet.replay: expected sites without vehicles_per_day and vehicles_per_h")
        if fleet.only and not visited and fleet.replay is None and not fleet.has_drawn_size:
            last, vehicles = max(fleet.only), fleet.vehicles or 0
            if last >= vehicles:
                raise ValueError(f"fleet.only: there is no vehicle {last}; there are {vehicles}, from 0")
        return self

    @model_validator(mode="after")
    def _has_visitors_to_sites(self) -> "Scenario":
        time, total = self.time, 0.0
        classes = [each.name for each in self.fleet.classes]
        for number, site in enumerate(self.network.sites):
            for place, name in enumerate(site.classes or ()):
                if name not in classes:
                    known = ", ".join(classes)
                    raise ValueError(
                        f"network.sites[{number}].classes[{place}]: there is no class {name}; there are {known}"
                    )
            if site.has_demand:
                for each in self.fleet.classes:
                    if each.trip_share and (site.classes is None or each.name in site.classes):
                        raise ValueError(
                            f"network.sites[{number}]: expected classes without trips; {each.name} has trip_share"
                        )
                total += mean_arrivals(site.arrival_rates(time.start, time.duration_s, time.zone), time.duration_s)
        if total > VEHICLES_MAX:
            raise ValueError(f"network.sites: {total:.0f} vehicles would come; expected at most {VEHICLES_MAX}")
        if self.visited_sites and not total and not self.fleet.mean_vehicles(time.duration_s):
            start = time.start.astimezone(time.zone)
            end = (time.start + timedelta(seconds=time.duration_s)).astimezone(time.zone)
            run = f"from {start:%A, %Y-%m-%d %H:%M}, to {end:%A, %Y-%m-%d %H:%M}"
            raise ValueError(f"network.sites: no vehicle comes during the run, {run}")
        return self

    @model_validator(mode="after")
    def _is_consistent(self) -> "Scenario":
        for path, host, may_be_other in self._named_hosts():
            ids = self.network.node_ids
            if host not in ids and not (may_be_other and host in NOT_NODES):
                known = [*ids, *(NOT_NODES if may_be_other else ())]
                what = "host" if may_be_other else "node"
                raise ValueError(f"{path}: there is no {what} {host}; there are {', '.join(known)}")
        for number, storm in enumerate(self.network.stations.storms):
            if storm.at_s + storm.for_s >= self.time.duration_s:
                raise ValueError(f"network.stations.storms[{number}].at_s: expected it to end before time.duration_s")
        if self.network.stations.ramp_s > self.time.duration_s:
            raise ValueError("network.stations.ramp_s: expected at most time.duration_s")
        if self.network.stations.per_node * self.network.stations.connectors > 2 * POINTS_MAX:
            raise ValueError(f"network.stations.per_node: expected at most {2 * POINTS_MAX} connectors")
        if self.network.strategy == "none" and self._may_end_nodes():
            raise ValueError("network.strategy: none plays without faults: a node could not be started again")
        return self

    def _may_end_nodes(self) -> bool:
        """Whether a node may be restarted or stop because of a fault."""
        at_random = any(rate.per_hour for _, rate in self.random_faults.rates())
        return bool(self.faults or at_random or self.virtual.crash_at_commit_share)

    def _named_hosts(self) -> Iterator[tuple[str, str, bool]]:
        """Yield ``(path, host, whether it may be broker or vehicles)`` for every host in the scenario."""
        fault: BaseFault
        for number, fault in enumerate(self.faults):
            for path, host in fault.named_hosts():
                yield f"faults[{number}].{path}", host, path != "node"
        for path, node in self.random_faults.named_nodes():
            yield f"random_faults.{path}", node, False
        for number, link in enumerate(self.virtual.links):
            for key, hosts in (("from", link.from_), ("to", link.to)):
                for place, host in enumerate(hosts):
                    yield f"virtual.links[{number}].{key}[{place}]", host, True
