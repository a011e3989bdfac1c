"""Draws a charge and a bad day of its node, and plays both minute by minute in true time."""

import asyncio
from dataclasses import dataclass
from random import Random
from typing import NamedTuple

from nodes.domain.commands import Meter, PlugIn, Stop
from nodes.features.stations.ocpp.schemas import Version
from nodes.requests.request import Request
from tests.nodes.features.billing.charges import bills
from tests.nodes.features.stations.virtual_site import VERSIONS, play
from tests.nodes.features.timekeeping.machine import MINUTE_MS, PLAIN, by_the_minute, misdated_alerts, price_minor

_DAY = 1_440
_FIRST_MINUTE = -30
_REGISTER_WH = 1_000


class WrongClock(NamedTuple):
    """A period in which the machine's clock is wrong. A negative ``error`` is a slow clock."""

    since: int
    until: int
    error: int
    is_from_boot: bool


class Outage(NamedTuple):
    """A period in which the node is off, or its virtual machine is paused."""

    since: int
    until: int
    is_pause: bool


@dataclass(frozen=True)
class Day:
    """A charge and the faults around it. Times and durations are true minutes, and the charge begins at 0."""

    version: Version | None
    """The station's protocol, or None for a charge by app."""
    minutes: int = 60
    power_w: int = 22_000
    reading_interval: int = 5
    takes_node_time: bool = False
    """Whether the station sets its clock by the node's, at each heartbeat."""
    queues_readings: bool = True
    """Whether the station sends the readings of an outage afterwards. It always sends the end."""
    wrong_clock: WrongClock | None = None
    outage: Outage | None = None
    restarts: tuple[int, ...] = ()
    heartbeat_interval: int = 5
    has_second_clock: bool = False
    """Whether a peer confirms the machine's clock whenever that clock is right."""

    def energy_wh(self, minute):
        return self.power_w * minute // 60

    @property
    def true_minor(self):
        return price_minor(self.minutes, self.energy_wh(self.minutes))


class Outcome(NamedTuple):
    """The sum of the node's bills and credits, and whether the alert ``bills_misdated`` names the last bill."""

    billed_minor: int
    energy_wh: int
    is_named: bool
    is_doubtful: bool
    """Whether the alert ``doubtful_bill`` is open."""


def drawn_day(seed):
    rng = Random(seed)
    minutes = rng.randint(20, 150)
    faults = rng.choice(("clock", "clock", "clock", "outage", "both"))
    return Day(
        version=rng.choice((None, *VERSIONS)),
        minutes=minutes,
        power_w=rng.choice((22_000, 11_000, 3_700)),
        reading_interval=rng.choice((2, 5, 15, 30)),
        takes_node_time=rng.random() < 0.5,
        queues_readings=rng.random() < 0.7,
        wrong_clock=None if faults == "outage" else _drawn_wrong_clock(rng, minutes),
        outage=None if faults == "clock" else _drawn_outage(rng, minutes),
        restarts=tuple(rng.sample(range(1, minutes), rng.choice((0, 0, 1, 2)))),
        heartbeat_interval=rng.choice((5, 5, 60)),
    )


def _drawn_wrong_clock(rng, minutes):
    since = rng.randrange(-15, minutes)
    until = max(0, since) + rng.choice((1, 8, 25, 70, 160))
    error = rng.choice((7, 20, 50, 120, 540, 2 * _DAY, 3_650 * _DAY, -20, -50, -180))
    return WrongClock(since, until, error, is_from_boot=rng.random() < 0.4)


def _drawn_outage(rng, minutes):
    since = rng.randrange(1, minutes)
    return Outage(since, since + rng.choice((7, 20, 45, 180, 62 * 60)), is_pause=rng.random() < 0.5)


def outcome_of(day, folder, set_tariff=by_the_minute):
    """Play the day on a node whose database is in that folder."""
    outcomes = []

    async def story(place):
        await set_tariff(place)
        await _Player(place, day).run()
        ids, amounts_minor, energies_wh = zip(*await bills(place, "id", "incl_minor", "energy_wh"), strict=True)
        is_named = any(ids[-1] in text for text in await misdated_alerts(place))
        is_doubtful = any(alert["kind"] == "doubtful_bill" for alert in await place.node.alerts.read())
        outcomes.append(Outcome(sum(amounts_minor), energies_wh[-1], is_named, is_doubtful))

    play(folder, story)
    return outcomes[0]


