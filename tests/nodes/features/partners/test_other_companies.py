"""What another company's node sends doesn't keep a node from serving. A and C are one company, and B is another."""

import asyncio
from contextlib import AsyncExitStack, asynccontextmanager
from dataclasses import replace

import aiohttp
import orjson
import pytest

from nodes.auth.algorithm import Algorithm
from nodes.auth.grants import operator_token
from nodes.auth.key_file import signing_key, write_key_file
from nodes.auth.keys import new_key
from nodes.auth.tokens import Grant, sign
from nodes.cluster.gossip import anti_entropy
from nodes.cluster.gossip.messages import encode_event
from nodes.cluster.gossip.topics import Kind, node_topic
from nodes.cluster.gossip.view import View
from nodes.config import Limits
from nodes.domain.billing.rules import credit_of
from nodes.domain.cluster import NodeState
from nodes.domain.commands import Cancel, CommitStop, PrepareStop, Reserve
from nodes.domain.partners.contract import contract_id
from nodes.errors import PeerUnreachable
from nodes.features.partners.contracts import CONTRACT_TOKEN
from nodes.features.partners.messages import Entry
from nodes.features.trips.replies import checked_preparation
from nodes.features.trips.responses import is_unknown
from nodes.ports import Message
from nodes.requests.actions import ReadBookings, ReadDecision, ReadPoint, ReadStop
from nodes.requests.claims import PING_PAYLOAD, Claim
from nodes.requests.principal import Role
from nodes.requests.request import Request
from nodes.responses.problems import STALE_EPOCH, problem
from nodes.responses.response import Response
from nodes.util.clocks import MachineTime
from tests.nodes.attacks.network import Caller
from tests.nodes.features.drivers.companies import Companies, companies
from tests.nodes.features.partners.companies import (
    A,
    B,
    C,
    agree,
    charge,
    driver,
    issue,
    last_bill,
    ok,
    operator,
    reasons,
    statement,
)
from tests.nodes.running import POINT
from tests.support.waiting import until

pytestmark = pytest.mark.slow

MAX = 2**53 - 1
NOWHERE = "http://127.0.0.1:1"


class GuideKeys(Companies):
    """As in the guide: one key for each company's people, and none for all nodes."""

    def hand_out_keys(self):
        people = [Role.DRIVER, Role.OPERATOR]
        keys = [new_key(Algorithm.EDDSA, people, None, nodes) for nodes in ([A, C], [B])]
        write_key_file(self.keys, keys, is_new=False)
        super().hand_out_keys()

    def token(self, role, sub, *nodes, has_grant=True):
        limit = frozenset(nodes)
        make = operator_token if role is Role.OPERATOR else sign
        key = signing_key(self.keys, (role, sub), limit)
        return make(key, Grant("recarga", role, sub, limit), MachineTime().now_ms(), 3_600)


@asynccontextmanager
async def guide(folder, node_ids):
    async with aiohttp.ClientSession(cookie_jar=aiohttp.DummyCookieJar()) as session, AsyncExitStack() as stack:
        net = GuideKeys(folder, session, node_ids)
        for node_id in node_ids:
            stack.push_async_callback(net.stop, node_id)
            await net.start(node_id)
            await ok(operator(net, node_id).send("POST", "/v1/points", {"id": "a", **POINT}), 201)
        await all_alive(net)
        assert net.nodes[A].foreign_nodes.includes(B)
        yield net


async def all_alive(net):
    await until(lambda: all(each.state == "ALIVE" for node in net.nodes.values() for each in node.view.nodes.values()))


@pytest.fixture
async def two(tmp_path):
    async with guide(tmp_path, (A, B)) as net:
        yield net


@pytest.fixture
async def three(tmp_path):
    async with guide(tmp_path, (A, B, C)) as net:
        assert not net.nodes[A].foreign_nodes.includes(C)
        yield net


def foreign_node(net, at=A, **headers):
    token = net.nodes[B].membership.peers._peers._own_token(at)
    return Caller(net.session, net.nodes[at], {"Authorization": f"Bearer {token}", **headers})


def as_guest(net, number=0):
    contract = contract_id(number.to_bytes(4) + bytes(8), B)
    return foreign_node(net, **{"Recarga-On-Behalf-Of": CONTRACT_TOKEN + contract})


def ana(net, at=A):
    return net.caller(net.token(Role.DRIVER, "ana", A, C), at)


