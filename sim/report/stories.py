"""Finds the requests that an id names, and tells the story of each with all its attempts."""

from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, field, replace

from nodes.domain.ids import owner_of
from sim.errors import ReportError
from sim.measure.columns import wishes_of
from sim.measure.contention.exchanges import Exchange, exchanges_of
from sim.measure.contention.races import journal_events, trip_events
from sim.measure.contention.winners import CONFLICTS, Booking, winner_of
from sim.records.history import read_history, select_history
from sim.report.diagram import Diagram
from sim.report.run_files import RunFiles
from sim.report.story_writer import StoryWriter, title_of
from sim.report.trip_diagrams import trip_diagram

STORIES_MAX = 8


@dataclass(frozen=True, slots=True)
class Stories:
    """The stories of the requests that an id names, in the order of sending."""

    diagrams: list[Diagram]
    untold_ids: list[str] = field(default_factory=list)
    """The ids of the requests beyond ``STORIES_MAX``."""


def stories_of(files: RunFiles, wanted_id: str) -> Stories:
    """Return the stories of a reservation, a driver, a point or a request. Raises ``ReportError`` and ``MeasureError``."""
    if not files.recording.begin.has_nodes:
        raise ReportError("this run has no requests that nodes answered; run the scenario in virtual time")
    # A long history doesn't fit into memory. So it is read twice: for the id, and for what the stories need.
    named = [exchange for exchange in requests_of(files) if wanted_id in _ids_of(exchange)]
    if not named:
        reserved = (found for found in requests_of(files) if found.is_accepted and found.invoke["f"] == "reserve")
        example = next(reserved, None)
        such_as = "" if example is None else f", such as {example.answered_id}, {example.client} or {example.id}"
        raise ReportError(
            f"no request of this run has the id {wanted_id!r}. Give the id of a reservation, a driver or a request{such_as}. "
            "The report's diagrams name drivers, and its slowest requests have their ids"
        )
    keys = {exchange.id for exchange in named}
    points = {exchange.point for exchange in named} - {""}
    related = (
        exchange
        for exchange in requests_of(files)
        if exchange.id in keys or exchange.point in points or exchange.invoke["f"] == "trip"
    )
    return Narrator(files, related).stories(wanted_id)


def requests_of(files: RunFiles) -> Iterator[Exchange]:
    """Yield the run's requests. A request that names no driver gets the driver of its vehicle, or else of its booking."""
    history = files.folder.history
    drivers: dict[object, str] = {}
    for line in select_history(history, ("reserve", "start", "trip")):
        if line["type"] == "invoke" and line.get("vehicle", -1) >= 0 and "driver_id" in line.get("value", ()):
            drivers[line["vehicle"]] = line["value"]["driver_id"]
    for exchange in exchanges_of(read_history(history)):
        asked = exchange.asked
        booking_id = asked.get("id") or asked.get("reservation_id")
        if (
            driver_id := asked.get("driver_id")
            or drivers.get(exchange.invoke.get("vehicle"))
            or drivers.get(booking_id)
        ):
            exchange.invoke["value"] = asked | {"driver_id": driver_id}
            drivers |= dict.fromkeys(filter(None, (exchange.answered_id, *_of_stops(exchange, "id"))), driver_id)
        yield exchange


def _ids_of(exchange: Exchange) -> set[str]:
    """Return the ids of a request, of its sender, and of the points, reservations, sessions and trips that it concerns."""
    response = exchange.completion.get("value") or {}
    ids = {exchange.id, exchange.client, exchange.point, exchange.invoke.get("trip"), exchange.completion.get("trip")}
    ids.update(values.get(name) for values in (exchange.asked, response) for name in ("id", "reservation_id"))
    ids.update(_of_stops(exchange, "id"), _of_stops(exchange, "point_id"), *wishes_of(exchange.asked))
    return {name for name in ids if name}


def _of_stops(exchange: Exchange, member: str) -> Iterator[str]:
    return (stop.get(member, "") for stop in (exchange.completion.get("value") or {}).get("stops", ()))


class Narrator:
    """Tells the stories of some of a run's requests. The requests must include all those for the same points."""

    def __init__(self, files: RunFiles, requests: Iterable[Exchange]) -> None:
        self._files = files
        self._writer = StoryWriter(files)
        self._by_id: defaultdict[str, list[Exchange]] = defaultdict(list)
        for exchange in sorted(requests, key=lambda exchange: exchange.invoke["index"]):
            for name in _ids_of(exchange):
                self._by_id[name].append(exchange)

    def stories(self, wanted_id: str) -> Stories:
        """Return the stories of the requests that an id names; none for an unknown id."""
        keys = dict.fromkeys(exchange.id for exchange in self._by_id.get(wanted_id, ()))
        requests = sorted((self._by_id[key] for key in keys), key=lambda attempts: attempts[0].invoke["index"])
        diagrams = [diagram for attempts in requests[:STORIES_MAX] for diagram in self._diagrams(attempts)]
        return Stories(diagrams, [attempts[0].id for attempts in requests[STORIES_MAX:]])

    def _diagrams(self, attempts: Sequence[Exchange]) -> Iterator[Diagram]:
        """Yield the story of one key's attempts. A trip that was decided at the first attempt shows its two phases too."""
        first = attempts[0]
        phases = None
        if first.invoke["f"] == "trip" and "trip" in first.completion:
            events = trip_events(
                self._files.folder.nodes, self._files.scenario.network.node_ids, first.completion["trip"]
            )
            phases = trip_diagram(first, events) if events else None
        if phases is None or len(attempts) > 1:
            at_point = [other for other in self._by_id.get(first.point, ()) if other.point and other.id != first.id]
            yield self._writer.story(attempts, at_point, self._winner_words(attempts))
        if phases is not None:
            yield replace(phases, title=title_of(first, "for a trip"), summary=f"{phases.title}. {phases.summary}")

    def _winner_words(self, attempts: Sequence[Exchange]) -> str:
        """Return sentences on the booking because of which a request was refused; empty if there is no such booking."""
        refused = next((attempt for attempt in attempts if attempt.error in CONFLICTS and attempt.version), None)
        if refused is None or (owner := owner_of(refused.point)) not in self._files.scenario.network.node_ids:
            return ""
        for fault in self._files.recording.faults.without_requests():
            # A node on an outdated backup repeats versions, so the journal would name another booking.
            if (
                fault.kind == "restore"
                and fault.node == owner
                and fault.broken.at_s < refused.done_ns / 1e9 < fault.mended_s
            ):
                return ""
        winner = winner_of(refused, journal_events(self._files.folder.nodes, owner, "point_id = ?", refused.point))
        if winner is None:
            return ""
        words = f"The point was held by {self._booking_words(winner)}."
        if "seen" in refused.invoke and refused.invoke["seen"][1] < winner.version[1]:
            words += " The list by which the driver chose the point didn't show that booking yet."
        return words

    def _booking_words(self, booking: Booking) -> str:
        """Name a booking and its driver, only by ids that the history has.

        The history lacks a booking whose response was lost, and a driver who only showed a card at a station. A partner's
        journal has a pseudonym in place of the driver's id.
        """
        if requests := self._by_id.get(booking.id):
            return f"{booking.id} of {requests[0].client}"
        driver = booking.driver_id if booking.driver_id in self._by_id else "another driver"
        return f"a booking of {driver}, which no response has named"
