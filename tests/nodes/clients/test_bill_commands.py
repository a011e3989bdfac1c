"""``recarga bills``, run against real nodes. The bills are at another node than the one that is asked."""

import json
from pathlib import Path
from typing import Any

import pytest

from nodes.requests.principal import Role
from tests.nodes.charging_station import charge_without_a_point
from tests.nodes.clients.command_runner import CommandRunner
from tests.nodes.clients.processes import NodeProcess
from tests.nodes.clients.protected_node import ProtectedNode
from tests.nodes.web.network import ask

pytestmark = [pytest.mark.system, pytest.mark.long]


def test_a_bill_is_shown_corrected_refunded_and_exported(
    nodes: tuple[NodeProcess, NodeProcess], tmp_path: Path
) -> None:
    client = CommandRunner(nodes[:1])
    bills = CommandRunner(nodes[:1], "bills")
    session = client.one("start", "server2.a")
    assert "has no bill" in bills.run("show", session["id"], code=2).stderr
    client.run("stop", session["id"], "--kwh", "0")
    assert bills.one("show", session["id"])["id"] == "server2.b1"
    assert "such as server1.b17" in bills.run("show", "17", code=2).stderr
    assert "say what changes" in bills.run("correct", "server2.b1", "--reason", "x", code=2).stderr
    _, corrected = bills.lines("correct", "server2.b1", "--kwh", "12,5", "--reason", "Meter replaced")
    assert corrected["incl_minor"] == (12_500 * session["price_per_kwh_minor"] + 500) // 1000
    assert "replaced by server2.b3" in bills.run("refund", "server2.b1", "all", "--reason", "x", code=4).stderr
    refunded = bills.run("refund", "server2.b3", "2.50", "--reason", "Cabo preso", "--language", "pt").stdout
    assert "Energia 12,5 kWh" in refunded and "R$ -2,50" in refunded and "Reembolso: operator: Cabo preso" in refunded
    assert f"R$ {(corrected['incl_minor'] - 250) / 100:.2f} (" in bills.run("list", "--from", "yesterday").stdout
    part = session["driver_id"][1:].upper()
    assert bills.one("list", "--all-servers", "--current", "--name", part)["id"] == "server2.b5"
    assert "no bills at server1, server2" in bills.run("list", "--until", "2020-12").stdout
    assert "02/11/2026 is no day" in bills.run("list", "--from", "02/11/2026", code=2).stderr

    assert "name the file" in bills.run("export", str(tmp_path / "bills.xlsx"), code=2).stderr
    said = bills.run("export", str(tmp_path / "bills.csv"), "--locale", "de_DE.UTF-8").stderr
    assert f"total at server1, server2: R$ {(corrected['incl_minor'] - 250) / 100:.2f} (" in said
    assert ";12,500;BRL;" in (tmp_path / "bills.csv").read_text(encoding="utf-8")
    assert (tmp_path / "bills.csv").stat().st_mode & 0o777 == 0o600
    bills.run("export", str(tmp_path / "cdrs.json"))
    assert len(json.loads((tmp_path / "cdrs.json").read_text())) == 5
    bills.run("export", str(tmp_path / "none.csv"), "--server", "server9", code=5)
    assert sorted(each.name for each in tmp_path.iterdir()) == ["bills.csv", "cdrs.json"]


def test_a_receipt_has_the_sellers_address_and_tax_number(nodes: tuple[NodeProcess, NodeProcess]) -> None:
    client = CommandRunner(nodes[:1])
    bills = CommandRunner(nodes[:1], "bills")
    company = {"name": "Sol", "address": "Rua 1", "tax_number": "12.345"}
    assert ask(f"{nodes[0].url}/v1/company?node=server2", "PUT", company).status == 200
    session = client.one("start", "server2.a")
    client.run("stop", session["id"], "--kwh", "0")
    assert "Sol · Rua 1 · Tax number 12.345\n" in bills.run("show", session["id"]).stdout


def test_a_report_that_fits_no_charge_is_assigned_once(nodes: tuple[NodeProcess, NodeProcess]) -> None:
    bills = CommandRunner(nodes[1:], "bills")
    assign = ("assign", "STRAY", "1", "--reason", "Seen on camera")
    assert ask(f"{nodes[0].url}/v1/stations/STRAY", "PUT", {"registration": "ACCEPTED"}).status == 200
    charge_without_a_point(nodes[0].url, "STRAY")
    assert "say who pays" in bills.run(*assign, code=2).stderr
    assert "give the point" in bills.run(*assign, "--to", "eva", code=2).stderr
    assert bills.one(*assign, "--to", "eva", "--point", "server1.a")["energy_wh"] == 6_500
    assert "billed already" in bills.run(*assign, "--to", "ivo", "--point", "server1.a", code=4).stderr
    assert bills.one(*assign, "--to", "eva", "--kwh", "6.5")["energy_wh"] == 6_500, "the same request again"
    for other in (("--kwh", "0.65"), ("--point", "server1.b")):
        assert "correct that bill" in bills.run(*assign, "--to", "eva", *other, code=4).stderr


def test_drivers_read_only_their_own_bills_and_correct_none(protected: ProtectedNode) -> None:
    def run(role: Role, sub: str, *arguments: str, group: str = "bills") -> tuple[int, list[Any]]:
        result = protected.run(*arguments, role=role, sub=sub, group=group)
        return result.exit_code, [json.loads(line) for line in result.stdout.splitlines()]

    _, (session,) = run(Role.DRIVER, "ana", "start", "server1.a", group="client")
    run(Role.OPERATOR, "support", "stop", session["id"], "--kwh", "0", "--driver", "ana", group="client")
    assert [each["id"] for each in run(Role.DRIVER, "ana", "list")[1]] == ["server1.b1"]
    assert run(Role.DRIVER, "bia", "list", "--point", "server1.a") == (0, [])
    assert run(Role.DRIVER, "bia", "list", "--driver", "ana")[0] == 3
    assert run(Role.DRIVER, "bia", "show", "server1.b1")[0] == 5
    correction = ("correct", "server1.b1", "--kwh", "1", "--reason", "why")
    assert run(Role.DRIVER, "ana", *correction)[0] == 3
    assert [each["issued_by"] for each in run(Role.OPERATOR, "support", *correction)[1]] == ["support", "support"]


def test_a_wrong_refund_is_taken_back(protected: ProtectedNode) -> None:
    def last(*arguments: str, group: str = "bills") -> Any:
        result = protected.run(*arguments, role=Role.OPERATOR, sub="support", group=group)
        return json.loads(result.stdout.splitlines()[-1])

    session = last("start", "server1.a", "--driver", "ana", group="client")
    last("stop", session["id"], "--kwh", "0", "--driver", "ana", group="client")
    billed = last("correct", last("show", session["id"])["id"], "--kwh", "1", "--reason", "meter")
    refunded = last("refund", billed["id"], "all", "--reason", "cable")
    revoked = last("correct", refunded["id"], "--revoke-refunds", "--reason", "wrong charge")
    assert refunded["incl_minor"] == 0 < revoked["incl_minor"] == billed["incl_minor"]
