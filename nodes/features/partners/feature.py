"""Connects agreements with partners to a node's requests, cards, bills and erasures."""

from collections.abc import Iterable
from functools import partial
from typing import TYPE_CHECKING

from nodes.core.core import Core
from nodes.features.billing.service import Billing
from nodes.features.drivers.blocks import Blocks
from nodes.features.feature import Feature
from nodes.features.history.feature import HistoryFeature
from nodes.features.partners import queries
from nodes.features.partners.conditions import partner_conditions
from nodes.features.partners.driver_items import PartnerItems
from nodes.features.partners.roaming import PartnerRoaming
from nodes.features.partners.service import Partners
from nodes.features.stations.gateway import StationGateway
from nodes.features.tariffs.catalog import TariffCatalog
from nodes.requests.actions import AskPartner, PlanTrip
from nodes.requests.request import Request

if TYPE_CHECKING:
    from fastapi import APIRouter

    from nodes.api.request_handler import RequestHandler


class PartnersFeature(Partners, Feature):
    """A node's agreements with other companies."""

    loaders = (queries.load,)

    def __init__(
        self,
        core: Core,
        tariffs: TariffCatalog,
        blocks: Blocks,
        stations: StationGateway,
        billing: Billing,
        history: HistoryFeature,
    ) -> None:
        dispatcher = core.dispatcher
        super().__init__(
            core.actor,
            core.store,
            core.view,
            core.clock,
            dispatcher.ask,
            dispatcher.send,
            core.random_bytes,
            tariffs.find,
            blocks,
            stations.registry.cards,
            core.outside_parties,
        )
        self._tariffs = tariffs
        self._billing = billing

        # The agreements
        dispatcher.route_node_query(AskPartner, self.respond)
        core.roaming.register(PartnerRoaming(core.id, self, core.check_history))
        core.events.member_changed.add(self.exchange.on_member_changed)
        core.condition_sources.append(partial(partner_conditions, self, core.foreign_nodes))

        # This company's drivers at partners
        dispatcher.redirect(PlanTrip, self._with_coordinator)
        dispatcher.after_forwarding.append(self.vouching.on_response)
        stations.registry.on_changed.add(self.home_cards.on_changed)
        billing.at_partners.sources.append(PartnerItems(core.id, self, core.fan_out, core.config.limits.list_ms // 2))
        history.eraser.on_erasing.add(self.erase)
        history.eraser.text_rewriters.append(self.books.rewrite_disputes)

        # Partners' drivers here
        stations.registry.other_cards.append(self.partner_cards)
        billing.issuer.on_numbered.add(self.books.enter)

    def routers(self, handler: RequestHandler) -> Iterable[APIRouter]:
        """Return the routes for agreements with partners, roaming and monthly statements."""
        from nodes.features.partners.routes.partners import partners_router
        from nodes.features.partners.routes.statements import statements_router

        return [partners_router(handler, self, self._tariffs), statements_router(handler, self, self._billing.lists)]

    async def on_start(self) -> None:
        """Start the exchanges that catch up with all partners."""
        self.exchange.start()

    def on_halt(self) -> None:
        """Cancel all exchanges with partners, and start no new ones."""
        self.exchange.halt()

    async def on_stop(self) -> None:
        """Cancel all exchanges with partners, and wait until their tasks have ended."""
        await self.exchange.stop()

    def _with_coordinator(self, request: Request) -> Request:
        assert isinstance(request.action, PlanTrip)
        return self.vouching.with_coordinator(request, request.action)
