"""A point is offered as free only if its station is ready for a car."""

from asyncio import sleep
from pathlib import Path

import orjson
import pytest

from nodes.core.point_search.index import Filters, Window
from nodes.domain.commands import ChangePoint, PlugIn, Reserve, Stop
from nodes.domain.stations.station import Registration
from nodes.features.stations.ocpp.schemas import Version
from tests.nodes.features.stations.virtual_site import ELSEWHERE, POINT, SECOND, VERSIONS, VirtualSite, charging, play

pytestmark = pytest.mark.slow

both_versions = pytest.mark.parametrize("version", VERSIONS)
FREE = ("AVAILABLE", None)
OFFLINE = ("INOPERATIVE", "OFFLINE")
UNAVAILABLE = ("INOPERATIVE", "UNAVAILABLE")
OCCUPIED = ("BLOCKED", "OCCUPIED")


async def state(place: VirtualSite, point_id: str = POINT) -> tuple[str, str | None]:
    point = await place.point(point_id)
    return point["status"], point["station_state"]


async def found(place: VirtualSite, filters: Filters) -> list[str]:
    return [each["id"] for each in orjson.loads((await place.node.list_points(filters, "", 10)).body)["items"]]


def test_a_station_that_stays_away_takes_its_points_off_and_a_reconnect_does_not(tmp_path: Path) -> None:
    async def story(place: VirtualSite) -> None:
        assert await state(place) == OFFLINE, "it has never connected"
        box = await place.box()
        witness = (await place.point())["witness"]
        for _ in range(5):
            box.disconnect()
            await sleep(15)
            box.connect()
        assert (await state(place), (await place.point())["witness"]) == (FREE, witness)
        box.disconnect()
        await sleep(21)
        assert await state(place) == OFFLINE
        box.connect()
        await sleep(1)
        assert await state(place) == FREE

    play(tmp_path, story)


def test_after_a_restart_states_hold_until_the_station_reports_or_stays_away(tmp_path: Path) -> None:
    async def story(place: VirtualSite) -> None:
        box = await place.box()
        await place.box(station_id="CP2")
        await box.shows("Finishing")
        await place.restart()
        box.connect()
        await sleep(21)
        assert [await state(place, each) for each in (POINT, SECOND, ELSEWHERE)] == [OCCUPIED, FREE, OFFLINE]
        await box.shows("Available")
        assert await state(place) == FREE

    play(tmp_path, story)


def test_a_car_from_before_a_restart_counts_when_the_station_connects_late(tmp_path: Path) -> None:
    async def story(place: VirtualSite) -> None:
        box = await place.box()
        await box.shows("Finishing")
        await place.restart()
        await sleep(60)
        box.connect()
        await sleep(1)
        assert (await state(place), await state(place, SECOND)) == (OCCUPIED, FREE)

    play(tmp_path, story)


@pytest.mark.parametrize("status", ["Finishing", None])
def test_a_point_that_was_offline_at_a_restart_is_not_free_before_its_station_was_asked(
    tmp_path: Path, status: str | None
) -> None:
    async def story(place: VirtualSite) -> None:
        box = await place.box()
        box.disconnect()
        await sleep(60)
        await place.restart()
        box.connect()
        await sleep(11)
        assert box.heard("TriggerMessage")
        assert await state(place) == OFFLINE
        if status is not None:
            await box.shows(status)
        await sleep(5)
        assert await state(place) == (FREE if status is None else OCCUPIED)

    play(tmp_path, story)


@both_versions
def test_a_fault_of_the_whole_station_ends_with_its_restart(tmp_path: Path, version: Version) -> None:
    async def story(place: VirtualSite) -> None:
        box = await place.box(version)
        await box.shows("Faulted", 0)
        await box.boot()
        assert await state(place) == ("OUTOFORDER", None)
        await box.shows("Available")
        assert await state(place) == FREE

    play(tmp_path, story)


def test_the_operators_changes_take_effect_at_once(tmp_path: Path) -> None:
    async def story(place: VirtualSite) -> None:
        await place.box()
        await place.operator.put("CP1", Registration.REJECTED, None, None)
        assert await state(place) == OFFLINE
        await place.operator.put("CP1", None, {"1": POINT}, None)
        assert (await state(place), await state(place, SECOND)) == (OFFLINE, FREE), "a point without a station"
        await place.operator.delete("CP1", is_forced=True)
        assert await state(place) == FREE

    play(tmp_path, story)


