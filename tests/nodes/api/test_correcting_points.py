"""Correcting and retiring points, the company's name, and how they go together with the points file."""

import asyncio
from contextlib import AsyncExitStack
from pathlib import Path
from typing import Any

import pytest

from nodes.features.points_files import read_points_file
from nodes.util.documents import DocumentError
from tests.nodes.brokers import new_broker
from tests.nodes.running import CENTRO, Client, ok, running_node
from tests.support.waiting import until

FEES = {"currency": "BRL", "energy": 2, "start_fee": 3}


async def listed(client: Client, query: str = "") -> list[str]:
    return [point["id"] for point in (await ok(client, "GET", f"/v1/points{query}"))["items"]]


async def test_what_is_not_given_stays_and_a_point_is_found_at_its_new_place(client: Client) -> None:
    await client.create(
        location={"lat": -34.9, "lon": -8.1, "address": "Rua 1"}, connector_label="Tipo 2", currency="BRL"
    )
    await ok(client, "PATCH", CENTRO, {"location": {"lat": -8.1, "lon": -34.9}, "connector": "IEC_62196_T2"})
    point = await ok(client, "PATCH", CENTRO, {"location": {"address": "Rua 7"}})
    assert (point["location"], point["connector_label"]) == ({"lat": -8.1, "lon": -34.9, "address": "Rua 7"}, "Tipo 2")
    assert (await listed(client, "?near=-8.1,-34.9"), await listed(client, "?near=-34.9,-8.1")) == ([point["id"]], [])
    assert "come together" in (await client.send("PATCH", CENTRO, {"location": {"lat": None}})).body["detail"]
    point = await ok(client, "PATCH", CENTRO, {"location": {"lat": None, "lon": None}, "connector": "CHADEMO"})
    assert (point["location"]["lat"], point["connector"], point["connector_label"]) == (None, "CHADEMO", None)
    assert (await ok(client, "PATCH", CENTRO, {"connector": ""}))["connector"] is None


async def test_bookings_keep_their_currency_and_a_site_counts_a_running_charges_power(client: Client) -> None:
    await client.create()
    await ok(client, "PUT", "/v1/sites/yard", {"name": "Yard", "limit_w": 30_000, "points": ["centro-01"]})
    session = await ok(client, "POST", f"{CENTRO}/start", {"driver_id": "rui", "duration_s": 600})
    reservation = (await client.reserve()).body
    point = await ok(client, "PATCH", CENTRO, {"currency": "EUR", "max_power_w": 11_000})
    assert (point["currency"], point["price_per_kwh_minor"], point["max_power_w"]) == ("EUR", 189, 11_000)
    assert (await ok(client, "GET", f"/v1/reservations/{reservation['id']}"))["currency"] == "BRL"
    assert (await ok(client, "GET", "/v1/sites/yard/power"))["points"][0]["max_power_w"] == 22_000
    ended = await ok(client, "POST", f"/v1/sessions/{session['id']}/stop", {})
    assert (ended["currency"], ended["max_power_w"]) == ("BRL", 22_000)
    assert (await ok(client, "GET", "/v1/sites/yard/power"))["points"][0]["max_power_w"] == 11_000


async def test_a_currency_is_refused_that_would_change_the_price_or_not_fit_the_tariff(client: Client) -> None:
    await client.create()
    assert "other decimals" in (await client.send("PATCH", CENTRO, {"currency": "JPY"})).body["detail"]
    await ok(client, "PUT", "/v1/tariffs/city", FEES)
    await ok(client, "PATCH", CENTRO, {"tariff": "city"})
    assert "city is in BRL" in (await client.send("PATCH", CENTRO, {"currency": "EUR"})).body["detail"]
    point = await ok(client, "PATCH", CENTRO, {"currency": "JPY", "price_per_kwh_minor": 40})
    assert (point["currency"], point["price_per_kwh_minor"], point["tariff_id"]) == ("JPY", 40, None)


async def test_retiring_bills_the_charge_and_cancels_reservations_free_of_charge(client: Client) -> None:
    await ok(client, "PUT", "/v1/tariffs/city", FEES)
    await client.create(tariff="city", max_power_w=5_000_000)
    session = await ok(client, "POST", f"{CENTRO}/start", {"driver_id": "rui", "duration_s": 600})
    await until(lambda: client.node.clock.now_ms() > session["started_ms"])  # so that 1 Wh is plausible
    await ok(client, "POST", f"/v1/sessions/{session['id']}/meter", {"energy_wh": 1})
    reserved = [(await client.reserve(minute)).body["id"] for minute in (60, 120)]
    point = await ok(client, "PATCH", CENTRO, {"retired": True})
    cancelled = [(each["id"], each["status"], each["reason"]) for each in point["affected_reservations"]]
    assert cancelled == [(each, "CANCELED", "point-retired") for each in reserved]
    ended = await ok(client, "GET", f"/v1/sessions/{session['id']}")
    assert (ended["status"], ended["reason"], ended["cost_minor"]) == ("COMPLETED", "point-retired", 300)
    assert (await ok(client, "GET", "/v1/bills?driver_id=ana"))["items"] == []
    assert (await listed(client), await ok(client, "GET", "/")) == ([], [])
    assert await listed(client, "?with_retired=true") == [point["id"]]
    assert (await ok(client, "PATCH", CENTRO, {"retired": False}))["status"] == "AVAILABLE"
    assert (await client.reserve(60)).status == 201


