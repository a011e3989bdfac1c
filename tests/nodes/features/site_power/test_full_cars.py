"""The power of a full car whose client reports over HTTP."""

from pathlib import Path
from typing import Any

from nodes.domain.commands import Meter, PlugIn
from nodes.requests.actions import FollowPower
from tests.nodes.features.site_power.garage import MAX_W, Garage, play


def test_a_meter_that_stands_still_frees_its_power_for_the_others(tmp_path: Path) -> None:
    async def story(garage: Garage) -> None:
        garage.define(limit_w=MAX_W, scheduler="equal_share")
        sessions = [await garage.ask(point, PlugIn(f"driver-{point}", duration_s=7_200)) for point in garage.points[:2]]
        powers: list[Any] = [{"version": None}] * 2
        energies_wh = [0, 0]
        for minute in range(20):
            for at, session in enumerate(sessions):
                for _ in range(2):  # the second request acknowledges a new limit
                    follow = FollowPower(session["id"], powers[at]["version"])
                    powers[at] = (await garage.ask(session["point_id"], follow))["power"]
            await garage.wait(60)
            for at, session in enumerate(sessions):
                is_full = at == 0 and minute >= 10
                energies_wh[at] += 0 if is_full else powers[at]["limit_w"] // 60
                await garage.ask(session["point_id"], Meter(session["id"], energies_wh[at]))
            if minute == 9:
                assert [power["limit_w"] for power in powers] == [MAX_W // 2] * 2
        assert [(power["limit_w"], power["reason"]) for power in powers] == [(0, "car"), (MAX_W, None)]

    play(tmp_path, story)
