"""Retention in running nodes, on SQLite and PostgreSQL."""

import asyncio
import io
import sys
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from datetime import UTC, datetime
from pathlib import Path
from typing import Any

import aiohttp
import orjson
import pytest
from sqlalchemy import URL
from typer.testing import CliRunner

from nodes.config import Limits, NodeConfig
from nodes.features.history.archiver import parse_keep_history
from nodes.runtime.assembly import Settings
from nodes.runtime.cli import app
from nodes.runtime.process import running
from nodes.store.backup import back_up, restore
from nodes.store.postgres.url import parse_database_url
from nodes.store.queries import price_at
from tests.nodes.features.history.old_history import assert_each_row_once, files_in, in_archive, in_lines, write_history
from tests.nodes.node_process import started
from tests.nodes.running import Client
from tests.support.waiting import until


@pytest.fixture(params=["sqlite", "postgres"])
def place(request: pytest.FixtureRequest, tmp_path: Path) -> Path | URL:
    return tmp_path if request.param == "sqlite" else parse_database_url(request.getfixturevalue("new_database")())


@asynccontextmanager
async def _archived(place: Path | URL, archive: Path, files: int) -> AsyncIterator[Client]:
    """Have a node that keeps 30 days, once it has removed the rows of that many days."""
    limits = Limits(history_pause_ms=0, history_step_rows=20)
    config = NodeConfig("server1", limits=limits, keep_history_s=30 * 86_400, archive=archive)
    where: dict[str, Any] = {"data" if isinstance(place, Path) else "database": place}
    async with running(Settings(config, port=0, **where)) as node, aiohttp.ClientSession() as session:
        await until(lambda: node.history.archiver.removed["reading"] == 30 * files, within_s=120, every_s=0.002)
        yield Client(session, node)


async def _export(session: aiohttp.ClientSession, url: str) -> bytes:
    async with session.get(f"{url}/v1/export/all") as response:
        return await response.read()


@pytest.mark.slow
@pytest.mark.long_for("postgres")
async def test_old_days_move_to_the_archive_and_every_reader_is_told(place: Path | URL, tmp_path: Path) -> None:
    written = await write_history(place, [50, 40, 5])
    archive = tmp_path / "archive"
    async with _archived(place, archive, 2) as client:
        exported = await _export(client.session, client.url)
        assert_each_row_once(written, in_archive(archive), in_lines(exported))
        first_ver = len(in_archive(archive)["journal"]) + 1
        assert len(files_in(archive)) == 2
        assert orjson.loads(exported.splitlines()[0])["removed_ver"] == first_ver - 1

        trimmed = await client.get("/v1/journal?after=0")
        assert (trimmed.problem, trimmed.body["first_ver"]) == ("journal-trimmed", first_ver)
        assert (await client.get(f"/v1/journal?after={first_ver - 1}")).body["items"][0]["ver"] == first_ver
        async with client.session.get(f"{client.url}/v1/events", headers={"Last-Event-ID": "server1:0"}) as stream:
            data = (orjson.loads(line[5:]) async for line in stream.content if line.startswith(b"data:"))
            missed = await anext(data)
            following = await anext(data)
        assert (missed["type"], missed["ver"], following["ver"]) == ("events.missed", first_ver - 1, first_ver)

        old, recent = (written["reading"][at]["session_id"] for at in (0, -1))
        found = (await client.get(f"/v1/sessions/{old}/readings")).body
        assert (archive / found["archived"]["file"], found["archived"]["count"]) == (files_in(archive)[0], 30)
        assert (len(found["readings"]), found["readings"][-1]["energy_wh"]) == (25, 1_500)
        assert "archived" not in (await client.get(f"/v1/sessions/{recent}/readings")).body
        assert await client.node.store.read(price_at, "server1.a", written["reading"][0]["at_ms"]) == (189, "EUR")
        assert 'recarga_archived_rows_total{table="reading"} 60.0' in (await client.get("/metrics")).body


@pytest.mark.slow
async def test_a_restored_backup_makes_the_same_files_again(tmp_path: Path) -> None:
    await write_history(tmp_path, [50, 5])
    database = tmp_path / "server1.db"
    archive = tmp_path / "archive"
    back_up(database, tmp_path / "before")
    async with _archived(tmp_path, archive, 1):
        first = in_archive(archive)
        back_up(database, tmp_path / "after")
    for name, days in (("before", 1), ("after", 0)):
        restore(io.BytesIO((tmp_path / name).read_bytes()), database, datetime.now(UTC), discards_newer=True)
        async with _archived(tmp_path, archive, days) as client:
            assert (await client.get("/v1/journal")).problem == "journal-trimmed"
        assert in_archive(archive) == first


@pytest.mark.long
async def test_kills_lose_and_repeat_no_row(place: Path | URL, tmp_path: Path) -> None:
    written = await write_history(place, [50, 45, 40, 5], readings=250)
    archive = tmp_path / "archive"
    where = ["--data", str(place if isinstance(place, Path) else tmp_path)]
    where += [] if isinstance(place, Path) else ["--database-url", URL.render_as_string(place, False)]
    command = [sys.executable, "-m", "nodes", "node", "--id", "server1", "--port", "0", "--json", *where]
    command += ["--keep-history", "30d", "--archive", str(archive)]
    async with started(command):  # killed while it writes the second file, or soon after
        await until(lambda: files_in(archive) and files_in(archive, "*.draft"), within_s=120, every_s=0.002)
    async with started(command):  # and when it begins to remove that file's rows
        await until(lambda: len(files_in(archive)) >= 2, within_s=120, every_s=0.002)
    async with started(command) as (_, url), aiohttp.ClientSession() as session, asyncio.timeout(120):
        while len((left := in_lines(await _export(session, url)))["reading"]) > 250:
            await asyncio.sleep(0.2)
    assert_each_row_once(written, in_archive(archive), left)
    assert len(files_in(archive)) == 3


@pytest.mark.parametrize(
    ("options", "message"),
    [
        (["30"], "such as 400d, got '30'"),
        (["6m"], "m means minutes"),
        (["30s"], "expected 1d to 1000y"),
        (["0d"], "To keep everything, leave the option out"),
        (["30d", "--database-url", "postgresql://127.0.0.1:1/none"], "needs --archive"),
    ],
)
def test_an_unclear_or_dangerous_time_is_refused(options: list[str], message: str, tmp_path: Path) -> None:
    result = CliRunner().invoke(app, ["node", "--id", "server1", "--data", str(tmp_path), "--keep-history", *options])
    assert result.exit_code != 0
    assert message in result.output
    assert list(tmp_path.iterdir()) == []


def test_times_have_units() -> None:
    assert [parse_keep_history(text) // 86_400 for text in ("24h", "400d", " 2 W", "5y")] == [1, 400, 14, 1_825]
