"""A start finds the leaps that the last process, or the last version, has left unrecorded."""

import asyncio
from contextlib import ExitStack
from unittest.mock import AsyncMock, patch

import pytest
from sqlalchemy import make_url

from nodes.actors.point_actor import PointActor
from nodes.domain.commands import Meter, PlugIn, Stop
from nodes.runtime import assembly
from nodes.util.clocks import LiveClock, MachineTime
from tests.nodes.features.billing.charges import bills
from tests.nodes.features.stations.virtual_site import POINT, START_MS, play
from tests.nodes.features.timekeeping.machine import HOUR_MS, MINUTE_MS, PLAIN, by_the_minute, note_freeze, price_minor
from tests.nodes.running import ok, running_node
from tests.nodes.store.older_databases import write_older

pytestmark = pytest.mark.slow

_UPGRADES = pytest.mark.parametrize(
    ("dump", "minute"),
    [("point_behind", 563), ("point_behind", 23), ("point_ahead", 23)],
    ids=["point behind", "point behind and clock corrected", "point ahead"],
)
"""The dumps with a lagging point, and the machine's time a true minute after each dump."""


async def crash_after_leap(place, leap_ms, lost, *, is_corrected=False):
    """Let the clock leap, and start from the disk of a node that has died before it could store what is ``lost``."""
    with ExitStack() as stack:
        if lost == "everything":
            stack.enter_context(patch.object(place.node.store, "append", AsyncMock()))
        elif lost == "the points' events":
            stack.enter_context(patch.object(PointActor, "wake"))
        else:
            place.node.timekeeping.on_halt()
        place.clock.jump(leap_ms)
        place.node.clock.now_ms()
        await asyncio.sleep(25)
        await place.node.stop()
    if is_corrected:
        place.clock.jump(-leap_ms)
    await place.start()


@pytest.mark.parametrize("lost", ["everything", "the points' events", "the mark"])
@pytest.mark.parametrize("leap_ms", [10 * MINUTE_MS, 9 * HOUR_MS, 900 * HOUR_MS])
def test_a_leap_just_before_a_crash_ends_nothing_if_the_next_start_has_the_right_time(tmp_path, lost, leap_ms):
    async def story(place):
        await by_the_minute(place)
        session = await place.ask(PlugIn("bia", duration_s=3_600), PLAIN)
        await asyncio.sleep(600)
        await crash_after_leap(place, leap_ms, lost, is_corrected=True)
        assert (await place.point(PLAIN))["as_of_ms"] == pytest.approx(place.clock.now_ms(), abs=2_000)
        await asyncio.sleep(570)
        await place.ask(Stop(session["id"], 2_000), PLAIN)
        [(billed_minor,)] = await bills(place, "incl_minor")
        assert price_minor(18.5, 2_000) <= billed_minor <= price_minor(20, 2_000)

    play(tmp_path, story)


@pytest.mark.parametrize("lost", ["everything", "the points' events", "the mark"])
@pytest.mark.parametrize(
    ("before_h", "during_h", "last_h"), [(0, 0, 9), (0, 9, -9), (9, 0, -9)], ids=["forward", "back", "begun ahead"]
)
def test_a_leap_just_before_a_crash_counts_once(tmp_path, lost, before_h, during_h, last_h):
    async def story(place):
        await by_the_minute(place)
        await asyncio.sleep(900)
        place.clock.jump(before_h * HOUR_MS)
        session = await place.ask(PlugIn("bia"), PLAIN)
        place.clock.jump(during_h * HOUR_MS)
        await asyncio.sleep(600)
        await place.ask(Meter(session["id"], 1_000), PLAIN)
        await crash_after_leap(place, last_h * HOUR_MS, lost)
        await asyncio.sleep(570)
        await place.ask(Stop(session["id"], 2_000), PLAIN)
        [(billed_minor, ended_ms)] = await bills(place, "incl_minor", "ended_ms")
        assert price_minor(18.5, 2_000) <= billed_minor <= price_minor(20, 2_000)  # the mark is up to a minute old
        assert ended_ms == pytest.approx(place.clock.now_ms(), abs=2_000)

    play(tmp_path, story)


def test_a_freeze_just_before_a_restart_is_no_time_off(tmp_path):
    async def story(place):
        await by_the_minute(place)
        note_freeze(place, 600)
        session = await place.ask(PlugIn("bia"), PLAIN)
        await place.restart()
        assert (place.node.clock.leapt_ms, place.node.clock.unreliable.held_before_ms) == (0, 0)
        await asyncio.sleep(1_200)
        await place.ask(Stop(session["id"], 2_000), PLAIN)
        assert await bills(place, "incl_minor") == [(price_minor(20, 2_000),)]

    play(tmp_path, story)


@_UPGRADES
@pytest.mark.parametrize("restarts", [0, 1])
def test_the_charges_of_lagging_points_go_on_after_the_upgrade(tmp_path, dump, minute, restarts):
    async def story(place):
        for _ in range(restarts):
            await place.restart()
        box = await place.box()
        box.transaction = int(place.node.actor.point(POINT).session.transaction_id)
        await asyncio.sleep(535)
        await box.end(4_000)
        await place.ask(Stop(place.node.actor.point(PLAIN).session.id, 3_000), PLAIN)
        by_station, by_app = await bills(place, "incl_minor", "ended_ms")
        for billed_minor, ended_ms in (by_station, by_app):
            assert price_minor(27.5, 3_000) <= billed_minor <= price_minor(30, 3_000)  # the mark is a minute old
            assert ended_ms == pytest.approx(place.clock.now_ms(), abs=3_000)

    write_older(tmp_path, 24, dump)
    play(tmp_path, story, START_MS + minute * MINUTE_MS)


def test_readings_after_the_leap_get_the_nodes_time_in_the_upgrade(tmp_path):
    async def story(place):
        [(read_ms, _)] = place.node.actor.point(POINT).session.curve
        assert read_ms == pytest.approx(place.clock.now_ms() - MINUTE_MS, abs=3_000)

    write_older(tmp_path, 24, "point_behind")
    play(tmp_path, story, START_MS + 563 * MINUTE_MS)


@_UPGRADES
async def test_a_lagging_point_is_upgraded_on_postgresql(tmp_path, monkeypatch, new_database, dump, minute):
    url = make_url(new_database())
    write_older(url, 24, dump)
    offset_ms = START_MS + minute * MINUTE_MS - MachineTime().now_ms()

    class TimeOfUpgrade(MachineTime):
        def now_ms(self):
            return super().now_ms() + offset_ms

    monkeypatch.setattr(assembly, "clock_of", lambda _settings: LiveClock(TimeOfUpgrade()))
    async with running_node(tmp_path, database=url) as client:
        point = await ok(client, "GET", f"/v1/points/{PLAIN}")
        await ok(client, "POST", f"/v1/sessions/{point['session_id']}/stop", {"energy_wh": 2_100})
        [bill] = (await ok(client, "GET", "/v1/bills"))["items"]
        true_minutes = 21 + (client.node.clock.now_ms() - START_MS) / MINUTE_MS - minute
        assert price_minor(19, 2_100) <= bill["incl_minor"] <= price_minor(true_minutes, 2_100) + 1
