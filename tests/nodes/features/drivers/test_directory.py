"""In a large network a list asks only the directory nodes and the nodes with bookings, and omits nothing silently."""

import asyncio
import json
from collections.abc import AsyncIterator, Callable
from functools import partial
from itertools import count
from pathlib import Path
from typing import Any

import pytest

from nodes.auth.key_file import write_key_file
from nodes.auth.keys import Algorithm, new_key
from nodes.config import Limits, NodeConfig
from nodes.features.drivers.directory import index, registrar
from nodes.features.drivers.directory.ring import Ring, mark_of
from nodes.requests.actions import AskDirectory, CallApi, ReadBookings
from nodes.requests.principal import Role
from nodes.requests.request import Request
from nodes.responses.response import Response
from tests.nodes.features.drivers import companies as fixture
from tests.nodes.features.drivers.companies import Companies, companies
from tests.support.waiting import until

pytestmark = pytest.mark.slow

NODES = tuple(f"server{number}" for number in range(1, 6))
ANA, BIA, CAI, *_ = (
    name
    for name in map("driver-{}".format, range(200))
    if Ring("", NODES).directory_nodes(mark_of(name)) == ("server1", "server2")
)
OWNER, LISTER, OTHER = NODES[2:]


class Watched:
    """Nodes over HTTP, with the lists and directory messages that each receives."""

    def __init__(self, net: Companies) -> None:
        self.net = net
        self.received: list[tuple[str, Any]] = []
        self.intercept: Callable[[str, AskDirectory], Response | None] = lambda _node_id, _message: None
        self._minutes = count(60, 60)
        for node_id in NODES:
            self.watch(node_id)

    def watch(self, node_id: str) -> None:
        dispatcher = self.net.nodes[node_id].dispatcher
        send = dispatcher.send

        async def watched(request: Request, owner: str) -> Response:
            action = request.action
            if isinstance(action, AskDirectory) and (response := self.intercept(owner, action)) is not None:
                return response
            if isinstance(action, (AskDirectory, ReadBookings, CallApi)):
                self.received.append((owner, action))
            return await send(request, owner)

        dispatcher.send = watched

    def messages(self, kind: str) -> list[tuple[str, AskDirectory]]:
        return [(node_id, each) for node_id, each in self.received if getattr(each, "kind", None) == kind]

    async def book(self, driver: str, *nodes: str, at: str = OWNER, owner: str = OWNER) -> str:
        caller = self.net.caller(self.net.token(Role.DRIVER, driver, *nodes), at)
        reply = await caller.reserve(f"{owner}.a", next(self._minutes))
        assert reply.status == 201, reply.body
        return str(reply.body["id"])

    async def listed(self, driver: str, path: str = "reservations") -> tuple[Any, set[str]]:
        """Return an operator's list, and the other nodes that were asked for items."""
        before = len(self.received)
        reply = await self.net.operator(at=LISTER).get(f"/v1/{path}?driver_id={driver}")
        assert reply.status == 200, reply.body
        return reply.body, {node_id for node_id, each in self.received[before:] if not isinstance(each, AskDirectory)}

    async def ids(self, driver: str) -> list[str]:
        return [each["id"] for each in (await self.listed(driver))[0]["items"]]

    async def settle(self, driver: str, *asked: str) -> None:
        """List until only these nodes are asked."""
        async with asyncio.timeout(30):
            while (await self.listed(driver))[1] != set(asked):
                await asyncio.sleep(0.05)


@pytest.fixture
def limits() -> Limits:
    return Limits(small_network_nodes=2, home_find_ms=5_000)


@pytest.fixture
async def large(tmp_path: Path, monkeypatch: pytest.MonkeyPatch, limits: Limits) -> AsyncIterator[Watched]:
    monkeypatch.setattr(fixture, "NodeConfig", partial(NodeConfig, limits=limits))
    monkeypatch.setattr(index, "_ROUND_PAUSE_S", 0.05)
    async with companies(tmp_path, NODES) as net:
        yield Watched(net)


def test_directory_nodes_are_two_nodes_and_evenly_spread() -> None:
    pairs = [Ring("", NODES).directory_nodes(mark) for mark in range(20)]
    assert sorted(pairs) == [(one, other) for one in NODES for other in NODES if one != other]


async def test_uninvolved_nodes_get_no_request(large: Watched) -> None:
    earlier = await large.book(ANA)
    await large.settle(ANA, OWNER)
    assert await large.ids(ANA) == [earlier]
    assert (await large.listed(BIA))[1] == set()
    booked = await large.book(BIA)
    large.received.clear()
    assert await large.ids(BIA) == [booked]
    for path in ("sessions", "trips", "bills", "charges"):
        body, asked = await large.listed(BIA, path)
        assert (asked, body["missing"]) == ({OWNER}, [])
    assert body["nodes"] == list(NODES)  # it is complete for all of them
    await large.book(BIA)
    assert {node_id for node_id, _ in large.received} == {"server1", "server2", OWNER}
    assert not large.messages("register")


@pytest.mark.parametrize("limits", [Limits(small_network_nodes=5)])
async def test_a_small_network_asks_all_nodes(large: Watched) -> None:
    await large.book(ANA)
    assert (await large.listed(ANA))[1] == set(NODES) - {LISTER}
    assert not [each for _, each in large.received if isinstance(each, AskDirectory)]


