"""Feeds, held areas and searches, at a node whose points and peers are played by the test."""

import asyncio
from types import SimpleNamespace

import orjson
import pytest

from nodes.cluster.gossip.messages import encode_event
from nodes.cluster.membership.reason import Reason, ReasonCode
from nodes.core.point_search.index import Filters
from nodes.core.point_search.places import Near
from nodes.domain.cells import NOWHERE, WORLD, Area, Sample, cell_at
from nodes.domain.cluster import NodeState
from nodes.features.cells import feeds
from nodes.features.cells.holding import Holding
from nodes.features.cells.placement import Placement
from nodes.features.cells.results import HELD_SEARCH, HeldSearch, Results
from nodes.features.cells.search import NetworkSearch
from nodes.requests.actions import ReadPoint, SearchHeld
from nodes.responses.response import Response
from tests.nodes.features.cells.played_node import DOWN, LIMITS, ME, SAMPLE, Actor, alive, found_point, view_of
from tests.nodes.manual_clock import ManualClock, run_ready_tasks

EAST = Area.of([3])
HERE = Near(10, 10, 1_000)


class Publisher:
    """Notes the holder of each message, and whether the message's changes were on disk."""

    def __init__(self, actor):
        self.connected = True
        self.sent = []
        self._actor = actor

    async def feed(self, messages):
        self.sent += [(holder, self._actor.is_durable) for holder, _ in messages]


@pytest.fixture
async def owner(monkeypatch):
    """An owner that feeds the east to the holder ``a``."""
    monkeypatch.setattr(feeds, "availability_json", lambda point, *_: {"id": point.id})
    actor = Actor()
    publisher = Publisher(actor)
    fed = feeds.Feeds(actor, publisher, ManualClock())
    yield SimpleNamespace(feeds=fed, publisher=publisher, hash=fed.subscribe("a", EAST))
    await fed.stop()


@pytest.mark.parametrize("holder", ["a", "new"])
async def test_a_holder_of_the_whole_world_has_no_feed(owner, holder):
    assert owner.feeds.subscribe(holder, WORLD) is None
    assert owner.feeds.hash_for(holder, "of all") == "of all"


async def test_a_ping_has_the_hash_also_while_a_change_is_on_its_way(owner):
    owner.feeds.on_time("me.p")
    assert owner.feeds.hash_for("a", None) == owner.hash.text


async def test_without_a_broker_a_ping_has_the_hash_so_that_the_holder_asks(owner):
    owner.publisher.connected = False
    for fed in (owner.feeds, feeds.Feeds(Actor(), None, ManualClock())):
        fed.subscribe("a", EAST)
        fed.on_time("me.p")
        assert fed.hash_for("a", None) == owner.hash.text


async def test_a_change_is_sent_once_it_is_on_disk_and_only_to_remaining_holders(owner):
    owner.feeds.subscribe("b", EAST)
    owner.feeds.on_time("me.p")
    owner.feeds.subscribe("a", WORLD)
    await run_ready_tasks()
    assert owner.publisher.sent == [("b", True)]


@pytest.mark.parametrize(("text", "counts"), [("a", [40]), ("ç" * 1_500, [21, 19])], ids=["short", "long"])
async def test_a_feeds_messages_are_filled_up_to_the_size_that_nodes_read(monkeypatch, text, counts):
    monkeypatch.setattr(feeds, "availability_json", lambda point, *_: {"id": point.id, "name": text})
    actor = Actor()
    sizes = []
    sent = []
    for point_id in (f"me.p{number}" for number in range(39)):
        actor.actors[point_id] = SimpleNamespace(**vars(actor.actors["me.p"]) | {"id": point_id})

    async def feed(messages):
        for _, data in messages:
            head = dict.fromkeys(("epoch", "ver", "pointseq"), 2**53) | dict.fromkeys(("node", "subject"), "n" * 64)
            sizes.append(len(encode_event(type_="node.feed", now_ms=0, data=data, **head)))
            sent.append(len(data["points"]))

    fed = feeds.Feeds(actor, SimpleNamespace(connected=True, feed=feed), ManualClock())
    fed.subscribe("a", EAST)
    fed.on_durable([SimpleNamespace(point_id=point_id) for point_id in actor.actors])
    await run_ready_tasks()
    await fed.stop()
    assert sent == counts
    assert max(sizes) <= LIMITS.gossip_bytes_max


def started(view, clock=None):
    holding = Holding(Actor(), view, clock or ManualClock())
    holding.start()
    holding.decide()
    return holding


def test_a_small_network_has_no_placement():
    view = view_of(alive("a"), alive("b"), alive("c", state=NodeState.REMOVED))
    assert (started(view).placement, view.area) == (None, WORLD)


def test_a_stopped_node_keeps_its_placement():
    view = view_of()
    holding = started(view)
    holding.stop()
    view.nodes |= {node_id: alive(node_id) for node_id in "abc"}
    holding.decide()
    assert holding.placement is None


