"""What keeps prices right when changes of tariffs overlap with the disk, a crash or a late report."""

import asyncio
from contextlib import contextmanager

import pytest

from nodes.actors.point_actor import PointActor
from nodes.features.tariffs.catalog import offer_at
from tests.nodes.running import CENTRO, ok, running_node
from tests.support.waiting import until

POINT_ID = "server1.centro-01"


async def put(client, name, energy, **more):
    return await client.send("PUT", f"/v1/tariffs/{name}", {"currency": "BRL", "energy": energy} | more)


async def with_staff(client):
    await ok(client, "PUT", "/v1/groups/staff", {"drivers": ["ana"]})
    await put(client, "cheap", 0.10)
    await put(client, "standard", 0.30, groups={"staff": "cheap"})
    await client.create(tariff="standard")


@contextmanager
def held_disk(node):
    is_released = asyncio.Event()
    append = node.store.append

    async def append_later(batch):
        await is_released.wait()
        await append(batch)

    node.store.append = append_later
    try:
        yield
    finally:
        is_released.set()


async def a_moment(node):
    """Return a time that is after all changes so far, and before all later ones."""
    at_ms = node.clock.now_ms() + 1
    await until(lambda: node.clock.now_ms() > at_ms)
    return at_ms


async def test_a_start_reprices_a_point_that_a_crash_has_left_with_the_former_version(tmp_path, monkeypatch):
    async with running_node(tmp_path) as client:
        await with_staff(client)
        with monkeypatch.context() as patch:
            patch.setattr(PointActor, "reprice", lambda _: None)
            await put(client, "standard", 0.50)
        assert client.node.actor.point(POINT_ID).spec.price_per_kwh_minor == 30
    async with running_node(tmp_path) as client:
        assert client.node.actor.point(POINT_ID).spec.price_per_kwh_minor == 50


async def test_a_change_is_settled_only_on_disk(client):
    with held_disk(client.node):
        client.node.tariffs.put_group("staff", ["ana"])
        settled = asyncio.ensure_future(client.node.tariffs.settled())
        await a_moment(client.node)
        assert not settled.done()
    await settled


@pytest.mark.parametrize("changed", ["group", "tariff"])
async def test_a_late_start_pays_by_a_version_that_was_replaced_before_it_reached_the_disk(client, changed):
    node = client.node
    await with_staff(client)
    point = node.actor.point(POINT_ID)
    requests = []

    async def let_bea_pay(cents):
        if changed == "group":
            node.tariffs.put_group("staff", ["bea"] if cents == 10 else [])
        else:
            requests.append(asyncio.ensure_future(ok(client, "PATCH", CENTRO, {"price_per_kwh_minor": cents})))
            await until(lambda: point.spec.price_per_kwh_minor == cents)

    with held_disk(node):
        await let_bea_pay(10)
        began_ms = await a_moment(node)
        await let_bea_pay(30)
        offer = asyncio.ensure_future(offer_at(node.actor, node.store, point, "bea", began_ms))
        await a_moment(node)
        await node.store.read(lambda _connection: None)  # a read that didn't wait for the disk has ended by now
    assert (await offer).price_per_kwh_minor == 10
    await asyncio.gather(*requests)


async def test_the_limit_of_tariffs_refuses_only_a_new_name(client, monkeypatch):
    monkeypatch.setattr("nodes.features.tariffs.catalog.TARIFFS_MAX", 2)
    await with_staff(client)
    assert "at most 2 tariffs" in str((await put(client, "third", 0.2)).body)
    assert (await put(client, "cheap", 0.2)).status == 200


async def test_an_unchanged_group_gets_no_new_version(client):
    members = (["ana", "bea"], ["bea", "ana", "ana"], ["ana"])
    assert [client.node.tariffs.put_group("staff", drivers).version for drivers in members] == [1, 1, 2]
