"""The first phase of two-phase commit: ask the owners of a trip's stops to prepare them."""

import asyncio
from collections.abc import Awaitable, Callable, Sequence
from dataclasses import dataclass, replace

from nodes.core.point_search.index import Filters, Near, PointIndex
from nodes.domain.calendar import Window
from nodes.domain.commands import PrepareStop
from nodes.domain.ids import owner_of
from nodes.domain.trips.trip import HeldStop, Trip, WantedStop
from nodes.errors import DeadlineExceeded, TokenForOtherNodes
from nodes.features.cells.search import NetworkSearch
from nodes.features.trips.replies import checked_preparation
from nodes.features.trips.responses import held_from, is_busy, is_unknown
from nodes.features.trips.timing import TripTiming
from nodes.ports import Clock
from nodes.requests.actions import PlanTrip, StopWish
from nodes.requests.principal import Caller
from nodes.requests.request import Ask, Request
from nodes.responses.problems import AREA_MISSING, NO_POINT_FITS, error_response, is_final, problem
from nodes.responses.response import Response
from nodes.util.tasks import end

Candidates = Callable[..., "Sequence[WantedStop] | Response"]
"""Function that returns the candidate points of each stop in a ``PlanTrip``, or a problem if a stop has none.

Its argument ``nodes`` limits the candidates to the points of those nodes.
"""
Locate = Callable[[PlanTrip, frozenset[str] | None], Awaitable[PlanTrip | Response]]
"""Function that finds other nodes' points for the stops given as a position: see ``locate_stops``."""


def candidates(
    point_index: PointIndex, plan: PlanTrip, limit: int, nodes: frozenset[str] | None = None
) -> Sequence[WantedStop] | Response:
    """Return the points to try for each stop, best first: in the given order, or the nearest that seem available.

    Returns a problem if a stop has no candidate. Only a point's owner knows whether the point is available. ``nodes``
    are the nodes that the caller's token is for. Raises ``TokenForOtherNodes`` if a stop names only points of other
    nodes.
    """
    wanted: list[WantedStop] = []
    for at, stop in enumerate(plan.stops):
        points: Sequence[str] = [point for point in stop.points if nodes is None or owner_of(point) in nodes]
        if stop.points and not points:
            assert nodes is not None
            raise TokenForOtherNodes(nodes, owner_of(stop.points[0]))
        points = points or _nearby(point_index, stop, limit, nodes)
        if not points:
            return problem(NO_POINT_FITS, f"stop {at}: no point nearby seems available in that window", stop=at)
        wanted.append(WantedStop(stop.start_ms, stop.end_ms, tuple(points)))
    return wanted


async def locate_stops(
    search: NetworkSearch, limit: int, plan: PlanTrip, nodes: frozenset[str] | None
) -> PlanTrip | Response:
    """Return a plan with the nearest points for the stops that name a place, if other nodes may hold such points.

    If no point is found while an area is missing from the search, returns a temporary problem, because that is no
    reason to refuse the trip for good.
    """

    async def locate(stop: StopWish) -> StopWish | Response:
        found = None if stop.points else await search.find(_filters(stop, nodes), "", limit)
        if found is None or isinstance(found, Response):
            return found or stop
        if not found.items and any(missing_node["area"] for missing_node in found.missing):
            return problem(AREA_MISSING, found.missing[0]["detail"], retry_after_s=5)
        point_ids = [point["id"] for point in found.items]
        # The company's nearest point is tried second at the latest, so that invented points can't use up the trip's time.
        own_id = next(filter(search.is_of_company, point_ids), None)
        if own_id is not None and own_id != point_ids[0]:
            point_ids.remove(own_id)
            point_ids.insert(1, own_id)
        return replace(stop, points=tuple(point_ids))

    if not search.is_needed:
        return plan
    stops = await asyncio.gather(*map(locate, plan.stops))
    located = replace(plan, stops=tuple(stop for stop in stops if isinstance(stop, StopWish)))
    return next((stop for stop in stops if isinstance(stop, Response)), located)


def _nearby(point_index: PointIndex, stop: StopWish, limit: int, nodes: frozenset[str] | None) -> Sequence[str]:
    found, _ = point_index.page(_filters(stop, nodes), "", limit)
    return [point["id"] for point in found]


def _filters(stop: StopWish, nodes: frozenset[str] | None) -> Filters:
    assert stop.near is not None, "a stop names points or coordinates"
    near = stop.near
    return Filters(
        min_power_w=near.min_power_w,
        near=Near(near.lat, near.lon, near.radius_m),
        free=Window(stop.start_ms, stop.end_ms),
        nodes=nodes,
    )


_PAUSE_S = 0.05
"""Base pause, about one network round trip, before a prepare is retried after a lost or busy response."""
_BUSY_S = 3.0
"""How long to retry at an overloaded owner if the stop has no other point. After that the driver may retry."""
_LOST_TRIES = 2
"""Maximum number of attempts at a point whose responses are lost, if the stop has another point."""
_RESPONSE_MS = 2_000
"""Time limit of one prepare request, which is retried under the same idempotency key."""