@both_versions
@pytest.mark.parametrize(("connector", "second"), [(1, FREE), (0, UNAVAILABLE)])
def test_nothing_starts_where_the_station_is_unavailable(tmp_path: Path, version: Version, connector, second) -> None:
    async def story(place: VirtualSite) -> None:
        box = await place.box(version)
        await box.shows("Unavailable", connector)
        assert (await state(place), await state(place, SECOND)) == (UNAVAILABLE, second)
        assert (await place.ask(PlugIn("ana"), status=409))["type"].endswith("station-not-ready")
        await place.ask(ChangePoint(name="Norte"))
        assert await state(place) == UNAVAILABLE
        await box.shows("Available", connector)
        assert await state(place) == FREE

    play(tmp_path, story)


def test_a_station_that_was_unavailable_for_its_restart_need_not_take_that_back(tmp_path: Path) -> None:
    async def story(place: VirtualSite) -> None:
        box = await place.box()
        await box.shows("Unavailable", 0)
        await box.boot()
        assert await state(place) == FREE

    play(tmp_path, story)


@both_versions
def test_a_plugged_in_car_blocks_the_point_and_its_driver_can_start(tmp_path: Path, version: Version) -> None:
    async def story(place: VirtualSite) -> None:
        box = await place.box(version)
        await box.shows("Preparing")
        assert await state(place) == OCCUPIED
        await place.ask(PlugIn("ana"), status=201)
        assert await box.begin(box.last_tag()) == "Accepted"
        await box.end(1_010)
        await box.shows("Finishing")
        assert await state(place) == OCCUPIED
        await box.shows("Available")
        assert await state(place) == FREE

    play(tmp_path, story)


def test_a_charge_that_its_station_has_not_stopped_is_shown(tmp_path: Path) -> None:
    async def story(place: VirtualSite) -> None:
        box, session_id = await charging(place, Version.V1_6)
        assert not (await place.session(session_id))["stop_pending"]
        assert (await place.ask(Stop(session_id)))["stop_pending"]
        assert await state(place) == OCCUPIED
        await box.end(5_010)
        assert not (await place.session(session_id))["stop_pending"]

    play(tmp_path, story)


def test_searches_offer_such_points_only_for_later(tmp_path: Path) -> None:
    async def story(place: VirtualSite) -> None:
        await (await place.box()).shows("Finishing")
        now_ms = place.clock.now_ms()
        hour_ms = 3_600_000
        assert await found(place, Filters(available=True)) == [SECOND]
        assert await found(place, Filters(free=Window(now_ms, now_ms + hour_ms))) == [SECOND]
        later = now_ms + hour_ms, now_ms + 2 * hour_ms
        assert await found(place, Filters(free=Window(*later))) == [POINT, SECOND, ELSEWHERE]
        for point_id in (POINT, ELSEWHERE):
            await place.ask(Reserve("ana", *later), point_id, status=201)

    play(tmp_path, story)


def test_a_flapping_connector_writes_little_and_is_never_wrongly_free(tmp_path: Path) -> None:
    async def story(place: VirtualSite) -> None:
        box = await place.box()
        before = place.node.actor.journal.ver
        for _ in range(300):
            await box.shows("Preparing")
            assert await state(place) == OCCUPIED
            await box.shows("Available")
            await sleep(0.3)
        assert place.node.actor.journal.ver - before <= 10 + 2 + 300 // 30
        await sleep(61)
        assert await state(place) == FREE

    play(tmp_path, story)


@pytest.mark.parametrize("is_ended", [True, False])
def test_energy_after_a_sessions_end_shows_a_car_whatever_the_connector_says(tmp_path: Path, is_ended: bool) -> None:
    async def story(place: VirtualSite) -> None:
        box = await place.box()
        await box.begin()
        await place.ask(Stop((await place.point())["session_id"]))
        await sleep(60)
        await box.meter(1_300)
        assert await state(place) == OCCUPIED
        await (box.end(1_310) if is_ended else sleep(901))
        assert await state(place) == FREE

    play(tmp_path, story)
