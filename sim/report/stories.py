"""Finds the requests that an id names, and tells the story of each as a sequence diagram."""

import sys
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, field

import orjson

from nodes.domain.ids import owner_of
from sim.errors import ReportError
from sim.measure.contention.exchanges import TAKEN, Exchange, exchanges_of, lines_between
from sim.measure.contention.races import JournalEvent, journal_events, trip_events
from sim.records.history import read_history
from sim.report.diagram import Diagram
from sim.report.run_files import RunFiles
from sim.report.sequences import DiagramWriter
from sim.report.trip_diagrams import trip_diagram

STORIES_MAX = 8


@dataclass(frozen=True, slots=True)
class Stories:
    """The stories of the requests that an id names, in the order of sending."""

    diagrams: list[Diagram]
    untold_ids: list[str] = field(default_factory=list)
    """The ids of the requests beyond ``STORIES_MAX``."""


def stories_of(files: RunFiles, wanted_id: str) -> Stories:
    """Return the stories of a reservation, a driver or a request. Raises ``ReportError`` and ``MeasureError``."""
    if not files.recording.begin.has_nodes:
        raise ReportError("this run has no requests that nodes answered; run the scenario in virtual time")
    named = []
    example = None
    for exchange in _with_drivers(exchanges_of(read_history(files.folder.history))):
        if wanted_id in _ids_of(exchange):
            named.append(exchange)
        if example is None and exchange.is_accepted and exchange.invoke["f"] == "reserve":
            example = exchange
    if not named:
        such_as = "" if example is None else f", such as {example.answered_id}, {example.client} or {example.id}"
        raise ReportError(
            f"no request of this run has the id {wanted_id!r}. Give the id of a reservation, a driver or a request{such_as}. "
            "The report's diagrams name drivers, and its slowest requests have their ids"
        )
    named.sort(key=lambda exchange: exchange.sent_ns)
    writer = DiagramWriter(files, files.recording.faults.without_requests())
    diagrams = [_story(files, writer, exchange) for exchange in named[:STORIES_MAX]]
    return Stories(diagrams, list(dict.fromkeys(exchange.id for exchange in named[STORIES_MAX:])))


def _with_drivers(exchanges: Iterable[Exchange]) -> Iterator[Exchange]:
    """Yield the requests, and add the driver to each request that names only a reservation, a session or a trip."""
    drivers: dict[object, str] = {}
    for exchange in exchanges:
        asked = exchange.asked
        driver_id = asked.get("driver_id") or drivers.get(asked.get("id") or asked.get("reservation_id"))
        if driver_id:
            asked["driver_id"] = driver_id
            drivers |= dict.fromkeys(filter(None, (exchange.answered_id, *_stops_of(exchange))), driver_id)
        yield exchange


def _ids_of(exchange: Exchange) -> set[object]:
    """Return the ids of a request, of its driver, and of the reservations, sessions and trips that it concerns."""
    asked = (exchange.asked.get(name) for name in ("id", "reservation_id", "driver_id"))
    return {exchange.id, exchange.answered_id, *asked, *_stops_of(exchange)} - {""}


def _stops_of(exchange: Exchange) -> Iterator[str]:
    return (stop.get("id", "") for stop in (exchange.completion.get("value") or {}).get("stops", ()))


def _story(files: RunFiles, writer: DiagramWriter, exchange: Exchange) -> Diagram:
    if exchange.invoke["f"] == "trip" and "trip" in exchange.completion:
        events = trip_events(files.folder.nodes, files.scenario.network.node_ids, exchange.completion["trip"])
        if events:
            return trip_diagram(exchange, events)
    at_point = []
    if exchange.point:
        lines = lines_between(files.folder.history, "index", 0, sys.maxsize - 1, orjson.dumps(exchange.point).decode())
        at_point = [other for other in exchanges_of(lines) if other.point == exchange.point]
    others = [other for other in at_point if other.invoke["index"] != exchange.invoke["index"]]
    booking = None
    if exchange.error == TAKEN and exchange.version and owner_of(exchange.point) in files.scenario.network.node_ids:
        events = journal_events(files.folder.nodes, owner_of(exchange.point), "point_id = ?", exchange.point)
        booking = _winning_booking(exchange, events)
    return writer.story(exchange, others, booking)


def _winning_booking(refused: Exchange, events: Sequence[JournalEvent]) -> JournalEvent | None:
    """Return the event that gave the refused window to another booking. The journal also has bookings without a response."""
    held: dict[str, JournalEvent] = {}
    for event in events:
        if event.version[1] > refused.version[1] or not event.type.startswith("reservation."):
            continue
        reservation_id = event.data["reservation_id"]
        if event.type == "reservation.released":
            held.pop(reservation_id, None)
        elif "start_ms" in event.data:
            held[reservation_id] = event
    start_ms = refused.asked.get("start_ms", 0)
    end_ms = refused.asked.get("end_ms", 0)
    rivals = (event for event in held.values() if event.data["start_ms"] < end_ms and start_ms < event.data["end_ms"])
    return max(rivals, key=lambda event: event.version, default=None)
