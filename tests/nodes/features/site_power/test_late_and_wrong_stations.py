"""What keeps a site within its limits when it changes, and when clients and stations are late or wrong."""

import asyncio
from dataclasses import replace
from math import inf

import pytest

from nodes.domain.commands import ChangePoint, Meter, PlugIn, Stop
from nodes.domain.sites.site import GridLimit, MeterValue
from nodes.domain.tariffs.pricing import read_tariff
from nodes.features.site_power.limits import SiteLimits
from nodes.features.tariffs.entries import TariffEntry
from nodes.requests.actions import FollowPower
from sim.scenario.stations.quirks import Quirk
from tests.nodes.features.site_power.examples import site
from tests.nodes.features.site_power.garage import MAX_W, SITE, play

LIMIT_W = 13_800
HALF_W = 6_900
MIN_W = 4_140


async def plug_in(garage, index=0, driver_id="ana"):
    return await garage.ask(garage.points[index], PlugIn(driver_id, duration_s=7_200))


async def power_of(garage, session, applied=None):
    return (await garage.ask(session["point_id"], FollowPower(session["id"], applied)))["power"]


async def follow(garage, session):
    """Ask for the limit, and acknowledge it."""
    return await power_of(garage, session, (await power_of(garage, session))["version"])


async def charging_station(garage, limit_w=HALF_W, **model):
    charger = await garage.add(**model)
    garage.define(limit_w=limit_w, scheduler="equal_share")
    await garage.wait(70)
    await charger.arrive()
    await garage.wait(20)
    return charger


def announce_limit(garage, start_ms, limit_w):
    limit = GridLimit(name="peak", start_ms=start_ms, end_ms=start_ms + 3_600_000, limit_w=limit_w)
    garage.node.sites.change(replace(garage.node.sites.get(SITE), grid_limits=(limit,)))


def test_acknowledging_a_limit_that_was_never_granted_frees_nothing(tmp_path):
    async def story(garage):
        garage.define(limit_w=LIMIT_W, scheduler="equal_share")
        first = await plug_in(garage)
        await follow(garage, first)
        await follow(garage, await plug_in(garage, 1, "bia"))
        await power_of(garage, first, applied=99)
        assert garage.of_points("counted_w") == [MAX_W, 0]

    play(tmp_path, story)


def test_a_client_cannot_acknowledge_the_limit_of_the_session_before(tmp_path):
    async def story(garage):
        garage.define(limit_w=LIMIT_W)
        former = await plug_in(garage)
        granted = await follow(garage, former)
        await garage.ask(former["point_id"], Stop(former["id"]))
        power = await power_of(garage, await plug_in(garage, 0, "bia"), granted["version"])
        assert power["version"] > granted["version"]

    play(tmp_path, story, points=1)


def test_a_point_that_joins_a_site_while_it_charges_counts_with_its_maximum(tmp_path):
    async def story(garage):
        await plug_in(garage)
        garage.define(limit_w=LIMIT_W)
        await garage.wait(5)
        assert garage.of_points("counted_w") == [MAX_W, 0]

    play(tmp_path, story)


def test_a_new_reserved_share_waits_until_the_others_have_made_room(tmp_path):
    async def story(garage):
        garage.define(limit_w=LIMIT_W)
        session = await plug_in(garage)
        await follow(garage, session)
        garage.define(limit_w=LIMIT_W, points=[garage.points[0], {"point_id": garage.points[1], "reserved_w": HALF_W}])
        await garage.wait(5)
        assert garage.of_points("counted_w") == [MAX_W, 0]
        await follow(garage, session)
        assert garage.of_points("counted_w") == [HALF_W, HALF_W]

    play(tmp_path, story)


def test_a_reserved_share_that_is_taken_away_counts_until_its_station_knows(tmp_path):
    async def story(garage):
        charger = await garage.add()
        garage.define(limit_w=LIMIT_W, points=[{"point_id": charger.point_id, "reserved_w": HALF_W}])
        await garage.wait(70)
        charger.is_deaf = True
        garage.define(limit_w=LIMIT_W)
        await garage.wait(70)
        assert garage.of_points("counted_w") == [HALF_W]

    play(tmp_path, story, points=1)


