"""The participant's side of two-phase commit: resolves stops in doubt, which are prepared but have no decision yet.

The stop's owner asks the coordinator and, if the coordinator is unreachable, the owners of the trip's other stops (the
cooperative termination protocol of Bernstein, Hadzilacos and Goodman, *Concurrency Control and Recovery in Database
Systems*, ch. 7.4). An owner never decides for the trip. It gives a stop up only when the stop's window is over, or an
operator has removed the coordinator.
"""

import asyncio
from collections.abc import Callable, Sequence
from zlib import crc32

from nodes.actors.node_actor import NodeActor
from nodes.domain.commands import AbortStop, CommitStop
from nodes.domain.events import ReservationConfirmed, ReservationPrepared, ReservationReleased
from nodes.domain.ids import owner_of, point_of
from nodes.domain.reservation import Reservation, ReservationStatus
from nodes.domain.trips.stop_rules import COORDINATOR_REMOVED, TRIP_ABORTED, WINDOW_OVER
from nodes.domain.trips.trip import Known, TripStatus
from nodes.features.trips import queries
from nodes.features.trips.replies import Decision, StopStatus, read_reply
from nodes.ports import JournalEvent, Store
from nodes.requests.actions import ReadDecision, ReadStop
from nodes.requests.request import Ask, Request
from nodes.util.backoff import backoff
from nodes.util.trusted_clock import TrustedClock

_RESPONSE_MS = 2_000
"""Time limit of one request: other stops in doubt wait meanwhile."""


