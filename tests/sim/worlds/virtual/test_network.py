"""The simulated network: what arrives, when, how often, and what does not."""

import asyncio
from statistics import mean
from typing import Any

import pytest

from sim.worlds.virtual.network import Network
from tests.sim.worlds.virtual.plain_network import LATENCY_MS, fault, new_network, play

Arrivals = list[tuple[int, float]]


def carried(network: Network, sender: str, receiver: str, number: int = 400, **how: Any) -> Arrivals:
    """Carry numbered messages, one a second; return which arrived and how many milliseconds after they were sent."""
    arrivals: Arrivals = []

    async def main() -> None:
        loop = network.loop
        for index in range(number):
            sent_s = loop.time()

            def arrive(index: int, sent_s: float = sent_s) -> None:
                arrivals.append((index, 1000 * (loop.time() - sent_s)))

            network.carry(sender, receiver, f"message {index}", arrive, index, **how)
            await asyncio.sleep(1)
        await asyncio.sleep(60)

    play(network, main)
    return arrivals


def test_every_message_arrives_once_after_its_latency() -> None:
    """Latencies are distributed as in the scenario."""
    arrivals = carried(new_network(), "a", "b")
    assert [index for index, _ in arrivals] == list(range(400))
    delays = [delay for _, delay in arrivals]
    assert LATENCY_MS[0] <= min(delays) < 1.1
    assert 2.9 < max(delays) <= LATENCY_MS[1] + 1e-6
    assert 1.9 < mean(delays) < 2.1


def test_messages_within_a_host_arrive_at_once() -> None:
    """Network faults don't affect them."""
    network = new_network()
    network.faults.append(fault("loss", share=1.0))
    arrivals = carried(network, "a", "a", 10)
    assert len(arrivals) == 10
    assert max(delay for _, delay in arrivals) < 0.1


def test_each_message_has_its_own_random_numbers() -> None:
    """Another message changes nothing for the others. Another seed changes all."""
    one, again, other = (dict(carried(new_network(seed), "a", "b", 50)) for seed in (1, 1, 2))
    assert one == again
    assert one != other
    network = new_network(1)
    busy = {}

    async def main() -> None:
        for index in range(50):
            sent_s = network.loop.time()
            network.carry("x", "y", f"other {index}", lambda: None)
            network.carry(
                "a",
                "b",
                f"message {index}",
                lambda index=index, sent_s=sent_s: busy.update({index: 1000 * (network.loop.time() - sent_s)}),
            )  # type: ignore[misc]
            await asyncio.sleep(1)

    play(network, main)
    assert busy == one


@pytest.mark.parametrize("hosts", [None, ["a"], ["b"], ["a", "z"]])
def test_a_loss_fault_loses_its_share_of_the_messages(hosts: list[str] | None) -> None:
    """Of all messages, or of those from and to the named hosts."""
    network = new_network()
    network.faults.append(fault("loss", share=0.3, hosts=hosts))
    lost = 400 - len(carried(network, "a", "b"))
    assert 80 < lost < 160
    assert network.counts["lost"] == lost


def test_faults_affect_only_the_named_hosts() -> None:
    network = new_network()
    network.faults += [fault("loss", share=1.0, hosts=["x"]), fault("duplicate", share=1.0, hosts=["x"])]
    network.faults += [
        fault("delay", delay_ms=5_000, hosts=["x"]),
        fault("reorder", share=1, delay_ms=900, hosts=["x"]),
    ]
    arrivals = carried(network, "a", "b", 50)
    assert len(arrivals) == 50
    assert max(delay for _, delay in arrivals) <= LATENCY_MS[1] + 1e-6
    assert carried(network, "a", "x", 50) == []


def test_reliable_messages_are_delayed_instead_of_lost_and_never_duplicated() -> None:
    """As data in a TCP stream."""
    network = new_network()
    network.faults += [fault("loss", share=0.3), fault("duplicate", share=0.5)]
    arrivals = carried(network, "a", "b", reliable=True)
    assert sorted(index for index, _ in arrivals) == list(range(400))
    late = [delay for _, delay in arrivals if delay > LATENCY_MS[1] + 1e-6]
    assert 80 < len(late) < 160
    assert min(late) >= 200


def test_duplicates_arrive_twice_and_are_reported() -> None:
    network = new_network()
    copies = []
    network.faults.append(fault("duplicate", share=0.25))
    arrivals = carried(network, "a", "b", on_copy=lambda: copies.append(1))
    assert set(dict(arrivals)) == set(range(400))
    assert len(arrivals) - 400 == len(copies) == network.counts["duplicated"]
    assert 60 < len(copies) < 140


