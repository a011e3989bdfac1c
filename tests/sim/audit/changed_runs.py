"""Changes the files of a finished run, and audits it again."""

import json
import sqlite3
from contextlib import closing
from pathlib import Path
from typing import Any

from nodes.domain.fields import MS_MAX
from nodes.domain.history.erasure import Erasure, name_digest
from nodes.features.history.personal_data import find_person, next_rewrite
from nodes.ports import Batch
from nodes.store.models.history_writes import REWRITTEN
from nodes.store.sqlite.file import FLEETING, open_engine
from sim.audit import audit
from sim.audit.partners.companies import Companies, read_companies
from sim.worlds.virtual.disk import ClosedDatabase

SCENARIO = Path("companies_exploration")


def companies_of(run: Path) -> Companies:
    companies = read_companies(run)
    assert companies is not None
    return companies


def execute(run: Path, node_id: str, script: str) -> None:
    with closing(sqlite3.connect(run / "nodes" / f"{node_id}.db")) as database:
        database.executescript(script)


def change_record(run: Path, **members: Any) -> None:
    path = run / "companies.json"
    path.write_text(json.dumps(json.loads(path.read_text()) | members))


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
