"""The numbered migrations on SQLite and PostgreSQL: they lead to the models, and run completely or not at all."""

import ast
import asyncio
import signal
import subprocess
import sys
from collections.abc import Callable
from importlib import import_module
from importlib.util import find_spec
from pathlib import Path
from types import SimpleNamespace
from typing import Any
from unittest.mock import MagicMock
from uuid import uuid4

import pytest
from alembic.operations import Operations
from sqlalchemy import BigInteger, Column, make_url

from nodes.domain.mail import Contact
from nodes.errors import StoreError
from nodes.features.mail import queries as mail
from nodes.node import LOADERS
from nodes.store import database, migrations, schema_version
from nodes.store.migrations._types import STRING
from nodes.store.models import Row
from nodes.store.row_conversion import _stored_fields
from nodes.store.schema_version import MIGRATIONS, SCHEMA_VERSION
from nodes.store.sql_store import SqlStore
from tests.nodes.store.older_databases import (
    DUMPS,
    Place,
    all_rows,
    clear,
    connected,
    definitions,
    missing_migration,
    write_older,
)

NOW = 1_798_770_000_000


@pytest.fixture(scope="module", params=["sqlite", "postgresql"])
def shared_place(request: pytest.FixtureRequest, tmp_path_factory: pytest.TempPathFactory) -> Place:
    """One for all tests, because dropping a PostgreSQL database is slow."""
    if request.param == "sqlite":
        return tmp_path_factory.mktemp("node")
    return make_url(request.getfixturevalue("postgres_server").new_database(f"migrations_{uuid4().hex}"))


@pytest.fixture
def place(shared_place: Place) -> Place:
    clear(shared_place)
    return shared_place


@pytest.fixture(scope="module")
def new(shared_place: Place) -> dict[str, list[Any]]:
    """The definitions of a new database."""
    clear(shared_place)
    asyncio.run(start(shared_place))
    return definitions(shared_place)


async def start(place: Place, now_ms: int = NOW) -> None:
    store = SqlStore(place, "server1", answer_retention_s=86_400)
    store.open(now_ms, LOADERS)
    await store.close()


@pytest.mark.slow
@pytest.mark.parametrize(("version", "subject"), [*((version, "") for version in DUMPS), (18, "ocpi"), (26, "stamped")])
async def test_a_migrated_database_equals_a_new_one_and_keeps_its_rows(place, new, version: int, subject: str) -> None:
    write_older(place, version, subject)
    before = all_rows(place)
    (node,) = before["node"]
    now_ms = node["started_ms"] + 3_600_000  # a node that starts a day away from its stored time doubts its clock
    try:
        await start(place, now_ms)
    finally:  # a missing column also fails the start, but says less
        if advice := missing_migration(place, new):
            pytest.fail(advice, pytrace=False)
    assert node["schema_version"] == version
    node |= {"schema_version": SCHEMA_VERSION, "epoch": node["epoch"] + 1, "started_ms": now_ms}
    node.pop("id_epoch", None)  # each start draws a new one
    if version < 25:
        assert not before.pop("point_lag", None)
        for mark in before.get("clock_mark", ()):  # an hourly mark moves to the last change
            mark["at_ms"] = max(mark["at_ms"], *(point["updated_ms"] for point in before["charging_point"]))
    assert not before.pop("restore_mark", None)  # each start on PostgreSQL writes new marks
    after = all_rows(place)
    for name, rows in before.items():
        assert [row | kept for row, kept in zip(after[name], rows, strict=True)] == after[name], name
    assert "alembic_version" not in after


@pytest.mark.slow
async def test_only_a_hub_that_was_connected_may_go_on_bringing_any_provider(place) -> None:
    write_older(place, 18, "ocpi")
    await start(place)
    allowed = {party["id"]: "*" in str(party["hub_clients"]) for party in all_rows(place)["ocpi_party"]}
    assert allowed == {"provider": False, "hub": True}


