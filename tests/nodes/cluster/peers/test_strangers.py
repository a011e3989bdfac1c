"""A process that has taken over a node's address gets none of that node's requests."""

import pytest

from nodes.cluster.peers.http_encoding import RECEIVER_HEADER
from nodes.cluster.peers.http_peers import HttpPeers
from nodes.errors import PeerUnreachable
from nodes.requests.actions import CallApi
from nodes.requests.request import Request
from tests.nodes.running import ok, running_node


@pytest.mark.parametrize(("cluster", "node_id"), [("recarga", "server1"), ("trial", "server1"), ("recarga", "quay")])
async def test_only_the_named_node_of_the_named_cluster_executes_a_request(tmp_path, caplog, cluster, node_id):
    is_meant = (cluster, node_id) == ("recarga", "server1")
    peers = HttpPeers("mill", requests_max=1, cluster=cluster)
    async with running_node(tmp_path) as client:
        request = Request(node_id, CallApi("PUT", "/v1/cards/04A1", {"driver_id": "ines"}))
        try:
            status = (await peers.ask(node_id, client.node.url, request, 30_000)).status
        except PeerUnreachable:
            status = None
        finally:
            await peers.close()
        cards = (await ok(client, "GET", "/v1/cards"))["items"]
    assert (status, len(cards)) == ((200, 1) if is_meant else (None, 0))
    assert (f"'{cluster}/{node_id}' is refused" in caplog.text) != is_meant
    assert (f"{node_id} at {client.node.url} can't be reached: the node at its address" in caplog.text) != is_meant


async def test_the_warning_about_a_refused_ping_names_the_cluster_and_no_empty_node(tmp_path, caplog):
    async with running_node(tmp_path) as client:
        await client.send("POST", "/v1/ping", {}, headers={RECEIVER_HEADER: "trial/"})
    assert "a request for the cluster 'trial' is refused" in caplog.text
