"""A behaviour does what the same program does in plain SimPy, and its figures come from its calls."""

import math
import os
from functools import partial
from itertools import count

import pytest
import simpy

import recarga
from sim.report.challenges import challenge_words
from sim.report.files import read_report
from tests.sim.own_code.drawn_programs import Program

_PROGRAMS = int(os.environ.get("SIMPY_PROGRAMS", "60"))


def play(behaviour, vehicles=1, mode="model", **habits):
    """Let vehicles come to one point within a minute."""
    scenario = {
        "name": "mine",
        "time": {"duration_s": 60, "drain_s": 1_800},
        "network": {"nodes": 1, "points_per_node": 1, "power": {"limit_w": 500_000}},
        "fleet": {"vehicles": vehicles, "look_radius_m": 50_000, "classes": [{"behaviour": behaviour, **habits}]},
    }
    return recarga.run(scenario, mode=mode, progress=False)


@pytest.mark.parametrize("mode", ["virtual", "model"])
@pytest.mark.slow
def test_drawn_programs_log_the_same_as_in_plain_simpy(mode):
    programs = []

    def behaviour(car):
        yield car.wait(math.ceil(car.env.now) - car.env.now)  # sums of halves are exact from here on
        programs.append(Program(len(programs), car.env, car.wait))
        yield from programs[-1].run()

    play(behaviour, _PROGRAMS, mode)
    assert len(programs) == _PROGRAMS
    for seed, program in enumerate(programs):
        env = simpy.Environment()
        plain = Program(seed, env, env.timeout)
        env.process(plain.run())
        env.run()
        assert program.log == plain.log, seed


def test_the_closing_stops_sub_processes_and_lets_finally_blocks_make_calls():
    def hoard(car):
        held = []
        for in_s in (7_200, 9_000):
            held.append((yield car.reserve(car.points[0], in_s=in_s, for_s=600)))  # noqa: PERF401 - has a yield
        try:
            while True:
                yield car.wait(60)
        finally:
            for reservation in held:
                yield car.cancel(reservation)

    def behaviour(car):
        yield car.env.process(hoard(car)) & car.wait(1)

    run = play(behaviour, mode="virtual")
    assert [row["status"] for row in run.table("reservations", "plain") if row["vehicle"] == 0] == ["CANCELED"] * 2
    assert list(run.table("vehicles", "plain")["outcome"]) == ["left"]


def retrying(car):
    for _ in range(20):
        if (yield car.search()) and (held := (yield car.reserve(car.points[0], in_s=0, for_s=300))).ok:
            yield car.charge(held, wh=50_000)
            return
        yield car.wait(20)


def test_retries_count_as_waiting_and_an_unknown_wish_gives_no_share():
    run = play(retrying, 6)
    rows = list(run.table("vehicles", "plain"))
    served = [row for row in rows if row["outcome"] == "served"]
    waits_s = [(row["plugged_in_at"] - row["decided_at"]).total_seconds() for row in served]
    assert [row["waited_s"] for row in served] == pytest.approx(waits_s, abs=1)
    assert max(waits_s) > 200
    assert [row["wanted_wh"] for row in rows if row not in served] == [None] * 4
    [site] = run.table("sites", "plain")
    assert (site["vehicles"], site["wanted_wh"]) == (6, None)
    assert "% of the wanted energy" not in (run.folder / "report.html").read_text()


def test_a_monitor_changes_no_column():
    def monitored(every_s, car):
        car.env.process(car.wait(every_s) for _ in count())
        return retrying(car)

    plain, watched = (list(play(each).table("vehicles", "plain")) for each in (retrying, partial(monitored, 60)))
    assert watched == plain


def test_a_behaviour_that_is_cut_after_its_first_charge_gets_a_warning():
    def behaviour(car):
        yield from retrying(car)
        yield car.wait(9_000)

    assert "time.drain_s" in [note.key for note in play(behaviour).notes if note.is_warning]


def test_no_column_depends_on_the_habits_of_built_in_drivers():
    one = play(retrying, 6, stay_s=600, lead_s=0, wanted_wh=1_000, walk_up_share=1)
    other = play(retrying, 6, stay_s=9_000, lead_s=5_000, wanted_wh=9_000, overstay_share=1, lateness_s=200)
    assert list(one.table("vehicles", "plain")) == list(other.table("vehicles", "plain"))


@pytest.mark.parametrize(("in_s", "for_s", "errors"), [(0, 120, 1), (-600, 900, 1), (0, 600, 0)])
def test_only_invalid_requests_are_named(in_s, for_s, errors):
    def behaviour(car):
        yield car.reserve(car.points[0], in_s=in_s, for_s=for_s)

    assert sum("free point too: window-" in note.text for note in play(behaviour, 4).notes) == errors


@pytest.mark.parametrize(
    ("in_s", "challenge"),
    [(9_000, "no unused reservation ran out"), (0, "1 absent driver")],
)
def test_an_absent_driver_tests_p8_only_if_the_run_lasts_until_the_release(in_s, challenge):
    def behaviour(car):
        yield car.reserve(car.points[0], in_s=in_s, for_s=1_200)
        yield car.wait(1_500)

    run = play(behaviour, mode="virtual")
    assert challenge_words(read_report(run.folder).promises["P8"], "virtual") == challenge
    assert "fleet.classes[].no_show_share" not in [note.key for note in run.notes]
