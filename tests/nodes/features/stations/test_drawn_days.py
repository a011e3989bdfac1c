"""A drawn day is played with right clocks and with a wrong clock. The bills are the same, or an alert names the bill.

``RECARGA_DRAWN_DAYS`` sets the number of days.
"""

import asyncio
import os
from dataclasses import dataclass
from pathlib import Path
from random import Random
from typing import Any

import pytest

from nodes.domain.commands import ChangePoint, PlugIn
from nodes.domain.stations.station import Card
from nodes.domain.tariffs.pricing import read_tariff
from nodes.features.stations.ocpp.times import time_text
from nodes.features.tariffs.entries import TariffEntry
from tests.nodes.features.billing.charges import bills
from tests.nodes.features.stations.virtual_site import VERSIONS, Box, VirtualSite, play

pytestmark = pytest.mark.slow

DAYS = int(os.environ.get("RECARGA_DRAWN_DAYS", "20"))
CARD_HANDED_ON_DURING_LEAP = 81
DELAY_EQUAL_TO_FORMER_ERROR = 498
TOLERANCE_S = 60
MINUTE_MINOR = 40
"""The most that a minute costs: 0.2 kWh at 1.50, and 0.10 for the time."""
WATCHED = ("card", "app", "cable first")


@dataclass
class Charge:
    start: str
    driver_id: str
    was_set_near_backlog: bool = False


class Day(Box):
    """A station with its own clock and a queue, and the drawn acts of its drivers and its operator."""

    def __init__(self, place: VirtualSite, seed: int, behind_s: int, node_ahead_s: int) -> None:
        self.random = Random(seed)
        super().__init__(place, self.random.choice(VERSIONS), "CP1")
        self.behind_s = behind_s
        self.node_ahead_s = node_ahead_s
        self.holder = "ana"
        self.register = 1_000
        self.queue: list[tuple[str, Any]] | None = None
        self.charges: list[Charge] = []

    def _time(self, ago_s: float) -> str:
        return time_text(self._place.clock.now_ms() - int(1000 * (ago_s + self.behind_s)))

    async def call(self, action: str, **payload: Any) -> Any:
        if self.queue is None:
            return await super().call(action, **payload)
        self.queue.append((action, payload | {"offline": True} if action == "TransactionEvent" else payload))
        return {"transactionId": -1, "idTagInfo": {"status": "Accepted"}, "idTokenInfo": {"status": "Accepted"}}

    def go_offline(self) -> None:
        self.disconnect()
        self.queue = []

    async def come_back(self) -> None:
        queue = self.queue or []
        self.queue = None
        self.connect()
        if self.random.random() < 0.5:
            await self.authorize("ANA1")  # it overtakes the backlog
        for action, payload in queue:
            if "transactionId" in payload:
                payload["transactionId"] = self.transaction
            self.transaction = (await self.call(action, **payload)).get("transactionId", self.transaction)

    def change_tariffs(self) -> None:
        for name, groups in (("cheap", {}), ("standard", {"staff": "cheap"})):
            peaks = [{"from": f"{hour:02}:00", "until": f"{hour + 1:02}:00", "energy": 1.5} for hour in (8, 10, 13)]
            idle = {"after_min": 5, "per_min": 0.1}
            written = {"energy": self.random.randint(1, 9) / 10, "per_min": 0.05, "times": peaks, "idle": idle}
            self._place.node.tariffs.put([TariffEntry(name, read_tariff(written, "BRL").tariff, groups)])

    async def change_something(self) -> None:
        match self.random.choice(("tariff", "group", "card")):
            case "tariff":
                self.change_tariffs()
            case "group":
                self._place.node.tariffs.put_group("staff", self.random.sample(("ana", "rui"), 1))
            case "card":
                self.holder = "rui" if self.holder == "ana" else "ana"
                await self._place.operator.delete_card("ANA1")
                await self._place.operator.put_card(Card(id_tag="ANA1", driver_id=self.holder, created_ms=0))

    async def say(self, state: str) -> None:
        if self.is_16:
            await self.call(
                "StatusNotification", connectorId=1, status=state, errorCode="NoError", timestamp=self._time(0)
            )
        else:
            await self.tells(state, self.register)

    async def start(self, how: str) -> None:
        if how == "cable first" and not self.is_16:
            self.transaction = f"C{len(self.charges)}"
            await self._event("Started", "CablePluggedIn", self.register, 0, evse={"id": 1})
            await asyncio.sleep(self.random.randint(5, 400))
            await self.authorize("ANA1")
            await self._event("Updated", "Authorized", self.register, 0, idToken={"idToken": "ANA1", "type": "Local"})
            return
        if how == "app":
            await self._place.ask(PlugIn(self.holder))
        elif how == "offline":
            self.go_offline()
        elif how != "cached card":
            await self.authorize("ANA1")
        await asyncio.sleep(self.random.randint(1, 10))
        await self.begin(self.last_tag() if how == "app" else "ANA1", self.register)

    async def charge(self, how: str) -> None:
        charge = Charge(how, self.holder)
        self.charges.append(charge)
        await self.start(how)
        await (self.say("Charging") if self.is_16 else self.shows("Charging"))
        incidents = self.random.choices(("none", "link", "restart", "set"), (12, 4, 1, 1), k=self.random.randint(2, 6))
        charge.was_set_near_backlog = {"link", "set"} <= set(incidents) or {"restart", "set"} <= set(incidents)
        for incident in incidents:
            await asyncio.sleep(300)
            self.register += 1_000
            await self.meter(self.register)
            await self.suffer(incident)
        await self.say("SuspendedEV")
        await asyncio.sleep(self.random.choice((5, 900)))
        await self.end(self.register)
        await (self.say("Available") if self.is_16 else self.shows("Available"))
        if self.queue is not None:
            await asyncio.sleep(self.random.randint(100, 2_000))
            await self.change_something()
            await self.come_back()

    async def suffer(self, incident: str) -> None:
        if incident == "set":
            self.behind_s = 0
        elif incident == "link" and self.queue is None:
            self.go_offline()
        elif incident == "link":
            await self.come_back()
        elif incident == "restart" and self.queue is None:
            await self._place.restart()
            self.connect()

    async def run(self) -> None:
        place = self._place
        place.node.tariffs.put_group("staff", [])
        self.change_tariffs()
        await place.ask(ChangePoint(time_zone="UTC", tariff="standard"))
        self.connect()
        await self.boot()
        for how in (self.random.choice(WATCHED), *self.random.choices((*WATCHED, "cached card", "offline"), k=3)):
            await asyncio.sleep(self.random.randint(1_000, 2_000))
            await self.call("Heartbeat")
            error_ms = 1000 * self.node_ahead_s if how in WATCHED else 0
            place.clock.jump(error_ms)
            await self.change_something()
            await asyncio.sleep(10)
            place.clock.jump(-error_ms)
            await self.call("Heartbeat")  # the node notices the step
            await asyncio.sleep(10 if how in WATCHED else TOLERANCE_S + 20)
            await self.charge(how)


