"""A block reaches every node, although none but the first sends it to all."""

from collections import Counter

import pytest

from nodes.features.drivers.blocks import Blocks
from tests.nodes.features.drivers.companies import companies
from tests.support.waiting import until

pytestmark = pytest.mark.slow

NODES = [f"server{number}" for number in range(1, 7)]


async def test_each_node_passes_a_block_on_to_two_others(tmp_path, monkeypatch):
    sent = Counter()
    send = Blocks._send

    def counted(blocks, peer, texts):
        sent[blocks._node_actor.config.node_id, peer.node_id] += 1
        return send(blocks, peer, texts)

    async with companies(tmp_path, NODES) as net:
        monkeypatch.setattr(Blocks, "_send", counted)
        await net.block("ana")
        await until(lambda: all(not node.drivers._supervisor.tasks for node in net.nodes.values()))
        assert sorted(to for sender, to in sent if sender == "server5") == ["server1", "server6"]

        monkeypatch.setattr(Blocks, "deliver", only_kept)  # as if the first node had reached only its successors
        await net.block("bia")
        await until(lambda: all(node.drivers.is_blocked("bia") for node in net.nodes.values()))


async def only_kept(blocks, notice):
    await blocks.take([notice])
    return []
