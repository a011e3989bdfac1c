"""How archiving and erasures plug into a node."""

from collections.abc import Iterable
from typing import TYPE_CHECKING

from nodes.core.core import Core
from nodes.features.billing.service import Billing
from nodes.features.drivers.blocks import Blocks
from nodes.features.drivers.directory.service import BookingDirectory
from nodes.features.feature import Feature
from nodes.features.history import queries
from nodes.features.history.archiver import Archiver
from nodes.features.history.eraser import Eraser
from nodes.features.stations.gateway import StationGateway
from nodes.features.tariffs.catalog import TariffCatalog
from nodes.features.trips.service import Trips

if TYPE_CHECKING:
    from fastapi import APIRouter
    from prometheus_client import Metric

    from nodes.api.request_handler import RequestHandler


class HistoryFeature(Feature):
    """Archives old history (``archiver``), and erases drivers (``eraser``)."""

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
    ) -> None:
        self.archiver = Archiver(core.config, core.actor.journal, core.store, core.clock)
        self.eraser = Eraser(
            core.actor,
            core.store,
            core.clock,
            core.dispatcher.ask,
            core.random_bytes,
            blocks=blocks,
            stations=stations,
            tariffs=tariffs,
            issuer=billing.issuer,
            trips=trips,
            pause_archiving=self.archiver.paused,
            on_erased=directory.on_erased,
        )
        self._blocks = blocks
        self._stations = stations
        blocks.on_change.add(self.eraser.on_notices)
        core.replication.removed_ver.register(lambda: self.archiver.state.removed_ver)

    def routers(self, handler: RequestHandler) -> Iterable[APIRouter]:
        """Return the routes that export and erase a driver's data."""
        from nodes.features.history.routes import privacy_router

        return [privacy_router(handler, self.eraser, self._blocks, self._stations.registry)]

    def metrics(self) -> Iterable[Metric]:
        """Return the metrics of the archive."""
        from nodes.features.history.metrics import archive_metrics

        return archive_metrics(self.archiver)

    async def on_start(self) -> None:
        """Resume the unfinished erasures, and start the archiver."""
        self.eraser.start()
        self.archiver.start()

    def on_halt(self) -> None:
        """Cancel the background tasks of the eraser and the archiver."""
        self.eraser.halt()
        self.archiver.halt()

    async def on_stop(self) -> None:
        """Stop the archiver and the eraser, and wait until their tasks have ended."""
        await self.archiver.stop()
        await self.eraser.stop()
