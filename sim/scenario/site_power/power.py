"""The key ``power`` of a site, and ``network.power``: a grid connection shared by chargers, and its energy prices."""

from collections.abc import Iterator
from math import sqrt
from pathlib import Path
from typing import Annotated, Any, Literal

from pydantic import AfterValidator, Field, model_validator

from nodes.domain.fields import POWER_W_MAX
from nodes.features.series_files.series_file import SeriesFile
from sim.scenario.quantities import Name, ScenarioModel
from sim.scenario.week import WeekTimes, check_overlaps

FILE_KEYS = ("prices", "load", "solar")
"""Keys whose value is the path of a file, or a ``SeriesFile``."""
_LIMIT_W_MIN = 1_000
"""Lowest accepted limit of a connection or circuit. No car charges with less: 6 A are 1,380 W on one phase."""
_SHARE_W_MIN = 500
"""Lowest accepted power above 0 for a single charger, which gives 600 W with 6 A at 100 V."""


def _in_watts(watts: int) -> int:
    if 0 < watts < _LIMIT_W_MIN:
        raise ValueError(f"{watts} W is below 1 kW; the unit is watts, so {watts} kW are {watts * 1000}")
    return watts


def _with_zeros(limits: dict[str, int]) -> dict[str, int]:
    """Check the periods of a schedule, in which all limits may be 0."""
    if limits:
        check_overlaps(dict.fromkeys(limits, 1))
    return limits


def _share_in_watts(watts: int) -> int:
    if 0 < watts < _SHARE_W_MIN:
        raise ValueError(f"no car charges with {watts} W; the unit is watts, and 6 A at 230 V are 1380 on each phase")
    return watts


Watts = Annotated[int, Field(ge=0, le=POWER_W_MAX), AfterValidator(_share_in_watts)]
LimitW = Annotated[int, Field(ge=1, le=1_000_000_000), AfterValidator(_in_watts)]
LimitA = Annotated[int, Field(ge=6, le=100_000)]
File = Annotated[str, Field(min_length=1)]
Price = Annotated[float, Field(ge=0, le=1_000_000, allow_inf_nan=False)]
Period = Literal["month", "year"]


class _Limited(ScenarioModel):
    limit_w: LimitW | None = None
    """Power limit in watts: 100 kW are 100000."""
    limit_a: LimitA | None = None
    """Current limit on each of three phases, in amperes, as on a fuse. An alternative to ``limit_w``."""

    @property
    def has_limit(self) -> bool:
        """Whether there is a limit, in either unit."""
        return self.limit_w is not None or self.limit_a is not None

    @model_validator(mode="after")
    def _has_one_unit(self) -> _Limited:
        if self.limit_w is not None and self.limit_a is not None:
            raise ValueError("limit_a: expected limit_w or limit_a, found both")
        return self


class Circuit(_Limited):
    """A cable or fuse that some of the chargers share."""

    name: Name
    """Name of the circuit."""
    parent: Name | None = None
    """Name of the circuit that feeds this circuit. The parent must be listed first. Default: the grid connection."""
    chargers: list[Annotated[int, Field(ge=1)] | str] = []
    """Chargers connected directly to this circuit: their numbers in the site, from 1, or point ids without the node."""

    @model_validator(mode="after")
    def _has_a_limit(self) -> Circuit:
        if not self.has_limit:
            raise ValueError("expected limit_w or limit_a")
        return self


