"""A site's controller with simulated stations, and with clients over HTTP."""

import asyncio
from dataclasses import replace
from pathlib import Path
from typing import Any

import orjson
import pytest

from nodes.domain.commands import Meter, PlugIn, StateNeeds, Stop
from nodes.domain.sites.site import GridLimit, MeterValue
from nodes.domain.stations.station import Card
from nodes.features.site_power.queries import load as load_sites
from nodes.features.site_power.safety import Outcome
from nodes.features.stations.ocpp.schemas import Version
from nodes.features.stations.ocpp.times import time_text
from nodes.requests.actions import FollowPower, ReadSession
from sim.city.battery import linear_taper
from sim.city.charger.energy import Vehicle
from sim.scenario.stations.quirks import Quirk
from tests.nodes.features.site_power.garage import (
    LIMIT_W,
    MAX_W,
    OVERLOAD_MS,
    SITE,
    Garage,
    forget_profiles,
    play,
    two_cars,
)
from tests.nodes.features.stations.virtual_site import VERSIONS

pytestmark = pytest.mark.slow

MIN_W = 4_140


@pytest.mark.parametrize("version", VERSIONS)
def test_cars_share_the_limit_and_one_is_lowered_before_the_other_starts(tmp_path: Path, version: Version) -> None:
    async def story(garage: Garage) -> None:
        first, second = await two_cars(garage, version)
        assert (garage.drawn_w(), garage.peak_w) == ([6_900, 6_900], LIMIT_W)
        assert garage.of_points("reason") == ["shared", "shared"]
        first.station.unplug(1)
        await garage.wait(300)
        assert garage.drawn_w() == [0, MAX_W]
        assert garage.of_points("state") == ["IDLE", "CHARGING"]
        assert garage.state()["measured_w"] == pytest.approx(MAX_W, rel=0.01)
        purposes = [profile["chargingProfilePurpose"] for profile in second.profiles]
        assert purposes == ["TxDefaultProfile", "TxProfile", "TxProfile"]
        second.station.unplug(1)
        await garage.wait(35)
        controller = garage.node.power.controllers[SITE]
        assert (controller._timer, site_tasks(), garage.state()["counted_w"]) == (None, [], 0)

    play(tmp_path, story)