@pytest.mark.long
async def test_another_node_forwards_changes_and_learns_of_retirement_and_company(tmp_path: Path) -> None:
    async def seen(**wanted: Any) -> None:
        async with asyncio.timeout(60):
            while not wanted.items() <= (other.node.point_index.foreign("server1.centro-01") or {}).items():
                await asyncio.sleep(0.02)

    async with AsyncExitStack() as stack:
        broker = new_broker("embedded", tmp_path)
        await broker.start()
        stack.push_async_callback(broker.stop)
        owner, other = [
            await stack.enter_async_context(running_node(tmp_path / name, name, broker=broker.url))
            for name in ("server1", "server2")
        ]
        await owner.create(location={"address": "Rua 1"})
        await seen(name="Centro 1")
        changes = {"max_power_w": 50_000, "connector": "CHADEMO", "currency": "EUR"}
        point = await ok(other, "PATCH", CENTRO, changes | {"location": {"address": None}, "retired": True})
        assert (changes.items() <= point.items(), point["location"]["address"]) == (True, None)
        company = await ok(other, "PUT", "/v1/company?node=server1", {"name": " Sol "})
        assert company == {
            "version": company["version"],
            "node": "server1",
            "name": "Sol",
            "address": None,
            "tax_number": None,
            "party": None,
        }
        await seen(company="Sol", retired_ms=point["retired_ms"], status="INOPERATIVE", maintenance=True)
        assert (await listed(other), await listed(other, "?with_retired=true")) == ([], [point["id"]])


def points_file(folder: Path, company: str, price_minor: int) -> Path:
    entry = (
        "id: centro-01, name: Centro, location: {lat: 1, lon: 2}, max_power_w: 22000, connector: CHADEMO, currency: BRL"
    )
    path = folder / "points.yaml"
    path.write_text(f"company: {company}\npoints:\n  - {{{entry}, price_per_kwh_minor: {price_minor}}}\n")
    return path


@pytest.mark.slow
async def test_changes_last_until_the_file_is_edited_and_retirement_beyond(tmp_path: Path) -> None:
    async def state(client: Client) -> tuple[str, int, bool]:
        point = await ok(client, "GET", CENTRO)
        return point["company"], point["max_power_w"], point["retired_ms"] is not None and point["maintenance"]

    async with running_node(tmp_path, points=points_file(tmp_path, "Sol", 100)) as client:
        session = await ok(client, "POST", f"{CENTRO}/start", {"driver_id": "rui"})
        await ok(client, "POST", f"/v1/sessions/{session['id']}/stop", {"energy_wh": 1})
        await ok(client, "PATCH", CENTRO, {"max_power_w": 11_000, "retired": True})
        await ok(client, "PUT", "/v1/company", {"name": "Lua"})
    async with running_node(tmp_path, points=points_file(tmp_path, "Sol", 100)) as client:
        assert await state(client) == ("Lua", 11_000, True)
    async with running_node(tmp_path, points=points_file(tmp_path, "Mar", 120)) as client:
        assert await state(client) == ("Mar", 22_000, True)
        assert (await ok(client, "GET", "/v1/bills/server1.b1"))["place"]["company"] == "Sol"
        await ok(client, "PUT", "/v1/company", {"name": ""})
        assert await state(client) == (None, 22_000, True)


@pytest.mark.slow
async def test_a_bill_keeps_the_address_and_tax_number_that_it_was_issued_with(tmp_path: Path) -> None:
    async def billed(client: Client) -> list[str | None]:
        session = await ok(client, "POST", f"{CENTRO}/start", {"driver_id": "rui"})
        await ok(client, "POST", f"/v1/sessions/{session['id']}/stop", {"energy_wh": 1})
        return await seller(client, f"server1.b{len((await ok(client, 'GET', '/v1/bills'))['items'])}")

    async def seller(client: Client, bill_id: str) -> list[str | None]:
        bill = await ok(client, "GET", f"/v1/bills/{bill_id}")
        assert len(bill["place"]) == 8, "nodes of 0.3.0 can't export a bill whose place has more members"
        return [bill["place"]["company"], bill["company_address"], bill["tax_number"]]

    async with running_node(tmp_path, points=points_file(tmp_path, "Sol", 100)) as client:
        await ok(client, "PUT", "/v1/company", {"address": " Rua 1 ", "tax_number": "12.345"})
        assert await billed(client) == ["Sol", "Rua 1", "12.345"]
    async with running_node(tmp_path, points=points_file(tmp_path, "Sol", 100)) as client:
        assert await billed(client) == ["Sol", "Rua 1", "12.345"]
        await ok(client, "PUT", "/v1/company", {"name": "Lua", "address": ""})
        assert await billed(client) == ["Lua", None, "12.345"]
        assert await seller(client, "server1.b1") == ["Sol", "Rua 1", "12.345"]


@pytest.mark.parametrize("company", ["[a]", "12", '" "', '"a\\nb"'])
def test_a_company_without_a_proper_name_is_an_error_of_the_file(tmp_path: Path, company: str) -> None:
    with pytest.raises(DocumentError, match=r"points\.yaml:1:10.*expected a name"):
        read_points_file(points_file(tmp_path, company, 100))
