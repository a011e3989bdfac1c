"""Remote nodes have data of other clients and earlier runs. It breaks no promise, but its real violations are found."""

from pathlib import Path

import pytest

from tests.sim.audit.mutation import expect
from tests.sim.audit.run_folder import RunFolder
from tests.sim.audit.scripted_run import A, B, C, at, scripted_run


@pytest.fixture
def run() -> RunFolder:
    made = scripted_run().copy().run
    made.lines[0]["value"] = {"mode": "remote", "civil_start_ms": at(0)}
    return made


def violations(run: RunFolder, folder: Path) -> list[str]:
    return [each.message for result in run.audit_in(folder).promises.values() for each in result.violations]


def test_an_earlier_session_of_a_driver_with_the_same_name_is_not_the_runs(run: RunFolder, tmp_path: Path) -> None:
    (started,) = run.completions("start", id=scripted_run().ids["walk-up"])
    run.lines.remove(run.invoke_of(started))
    run.lines.remove(started)
    run.add_operation("start", A, {"driver_id": "v5"}, "info", error="timeout", key="k-later")
    assert violations(run, tmp_path) == []


def test_others_may_use_one_key_at_two_nodes(run: RunFolder, tmp_path: Path) -> None:
    for point in (A, C):
        run.add_reservation(point, at(106), at(200), at(220), key="1")
    assert violations(run, tmp_path) == []


def test_a_key_of_the_run_still_has_one_effect(run: RunFolder, tmp_path: Path) -> None:
    run.add_reservation(C, at(106), at(200), at(220), key="k4-lost")
    expect(run, tmp_path, "P4", "two-effects")


def test_a_double_booking_of_others_is_found(run: RunFolder, tmp_path: Path) -> None:
    for key in ("1", "2"):
        run.add_reservation(C, at(106), at(200), at(220), key=key)
    assert run.audit_in(tmp_path).promises["P1"].violation_count > 0


@pytest.mark.parametrize(
    ("coordinator", "made_at", "ends_at", "is_violation"),
    [("server1", 106, 110, True), ("server9", 106, 110, False), ("server1", 106, 106, False)],
    ids=["old", "coordinator-is-no-target", "between-two-exports"],
)
def test_a_stop_without_its_trip_is_a_violation_if_the_exports_must_agree(
    run: RunFolder, tmp_path: Path, coordinator: str, made_at: int, ends_at: int, is_violation: bool
) -> None:
    run.confirm_stop(run.add_stop(f"{coordinator}.trip.t1-1", 0, B, at(made_at), at(200), at(220)), at(made_at))
    run.lines[-1]["time_ns"] = (at(ends_at) - at(0) + 1_000) * 1_000_000
    assert bool(run.audit_in(tmp_path).promises["P3"].violations) == is_violation
