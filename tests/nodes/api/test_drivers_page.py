"""Every example of the drivers' page, sent with real ids to nodes with the shipped points."""

import asyncio
import re
from contextlib import AsyncExitStack
from pathlib import Path
from uuid import uuid4

import pytest

from sim.worlds.process import free_port
from tests.nodes.running import running_node

pytestmark = pytest.mark.slow

DATA = Path(__file__).parents[3] / "data"
ORDER = """
listPoints reserve startReservation stop listCharges
reserve getReservation moveReservation startReservation getSession stateNeeds followPower meter stop getReadings getSignedValues
listBills getBill plugIn stop reserveWeekly cancelReservation listReservations listSessions
getPoint getCalendar getQuote getPointSummary listNodes listTariffs getTariff
planTrip getTrip listTrips cancelTrip listWaiting getEntry leaveLine exportDriver exportDriverPage
getRoaming getStatement changeContact getContact whoAmI signIn signOut openInvitation criarPonto listarPontos reservar
"""
"""All operations of the page, so that each finds what it needs. Without the event stream, which doesn't end."""
REFUSED = {"getEntry": 404, "leaveLine": 404, "openInvitation": 404, "getStatement": 404}
"""Nobody waits, no example can know an invitation's secret, and the shipped companies have no roaming agreement."""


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
    document = (await client.get("/docs/drivers.json")).body
    return {
        operation["operationId"]: (method.upper(), path, operation)
        for path, methods in document["paths"].items()
        for method, operation in methods.items()
    }


def new_key():
    return {"Idempotency-Key": uuid4().hex}


def example_body(operation):
    return operation.get("requestBody", {}).get("content", {}).get("application/json", {}).get("example")


async def send_example(client, documented, ids):
    """Send an operation as the page fills it in, with the latest real id of the kind that its path needs."""
    method, path, operation = documented
    sent = {"path": {}, "query": {}, "header": {}}
    for parameter in operation["parameters"]:
        if "example" in parameter:
            example = parameter["example"]
            sent[parameter["in"]][parameter["name"]] = str(example).lower() if example is True else str(example)
    if "id" in sent["path"]:
        sent["path"]["id"] = ids.get(kind_of(sent["path"]["id"]), sent["path"]["id"])
    if "name" in sent["path"]:
        sent["path"]["name"] = "server1.city"  # a tariff of the shipped points
    headers = new_key() if sent["header"] else {}
    return await client.send(
        method, path.format_map(sent["path"]), example_body(operation), params=sent["query"], headers=headers
    )


def kind_of(some_id):
    match = re.search(r"\.([rstb])\d+(-\d+)?$", some_id)
    return match and match[1]


@pytest.mark.parametrize("node_id", ["server1", "server2", "server3"])
async def test_every_example_works_on_the_shipped_points(clients, node_id):
    client = clients[node_id]
    operations = await operations_of(client)
    assert set(ORDER.split()) == set(operations) - {"watchEvents"}
    ids = {}
    for name in ORDER.split():
        reply = await send_example(client, operations[name], ids)
        assert reply.status in range(REFUSED.get(name, 200), REFUSED.get(name, 200) + 5), (name, reply.body)
        body = reply.body if isinstance(reply.body, dict) else {}
        if name == "reserveWeekly":
            assert "problem" not in str(body).replace("'problem': None", ""), body
            ids["r"] = re.search(r"[\w.-]+\.r\d+-\d+", str(body))[0]
        for item in (body, *(body["items"] if name == "listBills" else ())):
            if kind := kind_of(item.get("id", "")):
                ids[kind] = item["id"]


async def test_the_first_steps_end_with_a_bill_that_costs_something_at_another_company(clients):
    client = clients["server1"]
    operations = await operations_of(client)
    body = example_body(operations["reserve"][2]) | {"point_id": "server2.campinas-01"}
    async with asyncio.timeout(60):
        while (reservation := await client.post("/v1/reservations", body, headers=new_key())).status != 201:
            await asyncio.sleep(0.1)
        session = (await send_example(client, operations["startReservation"], {"r": reservation.body["id"]})).body
        ids = {"s": session["id"]}
        while not (await send_example(client, operations["meter"], ids)).body["cost_minor"]:  # energy takes time
            await asyncio.sleep(0.2)
        await send_example(client, operations["stop"], ids)
        while not (charges := (await send_example(client, operations["listCharges"], ids)).body["items"])[0]["bill_id"]:
            await asyncio.sleep(0.1)
    assert charges[0]["cost_minor"] > 0
    bills = (await send_example(client, operations["listBills"], ids)).body["items"]
    assert [bill["id"] for bill in bills] == [charges[0]["bill_id"]]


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
