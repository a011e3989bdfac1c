"""P5: responses that their version doesn't explain, versions that never existed, and orders that contradict real
time.
"""

from collections.abc import Callable
from pathlib import Path

import pytest

from sim.audit import Verdict
from sim.audit.linearizability.p5_linearizability import check_linearizability
from sim.audit.reading.audit_input import read_audit_input
from sim.audit.verdicts import Findings
from tests.sim.audit.mutation import expect
from tests.sim.audit.refusals import last_witness, refuse
from tests.sim.audit.run_folder import JOURNAL, Row, RunFolder
from tests.sim.audit.scripted_run import A, B, C, Script, at, scripted_run

Mutation = Callable[[Script], None]


def refusal(script: Script, error: str) -> Row:
    (line,) = (line for line in script.run.lines if line.get("error") == error)
    return line


def read(run: RunFolder, point: str, witness: list[int], **told: object) -> None:
    run.add_operation("read", point, {}, "ok", status=200, witness=witness, value=told)


# Versions that never existed.


def witness_beyond_the_journal(script: Script) -> None:
    refusal(script, "session-over")["witness"][1] = 99


def witness_of_an_epoch_to_come(script: Script) -> None:
    read(script.run, B, [9, last_witness(script.run, B)[1]])


def witness_of_an_epoch_that_was_over(script: Script) -> None:
    """The old process still responds after the new one has written an event."""
    read(script.run, A, [1, last_witness(script.run, A)[1]])


def state_that_was_lost_in_the_crash(script: Script) -> None:
    """A read in epoch 1 returns an event that the journal has only in epoch 2."""
    event = script.run.events("session.started", session_id=script.ids["walk-up"])[0]
    read(script.run, A, [1, event["point_seq"]], status="CHARGING", session_id=script.ids["walk-up"])


def forgotten_event(script: Script) -> None:
    """Epoch 2 responds without the last event of epoch 1."""
    last = max(row["point_seq"] for row in script.run.rows(JOURNAL) if row["point_id"] == A and row["epoch"] == 1)
    read(script.run, A, [2, last - 1])


# Versions of other events.


def swapped_witnesses(script: Script) -> None:
    first, second = (script.run.completions("reserve", id=script.ids[name])[0] for name in ("used", "missed"))
    first["witness"], second["witness"] = second["witness"], first["witness"]


def cancel_witness_too_late(script: Script) -> None:
    script.run.completions("cancel")[0]["witness"][1] += 1


def start_witness_too_early(script: Script) -> None:
    script.run.completions("start", id=script.ids["charge"])[0]["witness"][1] -= 1


def meter_witness_too_late(script: Script) -> None:
    script.run.completions("meter", energy_wh=1_500)[0]["witness"][1] += 1


def stop_witness_too_late(script: Script) -> None:
    script.run.completions("stop", id=script.ids["charge"])[0]["witness"][1] += 1


# Refusals without a reason.


def free_window_refused(script: Script) -> None:
    asked = {"driver_id": "v9", "start_ms": at(150), "end_ms": at(170)}
    refuse(script.run, "reserve", A, "window-taken", **asked)


def nothing_taken_at_all(script: Script) -> None:
    refusal(script, "window-taken")["witness"] = [1, 1]


def walk_up_refused_at_an_empty_point(script: Script) -> None:
    refusal(script, "point-occupied")["witness"] = [1, 1]


def start_refused_though_nobody_is_there(script: Script) -> None:
    refuse(script.run, "start", A, "point-occupied", reservation_id=script.ids["retried"])


def service_refused(script: Script) -> None:
    asked = {"driver_id": "v9", "start_ms": at(150), "end_ms": at(170)}
    refuse(script.run, "reserve", A, "point-unavailable", **asked)


def long_enough_called_too_short(script: Script) -> None:
    refuse(script.run, "reserve", B, "window-too-short", 422, driver_id="v9", start_ms=at(150), end_ms=at(155))


