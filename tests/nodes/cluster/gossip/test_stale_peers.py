"""The observers of stale peers, and the time since which a peer is stale, follow what lists show."""

from nodes.cluster.gossip.broker_refusals import RefusalTracker
from nodes.cluster.gossip.stale_peers import StalePeers
from nodes.cluster.gossip.view import View
from nodes.config import Limits
from nodes.domain.cluster import NodeState
from tests.nodes.running import running_node


class Stopwatch:
    now_s = 0.0

    def monotonic_s(self):
        return self.now_s


class TrackedBus(RefusalTracker):
    def watch_refusals(self, callback):
        self.on_change.add(callback)


def test_a_peer_is_stale_from_a_refusal_of_the_broker_or_a_doubt_until_both_have_ended():
    view = View("server1", "recarga", Limits())
    clock = Stopwatch()
    bus = TrackedBus("broker")
    peers = StalePeers(view, clock, bus)
    told = []
    peers.on_change.add(lambda peer_id, is_stale: told.append((clock.now_s, is_stale, peers.is_stale(peer_id))))
    view.know("server2").state = NodeState.ALIVE
    view.is_connected = True
    clock.now_s = 1
    peers.review_all()
    assert peers.stale_for_s("server2") == 0
    clock.now_s = 2
    bus.on_subscribed(["recarga/#"])
    clock.now_s = 3
    bus.on_subscribed([])
    clock.now_s = 4
    view.doubt_points("server2")
    clock.now_s = 5
    bus.on_login_refused("wrong password")
    clock.now_s = 9
    assert peers.stale_for_s("server2") == 5
    assert told == [(at_s, at_s % 2 == 0, at_s % 2 == 0) for at_s in range(5)]


async def test_the_gauge_names_each_peer_but_a_removed_one(tmp_path):
    async with running_node(tmp_path) as client:
        client.node.view.know("server2")
        client.node.view.know("server3").state = NodeState.REMOVED
        lines = client.node.metrics.text().decode().splitlines()
        (name, seconds), *others = (line.split() for line in lines if line.startswith("recarga_peer_stale_seconds"))
        assert (name, others) == ('recarga_peer_stale_seconds{peer="server2"}', [])
        assert 0 <= float(seconds) < 60
