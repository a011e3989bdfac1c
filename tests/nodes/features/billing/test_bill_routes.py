"""``/v1/bills``: filters, pages and totals over two nodes, and the exports."""

import csv
import io
from contextlib import AsyncExitStack
from pathlib import Path
from typing import Any

import pytest

from nodes.features.billing import lists
from nodes.features.billing.csv_export import _as_text
from sim.worlds.process import free_port
from tests.nodes.features.billing.charges import charge
from tests.nodes.running import Client, running_node


@pytest.mark.slow
async def test_lists_say_whose_bills_they_have(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(lists, "_EXPORT_PAGE", 2)
    ports = {"server1": free_port(), "server2": free_port()}
    async with AsyncExitStack() as stack, AsyncExitStack() as of_second:
        nodes = []
        for name, each in zip(ports, (stack, of_second), strict=True):
            peers = {other: f"http://127.0.0.1:{port}" for other, port in ports.items() if other != name}
            nodes.append(
                await each.enter_async_context(running_node(tmp_path / name, name, port=ports[name], peers=peers))
            )
        one, two = nodes
        await one.create(price_per_kwh_minor=100)
        await one.create("euro", price_per_kwh_minor=30, currency="EUR")
        await two.create(price_per_kwh_minor=200)
        await one.send("PUT", "/v1/sites/server2.depot", {"limit_a": 32, "points": ["centro-01"]})
        await two.send("PUT", "/v1/tariffs/flat", {"currency": "BRL", "energy": 2})
        await two.send("PATCH", "/v1/points/server2.centro-01", {"tariff": "flat"})
        await charge(one, "server1.centro-01", "ana", 1_000)
        remote = await charge(one, "server2.centro-01", "ana", 2_000)
        await charge(one, "server1.euro", "bia", 3_000)

        async def totals(**query: Any) -> tuple[list[str], dict[str, int]]:
            body = (await one.get("/v1/bills", params=query | {"limit": 1})).body
            return body["nodes"], {each["currency"]: each["incl_minor"] for each in body["totals"]}

        assert await totals() == (["server1"], {"BRL": 100, "EUR": 90})
        assert await totals(driver_id="ana") == (["server1", "server2"], {"BRL": 500})
        for query in ({"node": "server2"}, {"site_id": "server2.depot"}, {"point_id": "server2.centro-01"}):
            assert await totals(**query) == (["server2"], {"BRL": 400})
        assert await totals(until_ms="2020-01-01T00:00:00Z", time="ended") == (["server1"], {})
        assert (await one.get("/v1/bills?node=server9")).problem == "unknown-node"
        assert (await one.get("/v1/bills?driver=ana")).status == 422
        assert (await one.get(f"/v1/bills/{remote['id']}")).body["tariff"]["line"] == "BRL 2.00/kWh"

        ids = []
        cursor = {}
        while cursor is not None:
            body = (await one.get("/v1/bills", params={"driver_id": "ana", "limit": 2, **cursor})).body
            ids += [each["id"] for each in body["items"]]
            cursor = body["next_cursor"] and {"cursor": body["next_cursor"]}
        assert sorted(ids) == [f"server{node}.b{number}" for node in (1, 2) for number in (1, 2, 3)]
        current = (await one.get("/v1/bills?driver_id=ana&current=true")).body["items"]
        assert [each["id"] for each in current] == ["server2.b3", "server1.b3"]
        cdrs = (await one.get("/v1/bills?driver_id=ana&format=ocpi")).body
        assert [each["id"] for each in cdrs] == sorted(ids)
        assert cdrs[-1]["tariffs"][0]["id"] == "server2.flat.v1"

        await of_second.aclose()
        body = (await one.get("/v1/bills?driver_id=ana")).body
        assert (body["nodes"], [each["node"] for each in body["missing"]]) == (["server1"], ["server2"])
        assert (await one.get("/v1/bills?driver_id=ana&format=csv")).problem == "owner-unreachable"


async def test_csv_is_written_for_the_spreadsheets_language(client: Client) -> None:
    await client.create(name='São; "João"', price_per_kwh_minor=189)
    assert (await client.get("/v1/bills?format=ocpi")).body == []
    bill = await charge(client, "server1.centro-01", "@ana", 1_234_500)
    await client.post(f"/v1/bills/{bill['id']}/corrections", {"reason": "why", "refund_all": True})
    assert 'recarga_bills_total{cause="refund"} 1.0' in (await client.get("/metrics")).body
    reply = await client.get(
        "/v1/bills?format=csv&time_zone=America/Recife", headers={"Accept-Language": "pt-BR,en;q=0.5"}
    )
    assert reply.body.startswith("\ufeffcódigo;número;")
    rows = list(csv.DictReader(io.StringIO(reply.body), delimiter=";"))
    assert [row["total"] for row in rows] == ["0,00", "0,00", "2333,21", "-2333,21", "0,00"]
    names = ("nome_do_ponto", "motorista", "motivo", "energia_kwh", "fuso_horário")
    assert [rows[2][name] for name in names] == ['São; "João"', "'@ana", "'=1+1", "1234,500", "America/Recife"]
    for language, part in (("en-US", ",2333.21,"), ("de", ";2333,21;"), ("de-CH", ";2333.21;"), ("es-MX", ",2333.21,")):
        assert part in (await client.get(f"/v1/bills?format=csv&language={language}")).body


def test_only_text_that_a_spreadsheet_would_convert_gets_an_apostrophe() -> None:
    for text in ("0041", "12E45678", "=A1", "+1", "-1", "@a", "\t=1", " =1", "\uff1d1", "MAR-1", "true", "R$ 5"):
        assert _as_text(text) == f"'{text}"
    for text in ("ana", "maria", "maria1", "A1B2", "server1.p1", "Évora"):
        assert _as_text(text) == text
