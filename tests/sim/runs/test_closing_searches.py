"""A large network's run ends with a bounded number of searches, and an exploration's with a search around every point."""

import pytest

from sim.records.history import read_history
from sim.runs.run_folder import RunFolder
from sim.runs.virtual_run import VirtualRun
from sim.scenario.load import scenario_from_data

pytestmark = pytest.mark.slow


@pytest.mark.parametrize(
    ("virtual", "least", "most"),
    [({"shuffle": True, "exploration": False}, 25, 50), ({"exploration": True}, 90, 90), ({"shuffle": True}, 90, 90)],
    ids=["only shuffled", "an exploration", "a saved exploration without the key"],
)
def test_the_number_of_closing_searches(tmp_path, virtual, least, most):
    data = {
        "name": "wide",
        "time": {"duration_s": 5, "drain_s": 1},
        "network": {"nodes": 9, "points_per_node": 10},
        "fleet": {"vehicles": 1},
        "virtual": virtual,
    }
    VirtualRun(scenario_from_data(data, "wide"), RunFolder(tmp_path), "test", lambda _: None).play()
    asked = [line["value"] for line in read_history(tmp_path / "history.jsonl") if line["type"] == "invoke"]
    assert least <= sum(value.get("what") == "points" and value.get("last") is True for value in asked) <= most