def test_a_session_is_told_at_once_that_its_power_will_fall_further_or_sooner(tmp_path):
    async def story(garage):
        garage.define(limit_w=LIMIT_W)
        session = await plug_in(garage)
        now_ms = garage.clock.now_ms()
        await follow(garage, session)
        for start_ms, limit_w in ((now_ms + 600_000, HALF_W), (now_ms + 600_000, MIN_W), (now_ms + 400_000, MIN_W)):
            announce_limit(garage, start_ms, limit_w)
            power = await follow(garage, session)
            assert (power["limit_w"], power["then_w"]) == (MAX_W, limit_w)
            assert power["until_ms"] < start_ms

    play(tmp_path, story, points=1)


def test_lent_power_is_renewed_before_its_end_and_not_with_each_meter_value(tmp_path):
    async def story(garage):
        garage.define(limit_w=20_000, meter={"firm_limit_w": MIN_W})
        session = await plug_in(garage)
        for _ in range(24):
            garage.node.sites.push(SITE, MeterValue(at_ms=garage.clock.now_ms(), power_w=2_000))
            power = await follow(garage, session)
            await asyncio.sleep(30)
            assert power["until_ms"] > garage.clock.now_ms() + 30_000
        assert power["version"] <= 3

    play(tmp_path, story, points=1)


def test_a_station_keeps_its_limits_until_it_is_on_disk_that_its_point_has_left_the_site(tmp_path):
    async def story(garage):
        charger = await charging_station(garage)
        with garage.stalled_disk():
            garage.node.sites.define((), deleted=[SITE])
            await garage.wait(20)
            assert charger.drawn_w == HALF_W
        await garage.wait(20)
        assert charger.drawn_w == MAX_W

    play(tmp_path, story, points=1)


def test_a_point_without_a_station_leaves_its_site_and_has_no_limit(tmp_path):
    async def story(garage):
        garage.define(limit_w=HALF_W)
        session = await plug_in(garage)
        garage.define(limit_w=HALF_W, points=garage.points[1:])
        assert await power_of(garage, session) is None
        await garage.wait(60)
        assert (await garage.ask(session["point_id"], Meter(session["id"], 100)))["energy_wh"] == 100

    play(tmp_path, story)


def test_a_point_that_has_left_its_site_clears_no_limits_of_its_next_station(tmp_path):
    async def story(garage):
        former = await garage.add()
        following = await garage.add()
        garage.define(limit_w=HALF_W, points=[former.point_id])
        await garage.wait(5)
        former.disconnect()
        garage.node.sites.define((), deleted=[SITE])
        await garage.operator.put("CP1", None, {}, None)
        await garage.operator.put("CP2", None, {"1": former.point_id}, None)
        following.disconnect()
        following.connect()
        await garage.wait(30)
        assert "ClearChargingProfile" not in dict(following.calls)

    play(tmp_path, story)


@pytest.mark.parametrize(
    ("charged_s", "phases", "cut_w"),
    [(200, 3, HALF_W), (5, 3, 0), (200, 1, HALF_W)],
    ids=["it is slow", "it has yet to start", "it uses one phase"],
)
def test_a_cut_frees_nothing_early_unless_the_meter_proves_that_the_car_has_followed(
    tmp_path, charged_s, phases, cut_w
):
    async def story(garage):
        charger = await garage.add(reaction_s=55)
        garage.define(limit_w=LIMIT_W)
        await garage.wait(70)
        await charger.arrive(phases=phases)
        await garage.wait(charged_s)
        announce_limit(garage, garage.clock.now_ms(), cut_w)
        await garage.wait(40)
        assert garage.of_points("counted_w") == [MAX_W]
        await garage.wait(90)
        assert garage.of_points("counted_w") == [cut_w]

    play(tmp_path, story, points=1)


