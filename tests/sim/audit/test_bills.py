"""P9 on a short run with tariffs: it passes, and each way to damage its bills is reported by name."""

import shutil
import sqlite3
from contextlib import closing
from pathlib import Path

import orjson
import pytest

from sim.audit import Verdict, audit
from sim.audit.billing.p9_bills import check_bills
from sim.audit.billing.p9_tariffs import check_tariffs
from sim.audit.leaps import Clocks
from sim.audit.reading.audit_input import read_audit_input
from sim.audit.reading.run_metadata import Fault
from sim.audit.verdicts import Findings
from sim.runs.run_folder import RunFolder
from sim.runs.virtual_run import VirtualRun
from sim.scenario.load import load_scenario
from sim.worlds.virtual.billing import BillingOperator

pytestmark = pytest.mark.long

_SMALL = (
    "network.nodes=1",
    "time.duration_s=2400",
    "network.stations.quirks=[]",
    "network.stations.idle_share=1",
    "network.stations.group=staff",
    "network.power.limit_a=64",
    "virtual.billing_acts_per_hour=30",
)
_LAST = "number = (SELECT max(number) FROM bill WHERE cause = 'session' AND energy_wh > 0)"


@pytest.fixture(scope="module")
def played(tmp_path_factory: pytest.TempPathFactory) -> Path:
    folder = RunFolder.create(tmp_path_factory.mktemp("bills") / "run", "bills")
    VirtualRun(load_scenario(Path("scenarios/tariff_exploration.yaml"), _SMALL), folder, "test", lambda _: None).play()
    return folder.path


@pytest.fixture
def run(played: Path, tmp_path: Path) -> Path:
    return Path(shutil.copytree(played, tmp_path / "run"))


def execute(run: Path, statement: str) -> None:
    with closing(sqlite3.connect(run / "nodes" / "server1.db")) as connection:
        assert connection.execute(statement).rowcount, "the run has no such row"
        connection.commit()


def broken(run: Path) -> set[str]:
    findings = Findings("P9")
    check_bills(read_audit_input(run), findings)
    return {each.check for each in findings.violations}


def test_the_run_passes(played: Path):
    result = audit(played)
    assert [each.message for found in result.promises.values() for each in found.violations] == []
    assert result.promises["P9"].verdict is Verdict.PASS


@pytest.mark.parametrize(
    ("check", "statement"),
    [
        ("bill-differs", "UPDATE bill SET point_id = (SELECT min(id) FROM charging_point)"),
        ("bill-differs", f"UPDATE bill SET excl_minor = excl_minor + 1 WHERE {_LAST}"),
        ("bill-differs", "UPDATE bill SET incl_minor = incl_minor - 1 WHERE cause = 'no-show'"),
        ("bill-differs", f"UPDATE bill SET driver_id = 'another' WHERE {_LAST}"),
        ("bill-energy", f"UPDATE bill SET energy_wh = energy_wh + 1 WHERE {_LAST}"),
        ("lines-differ", f"UPDATE bill SET lines = '[]' WHERE {_LAST}"),
        ("periods-differ", "UPDATE bill SET periods = replace(periods, '\"idle\"', '\"paused\"')"),
        ("bill-missing", f"DELETE FROM bill WHERE {_LAST}"),
        ("bill-missing", "DELETE FROM bill WHERE cause = 'no-show'"),
        ("bill-gap", "DELETE FROM bill WHERE number = 2"),
        ("bill-lost", "DELETE FROM bill WHERE number = 1"),
        ("bill-changed", "UPDATE bill SET issued_ms = issued_ms + 1 WHERE number = 1"),
        ("bill-twice", "DELETE FROM bill WHERE kind = 'credit'"),
        ("bill-unexplained", f"UPDATE bill SET session_id = 'server1.none.s1-1' WHERE {_LAST}"),
        ("credit-differs", "UPDATE bill SET incl_minor = incl_minor + 1 WHERE kind = 'credit'"),
        ("correction-differs", "UPDATE bill SET corrections = NULL WHERE issued_by IS NOT NULL"),
        ("tariff-differs", "UPDATE driver_group SET drivers = '[]'"),
        ("tariff-lost", "DELETE FROM tariff WHERE version > 1"),
    ],
)
def test_damage_is_reported(run: Path, check: str, statement: str):
    execute(run, statement)
    assert check in broken(run)


