"""Histories of several workers: requests that are closer than the clocks' uncertainty have no order, all others have."""

from pathlib import Path

import orjson
import pytest

from sim.audit import Verdict
from sim.audit.export import export
from sim.errors import AuditError
from tests.sim.audit.mutation import expect
from tests.sim.audit.refusals import last_witness
from tests.sim.audit.run_folder import RunFolder
from tests.sim.audit.scripted_run import A, B, scripted_run

MS = 1_000_000
DAY_MS = 86_400_000


def with_workers(run: RunFolder, uncertainty_ms: int, lost: str | None = None) -> RunFolder:
    workers = [{"worker": 1, "uncertainty_ns": 0}, {"worker": 2, "uncertainty_ns": uncertainty_ms * MS, "lost": lost}]
    run.add_line("run", "workers", value={"workers": workers})
    return run


def old_version_after(gap_ms: int) -> RunFolder:
    """Return a run in which worker 1 gets a new version, and worker 2, that much later by its clock, the one before."""
    run = scripted_run().copy().run
    before = last_witness(run, B)
    at_ms = max(row["at_ms"] for row in run.rows("journal"))
    for line in run.acknowledge(run.add_reservation(B, at_ms, at_ms + DAY_MS, at_ms + DAY_MS + 600_000)):
        line["worker"] = 1
    run.lines[-1]["time_ns"] += gap_ms * MS
    for line in run.add_operation("read", B, {}, "ok", status=200, witness=before, value={}):
        line["worker"] = 2
    return run


def checks(run: RunFolder, folder: Path, promise: str) -> list[str]:
    return [each.check for each in run.audit_in(folder).promises[promise].violations]


def test_an_old_version_within_the_uncertainty_of_the_clocks_is_no_violation(tmp_path: Path):
    assert checks(with_workers(old_version_after(20), 20), tmp_path, "P5") == []


def test_an_old_version_beyond_the_uncertainty_is_found(tmp_path: Path):
    expect(with_workers(old_version_after(21), 20), tmp_path, "P5", "real-time")


@pytest.mark.parametrize(("gap_ms", "overlap"), [(20, True), (21, False)])
def test_exports_for_other_checkers_allow_for_the_uncertainty(tmp_path: Path, gap_ms: int, overlap: bool):
    folder = with_workers(old_version_after(gap_ms), 20).write(tmp_path)
    reserve, later = map(orjson.loads, list(export(folder, "porcupine"))[-2:])
    assert (later["Call"] <= reserve["Return"]) is overlap
    lines = [line.split(", ")[1:3] for line in export(folder, "elle")]
    sent = [":type :invoke", f":process {later['Call']}"]
    answered = [":type :ok", f":process {reserve['Call']}"]
    assert (lines.index(sent) < lines.index(answered)) is overlap


@pytest.mark.parametrize(("uncertainty_ms", "expected"), [(0, ["overlap-acknowledged"]), (20, [])])
def test_a_window_may_be_granted_again_just_before_its_cancellation_seems_sent(
    tmp_path: Path, uncertainty_ms: int, expected: list[str]
):
    run = scripted_run().copy().run
    at_ms = max(row["at_ms"] for row in run.rows("journal"))
    first, second = (run.add_reservation(A, at_ms, at_ms + DAY_MS, at_ms + DAY_MS + 600_000, key) for key in "ab")
    run.acknowledge(first, "a")
    run.acknowledge(second, "b")
    run.lines[-1]["time_ns"] += 10 * MS
    for line in run.add_operation("cancel", A, {"id": first["id"]}, "info", error="timeout"):
        line["worker"] = 2
    found = checks(with_workers(run, uncertainty_ms), tmp_path, "P1")
    assert [each for each in found if each == "overlap-acknowledged"] == expected


def test_requests_that_a_lost_worker_could_not_report_break_no_promise(tmp_path: Path):
    """Its history ends after the first third."""
    run = scripted_run().copy().run
    requests = [line for line in run.lines if type(line["process"]) is int]
    for line in requests:
        line["worker"] = 2
    for line in requests[len(requests) // 3 :]:
        run.lines.remove(line)
    assert with_workers(run, 1, lost="killed").audit_in(tmp_path).verdict is not Verdict.FAIL


def test_a_negative_uncertainty_is_refused(tmp_path: Path):
    with pytest.raises(AuditError, match=r"workers: the uncertainty_ns of worker \d is negative"):
        with_workers(scripted_run().copy().run, -1).audit_in(tmp_path)
