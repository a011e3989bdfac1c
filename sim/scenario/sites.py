"""The section ``network.sites`` of a scenario: places with their own chargers and their own demand."""

from collections.abc import Mapping, Sequence
from datetime import date, datetime, tzinfo
from math import ceil
from typing import Annotated, Any, Literal

from pydantic import AfterValidator, BeforeValidator, Field, WithJsonSchema, model_validator

from nodes.documents.problems import quoted
from nodes.domain.fields import MAX_ADDRESS_CHARS, MAX_POWER_W, MAX_PRICE_MINOR
from nodes.domain.point import Connector
from nodes.point_search.places import Near
from nodes.points.draft import connector_from, connector_hint
from sim.scenario.distribution import Distribution, within
from sim.scenario.economics import Economics
from sim.scenario.power import File, Power
from sim.scenario.quantities import Name, NodeId, ScenarioModel
from sim.scenario.week import (
    DAY_MIN,
    Amount,
    ByDay,
    ByTime,
    DailyTimes,
    Step,
    WeekTimes,
    check_overlaps,
    daily_periods,
    rates_per_day,
    steps_by_time,
    week_minutes,
)

AREA_M_MAX = 200_000
"""Radius of ``network.area``."""
CHARGERS_MAX = 1_000
"""Chargers of one kind at a site."""
Hours = Annotated[Distribution, AfterValidator(within(0, 8_784))]
"""0 to a year."""
ChargersByTime = Annotated[
    dict[WeekTimes, Annotated[int, Field(ge=0, le=CHARGERS_MAX)]], AfterValidator(check_overlaps)
]
"""Numbers of chargers by weekday and clock time."""
_EVENLY = {"00:00-24:00": 1.0}


def _connector(name: object) -> object:
    """Return the connector that people call by this name. Other types of value are left for pydantic to reject."""
    if not isinstance(name, str):
        return name
    connector = connector_from(name)
    if connector is None:
        known = "expected a connector, such as 'Type 2', 'CCS2', 'CHAdeMO' or 'NACS'"
        raise ValueError(f"{known}, found {quoted(name)}{connector_hint(name)}")
    return connector


_Usual = Literal["Type 1", "Type 2", "CCS1", "CCS2", "CHAdeMO", "NACS"]
ConnectorName = Annotated[
    Connector, Field(strict=False), BeforeValidator(_connector, json_schema_input_type=Connector | _Usual)
]
"""A connector standard, by its usual name or that of OCPI."""


def _as_version(value: object) -> object:
    """Return 1.6, which YAML reads as a number, as text."""
    return str(value) if isinstance(value, float) else value


_Version = Annotated[
    Literal["1.6", "2.0.1"], BeforeValidator(_as_version), WithJsonSchema({"enum": [1.6, "1.6", "2.0.1"]})
]


TariffRef = Annotated[str, Field(min_length=1)] | dict[str, Any]
"""The name of one of the scenario's ``tariffs``, a file, or a tariff in place."""
NO_TARIFF = "none"


class ChargerKind(ScenarioModel):
    """Power, connector and price of equal chargers."""

    max_power_w: Annotated[int, Field(ge=1, le=MAX_POWER_W)] = 22_000
    """Highest charging power of a point, in watts: 22 kW are 22000."""
    connector: ConnectorName = Connector.IEC_62196_T2
    """Connector of a point: ``Type 2``, ``CCS2``, …, or its name in OCPI."""
    price_per_kwh_minor: Annotated[int, Field(ge=0, le=MAX_PRICE_MINOR)] = 189
    """Price per kWh in the minor unit of ``network.currency``, such as cents."""
    tariff: TariffRef | None = None
    """Instead of that price and of the site's tariff; written as ``network.tariff``."""
    mtbf_h: Annotated[float, Field(ge=1, le=1_000_000, allow_inf_nan=False)] | None = None
    """Mean time between failures of one charger, in hours. A failure ends its session. Default: none fails."""
    repair_h: Hours = Distribution(exponential=24)
    """Time until a charger that failed works again, in hours."""
    ocpp: _Version | None = None
    """In a virtual run each charger is a simulated station of this OCPP version, which gets its share of ``power`` by
    charging profiles. Default: vehicles report to the node themselves, over HTTP."""


class SiteChargers(ChargerKind):
    """Equal chargers of a site."""

    count: Annotated[int, Field(ge=0, le=CHARGERS_MAX)] = 1
    """Number of these chargers. With 0 a sweep tries the site with only its other kinds."""
    out_of_service: ChargersByTime | None = None
    """How many of these chargers are out of service, by weekday and clock time, such as ``{Sa 10:00-14:00: 1}``. Sessions
    that began before go on."""

    @model_validator(mode="after")
    def _has_as_many(self) -> "SiteChargers":
        most = max((self.out_of_service or {"": 0}).values())
        if most > self.count:
            raise ValueError(
                f"out_of_service: expected at most {self.count}, the count of these chargers, found {most}"
            )
        return self


