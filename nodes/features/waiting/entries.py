"""Creates, reads and ends a node's waiting entries. The points book the entries (``nodes.domain.waiting.rules``)."""

import asyncio
from collections.abc import Callable, Iterable
from dataclasses import asdict, replace
from itertools import takewhile

from nodes.actors.node_actor import NodeActor
from nodes.actors.timers import PointTimers
from nodes.domain import ids
from nodes.domain.calendar import Window
from nodes.domain.commands import ReserveAny
from nodes.domain.events import ReservationReleased
from nodes.domain.json_object import Json
from nodes.domain.point import Point
from nodes.domain.reservation import MOVED, Reservation
from nodes.domain.reservation_rules import entries_there
from nodes.domain.waiting.entry import EntryStatus, WaitingEntry
from nodes.features.site_power.registry import SiteRegistry
from nodes.features.waiting import queries
from nodes.ports import Store
from nodes.requests.actions import LeaveLine, ReadEntry
from nodes.requests.request import Request
from nodes.responses.problem_types import PROBLEM_TYPES
from nodes.responses.problems import KEY_REUSED, is_problem, problem, record_changed
from nodes.responses.record_json import json_bytes, record_json
from nodes.responses.response import Response
from nodes.util.trusted_clock import TrustedClock

_CANCELLED_PER_TURN = 250
"""How many entries of a deleted site are cancelled before other work runs."""


