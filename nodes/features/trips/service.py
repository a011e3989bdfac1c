"""The trips component of a node: coordinator and participant."""

from collections.abc import Callable
from dataclasses import replace
from functools import partial

import orjson

from nodes.actors.node_actor import NodeActor
from nodes.cluster.roaming import Roaming
from nodes.core.point_search.index import PointIndex
from nodes.features.trips import queries
from nodes.features.trips.coordinator import Coordinator
from nodes.features.trips.participant import InDoubtStops
from nodes.features.trips.preparation import Locate, candidates
from nodes.features.trips.timing import TripTiming
from nodes.ports import Store
from nodes.requests.actions import CancelTrip, PlanTrip, ReadDecision, ReadTrip, TripAction
from nodes.requests.request import Ask, Request
from nodes.responses.problems import TRIP_OVER, is_problem
from nodes.responses.response import Response
from nodes.util.hooks import ExtensionPoint
from nodes.util.trusted_clock import TrustedClock


class Trips:
    """Executes requests about trips, as their coordinator or as the owner of a stop."""

    def __init__(
        self,
        node_actor: NodeActor,
        store: Store,
        clock: TrustedClock,
        point_index: PointIndex,
        ask: Ask,
        is_foreign: Callable[[str], bool],
        is_removed: Callable[[str], bool],
        locate: Locate | None = None,
        roaming: ExtensionPoint[Roaming] | None = None,
    ) -> None:
        """``ask`` sends a request to its target node, which may be this node.

        ``is_foreign`` and ``is_removed``: see ``InDoubtStops``. ``locate`` and ``roaming``: see ``Coordinator``.
        """
        limit = node_actor.config.limits.trip_candidates_max
        self.coordinator = Coordinator(
            node_actor, store, clock, ask, partial(candidates, point_index, limit=limit), locate, roaming
        )
        self.in_doubt = InDoubtStops(node_actor, store, clock, ask, is_foreign, is_removed)
        self._node_actor = node_actor
        self._clock = clock

    def start(self) -> None:
        """Resume what the previous process left unfinished."""
        self.coordinator.start(self._node_actor.recovered(queries.load))
        self.in_doubt.start()

    async def handle(self, request: Request) -> Response:
        """Execute a request. Raises ``RequestError`` or ``StoreError``."""
        action = request.action
        assert isinstance(action, TripAction)
        with self._node_actor.count_request():
            match action:
                case PlanTrip() | CancelTrip() | ReadTrip():
                    return await self._handle(request, action)
                case ReadDecision():
                    status, belongs = await self.coordinator.decide(action)
                    return Response(200, orjson.dumps({"status": status, "belongs": belongs}))
                case _:
                    return Response(200, orjson.dumps({"known": await self.in_doubt.known(action)}))

    async def _handle(self, request: Request, action: PlanTrip | CancelTrip | ReadTrip) -> Response:
        """Execute a driver's request, and add ``Server-Timing`` if the request asks for it."""
        timing = TripTiming(self._clock, self._node_actor.config.node_id)
        if isinstance(action, ReadTrip):
            response = await self.coordinator.read(action, timing)
        elif isinstance(action, PlanTrip):
            response = await self.coordinator.plan(request, timing)
        else:
            response = await self._cancel(request, timing)
        return replace(response, timing=timing.timing()) if request.is_timed else response

    async def _cancel(self, request: Request, timing: TripTiming) -> Response:
        """Cancel a trip. If no stop can be cancelled, that refusal is kept under the key."""
        response = await self.coordinator.cancel(request, timing)
        if is_problem(response, TRIP_OVER) and await self._node_actor.stored_response(request) is None:
            return await self._node_actor.store_response(request, response)
        return response

    async def stop(self) -> None:
        """Accept no more trips and wait for those in flight."""
        await self.coordinator.stop()
        await self.in_doubt.stop()