def lie(net, kind, make):
    """Have B answer requests of that kind with ``make(its honest answer)``."""
    dispatcher = net.nodes[B].dispatcher
    honest = dispatcher.handle

    async def handle(request, *, forwarded_by=None):
        response = await dispatcher.catch_errors(honest(request, forwarded_by=forwarded_by))
        return make(response) if isinstance(request.action, kind) and forwarded_by else response

    dispatcher.handle = handle


def says(status, body):
    return lambda _: Response(status, orjson.dumps(body))


def changed(**members):
    return lambda response: Response(response.status, orjson.dumps(response.json() | members))


def window(net, hours=10):
    start_ms = net.nodes[A].clock.now_ms() + hours * 3_600_000
    return {"start_ms": start_ms, "end_ms": start_ms + 1_800_000}


async def tell(net, *claims, at=A):
    payload = replace(net.nodes[B].membership.write(at, None), news=claims)
    await ok(
        foreign_node(net, at).send("POST", "/v1/ping", {"tidings": PING_PAYLOAD.dump_python(payload, mode="json")})
    )


async def prepare(net, at=A, **more):
    body = {"point_id": f"{at}.a", "trip_id": f"{B}.trip.t1-1", "stop": 0, "driver_id": "ana", **window(net), **more}
    return await foreign_node(net, at).send("POST", "/v1/stops", body, Idempotency_Key="stop")


# Trips


@pytest.mark.parametrize("decision", [says(200, {}), says(503, {"type": "x"})])
async def test_a_reply_without_a_decision_leaves_a_stop_in_doubt(two, decision):
    await agree(two)
    lie(two, ReadDecision, decision)
    lie(two, ReadStop, says(200, {}))
    prepared = await prepare(two, driver_id=contract_id(bytes(12), B), points=[f"{B}.a"])
    in_doubt = two.nodes[A].trips.in_doubt
    assert await in_doubt._decision(in_doubt._stop(prepared.body["id"])) is None


@pytest.mark.parametrize(
    "make",
    [
        says(201, {}),
        says(409, {"type": "x"}),
        says(409, {"type": "x\0", "detail": ""}),
        says(409, {"type": "x", "detail": "x" * 70_000}),
        lambda response: Response(200, response.body),
        changed(point_id=5),
        changed(point_id=f"{A}.a"),
        changed(id=f"{A}.a.r1-1"),
        changed(id=f"{B}.a.x"),
        changed(end_ms=1),
        changed(price_per_kwh_minor="x"),
    ],
)
def test_a_reply_to_a_prepare_that_doesnt_fit_counts_as_lost(make):
    asked = PrepareStop(f"{A}.trip.t1-1", 0, "ana", 1_000, 2_000)
    stop = {"id": f"{B}.a.r1-1", "point_id": f"{B}.a", "start_ms": 1_000, "end_ms": 2_000, "created_ms": 0}
    honest = says(201, stop | {"price_per_kwh_minor": 1, "currency": "BRL", "witness": [1, 1]})(None)
    assert checked_preparation(honest, f"{B}.a", asked) is honest
    assert is_unknown(checked_preparation(make(honest), f"{B}.a", asked))


async def test_a_coordinator_aborts_a_trip_whose_stop_comes_back_malformed(two):
    await agree(two)
    lie(two, PrepareStop, changed(point_id=5))
    coordinator = two.nodes[A].trips.coordinator
    coordinator._limits = replace(coordinator._limits, trip_decide_ms=500)
    stops = [{"point_id": f"{B}.a", **window(two)}]
    await driver(two, "ana").send("POST", "/v1/trips", {"stops": stops}, Idempotency_Key="t")
    assert [trip["status"] for trip in (await ok(driver(two, "ana").get("/v1/trips")))["items"]] == ["ABORTED"]


async def test_a_stranger_cant_book_in_an_own_drivers_name(two):
    prepared = await prepare(two)
    if prepared.status == 201:
        await foreign_node(two).send("POST", f"/v1/stops/{prepared.body['id']}/commit", {"trip_id": f"{B}.trip.t1-1"})
    hers = (await ok(driver(two, "ana").get("/v1/reservations")))["items"]
    own = await driver(two, "bia").send(
        "POST", "/v1/reservations", {"point_id": f"{A}.a", **window(two)}, Idempotency_Key="k"
    )
    assert (prepared.status, [each["status"] for each in hers], own.status) == (403, [], 201)


async def test_a_stranger_cant_take_the_keys_of_own_trips(two):
    await foreign_node(two).send("DELETE", f"/v1/reservations/{A}.a.r1-999", Idempotency_Key=f"{A}.trip.t1-1/0.0")
    stops = [{"point_id": f"{A}.a", **window(two)}]
    await ok(driver(two, "ana").send("POST", "/v1/trips", {"stops": stops}, Idempotency_Key="t"), 201)


