"""Runs with a waiting list: P15 passes, and finds what is changed in the databases afterwards, and the planted bugs."""

import shutil
from pathlib import Path

import pytest

from nodes.util.documents import DocumentError
from sim.audit import audit
from sim.audit.point_model import PointState
from sim.audit.reading.audit_input import read_audit_input
from sim.audit.reading.run_metadata import Fault
from sim.audit.verdicts import Findings
from sim.audit.waiting.p15_limits import _check_site
from sim.audit.waiting.p15_waiting import _Replay
from sim.report.audited import audit_and_report
from sim.runs.model_run import ModelRun
from sim.runs.run_folder import RunFolder
from sim.runs.virtual_run import VirtualRun
from sim.scenario.load import load_scenario
from sim.studies.explore.task import Task
from sim.studies.explore.workers import Interpreter, Workers
from sim.studies.planted_bugs import find
from tests.sim.audit.changed_runs import execute, violations

pytestmark = pytest.mark.slow

SCENARIO = Path("waiting_exploration")
_SHORT = ["time.duration_s=1200", "fleet.vehicles=50", "virtual={cpu: none}"]
_BOOKED = "id = (select min(id) from waiting_entry where status = 'BOOKED')"
_UNUSED = "id = (select min(id) from reservation where entry_id is not null and status = 'CANCELED')"
_OLD_ENTRY = (
    "insert into waiting_entry (id, driver_id, site_id, duration_s, wait_until_ms, status, created_ms, epoch, number, first_ver)"
    " select 'server1.waiting.w0-1', 'zoe', 'server1.north', 60, 9e12, 'WAITING', max(at_ms), 0, 1, max(ver)"
    " from journal where type = 'point.changed'"
)


@pytest.fixture(scope="module")
def played(tmp_path_factory):
    folder = RunFolder(tmp_path_factory.mktemp("line") / "run")
    VirtualRun(load_scenario(SCENARIO, _SHORT), folder, "test", lambda _: None).play()
    return folder.path


@pytest.fixture
def run(played, tmp_path):
    return Path(shutil.copytree(played, tmp_path / "run"))


def test_nobody_is_passed_over_and_the_report_says_who_waited(run):
    report = audit_and_report(run)
    assert report.verdict == "PASS"
    assert report.promises["P15"].challenge.count == sum(line.booked for line in report.lines) > 0
    assert {line.vehicle_class for line in report.lines} == {"waiter"}
    assert "Who waited in line" in (run / "report.html").read_text()


@pytest.mark.parametrize(
    ("script", "checks"),
    [
        (f"delete from waiting_entry where {_BOOKED}", {"entry-lost", "entry-differs"}),
        (f"update waiting_entry set status = 'EXPIRED' where {_BOOKED}", {"entry-differs"}),
        (f"update waiting_entry set last_ver = last_ver + 1 where {_BOOKED}", {"entry-differs"}),
        (f"update reservation set status = 'NO_SHOW' where {_UNUSED}", {"unused-billed"}),
        (_OLD_ENTRY, {"passed-over", "left-waiting"}),
    ],
)
def test_a_changed_database_is_found(run, script, checks):
    execute(run, "server1", script)
    assert checks <= violations(run)


@pytest.mark.parametrize(("node_id", "is_excused"), [("server1", True), ("server2", False), (None, False)])
def test_only_a_fault_of_its_own_node_excuses_an_entry_that_fits_by_time(run, node_id, is_excused):
    audit_input = read_audit_input(run)
    metadata = audit_input.history.metadata
    metadata.faults += [
        Fault(0, 300 * 10**9, "pause", node_id, "broken"),
        Fault(1, 400 * 10**9, "pause", node_id, "mended"),
    ]
    replay = _Replay(audit_input, audit_input.databases["server1"], Findings("P15"))
    replay._reached_ns = metadata.end_ns
    served = [
        replay._has_served(metadata.civil_ms(at_s * 10**9), metadata.civil_ms((at_s + 5) * 10**9))
        for at_s in (200, 350, 480, 500)
    ]
    assert served == [True, not is_excused, not is_excused, True]


@pytest.mark.parametrize(("booked_day", "is_within_limits"), [(0, False), (2, True)])
def test_a_reservation_that_was_over_limits_no_later_booking(run, booked_day, is_within_limits):
    """A node holds Tuesday's reservation while its clock, which shows Wednesday, is in doubt."""
    database = read_audit_input(run).databases["server1"]
    site = database.sites[0]._replace(max_days_per_week=1)
    created = next(event for event in database.journal if event.data.get("spec", {}).get("site_id") == site.id)
    state = PointState(created.point_id)
    state.apply(created)
    row = next(iter(database.reservations.values()))._replace(status="RESERVED")
    for day, created_day in ((1, 0), (3, booked_day)):
        start_ms = created.at_ms + day * 86_400_000
        times = {
            "start_ms": start_ms,
            "end_ms": start_ms + 60_000,
            "created_ms": created.at_ms + created_day * 86_400_000,
        }
        state.reservations[f"r{day}"] = row._replace(id=f"r{day}", **times)
    findings = Findings("P15")
    assert _check_site(site, [state], set(), [created], findings) == is_within_limits


def test_a_cancellation_within_the_limits_is_found(run):
    execute(run, "server1", "update site set max_parallel_reservations = 9")
    assert not violations(run)
    cancelled = "type = 'reservation.released' and point_id like '%north%'"
    execute(run, "server1", f"update journal set data = json_set(data, '$.reason', 'over-limit') where {cancelled}")
    assert "limited-needlessly" in {found.check for found in audit(run, only="P15").promises["P15"].violations}


def test_a_run_without_nodes_refuses_a_line(tmp_path):
    with pytest.raises(DocumentError, match="only point works in this mode"):
        ModelRun(load_scenario(Path("waiting_list")), RunFolder(tmp_path), "test", lambda _: None)


@pytest.mark.long
@pytest.mark.system
@pytest.mark.parametrize(
    ("name", "check"),
    [
        ("newest-served-first", "passed-over"),
        ("cleared-fault-serves-nobody", "left-waiting"),
        ("repair-ignores-limits", "over-site-limit"),
        ("relocation-wakes-nobody", "left-waiting"),
    ],
)
def test_a_planted_bug_is_found(name, check):
    data = find(name).provoked_in(load_scenario(SCENARIO, _SHORT).resolved)
    data["virtual"] |= {"operator_acts_per_hour": 120}
    with Workers(1, Interpreter(planted=name)) as workers:
        ((_, outcome),) = workers.play([Task(1, data, swarm=False)])
    assert ("P15", check) in outcome.signatures
