"""A site with stations and cars as they really are."""

import asyncio
from pathlib import Path
from typing import Any

import pytest

from nodes.domain.commands import PlugIn
from nodes.features.stations.ocpp.schemas import CallFailed, ErrorCode, Version
from nodes.requests.actions import FollowPower
from sim.scenario.stations.quirks import Quirk
from tests.nodes.features.site_power.garage import MAX_W, OVERLOAD_MS, SITE, Charger, Garage, play
from tests.nodes.features.stations.virtual_site import VERSIONS

pytestmark = pytest.mark.slow

LIMIT_W = 13_800
"""20 A on three phases."""
MIN_W = 4_140
HALF_W = 6_900
OWN_W = 5_520


async def _add(garage: Garage, quirks: str = "", version: Version = Version.V1_6, **model: Any) -> Charger:
    return await garage.add(version, quirks=tuple(map(Quirk, quirks.split())), **model)


async def _join(garage: Garage, **more: Any) -> None:
    garage.define(**{"limit_w": LIMIT_W, "scheduler": "equal_share"} | more)
    await garage.wait(70)


def _alerts(garage: Garage) -> dict[str, str]:
    found = garage.node.alerts.conditions.present({}, garage.clock.now_ms())
    return {each.subject: each.details.fault or "" for each in found if each.kind == "site_problem"}


def _findings(garage: Garage) -> Any:
    return garage.node.power.findings(SITE)["points"][0]


def _refuse(charger: Charger, is_refused: Any) -> None:
    """Have a station answer the calls that a function selects with NotImplemented."""
    respond = charger.station.dialect.respond

    async def choosy(action: str, payload: Any) -> Any:
        if is_refused(action, payload):
            raise CallFailed(ErrorCode.NOT_IMPLEMENTED, action)
        return await respond(action, payload)

    charger.station.dialect.respond = choosy


@pytest.mark.parametrize("version", VERSIONS)
@pytest.mark.parametrize(
    ("quirks", "profile"),
    [
        ("only-relative own-limit", "TxDefaultProfile and TxProfile, Relative, in A, at stack level 0."),
        ("only-defaults only-watts", "TxDefaultProfile only, Absolute, in W, at stack level 0."),
        ("no-replacing", "TxDefaultProfile and TxProfile, Absolute, in A, at stack level 0, cleared before the next."),
    ],
)
def test_the_form_that_a_station_takes_is_found_and_kept(
    tmp_path: Path, version: Version, quirks: str, profile: str
) -> None:
    async def story(garage: Garage) -> None:
        odd = await _add(garage, quirks, version)
        usual = await _add(garage)
        await _join(garage)
        await odd.arrive()
        await garage.wait(60)
        assert odd.drawn_w == MAX_W
        await usual.arrive()
        await garage.wait(90)
        assert (garage.drawn_w(), garage.peak_w) == ([HALF_W, HALF_W], LIMIT_W)
        await garage.stop()
        await garage.start()
        assert _findings(garage)["profile"] == profile
        odd.connect()
        usual.connect()
        await garage.wait(30)
        assert (garage.drawn_w(), garage.state()["problems"]) == ([HALF_W, HALF_W], [])

    play(tmp_path, story)


def test_a_grant_that_was_sent_as_a_default_counts_after_its_transaction(tmp_path: Path) -> None:
    async def story(garage: Garage) -> None:
        odd = await _add(garage, "only-defaults")
        usual = await _add(garage)
        await _join(garage)
        await odd.arrive()
        await garage.wait(60)
        odd.is_deaf = True
        odd.station.unplug(1)
        await garage.wait(5)
        await odd.arrive()
        await usual.arrive()
        await garage.wait(120)
        assert garage.drawn_w() == [MAX_W, 0]
        odd.is_deaf = False
        odd.station.unplug(1)
        await garage.wait(200)
        assert (garage.of_points("counted_w"), garage.peak_w) == ([0, MAX_W], MAX_W)

    play(tmp_path, story)


