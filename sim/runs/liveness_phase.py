"""Liveness checks after all faults have ended: every request must now get a response.

Requests with an unknown outcome are repeated under their idempotency keys, open charges are stopped, a window is
reserved and cancelled on every node, and every node is read. A request that stays unanswered reveals something that is
stuck for good.
"""

import asyncio
from collections.abc import Coroutine, Iterator
from random import Random
from typing import Any, Protocol

from nodes.domain.commands import Cancel, Reserve, Stop
from nodes.domain.ids import owner_of
from nodes.domain.point import Point
from nodes.domain.session import Session
from nodes.requests.actions import ReadPoint
from nodes.requests.request import Request
from nodes.util.backoff import backoff
from sim.fleet.client.request_client import (
    LONG_TIMEOUT_MS,
    Identity,
    RequestClient,
    SingleUseIdentities,
    UnknownOutcome,
)
from sim.fleet.client.request_outcome import RequestOutcome
from sim.records.history import Json

TRIES = 8
"""Maximum number of attempts per request.

Slow links may delay some answers beyond the timeout, but hardly so many in a row.
"""
_READS_MAX = 1_000
_CONCURRENT_MAX = 4
_PAUSE_S = (0.5, 5.0)
"""First and longest pause between attempts; doubled each time."""
_RETRY_AFTER_S_MAX = 10.0
"""Upper bound for ``Retry-After``. A faulty node that always asks for a minute would otherwise make the run last a
day."""
_AHEAD_MS = 600_000
"""How far ahead the test reservations are at least. After a small step back of its clock, a point is minutes ahead."""
_NEXT_WINDOW_MS = 90_000
_GOSSIP_S = 8
"""Longer than the audit lets gossip take under the default limits."""

_FAR_AHEAD_MS = 7_200_000
"""How far ahead a test reservation is if no time is known to be free: further than most vehicles' reservations."""


class InspectedWorld(Protocol):
    """The nodes' inner state, from which the liveness phase learns what is open and what is free."""

    def points_of(self, node_id: str) -> list[Point]:
        """Return the points in a node's memory."""

    def clocks_ms(self) -> dict[str, int]:
        """Return the time of each machine's clock, which a scenario may have skewed for the whole run."""


