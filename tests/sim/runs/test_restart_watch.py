"""Restarts that the run didn't cause are told from planned crashes by the epochs of answers."""

from itertools import count

import pytest

from sim.runs.restart_watch import RestartWatch

CRASH = {"process": "nemesis", "f": "crash", "node": "a", "value": {"state": "broken"}}


def answer(epoch, what="point"):
    completion = {"process": 1, "type": "ok", "point": "a.p1", "witness": epoch and [epoch, 5]}
    return [{"process": 1, "type": "invoke", "value": {"what": what}}, completion]


def restarts_in(lines):
    watch = RestartWatch()
    for index, line in zip(count(), lines):
        watch.record(line | {"index": index, "time_ns": 10 * index})
    return watch.restarts


def test_a_restart_lies_between_the_last_old_request_and_the_first_new_answer():
    restart = {"epoch": 4, "after_line": 2, "after_ns": 20, "before_line": 5, "before_ns": 50}
    assert restarts_in([*answer(3), *answer(3), *answer(4), *answer(4)]) == [("a", restart)]


@pytest.mark.parametrize(
    ("lines", "epochs"),
    [
        pytest.param([CRASH, *answer(1), *answer(2)], [], id="planned"),
        pytest.param([CRASH, CRASH, *answer(3)], [], id="planned twice"),
        pytest.param([CRASH, CRASH | {"value": {"state": "mended"}}, *answer(3)], [3], id="one more than planned"),
        pytest.param([CRASH, *answer(2), *answer(3)], [3], id="after a planned crash"),
        pytest.param([CRASH | {"node": "b"}, *answer(2)], [2], id="planned at another node"),
        pytest.param([CRASH | {"f": "pause"}, *answer(2)], [2], id="during a pause"),
        pytest.param([CRASH | {"f": "takeover"}, *answer(2)], [], id="a takeover"),
        pytest.param([*answer(2), *answer(1), *answer(2)], [2], id="a late answer"),
        pytest.param(answer(2, "view"), [], id="a view"),
        pytest.param(answer(None), [], id="no decision"),
    ],
)
def test_only_unplanned_starts_count(lines, epochs):
    assert [restart["epoch"] for _, restart in restarts_in([*answer(1), *lines])] == epochs
