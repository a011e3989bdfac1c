"""A station that has forgotten its transaction, or never reports the end, doesn't block its point."""

import os
from asyncio import sleep
from pathlib import Path
from random import Random

import pytest

from nodes.domain.commands import PlugIn
from nodes.features.stations.ocpp.schemas import Version
from tests.nodes.features.stations.virtual_site import VERSIONS, VirtualSite, charging, play

pytestmark = pytest.mark.slow

both_versions = pytest.mark.parametrize("version", VERSIONS)


@both_versions
def test_a_free_connector_ends_the_session_and_a_late_stop_completes_its_bill(tmp_path: Path, version: Version) -> None:
    async def story(place: VirtualSite) -> None:
        box, session_id = await charging(place, version)
        await box.shows("Available")
        await sleep(35)
        session = await place.session(session_id)
        assert (session["status"], session["energy_wh"], session["stop_reason"]) == ("COMPLETED", 4_000, None)
        assert session_id in place.warning()
        assert (await place.point())["status"] == "AVAILABLE"
        await place.ask(PlugIn("rui"), status=201)
        assert len(box.heard(box.start_action)) == 1
        assert not box.heard(box.stop_action)
        await sleep(7_200)
        await box.end(5_300, ago_s=7_237)
        session = await place.session(session_id)
        assert (session["energy_wh"], session["cost_minor"], session["stop_reason"]) == (4_300, 4_300, "Local")

    play(tmp_path, story)


@pytest.mark.parametrize("status", ["Finishing", "Preparing", "Unavailable"])
def test_other_states_without_a_transaction_end_it_too_however_often_they_come(tmp_path: Path, status: str) -> None:
    async def story(place: VirtualSite) -> None:
        box, session_id = await charging(place, Version.V1_6)
        for _ in range(7):
            await box.shows(status)
            await sleep(5)
        assert (await place.session(session_id))["status"] == "COMPLETED"

    play(tmp_path, story)


@both_versions
def test_a_connector_that_is_available_for_a_moment_ends_nothing(tmp_path: Path, version: Version) -> None:
    async def story(place: VirtualSite) -> None:
        box, session_id = await charging(place, version)
        await box.shows("Available")
        await sleep(3)
        await box.shows("Charging")
        await sleep(3_600)
        assert (await place.session(session_id))["status"] == "ACTIVE"

    play(tmp_path, story)


@both_versions
def test_readings_outweigh_a_wrong_state_as_long_as_they_come(tmp_path: Path, version: Version) -> None:
    async def story(place: VirtualSite) -> None:
        box, session_id = await charging(place, version)
        await sleep(280)
        await box.shows("Available")
        for number, pause_s in enumerate((20, 300, 300), 1):
            await sleep(pause_s)
            await box.meter(5_000 + 100 * number)
        assert (await place.session(session_id))["status"] == "ACTIVE"
        await sleep(920)
        session = await place.session(session_id)
        assert (session["status"], session["energy_wh"]) == ("COMPLETED", 4_300)

    play(tmp_path, story)


@both_versions
@pytest.mark.parametrize("ahead_s", [0, 7_000])
def test_a_backlog_without_a_stop_ends_after_its_last_reading(tmp_path: Path, version: Version, ahead_s: int) -> None:
    """The connector's state comes before it. With a clock that is ahead, the readings look new."""

    async def story(place: VirtualSite) -> None:
        box = await place.box(version)
        await box.shows("Available")
        await box.begin(ago_s=7_200 - ahead_s)
        session_id = (await place.point())["session_id"]
        for number in range(1, 6):
            await sleep(15)
            await box.meter(1_000 + 500 * number, ago_s=7_200 - ahead_s - 600 * number)
        assert (await place.session(session_id))["status"] == "ACTIVE"
        await sleep(60)
        session = await place.session(session_id)
        assert (session["status"], session["energy_wh"]) == ("COMPLETED", 2_500)

    play(tmp_path, story)


