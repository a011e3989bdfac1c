"""P4 and P5 for misbehaving clients: reused keys, other drivers' reservations, preconditions, and reads."""

from pathlib import Path
from typing import Any

import pytest

from sim.audit import Verdict
from tests.sim.audit.laboratory import Laboratory
from tests.sim.audit.mutation import expect
from tests.sim.audit.run_folder import RESPONSE, Row, RunFolder
from tests.sim.audit.scripted_run import C, Script, at, scripted_run

REFUSED = {"status": 422, "error": "idempotency-key-reused"}


@pytest.fixture
def script() -> Script:
    return scripted_run().copy()


def told_of(script: Script, name: str) -> Row:
    (told,) = script.run.completions("reserve", id=script.ids[name])
    return told


def other_window(script: Script, name: str) -> Row:
    asked: Row = script.run.invoke_of(told_of(script, name))["value"]
    return asked | {"start_ms": asked["start_ms"] + 7, "end_ms": asked["end_ms"] + 7}


def verdicts(run: RunFolder, folder: Path) -> list[str]:
    return [each.check for result in run.audit_in(folder).promises.values() for each in result.violations]


def test_refusing_a_reused_key_passes(script: Script, tmp_path: Path) -> None:
    """Also if the response to the second request was lost."""
    told = told_of(script, "elsewhere")
    asked = other_window(script, "elsewhere")
    script.run.add_operation("reserve", C, asked, "fail", key=told["key"], **REFUSED)
    script.run.add_operation("reserve", C, asked, "info", key=told["key"], error="timeout")
    assert script.run.audit_in(tmp_path).verdict is Verdict.PASS


def test_another_request_that_gets_the_first_response_is_found(script: Script, tmp_path: Path) -> None:
    """Its client would believe that it has another window."""
    told = told_of(script, "elsewhere")
    asked = other_window(script, "elsewhere")
    response = {name: told[name] for name in ("value", "witness", "status", "key")}
    script.run.add_operation("reserve", C, asked, "ok", **response)
    expect(script.run, tmp_path, "P4", "reused-key-accepted")


def test_a_second_request_decided_under_a_used_key_is_found(script: Script, tmp_path: Path) -> None:
    """Also if the decision is a refusal."""
    told = told_of(script, "elsewhere")
    asked = other_window(script, "elsewhere")
    refusal: dict[str, Any] = {"status": 409, "error": "window-taken", "witness": told["witness"]}
    script.run.add_operation("reserve", C, asked, "fail", key=told["key"], **refusal)
    expect(script.run, tmp_path, "P4", "reused-key-accepted")


def test_a_second_effect_under_a_used_key_is_found(script: Script, tmp_path: Path) -> None:
    """Also if its response was lost."""
    told = told_of(script, "elsewhere")
    row = script.run.add_reservation(C, at(106), at(200), at(220), key=told["key"])
    asked = {name: row[name] for name in ("driver_id", "start_ms", "end_ms")}
    script.run.add_operation("reserve", C, asked, "info", key=told["key"], error="timeout")
    expect(script.run, tmp_path, "P4", "two-effects")


def trespass(script: Script, kind: str, **completion: Any) -> None:
    asked = {"id": script.ids["elsewhere"], "driver_id": "somebody"}
    script.run.add_operation("cancel", C, asked, kind, key="k-trespass", **completion)


def release(script: Script, name: str, point: str) -> list[int]:
    """Cancel a reservation in the journal and the table."""
    row = script.held(name)
    data = {"reservation_id": script.ids[name], "status": "CANCELED", "reason": "driver"}
    witness = script.run.add_event(point, "reservation.released", at(106), released_ms=at(106), **data)
    row |= {"status": "CANCELED", "reason": "driver", "released_ms": at(106), "epoch": witness[0], "seq": witness[1]}
    return witness


def test_refusing_to_cancel_for_another_driver_passes(script: Script, tmp_path: Path) -> None:
    """The node answers that there is no such reservation."""
    witness = told_of(script, "elsewhere")["witness"]
    trespass(script, "fail", status=404, error="unknown-reservation", witness=witness)
    trespass(script, "info", error="timeout")
    assert verdicts(script.run, tmp_path) == []


def test_a_cancellation_acknowledged_to_another_driver_is_found(script: Script, tmp_path: Path) -> None:
    """The explanation has the event as well."""
    witness = release(script, "elsewhere", C)
    value = {"id": script.ids["elsewhere"], "status": "CANCELED", "released_ms": at(106)}
    trespass(script, "ok", status=200, witness=witness, value=value)
    assert sum(" journal " in line for line in expect(script.run, tmp_path, "P5", "trespass-allowed")) == 1


def test_a_cancellation_that_only_another_driver_requested_is_found(script: Script, tmp_path: Path) -> None:
    """Also if the response was lost."""
    release(script, "elsewhere", C)
    trespass(script, "info", error="timeout")
    expect(script.run, tmp_path, "P5", "trespass-allowed")


def test_a_drivers_own_cancellation_explains_the_event(script: Script, tmp_path: Path) -> None:
    """Although another driver also tried."""
    trespass(script, "info", error="timeout")
    script.run.add_operation("cancel", C, {"id": script.ids["elsewhere"]}, "info", error="timeout", key="k-own")
    witness = release(script, "elsewhere", C)
    kept = {"key": "k-own", "fingerprint": "f", "status": 200, "created_ms": at(106), "epoch": witness[0]}
    script.run.nodes["server2"][RESPONSE].append(kept | {"body": {"status": "CANCELED"}, "seq": witness[1]})
    assert "trespass-allowed" not in verdicts(script.run, tmp_path)


