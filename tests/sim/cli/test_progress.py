"""How fast a run's time goes is what tells people that it is a time lapse."""

from dataclasses import replace

import pytest

from sim.cli.progress import ExplorationDisplay, ProgressDisplay, TimeLapse
from sim.runs.progress import Progress


def test_speed_is_the_scenarios_time_over_the_walls() -> None:
    """From when it began to be counted; before some time has passed there is nothing to tell."""
    lapse = TimeLapse()
    assert lapse.speed(0.0, 100.0) is None
    assert lapse.speed(600.0, 100.01) is None
    assert lapse.speed(7_200.0, 103.0) == 2_400.0


def test_progress_is_a_number_of_seeds_not_a_seed(capsys: pytest.CaptureFixture[str]) -> None:
    """``--seeds 5`` is the seed 5: "seed 1 of 1" would be another one."""
    with ExplorationDisplay(json=False) as display:
        display.phase("seed", 1, "seed 5")
        display._next_line_s = 0
        display.step("0 failed")
    assert capsys.readouterr().out == "seed 5\n1 of 1 seed, 0 failed\n"


def test_a_real_run_says_how_long_it_can_take_and_then_what_it_waits_for(capsys: pytest.CaptureFixture[str]) -> None:
    begun = Progress("driving", total_s=20, urls={"server1": "http://127.0.0.1:9001"}, left_s=20, left_s_max=320)
    with ProgressDisplay(json=False) as display:
        display.show(begun)
        assert "in 5 min 20 s at most (time.drain_s)" in capsys.readouterr().out
        display._next_line_s = 0
        display.show(replace(begun, left_s=0, left_s_max=300))
    assert "waiting for the last vehicles, at most 5 min more" in capsys.readouterr().out