@pytest.mark.parametrize("seed", range(int(os.environ.get("BACKLOG_SEEDS", "12"))))
def test_a_true_charge_without_a_stop_is_billed_whole_whatever_its_clock_says(tmp_path: Path, seed: int) -> None:
    """An hour at 6 kW arrives as a backlog, at any pace, and the node may restart before the charge is closed."""
    draw = Random(seed)
    ahead_s = draw.choice([0, draw.randint(1_800, 7_200), draw.randint(7_200, 200_000), -20 * 365 * 86_400])
    set_back_s = draw.choice([0, 0, 3_000])
    start_wh = draw.choice([0, 312_000])

    async def story(place: VirtualSite) -> None:
        box = await place.box(draw.choice(VERSIONS))
        await box.begin(register=start_wh, ago_s=3_700 - ahead_s)
        session_id = (await place.point())["session_id"]
        ago_s = 3_700 - ahead_s
        for number in range(1, 7):
            await sleep(pause_s := draw.randint(1, 120))
            ago_s += pause_s - 600 + (set_back_s if number == 2 else 0)
            await box.meter(start_wh + 1_000 * number, ago_s=ago_s)
        if draw.random() < 0.5:
            await place.restart()
            box.connect()
            await sleep(11)
        await box.shows("Available")
        await sleep(3_600)
        session = await place.session(session_id)
        assert (session["status"], session["energy_wh"]) == ("COMPLETED", 6_000)

    play(tmp_path, story)


def test_a_session_that_was_forgotten_while_the_node_was_down_ends(tmp_path: Path) -> None:
    async def story(place: VirtualSite) -> None:
        box, session_id = await charging(place, Version.V1_6)
        await place.restart()
        box.connect()
        await sleep(11)
        assert box.heard("TriggerMessage")
        await box.shows("Available")
        await sleep(35)
        assert (await place.session(session_id))["status"] == "COMPLETED"

    play(tmp_path, story)


@both_versions
def test_the_same_driver_is_not_told_that_a_forgotten_session_has_started(tmp_path: Path, version: Version) -> None:
    async def story(place: VirtualSite) -> None:
        box, session_id = await charging(place, version)
        await box.shows("Available")
        assert (await place.ask(PlugIn("ana"), status=409))["type"].endswith("station-not-ready")
        await sleep(35)
        assert (await place.ask(PlugIn("ana"), status=201))["id"] != session_id
        assert box.last_tag() == "ANA1"

    play(tmp_path, story)


@both_versions
@pytest.mark.parametrize("resumes", [True, False])
def test_a_boot_ends_the_session_unless_the_station_resumes_it(tmp_path: Path, version: Version, resumes: bool) -> None:
    """The car is still plugged in either way."""

    async def story(place: VirtualSite) -> None:
        box, session_id = await charging(place, version)
        box.replies["GetTransactionStatus"] = {"ongoingIndicator": resumes, "messagesInQueue": False}
        await box.boot()
        if resumes or not box.is_16:
            await box.shows("Charging")
        await sleep(35)
        assert (await place.session(session_id))["status"] == ("ACTIVE" if resumes else "COMPLETED")

    play(tmp_path, story)


@pytest.mark.parametrize("version", VERSIONS)
@pytest.mark.parametrize("reply", ["Accepted", "Rejected"])
def test_a_start_that_its_driver_repeats_reaches_the_station(tmp_path: Path, version: Version, reply: str) -> None:
    """A station may stop waiting for the car without a word."""

    async def story(place: VirtualSite) -> None:
        box = await place.box(version)
        session = await place.ask(PlugIn("bia"))
        await sleep(170)
        box.replies[box.start_action] = reply
        for _ in range(2):
            await place.ask(PlugIn("bia"), status=200)
        assert len(box.heard(box.start_action)) == 2
        await sleep(170)
        assert (await place.point())["session_id"] == session["id"]
        await sleep(15)
        assert (await place.point())["session_id"] is None

    play(tmp_path, story)


@pytest.mark.parametrize(
    ("reply", "status"),
    [({"ongoingIndicator": False}, "COMPLETED"), ({"ongoingIndicator": True}, "ACTIVE"), ({}, "ACTIVE")],
)
def test_a_station_that_is_back_and_reports_no_state_is_asked(tmp_path: Path, reply: dict, status: str) -> None:
    async def story(place: VirtualSite) -> None:
        box, session_id = await charging(place, Version.V2_0_1)
        await box.shows("Charging")
        box.replies["GetTransactionStatus"] = reply | {"messagesInQueue": False}
        box.disconnect()
        await sleep(600)
        box.connect()
        await box.call("Heartbeat")
        await sleep(45)
        assert (await place.session(session_id))["status"] == status

    play(tmp_path, story)
