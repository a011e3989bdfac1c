"""Sweeps count all vehicles of a short run, their answer agrees with their table, and they name what cut their runs."""

from pathlib import Path
from typing import Any

import pytest

import recarga
from sim.studies.experiments.model import SweepReport
from sim.studies.experiments.page import read_sweep
from tests.sim.runs.yard import DAY_S, yard

pytestmark = [pytest.mark.slow, pytest.mark.usefixtures("sweeps_in_process")]
COUNT = "network.sites.0.chargers.count"


def swept(folder: Path, scenario: dict[str, Any]) -> SweepReport:
    recarga.sweep(scenario, {COUNT: [2, 3]}, replications=2, mode="model", out=folder, workers=1, progress=False)
    return read_sweep(folder)


@pytest.mark.parametrize(
    ("kind", "duration_s", "warm_up"),
    [
        ({"ready_by": "08:00"}, 7 * 3_600, "none"),
        ({"ready_by": "08:00"}, 2 * DAY_S, "none"),
        ({"stay_s": 600}, 12 * 3_600, "none"),
        ({"stay_s": 8 * 3_600}, 2 * DAY_S, "none"),
        ({"stay_s": 1_800}, DAY_S, "mser5"),
    ],
)
def test_only_runs_with_a_steady_state_have_a_warm_up(
    tmp_path: Path, kind: dict[str, Any], duration_s: int, warm_up: str
) -> None:
    assert swept(tmp_path, yard(kind, time={"duration_s": duration_s})).warm_up == warm_up


@pytest.mark.parametrize("warm_up", ["none", "mser5", 3_600])
def test_the_answer_is_about_the_figures_of_the_table(tmp_path: Path, warm_up: str | int) -> None:
    names = {name: name for name in ("served_share", "satisfied_share", "energy_share", "idle_share")}
    names["utilisation"] = "busy_share"
    limits = [f"{name} >= 50 %" for name in names]
    kind = {"stay_s": {"uniform": [3_600, 21_600]}, "leaves_when_full": False}
    report = swept(tmp_path, yard(kind, time={"duration_s": 21_600}, slo=limits, sweep={"warm_up": warm_up}))
    for cell in report.cells:
        margins = [each.value for each in cell.margins.values() if each is not None]
        assert margins == pytest.approx([cell.estimates[name].value - 0.5 for name in names.values()])
    is_cut = any(run.from_s for cell in report.cells for run in cell.runs)
    assert any("--warm-up none" in text for text in report.assumptions) == is_cut


def test_sweeps_and_comparisons_name_what_cut_their_runs(tmp_path: Path) -> None:
    whole = swept(tmp_path / "whole", yard({"ready_by": "08:00"}))
    cut = swept(tmp_path / "cut", yard({"ready_by": "08:00"}, time={"drain_s": 600}))
    assert not any("drain_s" in text for text in whole.warnings)
    assert cut.warnings[0].startswith("In 4 of 4 runs")
    assert "time.drain_s" in cut.warnings[0]
    assert swept(tmp_path / "cut", yard({"ready_by": "08:00"}, time={"drain_s": 600})).warnings == cut.warnings
    compared = recarga.compare(tmp_path / "whole", tmp_path / "cut")
    (warning,) = compared.warnings
    assert warning.startswith("after, in 4 of 4 runs")
    assert "time.drain_s" in compared.report().read_text()


def test_a_small_share_of_energy_after_the_last_arrival_is_named_too(tmp_path: Path) -> None:
    report = swept(tmp_path, yard({"stay_s": 3_600}, time={"duration_s": 21_600}))
    assert report.warnings == []
    assert any("of the energy was delivered after time.duration_s" in text for text in report.assumptions)


def test_a_depot_is_told_that_its_number_of_vans_is_drawn(tmp_path: Path) -> None:
    scenario = yard({"ready_by": "06:00"}, slo=["satisfied_share >= 100 %"])
    site = scenario["network"]["sites"][0]
    del site["vehicles_per_h"]
    site |= {"vehicles_per_day": 8, "arrivals": {"17:00-18:00": 1}}
    report = swept(tmp_path, scenario)
    assert any(text.startswith("vehicles_per_day is a mean") for text in report.assumptions)
    assert "the worst (chargers 2, seed 1)" in report.explanation
    assert ": 100 % of the drivers leave" in report.answer


def test_a_sweep_repeats_the_warnings_about_its_scenario(tmp_path: Path) -> None:
    with pytest.warns(UserWarning, match="below 1 kW"):
        report = swept(tmp_path, yard({"stay_s": 600}, chargers={"max_power_w": 22}))
    assert "22 W is below 1 kW" in report.warnings[0]