class SiteLocation(ScenarioModel):
    """Address and coordinates of a site, as in points files."""

    lat: Annotated[float, Field(ge=-85, le=85)] | None = None
    """Latitude in degrees, WGS 84. Default: a random place in ``network.area``."""
    lon: Annotated[float, Field(ge=-180, le=180)] | None = None
    """Longitude in degrees, WGS 84."""
    address: Annotated[str, Field(max_length=MAX_ADDRESS_CHARS)] | None = None
    """Address, as people read it."""

    @model_validator(mode="after")
    def _has_both_coordinates(self) -> "SiteLocation":
        if (self.lat is None) != (self.lon is None):
            raise ValueError("lat: expected lat and lon, or neither")
        return self


class OwnVehicles(ScenarioModel):
    """A site's own vehicles, by ``count`` and ``returns`` or by ``duties``. What one didn't get, it still lacks next time."""

    count: Annotated[int, Field(ge=1, le=10_000)] | None = None
    """Their exact number. Each returns once a day."""
    returns: DailyTimes | None = None
    """When they come: each at random in a range of clock times, such as ``16:00-19:00``, ``Mo-Fr 16:00-19:00`` or
    ``{Mo-Fr: 16:00-19:00, Sa: 13:00-14:00}``. One that hasn't left by then doesn't return on that day."""
    duties: File | None = None
    """Instead of ``count`` and ``returns``: a timetable with the columns vehicle, out, back, and kwh or km; relative to the
    scenario file (docs/guides/charge_a_fleet_by_timetable.md)."""
    classes: Annotated[list[Name], Field(min_length=1)] | None = None
    """Their classes of ``fleet.classes``, in the proportion of their shares. Default: all."""

    @model_validator(mode="after")
    def _has_returns_or_duties(self) -> "OwnVehicles":
        if [self.count is None, self.returns is None] != [self.duties is not None] * 2:
            raise ValueError("expected count and returns, or else duties")
        return self

    def periods(self, start: datetime, duration_s: float, zone: tzinfo) -> list[tuple[date, float, float]]:
        """Return day, begin and end of each time of ``returns`` in a run; none with ``duties``."""
        return [] if self.returns is None else list(daily_periods(self.returns, start, duration_s, zone))


