"""``if_version`` and ``preview``: a change that was decided on outdated or unseen figures isn't made."""

import asyncio
from collections.abc import AsyncIterator

import pytest
import pytest_asyncio

from nodes.clients.commands import bills, driver_accounts
from sim.cli import app
from tests.nodes.features.billing.charges import charge
from tests.nodes.running import Client, running_node
from tests.support.cli_runner import CliRunner

pytestmark = pytest.mark.asyncio(loop_scope="module")


@pytest_asyncio.fixture(scope="module", loop_scope="module")
async def client(tmp_path_factory) -> AsyncIterator[Client]:
    async with running_node(tmp_path_factory.mktemp("versions")) as running:
        await running.create("a", price_per_kwh_minor=200)
        await running.create("b")
        yield running


@pytest.mark.parametrize(
    ("path", "read", "first", "second"),
    [
        ("/v1/sites/yard", None, {"limit_a": 63, "points": ["b"]}, {"limit_a": 25, "points": ["b"]}),
        ("/v1/tariffs/day", None, {"currency": "BRL", "energy": 1}, {"currency": "BRL", "energy": 2}),
        ("/v1/groups/staff", None, {"drivers": ["ana"]}, {"drivers": []}),
        ("/v1/stations/CP1", None, {"connectors": {"1": "server1.b"}}, {"registration": "REJECTED"}),
        ("/v1/cards/04AA", "/v1/cards", {"driver_id": "ana"}, {"driver_id": "ana", "status": "BLOCKED"}),
    ],
)
async def test_a_record_is_replaced_only_in_the_version_that_was_seen(client, path, read, first, second):
    async def version():
        found = (await client.get(read or path)).body
        return (found["items"][0] if read else found)["version"]

    assert (await client.send("PUT", f"{path}?if_version=0", first)).status == 200
    seen = await version()
    assert (await client.send("PUT", f"{path}?if_version={seen}", second)).status == 200
    changed = await version()
    for stale in (seen, 0):
        refused = await client.send("PUT", f"{path}?if_version={stale}", first)
        assert (refused.status, refused.problem, await version()) == (412, "record-changed", changed)
    assert (await client.send("PUT", path, first)).status == 200


async def test_a_preview_shows_the_amount_and_issues_nothing(client):
    bill = await charge(client, "server1.a", "Márcia", 1_000)
    path = f"/v1/bills/{bill['id']}/corrections"
    high = await client.post(path, {"reason": "x", "energy_wh": 20_500_000, "preview": True})
    assert (high.status, high.body["incl_minor"], high.body["most_wh"] < 1_000_000) == (200, 4_100_000, True)
    lower = await client.post(path, {"reason": "x", "energy_wh": 500, "preview": True})
    assert (lower.body["incl_minor"], lower.body["most_wh"]) == (100, None)
    assert (await client.get("/v1/bills?current=true&driver_id=Márcia")).body["items"][0]["id"] == bill["id"]


async def typed(client, monkeypatch, response, *arguments):
    for module in (bills, driver_accounts):
        monkeypatch.setattr(module, "is_asked", lambda yes: not yes)
    command = [*arguments, "--node", client.node.url, "--language", "en"]
    return await asyncio.to_thread(CliRunner().invoke, app, command, response)


async def test_the_terminal_asks_before_it_corrects_a_bill(client, monkeypatch):
    bill = await charge(client, "server1.a", "Otília", 1_000)
    correction = ("bills", "correct", bill["id"], "--kwh", "20500", "--to", "otilia", "--reason", "x")
    assert "no driver otilia, but Otília" in (await typed(client, monkeypatch, "y\n", *correction)).output
    correction += ("--new",)
    refused = await typed(client, monkeypatch, "\n", *correction)
    assert refused.exit_code == 2
    for part in ("can deliver only", "41,000.00", "nothing was changed"):
        assert part in refused.output
    assert (await typed(client, monkeypatch, "y\n", *correction)).exit_code == 0


async def test_a_refund_asks_nothing_so_that_scripts_in_a_terminal_go_on(client, monkeypatch):
    bill = await charge(client, "server1.a", "Quirino", 1_000)
    refund = ("bills", "refund", bill["id"], "0.50", "--reason", "x")
    refunded = await typed(client, monkeypatch, "n\n", *refund)
    assert (refunded.exit_code, "[y/N]" in refunded.output) == (0, False)


async def test_the_terminal_asks_before_it_invites_a_known_name(client, monkeypatch):
    assert "#/invite/" in (await typed(client, monkeypatch, "", "driver", "invite", "Rui")).output
    again = await typed(client, monkeypatch, "n\n", "driver", "invite", "Rui")
    assert (again.exit_code, "#/invite/" in again.output) == (2, False)
    assert "#/invite/" in (await typed(client, monkeypatch, "", "driver", "invite", "Rui", "--yes")).output
