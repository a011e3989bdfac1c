"""Finds the booking because of which a request was refused, in the journal of the request's point."""

from collections.abc import Sequence
from dataclasses import dataclass, replace
from math import inf

from sim.measure.contention.exchanges import TAKEN, Exchange
from sim.measure.contention.races import JournalEvent

CONFLICTS = (TAKEN, "point-occupied")
"""The refusals that another booking causes."""


@dataclass(frozen=True, slots=True)
class Booking:
    """A reservation that holds a window. A driver who plugs in without a reservation gets one too."""

    id: str
    driver_id: str
    start_ms: int
    end_ms: int
    version: tuple[int, int]
    """The point's version at which the reservation got the window."""


def winner_of(refused: Exchange, events: Sequence[JournalEvent]) -> Booking | None:
    """Return the earliest booking that was in a refused request's way. ``events`` are the journal of the point.

    The result is None if the journal lacks the refusal's version, for example after a backup was restored.
    """
    earlier = [event for event in events if event.version <= refused.version]
    if not earlier or earlier[-1].version[1] != refused.version[1]:
        return None
    asked = refused.asked
    start_ms = asked.get("start_ms") or earlier[-1].at_ms  # a request for now has no start, and clocks differ
    end_ms = asked.get("end_ms") if "start_ms" in asked else None
    own_id = asked.get("id") or asked.get("reservation_id")
    rivals = [
        booking
        for booking in _held_after(earlier)
        if booking.id != own_id and start_ms < booking.end_ms and booking.start_ms < (end_ms or inf)
    ]
    return min(rivals, key=lambda booking: booking.start_ms, default=None)


def _held_after(events: Sequence[JournalEvent]) -> list[Booking]:
    """Return the bookings that hold their windows after the events."""
    held: dict[str, Booking] = {}
    for event in events:
        data = event.data
        name = data.get("reservation_id", "")
        match event.type:
            case "reservation.reserved" | "reservation.prepared" | "reservation.moved":
                held[name] = Booking(name, data["driver_id"], data["start_ms"], data["end_ms"], event.version)
            case "reservation.extended" if name in held:
                held[name] = replace(held[name], end_ms=data["end_ms"])
            case "session.started" if name in held:  # a driver may plug in before the window begins
                held[name] = replace(held[name], start_ms=min(held[name].start_ms, data["start_ms"]))
            case "reservation.released" | "session.stopped":
                held.pop(name, None)
    return list(held.values())
