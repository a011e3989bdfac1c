"""Drawn days on which a station's clock is set or drifts, and on which long backlogs arrive over a slow link.

The true amount of each charge is computed here. ``RECARGA_DRAWN_DAYS`` sets the number of days.
"""

import asyncio
import os
from random import Random

import pytest

from nodes.domain.commands import ChangePoint
from nodes.domain.tariffs.pricing import read_tariff
from nodes.features.stations.ocpp.times import time_text
from nodes.features.tariffs.entries import TariffEntry
from tests.nodes.features.billing.charges import bills
from tests.nodes.features.stations.virtual_site import VERSIONS, Box, play

pytestmark = pytest.mark.slow

PEAK_HOURS = (1, 2, 9, 10, 16, 17, 18, 19)
SUMMER_TIME_AFTER_A_BACKLOG = 89
TOLERANCE_MINOR = 15
"""What a minute of the clock's tolerance can change, at 12 kW and a difference of 0.60 per kWh."""


class Day(Box):
    def __init__(self, place, seed):
        self.rng = rng = Random(seed)
        super().__init__(place, rng.choice(VERSIONS), "CP1")
        self.is_right = seed % 3 == 0
        self.behind_s = 0 if self.is_right else rng.choice((0, 90, 1_500, 3_600, -3_600, 10_800, -7_200))
        self.queues_all = rng.random() < 0.5
        self.queue = None
        self.register = 1_000
        self.true_minor = []
        self.story = [self.is_16, self.queues_all]

    def _time(self, ago_s):
        return time_text(self._place.clock.now_ms() - int(1000 * (ago_s + self.behind_s)))

    async def call(self, action, **payload):
        if self.queue is None:
            return await super().call(action, **payload)
        if self.queues_all or action not in ("Authorize", "StatusNotification"):
            self.queue.append((action, payload | {"offline": True} if action == "TransactionEvent" else payload))
        return {"transactionId": -1, "idTagInfo": {"status": "Accepted"}, "idTokenInfo": {"status": "Accepted"}}

    async def say(self, status):
        members = {"evseId": 1, "connectorStatus": "Available" if status == "Available" else "Occupied"}
        if self.is_16:
            members = {"status": status, "errorCode": "NoError"}
        await self.call("StatusNotification", connectorId=1, timestamp=self._time(0), **members)

    def go_offline(self):
        self.story.append("offline")
        self.disconnect()
        self.queue = []

    async def come_back(self):
        queue = self.queue
        self.queue = None
        self.connect()
        change = self.rng.choice(("none", "none", "boot", "heartbeat"))
        await self.change_clock(change)
        await self.say("Available")
        pause_s = self.rng.choice((0, 2, 20))
        queue.insert(self.rng.randrange(len(queue)), ("card", {}))
        self.story.append(f"back {pause_s}")
        for action, payload in queue:
            await asyncio.sleep(pause_s)
            if action == "card":
                await self.authorize("ANA1")
                continue
            if "transactionId" in payload:
                payload["transactionId"] = self.transaction
            self.transaction = (await self.call(action, **payload)).get("transactionId", self.transaction)

    async def change_clock(self, how):
        self.story.append(how)
        await (self.boot() if "boot" in how else self.call("Heartbeat"))
        if how in ("boot", "heartbeat"):
            self.behind_s = 0
        elif how in ("summer time", "drift") and not self.is_right:
            self.behind_s += self.rng.choice((-1, 1)) * (40 if how == "drift" else 3_600)

    async def charge(self, loses_link=False):
        await asyncio.sleep(self.rng.choice((120, 1_200, 7_000)))
        await self.say("Preparing")
        if asks := self.rng.random() < 0.5:
            await self.authorize("ANA1")
        self.story.append((len(self.true_minor), asks, self.behind_s))
        await asyncio.sleep(self.rng.choice((0, 4, 30)))
        await self.begin("ANA1", self.register)
        if loses_link:
            self.go_offline()
        began_s = self._place.clock.now_ms() // 1000
        energy_kwh = self.rng.choice((3, 6, 12, 50 if self.queue is not None else 4))
        for _ in range(energy_kwh):
            await asyncio.sleep(300)
            self.register += 1_000
            await self.meter(self.register)
        await self.end(self.register)
        await self.say("Available")
        seconds = range(began_s, began_s + 300 * energy_kwh)
        self.true_minor.append(sum(80 if second // 3_600 % 24 in PEAK_HOURS else 20 for second in seconds) // 300)

    async def run(self):
        peaks = [{"from": f"{hour:02}:00", "until": f"{hour + 1:02}:00", "energy": 0.8} for hour in PEAK_HOURS]
        self._place.node.tariffs.put(
            [TariffEntry("day", read_tariff({"energy": 0.2, "times": peaks}, "BRL").tariff, {})]
        )
        await self._place.ask(ChangePoint(time_zone="UTC", tariff="day"))
        self.connect()
        await self.boot()
        await self.say("Available")
        for _ in range(2):
            await self.change_clock(self.rng.choice(("none", "boot", "idle boot", "heartbeat", "summer time", "drift")))
            await self.charge()
            await self.change_clock(self.rng.choice(("none", "none", "boot", "idle boot", "heartbeat")))
            if self.rng.random() < 0.5:
                self.go_offline()
            await self.charge(loses_link=self.queue is None)
            await self.charge()
            await asyncio.sleep(self.rng.choice((60, 4_000, 12_000)))
            await self.come_back()


def played(folder, seed):
    """Return the day, and for each bill whether its amount is right and whether an alert names the bill."""
    found = []

    async def story(place):
        day = Day(place, seed)
        await day.run()
        await asyncio.sleep(600)
        issued = dict(await bills(place, "session_id", "incl_minor"))
        day.alerts = {
            alert.subject
            for alert in place.node.alerts.open_alerts()
            if alert.kind in ("doubtful_bill", "station_clock_wrong")
        }
        pairs = zip(issued.items(), day.true_minor, strict=True)
        found.extend(
            (day, [(abs(minor - true) <= TOLERANCE_MINOR, session in day.alerts) for (session, minor), true in pairs])
        )

    play(folder, story)
    return found


@pytest.mark.parametrize(
    "seed", sorted({*range(int(os.environ.get("RECARGA_DRAWN_DAYS", "15"))), SUMMER_TIME_AFTER_A_BACKLOG})
)
@pytest.mark.nightly_but_one_in(3)
def test_a_right_clock_gives_right_bills_and_a_wrong_clock_right_or_named_ones(tmp_path, seed):
    day, results = played(tmp_path, seed)
    assert all(is_right or is_named for is_right, is_named in results), (results, day.story)
    assert not (day.is_right and day.alerts), (results, day.story)
