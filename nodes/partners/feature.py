"""Plugs partners into a node, with hooks in requests, trips, cards, bills and erasures."""

from collections.abc import Awaitable, Iterable
from functools import partial
from typing import TYPE_CHECKING

from nodes.billing.service import Billing
from nodes.core import Core
from nodes.drivers.blocks import Blocks
from nodes.drivers.directory.service import BookingDirectory
from nodes.feature import Feature
from nodes.history.feature import HistoryFeature
from nodes.partners import queries
from nodes.partners.conditions import partner_conditions
from nodes.partners.contracts import guest_of
from nodes.partners.driver_items import PartnerItems
from nodes.partners.service import Partners
from nodes.requests.principal import Caller
from nodes.requests.request import AskPartner, PlanTrip, Request
from nodes.responses.answer import Answer
from nodes.stations.gateway import StationGateway
from nodes.tariffs.catalog import TariffCatalog
from nodes.trips.service import Trips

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
        directory: BookingDirectory,
        trips: Trips,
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
        )
        self._core = core
        self._tariffs = tariffs
        self._billing = billing

        # The agreements
        dispatcher.route_node_query(AskPartner, self.answer)
        core.roaming.has_terms.register(self.agreements.has_terms)
        core.events.member_changed.add(self.exchange.on_member_changed)
        core.condition_sources.append(partial(partner_conditions, self, core.rivals))
        directory.registrar.has_partners.register(self._has_any_terms)

        # This company's drivers at partners
        dispatcher.redirect(PlanTrip, self._with_coordinator)
        dispatcher.relay.register(self._relay)
        dispatcher.after_forwarding.append(self.vouching.on_answer)
        core.roaming.usable_nodes.register(self.vouching.usable_nodes)
        core.roaming.vouches_for.register(self._vouches_for)
        core.driver_bookings.partners_of.register(self.vouching.nodes_with_bookings)
        trips.coordinator.nodes_of_trip.register(self.vouching.nodes_of_trip)
        trips.coordinator.partners_of.register(self.contracts.of)
        stations.registry.on_changed.add(self.home_cards.on_changed)
        billing.at_partners.sources.append(PartnerItems(core.id, self, core.fan_out, core.config.limits.list_ms // 2))
        history.eraser.on_erasing.add(self.erase)
        history.eraser.text_rewriters.append(self.books.rewrite_disputes)

        # Partners' drivers here
        core.roaming.check_agreement.register(self.check_agreement)
        core.roaming.guest_of.register(self._guest_of)
        stations.registry.other_cards.append(self.guest_cards)
        billing.issuer.on_numbered.add(self.books.enter)

    def routers(self, handler: "RequestHandler") -> "Iterable[APIRouter]":
        """See ``Feature.routers``."""
        from nodes.partners.routes.partners import partners_router
        from nodes.partners.routes.statements import statements_router

        return [partners_router(handler, self, self._tariffs), statements_router(handler, self, self._billing.lists)]

    async def on_start(self) -> None:
        """See ``Feature.on_start``."""
        self.exchange.start()

    def on_halt(self) -> None:
        """See ``Feature.on_halt``."""
        self.exchange.halt()

    async def on_stop(self) -> None:
        """See ``Feature.on_stop``."""
        await self.exchange.stop()

    def _has_any_terms(self) -> bool:
        return any(map(self.agreements.has_terms, self.agreements.partners))

    def _guest_of(self, credential: str, sender: str) -> Caller | None:
        guest = guest_of(self._core.id, credential, sender)
        if guest is not None:
            self.agreements.check_is_node(sender)
        return guest

    def _with_coordinator(self, request: Request) -> Request:
        assert isinstance(request.action, PlanTrip)
        return self.vouching.with_coordinator(request, request.action)

    def _relay(self, request: Request, owner: str, sender: str | None) -> Awaitable[Answer] | None:
        """Send a driver's request to a partner under a contract, if this node vouches for them."""
        driver_id = self.vouching.driver_of(request, owner, sender)
        if driver_id is None:
            return None
        self._core.check_history()
        return self.vouching.forward(request, owner, driver_id, is_relayed=sender is not None)

    def _vouches_for(self, request: Request, sender: str | None) -> bool:
        partner = request.point_id
        return self.agreements.get(partner).sends_drivers and bool(self.vouching.driver_of(request, partner, sender))
