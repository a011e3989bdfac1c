"""Real nodes on a real RabbitMQ cluster."""

import pytest

from bench.networks.compare_cluster import FAULTS, outage_after, seconds_until_gossip_flows
from bench.release import ROOT
from sim.fleet.fleet import Fleet
from sim.scenario.load import load_scenario
from sim.worlds.local import LocalWorld
from sim.worlds.process import BrokerKind
from sim.worlds.rabbitmq import find_rabbitmq

pytestmark = [
    pytest.mark.system,
    pytest.mark.long,
    pytest.mark.timeout(1200),
    pytest.mark.skipif(find_rabbitmq() is None, reason="rabbitmq-server is not installed"),
]


async def test_nodes_gossip_through_the_cluster_also_while_a_member_is_down(tmp_path):
    """Each node has a member of its own. The benchmark's measure raises ``TimeoutError`` if changes don't arrive."""
    loaded = load_scenario(ROOT / "scenarios" / "fifty_nodes.yaml", ["network.nodes=3", "faults=[]"])
    city = Fleet(loaded.scenario, loaded.problem).city
    world = LocalWorld(city, tmp_path, broker=BrokerKind.RABBITMQ)
    started = []
    await world.start(on_started=started.append)
    try:
        await world.wait_until_ready(180)
        await seconds_until_gossip_flows(world, city)
        before = world.pids()
        await outage_after(FAULTS["killed"], world, city)
        restarted = [name for name, pid in world.pids().items() if pid != before[name]]
    finally:
        codes = await world.stop()
    assert (started[-1], restarted, set(codes.values())) == (3, ["broker1"], {0})
