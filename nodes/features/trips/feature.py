"""How trips plug into a node."""

import asyncio
from collections.abc import Iterable
from functools import partial
from typing import TYPE_CHECKING, get_args

from nodes.actors.node_actor import NodeActor
from nodes.cluster.membership.membership import Membership
from nodes.core.core import Core
from nodes.core.dispatcher import Dispatcher
from nodes.domain.commands import PrepareStop
from nodes.domain.ids import owner_of
from nodes.features.cells.feature import CellsFeature
from nodes.features.feature import Feature
from nodes.features.trips import queries
from nodes.features.trips.preparation import locate_stops
from nodes.features.trips.service import Trips
from nodes.requests.actions import TripAction
from nodes.requests.request import Request
from nodes.responses.response import Response

if TYPE_CHECKING:
    from fastapi import APIRouter
    from prometheus_client import Metric

    from nodes.api.request_handler import RequestHandler


class TripsFeature(Trips, Feature):
    """A node as the coordinator of trips, and as the owner of their stops."""

    loaders = (queries.load,)

    _stopping: asyncio.Task[None] | None = None

    def __init__(self, core: Core, cells: CellsFeature) -> None:
        locate = partial(locate_stops, cells.search, core.config.limits.trip_candidates_max)
        self._supervisor = core.supervisor
        ask = core.dispatcher.ask
        membership = core.membership
        super().__init__(
            core.actor,
            core.store,
            core.clock,
            core.point_index,
            ask,
            membership.is_foreign,
            membership.is_removed,
            locate,
            core.roaming,
        )
        route_trips(core.dispatcher, self, core.actor, membership)
        core.events.durable.add(self.in_doubt.on_durable)

    def routers(self, handler: RequestHandler) -> Iterable[APIRouter]:
        """Return the routes for trips, and for the two-phase commit of their stops."""
        from nodes.features.trips.routes import stops_router, trips_router

        return [stops_router(handler), trips_router(handler)]

    def metrics(self) -> Iterable[Metric]:
        """Return the metrics of trips."""
        from nodes.features.trips.metrics import trip_metrics

        return trip_metrics(self)

    async def on_start(self) -> None:
        """Resume the trips and stops that the previous process left unfinished."""
        self.start()

    def on_halt(self) -> None:
        """Start the task that stops accepting trips and waits for the trips in flight."""
        if self._stopping is None:
            self._stopping = self._supervisor.vital("trip", self.stop)

    async def on_stop(self) -> None:
        """Wait for the task of ``on_halt``, and so for the trips in flight."""
        assert self._stopping is not None, "the node halts first"
        await self._stopping


def route_trips(dispatcher: Dispatcher, trips: Trips, node_actor: NodeActor, membership: Membership) -> None:
    """Register the handlers of trips and of their stops."""

    async def prepare(request: Request) -> Response:
        # A prepared stop is only released by its coordinator's decision, for which this node must be able to ask.
        assert isinstance(request.action, PrepareStop)
        coordinator = owner_of(request.action.trip_id)
        if membership.can_ask(coordinator):
            return await node_actor.handle(request)
        owner = node_actor.config.node_id
        detail = f"{owner} cannot prepare a stop for {coordinator}, because it could not ask it for the decision"
        return membership.unknown_node(coordinator, detail)

    dispatcher.route(get_args(TripAction), trips.handle)
    dispatcher.route([PrepareStop], prepare)
