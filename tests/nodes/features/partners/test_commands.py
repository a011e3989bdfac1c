"""``recarga partner`` and ``recarga statement``, from the agreement to a dispute."""

import asyncio
import json

import pytest

from nodes.auth.algorithm import Algorithm
from nodes.auth.key_file import write_key_file
from nodes.auth.keys import new_key
from nodes.requests.principal import Role
from sim.cli import app
from tests.nodes.features.partners.companies import A, B, C, agree, charge, driver
from tests.support.cli_runner import CliRunner
from tests.support.waiting import until

pytestmark = pytest.mark.slow


async def command(net, at, token, line, *more, code=0):
    (net.folder / "token").write_text(token)
    shared = "--node", net.nodes[at].url, "--token-file", str(net.folder / "token"), "--language", "en"
    done = await asyncio.to_thread(CliRunner().invoke, app, [*line.split(), *more, *shared])
    assert done.exit_code == code, done.output
    return done.output


async def test_two_operators_agree_settle_and_dispute(net, tmp_path):
    async def recarga(at, line, *more, role=Role.OPERATOR, code=0):
        return await command(net, at, net.token(role, "ana", at), line, *more, code=code)

    assert "no partners" in await recarga(A, "partner list")
    assert "one-sided" in await recarga(A, f"partner agree {B} --offline-cards 2h")
    assert "its drivers charge here" in await recarga(B, f"partner agree {A} --no-send")
    assert "here; --offline-cards 60s" in (changed := await recarga(B, f"partner agree {A} --offline-cards 1m"))
    assert "your drivers" not in changed
    assert json.loads((await recarga(B, "partner list --json")).splitlines()[0])["theirs"]["offline_cards_s"] == 7_200
    await charge(net, driver(net, "ana"), "server2.a")
    assert "you owe R$18.90 (1)" in (await recarga(A, "statement show", role=Role.DRIVER)).replace("R$ ", "R$")
    assert "not included" not in await recarga(A, "bills list", role=Role.DRIVER)
    assert "such as 2026-12" in await recarga(A, f"statement show {B} --month 12", code=2)
    await recarga(A, "statement dispute server2.b1 --reason", "[bold]Too dear")
    owed, owing = (await recarga(B, f"statement show {A}")).splitlines()[-2:]
    assert "you are owed" in owed and owed.count("18.90") == 2 and owing.endswith("you owe 0")
    assert "[bold]Too dear" in await recarga(B, f"statement bills {A} --side receivable")
    await recarga(A, "statement withdraw server2.b1")
    assert json.loads((await recarga(A, f"statement bills {B} --json")).splitlines()[-1])["dispute"] is None
    for name in ("owed.csv", "owed.json"):
        await recarga(A, f"statement export {B}", str(tmp_path / name))
        assert "server2.b1" in (tmp_path / name).read_text()
    assert "owed.csv" in await recarga(A, f"statement export {B}", str(tmp_path / "owed.xlsx"), code=2)
    assert "no drivers in either direction" in await recarga(A, f"partner end {B}")
    assert "no partner of server1" in await recarga(A, "statement show server7", code=5)


@pytest.mark.parametrize("limit", [(), (B, C)], ids=["all-nodes", "named-nodes"])
async def test_no_statement_of_a_company_is_left_out(three, tmp_path, limit):
    """B and C are one company, and A's driver charges at both."""
    file = tmp_path / "owed.csv"
    export = f"statement export {A} --side receivable"

    async def recarga(line, *more, code=0):
        return await command(three, B, three.token(Role.OPERATOR, "ana", *limit), line, *more, code=code)

    await agree(three, A, C)
    await charge(three, driver(three, "ana"), "server3.a", 20_000)
    await recarga(export, str(file))
    assert "server3.b1" in file.read_text()

    await agree(three, A, B)
    await charge(three, driver(three, "ana"), "server2.a")
    shown = await recarga(f"statement show {A}")
    assert shown.index("server2:") < shown.index("18.90") < shown.index("server3:") < shown.index("37.80")
    statements = map(json.loads, (await recarga(f"statement show {A} --json")).splitlines())
    assert [(each["node"], each["receivable"][0]["incl_minor"]) for each in statements] == [(B, 1890), (C, 3780)]
    bills = (await recarga(f"statement bills {A} --side receivable --json")).splitlines()
    assert [json.loads(bill)["id"] for bill in bills] == ["server2.b1", "server3.b1"]
    assert "each of server2, server3 has its own statement" in await recarga(export, str(file), code=2)

    await three.stop(C)
    assert "server3 is shut down" in await recarga(f"{export} --deadline 5", str(file), code=6)
    await recarga(f"{export} --server {B}", str(file))
    assert "server2.b1" in file.read_text()


async def test_a_token_for_all_nodes_does_not_take_a_partner_for_the_own_company(three):
    for one, other in ((A, B), (A, C), (B, C)):
        await agree(three, one, other)
    shown = await command(three, A, three.token(Role.OPERATOR, "ana"), f"statement show {B} --json")
    assert json.loads(shown)["node"] == A


async def test_a_node_that_refuses_the_token_is_missing(three):
    await agree(three, A, B)
    await agree(three, C, B)
    await three.stop(C)
    file = three.access.keys_of(C)
    node_keys = [key for key in json.loads(file.read_text())["keys"] if "recarga_sub" in key]
    write_key_file(file, [*node_keys, new_key(Algorithm.EDDSA, [Role.OPERATOR], None, [C])], is_new=False)
    await three.start(C)
    await until(lambda: three.nodes[A].view.nodes[C].state == "ALIVE")
    for token_nodes in ((), (A, C)):
        await command(three, A, three.token(Role.OPERATOR, "ana", *token_nodes), f"statement show {B}", code=3)
    shown = await command(three, A, three.token(Role.OPERATOR, "ana"), f"statement show {B} --server {A} --json")
    assert json.loads(shown)["node"] == A


async def test_ending_an_agreement_fails_for_a_node_that_spells_its_company_differently(three):
    for node_id, name in ((B, "Lua"), (C, "Lua Ltd")):
        await agree(three, A, node_id)
        assert (await three.operator(at=node_id).send("PUT", "/v1/company", {"name": name})).status == 200

    async def knows_both_names():
        return len((await three.operator(at=B).get("/v1/point-summary")).body["companies"].keys() & {B, C}) == 2

    while not await knows_both_names():
        await asyncio.sleep(0.1)
    said = await command(three, B, three.token(Role.OPERATOR, "ana"), f"partner end {A}", code=6)
    assert f"{C} names another company, and keeps its agreement with {A}" in said


async def test_an_import_carries_a_block_whose_notice_was_not_for_the_node(three, tmp_path):
    blocked = {"driver_id": "ines", "status": "BLOCKED"}
    assert (await three.operator(B, at=B).send("PUT", "/v1/cards/LOST", blocked)).status == 200
    (tmp_path / "staff.csv").write_text("name,card\nines,LOST\n")
    await command(three, B, three.token(Role.OPERATOR, "ana", B, C), "driver import", str(tmp_path / "staff.csv"))
    assert [card["status"] for card in (await three.operator(at=C).get("/v1/cards")).body["items"]] == ["BLOCKED"]
