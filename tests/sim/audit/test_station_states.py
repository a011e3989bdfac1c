"""A point's status has to agree with the last state of its station in the journal."""

from pathlib import Path

import pytest

from nodes.domain.point import Point, PointStatus
from sim.audit import audit
from sim.runs.run_folder import RunFolder
from sim.runs.virtual_run import VirtualRun
from sim.scenario.load import load_scenario

pytestmark = pytest.mark.slow


def test_a_point_that_is_free_although_its_station_is_not_ready_is_found(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Stations are switched off when the drivers have left, and then every point is read."""
    right = Point.status

    def status(point: Point, now_ms: int) -> PointStatus:
        return right(point, now_ms) if point.station_state is None else PointStatus.AVAILABLE

    monkeypatch.setattr(Point, "status", status)
    loaded = load_scenario(Path("scenarios/stations.yaml"), ["time.duration_s=900", "fleet.vehicles=1"])
    VirtualRun(loaded, RunFolder(tmp_path), "test", lambda _: None).play()
    assert "the response has status AVAILABLE, the point had" in str(audit(tmp_path).to_json())
