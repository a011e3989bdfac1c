"""Outcomes of vehicles by class: served, gave up, no-show, and so on."""

from array import array
from collections import Counter, defaultdict
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, replace
from datetime import datetime, timedelta, timezone, tzinfo
from math import fsum, isnan, nan
from typing import Any, NamedTuple, Self

from sim.measure.columns import TOO_MANY
from sim.scenario.vehicle_class import is_satisfied
from sim.util.statistics.samples import known_sum, percentile

SERVED = "served"
GAVE_UP = "gave_up"
NO_SHOW = "no_show"
TOO_EXPENSIVE = "too_expensive"
VEHICLE_OUTCOMES = (
    SERVED,
    GAVE_UP,
    "canceled",
    NO_SHOW,
    "refused_at_start",
    "left",
    "lost",
    "not_allowed",
    TOO_EXPENSIVE,
)
"""All outcomes of a vehicle.

In order, the driver: charged; found no point; cancelled; didn't come; was refused at the point; was sent away when the
run ended; got no clear response; was refused by the points' terms; found no price acceptable.
"""
LOOKED = "looked"
"""The outcome of a driver who only searched."""
GOT_ONE = (SERVED, "canceled", NO_SHOW)
NO_RESPONSE_KEY = "client"
"""Key in ``limited_by`` of a driver who gave up after a last request that no node decided."""
NO_RESPONSE_ERRORS = frozenset({"unreachable", "draining", "owner-unreachable"})
"""Errors of a request that found the necessary node down or cut off."""
_RULES = frozenset(
    {
        "max_window_s",
        "min_window_s",
        "horizon_s",
        "max_reservations",
        "max_reserved_s",
        "no_show_s",
        "lateness_s",
        "drain_s",
        "connectors",
        "look_radius_m",
        NO_RESPONSE_KEY,
        "accepted_price_per_kwh",
    }
)
"""Keys that keep a vehicle from charging although chargers may be free."""
_ATTEMPTS_MAX = 50
"""Highest number of attempts that is counted separately. Higher numbers are counted as this number."""


def wanted_charge(outcome: Mapping[str, Any]) -> bool:
    """Whether the driver of a history's outcome came to charge, and not only to look, or to reserve and cancel.

    Only such drivers count in the figures of drivers.
    """
    return outcome["fate"] != LOOKED and "books_only" not in outcome


def waiting_time_s(outcome: Mapping[str, Any]) -> float:
    """Return how long the served driver of a history's outcome waited. A driver who plugged in early didn't wait.

    Reports, limits, sweeps and comparisons all take the waiting time from here.
    """
    return max(0.0, float(outcome["waited_s"]))


@dataclass(frozen=True, slots=True)
class Waiting:
    """Waiting time of served vehicles, from the wished start to plugging in. Early arrivals count as 0."""

    p50_s: float
    p90_s: float
    max_s: float
    p95_s: float | None = field(default=None, compare=False)


@dataclass(frozen=True, slots=True)
class Service:
    """Number of vehicles that charged, and these vehicles' waiting times from the wished start to plugging in."""

    vehicles: int
    """Vehicles with an outcome."""
    served: int
    waiting_mean_s: float | None
    waiting_p90_s: float | None
    waiting_p50_s: float | None = field(default=None, compare=False)
    waiting_p95_s: float | None = field(default=None, compare=False)
    satisfied: int | None = field(default=None, compare=False)
    """Number of vehicles that left with the wanted energy; None in files of older versions."""
    wanted_wh: int | None = field(default=0, compare=False)
    """Energy that all vehicles wanted, served or not, regardless of the length of the stay. None if that is unknown."""
    energy_wh: int = field(default=0, compare=False)
    """Energy that the vehicles got."""

    @property
    def satisfied_share(self) -> float | None:
        """Share of the vehicles that left with the wanted energy."""
        return self.satisfied / self.vehicles if self.vehicles and self.satisfied is not None else None

    @property
    def energy_share(self) -> float | None:
        """Share of the wanted energy that was delivered."""
        return self.energy_wh / self.wanted_wh if self.wanted_wh else None

    @classmethod
    def of(cls, vehicles: int, waited_s: Sequence[float]) -> Self:
        """Return the figures; ``waited_s`` are the waiting times of served vehicles, rising."""
        if not waited_s:
            return cls(vehicles, 0, None, None)
        p90_s, p50_s, p95_s = (percentile(waited_s, part) for part in (0.9, 0.5, 0.95))
        return cls(vehicles, len(waited_s), fsum(waited_s) / len(waited_s), p90_s, p50_s, p95_s)


