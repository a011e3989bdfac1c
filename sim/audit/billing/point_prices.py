"""Checks the prices of a point's reservations and sessions against the point's price at the time."""

from collections.abc import Iterator, Sequence
from typing import Any

from sim.audit.reading.rows import Event, ReservationRow, SessionRow

_RESERVED = {"reservation.reserved", "reservation.prepared"}
Price = tuple[int, str]
"""A price per kWh in the currency's minor unit, with the currency."""


def price_of(row: ReservationRow | SessionRow) -> tuple[str | int, str]:
    """Return a booking's pricing basis (the tariff, or else the price per kWh) and the currency."""
    return row.tariff_id or row.price_per_kwh_minor, row.currency


def wrong_prices(events: Sequence[Event]) -> Iterator[tuple[Event, str, tuple[str, ...]]]:
    """Yield each event whose price isn't the point's, with a message and the reservations concerned.

    A reservation has the price of the time when the reservation was made, or got a new start. A charge that a station
    reports later has the price at the charge's beginning, and so has the reservation made with the charge. Bookings
    with a tariff are left to ``p9_tariffs``.
    """
    prices: list[tuple[int, Price]] = []
    anew = {event.ver for event, _ in new_starts(events)}
    for number, event in enumerate(events):
        if event.type in ("point.created", "point.changed"):
            prices.append((event.at_ms, _price_in(event.data["spec"])))
        elif prices and (event.type in _RESERVED or event.type == "session.recorded" or event.ver in anew):
            began_ms = began_ms_of(event, events[number + 1] if number + 1 < len(events) else None)
            due = _price_at(prices, began_ms)
            found = _price_in(event.data)
            if found != due and event.data.get("tariff_id") is None:
                name = event.data["reservation_id"]
                yield event, f"{name} costs {_text(found)}, but the point's price is {_text(due)}", (name,)


def new_starts(events: Sequence[Event]) -> Iterator[tuple[Event, Event]]:
    """Yield the moves that changed a reservation's start, each with the event that had set the old start."""
    last: dict[str, Event] = {}
    for event in events:
        if event.type in _RESERVED or event.type in ("reservation.moved", "session.started"):
            before = last.get(event.data["reservation_id"])
            last[event.data["reservation_id"]] = event
            is_waiting = before is not None and before.type != "session.started"
            if event.type == "reservation.moved" and not is_waiting:
                del last[event.data["reservation_id"]]  # its session runs
            elif event.type == "reservation.moved" and before and before.data["start_ms"] != event.data["start_ms"]:
                yield event, before


def began_ms_of(event: Event, following: Event | None) -> int | None:
    """Return when the charge began with which a reservation was made, if a station reported it.

    For a start that the node watched, the node's time counts.
    """
    start = event.data
    if following is not None and following.type == "session.started" and event.type != "reservation.moved":
        is_its = (following.data["reservation_id"], following.at_ms) == (event.data["reservation_id"], event.at_ms)
        start = following.data if is_its else {}
    began_ms = start.get("watched_ms") or start.get("began_ms")
    return began_ms if isinstance(began_ms, int) else None


def _price_at(prices: list[tuple[int, Price]], at_ms: int | None) -> Price:
    """Return the price at a time, or the present one: also for a time before the first."""
    is_past = at_ms is not None and at_ms < prices[-1][0]
    past = (price for since_ms, price in reversed(prices) if at_ms is not None and since_ms <= at_ms)
    return next(past, prices[-1][1]) if is_past else prices[-1][1]


def _price_in(data: dict[str, Any]) -> Price:
    return data["price_per_kwh_minor"], data["currency"]


def _text(price: Price) -> str:
    return f"{price[0]} minor units of {price[1]} per kWh"
