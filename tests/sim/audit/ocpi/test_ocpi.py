"""Runs with outside parties: P16 passes, and finds what is changed in the run's folder afterwards, and the planted bugs."""

import json
import shutil
from pathlib import Path

import pytest

from sim.audit import audit
from sim.report.audited import audit_and_report
from sim.runs.run_folder import RunFolder
from sim.runs.virtual_run import VirtualRun
from sim.scenario.load import load_scenario
from sim.studies.explore.task import Task
from sim.studies.explore.workers import Interpreter, Workers
from sim.studies.planted_bugs import find
from tests.sim.audit.changed_runs import execute

pytestmark = pytest.mark.slow

SCENARIO = Path("ocpi_exploration")
_FAULTS = "{down: 4, slow: 4, loses_responses: 4, fails: 4, refuses: 4, loses_state: 2, renews: 4}"
_SETTINGS = [
    "time.duration_s=3600",
    "virtual={cpu: none, billing_acts_per_hour: 60}",
    f"network.parties.0.faults_per_hour={_FAULTS}",
    f"network.parties.1.faults_per_hour={_FAULTS}",
]


def play(path, *changes):
    return VirtualRun(load_scenario(SCENARIO, [*_SETTINGS, *changes]), RunFolder(path), "test", lambda _: None).play()


@pytest.fixture(scope="module")
def played(tmp_path_factory):
    path = tmp_path_factory.mktemp("parties") / "run"
    play(path)
    return path


@pytest.fixture
def run(played, tmp_path):
    return Path(shutil.copytree(played, tmp_path / "run"))


def read_lines(run):
    return [json.loads(line) for line in (run / "parties.jsonl").read_text().splitlines()]


def change_lines(run, line_type, module, change):
    lines = read_lines(run)
    for line in lines:
        if (line["type"], line.get("module")) == (line_type, module):
            change(line)
    (run / "parties.jsonl").write_text("\n".join(map(json.dumps, lines)))


def violations(run, promise="P16"):
    return {violation.check for violation in audit(run, only=promise).promises[promise].violations}


def test_parties_that_fail_get_every_cdr(run):
    report = audit_and_report(run)
    assert report.verdict == "PASS"
    assert report.promises["P16"].challenge.count > 0
    cdrs = [line["body"] for line in read_lines(run) if (line["type"], line.get("module")) == ("received", "cdrs")]
    assert {cdr["auth_method"] for cdr in cdrs} == {"WHITELIST", "AUTH_REQUEST", "COMMAND"}
    assert any(cdr.get("credit") for cdr in cdrs)


def test_the_same_seed_gives_the_same_run_also_with_crashes(tmp_path):
    changes = "time.duration_s=900", "random_faults={crash: {per_hour: 20, for_s: 5}}"
    first, second = (play(tmp_path / name, *changes) for name in ("first", "second"))
    assert first.trace_hash == second.trace_hash
    assert read_lines(tmp_path / "first") == read_lines(tmp_path / "second")


@pytest.mark.parametrize(
    ("line_type", "module", "change", "check"),
    [
        ("received", "cdrs", lambda line: line["body"].update(total_energy=99), "cdr-changed"),
        ("received", "cdrs", lambda line: line["body"].update(id="B9-1"), "cdr-invented"),
        ("received", "cdrs", lambda line: line["body"].update(total_cost={"incl_vat": 99}), "cdr-amount"),
        ("received", "cdrs", lambda line: line.update(is_answered=False), "cdr-not-sent"),
        ("pulled", "cdrs", lambda line: line.update(items=line["items"][1:]), "cdr-not-pulled"),
        ("pulled", "sessions", lambda line: line.update(items=line["items"][1:]), "page-skipped"),
        ("statement", None, lambda line: line.update(owed=[]), "statement-differs"),
        ("consent", None, lambda line: line.update(reference="other"), "no-consent"),
        ("driver", None, lambda line: line.update(whitelist="NEVER"), "no-consent"),
        ("listed", None, lambda line: line.update(type="blocked", node_ms=0), "no-consent"),
        ("received", "sessions", lambda line: line["body"].update(status="ACTIVE"), "state-not-sent"),
        ("received", "locations", lambda line: line.update(outcome="failed"), "state-not-sent"),
    ],
)
def test_a_changed_record_is_found(run, line_type, module, change, check):
    change_lines(run, line_type, module, change)
    assert check in violations(run)


