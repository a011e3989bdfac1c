"""What retention keeps, and when it stops. In virtual time, at a node that keeps ten minutes."""

import asyncio
import sqlite3
from collections.abc import Callable
from contextlib import closing
from functools import partial
from pathlib import Path

import pytest

from nodes.config import Limits, NodeConfig
from nodes.domain.commands import ChangePoint, ClearFault, ReportFault
from nodes.errors import StoreFailed
from nodes.features.history.archive_folder import ArchiveFolder
from nodes.features.stations.ocpp.schemas import Version
from nodes.features.stations.queries import find_transaction
from nodes.store.queries import find_readings
from tests.nodes.features.history.old_history import DAY_MS, files_in, in_archive
from tests.nodes.features.stations import virtual_site
from tests.nodes.features.stations.virtual_site import ELSEWHERE, SECOND, VirtualSite, charging, play

_YEARS_MS = 3_000 * DAY_MS


@pytest.fixture(autouse=True)
def archive(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    limits = Limits(clock_jump_s=3_600, archive_check_s=300)
    config = partial(NodeConfig, keep_history_s=600, archive=tmp_path / "archive", limits=limits)
    monkeypatch.setattr(virtual_site, "NodeConfig", config)
    return tmp_path / "archive"


async def _age(place: VirtualSite, point_id: str = ELSEWHERE) -> None:
    """Let all that has happened become old, and be followed by an event."""
    await asyncio.sleep(600)
    await place.ask(ReportFault("cable"), point_id)
    await place.ask(ClearFault(), point_id)
    await asyncio.sleep(1_000)


async def _alerts(place: VirtualSite) -> list[str]:
    return [each["kind"] for each in await place.node.alerts.read() if each["subject"] == "server1"]


def test_a_running_session_keeps_its_readings_and_a_repeated_stop_brings_none_back(
    tmp_path: Path, archive: Path
) -> None:
    async def story(place: VirtualSite) -> None:
        box, session_id = await charging(place, Version.V1_6)
        await _age(place)
        assert "session.metered" in [row["type"] for row in in_archive(archive)["journal"]]
        await place.restart()
        box = await place.box()
        box.transaction = int((await place.session(session_id))["transaction_id"])
        await box.meter(5_500, ago_s=60)
        await box.end(6_000)
        stored = await place.node.store.read(find_readings, session_id)
        assert [each.register_wh for each in stored][-3:] == [5_000, 5_500, 6_000]
        await _age(place)
        await box.meter(5_500, ago_s=1_661)
        await box.end(6_000, ago_s=1_601)
        assert await place.node.store.read(find_readings, session_id) == []
        assert [row["at_ms"] for row in in_archive(archive)["reading"]] == [each.at_ms for each in stored]
        assert (await place.session(session_id))["cost_minor"] == 5_000

    play(tmp_path, story)


def test_a_late_transaction_pays_the_price_of_its_archived_time(tmp_path: Path, archive: Path) -> None:
    async def story(place: VirtualSite) -> None:
        await asyncio.sleep(1_000)
        await place.ask(ChangePoint(price_per_kwh_minor=3_000))
        await _age(place)
        assert "point.changed" in [row["type"] for row in in_archive(archive)["journal"]]
        box = await place.box()
        await box.begin(register=0, ago_s=2_500)
        await box.end(2_000, ago_s=2_000)
        session = await place.node.store.read(find_transaction, "CP1", str(box.transaction))
        assert session.cost_minor == 2_000

    play(tmp_path, story)


def test_an_unwritable_archive_removes_nothing_and_raises_an_alert(tmp_path: Path, archive: Path) -> None:
    async def story(place: VirtualSite) -> None:
        await asyncio.sleep(1)
        assert await _alerts(place) == ["archive_unwritable"]  # before anything is due
        await _age(place)
        assert place.node.history.archiver.state.removed_ver == 0
        assert place.node.history.archiver.backlog_s > 0
        await asyncio.to_thread(archive.unlink)
        await asyncio.sleep(310)
        assert await _alerts(place) == []
        assert place.node.history.archiver.state.removed_ver == 6

    archive.write_text("no folder")
    play(tmp_path, story)


def test_a_clock_years_ahead_archives_nothing_and_its_events_block_nothing(tmp_path: Path, archive: Path) -> None:
    async def story(place: VirtualSite) -> None:
        await asyncio.sleep(1)
        place.clock.jump(_YEARS_MS)
        await place.node.timekeeping.confirm()
        await _age(place)
        await place.restart()
        await asyncio.sleep(1)
        assert (await _alerts(place), files_in(archive)) == (["clock_jumped"], [])
        place.clock.jump(-_YEARS_MS)
        await place.node.timekeeping.confirm()
        await _age(place, SECOND)
        assert await _alerts(place) == []
        assert (
            place.node.history.archiver.state.removed_ver == place.node.actor.journal.ver - 2
        )  # all but the last events

    play(tmp_path, story)


def test_a_clock_that_stays_ahead_is_believed(tmp_path: Path) -> None:
    async def story(place: VirtualSite) -> None:
        await asyncio.sleep(1)
        place.clock.jump(10 * DAY_MS)
        await place.node.timekeeping.confirm()
        await _age(place)
        await asyncio.sleep(2_500)
        assert (await _alerts(place), place.node.history.archiver.state.removed_ver) == ([], 6)

    play(tmp_path, story)


def _after_sync(monkeypatch: pytest.MonkeyPatch, action: Callable[[], object]) -> None:
    monkeypatch.setattr(ArchiveFolder, "sync", lambda _self, _draft: action())


def test_a_process_that_was_replaced_publishes_no_file(
    tmp_path: Path, archive: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    async def story(place: VirtualSite) -> None:
        async def refuse(_batch: object) -> None:
            raise StoreFailed("database", "it was opened by another process since")

        _after_sync(monkeypatch, lambda: setattr(place.node.store, "append", refuse))
        await _age(place)
        assert place.node.failed.done()
        assert files_in(archive) == []

    play(tmp_path, story)


def test_rows_that_change_in_a_pause_are_archived_as_they_are_afterwards(
    tmp_path: Path, archive: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    async def story(place: VirtualSite) -> None:
        is_written = asyncio.Event()
        _after_sync(monkeypatch, is_written.set)
        aging = asyncio.create_task(_age(place))
        await is_written.wait()
        with place.node.history.archiver.paused():
            await aging
            with closing(sqlite3.connect(tmp_path / "server1.db")) as connection, connection:
                connection.execute("update journal set data = replace(data, 'Centro', 'Other')")
        await asyncio.sleep(5)
        assert ["Other" in row["data"] for row in in_archive(archive)["journal"][:3]] == [True] * 3
        assert files_in(archive, "*.draft") == []

    play(tmp_path, story)
