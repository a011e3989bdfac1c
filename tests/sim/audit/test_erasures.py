"""The audit of a run whose drivers have been erased."""

import sqlite3
from contextlib import closing
from pathlib import Path

import pytest

from nodes.domain.fields import MS_MAX
from nodes.domain.history.erasure import Erasure, name_digest
from nodes.history.personal_data import find_person, next_rewrite
from nodes.ports import Batch
from nodes.store.batch import REWRITTEN
from nodes.store.sqlite.file import FLEETING, open_engine
from sim.audit import audit
from sim.runs.run_folder import RunFolder
from sim.runs.virtual_run import VirtualRun
from sim.scenario.load import load_scenario
from sim.worlds.virtual.disk import ClosedDatabase

_SMALL = ["time.duration_s=2400", "network.nodes=2", "fleet.vehicles=12", "virtual.billing_acts_per_hour=60"]


def erase_all_who_pay(path: Path, condition: str = "true") -> None:
    engine = open_engine(path, FLEETING)
    with closing(ClosedDatabase(path, path.stem, 1)) as database, engine.connect() as connection:
        for name in (
            connection.exec_driver_sql(f"select distinct driver_id from bill where {condition}").scalars().all()
        ):
            erasure = Erasure(
                id=f"erasure:{name_digest(name)} 0", until_ms=MS_MAX, card_digests=(), secret=f"{path} {name}"
            )
            person = find_person(connection, erasure)
            for table in REWRITTEN:
                batch = Batch()
                batch.register(next_rewrite(connection, person, table, None, 10_000))
                connection.rollback()
                database.append(batch)
    engine.dispose()


def violations(folder: Path) -> set[str]:
    return {each.check for promise in audit(folder).promises.values() for each in promise.violations}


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
