"""A node as a directory node, an owner and a lister, among peers that are played by the test."""

import asyncio
from contextlib import nullcontext
from types import SimpleNamespace

import pytest
from simpy import Environment

from nodes.cluster.gossip.view import NodeView
from nodes.cluster.roaming import NoRoaming
from nodes.config import Limits
from nodes.domain.cluster import NodeState
from nodes.domain.commands import PlugIn
from nodes.features.drivers.directory.calls import DirectoryReply
from nodes.features.drivers.directory.ring import mark_of
from nodes.features.drivers.directory.service import BookingDirectory
from nodes.requests.actions import AskDirectory, ReadPoint
from nodes.requests.principal import Caller, Principal, Role
from nodes.requests.request import Request
from nodes.responses.response import Response
from nodes.util.hooks import ExtensionPoint
from nodes.util.supervisor import Supervisor
from sim.engine.loop import VirtualLoop
from tests.nodes.manual_clock import ManualClock, run_ready_tasks

ME = "me"
A = "a"
B = "b"
ANA = mark_of("ana")
BOOKING = SimpleNamespace(driver_id="ana")
DOWN = Response(503, b"{}")
MARKS_OF_OWNER_MAX = 2


def reply_of(**members):
    return Response(200, DirectoryReply(**members).model_dump_json().encode())


class Rig(ManualClock):
    """One of three nodes, which is a large network here. It is also that node's clock, journal and store.

    Peers have no marks and confirm everything, unless ``replies`` has a response or a future for them.
    """

    def __init__(self):
        super().__init__()
        self.peers = {node_id: NodeView(node_id, NodeState.ALIVE, url=f"http://{node_id}") for node_id in (A, B)}
        self.replies = {}
        self.sent = []
        self.unflushed_marks = set()
        self._stored_marks = set()
        self._digest = SimpleNamespace(text="")
        limits = Limits(small_network_nodes=2, home_marks_max=3 * MARKS_OF_OWNER_MAX, home_wait_ms=60_000)
        config = SimpleNamespace(node_id=ME, limits=limits)
        actor = SimpleNamespace(
            supervisor=Supervisor(), config=config, flushed=self._flushed, count_request=nullcontext
        )
        self.roaming = ExtensionPoint(NoRoaming())
        view = SimpleNamespace(nodes=self.peers)
        self.directory = BookingDirectory(actor, self, view, self._digest, self, self._ask, self.roaming)
        self.registrar = self.directory.registrar
        self.ring = self.directory.network.ring()

    async def sleep_s(self, delay_s):
        """Skip the pause between two pulls. That between two rounds never ends, so only the test begins one."""
        if delay_s > 1:
            await super().sleep_s(delay_s)

    async def read_long(self, _query):
        return set(self._stored_marks)

    async def _flushed(self):
        self._stored_marks |= self.unflushed_marks

    async def _ask(self, request):
        self.sent.append((request.action.kind, request.point_id))
        reply = self.replies.get(request.point_id, reply_of(nodes=[], marks=[]))
        return reply if isinstance(reply, Response) else await reply

    def set_state(self, node_id, state):
        self.peers[node_id].state = state
        self._digest.text += "changed"

    async def hear(self, kind, sender, ring_id=None, marks=()):
        response = await self.directory.respond(AskDirectory(kind, sender, ring_id or self.ring.id, marks))
        return DirectoryReply.model_validate_json(response.body)

    async def owners_of(self, mark):
        return (await self.hear("find", B, marks=(mark,))).nodes

    async def book(self, *records):
        """Return the kinds of the messages that these records cause."""
        self.sent.clear()
        self.registrar.on_records(records)
        await run_ready_tasks()
        return [kind for kind, _ in self.sent]


@pytest.fixture
async def rig():
    made = Rig()
    yield made
    await made.directory.calls.stop()


async def test_a_directory_node_knows_nothing_under_another_ring(rig):
    assert (await rig.hear("find", A, "other")).nodes is None
    rig.set_state(B, NodeState.REMOVED)
    assert (await rig.hear("find", A)).nodes is None