class _Player:
    """Plays the machine, and the station or the app."""

    def __init__(self, place, day):
        self._place = place
        self._day = day
        self._start_ms = place.clock.now_ms() - _FIRST_MINUTE * MINUTE_MS
        self._machine_error_ms = 0
        self._station_error_ms = 0
        self._unsent = []
        """The true minute of each report that the node has yet to get, and its time by the station's clock."""
        self._box = None
        self._session_id = None
        self._is_running = True

    async def run(self):
        day = self._day
        if day.version is not None:
            self._box = await self._place.box(day.version)
            await self._box.shows("Preparing")
        last_minute = max([day.minutes, *(fault.until for fault in (day.wrong_clock, day.outage) if fault)])
        for minute in range(_FIRST_MINUTE, last_minute + 1):
            is_out = day.outage is not None and day.outage.since <= minute < day.outage.until
            await self._change_machine(minute, is_out)
            self._read_meter(minute, is_out)
            if not is_out:
                if day.has_second_clock and not self._machine_error_ms:
                    self._place.node.clock.note_same_time("a peer")
                await self._report(minute)
            left_ms = self._start_ms + (minute + 1) * MINUTE_MS - self._true_ms()
            if is_out:  # neither a paused process nor the next process sees this time pass
                self._place.clock.jump(left_ms)
            else:
                await asyncio.sleep(left_ms / 1000)
        await asyncio.sleep(900)

    def _true_ms(self):
        return self._place.clock.now_ms() - self._machine_error_ms

    async def _change_machine(self, minute, is_out):
        """Stop the node, set the clock and start the node, as far as the day has these steps in this minute."""
        day = self._day
        wrong = day.wrong_clock
        boots = minute in day.restarts or (wrong is not None and wrong.is_from_boot and minute == wrong.since)
        must_stop = not day.outage.is_pause if is_out else boots
        if must_stop and self._is_running:
            await self._place.node.stop()
            self._is_running = False
        if wrong is not None and minute in (wrong.since, wrong.until):
            error_ms = wrong.error * MINUTE_MS if minute == wrong.since else 0
            self._place.clock.jump(error_ms - self._machine_error_ms)
            self._machine_error_ms = error_ms
        if not is_out and not self._is_running:
            await self._place.start()
            self._is_running = True
            if self._box is not None:
                self._box.connect()

    def _read_meter(self, minute, is_out):
        day = self._day
        is_due = 0 <= minute < day.minutes and minute % day.reading_interval == 0
        is_lost = is_out and (day.version is None or not day.queues_readings)
        if minute == day.minutes or (is_due and not is_lost):
            self._unsent.append((minute, self._true_ms() + self._station_error_ms))

    async def _report(self, minute):
        for read_minute, station_ms in self._unsent:
            if self._box is None:
                await self._report_by_app(read_minute)
            else:
                await self._report_by_station(read_minute, station_ms)
        self._unsent.clear()
        if self._box is not None and minute % self._day.heartbeat_interval == 0:
            await self._box.call("Heartbeat")
            if self._day.takes_node_time:
                self._station_error_ms = self._place.node.clock.now_ms() - self._true_ms()

    async def _report_by_app(self, minute):
        if minute == 0:
            self._session_id = (await self._place.ask(PlugIn("ana"), PLAIN))["id"]
            return
        command = Stop if minute == self._day.minutes else Meter
        await self._place.node.handle(Request(PLAIN, command(self._session_id, self._day.energy_wh(minute))))

    async def _report_by_station(self, minute, station_ms):
        ago_s = (self._place.clock.now_ms() - station_ms) / 1000
        register_wh = _REGISTER_WH + self._day.energy_wh(minute)
        if minute == 0:
            assert await self._box.begin(register=register_wh, ago_s=ago_s) == "Accepted"
        elif minute < self._day.minutes:
            await self._box.meter(register_wh, ago_s=ago_s)
        else:
            await self._box.end(register_wh, ago_s=ago_s)
            await self._box.shows("Available")
