"""Cards that may no longer charge leave the stations' caches and local lists."""

import asyncio
from pathlib import Path
from typing import Any

import pytest

from nodes.domain.history.erasure import name_digest
from nodes.domain.stations.station import Card, CardStatus
from nodes.features.stations.cards import withdrawals as _withdrawals
from nodes.features.stations.ocpp.connection import Connection
from nodes.features.stations.ocpp.schemas import Version
from nodes.features.stations.transactions.delivery import QUIET_S
from sim.city.charger.commands import Commands
from sim.city.charger.memory import Authorization
from sim.city.charger.station import Model, Station
from sim.city.charger.v16 import Dialect16
from sim.city.charger.v201 import Dialect201
from tests.nodes.features.stations.stations import connected, site_with_cards
from tests.nodes.features.stations.virtual_site import VERSIONS, Box, VirtualSite, play
from tests.sim.city.charger.central import End

pytestmark = pytest.mark.slow

BLOCKED = Card(id_tag="ANA1", driver_id="ana", status=CardStatus.BLOCKED, created_ms=0)


class _Wallbox:
    """The simulated station, as CP2."""

    def __init__(self, place: VirtualSite, version: Version) -> None:
        self.station = Station(Model(), place.clock, Dialect16 if version is Version.V1_6 else Dialect201)
        self._place = place
        self._version = version
        self._connection: Connection | None = None

    async def connect(self) -> None:
        self.station.regain_network()
        await self.station.until(lambda: self.station.wants_connection)
        here = End()
        there = End()
        self._connection = there.other = self._place.node.stations.connect("CP2", self._version, here)
        here.other = self.station.connect(there)
        await asyncio.sleep(15)

    async def disconnect(self) -> None:
        assert self._connection is not None
        self.station.lose_network()
        self._place.node.stations.disconnected("CP2", self._connection)
        await asyncio.sleep(1)

    async def charges(self, card: str) -> bool:
        before = len(self.station.charges)
        self.station.plug_in(1)
        await self.station.present_card(1, card)
        await asyncio.sleep(20)
        self.station.unplug(1)
        await asyncio.sleep(20)
        return len(self.station.charges) > before


def _behind(place: VirtualSite) -> int:
    return int(place.operator.cards("", 1)["items"][0].get("stations_behind", 0))


@pytest.mark.parametrize("version", VERSIONS)
@pytest.mark.parametrize(("kept_in", "change"), [("cache", "block"), ("list", "delete")])
def test_a_station_that_was_offline_refuses_the_card_offline_once_it_was_back(
    tmp_path: Path, version: Version, kept_in: str, change: str
) -> None:
    async def story(place: VirtualSite) -> None:
        box = _Wallbox(place, version)
        await box.connect()
        Commands(box.station).update_list(4, {"RUI1": Authorization("Accepted")}, is_full=True)
        if kept_in == "list":
            Commands(box.station).update_list(5, {"ANA1": Authorization("Accepted")}, is_full=False)
        else:
            assert await box.charges("ANA1")
        await box.disconnect()
        done = await (place.operator.put_card(BLOCKED) if change == "block" else place.operator.delete_card("ANA1"))
        assert done.status == 200
        assert await box.charges("ANA1"), "it can't know yet"
        await place.restart()
        await box.connect()
        await asyncio.sleep(QUIET_S)
        await box.disconnect()
        assert not await box.charges("ANA1")
        assert (box.station.memory.cache, list(box.station.memory.local_list)) == ({}, ["RUI1"])
        box.station.close()

    play(tmp_path, story)


@pytest.mark.parametrize("version", VERSIONS)
def test_a_station_is_told_once_and_only_of_cards_that_cannot_charge(tmp_path: Path, version: Version) -> None:
    async def story(place: VirtualSite) -> None:
        box = await place.box(version)
        box.replies["GetLocalListVersion"] = {"listVersion": -1} if box.is_16 else {"versionNumber": 0}
        await place.operator.put_card(Card(id_tag="ANA1", driver_id="rui", created_ms=0))
        await asyncio.sleep(QUIET_S)
        assert box.calls == []
        await place.operator.put_card(BLOCKED)
        assert _behind(place) == 2
        await asyncio.sleep(5)
        assert (len(box.heard("GetLocalListVersion")), len(box.heard("ClearCache")), _behind(place)) == (1, 1, 1)
        await place.restart()
        await place.operator.put_card(BLOCKED)
        box = await place.box(version)
        await asyncio.sleep(2 * QUIET_S)
        assert box.calls == []

    play(tmp_path, story)


