"""Finds the subjects of sequence diagrams: the most contended races for a point, and a trip with its journal events."""

import sqlite3
from bisect import bisect_right
from collections import defaultdict
from collections.abc import Iterator, Sequence
from itertools import islice, takewhile
from pathlib import Path
from typing import NamedTuple

import orjson

from sim.errors import MeasureError
from sim.measure.columns import Operations, Outcome
from sim.measure.contention.exchanges import BUSY, TAKEN, Exchange, exchanges_of, lines_between, window_holder
from sim.records.archives import attach_archive
from sim.records.databases import DatabaseInUseError, open_read_only
from sim.records.history import Json, select_history

_TRIES_MAX = 100
"""Maximum number of candidate races whose history lines are read.

The columns don't have windows, so most near misses turn out not to conflict.
"""
_TRIPS_READ = 20
_STOPS_BEST = 3
"""Number of stop owners that makes a trip a good example. A trip with more stops shows nothing new."""


class Race(NamedTuple):
    """A granted reservation, and all concurrent requests for an overlapping window at its point, including the winner."""

    winner: Exchange
    loser: Exchange
    """The first request that was refused as busy, or because of the winner's window."""
    contenders: list[Exchange]

    @property
    def has_one_winner(self) -> bool:
        """Whether no other contender was granted. Another one rightly is if the winner cancels while it still waits."""
        return sum(contender.is_accepted for contender in self.contenders) == 1


class JournalEvent(NamedTuple):
    """An event in a node's journal; ``at_ms`` is by that node's clock."""

    node: str
    subject: str
    """Id of the point or trip that the event concerns."""
    version: tuple[int, int]
    type: str
    at_ms: int
    data: Json


def fiercest_races(operations: Operations, history: Path) -> Iterator[Race]:
    """Yield races that share no request, starting with the races that have the most losers.

    Near misses follow: a reservation, and the first refusal afterwards.
    """
    rows_by_point: defaultdict[int, list[int]] = defaultdict(list)
    for row in operations.rows_of("reserve"):
        if operations.point[row]:  # otherwise it asked for a site
            rows_by_point[operations.point[row]].append(row)
    sent_ns = operations.sent_ns
    done_ns = operations.done_ns
    points = list(operations.points)
    candidates = sorted(candidate for rows in rows_by_point.values() for candidate in _candidates(operations, rows))
    longest_ns = max((done_ns[row] - sent_ns[row] for rows in rows_by_point.values() for row in rows), default=0)
    used: set[int] = set()
    for _, gap_ns, won in islice((candidate for candidate in candidates if candidate[2] not in used), _TRIES_MAX):
        point = operations.point[won]
        until_ns = done_ns[won] + gap_ns
        of_point = rows_by_point[point]
        bounds = (sent_ns[won] - longest_ns, until_ns)
        begin, end = (bisect_right(of_point, at_ns, key=sent_ns.__getitem__) for at_ns in bounds)
        rows = [row for row in of_point[begin:end] if done_ns[row] > sent_ns[won]]
        is_new = used.isdisjoint(rows)
        used.update(rows)
        if not is_new or not rows:
            continue
        first_ns = sent_ns[rows[0]]
        last_ns = max(done_ns[row] for row in rows)
        found = [
            exchange
            for exchange in exchanges_of(lines_between(history, "time_ns", first_ns, last_ns, '"reserve"'))
            if exchange.point == points[point] and exchange.sent_ns <= until_ns and exchange.done_ns > sent_ns[won]
        ]
        times = (sent_ns[won], done_ns[won])
        winner = next(
            (exchange for exchange in found if exchange.is_accepted and (exchange.sent_ns, exchange.done_ns) == times),
            None,
        )
        if winner is None:
            continue
        found = [exchange for exchange in found if exchange is winner or _competes(exchange, winner)]
        losers = (
            exchange
            for exchange in found
            if exchange.error == BUSY or (exchange.error == TAKEN and window_holder(exchange, [winner]))
        )
        if (loser := min(losers, key=lambda loser: loser.arrived_ns, default=None)) is not None:
            yield Race(winner, loser, found)