async def test_the_comparison_says_which_migration_to_write(place, new) -> None:
    await start(place)
    with connected(place) as connection:
        connection.exec_driver_sql("alter table session drop column start_key")
        connection.exec_driver_sql("drop index reservation_trip")
        connection.exec_driver_sql("create index reservation_trip on reservation (trip_id) where trip_id is null")
    advice = missing_migration(place, new)
    assert f"Add nodes/store/migrations/{SCHEMA_VERSION + 1:04}_<subject>.py" in advice
    assert "op.add_column('session', Column('start_key', STRING, nullable=True))" in advice
    assert "index reservation_trip: migrated" in advice


async def test_an_upgrade_is_logged_once(tmp_path: Path, caplog: pytest.LogCaptureFixture) -> None:
    write_older(tmp_path, 2)
    with caplog.at_level("INFO"):
        await start(tmp_path)
        await start(tmp_path)
    assert [(record.levelname, record.message) for record in caplog.records] == [
        ("WARNING", f"upgrading database {tmp_path}/server1.db from schema 2 to {SCHEMA_VERSION}")
    ]


_PROGRAM = """
import os, signal, sys
from pathlib import Path
from sqlalchemy import Engine, event, make_url
from nodes.store.sql_store import SqlStore

def start(place):
    store = SqlStore(make_url(place) if "://" in place else Path(place), "server1", answer_retention_s=60)
    store.open(0, ())
    return store
"""
_KILLED = f"""{_PROGRAM}
@event.listens_for(Engine, "after_cursor_execute")
def kill(connection, cursor, statement, *_):
    if "ADD COLUMN start_key" in statement:  # within migration 7
        os.kill(os.getpid(), signal.SIGKILL)

start(sys.argv[1])
"""
_IMPORTS = f"""{_PROGRAM}
import asyncio
for place in sys.argv[1:]:
    asyncio.run(start(place).close())
    print("alembic" in sys.modules)
"""


@pytest.mark.slow
async def test_a_kill_during_an_upgrade_leaves_the_old_database_and_the_next_start_upgrades_it(place) -> None:
    write_older(place, 1)
    before = definitions(place), all_rows(place)
    assert subprocess.run([sys.executable, "-c", _KILLED, str(place)]).returncode == -signal.SIGKILL
    assert (definitions(place), all_rows(place)) == before
    await start(place)
    after = all_rows(place)
    assert [(node["schema_version"], node["epoch"]) for node in after["node"]] == [(SCHEMA_VERSION, 2)]
    assert [session["start_key"] for session in after["session"]] == [None, None]


@pytest.mark.slow
def test_alembic_is_imported_only_for_an_older_database(tmp_path: Path) -> None:
    new = tmp_path / "new"
    old = tmp_path / "old"
    write_older(old, 6)
    done = subprocess.run([sys.executable, "-c", _IMPORTS, new, new, old], capture_output=True, text=True, check=True)
    assert done.stdout.split() == ["False", "False", "True"]


def test_the_schema_version_is_known_without_a_database_library() -> None:
    program = "import sys, nodes.store.schema_version; print({'alembic', 'sqlalchemy'} & set(sys.modules))"
    assert subprocess.check_output([sys.executable, "-c", program], text=True) == "set()\n"


def add_totals(op: Operations) -> None:
    totals = op.create_table("total", Column("driver_id", STRING, primary_key=True), Column("energy_wh", BigInteger))
    op.execute("insert into total select driver_id, sum(energy_wh) from session group by driver_id")
    op.bulk_insert(totals, [{"driver_id": "zoe", "energy_wh": 2**40}])


def add_migration(monkeypatch: pytest.MonkeyPatch, upgrade: Callable[[Operations], None]) -> None:
    monkeypatch.setitem(sys.modules, "next_migration", SimpleNamespace(upgrade=upgrade))
    monkeypatch.setitem(MIGRATIONS, SCHEMA_VERSION + 1, "next_migration")
    monkeypatch.setattr(database, "SCHEMA_VERSION", SCHEMA_VERSION + 1)


