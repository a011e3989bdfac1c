"""A sweep's confidence intervals contain only possible values."""

import csv
from pathlib import Path

import pytest

from sim.studies.experiments.figures import format_difference, format_estimate
from sim.studies.experiments.measures import MEASURES
from sim.studies.experiments.model import Interval
from sim.studies.experiments.page import read_sweep, write_sweep
from sim.studies.experiments.replication import Result, Task
from sim.util.statistics.estimate import Estimate
from tests.sim.studies.experiments.made import result_of, summed

SHARES = {(0, 1): 0.75, (0, 2): 1.0, (1, 1): 1.0, (1, 2): 0.5}
"""Shares by cell and seed. Student's t gives the first cell 87.5 % ± 158.8 %."""


def scattered(task: Task) -> Result:
    return result_of(task, SHARES[task.cell, task.seed], waits=(10.0 * task.seed,))


def test_a_share_stays_between_0_and_100_percent_in_all_files(tmp_path: Path) -> None:
    write_sweep(summed(tmp_path, scattered, count=2), tmp_path)
    cell = read_sweep(tmp_path).cells[0]
    assert cell.estimates["served_share"] == Interval(0.875, 0.0, 1.0, 0.5, 2)
    assert format_estimate(MEASURES["served_share"], cell) == "87.5 % (0 % to 100 %)"
    rows = csv.DictReader((tmp_path / "sweep.csv").read_text().splitlines())
    row = next(row for row in rows if row["measure"] == "served_share")
    assert [float(row[column]) for column in ("low", "high", "half_width")] == [0, 1, 0.5]
    page = (tmp_path / "sweep.html").read_text()
    assert '87.5 %<small class="range"> (0 % to 100 %)</small>' in page
    assert "158.8" not in page


def test_a_time_is_not_negative_but_a_difference_may_be(tmp_path: Path) -> None:
    first, second = summed(tmp_path, scattered, count=2).cells
    waiting = first.estimates["waiting_mean_s"]
    assert (waiting.low, waiting.high) == (0, pytest.approx(78.5, abs=0.1))
    difference = format_difference(MEASURES["served_share"], second.differences["served_share"])
    assert difference == "\N{MINUS SIGN}12.5 % (\N{MINUS SIGN}100 % to 100 %)"


def test_cutting_an_interval_does_not_make_it_look_precise_to_the_stopping_rule() -> None:
    assert Estimate(0.5, 2.0, 2).within(0, 1).relative_half_width == 4


def test_an_interval_always_holds_its_value() -> None:
    assert Estimate(1.25, 0.5, 2).within(0, 1).high == 1.75
    assert Estimate(-1.0, 0.5, 2).within(0, 1).low == -1.5
