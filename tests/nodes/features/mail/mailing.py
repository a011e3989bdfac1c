"""A mail server in memory, and bookings that cause mail."""

import asyncio
from collections.abc import Awaitable, Callable
from pathlib import Path
from typing import Any

from nodes.domain.commands import Cancel, ChangePoint, Reserve, ReserveAny
from nodes.domain.tariffs.pricing import read_tariff
from nodes.features.tariffs.entries import TariffEntry
from nodes.ports import Letter, MailFailure
from tests.nodes.features.stations import virtual_site
from tests.nodes.features.stations.virtual_site import POINT, VirtualSite

HOUR_MS = 3_600_000


class FakeMailer:
    """``failures``: the outcome for an address; that of ``""`` holds for all."""

    def __init__(self) -> None:
        self.letters: list[Letter] = []
        self.attempts: list[tuple[str, float]] = []
        self.failures: dict[str, MailFailure] = {}
        self.takes_s = 0.0

    async def send(self, letter: Letter) -> MailFailure | None:
        self.attempts.append((letter.to, asyncio.get_running_loop().time()))
        await asyncio.sleep(self.takes_s)
        failure = self.failures.get("") or self.failures.get(letter.to)
        if failure is None:
            self.letters.append(letter)
        return failure

    @property
    def kinds(self) -> list[str]:
        return [letter.kind for letter in self.letters]


def play(folder: Path, story: Callable[[VirtualSite], Awaitable[None]]) -> None:
    """Run a test in virtual time, in which ``POINT`` has no station."""

    async def without_station(place: VirtualSite) -> None:
        await place.operator.delete("CP1")
        await story(place)

    virtual_site.play(folder, without_station)


def give_address(place: Any, driver_id: str = "ana", **more: Any) -> str:
    email = f"{driver_id}@works.example"
    place.node.mail.change_contact(driver_id, email=email, **more)
    return email


async def give_tariff(place: VirtualSite, **tariff: Any) -> None:
    place.node.tariffs.put([TariffEntry("t", read_tariff({"energy": 0.5} | tariff, "BRL").tariff, {})])
    await place.ask(ChangePoint(tariff="t", time_zone="America/Recife"))


async def booked_from_line(place: VirtualSite, driver_id: str = "ana", in_h: int = 24) -> str:
    """Let a driver wait for an hour that is then freed, and return the id of the reservation."""
    start_ms = (place.clock.now_ms() // HOUR_MS + in_h) * HOUR_MS
    held = await place.ask(Reserve("holder", start_ms, start_ms + HOUR_MS))
    wish = ReserveAny(driver_id, point_id=POINT, start_ms=start_ms, end_ms=start_ms + HOUR_MS, wait=True)
    await place.ask(wish, status=202)
    await place.ask(Cancel(held["id"]))
    return next(each.id for each in place.node.actor.reservations_of(driver_id) if each.start_ms == start_ms)
