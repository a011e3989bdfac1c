"""How billing plugs into a node."""

from collections.abc import Iterable
from typing import TYPE_CHECKING

from nodes.core.core import Core
from nodes.features.billing import queries
from nodes.features.billing.service import Billing
from nodes.features.feature import Feature
from nodes.features.site_power.registry import SiteRegistry
from nodes.features.stations.gateway import StationGateway
from nodes.features.tariffs.catalog import TariffCatalog

if TYPE_CHECKING:
    from fastapi import APIRouter
    from prometheus_client import Metric

    from nodes.api.request_handler import RequestHandler


class BillingFeature(Billing, Feature):
    """The billing feature of a node. The node's actor notifies the issuer of each ended booking."""

    loaders = (queries.load,)

    def __init__(self, core: Core, sites: SiteRegistry, tariffs: TariffCatalog, stations: StationGateway) -> None:
        ask = core.dispatcher.ask
        super().__init__(core.actor, core.store, core.clock, sites, stations, tariffs.find, core.fan_out, ask)

    def routers(self, handler: RequestHandler) -> Iterable[APIRouter]:
        """Return the routes for bills, charges, totals and figures."""
        from nodes.features.billing.routes import bills_router

        return [bills_router(handler, self)]

    def metrics(self) -> Iterable[Metric]:
        """Return the metrics of bills."""
        from nodes.features.billing.metrics import bill_metrics

        return bill_metrics(self.issuer)

    async def on_start(self) -> None:
        """Begin to issue due bills."""
        self.issuer.start()

    def on_halt(self) -> None:
        """Stop issuing due bills. The remaining bills stay due for the next start."""
        self.issuer.halt()

    async def on_stop(self) -> None:
        """Stop issuing due bills, and wait until the issuer's task has ended."""
        await self.issuer.stop()
