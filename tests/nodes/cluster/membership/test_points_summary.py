"""The fingerprint of a node's own points, which a ping carries."""

from unittest.mock import patch

from nodes.cluster.gossip.replication_responses import PointsHash
from nodes.cluster.membership import points_summary
from tests.nodes.running import running_node


async def test_many_changed_points_are_hashed_before_a_ping_asks(tmp_path, monkeypatch):
    monkeypatch.setattr(points_summary, "_CHANGED_MAX", 0)
    async with running_node(tmp_path) as client:
        with patch.object(PointsHash, "set", autospec=True, side_effect=PointsHash.set) as hashing:
            await client.create()
        [point] = client.node.actor.points()
        assert [call.args[1:] for call in hashing.call_args_list] == [(point.id, (point.epoch, point.seq))]
