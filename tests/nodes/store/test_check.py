"""``recarga check``."""

import asyncio
import json
import shutil
from pathlib import Path
from typing import Any

import pytest
from sqlalchemy import make_url

from bench.one_node.history_database import write_history
from nodes.store.backup import back_up
from nodes.store.schema_version import SCHEMA_VERSION
from tests.nodes.commands import run_command
from tests.nodes.running import running_node
from tests.nodes.store.older_databases import DUMPS, connected, write_older
from tests.nodes.store.trimmed import trim

DAMAGES = {
    "delete from journal where ver in (7, 8)": "the journal lacks the events 7 to 8",
    "delete from journal where ver = 1": "the journal lacks the events 1 to 1",
    "update node set ver = 500": "the journal ends at 426, the tables at 500",
    "update charging_point set seq = 2 where id = 'server1.p1'": "point server1.p1 is at its event 2, the journal at 213",
    "delete from bill where number = 3": "the bills 3 to 3 are missing",
    "delete from session where id = 'server1.p1.s1-3'": "bill server1.b2 names a missing session, server1.p1.s1-3",
    "update session set status = 'ACTIVE' where point_id = 'server1.p0'": "point server1.p0 has 4 active sessions",
    "update reservation set status = 'RESERVED', end_ms = end_ms + 86400000 where point_id = 'server1.p0' and seq < 110": (
        "the reservations server1.p0.r1-2 and server1.p0.r1-55 overlap"
    ),
    "update bill set lines = '[' where number = 5": "bill 5 cannot be read: JSONDecodeError",
    "update bill set incl_minor = incl_minor + 1 where number = 7": "the lines of bill server1.b7 don't add up",
    "update bill set excl_minor = 0 where number = 6": "the lines of bill server1.b6 don't add up",
    "update journal set type = 'what' where ver = 9": "journal 9 cannot be read: KeyError",
    "drop table card": "the table card is missing",
    "delete from node": "the table node has 0 rows",
}


@pytest.fixture(scope="module")
def sound(tmp_path_factory: pytest.TempPathFactory) -> Path:
    folder = tmp_path_factory.mktemp("sound")
    write_history(folder, 2, 1)
    return folder / "server1.db"


def check(*arguments: str | Path) -> tuple[int, dict[str, Any]]:
    done = run_command("check", *arguments, "--json")
    return done.code, json.loads(done.stdout)


def test_only_retention_may_leave_gaps(sound: Path, tmp_path: Path) -> None:
    shutil.copy(sound, tmp_path)
    trim(tmp_path, 100)
    assert check(tmp_path / "server1.db")[0] == 0
    with connected(tmp_path) as connection:
        connection.exec_driver_sql("delete from journal where ver = 101")
    assert check(tmp_path / "server1.db")[1]["findings"] == ["the journal lacks the events 101 to 101"]


@pytest.mark.parametrize("damage", DAMAGES, ids=DAMAGES.values())
def test_a_broken_rule_is_named(sound: Path, tmp_path: Path, damage: str) -> None:
    shutil.copy(sound, tmp_path)
    with connected(tmp_path) as connection:
        connection.exec_driver_sql(damage)
    code, said = check("--id", "server1", "--data", tmp_path)
    (finding,) = said["findings"]
    assert (code, finding[: len(DAMAGES[damage])]) == (1, DAMAGES[damage])


@pytest.mark.parametrize("lost", [slice(0, 100), slice(-8192, -4096), slice(-4096, None)])
def test_damaged_pages_are_found_and_left_as_they_are(sound: Path, tmp_path: Path, lost: slice) -> None:
    content = bytearray(sound.read_bytes())
    content[lost] = bytes(len(content[lost]))
    (copy := tmp_path / "copy.db").write_bytes(content)
    done = run_command("check", copy)
    assert (done.code, copy.read_bytes()) == (1, content)
    assert done.stdout.startswith(f"{copy}: damaged; restore only from a sound backup")


async def test_a_running_node_and_its_backup_are_sound(tmp_path: Path) -> None:
    copy = tmp_path / "what? 100%.db"
    async with running_node(tmp_path) as client:
        await client.create()
        await client.reserve()
        await asyncio.to_thread(back_up, tmp_path / "server1.db", copy)
        assert check("--id", "server1", "--data", tmp_path)[0] == 0
    done = run_command("check", copy)
    assert (done.code, done.stdout) == (0, f"{copy}: sound (server1, up to ver 2)\n")


@pytest.mark.parametrize("version", DUMPS)
def test_an_older_schema_is_checked_without_an_upgrade(tmp_path: Path, version: int) -> None:
    write_older(tmp_path, version)
    before = (tmp_path / "server1.db").read_bytes()
    code, said = check(tmp_path / "server1.db")
    assert (code, said["findings"]) == (0, [])
    assert len(said["left_out"]) == (1 if version < SCHEMA_VERSION else 0)
    assert (tmp_path / "server1.db").read_bytes() == before


def test_what_cannot_be_checked_has_an_exit_code_of_its_own(sound: Path, tmp_path: Path) -> None:
    shutil.copy(sound, tmp_path)
    shutil.copy(sound, tmp_path / "server2.db")
    (tmp_path / "empty.db").touch()
    with connected(tmp_path) as connection:
        connection.exec_driver_sql("update node set schema_version = 99")
    for arguments, words in {
        (): "--id",
        (tmp_path / "none.db",): "no such file",
        (tmp_path / "empty.db/none.db",): "Not a directory",
        (tmp_path,): "it is a folder",
        (tmp_path / "empty.db",): "no database of a node",
        ("--id", "server2", "--data", tmp_path): "belongs to node server1",
        ("--id", "server1", "--data", tmp_path): "a newer Recarga",
    }.items():
        code, said = check(*arguments)
        assert (code, words in said["message"]) == (2, True), said


@pytest.mark.long
def test_on_postgresql_rules_are_checked_and_indexes_if_it_has_amcheck(new_database: Any) -> None:
    url = new_database()
    write_history(make_url(url), 2, 1)
    arguments = ("--id", "server1", "--database-url", url)
    code, said = check(*arguments)
    assert (code, said["ver"], "amcheck" in said["left_out"][0]) == (0, 426, True)
    assert check("--id", "server2", "--database-url", url)[0] == 2

    def execute(*statements: str) -> None:
        with connected(make_url(url)) as connection:
            for statement in statements:
                connection.exec_driver_sql(statement)

    damages = [each for each in DAMAGES if "bill " in each or "in (7, 8)" in each]
    execute("create extension amcheck schema public", *damages)
    code, said = check(*arguments)
    assert (code, len(said["findings"]), said["left_out"]) == (1, len(damages), [])
    # An index that has missed a change, as after a failure of the disk.
    is_ready = "update pg_index set indisready = {} where indexrelid = 'session_ended'::regclass"
    execute(is_ready.format("false"))
    execute("update session set ended_ms = 1, driver_id = 'ana'")
    execute(is_ready.format("true"))
    code, said = check(*arguments)
    assert (code, "session_ended" in said["findings"][0]) == (1, True)
