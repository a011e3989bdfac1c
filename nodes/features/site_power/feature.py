"""The two features that add sites to a node: the sites' records, and the control of their power.

They are separate because tariffs need the records, while the control needs stations.
"""

from collections.abc import Iterable
from typing import TYPE_CHECKING, Protocol

from nodes.core.core import Core
from nodes.domain.commands import Meter
from nodes.features.feature import Feature
from nodes.features.site_power import queries
from nodes.features.site_power.registry import SiteRegistry
from nodes.features.site_power.service import PowerControl
from nodes.features.site_power.slot import Stations
from nodes.requests.actions import FollowPower, ReadSession

if TYPE_CHECKING:
    from fastapi import APIRouter
    from prometheus_client import Metric

    from nodes.api.request_handler import RequestHandler


class SitesFeature(SiteRegistry, Feature):
    """The records of a node's sites."""

    loaders = (queries.load,)

    def __init__(self, core: Core) -> None:
        super().__init__(core.actor)
        core.actor.site_of.register(self.site_of)


class ControlledStations(Protocol):
    """The interface that power control needs from the stations feature."""

    @property
    def profiles(self) -> Stations:
        """Sends limits to stations."""

    def share_power(self, power: PowerControl) -> None:
        """Connect the sites' power control, which from now on is told about the stations' events."""


class PowerFeature(PowerControl, Feature):
    """The control of the sites' power, and their routes."""

    def __init__(self, core: Core, sites: SiteRegistry, stations: ControlledStations, *, has_threads: bool) -> None:
        super().__init__(sites, core.actor, core.clock, stations.profiles, has_threads=has_threads)
        stations.share_power(self)
        core.dispatcher.take_over([Meter], self.respond)
        core.dispatcher.take_over([ReadSession, FollowPower], core.dispatcher.with_deadline(self.respond))
        core.events.durable.add(self.on_durable)

    def routers(self, handler: RequestHandler) -> Iterable[APIRouter]:
        """Return the routes for sites, grid limits and meter values."""
        from nodes.features.site_power.routes import sites_router

        return [sites_router(handler, self._sites, self)]

    def metrics(self) -> Iterable[Metric]:
        """Return the metrics of the sites' power."""
        from nodes.features.site_power.metrics import site_metrics

        return site_metrics(self)

    async def on_start(self) -> None:
        """Start the sites' controllers, continuing with what the previous process has granted."""
        self.start()

    def on_halt(self) -> None:
        """Stop the sites' controllers. Stations keep their limits."""
        self.stop()
