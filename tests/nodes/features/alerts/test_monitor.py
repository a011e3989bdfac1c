"""Alerts open and close by themselves, and their webhooks are neither lost nor repeated. In virtual time."""

import asyncio
from dataclasses import replace
from pathlib import Path
from typing import Any

import orjson
import pytest

from nodes.domain.commands import ChangePoint, ClearFault, ReportFault
from nodes.domain.stations.station import Registration, Station
from nodes.features.alerts import conditions, monitor
from nodes.features.alerts.conditions import Disk
from nodes.features.stations.ocpp.schemas import Version
from nodes.ports import Outcome
from tests.nodes.features.site_power.garage import SITE, Garage, forget_profiles, two_cars
from tests.nodes.features.site_power.garage import play as play_in_garage
from tests.nodes.features.stations.virtual_site import ELSEWHERE, POINT, VirtualSite, charging, play

_DELIVERED = Outcome(204)
_DOWN = Outcome(None, "no connection")


class _Receiver:
    def __init__(self, key: str = "first", outcome: Outcome = _DELIVERED) -> None:
        self.key = self.name = key
        self.outcome = outcome
        self.refuses = "nothing"
        self.attempts: list[tuple[str, str]] = []
        self.messages: list[Any] = []

    async def post(self, message_id: str, body: str) -> Outcome:
        self.attempts.append((message_id, body))
        outcome = Outcome(400, "HTTP 400") if self.refuses in body else self.outcome
        if outcome.error is None:
            self.messages.append(orjson.loads(body))
        return outcome

    def heard(self, kind: str = "fault") -> list[tuple[str, str]]:
        alerts = ((each["type"], alert) for each in self.messages for alert in each["data"]["alerts"])
        return [(event, alert["subject"]) for event, alert in alerts if alert["kind"] == kind]


async def _open(place: VirtualSite, kind: str) -> dict[str, Any]:
    return {each["subject"]: each for each in await place.node.alerts.read() if each["kind"] == kind}


def test_a_long_check_lets_requests_in_and_reports_nothing_that_they_have_mended(tmp_path, monkeypatch):
    async def story(place):
        monkeypatch.setattr(conditions, "_CHECKED_AT_ONCE", 1)
        for point_id in (POINT, ELSEWHERE):
            await place.ask(ReportFault("broken"), point_id)
        reading = asyncio.create_task(_open(place, "fault"))
        for _ in range(5):  # two stations and three points
            await asyncio.sleep(0)
        place.node.actor.point(POINT).fault = None
        assert set(await reading) == {ELSEWHERE}

    play(tmp_path, story)


async def _half_checked(place: VirtualSite, monkeypatch: pytest.MonkeyPatch) -> asyncio.Task[Any]:
    """Return a check that has opened or closed one alert, and pauses."""
    monkeypatch.setattr(monitor, "_ALERTS_AT_ONCE", 1)
    before = len(place.node.alerts.open_alerts())
    reading = asyncio.create_task(_open(place, "fault"))
    for _ in range(20):
        await asyncio.sleep(0)
        if abs(len(place.node.alerts.open_alerts()) - before) == 1:
            return reading
    pytest.fail("the check did not pause after its first alert")


@pytest.mark.parametrize("is_closing", [False, True])
def test_alerts_change_in_steps_until_the_monitor_stops(tmp_path, monkeypatch, is_closing):
    async def story(place):
        for point_id in (POINT, ELSEWHERE):
            await place.ask(ReportFault("broken"), point_id)
        if is_closing:
            await place.node.alerts.read()
            for point_id in (POINT, ELSEWHERE):
                await place.ask(ClearFault(), point_id)
        reading = await _half_checked(place, monkeypatch)
        place.node.alerts.stop()
        assert len(await reading) == 1

    play(tmp_path, story)


def test_a_check_does_not_overwrite_an_alert_that_has_changed_between_its_steps(tmp_path, monkeypatch):
    async def story(place):
        for command in (ReportFault("broken"), ClearFault()):
            await place.node.alerts.read()
            for point_id in (POINT, ELSEWHERE):
                await place.ask(command, point_id)
        reading = await _half_checked(place, monkeypatch)
        place.node.alerts.rewrite_faults(lambda _fault: "erased")
        assert [alert["details"]["fault"] for alert in (await reading).values()] == ["erased"]
        assert await _open(place, "fault") == {}

    play(tmp_path, story)


