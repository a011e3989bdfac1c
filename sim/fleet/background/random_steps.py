"""The requests of a client that takes random steps. Each step draws its arguments from what the client has seen.

The client reserves, moves, starts, stops and cancels in any order, also other drivers' bookings and ended bookings,
with optional fields and old versions. Under a used key it repeats the request, sends another command, or changes one
field. It reads calendars and drivers' lists page by page.
"""

from collections.abc import Callable, Iterator
from dataclasses import dataclass, field, fields, replace
from random import Random
from typing import NamedTuple

from nodes.domain.commands import Cancel, Meter, MoveReservation, PlugIn, Reserve, ReserveNow, StartReservation, Stop
from nodes.domain.ids import owner_of
from nodes.requests.actions import (
    Action,
    BookingKind,
    CancelTrip,
    PlanTrip,
    ReadBookings,
    ReadCalendar,
    ReadPoint,
    ReadReservation,
    ReadTrip,
    StopWish,
)
from nodes.responses.response import PointVersion
from sim.fleet.client.target import ALL_NODES
from sim.records.history import Json

_GRID_WINDOWS = 4
_STRANGER_SHARE = 0.2
_OPTIONAL_SHARE = 0.5
_PAGE_SIZES = (1, 1, 100)
_BOOKING_FIELDS = frozenset({"reservation_id", "session_id"})


class Step(NamedTuple):
    """A request without its key, and the request's ``f`` and ``value`` in the history."""

    f: str
    point_id: str
    action: Action
    value: Json
    if_match: PointVersion | None = None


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

    def duration_s(self) -> int:
        """Draw the length of one or two windows."""
        return self.rng.choice((1, 2)) * self.length_ms // 1000

    def energy_wh(self) -> int:
        """Draw an energy that a session of a few seconds can reach."""
        return self.rng.randrange(4)

    def optional(self, **values: object) -> Json:
        """Draw which of these optional fields a request has."""
        return {name: given for name, given in values.items() if self.rng.random() < _OPTIONAL_SHARE}

    def needs(self, **others: object) -> Json:
        """Draw which of a driver's needs, and of the other optional fields, a request has."""
        return self.optional(departure_ms=self.window()["end_ms"], wanted_wh=self.energy_wh(), **others)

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
        value[_booking_member(f)] = booking["id"]
        return Step(f, booking.get("point_id") or booking["id"], action, value)


def _booking_member(f: str) -> str:
    """Return the member of the history's ``value`` that has the id of a request's booking."""
    return "reservation_id" if f == "start" else "id"


def variations(earlier: Step, drawn: Step) -> Iterator[Step]:
    """Yield the earlier step with one field of the command, the point or the version taken from a step of the same kind.

    A field is replaced only if both commands have it, because the API accepts only some combinations of optional fields.
    A booking's id contains its point, so these two change together.
    """
    names = [declared.name for declared in fields(earlier.action)]
    for name in names:
        old = getattr(earlier.action, name)
        new = getattr(drawn.action, name)
        if old == new or None in (old, new):
            continue
        is_booking = name in _BOOKING_FIELDS
        member = _booking_member(earlier.f) if is_booking else name
        point_id = drawn.point_id if is_booking else earlier.point_id
        action = replace(earlier.action, **{name: new})
        yield earlier._replace(point_id=point_id, action=action, value=earlier.value | {member: new})
    if drawn.point_id != earlier.point_id and _BOOKING_FIELDS.isdisjoint(names):
        yield earlier._replace(point_id=drawn.point_id)
    if drawn.if_match != earlier.if_match:
        yield earlier._replace(if_match=drawn.if_match)


def next_page(step: Step, page: Json) -> Step | None:
    """Return the step that reads the page after a successful response, or None if no page follows."""
    position: Json
    match step.action:
        case ReadCalendar() if page["known_until_ms"] < step.action.until_ms:
            position = {"from_ms": page["known_until_ms"]}
        case ReadBookings() if page["next_cursor"] is not None:
            made_ms, _, booking_id = page["next_cursor"].partition("_")
            position = {"before": (int(made_ms), booking_id)}
        case _:
            return None
    return step._replace(action=replace(step.action, **position), value=step.value | position)


