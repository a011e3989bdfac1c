"""Which mails a driver gets, when, and what they say."""

import asyncio
from functools import partial

import pytest

from nodes.domain.commands import Cancel, Meter, PlugIn, ReportFault, Reserve, ReserveNow, Stop
from nodes.requests.actions import FollowPower
from sim.scenario.stations.quirks import Quirk
from tests.nodes.features.mail.mailing import HOUR_MS, booked_from_line, give_address, give_tariff, play
from tests.nodes.features.site_power import garage as sites
from tests.nodes.features.stations import virtual_site
from tests.nodes.features.stations.virtual_site import START_MS, VERSIONS, charging

pytestmark = pytest.mark.slow


async def full_car(place, energy_wh=3_000):
    session = await place.ask(PlugIn("ana", duration_s=7_200))
    await asyncio.sleep(600)
    await place.ask(Meter(session["id"], energy_wh, state="idle"))
    return session["id"]


def test_only_a_reservation_from_the_line_is_announced_and_only_once(tmp_path, mailer):
    async def story(place):
        address = give_address(place)
        await place.ask(Reserve("ana", START_MS + 48 * HOUR_MS, START_MS + 49 * HOUR_MS))
        await booked_from_line(place)
        await place.restart()
        await asyncio.sleep(600)
        (letter,) = mailer.letters
        assert (letter.kind, letter.to, letter.subject) == (
            "booked",
            address,
            "Centro is reserved for you: Tue 2026-05-05 07:00",
        )
        assert "from Tue 2026-05-05 07:00 to Tue 2026-05-05 08:00" in letter.text
        assert "costs nothing" in letter.text and "Time zone: UTC" in letter.text

    play(tmp_path, story)


def test_a_no_show_is_announced_halfway_with_local_times_and_its_fee(tmp_path, mailer):
    async def story(place):
        give_address(place, language="pt")
        await give_tariff(place, reservation={"no_show_fee": 5})
        await place.ask(Reserve("ana", START_MS + HOUR_MS, START_MS + 2 * HOUR_MS))
        await asyncio.sleep(3_600 + 440)
        assert mailer.kinds == []
        await asyncio.sleep(20)
        assert mailer.kinds == ["no-show"]
        assert "até seg. 04/05/2026 05:15" in mailer.letters[0].text and "BRL 5,00" in mailer.letters[0].text

    play(tmp_path, story)


@pytest.mark.parametrize("reason", ["cancelled", "started", "charged nearby", "muted", "no address", "faulty"])
def test_a_no_show_is_not_announced(tmp_path, mailer, reason):
    async def story(garage):
        garage.define(limit_w=100_000)
        first, second = garage.points[:2]
        give_address(garage, muted=("no-show",) if reason == "muted" else ())
        reservation = await garage.ask(first, ReserveNow("ana", 3_600))
        if reason == "cancelled":
            await garage.ask(first, Cancel(reservation["id"]))
        elif reason == "faulty":
            await garage.ask(first, ReportFault("cable"))
        elif reason == "no address":
            garage.node.mail.change_contact("ana", email="")
        elif reason != "muted":
            point_id = first if reason == "started" else second
            session = await garage.ask(point_id, PlugIn("ana"))
            await garage.wait(60)
            await garage.ask(point_id, Meter(session["id"], 100))
        await asyncio.sleep(1_000)
        assert mailer.kinds == (["point-down", "lost"] if reason == "faulty" else [])

    sites.play(tmp_path, story)


@pytest.mark.parametrize(("grace_min", "kinds"), [(None, ["full"]), (5, ["full"]), (30, ["full", "idle-fee"])])
def test_a_full_car_is_told_after_a_minute_and_a_late_fee_ten_minutes_ahead(tmp_path, mailer, grace_min, kinds):
    async def story(place):
        give_address(place)
        if grace_min is not None:
            await give_tariff(place, idle={"after_min": grace_min, "per_min": 0.1})
        await full_car(place)
        await asyncio.sleep(55)
        assert mailer.kinds == []
        await asyncio.sleep(19 * 60)
        assert mailer.kinds == ["full"]
        assert ("R$ 0.10/min idle" in mailer.letters[0].text) == (grace_min is not None)
        await asyncio.sleep(10)
        assert mailer.kinds == kinds

    play(tmp_path, story)