def test_a_station_is_offline_after_five_minutes_and_until_it_connects(tmp_path: Path) -> None:
    async def story(place: VirtualSite) -> None:
        box = await place.box()
        await asyncio.sleep(400)
        assert [each["text"] for each in await place.node.alerts.read()] == ["Station CP2 has never connected"]
        await place.ask(ChangePoint(maintenance=True), ELSEWHERE)
        box.disconnect()
        lost_ms = place.clock.now_ms()
        await asyncio.sleep(299)
        assert await place.node.alerts.read() == []
        await asyncio.sleep(1)
        (alert,) = await place.node.alerts.read()
        assert (alert["kind"], alert["subject"], alert["since_ms"]) == ("station_offline", "CP1", lost_ms)
        await place.restart()
        assert await place.node.alerts.read() == [alert]
        await place.box()
        assert await place.node.alerts.read() == []

    play(tmp_path, story)


def test_the_time_that_the_node_was_down_is_not_held_against_stations(tmp_path: Path) -> None:
    async def story(place: VirtualSite) -> None:
        await place.box()
        await place.node.stop()
        await asyncio.sleep(3_600)
        await place.start()
        await asyncio.sleep(290)
        assert await place.node.alerts.read() == []

    play(tmp_path, story)


def test_a_fault_during_a_charge_shows_without_the_stations_words(tmp_path: Path) -> None:
    async def story(place: VirtualSite) -> None:
        box, _ = await charging(place, Version.V1_6)
        await box.call("StatusNotification", connectorId=1, status="Faulted", errorCode="GroundFailure", info="ANA1")
        first = (await _open(place, "fault"))[POINT]
        await box.end(6_000)
        later = (await _open(place, "fault"))[POINT]
        assert (later["id"], later["details"]["fault"]) == (first["id"], "station: GroundFailure")
        assert "ANA1" not in str(later)
        await box.shows("Available")
        assert await _open(place, "fault") == {}

    play(tmp_path, story)


def test_unbilled_energy_is_an_alert_until_it_is_dealt_with(tmp_path: Path) -> None:
    async def story(place: VirtualSite) -> None:
        box = await place.box()
        await box.begin(connector=7)
        await asyncio.sleep(600)
        await box.end(4_000)
        details = (await _open(place, "unbilled_energy"))["CP1"]["details"]
        assert (details["reports"], details["energy_wh"]) == (1, 3_000)
        await place.operator.dismiss("CP1", 1)
        assert await _open(place, "unbilled_energy") == {}

    play(tmp_path, story)


@pytest.mark.parametrize(("total_gb", "opens_mb"), [(10, 1_000), (1_000, 5_000)])
def test_the_alert_of_a_disk_does_not_flap_at_its_threshold(tmp_path: Path, total_gb: int, opens_mb: int) -> None:
    async def story(place: VirtualSite) -> None:
        for percent, is_open in ((101, False), (99, True), (119, True), (121, False)):
            place.node.alerts.space.disks["data"] = Disk(opens_mb * 10**4 * percent, total_gb * 10**9)
            assert ("server1" in await _open(place, "disk_filling")) is is_open

    play(tmp_path, story)


@pytest.mark.long
def test_a_thousand_stations_share_messages_and_a_restart_repeats_none(tmp_path: Path) -> None:
    async def story(place: VirtualSite) -> None:
        registry = place.node.stations.registry
        receiver = _Receiver()
        stations = (Station(id=f"S{n}", registration=Registration.ACCEPTED, created_ms=0) for n in range(998))
        await asyncio.gather(*map(registry.save, stations))
        await asyncio.sleep(300)
        for _ in range(2):
            place.node.alerts.start([receiver])
            await asyncio.sleep(6)
            await place.restart()
        assert len(receiver.attempts) == 10
        assert len(set(receiver.heard("station_offline"))) == 1_000

    play(tmp_path, story)


