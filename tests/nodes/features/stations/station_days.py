"""Plays a day at a station that has a clock and a queue of its own, and judges each bill by the true times.

A day's script is a list of steps, separated by commas. A step may begin with its true time, ``16:10``, or with a wait in
minutes, ``+2``. Its next word names a method of ``Station``, and the other words are the arguments. The day begins at noon.
"""

import asyncio
from dataclasses import dataclass
from itertools import count
from random import Random

from nodes.domain.commands import ChangePoint
from nodes.domain.stations.station import Card
from nodes.features.stations.ocpp.schemas import Version
from nodes.features.stations.ocpp.times import time_text
from tests.nodes.features.billing.charges import bills, with_tariff
from tests.nodes.features.stations.virtual_site import SECOND, START_MS, Box, play

RIGHT = "right"
NAMED = "named"
"""The amount is wrong, and an alert names the bill."""
LIMIT = "limit"
"""The amount is wrong in silence. docs/explanation/clocks.md lists each such case."""
OUTCOMES = (RIGHT, NAMED, LIMIT)

HOUR_MS = 3_600_000
MIDNIGHT_MS = START_MS - START_MS % (24 * HOUR_MS)
TARIFFS = {
    "peak": {"energy": 0.2, "times": [{"from": "16:00", "until": "21:00", "energy": 0.8}]},
    "minutes": {"energy": 0.2, "per_min": 0.05},
}
"""At 12 kW, half an hour costs 1.20 or 4.80 under the first tariff, and 2.70 under the second."""
TOLERANCE_MINOR = 6


@dataclass(frozen=True)
class Day:
    script: str
    ahead_h: float = 0
    """The error of the station's clock at noon."""
    statuses: str = "dated"
    """``dated``; ``undated``; or ``sticky``: a status that is sent again repeats the time of the last change."""
    tariff: str = "peak"
    version: Version = Version.V1_6
    has_readings: bool = True


