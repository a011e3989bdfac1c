"""A restore refuses to lose changes unasked, issues no bill's number twice, and opens an alert."""

import random
import re
import shutil
import sqlite3
from contextlib import closing
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Any

import pytest
from sqlalchemy import Table

from nodes.errors import StoreFurther
from nodes.store.backup import back_up, restore
from nodes.store.check import check_database
from nodes.store.database import SqliteDatabase
from nodes.store.losses import highest
from nodes.store.models import Row
from nodes.store.schema_version import SCHEMA_VERSION
from tests.nodes.running import Client, ok, running_node
from tests.nodes.store.older_databases import DUMPS, definitions, write_older

pytestmark = pytest.mark.slow

HARMLESS = {
    "alert": "the node finds problems again, and alerts about bills go with their bills",
    "allotment": "the node shares the power anew",
    "archived_readings": "the node archives the same readings again",
    "card_withdrawal": "follows from cards, which are compared",
    "clock_mark": "moves with the time",
    "clock_step": "only raises doubts about bills",
    "idempotency_key": "expires, and what a request has changed is compared",
    "known_node": "the node meets the other nodes again",
    "load_test": "only tells the data of tests from real data",
    "node_run": "uptime",
    "old_charge": "a migration derives it from sessions",
    "restore": "the last bill's number is passed on",
    "restore_mark": "only PostgreSQL uses it",
    "retention": "the node archives the same events again",
    "sent_mail": "at worst, a mail is sent again",
    "station_event": "a log that grows with every connection",
    "station_online": "uptime",
    "webhook_message": "follows from alerts",
}
HARMLESS_CHANGES = {
    "bill": {"folded_driver"},  # derived from driver_id
    "station": {"last_seen_ms", "suspected_lag_ms"},  # both change without anybody's act
    "journal": {"delete"},  # retention
    "reading": {"delete"},
}
TABLES = sorted(Row.metadata.tables.keys() - {"node"})
"""All tables but the node's single row, which every start changes."""
CARD = "/v1/cards/04C0FFEE"


def backup(data: Path, name: str = "backup") -> Path:
    back_up(data / "server1.db", data / name)
    return data / name


def put_back(copy: Path, data: Path, *, discards_newer: bool = False) -> Any:
    with copy.open("rb") as file:
        return restore(file, data / "server1.db", datetime.now(UTC), discards_newer=discards_newer).kept


def execute(data: Path, script: str) -> None:
    with closing(sqlite3.connect(data / "server1.db")) as connection:
        connection.executescript(f"PRAGMA synchronous = OFF; {script}")


def open_once(data: Path) -> None:
    database = SqliteDatabase(data, "server1", answer_retention_s=60)
    database.open(1_798_770_000_000, ())
    database.close()


def drawn_insert(table: Table, draw: random.Random) -> str:
    values = ", ".join(str(draw.randrange(1, 10**9)) for _ in table.c)
    return f"INSERT INTO {table.name} VALUES ({values})"


async def idle(data: Path, **settings: Any) -> list[Any]:
    """Start and stop a node, and return its alerts about restores."""
    async with running_node(data, **settings) as client:
        alerts = (await ok(client, "GET", "/v1/alerts"))["items"]
    return [alert for alert in alerts if alert["kind"] == "database_restored"]


async def new_bill(client: Client) -> int:
    session = await ok(client, "POST", "/v1/points/server1.centro-01/start", {"driver_id": "ana"})
    await ok(client, "POST", f"/v1/sessions/{session['id']}/stop", {"energy_wh": 5})
    return max(bill["number"] for bill in (await ok(client, "GET", "/v1/bills"))["items"])


@pytest.mark.parametrize("name", TABLES)
@pytest.mark.nightly_but_one_in(4)
def test_every_change_of_a_table_is_noticed_or_harmless(tmp_path: Path, name: str) -> None:
    table = Row.metadata.tables[name]
    draw = random.Random(name)
    open_once(tmp_path)
    execute(tmp_path, f"{drawn_insert(table, draw)}; UPDATE node SET ver = (SELECT total(ver) FROM journal)")
    copy = backup(tmp_path)
    changes = {"insert": drawn_insert(table, draw), "delete": f"DELETE FROM {name}"}
    if name not in HARMLESS:
        changes |= {column.name: f"UPDATE {name} SET [{column.name}] = 0" for column in table.c}
    unnoticed = set()
    for change, statement in changes.items():
        shutil.copy(copy, tmp_path / "server1.db")
        execute(tmp_path, statement)
        try:
            put_back(copy, tmp_path)
        except StoreFurther as refusal:
            assert "--discard-newer" in str(refusal)  # noqa: PT017 - either outcome may be right
        else:
            unnoticed.add(change)
    assert unnoticed == (set(changes) if name in HARMLESS else HARMLESS_CHANGES.get(name, set()))


