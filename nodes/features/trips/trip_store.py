"""Stores the trips that a node coordinates: trips in flight in memory, and all trips in the journal and database."""

import asyncio
from collections.abc import Callable
from dataclasses import dataclass, field

from nodes.actors.node_actor import NodeActor
from nodes.actors.responses import key_reused_response, repeated_response
from nodes.domain.ids import is_trip_id, trip_id
from nodes.domain.trips.trip import CancelOutcome, Trip, TripBegun, TripEvent, TripStatus, advance, begin
from nodes.errors import NodeBusy
from nodes.features.trips import queries
from nodes.features.trips.timing import Part, TripTiming
from nodes.ports import Store
from nodes.requests.principal import Caller
from nodes.responses.response import CachedResponse, Response
from nodes.store.queries import find_response
from nodes.util.trusted_clock import TrustedClock


@dataclass(slots=True)
class Outcome:
    """The future result of planning or cancelling a trip."""

    response: Response | None = None
    """Set when the trip is decided."""
    ready: asyncio.Event = field(default_factory=asyncio.Event)
    """Set when the result is on disk and unneeded prepared stops have been released."""
    caller_got_202: bool = False
    """Whether a caller got 202, and so will ask for the trip by its id."""


@dataclass(slots=True)
class ActiveTrip:
    """A trip in flight."""

    trip: Trip
    timing: TripTiming
    """The trip's timing since this node accepted the trip."""
    begun: TripBegun | None = None
    """The event that began the trip, or None once the event is in the journal."""
    segment: int = 0
    """The journal segment that holds the trip's last event."""
    planning: Outcome = field(default_factory=Outcome)
    cancelling: Outcome | None = None
    answered: dict[int, CancelOutcome] = field(default_factory=dict)
    """The outcomes so far of the present cancellation, by the stops' indexes. After a restart the owners are asked again."""
    task: asyncio.Task[None] | None = None
    is_recovered: bool = False
    """Whether the previous process began the trip."""
    replaced: list[tuple[int, str]] = field(default_factory=list)
    """Pairs of stop and point for which an unused window may have been prepared."""
    caller: Caller | None = None
    """The caller who asked for the trip, if this process began the trip."""


_READS_MAX = 4
"""Maximum number of reads of the store for a key whose response was evicted from memory meanwhile."""