@pytest.mark.parametrize("behind_s", [0, 600, 3_600, 86_400])
@pytest.mark.parametrize("quirks", ["", "only-relative"])
def test_a_grant_falls_on_time_without_the_node(tmp_path: Path, quirks: str, behind_s: int) -> None:
    async def story(garage: Garage) -> None:
        charger = await _add(garage, quirks, behind_s=behind_s)
        await _join(garage, time_zone="UTC", schedule=[{"start": "07:10", "end": "08:00", "limit_w": OWN_W}])
        await charger.arrive()
        await garage.wait(60)
        await garage.stop()
        await garage.wait(330)
        assert charger.drawn_w == MAX_W
        await garage.wait(110)
        assert charger.drawn_w == OWN_W
        await garage.start()

    play(tmp_path, story, points=1)


@pytest.mark.parametrize("version", VERSIONS)
def test_a_station_that_refuses_all_profiles_keeps_its_installers_limit(tmp_path: Path, version: Version) -> None:
    async def story(garage: Garage) -> None:
        odd = await _add(garage, "own-limit rejects-profiles", version)
        _ = await _add(garage)
        await garage.wait(5)
        await odd.arrive()
        await _join(garage)
        await garage.wait(400)
        assert (garage.peak_w, "ClearChargingProfile" in dict(odd.calls)) == (OWN_W, False)
        assert "If it has a profile of its own, remove that" in _alerts(garage)[odd.point_id]
        blocks = "The grid connection is used up: the node can't lower server1.p1. That leaves no power for server1.p2."
        assert garage.state()["problems"][0]["text"] == blocks

    play(tmp_path, story)


@pytest.mark.parametrize(("takes_zero", "drawn_w"), [(True, MAX_W), (False, OWN_W)])
def test_a_station_with_room_for_one_profile_gets_its_own_back_if_ours_fails(
    tmp_path: Path, takes_zero: bool, drawn_w: int
) -> None:
    async def story(garage: Garage) -> None:
        odd = await _add(garage, "own-limit")
        odd.station.configuration["MaxChargingProfilesInstalled"] = "1"

        def is_refused(_: str, payload: Any) -> bool:
            if (profile := payload.get("csChargingProfiles")) is None:
                return False
            is_zero = not profile["chargingSchedule"]["chargingSchedulePeriod"][0]["limit"]
            is_full = any(each.id != profile["chargingProfileId"] for each in odd.station.memory.profiles)
            return is_full or (is_zero and not takes_zero)

        _refuse(odd, is_refused)
        await _join(garage)
        await odd.arrive()
        await garage.wait(200)
        assert odd.drawn_w == drawn_w

    play(tmp_path, story, points=1)


@pytest.mark.parametrize(("most", "is_cleared"), [("1", True), ("100", False)])
def test_the_count_of_profiles_of_2_0_1_is_not_taken_for_their_maximum(
    tmp_path: Path, most: str, is_cleared: bool
) -> None:
    async def story(garage: Garage) -> None:
        odd = await _add(garage, "own-limit rejects-profiles", Version.V2_0_1)
        odd.station.configuration["MaxChargingProfilesInstalled"] = most
        await _join(garage)
        assert ("ClearChargingProfile" in dict(odd.calls)) is is_cleared

    play(tmp_path, story, points=1)


@pytest.mark.parametrize("version", VERSIONS)
def test_an_idle_dc_charger_that_rejects_phases_leaves_the_power_to_a_wallbox(tmp_path: Path, version: Version) -> None:
    async def story(garage: Garage) -> None:
        await _add(garage, "rejects-phases", version, standard="CHADEMO")
        wallbox = await _add(garage, power_w=MAX_W)
        await _join(garage)
        await wallbox.arrive()
        await garage.wait(70)
        assert wallbox.drawn_w == MAX_W

    play(tmp_path, story, max_w=50_000)


def test_a_check_advises_no_hardware_limit_at_which_no_car_charges(tmp_path: Path) -> None:
    async def story(garage: Garage) -> None:
        for _ in garage.points:
            await _add(garage)
        await _join(garage, limit_w=HALF_W)
        assert "to the minimum of 6 A, and switch some points off" in _findings(garage)["advice"][-1]

    play(tmp_path, story)


def test_a_foreign_default_that_cannot_be_overridden_is_cleared_after_ours_is_accepted(tmp_path: Path) -> None:
    async def story(garage: Garage) -> None:
        odd = await _add(garage, "own-limit stack-level-zero")
        _refuse(odd, lambda action, _: action == "GetCompositeSchedule")
        await _join(garage)
        actions = [action for action, _ in odd.calls if "Profile" in action]
        assert (actions[0], [each.id for each in odd.station.memory.profiles]) == ("SetChargingProfile", [2])

    play(tmp_path, story, points=1)


