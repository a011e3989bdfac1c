"""Whatever a party sends or answers, the node refuses it in OCPI's form, and goes on."""

import asyncio
from random import Random

import orjson
import pytest

from nodes.ports import WebResponse
from tests.nodes.features.ocpi.quay import at_quay

ODD = (
    *(
        None,
        True,
        0,
        -1,
        1e308,
        2**63,
        "",
        " ",
        "\0",
        "é😀",
        "../..",
        "a" * 300,
        "%2F",
        [],
        [[]],
        [None],
        {},
        {"a": {}},
    ),
    *(
        "0001-01-01T00:00:00+23:59",
        "9999-12-31T23:59:59-23:59",
        "https://north.example:99999/",
        "https://north.example/\r\n",
    ),
)


def mutated(data, rng):
    """Return JSON data in which one value, at any depth, is odd or missing."""
    if not isinstance(data, dict | list) or not data or rng.random() < 0.1:
        return rng.choice(ODD)
    if isinstance(data, list):
        return [mutated(data[0], rng), *data[1:]]
    name = rng.choice(list(data))
    others = {key: value for key, value in data.items() if key != name}
    return others if rng.random() < 0.2 else others | {name: mutated(data[name], rng)}


@at_quay
async def test_odd_requests(quay):
    rng = Random(1)
    north = quay.north
    token = north.token("CARD", energy_contract={"supplier_name": "x"})
    result = {"response_url": f"{north.base}/results"}
    await quay.box()
    await quay.push(north, token)
    requests = (
        ("PUT", "tokens/DE/NOR/CARD", token),
        ("PATCH", "tokens/DE/NOR/CARD", token),
        ("PUT", "credentials", north.credentials()),
        ("POST", "commands/START_SESSION", result | {"token": token, "location_id": "quay", "evse_uid": None}),
        ("POST", "commands/STOP_SESSION", result | {"session_id": "1"}),
    )
    for method, path, body in requests * 120:
        reply = await quay.call(north, method, path, mutated(body, rng))
        assert reply.status in (200, 400), (path, reply.body)
    assert quay.node.actor.journal.failure is None


@at_quay
async def test_odd_addresses_and_bodies(quay):
    parts = (
        "%00",
        "%FF",
        "..",
        "%2F",
        "a" * 300,
        "",
        "9" * 30,
        "0001-01-01T00:00:00%2B23:59",
        "9999-12-31T23:59:59-23:59",
    )
    forms = (
        "{}",
        "locations/{}",
        "locations/quay/{0}/{0}/{0}",
        "tokens/{}",
        "tokens/DE/NOR/{}",
        "tokens/DE/NOR/A?type={}",
    )
    lists = (f"{module}?{name}={{}}" for module in ("cdrs", "sessions", "locations") for name in ("offset", "date_to"))
    for form in (*forms, *lists):
        for part in parts:
            reply = await quay.call(quay.north, "GET", form.format(part))
            assert (reply.status in (200, 404), reply.code < 3000) == (True, True), (form, part, reply.body)
    for body, status in ((b"{", 400), (b"[" * 5_000, 400), (b'{"uid": "\\ud800"}', 400), (b" " * 70_000, 413)):
        assert (await quay.call(quay.north, "PUT", "tokens/DE/NOR/A", body)).status == status


@at_quay
async def test_odd_lists_of_tokens(quay, caplog):
    rng = Random(3)
    north = quay.north
    await quay.push(north, north.token("CARD"))
    for _ in range(100):
        page = mutated({"status_code": 1000, "data": [north.token("CARD", valid=False)]}, rng)
        north.failures["tokens"] = WebResponse(200, orjson.dumps(page))
        await asyncio.sleep(900)
    assert len(north.pulls) > 100
    assert not [record for record in caplog.records if record.exc_info]


@pytest.mark.slow
@at_quay
async def test_odd_responses(quay, caplog):
    rng = Random(2)
    north = quay.north
    box = await quay.box()
    good = {"status_code": 1000, "status_message": "x", "data": {"allowed": "BLOCKED", "token": north.token("CARD")}}
    for _ in range(200):
        response = WebResponse(rng.choice((200, 200, 400, 500)), orjson.dumps(mutated(good, rng)))
        north.failures = dict.fromkeys(("tokens", "locations", "versions"), response)
        assert (await box.authorize("CARD"))["status"] != "Accepted"
        await box.shows(rng.choice(("Available", "Faulted")))
        await quay.connect(north, 422)
    await asyncio.sleep(60)
    assert not [record for record in caplog.records if record.exc_info]