@dataclass(frozen=True, slots=True)
class Failure:
    """Why a trip was refused: the stop and its owner's response."""

    stop: int
    response: Response


class Preparation:
    """An attempt to prepare all stops at once. The first refusal ends the attempt."""

    def __init__(
        self, trip: Trip, ask: Ask, clock: Clock, deadline_s: float, timing: TripTiming, caller: Caller | None = None
    ) -> None:
        """``deadline_s`` is the monotonic time at which the preparation gives up.

        ``timing`` records which node is being waited for. At nodes that the ``caller``'s token isn't for, this node
        vouches for the driver.
        """
        self.may_hold: dict[tuple[int, str], None] = {}
        """Pairs of stop and point at which a window may be prepared.

        Windows that the trip doesn't use need a release.
        """
        self._trip = trip
        self._caller = caller
        self._ask = ask
        self._clock = clock
        self._deadline_s = deadline_s
        self._timing = timing

    async def run(self) -> tuple[HeldStop, ...] | Failure:
        """Return the prepared stops, or the first failure."""
        # unsupervised: this function awaits the result
        create = asyncio.get_running_loop().create_task
        tasks = [create(self._stop(at, wanted)) for at, wanted in enumerate(self._trip.wanted)]
        try:
            failure = await _first_failure(tasks)
        except asyncio.CancelledError:
            for task in tasks:
                task.cancel()
            raise
        if failure is None:
            return tuple(task.result() for task in tasks)  # type: ignore[misc] # none of them failed
        for task in tasks:
            await end(task)
        return failure

    async def _stop(self, at: int, wanted: WantedStop) -> HeldStop | Failure:
        """Try the points of a stop, best first, and retry overloaded points at the end.

        If all points refuse, the response is the refusal that names the earliest free window, or else the first
        refusal.
        """
        refusals: list[Response] = []
        left = list(enumerate(wanted.points))
        while left:
            busy = []
            for index, point_id in left:
                is_last = (index, point_id) == left[-1]
                with self._timing.asking(point_id):
                    response = await self._point(at, index, point_id, is_last=is_last)
                if response.status == 201:
                    return held_from(response)
                if is_busy(response) and not is_last:
                    busy.append((index, point_id))
                else:
                    refusals.append(response)
            left = busy
        return Failure(at, min(refusals, key=_next_free_ms))

    async def _point(self, at: int, index: int, point_id: str, *, is_last: bool) -> Response:
        """Send the prepare to one point until its result is known, or the deadline has passed."""
        request = self._request(at, index, point_id)
        assert isinstance(request.action, PrepareStop)
        self.may_hold[at, point_id] = None
        is_open = False  # whether an earlier attempt may have taken effect
        busy_until_s = self._clock.monotonic_s() + _BUSY_S
        for tried in range(1, 1_000):
            left_ms = round((self._deadline_s - self._clock.monotonic_s()) * 1000)
            if left_ms <= 0:
                break
            timeout_ms = min(left_ms, _RESPONSE_MS)
            response = await self._ask(replace(request, timeout_ms=timeout_ms))
            response = checked_preparation(response, point_id, request.action)
            if is_final(response):
                if response.status != 201:
                    del self.may_hold[at, point_id]
                return response
            is_open = is_open or is_unknown(response)
            if is_open and not is_last and tried >= _LOST_TRIES:
                return response  # a window that it may have prepared is released after the decision
            if not is_open and (self._clock.monotonic_s() >= busy_until_s or not is_last or not is_busy(response)):
                del self.may_hold[at, point_id]
                return response
            await self._clock.sleep_s(_PAUSE_S * min(tried, 10))
        return error_response(DeadlineExceeded(f"{point_id} did not answer in time", started=False))

    def _request(self, at: int, index: int, point_id: str) -> Request:
        trip = self._trip
        wanted = self._trip.wanted[at]
        others = tuple(stop.points[0] for number, stop in enumerate(trip.wanted) if number != at)
        if len(wanted.points) > 1:
            # Another stop's owner may know that the trip was confirmed, but not whether this point was chosen for this stop.
            others = ()
        action = PrepareStop(
            trip.id, at, trip.driver_id, wanted.start_ms, wanted.end_ms, others, bool(trip.by_operator)
        )
        is_partners = self._caller is not None and not self._caller.principal.is_for(owner_of(point_id))
        return Request(point_id, action, f"{trip.id}/{at}.{index}", caller=self._caller if is_partners else None)


async def _first_failure(tasks: Sequence[asyncio.Task[HeldStop | Failure]]) -> Failure | None:
    """Return the first failure; None if all tasks have ended without one."""
    waiting = list(tasks)
    while waiting:
        await asyncio.wait(waiting, return_when=asyncio.FIRST_COMPLETED)
        for task in waiting:
            if task.done() and isinstance(failure := task.result(), Failure):
                return failure
        waiting = [task for task in waiting if not task.done()]
    return None


def _next_free_ms(refusal: Response) -> tuple[bool, int]:
    """Sort key that puts refusals with a next free window first, the earliest window at the front."""
    free_ms = refusal.json().get("next_free_start_ms")
    return free_ms is None, free_ms or 0
