"""What a node can do with its own key and an operator's expired token, used link or signed-out device: nothing."""

import asyncio
from collections.abc import AsyncIterator
from dataclasses import replace
from pathlib import Path

import pytest
import pytest_asyncio

from nodes.auth.grants import Authority, Secret, new_grant, new_seal, read_chain, token_with
from nodes.auth.keys import read_keys
from nodes.auth.tokens import Grant, sign, unverified_claims
from nodes.features.drivers.blocks import device_subject, driver_subject, erasure_subject
from nodes.features.drivers.notices import _notice, _Statement
from nodes.requests.principal import Role
from nodes.util.clocks import MachineTime
from sim.cli import app
from tests.nodes.features.drivers.companies import Companies, companies, cookie_of, kind_of, token_of
from tests.nodes.features.drivers.grants import HOUR_MS, authority_of, is_taken, node_key, now_ms, token_from
from tests.support.cli_runner import CliRunner
from tests.support.waiting import until

pytestmark = pytest.mark.asyncio(loop_scope="module")


@pytest_asyncio.fixture(scope="module", loop_scope="module")
async def net(tmp_path_factory) -> AsyncIterator[Companies]:
    async with companies(tmp_path_factory.mktemp("companies")) as running:
        yield running


async def link(net, *options):
    """Return the code of an operator's link for server1."""
    arguments = [
        "invite",
        "--keys",
        str(net.keys),
        "--sub",
        "iara",
        "--url",
        "http://a/ui/",
        "--at",
        "server1",
        *options,
    ]
    done = await asyncio.to_thread(CliRunner().invoke, app, arguments)
    assert done.exit_code == 0, done.output
    return done.output.strip().partition("#/invite/")[2]


def authority_of_link(code):
    _, secret, chain = code.split(".", 2)
    return Authority(chain, Secret(secret))


@pytest.mark.parametrize("nodes", [(), ("server1",), ("server1", "server2")])
async def test_an_expired_token_erases_and_unblocks_nobody(net, monkeypatch, nodes):
    issued_ms = now_ms(net) + HOUR_MS
    clock = net.nodes["server1"].clock
    old = authority_of(token_from(net, issued_ms, *nodes))
    monkeypatch.setattr(clock, "now_ms", lambda: issued_ms + 2 * HOUR_MS)
    for subject in (erasure_subject("olavo"), driver_subject("olavo")):
        for countersigner in (None, node_key(net)):
            assert not await is_taken(net, old, subject, issued_ms + 1, blocked=False, countersigner=countersigner)
    assert not await is_taken(net, old, driver_subject("olavo"), issued_ms + 1)
    assert net.nodes["server1"].drivers.erasure_of("olavo") is None


async def test_a_token_for_one_company_signs_nothing_at_a_competitors_node(net):
    valid = authority_of(token_from(net, now_ms(net), "server1"))
    assert not await is_taken(net, valid, driver_subject("paulo"), now_ms(net), countersigner=node_key(net))
    secret = Secret()
    to = Grant("recarga", Role.DRIVER, "paulo", frozenset(["server1"]))
    grant = new_grant(secret, to, now_ms(net), 600, node="server2")
    assert await net.statuses(token_with(node_key(net), grant, valid.sign(grant), secret)) == [401, 401]


async def test_a_late_block_counts_if_a_node_of_its_token_has_countersigned_it(net):
    """So a block arrives after a partition that lasts longer than its token."""
    issued_ms = now_ms(net) - 2 * HOUR_MS
    old = authority_of(token_from(net, issued_ms))
    subject = driver_subject("quim")
    assert not await is_taken(net, old, subject, issued_ms + 1)
    assert not await is_taken(net, old, subject, now_ms(net), countersigner=node_key(net)), "dated after its expiry"
    assert await is_taken(net, old, subject, issued_ms + 1, countersigner=node_key(net))
    token = net.token(Role.DRIVER, "quim")
    assert (await net.caller(token).get("/v1/session")).status == 403
    await net.nodes["server1"].actor.flushed()  # the refusal doesn't wait until the name is stored
    (listed,) = (await net.operator().get("/v1/drivers?like=quim")).body["items"]
    assert listed["blocked"], "nobody had told this node the name"
    await net.block("quim", blocked=False)
    assert await net.statuses(token) == [200, 200]


@pytest.mark.parametrize("options", [(), ("--node", "server1", "--node", "server2")])
async def test_a_used_link_signs_nothing(net, options):
    code = await link(net, *options)
    device = token_of(await net.accept(code))
    used = authority_of_link(code)
    own_seal = replace(used, seal=new_seal(node_key(net), used.secret))
    other_seal = replace(used, seal=authority_of(token_of(await net.accept(await link(net)))).seal)
    guessed = replace(used, seal=f"{Secret().text}~{authority_of(device).seal.partition('~')[2]}")
    secret = Secret()
    to = Grant("recarga", Role.DRIVER, "rita", frozenset(["server1", "server2"]))
    grant = new_grant(secret, to, now_ms(net), 600, node="server2")
    for forger in (used, own_seal, other_seal, guessed):
        assert not await is_taken(net, forger, driver_subject("rita"), now_ms(net), countersigner=node_key(net))
        assert await net.statuses(token_with(node_key(net), grant, forger.sign(grant), secret)) == [401, 401]

    at_other_node = net.caller(device, "server2")
    name = f"rui{len(options)}"
    phone = await net.phone(name, at_other_node)
    assert await net.statuses(phone) == [200, 200]
    assert await net.block(name, at_other_node) == []
    assert await net.statuses(phone) == [403, 403]


