"""P10: gauges over their limit, and 429 or 503 without a valid ``Retry-After``."""

from pathlib import Path
from typing import Any

import pytest

from sim.audit import AuditError, Verdict
from tests.sim.audit.mutation import expect
from tests.sim.audit.run_folder import RunFolder
from tests.sim.audit.scripted_run import A, scripted_run


def virtual() -> RunFolder:
    run = scripted_run().copy().run
    run.lines[0]["value"] = {"mode": "virtual"}
    return run


def gauge(run: RunFolder, **members: Any) -> None:
    told = {"name": "mailbox_depth", "value": 16, "bound": 16} | members
    run.add_line("run", "gauges", node="server1", value={"gauges": [told]})


def turned_away(run: RunFolder, status: int, **members: Any) -> None:
    run.add_operation("read", A, {"what": "point"}, "fail", status=status, error="point-busy", **members)


def test_what_stays_within_its_bounds_passes(tmp_path: Path):
    """The limit itself is allowed."""
    run = virtual()
    gauge(run)
    turned_away(run, 429, retry_after_s=1)
    turned_away(run, 503, retry_after_s=5)
    promise = run.audit_in(tmp_path).promises["P10"]
    assert promise.verdict == Verdict.PASS


def test_a_gauge_over_its_bound(tmp_path: Path):
    """By one."""
    run = virtual()
    gauge(run, value=17)
    (violation,) = run.audit_in(tmp_path).promises["P10"].violations
    assert violation.check == "over-bound"
    assert violation.message.startswith("server1: mailbox_depth reached 17, its limit is 16 (history ")


@pytest.mark.parametrize("told", [{}, {"retry_after_s": 0}, {"retry_after_s": "soon"}, {"retry_after_s": 0.5}])
@pytest.mark.parametrize("status", [429, 503])
def test_a_429_or_503_without_a_valid_retry_after(tmp_path: Path, status: int, told: dict[str, Any]):
    """All clients would retry at once."""
    run = virtual()
    turned_away(run, status, **told)
    expect(run, tmp_path, "P10", "retry-after")


def test_histories_of_local_runs_have_no_retry_after(tmp_path: Path):
    """So it isn't checked there."""
    run = scripted_run().copy().run
    turned_away(run, 503)
    assert run.audit_in(tmp_path).promises["P10"].verdict is Verdict.NO_DATA


@pytest.mark.parametrize(
    "value", [None, {}, {"gauges": 7}, {"gauges": [7]}, {"gauges": [{"name": "x", "value": 1, "bound": None}]}]
)
def test_gauges_that_cannot_be_read(tmp_path: Path, value: object):
    """The error is one line that names file and line."""
    run = virtual()
    run.add_line("run", "gauges", node="server1", value=value)
    with pytest.raises(AuditError) as caught:
        run.audit_in(tmp_path)
    assert str(caught.value).startswith(f"{tmp_path}/history.jsonl:{len(run.lines) - 1}: gauges: ")


@pytest.mark.parametrize(
    ("begin", "is_excused"),
    [
        ({"mode": "virtual"}, False),
        ({"mode": "local", "has_proxy": False}, False),
        ({"mode": "local", "has_proxy": True}, True),
        ({"mode": "local"}, True),
        ({"mode": "remote", "has_proxy": False}, True),
    ],
)
def test_only_a_proxy_may_refuse_without_a_problem_type(tmp_path: Path, begin: dict[str, Any], is_excused: bool):
    run = virtual()
    run.lines[0]["value"] |= begin | {"has_retry_after": True}
    turned_away(run, 503)
    run.lines[-2]["error"] = "no-problem"
    assert run.audit_in(tmp_path).promises["P10"].violation_count == (0 if is_excused else 1)