def test_a_failed_update_is_repeated_in_smaller_parts_with_a_warning(tmp_path: Path) -> None:
    async def story(place: VirtualSite) -> None:
        box = await place.box()
        box.replies |= {"GetLocalListVersion": {"listVersion": 7}, "SendLocalList": "Failed"}
        await asyncio.sleep(QUIET_S)
        await place.operator.put_card(BLOCKED)
        await place.operator.put_card(Card(id_tag="LOST", driver_id="eva", expires_ms=1, created_ms=0))
        await asyncio.sleep(5)
        assert [len(each["localAuthorizationList"]) for each in box.heard("SendLocalList")] == [2, 1]
        assert "may still charge here offline" in str(place.warning())
        box.replies["SendLocalList"] = "Accepted"
        await asyncio.sleep(10)
        entries = [{"idTag": "ANA1"}, {"idTag": "LOST"}]
        update = {"listVersion": 8, "updateType": "Differential", "localAuthorizationList": entries}
        assert (box.heard("SendLocalList")[2:], place.warning()) == ([update], None)

    play(tmp_path, story)


async def _box_without_list(place: VirtualSite, version: Version, cache: str | None) -> Box:
    """Return a station that has just connected, and a card that is blocked. ``cache``: what it says of having one."""
    box = await place.box(version)
    box.replies["GetLocalListVersion"] = {"listVersion": 0} if box.is_16 else {"versionNumber": 0}
    if cache is not None:
        box.settings["AuthorizationCacheEnabled" if box.is_16 else "Enabled"] = cache
    await place.operator.put_card(Card(id_tag="LOST", driver_id="eva", status=CardStatus.BLOCKED, created_ms=0))
    return box


@pytest.mark.parametrize("version", VERSIONS)
def test_the_cache_is_cleared_after_the_stored_charges_and_the_list_at_once(tmp_path: Path, version: Version) -> None:
    async def story(place: VirtualSite) -> None:
        box = await _box_without_list(place, version, None)
        for number in range(3):
            await asyncio.sleep(120)  # as if it had to repeat a message
            await box.begin(register=9_000 * number, ago_s=9_000 - 2_000 * number)
            await box.end(9_000 * (number + 1), ago_s=8_000 - 2_000 * number)
        assert (len(box.heard("GetLocalListVersion")), box.heard("ClearCache")) == (1, [])
        await asyncio.sleep(QUIET_S + 10)
        assert len(box.heard("ClearCache")) == 1

    play(tmp_path, story)


@pytest.mark.parametrize(
    ("cache", "gain_s", "is_cleared"),
    [("true", 0, True), ("true", 60, False), (None, 0, False)],
    ids=["live readings of a wrong clock", "stored readings", "no known cache"],
)
def test_the_cache_is_cleared_during_a_charge_only_if_it_exists_and_readings_are_live(
    tmp_path: Path, cache: str | None, gain_s: int, is_cleared: bool
) -> None:
    async def story(place: VirtualSite) -> None:
        box = await _box_without_list(place, Version.V1_6, cache)
        await box.begin(ago_s=7_200)
        for number in range(10):
            await asyncio.sleep(30)
            await box.meter(1_100 + 100 * number, ago_s=7_200 - gain_s * number)
        assert bool(box.heard("ClearCache")) is is_cleared
        await box.end(2_000, ago_s=6_000)
        await asyncio.sleep(QUIET_S + 10)
        assert len(box.heard("ClearCache")) == 1

    play(tmp_path, story)


def test_the_cache_is_not_cleared_while_a_station_says_that_messages_wait(tmp_path: Path) -> None:
    async def story(place: VirtualSite) -> None:
        box = await _box_without_list(place, Version.V2_0_1, "true")
        box.replies["GetTransactionStatus"] = {"messagesInQueue": True}
        await asyncio.sleep(2 * QUIET_S)
        assert not box.heard("ClearCache")
        del box.replies["GetTransactionStatus"]
        await asyncio.sleep(15)
        assert box.heard("ClearCache")

    play(tmp_path, story)


def test_a_station_that_connects_again_every_minute_clears_its_cache_in_the_end(tmp_path: Path) -> None:
    async def story(place: VirtualSite) -> None:
        box = await _box_without_list(place, Version.V1_6, "true")
        for _ in range(15):
            await asyncio.sleep(60)
            box.disconnect()
            box.connect()
            await box.call("Heartbeat")
        assert len(box.heard("ClearCache")) == 1

    play(tmp_path, story)


