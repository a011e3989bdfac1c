"""The trip coordinator: one record per trip, one durable decision, and a task that completes the trip.

A trip is atomic because of this order: first all owners prepare their stops, then the decision is written to this
node's disk, and only then is any response or message sent that depends on the decision. A trip without a durable
decision counts as aborted (presumed abort), so a coordinator may forget an undecided trip in a crash. A confirmation is
sent to every owner until the owner acknowledges it, across restarts.
"""

import asyncio
import logging
from collections.abc import Sequence
from dataclasses import replace
from functools import partial
from zlib import crc32

from nodes.actors.node_actor import NodeActor
from nodes.cluster.roaming import NoRoaming, Roaming
from nodes.config import Limits
from nodes.domain.commands import AbortStop, Cancel, CommitStop
from nodes.domain.ids import owner_of
from nodes.domain.refusals import ReservationPending
from nodes.domain.trips.trip import (
    CancelOutcome,
    HeldStop,
    Trip,
    TripAborted,
    TripBegun,
    TripCancelAsked,
    TripCancelEnded,
    TripConfirmed,
    TripSettled,
    TripStatus,
    WantedStop,
    first_overlap,
)
from nodes.errors import DeadlineExceeded, Draining, NodeBusy
from nodes.features.trips.preparation import Candidates, Failure, Locate, Preparation
from nodes.features.trips.replies import PresentStop, read_reply
from nodes.features.trips.responses import aborted_response, refused_response, slug_of, trip_response
from nodes.features.trips.timing import Part, TripTiming
from nodes.features.trips.trip_store import ActiveTrip, Outcome, TripStore
from nodes.ports import Clock, Store
from nodes.requests.actions import CancelTrip, PlanTrip, ReadDecision, ReadTrip
from nodes.requests.principal import Caller
from nodes.requests.request import Ask, Request
from nodes.responses.problems import (
    KEY_REUSED,
    STOPS_OVERLAP,
    TRIP_OVER,
    TRIP_PENDING,
    UNKNOWN_TRIP,
    is_final,
    is_problem,
    is_refusal,
    problem,
    record_changed,
)
from nodes.responses.response import Response
from nodes.util.backoff import backoff
from nodes.util.hooks import ExtensionPoint
from nodes.util.logs import note_trip
from nodes.util.tasks import end
from nodes.util.trusted_clock import TrustedClock

_log = logging.getLogger(__name__)

_ABORT_TRIES = 5
"""Maximum number of attempts to send an abort.

An owner that misses the abort asks the coordinator, and learns that the trip is aborted or unknown.
"""
_PARTNER_SHARE = 0.25
"""Maximum share of ``trips_max`` for the decided trips with a stop at the same partner."""
_RESTARTED = "its coordinator restarted before it was decided"
_OUTCOMES = {200: CancelOutcome.CANCELED, 412: CancelOutcome.CHANGED}
"""A stop's outcome, by the status of its owner's response to the cancellation. After any other status, the stop is kept."""
_AS_PLANNED = 0
"""The version that a client names for a stop which it knows only as the trip shows it. No reservation has this version."""
_RESPONSE_MS = 5_000
"""Time limit of one request to an owner. No driver waits for the request, and a retry costs as much as waiting."""


class DecisionDelivery:
    """Sends a request to an owner until the response is final, with exponential backoff and by default no limit."""

    def __init__(self, ask: Ask, clock: Clock, limits: Limits) -> None:
        self._ask = ask
        self._clock = clock
        self._limits = limits

    async def send(self, request: Request, timing: TripTiming, *, tries: int | None = None) -> Response | None:
        """Return the final response; None if there was none after ``tries`` attempts.

        The request must be idempotent: an attempt whose response was lost may have taken effect.
        """
        with timing.asking(request.point_id):
            return await self._send(request, tries)

    async def _send(self, request: Request, tries: int | None) -> Response | None:
        jitter = 1 + crc32(f"{request.point_id} {request.key}".encode()) % 256 / 1024
        tried = 0
        while tries is None or tried < tries:
            response = await self._ask(replace(request, timeout_ms=_RESPONSE_MS))
            if is_final(response) and not is_refusal(response, ReservationPending):
                return response
            await self._clock.sleep_s(backoff(*self._limits.trip_retry_ms, tried) * jitter / 1000)
            tried += 1
        return None


