"""When locations and tariffs are held back, and when the deletion of a tariff waits or is repeated."""

import asyncio

import pytest

from nodes.ports import WebResponse
from tests.nodes.features.ocpi.quay import QUAY, at_quay
from tests.nodes.features.ocpi.steps import hold
from tests.nodes.features.stations.virtual_site import POINT


async def set_price(quay, price_minor):
    await quay.do("PATCH", f"/v1/points/{POINT}", {"price_per_kwh_minor": price_minor})


@pytest.mark.parametrize("module", ["locations", "tariffs"])
@at_quay
async def test_a_failed_push_is_not_repeated_after_the_end_of_the_agreement(quay, module):
    north = quay.north
    north.failures[module] = WebResponse(500)
    await set_price(quay, 55)
    await asyncio.sleep(10)
    assert module in (await quay.state_of(north))["problems"]

    await quay.do("DELETE", "/v1/partners/north")
    north.called.clear()
    await asyncio.sleep(120)
    assert north.called == []


@at_quay
async def test_a_repeated_tariff_waits_for_the_disk(quay):
    north = quay.north
    north.failures["tariffs"] = WebResponse(500)
    await set_price(quay, 55)
    await asyncio.sleep(2)
    with quay.stalled_disk():
        changing = asyncio.create_task(set_price(quay, 66))
        await asyncio.sleep(0.1)
        north.failures.clear()
        north.called.clear()
        await asyncio.sleep(4)
        assert north.called == []
    await changing
    await asyncio.sleep(60)
    assert list(north.objects["tariffs"]) == ["66-BRL-per-kwh"]


@at_quay
async def test_a_failed_deletion_of_a_tariff_is_shown_and_repeated(quay):
    north = quay.north
    await asyncio.sleep(5)
    north.intercept = lambda asked: asked.method == "DELETE" and WebResponse(500)
    await set_price(quay, 55)
    await asyncio.sleep(10)
    assert "deleting tariff" in str((await quay.state_of(north))["problems"])

    north.intercept = lambda _asked: None
    await asyncio.sleep(60)
    assert list(north.objects["tariffs"]) == ["55-BRL-per-kwh"]
    assert (await quay.state_of(north))["problems"] == {}


@at_quay
async def test_a_party_without_the_module_for_tariffs_gets_its_locations(quay):
    north = quay.north
    del north.modules["tariffs"]
    await quay.connect(north)
    await quay.do("PUT", "/v1/locations/quay", QUAY | {"city": "Delft"})
    await asyncio.sleep(5)
    assert north.objects["locations"]["quay"]["city"] == "Delft"
    assert (await quay.state_of(north))["problems"] == {}


@at_quay
async def test_a_repeated_location_waits_for_the_disk(quay):
    north = quay.north
    north.failures["locations"] = WebResponse(500)
    await quay.do("PUT", "/v1/locations/quay", QUAY | {"city": "Gouda"})
    with quay.stalled_disk():
        changing = asyncio.create_task(quay.do("PUT", "/v1/locations/quay", QUAY | {"city": "Delft"}))
        north.failures.clear()
        await asyncio.sleep(4)
        assert north.objects["locations"]["quay"]["city"] == "Utrecht"
    await changing
    await asyncio.sleep(5)
    assert north.objects["locations"]["quay"]["city"] == "Delft"


def hold_locations(platform):
    return hold(platform, lambda asked: "/locations/" in asked.url)


@pytest.mark.parametrize("location", ["queued", "being repeated"])
@at_quay
async def test_a_repeated_deletion_spares_the_tariff_that_the_partys_location_still_names(quay, location):
    north = quay.north
    await asyncio.sleep(5)
    north.intercept = lambda asked: asked.method == "DELETE" and WebResponse(500)
    await set_price(quay, 55)
    await asyncio.sleep(70)
    if location == "queued":
        released = hold_locations(north)
        await set_price(quay, 66)
        await set_price(quay, 77)
    else:
        north.failures["locations"] = WebResponse(500)
        await set_price(quay, 77)
        released = hold_locations(north)
    north.failures.clear()
    north.intercept = lambda _asked: None
    await asyncio.sleep(40)
    assert "55-BRL-per-kwh" in north.objects["tariffs"]

    released.set()
    await asyncio.sleep(60)
    assert list(north.objects["tariffs"]) == ["77-BRL-per-kwh"]