def test_a_station_that_reconnects_gets_its_limit_again_and_its_next_cut_frees_nothing_early(tmp_path):
    async def story(garage):
        charger = await charging_station(garage)
        charger.disconnect()
        charger.connect()
        await garage.wait(100)
        assert [profile["chargingProfilePurpose"] for profile in charger.profiles] == [
            "TxDefaultProfile",
            "TxProfile",
        ] * 2
        charger.disconnect()
        announce_limit(garage, garage.clock.now_ms(), 0)
        charger.connect()
        await garage.wait(40)
        assert (charger.drawn_w, garage.of_points("counted_w")) == (0, [HALF_W])

    play(tmp_path, story, points=1)


def test_a_silent_station_gets_one_call_at_a_time_with_pauses_however_often_its_site_decides(tmp_path):
    async def story(garage):
        charger = await charging_station(garage)
        charger.is_deaf = True
        sent = len(charger.profiles)
        for number in range(15):
            garage.define(limit_w=MIN_W + 690 * (number % 2))
            await garage.wait(5)
        assert len(charger.profiles) == sent + 2
        charger.is_deaf = False
        await garage.wait(60)
        assert (len(charger.profiles), charger.drawn_w) == (sent + 3, MIN_W)

    play(tmp_path, story, points=1)


def test_the_others_are_cut_for_a_station_that_cannot_be_reached(tmp_path):
    async def story(garage):
        charger = await charging_station(garage, MAX_W + HALF_W)
        session = await plug_in(garage, 1)
        charger.disconnect()
        assert (await follow(garage, session))["limit_w"] == HALF_W
        garage.define(limit_w=MAX_W + MIN_W, scheduler="equal_share")
        assert (await follow(garage, session))["limit_w"] == MIN_W

    play(tmp_path, story)


def test_a_client_that_comes_back_after_its_lent_power_has_ended_gets_only_the_rest(tmp_path):
    async def story(garage):
        garage.define(limit_w=LIMIT_W)
        announce_limit(garage, garage.clock.now_ms() + 400_000, MIN_W)
        session = await plug_in(garage)
        assert (await power_of(garage, session))["limit_w"] == MAX_W
        await garage.wait(400)
        assert (await power_of(garage, session))["limit_w"] == MIN_W

    play(tmp_path, story, points=1)


@pytest.mark.parametrize(("has_station", "asks"), [(True, False), (False, True), (False, False)])
def test_a_session_under_a_tariff_counts_as_paused_by_its_site_once_it_has_a_limit_of_0(tmp_path, has_station, asks):
    async def story(garage):
        garage.node.tariffs.put([TariffEntry("flat", read_tariff({"energy": 1}, "BRL").tariff, {})])
        await garage.ask(garage.points[0], ChangePoint(tariff="flat"))
        charger = await garage.add() if has_station else None
        garage.define(limit_w=LIMIT_W)
        announce_limit(garage, garage.clock.now_ms(), 0)
        await garage.wait(70)
        session = await (charger.arrive() if has_station else plug_in(garage))
        if asks:
            await follow(garage, session)
        await garage.wait(5)
        states = [state for _, state in garage.node.actor.point(garage.points[0]).session.states]
        assert ("limited" in states) == (has_station or asks)

    play(tmp_path, story, points=1)


def test_a_session_at_a_station_that_takes_no_limits_is_not_paused_by_its_site(tmp_path):
    async def story(garage):
        garage.node.tariffs.put([TariffEntry("flat", read_tariff({"energy": 1}, "BRL").tariff, {})])
        await garage.ask(garage.points[0], ChangePoint(tariff="flat"))
        await charging_station(garage, quirks=(Quirk("rejects-profiles"),))
        assert "limited" not in [state for _, state in garage.node.actor.point(garage.points[0]).session.states]

    play(tmp_path, story, points=1)


def test_what_is_granted_without_an_end_does_not_count_on_the_sun():
    limits = SiteLimits(site(solar=[{"start": "00:00", "power_w": 9_000}]))
    assert (limits.lowest(0, 600), limits.lowest(0, inf)) == ((109_000,), (100_000,))