class InDoubtStops:
    """Resolves the stops in doubt on this node's points, in a single task that runs only while there are such stops."""

    def __init__(
        self,
        node_actor: NodeActor,
        store: Store,
        clock: TrustedClock,
        ask: Ask,
        is_foreign: Callable[[str], bool],
        is_removed: Callable[[str], bool],
    ) -> None:
        """``ask`` sends a request to its target node, which may be this node.

        ``is_foreign`` tells whether a node is another company's. Such a node isn't asked about this company's trips, and
        its own trips don't delay this company's trips. ``is_removed`` tells whether an operator has removed a node.
        """
        self._is_foreign = is_foreign
        self._is_removed = is_removed
        self._node_actor = node_actor
        self._store = store
        self._clock = clock
        self._ask = ask
        self._limits = node_actor.config.limits
        self._due: dict[str, tuple[float, int]] = {}
        """The time of the next question (monotonic) and the number of attempts so far, for each reservation in
        doubt.
        """
        self._supervisor = node_actor.supervisor.child()
        self._stopped = False

    def __len__(self) -> int:
        """Return the number of stops in doubt."""
        return len(self._due)

    def start(self) -> None:
        """Resume the stops in doubt that the previous process left."""
        for _, actor in sorted(self._node_actor.actors.items()):
            for reservation_id in actor.point.in_doubt.values():
                self._due[reservation_id] = (self._clock.monotonic_s(), 0)
        self._wake()

    def on_durable(self, events: Sequence[JournalEvent]) -> None:
        """Add prepared stops, and remove decided stops."""
        for journal_event in events:
            event = journal_event.event
            if isinstance(event, ReservationPrepared):
                self._due[event.reservation_id] = (self._clock.monotonic_s() + self._limits.in_doubt_after_ms / 1000, 0)
                self._wake()
            elif isinstance(event, (ReservationConfirmed, ReservationReleased)):
                self._due.pop(event.reservation_id, None)

    async def stop(self) -> None:
        """End the task. The next process resumes the stops in doubt."""
        self._stopped = True
        await self._supervisor.stop()

    async def known(self, query: ReadStop) -> Known:
        """Return this node's durable knowledge of a trip's outcome at a point."""
        stops = [
            stop
            for stop in await self._store.read(queries.find_stops, query.trip_id)
            if stop.point_id == query.point_id
        ]
        if any(stop.status not in (ReservationStatus.PENDING, ReservationStatus.REJECTED) for stop in stops):
            return Known.COMMITTED
        if any(stop.reason == TRIP_ABORTED for stop in stops):
            return Known.ABORTED
        return Known.IN_DOUBT if any(stop.status is ReservationStatus.PENDING for stop in stops) else Known.NOTHING

    def _wake(self) -> None:
        if self._due and not self._stopped:
            self._supervisor.vital("stops_in_doubt", self._resolve_all, key="resolve")

    async def _resolve_all(self) -> None:
        while self._due and self._node_actor.journal.failure is None:
            now_s = self._clock.monotonic_s()
            due = [reservation_id for reservation_id, (due_s, _) in self._due.items() if due_s <= now_s]
            if len(due) > self._limits.in_doubt_at_once:
                due.sort(key=self._is_of_foreign_trip)
            if due:
                await asyncio.gather(*map(self._resolve, due[: self._limits.in_doubt_at_once]))
            else:
                await self._clock.sleep_s(min(due_s for due_s, _ in self._due.values()) - now_s)

    async def _resolve(self, reservation_id: str) -> None:
        """Ask for the decision about one stop and apply it; try again later if there is none."""
        stop = self._stop(reservation_id)
        if stop is None:
            self._due.pop(reservation_id, None)
            return
        _, tried = self._due[reservation_id]
        first_ms = self._limits.in_doubt_after_ms
        longest_ms = self._limits.trip_retry_ms[1]
        pause_ms = backoff(first_ms, longest_ms, tried) * (1 + crc32(reservation_id.encode()) % 256 / 1024)
        self._due[reservation_id] = (self._clock.monotonic_s() + pause_ms / 1000, tried + 1)
        command = await self._decision(stop) or self._giving_up(stop)
        if command is not None:
            await self._ask(Request(stop.point_id, command, timeout_ms=_RESPONSE_MS))

    def _giving_up(self, stop: Reservation) -> AbortStop | None:
        """Return the command that ends a stop without a decision; None while a decision may come and be of use."""
        assert stop.trip_id is not None and stop.trip_stop is not None
        if self._is_removed(owner_of(stop.trip_id)):
            return AbortStop(stop.trip_id, stop.trip_stop, without_decision=COORDINATOR_REMOVED)
        if self._clock.now_ms() >= stop.end_ms and not self._clock.is_in_doubt():
            return AbortStop(stop.trip_id, stop.trip_stop, without_decision=WINDOW_OVER)
        return None

    def _stop(self, reservation_id: str) -> Reservation | None:
        actor = self._node_actor.actors.get(point_of(reservation_id))
        stop = None if actor is None else actor.point.reservations.get(reservation_id)
        return stop if stop is not None and stop.status is ReservationStatus.PENDING else None

    def _is_of_foreign_trip(self, reservation_id: str) -> bool:
        stop = self._stop(reservation_id)
        return stop is not None and self._is_foreign(owner_of(stop.trip_id or ""))

    async def _decision(self, stop: Reservation) -> CommitStop | AbortStop | None:
        """Return the command that the decision means for the stop; None if no reachable node knows the decision."""
        trip_id = stop.trip_id
        at = stop.trip_stop
        assert trip_id is not None and at is not None
        response = await self._ask(Request(trip_id, ReadDecision(trip_id, stop.id), timeout_ms=_RESPONSE_MS))
        if response.status == 200 and (decision := read_reply(response, Decision)) is not None:
            if decision.status is TripStatus.PENDING:
                return None
            if decision.belongs:
                return CommitStop(stop.id, trip_id)
            return AbortStop(trip_id, at, is_replaced=decision.status is not TripStatus.ABORTED)
        is_foreign_trip = self._is_foreign(owner_of(trip_id))
        for point_id in stop.trip_points:
            if not is_foreign_trip and self._is_foreign(owner_of(point_id)):
                continue
            response = await self._ask(Request(point_id, ReadStop(point_id, trip_id), timeout_ms=_RESPONSE_MS))
            reply = read_reply(response, StopStatus) if response.status == 200 else None
            known = Known.NOTHING if reply is None else reply.known
            if known == Known.COMMITTED:
                return CommitStop(stop.id, trip_id)
            if known == Known.ABORTED:
                return AbortStop(trip_id, at)
        return None
