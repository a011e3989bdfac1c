"""Classes of drivers in a scenario: their demand, behaviour and batteries."""

from typing import Annotated, Literal

from pydantic import Field, model_validator

from sim.scenario.connectors import ConnectorName
from sim.scenario.distribution import Distribution, DurationS, ShareDrawn, StopCount, WattHours, Watts, Within
from sim.scenario.own_code import OwnCode
from sim.scenario.quantities import Name, ScenarioModel, Share, Slug
from sim.scenario.week import DailyTimes

_Price = Annotated[Distribution, Within(0)]
_REQUEST_S = 0.01


class Battery(ScenarioModel):
    """A vehicle's battery, which takes the lower of the charger's offer and the power allowed by the charging curve."""

    capacity_wh: WattHours = Distribution(triangular=(30_000, 55_000, 100_000))
    """Usable capacity in watt-hours: 60 kWh are 60000."""
    max_power_w: Watts = Distribution(triangular=(7_000, 50_000, 150_000))
    """Charging power that the battery accepts, in watts: 50 kW are 50000. A point may give less."""
    max_ac_power_w: Watts | None = None
    """Charging power at connectors for alternating current (``Type 1``, ``Type 2``, ``GBT_AC``), in watts: mostly 7400 to
    22000. Default: ``max_power_w``."""
    phases: Literal[1, 2, 3] | None = None
    """Number of phases on which the vehicle charges with alternating current, at a site with a limit.

    Default: all phases of the charger; under a limit in amperes, a single phase if the vehicle takes at most 7,400 W.
    """
    soc_at_arrival: ShareDrawn = Distribution(triangular=(0.05, 0.3, 0.7))
    """State of charge when the vehicle plugs in, 0 to 1."""
    taper_from: Share | None = None
    """State of charge, 0 to 1, from which the charging power falls, linearly to a tenth when full; 1 for constant power.
    Default: typical curves, which fall from 0.38 with direct current and from 0.95 with alternating current."""


