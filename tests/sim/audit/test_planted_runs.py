"""Runs with planted bugs: neither a later fault nor an audit in parts changes what is found."""

from pathlib import Path

import pytest

from sim.audit import audit
from sim.scenario.load import load_scenario
from sim.studies.explore.task import Task
from sim.studies.explore.workers import Interpreter, Workers
from sim.studies.planted_bugs import find
from tests.sim.audit.in_parts import audited_both_ways
from tests.sim.audit.late_faults import LATE_FAULTS, late_fault
from tests.sim.studies.explore.scenarios import TINY

pytestmark = [pytest.mark.slow, pytest.mark.system]

_STAFF = TINY | {
    "tariffs": {"public": {"energy": 0.6, "groups": {"staff": "cheap"}}, "cheap": {"energy": 0.2}},
    "network": TINY["network"] | {"currency": "EUR", "tariff": "public"},
    "fleet": {"vehicles": 8, "classes": [{"group": "staff", "walk_up_share": 1, "stay_s": 120}]},
}
_REPEATING = TINY | {"faults": [{"kind": "loss", "share": 0.3, "at_s": 0, "for_s": 600}], "client": {"timeout_ms": 500}}
_GIVING_UP = _REPEATING | {"virtual": TINY["virtual"] | {"exploration": True, "late_repeats_per_hour": 3_600}}
_ABSENT = TINY | {
    "network": TINY["network"] | {"terms": {"min_window_s": 30, "no_show_s": 30}},
    "fleet": {"vehicles": 6, "classes": [{"lead_s": 60, "stay_s": 200, "walk_up_share": 0, "no_show_share": 1}]},
}
_MOVING = TINY | {
    "network": TINY["network"] | {"points_per_node": 10},
    "fleet": {"vehicles": 40, "classes": [{"lead_s": 400, "stay_s": 60, "walk_up_share": 0, "move_share": 1}]},
}
_WATCHED = TINY | {
    "faults": [{"kind": "crash", "node": "server2", "at_s": 60, "for_s": 120}],
    "virtual": TINY["virtual"] | {"view_reads_per_hour": 3_600},
}


def _shortened(name, *changes):
    return load_scenario(Path(name), ["virtual={cpu: none}", *changes]).resolved


RUNS = {
    "cost-off-by-one": lambda: TINY,
    "group-ignored": lambda: _STAFF,
    "retry-forgotten": lambda: _REPEATING,
    "dead-owner-not-stale": lambda: _WATCHED,
    "no-show-kept": lambda: _ABSENT,
    "first-change-of-a-row-wins": lambda: _shortened("core_exploration"),
    "move-without-end-grows": lambda: _MOVING,
    "late-change-obeyed": lambda: _MOVING | {"virtual": TINY["virtual"] | {"exploration": True}},
    "abandoned-acts-later": lambda: _GIVING_UP,
    "settled-without-looking": lambda: _GIVING_UP,
    "newest-served-first": lambda: _shortened("waiting_exploration", "time.duration_s=3600"),
}


@pytest.fixture(scope="module", params=RUNS)
def planted(request, tmp_path_factory):
    """The promise that a bug breaks, and the folder of the first run that shows the bug."""
    bug = find(request.param)
    data = bug.provoked_in(RUNS[bug.name]())
    with Workers(1, Interpreter(planted=bug.name)) as workers:
        for seed in range(1, 6):
            folder = tmp_path_factory.mktemp(bug.name) / "run"
            ((_, outcome),) = workers.play([Task(seed, data | {"seed": seed}, swarm=False, folder=str(folder))])
            if bug.promise in dict(outcome.signatures):
                return bug.promise, folder
    pytest.fail(f"no seed shows {bug.name}")


def _violations(folder, promise):
    found = audit(folder, only=promise).promises[promise]
    return found.violation_count, [violation.message for violation in found.violations]


@pytest.mark.nightly_except("group-ignored", "retry-forgotten", "no-show-kept", "abandoned-acts-later")
def test_a_fault_after_the_last_request_excuses_nothing(planted):
    promise, folder = planted
    number, messages = _violations(folder, promise)
    for name, fault in LATE_FAULTS.items():
        with late_fault(folder, fault):
            later_number, later_messages = _violations(folder, promise)
        # An invented takeover has raised no epoch, which is a further violation.
        assert later_number >= number and later_messages[: len(messages)] == messages, name


def test_three_parts_show_what_one_part_shows(planted):
    promise, folder = planted
    assert audited_both_ways(folder).promises[promise].violation_count