async def test_only_a_step_back_needs_the_option(tmp_path: Path) -> None:
    async with running_node(tmp_path) as client:
        await client.create()
        await client.reserve()
        await ok(client, "PUT", CARD, {"driver_id": "ines"})
        older = backup(tmp_path, "older")
        await ok(client, "DELETE", CARD)
        newer = backup(tmp_path, "newer")
    for _ in range(2):
        with pytest.raises(StoreFurther, match=r"\(cards: 1, blocks and sign-outs: 1\)"):
            put_back(older, tmp_path)
        await idle(tmp_path)
        put_back(newer, tmp_path)
    put_back(older, tmp_path, discards_newer=True)
    await idle(tmp_path)
    put_back(newer, tmp_path)
    put_back(older, tmp_path, discards_newer=True)
    async with running_node(tmp_path) as client:
        await ok(client, "PUT", CARD, {"driver_id": "rui"})
    with pytest.raises(StoreFurther, match=r"\(cards: 1, blocks and sign-outs: 1\)"):
        put_back(newer, tmp_path)


async def test_a_restore_is_undone_without_the_option(tmp_path: Path) -> None:
    async with running_node(tmp_path) as client:
        await ok(client, "PUT", CARD, {"driver_id": "ines"})
        copy = backup(tmp_path)
        await ok(client, "DELETE", CARD)
    kept = put_back(copy, tmp_path, discards_newer=True)
    put_back(kept, tmp_path)
    async with running_node(tmp_path) as client:
        assert (await ok(client, "GET", "/v1/cards"))["items"] == []


async def test_no_number_of_a_bill_is_issued_twice(tmp_path: Path) -> None:
    draw = random.Random(1)
    async with running_node(tmp_path) as client:
        await client.create()
    copies = [backup(tmp_path)]
    for number in range(1, 6):
        async with running_node(tmp_path) as client:
            assert await new_bill(client) == number
        assert check_database(tmp_path / "server1.db", "server1").findings == []
        copies.append(backup(tmp_path, f"backup-{number}"))
        for copy in draw.choices(copies, k=2):
            put_back(copy, tmp_path, discards_newer=True)


@pytest.mark.parametrize("present", ["nothing", "a damaged file", "a new database", "an older backup", "the backup"])
async def test_bills_that_no_database_knows_keep_their_numbers(tmp_path: Path, present: str) -> None:
    async with running_node(tmp_path) as client:
        await client.create()
        older = backup(tmp_path, "older")
        await new_bill(client)
        copy = backup(tmp_path)
        lost = await new_bill(client)
    data = tmp_path / "another machine"
    data.mkdir()
    if present == "a damaged file":
        (data / "server1.db").write_bytes(b"no database")
    elif present == "a new database":
        await idle(data)
    elif present == "an older backup":
        (data / "server1.db").write_bytes(older.read_bytes())
    elif present == "the backup":
        shutil.copy(copy, data / "server1.db")
    put_back(copy, data, discards_newer=True)
    async with running_node(data) as client:
        assert await new_bill(client) > lost
    assert check_database(data / "server1.db", "server1").findings == []


@pytest.mark.parametrize("tool", ["recarga backup", "VACUUM INTO"])
async def test_a_copy_that_is_put_into_place_counts_as_one_restore(tmp_path: Path, tool: str) -> None:
    data = tmp_path / "new"
    data.mkdir()
    async with running_node(tmp_path) as client:
        await client.create()
    if tool == "VACUUM INTO":
        execute(tmp_path, f"VACUUM INTO '{data}/server1.db'")
    else:
        back_up(tmp_path / "server1.db", data / "server1.db")
    assert len(await idle(data)) == 1
    async with running_node(data) as client:
        assert await new_bill(client) > 10_000


async def test_a_refused_restore_and_a_moved_folder_are_no_restores(tmp_path: Path) -> None:
    data = tmp_path / "data"
    async with running_node(data) as client:
        copy = backup(data)
        await client.create()
    with pytest.raises(StoreFurther):
        put_back(copy, data)
    assert await idle(shutil.copytree(data, tmp_path / "moved")) == []


async def test_no_id_is_given_twice_and_the_epoch_stays_low(tmp_path: Path) -> None:
    async def new_ids(data: Path) -> list[str]:
        async with running_node(data) as client:
            body = {"driver_id": "ana"}
            session = await ok(client, "POST", "/v1/points/server1.centro-01/start", body)
            await ok(client, "POST", f"/v1/sessions/{session['id']}/stop", {"energy_wh": 5})
            reservation = (await client.reserve(key=f"after-{session['id']}")).body
            await ok(client, "DELETE", f"/v1/reservations/{reservation['id']}")
            assert client.node.actor.epoch < 10
        return [session["id"], reservation["id"]]

    def restored(copy: Path, minute: int) -> Path:
        data = tmp_path / f"minute-{minute}"
        with copy.open("rb") as file:
            restore(file, data / "server1.db", datetime.now(UTC) + timedelta(minutes=minute))
        execute(data, f"UPDATE node SET created_ms = {created_ms - minute * 60_000}")  # as if the minutes had passed
        return data

    async with running_node(tmp_path) as client:
        await client.create()
        created_ms = client.node.clock.now_ms()
    first = backup(tmp_path)
    ids = await new_ids(tmp_path)
    ids += await new_ids(restored(first, 1))
    data = restored(first, 2)
    ids += await new_ids(data)
    second = backup(data)
    ids += await new_ids(data)
    ids += await new_ids(restored(second, 3))
    assert len(set(ids)) == len(ids)


