"""A run in which companies lie: P14 passes, and fails once a home's books or alerts are changed afterwards."""

import shutil
from pathlib import Path
from typing import get_args

import pytest

from sim.report.audited import audit_and_report
from sim.runs.run_folder import RunFolder
from sim.runs.virtual_run import VirtualRun
from sim.scenario.load import load_scenario
from sim.scenario.partners import Lie
from sim.studies.explore.one_seed import play
from sim.studies.explore.task import Task
from tests.sim.audit.changed_runs import SCENARIO, change_record, companies_of, execute, violations

pytestmark = pytest.mark.slow

_ALL_LIES = f"[{', '.join(get_args(Lie))}]"
_LIARS = [
    "random_faults.takeover.per_hour=0",
    "time.duration_s=1200",
    "virtual={billing_acts_per_hour: 90, cpu: none}",
    "faults=[{at_s: 300, kind: crash, for_s: 5, node: a}]",
    "network.companies.0.restored_after_bills=2",
    f"network.companies.1.lies={_ALL_LIES}",
    "network.companies.2.lies=[reprices]",
]
_NODES = ("a", "b1", "b2", "c")
_IS_INVENTED = "length(bill_id) > 10"
_ACCEPT = "update partner_bill set dispute = null, is_refused = 0 where is_payable and"


@pytest.fixture(scope="module")
def played(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """Brisa lies in every way, and Coral about prices. Aurora is honest, restarts once, and seems restored to its partners."""
    folder = RunFolder(tmp_path_factory.mktemp("lies") / "run")
    VirtualRun(load_scenario(SCENARIO, _LIARS), folder, "test", lambda _: None).play()
    return folder.path


@pytest.fixture
def run(played: Path, tmp_path: Path) -> Path:
    return Path(shutil.copytree(played, tmp_path / "run"))


def execute_everywhere(run: Path, script: str) -> None:
    for node_id in _NODES:
        execute(run, node_id, script)


def test_lies_break_no_promise_and_the_verdict_counts_them(run: Path) -> None:
    report = audit_and_report(run)
    assert {name for name, promise in report.promises.items() if promise.verdict != "PASS"} == {"P13", "P15", "P16"}
    figures = report.run.figures
    assert f"untrue bills {figures['untrue_bill']}, " in (run / "report.html").read_text()
    challenge = report.promises["P14"].challenge
    assert challenge is not None
    assert challenge.words == f"{figures['untrue_bill'] + figures['false_reply']} lies"
    assert figures["bill_after_restore"]
    assert any(kind == "rival_claim" for kind, _ in companies_of(run).alerts["a"])


@pytest.mark.parametrize(
    ("script", "check"),
    [
        (f"{_ACCEPT} {_IS_INVENTED}", "untrue-bill-owed"),
        (f"{_ACCEPT} dispute like 'its tariff gives%'", "untrue-bill-owed"),
        (f"{_ACCEPT} dispute like 'it was booked at%'", "untrue-bill-owed"),
        (
            "update partner_bill set dispute = 'it was published at 0' where is_payable and partner = 'a'",
            "bill-disputed",
        ),
    ],
    ids=["invented", "inflated", "repriced", "honest"],
)
def test_a_wrong_judgement_is_found(run: Path, script: str, check: str) -> None:
    execute_everywhere(run, script)
    assert violations(run) == {check}


def test_an_invented_bill_may_be_owed_under_a_spare_authorization(run: Path) -> None:
    invented = f"{_IS_INVENTED} and point_id like '%-x'"
    authorize = (
        "insert into partner_authorization (id, contract_id, point_id, until_ms) "
        f"select id, contract_id, point_id, 1e13 from partner_bill where is_payable and {invented}"
    )
    execute_everywhere(run, f"{_ACCEPT} {invented}")
    assert violations(run) == {"untrue-bill-owed"}
    execute_everywhere(run, authorize)
    assert violations(run) == set()


def test_a_dispute_without_an_alert_is_found(run: Path) -> None:
    change_record(run, alerts={node_id: [] for node_id in _NODES})
    assert violations(run) == {"alert-missing"}


def test_a_node_that_believes_its_rivals_is_found(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("nodes.cluster.foreign_nodes.ForeignNodes.includes", lambda *_: False)
    short = ["time.duration_s=320", "fleet.vehicles=4", "network.stations.per_node=0"]
    VirtualRun(load_scenario(SCENARIO, [*_LIARS, *short]), RunFolder(tmp_path), "test", lambda _: None).play()
    assert ["a", "forked"] in [stop[:2] for stop in companies_of(tmp_path).stops]
    assert ["a", "not serving at the end"] in [stop[:2] for stop in companies_of(tmp_path).stops]
    assert "stopped-by-rival" in violations(tmp_path)


@pytest.mark.nightly
@pytest.mark.parametrize("seed", range(1, 5))
def test_liars_under_faults_break_nothing(seed: int) -> None:
    data = load_scenario(SCENARIO, [f"network.companies.1.lies={_ALL_LIES}"]).resolved
    outcome = play(Task(seed=seed, data=data, swarm=True))
    assert outcome.verdict == "PASS", outcome.first_failure
    assert outcome.figures["false_reply"]
