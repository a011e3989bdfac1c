"""Which responses close a peer's circuit breaker, on whole nodes in virtual time."""

import asyncio

from nodes.cluster.peers.circuit_breaker import BreakerState
from nodes.requests.actions import ReadPoint
from nodes.requests.request import Request
from sim.scenario.faults import Partition
from tests.sim.worlds.virtual.small_world import SmallWorld
from tests.support.waiting import until


def test_only_a_direct_response_at_the_peers_address_closes_its_breaker(tmp_path):
    async def story(small):
        host, owner, _ = small.world.hosts.values()
        read = Request(f"{owner.id}.{owner.entries[0][0]}", ReadPoint())

        async def read_together():
            responses = await asyncio.gather(*(host.spawn(host.node.dispatcher.ask(read)) for _ in range(10)))
            return {response.status for response in responses}

        def is_closed():
            states = {peer: state for peer, state, _, _ in host.node.peers.states()}
            return states[owner.id] is BreakerState.CLOSED

        cut = small.fault(Partition, kind="partition", groups=[[host.id], [owner.id]])
        mend = small.world.fault_injector.begin(cut)
        assert 200 not in await read_together()
        await asyncio.sleep(60)  # the third node relays pings meanwhile
        host.node.peers.answered(owner.id, "http://another-address")
        assert not is_closed()
        await mend()
        await until(is_closed, within_s=60)
        assert await read_together() == {200}

    SmallWorld(tmp_path, "network.nodes=3").play(story)