def demand(script: Script, before: int, kind: str = "ok") -> None:
    """Reserve with ``If-Match`` at the end of the run. The required version is ``before`` events older than the
    point's.
    """
    row = script.run.add_reservation(C, at(106), at(200), at(220), key="k-if")
    script.run.keep_response(row, "k-if")
    asked: Row = {name: row[name] for name in ("driver_id", "start_ms", "end_ms")}
    told = asked | {name: row[name] for name in ("id", "status", "price_per_kwh_minor")}
    asked |= {"if_match": [row["epoch"], row["seq"] - 1 - before]}
    ok = {"value": told, "witness": [row["epoch"], row["seq"]], "status": 201}
    script.run.add_operation("reserve", C, asked, kind, key="k-if", **(ok if kind == "ok" else {"error": "timeout"}))


@pytest.mark.parametrize("kind", ["ok", "info"])
def test_a_request_executed_at_the_required_version_passes(script: Script, tmp_path: Path, kind: str) -> None:
    """With or without a response."""
    demand(script, 0, kind)
    assert script.run.audit_in(tmp_path).verdict is Verdict.PASS


@pytest.mark.parametrize("kind", ["ok", "info"])
def test_a_request_executed_at_another_version_is_found(script: Script, tmp_path: Path, kind: str) -> None:
    """With or without a response."""
    demand(script, 1, kind)
    expect(script.run, tmp_path, "P5", "precondition-ignored")


def test_a_refusal_at_the_required_version_is_found(script: Script, tmp_path: Path) -> None:
    """At any other version the refusal is correct."""
    witness = told_of(script, "elsewhere")["witness"]
    asked = {"driver_id": "v7", "start_ms": at(200), "end_ms": at(220)}
    refusal: dict[str, Any] = {"status": 412, "error": "precondition-failed", "witness": witness}
    script.run.add_operation("reserve", C, asked | {"if_match": [1, 1]}, "fail", key="k-1", **refusal)
    assert script.run.audit_in(tmp_path / "right").verdict is Verdict.PASS
    script.run.add_operation("reserve", C, asked | {"if_match": witness}, "fail", key="k-2", **refusal)
    expect(script.run, tmp_path / "wrong", "P5", "precondition-unfounded")


def look(script: Script, asked: Row, told: Row) -> None:
    row = script.run.row("charging_point", C)
    witness = [row["epoch"], row["seq"]]
    script.run.add_operation("read", C, asked, "ok", status=200, witness=witness, value=told)


def test_correct_reads_of_reservations_and_calendars_pass(script: Script, tmp_path: Path) -> None:
    """A calendar has the windows that overlap the requested time."""
    held = script.held("elsewhere")
    asked = {"what": "calendar", "from_ms": at(139), "until_ms": at(300), "limit": 9}
    look(script, {"what": "reservation", "id": held["id"]}, _shown(held))
    look(script, asked, {"busy": [[held["start_ms"], held["end_ms"]]]})
    look(script, asked | {"from_ms": at(140)}, {"busy": []})
    assert script.run.audit_in(tmp_path).verdict is Verdict.PASS


@pytest.mark.parametrize("change", [{"driver_id": "v1"}, {"status": "CANCELED"}, {"end_ms": at(141)}])
def test_a_reservation_read_wrong_is_found(script: Script, tmp_path: Path, change: Row) -> None:
    """In each member that is compared."""
    held = script.held("elsewhere")
    look(script, {"what": "reservation", "id": held["id"]}, _shown(held) | change)
    expect(script.run, tmp_path, "P5", "read-unexplained")


@pytest.mark.parametrize("busy", [[], [[at(110), at(139)]], None])
def test_a_calendar_read_wrong_is_found(script: Script, tmp_path: Path, busy: object) -> None:
    """A missing window, a wrong one, or no list at all."""
    look(script, {"what": "calendar", "from_ms": at(0), "until_ms": at(300), "limit": 9}, {"busy": busy})
    expect(script.run, tmp_path, "P5", "read-unexplained")


@pytest.mark.parametrize(
    ("pages", "is_read_to_end", "expected"),
    [
        ("ab", True, []),
        ("a", False, []),
        ("a-", True, ["not-listed"]),
        ("aab", True, ["listed-twice"]),
        ("aa", False, ["listed-twice"]),
    ],
)
def test_the_pages_of_a_list_are_judged_together(
    tmp_path: Path, pages: str, is_read_to_end: bool, expected: list[str]
) -> None:
    """Each character is a page, with one of the driver's two reservations or with none."""
    laboratory = Laboratory()
    laboratory.add_node("server1", "c")
    run = laboratory.finish()
    ids: dict[str, list[str]] = {"-": []}
    for name, minute in (("a", 10), ("b", 30)):
        row = run.add_reservation("server1.c", at(0), at(minute), at(minute + 10))
        row["driver_id"] = "ana"
        run.acknowledge(row)
        ids[name] = [row["id"]]
    asked: Row = {"what": "reservations", "driver_id": "ana"}
    for number, name in enumerate(pages, 1):
        told = {"ids": ids[name], "missing": [], "is_whole": is_read_to_end and number == len(pages)}
        run.add_operation("read", "server1.c", asked, "ok", asked_node="server1", value=told)
        asked = asked | {"before": [at(0), name]}
    assert [check for check in verdicts(run, tmp_path) if "listed" in check] == expected


def _shown(held: Row) -> Row:
    return {name: held[name] for name in ("id", "status", "driver_id", "start_ms", "end_ms")}