class LivenessPhase:
    """Sends the requests of the liveness phase. Without a ``world``, it stops no charge and knows of no free time."""

    def __init__(self, client: RequestClient, rng: Random, world: InspectedWorld | None = None) -> None:
        self._world = world
        self._client = client
        self._rng = rng
        self._identities = SingleUseIdentities("aftermath")
        self._restores = 0

    async def resolve_unknown(self) -> None:
        """Repeat every request of unknown outcome until decided, stop open charges, and book at each owner of points."""
        unknown = list(self._client.unknown.values())
        await self._run_limited([self._resolve(unknown_request) for unknown_request in unknown])
        owners = self._client.city.owners
        points = [point for owner in owners for point in self._world.points_of(owner)] if self._world else []
        sessions = [point.session for point in points if point.session]
        await self._run_limited([self._stop(session) for session in sessions if session.station_id is None])
        await self._run_limited(
            [self._reserve_and_cancel(owner, "aftermath", self._free_time(owner)) for owner in owners]
        )

    async def let_a_window_begin(self) -> None:
        """Wait until the next window has begun and gossip has had its time, so that final views must show a new status."""
        assert self._world is not None
        waits_s = [
            (held.start_ms - now_ms) / 1000
            for owner, now_ms in self._world.clocks_ms().items()
            for point in self._world.points_of(owner)
            for held in point.reservations.values()
            if now_ms < held.start_ms < now_ms + _NEXT_WINDOW_MS
        ]
        if waits_s:
            await asyncio.sleep(min(waits_s) + _GOSSIP_S)

    async def read_all_points(self) -> None:
        """Read every point, including stations' points, from every node; in a large network only from the owner."""
        city = self._client.city
        nodes = city.node_ids
        points = [*city.points, *city.station_points]
        is_small = len(nodes) * len(points) <= _READS_MAX
        await self._run_limited(
            [
                self._until_answered("read", [node_id], Request(point.id, ReadPoint()), {"what": "point"})
                for point in points
                for node_id in nodes
                if is_small or node_id == owner_of(point.id)
            ]
        )

    async def book_at_restored(self, node_id: str) -> None:
        """Reserve and cancel at a node that has just been backed up, or is restarting from that backup."""
        self._restores += 1
        if node_id in self._client.city.owners:
            await asyncio.sleep(_PAUSE_S[0])
            await self._reserve_and_cancel(node_id, f"restore{self._restores}")

    async def _resolve(self, unknown: UnknownOutcome) -> None:
        await self._until_answered(unknown.f, self._shuffled_nodes(), unknown.request, unknown.value, unknown)

    async def _stop(self, session: Session) -> None:
        stop = Request(session.point_id, Stop(session.id), f"{self._client.run_id}-aftermath-{session.id}")
        await self._until_answered("stop", self._shuffled_nodes(), stop, {"id": session.id})

    def _free_time(self, owner: str) -> tuple[str, int] | None:
        """Return a point of ``owner`` and a start that any driver can reserve, or None if the scenario leaves none."""
        if self._world is None:
            return None
        now_ms = self._world.clocks_ms()[owner]
        free = []
        for point in self._world.points_of(owner):
            terms = point.spec.terms
            start_ms = point.calendar.next_free(now_ms + _AHEAD_MS, terms.min_window_s * 1000).start_ms
            is_within_horizon = start_ms + _AHEAD_MS < now_ms + terms.horizon_s * 1000
            if point.id in self._client.city.by_id and is_within_horizon and _takes_any_driver(point):
                free.append((point.id, start_ms))
        return self._rng.choice(free) if free else None

    async def _reserve_and_cancel(self, owner: str, occasion: str, free: tuple[str, int] | None = None) -> None:
        """Reserve and then cancel a window on a point of ``owner``, each through a randomly chosen node.

        ``occasion`` makes the driver's name and the idempotency keys unique. The audit demands that ``free`` time is granted.
        """
        client = self._client
        city = self._client.city
        point_id, start_ms = free or (self._rng.choice(city.by_owner[owner]), client.civil_ms() + _FAR_AHEAD_MS)
        end_ms = start_ms + city.by_id[point_id].term_ms("min_window_s")
        driver_id = f"{occasion}-{owner}"
        key = f"{client.run_id}-{driver_id}"
        value = {"driver_id": driver_id, "start_ms": start_ms, "end_ms": end_ms, "last": free is not None}
        reserve = Request(point_id, Reserve(driver_id, start_ms, end_ms), f"{key}-reserve")
        outcome = await self._until_answered("reserve", self._shuffled_nodes(), reserve, value)
        if outcome.kind == "ok":
            identifier = outcome.body["id"]
            cancel = Request(point_id, Cancel(identifier, driver_id), f"{key}-cancel")
            await self._until_answered("cancel", self._shuffled_nodes(), cancel, {"id": identifier})

    async def _until_answered(
        self, f: str, nodes: list[str], request: Request, value: Json, unknown: UnknownOutcome | None = None
    ) -> RequestOutcome:
        """Send a request to each node in turn until the request is decided, ``TRIES`` times at most."""
        outcome = RequestOutcome("fail", error="unreachable")
        for number in range(TRIES):
            caller = self._new_identity(unknown)
            node_id = nodes[number % len(nodes)]
            outcome = await self._client.send(caller, f, node_id, request, value, LONG_TIMEOUT_MS)
            if not outcome.may_be_retried:
                break
            await asyncio.sleep(max(min(outcome.retry_after_s, _RETRY_AFTER_S_MAX), backoff(*_PAUSE_S, number)))
        return outcome

    async def _run_limited(self, steps: list[Coroutine[Any, Any, Any]]) -> None:
        """Run all coroutines, ``_CONCURRENT_MAX`` at a time, so that nodes with tiny limits don't refuse the
        requests.
        """
        waiting: Iterator[Coroutine[Any, Any, Any]] = iter(steps)

        async def work() -> None:
            for step in waiting:
                await step

        await asyncio.gather(*(work() for _ in range(_CONCURRENT_MAX)))

    def _shuffled_nodes(self) -> list[str]:
        nodes = list(self._client.city.node_ids)
        self._rng.shuffle(nodes)
        return nodes

    def _new_identity(self, unknown: UnknownOutcome | None) -> Identity:
        """Return a single-use identity.

        When repeating a request, the identity has the original sender's vehicle and class. The drivers of a crowd ask
        only once, so a repetition of their requests is no part of the load.
        """
        identity = self._identities.new()
        if unknown is not None and unknown.class_name != "crowd":
            identity.vehicle = unknown.vehicle
            identity.class_name = unknown.class_name
        return identity


def _takes_any_driver(point: Point) -> bool:
    """Whether a point must grant its shortest window to a new driver, if that window is free."""
    terms = point.spec.terms
    allows_no_window = 0 < terms.max_reserved_s < terms.min_window_s
    is_awaited = any(point.context.line.waiting_for(point.spec.site_id, [point.id]))
    return not (point.spec.is_restricted or point.out_of_service or allows_no_window or is_awaited)