async def test_a_directory_node_names_an_owner_for_every_mark_until_its_handover(rig):
    await rig.hear("register", A, marks=(1,))
    await rig.hear("revoke", A)
    assert await rig.owners_of(2) == [A, B, ME]


@pytest.mark.parametrize(
    ("reply", "is_always_named", "pulls"),
    [
        (reply_of(marks=[1]), False, 1),
        (DOWN, True, 2),
        (reply_of(), True, 2),  # it has another ring
        (reply_of(takes_part=False), True, 1),
        (reply_of(marks=[1, 2, 3]), True, 1),
    ],
)
async def test_only_a_complete_handover_spares_an_owner_and_only_a_failed_one_is_repeated(
    rig, reply, is_always_named, pulls
):
    rig.replies[A] = reply
    await rig.directory.prepare()
    await rig.directory.prepare()
    assert rig.sent.count(("pull", A)) == pulls
    assert await rig.owners_of(1) == [A]
    assert await rig.owners_of(9) == ([A] if is_always_named else [])


async def test_no_handover_is_pulled_from_a_dead_owner(rig):
    rig.set_state(A, NodeState.DEAD)
    await rig.directory.prepare()
    assert rig.sent == [("pull", B), ("pull", ME)]


async def test_a_round_of_pulls_ends_when_the_network_becomes_small(rig):
    page = rig.replies[A] = asyncio.Future()
    pulling = rig.directory.calls.spawn(rig.directory.prepare)
    await run_ready_tasks()
    rig.set_state(B, NodeState.REMOVED)
    page.set_result(reply_of(marks=[]))
    await pulling
    assert rig.sent == [("pull", A)]


async def test_a_page_from_before_a_revocation_doesnt_complete_the_next_handover(rig):
    outdated = rig.replies[A] = asyncio.Future()
    first = rig.directory.calls.spawn(rig.directory.prepare)
    await run_ready_tasks()
    await rig.hear("revoke", A)
    rig.replies[A] = asyncio.Future()
    rig.directory.calls.spawn(rig.directory.prepare)
    await run_ready_tasks()
    outdated.set_result(reply_of(marks=[]))
    await first
    assert await rig.owners_of(1) == [A]


async def test_a_driver_is_registered_once_and_one_confirmation_is_enough(rig):
    assert await rig.book(object(), BOOKING) == ["register"]
    assert rig.registrar.pending == {}
    assert await rig.book(BOOKING) == []


def test_both_directory_nodes_are_tried_within_the_wait_of_an_impatient_booking():
    """A booking with a timeout of half a second waits for a quarter of a second."""

    async def story():
        rig = Rig()
        rig.replies = dict.fromkeys((ME, A, B), asyncio.Future())
        rig.registrar.on_records([BOOKING])
        await asyncio.sleep(0.2)
        assert {node_id for _, node_id in rig.sent} == set(rig.ring.directory_nodes(ANA))
        await rig.directory.calls.stop()

    VirtualLoop(Environment()).run_until_complete(story())


async def test_an_owner_whose_network_has_become_small_still_tells_its_directory_nodes(rig):
    for node_id in rig.ring.nodes:
        await rig.hear("pull", node_id)
    rig.set_state(B, NodeState.REMOVED)
    assert await rig.book(BOOKING) == ["register"]


async def test_a_node_with_partners_or_a_companys_drivers_tells_directory_nodes_nothing(rig):
    rig.roaming.current.has_partners = lambda: True
    assert await rig.book(BOOKING) == []
    rig.roaming.current.has_partners = lambda: False
    assert await rig.book(BOOKING) == []
    assert await rig.hear("pull", A) == DirectoryReply(takes_part=False)


async def test_a_handover_has_the_drivers_that_were_not_on_disk_yet(rig):
    rig.unflushed_marks.add(ANA)
    assert (await rig.hear("pull", rig.ring.directory_nodes(ANA)[0])).marks == [ANA]