def test_a_car_that_pauses_often_is_told_once_and_pays_the_same(tmp_path, mailer):
    async def story(place):
        give_address(place)
        session_id = await full_car(place)
        for state in ("charging", "idle") * 2:
            await asyncio.sleep(120)
            assert (await place.ask(Meter(session_id, 3_500, state=state)))["cost_minor"] == 3_500
        await asyncio.sleep(120)
        assert mailer.kinds == ["full"]

    play(tmp_path, story)


@pytest.mark.parametrize("reason", ["resumed", "stopped", "never charged", "asleep after a pause"])
def test_an_idle_car_is_not_told_as_full(tmp_path, mailer, reason):
    async def story(place):
        give_address(place)
        session_id = await full_car(place, 0 if reason == "never charged" else 3_000)
        states = {"resumed": ["charging"], "asleep after a pause": ["paused", "charging", "idle"]}
        for state in states.get(reason, ()):
            await place.ask(Meter(session_id, 3_000, state=state))
        if reason == "stopped":
            await place.ask(Stop(session_id))
        await asyncio.sleep(600)
        assert mailer.kinds == []

    play(tmp_path, story)


@pytest.mark.parametrize("version", VERSIONS)
@pytest.mark.parametrize(
    ("words", "kinds"),
    [("SuspendedEV", ["full"]), ("SuspendedEV SuspendedEVSE", ["full"]), ("SuspendedEVSE SuspendedEV", [])],
)
def test_a_station_reports_a_full_car_without_a_tariff(tmp_path, mailer, version, words, kinds):
    async def story(place):
        give_address(place)
        box, session_id = await charging(place, version)
        for word in words.split():
            await (box.shows(word) if box.is_16 else box.tells(word, 5_000))
            await asyncio.sleep(10)
        await asyncio.sleep(120)
        assert mailer.kinds == kinds
        assert (await place.session(session_id))["cost_minor"] == 4_000

    virtual_site.play(tmp_path, story)


@pytest.mark.parametrize("is_limited", [False, True])
def test_a_pause_by_the_sites_limit_is_not_a_full_car_even_if_the_car_sleeps_on(tmp_path, mailer, is_limited):
    async def story(garage):
        give_address(garage)
        schedule = [{"start": "07:10", "end": "07:25", "limit_w": 0}] if is_limited else []
        garage.define(limit_w=sites.MAX_W, time_zone="UTC", schedule=schedule)
        ask = partial(garage.ask, garage.points[0])
        session_id = (await ask(PlugIn("ana", duration_s=7_200)))["id"]
        version = None
        for minute in range(1, 40):
            for _ in range(2):  # the second request acknowledges a new limit
                version = (await ask(FollowPower(session_id, version)))["power"]["version"]
            await garage.wait(60)
            await ask(Meter(session_id, 150 * min(minute, 10), state="idle" if minute > 10 else "charging"))
        assert mailer.kinds == ([] if is_limited else ["full"])

    sites.play(tmp_path, story, points=1)


@pytest.mark.parametrize("is_limited", [False, True])
def test_a_station_in_a_site_tells_a_full_car_from_a_paused_one(tmp_path, mailer, is_limited):
    async def story(garage):
        give_address(garage, "driver-1")
        charger = await garage.add(quirks=(Quirk.SLEEPING_CARS,))
        schedule = [{"start": "07:10", "end": "07:25", "limit_w": 0}] if is_limited else []
        garage.define(limit_w=sites.LIMIT_W, time_zone="UTC", schedule=schedule)
        await garage.wait(70)
        await charger.arrive(capacity_wh=500_000 if is_limited else 2_000)
        await garage.wait(2_400)
        assert mailer.kinds == ([] if is_limited else ["full"])

    sites.play(tmp_path, story, points=1)
