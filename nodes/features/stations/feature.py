"""The feature that adds charging stations to a node."""

from collections.abc import Iterable
from typing import TYPE_CHECKING

from nodes.core.core import Core
from nodes.domain.alerts import AlertDetails, AlertKind
from nodes.features.drivers.blocks import Blocks
from nodes.features.feature import Feature
from nodes.features.stations import queries
from nodes.features.stations.cards.card_notices import CardNotices
from nodes.features.stations.gateway import StationGateway
from nodes.util.hooks import Observers

if TYPE_CHECKING:
    from fastapi import APIRouter
    from prometheus_client import Metric

    from nodes.api.request_handler import RequestHandler


class StationsFeature(StationGateway, Feature):
    """A node's stations and cards."""

    loaders = (queries.load,)

    def __init__(self, core: Core, blocks: Blocks) -> None:
        self.on_doubt: Observers[[AlertKind, str, AlertDetails]] = Observers()
        """Called with the kind, subject and details of a doubt about a bill."""
        super().__init__(
            core.actor,
            core.store,
            core.clock,
            core.dispatcher.ask,
            core.dispatcher.check_history,
            core.random_bytes,
            core.lease,
            self.on_doubt,
            is_blocked=blocks.is_blocked,
        )
        core.actor.is_station_offline.register(self.is_offline)
        core.events.durable.add(self.on_durable)
        core.clock.on_changed.add(self.registry.follow_leap)
        self.registry.follow_leap(core.clock.leapt_ms)
        blocks.on_drivers.add(self.withdrawals.review)
        blocks.cards.register(self.registry.cards.values)
        self._blocks = blocks
        self._card_notices = CardNotices(self, blocks)

    def routers(self, handler: RequestHandler) -> Iterable[APIRouter]:
        """Return the routes for stations, cards, and sessions' readings and signed values."""
        from nodes.features.stations.routes.cards import cards_router
        from nodes.features.stations.routes.readings import readings_router
        from nodes.features.stations.routes.stations import stations_router

        return [
            stations_router(handler, self),
            cards_router(handler, self, self._blocks, self._card_notices),
            readings_router(handler, self),
        ]

    def metrics(self) -> Iterable[Metric]:
        """Return the metrics of stations."""
        from nodes.features.stations.metrics import station_metrics

        return station_metrics(self.registry)

    async def on_start(self) -> None:
        """Start the gateway. Stations get time to connect, and drivers who had started by app get time to plug in."""
        self.start()

    def on_halt(self) -> None:
        """Record that the node has run until now, for computing the stations' uptime, and each station's last contact."""
        self.history.save()
        for station_id in self.connected():
            self.actor(station_id).save_contact()

    def on_hang_up(self) -> None:
        """Close the connections of all stations, and cancel the background calls."""
        self.close()