def test_only_a_starting_node_holds_nothing_until_it_has_heard_from_most_others():
    view = view_of(alive("a"), *(alive(node_id, sample=None) for node_id in "bc"))
    holding = started(view)
    assert view.area == NOWHERE
    view.nodes["b"].state = NodeState.DEAD
    holding.decide()
    assert view.area is WORLD
    view.nodes |= {node_id: alive(node_id, sample=None) for node_id in "def"}
    holding.decide()
    assert view.area is WORLD


async def test_an_area_is_settled_once_it_is_decided_and_the_former_one_is_given_up():
    view = view_of(*map(alive, "abc"))
    clock = ManualClock()
    holding = started(view, clock)
    assert not holding.is_settled
    await clock.advance(10)
    assert holding.is_settled
    view.nodes["a"].state = NodeState.DEAD
    holding.decide()
    assert not holding.is_settled
    await clock.advance(20)
    assert holding.is_settled


def test_a_node_that_was_not_pinged_yet_holds_cells_if_its_status_says_that_it_is_up():
    unpinged = {"state": NodeState.UNKNOWN, "url": "http://peer"}
    view = view_of(
        alive("up", **unpinged),
        alive("gone", **unpinged, is_over=True),
        alive("silent", **unpinged, reason=Reason(ReasonCode.UNANSWERED)),
        alive("no-address", state=NodeState.UNKNOWN),
    )
    assert [node_id for node_id, _ in started(view).placement.members] == [ME, "up"]


@pytest.mark.parametrize(("within", "cells"), [(1, [2, 3]), (13, [13])])
def test_a_circle_has_the_held_cells_in_it_or_the_part_of_one_that_it_is_within(within, cells):
    def distance_m(cell):
        assert cell < 4, "a held cell is divided"
        return cell

    placement = Placement((("a", Sample(1, (cell_at(0, -90),))), ("b", SAMPLE)))
    assert [cell for _, cell in placement.nearest(within, distance_m, 10)] == cells


@pytest.mark.parametrize("near", [Near(91, 0, 1), Near(0, 0, 0), Near(0, 0, 1e9)])
def test_a_search_is_for_a_circle_on_the_earth(near):
    with pytest.raises(ValueError, match="on the earth"):
        HeldSearch(Filters(near=near), "", 1)


def item(point_id, seq=1):
    return found_point(point_id, witness=[1, seq])


def test_an_owner_tells_only_of_its_own_points():
    results = Results(HeldSearch(Filters(), "", 5), ME)
    with pytest.raises(ValueError, match="its own points only"):
        results.add([item("b.p")], None, "a", is_owner=True)


def test_a_holder_tells_of_all_points_but_the_searchers_own():
    results = Results(HeldSearch(Filters(), "", 5), ME)
    results.add([item("me.p")], None, ME)
    results.add([item("b.p"), item("me.p", 9), item("me.invented")], None, "a")
    results.add([item("c.p")], None, "c", is_owner=True)
    versions = [(found["id"], found["witness"][1]) for found in results.page().in_order]
    assert versions == [("b.p", 1), ("c.p", 1), ("me.p", 1)]


def test_a_full_page_needs_only_points_before_its_last():
    results = Results(HeldSearch(Filters(), "", 1), ME)
    assert results.needs("z.")
    results.add([item("b.p")], None, "b")
    assert (results.needs("a."), results.needs("c.")) == (True, False)


def page_of(*point_ids, next_cursor=None):
    return Response(200, orjson.dumps({"items": list(map(item, point_ids)), "next_cursor": next_cursor, "lacks": []}))


class Searcher:
    """A node that has no points itself. Its peers give their ``replies``, or an empty page, and take ``reply_s`` for that."""

    def __init__(self, *nodes, placement=None):
        self.actor = Actor()
        self.view = view_of(*nodes)
        self.replies = {}
        self.reply_s = 0
        self.asked = []
        self.searches = []
        self._clock = ManualClock()
        self.held = []
        index = SimpleNamespace(page=lambda *_: (list(self.held), None))
        holding = SimpleNamespace(placement=placement, former=[])
        self.search = NetworkSearch(
            self.actor.config, self.actor.journal, index, self.view, holding, self._clock, self._ask
        )

    async def _ask(self, request):
        if isinstance(request.action, ReadPoint):
            return DOWN
        self.asked.append(request.point_id)
        self.searches.append(request.action.search)
        await self._clock.advance(self.reply_s)
        return self.replies.get(request.point_id, page_of())


def test_a_search_asks_others_while_there_is_a_placement_or_a_part_of_the_map_is_not_held():
    assert Searcher(placement=Placement(((ME, SAMPLE),))).search.is_needed
    searcher = Searcher()
    assert not searcher.search.is_needed
    searcher.view.area = EAST
    assert searcher.search.is_needed


