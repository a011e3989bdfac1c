"""Who may read and change a contact, and what it may hold."""

import asyncio
from unittest.mock import ANY

import pytest

from nodes.requests.principal import Role
from tests.nodes.attacks.network import network
from tests.nodes.features.ocpi.quay import at_quay
from tests.nodes.running import ok, running_node

ANA = "/v1/contacts/ana"
WRONG_ADDRESSES = ("ana", "a@b", "a@b.c, d@e.f", "a@b.c\n", "Ana <a@b.c>", "a%b.c@d.e", "=?utf-8?q?a?=@b.c", "é@b.c")


async def test_a_change_keeps_other_members_and_a_wrong_one_keeps_all(tmp_path):
    async with running_node(tmp_path) as client:
        empty = {"driver_id": "ana", "email": "", "language": "en", "muted": [], "last_error": None, "has_mail": False}
        empty |= {"staff_number": "", "version": ANY}
        assert await ok(client, "GET", ANA) == empty
        await ok(client, "PATCH", ANA, {"email": "o'ana+car@works.example", "muted": ["full", "full"]})
        changed = await ok(client, "PATCH", ANA, {"language": "pt"})
        assert changed == empty | {"email": "o'ana+car@works.example", "language": "pt", "muted": ["full"]}
        for wrong in ({"language": "de"}, {"muted": ["all"]}, *({"email": email} for email in WRONG_ADDRESSES)):
            assert (await client.send("PATCH", ANA, wrong)).status == 422, wrong
        assert await ok(client, "GET", ANA) == changed
        assert [driver["id"] for driver in (await ok(client, "GET", "/v1/drivers"))["items"]] == ["ana"]


@pytest.mark.slow
async def test_drivers_change_only_their_own_language_and_kinds_at_any_node(tmp_path):
    async with network(tmp_path, "server1", "server2") as net:
        ana = net.caller()
        operator = net.caller(Role.OPERATOR, "olga")
        for query in ("", "?node=server2"):
            assert (await operator.get(ANA + query)).body["email"] == ""
            assert (await operator.send("PATCH", ANA + query, {"email": "ana@works.example"})).status == 200
            assert (await ana.send("PATCH", ANA + query, {"email": ""})).status == 403
            assert (await ana.send("PATCH", ANA + query, {"staff_number": "7"})).status == 403
            assert (await ana.get(f"/v1/contacts{query}")).status == 403
            assert (await ana.send("PATCH", f"/v1/contacts/rui{query}", {"language": "pt"})).status == 403
            assert (await ana.get(f"/v1/contacts/rui{query}")).status == 403
            assert (await ana.send("PATCH", ANA + query, {"language": "pt"})).status == 200
            contact = (await ana.get(ANA + query)).body
            assert (contact["email"], contact["language"]) == ("ana@works.example", "pt")


@at_quay
async def test_a_change_is_confirmed_only_when_it_is_on_disk(quay):
    with quay.stalled_disk():
        changing = asyncio.create_task(quay.do("PATCH", "/v1/contacts/ana", {"language": "pt"}))
        await asyncio.sleep(1)
        assert not changing.done()
    assert (await changing)["language"] == "pt"