async def test_a_device_without_a_seal_is_refused_but_its_stored_blocks_are_passed_on(net):
    used = authority_of_link(await link(net))
    grant = read_chain(used.chain, read_keys(net.keys.read_bytes(), "keys"), "recarga")
    claims = {"jti": grant.jti, "grants": used.chain, "secret": used.secret.text}
    to = Grant("recarga", Role.OPERATOR, "iara")
    older = sign(node_key(net, "server1"), to, grant.iat * 1000, grant.exp - grant.iat, claims)
    assert await net.statuses(older) == [401, 401]
    assert await is_taken(net, used, driver_subject("saulo"), now_ms(net), sender="server1", at="server2")


async def test_a_link_is_not_taken_by_a_node_that_its_token_is_not_for(net):
    arguments = [
        "invite",
        "--keys",
        str(net.keys),
        "--sub",
        "a",
        "--url",
        "http://a/",
        "--at",
        "server1",
        "--node",
        "server2",
    ]
    done = await asyncio.to_thread(CliRunner().invoke, app, arguments)
    assert (done.exit_code, "server1 would get a token that isn't for it" in done.output) == (2, True)


async def test_a_notice_dated_in_the_future_is_refused_and_a_stored_one_can_be_lifted(net):
    authority = authority_of(token_from(net, now_ms(net)))
    assert not await is_taken(net, authority, driver_subject("tito"), now_ms(net) + HOUR_MS // 2)
    said = _Statement(subject=driver_subject("tito"), is_blocked=True, at_ms=now_ms(net) + 4_000 * HOUR_MS)
    for nodes in (None, frozenset(["server1"])):  # as version 0.3.0 has stored them
        await net.nodes["server1"].drivers.take([_notice(said, f"stored for {nodes}", nodes)])
    token = net.token(Role.DRIVER, "tito")
    await net.stop("server1")
    await net.start("server1")
    assert await net.statuses(token) == [403, 200]
    await net.block("tito", blocked=False)
    assert await net.statuses(token) == [200, 200]
    await net.stop("server1")
    await net.start("server1")
    assert await net.statuses(token) == [200, 200]


async def test_signing_out_ends_a_drivers_device_at_every_node(net):
    phone = await net.phone("ulla")
    tablet = await net.phone("ulla")
    own, other = (device_subject(unverified_claims(each)["jti"]) for each in (phone, tablet))
    for subject in (other, driver_subject("ulla"), erasure_subject("ulla")):
        assert not await is_taken(net, authority_of(phone), subject, now_ms(net))
    signed_out = await net.caller(phone, "server2").send("DELETE", "/v1/session")
    assert (signed_out.status, "Max-Age=0" in cookie_of(signed_out)) == (204, True)
    assert (await net.statuses(phone), await net.statuses(tablet)) == ([401, 401], [200, 200])
    operator = authority_of(token_from(net, now_ms(net)))
    assert not await is_taken(net, operator, own, now_ms(net) + 1_000, blocked=False)


async def test_a_device_for_one_company_signs_out_through_any_node(net):
    phone = await net.phone("vera", net.operator("server1"))
    assert (await net.caller(phone, "server2").send("DELETE", "/v1/session")).status == 204
    assert (await net.caller(phone).get("/v1/session")).status == 401


async def test_an_operators_device_that_is_signed_out_signs_nothing(net, monkeypatch):
    device = token_of(await net.accept(await link(net)))
    phone = await net.phone("walter", net.caller(device))
    assert (await net.caller(device).send("DELETE", "/v1/session")).status == 204
    assert (await net.statuses(device), await net.statuses(phone)) == ([401, 401], [200, 200])
    later_ms = now_ms(net) + HOUR_MS
    monkeypatch.setattr(net.nodes["server1"].clock, "now_ms", lambda: later_ms)
    assert not await is_taken(
        net, authority_of(device), driver_subject("walter"), later_ms, countersigner=node_key(net)
    )


async def test_signing_out_leaves_a_printed_token_valid(net):
    token = net.token(Role.OPERATOR, "script")
    assert (await net.caller(token).send("DELETE", "/v1/session")).status == 204
    assert await net.statuses(token) == [200, 200]


async def test_a_node_that_was_down_takes_an_erasure_whose_token_has_expired_since(tmp_path: Path, monkeypatch):
    async with companies(tmp_path) as net:
        assert (await net.operator(at="server2").send("PUT", "/v1/cards/04AA", {"driver_id": "xana"})).status == 200
        await net.stop("server2")
        assert (await net.operator().send("POST", "/v1/erasures", {"driver_id": "xana"})).status == 200
        later_ms = now_ms(net) + 2 * HOUR_MS
        monkeypatch.setattr(MachineTime, "now_ms", lambda _: later_ms)
        monkeypatch.setattr(net.nodes["server1"].clock, "now_ms", lambda: later_ms)
        await net.start("server2")
        await until(lambda: net.nodes["server2"].drivers.erasure_of("xana"))
        assert kind_of(await net.caller(token_from(net, later_ms - 2 * HOUR_MS)).get("/v1/cards")) == "unauthenticated"