@pytest.mark.slow
async def test_a_migration_adds_a_table_and_fills_it_once(place, monkeypatch: pytest.MonkeyPatch) -> None:
    write_older(place, 1)
    add_migration(monkeypatch, add_totals)
    await start(place)
    await start(place)
    after = all_rows(place)
    assert [tuple(row.values()) for row in after["total"]] == [("eva", 4_000), ("zoe", 2**40)]
    assert after["node"][0]["schema_version"] == SCHEMA_VERSION + 1


async def test_a_name_that_is_not_normal_is_known_although_only_a_bill_has_it(place) -> None:
    write_older(place, 32)
    with connected(place) as connection:
        connection.exec_driver_sql("update bill set driver_id = 'Otto Lenz ' where number = 1")
    store = SqlStore(place, "server1", answer_retention_s=86_400)
    loaded = store.open(NOW, LOADERS).loaded
    await store.close()
    (contact,) = (contact for contact in loaded[mail.load].contacts if contact.id == "Otto Lenz ")
    assert contact == Contact(id=contact.id, created_ms=contact.created_ms)


async def test_a_migration_may_add_a_column_to_the_table_node(place, monkeypatch: pytest.MonkeyPatch) -> None:
    """That table is read before the upgrade."""
    write_older(place, 6)
    with connected(place) as connection:
        connection.exec_driver_sql("alter table node drop column started_ms")
    add_migration(monkeypatch, lambda op: op.add_column("node", Column("started_ms", BigInteger)))
    await start(place)
    assert all_rows(place)["node"][0]["started_ms"] == NOW


async def test_a_migration_that_fails_changes_nothing(place, monkeypatch: pytest.MonkeyPatch) -> None:
    def fail(op: Operations) -> None:
        add_totals(op)
        op.execute("delete from session")
        op.execute("insert into total values ('zoe', 1)")

    write_older(place, 1)
    before = definitions(place), all_rows(place)
    add_migration(monkeypatch, fail)
    with pytest.raises(StoreError, match=r"(?i)unique constraint"):
        await start(place)
    assert (definitions(place), all_rows(place)) == before


@pytest.mark.parametrize("module", MIGRATIONS.values())
def test_a_migration_imports_no_model(module: str) -> None:
    """Models change, and a migration must do the same in every later version."""
    tree = ast.parse(Path(find_spec(module).origin).read_text(encoding="utf-8"))
    imported = {node.module for node in ast.walk(tree) if isinstance(node, ast.ImportFrom)}
    imported |= {alias.name for node in ast.walk(tree) if isinstance(node, ast.Import) for alias in node.names}
    assert {name for name in imported if name.startswith("nodes")} <= {"nodes.store.migrations._types"}


@pytest.mark.parametrize("version", MIGRATIONS)
def test_a_field_names_the_version_that_added_its_column(version: int) -> None:
    """Without ``Layout.since``, clients would require it of older nodes, and stored fingerprints would no longer match."""
    op = MagicMock()
    op.get_bind().dialect.name = "sqlite"
    import_module(MIGRATIONS[version]).upgrade(op)
    records = {model.__tablename__: model.record for model in Row.__subclasses__()}
    for table, column in (call.args for call in op.add_column.call_args_list):
        for _, member in _stored_fields(records[table]) if records[table] else ():
            if member.column == column.name:
                assert member.layout.since == version, f"{table}.{column.name} needs Layout(since={version})"


@pytest.mark.parametrize("wrong", ["0002_tariffs", "0004_tariffs", "3_tariffs"])
def test_migrations_are_numbered_without_gaps_or_repeats(wrong: str, tmp_path: Path, monkeypatch) -> None:
    """Such as when two branches have each added one."""
    for name in ("0002_sites", wrong):
        (tmp_path / f"{name}.py").touch()
    monkeypatch.setattr(migrations, "__path__", [str(tmp_path)])
    with pytest.raises(ImportError, match=rf"{wrong}\.py: .* begins with 0003_"):
        schema_version._find_migrations()
