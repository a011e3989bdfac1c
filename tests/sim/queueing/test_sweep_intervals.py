"""A sweep's default warm-up is one time for each setting, and its intervals cover Erlang's mean wait.

``RECARGA_COVERAGE_SWEEPS=200`` repeats the sweep that often, and needs pytest's ``--timeout=0``.
"""

import os
from pathlib import Path
from statistics import fmean

import pytest

import recarga
from sim.studies.experiments.model import CellRow
from sim.studies.experiments.page import read_sweep
from sim.studies.experiments.warm_up import common_warm_up_s
from tests.sim.queueing.formulas import mmc_wait

pytestmark = [pytest.mark.slow, pytest.mark.usefixtures("sweeps_in_process")]
SWEEPS = int(os.environ.get("RECARGA_COVERAGE_SWEEPS", "40"))
WAIT_S = 1_600
"""For three chargers, two vehicles an hour and stays of an hour, 4/9 of the vehicles wait, for an hour on average."""


def swept(folder: Path, *, seed=1, days=5, per_h=(2,), **options) -> list[CellRow]:
    kind = {"name": "car", "stay_s": {"exponential": 3_600}, "leaves_when_full": False, "patience_s": 86_400}
    scenario = {
        "name": "erlang",
        "seed": seed,
        "time": {"duration_s": days * 86_400},
        "network": {"sites": [{"name": "Yard", "chargers": {"count": 3, "max_power_w": 11_000}, "vehicles_per_h": 2}]},
        "fleet": {"meter_every_s": 3_600, "classes": [kind]},
    }
    grid = {"network.sites.0.vehicles_per_h": list(per_h)}
    recarga.sweep(scenario, grid, mode="model", out=folder, workers=1, progress=False, **options)
    report = read_sweep(folder)
    assert report.warm_up == "mser5"
    return report.cells


def test_the_warm_up_is_that_of_the_mean_of_the_runs():
    # The ripples cancel out, and the mean is steady after 50 of the 500 slices.
    runs = [[0.0] * 50 + [5.0 + sign] * 100 + [5.0] * 350 for sign in (4, -4)]
    assert common_warm_up_s(runs[:1], 1_000) == 300
    assert common_warm_up_s([*runs, []], 1_000) == 100
    assert common_warm_up_s([[]], 1_000) is None


@pytest.mark.filterwarnings("ignore::UserWarning")
def test_each_setting_has_one_warm_up_which_further_replications_keep(tmp_path):
    steady, overloaded = swept(tmp_path, per_h=(2.5, 3.5), replications=3)
    (from_s,) = {run.from_s for run in steady.runs}
    assert from_s > 0
    assert (steady.settled, overloaded.settled) == (3, 0)
    assert {run.from_s for run in overloaded.runs} == {0}
    saved = {file: file.stat().st_mtime_ns for file in (tmp_path / "results").glob("*.json")}
    longer, _ = swept(tmp_path, per_h=(2.5, 3.5), replications=3, until_half_width=0.01, replications_max=6)
    assert [run.from_s for run in longer.runs] == [from_s] * 6
    assert all(file.stat().st_mtime_ns == written for file, written in saved.items())


@pytest.mark.nightly
def test_the_intervals_cover_the_mean_wait_about_as_often_as_they_claim(tmp_path):
    assert mmc_wait(3, 2) * 3_600 == pytest.approx(WAIT_S)
    cells = [swept(tmp_path / str(number), seed=1 + 10 * number, days=10)[0] for number in range(SWEEPS)]
    waits = [cell.estimates["waiting_mean_s"] for cell in cells]
    coverage = fmean(wait.low <= WAIT_S <= wait.high for wait in waits)
    mean_s = fmean(wait.value for wait in waits)
    print(f"{coverage:.1%} of {SWEEPS} intervals cover {WAIT_S} s; the mean is {mean_s:.0f} s")
    assert coverage >= 0.85
    assert mean_s == pytest.approx(WAIT_S, rel=0.07)
