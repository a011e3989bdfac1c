"""The list of drivers follows every change, and its pages and a driver's export don't read other drivers' rows."""

from collections import Counter
from random import Random
from unittest.mock import Mock

import pytest

from nodes.features.drivers import queries, roster
from nodes.features.history.personal_data import EXPORTED, export_driver
from nodes.util.names import folded
from tests.nodes.running import ok

NAMES = ("Ana", "ana", "Ána", "Ana Paula", "Łukasz", "lukas", "Márcia", "marcia", "Zoe", "zé")


async def listed(client, **query):
    """Return the items of all pages."""
    items = []
    while True:
        page = (await client.get("/v1/drivers", params=query)).body
        items += page["items"]
        if page["next_cursor"] is None:
            return items
        query["cursor"] = page["next_cursor"]


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(3))
async def test_the_list_follows_drawn_changes(client, seed):
    random = Random(seed)
    await client.create()
    lasting = set()
    cards = {}
    groups = {}
    devices = {}
    for step in range(40):
        name = f"{random.choice(NAMES)}{random.choice(('', ' 2', ' 3'))}"
        slot = f"a{random.randrange(3)}"
        match random.choice(("book", "contact", "block", "invite", "card", "group", "no card", "no device")):
            case "book":
                assert (await client.reserve(60 * (step + 1), driver_id=name)).status == 201
                lasting.add(name)
            case "contact":
                await ok(client, "PATCH", f"/v1/contacts/{name}", {"email": "driver@works.example"})
                lasting.add(name)
            case "block":
                await ok(client, "POST", "/v1/blocks", {"driver_id": name, "blocked": False})
                lasting.add(name)
            case "invite":
                devices[(await ok(client, "POST", "/v1/invitations", {"driver_id": name, "is_new": True}))["id"]] = name
            case "card" if slot not in cards:
                await ok(client, "PUT", f"/v1/cards/{slot}", {"driver_id": name})
                cards[slot] = name
            case "group":
                groups[slot] = random.sample(NAMES, 2)
                await ok(client, "PUT", f"/v1/groups/{slot}", {"drivers": groups[slot]})
            case "no card" if cards:
                await client.send("DELETE", f"/v1/cards/{cards.popitem()[0]}")
            case "no device" if devices:
                await ok(client, "DELETE", f"/v1/devices/{devices.popitem()[0]}")
        names = sorted(lasting.union(cards.values(), devices.values(), *groups.values()), key=lambda n: (folded(n), n))
        query, wanted = random.choice(
            [
                ({}, names),
                ({"q": "A 2"}, [other for other in names if "a 2" in folded(other)]),
                ({"like": name}, [other for other in names if folded(other) == folded(name)]),
            ]
        )
        items = await listed(client, limit=random.choice((2, 5)), **query)
        assert [(item["id"], item["cards"], len(item["devices"])) for item in items] == [
            (other, Counter(cards.values())[other], Counter(devices.values())[other]) for other in wanted
        ]


async def test_a_page_and_an_invitation_look_up_only_their_own_names(client, monkeypatch):
    await ok(client, "PUT", "/v1/groups/staff", {"drivers": [f"d{number:03}" for number in range(500)]})
    await client.get("/v1/drivers?limit=1")
    look_up = Mock(wraps=queries.look_up)
    fold = Mock(wraps=folded)
    monkeypatch.setattr(queries, "look_up", look_up)
    monkeypatch.setattr(queries, "folded", fold)
    monkeypatch.setattr(roster, "folded", fold)
    await ok(client, "GET", "/v1/drivers?limit=2&cursor=d250")
    assert (await client.post("/v1/invitations", {"driver_id": "D300"})).problem == "similar-name"
    assert [call.args[1] for call in look_up.call_args_list] == [["d251", "d252", "d253"], ["d300"]]
    assert fold.call_count < 20


def _steps_of_reads(connection, name):
    """Return the steps of SQLite's virtual machine for a driver's export and for the lookup of the name."""
    count = Mock(return_value=0)
    connection.connection.driver_connection.set_progress_handler(count, 1)
    try:
        queries.look_up(connection, [name, "nobody"])
        rows = {table: len(export_driver(connection, name, table, None, 100)[0]) for table in EXPORTED}
    finally:
        connection.connection.driver_connection.set_progress_handler(None, 1)
    return count.call_count, rows


@pytest.mark.slow
@pytest.mark.parametrize("name", ["inês", 'Rui "R" \\ Sá'])
async def test_reading_one_driver_takes_no_more_steps_beside_more_drivers(client, name):
    async def add_others(numbers):
        for number in numbers:
            other = {"driver_id": f"other {number}"}
            assert (await client.reserve(60 * (number + 2), **other)).status == 201
            await ok(client, "PUT", f"/v1/cards/C{number}", other)
            await ok(client, "POST", "/v1/invitations", other)
            await ok(client, "POST", "/v1/blocks", other | {"blocked": True})

    await client.create()
    assert (await client.reserve(driver_id=name)).status == 201
    await add_others(range(2))
    few_steps, few_rows = await client.node.store.read_long(_steps_of_reads, name)
    await add_others(range(2, 22))
    steps, rows = await client.node.store.read_long(_steps_of_reads, name)
    assert +Counter(rows) == +Counter(few_rows) == {"reservation": 1, "journal": 1, "idempotency_key": 1}
    assert steps < few_steps + 20