def test_a_disabled_cache_is_not_cleared(tmp_path: Path) -> None:
    async def story(place: VirtualSite) -> None:
        box = await _box_without_list(place, Version.V1_6, "false")
        await asyncio.sleep(2 * QUIET_S)
        assert (box.heard("ClearCache"), place.node.stations.withdrawals.stations_behind("LOST")) == ([], 1)  # CP2

    play(tmp_path, story)


def test_a_station_that_is_delivering_is_not_restarted_for_its_password(tmp_path: Path) -> None:
    async def story(place: VirtualSite) -> None:
        box = await place.box()
        await box.begin(ago_s=7_200)
        await box.end(2_000, ago_s=3_600)
        place.operator._restart_for_password(place.node.stations.actor("CP1"))
        await asyncio.sleep(1)
        assert not box.heard("Reset")
        assert "only after a restart" in str(place.warning())

    play(tmp_path, story)


async def test_cards_are_searched_and_a_known_one_is_kept_on_request(tmp_path: Path) -> None:
    async with site_with_cards(tmp_path) as place:

        async def found(query: str) -> list[Any]:
            return [each["id_tag"] for each in (await place.ask("GET", f"/v1/cards?{query}"))["items"]]

        for _ in range(2):
            await place.ask("PUT", "/v1/cards/NEW?if_new=true", driver_id="Márcia")
        for driver_id in ("ivo", "tiago"):
            refusal = await place.ask("PUT", "/v1/cards/blocked?if_new=true", 409, driver_id=driver_id)
            assert refusal["detail"] == "BLOCKED is registered for ivo, and BLOCKED; nothing was changed"
        assert await found("q=MARC") == ["NEW"]
        assert await found("q=ag") == ["TAG1", "TAG2"]
        assert await found("id_tag=tag2&id_tag=none&id_tag=new") == ["NEW", "TAG2"]
        assert await found("driver_id=ivo") == ["BLOCKED"]
        assert (await place.ask("PUT", "/v1/cards/blocked", driver_id="tiago"))["status"] == "ACCEPTED"


async def test_the_cards_of_a_blocked_driver_are_withdrawn(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("nodes.features.stations.cards.withdrawals._PAUSES_S", (0.0,))
    async with site_with_cards(tmp_path) as place, connected(place.url) as station:
        station.responses["GetLocalListVersion"] = {"list_version": 3}
        await station.boot()
        await place.ask("POST", "/v1/blocks", driver_id="ana", blocked=True)
        assert (await station.heard("SendLocalList"))["local_authorization_list"] == [{"id_tag": "TAG1"}]
        assert (await place.ask("GET", "/v1/cards?id_tag=TAG1"))["items"][0]["driver_blocked"]


def test_all_of_many_cards_are_reviewed_when_a_driver_is_blocked(tmp_path: Path, monkeypatch) -> None:
    monkeypatch.setattr(_withdrawals, "_REVIEWED_AT_ONCE", 2)

    async def story(place: VirtualSite) -> None:
        for number in range(7):
            await place.operator.put_card(Card(id_tag=f"EVA{number}", driver_id="eva", created_ms=0))
        await place.box()
        withdrawals = place.node.stations.withdrawals
        withdrawals._registry.is_blocked = "eva".__eq__
        withdrawals.review([name_digest("eva")])
        withdrawals.review([name_digest("eva")])
        await asyncio.sleep(0.01)
        assert all(withdrawals.stations_behind(f"EVA{number}") for number in range(7))

    play(tmp_path, story)


def test_a_lost_stop_holds_the_cache_back_only_until_a_later_charge_has_ended(tmp_path: Path) -> None:
    async def story(place: VirtualSite) -> None:
        box = await _box_without_list(place, Version.V1_6, None)
        await box.begin()
        await asyncio.sleep(60)
        await box.shows("Available")
        await asyncio.sleep(4_000)
        assert not box.heard("ClearCache")
        assert "ClearCache waits" in place.warning()
        await box.begin(register=5_000)
        await asyncio.sleep(600)
        await box.end(6_000)
        await box.shows("Available")
        await asyncio.sleep(200)
        assert len(box.heard("ClearCache")) == 1

    play(tmp_path, story)


def test_the_list_is_tried_again_while_the_cache_waits_for_a_charge(tmp_path: Path) -> None:
    async def story(place: VirtualSite) -> None:
        box = await _box_without_list(place, Version.V1_6, None)
        box.replies |= {"GetLocalListVersion": {"listVersion": 3}, "SendLocalList": "Failed"}
        await box.begin()
        await asyncio.sleep(5)
        box.replies["SendLocalList"] = "Accepted"
        await asyncio.sleep(700)
        assert len(box.heard("SendLocalList")) == 2

    play(tmp_path, story)