class SiteBattery(ScenarioModel):
    """A stationary battery behind the meter, which shaves peaks, stores solar power, and buys at low prices
    (docs/guides/add_solar_and_a_battery.md).
    """

    capacity_wh: Annotated[int, Field(ge=0, le=1_000_000_000)]
    """Capacity in watt-hours: 400 kWh are 400000. With 0, a sweep can try the site without the battery."""
    max_power_w: LimitW
    """Maximum charging and discharging power, in watts."""
    efficiency: Annotated[float, Field(ge=0.1, le=1)] = 0.9
    """Round-trip efficiency: the share of the charged energy that comes out again."""
    price_per_kwh: Price | None = None
    """Price of each kWh of capacity, installed, for the site's ``economics``."""
    life_years: Annotated[float, Field(ge=1, le=100)] | None = None
    """Years after which the battery is bought again, for the site's ``economics``."""

    @property
    def one_way_efficiency(self) -> float:
        """Efficiency of charging alone, and equally of discharging alone."""
        return sqrt(self.efficiency)

    @model_validator(mode="after")
    def _is_in_watt_hours(self) -> SiteBattery:
        if 0 < self.capacity_wh < _LIMIT_W_MIN:
            raise ValueError(
                f"capacity_wh: the unit is watt-hours, so {self.capacity_wh} kWh are {self.capacity_wh * 1000}"
            )
        return self


class Power(_Limited):
    """The grid connection shared by the chargers, and its energy prices (docs/guides/size_a_grid_connection.md)."""

    scheduler: Annotated[str, Field(min_length=1)] = "fair"
    """Scheduler that divides the power among the vehicles: ``fair``, ``first_come``, ``earliest_deadline``,
    ``least_laxity``, ``equal_share``, ``cheapest``, or your own as ``file.py:function``, relative to the scenario
    file.
    """
    period_s: Annotated[int, Field(ge=1, le=3_600)] = 60
    """Time between two decisions of the scheduler."""
    min_power_w: Watts | None = None
    """Minimum charging power: a vehicle gets nothing or at least this power.

    0 allows any rate. Default: 6 A on each phase of the vehicle's charger.
    """
    knows_departures: bool = False
    """Whether the scheduler is told when each vehicle will leave, and how much energy it wants."""
    prices: File | SeriesFile | Price | None = None
    """Price that the site pays per kWh, in ``network.currency``: a number, or a file, relative to the scenario file
    (docs/reference/series_files.md).
    """
    feed_in_per_kwh: Price | None = None
    """Payment that the site receives for each kWh of solar power fed into the grid. Default: nothing."""
    demand_charge_per_kw: Price | None = None
    """Demand charge: the price of each kW of the site's highest quarter of an hour at the meter, in
    ``network.currency``.
    """
    demand_charge_period: Period | None = None
    """Whether the demand charge is paid for each calendar month's peak, or for the year's peak.

    Default: as in ``economics``, else month.
    """
    schedule: Annotated[dict[WeekTimes, Annotated[int, Field(ge=0)]], AfterValidator(_with_zeros)] = {}
    """Lower limits by weekday and clock time, in the unit of the limit, such as ``{Mo-Fr 17:00-20:00: 40000}``."""
    load: File | SeriesFile | None = None
    """File with the load of a building on the same connection, such as a meter's export; relative to the scenario
    file.
    """
    solar: File | SeriesFile | None = None
    """File with the output of solar panels behind the connection, such as from PVGIS; relative to the scenario file."""
    repeats: list[Literal["prices", "load", "solar"]] = []
    """Files with dates whose days are repeated for the whole run, such as ``[load]`` for the export of one week."""
    battery: SiteBattery | None = None
    """A stationary battery (docs/guides/add_solar_and_a_battery.md)."""
    circuits: Annotated[list[Circuit], Field(max_length=100)] = []
    """Circuits behind the grid connection, with limits of their own."""
    voltage_v: Annotated[int, Field(ge=100, le=400)] = 230
    """Voltage of a phase, to convert amperes to watts."""
    phases: Literal[1, 3] | None = None
    """Phases of each charger. Default: one for chargers of up to 7,400 W, else three."""
    rotates_phases: bool = True
    """Whether each charger is wired one phase further than the one before, so that single phases are loaded evenly."""
    reserved_w: Watts = 0
    """Power that each charger may give without asking its node, such as while offline.

    This power is withheld from the other chargers.
    """

    def files(self) -> Iterator[tuple[str, str]]:
        """Yield key and path of each file that the section names."""
        for key in FILE_KEYS:
            value = getattr(self, key)
            if isinstance(value, str | SeriesFile):
                yield key, value if isinstance(value, str) else value.file
        if own := _own_scheduler(self.scheduler):
            yield "scheduler", own[0]

    @property
    def storage(self) -> SiteBattery | None:
        """The stationary battery, or None if there is no battery or its capacity is 0."""
        return self.battery if self.battery is not None and self.battery.capacity_wh else None

    @property
    def counts_amperes(self) -> bool:
        """Whether any limit is in amperes, so that the phases loaded by a vehicle matter."""
        return any(limited.limit_a for limited in (self, *self.circuits))

    @model_validator(mode="after")
    def _limits_need_a_connection(self) -> Power:
        for key in ("schedule", "load", "solar", "battery", "circuits"):
            if getattr(self, key) and not self.has_limit:
                raise ValueError(f"{key}: expected limit_w or limit_a too, the limit of the grid connection")
        limit, unit = (self.limit_w, "W") if self.limit_a is None else (self.limit_a, "A")
        for times, value in self.schedule.items():
            if limit is not None and value > limit:
                raise ValueError(f"schedule: expected at most the limit, {limit} {unit}, found {value} for {times!r}")
            if unit == "W" and 0 < value < _LIMIT_W_MIN:
                raise ValueError(f"schedule: {value} W for {times!r} is below 1 kW; the unit is watts")
        return self

    @model_validator(mode="after")
    def _circuits_are_a_tree(self) -> Power:
        names: list[str] = []
        for number, circuit in enumerate(self.circuits):
            if circuit.name in names:
                raise ValueError(f"circuits[{number}].name: there is another circuit {circuit.name}")
            if circuit.parent is not None and circuit.parent not in names:
                raise ValueError(f"circuits[{number}].parent: there is no circuit {circuit.parent} before this one")
            names.append(circuit.name)
        return self

    @model_validator(mode="after")
    def _scheduler_can_work(self) -> Power:
        if not self.has_limit and (self.scheduler == "cheapest" or ":" in self.scheduler):
            raise ValueError("scheduler: expected limit_w or limit_a too; without a limit nothing is scheduled")
        if self.scheduler == "cheapest" and self.prices is None:
            raise ValueError("scheduler: cheapest needs prices, a number or a file")
        return self


