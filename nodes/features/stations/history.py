"""Bounds, writes and reads the history of a node's stations.

Nothing waits for these writes, and the node reads none of them at its start. A new event is written as soon as the
journal has room, and its repetitions within a minute.


"""

from collections import OrderedDict
from collections.abc import Callable
from contextlib import suppress
from dataclasses import dataclass, field, replace
from itertools import count

from nodes.auth.rate_limits import RateLimit, RateLimiter
from nodes.domain.stations.history import EventKind, EventQuery, NodeRun, OnlineSpan, StationEvent, Uptime, uptime
from nodes.errors import TooManyRequests
from nodes.features.stations import queries
from nodes.features.stations.registry import STATIONS_MAX, StationRegistry
from nodes.ports import Clock, Store, Timer
from nodes.store.journal import Journal

SKIPPED = "skipped"
"""Code of the entry that counts the events of a flood."""
PERIODS_MS = {"day": 86_400_000, "week": 7 * 86_400_000, "month": 30 * 86_400_000}
_NEW_EVENTS = RateLimit(per_s=0.1, burst=30)
"""Rate limit on new events, per kind and station."""
_REPEATS_MS = 600_000
"""An event that repeats within this time increments a count instead of getting its own entry."""
_SPAN_MS = 3_600_000
_SAVE_S = 60.0
"""Interval for recording that the node runs. After a crash, at most this much of the last run counts as downtime."""
_UNSTORED_MAX = 20
_WAITING_MAX = 50_000
"""Maximum number of records that wait for a slow disk. Beyond that, the oldest are dropped."""
_CODE_CHARS = 50
_DETAIL_CHARS = 300

_Record = StationEvent | OnlineSpan | NodeRun


@dataclass(slots=True)
class _OfStation:
    last: dict[EventKind, StationEvent] = field(default_factory=dict)
    span: OnlineSpan | None = None
    unstored: dict[int, StationEvent] = field(default_factory=dict)
    """Events of a station that no operator has stored, by id, oldest first."""


