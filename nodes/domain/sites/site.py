"""A site: charging points of one node that share a grid connection, through a tree of circuits."""

from dataclasses import dataclass
from enum import StrEnum
from typing import Annotated

from nodes.domain.fields import (
    IN_MEMORY,
    INTERNAL,
    POWER_W_MAX,
    Layout,
    Millis,
    Name,
    PointId,
    TariffName,
    TimeZone,
    Value,
)
from nodes.domain.ids import POINT_ID_PATTERN

MIN_CURRENT_A = 6
"""The least current that a car can be offered (IEC 61851-1)."""
SITES_MAX = 2_000
SITE_POWER_W_MAX = 1_000_000_000
CURRENT_A_MAX = 100_000
_LIMIT_PER_DRIVER = Layout(is_sparse=True, since=19)

SiteId = Annotated[str, Value(example="server1.depot", pattern=POINT_ID_PATTERN)]
LimitW = Annotated[int, Value("power limit in watts, on all phases together", 100_000, maximum=SITE_POWER_W_MAX)]
LimitA = Annotated[float, Value("current limit in amperes, on each phase", 63, maximum=CURRENT_A_MAX)]
MinPowerW = Annotated[
    int,
    Value(
        "minimum charging power in watts: a car gets at least this, or nothing; 0: no minimum",
        4_140,
        maximum=POWER_W_MAX,
    ),
]
TimeOfDay = Annotated[str, Value("a time of day, as HH:MM in the site's time zone", "17:00")]


class Phase(StrEnum):
    """A phase of the grid."""

    L1 = "L1"
    L2 = "L2"
    L3 = "L3"


class Weekday(StrEnum):
    """A day of the week."""

    MON = "mon"
    TUE = "tue"
    WED = "wed"
    THU = "thu"
    FRI = "fri"
    SAT = "sat"
    SUN = "sun"


@dataclass(frozen=True, slots=True, kw_only=True)
class Circuit:
    """A fuse or cable behind the grid connection. It has a limit in watts, in amperes, or both."""

    name: Name
    parent: Annotated[str | None, Value("the circuit that feeds this circuit; none: the grid connection")] = None
    limit_w: LimitW | None = None
    limit_a: LimitA | None = None


@dataclass(frozen=True, slots=True, kw_only=True)
class SitePoint:
    """How a charging point is wired."""

    point_id: PointId
    circuit: Annotated[str | None, Value("the circuit that feeds the point; none: the grid connection")] = None
    phases: Annotated[
        tuple[Phase, ...], Value("the grid phase that is wired to each of the point's phases, in order")
    ] = tuple(Phase)
    reserved_w: Annotated[
        int,
        Value(
            "watts that a car may draw here without a grant from the node, such as while the node is down",
            0,
            maximum=POWER_W_MAX,
        ),
    ] = 0
    min_power_w: MinPowerW | None = None
    """Minimum power for a car at this point. None: the site's minimum applies."""


@dataclass(frozen=True, slots=True, kw_only=True)
class ScheduledLimit:
    """A lower limit of the grid connection in some hours of each week. If it ends before it starts, it ends a day later."""

    days: Annotated[tuple[Weekday, ...], Value("the days of the week on which the limit starts")] = tuple(Weekday)
    start: TimeOfDay
    end: TimeOfDay
    limit_w: LimitW | None = None
    limit_a: LimitA | None = None


@dataclass(frozen=True, slots=True, kw_only=True)
class CurveStep:
    """A step of a weekly curve. A step holds until the next step starts."""

    days: tuple[Weekday, ...] = tuple(Weekday)
    start: TimeOfDay
    power_w: Annotated[
        int, Value("power in watts, spread evenly over the three phases", 12_000, maximum=SITE_POWER_W_MAX)
    ]


@dataclass(frozen=True, slots=True, kw_only=True)
class Meter:
    """A meter whose values are pushed to the node. The firm limit is what the points may always take together."""

    max_age_s: Annotated[int, Value("seconds for which a meter value stays valid", 600, minimum=300, maximum=3_600)] = (
        600
    )
    """How long a meter value counts.

    Power that depends on a value ends 120 s before the value expires, to allow for the stations' clocks and reaction.
    """
    firm_limit_w: LimitW | None = None
    firm_limit_a: LimitA | None = None


