"""What operators and drivers are shown of a site."""

from pathlib import Path

from tests.nodes.power.garage import MAX_W, Garage, play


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
