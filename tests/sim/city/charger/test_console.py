"""Commands that a person types, in virtual time."""

import asyncio

from sim.city.charger.connector import Status
from sim.city.charger.console import Console
from tests.sim.city.charger.central import play


def test_what_is_typed_happens():
    async def story(station, _):
        ended = []
        console = Console(station, lambda: ended.append(True))
        for line in ("plug 1", "card 1 A", "", "offline 60"):
            assert console.execute(line) is None
        await asyncio.sleep(10)
        assert not station.has_network
        assert console.execute("status").splitlines()[-1] == "offline, 0 messages about transactions wait"
        console.execute("restart")
        await asyncio.sleep(60)
        assert station.uplink.is_online, "also if it restarts meanwhile"
        for line, status in (("fault 1", Status.FAULTED), ("repair 1", Status.PREPARING), ("stop", Status.FAULTED)):
            console.execute(line)
            assert station.status(1) is status
        console.execute("release")
        console.execute("unplug 1")
        assert station.status(1) is Status.AVAILABLE
        for wrong in ("unplug 1", "plug 9", "plug", "card 1", "offline x", "fly"):
            assert console.execute(wrong)
        assert "emergency stop" in console.execute("help")
        console.execute("quit")
        assert ended

    play(story)
