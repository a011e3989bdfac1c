"""The same sweep on a Dask cluster: a real scheduler and real workers, on this machine."""

import json
from pathlib import Path

import pytest

from tests.sim.cli.commands import command, recarga
from tests.sim.studies.experiments.made import scenario_file
from tests.support import refusing
from tests.support.dask_cluster import cluster

pytest.importorskip("distributed", reason="distributed is not installed")
pytestmark = pytest.mark.long


@pytest.mark.timeout(900)
@pytest.mark.usefixtures("sweeps_in_process")
@pytest.mark.nightly
def test_a_cluster_comes_to_the_same_sweep_as_this_machine(tmp_path: Path) -> None:
    """The same figures, hashes and reports, whoever played them."""
    words = ("sweep", scenario_file(tmp_path), "--set", "fleet.rate_per_h=60,120", "--replications", "2", "--json")
    with (
        cluster(tmp_path) as address,
        command(tmp_path, *words, "--engine", f"dask://{address}", "--out", "far") as far,
    ):
        said = far.end()
    assert said.code == 0, said.err
    assert said.events[-1]["runs"] == 4
    assert recarga(*words, "--workers", "1", "--out", tmp_path / "near").code == 0
    one, other = (json.loads((tmp_path / name / "sweep.json").read_bytes()) for name in ("far", "near"))
    assert one["engine"].startswith("dask://")
    assert one["cells"] == other["cells"]
    assert (tmp_path / "far" / one["cells"][0]["runs"][0]["report"]).exists()


def test_a_cluster_that_is_not_there_is_said_so(tmp_path: Path) -> None:
    """In one line, after a few seconds."""
    said = recarga(
        "sweep", scenario_file(tmp_path), "--engine", f"dask://{refusing.ADDRESS}", "--out", tmp_path / "out"
    )
    assert said.code == 1
    assert f"dask://{refusing.ADDRESS}: cannot be reached" in said.err
