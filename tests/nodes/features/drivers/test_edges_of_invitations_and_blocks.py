"""The edges of invitations and blocks. The tests share the nodes, not their drivers."""

import asyncio

import pytest
import pytest_asyncio

from nodes.domain.history.erasure import name_digest
from nodes.errors import NodeBusy
from nodes.features.drivers.blocks import driver_subject, erasure_subject
from nodes.requests.principal import Role
from nodes.util.hooks import Observers
from tests.nodes.features.drivers.companies import OPEN, companies, kind_of, token_of
from tests.nodes.features.drivers.grants import HOUR_MS, authority_of, is_taken, node_key, now_ms, token_from
from tests.nodes.running import running_node
from tests.support.waiting import until

pytestmark = pytest.mark.asyncio(loop_scope="module")
KEY = "chosen-by-one-device-1"


@pytest_asyncio.fixture(scope="module", loop_scope="module")
async def net(tmp_path_factory):
    async with companies(tmp_path_factory.mktemp("companies")) as running:
        yield running


async def test_a_device_can_repeat_its_sign_in_for_ten_minutes_only(net, monkeypatch):
    code = await net.invite("ana")
    clock = net.nodes["server1"].clock
    used_ms = clock.now_ms()
    monkeypatch.setattr(clock, "now_ms", lambda: used_ms)
    token = token_of(await net.accept(code, key=KEY))
    monkeypatch.setattr(clock, "now_ms", lambda: used_ms + 599_999)
    assert token_of(await net.accept(code, key=KEY)) == token
    monkeypatch.setattr(clock, "now_ms", lambda: used_ms + 600_000)
    assert kind_of(await net.accept(code, key=KEY)) == "invitation-used"


async def status_of(net, token):
    return (await net.caller(token).get("/v1/session")).status


async def invite(operator, name):
    return await operator.send("POST", "/v1/invitations", {"driver_id": name})


async def test_a_block_ends_known_and_new_tokens_and_open_and_new_invitations(net):
    known = net.token(Role.DRIVER, "bia")
    code = await net.invite("bia")
    assert await status_of(net, known) == 200
    await net.block("bia")
    assert [await status_of(net, token) for token in (known, net.token(Role.DRIVER, "bia"))] == [403, 403]
    opened = await net.caller().send("POST", OPEN, {"code": code})
    assert kind_of(opened) == kind_of(await invite(net.operator(), "bia")) == "driver-blocked"


async def test_an_erasure_ends_tokens_links_and_blocks_but_not_those_of_the_next_driver_of_that_name(net, monkeypatch):
    token = net.token(Role.DRIVER, "caio")
    code = await net.invite("caio")
    blocks = net.nodes["server1"].drivers
    await net.block("caio")
    operator = authority_of(token_from(net, now_ms(net)))
    erased_ms = now_ms(net) + 1
    monkeypatch.setattr(blocks, "on_change", Observers())  # the eraser hasn't come to the driver's data yet
    assert await is_taken(net, operator, erasure_subject("caio"), erased_ms, blocked=False)
    assert (await status_of(net, token), kind_of(await net.accept(code))) == (401, "invitation-invalid")
    monkeypatch.setattr(net.nodes["server1"].clock, "now_ms", lambda: erased_ms + 2_000)
    namesake = await net.phone("caio")
    assert await status_of(net, namesake) == 200
    with monkeypatch.context() as meanwhile:
        meanwhile.setattr(blocks, "erasing", {name_digest("caio")})
        assert await status_of(net, namesake) == 403
    await net.block("caio")
    assert await status_of(net, namesake) == 403


async def test_a_notice_has_no_effect_outside_the_nodes_and_the_time_of_its_token(net):
    of_other_node, valid = (authority_of(token_from(net, now_ms(net), *nodes)) for nodes in (["server2"], []))
    await is_taken(net, of_other_node, driver_subject("davi"), now_ms(net))
    assert not await is_taken(net, valid, driver_subject("davi"), now_ms(net) - HOUR_MS)
    assert await status_of(net, net.token(Role.DRIVER, "davi")) == 200


