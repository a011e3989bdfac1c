"""How alerts plug into a node."""

from collections.abc import Callable, Iterable, Mapping, Sequence
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING

from nodes.core.core import Core
from nodes.features.alerts import queries
from nodes.features.alerts.bill_doubts import BillDoubts
from nodes.features.alerts.broker import BrokerConditions
from nodes.features.alerts.conditions import Conditions
from nodes.features.alerts.cut_off import cut_off_conditions
from nodes.features.alerts.monitor import AlertMonitor
from nodes.features.billing.service import Billing
from nodes.features.feature import Feature
from nodes.features.history.feature import HistoryFeature
from nodes.features.site_power.service import PowerControl
from nodes.features.stations.feature import StationsFeature
from nodes.ports import Receiver

if TYPE_CHECKING:
    from fastapi import APIRouter
    from prometheus_client import Metric

    from nodes.api.request_handler import RequestHandler


class AlertsFeature(AlertMonitor, Feature):
    """A node's alerts and webhooks. Periodic checks run only in a live process, and start when the process serves."""

    loaders = (queries.load,)

    def __init__(
        self, core: Core, stations: StationsFeature, power: PowerControl, billing: Billing, history: HistoryFeature
    ) -> None:
        core.condition_sources.append(partial(cut_off_conditions, core.membership))
        if core.bus is not None:
            core.condition_sources.append(BrokerConditions(core.config, core.view, core.stale_peers))
        conditions = Conditions(
            core.actor,
            stations,
            power,
            core.started_ms,
            history.archiver,
            billing.issuer,
            core.count_standbys,
            core.condition_sources,
        )
        super().__init__(core.actor, conditions, core.clock)
        self._store = core.store
        core.events.serving.add(self._on_serving)
        billing.issuer.misdated.on_found.add(self.name_misdated)
        stations.on_doubt.add(self.add_doubt)
        history.eraser.text_rewriters.append(self._rewrite_texts)
        self._bill_doubts = BillDoubts(core, self, stations.registry, billing.issuer)

    def routers(self, handler: RequestHandler) -> Iterable[APIRouter]:
        """Return the routes for alerts and for testing webhooks."""
        from nodes.features.alerts.routes import alerts_router

        return [alerts_router(handler, self)]

    def metrics(self) -> Iterable[Metric]:
        """Return the metrics of alerts, webhooks and disks."""
        from nodes.features.alerts.metrics import alert_metrics

        return alert_metrics(self)

    def on_halt(self) -> None:
        """Stop changing alerts and sending webhooks."""
        self._bill_doubts.halt()
        self.stop()

    def _on_serving(self, receivers: Sequence[Receiver], folders: Mapping[str, Path]) -> None:
        self.start(receivers, partial(self.space.measure, self._store, folders))

    async def _rewrite_texts(self, change: Callable[[str], str]) -> None:
        self.rewrite_faults(change)
