"""What sweeps and comparisons may conclude: the worst finding, and no lead within the noise."""

from dataclasses import replace
from pathlib import Path
from random import Random

import pytest

from sim.report.findings import VERDICTS
from sim.studies.experiments.answers.limits import limits_answer
from sim.studies.experiments.answers.saving import saving_answer
from sim.studies.experiments.comparison import compare
from sim.studies.experiments.model import AxisRow, CellRow, RunRow, SweepReport
from sim.studies.experiments.page import write_sweep
from sim.studies.experiments.replication import Result, Task
from sim.studies.experiments.summary import interval_of
from sim.util.statistics.estimate import estimate
from tests.sim.studies.experiments.made import result_of, summed

pytestmark = pytest.mark.slow

SCHEDULERS = AxisRow("network.sites.0.power.scheduler", ["fair", "earliest_deadline"], "scheduler")


def swept(folder: Path, kinds: list[str | None]) -> SweepReport:
    """Return a sweep of two settings with two runs each, whose worst findings are of these kinds."""

    def play(task: Task) -> Result:
        kind = kinds[2 * task.cell + task.seed - 1]
        return replace(result_of(task, verdict=VERDICTS.get(kind, "PASS")), worst_finding=kind, explanation=str(kind))

    return summed(folder, play, 2)


def cells_with(measure: str, *figures_by_cell: list[float]) -> list[CellRow]:
    cells = []
    for number, figures in enumerate(figures_by_cell):
        runs = [
            RunRow(seed, "PASS", "", None, 0, True, None, "", {measure: value}) for seed, value in enumerate(figures)
        ]
        settings = {SCHEDULERS.path: SCHEDULERS.values[number]}
        estimates = {measure: interval_of(estimate(figures))}
        cells.append(CellRow(number, settings, "", "", {}, 0, None, [], estimates, None, {}, runs, currency="EUR"))
    return cells


def test_a_sweep_names_the_worst_of_drawn_findings(tmp_path: Path) -> None:
    worst_first = ["broken_promise", "failed_limit", "failed_check", "failed_generator", "no_decision", None]
    rng = Random(1)
    for position, worst in enumerate(worst_first[:-1]):
        for place in range(4):
            kinds = rng.choices(worst_first[position + 1 :], k=4)
            kinds[place] = worst
            report = swept(tmp_path, kinds)
            assert report.verdict == VERDICTS[worst]
            assert report.explanation.endswith(f"seed {1 + place % 2}): {worst}")


def test_runs_without_arrivals_are_samples_unless_a_setting_has_no_others(tmp_path: Path) -> None:
    assert swept(tmp_path, ["no_arrival", "no_arrival", None, None]).verdict == "INVALID"
    sparse = swept(tmp_path, ["no_arrival", None, "no_arrival", None])
    assert sparse.verdict == "PASS"
    write_sweep(sparse, tmp_path)
    assert not compare(tmp_path, tmp_path, 0.05).proves_nothing


def test_a_comparison_names_versions_that_differ(tmp_path: Path) -> None:
    report = swept(tmp_path, [None] * 4)
    for version in ("0.8.0", "0.9.0"):
        (tmp_path / version).mkdir()
        write_sweep(replace(report, versions={"recarga": version}), tmp_path / version)
    (warning,) = compare(tmp_path / "0.8.0", tmp_path / "0.9.0", 0.05).warnings
    assert "0.8.0 before and 0.9.0 after" in warning
    assert not compare(tmp_path / "0.9.0", tmp_path / "0.9.0", 0.05).warnings


@pytest.mark.parametrize(("dearer", "is_named"), [([110, 211, 312], True), ([312, 211, 110], False)])
def test_the_lowest_bill_is_named_only_outside_the_noise(dearer: list[float], is_named: bool) -> None:
    answer = saving_answer([SCHEDULERS], cells_with("bill_per_year_minor", [100, 200, 300], dearer))
    assert ("saves most" in answer, "can't be told apart" in answer) == (is_named, not is_named)


def test_the_lowest_bill_of_single_runs_comes_with_a_caution() -> None:
    """A depot with a fixed timetable needs no second replication."""
    answer = saving_answer([SCHEDULERS], cells_with("bill_per_year_minor", [100], [900]))
    assert answer.startswith("One replication can't rule out chance. The site saves most with")


@pytest.mark.parametrize(("higher", "is_chance"), [([0.3, 0.5, 0.71], False), ([0.71, 0.5, 0.3], True)])
def test_a_ranking_of_schedulers_says_if_the_lead_may_be_chance(higher: list[float], is_chance: bool) -> None:
    cells = cells_with("satisfied_share", [0.2, 0.4, 0.6], higher)
    cells = [replace(cell, margins={"satisfied_share >= 0 %": cell.estimates["satisfied_share"]}) for cell in cells]
    assert ("may be chance" in limits_answer([SCHEDULERS], cells)) == is_chance
