"""Databases are only read, and one that cannot be read is an error in one line."""

import sqlite3
from collections.abc import Callable
from contextlib import closing
from hashlib import sha256
from pathlib import Path

import pytest

from sim.audit import AuditError, Verdict, audit
from sim.audit.reading.databases import read_database, read_databases
from tests.sim.audit.run_folder import RunFolder
from tests.sim.audit.scripted_run import scripted_run


def run_in(folder: Path) -> Path:
    return scripted_run().run.write(folder)


def execute(path: Path, statement: str) -> None:
    with closing(sqlite3.connect(path)) as connection:
        connection.execute(statement)
        connection.commit()


def message(folder: Path) -> str:
    with pytest.raises(AuditError) as caught:
        audit(folder)
    text = str(caught.value)
    assert "\n" not in text
    return text


def test_a_database_is_missing_although_the_history_has_requests_to_it(tmp_path: Path):
    """Otherwise a lost database would pass as a node without requests."""
    (run_in(tmp_path) / "nodes" / "server2.db").unlink()
    assert f"{tmp_path}/nodes/server2.db: missing, but {tmp_path}/history.jsonl:" in message(tmp_path)


def test_all_databases_are_missing(tmp_path: Path):
    """The folder is not a run folder."""
    run_in(tmp_path)
    for path in (tmp_path / "nodes").iterdir():
        path.unlink()
    assert message(tmp_path) == f"{tmp_path}/nodes: holds no database; expected <node>.db for every node"
    (tmp_path / "nodes").rmdir()
    assert message(tmp_path) == f"{tmp_path}/nodes: missing; the nodes' databases are expected there"


def test_a_node_without_requests_is_checked_too(tmp_path: Path):
    """Its journal must be complete as well."""
    run = scripted_run().copy().run
    idle = RunFolder(nodes={"server3": {"node": [run.nodes["server1"]["node"][0] | {"id": "server3", "ver": 3}]}})
    run.nodes |= idle.nodes
    result = run.audit_in(tmp_path)
    assert [each.check for each in result.promises["P2"].violations] == ["head-differs"]


def overwrite(path: Path) -> None:
    path.write_bytes(b"no database at all" * 100)


def empty(path: Path) -> None:
    path.write_bytes(b"")


def damage(path: Path) -> None:
    content = bytearray(path.read_bytes())
    content[4096 : 4096 + 2048] = b"\xff" * 2048
    path.write_bytes(bytes(content))


def cut(path: Path) -> None:
    path.write_bytes(path.read_bytes()[:6000])


def drop_journal(path: Path) -> None:
    execute(path, "DROP TABLE journal")


def forget_who_it_is(path: Path) -> None:
    execute(path, "DELETE FROM node")


def belong_to_another(path: Path) -> None:
    execute(path, "UPDATE node SET id = 'server9'")


def become_newer(path: Path) -> None:
    execute(path, "UPDATE node SET schema_version = 99")


def hold_text_for_a_number(path: Path) -> None:
    execute(path, "UPDATE reservation SET end_ms = 'noon'")


def hold_an_unknown_event(path: Path) -> None:
    execute(path, "UPDATE journal SET type = 'point.moved' WHERE ver = 2")


def hold_no_json(path: Path) -> None:
    execute(path, "UPDATE journal SET data = '{' WHERE ver = 2")


def hold_a_list(path: Path) -> None:
    execute(path, "UPDATE journal SET data = '[]' WHERE ver = 2")


def hold_half_an_event(path: Path) -> None:
    execute(path, "UPDATE journal SET data = '{\"spec\": {}}' WHERE ver = 1")


def become_a_folder(path: Path) -> None:
    path.unlink()
    path.mkdir()


@pytest.mark.parametrize(
    ("wrong", "text"),
    [
        (overwrite, "cannot be read as a node's database: file is not a database"),
        (empty, "cannot be read as a node's database: no such table: node"),
        (damage, "the database is damaged: "),
        (cut, "cannot be read as a node's database: database disk image is malformed"),
        (drop_journal, "cannot be read as a node's database: no such table: journal"),
        (forget_who_it_is, "expected one row in table node, found 0"),
        (belong_to_another, "belongs to node server9; expected server2"),
        (become_newer, "schema 99; this audit knows schema "),
        (hold_text_for_a_number, "table reservation, id 'server2.c.r1-2': end_ms holds 'noon'"),
        (hold_an_unknown_event, "journal, ver 2: this audit knows no event 'point.moved'"),
        (hold_no_json, "journal, ver 2: the data is no JSON"),
        (hold_a_list, "journal, ver 2: expected a JSON object"),
        (hold_half_an_event, "journal, ver 1: spec: name is missing or wrong: None"),
        (become_a_folder, "cannot be read: Is a directory"),
    ],
)
def test_a_database_that_cannot_be_read(tmp_path: Path, wrong: Callable[[Path], None], text: str):
    """The error names file, table or row, and the reason."""
    path = run_in(tmp_path) / "nodes" / "server2.db"
    wrong(path)
    assert message(tmp_path).startswith(f"{path}: {text}")


