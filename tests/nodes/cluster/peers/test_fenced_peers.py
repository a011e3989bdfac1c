"""Requests between nodes carry epochs, and a refusal that names a higher one stops this node."""

from dataclasses import replace

import orjson
import pytest

from nodes.cluster.peers.fencing import FencedPeers
from nodes.errors import NotServing, PeerTimeout, Superseded
from nodes.requests.actions import ReadPoint
from nodes.requests.request import Request
from nodes.responses.response import Response

ASKED = Request("server2.a", ReadPoint(), timeout_ms=7)


class Peer:
    """Returns the responses that the test sets."""

    def __init__(self, status: int, body: object) -> None:
        self.response = Response(status, orjson.dumps(body))
        self.asked: list[Request] = []

    async def ask(self, node_id: str, url: str, request: Request, timeout_ms: int) -> Response:
        self.asked.append(request)
        return self.response

    async def close(self) -> None:
        pass


class OwnEpochs:
    """This node is at epoch 3, and has met the peer at epoch 5."""

    epoch = 3

    def __init__(self) -> None:
        self.statements: list[tuple[str, str, int, bool]] = []

    def met(self, node_id: str) -> int:
        return 5 if node_id == "server2" else 0

    def supersede(self, peer: str, url: str, epoch: int, vouched: bool) -> NotServing:
        self.statements.append((peer, url, epoch, vouched))
        return Superseded("server1", 3, epoch)


def fenced(peer: Peer, epochs: OwnEpochs) -> FencedPeers:
    return FencedPeers(peer, lambda: epochs)


async def test_every_request_carries_the_epochs_of_both_sides() -> None:
    """The rest of it is unchanged."""
    peer = Peer(200, {})
    own = OwnEpochs()
    for node_id in ("server2", "server3"):
        assert await fenced(peer, own).ask(node_id, "u", ASKED, 9) is peer.response
    asked = [replace(ASKED, from_epoch=3, met_epoch=met) for met in (5, None)]
    assert peer.asked == asked


async def test_a_refusal_that_names_a_later_epoch_is_reported() -> None:
    """The request had no effect there."""
    own = OwnEpochs()
    for members in ({"epoch": 4, "vouched": True}, {"epoch": 5, "vouched": "yes"}):
        peer = Peer(409, {"type": "urn:recarga:problem:stale-epoch", **members})
        with pytest.raises(Superseded):
            await fenced(peer, own).ask("server2", "u", ASKED, 9)
    assert own.statements == [("server2", "u", 4, True), ("server2", "u", 5, False)]


@pytest.mark.parametrize(
    "body",
    [
        {"type": "urn:recarga:problem:stale-epoch", "epoch": 3},
        {"type": "urn:recarga:problem:stale-epoch", "epoch": "9"},
        {"type": "urn:recarga:problem:stale-epoch"},
    ],
)
async def test_a_stale_epoch_without_a_later_epoch_is_no_response(body: object) -> None:
    own = OwnEpochs()
    with pytest.raises(PeerTimeout):
        await fenced(Peer(409, body), own).ask("server2", "u", ASKED, 9)
    assert own.statements == []


async def test_other_refusals_are_returned() -> None:
    peer = Peer(409, {"type": "urn:recarga:problem:window-taken", "epoch": 9})
    own = OwnEpochs()
    assert await fenced(peer, own).ask("server2", "u", ASKED, 9) is peer.response
    assert own.statements == []


async def test_a_response_of_a_superseded_process_leaves_the_outcome_unknown() -> None:
    """The peer's later process was met after the request had been sent."""
    peer = Peer(200, {})
    own = OwnEpochs()
    response = peer.response
    for epoch in (5, 6):
        peer.response = replace(response, epoch=epoch)
        assert await fenced(peer, own).ask("server2", "u", ASKED, 9) == response, "the epoch is not passed on"
    peer.response = replace(response, epoch=4)
    with pytest.raises(PeerTimeout, match="came from its process of epoch 4, which epoch 5 has superseded"):
        await fenced(peer, own).ask("server2", "u", ASKED, 9)
    assert await fenced(peer, own).ask("server3", "u", ASKED, 9) == response


async def test_a_superseded_process_that_refuses_for_that_reason_did_nothing() -> None:
    """That is more precise than an unknown outcome."""
    peer = Peer(503, {"type": "urn:recarga:problem:superseded"})
    own = OwnEpochs()
    response = peer.response
    peer.response = replace(response, epoch=4)
    assert await fenced(peer, own).ask("server2", "u", ASKED, 9) == response