class StationHistory:
    """The history of all stations: events and periods of connection."""

    def __init__(self, registry: StationRegistry, journal: Journal, store: Store, clock: Clock) -> None:
        self.started_ms = clock.now_ms()
        self._registry = registry
        self._journal = journal
        self._store = store
        self._clock = journal.supervisor.restarting_timers("station_history", clock)
        self._ids = count((journal.epoch << 32) + 1)
        self._stations: dict[str, _OfStation] = {}
        self._repeated: dict[int, StationEvent] = {}
        """Events whose count is still to be written."""
        self._waiting: OrderedDict[tuple[type, int], _Record] = OrderedDict()
        """Records for which the journal has no room yet, oldest first."""
        self._rates = RateLimiter(clock, names_max=STATIONS_MAX)
        self._timer: Timer | None = None
        self._is_closed = False
        self.save_s = _SAVE_S
        """Interval between two records that the node is running. A node that cannot crash can use a long interval."""

    def add(
        self,
        station_id: str,
        kind: EventKind,
        code: str,
        detail: str | None = None,
        *,
        connector: int | None = None,
        id_tag: str | None = None,
    ) -> None:
        """Add an event. Its texts must hold no secret."""
        if (known := self._of(station_id)) is None:
            return
        now_ms = self._clock.now_ms()
        last = known.last.get(kind)
        what = _printable(code, _CODE_CHARS) or "?", _printable(detail, _DETAIL_CHARS), connector
        id_tag = _printable(id_tag, _CODE_CHARS)
        if last is not None and not 0 <= now_ms - last.last_ms < _REPEATS_MS:
            last = None
        is_repeated = last is not None and (last.code, last.detail, last.connector, last.id_tag) == (*what, id_tag)
        if not is_repeated and not self._has_room(station_id, kind):
            what = (SKIPPED, None, None)
            id_tag = None
            is_repeated = last is not None and last.code == SKIPPED
        if last is not None and is_repeated:
            event = replace(last, last_ms=now_ms, count=last.count + 1)
        else:
            event = StationEvent(
                id=next(self._ids),
                station_id=station_id,
                kind=kind,
                code=what[0],
                detail=what[1],
                connector=what[2],
                id_tag=id_tag,
                at_ms=now_ms,
                last_ms=now_ms,
            )
        known.last[kind] = event
        if station_id not in self._registry.stations:
            known.unstored[event.id] = event
            if len(known.unstored) > _UNSTORED_MAX:
                del known.unstored[next(iter(known.unstored))]
        elif is_repeated:
            self._repeated[event.id] = event
        else:
            self._write(event)

    def on_connected(self, station_id: str) -> None:
        """Begin or resume a station's online span."""
        if (known := self._of(station_id)) is None:
            return
        span = known.span
        now_ms = self._clock.now_ms()
        if span is not None and span.to_ms is None:
            return
        if span is not None and span.to_ms is not None and span.to_ms <= now_ms < span.from_ms + _SPAN_MS:
            span = replace(span, resumed_ms=now_ms, gaps_ms=span.gaps_ms + now_ms - span.to_ms, to_ms=None)
        else:
            epoch = self._journal.epoch
            span = OnlineSpan(id=next(self._ids), station_id=station_id, epoch=epoch, from_ms=now_ms, resumed_ms=now_ms)
        self._keep_span(known, span)

    def on_disconnected(self, station_id: str) -> None:
        """End a station's online span."""
        if (known := self._of(station_id)) is not None and known.span is not None:
            self._keep_span(known, replace(known.span, to_ms=self._clock.now_ms()))

    def on_stored(self, station_id: str) -> None:
        """Write the earlier history of a station that an operator has just stored."""
        if (known := self._of(station_id)) is None:
            return
        for event in known.unstored.values():
            self._write(event)
        known.unstored.clear()
        if known.span is not None:
            self._keep_span(known, known.span)
        self.start()

    def forget(self, station_id: str) -> None:
        """Drop a removed station's history from memory. The store deletes the stored history with the station."""
        if self._stations.pop(station_id, None) is not None and station_id in self._registry.stations:
            self._repeated = {
                key: station_event
                for key, station_event in self._repeated.items()
                if station_event.station_id != station_id
            }
            for key, station_event in list(self._waiting.items()):
                if not isinstance(station_event, NodeRun) and station_event.station_id == station_id:
                    del self._waiting[key]

    def rewrite(self, change: Callable[[StationEvent], StationEvent]) -> None:
        """Change the events that are in memory."""
        self._repeated = {key: change(station_event) for key, station_event in self._repeated.items()}
        for key, station_event in list(self._waiting.items()):
            if isinstance(station_event, StationEvent):
                self._waiting[key] = change(station_event)
        for known in self._stations.values():
            known.last = {kind: change(station_event) for kind, station_event in known.last.items()}
            known.unstored = {key: change(station_event) for key, station_event in known.unstored.items()}

    def start(self) -> None:
        """Start recording every ``save_s`` that the node is running, for as long as the node has stations."""
        if self._timer is None and self._registry.stations and not self._is_closed:
            self.save()
            self._timer = self._clock.call_later_s(self.save_s, self._on_timer)

    def save(self) -> None:
        """Write the counts of repeated events, and record that the node has run until now."""
        repeated = self._repeated
        self._repeated = {}
        if self._is_closed or not self._registry.stations:
            return
        for event in repeated.values():
            self._write(event)
        self._write(self._run())

    def close(self) -> None:
        """Write the waiting records, and stop writing."""
        while self._waiting:
            self._journal.register(self._waiting.popitem(last=False)[1])
        self._is_closed = True
        if self._timer is not None:
            self._timer.cancel()

    async def read(
        self, station_id: str | None, kinds: tuple[EventKind, ...] = (), limit: int = 50, before: int | None = None
    ) -> list[StationEvent]:
        """Return the events of one station or of all stations, newest first.

        ``before``: only events with a lower id.
        """
        await self._flushed()
        stored = await self._store.read_long(
            queries.list_station_events, EventQuery(station_id=station_id, kinds=kinds, before=before, limit=limit)
        )
        events = {station_event.id: self._repeated.get(station_event.id, station_event) for station_event in stored}
        for name in self._registry.unknown if station_id is None else (station_id,):
            if name in self._stations:
                for station_event in self._stations[name].unstored.values():
                    if (not kinds or station_event.kind in kinds) and (before is None or station_event.id < before):
                        events[station_event.id] = station_event
        return [events[key] for key in sorted(events, reverse=True)[:limit]]

    async def uptimes(self, station_id: str) -> dict[str, Uptime]:
        """Return a station's uptime for the last day, week and month."""
        await self._flushed()
        spans, runs = await self._store.read_long(queries.find_online_times, station_id)
        if (known := self._stations.get(station_id)) is not None and (span := known.span) is not None:
            spans = [*(stored_span for stored_span in spans if stored_span.id != span.id), span]
        run = self._run()
        station = self._registry.find(station_id)
        now_ms = run.alive_ms
        created_ms = now_ms if station is None else station.created_ms
        return {
            name: uptime(spans, [*runs, run], max(now_ms - length_ms, created_ms), now_ms)
            for name, length_ms in PERIODS_MS.items()
        }

    def _of(self, station_id: str) -> _OfStation | None:
        if self._is_closed or self._registry.find(station_id) is None:
            return None
        return self._stations.setdefault(station_id, _OfStation())

    def _has_room(self, station_id: str, kind: EventKind) -> bool:
        with suppress(TooManyRequests):
            self._rates.take(f"{kind} {station_id}", _NEW_EVENTS)
            return True
        return False

    def _keep_span(self, known: _OfStation, span: OnlineSpan) -> None:
        known.span = span
        if span.station_id in self._registry.stations:
            self._write(span)
            self._write(self._run())

    def _write(self, record: _Record) -> None:
        """Add a record to the journal, or queue the record until the journal has room.

        Unlike requests, stations aren't slowed down by a slow disk.
        """
        if not self._waiting:
            if self._journal.has_room:
                self._journal.register(record)
                return
            self._journal.when_room(self._write_waiting)
        self._waiting[type(record), record.id] = record
        if len(self._waiting) > _WAITING_MAX:
            self._waiting.popitem(last=False)

    def _write_waiting(self) -> None:
        """Move waiting records into the journal's open segment.

        One record is added even to a full segment, so that requests can't starve the history.
        """
        while self._waiting:
            self._journal.register(self._waiting.popitem(last=False)[1])
            if self._waiting and not self._journal.has_room:
                self._journal.when_room(self._write_waiting)
                return

    async def _flushed(self) -> None:
        while self._waiting:
            await self._journal.flushed()
        await self._journal.flushed()

    def _run(self) -> NodeRun:
        return NodeRun(id=self._journal.epoch, started_ms=self.started_ms, alive_ms=self._clock.now_ms())

    def _on_timer(self) -> None:
        self._timer = None
        self.start()


def _printable(text: str | None, chars_max: int) -> str | None:
    return "".join(character if character.isprintable() else "?" for character in text[:chars_max]) if text else None
