"""An export that takes more than one snapshot."""

import sqlite3
from base64 import urlsafe_b64encode
from contextlib import closing
from pathlib import Path
from typing import Any

import orjson
import pytest
from sqlalchemy import make_url

from nodes.config import Limits
from nodes.store import export
from nodes.store.export import ExportedTable
from nodes.store.schema_version import SCHEMA_VERSION
from sim.worlds.pseudonyms import Pseudonyms
from sim.worlds.remote import RemoteError, save_export
from tests.nodes.running import Client, running_node
from tests.nodes.store.trimmed import trim
from tests.support.waiting import until

ONE_PAGE = Limits(export_s=0.0)


@pytest.fixture(autouse=True)
def small_pages(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(export, "_ROWS_AT_ONCE", 2)


async def book(client: Client, *hours: int) -> None:
    await client.create()
    for hour in hours:
        assert (await client.reserve(60 * hour)).status == 201


async def part(client: Client, table: str, before: dict[str, Any]) -> tuple[list[Any], dict[str, Any]]:
    """Return the rows and the last line of the part that follows a last line."""
    query = {"cursor": before["next_cursor"]} if before else {}
    head, *rows, last = map(orjson.loads, (await client.get(f"/v1/export/{table}", params=query)).body.splitlines())
    assert head["export"] == table
    return rows, last


@pytest.mark.parametrize("kind", ["sqlite", pytest.param("postgres", marks=pytest.mark.long)])
async def test_the_parts_have_every_row_once(tmp_path: Path, kind: str, request: pytest.FixtureRequest) -> None:
    url = None if kind == "sqlite" else make_url(request.getfixturevalue("new_database")())
    async with running_node(tmp_path, database=url, limits=ONE_PAGE) as client:
        await book(client, 1, 2, 3, 4)
        store: Any = client.node.store
        lines = b"".join([some async for some in store.export(ExportedTable.ALL, 0, 600)]).splitlines()
        rows, last = await part(client, "all", {})
        while "end" not in last:
            more, last = await part(client, "all", last)
            rows += more
    assert rows == list(map(orjson.loads, lines[1:-1]))
    assert last == {"end": "all", "rows": len(rows), "consistent": True}


@pytest.mark.parametrize(
    ("table", "removed_ver", "count", "is_consistent"),
    [("journal", 2, 5, True), ("journal", 3, 4, False), ("reservation", 0, 5, False)],
)
async def test_the_last_part_says_whether_changes_show(
    tmp_path: Path, table: str, removed_ver: int, count: int, is_consistent: bool
) -> None:
    async with running_node(tmp_path, limits=ONE_PAGE) as client:
        await book(client, 1, 2, 3, 4)
        _, last = await part(client, table, {})
        await book(client, 5)
        trim(tmp_path, removed_ver)
        while "end" not in last:
            _, last = await part(client, table, last)
    assert last == {"end": table, "rows": count, "consistent": is_consistent}


async def test_a_cursor_that_does_not_fit_is_refused(client: Client) -> None:
    await book(client, 1)
    right = ["journal", "server1", SCHEMA_VERSION, 2, 0, "journal", [1], 1, True]

    async def ask(place: int, value: object) -> Any:
        cursor = urlsafe_b64encode(orjson.dumps([*right[:place], value, *right[place + 1 :]])).decode()
        return await client.get("/v1/export/journal", params={"cursor": cursor})

    assert (await ask(0, "journal")).status == 200
    for place, value, words in [
        (0, "all", "another export"),
        (1, "server2", "another export"),
        (2, 1, "upgraded or restored"),
        (3, 3, "upgraded or restored"),
        *((5, table, "expected") for table in ("card", "none", None)),
        *((6, key, "expected") for key in ([], ["1"], [2**63], [1, 2], [True])),
    ]:
        refused = await ask(place, value)
        assert (refused.status, words in str(refused.body)) == (422, True), value
    for cursor in ("", "é", "a", "e30"):
        assert (await client.get("/v1/export/all", params={"cursor": cursor})).status == 422


async def test_a_reader_that_stalls_holds_no_snapshot(client: Client) -> None:
    await book(client, 1, 2)
    store: Any = client.node.store
    lines = store.export(ExportedTable.ALL, 0, 0.01)
    await anext(lines)
    await book(client, 3)
    with closing(sqlite3.connect(store._database.path, timeout=0)) as database:
        await until(lambda: database.execute("pragma wal_checkpoint(truncate)").fetchone()[0] == 0)
    assert [list(orjson.loads(some)) async for some in lines] == [["next_cursor"]]


@pytest.mark.slow
async def test_a_remote_run_resumes_and_refuses_a_mixture_of_moments(tmp_path: Path) -> None:
    async with running_node(tmp_path, limits=ONE_PAGE) as client:
        await book(client, 1, 2, 3)
        assert (await save_export(client.session, client.url, tmp_path / "a.db", Pseudonyms("1f3a9c02")))["ver"] == 4
        with closing(sqlite3.connect(tmp_path / "a.db")) as copy:
            assert copy.execute("select count(*) from reservation").fetchone() == (3,)
        get = client.session.get
        hours = [4]

        async def get_after_a_booking(url: str, params: dict[str, str]) -> Any:
            if params and hours:
                await book(client, hours.pop())
            return await get(url, params=params)

        client.session.get = get_after_a_booking  # type: ignore[method-assign,assignment] # another user's request
        with pytest.raises(RemoteError, match="the node changed meanwhile"):
            await save_export(client.session, client.url, tmp_path / "b.db", Pseudonyms("1f3a9c02"))