async def test_a_stranger_cant_cancel_a_stop_through_its_coordinator(three):
    stops = [{"point_id": f"{A}.a", **window(three)}, {"point_id": f"{C}.a", **window(three, 12)}]
    trip = await ok(ana(three).send("POST", "/v1/trips", {"stops": stops}, Idempotency_Key="t"), 201)
    await until(lambda: not len(three.nodes[A].trips.coordinator))
    path = f"/v1/reservations/{trip['stops'][1]['id']}"
    reply = await foreign_node(three).send("DELETE", path)
    assert ((await ok(ana(three).get(path)))["status"], reply.body.get("driver_id")) == ("RESERVED", None)


async def test_unanswered_commits_block_only_trips_to_that_partner(two):
    async def plan(owner, hours):
        stops = [{"point_id": f"{owner}.a", **window(two, hours)}]
        return (
            await driver(two, "ana").send("POST", "/v1/trips", {"stops": stops}, Idempotency_Key=f"t{hours}")
        ).status

    await agree(two)
    lie(two, CommitStop, says(503, {"type": "x"}))
    coordinator = two.nodes[A].trips.coordinator
    coordinator._limits = replace(coordinator._limits, trips_max=4)
    assert [await plan(B, 10), await plan(B, 12), await plan(A, 14)] == [201, 503, 201]


async def test_a_stranger_stores_no_trips(two):
    before = two.nodes[A].actor.journal.ver
    for number in range(5):
        stops = [{"point_id": f"{A}.a", **window(two)}]
        await as_guest(two, number).send("POST", "/v1/trips", {"stops": stops}, Idempotency_Key="t")
    assert two.nodes[A].actor.journal.ver == before