def test_a_fault_that_flaps_is_one_alert(tmp_path: Path) -> None:
    async def story(place: VirtualSite) -> None:
        receiver = _Receiver()
        place.node.alerts.start([receiver])
        for action in (ReportFault("cable"), ClearFault()) * 5:
            await place.ask(action)
            await asyncio.sleep(12)
        await asyncio.sleep(60)
        assert receiver.heard() == [("alert.opened", POINT), ("alert.closed", POINT)]
        assert len({each["data"]["alerts"][0]["id"] for each in receiver.messages}) == 1

    play(tmp_path, story)


def test_an_alert_waits_for_the_end_of_the_pause_after_a_message(tmp_path: Path) -> None:
    async def story(place: VirtualSite) -> None:
        receiver = _Receiver()
        await place.ask(ReportFault("cable"))
        place.node.alerts.start([receiver])
        await asyncio.sleep(1)
        await place.ask(ReportFault("cable"), ELSEWHERE)
        await asyncio.sleep(20)
        assert receiver.heard() == [("alert.opened", POINT)]
        await asyncio.sleep(20)
        assert receiver.heard()[1:] == [("alert.opened", ELSEWHERE)]

    play(tmp_path, story)


def test_messages_wait_for_a_receiver_across_a_restart_and_hold_up_no_other(tmp_path: Path) -> None:
    async def story(place: VirtualSite) -> None:
        down = _Receiver(outcome=_DOWN)
        up = _Receiver("second")
        added = _Receiver("third")
        place.node.alerts.start([down, up])
        await place.ask(ReportFault("cable"))
        await place.ask(ReportFault("cable"), ELSEWHERE)
        await asyncio.sleep(10)
        await place.ask(ClearFault())
        await asyncio.sleep(100)
        expected = [("alert.opened", POINT), ("alert.opened", ELSEWHERE), ("alert.closed", POINT)]
        assert up.heard() == expected
        assert 4 <= len(down.attempts) <= 7
        await place.restart()
        down.outcome = _DELIVERED
        place.node.alerts.start([down, up, added])
        await asyncio.sleep(100)
        assert down.heard() == up.heard() == expected
        assert len(set(down.attempts)) == 2, "each attempt has the same id and body"
        assert added.heard() == [("alert.opened", ELSEWHERE)]

    play(tmp_path, story)


@pytest.mark.long
def test_a_message_that_is_always_refused_is_overtaken_and_given_up(tmp_path: Path) -> None:
    async def story(place: VirtualSite) -> None:
        receiver = _Receiver()
        webhooks = place.node.alerts.webhooks
        receiver.refuses = "poison"
        webhooks.start([receiver])
        for name in ("poison", "next"):
            webhooks.queue("first", name, [{}])
        await asyncio.sleep(200)
        assert [each["type"] for each in receiver.messages] == ["next"]
        await asyncio.sleep(3 * 86_400 + 600)
        assert (webhooks.dropped, webhooks.receivers["first"].messages) == (1, {})

    play(tmp_path, story)


@pytest.mark.parametrize(("outcome", "attempts"), [(Outcome(429, "HTTP 429", 700), 2), (Outcome(410, "HTTP 410"), 1)])
def test_a_receiver_gets_the_pause_that_it_asks_for(tmp_path: Path, outcome: Outcome, attempts: int) -> None:
    async def story(place: VirtualSite) -> None:
        receiver = _Receiver(outcome=outcome)
        webhooks = place.node.alerts.webhooks
        webhooks._limits = replace(webhooks._limits, webhook_messages_max=3)
        webhooks.start([receiver])
        for _ in range(10):
            webhooks.queue("first", "alert.opened", [{}])
            await asyncio.sleep(100)
        assert (len(receiver.attempts), webhooks.dropped) == (attempts, 7)

    play(tmp_path, story)


@pytest.mark.long
def test_a_station_that_has_lost_its_profiles_has_an_alert_until_it_obeys(tmp_path: Path) -> None:
    async def story(garage: Garage) -> None:
        first, _ = await two_cars(garage)
        forget_profiles(first)
        seen = []
        for _ in range(60):
            await garage.wait(10)
            seen.append([(each["kind"], each["details"]["site_id"]) for each in await garage.node.alerts.read()])
        assert [("power_limit_ignored", SITE)] in seen
        assert seen[-1] == []

    play_in_garage(tmp_path, story)