@dataclass(frozen=True, slots=True)
class HourlyService:
    """Served vehicles and waiting times among the vehicles that decided to charge in an hour of the day, over all
    days of the run.
    """

    hour: int
    """Hour of the day, 0 to 23, in the scenario's time zone."""
    vehicles: int
    served: int
    waiting_mean_s: float | None
    waiting_p90_s: float | None
    waiting_p95_s: float | None = field(default=None, compare=False)


class VehicleTimes(NamedTuple):
    """Times and result of a vehicle's visit, from the decision to charge to the end, in the scenario's time."""

    decided_ms: int
    ended_ms: int
    waited_s: float
    """Waiting time, or NaN if the vehicle did not charge."""
    is_unserved: bool
    """Whether the vehicle wanted to charge and could not."""
    site: str = ""
    """The site to which the vehicle came, if the scenario has sites."""
    is_satisfied: bool = False
    """Whether the vehicle left with the wanted energy."""
    is_barred: bool = False
    """Whether a rule, the servers or the end of the run kept the vehicle from charging.

    Such a vehicle says nothing about scarcity.
    """
    is_too_expensive: bool = False
    """Whether the driver stayed away because of the price."""


@dataclass(frozen=True, slots=True)
class ClassOutcomes:
    """The outcomes of one class of vehicles."""

    name: str
    vehicles: int
    """Number of vehicles with an outcome. Vehicles still under way at the end are left out."""
    fates: dict[str, int]
    """Number of vehicles by outcome (``served``, ``gave_up``, …), most frequent first."""
    attempts_mean: float | None
    """Mean number of reservations or points tried, over the vehicles with recorded attempts."""
    waiting: Waiting | None
    wanted_wh: int
    """Energy that served vehicles wanted."""
    energy_wh: int
    """Energy that served vehicles got."""
    cost_minor: int
    """Cost in the currency's minor unit."""
    unserved_wh: int | None = 0
    """Energy that vehicles without a charger wanted. None if a user's behaviour hasn't said how much."""
    attempts: dict[int, int] = field(default_factory=dict)
    """Number of vehicles by number of attempts."""
    gave_up: dict[int, int] = field(default_factory=dict)
    """Number of vehicles that gave up, by number of attempts."""
    satisfied: int | None = None
    """Number of vehicles that left with the wanted energy; None in files of older versions."""

    @property
    def all_wanted_wh(self) -> int | None:
        """Energy that the vehicles wanted, served or not."""
        return known_sum((self.wanted_wh, self.unserved_wh))

    @property
    def served(self) -> int:
        """Number of vehicles that charged."""
        return self.fates.get(SERVED, 0)

    @property
    def unserved(self) -> int:
        """Number of vehicles that wanted to charge and could not."""
        return self.vehicles - self.got_one

    @property
    def got_one(self) -> int:
        """Number of vehicles that got a charger, including drivers who then cancelled or didn't come."""
        return sum(self.fates.get(outcome, 0) for outcome in GOT_ONE)


@dataclass(slots=True)
class _Sums:
    fates: Counter[str] = field(default_factory=Counter)
    waited_s: array[float] = field(default_factory=lambda: array("d"))
    waited_at: defaultdict[str, array[float]] = field(default_factory=lambda: defaultdict(lambda: array("d")))
    """Waiting times of served vehicles, by site."""
    attempts: int = 0
    attempted: int = 0
    tried: Counter[int] = field(default_factory=Counter)
    tried_in_vain: Counter[int] = field(default_factory=Counter)
    unserved_wh: int | None = 0
    wanted_wh: float = 0
    energy_wh: int = 0
    cost_minor: int = 0
    satisfied: int = 0