def test_a_client_that_has_disobeyed_is_trusted_again_only_under_a_limit_that_it_has_acknowledged(tmp_path):
    async def story(garage):
        garage.define(limit_w=HALF_W)
        session = await plug_in(garage)
        await follow(garage, session)

        async def state_after(*readings_wh):
            for energy_wh in readings_wh:
                await garage.wait(50)
                await garage.ask(session["point_id"], Meter(session["id"], energy_wh))
            await asyncio.sleep(0.1)
            return garage.of_points("state")[0]

        assert await state_after(151, 302) == "DISOBEYING"
        assert await state_after(359, 416) == "DISOBEYING"
        assert (await follow(garage, session))["limit_w"] == MIN_W
        assert await state_after(473, 530) == "CHARGING"

    play(tmp_path, story, points=1)


def test_a_node_that_has_stopped_sharing_power_neither_sets_nor_clears_limits(tmp_path):
    async def story(garage):
        leaving = await garage.add()
        joining = await garage.add()
        garage.define(limit_w=HALF_W, points=[leaving.point_id])
        await garage.wait(5)
        leaving.disconnect()
        leaving.calls.clear()
        garage.node.sites.define((), deleted=[SITE])
        garage.node.power.stop()
        leaving.connect()
        garage.define(limit_w=HALF_W, points=[joining.point_id])
        await garage.wait(30)
        assert ("ClearChargingProfile" in dict(leaving.calls), joining.profiles) == (False, [])

    play(tmp_path, story)


def test_a_station_that_takes_only_defaults_gets_its_limit_again_for_a_check_and_after_a_reconnection(tmp_path):
    async def story(garage):
        charger = await charging_station(garage, quirks=(Quirk("only-defaults"),))
        await garage.wait(60)
        charger.calls.clear()
        garage.node.power.controllers[SITE].check()
        await garage.wait(5)
        assert (len(charger.profiles), charger.drawn_w) == (1, HALF_W)
        charger.station.unplug(1)
        await garage.wait(130)
        charger.disconnect()
        charger.calls.clear()
        charger.connect()
        await garage.wait(20)
        assert len(charger.profiles) == 1

    play(tmp_path, story, points=1)


def test_power_that_an_ended_session_may_still_draw_is_left_out_of_the_others_shares(tmp_path):
    async def story(garage):
        garage.define(limit_w=MAX_W + HALF_W)
        former = await plug_in(garage)
        await follow(garage, former)
        await garage.ask(former["point_id"], Stop(former["id"]))
        assert (await follow(garage, await plug_in(garage, 1, "bia")))["limit_w"] == HALF_W

    play(tmp_path, story)


@pytest.mark.parametrize("has_car", [False, True])
def test_a_station_that_keeps_refusing_is_asked_again_only_while_a_car_is_at_the_site(tmp_path, has_car):
    async def story(garage):
        charger = await garage.add(quirks=(Quirk("rejects-profiles"),))
        garage.define(limit_w=2 * MAX_W, period_s=900)
        if has_car:
            await follow(garage, await plug_in(garage, 1))

        async def is_asked_within(seconds):
            charger.calls.clear()
            await garage.wait(seconds)
            return bool(charger.profiles)

        # The pauses between the attempts are 5, 20, 60 and 300 s.
        assert await is_asked_within(50)
        assert await is_asked_within(50)
        assert not await is_asked_within(280)
        assert await is_asked_within(10) is has_car

    play(tmp_path, story)


def test_a_client_gets_no_grant_before_it_asks(tmp_path):
    async def story(garage):
        garage.define(limit_w=LIMIT_W, scheduler="equal_share")
        session = await plug_in(garage)
        await garage.wait(10)
        slot = garage.node.power.by_point[session["point_id"]].slots[session["point_id"]]
        assert slot.grant is None
        await follow(garage, session)
        assert slot.grant.power_w == MAX_W

    play(tmp_path, story)


def test_a_slow_station_that_replaces_no_profile_gets_its_cut(tmp_path):
    async def story(garage):
        charger = await charging_station(garage, LIMIT_W, quirks=(Quirk.NO_REPLACING, Quirk.PROFILE_TIMES_OUT))
        await garage.wait(120)
        assert charger.drawn_w == MAX_W
        garage.define(limit_w=HALF_W, scheduler="equal_share")
        await garage.wait(120)
        assert charger.drawn_w == HALF_W

    play(tmp_path, story, points=1)
