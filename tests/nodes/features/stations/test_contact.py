"""What a node keeps of a station's last boot and last message."""

import asyncio
from pathlib import Path

import pytest

from nodes.domain.stations.station import Registration
from nodes.features.stations.actor import CONTACT_SAVE_MS, HEARTBEAT_S
from nodes.features.stations.operator import BOOT_AGAIN_S
from tests.nodes.features.stations.virtual_site import VirtualSite, play

BOOT = {"requestedMessage": "BootNotification"}


@pytest.mark.parametrize("is_offline", [False, True])
@pytest.mark.parametrize("boots", [False, True])
def test_an_accepted_station_is_asked_to_boot_unless_it_has(tmp_path: Path, is_offline: bool, boots: bool) -> None:
    async def story(place: VirtualSite) -> None:
        box = await place.box(station_id="NEW")
        if is_offline:
            box.disconnect()
        await place.operator.put("NEW", Registration.ACCEPTED, None, None)
        if is_offline:
            box.connect()
        await (box.boot() if boots else box.call("Heartbeat"))
        await asyncio.sleep(BOOT_AGAIN_S + 1)
        assert box.heard("TriggerMessage").count(BOOT) == (0 if boots else 1)

    play(tmp_path, story)


def test_the_last_message_is_the_last_contact_after_a_restart(tmp_path: Path) -> None:
    async def story(place: VirtualSite) -> None:
        box = await place.box()
        await asyncio.sleep(HEARTBEAT_S)
        await box.call("Heartbeat")
        heard_ms = place.node.stations.actor("CP1").heard_ms
        await asyncio.sleep(60)
        await place.restart()
        assert place.operator.station("CP1").json()["last_seen_ms"] == heard_ms

    play(tmp_path, story)


def test_the_contact_is_stored_once_an_hour_in_case_of_a_crash(tmp_path: Path) -> None:
    async def story(place: VirtualSite) -> None:
        box = await place.box()
        stored = set()
        for _ in range(15):
            await asyncio.sleep(HEARTBEAT_S)
            await box.call("Heartbeat")
            stored.add(place.node.stations.registry.stations["CP1"].last_seen_ms or 0)
        assert len(stored) == 2
        assert place.clock.now_ms() - max(stored) < CONTACT_SAVE_MS

    play(tmp_path, story)
