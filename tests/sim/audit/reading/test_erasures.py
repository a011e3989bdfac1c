"""The audit of a run whose drivers have been erased."""

import sqlite3
from contextlib import closing
from pathlib import Path

import pytest

from sim.runs.run_folder import RunFolder
from sim.runs.virtual_run import VirtualRun
from sim.scenario.load import load_scenario
from tests.sim.audit.changed_runs import erase_all_who_pay, violations

_SMALL = ["time.duration_s=2400", "network.nodes=2", "fleet.vehicles=12", "virtual.billing_acts_per_hour=60"]


@pytest.mark.long
def test_a_pseudonym_is_no_changed_bill_but_another_payer_is(tmp_path: Path) -> None:
    folder = RunFolder(tmp_path / "run")
    VirtualRun(load_scenario(Path("scenarios/tariff_exploration.yaml"), _SMALL), folder, "test", lambda _: None).play()
    paths = sorted((folder.path / "nodes").glob("*.db"))
    for path in paths:
        erase_all_who_pay(path)
    assert violations(folder.path) == set()
    with closing(sqlite3.connect(paths[0])) as database, database:
        first, second, *others = (
            name for (name,) in database.execute("select distinct driver_id from bill order by number")
        )
        assert all("erased" in each.lower() for each in (first, second, *others))
        database.execute("update bill set driver_id = ? where driver_id = ?", (first, second))
    assert "bill-changed" in violations(folder.path)
