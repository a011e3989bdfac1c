"""What operators and drivers are shown of a site."""

from pathlib import Path

import pytest

from tests.nodes.features.site_power.garage import MAX_W, Garage, play


def test_a_new_stations_reserved_share_is_shown_before_it_is_trusted(tmp_path: Path) -> None:
    async def story(garage: Garage) -> None:
        charger = await garage.add()
        garage.define(limit_w=MAX_W, points=[{"point_id": "p1", "reserved_w": 4_140}])
        await garage.wait(15)
        await charger.arrive()
        await garage.wait(15)
        (point,) = garage.state()["points"]
        assert (point["state"], point["counted_w"]) == ("UNMANAGED", MAX_W)
        assert point["granted_w"] == charger.drawn_w == 4_140

    play(tmp_path, story)


def test_a_station_that_has_never_connected_is_a_problem(tmp_path: Path) -> None:
    async def story(garage: Garage) -> None:
        charger = await garage.add()
        charger.disconnect()
        garage.define(limit_a=10)
        await garage.wait(5)
        overload, problem = garage.state()["problems"]
        assert overload["text"].startswith(f"The grid connection may be overloaded by {MAX_W - 6_900:,} W")
        assert problem["text"].endswith(
            f"maximum of {MAX_W:,} W. Connect its station CP1, or take the point out of the site"
        )
        charger.connect()
        await garage.wait(15)
        await charger.arrive()
        await garage.wait(5)
        assert (garage.state()["problems"], garage.of_points("reason")) == ([], ["starting"])

    play(tmp_path, story, points=1)


@pytest.mark.parametrize("behind_s", [3 * 86_400, 300 * 86_400])
def test_a_station_whose_clock_is_days_behind_is_limited(tmp_path: Path, behind_s: int) -> None:
    async def story(garage: Garage) -> None:
        charger = await garage.add(behind_s=behind_s)
        garage.define(limit_w=6_900)
        await garage.wait(70)
        await charger.arrive()
        await garage.wait(30)
        assert garage.of_points("counted_w") == garage.drawn_w() == [6_900]

    play(tmp_path, story, points=1)