class TripStore:
    """Finds trips and records their events. At most ``trips_max`` are in flight."""

    def __init__(self, node_actor: NodeActor, store: Store, clock: TrustedClock) -> None:
        self.active_trips: dict[str, ActiveTrip] = {}
        """The trips in flight, by id."""
        self._node_actor = node_actor
        self._store = store
        self._clock = clock
        self._count = 0
        self._by_key: dict[str, ActiveTrip] = {}
        self._looked_up: dict[str, None] = {}

    def recover(self, trip: Trip) -> ActiveTrip:
        """Add a trip that the previous process left unfinished."""
        active = self.active_trips[trip.id] = ActiveTrip(trip, self._timing(), is_recovered=True)
        if trip.status is TripStatus.PENDING:
            self._by_key[trip.key] = active
        return active

    def begin(self, event: TripBegun, key: str) -> ActiveTrip:
        """Begin a new trip. Raises ``NodeBusy``.

        The trip is journaled together with its decision, or earlier by ``ensure_journaled``. A crash before that
        forgets the trip, and so aborts it.
        """
        self._count += 1
        identifier = trip_id(self._node_actor.config.node_id, self._node_actor.id_epoch, self._count)
        active = ActiveTrip(begin(identifier, key, self._node_actor.epoch, event), self._timing(), begun=event)
        self.admit(active)
        self._by_key[key] = active
        return active

    async def ensure_journaled(self, active: ActiveTrip) -> None:
        """Journal the beginning of a trip, so that a caller can ask for the trip by id even after a crash.

        Raises ``StoreError``.
        """
        if active.begun is not None:
            await self.room(active.timing)
        if active.begun is not None:
            event = active.begun
            active.begun = None
            journal = self._node_actor.journal
            trip = active.trip
            active.segment = journal.append(trip.id, 0, self._clock.now_ms(), [event], trip.key, [trip])
        await self.durable(active)

    def admit(self, active: ActiveTrip) -> None:
        """Count a trip as in flight. Raises ``NodeBusy``."""
        if (
            active.trip.id not in self.active_trips
            and len(self.active_trips) >= self._node_actor.config.limits.trips_max
        ):
            raise NodeBusy(f"{len(self.active_trips)} trips are in flight")
        self.active_trips[active.trip.id] = active

    async def known(self, key: str, fingerprint: str) -> ActiveTrip | Response | None:
        """Return the trip in flight or the cached response under a key; None if the key is new.

        There must be no ``await`` between a None and ``begin``, so that a key begins only one trip.
        """
        cache = self._node_actor.idempotency_cache
        now_ms = self._clock.counted_ms()
        evicted: int | None = None
        for _ in range(_READS_MAX):
            if (active := self._by_key.get(key)) is not None:
                return active if active.trip.fingerprint == fingerprint else key_reused_response()
            if (entry := cache.find(key, now_ms)) is not None:
                await self._node_actor.journal.flushed(entry.segment)
                return repeated_response(entry.cached, fingerprint)
            if not (cache.may_be_stored(key, now_ms) if evicted is None else cache.may_be_evicted(key, evicted)):
                return None
            evicted = cache.evicted
            stored = await self._store.read(find_response, key)
            if stored is not None and cache.is_valid(stored, now_ms):
                return repeated_response(stored, fingerprint)
        raise NodeBusy("the response under this key changes faster than it can be read")

    async def find(self, identifier: str) -> ActiveTrip | None:
        """Return a trip, in flight or finished."""
        active = self.active_trips.get(identifier)
        if active is not None or not is_trip_id(identifier):
            return active
        trip = await self._store.read(queries.find_trip, identifier)
        return self.active_trips.get(identifier) or (None if trip is None else ActiveTrip(trip, self._timing()))

    async def find_to_change(self, identifier: str) -> ActiveTrip | None:
        """Return the present state of a trip, such that no other task has changed it since the store was read."""
        if identifier in self._looked_up:
            raise NodeBusy(f"{identifier} is being looked up")
        self._looked_up[identifier] = None
        try:
            return await self.find(identifier)
        finally:
            del self._looked_up[identifier]

    def record(self, active: ActiveTrip, event: TripEvent, respond: Callable[[Trip], Response] | None = None) -> None:
        """Journal an event of a trip. With ``respond``, also cache the response for the trip's idempotency key."""
        journal = self._node_actor.journal
        trip = active.trip
        if journal.failure is not None:
            raise journal.failure
        now_ms = self._clock.now_ms()
        begun = active.begun
        active.begun = None
        events, seq = ([event], trip.seq) if begun is None else ([begun, event], 0)
        advance(trip, event, self._node_actor.epoch, now_ms)
        active.segment = journal.append(trip.id, seq, now_ms, events, trip.key, [trip])
        if respond is not None:
            active.planning.response = respond(trip)
            self.keep(trip.key, trip.fingerprint, active.planning.response)

    def keep(self, key: str, fingerprint: str, response: Response) -> None:
        """Cache a response in the same transaction as the event that was just recorded. Raises ``StoreError``."""
        journal = self._node_actor.journal
        if journal.failure is not None:
            raise journal.failure
        now_ms = self._clock.counted_ms()
        cached = CachedResponse(key, fingerprint, response, now_ms)
        self._node_actor.idempotency_cache.remember(cached, journal.keep(cached), now_ms)

    async def room(self, timing: TripTiming) -> None:
        """Wait until the journal has room. There must be no ``await`` between this and ``record``."""
        journal = self._node_actor.journal
        while not journal.has_room:
            if journal.failure is not None:
                raise journal.failure
            with timing.waiting(Part.QUEUE):
                await journal.flushed()

    def check_room(self) -> None:
        """Raise ``NodeBusy`` if the journal has no room."""
        if not self._node_actor.journal.has_room:
            raise NodeBusy("the journal is behind")

    def forget(self, active: ActiveTrip) -> None:
        """Remove a trip that is finished and durable from memory."""
        active.planning.ready.set()
        if self._by_key.get(active.trip.key) is active:
            del self._by_key[active.trip.key]
        self.active_trips.pop(active.trip.id, None)

    async def durable(self, active: ActiveTrip) -> None:
        """Wait until all recorded events of a trip are on disk, also those that are recorded meanwhile.

        So the caller may show the trip as it is in memory. Raises ``StoreError``.
        """
        with active.timing.waiting(Part.WRITE):
            awaited = None
            while awaited != active.segment:
                awaited = active.segment
                await self._node_actor.journal.flushed(awaited)

    def _timing(self) -> TripTiming:
        return TripTiming(self._clock, self._node_actor.config.node_id)