class Station(Box):
    """Each connector charges at 12 kW, and sends a reading every ten minutes."""

    def __init__(self, place, day):
        super().__init__(place, day.version, "CP1")
        self.day = day
        self.ahead_ms = round(day.ahead_h * HOUR_MS)
        self.is_online = False
        self.is_holding = False
        self.queue = []
        self.registers = {1: 1_000, 2: 1_000}
        self.states = {1: ("Available", self.stamp())}
        self.running = {}
        self.numbers = {}
        self.true_minor = []
        """The right amount of each charge, in the order of the starts."""

    def stamp(self):
        return time_text(self._place.clock.now_ms() + self.ahead_ms)

    async def follow(self, step):
        first, *words = step.split()
        if first[0] == "+":
            await self.wait(float(first) * 60)
        elif first[0].isdigit():
            hours, minutes = map(int, first.split(":"))
            await self.wait((MIDNIGHT_MS - self._place.clock.now_ms()) / 1000 + hours * 3_600 + minutes * 60)
        else:
            words = [first, *words]
        if words:
            await getattr(self, words[0])(*words[1:])

    async def wait(self, seconds):
        for _ in range(int(seconds // 900)):
            await asyncio.sleep(900)
            if self.is_online:
                await self.call("Heartbeat")
        await asyncio.sleep(max(0, seconds) % 900)

    async def down(self):
        """Lose the link."""
        if self.is_online:
            self.disconnect()
        self.is_online = False

    async def up(self, *habits):
        """Connect, send the statuses, and deliver the queue, unless a habit says otherwise."""
        self.connect()
        self.is_online = True
        if "booting" in habits:
            await self.boot()
        if "setting-clock" in habits:
            self.ahead_ms = 0
        if "queue-first" in habits:
            await self.deliver()
        for connector, (state, changed) in self.states.items() if "no-status" not in habits else ():
            await self.tell(connector, state, changed if self.day.statuses == "sticky" else self.stamp())
        if "later" not in habits:
            await self.deliver()

    async def restart(self):
        """Restart the node. A station that was connected comes back at once."""
        was_online = self.is_online
        await self.down()
        await self._place.restart()
        await asyncio.sleep(30)
        if was_online:
            await self.up()

    async def clock(self, ahead_h):
        self.ahead_ms = round(float(ahead_h) * HOUR_MS)

    async def hold(self):
        """Keep the link, but queue all reports until the next ``deliver``."""
        self.is_holding = True

    async def deliver(self, most=10**6, pause_s=0):
        self.is_holding = False
        for _ in range(min(int(most), len(self.queue))):
            action, charge, payload = self.queue.pop(0)
            known = {"transactionId": self.numbers[charge]} if action in ("MeterValues", "StopTransaction") else {}
            response = await self.call(action, **payload, **known)
            self.numbers.setdefault(charge, response.get("transactionId"))
            await asyncio.sleep(float(pause_s))

    async def tap(self, connector="1"):
        await self.authorize(f"CARD{connector}")

    async def start(self, *words):
        """Start a charge at connector 1, or ``2``. A ``cached`` card is accepted without asking the node."""
        connector = 2 if "2" in words else 1
        await self.change_state(connector, "Preparing")
        if self.is_online and "cached" not in words:
            await self.tap(connector)
        self.running[connector] = len(self.true_minor), count()
        self.true_minor.append(0)
        await self.report(connector, "Started")
        await self.change_state(connector, "Charging")

    async def draw(self, minutes, step_min=10):
        for _ in range(int(minutes) // int(step_min)):
            for _ in range(int(step_min)):
                await asyncio.sleep(30)
                is_peak = 16 <= self._place.clock.now_ms() // HOUR_MS % 24 < 21
                for connector, (charge, _) in self.running.items():
                    self.true_minor[charge] += 9 if self.day.tariff == "minutes" else 16 if is_peak else 4
                    self.registers[connector] += 200
                await asyncio.sleep(30)
            for connector in self.running if self.day.has_readings else ():
                await self.report(connector, "Updated")

    async def stop(self, connector="1"):
        await self.report(int(connector), "Ended")
        del self.running[int(connector)]
        await self.change_state(int(connector), "Available")

    async def charge(self, minutes, *words):
        await self.start(*words)
        await self.draw(minutes)
        await self.stop()

    async def change_state(self, connector, state):
        self.states[connector] = state, self.stamp()
        if self.is_online:
            await self.tell(connector, state, self.stamp())

    async def tell(self, connector, state, at):
        if self.is_16:
            dated = {} if self.day.statuses == "undated" else {"timestamp": at}
            await self.call("StatusNotification", connectorId=connector, status=state, errorCode="NoError", **dated)
        else:
            state = state if state == "Available" else "Occupied"
            await self.call("StatusNotification", evseId=connector, connectorId=1, connectorStatus=state, timestamp=at)

    async def report(self, connector, phase):
        charge, sequence = self.running[connector]
        at = self.stamp()
        card = f"CARD{connector}"
        register = self.registers[connector]
        readings = [{"timestamp": at, "sampledValue": [{"value": str(register) if self.is_16 else register}]}]
        action, payload = {
            "Started": (
                "StartTransaction",
                {"connectorId": connector, "idTag": card, "meterStart": register, "timestamp": at},
            ),
            "Updated": ("MeterValues", {"connectorId": connector, "meterValue": readings}),
            "Ended": ("StopTransaction", {"meterStop": register, "timestamp": at}),
        }[phase]
        if not self.is_16:
            action = "TransactionEvent"
            payload = {
                "eventType": phase,
                "triggerReason": {"Started": "Authorized", "Updated": "MeterValuePeriodic", "Ended": "EVDeparted"}[
                    phase
                ],
                "timestamp": at,
                "seqNo": next(sequence),
                "evse": {"id": connector},
                "transactionInfo": {"transactionId": f"T{charge}"},
                "meterValue": readings,
                "offline": not self.is_online,
            } | ({"idToken": {"idToken": card, "type": "ISO14443"}} if phase == "Started" else {})
        self.queue.append((action, charge, payload))
        if self.is_online and not self.is_holding:
            await self.deliver()


def played(folder, day):
    """Return the right amount, the billed amount and the outcome of each charge, and whether the clock's alert is open."""
    results = []
    kinds = set()

    async def story(place):
        await place.ask(ChangePoint(time_zone="UTC"))
        await with_tariff(place, **TARIFFS[day.tariff])
        await place.ask(ChangePoint(time_zone="UTC", tariff="standard"), SECOND)
        for number in (1, 2):
            await place.operator.put_card(Card(id_tag=f"CARD{number}", driver_id=f"driver{number}", created_ms=0))
        station = Station(place, day)
        await station.up("booting")
        for step in day.script.split(","):
            await station.follow(step)
        await station.wait(1_200)
        alerts = await place.node.alerts.read()
        kinds.update(alert["kind"] for alert in alerts)
        named = {alert["subject"] for alert in alerts}
        issued = await bills(place, "session_id", "incl_minor")
        assert len(issued) == len(station.true_minor), (day, issued)
        for true_minor, (session_id, minor) in zip(station.true_minor, issued, strict=True):
            is_right = abs(minor - true_minor) <= TOLERANCE_MINOR
            results.append((true_minor, minor, RIGHT if is_right else NAMED if session_id in named else LIMIT))

    play(folder, story, MIDNIGHT_MS + 12 * HOUR_MS)
    return results, kinds


def drawn_day(seed):
    """Return a day of four charges, with outages, boots and restarts of the node between and within them."""
    rng = Random(seed)
    habit = rng.choice(["", "", "queue-first", "no-status"])
    steps = []
    for _ in range(4):
        steps.append(f"+{rng.randint(5, 80)}")
        steps += rng.choice(
            [
                [],
                [],
                [],
                ["restart"],
                ["down", f"+2 up booting {habit}"],
                ["down", f"+2 up booting setting-clock {habit}"],
            ]
        )
        steps.append(f"+{rng.choice([1, 3, 20, 40])}")
        back = f"up {habit}"
        steps += rng.choice(
            [
                ["charge 30"],
                ["charge 30"],
                ["charge 30 cached"],
                ["down", "+10 charge 30", f"+{rng.randint(1, 120)} {back}"],
                ["down", "+10 charge 30", "+5 restart", f"+{rng.randint(1, 120)} {back}"],
                ["down", "+2 start", "draw 10", back, "draw 20", "stop"],
                ["start", "draw 10", "down", "draw 20", "stop", f"+{rng.randint(1, 60)} {back}"],
                ["start", "draw 10", "restart", "draw 20", "stop"],
            ]
        )
    return Day(
        ", ".join(steps),
        ahead_h=rng.choice([0, -5, -3, -1, -0.1, 1, 2]),
        statuses=rng.choice(["dated", "dated", "undated", "sticky"]),
        tariff=rng.choice(["peak", "peak", "minutes"]),
        version=rng.choice([Version.V1_6, Version.V1_6, Version.V2_0_1]),
    )
