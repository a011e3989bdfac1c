"""A site's power limit while the node's clock leaps and returns."""

import pytest

from tests.nodes.features.site_power.garage import LIMIT_W, play, two_cars
from tests.nodes.features.stations.virtual_site import VERSIONS
from tests.support.pairs import all_pairs

pytestmark = pytest.mark.slow


@pytest.mark.parametrize(
    ("version", "is_just_started", "leap_min"), all_pairs(VERSIONS, [False, True], [20, 500_000, -20, -540]), ids=str
)
def test_the_limit_holds_and_a_car_that_comes_after_the_leap_gets_its_share(
    tmp_path, version, leap_min, is_just_started
):
    async def story(garage):
        late = await garage.add(version)
        await garage.wait(0 if is_just_started else 600)
        await two_cars(garage, version)
        garage.clock.jump(leap_min * 60_000)
        await garage.wait(60)
        await late.arrive()
        await garage.wait(420)
        assert garage.drawn_w() == pytest.approx([LIMIT_W / 3] * 3, rel=0.1)
        garage.clock.jump(-leap_min * 60_000)
        await garage.wait(900)
        assert sum(garage.drawn_w()) > 0.9 * LIMIT_W
        assert garage.peak_w <= LIMIT_W

    play(tmp_path, story, points=3)


@pytest.mark.parametrize("version", VERSIONS)
def test_a_small_step_back_makes_no_car_seem_to_exceed_its_limit(tmp_path, version):
    async def story(garage):
        await two_cars(garage, version)
        await garage.wait(600)
        garage.clock.jump(-75_000)
        slots = [slot for site in garage.node.power.controllers.values() for slot in site.slots.values()]
        for _ in range(30):
            await garage.wait(10)
            assert not any(slot.allotment.disobeys for slot in slots)

    play(tmp_path, story, points=2)
