"""The load generator's connections grow with a slow node, within the limit of open files."""

import subprocess
import sys

import pytest

from tests.sim.report.load_tests import history, play

_WITH_FEW_FILES = """
import resource
from sim.scenario.load import scenario_from_data
from sim.worlds.http_volleys import provide_connections

resource.setrlimit(resource.RLIMIT_NOFILE, (200, 856))
scenario = {"name": "few", "time": {"duration_s": 1}, "network": {"nodes": 3}, "fleet": {"rate_per_s": 1}}
print(provide_connections(scenario_from_data(scenario, "")))
"""


@pytest.mark.slow
def test_the_nodes_share_the_open_files():
    done = subprocess.run([sys.executable, "-c", _WITH_FEW_FILES], capture_output=True, text=True, check=True)
    assert int(done.stdout) == 200


@pytest.mark.slow
@pytest.mark.system
@pytest.mark.parametrize("workers", [1, 2])
def test_no_request_waits_for_a_connection_to_a_stalled_node(tmp_path, workers):
    _, report = play(
        tmp_path / "run",
        2,
        *("--mode", "local", "--workers", str(workers)),
        time={"duration_s": 2, "drain_s": 1, "scale": 1},
        network={"nodes": 1, "points_per_node": 200},
        fleet={"ramp": [{"at_s": 0, "rate_per_s": 80}]},
        faults=[{"kind": "pause", "node": "server1", "at_s": 0.2, "for_s": 1.5}],
        slo=["max(latency_ms) < 1s"],
    )
    assert history(tmp_path / "run")[-1]["value"]["connection_waits"] == 0
    assert report["slo"][0]["figure"] > 1_000
