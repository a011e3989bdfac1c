"""An unused reservation is free if its driver has charged at another point of the site."""

import asyncio

import pytest

from nodes.domain.commands import Meter, PlugIn, ReserveNow, Stop
from tests.nodes.features.stations.virtual_site import ELSEWHERE, POINT, SECOND
from tests.nodes.features.waiting.yard import HOUR, in_yard

pytestmark = pytest.mark.slow


async def charge(yard, point_id=SECOND, *, energy_wh=100, stops=True, driver_id="ana"):
    session = await yard.send(point_id, PlugIn(driver_id))
    await asyncio.sleep(60)
    await yard.send(point_id, (Stop if stops else Meter)(session["id"], energy_wh))


async def outcome(yard, held):
    await asyncio.sleep(2 * 3_600)
    return (await yard.reservation(held["id"]))["reason"]


@pytest.mark.parametrize("restarts", [False, True])
@pytest.mark.parametrize(
    ("how", "reason"),
    [
        ({}, "charged-nearby"),
        ({"stops": False}, "charged-nearby"),
        ({"energy_wh": 0}, "no-show"),
        ({"point_id": ELSEWHERE}, "no-show"),
        ({"driver_id": "bia"}, "no-show"),
    ],
)
def test_only_the_drivers_own_energy_at_the_site_excuses(tmp_path, how, reason, restarts):
    async def story(yard):
        start_ms = yard.node.clock.now_ms() + 600_000
        held = await yard.reserve("ana", start_ms=start_ms, end_ms=start_ms + HOUR)
        await charge(yard, **how)
        if how.get("stops", True):
            await charge(yard, driver_id="next")  # so that the point no longer has ana's session
        if restarts:
            await yard.place.restart()
        assert await outcome(yard, held) == reason

    in_yard(story)(tmp_path)


@in_yard
async def test_a_charge_from_before_the_earliest_start_does_not_excuse(yard):
    start_ms = yard.node.clock.now_ms() + HOUR
    held = await yard.reserve("ana", start_ms=start_ms, end_ms=start_ms + HOUR)
    await charge(yard)
    assert await outcome(yard, held) == "no-show"


@in_yard
async def test_who_reserves_two_points_pays_for_the_unused_one(yard):
    held, _ = [await yard.send(point_id, ReserveNow("ana", 3_600)) for point_id in (POINT, SECOND)]
    await asyncio.sleep(1)
    await charge(yard)
    assert await outcome(yard, held) == "no-show"


@in_yard
async def test_it_can_be_cancelled_for_free_after_the_deadline(yard):
    await yard.change(POINT, terms=(("cancel_until_s", 3_600),))
    held = await yard.send(POINT, ReserveNow("ana", 3_600))
    await asyncio.sleep(400)
    assert (await yard.cancel(held["id"]))["problem"] == "too-late-to-cancel"
    await charge(yard)
    assert (await yard.cancel(held["id"]))["reason"] == "charged-nearby"