@pytest.mark.parametrize(("blocked", "late_ms"), [(False, 30_000), (True, HOUR_MS)])
async def test_after_its_token_has_expired_a_block_still_arrives_and_its_end_for_a_minute(
    net, monkeypatch, blocked, late_ms
):
    issued_ms = now_ms(net) + HOUR_MS
    old = authority_of(token_from(net, issued_ms))
    monkeypatch.setattr(net.nodes["server1"].clock, "now_ms", lambda: issued_ms + HOUR_MS + late_ms)
    assert await is_taken(net, old, driver_subject("eva"), issued_ms + 1, blocked=blocked, countersigner=node_key(net))


async def test_a_node_that_is_full_of_notices_takes_only_those_that_replace_one_or_lift_a_block(net, monkeypatch):
    for name, blocked in (("fabio", True), ("gil", False)):
        await net.block(name, blocked=blocked)
    monkeypatch.setattr("nodes.features.drivers.blocks._NOTICES_MAX", 0)
    local = net.operator("server1")
    assert kind_of(await local.send("POST", "/v1/blocks", {"driver_id": "gil", "blocked": False})) == "node-busy"
    await net.block("fabio", local, blocked=False)
    await net.block("gil")
    assert [await status_of(net, net.token(Role.DRIVER, name)) for name in ("fabio", "gil")] == [200, 403]


async def test_invitations_are_limited_in_length_and_number(net, monkeypatch):
    of_many_nodes = net.operator("server1", *(f"a-long-name-of-node-{number}" for number in range(25)))
    assert "too many nodes" in (await invite(of_many_nodes, "hugo")).body["detail"]
    monkeypatch.setattr("nodes.features.drivers.invitations._INVITATIONS_MAX", 0)
    assert kind_of(await invite(net.operator(), "hugo")) == "node-busy"


async def test_a_sign_in_and_a_block_are_confirmed_only_when_they_are_on_disk(net, monkeypatch):
    code = await net.invite("ivo")
    store = net.nodes["server1"].store
    append = store.append
    may_write = asyncio.Event()
    waiting = []

    async def append_later(batch):
        waiting.append(batch)
        await may_write.wait()
        await append(batch)

    monkeypatch.setattr(store, "append", append_later)
    for request in (lambda: net.accept(code), lambda: net.block("ivo", net.operator("server1"))):
        may_write.clear()
        waiting.clear()
        asking = asyncio.create_task(request())
        await until(lambda: waiting)
        for _ in range(3):  # its response would have come before these
            await net.caller().get("/healthz")
        is_early = asking.done()
        may_write.set()
        await asking
        assert not is_early


async def test_a_node_without_keys_knows_no_foreign_link_and_takes_unsigned_notices(tmp_path):
    async with running_node(tmp_path) as client:
        await client.create()
        assert (await client.post(OPEN, {"code": "server1.0123.a.b.c"})).problem == "invitation-invalid"
        notice = f'{{"subject": "{driver_subject("ana")}", "is_blocked": true, "at_ms": 1}}'
        await client.post("/v1/driver-notices", {"items": [notice]})
        assert (await client.reserve()).problem == "driver-blocked"
        assert (await client.get("/v1/driver-notices?for=server2")).body["items"] == [notice]


async def test_a_block_is_sent_again_to_a_node_that_was_too_busy_for_it(tmp_path, monkeypatch):
    async with companies(tmp_path) as net:  # with clocks that have never jumped
        blocks = net.nodes["server2"].drivers
        refusals = iter(range(5))
        take = blocks.take

        async def take_at_last(notices):
            if next(refusals, None) is not None:
                raise NodeBusy("later")
            await take(notices)

        monkeypatch.setattr(blocks, "take", take_at_last)
        monkeypatch.setattr("nodes.features.drivers.blocks._RETRY_S", 0.01)
        await net.block("joana")
        await until(lambda: blocks.is_blocked("joana"))
        assert await net.statuses(net.token(Role.DRIVER, "joana")) == [403, 403]