async def test_bookings_succeed_without_directory_nodes_which_are_told_later(large: Watched) -> None:
    await large.settle(ANA)
    refusal = Response(503, b"{}")
    large.intercept = lambda node_id, each: refusal if (node_id, each.kind) == ("server1", "register") else None
    assert [await large.book(ANA)] == await large.ids(ANA)
    large.intercept = lambda _node_id, each: refusal if each.kind == "register" else None
    assert [await large.book(BIA, at=LISTER)] == await large.ids(BIA)
    direct = await large.book(CAI)
    large.intercept = lambda _node_id, _each: None
    await large.settle(CAI, OWNER)
    assert await large.ids(CAI) == [direct]


async def test_restarts_lose_nothing(large: Watched, monkeypatch: pytest.MonkeyPatch) -> None:
    for module in (index, registrar):
        monkeypatch.setattr(module, "MARKS_MAX", 2)  # several pages
    booked = {name: [await large.book(name)] for name in (ANA, BIA, CAI)}
    await large.settle(ANA, OWNER)
    for node_id in ("server1", OWNER):
        await large.net.stop(node_id)
        body, _ = await large.listed(ANA)
        assert [each["node"] for each in body["missing"]] == [node_id]
        await large.net.start(node_id)
        large.watch(node_id)
        await large.settle("nobody")
        await large.settle(ANA, OWNER)
        assert {name: await large.ids(name) for name in booked} == booked


@pytest.mark.parametrize("limits", [Limits(small_network_nodes=2, home_find_ms=5_000, home_marks_max=5)])
async def test_an_owner_with_too_many_marks_is_always_asked(large: Watched) -> None:
    await large.settle(CAI)
    await large.book(ANA)
    booked = await large.book(BIA)
    assert (await large.listed(CAI))[1] == {OWNER}
    assert await large.ids(BIA) == [booked]


async def test_an_owner_with_a_newer_ring_still_tells_the_earlier_directory_nodes(large: Watched) -> None:
    await large.settle(ANA)
    large.net.nodes[OWNER].view.know("server0")
    for name in (ANA, BIA, CAI):
        assert [await large.book(name)] == await large.ids(name)


async def test_a_companys_driver_reaches_no_directory_node_and_is_still_listed(large: Watched) -> None:
    await large.settle(BIA)
    booked = await large.book(ANA, OWNER)
    own = await large.net.caller(large.net.token(Role.DRIVER, ANA, OWNER, OTHER), OWNER).get("/v1/reservations")
    assert [each["id"] for each in own.body["items"]] == [booked]
    await large.settle(BIA, OWNER, OTHER)
    assert not [each for _, each in large.received if mark_of(ANA) in getattr(each, "marks", ())]
    assert not large.net.nodes["server1"].directory._index._owners
    assert await large.ids(ANA) == [booked]


async def test_directory_nodes_forget_an_erased_driver(large: Watched) -> None:
    await large.book(ANA)
    kept = await large.book(BIA)
    await large.settle(ANA, OWNER)
    erased = await large.net.operator(at=OWNER).send("POST", "/v1/erasures", {"driver_id": ANA})
    assert erased.status < 300, erased.body
    await until(lambda: large.messages("revoke"))
    await large.settle(ANA)
    assert await large.ids(BIA) == [kept]


async def test_only_a_node_sends_directory_messages_and_only_as_itself(large: Watched) -> None:
    net = large.net
    node = net.caller(net.token(Role.NODE, OTHER))
    for caller, sender, status in ((net.operator(), "root", 403), (node, OWNER, 403), (node, OTHER, 200)):
        assert (await caller.send("POST", "/v1/home-messages", {"kind": "revoke", "sender": sender})).status == status
    too_many = {"kind": "register", "sender": OTHER, "marks": list(range(1_001))}
    assert (await node.send("POST", "/v1/home-messages", too_many)).status == 422


async def add_company_key(net: Companies, node_id: str) -> None:
    keys = json.loads(net.keys.read_text())["keys"]
    write_key_file(net.keys, [*keys, new_key(Algorithm.EDDSA, [Role.OPERATOR], nodes=[node_id])], is_new=False)
    net.hand_out_keys()
    await until(lambda: all(node.directory.network.is_company_node(node_id) for node in net.nodes.values()))


async def test_a_directory_node_doesnt_tell_a_companys_node_where_a_driver_has_booked(large: Watched) -> None:
    net = large.net
    booked = await large.book(ANA)
    await large.settle(ANA, OWNER)
    ring = net.nodes[LISTER].directory.network.ring()
    find = {"kind": "find", "sender": LISTER, "ring": ring.id, "marks": [mark_of(ANA)]}
    foreign_node = net.caller(net.token(Role.NODE, LISTER), "server1")
    assert (await foreign_node.send("POST", "/v1/home-messages", find)).body["nodes"] == [OWNER]
    await add_company_key(net, LISTER)
    assert (await foreign_node.send("POST", "/v1/home-messages", find)).body["nodes"] is None
    assert await large.ids(ANA) == [booked]


async def test_a_companys_node_gets_no_marks_as_a_directory_node(large: Watched) -> None:
    await add_company_key(large.net, "server1")
    booked = await large.book(ANA)
    directory = large.net.nodes["server1"].directory
    await directory.prepare()
    assert await large.ids(ANA) == [booked]
    assert large.messages("pull")
    assert not directory._index._owners
    assert not large.messages("register") + large.messages("find")


async def test_a_list_stays_complete_at_a_node_that_doesnt_know_a_directory_nodes_new_key_yet(large: Watched) -> None:
    await large.settle(ANA)
    large.net.nodes[OWNER].directory.network.is_company_node = lambda node_id: node_id == "server1"
    booked = await large.book(ANA)
    assert await large.ids(ANA) == [booked]