@dataclass(frozen=True, slots=True, kw_only=True)
class MeterValue:
    """The power that everything but the charging points takes from the grid connection; negative for a surplus.

    Meter values are never stored.
    """

    at_ms: Millis
    power_w: float
    currents_a: tuple[float, ...] | None = None
    """The currents on L1, L2 and L3. None: the power is spread evenly."""


@dataclass(frozen=True, slots=True, kw_only=True)
class GridLimit:
    """A temporary lower limit of the grid connection, such as a grid operator sets."""

    name: str
    start_ms: Millis
    end_ms: Millis
    limit_w: LimitW | None = None
    limit_a: LimitA | None = None


@dataclass(frozen=True, slots=True, kw_only=True)
class Price:
    """The price that the site pays for energy, until the next price starts."""

    start_ms: Millis
    price: Annotated[float, Value("price per kWh, in the currency's main unit; may be negative", 0.31)]


@dataclass(frozen=True, slots=True, kw_only=True)
class Site:
    """Charging points that share a grid connection. ``limit_w`` and ``limit_a`` are the connection's limits.

    A site without either limit is only a place at which drivers can ask for any point.
    """

    id: SiteId
    name: Name
    time_zone: TimeZone | None = None
    """The time zone of ``schedule``, ``load`` and ``solar``. Required if any of these is given."""
    voltage_v: Annotated[int, Value("volts between a phase and neutral", 230, minimum=100, maximum=1_000)] = 230
    limit_w: LimitW | None = None
    limit_a: LimitA | None = None
    circuits: tuple[Circuit, ...] = ()
    points: tuple[SitePoint, ...] = ()
    scheduler: Annotated[str, Value("a built-in scheduler, or one that the node was started with", "fair")] = "fair"
    period_s: Annotated[int, Value("seconds between the scheduler's decisions", 60, minimum=1, maximum=3_600)] = 60
    min_power_w: MinPowerW | None = None
    """Default minimum power for a car at the site's points. None: 6 A on each of a point's phases."""
    schedule: tuple[ScheduledLimit, ...] = ()
    load: Annotated[
        tuple[CurveStep, ...], Value("weekly curve of the most power that the building draws from the grid connection")
    ] = ()
    solar: Annotated[tuple[CurveStep, ...], Value("weekly curve of the least power that the building generates")] = ()
    meter: Meter | None = None
    prices: tuple[Price, ...] = ()
    grid_limits: tuple[GridLimit, ...] = ()
    """Temporary limits of the grid connection.

    They aren't part of the site's definition, and stay when it is replaced.
    """
    file_digest: Annotated[str | None, INTERNAL] = None
    """Digest of the points file's entry from which the site was last imported."""
    tariff: Annotated[TariffName | None, Layout(since=9)] = None
    """Default tariff for the site's points."""
    max_parallel_reservations: Annotated[
        int | None,
        Value(
            "maximum number of reservations that one driver may hold here for the same time; none: no limit",
            1,
            minimum=1,
            maximum=1_000,
        ),
        _LIMIT_PER_DRIVER,
    ] = None
    max_days_per_week: Annotated[
        int | None,
        Value(
            "maximum number of days per week, Monday to Sunday, that one driver may reserve here; none: no limit",
            3,
            minimum=1,
            maximum=7,
        ),
        _LIMIT_PER_DRIVER,
    ] = None
    is_deleted: Annotated[bool, IN_MEMORY] = False
    """Makes the store delete the row."""

    @property
    def has_limit(self) -> bool:
        """Whether the site has a limit, so that its power is controlled."""
        return self.limit_w is not None or self.limit_a is not None

    def min_power_of(self, point: SitePoint) -> int:
        """Return the lowest power above zero, in watts, that a car at the point can be given."""
        stated_w = self.min_power_w if point.min_power_w is None else point.min_power_w
        return MIN_CURRENT_A * self.voltage_v * len(point.phases) if stated_w is None else stated_w