def test_delays_add_up_and_reordering_delays_its_share() -> None:
    network = new_network()
    network.faults += [fault("delay", delay_ms=100), fault("delay", delay_ms=50)]
    assert 150 < min(delay for _, delay in carried(network, "a", "b", 50)) < 153
    network.faults[:] = [fault("reorder", share=0.5, delay_ms=2_500)]
    arrivals = carried(network, "a", "b", 200)
    held = [index for index, delay in arrivals if delay > 2_000]
    assert 60 < len(held) < 140
    assert [index for index, _ in arrivals] != sorted(index for index, _ in arrivals)
    assert network.counts["reordered"] == len(held)


def test_a_partition_cuts_between_its_groups_and_nowhere_else() -> None:
    """In both directions, also for reliable messages. Hosts that aren't listed are in the first group."""
    network = new_network()
    network.faults.append(fault("partition", groups=[["a"], ["b", "c"]]))
    cut = {("a", "b"), ("b", "a"), ("a", "c"), ("x", "b"), ("b", "x")}
    for sender, receiver in [*cut, ("b", "c"), ("a", "x"), ("x", "y")]:
        assert network.is_cut(sender, receiver) is ((sender, receiver) in cut)
    for how in ({}, {"reliable": True}):
        assert carried(network, "a", "b", 10, **how) == []
        assert len(carried(network, "b", "c", 10, **how)) == 10
    assert network.counts["cut"] == 20


def test_a_one_way_partition_cuts_a_single_direction() -> None:
    network = new_network()
    network.faults.append(fault("one_way", **{"from": ["a"], "to": ["b"]}))
    assert carried(network, "a", "b", 10) == []
    assert len(carried(network, "b", "a", 10)) == 10
    assert len(carried(network, "a", "c", 10)) == 10


def test_messages_sent_before_a_partition_arrive() -> None:
    network = new_network()
    arrived = []

    async def main() -> None:
        network.carry("a", "b", "before", arrived.append, "before")
        network.faults.append(fault("partition", groups=[["a"], ["b"]]))
        network.carry("a", "b", "during", arrived.append, "during")
        await asyncio.sleep(1)
        network.faults.clear()
        network.carry("a", "b", "after", arrived.append, "after")
        await asyncio.sleep(1)

    play(network, main)
    assert arrived == ["before", "after"]


def test_the_first_matching_link_applies() -> None:
    """In its direction only. Settings that it omits are those of all links."""
    slow = {"from": ["a"], "to": ["b"], "latency_ms": 40}
    links = [slow, {"from": ["a", "c"], "to": ["b", "d"], "latency_ms": 80, "loss_share": 1.0}]
    links.append({"from": ["e"], "to": ["b"], "loss_share": 0.5, "duplicate_share": 0.5})
    network = new_network(links=links)
    assert {round(delay) for _, delay in carried(network, "a", "b", 20)} == {40}
    assert max(delay for _, delay in carried(network, "b", "a", 20)) <= LATENCY_MS[1] + 1e-6
    assert carried(network, "c", "d", 20) == []
    arrivals = carried(network, "e", "b")
    assert 140 < len(set(dict(arrivals))) < 260
    assert len(arrivals) > len(set(dict(arrivals)))


def test_links_that_lose_nothing_have_their_own_latencies() -> None:
    """Such links pick their latencies from tables, which other links and the way back must not use."""
    varying = {"from": ["a", "c"], "to": ["b"], "latency_ms": {"uniform": [40, 60]}}
    network = new_network(links=[varying, {"from": ["a"], "to": ["d"], "latency_ms": 80}])
    for sender in ("a", "c"):
        delays = [delay for _, delay in carried(network, sender, "b")]
        assert (round(min(delays)), round(max(delays))) == (40, 60)
        assert 49 < mean(delays) < 51
    assert {round(delay) for _, delay in carried(network, "a", "d", 20)} == {80}
    assert max(delay for _, delay in carried(network, "b", "a", 20)) <= LATENCY_MS[1] + 1e-6


def test_a_healed_network_keeps_its_latencies_and_loses_nothing() -> None:
    """As the liveness phase requires."""
    network = new_network(
        links=[{"from": ["a"], "to": ["b"], "latency_ms": 40, "loss_share": 0.9, "duplicate_share": 0.9}]
    )
    network.is_healed = True
    arrivals = carried(network, "a", "b", 50)
    assert [index for index, _ in arrivals] == list(range(50))
    assert {round(delay) for _, delay in arrivals} == {40}