class NetworkPower(Power):
    """The grid connection shared by all points outside sites, and its energy prices
    (docs/guides/size_a_grid_connection.md).
    """

    per_node: bool = False
    """Whether each node's points have a separate connection with these settings.

    Points that share a connection have to be on the same node.
    """


def _own_scheduler(text: str) -> tuple[str, str] | None:
    """Return file and function of ``file.py:function``; None for other texts."""
    file, _, function = text.rpartition(":")
    return (file, function) if file.endswith(".py") else None


def _series_in(value: Any, folder: Path) -> Any:
    if isinstance(value, dict) and isinstance(value.get("file"), str):
        return value | {"file": _series_in(value["file"], folder)}
    return str(folder / value) if isinstance(value, str) and value else value


def with_files_in(section: Any, folder: Path) -> Any:
    """Return a site or the network, as plain data, with file paths resolved against ``folder``.

    Values of a wrong type are left unchanged.
    """
    own_vehicles = section.get("own_vehicles") if isinstance(section, dict) else None
    if isinstance(own_vehicles, dict) and "duties" in own_vehicles:
        section = section | {"own_vehicles": own_vehicles | {"duties": _series_in(own_vehicles["duties"], folder)}}
    if not isinstance(section, dict) or not isinstance(power := section.get("power"), dict):
        return section
    paths = {key: _series_in(power[key], folder) for key in FILE_KEYS if key in power}
    return section | {"power": power | paths}
