"""Which currency a new point gets, and which codes a node accepts."""

import pytest

from nodes.domain.commands import CreatePoint
from nodes.domain.point import Location, PointSpec
from nodes.domain.tariffs.pricing import read_tariff
from nodes.features.tariffs.entries import TariffEntry
from nodes.requests.request import Request
from tests.nodes.running import POINT, running_node

BARE = {"id": "a", "name": "Bay", "max_power_w": 22_000, "price_per_kwh_minor": 49}
RECIFE = {"lat": -8.06, "lon": -34.88}


async def test_a_first_point_names_its_currency_unless_it_is_in_brazil(tmp_path):
    async with running_node(tmp_path) as client:
        refused = await client.post("/v1/points", BARE | {"time_zone": "Europe/Berlin"})
        assert refused.status == 422 and "currency: is required" in refused.body["detail"]
        assert (await client.post("/v1/points", BARE | {"location": RECIFE})).body["currency"] == "BRL"
        assert (await client.post("/v1/points", BARE | {"id": "b"})).body["currency"] == "BRL"


@pytest.mark.parametrize(("code", "meant"), [("BLR", "BRL"), ("EUO", "EUR")])
async def test_a_new_code_must_be_in_iso_4217(tmp_path, code, meant):
    async with running_node(tmp_path) as client:
        await client.post("/v1/points", {"id": "a", **POINT})
        for method, path, body in (
            ("POST", "/v1/points", {"id": "b", **POINT}),
            ("PATCH", "/v1/points/server1.a", {}),
            ("PUT", "/v1/tariffs/standard", {"energy": 1}),
        ):
            refused = await client.send(method, path, body | {"currency": code})
            assert refused.status == 422 and f"did you mean {meant}?" in refused.body["detail"]


async def test_a_point_and_a_tariff_with_a_stored_code_can_still_be_changed(tmp_path):
    spec = PointSpec(
        name="Bay",
        location=Location(),
        max_power_w=1,
        connector=None,
        price_per_kwh_minor=1,
        currency="BLR",
        file_digest="old",
    )
    async with running_node(tmp_path) as client:
        await client.node.actor.handle(Request("server1.a", CreatePoint(spec)))
        client.node.tariffs.put([TariffEntry("old", read_tariff({"energy": 1}, "BLR").tariff)])
    async with running_node(tmp_path) as client:
        for method, path, body in (
            ("PUT", "/v1/tariffs/old", {"energy": 2, "currency": "BLR"}),
            ("PATCH", "/v1/points/server1.a", {"name": "Gate", "currency": "BLR"}),
            ("PATCH", "/v1/points/server1.a", {"currency": "BRL"}),
        ):
            assert (await client.send(method, path, body)).status == 200


async def test_a_tariff_in_another_currency_is_saved_with_a_warning_and_fits_no_point_or_site(tmp_path):
    async with running_node(tmp_path) as client:
        await client.post("/v1/points", {"id": "a", **POINT})
        assert (await client.send("PUT", "/v1/tariffs/reais", {"energy": 1, "currency": "BRL"})).body["warnings"] == []
        (warning,) = (await client.send("PUT", "/v1/tariffs/euros", {"energy": 1, "currency": "EUR"})).body["warnings"]
        assert "EUR" in warning
        for method, path, body in (
            ("PATCH", "/v1/points/server1.a", {}),
            ("PUT", "/v1/sites/depot", {"name": "Depot", "points": ["a"]}),
        ):
            refused = await client.send(method, path, body | {"tariff": "euros"})
            assert refused.status == 422 and "has the currency BRL" in refused.body["detail"]
