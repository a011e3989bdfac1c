"""Requests that wait for a connection to a peer, or for the trial of its circuit breaker, in virtual time."""

import asyncio
from random import Random

import pytest
from simpy import Environment

from nodes.cluster.peers.circuit_breaker import CircuitBreakerPeers
from nodes.cluster.peers.queued_peers import QueuedPeers
from nodes.config import Limits
from nodes.errors import NodeBusy, PeerTimeout, PeerUnreachable
from nodes.requests.actions import ReadPoint
from nodes.requests.request import Request
from nodes.responses.response import Response
from sim.engine.loop import VirtualLoop
from sim.worlds.virtual.clock import VirtualClock


class Network:
    """Peers that answer after a set time, behind breakers and queues."""

    def __init__(self, **limits):
        self.loop = VirtualLoop(Environment())
        clock = VirtualClock(self.loop, 0, Random(1))
        self.takes_s = {"quick": 0.25, "hung": 1_000}
        self.timeouts_ms = []
        self.breakers = CircuitBreakerPeers(self, clock, Limits(**limits))
        self.peers = QueuedPeers(self.breakers, clock, Limits(**limits))

    async def ask(self, node_id, _url, _request, timeout_ms):
        self.timeouts_ms.append(timeout_ms)
        await asyncio.sleep(min(self.takes_s[node_id], timeout_ms / 1000))
        if self.takes_s[node_id] > timeout_ms / 1000:
            raise PeerTimeout(node_id, "timeout")
        return Response(200, b"{}")

    def send(self, node_id):
        return self.peers.ask(node_id, "url", Request(f"{node_id}.p1", ReadPoint()), 5_000)

    def outcomes(self, *node_ids):
        async def send_all():
            return await asyncio.gather(*map(self.send, node_ids), return_exceptions=True)

        return [type(result) for result in self.loop.run_until_complete(send_all())]


def test_requests_wait_for_a_connection_and_are_sent_with_the_time_that_is_left():
    network = Network(peer_requests_max=2)
    assert network.outcomes(*["quick"] * 5) == [Response] * 5
    assert network.timeouts_ms == [5_000, 5_000, 4_750, 4_750, 4_500]


def test_a_wait_in_vain_has_a_known_outcome_and_harms_neither_the_breaker_nor_another_peer():
    network = Network(peer_requests_max=2)
    assert network.outcomes(*["hung"] * 10, "quick") == [PeerTimeout] * 2 + [NodeBusy] * 8 + [Response]
    assert network.timeouts_ms == [5_000] * 3
    assert {state for _, state, _, _ in network.breakers.states()} == {"closed"}


@pytest.mark.parametrize("has_connection", [False, True])
def test_a_cancelled_request_neither_keeps_nor_adds_a_connection(has_connection):
    network = Network(peer_requests_max=1)

    async def story():
        second = asyncio.ensure_future(network.send("quick"))
        if not has_connection:
            network.loop.call_later(0.1, second.cancel)
        await network.send("quick")
        second.cancel()
        await asyncio.wait([second])

    network.loop.run_until_complete(story())
    assert network.outcomes("quick", "quick") == [Response] * 2
    assert network.timeouts_ms == [5_000, 5_000, 4_750]


@pytest.mark.parametrize(
    ("takes_s", "outcomes", "timeouts_ms"),
    [(0.5, [Response] * 3, [5_000, 4_500, 4_500]), (1_000, [PeerTimeout, PeerUnreachable, PeerUnreachable], [5_000])],
)
def test_requests_beside_a_trial_await_its_result(takes_s, outcomes, timeouts_ms):
    network = Network(breaker_failures=1)
    assert network.outcomes("hung") + network.outcomes("hung") == [PeerTimeout, PeerUnreachable]
    network.breakers.retry_now("hung")
    network.takes_s["hung"] = takes_s
    assert network.outcomes(*["hung"] * 3) == outcomes
    assert network.timeouts_ms[1:] == timeouts_ms
