"""``/v1/figures`` and ``/v1/totals``: sums by hour, day, driver and point, over two nodes."""

from collections.abc import AsyncIterator
from contextlib import AsyncExitStack
from datetime import datetime
from pathlib import Path
from typing import Any

import pytest

from nodes.domain.billing.bill import Bill, BillKind, Place
from sim.worlds.process import free_port
from tests.nodes.features.billing.charges import charge
from tests.nodes.running import Client, running_node

pytestmark = pytest.mark.slow

HOUR = 3_600_000


def ms(text: str) -> int:
    return int(datetime.fromisoformat(f"2099-{text}-03:00").timestamp() * 1000)


async def write_bills(client: Client, *bills: tuple[str, str, int, int, str]) -> None:
    """Write bills of start, end, energy, amount and currency. Those with a negative energy are credits."""
    for number, (start, end, energy_wh, incl_minor, currency) in enumerate(bills, 1):
        client.node.actor.journal.register(
            Bill(
                id=f"server1.b{number}", number=number, kind=BillKind.CREDIT if energy_wh < 0 else BillKind.BILL,
                point_id="server1.centro-01", site_id=None, driver_id="ana", tariff_id=None, price_per_kwh_minor=1, time_zone=None,
                currency=currency, started_ms=ms(start), ended_ms=ms(end), issued_ms=ms("12-31T00:00"),
                energy_wh=energy_wh, excl_minor=incl_minor // 2, incl_minor=incl_minor,
                place=Place("A", None, None, None, None, 22_000, None),
            )
        )  # fmt: skip
    await client.node.actor.flushed()


def revenue(figures: dict[str, Any]) -> dict[str, int]:
    return {each["currency"]: each["incl_minor"] for each in figures["revenue"]}


async def test_bills_count_at_their_end_and_their_time_where_it_passed(client: Client) -> None:
    await client.create()
    await client.create("second")
    await write_bills(
        client,
        ("11-01T08:00", "11-01T09:00", 1_000, 100, "BRL"),
        ("11-01T10:00", "11-01T11:00", 2_000, 200, "BRL"),  # ends after the same moment
        ("11-01T23:00", "11-02T02:30", 4_000, 400, "BRL"),
        ("11-02T02:00", "11-02T02:15", 800, 80, "EUR"),
        ("11-02T05:00", "11-02T06:00", 9_000, 900, "BRL"),
        ("11-02T05:00", "11-02T06:00", -9_000, -900, "BRL"),
        ("11-02T05:00", "11-02T06:00", 5_000, 500, "BRL"),
        ("11-02T07:00", "11-02T07:15", 0, 50, "BRL"),  # a no-show
        ("10-31T22:00", "11-03T00:00", 7_000, 700, "BRL"),
    )
    asked = {"time_zone": "America/Recife", "now_ms": ms("11-02T10:30") - 1}
    body = (await client.get("/v1/figures", params=asked)).body
    total = body["current"]["total"]
    before = body["previous"]["total"]
    assert (total["charges"], total["energy_wh"], revenue(total)) == (3, 9_800, {"BRL": 950, "EUR": 80})
    assert [step["occupied_ms"] / HOUR for step in body["current"]["steps"]] == [2, 2, 1.75, 1, 1, 2, 1, 1, 1, 1, 0.5]
    assert (total["offered_ms"], total["utilisation"]) == (21 * HOUR, round(14.25 / 21, 4))
    assert revenue(body["current"]["steps"][2]) == {"BRL": 400, "EUR": 80}
    assert (revenue(before), before["occupied_ms"] / HOUR) == ({"BRL": 100}, 12)
    assert [step["energy_wh"] for step in body["previous"]["steps"][9:12]] == [1_000, 0, 2_000]

    body = (await client.get("/v1/figures", params=asked | {"period": "month"})).body
    assert [step["energy_wh"] for step in body["current"]["steps"]] == [3_000, 9_800]
    assert [step["occupied_ms"] / HOUR for step in body["previous"]["steps"]] == [0] * 30 + [2]
    past = (await client.get("/v1/figures", params=asked | {"date": "2099-11-01"})).body["current"]
    assert (len(past["steps"]), past["total"]["occupied_ms"] / HOUR) == (24, 27)


async def test_a_point_counts_from_creation_to_retirement_and_a_charge_while_it_runs(client: Client) -> None:
    assert (await client.get("/v1/figures")).body["current"]["total"]["utilisation"] is None
    created_ms = (await client.create()).body["updated_ms"]
    started = await client.post(
        "/v1/points/server1.centro-01/start", {"driver_id": "ana"}, headers={"Idempotency-Key": "1"}
    )
    until_ms = created_ms + HOUR
    body = (await client.get("/v1/figures", params={"period": "month", "now_ms": until_ms - 1})).body
    steps = body["previous"]["steps"] + body["current"]["steps"]
    assert sum(step["offered_ms"] for step in steps) == HOUR
    assert sum(step["occupied_ms"] for step in steps) == until_ms - started.body["started_ms"]

    retired_ms = (await client.send("PATCH", "/v1/points/server1.centro-01", {"retired": True})).body["retired_ms"]
    body = (await client.get("/v1/figures", params={"period": "month", "now_ms": until_ms - 1})).body
    steps = body["previous"]["steps"] + body["current"]["steps"]
    assert sum(step["offered_ms"] for step in steps) == retired_ms - created_ms


