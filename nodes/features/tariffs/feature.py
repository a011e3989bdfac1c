"""The feature that adds tariffs to a node."""

from collections.abc import Iterable
from typing import TYPE_CHECKING

from nodes.core.core import Core
from nodes.features.feature import Feature
from nodes.features.site_power.registry import SiteRegistry
from nodes.features.tariffs import queries
from nodes.features.tariffs.catalog import TariffCatalog

if TYPE_CHECKING:
    from fastapi import APIRouter

    from nodes.api.request_handler import RequestHandler


class TariffsFeature(TariffCatalog, Feature):
    """A node's tariffs, groups and quotes."""

    loaders = (queries.load,)

    def __init__(self, core: Core, sites: SiteRegistry) -> None:
        super().__init__(core.actor, core.store, core.clock, sites)
        sites.settled.register(self.settled)  # a site may bring a tariff for its points

    def routers(self, handler: RequestHandler) -> Iterable[APIRouter]:
        """Return the routes for quotes, tariffs, groups of drivers and the company."""
        from nodes.features.tariffs.routes.groups import groups_router
        from nodes.features.tariffs.routes.quotes import quotes_router
        from nodes.features.tariffs.routes.tariffs import company_router, tariffs_router

        return [
            quotes_router(handler),
            tariffs_router(handler, self),
            groups_router(handler, self),
            company_router(handler, self),
        ]

    async def on_start(self) -> None:
        """Give the points the current tariff versions and prices."""
        await self.start()
