"""Anti-entropy: a node whose view is outdated asks the owner, whose response overrides gossip."""

from collections.abc import Callable
from typing import Any, Self

import orjson
import pytest

from nodes.cluster.gossip.anti_entropy import AntiEntropy
from nodes.cluster.gossip.replication_responses import PointsHash
from nodes.cluster.gossip.view import View
from nodes.config import Limits
from nodes.domain.cells import NOWHERE
from nodes.domain.cluster import NodeState
from nodes.domain.ids import owner_of
from nodes.errors import PeerUnreachable
from nodes.ports import Message
from nodes.requests.actions import ReadJournal, ReadSnapshot
from nodes.requests.request import Request
from nodes.responses.problems import FORKED, JOURNAL_TRIMMED, problem
from nodes.responses.response import PointVersion, Response
from nodes.util.hooks import Observers
from nodes.util.supervisor import Supervisor
from tests.nodes.cluster.gossip.views import NOW, OWN, availability, birth, death, event, met
from tests.nodes.manual_clock import ManualClock, run_ready_tasks

ROUND_S = 8.0
"""More than ``anti_entropy_ms`` and a quarter."""


class Owner:
    """``server2`` with these points. ``on_ask`` is called while a response is on its way."""

    def __init__(self, points: dict[str, PointVersion], *, epoch: int = 1, ver: int = 9) -> None:
        self.points = points
        self.epoch = epoch
        self.ver = ver
        self.life: int | None = 1
        self.trimmed = False
        self.gives: Response | Exception | None = None
        self.on_ask: Callable[[], None] = lambda: None
        self.asked: list[ReadJournal | ReadSnapshot] = []

    async def ask(self, node_id: str, url: str, request: Request, timeout_ms: int) -> Response:
        query = request.action
        assert isinstance(query, (ReadJournal, ReadSnapshot))
        self.asked.append(query)
        response = self.respond(query)
        self.on_ask()
        if isinstance(self.gives, Exception):
            raise self.gives
        return self.gives or response

    async def close(self) -> None:
        pass

    def respond(self, query: ReadJournal | ReadSnapshot) -> Response:
        if isinstance(query, ReadJournal):
            if self.trimmed and query.after_ver < self.ver:
                return problem(JOURNAL_TRIMMED, "gone", first_ver=self.ver)
            points = [] if query.after_ver >= self.ver else list(self.points)
            return self.page(first_ver=1, points=points, next_after=None)
        ids = sorted(point_id for point_id in self.points if point_id > query.after)
        following = ids[query.limit - 1] if len(ids) > query.limit else None
        return self.page(items=ids[: query.limit], next_after=following)

    def page(self, **members: Any) -> Response:
        truth = PointsHash()
        for point_id, witness in self.points.items():
            truth.set(point_id, witness)
        said = {
            "node": "server2",
            "epoch": self.epoch,
            "life": self.life,
            "head_ver": self.ver,
            "count": 1,
            "sample": {"points": 0, "cells": []},
        }
        for name in ("points", "items"):
            if name in members:
                members[name] = [self.point_json(point_id) for point_id in members[name]]
        return Response(200, orjson.dumps(said | {"points_hash": truth.text} | members))

    def point_json(self, point_id: str) -> dict[str, Any]:
        epoch, seq = self.points[point_id]
        data = orjson.loads(availability(point_id, epoch=epoch, seq=seq).payload)["data"]
        return {**data, "witness": [epoch, seq]}


class Reader:
    """``server1`` with its view. It has met ``server2`` and received its birth message."""

    def __init__(self, owner: Owner, **limits: int) -> None:
        self.clock = ManualClock(NOW)
        self.owner = owner
        bounds = Limits(**limits)
        signs: Observers[[str, bool]] = Observers()
        self.view = View("server1", "recarga", bounds, on_out_of_sync=signs)
        self.task = AntiEntropy("server1", self.clock, owner, self.view, bounds, Supervisor())
        signs.add(self.task.schedule_sync)
        self.view.configure("server2", "http://server2:9000")
        self.hear(birth())
        met(self.view)

    async def __aenter__(self) -> Self:
        self.task.start()
        await run_ready_tasks()
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.task.stop()

    def hear(self, message: Message) -> None:
        self.view.hear(message, OWN, self.clock.now_ms())

    def digest(self, text: str = "other", *, epoch: int = 1, ver: int = 9) -> None:
        self.hear(
            event("recarga/recarga/server2/digest", {"points_hash": text}, subject="server2", epoch=epoch, ver=ver)
        )

    def versions(self) -> dict[str, PointVersion]:
        return {point_id: view.version for point_id, view in self.view.points.items()}

    @property
    def state(self) -> NodeState:
        return self.view.nodes["server2"].shown[0]


POINTS = {"server2.a": (1, 3), "server2.b": (1, 5), "server2.c": (1, 1)}


