"""``recarga partner`` and ``recarga statement``, from the agreement to a dispute."""

import asyncio
import json

import pytest

from nodes.requests.principal import Role
from sim.cli import app
from tests.nodes.features.partners.rivals import A, B, charge, driver
from tests.support.cli_runner import CliRunner

pytestmark = pytest.mark.slow


async def test_two_operators_agree_settle_and_dispute(net, tmp_path):
    async def recarga(at, line, *more, role=Role.OPERATOR, code=0):
        (tmp_path / "token").write_text(net.token(role, "ana", at))
        shared = "--node", net.nodes[at].url, "--token-file", str(tmp_path / "token"), "--language", "en"
        done = await asyncio.to_thread(CliRunner().invoke, app, [*line.split(), *more, *shared])
        assert done.exit_code == code, done.output
        return done.output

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
    assert "no drivers in either direction" in await recarga(A, f"partner end {B}")
    assert "no partner of server1" in await recarga(A, "statement show server7", code=5)
