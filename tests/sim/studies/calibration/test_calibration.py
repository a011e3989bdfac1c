"""``recarga calibrate`` and its fit."""

import sys
from pathlib import Path

import pytest

from sim.scenario.cpu import read_profile
from sim.studies.calibration.fit import fit_costs, misfit, scaled_to
from tests.sim.cli.commands import recarga


def test_the_fit_separates_kinds_of_work_that_never_come_alone() -> None:
    costs = {"request": 2e-4, "batch": 3e-4, "record": 5e-5}
    mixes = [(900, 900, 900), (5_000, 200, 5_000), (4_000, 150, 8_000), (0, 0, 0)]
    works = [dict(zip(costs, mix, strict=True)) for mix in mixes]
    observations = [(work, sum(costs[kind] * work[kind] for kind in costs)) for work in works]
    found = fit_costs(observations, [*costs, "unseen"])
    assert found == pytest.approx(costs | {"unseen": 0})
    assert misfit(observations, found) == pytest.approx(0, abs=1e-6)


def test_noise_makes_no_cost_negative() -> None:
    observations = [({"request": 10.0}, 1.0), ({"request": 10.0, "row": 10.0}, 0.9)]
    found = fit_costs(observations, ["request", "row"])
    assert found == {"request": pytest.approx(0.0945, abs=1e-4), "row": 0}
    assert misfit(observations, found) == pytest.approx(0.1 / 1.9)


def test_costs_are_raised_to_what_mixed_work_takes() -> None:
    mixes = [({"request": 10.0, "row": 10.0}, 4.0), ({"request": 5.0}, 1.0)]
    assert scaled_to(mixes, {"request": 0.2, "row": 0.1}) == pytest.approx({"request": 0.25, "row": 0.125})


def test_work_that_stays_in_the_caches_keeps_its_cost_in_a_mix() -> None:
    mixes = [({"request": 10, "row": 20}, 5.0)]
    assert scaled_to(mixes, {"request": 0.2, "row": 0.1}, ["row"]) == pytest.approx({"request": 0.3, "row": 0.1})


@pytest.mark.parametrize(
    ("name", "message"),
    [("missing/machine.yaml", "there is no folder"), (".", "is a folder"), ("mine.yaml", "is not a CPU profile")],
)
def test_a_bad_file_name_is_refused_before_any_load(tmp_path: Path, name: str, message: str) -> None:
    (tmp_path / "mine.yaml").write_text("name: my scenario\n")
    said = recarga("calibrate", "--out", tmp_path / name)
    assert said.code == 2
    assert message in said.err
    assert (tmp_path / "mine.yaml").read_text() == "name: my scenario\n"


@pytest.mark.long
@pytest.mark.skipif(sys.platform != "linux", reason="does not apply: calibrating needs Linux")
def test_a_calibration_writes_a_profile_and_leaves_nothing_else(tmp_path: Path) -> None:
    out = tmp_path / "machine.yaml"
    said = recarga("calibrate", "--out", out, "--seconds", "2", "--json")
    assert said.code == 0, said.err
    profile = read_profile(out)
    assert said.events[-1]["profile"] == profile.model_dump(mode="json", exclude_none=True)
    loop = profile.loop_us
    writer = profile.writer_us
    assert min(loop.query + loop.row, loop.search + loop.response_kb, writer.batch + writer.record) > 0
    assert list(tmp_path.iterdir()) == [out]