async def test_marks_are_handed_only_to_a_directory_node_of_the_same_ring_that_is_no_companys(rig):
    rig.directory.network.is_company_node = lambda node_id: node_id == B
    assert await rig.hear("pull", B) == DirectoryReply(takes_part=False)
    assert await rig.hear("pull", A, "other") == DirectoryReply()
    assert await rig.hear("pull", "stranger") == DirectoryReply()
    rig.set_state(B, NodeState.REMOVED)
    assert await rig.hear("pull", A) == DirectoryReply()


async def test_only_a_peer_counts_as_removed_and_only_once_it_is(rig):
    rig.set_state(B, NodeState.REMOVED)
    assert list(filter(rig.directory.network.is_removed, (ME, A, B))) == [B]


@pytest.mark.parametrize(
    ("caller", "nodes"),
    [
        (None, {ME}),
        (Caller(Principal(Role.DRIVER, "ana"), "token"), {ME}),
        (Caller(Principal(Role.DRIVER, "ana", nodes=frozenset({ME})), "token"), None),
    ],
)
async def test_directory_nodes_are_asked_about_a_driver_unless_that_is_a_companys(rig, caller, nodes):
    assert await rig.directory.locate("ana", caller) == nodes
    assert bool(rig.sent) == (nodes is not None)


@pytest.mark.parametrize("reply", [DOWN, reply_of()])
async def test_a_list_asks_all_nodes_if_a_directory_node_doesnt_know(rig, reply):
    rig.replies[rig.ring.directory_nodes(ANA)[1]] = reply
    assert await rig.directory.locate("ana", None) is None


@pytest.mark.parametrize("state", [NodeState.DEAD, NodeState.REMOVED])
async def test_a_list_asks_no_directory_node_if_one_is_down_or_the_network_is_small(rig, state):
    rig.set_state(min(rig.ring.directory_nodes(ANA)), state)
    assert (await rig.directory.locate("ana", None), rig.sent) == (None, [])


@pytest.mark.parametrize("is_revoked", [False, True])
@pytest.mark.parametrize(
    ("state", "url", "waits"),
    [
        (NodeState.SUSPECT, "http://peer", True),
        (NodeState.UNKNOWN, "http://peer", True),
        (NodeState.UNKNOWN, None, False),
        (NodeState.DEAD, "http://peer", False),
        (NodeState.LEFT, "http://peer", False),
    ],
)
async def test_a_booking_waits_only_for_directory_nodes_that_may_answer(rig, state, url, waits, is_revoked):
    driver_id = next(name for name in map(str, range(99)) if ME not in rig.ring.directory_nodes(mark_of(name)))
    await rig.hear("pull", A)
    for node_id in (A, B):
        rig.replies[node_id] = asyncio.Future()
        rig.set_state(node_id, state)
        rig.peers[node_id].url = url
    if is_revoked:
        rig.registrar.withdraw()
    await rig.book(SimpleNamespace(driver_id=driver_id))
    waiting = rig.directory.calls.spawn(lambda: rig.directory.confirmed(Request("me.p", PlugIn(driver_id))))
    await run_ready_tasks()
    assert waiting.done() != waits


async def test_a_read_doesnt_wait_for_a_revocation(rig):
    await rig.hear("pull", A)
    rig.replies[A] = asyncio.Future()
    rig.registrar.withdraw()
    waiting = rig.directory.calls.spawn(lambda: rig.directory.confirmed(Request("me.p", ReadPoint())))
    await run_ready_tasks()
    assert waiting.done()


async def test_a_forwarded_read_does_not_displace_the_owner_of_a_forwarded_booking(rig, monkeypatch):
    monkeypatch.setattr("nodes.features.drivers.directory.service._FORWARDED_MAX", 1)
    rig.directory.on_forwarded(Request("a.p", PlugIn("ana")), A)
    rig.directory.on_forwarded(Request("b.p", ReadPoint()), B)
    assert await rig.directory.locate("ana", None) == {ME, A}


async def test_a_node_of_a_small_network_remembers_no_forwarded_booking(rig):
    rig.set_state(B, NodeState.REMOVED)
    rig.directory.on_forwarded(Request("a.p", PlugIn("ana")), A)
    rig.set_state(B, NodeState.ALIVE)
    assert await rig.directory.locate("ana", None) == {ME}