class Site(ScenarioModel):
    """A place with chargers, and the vehicles that come there. They use any charger that fits."""

    name: Annotated[str, Field(min_length=1, max_length=80)]
    """Name of the site, as people read it. The ids of its points derive from it."""
    node: NodeId | None = None
    """The node that owns the chargers. Default: the first."""
    location: SiteLocation = SiteLocation()
    chargers: (
        Annotated[int, Field(ge=1, le=CHARGERS_MAX)]
        | SiteChargers
        | Annotated[list[SiteChargers], Field(min_length=1, max_length=100)]
        | None
    ) = None
    """The site's chargers: their number, one kind, or a list of kinds."""
    points: Annotated[list[str], Field(min_length=1)] | None = None
    """Instead of ``chargers``: ids of points in the node's points file (``network.points_files``)."""
    power: Power | None = None
    """The grid connection that the chargers share, and what its energy costs (docs/guides/size_a_grid_connection.md). Default: no limit."""
    tariff: TariffRef | None = None
    """The tariff of its chargers, instead of the network's; written as ``network.tariff``."""
    vehicles_per_day: Amount | ByDay | None = None
    """Vehicles that come on a calendar day, on average; or by weekday, such as ``{Mo-Fr: 60, Sa: 90}``. Spread over the
    day by ``arrivals``."""
    arrivals: ByTime | None = None
    """When the vehicles of ``vehicles_per_day`` come: relative weights by clock time, such as ``{08:00-22:00: 1,
    11:00-14:00: 3}``. Default: evenly over 24 hours."""
    vehicles_per_h: Amount | ByTime | None = None
    """Instead of ``vehicles_per_day``: vehicles that come per hour, on average; or by clock time, such as ``{Mo-Fr
    07:00-09:00: 6, Sa: 4}``."""
    classes: Annotated[list[Name], Field(min_length=1)] | None = None
    """The classes of ``fleet.classes`` that come here, by their shares. Default: all."""
    own_vehicles: OwnVehicles | None = None
    """The site's own fleet: an exact number of vehicles that return every day."""
    economics: Economics | None = None
    """What the site costs to build and to run. The report then says whether it pays off (docs/guides/estimate_payback.md)."""

    @model_validator(mode="after")
    def _has_chargers(self) -> "Site":
        if (self.chargers is None) == (self.points is None):
            found = "neither" if self.chargers is None else "both"
            raise ValueError(f"expected chargers, or points of the node's points file; found {found}")
        if self.chargers is not None and not any(kind.count for kind in self.charger_kinds):
            raise ValueError("chargers: expected a count of at least 1, found 0")
        return self

    @model_validator(mode="after")
    def _has_one_demand(self) -> "Site":
        if self.vehicles_per_day is not None and self.vehicles_per_h is not None:
            raise ValueError("vehicles_per_h: expected vehicles_per_day or vehicles_per_h, found both")
        if self.own_vehicles is not None and self.classes is not None and not self.has_visitors:
            raise ValueError("classes: names those of visitors, and there are none; move it into own_vehicles")
        if self.arrivals is None:
            return self
        if self.vehicles_per_day is None:
            raise ValueError("arrivals: expected vehicles_per_day, too; vehicles_per_h can have clock times itself")
        if isinstance(self.vehicles_per_day, dict):
            open_minutes = 0
            for text, weight in self.arrivals.items():
                open_minutes |= week_minutes(text) if weight else 0
            for text, vehicles in self.vehicles_per_day.items():
                if vehicles and any(not day & open_minutes for day in _days_of(text)):
                    raise ValueError(
                        f"arrivals: expected a weight above 0 on each day of {text!r}, as vehicles_per_day has"
                    )
        return self

    @model_validator(mode="after")
    def _has_the_costs_of_its_chargers(self) -> "Site":
        if self.economics is not None:
            self.economics.check_covers(kind.max_power_w for kind in self.charger_kinds)
        return self

    @property
    def charger_kinds(self) -> list[SiteChargers]:
        """The chargers by kind, however the scenario lists them. None if the site has ``points``."""
        if self.chargers is None:
            return []
        if isinstance(self.chargers, int):
            return [SiteChargers(count=self.chargers)]
        return [self.chargers] if isinstance(self.chargers, SiteChargers) else self.chargers

    @property
    def has_demand(self) -> bool:
        """Whether vehicles come to this site in particular."""
        return self.has_visitors or self.own_vehicles is not None

    @property
    def duties(self) -> str | None:
        """The file with the timetable of its own vehicles."""
        return None if self.own_vehicles is None else self.own_vehicles.duties

    @property
    def has_visitors(self) -> bool:
        """Whether a random number of vehicles comes."""
        return self.vehicles_per_day is not None or self.vehicles_per_h is not None

    def is_visited_by(self, class_name: str) -> bool:
        """Whether vehicles of a class come here, as visitors or as the site's own."""
        return self.owns(class_name) or (self.has_visitors and (self.classes is None or class_name in self.classes))

    def owns(self, class_name: str) -> bool:
        """Whether the site's own fleet may have vehicles of a class."""
        return self.own_vehicles is not None and (
            self.own_vehicles.classes is None or class_name in self.own_vehicles.classes
        )

    def arrival_rates(self, start: datetime, duration_s: float, zone: tzinfo) -> list[Step]:
        """Return the mean arrivals per second over a run. ``zone`` is that of the clock times."""
        if self.vehicles_per_day is not None:
            return rates_per_day(self.vehicles_per_day, self.arrivals or _EVENLY, start, duration_s, zone)
        if isinstance(self.vehicles_per_h, Mapping):
            return [(at_s, rate / 3_600) for at_s, rate in steps_by_time(self.vehicles_per_h, start, duration_s, zone)]
        return [(0.0, (self.vehicles_per_h or 0.0) / 3_600)]


def _days_of(text: str) -> list[int]:
    """Return the minutes of each weekday that a text names."""
    minutes = week_minutes(text)
    whole_day = (1 << DAY_MIN) - 1
    return [day for number in range(7) if (day := minutes & (whole_day << number * DAY_MIN))]


_AREA_M_MIN = 1_000.0
"""Radius of the area around a single site."""


def area_around(sites: Sequence[object]) -> dict[str, dict[str, float]]:
    """Return the section ``area`` that covers all sites with coordinates, given as plain data; empty if there are none."""
    locations = [site.get("location") for site in sites if isinstance(site, dict)]
    places = [
        (float(lat), float(lon))
        for location in locations
        if isinstance(location, dict)
        and isinstance(lat := location.get("lat"), (int, float))
        and isinstance(lon := location.get("lon"), (int, float))
    ]
    if not places:
        return {}
    lats, lons = zip(*places, strict=True)
    middle = Near((min(lats) + max(lats)) / 2, (min(lons) + max(lons)) / 2, 0)
    radius_m = max(_AREA_M_MIN, *(middle.distance_m(lat, lon) for lat, lon in places))
    if not (abs(middle.lat) <= 85 and abs(middle.lon) <= 180 and radius_m <= AREA_M_MAX):
        return {}
    return {"area": {"lat": round(middle.lat, 6), "lon": round(middle.lon, 6), "radius_m": float(ceil(radius_m))}}
