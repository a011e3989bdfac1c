"""A change of a group that a wrong clock has dated ahead applies to the charges after the clock's correction."""

import asyncio

import pytest

from nodes.domain.commands import ChangePoint
from nodes.domain.tariffs.pricing import read_tariff
from nodes.features.tariffs.entries import TariffEntry
from tests.nodes.features.stations.virtual_site import play
from tests.nodes.features.timekeeping.machine import HOUR_MS

pytestmark = pytest.mark.slow


@pytest.mark.parametrize("restarts", [False, True])
def test_a_driver_who_joins_a_group_under_a_wrong_clock_gets_its_tariff_at_a_station(tmp_path, restarts):
    async def story(place):
        cheap, standard = (read_tariff({"energy": price}, "BRL").tariff for price in (1, 3))
        place.node.tariffs.put_group("staff", [])
        place.node.tariffs.put([TariffEntry("cheap", cheap, {}), TariffEntry("standard", standard, {"staff": "cheap"})])
        await place.ask(ChangePoint(tariff="standard"))
        await asyncio.sleep(90)
        await place.node.stop()
        place.clock.jump(2 * HOUR_MS)
        await place.start()
        place.node.tariffs.put_group("staff", ["ana"])
        await asyncio.sleep(90)
        if restarts:
            await place.node.stop()
        place.clock.jump(-2 * HOUR_MS)
        if restarts:
            await place.start()
        await asyncio.sleep(90)

        await (await place.box()).begin()
        session = await place.session((await place.point())["session_id"])
        assert session["tariff_id"] == "server1.cheap.v1"

    play(tmp_path, story)


def test_a_start_with_a_slow_clock_keeps_the_date_of_a_change(tmp_path):
    async def story(place):
        created_ms = place.node.tariffs.put_group("staff", ["ana"]).created_ms
        await asyncio.sleep(90)
        await place.node.stop()
        place.clock.jump(-2 * HOUR_MS)
        await place.start()
        assert place.node.tariffs.catalog.groups["staff"].created_ms == created_ms

    play(tmp_path, story)
