"""A station's history and uptime, in virtual time."""

import asyncio
import sqlite3
from contextlib import closing
from pathlib import Path
from typing import Any

import orjson
import pytest

from nodes.domain.commands import Reserve
from nodes.domain.stations.history import EVENTS_KEPT, EventKind, NodeRun, OnlineSpan, Uptime, uptime
from nodes.domain.stations.station import Card, CardStatus, Registration
from nodes.features.stations.ocpp.schemas import Version
from tests.nodes.features.stations.virtual_site import POINT, VERSIONS, Box, VirtualSite, play

NOW = "2026-05-04T07:00:00Z"


async def events(place: VirtualSite, *kinds: EventKind, station_id: str = "CP1") -> list[Any]:
    return (await place.node.stations.history.read(station_id, kinds, 1_000))[::-1]


async def refusals(place: VirtualSite, station_id: str = "CP1") -> list[tuple[str | None, str]]:
    return [(each.id_tag, each.code) for each in await events(place, EventKind.CARD, station_id=station_id)]


def stored(folder: Path, table: str) -> list[str]:
    with closing(sqlite3.connect(next(folder.rglob("server1.db")))) as database:
        return [row[0] for row in database.execute(f"select station_id from {table}")]


@pytest.mark.parametrize("version", VERSIONS)
def test_each_refused_card_has_its_reason_also_after_a_restart(tmp_path: Path, version: Version) -> None:
    async def story(place: VirtualSite) -> None:
        now_ms = place.clock.now_ms()
        await place.operator.put_card(Card(id_tag="LOST", driver_id="bia", status=CardStatus.BLOCKED, created_ms=0))
        await place.operator.put_card(Card(id_tag="OLD", driver_id="bia", expires_ms=1, created_ms=0))
        await place.ask(Reserve("bia", now_ms, now_ms + 3_600_000), POINT)
        box = await place.box(version)
        other = await place.box(version, "CP2")
        for tag in ("ANA1", "04a1", "04A1", "LOST", "OLD", "APPABCDEFGHIJKLM"):
            await box.authorize(tag)
        assert await box.begin() == "Blocked"
        assert await box.begin(connector=3) == "Invalid"
        assert await other.begin() == "Accepted"
        assert await box.begin(connector=2) == "ConcurrentTx"
        place.node.stations.registry.is_blocked = lambda driver_id: driver_id == "ana"
        await box.authorize("ANA1")
        await place.restart()
        assert await refusals(place) == [
            ("04A1", "unknown"),
            ("LOST", "blocked"),
            ("OLD", "expired"),
            (None, "app-tag"),
            ("ANA1", "reserved"),
            ("ANA1", "no-point"),
            ("ANA1", "charging-elsewhere"),
            ("ANA1", "driver-blocked"),
        ]
        first = orjson.loads((await place.operator.with_refused_cards("CP1")).body)["refused_cards"][-1]
        assert (first["text"], first["count"]) == ("Card 04A1 was refused: it is not registered", 2)

    play(tmp_path, story)


def test_faults_security_firmware_and_failed_commands_are_events(tmp_path: Path) -> None:
    async def story(place: VirtualSite) -> None:
        box = await place.box()
        for _ in range(2):
            await box.call("StatusNotification", connectorId=1, status="Faulted", errorCode="GroundFailure", info="RCD")
        await box.shows("Available")
        await box.shows("Preparing")
        await box.call("SecurityEventNotification", type="TamperDetectionActivated", timestamp=NOW, techInfo="lid\0")
        await box.call("FirmwareStatusNotification", status="InstallationFailed")
        await box.call("Authorize")
        for reply in ("Accepted", "Rejected", "error", None):
            box.replies["ClearCache"] = reply
            await place.operator.command("CP1", "ClearCache", {})
        box.disconnect()
        assert [(each.kind, each.code, each.detail) for each in await events(place) if each.kind != "message"] == [
            ("connection", "connected", None),
            ("boot", "booted", "Acme, M1"),
            ("fault", "GroundFailure", "RCD"),
            ("fault", "cleared", None),
            ("security", "TamperDetectionActivated", "lid?"),
            ("firmware", "InstallationFailed", None),
            ("command", "ClearCache", "Rejected"),
            ("command", "ClearCache", "InternalError, busy"),
            ("command", "ClearCache", "the station didn't answer"),
            ("connection", "disconnected", None),
        ]
        assert [each.code for each in await events(place, EventKind.MESSAGE)] == ["Authorize"]

    play(tmp_path, story)