@pytest.mark.parametrize(
    ("quirks", "phases", "version"),
    [
        ("no-register", 3, Version.V1_6),
        ("no-register odd-samples", 3, Version.V2_0_1),
        ("odd-samples", 1, Version.V1_6),
        ("still-register", 3, Version.V2_0_1),
        ("rare-readings", 3, Version.V2_0_1),
        ("rare-readings all-keys", 1, Version.V1_6),
    ],
)
def test_every_reading_that_shows_an_excess_is_used(tmp_path: Path, quirks: str, phases: int, version: Version) -> None:
    async def story(garage: Garage) -> None:
        odd = await _add(garage, f"ignores-profiles {quirks}", version)
        await _join(garage, limit_w=None, limit_a=8)
        await odd.arrive(phases=phases)
        await garage.wait(OVERLOAD_MS / 1000 - 60)
        assert garage.of_points("state") == ["DISOBEYING"]

    play(tmp_path, story, points=1)


@pytest.mark.parametrize("version", VERSIONS)
def test_readings_that_name_the_previous_transaction_show_an_excess(tmp_path: Path, version: Version) -> None:
    async def story(garage: Garage) -> None:
        odd = await _add(garage, "ignores-profiles stale-id", version)
        await _join(garage, limit_w=None, limit_a=8)
        await odd.arrive()
        await garage.wait(10)
        odd.station.unplug(1)
        await garage.wait(10)
        await odd.arrive()
        await garage.wait(OVERLOAD_MS / 1000 - 60)
        assert garage.of_points("state") == ["DISOBEYING"]

    play(tmp_path, story, points=1)


@pytest.mark.parametrize("version", VERSIONS)
def test_a_limit_rises_although_readings_name_the_previous_transaction_and_refusals_come_late(
    tmp_path: Path, version: Version
) -> None:
    """No try of all forms ends with a refusal, because every third response is late."""

    async def story(garage: Garage) -> None:
        odd = await _add(garage, "profile-times-out stale-id", version)
        await _join(garage, limit_w=MIN_W, scheduler="fair")
        await odd.arrive()
        await garage.wait(300)
        odd.station.unplug(1)
        await garage.wait(300)
        await odd.arrive()
        await garage.wait(300)
        garage.define(limit_w=OWN_W, scheduler="fair")
        await garage.wait(400)
        assert odd.drawn_w == pytest.approx(OWN_W, rel=0.02)

    play(tmp_path, story, points=1)


@pytest.mark.parametrize(("quirk", "state"), [("", "CHARGING"), ("ignores-profiles", "DISOBEYING")])
def test_watt_hours_that_are_labelled_as_kwh_are_understood(tmp_path: Path, quirk: str, state: str) -> None:
    async def story(garage: Garage) -> None:
        odd = await _add(garage, f"wh-as-kwh {quirk}")
        odd.station.configuration["MeterValuesSampledData"] = ""
        await _join(garage, limit_w=OWN_W)
        await odd.arrive()
        await garage.wait(240)
        assert (garage.of_points("state"), garage.state()["measured_w"]) == (
            [state],
            pytest.approx(odd.drawn_w, rel=0.02),
        )

    play(tmp_path, story, points=1)


def test_a_station_without_readings_is_shown_as_unverified(tmp_path: Path) -> None:
    async def story(garage: Garage) -> None:
        odd = await _add(garage, "rare-readings")
        _refuse(odd, lambda action, _: action == "TriggerMessage")
        await _join(garage)
        await odd.arrive()
        await garage.wait(200)
        assert (garage.of_points("state"), _findings(garage)["is_verified"]) == (["UNVERIFIED"], False)
        assert "gives no readings" in _alerts(garage)[odd.point_id]
        assert "Set the interval of meter values to 60 s." in _findings(garage)["advice"]

    play(tmp_path, story, points=1)


