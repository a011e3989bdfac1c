"""``/v1/charges``: every kind of charge once, over two nodes, with filters and totals."""

from contextlib import AsyncExitStack
from pathlib import Path
from typing import Any

import pytest

from nodes.util.names import folded
from sim.worlds.process import free_port
from tests.nodes.features.billing.charges import charge
from tests.nodes.running import Client, running_node


async def listed(client: Client, **query: Any) -> list[dict[str, Any]]:
    """Return the items of all pages."""
    items = []
    cursor = {}
    while cursor is not None:
        reply = await client.get("/v1/charges", params=query | cursor)
        assert reply.status == 200, reply.body
        items += reply.body["items"]
        cursor = reply.body["next_cursor"] and {"cursor": reply.body["next_cursor"]}
    return items


@pytest.mark.slow
async def test_the_networks_charges_are_listed_filtered_and_exported(tmp_path: Path) -> None:
    ports = {"server1": free_port(), "server2": free_port()}
    async with AsyncExitStack() as stack, AsyncExitStack() as of_second:
        nodes = []
        for name, each in zip(ports, (stack, of_second), strict=True):
            peers = {other: f"http://127.0.0.1:{port}" for other, port in ports.items() if other != name}
            node = running_node(tmp_path / name, name, port=ports[name], peers=peers)
            nodes.append(await each.enter_async_context(node))
            await nodes[-1].create(price_per_kwh_minor=100)
        one = nodes[0]
        await one.send("PUT", "/v1/sites/server2.depot", {"limit_a": 32, "points": ["centro-01"]})
        await charge(one, "server1.centro-01", "Márcia Sá", 1_000)
        wrong = await charge(one, "server2.centro-01", "ana", 2_000)
        await one.post(f"/v1/bills/{wrong['id']}/corrections", {"reason": "her card", "driver_id": "MARCIA"})
        waiting = (await one.post("/v1/points/server1.centro-01/start", {"driver_id": "bia"})).body
        await one.post(f"/v1/sessions/{waiting['id']}/stop", {})
        running = (await one.post("/v1/points/server2.centro-01/start", {"driver_id": "Ana Márcia"})).body

        items = await listed(one)
        assert [(each["driver_id"], each["status"], each["cost_minor"]) for each in items] == [
            ("Ana Márcia", "running", 0),
            ("bia", "waiting", 0),
            ("MARCIA", "billed", 200),
            ("Márcia Sá", "billed", 100),
        ]
        assert await listed(one, limit=1) == await listed(nodes[1], limit=3) == items
        assert (await one.get("/v1/charges?limit=1")).body["totals"] == [
            {"currency": "BRL", "charges": 4, "energy_wh": 3000, "cost_minor": 300, "unbilled": 2, "unbilled_minor": 0}
        ]
        for query, places in [
            ({"driver_contains": "marcia"}, [0, 2, 3]),
            ({"driver_contains": "CIA  SÁ"}, [3]),
            ({"driver_contains": "%"}, []),
            ({"driver_id": "ana"}, []),
            ({"running": "true"}, [0]),
            ({"site_id": "server2.depot"}, [0, 2]),
            ({"point_id": "server1.centro-01"}, [1, 3]),
            ({"session_id": wrong["session_id"]}, [2]),
            ({"session_id": running["id"]}, [0]),
            ({"id_tag": "A1"}, []),
            ({"until_ms": items[2]["ended_ms"]}, [3]),
            ({"from_ms": items[2]["ended_ms"]}, [0, 1, 2]),
        ]:
            body = (await one.get("/v1/charges", params=query)).body
            assert body["items"] == [items[place] for place in places], query
            assert sum(each["charges"] for each in body["totals"]) == len(places), query
        for query in ("drvier=ana", "cursor=1_x", "driver_contains=%20", "from_ms=2&until_ms=1", "limit=1001"):
            assert (await one.get(f"/v1/charges?{query}")).status == 422, query

        export = "/v1/bills?format=csv&current=true&all_nodes=true"
        assert [line[:10] for line in (await one.get(export)).body.splitlines()[1:]] == ["server1.b3", "server2.b5"]
        assert "server2" not in (await one.get(f"{export}&driver_contains=a+sa")).body
        for path in ("/v1/export/bill", "/metrics"):
            refused = await one.get(f"{path}?node=server2")
            assert refused.status == 422
            assert "send it to the address of server2" in refused.body["errors"][0]["message"]
        assert (await one.get("/metrics?node=server1")).status == 200

        await of_second.aclose()
        body = (await one.get("/v1/charges")).body
        assert (len(body["items"]), [each["node"] for each in body["missing"]]) == (2, ["server2"])
        assert (await one.get(export)).problem == "owner-unreachable"


@pytest.mark.parametrize(
    ("name", "expected"),
    [
        (" MÁRCIA  Sá", "marcia sa"),
        ("Ma\N{COMBINING ACUTE ACCENT}rcia", "marcia"),
        ("Weiß Søren Łukasz", "weiss soren lukasz"),
        ("İpek", "ipek"),
        ("がく 한글", "がく 한글"),
    ],
)
def test_folding_removes_case_and_accents_only(name: str, expected: str) -> None:
    assert folded(name) == expected