@pytest.mark.parametrize(
    "change",
    [
        "UPDATE node SET created_ms = 1",
        "UPDATE node SET ver = 1",
        f"INSERT INTO clock_mark (id, at_ms) VALUES ('a', {10**13})",
    ],
    ids=["of another origin", "with more events", "used after the backup"],
)
def test_a_database_that_started_before_the_backup_can_still_have_losses(tmp_path: Path, change: str) -> None:
    open_once(tmp_path)
    copy = backup(tmp_path)
    card = drawn_insert(Row.metadata.tables["card"], random.Random(1))
    execute(tmp_path, f"UPDATE node SET started_ms = 1; {card}; {change}")
    with pytest.raises(StoreFurther, match="cards: 1"):
        put_back(copy, tmp_path)


def test_a_locked_table_does_not_pass_for_an_empty_one(tmp_path: Path) -> None:
    path = tmp_path / "locked.db"
    with closing(sqlite3.connect(path)) as writer, closing(sqlite3.connect(path, timeout=0)) as reader:
        writer.executescript("CREATE TABLE bill (number); BEGIN EXCLUSIVE")
        with pytest.raises(sqlite3.OperationalError, match="locked"):
            highest(reader, "bill", "number")


async def test_the_alert_has_the_backups_time_and_lasts_until_it_is_dismissed(tmp_path: Path) -> None:
    assert await idle(tmp_path) == []
    execute(tmp_path, "UPDATE node SET started_ms = 0; DELETE FROM clock_mark")
    before = datetime.now(UTC).replace(microsecond=0)
    data = tmp_path / "empty"
    put_back(backup(tmp_path), data)
    (first,) = await idle(data)
    (named,) = re.findall(r"changes since (.*) UTC", first["text"])
    assert before <= datetime.fromisoformat(f"{named}Z") <= datetime.now(UTC)
    assert await idle(data) == [first]
    put_back(backup(data), data)
    (second,) = await idle(data)
    assert second["id"] != first["id"]
    async with running_node(data) as client:
        await ok(client, "DELETE", f"/v1/alerts/{second['id']}")
    assert await idle(data) == []


@pytest.mark.parametrize("version", [1, 9, max(set(DUMPS) - {SCHEMA_VERSION})])
async def test_an_upgrade_is_undone_without_the_option_and_with_an_alert(tmp_path: Path, version: int) -> None:
    write_older(tmp_path, version)
    copy = backup(tmp_path)
    open_once(tmp_path)
    migrated = definitions(tmp_path)
    put_back(copy, tmp_path)
    assert f"older one ({version})" in check_database(tmp_path / "server1.db", "server1").left_out[0]
    assert len(await idle(tmp_path)) == 1
    assert definitions(tmp_path) == migrated


async def test_a_damaged_table_hides_no_other_loss_and_prevents_no_restore(tmp_path: Path) -> None:
    async with running_node(tmp_path) as client:
        copy = backup(tmp_path)
        await ok(client, "PUT", CARD, {"driver_id": "ines"})
    database = tmp_path / "server1.db"
    with closing(sqlite3.connect(database)) as connection:
        (page,) = connection.execute("SELECT rootpage FROM sqlite_master WHERE name = 'bill'").fetchone()
    content = bytearray(database.read_bytes())
    content[(page - 1) * 4096 : page * 4096] = bytes(4096)
    database.write_bytes(content)
    with pytest.raises(StoreFurther, match="cards: 1"):
        put_back(copy, tmp_path)
    put_back(copy, tmp_path, discards_newer=True)
    assert len(await idle(tmp_path)) == 1


POINTS = """
company: Sol
groups: {staff: [ana]}
tariffs: {standard: {energy: 0.3, currency: BRL}}
points: [{id: centro-01, name: Centro, location: {lat: 1, lon: 1}, max_power_w: 11000, connector: Type 2, tariff: standard}]
sites: [{id: centro, limit_w: 16000, points: [centro-01]}]
"""


async def test_what_a_points_file_defines_is_no_loss(tmp_path: Path) -> None:
    points = tmp_path / "points.yaml"
    points.write_text(POINTS)
    async with running_node(tmp_path, points=points) as client:
        await ok(client, "PUT", CARD, {"driver_id": "ines"})
        copy = backup(tmp_path)
    for data in (tmp_path, tmp_path / "new"):
        await idle(data, points=points)
        put_back(copy, data)
    async with running_node(tmp_path / "used", points=points) as client:
        await client.reserve()
    with pytest.raises(StoreFurther, match="reservations: 1"):
        put_back(copy, tmp_path / "used")