def short_enough_called_too_long(script: Script) -> None:
    refuse(script.run, "reserve", B, "window-too-long", 422, driver_id="v9", start_ms=at(150), end_ms=at(390))


def known_reservation_denied(script: Script) -> None:
    refuse(script.run, "cancel", A, "unknown-reservation", 404, id=script.ids["retried"])


def reservation_said_to_be_over(script: Script) -> None:
    refuse(script.run, "start", A, "reservation-over", reservation_id=script.ids["retried"])


def unknown_reservation_said_to_be_over(script: Script) -> None:
    refuse(script.run, "start", A, "reservation-over", reservation_id=f"{A}.r7-7")


def known_session_denied(script: Script) -> None:
    refuse(script.run, "stop", B, "unknown-session", 404, id=script.ids["running"], energy_wh=2_000)


def running_session_said_to_be_over(script: Script) -> None:
    refuse(script.run, "meter", B, "session-over", id=script.ids["running"], energy_wh=2_000)


def unknown_session_said_to_be_over(script: Script) -> None:
    refuse(script.run, "meter", B, "session-over", id=f"{B}.s7-7", energy_wh=2_000)


def rising_meter_refused(script: Script) -> None:
    refuse(script.run, "meter", B, "meter-went-back", id=script.ids["running"], energy_wh=1_000)


# Wrong reads, and impossible grants.


def read_of_an_idle_point(script: Script) -> None:
    (line,) = (line for line in script.run.completions("read") if line["value"]["session_id"] == script.ids["charge"])
    line["value"]["session_id"] = None


def read_of_a_wrong_status(script: Script) -> None:
    (line,) = (line for line in script.run.completions("read") if line["value"]["session_id"] == script.ids["charge"])
    line["value"]["status"] = "AVAILABLE"


def reserved_at_a_free_point(script: Script) -> None:
    run = script.run
    run.drop_event(run.events("reservation.reserved", reservation_id=script.ids["elsewhere"])[0])
    read(run, C, [1, 1], status="RESERVED", session_id=None)


def granted_under_maintenance(script: Script) -> None:
    spec = script.run.events("point.created")[-1]["data"]["spec"]
    script.run.add_event(C, "point.changed", at(106), spec=spec, maintenance=True, fault=None)
    script.run.acknowledge(script.run.add_reservation(C, at(106), at(200), at(220)))


def granted_over_another(script: Script) -> None:
    script.run.acknowledge(script.run.add_reservation(C, at(106), at(139), at(220)))


def no_witness(script: Script) -> None:
    del script.run.completions("reserve", id=script.ids["elsewhere"])[0]["witness"]


# Contradictions to real time.


def stale_read(script: Script) -> None:
    """Long after the start of a session was acknowledged, a read returns the version before it."""
    seq = script.run.events("session.started", session_id=script.ids["charge"])[0]["point_seq"]
    read(script.run, A, [1, seq - 1], status="RESERVED", session_id=None)


def read_of_the_future(script: Script) -> None:
    """A read returns a reservation that was requested only later."""
    early = script.run.completions("read")[0]
    early["witness"] = script.run.completions("reserve", id=script.ids["overrun"])[0]["witness"]


