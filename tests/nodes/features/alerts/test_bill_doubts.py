"""A bill that rests on something that the node hasn't seen is doubtful, and no other bill is."""

import asyncio

import pytest

from nodes.domain.commands import Meter, PlugIn, Stop
from nodes.features.stations.ocpp.schemas import Version
from tests.nodes.features.billing.charges import bills
from tests.nodes.features.stations.idle_cars import assign_tariff
from tests.nodes.features.stations.virtual_site import charging, play

pytestmark = pytest.mark.slow


async def doubts(place):
    await asyncio.sleep(70)
    return [alert["text"] for alert in await place.node.alerts.read() if alert["kind"] == "doubtful_bill"]


def test_a_charge_without_any_reading_is_doubtful_until_a_reading_comes(tmp_path):
    async def story(place):
        await place.operator.put("CP1", None, {}, None)
        session_id = (await place.ask(PlugIn("ana")))["id"]
        await asyncio.sleep(600)
        await place.ask(Stop(session_id))
        (doubt,) = await doubts(place)
        assert (session_id in doubt, await bills(place, "energy_wh")) == (True, [(0,)])
        await place.ask(Meter(session_id, 1_500))
        assert await doubts(place) == []

    play(tmp_path, story)


def test_a_reading_of_zero_and_a_start_to_which_no_car_comes_are_sure(tmp_path):
    async def story(place):
        await place.box()
        await place.ask(Stop((await place.ask(PlugIn("ana")))["id"]))
        assert await doubts(place) == []
        await place.operator.put("CP1", None, {}, None)
        await place.ask(Stop((await place.ask(PlugIn("ana")))["id"], energy_wh=0))
        assert await doubts(place) == []

    play(tmp_path, story)


@pytest.mark.parametrize(
    ("stay_min", "ending", "is_doubtful"),
    [
        (180, "Available", False),
        (5, "Preparing", False),  # the grace period is free
        (180, "Preparing", True),
        (180, "a start", True),
        (13 * 60, "Available", True),
        (25 * 60, "nothing", True),
    ],
)
def test_an_idle_fee_is_doubtful_if_the_station_may_have_missed_the_unplugging(tmp_path, stay_min, ending, is_doubtful):
    async def story(place):
        await assign_tariff(place.node)
        box, _ = await charging(place, Version.V1_6)
        await box.end(5_000)
        await box.shows("Finishing")
        await asyncio.sleep(60 * stay_min)
        if ending == "a start":
            await box.begin(register=5_000)
        elif ending != "nothing":
            await box.shows(ending)
        assert len(await doubts(place)) == is_doubtful
        assert len(await bills(place)) == 1
        assert not place.node.stations.registry.unseen_departures

    play(tmp_path, story)
