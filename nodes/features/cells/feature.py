"""How cells plug into a node and the node's gossip."""

from collections.abc import Iterable
from typing import TYPE_CHECKING

from nodes.cluster.gossip.view import NodeView
from nodes.core.core import Core
from nodes.domain.cells import WORLD
from nodes.domain.cluster import NodeState
from nodes.features.cells.feeds import Feeds
from nodes.features.cells.holding import Holding
from nodes.features.cells.search import NetworkSearch
from nodes.features.cells.summary import Summaries
from nodes.features.feature import Feature
from nodes.requests.actions import SearchHeld

if TYPE_CHECKING:
    from fastapi import APIRouter

    from nodes.api.request_handler import RequestHandler


class CellsFeature(Feature):
    """The cells feature of a node, which acts as a holder of cells, as an owner that feeds holders, and as a
    searcher.
    """

    def __init__(self, core: Core) -> None:
        self.holding = holding = Holding(core.actor, core.view, core.clock)
        self.feeds = feeds = Feeds(core.actor, core.publisher, core.clock)
        self.search = NetworkSearch(
            core.config, core.actor.journal, core.point_index, core.view, holding, core.clock, core.dispatcher.ask
        )
        self.summaries = Summaries(core.actor, core.fan_out, core.clock)
        self._core = core

        # As a holder, the node decides again when it learns more of the others.
        core.view.on_sample.add(holding.review)
        core.bus_listener.on_echo.add(holding.decide)
        core.events.durable.add(holding.on_durable)
        core.events.member_changed.add(self._on_member_changed)
        core.is_area_loaded.register(self._is_area_loaded)
        holding.on_decided.add(self._on_decided)
        if core.publisher is not None:
            holding.on_sample.add(core.publisher.repeat_birth)

        # As an owner, it sends each holder the points of that one's area.
        core.replication.subscribe.register(feeds.subscribe)
        core.replication.repeat_feed.register(feeds.repeat_hash)
        core.membership.hash_for.register(feeds.hash_for)
        core.events.durable.add(feeds.on_durable)
        core.events.time_passed.add(feeds.on_time)

        # As a searcher, it asks the holders.
        core.dispatcher.route_node_query(SearchHeld, lambda query, _sender: self.search.held(query))
        core.network_search.register(lambda: self.search if self.search.is_needed else None)
        core.events.durable.add(self.summaries.on_durable)

    def routers(self, handler: RequestHandler) -> Iterable[APIRouter]:
        """Return the routes for forwarded searches and for the summaries of map cells."""
        from nodes.features.cells.routes import cells_router

        return [cells_router(handler, self.summaries)]

    async def on_start(self) -> None:
        """Take the first sample for deciding which cells this node holds."""
        self.holding.start()

    async def on_drained(self) -> None:
        """Stop deciding placements and sending feeds."""
        self.holding.stop()
        await self.feeds.stop()

    def _is_area_loaded(self) -> bool | None:
        return None if self.holding.placement is None else not self.holding.is_deciding

    def _on_member_changed(self, node: NodeView) -> None:
        """Review the placement, and end the feed of a removed node.

        A dead node keeps its feed: the node may only be cut off, and wouldn't notice the feed's end.
        """
        self.holding.review()
        if node.state is NodeState.REMOVED:
            self.feeds.subscribe(node.node_id, WORLD)

    def _on_decided(self) -> None:
        if self._core.publisher is not None:
            self._core.publisher.sends_busy_points = self.holding.placement is None
        self._core.watchers.on_view()
