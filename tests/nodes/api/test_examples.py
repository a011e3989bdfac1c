"""The examples in the OpenAPI document, sent to a node as ``/docs`` does."""

import re
from pathlib import Path
from typing import Any
from uuid import uuid4

import pytest

from nodes.requests.principal import Role
from tests.nodes.api.example_walk import ORDER
from tests.nodes.attacks.network import network
from tests.nodes.running import Client, running_node

pytestmark = pytest.mark.slow

IDS = {"reservation": "server1.centro-01.r2-17", "session": "server1.centro-01.s2-18", "trip": "server1.trip.t2-5"}
"""Ids that nodes give, as they are in the examples."""
REFUSED = {
    "getConfiguration": 409,
    "changeConfiguration": 409,
    "abortStop": 404,
    "relocateReservation": 404,
    "renewCredentials": 422,
    "removeNode": 409,
    "commandStation": 409,
    "assignUnassigned": 409,
    "openInvitation": 404,
    "signOutDevice": 404,
    "takePartnerMessage": 403,
    **dict.fromkeys(("getEntry", "leaveLine"), 404),
    **dict.fromkeys(("putPartner", "getPartner", "getStatement", "listStatementBills", "endPartner"), 404),
    **dict.fromkeys(("disputeBill", "withdrawDispute"), 422),
}
"""No example can know an invitation's secret. A node that is alone has no partners, and nobody waits.
There is no second point to relocate to, and the invited party hasn't registered.
The stop is confirmed by then, a node doesn't remove itself, and no station is connected or has reported anything."""


async def test_every_example_works_as_it_is(client: Client) -> None:
    document = (await client.get("/openapi.json")).body
    documented = {
        operation["operationId"]: (method.upper(), path, operation)
        for path, methods in document["paths"].items()
        for method, operation in methods.items()
    }
    assert set(ORDER.split()) == set(documented) - {"watchEvents"}
    ids: dict[str, str] = {}
    for number, name in enumerate(ORDER.split()):
        method, path, operation = documented[name]
        if name == "cancelReservation":
            ids[IDS["reservation"]] = (await client.reserve()).body["id"]
        sent: dict[str, dict[str, str]] = {"path": {}, "query": {}, "header": {}}
        for parameter in operation.get("parameters", ()):
            if "example" in parameter:
                sent[parameter["in"]][parameter["name"]] = str(parameter["example"])
            assert "example" in parameter or not parameter["required"] or "$ref" in parameter["schema"], parameter
        if "Idempotency-Key" in sent["header"]:
            sent["header"]["Idempotency-Key"] += str(number)
        body = operation.get("requestBody", {}).get("content", {}).get("application/json", {})
        target = path.format_map({"table": "all", **sent["path"]})
        reply = await client.send(
            method, filled(target, ids), filled(body.get("example"), ids),
            params=filled(sent["query"], ids), headers=sent["header"],
        )  # fmt: skip
        expected = REFUSED.get(name, 200)
        assert reply.status in range(expected, expected + 5), (name, reply.body)
        if isinstance(reply.body, dict) and "id" in reply.body:
            kind = {"r": "reservation", "s": "session", "t": "trip"}.get(reply.body["id"].split(".")[-1][0])
            ids |= {} if kind is None else {IDS[kind]: reply.body["id"]}
            if stops := reply.body.get("stops"):
                ids[IDS["reservation"]] = stops[0]["id"]


def example_at(path: str, document: dict[str, Any]) -> Any:
    """Return the example body of a POST."""
    return document["paths"][path]["post"]["requestBody"]["content"]["application/json"]["example"]


async def test_the_examples_name_free_points_of_the_node(tmp_path: Path) -> None:
    async with running_node(tmp_path, "north") as client:
        await client.create("a", name="Cais", location={"lat": 1.5, "lon": 2.5})
        await client.create("b", name='The "old" pier', location={"address": "Pier 1"})
        document = (await client.get("/openapi.json")).body
        assert (await client.post("/v1/trips", example_at("/v1/trips", document), headers=new_key())).status == 201
        assert example_at("/reservar", document)["nome_posto"] == 'The "old" pier'
        for point_id, status in (("north.a", 201), ("north.b", 201), ("north.a", 409)):
            body = example_at("/v1/reservations", (await client.get("/docs/drivers.json")).body)
            assert body["point_id"] == point_id
            assert (await client.post("/v1/reservations", body, headers=new_key())).status == status


async def test_a_node_without_points_names_the_points_that_its_examples_create(tmp_path: Path) -> None:
    async with running_node(tmp_path, "server-1") as client:
        document = (await client.get("/openapi.json")).body
        for path in ("/v1/points", "/v1/reservations", "/", "/reservar"):
            reply = await client.post(path, example_at(path, document), headers=new_key())
            assert reply.status in (200, 201), (path, reply.body)


async def test_a_node_with_keys_names_its_points_only_to_a_caller_with_a_token(tmp_path: Path) -> None:
    async with network(tmp_path) as net:
        for path in ("/openapi.json", "/docs/drivers.json"):
            assert (
                example_at("/v1/reservations", (await net.caller(Role.DRIVER).get(path)).body)["point_id"]
                == "server1.a"
            )
            for guest in (net.guest(), net.guest(Authorization="Bearer expired")):
                document = (await guest.get(path)).body
                assert example_at("/v1/reservations", document)["point_id"] == "server1.centro-01"
                assert example_at("/reservar", document)["nome_posto"] == "Boa Vista"


def new_key() -> dict[str, str]:
    """Return a header with an unused idempotency key."""
    return {"Idempotency-Key": uuid4().hex}


def filled(value: Any, ids: dict[str, str]) -> Any:
    """Return the value with the ids that the node has given."""
    if isinstance(value, dict):
        return {name: filled(each, ids) for name, each in value.items()}
    if isinstance(value, str):
        return re.sub("|".join(map(re.escape, ids)) or "$^", lambda found: ids[found[0]], value)
    return value
