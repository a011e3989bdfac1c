"""Runs with companies: P14 and P12 pass, and find what is changed in the databases afterwards."""

import shutil
import sqlite3
from contextlib import closing
from pathlib import Path

import pytest

from sim.audit import audit
from sim.audit.reading.audit_input import read_audit_input
from sim.report.audited import audit_and_report
from sim.report.challenges import challenge_words
from sim.runs.run_folder import RunFolder
from sim.runs.virtual_run import VirtualRun
from sim.scenario.load import load_scenario
from sim.studies.explore.one_seed import play
from sim.studies.explore.task import Task
from tests.sim.audit.changed_runs import SCENARIO, change_record, companies_of, erase_all_who_pay, execute, violations

pytestmark = pytest.mark.slow

_CALM = [
    "random_faults.takeover.per_hour=0",
    "time.duration_s=1200",
    "network.companies.0.partners=[Brisa]",
    "virtual={billing_acts_per_hour: 90, cpu: none}",
]
_COPY = "id = (select min(id) from partner_bill where is_payable and credits is null)"
_ENTRY = "id = (select min(id) from partner_bill where not is_payable)"
_BILL = "id = (select min(bill_id) from partner_bill where not is_payable and credits is null)"


@pytest.fixture(scope="module")
def played(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """A run without faults, in which Aurora and Coral aren't partners."""
    folder = RunFolder(tmp_path_factory.mktemp("companies") / "run")
    VirtualRun(load_scenario(SCENARIO, _CALM), folder, "test", lambda _: None).play()
    return folder.path


@pytest.fixture
def run(played: Path, tmp_path: Path) -> Path:
    return Path(shutil.copytree(played, tmp_path / "run"))


def doubled(which: str) -> str:
    return (
        f"create temp table twin as select * from partner_bill where {which}; update twin set id = 'twin';"
        "insert into partner_bill select * from twin"
    )


def test_drivers_charge_at_their_partners_and_the_report_has_the_homes_debts(run: Path) -> None:
    report = audit_and_report(run)
    assert {name for name, promise in report.promises.items() if promise.verdict != "PASS"} == {"P13", "P15", "P16"}
    assert "vouched" not in (report.promises["P11"].note or "")
    assert report.operations["meter"].total.accepted
    pairs = {(each.home, each.owner): each for each in report.companies}
    assert {("Aurora", "Brisa"), ("Brisa", "Aurora"), ("Brisa", "Coral"), ("Coral", "Brisa")} <= pairs.keys()
    assert not {("Aurora", "Coral"), ("Coral", "Aurora")} & pairs.keys()
    with closing(sqlite3.connect(run / "nodes" / "a.db")) as home:
        (owed_minor,) = home.execute("select sum(incl_minor) from partner_bill where is_payable").fetchone()
    assert pairs["Aurora", "Brisa"].owed_minor == {"EUR": owed_minor}
    assert challenge_words(report.promises["P14"], "virtual") == "no partner lied: set network.companies.0.lies"
    assert "Who owes whom" in (run / "report.html").read_text(encoding="utf-8")


def test_a_partners_vehicle_follows_its_share_of_a_sites_power(tmp_path: Path) -> None:
    changes = [*_CALM, "time.duration_s=600", "network.stations.per_node=0", "network.sites.0.power={limit_w: 30000}"]
    VirtualRun(load_scenario(SCENARIO, changes), RunFolder(tmp_path), "test", lambda _: None).play()
    report = audit_and_report(tmp_path)
    assert report.verdict == "PASS"
    assert any(each.energy_wh for each in report.companies if (each.home, each.owner) == ("Brisa", "Aurora"))


@pytest.mark.parametrize(
    ("script", "check"),
    [
        (f"delete from partner_bill where {_COPY}", "copy-missing"),
        (doubled(_COPY), "copy-twice"),
        (f"update partner_bill set incl_minor = incl_minor + 1 where {_COPY}", "copy-differs"),
        (f"update partner_bill set month = '2027-01' where {_COPY}", "copy-differs"),
        (f"update partner_bill set bill_id = 'a.b999' where {_COPY}", "copy-unexplained"),
        (f"update partner_bill set is_refused = 1 where {_COPY}", "bill-disputed"),
        (f"delete from partner_bill where {_ENTRY}", "entry-missing"),
        (doubled(_ENTRY), "entry-twice"),
        (f"update partner_bill set currency = 'USD' where {_ENTRY}", "entry-differs"),
        (f"update partner_bill set sequence = 999 where {_ENTRY}", "feed-gap"),
        (f"update partner_bill set bill_id = 'b1.b999' where {_ENTRY}", "entry-unexplained"),
        (f"update bill set session_id = null, reservation_id = null where {_BILL}", "bill-invented"),
    ],
    ids=lambda value: value if " " not in value else "",
)
def test_books_that_differ_are_found(run: Path, script: str, check: str) -> None:
    execute(run, "b1", script)
    assert check in {each.check for each in audit(run).promises["P14"].violations}


def test_a_cards_true_bill_may_be_refused_after_the_agreements_end(run: Path) -> None:
    audit_input = read_audit_input(run)
    cards = companies_of(run).cards
    by_card = {session.id for session in audit_input.sessions.values() if session.id_tag in cards}
    bills = [bill for books in audit_input.raw_books.values() for bill in books.bills or ()]
    bill = next(bill for bill in bills if bill.session_id in by_card and "@" in bill.driver_id)
    home = bill.driver_id.partition("@")[2]
    owner = bill.id.partition(".")[0]
    execute(run, home, f"update partner_bill set is_refused = 1 where booking_id = '{bill.session_id}'")
    change_record(run, ends=[[home, owner, bill.started_ms + 1]])
    assert violations(run) == {"bill-disputed"}
    change_record(run, ends=[[home, owner, bill.started_ms - 1]])
    assert violations(run) == set()


def test_what_a_company_stores_of_a_strangers_driver_is_found(run: Path) -> None:
    companies = companies_of(run)
    contract, (name, *_) = next(each for each in companies.contracts.items() if each[0].endswith("@a"))
    key = next(key for key, driver in companies.keys.items() if companies.homes[driver] == "Aurora")
    card = next(card for card, node_id in companies.cards.items() if node_id == "a")
    execute(run, "c", f"create table note as select 'of {name}. {contract} {key} {card} token-for-a' as text")
    assert violations(run) == {f"{kind}-reached-partner" for kind in ("name", "contract", "key", "card", "token")}


def test_erased_drivers_break_no_promise(run: Path) -> None:
    execute(run, "a", "update contract set driver_id = 'erased-0123456789ab', secret = ''")
    erase_all_who_pay(run / "nodes" / "a.db", "driver_id not like '%@%'")
    assert violations(run) == set()


@pytest.mark.long
@pytest.mark.nightly_except("7")
@pytest.mark.parametrize("seed", [7, 11, 13, 107])
def test_a_sample_of_seeds_breaks_nothing(seed: int) -> None:
    """A trespasser without a contract, a card whose home is down, an agreement that ends at one of a company's nodes, and a
    request that is duplicated on its way to the partner.
    """
    honest = load_scenario(SCENARIO, ["network.companies.0.lies=[]"])
    outcome = play(Task(seed=seed, data=honest.resolved, swarm=True))
    assert (outcome.verdict, outcome.unchecked) == ("PASS", ["P13", "P15", "P16"]), outcome.first_failure


@pytest.mark.long
def test_a_node_that_starts_from_an_old_backup_changes_no_books(tmp_path: Path) -> None:
    """Explorations draw that fault only in scenarios without ``random_faults``."""
    restore = ["faults=[{at_s: 200, kind: restore, for_s: 700, node: b1}]", "virtual.limits={attest_events: 1}"]
    VirtualRun(load_scenario(SCENARIO, [*_CALM, *restore]), RunFolder(tmp_path), "test", lambda _: None).play()
    assert violations(tmp_path) == set()
