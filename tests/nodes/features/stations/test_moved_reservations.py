"""A station keeps its connector for a reservation as that is moved."""

from asyncio import sleep
from datetime import datetime
from pathlib import Path

import pytest

from nodes.domain.commands import MoveReservation, Reserve
from nodes.features.stations.ocpp.schemas import Version
from tests.nodes.features.stations.virtual_site import VERSIONS, VirtualSite, play

MINUTE_MS = 60_000


@pytest.mark.parametrize("version", VERSIONS)
def test_reserve_now_follows_a_move(tmp_path: Path, version: Version) -> None:
    async def story(place: VirtualSite) -> None:
        box = await place.box(version)
        now_ms = place.clock.now_ms() // 1000 * 1000

        async def move(start: int, end: int) -> list[str]:
            box.calls.clear()
            await place.ask(MoveReservation(held["id"], now_ms + start * MINUTE_MS, now_ms + end * MINUTE_MS))
            return [action for action, _ in box.calls]

        def kept_minutes() -> float:
            told = box.heard("ReserveNow")[-1]
            until = datetime.fromisoformat(told.get("expiryDate") or told["expiryDateTime"])
            return (until.timestamp() * 1000 - now_ms) / MINUTE_MS

        held = await place.ask(Reserve("ana", now_ms + 5 * MINUTE_MS, now_ms + 60 * MINUTE_MS))
        assert await move(5, 90) == [], "it expires at the same time"
        assert (await move(10, 90), kept_minutes()) == (["CancelReservation", "ReserveNow"], 25)
        assert await move(60, 90) == ["CancelReservation"]
        await sleep(46 * 60)
        assert kept_minutes() == 75

    play(tmp_path, story)