class Entries:
    """A node's waiting entries. A change is in memory at once, and on disk with the journal's next batch."""

    def __init__(self, node_actor: NodeActor, store: Store, clock: TrustedClock, sites: SiteRegistry) -> None:
        self.line = node_actor.context.line
        self._node_actor = node_actor
        self._store = store
        self._clock = clock
        self._sites = sites
        self._made = 0
        self._is_halted = False
        timers_clock = node_actor.supervisor.vital_timers("waiting_timers", clock)
        self._timers = PointTimers(timers_clock, self._expire, burst=node_actor.config.limits.alarms_burst)
        for entry in node_actor.recovered(queries.load).entries:
            self.line.add(entry)
        self._clock.on_changed.add(self._on_clock_changed)

    def _on_clock_changed(self, _leap_ms: int) -> None:
        """Judge the entries anew in the next turn of the loop, because the reader of the clock may be changing them."""
        asyncio.get_running_loop().call_soon(self._resume)

    def _resume(self) -> None:
        self.line.overdue.clear()
        if not self._is_halted:
            self._timers.rearm()
            self.start()

    def start(self) -> None:
        """Start the entries' expiry timers, and have the points serve the entries that fit by now."""
        for entry in self.line.entries.values():
            self._timers.set(entry.id, entry.wait_until_ms)
        for site_id in sorted({entry.site_id for entry in self.line.entries.values() if entry.site_id}):
            self.on_site_changed(site_id)  # a stop may have interrupted the site's deletion
        if self.line.entries:
            for point in self._node_actor.points():
                if self.line.waiting_for(point.spec.site_id, [point.id]):
                    self._node_actor.actors[point.id].reprice()

    def halt(self) -> None:
        """Let no more entries expire or be cancelled."""
        self._is_halted = True
        self._timers.stop()

    def add(self, wish: ReserveAny, wait_until_ms: int) -> WaitingEntry:
        """Put a request at the end of the line, and end the entry that the request replaces."""
        if wish.instead_of is not None:
            self._cancel([self.line.entries[wish.instead_of]], MOVED if wish.by_operator else "driver")
        asked: Json = asdict(wish) | {"wait_until_ms": wait_until_ms}
        del asked["wait"], asked["by_operator"], asked["preferred_point_id"], asked["instead_of"]
        return self._add(asked)

    def on_relocating(self, cancelled: Reservation, event: ReservationReleased) -> None:
        """Put the driver of a relocated reservation at the head of the line, and have the points serve the entry."""
        asked = {
            "driver_id": cancelled.driver_id,
            "site_id": (event.to_site_id or None) if cancelled.is_any_point else None,
            "point_id": event.to_point_id,
            "connector": cancelled.asked_connector,
            "start_ms": cancelled.start_ms,
            "end_ms": cancelled.end_ms,
            "departure_ms": cancelled.departure_ms if (cancelled.departure_ms or 0) > event.released_ms else None,
            "wanted_wh": cancelled.wanted_wh,
            "wait_until_ms": cancelled.end_ms,
            "replaces": cancelled.id,
            "reserved_ms": cancelled.created_ms,
        }
        self._add(asked)
        if event.to_point_id is None:
            self._wake_other_points(event.to_site_id or "", cancelled.point_id)
        else:
            self._node_actor.actors[event.to_point_id].reprice()

    def _wake_other_points(self, site_id: str, point_id: str) -> None:
        site = self._sites.get(site_id)
        others = [wired.point_id for wired in site.points if wired.point_id != point_id] if site else []
        points = filter(None, map(self._node_actor.point, others))
        for point in sorted(points, key=lambda point: not point.is_working):  # the first to be woken is asked first
            actor = self._node_actor.actors[point.id]
            if not actor.is_repricing:
                actor.reprice()

    def _add(self, asked: Json) -> WaitingEntry:
        self._made += 1
        node_actor = self._node_actor
        entry = WaitingEntry(
            id=ids.entry_id(node_actor.config.node_id, node_actor.id_epoch, self._made),
            created_ms=self._clock.now_ms(),
            epoch=node_actor.epoch,
            number=self._made,
            first_ver=node_actor.journal.ver,
            **asked,
        )
        self.line.add(entry)
        self._timers.set(entry.id, entry.wait_until_ms)
        node_actor.journal.register(entry)
        return entry

    def at_site(self, site_id: str) -> list[WaitingEntry]:
        """Return the entries for a site and for its points, oldest first."""
        site = self._sites.get(site_id)
        return self.line.waiting_for(site_id, () if site is None else (wired.point_id for wired in site.points))

    def shown(self, entry: WaitingEntry) -> Json:
        """Return an entry as JSON data, with its position."""
        position = self._position(entry) if entry.status is EntryStatus.WAITING else None
        return record_json(entry) | {"position": position, "version": entry.version}

    async def respond(self, request: Request) -> Response:
        """Respond to ``ReadEntry`` or ``LeaveLine``, when what the response says is durable."""
        action = request.action
        assert isinstance(action, (ReadEntry, LeaveLine))
        with self._node_actor.count_request():
            # Only the refusal of a request that was given up is stored under the key, because an entry ends only once.
            stored = await self._node_actor.stored_response(request)
            if stored is not None and (request.is_given_up or not is_problem(stored, KEY_REUSED)):
                return stored
            entry = self.line.entries.get(action.entry_id)
            if entry is not None and request.is_given_up:
                return await self._node_actor.abandon(request)
            if entry is None:
                await self._node_actor.flushed()
                entry = await self._store.read(queries.find_entry, action.entry_id)
            if entry is None or action.driver_id not in (None, entry.driver_id):
                return problem(PROBLEM_TYPES["unknown-entry"], f"there is no waiting entry {action.entry_id}")
            if isinstance(action, LeaveLine) and entry.status is EntryStatus.BOOKED:
                detail = f"{entry.id} has been booked; cancel {entry.reservation_id} instead, which is free"
                return problem(PROBLEM_TYPES["entry-booked"], detail, reservation_id=entry.reservation_id)
            # A repetition succeeds, as it would under an idempotency key.
            if entry.status is not EntryStatus.CANCELED and request.if_version not in (None, entry.version):
                await self._node_actor.flushed()
                return record_changed(entry.id)
            if isinstance(action, LeaveLine) and entry.status is EntryStatus.WAITING:
                operators_reason = MOVED if action.is_moved else "operator"
                entry = self._end(entry, EntryStatus.CANCELED, operators_reason if action.by_operator else "driver")
            response = Response(200, json_bytes(self.shown(entry)))
            await self._node_actor.flushed()
            return response

    def on_booked(self, point: Point, reservation: Reservation) -> None:
        """End the entry that a reservation was booked for, and the driver's other entries for that place and time."""
        if (booked := self.line.entries.get(reservation.entry_id or "")) is not None:
            self._end(replace(booked, reservation_id=reservation.id), EntryStatus.BOOKED)
        window = Window(reservation.start_ms, reservation.end_ms)
        self._cancel(entries_there(point, reservation.driver_id, window, point.updated_ms), "booked-otherwise")

    def on_site_changed(self, site_id: str) -> None:
        """Cancel the entries for a site that was deleted. Many entries take several turns of the event loop."""
        if self._sites.get(site_id) is not None or self._is_halted:
            return
        orphans = self.line.waiting_for(site_id)
        self._cancel(orphans[:_CANCELLED_PER_TURN], "site-deleted")
        if orphans[_CANCELLED_PER_TURN:]:
            asyncio.get_running_loop().call_soon(self.on_site_changed, site_id)

    def on_point_changed(self, point_id: str) -> None:
        """Cancel the entries for a point that was retired."""
        if self._node_actor.actors[point_id].point.spec.retired_ms is not None:
            self._cancel(self.line.waiting_for(None, [point_id]), "point-retired")

    def cancel_blocked(self, is_blocked: Callable[[str], bool]) -> None:
        """Cancel the entries of blocked drivers."""
        self._cancel([entry for entry in self.line.entries.values() if is_blocked(entry.driver_id)], "driver-blocked")

    def _position(self, entry: WaitingEntry) -> int:
        if entry.point_id is None:
            there = self.at_site(entry.site_id or "")
        else:
            site = self._sites.site_of(entry.point_id)
            there = self.line.waiting_for(None if site is None else site.id, [entry.point_id])
        now_ms = self._clock.now_ms()
        window = entry.window(now_ms)
        older = takewhile(lambda other: other is not entry, there)
        return 1 + sum(other.window(now_ms).overlaps(window) for other in older)

    def _expire(self, entry_id: str) -> None:
        entry = self.line.entries[entry_id]
        if entry.created_ms < self._clock.unreliable.held_before_ms:
            self.line.overdue.add(entry_id)
        else:
            self._end(entry, EntryStatus.EXPIRED)

    def _cancel(self, entries: Iterable[WaitingEntry], reason: str) -> None:
        for entry in entries:
            self._end(entry, EntryStatus.CANCELED, reason)

    def _end(self, entry: WaitingEntry, status: EntryStatus, reason: str | None = None) -> WaitingEntry:
        journal = self._node_actor.journal
        ended = replace(entry, status=status, reason=reason, ended_ms=self._clock.now_ms(), last_ver=journal.ver)
        self.line.remove(entry)
        self._timers.set(entry.id, None)
        journal.register(ended)
        return ended
