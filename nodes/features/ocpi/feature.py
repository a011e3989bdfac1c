"""Plugs OCPI into a node."""

from collections.abc import Callable, Iterable, Mapping
from typing import TYPE_CHECKING

from nodes.core.core import Core
from nodes.features.feature import Feature
from nodes.features.ocpi import queries
from nodes.features.ocpi.cards import AskedCards
from nodes.features.ocpi.service import Ocpi
from nodes.features.partners.service import Partners
from nodes.features.stations.gateway import StationGateway
from nodes.features.tariffs.catalog import TariffCatalog
from nodes.ports import Web

if TYPE_CHECKING:
    from fastapi import APIRouter
    from starlette.types import ASGIApp

    from nodes.api.request_handler import RequestHandler


class OcpiFeature(Ocpi, Feature):
    """A node's outside parties and published locations."""

    loaders = (queries.load,)

    def __init__(
        self,
        core: Core,
        tariffs: TariffCatalog,
        stations: StationGateway,
        partners: Partners,
        web: Web | None,
        public_url: str,
    ) -> None:
        super().__init__(
            core.actor,
            core.clock,
            core.events,
            core.dispatcher.ask,
            core.random_bytes,
            core.lease,
            tariffs,
            stations,
            partners,
            web,
            public_url,
        )
        self._core = core
        core.condition_sources.append(self.conditions)
        core.outside_parties.register(self)
        tariffs.on_group.add(self.on_group)
        stations.registry.other_cards.insert(0, self.cards)
        stations.registry.other_cards.append(AskedCards(self.cards))
        stations.registry.late_payers.append(self.late_consent)
        partners.agreements.on_ended.add(self.parties.on_ended)
        partners.books.on_change.add(self.on_bill)

    def routers(self, handler: RequestHandler) -> Iterable[APIRouter]:
        """Return the routes with which an operator connects outside parties and publishes locations."""
        from nodes.features.ocpi.routes.connections import connections_router
        from nodes.features.ocpi.routes.locations import locations_router

        return [connections_router(handler, self), locations_router(handler, self.publication)]

    def applications(self) -> Mapping[str, Callable[[], ASGIApp]]:
        """Return the factory of the application that serves the OCPI modules under ``/ocpi/``."""

        def create() -> ASGIApp:
            from nodes.features.ocpi.routes.modules import ocpi_application

            return ocpi_application(self._core, self)

        return {"/ocpi/": create}

    async def on_start(self) -> None:
        """Start the tasks, and send each party all possibly missing data."""
        self.start()

    def on_halt(self) -> None:
        """Cancel all tasks, so that no party is called any more."""
        self.halt()

    async def on_stop(self) -> None:
        """End all tasks, and wait until they have ended."""
        await self._supervisor.stop()

    async def on_drained(self) -> None:
        """Close the client's connections to the parties."""
        await self.client.close()