async def test_missing_data_is_asked_for_after_one_round() -> None:
    """It may only be late."""
    async with Reader(Owner(dict(POINTS))) as reader:
        reader.digest()
        assert reader.view.may_be_outdated("server2")
        await reader.clock.advance(1)
        assert reader.owner.asked == []
        await reader.clock.advance(ROUND_S)
        assert reader.versions() == POINTS
        assert not reader.view.may_be_outdated("server2")


async def test_nothing_is_asked_while_the_view_agrees() -> None:
    """There is no periodic work. Only a new epoch has to be confirmed, once."""
    owner = Owner({"server2.a": (1, 3)})
    async with Reader(owner) as reader:
        reader.hear(availability("server2.a", seq=3))
        truth = PointsHash()
        truth.set("server2.a", (1, 3))
        reader.digest(truth.text)
        await reader.clock.advance(ROUND_S)
        assert len(owner.asked) == 1
        await reader.clock.advance(86_400)
        assert len(owner.asked) == 1


async def test_the_journal_is_read_if_little_is_missing_and_else_a_snapshot() -> None:
    """A new epoch changes every point, so it needs a snapshot."""
    for more, kind in ((3, ReadJournal), (30, ReadSnapshot)):
        owner = Owner({"server2.a": (1, 3)})
        async with Reader(owner, pull_events_max=10, attest_events=10**6) as reader:
            reader.digest()
            await reader.clock.advance(ROUND_S)
            owner.points["server2.a"] = (1, 4)
            owner.ver = owner.ver + more
            reader.digest("more", ver=owner.ver)
            await reader.clock.advance(ROUND_S)
            assert reader.versions() == owner.points
            assert isinstance(owner.asked[-1], kind)


async def test_a_trimmed_journal_leads_to_a_snapshot() -> None:
    """Nodes don't trim their journal, but an operator might."""
    owner = Owner({"server2.a": (1, 3)})
    async with Reader(owner, attest_events=10**6) as reader:
        reader.digest()
        await reader.clock.advance(ROUND_S)
        owner.points = dict(POINTS)
        owner.ver = 20
        owner.trimmed = True
        reader.digest("more", ver=20)
        await reader.clock.advance(ROUND_S)
        assert [type(query) for query in owner.asked[-2:]] == [ReadJournal, ReadSnapshot]
        assert reader.versions() == POINTS


async def test_a_snapshot_comes_in_pages_and_removes_points_that_the_owner_lacks() -> None:
    """Also between two pages, before the first and after the last."""
    owner = Owner(dict(POINTS))
    async with Reader(owner, pull_items=2) as reader:
        for slug in ("a0", "bb", "0", "z"):
            reader.hear(availability(f"server2.{slug}", seq=7))
        reader.hear(availability("server3.m", seq=7))
        reader.digest()
        await reader.clock.advance(ROUND_S)
        assert reader.versions() == POINTS | {"server3.m": (1, 7)}
        assert sum(isinstance(query, ReadSnapshot) for query in owner.asked) == 2


async def test_gossip_received_after_the_question_wins_over_the_response() -> None:
    """P7: an overtaken response must not take the view back."""
    owner = Owner({"server2.a": (1, 3)})
    async with Reader(owner) as reader:

        def go_on() -> None:
            seq = owner.points["server2.a"][1] + 1
            owner.points["server2.a"] = (1, seq)
            reader.hear(availability("server2.a", seq=seq))

        owner.on_ask = go_on
        reader.digest()
        await reader.clock.advance(ROUND_S)
        assert len(owner.asked) > 1
        assert reader.versions() == owner.points


async def test_forged_data_is_corrected_by_the_owner() -> None:
    """Versions, a death, an epoch, a digest: anybody can forge them."""
    owner = Owner({"server2.a": (1, 3)})
    async with Reader(owner) as reader:
        for lie in (availability("server2.a", epoch=9, seq=50), birth(epoch=9, life=7), death(epoch=9, life=7)):
            reader.hear(lie)
        reader.digest(epoch=9, ver=5_000)
        await reader.clock.advance(ROUND_S)
        assert reader.versions() == {"server2.a": (1, 3)}
        node = reader.view.nodes["server2"]
        assert (node.state, node.epoch, node.life, node.ver) == (NodeState.ALIVE, 1, 1, 9)
        assert not reader.view.may_be_outdated("server2")


async def test_a_version_with_two_contents_is_decided_by_the_owner() -> None:
    """The points hash doesn't cover contents. One of the two is forged, whichever came first."""
    owner = Owner({"server2.a": (1, 3)})
    async with Reader(owner) as reader:
        reader.hear(availability("server2.a", seq=3, price_per_kwh_minor=1))
        reader.hear(availability("server2.a", seq=3))
        assert reader.view.may_be_outdated("server2")
        await reader.clock.advance(ROUND_S)
        assert reader.view.points["server2.a"].data.price_per_kwh_minor == 100
        assert not reader.view.may_be_outdated("server2")