def test_a_lost_pass_is_found(run):
    execute(run, "server1", "delete from ocpi_pass")
    assert "pass-lost" in violations(run)


def test_a_session_that_reaches_another_party_is_found(run):
    change_lines(run, "received", "sessions", lambda line: line.update(party="hub"))
    assert violations(run, "P12") == {"reached-other-party"}


def test_a_charge_under_another_drivers_pass_is_found(run):
    execute(run, "server1", "update ocpi_pass set uid = (select min(uid) from ocpi_pass)")
    assert violations(run, "P11") == {"wrong-driver"}


@pytest.mark.parametrize(("whitelist", "expected"), [("ALWAYS", {"wrong-driver"}), ("NEVER", set())])
def test_a_card_that_needs_no_question_must_be_billed_to_its_party(run, whitelist, expected):
    execute(
        run,
        "server1",
        "update session set driver_id = 'card:' || id_tag where driver_id like '%@%' and id_tag in (select uid from ocpi_pass)",
    )
    drivers = [line | {"whitelist": whitelist} for line in read_lines(run) if line["type"] == "driver"]
    listed = [line | {"type": "listed", "at_s": 0} for line in drivers]
    (run / "parties.jsonl").write_text("\n".join(map(json.dumps, drivers + listed)))
    assert violations(run, "P11") == expected | {"unpaid-in-silence"}


def test_a_start_by_app_that_was_not_called_off_must_be_billed_to_its_party(run):
    by_app = "driver_id in (select id from ocpi_pass where auth_method = 'COMMAND') and id_tag is not null"
    execute(run, "server1", f"update session set driver_id = 'card:' || id_tag where {by_app}")
    assert violations(run, "P11") == {"wrong-driver", "unpaid-in-silence"}


@pytest.mark.long
@pytest.mark.system
@pytest.mark.parametrize(
    ("name", "check"), [("cursor-moved-early", "cdr-not-sent"), ("blocked-accepted", "no-consent")]
)
def test_a_planted_bug_is_found(name, check):
    data = find(name).provoked_in(load_scenario(SCENARIO, _SETTINGS).resolved)
    with Workers(1, Interpreter(planted=name)) as workers:
        ((_, outcome),) = workers.play([Task(1, data, swarm=False)])
    assert ("P16", check) in outcome.signatures


@pytest.mark.long
@pytest.mark.system
@pytest.mark.parametrize(
    ("name", "check"),
    [
        ("providers-share-a-pause", "receiver-held-up"),
        ("providers-share-a-cap", "receiver-held-up"),
        ("refusal-forgotten", "billed-against-refusal"),
        ("unblocking-covers-the-past", "billed-against-refusal"),
    ],
)
@pytest.mark.nightly_except("providers-share-a-pause")
def test_a_bug_of_receivers_or_refusals_is_found_on_a_day_that_a_right_node_passes(name, check):
    def signatures(workers, seed):
        scenario = load_scenario(SCENARIO, [f"seed={seed}", "time.duration_s=3600", "virtual={cpu: none}"])
        ((_, outcome),) = workers.play([Task(seed, find(name).provoked_in(scenario.resolved), swarm=False)])
        return outcome.signatures

    with Workers(1, Interpreter(planted=name)) as workers:
        seed = next((seed for seed in range(1, 11) if ("P16", check) in signatures(workers, seed)), None)
    assert seed is not None
    with Workers(1, Interpreter()) as workers:
        assert signatures(workers, seed) == []
