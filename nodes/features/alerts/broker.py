"""The alert about a node's MQTT broker."""

from collections.abc import Iterator

from nodes.cluster.gossip.broker_refusals import explain
from nodes.cluster.gossip.stale_peers import StalePeers
from nodes.cluster.gossip.view import View
from nodes.config import NodeConfig
from nodes.domain.alerts import AlertDetails, AlertKind, Condition


class BrokerConditions:
    """A ``ConditionSource`` that reports a broker's refusal at once, and a lost broker after ``alert_offline_s``."""

    def __init__(self, config: NodeConfig, view: View, stale_peers: StalePeers) -> None:
        self._config = config
        self._view = view
        self._stale_peers = stale_peers
        self._since_ms: int | None = None
        """Since when the broker has had a problem."""

    def __call__(self, now_ms: int) -> Iterator[Condition]:
        """Yield the broker's problem, if any."""
        refusal = self._stale_peers.refusal
        if refusal is None and self._view.is_connected:
            self._since_ms = None
            return
        self._since_ms = self._since_ms or now_ms
        if refusal is not None:
            fault = f"the broker {explain(refusal)}"
        elif now_ms - self._since_ms >= self._config.limits.alert_offline_s * 1000:
            fault = "the broker can't be reached: run 'recarga broker check' on the node's machine"
        else:
            return
        yield Condition(AlertKind.BROKER_FAILING, self._config.node_id, self._since_ms, AlertDetails(fault=fault))
