"""The benchmark of modelled and measured CPU time."""

import sys
from pathlib import Path

import pytest

from bench.laboratory.compare_cpu import KINDS, CpuTime, checks, row_of, rows_of_kinds
from sim.studies.calibration.calibration import calibrate
from sim.studies.calibration.loads import LOCKING, MAIN


@pytest.mark.parametrize(("writer_s", "verdict"), [(0.4, "NO"), (1.4, "yes"), (1.6, "NO")])
def test_loop_and_writer_count_together_towards_the_aim(writer_s: float, verdict: str) -> None:
    assert row_of("trip", CpuTime(1, writer_s), CpuTime(1, 1), 10)["within 25 %"] == verdict


@pytest.mark.nightly
@pytest.mark.skipif(sys.platform != "linux", reason="does not apply: calibrating needs Linux")
def test_real_nodes_serve_every_kind_and_do_the_counted_work(tmp_path: Path) -> None:
    calibration = calibrate(tmp_path, 3, checks=checks)
    assert [row["µs for one"] for row in rows_of_kinds(calibration)] == list(KINDS)
    sessions = calibration.totals["sessions", MAIN]
    assert sessions["record"] >= 3 * sessions["change"], "a meter reading must write an event"
    sent = sum(work["gossip_sent"] for work in calibration.totals.values())
    received = sum(work["gossip_received"] for (_, node_id), work in calibration.totals.items() if node_id == LOCKING)
    assert 0 < received < sent, "nodes don't subscribe to the topics of the event stream"