async def test_wrong_parameters_are_named(client: Client) -> None:
    for name, value in [("date", "2199-01-01"), ("date", "0001-01-01"), ("time_zone", "Mars/Base"), ("site_id", "a.b")]:
        reply = await client.get("/v1/figures", params={name: value})
        assert reply.status == 422
        assert name in reply.body["detail"]


@pytest.fixture
async def two(tmp_path: Path) -> AsyncIterator[tuple[Client, Client, AsyncExitStack]]:
    """Two nodes, and what stops the second."""
    ports = {"server1": free_port(), "server2": free_port()}
    async with AsyncExitStack() as stack, AsyncExitStack() as of_second:
        nodes = []
        for name, each in zip(ports, (stack, of_second), strict=True):
            peers = {other: f"http://127.0.0.1:{port}" for other, port in ports.items() if other != name}
            nodes.append(
                await each.enter_async_context(running_node(tmp_path / name, name, port=ports[name], peers=peers))
            )
        yield nodes[0], nodes[1], of_second


async def test_nodes_are_added_up_and_those_that_are_away_are_named(two: tuple[Client, Client, AsyncExitStack]) -> None:
    first, second, of_second = two
    await first.create(price_per_kwh_minor=100)
    await second.create(price_per_kwh_minor=200)
    await charge(first, "server1.centro-01", "ana", 1_000)
    await charge(first, "server2.centro-01", "ana", 2_000)

    async def summary(**query: str) -> tuple[list[str], list[str], int]:
        body = (await first.get("/v1/figures", params=query | {"time_zone": "Asia/Kathmandu"})).body
        steps = body["previous"]["steps"] + body["current"]["steps"]  # midnight may have passed
        earned = sum(revenue(step).get("BRL", 0) for step in steps)
        return body["nodes"], [each["node"] for each in body["missing"]], earned

    assert await summary() == await summary(period="month") == (["server1", "server2"], [], 500)
    assert await summary(node="server2") == (["server2"], [], 400)
    assert (await first.get("/v1/figures?node=server9")).problem == "unknown-node"
    await of_second.aclose()
    assert await summary() == (["server1"], ["server2"], 100)
    assert (await first.get("/v1/figures?node=server2")).problem == "owner-unreachable"


async def test_among_leaves_out_the_nodes_of_other_companies(two: tuple[Client, Client, AsyncExitStack]) -> None:
    first, _, _ = two
    for path in ("/v1/figures?", "/v1/charges?", "/v1/totals?", "/v1/bills?all_nodes=true&"):
        assert (await first.get(f"{path}among=server2,server9")).body["nodes"] == ["server2"]
        assert (await first.get(f"{path}among=server9")).body["nodes"] == []
        assert (await first.get(f"{path}among=server2,")).status == 422


async def test_totals_add_up_nodes_and_corrections_but_no_currencies(
    two: tuple[Client, Client, AsyncExitStack], monkeypatch: pytest.MonkeyPatch
) -> None:
    first, second, of_second = two
    await first.create(price_per_kwh_minor=100)
    await second.create(price_per_kwh_minor=200)
    await second.create("euro", price_per_kwh_minor=30, currency="EUR")
    await charge(first, "server1.centro-01", "ana", 1_000)
    await charge(first, "server2.centro-01", "ana", 2_000)
    await charge(first, "server2.euro", "ana", 3_000)
    wrong = await charge(first, "server2.centro-01", "abel", 4_000)
    await first.post(f"/v1/bills/{wrong['id']}/corrections", {"reason": "Wrong card", "driver_id": "rui"})

    async def totals(**query: object) -> tuple[list[tuple[Any, ...]], bool]:
        body = (await first.get("/v1/totals", params=query)).body
        return [tuple(row.values()) for row in body["items"]], body["has_more"]

    await first.send("PATCH", "/v1/contacts/ana", {"staff_number": "1041"})
    await first.send("PATCH", "/v1/contacts/rui?node=server2", {"staff_number": "=A1"})
    of_drivers = [
        ("ana", "BRL", 2, 3_000, 500, "1041"),
        ("ana", "EUR", 1, 3_000, 90, "1041"),
        ("rui", "BRL", 1, 4_000, 800, "=A1"),
    ]
    assert (await first.get("/v1/totals?format=csv&language=pt-BR")).body.splitlines() == [
        "\ufeffmotorista;matrícula;recargas;energia_kwh;moeda;total",
        "ana;1041;2;3,000;BRL;5,00",
        "ana;1041;1;3,000;EUR;0,90",
        "rui;'=A1;1;4,000;BRL;8,00",
    ]
    assert "server2.euro,1,3.000,EUR,0.90" in (await first.get("/v1/totals?format=csv&by=point")).body
    assert await totals() == (of_drivers, False)
    assert await totals(by="point", driver_id="rui") == ([("server2.centro-01", "BRL", 1, 4_000, 800)], False)
    assert await totals(from_ms=wrong["ended_ms"] + 1) == ([], False)
    for most in (1, 2):  # the rows that remain are still complete
        monkeypatch.setattr("nodes.features.billing.totals.TOTALS_MAX", most)
        assert await totals() == (of_drivers[:most], True)
        assert (await first.get("/v1/totals?format=csv")).status == 422
    await of_second.aclose()
    assert (await first.get("/v1/totals?format=csv")).status == 503
    assert [each["node"] for each in (await first.get("/v1/totals")).body["missing"]] == ["server2"]