def _read_calendar(visit: Visit) -> Step:
    """Draw a read of a point's calendar, often with pages of a single window."""
    from_ms = visit.window()["start_ms"]
    until_ms = from_ms + visit.rng.choice((1, _GRID_WINDOWS)) * visit.length_ms
    span = {"from_ms": from_ms, "until_ms": until_ms, "limit": visit.rng.choice(_PAGE_SIZES)}
    return Step("read", visit.rng.choice(visit.points), ReadCalendar(**span), {"what": "calendar", **span})


def _read_bookings(visit: Visit) -> Step:
    """Draw a read of the reservations or sessions of a driver who has booked. Raises ``IndexError`` if nobody has."""
    booking = visit.rng.choice(visit.reservations + visit.sessions)
    kind = BookingKind.SESSIONS if booking in visit.sessions else BookingKind.RESERVATIONS
    action = ReadBookings(kind, visit.rng.choice(_PAGE_SIZES), booking["driver_id"])
    return Step("read", ALL_NODES, action, {"what": kind.value, "driver_id": action.driver_id})


def _plan_trip(visit: Visit) -> Step:
    """Draw a trip of two stops in consecutive windows, which the first stop's owner coordinates."""
    driver_id = visit.rng.choice(visit.drivers)
    window = visit.window()
    later = {edge: at_ms + visit.length_ms for edge, at_ms in window.items()}
    stops: list[Json] = [span | {"point_id": visit.rng.choice(visit.points)} for span in (window, later)]
    wishes = tuple(StopWish(stop["start_ms"], stop["end_ms"], (stop["point_id"],)) for stop in stops)
    coordinator = owner_of(stops[0]["point_id"])
    value = {"driver_id": driver_id, "coordinator": coordinator, "stops": stops}
    return Step("trip", coordinator, PlanTrip(driver_id, wishes), value)


def _plug_in(visit: Visit) -> Step:
    """Draw a start without a reservation, which names an end, a duration, or neither."""
    ends: list[Json] = [{"end_ms": visit.window()["end_ms"]}, {"duration_s": visit.duration_s()}, {}]
    needs = visit.needs(max_energy_wh=visit.energy_wh())
    return visit.at_any_point("start", PlugIn, **visit.rng.choice(ends), **needs)


def _start(visit: Visit) -> Step:
    needs = visit.needs(max_energy_wh=visit.energy_wh())
    return visit.about(visit.reservations, "start", StartReservation, **needs)


def _move(visit: Visit) -> Step:
    """Draw a move of a reservation, which names a new start, a new end, or both."""
    window = visit.window()
    edges = visit.optional(**window) or window
    return visit.about(visit.reservations, "move", MoveReservation, **edges)


def _meter(visit: Visit) -> Step:
    state = visit.optional(state=visit.rng.choice(("charging", "idle", "paused")))
    return visit.about(visit.sessions, "meter", Meter, energy_wh=visit.energy_wh(), **state)


STEPS: dict[type, Callable[[Visit], Step]] = {
    Reserve: lambda visit: visit.at_any_point("reserve", Reserve, **visit.window(), **visit.needs()),
    ReserveNow: lambda visit: visit.at_any_point("reserve", ReserveNow, duration_s=visit.duration_s(), **visit.needs()),
    PlugIn: _plug_in,
    Cancel: lambda visit: visit.about(visit.reservations, "cancel", Cancel),
    MoveReservation: _move,
    StartReservation: _start,
    Meter: _meter,
    Stop: lambda visit: visit.about(visit.sessions, "stop", Stop, **visit.optional(energy_wh=visit.energy_wh())),
    ReadPoint: lambda visit: Step("read", visit.rng.choice(visit.points), ReadPoint(), {"what": "point"}),
    ReadCalendar: _read_calendar,
    ReadReservation: lambda visit: visit.about(visit.reservations, "read", ReadReservation, what="reservation"),
    ReadBookings: _read_bookings,
    PlanTrip: _plan_trip,
    CancelTrip: lambda visit: visit.about(visit.trips, "cancel_trip", CancelTrip),
    ReadTrip: lambda visit: visit.about(visit.trips, "read", ReadTrip)._replace(value={"what": "trip"}),
}
"""The step of each kind of request. A test compares this table with the dispatcher's kinds."""