@pytest.mark.parametrize(
    ("mutation", "check"),
    [
        (witness_beyond_the_journal, "no-such-state"),
        (witness_of_an_epoch_to_come, "no-such-state"),
        (witness_of_an_epoch_that_was_over, "no-such-state"),
        (state_that_was_lost_in_the_crash, "no-such-state"),
        (forgotten_event, "no-such-state"),
        (swapped_witnesses, "witness-of-another"),
        (cancel_witness_too_late, "witness-of-another"),
        (start_witness_too_early, "witness-of-another"),
        (meter_witness_too_late, "witness-of-another"),
        (stop_witness_too_late, "witness-of-another"),
        (free_window_refused, "refusal-unexplained"),
        (nothing_taken_at_all, "refusal-unexplained"),
        (walk_up_refused_at_an_empty_point, "refusal-unexplained"),
        (start_refused_though_nobody_is_there, "refusal-unexplained"),
        (service_refused, "refusal-unexplained"),
        (long_enough_called_too_short, "refusal-unexplained"),
        (short_enough_called_too_long, "refusal-unexplained"),
        (known_reservation_denied, "refusal-unexplained"),
        (reservation_said_to_be_over, "refusal-unexplained"),
        (unknown_reservation_said_to_be_over, "refusal-unexplained"),
        (known_session_denied, "refusal-unexplained"),
        (running_session_said_to_be_over, "refusal-unexplained"),
        (unknown_session_said_to_be_over, "refusal-unexplained"),
        (rising_meter_refused, "refusal-unexplained"),
        (read_of_an_idle_point, "read-unexplained"),
        (read_of_a_wrong_status, "read-unexplained"),
        (reserved_at_a_free_point, "read-unexplained"),
        (granted_under_maintenance, "grant-unexplained"),
        (granted_over_another, "grant-unexplained"),
        (no_witness, "no-witness"),
        (stale_read, "real-time"),
        (read_of_the_future, "real-time"),
    ],
)
def test_a_response_that_is_not_linearizable_is_found(tmp_path: Path, mutation: Mutation, check: str):
    """Each way to contradict the order of a point's versions."""
    script = scripted_run().copy()
    mutation(script)
    expect(script.run, tmp_path, "P5", check)


def test_a_response_marked_as_stale_is_ignored(tmp_path: Path):
    """It comes from a view, which may be old."""
    script = scripted_run().copy()
    read(script.run, A, [1, 1], status="AVAILABLE", session_id=None, stale=True)
    assert script.run.audit_in(tmp_path).promises["P5"].verdict is Verdict.PASS


def test_concurrent_requests_may_be_served_in_any_order(tmp_path: Path):
    """A request sent before the response to another one may be executed before it or after it."""
    script = scripted_run().copy()
    invoke, response = script.run.add_operation("read", B, {}, "ok", status=200, witness=[2, 2], value={})
    script.run.lines.remove(invoke)
    running = script.run.completions("start", id=script.ids["running"])[0]
    script.run.lines.insert(script.run.lines.index(running), invoke | {"time_ns": running["time_ns"]})
    assert response["witness"] < running["witness"]
    result = script.run.audit_in(tmp_path)
    assert [each.check for each in result.promises["P5"].violations] == []


def test_a_retry_may_get_the_first_response(tmp_path: Path):
    """Its version may be as old as the first attempt."""
    script = scripted_run().copy()
    told = script.run.completions("reserve", id=script.ids["used"])[0]
    asked = script.run.invoke_of(told)["value"]
    again = {name: told[name] for name in ("key", "value", "status", "witness")}
    script.run.add_operation("reserve", A, asked, "ok", **again)
    assert script.run.audit_in(tmp_path).verdict is Verdict.PASS


def test_the_explanation_of_a_stale_read_shows_both_requests(tmp_path: Path):
    """The one that returned the newer version first, and the one that returned the older version after it."""
    script = scripted_run().copy()
    stale_read(script)
    story = expect(script.run, tmp_path, "P5", "real-time")
    assert sum(" sends to " in line for line in story) == 2
    assert "already had the later version 1-8" in story[0]


@pytest.mark.parametrize(("was_tried_before", "checks"), [(True, []), (False, ["real-time"])])
def test_a_response_without_its_key_may_be_as_old_as_its_first_attempt_and_no_older(tmp_path, was_tried_before, checks):
    script = scripted_run().copy()
    stale_read(script)
    audit_input = read_audit_input(script.run.write(tmp_path))
    stale = audit_input.history.operations[-1]
    stale.first_try_index = 1 if was_tried_before else stale.index - 1
    findings = Findings("P5")
    check_linearizability(audit_input, findings)
    assert [violation.check for violation in findings.violations] == checks
