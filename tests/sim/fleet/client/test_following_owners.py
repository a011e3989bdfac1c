"""Vehicles that go on with a point's owner after a forwarded request."""

import pytest

import recarga
from nodes.domain.ids import owner_of
from sim.records.history import select_history
from sim.runs.run_folder import RunFolder

pytestmark = pytest.mark.slow


@pytest.mark.parametrize("follows", [False, True])
def test_a_charge_is_stopped_at_its_owner_only_by_vehicles_that_follow(tmp_path, follows):
    changes = {"network.nodes": 3, "time.duration_s": 60, "fleet.rate_per_h": 6000, "client.follows_owner": follows}
    recarga.run("short_visits", set=changes | {"network.points_per_node": 20}, out=tmp_path / "run", progress=False)
    stops = [line for line in select_history(RunFolder(tmp_path / "run").history, ("stop",)) if "point" in line]
    assert len(stops) > 20
    assert all(line["node"] == owner_of(line["point"]) for line in stops) == follows