def test_a_pin_is_no_card_number_and_an_alarm_of_201_is_a_fault(tmp_path: Path) -> None:
    async def story(place: VirtualSite) -> None:
        box = await place.box(Version.V2_0_1)
        await box.call("Authorize", idToken={"idToken": "4711", "type": "KeyCode"})
        for value in ("true", "false"):
            alarm = {"eventId": 1, "timestamp": NOW, "trigger": "Delta", "actualValue": value}
            where = {"component": {"name": "RCD", "evse": {"id": 2}}, "variable": {"name": "Tripped"}}
            data = [alarm | where | {"eventNotificationType": "HardWiredNotification"}]
            await box.call("NotifyEvent", generatedAt=NOW, seqNo=0, eventData=data)
        assert await refusals(place) == [(None, "unknown")]
        faults = [(each.code, each.connector) for each in await events(place, EventKind.FAULT)]
        assert faults == [("RCD/Tripped", 2), ("cleared", 2)]

    play(tmp_path, story)


def test_flapping_and_floods_are_bounded_and_displace_no_other_kind(tmp_path: Path) -> None:
    async def story(place: VirtualSite) -> None:
        box = await place.box()
        await box.shows("Faulted")
        for number in range(60):
            await box.authorize(f"X{number}")
        for _ in range(70):
            await asyncio.sleep(45)
            box.disconnect()
            await asyncio.sleep(15)
            box.connect()
        cards = await events(place, EventKind.CARD)
        assert (len(cards), cards[-1].code, sum(each.count for each in cards)) == (31, "skipped", 60)
        assert len(await events(place, EventKind.CONNECTION)) == EVENTS_KEPT
        assert len(await events(place, EventKind.FAULT)) == 1
        assert (await place.node.stations.history.uptimes("CP1"))["day"].offline_ms == 70 * 15_000

    play(tmp_path, story)
    assert stored(tmp_path, "station_online") == ["CP1", "CP1"]


def test_only_stored_stations_have_rows(tmp_path: Path) -> None:
    """A stranger's history is short, and written when it is accepted. That of a deleted station goes with it."""

    async def story(place: VirtualSite) -> None:
        for name in ("NEW", "STRANGER", "CP2"):
            box = await place.box(station_id=name)
            await box.call("Authorize", idTag="TAG9")
            await box.call("Authorize", idTag="TAG9")
        stranger = Box(place, Version.V1_6, "STRANGER")
        for _ in range(30):
            stranger.connect()
            stranger.disconnect()
        assert len(await events(place, station_id="STRANGER")) == 20
        await place.operator.put("NEW", Registration.ACCEPTED, None, None)
        assert (await place.operator.delete("CP2", is_forced=True)).status == 200
        await place.restart()
        assert await refusals(place, "NEW") == [("TAG9", "station-not-accepted")]

    play(tmp_path, story)
    assert {*stored(tmp_path, "station_event"), *stored(tmp_path, "station_online")} == {"NEW"}


@pytest.mark.parametrize("crashes", [False, True])
def test_uptime_tells_the_nodes_downtime_apart(tmp_path: Path, crashes: bool) -> None:
    async def story(place: VirtualSite) -> None:
        await asyncio.sleep(100)  # before its first connection, which doesn't count
        box = Box(place, Version.V1_6, "CP1")
        box.connect()
        await asyncio.sleep(600)
        if crashes:
            place.node.stations.close()  # nothing more is written
        await place.node.stop()
        await asyncio.sleep(300)
        await place.start()
        await asyncio.sleep(120)
        box.connect()
        await asyncio.sleep(60)
        unnoted_s = 40 if crashes else 0
        for period in (await place.node.stations.history.uptimes("CP1")).values():
            parts_s = [each / 1000 for each in (period.online_ms, period.offline_ms, period.node_down_ms)]
            assert parts_s == pytest.approx([660 - unnoted_s, 120, 300 + unnoted_s], abs=1)
        assert (await events(place))[-1].code == "connected-after-start"

    play(tmp_path, story)


def test_a_period_cuts_spans_and_runs() -> None:
    span = OnlineSpan(id=1, station_id="CP1", epoch=1, from_ms=0, resumed_ms=100, gaps_ms=50, to_ms=300)
    runs = [NodeRun(id=1, started_ms=0, alive_ms=400), NodeRun(id=2, started_ms=900, alive_ms=1_000)]
    assert uptime([span], runs, 60, 1_000) == Uptime(60, 220, 220, 500)
    assert uptime([], runs, 350, 1_000) == Uptime(350, 0, 150, 500)


def test_events_wait_for_room_in_the_journal_and_none_is_lost(tmp_path: Path) -> None:
    async def story(place: VirtualSite) -> None:
        history = place.node.stations.history
        journal = place.node.actor.journal
        await journal.flushed()
        journal._segment_records = 2
        codes = [f"E{number}" for number in range(20)]
        for code in codes:
            history.add("CP1", EventKind.FAULT, code)
        assert journal.depth == 2
        assert [each.code for each in await events(place, EventKind.FAULT)] == codes
        for code in codes:
            history.add("CP2", EventKind.FAULT, code)
        await place.restart()
        assert [each.code for each in await events(place, EventKind.FAULT, station_id="CP2")] == codes

    play(tmp_path, story)
