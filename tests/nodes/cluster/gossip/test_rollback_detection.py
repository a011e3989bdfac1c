"""Rollback detection: a node doesn't serve if its peers have seen more of its history than its database holds."""

from dataclasses import dataclass, field

import orjson
import pytest

from nodes.cluster.gossip.rollback_detection import RollbackDetector
from nodes.cluster.gossip.view import View
from nodes.config import Limits
from nodes.errors import PeerUnreachable
from nodes.requests.actions import ReadConfirmedPosition
from nodes.requests.request import Request
from nodes.responses.response import PointVersion, Response
from nodes.util.supervisor import Supervisor
from tests.nodes.cluster.gossip.views import NOW, birth
from tests.nodes.manual_clock import ManualClock, run_ready_tasks

OWN = (3, 100)


@dataclass
class Peers:
    """The position of ``server1`` that each peer reports, and whether the peer has a configured address of it."""

    words: dict[str, tuple[PointVersion, bool] | Exception | Response] = field(default_factory=dict)
    asked: list[str] = field(default_factory=list)

    async def ask(self, node_id: str, url: str, request: Request, timeout_ms: int) -> Response:
        assert request.action == ReadConfirmedPosition("server1")
        self.asked.append(node_id)
        word = self.words[node_id]
        if isinstance(word, Exception):
            raise word
        if isinstance(word, Response):
            return word
        (epoch, ver), vouched = word
        return Response(200, orjson.dumps({"of": "server1", "epoch": epoch, "ver": ver, "vouched": vouched}))

    async def close(self) -> None:
        pass


class Asker:
    def __init__(self, words: dict[str, tuple[PointVersion, bool] | Exception | Response], *configured: str) -> None:
        self.clock = ManualClock(NOW)
        self.peers = Peers(words)
        self.reasons: list[str] = []
        self.view = View("server1", "recarga", Limits())
        for node_id in words:
            if node_id in configured:
                self.view.configure(node_id, f"http://{node_id}:9000")
            else:
                self.view.hear(birth(node_id), OWN, NOW)
        self.past = RollbackDetector(
            "server1",
            self.clock,
            self.peers,
            self.view,
            Limits(),
            lambda: OWN,
            self.reasons.append,
            supervisor=Supervisor(),
        )


MORE = ((3, 101), True)
LESS = ((3, 100), True)


@pytest.mark.parametrize("seen", [(3, 101), (4, 1), (9, 900)])
async def test_one_peer_with_configured_addresses_on_both_sides_is_enough(seen: PointVersion) -> None:
    asker = Asker({"server2": (seen, True), "server3": LESS}, "server2", "server3")
    await asker.past.check()
    (reason,) = asker.reasons
    assert f"server2 has seen epoch {seen[0]}, ver {seen[1]}" in reason


@pytest.mark.parametrize("seen", [(0, 0), (3, 100), (2, 100), (3, 7)])
async def test_peers_that_have_seen_no_more_have_no_effect(seen: PointVersion) -> None:
    asker = Asker({"server2": (seen, True)}, "server2")
    await asker.past.check()
    assert asker.reasons == []


async def test_one_peer_known_from_gossip_is_not_enough_and_two_are() -> None:
    """A forged birth message can introduce a peer."""
    for words, configured, stopped in (
        ({"evil": MORE}, (), False),
        ({"server2": ((3, 101), False)}, ("server2",), False),
        ({"evil": MORE, "server2": LESS}, ("server2",), False),
        ({"server2": MORE, "server3": MORE}, (), True),
    ):
        asker = Asker(dict(words), *configured)
        await asker.past.check()
        assert bool(asker.reasons) == stopped, words


@pytest.mark.parametrize(
    "word",
    [
        PeerUnreachable("server2", "gone"),
        Response(200, b"{"),
        Response(503, b"{}"),
        Response(200, b'{"of":"x","epoch":"9"}'),
    ],
    ids=["unreachable", "garbage", "busy", "no word"],
)
async def test_peers_that_do_not_respond_have_no_effect(word: Response | Exception) -> None:
    """Otherwise a node could not start alone."""
    asker = Asker({"server2": word}, "server2")
    await asker.past.check()
    assert (asker.peers.asked, asker.reasons) == (["server2"], [])


async def test_claims_in_gossip_cause_one_check_per_interval() -> None:
    """Anybody can forge them, at any rate."""
    asker = Asker({"server2": LESS}, "server2")
    for _ in range(100):
        asker.past.suspect()
        await asker.clock.advance(1)
    assert 3 <= len(asker.peers.asked) <= 5
    asker.peers.words["server2"] = MORE
    asker.past.suspect()
    await asker.clock.advance(31)
    await run_ready_tasks()
    assert len(asker.reasons) == 1
    await asker.past.stop()
