"""A start that has waited through a freeze doesn't make its driver pay for the next car."""

import asyncio

import pytest

from nodes.domain.commands import PlugIn, StartReservation
from nodes.errors import NodeBusy
from tests.nodes.features.stations.virtual_site import play
from tests.nodes.features.timekeeping.machine import PLAIN, booked, by_the_minute, note_freeze


def note_pause(place, paused_s):
    """Step the machine's time alone, as the end of a virtual machine's pause does."""
    place.clock.jump(1000 * paused_s)


@pytest.mark.parametrize("note_gap", [note_freeze, note_pause])
@pytest.mark.parametrize("is_reserved", [False, True])
def test_a_start_at_a_station_is_refused_until_its_driver_asks_again(tmp_path, is_reserved, note_gap):
    async def story(place):
        reservation_id = await booked(place, in_ms=60_000 if is_reserved else 86_400_000)
        start = StartReservation(reservation_id) if is_reserved else PlugIn("bia")
        note_gap(place, 60)
        with pytest.raises(NodeBusy, match="frozen"):
            await place.ask(start)
        await asyncio.sleep(2)
        assert (await place.ask(start))["status"] == "ACTIVE"

    play(tmp_path, story)


def test_a_start_is_not_forwarded_but_a_point_without_a_station_serves(tmp_path):
    async def story(place):
        await by_the_minute(place)
        note_freeze(place, 60)
        with pytest.raises(NodeBusy, match="frozen"):
            await place.ask(PlugIn("bia"), "server2.p1")
        assert (await place.ask(PlugIn("bia"), PLAIN))["status"] == "ACTIVE"

    play(tmp_path, story)