async def test_points_that_a_holder_loads_during_its_own_search_are_listed():
    """The holder would otherwise omit the points, and say that nothing is missing."""
    owner = alive("a", loaded=NOWHERE)
    searcher = Searcher(owner, placement=Placement(((ME, SAMPLE),)))

    def load():
        searcher.held.append(found_point("a.p"))
        owner.loaded = WORLD
        owner.synced = (1, 1)

    asyncio.get_running_loop().call_soon(load)
    found = await searcher.search.find(Filters(near=HERE), "", 10)
    assert [point["id"] for point in found.items] == ["a.p"]
    assert found.missing == []


async def test_results_are_shown_only_when_they_are_on_disk():
    searcher = Searcher()
    await searcher.search.find(Filters(), "", 1)
    holder = Searcher()
    await holder.search.held(SearchHeld(HELD_SEARCH.dump_python(HeldSearch(Filters(), "", 1))))
    assert (searcher.actor.is_durable, holder.actor.is_durable) == (True, True)


@pytest.mark.parametrize(
    ("filters", "after", "asked"),
    [
        (Filters(), "", "abc"),
        (Filters(node="b"), "", "b"),
        (Filters(nodes=frozenset("ac")), "", "ac"),
        (Filters(), "b.p", "bc"),
    ],
)
async def test_a_search_asks_only_the_owners_that_can_add_to_it(filters, after, asked):
    searcher = Searcher(alive("a", synced=(1, 1)), alive("b"), alive("c", sample=None))
    await searcher.search.find(filters, after, 5)
    assert searcher.asked == list(asked)


@pytest.mark.parametrize(
    ("owners", "reply", "limit", "next_cursor"),
    [
        ("a", page_of("a.p"), 1, None),
        ("a", page_of("a.p", next_cursor="a.p"), 1, "a.p"),
        ("ab", page_of("a.p"), 1, "a.p"),
        ("a", page_of(next_cursor="a.p"), 1, None),
    ],
)
async def test_a_page_has_a_cursor_if_it_is_full_and_more_may_follow(owners, reply, limit, next_cursor):
    searcher = Searcher(*map(alive, owners))
    searcher.replies["a"] = reply
    assert (await searcher.search.find(Filters(), "", limit)).next_cursor == next_cursor


async def test_paging_by_distance_needs_the_cursors_owner_only_for_a_cursor_from_elsewhere():
    searcher = Searcher(alive("a"), alive("b"))
    searcher.replies["b"] = page_of("b.p", next_cursor="b.p")
    near = Filters(near=HERE)
    assert await searcher.search.page(near, "b.p", 1) == DOWN
    await searcher.search.page(near, "", 1)
    searcher.asked.clear()
    assert (await searcher.search.page(near, "b.p", 1)).status == 200
    assert searcher.asked == ["a", "b"]


async def test_a_page_names_the_owners_that_have_failed_are_down_or_came_too_late():
    searcher = Searcher(alive("a", state=NodeState.DEAD), alive("b"), alive("c", state=NodeState.LEFT), alive("d"))
    searcher.replies["b"] = DOWN
    searcher.reply_s = 5
    found = await searcher.search.find(Filters(), "", 5)
    assert searcher.asked == ["b"]
    assert [(lack["node"], lack["type"]) for lack in found.missing] == [(node, DOWN.json()["type"]) for node in "abcd"]


async def test_a_holder_searches_its_own_cells_without_a_request():
    searcher = Searcher(alive("a", synced=(1, 1)), placement=Placement((("a", SAMPLE), (ME, SAMPLE))))
    found = await searcher.search.find(Filters(near=HERE), "", 5)
    assert (searcher.asked, found.missing) == ([], [])


async def test_a_search_names_a_text_only_if_it_has_one():
    searcher = Searcher(alive("a"))
    await searcher.search.find(Filters(), "", 5)
    await searcher.search.find(Filters(text="quay"), "", 5)
    without, with_text = (search["filters"] for search in searcher.searches)
    assert without == {"node": "a", "with_retired": False}
    assert with_text == without | {"text": "quay"}


def searcher_with_holders(*holders):
    """Return a node that holds nothing itself, while the two holders hold the whole map."""
    searcher = Searcher(*holders, placement=Placement(tuple((holder.node_id, SAMPLE) for holder in holders)))
    searcher.view.area = NOWHERE
    return searcher


async def test_a_living_holder_is_asked_before_a_suspected_one():
    searcher = searcher_with_holders(alive("a", state=NodeState.SUSPECT), alive("b"))
    await searcher.search.find(Filters(near=HERE), "", 5)
    assert searcher.asked == ["b"]


async def test_the_second_holder_is_asked_if_the_first_does_not_hold_the_cell_yet():
    searcher = searcher_with_holders(alive("a"), alive("b"))
    searcher.replies["a"] = Response(200, orjson.dumps({"items": [], "next_cursor": None, "lacks": None}))
    found = await searcher.search.find(Filters(near=HERE), "", 5)
    assert (searcher.asked, found.missing) == (["a", "b"], [])


def test_a_nodes_own_points_are_always_of_its_company():
    searcher = Searcher()
    searcher.view.is_foreign = lambda node_id: node_id != "sister"
    assert [searcher.search.is_of_company(f"{owner}.p") for owner in (ME, "sister", "rival")] == [True, True, False]