def test_a_site_that_pauses_between_its_steps_keeps_its_limit(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("nodes.features.site_power.controller._POINTS_AT_ONCE", 0)

    async def story(garage: Garage) -> None:
        first, _ = await two_cars(garage, Version.V1_6)
        assert (garage.drawn_w(), garage.peak_w) == ([6_900, 6_900], LIMIT_W)
        first.station.unplug(1)
        await garage.wait(300)
        assert garage.drawn_w() == [0, MAX_W]

    play(tmp_path, story)


def test_a_restart_before_a_station_is_trusted_does_not_clear_its_default(tmp_path: Path) -> None:
    """The station would give its full power until the next default arrives."""

    async def story(garage: Garage) -> None:
        charger = await garage.add()
        garage.define(limit_w=LIMIT_W)
        await garage.wait(20)
        assert "ClearChargingProfile" in dict(charger.calls)
        await garage.stop()
        await garage.start()
        charger.calls.clear()
        charger.connect()
        await garage.wait(100)
        assert len(charger.profiles) == 1
        assert "ClearChargingProfile" not in dict(charger.calls)

    play(tmp_path, story)


@pytest.mark.parametrize("is_connected", [False, True])
def test_a_station_that_cannot_be_reached_keeps_its_share_also_after_a_restart(
    tmp_path: Path, is_connected: bool
) -> None:
    async def story(garage: Garage) -> None:
        first = await garage.add()
        second = await garage.add(Version.V2_0_1)
        garage.define(limit_w=LIMIT_W, scheduler="equal_share")
        await garage.wait(70)
        await first.arrive()
        await garage.wait(20)
        await garage.stop()
        await garage.start()
        second.connect()
        if is_connected:
            first.is_deaf = True
            first.connect()
        await garage.wait(15)
        await second.arrive()
        await garage.wait(200)
        assert (garage.drawn_w(), garage.of_points("state")) == ([MAX_W, 0], ["OFFLINE", "WAITING"])
        first.disconnect()
        first.is_deaf = False
        await garage.wait(5)
        first.connect()
        await garage.wait(100)
        assert (garage.drawn_w(), garage.peak_w) == ([6_900, 6_900], LIMIT_W)

    play(tmp_path, story)


@pytest.mark.parametrize("version", [Version.V1_6, Version.V2_0_1])
@pytest.mark.parametrize("away_s", [0, 300])
def test_a_grant_that_a_restore_has_lost_overloads_nothing(tmp_path: Path, version: Version, away_s: int) -> None:
    async def story(garage: Garage) -> None:
        first = await garage.add(version)
        second = await garage.add(version)
        garage.define(limit_w=LIMIT_W, scheduler="equal_share")
        await garage.wait(70)
        garage.back_up()
        await first.arrive()
        await garage.wait(100)
        assert garage.drawn_w() == [MAX_W, 0]
        await garage.stop()
        garage.restore()
        await garage.start()
        second.connect()
        await garage.wait(5)
        await second.arrive()
        await garage.wait(away_s)
        first.connect()
        await garage.wait(300)
        assert garage.peak_w <= LIMIT_W
        assert garage.drawn_w()[1] > 0

    play(tmp_path, story)


@pytest.mark.parametrize("behind_s", [0, 7_200])
def test_a_scheduled_limit_holds_without_the_node(tmp_path: Path, behind_s: int) -> None:
    async def story(garage: Garage) -> None:
        charger = await garage.add(behind_s=behind_s)
        schedule = [{"start": "07:10", "end": "08:00", "limit_w": 5_520}]  # it is 07:00
        garage.define(limit_w=LIMIT_W, time_zone="UTC", schedule=schedule)
        await garage.wait(70)
        await charger.arrive()
        await garage.wait(60)
        await garage.stop()
        await garage.wait(330)
        assert charger.drawn_w == MAX_W
        await garage.wait(110)
        assert charger.drawn_w == 5_520
        await garage.start()

    play(tmp_path, story, points=1)


@pytest.mark.long
def test_power_that_depends_on_a_meter_is_renewed_while_it_reports(tmp_path: Path) -> None:
    async def story(garage: Garage) -> None:
        charger = await garage.add(Version.V2_0_1)
        garage.define(limit_w=20_000, meter={"firm_limit_w": MIN_W})
        await garage.wait(70)
        await charger.arrive()
        for _ in range(24):
            garage.node.sites.push(SITE, MeterValue(at_ms=garage.clock.now_ms(), power_w=2_000))
            await garage.wait(30)
            assert charger.drawn_w == MAX_W
        assert len(charger.profiles) <= 4
        charger.disconnect()
        await garage.wait(510)
        assert charger.drawn_w == MIN_W
        await garage.wait(90)
        assert "no recent value" in garage.state()["problems"][0]["text"]

    play(tmp_path, story, points=1)


def test_a_grid_limit_cuts_at_once_and_ends_by_itself(tmp_path: Path) -> None:
    async def story(garage: Garage) -> None:
        await two_cars(garage)
        now_ms = garage.clock.now_ms()
        site = garage.node.sites.all()[0]
        limit = GridLimit(name="peak", start_ms=now_ms, end_ms=now_ms + 300_000, limit_w=MIN_W)
        garage.node.sites.change(replace(site, grid_limits=(limit,)))
        await garage.wait(15)
        assert (garage.drawn_w(), garage.of_points("reason")) == ([MIN_W, 0], ["grid", "grid"])
        await garage.wait(300)
        assert garage.drawn_w() == [6_900, 6_900]

    play(tmp_path, story)


@pytest.mark.parametrize("version", VERSIONS)
@pytest.mark.parametrize(("quirk", "state"), [("rejects-profiles", "UNMANAGED"), ("ignores-profiles", "DISOBEYING")])
def test_a_station_that_keeps_no_limit_counts_with_its_maximum(
    tmp_path: Path, version: Version, quirk: str, state: str
) -> None:
    async def story(garage: Garage) -> None:
        good = await garage.add(version)
        bad = await garage.add(version, quirks=(Quirk(quirk),))
        garage.define(limit_w=MAX_W + MIN_W, scheduler="equal_share")
        await garage.wait(70)
        await good.arrive()
        await bad.arrive()
        await garage.wait(OVERLOAD_MS / 1000)
        assert (garage.drawn_w(), garage.of_points("state")) == ([MIN_W, MAX_W], ["CHARGING", state])
        assert "counts with its maximum of 11,040 W" in (bad.warning or "")
        assert good.warning is None
        assert f'recarga_site_points{{site="{SITE}",state="{state}"}} 1.0' in garage.node.metrics.text().decode()

    play(tmp_path, story)


def test_two_connectors_with_the_same_transaction_id_get_their_shares(tmp_path: Path) -> None:
    async def story(garage: Garage) -> None:
        charger = await garage.add(connectors=2, quirks=(Quirk.ID_MINUS_ONE,))
        await garage.operator.put("CP1", None, dict(zip("12", garage.points, strict=True)), None)
        await garage.operator.put_card(Card(id_tag="SECOND", driver_id="second", created_ms=0))
        garage.define(limit_w=LIMIT_W, scheduler="equal_share")
        await garage.wait(70)
        await charger.arrive()
        charger.station.plug_in(2, Vehicle(capacity_wh=500_000, power_w=MAX_W))
        assert await charger.station.present_card(2, "SECOND")
        await garage.wait(300)
        now_ms = charger.station.clock.now_ms()
        assert [round(each.read(now_ms).power_w) for each in charger.station.connectors.values()] == [6_900, 6_900]

    play(tmp_path, story)


def test_the_backlog_of_a_station_whose_clock_is_ahead_shows_no_excess(tmp_path: Path) -> None:
    """Its readings all get the time of their arrival."""

    async def story(garage: Garage) -> None:
        charger = await garage.add(behind_s=-600)
        garage.define(limit_w=6_900)
        await garage.wait(70)
        await charger.arrive()
        await garage.wait(200)
        charger.disconnect()
        await garage.wait(300)
        charger.connect()
        for _ in range(8):
            await garage.wait(30)
            assert (garage.drawn_w(), garage.of_points("state")) == ([6_900], ["CHARGING"])

    play(tmp_path, story, points=1)


def test_a_distrusted_station_gets_no_trial_where_one_without_limits_fills_the_site(tmp_path: Path) -> None:
    async def story(garage: Garage) -> None:
        forgetful = await garage.add()
        refusing = await garage.add(quirks=(Quirk.REJECTS_PROFILES,))
        garage.define(limit_w=LIMIT_W)
        await garage.wait(70)
        await forgetful.arrive()
        await refusing.arrive()
        forget_profiles(forgetful)
        await garage.wait(OVERLOAD_MS / 1000)
        garage.peak_w = 0
        await garage.wait(300)
        assert (garage.peak_w, garage.of_points("state")) == (MAX_W, ["DISOBEYING", "UNMANAGED"])

    play(tmp_path, story)


def test_two_distrusted_stations_do_not_keep_each_other_from_their_trials(tmp_path: Path) -> None:
    async def story(garage: Garage) -> None:
        for charger in await two_cars(garage):
            forget_profiles(charger)
        await garage.wait(900)
        assert (garage.of_points("state"), garage.drawn_w()) == (["CHARGING"] * 2, [6_900, 6_900])

    play(tmp_path, story)


def test_a_station_that_has_lost_its_profiles_gets_them_again_and_is_trusted_again(tmp_path: Path) -> None:
    async def story(garage: Garage) -> None:
        first, _ = await two_cars(garage)
        forget_profiles(first)
        states = []
        for _ in range(20):
            await garage.wait(30)
            states.append(garage.of_points("state")[0])
        assert "DISOBEYING" in states
        assert (states[-1], first.warning, garage.drawn_w()) == ("CHARGING", None, [6_900, 6_900])

    play(tmp_path, story)


@pytest.mark.parametrize("version", VERSIONS)
@pytest.mark.parametrize("quirk", ["only-watts", "only-amperes", "stack-level-zero", "profile-times-out"])
@pytest.mark.long
def test_stations_with_limits_of_their_own_get_their_share(tmp_path: Path, version: Version, quirk: str) -> None:
    async def story(garage: Garage) -> None:
        charger = await garage.add(version, quirks=(Quirk(quirk),))
        garage.define(limit_w=7_000)
        await garage.wait(70)
        await charger.arrive()
        await garage.wait(300)
        assert charger.drawn_w == (7_000 if quirk == "only-watts" else 6_969)  # 10.1 A

    play(tmp_path, story, points=1)


@pytest.mark.parametrize(
    ("vehicle", "drawn_w"),
    [
        ({"power_w": 2_000}, [2_000, 9_660]),
        ({"soc_percent": 100}, [0, MAX_W]),
        ({"phases": 1}, [2_300, 6_900]),  # it takes all that it is offered, on one phase
    ],
)
def test_what_a_car_does_not_take_goes_to_the_others(tmp_path: Path, vehicle: Any, drawn_w: list[int]) -> None:
    async def story(garage: Garage) -> None:
        first = await garage.add()
        second = await garage.add()
        garage.define(limit_w=LIMIT_W, scheduler="equal_share")
        await garage.wait(70)
        await first.arrive(**vehicle)
        await second.arrive()
        await garage.wait(840)
        assert garage.drawn_w() == drawn_w

    play(tmp_path, story)


@pytest.mark.long
def test_a_car_that_took_nothing_is_offered_power_again(tmp_path: Path) -> None:
    async def story(garage: Garage) -> None:
        first = await garage.add()
        second = await garage.add()
        garage.define(limit_w=LIMIT_W, scheduler="equal_share")
        await garage.wait(70)
        await first.arrive(soc_percent=100)
        await second.arrive()
        await garage.wait(780)
        assert (garage.of_points("granted_w")[0], garage.of_points("reason")[0]) == (0, "car")
        vehicle = first.station.connectors[1].vehicle
        assert vehicle is not None
        vehicle.soc_percent = 10
        await garage.wait(1_500)
        assert garage.drawn_w() == [6_900, 6_900]

    play(tmp_path, story)


@pytest.mark.parametrize("version", VERSIONS)
def test_points_join_and_leave_while_cars_charge(tmp_path: Path, version: Version) -> None:
    async def story(garage: Garage) -> None:
        first = await garage.add(version)
        second = await garage.add(version)
        await garage.wait(5)
        await first.arrive()
        await second.arrive()
        garage.define(limit_w=LIMIT_W, scheduler="equal_share")
        await garage.wait(300)
        assert garage.drawn_w() == [6_900, 6_900]
        response = await garage.operator.command("CP1", "ClearChargingProfile", {})
        assert (response.status, "is in a site" in orjson.loads(response.body)["detail"]) == (422, True)
        garage.define(limit_w=MIN_W, points=[first.point_id])
        await garage.wait(15)
        assert garage.drawn_w() == [MIN_W, MAX_W]
        first.disconnect()
        garage.node.sites.define((), deleted=[SITE])
        await garage.stop()
        await garage.start()
        first.connect()
        await garage.wait(30)
        assert (garage.drawn_w(), first.station.memory.profiles) == ([MAX_W, MAX_W], [])
        await garage.stop()
        await garage.start()
        assert not garage.node.actor.recovered(load_sites).allotments

    play(tmp_path, story)


def test_a_reserved_share_is_kept_free_and_needs_no_node(tmp_path: Path) -> None:
    async def story(garage: Garage) -> None:
        first = await garage.add()
        second = await garage.add()
        garage.define(limit_w=LIMIT_W, points=[first.point_id, {"point_id": second.point_id, "reserved_w": MIN_W}])
        await garage.wait(70)
        await first.arrive()
        second.is_deaf = True
        await second.arrive()
        await garage.wait(200)
        assert garage.drawn_w()[1] == MIN_W
        assert garage.peak_w <= LIMIT_W

    play(tmp_path, story)


async def _follow(garage: Garage, session: Any, applied: Any = None) -> Any:
    action = FollowPower(session["id"], None if applied is None else applied["version"])
    return (await garage.ask(session["point_id"], action))["power"]


def test_an_http_session_is_raised_only_when_the_other_has_acknowledged_its_cut(tmp_path: Path) -> None:
    async def story(garage: Garage) -> None:
        garage.define(limit_w=LIMIT_W, scheduler="equal_share")
        first = await garage.ask(garage.points[0], PlugIn("ana", duration_s=3_600))
        full = await _follow(garage, first)
        assert full == {"version": 1, "limit_w": MAX_W, "until_ms": None, "then_w": MAX_W, "reason": None}
        second = await garage.ask(garage.points[1], PlugIn("bia", duration_s=3_600))
        waiting = await _follow(garage, second)
        assert (waiting["limit_w"], waiting["reason"]) == (0, "starting")
        await garage.stop()
        await garage.start()
        cut = await _follow(garage, first, full)
        assert (cut["limit_w"], (await _follow(garage, second, waiting))["limit_w"]) == (6_900, 0)
        await _follow(garage, first, cut)
        assert (await garage.ask(garage.points[1], ReadSession(second["id"])))["power"]["limit_w"] == 6_900
        await garage.ask(garage.points[0], Stop(first["id"], 10))
        assert ((await _follow(garage, first))["reason"], garage.of_points("counted_w")[0]) == ("ended", 0)
        assert "power" not in await garage.ask(garage.points[0], ReadSession(first["id"]))

    play(tmp_path, story)


def test_an_http_session_that_does_not_ask_or_takes_more_counts_with_its_maximum(tmp_path: Path) -> None:
    async def story(garage: Garage) -> None:
        garage.define(limit_w=MAX_W + MIN_W)
        silent = await garage.ask(garage.points[0], PlugIn("ana", duration_s=3_600))
        await garage.wait(65)
        greedy = await garage.ask(garage.points[1], PlugIn("bia", duration_s=3_600))
        assert (await _follow(garage, greedy, await _follow(garage, greedy)))["limit_w"] == MIN_W
        for minute in (1, 2):
            await garage.wait(60)
            await garage.ask(garage.points[1], Meter(greedy["id"], minute * 181))
        await garage.wait(5)
        assert garage.of_points("state") == ["UNMANAGED", "DISOBEYING"]
        assert "may be overloaded by 6,900 W" in garage.state()["problems"][0]["text"]
        await _follow(garage, silent, await _follow(garage, silent))
        await garage.ask(garage.points[1], Stop(greedy["id"], 400))
        await garage.wait(5)
        assert (garage.of_points("state"), garage.state()["problems"]) == (["CHARGING", "IDLE"], [])

    play(tmp_path, story)


@pytest.mark.parametrize("version", VERSIONS)
@pytest.mark.parametrize(("wanted_wh", "second_w"), [(1_000, MAX_W), (20_000, 0)])
def test_a_car_that_stops_with_its_stated_energy_gives_way_before_the_next_reading(
    tmp_path: Path, version: Version, wanted_wh: int, second_w: int
) -> None:
    """The first car stops after 1 kWh. If it has asked for much more, that may be a pause."""

    async def story(garage: Garage) -> None:
        first = await garage.add(version)
        second = await garage.add(version)
        first.station.configuration["MeterValueSampleInterval"] = "3600"
        garage.define(limit_w=MAX_W, scheduler="earliest_deadline", period_s=300)
        await garage.wait(70)
        for hours, charger, vehicle in ((5, first, {"capacity_wh": 100_000, "soc_percent": 99}), (9, second, {})):
            await charger.arrive(**vehicle)
            await garage.wait(5)
            session = garage.node.actor.point(charger.point_id).session
            departure_ms = garage.clock.now_ms() + hours * 3_600_000
            needs = StateNeeds(session.id, departure_ms, wanted_wh if charger is first else 30_000)
            await garage.ask(charger.point_id, needs)
        first.station.connectors[1].vehicle.curve = linear_taper(1)
        first.station.charging.refresh()
        await garage.wait(200)
        assert garage.drawn_w() == [MAX_W, 0]
        await garage.wait(250)
        assert garage.drawn_w() == [0, second_w]

    play(tmp_path, story)


@pytest.mark.parametrize("version", VERSIONS)
@pytest.mark.long
def test_a_car_on_one_phase_at_a_station_that_ignores_profiles_is_noticed_from_its_current(
    tmp_path: Path, version: Version
) -> None:
    async def story(garage: Garage) -> None:
        charger = await garage.add(version, quirks=(Quirk.IGNORES_PROFILES,))
        charger.station.configuration["MeterValueSampleInterval"] = "900"
        garage.define(limit_a=8)
        await garage.wait(70)
        await charger.arrive(phases=1)
        await garage.wait(180)
        assert (charger.drawn_w, garage.of_points("state")) == (MAX_W / 3, ["DISOBEYING"])

    play(tmp_path, story, points=1)


@pytest.mark.parametrize("version", VERSIONS)
@pytest.mark.parametrize("reaction_s", [10, 55])
@pytest.mark.long
def test_power_is_handed_on_when_the_meter_shows_the_cut(tmp_path: Path, version: Version, reaction_s: int) -> None:
    async def story(garage: Garage) -> None:
        first = await garage.add(version, reaction_s=reaction_s)
        second = await garage.add(version, reaction_s=0)
        garage.define(limit_w=LIMIT_W, scheduler="equal_share")
        await garage.wait(70)
        await first.arrive()
        await garage.wait(250)
        await second.arrive()
        await garage.wait(reaction_s + 10)
        assert (garage.drawn_w(), garage.peak_w) == ([6_900, 6_900], LIMIT_W)

    play(tmp_path, story)


def test_a_foreign_default_is_overridden_and_an_installers_maximum_stays(tmp_path: Path) -> None:
    async def story(garage: Garage) -> None:
        charger = await garage.add()
        await garage.wait(5)
        for number, purpose, limit in ((7, "TxDefaultProfile", 16), (8, "ChargePointMaxProfile", 8)):
            schedule = {"chargingRateUnit": "A", "chargingSchedulePeriod": [{"startPeriod": 0, "limit": limit}]}
            profile = {"chargingProfileId": number, "stackLevel": 5, "chargingSchedule": schedule}
            profile |= {"chargingProfilePurpose": purpose, "chargingProfileKind": "Relative"}
            await garage.operator.command(
                "CP1", "SetChargingProfile", {"connectorId": 0, "csChargingProfiles": profile}
            )
        garage.define(limit_w=LIMIT_W)
        await garage.wait(70)
        charger.calls.clear()
        charger.disconnect()
        await garage.wait(5)
        charger.connect()
        await garage.wait(15)
        assert {each.id: each.stack_level for each in charger.station.memory.profiles} == {2: 99, 7: 5, 8: 5}
        assert [action for action, _ in charger.calls if "Profile" in action] == ["SetChargingProfile"]

    play(tmp_path, story, points=1)


def test_a_car_that_asks_for_power_gets_its_share_and_states_its_needs(tmp_path: Path) -> None:
    async def story(garage: Garage) -> None:
        first, _ = await two_cars(garage, Version.V2_0_1)
        leaves_ms = garage.clock.now_ms() + 3_600_000
        sent = len(first.profiles)
        car = {"energyAmount": 20_000, "evMinCurrent": 6, "evMaxCurrent": 16, "evMaxVoltage": 400}
        needs = {"requestedEnergyTransfer": "AC_three_phase", "departureTime": time_text(leaves_ms)}
        actor = garage.node.stations.actor("CP1")
        payload = {"evseId": 1, "chargingNeeds": needs | {"acChargingParameters": car}}
        assert await actor.respond(actor.dialect, "NotifyEVChargingNeeds", payload) == {"status": "Accepted"}
        session = await garage.ask(first.point_id, ReadSession(garage.of_points("session_id")[0]))
        assert (session["departure_ms"], session["wanted_wh"] - session["energy_wh"]) == (leaves_ms, 20_000)
        await garage.wait(30)
        assert (len(first.profiles), garage.drawn_w()) == (sent + 1, [6_900, 6_900])

    play(tmp_path, story)


@pytest.mark.long
def test_a_paused_car_that_does_not_resume_is_reported(tmp_path: Path) -> None:
    async def story(garage: Garage) -> None:
        charger = await garage.add(quirks=(Quirk.SLEEPING_CARS,))
        garage.define(limit_w=LIMIT_W, time_zone="UTC", schedule=[{"start": "07:10", "end": "07:25", "limit_w": 0}])
        await garage.wait(70)
        await charger.arrive()
        await garage.wait(2_000)
        assert garage.of_points("state") == ["NOT_RESUMING"]
        assert "doesn't resume charging" in (charger.warning or "")

    play(tmp_path, story, points=1)


def test_a_node_that_is_fenced_sends_nothing_more(tmp_path: Path) -> None:
    async def story(garage: Garage) -> None:
        first, second = await two_cars(garage)
        garage.node.events.fenced()
        first.calls.clear()
        second.station.unplug(1)
        await garage.wait(120)
        assert (first.calls, first.drawn_w, site_tasks()) == ([], 6_900, [])

    play(tmp_path, story)


def test_a_refused_grant_is_decided_anew_if_the_limit_has_fallen(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    async def story(garage: Garage) -> None:
        async def refuse(*_: object) -> Outcome:
            monkeypatch.undo()
            garage.define(limit_w=MIN_W)
            return Outcome.REFUSED

        charger = await garage.add()
        garage.define(limit_w=LIMIT_W)
        await garage.wait(70)
        monkeypatch.setattr(garage.node.stations.profiles, "set_grant", refuse)
        await charger.arrive()
        await garage.wait(30)
        assert charger.drawn_w == MIN_W

    play(tmp_path, story, points=1)


def site_tasks():
    return [task for task in asyncio.all_tasks() if task.get_name().startswith("site_")]
