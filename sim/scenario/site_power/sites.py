"""The section ``network.sites`` of a scenario: places with their own chargers and their own demand."""

from collections.abc import Mapping, Sequence
from datetime import date, datetime, tzinfo
from math import ceil
from typing import Annotated, Any, Literal

from pydantic import AfterValidator, BeforeValidator, Field, WithJsonSchema, model_validator

from nodes.core.point_search.places import Near
from nodes.domain.fields import ADDRESS_CHARS_MAX, POWER_W_MAX, PRICE_MINOR_MAX
from nodes.domain.point import Connector
from nodes.features.series_files.series_file import Column
from nodes.util.documents.table_cells import DateOrder
from sim.scenario.connectors import ConnectorName
from sim.scenario.distribution import Distribution, within
from sim.scenario.quantities import Name, NodeId, ScenarioModel
from sim.scenario.site_power.economics import Economics
from sim.scenario.site_power.power import File, Power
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
"""Maximum radius of ``network.area``."""
CHARGERS_MAX = 1_000
"""Maximum number of chargers of the same kind at a site."""
Hours = Annotated[Distribution, AfterValidator(within(0, 8_784))]
"""A random duration in hours, from 0 to a year."""
ChargersByTime = Annotated[
    dict[WeekTimes, Annotated[int, Field(ge=0, le=CHARGERS_MAX)]], AfterValidator(check_overlaps)
]
"""Numbers of chargers by weekday and clock time."""
_EVENLY = {"00:00-24:00": 1.0}


"""A connector standard, by its common name or its OCPI name."""


def _as_version(value: object) -> object:
    """Return 1.6, which YAML reads as a number, as text."""
    return str(value) if isinstance(value, float) else value


_Version = Annotated[
    Literal["1.6", "2.0.1"], BeforeValidator(_as_version), WithJsonSchema({"enum": [1.6, "1.6", "2.0.1"]})
]


TariffRef = Annotated[str, Field(min_length=1)] | dict[str, Any]
"""A reference to a tariff: a name from the scenario's ``tariffs``, a file, or an inline tariff."""
NO_TARIFF = "none"


class ChargerKind(ScenarioModel):
    """Power, connector and price of equal chargers."""

    max_power_w: Annotated[int, Field(ge=1, le=POWER_W_MAX)] = 22_000
    """Highest charging power of a point, in watts: 22 kW are 22000."""
    connector: ConnectorName = Connector.IEC_62196_T2
    """Connector of a point: ``Type 2``, ``CCS2``, …, or its name in OCPI."""
    price_per_kwh_minor: Annotated[int, Field(ge=0, le=PRICE_MINOR_MAX)] = 189
    """Price per kWh in the minor unit of ``network.currency``, such as cents."""
    tariff: TariffRef | None = None
    """Tariff of these chargers, instead of ``price_per_kwh_minor`` and the site's tariff; written as
    ``network.tariff``.
    """
    mtbf_h: Annotated[float, Field(ge=1, le=1_000_000, allow_inf_nan=False)] | None = None
    """Mean time between failures of a charger, in hours.

    A failure ends the charger's session. Default: no charger fails.
    """
    repair_h: Hours = Distribution(exponential=24)
    """Time until a failed charger works again, in hours."""
    ocpp: _Version | None = None
    """OCPP version of the chargers, for virtual runs.

    Each charger is then a simulated station, which gets its share of ``power`` by charging profiles. Default: vehicles
    report to the node themselves, over HTTP.
    """


class SiteChargers(ChargerKind):
    """Equal chargers of a site."""

    count: Annotated[int, Field(ge=0, le=CHARGERS_MAX)] = 1
    """Number of these chargers. With 0, a sweep can try the site with only the other kinds of charger."""
    out_of_service: ChargersByTime | None = None
    """How many of these chargers are out of service, by weekday and clock time, such as ``{Sa 10:00-14:00: 1}``. Sessions
    that began before go on."""

    @model_validator(mode="after")
    def _has_as_many(self) -> SiteChargers:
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
    address: Annotated[str, Field(max_length=ADDRESS_CHARS_MAX)] | None = None
    """Human-readable address."""

    @model_validator(mode="after")
    def _has_both_coordinates(self) -> SiteLocation:
        if (self.lat is None) != (self.lon is None):
            raise ValueError("lat: expected lat and lon, or neither")
        return self


class TimetableFile(ScenarioModel):
    """Settings for reading a timetable. Omitted columns and units are recognised by the columns' names."""

    file: File
    """Path of the file, relative to the scenario file."""
    vehicle_column: Column | None = None
    """The column with the vehicle: the column's name, or its number from 1."""
    out_column: Column | None = None
    """The column with the time at which the vehicle leaves."""
    back_column: Column | None = None
    """The column with the time at which the vehicle returns."""
    days_column: Column | None = None
    """The column with the weekdays of a duty."""
    date_column: Column | None = None
    """The column with the date of a duty."""
    energy_column: Column | None = None
    """The column with the energy of a duty."""
    distance_column: Column | None = None
    """The column with the length of a duty."""
    class_column: Column | None = None
    """The column with the vehicle's class."""
    energy_unit: Literal["Wh", "kWh", "MWh"] | None = None
    """Unit of the duties' energy."""
    distance_unit: Literal["m", "km", "mi"] | None = None
    """Unit of the duties' length."""
    date_order: DateOrder | None = None
    """Whether the day or the month comes first in ``04/05/2026``."""