@pytest.mark.parametrize(
    "given",
    [
        PeerUnreachable("server2", "nobody there"),
        Response(503, b"{}"),
        Response(200, b"garbage"),
        Response(200, b"{}"),
        Response(410, b"[]"),
    ],
    ids=["unreachable", "busy", "garbage", "no page", "no problem"],
)
async def test_an_owner_that_does_not_respond_is_asked_at_growing_intervals(given: Response | Exception) -> None:
    """Its new birth message ends the pause."""
    owner = Owner(dict(POINTS))
    owner.gives = given
    async with Reader(owner) as reader:
        reader.digest()
        await reader.clock.advance(600)
        assert 8 < len(owner.asked) < 16
        assert reader.versions() == {}
        owner.gives = None
        reader.hear(birth(life=2))
        await reader.clock.advance(ROUND_S)
        assert reader.versions() == POINTS


async def test_a_node_cannot_change_the_points_of_another() -> None:
    owner = Owner({"server3.x": (1, 3)})
    async with Reader(owner) as reader:
        reader.digest()
        await reader.clock.advance(ROUND_S)
        assert not [point_id for point_id in reader.versions() if owner_of(point_id) == "server3"]
        assert reader.task.failures > 0


@pytest.mark.parametrize(("epoch", "ver"), [(2, 8), (1, 20)])
async def test_a_node_that_has_lost_confirmed_events_is_forked_until_it_has_them_again(epoch: int, ver: int) -> None:
    """Its database is an outdated copy. Its points stay in the view."""
    owner = Owner(dict(POINTS), epoch=2, ver=15)
    async with Reader(owner) as reader:
        reader.digest(epoch=2, ver=15)
        await reader.clock.advance(ROUND_S)
        assert (reader.state, reader.versions()) == (NodeState.ALIVE, POINTS)
        owner.epoch = epoch
        owner.ver = ver
        owner.points = {"server2.a": (2, 1)}
        reader.view.note_digest("server2", (epoch, ver), "old", NOW)
        await reader.clock.advance(ROUND_S)
        assert (reader.state, reader.versions()) == (NodeState.FORKED, POINTS)
        assert "has confirmed epoch 2, ver 15" in str(reader.view.nodes["server2"].shown[1])
        reader.hear(birth(epoch=3))
        assert reader.state is NodeState.FORKED, "gossip clears nobody"
        owner.epoch = 3
        owner.ver = 15
        owner.points = {"server2.a": (3, 3)}
        reviews = []
        reader.view.on_sample.add(lambda: reviews.append(reader.state))
        await reader.clock.advance(600)
        assert reviews == [NodeState.ALIVE], "the cells are placed again"
        assert (reader.state, reader.versions()) == (NodeState.ALIVE, {"server2.a": (3, 3)})


async def test_a_forged_epoch_is_corrected_by_the_node() -> None:
    """Until then, the digests of its true epoch look old, and the view seems outdated."""
    async with Reader(Owner(dict(POINTS), ver=9)) as reader:
        reader.digest()
        await reader.clock.advance(ROUND_S)
        reader.hear(death(epoch=2, life=1))
        await reader.clock.advance(ROUND_S)
        assert reader.view.nodes["server2"].born_epoch == 1
        reader.digest(ver=10)
        assert reader.view.may_be_outdated("server2"), "the digest of another version was not heard"


async def test_a_node_that_reports_itself_as_forked_is_marked_so() -> None:
    owner = Owner(dict(POINTS))
    owner.gives = problem(FORKED, "old")
    async with Reader(owner) as reader:
        reader.digest()
        await reader.clock.advance(ROUND_S)
        assert reader.state is NodeState.FORKED


async def test_the_hash_of_a_former_area_does_not_make_a_new_area_count_as_loaded():
    owner = Owner(dict(POINTS))
    async with Reader(owner) as reader:
        reader.view.nodes["server2"].loaded = NOWHERE

        def ping_once():
            owner.on_ask = lambda: None
            reader.view.note_digest("server2", (1, 9), PointsHash().text, NOW)

        owner.on_ask = ping_once
        await reader.clock.advance(ROUND_S)
        assert reader.versions() == POINTS


@pytest.mark.parametrize(("pinged", "questions"), [(None, 1), ((1, 10), 0), ((1, 9), 1), ((2, 10), 1)])
async def test_a_response_to_a_ping_saves_the_question_only_if_it_confirms_the_new_event(pinged, questions):
    owner = Owner(dict(POINTS))
    async with Reader(owner) as reader:
        reader.digest()
        await reader.clock.advance(ROUND_S)
        node = reader.view.nodes["server2"]
        owner.ver = 10
        reader.digest(node.digest, ver=10)
        owner.asked.clear()
        if pinged:
            reader.view.confirm(node, pinged)
        await reader.clock.advance(60)
        assert (len(owner.asked), node.attested) == (questions, (1, 10))
