"""Races are requests for one point and overlapping times that were under way at once."""

from pathlib import Path

import pytest

from sim.measure.contention.race_count import Races, count_races
from sim.measure.recording import read_recording
from tests.sim.measure.made_run import START_MS, MadeRun


def window(from_min, until_min):
    return {"start_ms": START_MS + from_min * 60_000, "end_ms": START_MS + until_min * 60_000}


def races_of(run: MadeRun, tmp_path: Path) -> Races:
    recording = read_recording(run.write(tmp_path / "run") / "history.jsonl")
    return count_races(recording.claims, recording.operations)


@pytest.mark.parametrize(
    ("second", "expected"),
    [
        ({}, Races(1, 2, 1)),
        ({"at_s": 1.01}, Races()),
        ({"point": "server2.p1"}, Races()),
        ({"value": window(30, 40)}, Races()),
        ({"value": window(29, 40)}, Races(1, 2, 1)),
        ({"error": "owner-unreachable", "status": 503}, Races()),
        ({"error": "point-busy", "status": 429}, Races(1, 2, 1)),
        ({"f": "start", "value": {"driver_id": "b"}}, Races(1, 2, 1)),
        ({"f": "start", "value": {"reservation_id": "server1.p1.r1-2"}}, Races()),
        (
            {"f": "trip", "point": None, "value": {"stops": [{"point_id": "server1.p1", **window(0, 21)}]}},
            Races(1, 2, 1),
        ),
    ],
    ids=["same", "after", "elsewhere", "touching", "overlapping", "undecided", "locked", "walk-in", "reserved", "trip"],
)
def test_what_makes_a_race(tmp_path, second, expected):
    run = MadeRun()
    run.request(1.0, 0.01, value=window(20, 30))
    refusal = {"at_s": 1.005, "kind": "fail", "error": "window-taken", "status": 409, "value": window(20, 30)}
    run.request(**(refusal | second))
    assert races_of(run, tmp_path) == expected


def test_a_crowd_is_one_race_and_needs_a_free_window_to_be_won(tmp_path):
    run = MadeRun()
    run.request(1.0, value=window(20, 30))
    for at_s in (1.001, 1.002, 1.0115, 5.0, 5.001):
        run.refused(at_s, value=window(20, 30))
    assert races_of(run, tmp_path) == Races(count=1, requests=4, won=1)