class VehicleOutcomes:
    """Counts the outcomes of vehicles."""

    def __init__(self) -> None:
        self._classes: defaultdict[str, _Sums] = defaultdict(_Sums)
        self._decided_ms = array("q")
        """When each vehicle decided to charge, in civil time."""
        self._waited_s = array("d")
        """Waiting time of each vehicle, or NaN if the vehicle did not charge."""
        self._ended_ms = array("q")
        """When each vehicle's visit ended, in civil time."""
        self._unserved = array("b")
        self._site = array("H")
        self._sites: dict[str, int] = {}
        """Number of each site, by name."""
        self._satisfied = array("b")
        self._barred = array("b")
        self._too_expensive = array("b")
        self.limited_by: defaultdict[str, Counter[str]] = defaultdict(Counter)
        """Number of vehicles whose visit a scenario key limited, by key and then by class."""
        self.unanswered = 0
        """Number of drivers who wanted to charge, and gave up after a request that no node decided."""
        self.undecided_visits = 0
        """Number of all drivers who gave up or were lost for lack of a decision, whatever they came for."""
        self.turned_away = 0
        """Number of the ``unanswered`` drivers whose last request a busy node turned away."""
        self.start_refusals: Counter[str] = Counter()
        """Number of vehicles with a reservation that could not plug in, by error."""
        self.full_ms: dict[tuple[str, int], int] = {}
        """Time at which a vehicle that stayed plugged in was done charging, by the session's point and start."""
        self.looks_ms: list[tuple[int, int]] = []
        """When each visit of a driver who wanted no charge began and ended, in civil time."""

    def add(self, class_name: str, value: Mapping[str, Any], ended_ms: int | None = None, last_error: str = "") -> None:
        """Add one vehicle; ``ended_ms`` is the scenario's time at its end, and ``last_error`` the error of its last request."""
        keys = value.get("limited_by", ())
        for key in keys:
            if key != NO_RESPONSE_KEY or wanted_charge(value):  # counts the same drivers as ``unanswered``
                self.limited_by[key][class_name] += 1
        self.undecided_visits += NO_RESPONSE_KEY in keys or value["fate"] == "lost"
        if not wanted_charge(value):
            self.looks_ms.append((value["decided_ms"], ended_ms or value["decided_ms"]))
            return
        sums = self._classes[class_name]
        sums.fates[str(value["fate"])] += 1
        is_served = value["fate"] == SERVED
        satisfied = is_served and is_satisfied(value["energy_wh"], value.get("wanted_wh", 0))
        sums.satisfied += satisfied
        if value["fate"] == "refused_at_start":
            self.start_refusals[value.get("error") or ""] += 1
        if NO_RESPONSE_KEY in keys:
            self.unanswered += 1
            self.turned_away += last_error in TOO_MANY
        for point, started_ms, full_ms in value.get("full", ()):
            self.full_ms[point, started_ms] = full_ms
        if "decided_ms" in value:
            self._satisfied.append(satisfied)
            self._too_expensive.append(value["fate"] == TOO_EXPENSIVE)
            is_due_to_nodes = value["fate"] == "lost" or value.get("error") in NO_RESPONSE_ERRORS
            is_due_to_rule = not _RULES.isdisjoint(keys)
            self._barred.append(value["fate"] not in GOT_ONE and (is_due_to_nodes or is_due_to_rule))
            self._decided_ms.append(value["decided_ms"])
            self._waited_s.append(waiting_time_s(value) if is_served else nan)
            self._ended_ms.append(value["decided_ms"] if ended_ms is None else ended_ms)
            self._unserved.append(value["fate"] not in GOT_ONE)
            self._site.append(self._sites.setdefault(value.get("site", ""), len(self._sites)))
        if "attempts" in value:
            sums.attempts += value["attempts"]
            sums.attempted += 1
            number = min(_ATTEMPTS_MAX, value["attempts"])
            sums.tried[number] += 1
            if value["fate"] == GAVE_UP:
                sums.tried_in_vain[number] += 1
        if is_served:
            sums.waited_s.append(waiting_time_s(value))
            sums.waited_at[value.get("site", "")].append(waiting_time_s(value))
            sums.wanted_wh += value.get("wanted_wh", 0)
            sums.energy_wh += value["energy_wh"]
            sums.cost_minor += value["cost_minor"]
        else:
            sums.unserved_wh = known_sum((sums.unserved_wh, value.get("wanted_wh", 0)))

    def waited_s(self) -> list[float]:
        """Return the waiting times of served vehicles, rising."""
        return sorted(waited_s for sums in self._classes.values() for waited_s in sums.waited_s)

    def waited_by_group(self) -> dict[tuple[str, str], Sequence[float]]:
        """Return the waiting times of served vehicles by site and class. The site is empty for vehicles that came to none."""
        return {(site, name): waits for name, sums in self._classes.items() for site, waits in sums.waited_at.items()}

    def times(self) -> list[VehicleTimes]:
        """Return the times of every vehicle."""
        unserved = map(bool, self._unserved)
        names = list(self._sites)
        sites = (names[site] for site in self._site)
        flags = map(bool, self._satisfied), map(bool, self._barred), map(bool, self._too_expensive)
        columns = zip(self._decided_ms, self._ended_ms, self._waited_s, unserved, sites, *flags, strict=True)
        return [VehicleTimes(*row) for row in columns]

    def service(self) -> Service:
        """Return the figures of all vehicles together."""
        classes = self._classes.values()
        return replace(
            Service.of(sum(sums.fates.total() for sums in classes), self.waited_s()),
            satisfied=sum(sums.satisfied for sums in classes),
            wanted_wh=known_sum(wh for sums in classes for wh in (sums.wanted_wh, sums.unserved_wh)),
            energy_wh=sum(sums.energy_wh for sums in classes),
        )

    def by_hour(self, utc_offset: timedelta | tzinfo) -> list[HourlyService]:
        """Return the figures by hour of the day, beginning with the hour of the first vehicle.

        ``utc_offset`` may also be a time zone.
        """
        if not self._decided_ms:
            return []
        zone = timezone(utc_offset) if isinstance(utc_offset, timedelta) else utc_offset
        vehicles: Counter[int] = Counter()
        waited_s: defaultdict[int, list[float]] = defaultdict(list)
        for decided_ms, waited in zip(self._decided_ms, self._waited_s, strict=True):
            hour = datetime.fromtimestamp(decided_ms // 1000, zone).hour
            vehicles[hour] += 1
            if not isnan(waited):
                waited_s[hour].append(waited)
        first = datetime.fromtimestamp(min(self._decided_ms) // 1000, zone).hour
        return [
            _hourly(hour, vehicles[hour], sorted(waited_s[hour]))
            for hour in sorted(vehicles, key=lambda hour: (hour - first) % 24)
        ]

    def by_class(self) -> list[ClassOutcomes]:
        """Return the outcomes of each class, largest class first."""
        found = [_class_outcomes(name, sums) for name, sums in self._classes.items()]
        return sorted(found, key=lambda class_outcomes: (-class_outcomes.vehicles, class_outcomes.name))


def _hourly(hour: int, vehicles: int, waited_s: Sequence[float]) -> HourlyService:
    found = Service.of(vehicles, waited_s)
    return HourlyService(hour, vehicles, found.served, found.waiting_mean_s, found.waiting_p90_s, found.waiting_p95_s)


def _class_outcomes(name: str, sums: _Sums) -> ClassOutcomes:
    waited_s = sorted(sums.waited_s)
    p50_s, p90_s, p95_s = (percentile(waited_s, part) if waited_s else 0.0 for part in (0.5, 0.9, 0.95))
    waiting = Waiting(p50_s, p90_s, waited_s[-1], p95_s) if waited_s else None
    return ClassOutcomes(
        name=name,
        vehicles=sums.fates.total(),
        fates=dict(sorted(sums.fates.items(), key=lambda item: (-item[1], item[0]))),
        attempts_mean=sums.attempts / sums.attempted if sums.attempted else None,
        waiting=waiting,
        wanted_wh=round(sums.wanted_wh),
        energy_wh=sums.energy_wh,
        cost_minor=sums.cost_minor,
        unserved_wh=sums.unserved_wh,
        attempts=dict(sorted(sums.tried.items())),
        gave_up=dict(sorted(sums.tried_in_vain.items())),
        satisfied=sums.satisfied,
    )