def played(folder: Path, seed: int, behind_s: int = 0, node_ahead_s: int = 0) -> list[tuple[Charge, str, int, bool]]:
    """Return each charge of a day with its bill's driver and amount, and whether an alert names the bill."""
    results = []

    async def story(place: VirtualSite) -> None:
        day = Day(place, seed, behind_s, node_ahead_s)
        await day.run()
        await asyncio.sleep(600)  # a bill waits for the news of a parked car
        issued = await bills(place, "session_id", "driver_id", "incl_minor")
        named = {alert.subject for alert in place.node.alerts.open_alerts()}
        for charge, (session_id, driver_id, minor) in zip(day.charges, issued, strict=True):
            results.append((charge, driver_id, minor, session_id in named))

    folder.mkdir()
    play(folder, story)
    return results


@pytest.mark.parametrize("seed", sorted({*range(DAYS), CARD_HANDED_ON_DURING_LEAP, DELAY_EQUAL_TO_FORMER_ERROR}))
@pytest.mark.nightly_but_one_in(4)
def test_a_wrong_clock_changes_no_watched_bill_and_no_other_bill_in_silence(tmp_path: Path, seed: int) -> None:
    random = Random(f"error {seed}")
    error_s = random.choice((-1, 1)) * round(10 ** random.uniform(1, 4.5))
    error = {random.choice(("behind_s", "behind_s", "behind_s", "node_ahead_s")): error_s}
    right = played(tmp_path / "right", seed)
    wrong = played(tmp_path / "wrong", seed, **error)
    for (charge, true_driver, true_minor, is_doubted), (_, driver, minor, is_named) in zip(right, wrong, strict=True):
        assert true_driver == charge.driver_id
        assert not is_doubted or charge.start == "offline"
        is_same = driver == true_driver and abs(minor - true_minor) <= MINUTE_MINOR
        may_differ = charge.start not in WATCHED or charge.was_set_near_backlog
        assert is_same or (may_differ and is_named), (error, charge, driver, minor, true_minor, is_named)
