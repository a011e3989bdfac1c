"""P4 with a short retention: a key has one effect within the retention, and may be executed anew afterwards."""

import pytest

from sim.errors import AuditError
from tests.sim.audit.run_folder import RunFolder
from tests.sim.audit.scripted_run import C, at, scripted_run

RETENTION_S = 30
_S = 1_000_000_000


def short_retention() -> RunFolder:
    """Return the scripted run with a short retention. Its stored responses have expired."""
    run = scripted_run().copy().run
    begin = run.lines[0]
    begin["value"] = begin.get("value", {}) | {"limits": {"answer_retention_s": RETENTION_S, "requests_max": 1}}
    for tables in run.nodes.values():
        tables["idempotency_key"].clear()
    return run


def checks_of(run: RunFolder, folder) -> set[str]:
    return {violation.check for violation in run.audit_in(folder).promises["P4"].violations}


@pytest.mark.parametrize(
    ("after_s", "jumping_node", "expected"),
    [
        (29, None, {"two-answers"}),
        (31, None, set()),
        (29, C.partition(".")[0], set()),
        (19, C.partition(".")[0], {"two-answers"}),
        (29, "server9", {"two-answers"}),
    ],
)
def test_a_repetition_that_gets_another_response(tmp_path, after_s, jumping_node, expected):
    run = short_retention()
    if jumping_node is not None:
        run.add_line("nemesis", "clock_jump", node=jumping_node, value={"state": "broken", "by_s": -10})
    asked = {"driver_id": "v99", "start_ms": at(200), "end_ms": at(220)}
    run.add_operation("reserve", C, asked, "fail", error="window-taken", status=409, key="k")
    run.lines[-1]["time_ns"] += after_s * _S
    run.add_operation("reserve", C, asked, "fail", error="point-unavailable", status=409, key="k")
    assert checks_of(run, tmp_path) == expected


@pytest.mark.parametrize(("apart_s", "expected"), [(29, {"two-effects"}), (31, set())])
def test_the_effects_of_a_key_are_a_retention_apart(tmp_path, apart_s, expected):
    run = short_retention()
    run.add_reservation(C, at(106), at(200), at(220), key="k")
    run.add_reservation(C, at(106) + apart_s * 1000, at(230), at(240), key="k")
    asked = {"driver_id": "v99", "start_ms": at(200), "end_ms": at(220)}
    run.add_operation("reserve", C, asked, "info", error="timeout", key="k")
    run.lines[-1]["time_ns"] += 600 * _S
    run.add_operation("reserve", C, asked, "info", error="timeout", key="k")
    assert checks_of(run, tmp_path) == expected


@pytest.mark.parametrize(("jump_s", "expected"), [(0, {"two-effects"}), (60, set())])
def test_a_jump_of_the_clock_shortens_the_retention_of_a_stops_key_too(tmp_path, jump_s, expected):
    run = short_retention()
    run.add_line("nemesis", "clock_jump", node="server2", value={"state": "broken", "by_s": jump_s})
    for start_min in (200, 230):
        run.add_stop("server1.trip.t1-1", 0, C, at(106), at(start_min), at(start_min + 10))
    assert checks_of(run, tmp_path) == expected


@pytest.mark.parametrize(("age_s", "is_lost"), [(29, True), (31, False)])
def test_the_second_response_to_a_key_may_expire_before_older_responses(tmp_path, age_s, is_lost):
    """The store removes responses in the order in which their keys were first used."""
    run = short_retention()
    kept, *_ = scripted_run().copy().run.nodes["server2"]["idempotency_key"]
    stored = [
        kept | {"created_ms": at(106) - 1},
        kept | {"key": "newest", "id": 99, "created_ms": at(106) + age_s * 1000},
    ]
    run.nodes["server2"]["idempotency_key"] += stored
    run.add_reservation(C, at(106), at(200), at(220), key="k")
    asked = {"driver_id": "v99", "start_ms": at(200), "end_ms": at(220)}
    for _ in range(2):
        run.add_operation("reserve", C, asked, "info", error="timeout", key="k")
        run.lines[-1]["time_ns"] += 60 * _S
    assert ("answer-lost" in checks_of(run, tmp_path)) == is_lost


def test_a_limit_that_is_no_number_is_an_error(tmp_path):
    run = short_retention()
    run.lines[0]["value"]["limits"] = {"answer_retention_s": "long"}
    with pytest.raises(AuditError, match=r"begin: \w+ is missing or wrong"):
        run.audit_in(tmp_path)
