"""The requests of a client that takes random steps. Each step draws its arguments from what the client has seen."""

from collections.abc import Callable
from dataclasses import dataclass, field
from random import Random
from typing import NamedTuple

from nodes.domain.commands import Cancel, Meter, MoveReservation, PlugIn, Reserve, ReserveNow, StartReservation, Stop
from nodes.domain.ids import owner_of
from nodes.requests.request import (
    Action,
    CancelTrip,
    PlanTrip,
    ReadCalendar,
    ReadPoint,
    ReadReservation,
    ReadTrip,
    StopWish,
)
from sim.history import Json

_GRID_WINDOWS = 4
_STRANGER_SHARE = 0.2


class Step(NamedTuple):
    """A request without its key, and the request's ``f`` and ``value`` in the history."""

    f: str
    point_id: str
    action: Action
    value: Json


@dataclass(slots=True)
class Visit:
    """A few drivers, points and windows, so that steps collide, and the bookings so far, also the ended ones."""

    rng: Random
    drivers: list[str]
    points: list[str]
    first_ms: int
    length_ms: int
    reservations: list[Json] = field(default_factory=list)
    sessions: list[Json] = field(default_factory=list)
    trips: list[Json] = field(default_factory=list)

    def window(self) -> Json:
        """Draw a window that equals, touches or overlaps the other windows."""
        start_ms = self.first_ms + self.rng.randrange(2 * _GRID_WINDOWS) * self.length_ms // 2
        return {"start_ms": start_ms, "end_ms": start_ms + self.length_ms}

    def at_any_point(self, f: str, kind: Callable[..., Action], **value: object) -> Step:
        """Return a step of any driver at any point."""
        value["driver_id"] = self.rng.choice(self.drivers)
        return Step(f, self.rng.choice(self.points), kind(**value), value)

    def about(self, bookings: list[Json], f: str, kind: Callable[..., Action], **value: object) -> Step:
        """Return a step about one of the bookings, mostly by its holder. Raises ``IndexError`` if there is no booking."""
        booking = self.rng.choice(bookings)
        # The audit takes a trip's id for a secret, which a stranger's refusal would repeat.
        is_stranger = bookings is not self.trips and self.rng.random() < _STRANGER_SHARE
        value["driver_id"] = self.rng.choice(self.drivers) if is_stranger else booking["driver_id"]
        action = kind(booking["id"], **{name: given for name, given in value.items() if name != "what"})
        value["reservation_id" if f == "start" else "id"] = booking["id"]
        return Step(f, booking.get("point_id") or booking["id"], action, value)


def _read_calendar(visit: Visit) -> Step:
    window = visit.window()
    span = {"from_ms": window["start_ms"], "until_ms": window["end_ms"], "limit": visit.rng.choice((1, 100))}
    return Step("read", visit.rng.choice(visit.points), ReadCalendar(**span), {"what": "calendar", **span})


def _plan_trip(visit: Visit) -> Step:
    driver_id = visit.rng.choice(visit.drivers)
    window = visit.window()
    later = {edge: at_ms + visit.length_ms for edge, at_ms in window.items()}
    stops: list[Json] = [span | {"point_id": visit.rng.choice(visit.points)} for span in (window, later)]
    wishes = tuple(StopWish(stop["start_ms"], stop["end_ms"], (stop["point_id"],)) for stop in stops)
    coordinator = owner_of(stops[0]["point_id"])
    value = {"driver_id": driver_id, "coordinator": coordinator, "stops": stops}
    return Step("trip", coordinator, PlanTrip(driver_id, wishes), value)


def _stop(visit: Visit) -> Step:
    reading: Json = visit.rng.choice(({}, {"energy_wh": visit.rng.randrange(4)}))
    return visit.about(visit.sessions, "stop", Stop, **reading)


STEPS: dict[type, Callable[[Visit], Step]] = {
    Reserve: lambda visit: visit.at_any_point("reserve", Reserve, **visit.window()),
    ReserveNow: lambda visit: visit.at_any_point("reserve", ReserveNow, duration_s=visit.length_ms // 1000),
    PlugIn: lambda visit: visit.at_any_point("start", PlugIn, end_ms=visit.window()["end_ms"]),
    Cancel: lambda visit: visit.about(visit.reservations, "cancel", Cancel),
    MoveReservation: lambda visit: visit.about(visit.reservations, "move", MoveReservation, **visit.window()),
    StartReservation: lambda visit: visit.about(visit.reservations, "start", StartReservation),
    Meter: lambda visit: visit.about(visit.sessions, "meter", Meter, energy_wh=visit.rng.randrange(4)),
    Stop: _stop,
    ReadPoint: lambda visit: Step("read", visit.rng.choice(visit.points), ReadPoint(), {"what": "point"}),
    ReadCalendar: _read_calendar,
    ReadReservation: lambda visit: visit.about(visit.reservations, "read", ReadReservation, what="reservation"),
    PlanTrip: _plan_trip,
    CancelTrip: lambda visit: visit.about(visit.trips, "cancel_trip", CancelTrip),
    ReadTrip: lambda visit: visit.about(visit.trips, "read", ReadTrip)._replace(value={"what": "trip"}),
}
"""The step of each kind of request. A test compares this table with the dispatcher's kinds."""