class Coordinator:
    """Decides the trips that this node coordinates. At most ``trips_max`` are in flight."""

    def __init__(
        self,
        node_actor: NodeActor,
        store: Store,
        clock: TrustedClock,
        ask: Ask,
        candidates: Candidates,
        locate: Locate | None = None,
        roaming: ExtensionPoint[Roaming] | None = None,
    ) -> None:
        """``ask`` sends a request to the owner of its point, which may be this node.

        ``locate`` is None if ``candidates`` knows the points of all nodes. ``roaming`` is None if the node has no partners.
        """
        self._roaming: ExtensionPoint[Roaming] = roaming or ExtensionPoint(NoRoaming())
        self._locate = locate
        self._node_actor = node_actor
        self._trip_store = TripStore(node_actor, store, clock)
        self._clock = clock
        self._ask = ask
        self._candidates = candidates
        self._limits = node_actor.config.limits
        self._delivery = DecisionDelivery(ask, clock, self._limits)
        self._draining = False

    def __len__(self) -> int:
        """Return the number of trips in flight."""
        return len(self._trip_store.active_trips)

    def under_way(self, driver_id: str | None) -> list[Trip]:
        """Return a driver's trips in flight."""
        return [
            active_trip.trip
            for active_trip in self._trip_store.active_trips.values()
            if active_trip.trip.driver_id == driver_id
        ]

    def start(self, recovered: Sequence[Trip]) -> None:
        """Resume the previous process's trips: abort the undecided trips, and deliver the decisions of the others."""
        for trip in recovered:
            active = self._trip_store.recover(trip)
            if trip.cancel_asked:
                active.cancelling = Outcome()
            self._start_task(active)

    async def plan(self, request: Request, timing: TripTiming) -> Response:
        """Reserve all stops of a trip, or none. Raises ``RequestError`` or ``StoreError``.

        ``timing`` measures the caller's time. If the caller cancels the wait, the trip is decided all the same.
        """
        assert isinstance(request.action, PlanTrip) and request.key is not None
        deadline_s = self._clock.monotonic_s() + self._limits.wait_ms(request.timeout_ms) / 1000
        plan: PlanTrip | Response = request.action
        with timing.waiting(Part.QUEUE):
            if self._locate is not None and not all(stop.points for stop in request.action.stops):
                nodes = self._usable_nodes(request.caller, request.action)
                plan = await self._locate(request.action, nodes)
            await self._wait_for_journal_room(deadline_s, timing)
            known = await self._trip_store.known(request.key, request.fingerprint)
        if isinstance(known, Response):
            return known
        if known is None and request.is_given_up:
            return await self._node_actor.abandon(request)
        active = known or (plan if isinstance(plan, Response) else self._begin(request, plan, request.key))
        if isinstance(active, Response):
            with timing.waiting(Part.WRITE):
                await self._node_actor.journal.flushed()
            return active
        with timing.waiting_with(active.timing):
            return await self._outcome(active, active.planning, deadline_s)

    async def cancel(self, request: Request, timing: TripTiming) -> Response:
        """Cancel a trip's stops, each by its own terms. Idempotent. Raises as ``plan``."""
        action = request.action
        assert isinstance(action, CancelTrip)
        deadline_s = self._clock.monotonic_s() + self._limits.wait_ms(request.timeout_ms) / 1000
        with timing.waiting(Part.QUEUE):
            await self._wait_for_journal_room(deadline_s, timing)
            # Only refusals are stored under the key, because a cancelled trip stays cancelled. No other cancellation of
            # the trip can be decided between this lookup and the decision below.
            stored = await self._node_actor.stored_response(request)
            if stored is not None and (request.is_given_up or not is_problem(stored, KEY_REUSED)):
                return stored
            active = await self._trip_store.find_to_change(action.trip_id)
        if active is None or action.driver_id not in (None, active.trip.driver_id):
            return problem(UNKNOWN_TRIP, f"there is no trip {action.trip_id}")
        trip = active.trip
        if request.caller is not None:
            for stop in trip.stops:
                if owner_of(stop.point_id) not in self._roaming.current.nodes_with_contract(trip.driver_id):
                    request.caller.principal.check_node(owner_of(stop.point_id))
        has_begun = trip.cancel_asked or trip.status is TripStatus.CANCELED
        if request.is_given_up and not has_begun:
            return await self._node_actor.abandon(request)
        if trip.status is TripStatus.PENDING:
            return problem(TRIP_PENDING, f"{trip.id} is not decided yet", retry_after_s=1)
        if trip.status is TripStatus.ABORTED:
            return problem(TRIP_OVER, f"{trip.id} was not confirmed: there is nothing to cancel")
        if trip.status is TripStatus.CANCELED:
            with timing.waiting_with(active.timing):
                await self._trip_store.durable(active)
            return trip_response(trip)
        if request.if_version not in (None, trip.version):
            return record_changed(trip.id)
        if not trip.cancel_asked:
            self._check_draining()
            self._trip_store.check_room()
            self._trip_store.admit(active)
            seen_versions = tuple(dict(action.stop_versions).get(stop.reservation_id) for stop in trip.stops)
            self._trip_store.record(active, TripCancelAsked(action.by_operator, seen_versions))
            active.answered = {}
            active.cancelling = Outcome()
            if active.task is None:
                self._start_task(active)
        assert active.cancelling is not None
        with timing.waiting_with(active.timing):
            return await self._outcome(active, active.cancelling, deadline_s)

    async def read(self, query: ReadTrip, timing: TripTiming) -> Response:
        """Return a trip as it is on disk. Raises ``StoreError``."""
        with timing.waiting(Part.QUEUE):
            active = await self._trip_store.find(query.trip_id)
        if active is None or query.driver_id not in (None, active.trip.driver_id):
            return problem(UNKNOWN_TRIP, f"there is no trip {query.trip_id}")
        with timing.waiting_with(active.timing):
            await self._trip_store.ensure_journaled(active)
        return trip_response(active.trip, answered=active.answered)

    async def decide(self, query: ReadDecision) -> tuple[TripStatus, bool]:
        """Return a trip's status, and whether the reservation belongs to the trip. An unknown trip is ``ABORTED``.

        Raises ``StoreError``. Every status but ``PENDING`` is final.
        """
        active = await self._trip_store.find(query.trip_id)
        if active is None:
            return TripStatus.ABORTED, False
        status = active.trip.status
        if status in (TripStatus.CONFIRMED, TripStatus.CANCELED):
            await self._trip_store.durable(active)
        return status, any(stop.reservation_id == query.reservation_id for stop in active.trip.stops)

    async def stop(self) -> None:
        """Accept no more trips, and wait for a limited time for the trips in flight.

        Decisions that aren't delivered yet are delivered after the restart.
        """
        self._draining = True
        active_trips = list(self._trip_store.active_trips.values())
        deadline_s = self._clock.monotonic_s() + self._limits.drain_s / 2
        for active in active_trips:
            if active.trip.status is TripStatus.PENDING:
                await self._wait(active.planning, deadline_s)
        for active in active_trips:
            if active.task is not None:
                await end(active.task)
            for outcome in (active.planning, active.cancelling):
                if outcome is not None:
                    outcome.ready.set()  # callers get 202; the next process has the result

    def _begin(self, request: Request, action: PlanTrip, key: str) -> ActiveTrip | Response:
        """Begin a trip.

        There is no ``await`` between the lookup of the key and this call, so that a key begins only one trip.
        """
        self._check_draining()
        if (at := first_overlap([(stop.start_ms, stop.end_ms) for stop in action.stops])) is not None:
            return problem(STOPS_OVERLAP, f"stop {at} begins before stop {at - 1} ends", stop=at)
        nodes = self._usable_nodes(request.caller, action)
        wanted = self._candidates(action) if nodes is None else self._candidates(action, nodes=nodes)
        if isinstance(wanted, Response):
            self._trip_store.keep(key, request.fingerprint, wanted)
            return wanted
        if request.caller is not None:
            self._check_partners_keep_up(request.caller, wanted)
        event = TripBegun(
            action.driver_id, request.fingerprint, tuple(wanted), self._clock.now_ms(), action.by_operator
        )
        active = self._trip_store.begin(event, key)
        active.caller = request.caller
        note_trip(active.trip.id)
        self._start_task(active)
        return active

    def _check_partners_keep_up(self, caller: Caller, wanted: Sequence[WantedStop]) -> None:
        """Raise ``NodeBusy`` if a partner of the trip has used up its share of the trips in flight.

        A partner that acknowledges no decision thus blocks only the trips that name that partner.
        """
        most = self._limits.trips_max * _PARTNER_SHARE
        if len(self) < most:
            return
        owners = {owner_of(point_id) for stop in wanted for point_id in stop.points}
        for partner in sorted(owner for owner in owners if not caller.principal.is_for(owner)):
            trips = (active.trip for active in self._trip_store.active_trips.values())
            waiting = sum(any(owner_of(stop.point_id) == partner for stop in trip.stops) for trip in trips)
            if waiting >= most:
                raise NodeBusy(f"{waiting} trips wait for {partner}")

    def _check_draining(self) -> None:
        """Raise ``Draining`` if the node is stopping: a new task would outlive it."""
        if self._draining:
            raise Draining("the node is stopping", retry_after_s=5)

    def _start_task(self, active: ActiveTrip) -> None:
        """Run a trip. The task is vital, because memory and journal may differ after a bug."""
        active.task = self._node_actor.supervisor.vital("trip", partial(self._run_trip, active))

    async def _run_trip(self, active: ActiveTrip) -> None:
        """Complete a trip: decide it, deliver the decision, cancel its stops, whatever is left to do."""
        while True:
            # 1. Let the owners prepare their stops, and record the decision.
            if active.trip.status is TripStatus.PENDING:
                await self._decide(active)
            # 2. Send the decision to every owner until all have acknowledged it.
            elif not active.trip.is_settled:
                await self._commit(active)
            # 3. If the trip is to be cancelled, cancel its stops.
            elif active.trip.cancel_asked:
                await self._cancel(active)
            # 4. Nothing is left to do. A cancellation may arrive while the last event is being written.
            else:
                await self._trip_store.durable(active)
                if not active.trip.cancel_asked:
                    break
        self._trip_store.forget(active)

    async def _decide(self, active: ActiveTrip) -> None:
        if active.is_recovered:
            # What was prepared for the previous process is unknown here. Its owners will ask and learn of the abort.
            await self._trip_store.room(active.timing)
            self._trip_store.record(active, TripAborted(_RESTARTED), aborted_response)
            return
        deadline_s = self._clock.monotonic_s() + self._limits.trip_decide_ms / 1000
        preparation = Preparation(active.trip, self._ask, self._clock, deadline_s, active.timing, active.caller)
        outcome = await preparation.run()
        await self._trip_store.room(active.timing)
        if isinstance(outcome, Failure):
            await self._abort(active, outcome, list(preparation.may_hold))
            return
        # Points that may have prepared a stop, though another point got it: they are released after the commit.
        held = {(at, stop.point_id) for at, stop in enumerate(outcome)}
        active.replaced = [place for place in preparation.may_hold if place not in held]
        self._trip_store.record(active, TripConfirmed(outcome), lambda trip: trip_response(trip, 201))

    async def _abort(self, active: ActiveTrip, failure: Failure, places: Sequence[tuple[int, str]]) -> None:
        """Decide to abort a trip. The response is cached only if it is final, or if a caller got 202 and will ask."""
        response = refused_response(failure.response, active.trip.id, failure.stop)
        event = TripAborted(slug_of(response), failure.stop)
        if is_final(response):  # a retry would get the same
            self._trip_store.record(active, event, lambda _: response)
        elif active.planning.caller_got_202:  # a caller got 202 and will ask for the result under this key
            self._trip_store.record(active, event, aborted_response)
        else:  # such as an overloaded owner: nothing is cached, so that a retry begins a new trip
            self._trip_store.record(active, event)
            active.planning.response = response
        await self._release_stops(active, places, is_replaced=False)

    async def _release_stops(self, active: ActiveTrip, places: Sequence[tuple[int, str]], *, is_replaced: bool) -> None:
        """Tell owners to release any prepared stops."""
        requests = [Request(point_id, AbortStop(active.trip.id, at, is_replaced)) for at, point_id in places]
        await asyncio.gather(*(self._delivery.send(request, active.timing, tries=_ABORT_TRIES) for request in requests))

    async def _commit(self, active: ActiveTrip) -> None:
        """Confirm every stop at its owner, retrying until acknowledged. The driver's response doesn't wait for this."""
        await self._trip_store.durable(active)  # no owner and no driver may learn of a decision that a crash could undo
        active.planning.ready.set()
        requests = [
            Request(stop.point_id, CommitStop(stop.reservation_id, active.trip.id)) for stop in active.trip.stops
        ]
        responses = await asyncio.gather(*(self._delivery.send(request, active.timing) for request in requests))
        for stop, response in zip(active.trip.stops, responses, strict=True):
            if response is not None and response.status != 200:
                _log.critical(
                    "trip %s is confirmed, but the owner of %s rejected the commit: %s",
                    active.trip.id,
                    stop.reservation_id,
                    response.body.decode(),
                )
        await self._release_stops(active, active.replaced, is_replaced=True)
        await self._trip_store.room(active.timing)
        self._trip_store.record(active, TripSettled())

    async def _cancel(self, active: ActiveTrip) -> None:
        """Cancel every stop, as its terms allow, and record the result of each."""
        await self._trip_store.durable(active)
        trip = active.trip
        cancelling = active.cancelling
        assert cancelling is not None
        outcomes = await asyncio.gather(*(self._cancel_stop(active, at, stop) for at, stop in enumerate(trip.stops)))
        await self._trip_store.room(active.timing)
        self._trip_store.record(active, TripCancelEnded(tuple(outcomes)))
        await self._trip_store.durable(active)
        cancelling.response = trip_response(trip)
        if trip.status is not TripStatus.CANCELED:
            cancelling.response = problem(TRIP_OVER, f"no stop of {trip.id} can be cancelled any more")
        cancelling.ready.set()

    def _usable_nodes(self, caller: Caller | None, plan: PlanTrip) -> frozenset[str] | None:
        """Return the nodes whose points a trip may use, or None if the trip may use all nodes."""
        return None if caller is None else self._roaming.current.nodes_of_trip(caller, plan)

    async def _cancel_stop(self, active: ActiveTrip, at: int, stop: HeldStop) -> CancelOutcome:
        key = f"{active.trip.id}/cancel.{active.trip.seq}.{at}"  # the same after a restart, so a repeated cancellation is recognised
        is_partners = owner_of(stop.point_id) in self._roaming.current.nodes_with_contract(active.trip.driver_id)
        driver_id = None if is_partners else active.trip.driver_id
        cancel = Cancel(stop.reservation_id, driver_id, by_operator=bool(active.trip.by_operator))
        seen_version = active.trip.seen_versions[at] if active.trip.seen_versions else None
        if seen_version == _AS_PLANNED:
            seen_version = await self._version_if_unmoved(active, stop)
            key += f".{seen_version}"  # after a restart the version may be another, and a key is for one request
        request = Request(stop.point_id, cancel, key, if_version=seen_version)
        response = await self._delivery.send(request, active.timing)
        assert response is not None, "the attempts have no limit"
        active.answered[at] = _OUTCOMES.get(response.status, CancelOutcome.KEPT)
        return active.answered[at]

    async def _version_if_unmoved(self, active: ActiveTrip, stop: HeldStop) -> int:
        """Return the version of a stop that still has its planned window, and otherwise a version that no stop has."""
        # Repeating the commit changes nothing, and is the only way in which a coordinator may read a partner's stop.
        commit = Request(stop.point_id, CommitStop(stop.reservation_id, active.trip.id))
        response = await self._delivery.send(commit, active.timing)
        assert response is not None, "the attempts have no limit"
        present = read_reply(response, PresentStop)
        if present is None or (present.start_ms, present.end_ms) != (stop.start_ms, stop.end_ms):
            return _AS_PLANNED
        return present.version

    async def _outcome(self, active: ActiveTrip, outcome: Outcome, deadline_s: float) -> Response:
        """Return the result of a trip, or a 202 response if the deadline passes first."""
        await self._wait(outcome, deadline_s)
        if outcome.response is None:
            outcome.caller_got_202 = True
        response = outcome.response
        await self._trip_store.ensure_journaled(active)
        return trip_response(active.trip, 202, active.answered) if response is None else response

    async def _wait(self, outcome: Outcome, deadline_s: float) -> None:
        left_s = deadline_s - self._clock.monotonic_s()
        try:
            async with asyncio.timeout(max(0.0, left_s)):
                await outcome.ready.wait()
        except TimeoutError:
            return

    async def _wait_for_journal_room(self, deadline_s: float, timing: TripTiming) -> None:
        """Wait until the journal has room, as a point's mailbox does. Raises ``DeadlineExceeded``."""
        try:
            async with asyncio.timeout(max(0.0, deadline_s - self._clock.monotonic_s())):
                await self._trip_store.room(timing)
        except TimeoutError:
            raise DeadlineExceeded("it waited for the journal for too long", started=False) from None
