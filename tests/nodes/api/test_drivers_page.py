"""Every example of the drivers' page, and on ``recarga up`` of the operators' page too, sent with real ids to each shipped set-up that needs no Docker.

The duo and the trio get the same walk in ``tests/deploy``.
"""

import asyncio
import re
from contextlib import AsyncExitStack
from pathlib import Path
from uuid import uuid4

import pytest

from nodes.config import Metering, NodeConfig
from nodes.requests.principal import Role
from nodes.runtime.assembly import Settings
from nodes.runtime.process import running
from sim.worlds.process import free_port
from tests.nodes.api.example_walk import REFUSED_TO_OPERATORS, walk_operators_page
from tests.nodes.auth.ring import Ring
from tests.nodes.running import running_node
from tests.sim.cli.commands import command, free_ports
from tests.support.drivers_page import ALWAYS_REFUSED, Page, create_point, example_body, operations_in, walk

pytestmark = pytest.mark.slow

DATA = Path(__file__).parents[3] / "data"


@pytest.fixture
async def clients(tmp_path):
    ports = {f"server{number}": free_port() for number in (1, 2, 3)}
    async with AsyncExitStack() as stack:
        found = {}
        for node_id, port in ports.items():
            peers = {other: f"http://127.0.0.1:{at}" for other, at in ports.items() if other != node_id}
            node = running_node(tmp_path, node_id, port=port, peers=peers, points=DATA / f"{node_id}.yaml")
            found[node_id] = await stack.enter_async_context(node)
        yield found


async def operations_of(client):
    return (await Page.open(client.session, client.url)).operations


def new_key():
    return {"Idempotency-Key": uuid4().hex}


def token_of(ring, role, sub):
    return ring.bearer(role, sub)["Authorization"].removeprefix("Bearer ")


@pytest.mark.parametrize("node_id", ["server1", "server2", "server3"])
async def test_every_example_works_on_the_shipped_points(clients, node_id):
    """The shipped companies have no roaming agreement, and only the first has tariffs."""
    also_refused = {"getStatement"} if node_id == "server1" else {"getStatement", "getTariff"}
    assert await walk(clients[node_id].url) == ALWAYS_REFUSED | also_refused


@pytest.mark.parametrize(
    ("metering", "also_refused"), [(Metering.CHARGERS, {"meter", "getBill"}), (Metering.DRIVERS, set())]
)
async def test_every_example_works_with_a_drivers_token(tmp_path, metering, also_refused):
    ring = Ring(tmp_path / "keys.json")
    config = NodeConfig("server1", metering=metering)
    settings = Settings(config, port=free_port(), data=tmp_path, auth_keys=ring.path, points=DATA / "server1.yaml")
    async with running(settings) as node:
        refused = await walk(node.url, token_of(ring, Role.DRIVER, "bia"))
    assert refused == ALWAYS_REFUSED | {"criarPonto"} | also_refused


async def test_a_node_without_points_says_so_and_its_examples_work_with_the_first_point(tmp_path):
    """The servers of the duo begin like this."""
    ring = Ring(tmp_path / "keys.json")
    async with running_node(tmp_path, "server-1", auth_keys=ring.path) as client:
        for headers, is_told in ((ring.bearer(Role.DRIVER, "bia"), True), ({}, False)):
            document = (await client.get("/docs/drivers.json", headers=headers)).body
            assert ("no point yet" in document["tags"][0]["description"]) == is_told
        await create_point(client.url, token_of(ring, Role.OPERATOR, "me"))
        refused = await walk(client.url, token_of(ring, Role.DRIVER, "bia"))
    assert refused == ALWAYS_REFUSED | {"criarPonto", "meter", "getBill", "getTariff"}


@pytest.mark.system
@pytest.mark.long
@pytest.mark.timeout(600)
async def test_every_example_works_at_each_node_of_recarga_up(tmp_path):
    port = free_ports(3)
    with command(tmp_path, "up", "--port", str(port), "--data", "data") as started:
        await asyncio.to_thread(started.wait_for_line, "Ctrl-C stops everything")
        for url in (f"http://127.0.0.1:{port + number}" for number in range(3)):
            assert await walk_operators_page(url) == REFUSED_TO_OPERATORS, url
            assert await walk(url) - {"meter"} == ALWAYS_REFUSED, url


@pytest.mark.parametrize("name", ["assignUnassigned", "dismissUnassigned"])
async def test_an_example_about_an_unassigned_report_says_what_it_needs(client, name):
    """It names no real station, because it would bill or dismiss a real report."""
    document = (await client.get("/docs/operators.json")).body
    assert operations_in(document)[name][2]["description"].startswith("**The example needs** the `id` of a station")


async def test_the_examples_prefer_a_point_with_a_time_zone_and_change_no_real_tariff(client):
    await client.send("PUT", "/v1/tariffs/night", {"currency": "BRL", "energy": 1})
    await client.create("a", tariff="night")
    await client.create("b", time_zone="America/Recife")
    page = await Page.open(client.session, client.url)
    assert (await page.succeed("reserve"))["point_id"] == "server1.b"
    assert (await page.succeed("getTariff"))["id"] == "server1.night.v1"
    operators_page = await Page.open(client.session, client.url, "operators")
    assert (await operators_page.succeed("putTariff"))["id"] == "server1.standard.v1"


async def test_the_first_steps_end_with_a_bill_that_costs_something_at_another_company(clients):
    page = await Page.open(clients["server1"].session, clients["server1"].url)
    async with asyncio.timeout(60):
        while (await page.execute("reserve", point_id="server2.campinas-01"))[0] != 201:
            await asyncio.sleep(0.1)
        await page.succeed("startReservation")
        while not (await page.succeed("meter"))["cost_minor"]:  # energy takes time
            await asyncio.sleep(0.2)
        await page.succeed("stop")
        while not (charges := (await page.succeed("listCharges"))["items"])[0]["bill_id"]:
            await asyncio.sleep(0.1)
    assert charges[0]["cost_minor"] > 0
    assert [bill["id"] for bill in (await page.succeed("listBills"))["items"]] == [charges[0]["bill_id"]]


async def test_every_shipped_point_can_be_reserved_weekly(clients):
    for node_id, client in clients.items():
        body = example_body((await operations_of(client))["reserveWeekly"][2])
        for point in (await client.get(f"/v1/points?node={node_id}")).body["items"]:
            wish = body | {"point_id": point["id"], "driver_id": point["id"]}
            reply = await client.post("/v1/reservations/weekly", wish, headers=new_key())
            assert (reply.status, "urn:recarga:problem" in str(reply.body)) == (200, False), reply.body


async def test_an_id_of_the_wrong_kind_gets_a_sentence_that_names_the_right_kind(client):
    for name, (method, path, operation) in (await operations_of(client)).items():
        if "{id}" in path:
            wrong_id = "server1.b7" if "sessions" in path else "server1.centro-01.s1-2"
            reply = await client.send(method, path.format(id=wrong_id), example_body(operation), headers=new_key())
            assert re.match(r"id: expected an? [\w ]+'s id", reply.body["detail"]), (name, reply.body)