def _competes(exchange: Exchange, winner: Exchange) -> bool:
    """Whether a request wants a part of the winner's window, and is no repetition of the winner's request."""
    is_repetition = "key" in winner.invoke and exchange.invoke.get("key") == winner.invoke["key"]
    return exchange.overlaps(winner) and not is_repetition


def _candidates(operations: Operations, rows: Sequence[int]) -> Iterator[tuple[int, int, int]]:
    """Yield for a point's granted reservations: minus the number of losers meanwhile, the time until the next loser if
    there was none, and the row.
    """
    errors = {operations.errors.get(TAKEN), operations.errors.get(BUSY)}
    lost = [row for row in rows if operations.error[row] in errors]
    sent_ns = [operations.sent_ns[row] for row in lost]
    done_ns = sorted(operations.done_ns[row] for row in lost)
    for row in rows:
        if operations.outcome[row] == Outcome.ACCEPTED and not operations.retried[row]:
            begun = bisect_right(sent_ns, operations.done_ns[row])
            if losers := begun - bisect_right(done_ns, operations.sent_ns[row]):
                yield -losers, 0, row
            elif begun < len(lost):
                yield 0, sent_ns[begun] - operations.done_ns[row], row


def typical_trip(operations: Operations, history: Path) -> Exchange | None:
    """Return an example among the first trips: if possible a confirmed trip with few stops, at several owners."""
    if "trip" not in operations.functions:
        return None
    decided = [
        row for row in operations.rows_of("trip") if operations.write_us[row] >= 0 and not operations.retried[row]
    ]
    decided.sort(key=lambda row: operations.outcome[row])
    trips = [
        exchange
        for row in decided[:_TRIPS_READ]
        for exchange in exchanges_of(
            lines_between(history, "time_ns", operations.sent_ns[row], operations.done_ns[row], '"trip"')
        )
        if exchange.invoke["f"] == "trip"
        and "trip" in exchange.completion
        and exchange.sent_ns == operations.sent_ns[row]
    ]
    return max(trips, key=_trip_rank, default=None)


def _trip_rank(trip: Exchange) -> tuple[bool, int, int]:
    stops = (trip.completion.get("value") or {}).get("stops", ())
    owners = {stop["point_id"].partition(".")[0] for stop in stops}
    return trip.is_accepted, min(len(owners), _STOPS_BEST), -len(stops)


def process_ends(history: Path) -> list[tuple[int, str]]:
    """Return time and node of each process that ended during a virtual run, found by the gauges that an ending
    process writes.
    """
    lines = takewhile(lambda line: line["f"] == "gauges", select_history(history, ("gauges", "heal")))
    return [(line["time_ns"], line["node"]) for line in lines]


def trip_events(databases: Path, nodes: Sequence[str], trip_id: str) -> list[JournalEvent]:
    """Return the events of a trip, and for each stop the preparation and the next event."""
    events: list[JournalEvent] = []
    for node in nodes:
        for event in journal_events(databases, node, "point_id = ? OR instr(data, ?)", trip_id, f'"{trip_id}"'):
            events.append(event)
            if event.type == "reservation.prepared":
                named = f'"{event.data["reservation_id"]}"'
                events += journal_events(databases, node, "point_id = ? AND instr(data, ?)", event.subject, named)[1:2]
    return events


def journal_events(databases: Path, node: str, condition: str, *parameters: object) -> list[JournalEvent]:
    """Return a node's events that meet a condition in SQL, in order. Raises ``MeasureError``."""
    path = databases / f"{node}.db"
    query = f"SELECT point_id, epoch, point_seq, type, at_ms, data FROM journal WHERE {condition} ORDER BY ver"  # noqa: S608 - conditions are ours
    try:
        with open_read_only(path) as connection:
            attach_archive(path, connection)
            return [
                JournalEvent(node, subject, (epoch, seq), kind, at_ms, orjson.loads(data))
                for subject, epoch, seq, kind, at_ms, data in connection.execute(query, parameters)
            ]
    except (DatabaseInUseError, OSError, sqlite3.Error, orjson.JSONDecodeError) as error:
        raise MeasureError(f"{path}: its journal cannot be read: {error}") from error