async def test_a_stranger_cant_take_all_event_streams(two):
    url = f"{two.nodes[A].url}/v1/events"
    async with aiohttp.ClientSession(connector=aiohttp.TCPConnector(limit=0)) as session, AsyncExitStack() as stack:
        token = two.nodes[B].membership.peers._peers._own_token(A)
        for number in range(256):
            behalf = CONTRACT_TOKEN + contract_id((number // 8).to_bytes(4) + bytes(8), B)
            headers = {"Authorization": f"Bearer {token}", "Recarga-On-Behalf-Of": behalf}
            await stack.enter_async_context(session.get(url, headers=headers))
        async with session.get(url, headers={"Authorization": f"Bearer {two.token(Role.DRIVER, 'ana', A)}"}) as own:
            assert own.status == 200


# Relayed replies


async def test_a_relayed_stale_epoch_doesnt_fence(three):
    await agree(three, A, B)
    await agree(three, C, B)
    await three.stop(A)
    await three.start(A)  # epoch 2, and C has epoch 1
    await all_alive(three)
    lie(three, Reserve, lambda _: problem(STALE_EPOCH, "x", epoch=2, vouched=True))
    await ana(three, C).send("POST", "/v1/reservations", {"point_id": f"{B}.a", **window(three)}, Idempotency_Key="k")
    assert (three.nodes[C].fencing.refusal, (await three.caller(at=C).get("/readyz")).status) == (None, 200)


# Membership


@pytest.mark.parametrize("state", [NodeState.DEAD, NodeState.REMOVED])
async def test_news_dont_bury_a_sibling(three, state):
    await ok(
        ana(three).send("POST", "/v1/reservations", {"point_id": f"{C}.a", **window(three)}, Idempotency_Key="k"), 201
    )
    await tell(three, Claim(C, state, MAX, 0))
    await three.stop(C)
    await three.start(C)
    for _ in range(2):
        await three.nodes[A].membership.prober.reach(C)
        await three.nodes[C].membership.prober.reach(A)
    listed = await ok(ana(three).get("/v1/reservations"))
    pending = await three.block("bia", three.operator(A, C))
    await until(lambda: three.nodes[C].drivers.is_blocked("bia"))
    found = three.nodes[A].view.nodes[C].state, len(listed["items"]), len(listed["missing"]), pending
    assert (*found, three.nodes[C].drivers.is_blocked("bia")) == ("ALIVE", 1, 0, [], True)


async def test_the_highest_incarnation_doesnt_end_pings(three):
    await tell(three, Claim(A, NodeState.SUSPECT, 1, MAX))
    reached = await three.nodes[C].membership.prober.reach(A), await three.nodes[A].membership.prober.reach(C)
    assert reached == (True, True)


async def test_a_foreign_node_is_told_of_a_refutation_once_in_an_interval(two):
    members = two.nodes[A].membership.members
    doubted = []
    members._on_doubt = doubted.append
    members._limits = replace(members._limits, probe_interval_ms=10**9)
    first = members.claim.incarnation
    for incarnation in range(first, first + 3):
        await tell(two, Claim(A, NodeState.ALIVE, 1, incarnation))
        assert members.claim.incarnation == incarnation
        await tell(two, Claim(A, NodeState.SUSPECT, 1, incarnation))
    assert (members.claim.incarnation, doubted) == (first + 3, [B])


@pytest.mark.parametrize("has_key_for_all", [False, True])
async def test_a_foreign_node_introduces_no_invented_node_and_moves_no_sibling(tmp_path, has_key_for_all):
    async with (companies if has_key_for_all else guide)(tmp_path, (A, B, C)) as net:
        await agree(net)
        node = net.nodes[A]
        verified = []
        node.membership.prober.verify = verified.append
        node.view.nodes[C].is_configured = False  # C has A as its --peer, but not the reverse
        await tell(net, *(Claim(name, NodeState.SUSPECT, 1, 0, NOWHERE) for name in ("ghost", C)))
        assert (sorted(node.view.nodes), node.view.nodes[C].url, verified) == ([B, C], net.nodes[C].url, [])


async def test_a_foreign_node_speaks_for_its_own_company_and_introduces_others_that_the_keys_name(two):
    node = two.nodes[A]
    verified = []
    node.foreign_nodes._key_limits = lambda: [frozenset(nodes) for nodes in ([A, C], [B, "second"], ["third"])]
    node.membership.prober.verify = verified.append
    await tell(two, *(Claim(name, NodeState.LEFT, 1, 0, NOWHERE) for name in (C, "second", "third")))
    assert (sorted(node.view.nodes), [claim.node for claim in verified]) == (["second", B], ["third"])
    node.view.configure("third", NOWHERE)
    await tell(two, Claim("third", NodeState.LEFT, 1, 0, NOWHERE))
    assert (len(verified), node.view.nodes["third"].state) == (1, NodeState.UNKNOWN)


async def test_an_address_with_a_login_is_unreachable(two):
    url = two.nodes[B].url.replace("://", "://u:p@")
    with pytest.raises(PeerUnreachable, match="not a node's URL"):
        await two.nodes[A].membership.peers.ask(B, url, Request(f"{B}.a", ReadPoint()), 5_000)


async def test_a_foreign_nodes_points_get_only_their_share_of_the_view(three):
    view = three.nodes[A].view
    await until(lambda: len(view.points) == 2)
    view._limits = replace(view._limits, view_points_max=8)
    for owner, fitting in ((B, [True, False, False]), (C, [True, True, True])):
        point = view.points[f"{owner}.a"]
        assert [view.put(f"{owner}.p{number}", point.version, point.data) for number in range(3)] == fitting
    view.forget(f"{B}.p0")
    assert view.put(f"{B}.p1", point.version, point.data)
    assert not view.put(f"{B}.p1", point.version, point.data.model_copy(update={"busy": [(1, 2)]}))


async def test_a_foreign_node_holds_anti_entropy_only_for_a_time(two, monkeypatch):
    async def hang(*_):
        await asyncio.Event().wait()

    node = two.nodes[A]
    monkeypatch.setattr(anti_entropy, "_FOREIGN_PULL_S", 0.01)
    monkeypatch.setattr(node.anti_entropy, "_pull", hang)
    node.view.nodes[B].is_missing = True
    await node.anti_entropy._sync(B)
    assert node.anti_entropy.failures > 0


# Lists


async def test_a_list_survives_a_deep_member(two):
    await agree(two)
    await ok(driver(two, "ana").reserve(f"{B}.a"), 201)
    deep = b'"x":' + b"[" * 300 + b"]" * 300 + b',"point_id"'
    lie(two, ReadBookings, lambda response: Response(200, response.body.replace(b'"point_id"', deep, 1)))
    assert (await driver(two, "ana").get("/v1/reservations")).status == 200


@pytest.mark.parametrize(("kind", "outcome"), [("x", "news"), ('x\ndata: {"forged":1}\n', "malformed")])
def test_gossip_with_a_line_break_in_its_type_is_dropped(kind, outcome):
    view = View(A, "recarga", Limits())
    payload = encode_event(
        type_=kind, node=B, subject=B, epoch=1, ver=9, pointseq=0, now_ms=0, data={"points_hash": "x"}
    )
    view.hear(Message(node_topic("recarga", B, Kind.DIGEST), payload), (1, 0), 0)
    assert view.counts == {outcome: 1}


# Money


async def test_a_credit_of_a_negative_bill_isnt_owed(two):
    await agree(two)
    await charge(two, driver(two, "ana"), f"{B}.a")
    bill = await last_bill(two)
    month = (await statement(two, A, B))["month"]
    negative = replace(bill, id=f"{B}.b2", number=2, session_id=None, reservation_id=None, incl_minor=-360_000)
    credit = replace(credit_of(negative), id=f"{B}.b3", number=3)
    entries = [Entry(sequence=2, month="2999-12", bill=negative), Entry(sequence=3, month=month, bill=credit)]
    await sends(two, entries)
    found = await statement(two, A, B)
    assert found["payable"][0]["incl_minor"] == 1_890


async def sends(net, entries):
    """Have B's Sync bring these entries once, and B echo A's totals."""
    partners = net.nodes[B].partners
    honest = partners.exchange.respond

    async def respond(sender, message):
        reply = await honest(sender, message)
        reply.entries = [entries.pop(0) for _ in list(entries)]
        return reply

    async def totals(_partner, theirs):
        return type(theirs)(sent_key="x", received_key="x", months={})

    partners.exchange.respond = respond
    partners.comparisons.respond = totals


async def test_a_cancelled_booking_isnt_billed(two):
    await agree(two)
    await charge(two, driver(two, "ana"), f"{B}.a")
    bill = await last_bill(two)
    booked = await ok(
        driver(two, "ana").send(
            "POST", "/v1/reservations", {"point_id": f"{B}.a", **window(two, 240)}, Idempotency_Key="k"
        ),
        201,
    )
    lie(two, Cancel, changed(released_ms=None))
    assert (await ok(driver(two, "ana").send("DELETE", f"/v1/reservations/{booked['id']}")))["status"] == "CANCELED"
    issue(two, bill, energy_wh=5_000, incl_minor=945)
    found = await statement(two, A, B)
    assert found["payable"][0]["incl_minor"] == 1_890


async def test_a_bill_that_arrives_before_its_bookings_start_is_disputed(two):
    await agree(two)
    await charge(two, driver(two, "ana"), f"{B}.a")
    await ok(
        driver(two, "ana").send("POST", "/v1/reservations", {"point_id": f"{B}.a", **window(two)}, Idempotency_Key="k"),
        201,
    )
    issue(two, await last_bill(two))
    assert await reasons(two) == [None, "it has arrived before its booking's start"]


async def test_a_partners_401_isnt_passed_on(two):
    await agree(two)
    lie(two, Reserve, says(401, {"type": "urn:recarga:problem:unauthenticated"}))
    reply = await driver(two, "ana").send(
        "POST", "/v1/reservations", {"point_id": f"{B}.a", **window(two)}, Idempotency_Key="k"
    )
    assert reply.status != 401


async def test_a_foreign_nodes_word_doesnt_abort_a_stop_of_an_own_trip(three):
    """A prepares a stop at C, and goes down."""
    body = {"point_id": f"{C}.a", "trip_id": f"{A}.trip.t1-1", "stop": 0, "driver_id": "ana", "points": [f"{B}.a"]}
    token = three.nodes[A].membership.peers._peers._own_token(C)
    await three.stop(A)
    lie(three, ReadStop, says(200, {"known": "ABORTED"}))
    stop = await ok(three.caller(token, C).send("POST", "/v1/stops", body | window(three), Idempotency_Key="s"), 201)
    in_doubt = three.nodes[C].trips.in_doubt
    assert await in_doubt._decision(in_doubt._stop(stop["id"])) is None


@pytest.mark.usefixtures("one_running_month")
async def test_a_refund_counts_in_a_month_that_has_begun(two):
    await agree(two)
    await charge(two, driver(two, "ana"), f"{B}.a")
    bill = await last_bill(two)
    month = (await statement(two, A, B))["month"]
    entries = []
    for number in (2, 4, 6):
        credit = replace(credit_of(bill), id=f"{B}.b{number}", number=number, issued_ms=bill.issued_ms + 1)
        bill = replace(bill, id=f"{B}.b{number + 1}", number=number + 1, replaces=bill.id, issued_ms=bill.issued_ms + 2)
        entries += (
            Entry(sequence=number, month="2999-12", bill=credit),
            Entry(sequence=number + 1, month=month, bill=bill),
        )
    await sends(two, entries)
    found = await statement(two, A, B)
    assert found["payable"][0]["incl_minor"] == 1_890