class VehicleClass(ScenarioModel):
    """Behaviour of one class of drivers, and their batteries."""

    name: Name = "car"
    """Name of the class in the report."""
    share: Annotated[float, Field(gt=0, allow_inf_nan=False)] = 1
    """Weight of this class among all vehicles."""
    behaviour: OwnCode | None = None
    """A function of yours that steers each vehicle of this class, as ``file.py:function``
    (docs/guides/bring_your_own_code.md). Of the other keys, only ``name``, ``share`` and ``battery`` then shape a visit."""
    looks_only: bool = False
    """Whether these drivers search for free points once, and leave. They are left out of the figures of drivers, such as
    the share that charged."""
    lead_s: DurationS = Distribution(uniform=(0, 3_600))
    """Time from the decision to charge to the wished start."""
    stay_s: DurationS = Distribution(triangular=(900, 1_800, 3_600))
    """Length of the wished window, or of the stay of a driver without a reservation, in seconds."""
    ready_by: DailyTimes | None = None
    """When the driver needs the vehicle; the stay lasts until then instead of ``stay_s``. A clock time (``06:00``), a range
    in which each stay ends at random (``06:00-07:30``), or either by the weekday of the departure: ``Mo-Fr 06:00``,
    ``{Mo-Fr: 06:00, Sa: 08:00}``."""
    leaves_when_full: bool | None = None
    """Whether the driver unplugs once the vehicle has the wanted energy, or stays to the end. Default: true, with
    ``ready_by`` false."""
    wanted_soc: ShareDrawn | None = None
    """State of charge that the driver wants, 0 to 1: 0.8 for "until 80 %".

    Default: full. Drivers with nearly as much don't come: the state at arrival is at least 0.05 lower.
    """
    wanted_wh: WattHours | None = None
    """Energy that the driver wants, in watt-hours: 20 kWh are 20000. Default: as much as fits."""
    daily_wh: WattHours | None = None
    """Energy that each of a site's ``own_vehicles`` uses before returning, in watt-hours, drawn for each day.

    Default: ``wanted_wh``, or else the energy missing at ``battery.soc_at_arrival``.
    """
    wh_per_km: Annotated[Distribution, Within(10, 10_000)] | None = None
    """Energy for a kilometre of a timetable's duty, in watt-hours, drawn for each duty: 1.2 kWh are 1200."""
    connectors: Annotated[list[ConnectorName], Field(min_length=1)] | None = None
    """Connectors that the vehicles can use, such as ``[CCS2, Type 2]``. Default: all. Not for classes with trips."""
    priority: Annotated[int, Field(ge=0, le=100)] = 0
    """Priority in the queue for a charger: waiting drivers with a higher priority are served first."""
    patience_s: DurationS = Distribution(uniform=(0, 1_800))
    """How much later than wished the driver would still charge."""
    attempts_max: Annotated[int, Field(ge=1, le=1_000)] = 4
    """Maximum number of attempts to reserve, or to plug in without a reservation, before the driver gives up.

    A driver waiting at a site gives up only after ``patience_s``.
    """
    think_s: DurationS = Distribution(exponential=20)
    """Time between a refusal and the next attempt."""
    walk_up_share: Share = 0.1
    """Share of drivers who come without a reservation, to a point that looks free. Default where vehicles come to sites:
    1."""
    queue_share: Share = 0.0
    """Share of the drivers without a reservation who queue if every point around is taken, until their patience ends.

    First come, first served. Default where vehicles come to sites: 1.
    """
    elsewhere_share: Share = 0.0
    """Share of a site's visitors who drive to a free charger within ``fleet.look_radius_m`` if the site's chargers are
    taken.

    These drivers wait instead if no free charger can be reached before their patience ends.
    """
    open_ended_share: Share = 0.0
    """Share of the drivers without a reservation who don't state how long they will charge."""
    insists_share: Share = 0.0
    """Share of drivers who accept their favourite point only."""
    watch_share: Share = 0.0
    """Share of drivers whose app watches a point after a refused reservation, and asks again as soon as a vehicle
    leaves the point.

    Several drivers watching the same point race each other.
    """
    asks_for: Literal["point", "site", "line"] = "point"
    """Kind of request that a driver sends to the node: for a specific ``point``, for any point of the point's ``site``,
    or for any point of the site and otherwise a place in ``line``, until ``patience_s`` ends.

    With ``site`` and ``line``, drivers who would come without a reservation ask on arrival. These two values need nodes
    started by the run, and don't apply to trips.
    """
    no_show_share: Share = 0.05
    """Share of drivers who reserve and don't come."""
    cancel_share: Share = 0.05
    """Share of reservations that are cancelled before they start. With 1, the drivers who reserve want no charge, and are
    left out of the figures of drivers."""
    move_share: Share = 0.0
    """Share of drivers who move or extend their reservation before arriving, by up to the reservation's length.

    Half of these drivers also extend their charge. Doesn't apply to drivers on a trip.
    """
    lateness_s: Distribution = Distribution(triangular=(-300, 0, 600))
    """Arrival relative to the reserved start; below 0: early."""
    overstay_share: Share = 0.1
    """Share of sessions that last longer than the reserved window.

    Doesn't apply to drivers who come to a site without a reservation.
    """
    group: Slug | None = None
    """Driver group of this class, for tariffs with separate prices for the group."""
    accepted_price_per_kwh: _Price | None = None
    """Highest price per kWh that a driver accepts, in the point's currency, such as 0.79.

    A charger's price is the probable cost of the whole charge, with fees and taxes, divided by the energy. Drivers pass
    over dearer chargers. Default: any price. Not for classes with trips.
    """
    avoids_idle_fee_share: Share = 0.0
    """Share of drivers who come back to unplug when their full vehicle begins to cost an idle fee."""
    idle_fee_delay_s: Distribution = Distribution(triangular=(-300, 0, 900))
    """Time at which drivers who avoid the idle fee unplug, relative to the beginning of the fee; below 0: before.

    A driver never unplugs before the vehicle is full.
    """
    battery: Battery = Battery()
    trip_share: Share = 0.0
    """Share of drivers who plan a trip: several stops, reserved all or none.

    These drivers never come without a reservation, nor try other points.
    """
    trip_stops: StopCount = Distribution(uniform=(2, 4))
    """Number of stops of a trip, rounded; 1 to 20. The length of each stop is drawn from ``stay_s``."""
    trip_drive_s: DurationS = Distribution(triangular=(300, 900, 2_700))
    """Time from the end of one stop's window to the start of the next."""
    trip_any_of_share: Share = 0.3
    """Share of stops that accept any of two or three points."""
    trip_near_share: Share = 0.1
    """Share of stops that name a location instead of a point, and accept any point within ``fleet.look_radius_m``.

    With ``network.stations``, whose points are for the stations' own drivers, all stops name points.
    """
    trip_give_back_share: Share = 0.1
    """Share of trips of which a single stop is cancelled. ``cancel_share`` applies to whole trips."""

    @property
    def may_charge(self) -> bool:
        """Whether any driver of the class comes to charge, and not only to look, or to reserve and cancel."""
        return not self.looks_only and (self.cancel_share < 1 or self.walk_up_share > 0 or self.behaviour is not None)

    @property
    def usual_stay_s(self) -> float:
        """A rough estimate of the time at a charger, on average over all drivers of the class."""
        battery = self.battery
        room_wh = battery.capacity_wh.middle * (1 - battery.soc_at_arrival.middle)
        wanted_wh = room_wh if self.wanted_wh is None else min(room_wh, self.wanted_wh.middle)
        return min(self.stay_s.middle, wanted_wh * 3_600 / battery.max_power_w.middle) * (1 - self.cancel_share)

    @property
    def usual_visit_s(self) -> float:
        """A rough estimate of a visit's length. A behaviour's visit counts as a single request."""
        if self.looks_only or self.behaviour is not None:
            return _REQUEST_S
        return _REQUEST_S + self.lead_s.middle * (1 - self.walk_up_share) + self.usual_stay_s

    @model_validator(mode="after")
    def _has_one_kind_of_visit(self) -> VehicleClass:
        if self.looks_only and self.behaviour is not None:
            raise ValueError("looks_only: not possible with a behaviour, which decides itself what its drivers do")
        return self

    @model_validator(mode="after")
    def _has_simple_trips(self) -> VehicleClass:
        given = next((key for key in ("connectors", "ready_by") if getattr(self, key) is not None), None)
        if self.trip_share and self.accepted_price_per_kwh is not None:
            raise ValueError(
                "accepted_price_per_kwh: not possible in a class with trips; remove it, or set trip_share to 0"
            )
        if self.trip_share and given is not None:
            raise ValueError(
                f"{given}: not possible in a class with trips, which have times of their own and use all connectors; "
                "remove it, or set trip_share to 0"
            )
        return self


_MISSING_SHARE = 0.001
"""Share of the wanted energy that a satisfied vehicle may lack, because bills are rounded down and requests take
time.
"""


def is_satisfied(energy_wh: float, wanted_wh: float) -> bool:
    """Whether a vehicle got the energy that its driver wanted."""
    missing_wh = wanted_wh - energy_wh
    return missing_wh <= 1.0 or missing_wh <= _MISSING_SHARE * wanted_wh
