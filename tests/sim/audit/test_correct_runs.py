"""Correct runs pass the audit: no false alarms."""

from pathlib import Path
from tempfile import TemporaryDirectory

import pytest
from hypothesis import HealthCheck, given, settings
from hypothesis import strategies as st

from sim.audit import AuditResult, Verdict
from tests.sim.audit.random_run import RandomRun

CHECKED = ("P1", "P2", "P4", "P5", "P6", "P8", "P9")


def said_against(result: AuditResult) -> list[str]:
    return [line for promise in result.to_json().values() for each in promise["violations"] for line in each["story"]]


@pytest.mark.slow
@settings(max_examples=60, suppress_health_check=[HealthCheck.too_slow])
@given(seed=st.integers(0, 2**32), vehicles=st.integers(1, 12), points=st.integers(1, 3), faults=st.booleans())
def test_a_correct_run_passes_whatever_happens(seed: int, vehicles: int, points: int, faults: bool):
    """With retries, lost responses, crashes, delayed requests, changes by an operator and no-shows."""
    run = RandomRun(seed, points=points, vehicles=vehicles, faults=faults).play(400)
    with TemporaryDirectory() as folder:
        result = run.audit_in(Path(folder))
    assert said_against(result) == []


@pytest.mark.slow
def test_a_long_correct_run_passes_every_check(tmp_path: Path):
    """Every promise that can be checked was checked often, so that none passes for lack of data."""
    result = RandomRun(7, vehicles=20).play(20_000).audit_in(tmp_path)
    assert said_against(result) == []
    assert {name: result.promises[name].verdict for name in CHECKED} == dict.fromkeys(CHECKED, Verdict.PASS)
    assert all(result.promises[name].checked > 50 for name in CHECKED)
    assert result.verdict is Verdict.PASS


@pytest.mark.slow
@settings(max_examples=30, suppress_health_check=[HealthCheck.too_slow])
@given(seed=st.integers(0, 2**32), faults=st.booleans())
def test_a_crowd_on_one_point_passes_the_search_for_an_order(seed: int, faults: bool):
    """Many concurrent requests for few windows are the hardest case for the search without versions."""
    run = RandomRun(seed, nodes=1, points=1, vehicles=30, faults=faults).play(300)
    with TemporaryDirectory() as folder:
        result = run.audit_in(Path(folder))
    assert said_against(result) == []


def test_promises_without_data_say_why(tmp_path: Path):
    """A promise that was not checked must not pass."""
    result = RandomRun(1).play(100).audit_in(tmp_path)
    for name, text in (("P3", "no trips"), ("P7", "no view"), ("P10", "no node reported")):
        promise = result.to_json()[name]
        assert (promise["verdict"], promise["checked"]) == ("NO DATA", 0)
        assert text in promise["note"]