@pytest.mark.parametrize("measurands", ["Energy.Active.Import.Register,Power.Active.Import", ""])
@pytest.mark.parametrize("is_asked", [True, False])
def test_power_that_a_meter_still_shows_is_not_handed_on(tmp_path: Path, measurands: str, is_asked: bool) -> None:
    async def story(garage: Garage) -> None:
        odd = await _add(garage, "ignores-profiles")
        usual = await _add(garage)
        odd.station.configuration["MeterValuesSampledData"] = measurands
        _refuse(odd, lambda action, _: action == "TriggerMessage" and not is_asked)
        await _join(garage)
        await odd.arrive()
        await garage.wait(200)
        await usual.arrive()
        await garage.wait(400)
        assert (garage.peak_w, garage.of_points("state"), garage.of_points("reason")[1]) == (
            MAX_W,
            ["DISOBEYING", "WAITING"],
            "blocked",
        )

    play(tmp_path, story)


@pytest.mark.parametrize("version", VERSIONS)
@pytest.mark.parametrize(
    ("quirk", "words"),
    [("drops-grant", "stays suspended"), ("ends-at-zero", "ends charges"), ("starts-with-energy", "TxStartPoint")],
)
def test_a_limit_of_0_that_prevents_charging_raises_an_alert_whose_cure_works(
    tmp_path: Path, version: Version, quirk: str, words: str
) -> None:
    async def story(garage: Garage) -> None:
        odd = await _add(garage, quirk, version)
        usual = await _add(garage)
        await _join(garage)
        await usual.arrive()
        await garage.wait(30)
        await odd.arrive()
        await garage.wait(200)
        assert (odd.drawn_w, list(_alerts(garage))) == (0, [odd.point_id])
        assert words in (odd.warning or "")
        assert "reserved_w of 4140" in _alerts(garage)[odd.point_id]
        odd.station.unplug(1)
        await _join(garage, points=[{"point_id": odd.point_id, "reserved_w": MIN_W}, usual.point_id])
        await odd.arrive()
        await garage.wait(200)
        assert (odd.drawn_w > MIN_W, _alerts(garage), garage.peak_w <= LIMIT_W) == (True, {}, True)

    play(tmp_path, story)


def test_a_car_that_needs_10_amperes_gets_them(tmp_path: Path) -> None:
    async def story(garage: Garage) -> None:
        choosy = await _add(garage, "choosy-cars")
        usual = await _add(garage)
        await _join(garage, limit_w=12_420)  # 18 A
        await choosy.arrive()
        await garage.wait(130)
        await usual.arrive()
        await garage.wait(120)
        assert garage.drawn_w() == [0, 6_210]
        await garage.wait(300)
        assert garage.drawn_w() == [7_590, 4_830]

    play(tmp_path, story)


@pytest.mark.parametrize("quirk", ["still-register", "no-register"])
def test_a_car_is_not_paused_while_current_flows(tmp_path: Path, quirk: str) -> None:
    async def story(garage: Garage) -> None:
        odd = await _add(garage, quirk)
        usual = await _add(garage)
        await _join(garage)
        await odd.arrive()
        await usual.arrive()
        await garage.wait(900)
        assert (garage.drawn_w(), garage.of_points("measured_w")[0]) == ([HALF_W, HALF_W], HALF_W)

    play(tmp_path, story)


def test_a_car_that_sleeps_from_the_start_is_reported(tmp_path: Path) -> None:
    async def story(garage: Garage) -> None:
        charger = await _add(garage, "sleeping-cars")
        await _join(garage, time_zone="UTC", schedule=[{"start": "06:00", "end": "07:15", "limit_w": 0}])
        await charger.arrive()
        await garage.wait(1_300)
        assert garage.of_points("state") == ["NOT_RESUMING"]
        assert "has taken nothing since it came" in _alerts(garage)[charger.point_id]

    play(tmp_path, story, points=1)