class OwnVehicles(ScenarioModel):
    """A site's own vehicles, given by ``count`` and ``returns`` or by ``duties``.

    Energy that a vehicle didn't get is still missing at the next return.
    """

    count: Annotated[int, Field(ge=1, le=10_000)] | None = None
    """Exact number of vehicles. Each vehicle returns once a day."""
    returns: DailyTimes | None = None
    """Range of clock times in which each vehicle returns at random, such as ``16:00-19:00``, ``Mo-Fr 16:00-19:00`` or
    ``{Mo-Fr: 16:00-19:00, Sa: 13:00-14:00}``.

    A vehicle that hasn't left by then skips the day's return.
    """
    duties: File | TimetableFile | None = None
    """Timetable file with the columns vehicle, out, back, and kwh or km, instead of ``count`` and ``returns``;
    relative to the scenario file (docs/guides/charge_a_fleet_by_timetable.md).
    """
    classes: Annotated[list[Name], Field(min_length=1)] | None = None
    """Names of the vehicles' classes from ``fleet.classes``, assigned in proportion to the classes' shares.

    Default: all.
    """

    @model_validator(mode="after")
    def _has_returns_or_duties(self) -> OwnVehicles:
        if [self.count is None, self.returns is None] != [self.duties is not None] * 2:
            raise ValueError("expected count and returns, or else duties")
        return self

    def periods(self, start: datetime, duration_s: float, zone: tzinfo) -> list[tuple[date, float, float]]:
        """Return day, begin and end of each time of ``returns`` in a run; none with ``duties``."""
        return [] if self.returns is None else list(daily_periods(self.returns, start, duration_s, zone))


class Site(ScenarioModel):
    """A place with chargers, and the vehicles that come there. The vehicles use any charger that fits."""

    name: Annotated[str, Field(min_length=1, max_length=80)]
    """Human-readable name of the site. The ids of the site's points derive from the name."""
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
    """Ids of the site's points in the node's points file (``network.points_files``), instead of ``chargers``."""
    power: Power | None = None
    """The grid connection shared by the chargers, and its energy prices (docs/guides/size_a_grid_connection.md).

    Default: no limit.
    """
    tariff: TariffRef | None = None
    """Tariff of the site's chargers, instead of the network's tariff; written as ``network.tariff``."""
    vehicles_per_day: Amount | ByDay | None = None
    """Vehicles that come on a calendar day, on average; or by weekday, such as ``{Mo-Fr: 60, Sa: 90}``. Spread over the
    day by ``arrivals``."""
    arrivals: ByTime | None = None
    """When the vehicles of ``vehicles_per_day`` come: relative weights by clock time, such as ``{08:00-22:00: 1,
    11:00-14:00: 3}``. Default: evenly over 24 hours."""
    vehicles_per_h: Amount | ByTime | None = None
    """Mean number of vehicles per hour, instead of ``vehicles_per_day``; or numbers by clock time, such as ``{Mo-Fr
    07:00-09:00: 6, Sa: 4}``.
    """
    classes: Annotated[list[Name], Field(min_length=1)] | None = None
    """The classes of ``fleet.classes`` that come here, by their shares. Default: all."""
    own_vehicles: OwnVehicles | None = None
    """The site's own fleet: an exact number of vehicles that return every day."""
    economics: Economics | None = None
    """Costs of building and running the site.

    The report then says whether the site pays off (docs/guides/estimate_payback.md).
    """

    @model_validator(mode="after")
    def _has_chargers(self) -> Site:
        if (self.chargers is None) == (self.points is None):
            found = "neither" if self.chargers is None else "both"
            raise ValueError(f"expected chargers, or points of the node's points file; found {found}")
        if self.chargers is not None and not any(kind.count for kind in self.charger_kinds):
            raise ValueError("chargers: expected a count of at least 1, found 0")
        return self

    @model_validator(mode="after")
    def _has_one_demand(self) -> Site:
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
    def _has_the_costs_of_its_chargers(self) -> Site:
        if self.economics is not None:
            self.economics.check_covers(kind.max_power_w for kind in self.charger_kinds)
        return self

    @property
    def charger_kinds(self) -> list[SiteChargers]:
        """The site's chargers as a list of kinds, in whichever form the scenario gives ``chargers``.

        Empty if the site has ``points``.
        """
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
        """Path of the timetable of the site's own vehicles, or None if there is no timetable."""
        duties = None if self.own_vehicles is None else self.own_vehicles.duties
        return duties.file if isinstance(duties, TimetableFile) else duties

    @property
    def has_visitors(self) -> bool:
        """Whether the site has visitors, who arrive at random, as opposed to the site's own vehicles."""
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
    """Return a bit set of minutes of the week for each weekday that a text names."""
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