def test_a_bill_without_energy_keeps_the_price_of_its_reservation(tmp_path: Path, monkeypatch: pytest.MonkeyPatch):
    async def correct_to_nothing(operator: BillingOperator, node_id: str) -> None:
        for bill in await operator._items(node_id, "/v1/bills"):
            if bill["energy_wh"] > 0 and bill["replaced_by"] is None:
                await operator._issue(
                    node_id, f"/v1/bills/{bill['id']}/corrections", {"energy_wh": 0}, {"energy_wh": 0}
                )

    monkeypatch.setattr(BillingOperator, "_correct", correct_to_nothing)
    monkeypatch.setattr(BillingOperator, "_publish", correct_to_nothing)
    folder = RunFolder.create(tmp_path / "run", "bills")
    VirtualRun(load_scenario(Path("scenarios/tariff_exploration.yaml"), _SMALL), folder, "test", lambda _: None).play()
    assert broken(folder.path) == set()
    unused = "kind = 'bill' AND session_id IS NOT NULL AND energy_wh = 0 AND incl_minor > 0"
    execute(folder.path, f"UPDATE bill SET excl_minor = 0, incl_minor = 0 WHERE {unused}")
    assert "bill-differs" in broken(folder.path)


def test_an_idle_fee_needs_a_full_battery(run: Path):
    stations = orjson.loads((run / "stations.json").read_bytes())
    for transaction in (each for station in stations["stations"] for each in station["transactions"]):
        transaction["full_ms"] = transaction["full_ms"] and transaction["full_ms"] + 10_000
    (run / "stations.json").write_bytes(orjson.dumps(stations))
    assert broken(run) == {"idle-untrue"}


def test_a_booking_after_a_new_version_must_have_it(run: Path):
    lines = [orjson.loads(line) for line in (run / "bills.jsonl").read_bytes().splitlines()]
    (run / "bills.jsonl").write_bytes(b"".join(orjson.dumps(line | {"ver": 0}) + b"\n" for line in lines))
    assert broken(run) == {"tariff-outdated"}


def test_a_lost_journal_is_a_violation_and_no_exception(run: Path):
    execute(run, "DELETE FROM journal")
    assert audit(run).promises["P2"].violation_count


def test_a_bill_that_ends_in_the_future_needs_an_alert(run: Path):
    execute(run, f"UPDATE bill SET ended_ms = ended_ms + 7200000 WHERE {_LAST}")
    assert "date-untrue" in broken(run)
    alert = f"SELECT 'a1', 'bills_misdated', id, 0, '{{}}', '[]' FROM bill WHERE {_LAST}"
    execute(run, f"INSERT INTO alert (id, kind, subject, since_ms, details, told) {alert}")
    assert "date-untrue" not in broken(run)


def test_a_leap_excuses_no_time_that_a_bill_counts(run: Path):
    longer = "json_set(periods, '$[0].state', 'charging', '$[0].duration_s', 3000)"
    execute(run, f"UPDATE bill SET periods = {longer} WHERE session_id IS NOT NULL AND energy_wh > 0")
    audit_input = read_audit_input(run)
    leap = Fault(0, 0, "clock_jump", "server1", "broken")
    leap.clock_error_s = leap.jump_s = 3_600
    audit_input.history.metadata.faults.append(leap)
    findings = Findings("P9")
    check_bills(audit_input, findings)
    assert "time-untrue" in {violation.check for violation in findings.violations}


@pytest.mark.parametrize(
    ("fault_s", "error_s", "is_excused"), [(50, 9_000, True), (50, 5, False), (2_900, 9_000, False)]
)
def test_a_raised_date_of_a_group_is_only_as_wrong_as_an_earlier_fault_of_the_clock(run, fault_s, error_s, is_excused):
    """An empty version of the group has the date of the first version, and was acknowledged after 100 s."""
    columns = "id, name, version, drivers, created_ms"
    empty = (
        "SELECT 'server1.staff.v2', name, 2, '[]', created_ms FROM driver_group WHERE name = 'staff' AND version = 1"
    )
    execute(run, f"INSERT OR REPLACE INTO driver_group ({columns}) {empty}")
    audit_input = read_audit_input(run)
    metadata = audit_input.history.metadata
    metadata.faults += [Fault(0, fault_s * 10**9, "clock_jump", "server1", state) for state in ("broken", "mended")]
    metadata.faults[-2].clock_error_s = error_s
    metadata.faults[-2].jump_s = -error_s
    audit_input.clocks = Clocks(metadata, audit_input.databases)
    findings = Findings("P9")
    check_tariffs(audit_input, {"group": [{"node": "server1", "name": "staff", "version": 2, "at_s": 100}]}, findings)
    assert {violation.check for violation in findings.violations} == (set() if is_excused else {"tariff-differs"})