def run_with_another_table(folder: Path, event_type: str) -> Path:
    """Return a database with a table and a column that the audit doesn't read, and an event of that type."""
    run = scripted_run().copy().run
    point = run.nodes["server2"]["charging_point"][0]
    run.add_event(point["id"], event_type, point["updated_ms"], session_id="any", energy_wh=1)
    path = run.write(folder) / "nodes" / "server2.db"
    execute(path, "CREATE TABLE remark (id TEXT PRIMARY KEY)")
    execute(path, "ALTER TABLE reservation ADD COLUMN remark TEXT")
    return path


def test_further_tables_and_their_events_are_passed_over_with_a_note(tmp_path: Path):
    run_with_another_table(tmp_path, "remark.made")
    result = audit(tmp_path)
    assert result.promises["P2"].verdict is Verdict.PASS
    assert result.promises["P2"].note == "only the order of these events was checked, not their tables: remark.made"


def test_an_event_of_a_further_table_explains_no_change_of_a_reservation(tmp_path: Path):
    execute(run_with_another_table(tmp_path, "remark.made"), "UPDATE reservation SET currency = 'XXX'")
    assert "row-differs" in {each.check for each in audit(tmp_path).promises["P2"].violations}


@pytest.mark.parametrize("event_type", ["session.remarked", "note.made"])
def test_an_unknown_event_of_an_audited_table_or_of_none_is_refused(tmp_path: Path, event_type: str):
    run_with_another_table(tmp_path, event_type)
    assert message(tmp_path).endswith(f"this audit knows no event '{event_type}'")


def test_reading_leaves_no_trace(tmp_path: Path):
    """No byte changes, and no file is created."""
    folder = run_in(tmp_path) / "nodes"
    execute(folder / "server1.db", "PRAGMA journal_mode = WAL")
    before = {path.name: sha256(path.read_bytes()).hexdigest() for path in folder.iterdir()}
    read_databases(folder)
    assert {path.name: sha256(path.read_bytes()).hexdigest() for path in folder.iterdir()} == before


def test_commits_in_the_write_ahead_log_of_a_killed_node_count(tmp_path: Path):
    """Committed data is durable before SQLite moves it into the database file."""
    path = run_in(tmp_path / "run") / "nodes" / "server2.db"
    with closing(sqlite3.connect(path)) as connection:
        connection.execute("PRAGMA journal_mode = WAL")
        connection.execute("UPDATE node SET epoch = 77")
        connection.commit()
        killed = tmp_path / "killed"
        killed.mkdir()
        for name in ("server2.db", "server2.db-wal"):
            (killed / name).write_bytes(path.with_name(name).read_bytes())
    before = sorted(each.name for each in killed.iterdir())
    assert read_database(killed / "server2.db").node.epoch == 77
    assert sorted(each.name for each in killed.iterdir()) == before


@pytest.mark.parametrize("looks_damaged", [False, True])
def test_a_node_that_still_writes_is_noticed(tmp_path: Path, monkeypatch: pytest.MonkeyPatch, looks_damaged: bool):
    """The audit would read an inconsistent state, and must not call it damaged."""
    path = run_in(tmp_path) / "nodes" / "server2.db"

    def write_on(folder: Path, row: object) -> object:
        execute(path, "UPDATE node SET epoch = epoch + 1")
        if looks_damaged:
            raise sqlite3.DatabaseError("database disk image is malformed")
        return original(folder, row)  # type: ignore[arg-type]

    from sim.audit.reading import databases

    original = databases.read_event
    monkeypatch.setattr(databases, "read_event", write_on)
    with pytest.raises(AuditError, match="somebody writes to it; stop the node first"):
        read_database(path)


def test_the_undamaged_run_passes(tmp_path: Path):
    """The damage causes the errors above, not the run itself."""
    assert audit(run_in(tmp_path)).verdict is Verdict.PASS
