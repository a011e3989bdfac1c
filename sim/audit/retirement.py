"""Checks that retiring a point ends all bookings at the point, and that no other booking ends as ``point-retired``."""

from collections.abc import Iterator

from sim.audit.reading.rows import Event

RETIRED = "point-retired"
_ENDS = ("reservation.released", "session.stopped")


def retirement_faults(events: list[Event]) -> Iterator[tuple[str, Event, str, tuple[str, ...]]]:
    """Yield kind, event, text and subjects of each anomaly in a point's events.

    The ends come first, and the retirement in the same decision. A trip's stop in doubt ends when it is confirmed.
    """
    if not any(event.data.get("reason") == RETIRED or _retires(event) for event in events):
        return
    is_retired = False
    booked: dict[str, Event] = {}  # reservations in force that aren't in doubt
    ended: list[Event] = []  # for this reason, in the present decision
    for event, following in zip(events, [*events[1:], None], strict=True):
        name = event.data.get("reservation_id", "")
        if event.type in ("point.created", "point.changed"):
            is_retired = _retires(event)
            if is_retired and not event.data.get("maintenance"):
                yield "retired-in-use", event, "the point is retired, but not under maintenance", ()
        elif event.type in ("reservation.reserved", "reservation.confirmed"):
            booked[name] = event
        elif event.type in _ENDS:
            booked.pop(name, None)
            if event.data["reason"] == RETIRED:
                ended.append(event)
        if following is not None and following.at_ms == event.at_ms and _goes_on(following):
            continue
        if is_retired:
            for held in booked:
                yield "retired-in-use", event, f"{held} is in force at a retired point", (held,)
            booked.clear()
        else:
            for end in ended:
                name = end.data["reservation_id"]
                yield "not-retired", end, f"{name} was ended for a retirement that didn't happen", (name,)
        ended.clear()


def _retires(event: Event) -> bool:
    return event.data.get("spec", {}).get("retired_ms") is not None


def _goes_on(event: Event) -> bool:
    """Whether an event may belong to the same decision as the one before."""
    return _retires(event) or (event.type in _ENDS and event.data["reason"] == RETIRED)
