"""A comparison takes a run's stored report only while nothing that the report is made from has changed."""

import shutil

import pytest

from sim.report.stamp import stamped_report
from tests.sim.cli.commands import recarga

pytestmark = pytest.mark.slow


@pytest.fixture(scope="module")
def finished(tmp_path_factory):
    folder = tmp_path_factory.mktemp("stamp")
    (folder / "small.yaml").write_text(
        "name: small\ntime: {duration_s: 60}\nnetwork: {nodes: 2}\nfleet: {vehicles: 20}\n"
    )
    assert recarga("run", folder / "small.yaml", "--out", folder / "run").code == 0
    return folder / "run"


@pytest.fixture
def run(finished, tmp_path):
    return shutil.copytree(finished, tmp_path / "copy")


def test_a_copied_run_is_compared_without_an_audit(finished, run, tmp_path, monkeypatch):
    monkeypatch.delattr("sim.studies.experiments.comparison_sides.audit")
    for _ in range(2):  # reading a run changes none of its files
        assert recarga("compare", finished, run, "--out", tmp_path / "comparison.html").code == 0


@pytest.mark.parametrize(
    "name", ["history.jsonl", "nodes/server2.db", "scenario.yaml", "versions.jsonl", "report.json"]
)
def test_a_changed_or_missing_file_voids_the_report(run, name):
    assert stamped_report(run) is not None
    with (run / name).open("ab") as file:
        file.write(b"\n")
    assert stamped_report(run) is None
    (run / name).unlink()
    assert stamped_report(run) is None


def test_a_report_of_another_version_is_void(run, monkeypatch):
    monkeypatch.setattr("sim.report.stamp.VERSION", "0.0.1")
    assert stamped_report(run) is None