@pytest.mark.parametrize("version", VERSIONS)
def test_a_check_cuts_each_car_and_stays_within_the_limit(tmp_path: Path, version: Version) -> None:
    async def story(garage: Garage) -> None:
        slow = await _add(garage, "", version, reaction_s=25)
        usual = await _add(garage)
        await _join(garage)
        slow.disconnect()
        await garage.wait(5)
        slow.connect()
        await slow.arrive()
        await usual.arrive()
        await garage.wait(200)
        garage.node.power.controllers[SITE].check()
        await garage.wait(30)
        assert garage.node.power.findings(SITE)["is_running"]
        await garage.wait(120)
        assert (garage.node.power.findings(SITE)["is_running"], garage.drawn_w()) == (False, [HALF_W, HALF_W])
        assert garage.peak_w <= LIMIT_W
        found = _findings(garage)
        assert 25 <= int(found.pop("cut").removeprefix("Followed within ").removesuffix(" s.")) <= 30
        assert found == {
            "point_id": slow.point_id,
            "station_id": "CP1",
            "is_verified": True,
            "profile": "TxDefaultProfile and TxProfile, Absolute, in A, at stack level 0.",
            "readings": "Energy, power, current, every 60 s, and when asked.",
            "offline": "It keeps its last limit. A new car gets 0 W.",
            "advice": [],
        }

    play(tmp_path, story)


def test_a_station_that_forgets_its_limits_is_found_out_without_a_car(tmp_path: Path) -> None:
    async def story(garage: Garage) -> None:
        odd = await _add(garage, "loses-profiles")
        await _join(garage, limit_w=OWN_W)
        odd.disconnect()
        await garage.wait(5)
        odd.connect()
        await garage.wait(20)
        assert _findings(garage)["offline"] == "It forgets its limits."
        assert _findings(garage)["advice"][0].endswith(
            "limit its hardware to 8 A: the fuses hold that at all points at once."
        )

    play(tmp_path, story, points=1)


def test_a_station_gets_no_grant_before_it_is_on_disk(tmp_path: Path) -> None:
    async def story(garage: Garage) -> None:
        charger = await _add(garage)
        await _join(garage, limit_w=OWN_W)
        await charger.arrive()
        await garage.wait(70)
        with garage.stalled_disk():
            garage.define(limit_w=LIMIT_W)
            await garage.wait(20)
            assert (garage.of_points("counted_w"), charger.drawn_w) == ([MAX_W], OWN_W)
        await garage.wait(20)
        assert charger.drawn_w == MAX_W

    play(tmp_path, story, points=1)


def test_an_http_client_learns_of_no_grant_before_it_is_on_disk(tmp_path: Path) -> None:
    async def story(garage: Garage) -> None:
        garage.define(limit_w=LIMIT_W)
        session = await garage.ask(garage.points[0], PlugIn("ana", duration_s=3_600))
        await garage.wait(5)
        with garage.stalled_disk():
            asking = asyncio.ensure_future(garage.ask(garage.points[0], FollowPower(session["id"], None)))
            await garage.wait(5)
            assert (garage.of_points("counted_w"), asking.done()) == ([MAX_W], False)
        assert (await asking)["power"]["limit_w"] == MAX_W

    play(tmp_path, story, points=1)


def test_asking_for_readings_does_not_keep_a_session_whose_stop_is_lost(tmp_path: Path) -> None:
    async def story(garage: Garage) -> None:
        charger = await _add(garage, "no-stop rare-readings")
        await _join(garage)
        await charger.arrive()
        await garage.wait(170)
        charger.station.unplug(1)
        charger.calls.clear()
        await garage.wait(170)
        assert garage.of_points("state") == ["IDLE"]
        assert "MeterValues" not in [payload.get("requestedMessage") for _, payload in charger.calls]

    play(tmp_path, story, points=1)


def test_a_check_waits_until_the_form_of_grants_is_found(tmp_path: Path) -> None:
    async def story(garage: Garage) -> None:
        charger = await _add(garage, "only-defaults")
        await _join(garage)
        await charger.arrive()
        await garage.wait(5)
        assert "no limit of a charge accepted yet" in _findings(garage)["profile"]
        garage.node.power.controllers[SITE].check()
        while garage.node.power.findings(SITE)["is_running"]:
            await garage.wait(5)
        assert _findings(garage)["profile"].startswith("TxDefaultProfile only")

    play(tmp_path, story, points=1)


def test_samples_that_are_labelled_as_kwh_are_billed_as_wh(tmp_path: Path) -> None:
    async def story(garage: Garage) -> None:
        charger = await _add(garage, "wh-as-kwh")
        await garage.wait(5)
        await charger.arrive(power_w=1_200)
        await garage.wait(190)
        assert garage.node.actor.point(charger.point_id).session.energy_wh == pytest.approx(60, abs=1)

    play(tmp_path, story, points=1)
