"""Watches a station's connector for what no call reveals: missing readings, and limits of 0 that prevent charging."""

from collections.abc import Callable

from nodes.features.site_power.link import LinkedSite
from nodes.features.site_power.slot import ENDS_AT_ZERO, Hindrance, Slot
from nodes.features.site_power.usage import Reading

BLIND_MS = 150_000
"""Time without a reading, despite requests, after which a station counts as giving no readings."""
_LOOK_S = 30
_ASK_AFTER_MS = 65_000
_START_MS = 90_000
"""Time within which a charge should begin after a card was accepted or a grant was sent."""
_ENDS_WITHIN_MS = 60_000
"""A station that can't pause a charge ends the charge within this time."""
_OCCUPIED = ("Preparing", "Occupied", "SuspendedEVSE")
_FREE = ("Available", "Reserved", "Finishing", "Unavailable")
"""Statuses in which no reading is requested.

A reading would look like a sign that a transaction whose end was lost is still running.
"""
_UNEXPLAINED = {"Other": ENDS_AT_ZERO, "EnergyLimitReached": ENDS_AT_ZERO, "StoppedByEV": 1, "Local": 1, "Timeout": 1}
"""Weights of the stop reasons which suggest that a station ended a charge because of a limit.

The reasons with weight 1 can also be caused by drivers.
"""


class StationWatch:
    """Watches one connector, and asks for missing readings. The watch has a timer only while a car is there."""

    def __init__(self, slot: Slot, site: LinkedSite, repeat: Callable[[], None]) -> None:
        """Create the watch. ``repeat`` is called to send the session's limit again."""
        self._repeat = repeat
        self.asked_w: float | None = None
        """The power reported by the station since the last request for a reading."""
        self._slot = slot
        self._site = site
        self._clock = site.clock
        self._status = ""
        self._status_ms = 0
        self._cut: tuple[int, int] | None = None
        """Time and power of a cut that the meter doesn't show yet."""
        self._is_running = False

    def start(self) -> None:
        """Start watching the connector, for as long as it is in use."""
        if not self._is_running and self._is_in_use:
            self._is_running = True
            self._site.spawn(self._run, self._slot, restarts=True)

    async def ask(self, *, if_it_responds: bool = False) -> bool:
        """Ask the station to report readings now. Returns whether the station has agreed."""
        self.asked_w = None
        is_useless = self._status in _FREE or (if_it_responds and self._slot.traits.answers_trigger is False)
        if is_useless or not self._slot.is_online:
            return False
        if has_responded := await self._site.stations.ask_power(self._slot):
            await self._clock.sleep_s(1)  # the report follows the response
        return has_responded

    def on_status(self, status: str) -> None:
        """Note the connector's status, or the charging state of its transaction."""
        if status != self._status:
            self._status = status
            self._status_ms = self._clock.now_ms()
            self.start()
            if self._slot.hindrance is not None:
                self._look()

    def on_session(self) -> None:
        """Reset the watch after the slot's session has changed."""
        self._slot.hindrance = self._cut = None
        self.start()

    def on_limit(self, power_w: int) -> None:
        """Note that the station has accepted a new limit, to measure how fast a cut is followed."""
        self._cut = (self._clock.now_ms(), power_w) if self._slot.usage.shows_more(power_w) else None

    def on_reading(self, reading: Reading) -> None:
        """Note what the station reports, and how fast a cut is followed."""
        slot = self._slot
        self.asked_w = self.asked_w if reading.asked_w is None else reading.asked_w
        values = {"energy": reading.energy_wh, "power": reading.power_w, "current": reading.total_a}
        if new := [name for name, value in values.items() if value is not None and name not in slot.traits.readings]:
            slot.learn(readings=(*slot.traits.readings, *new))
        if self._cut is not None and slot.usage.shown is not None and not slot.usage.shows_more(self._cut[1]):
            slot.learn(has_obeyed=True, followed_s=(self._clock.now_ms() - self._cut[0]) // 1000 + 1)
            self._cut = None

    def on_end(self, reason: str | None) -> None:
        """Note whether a limit of 0 may be the reason why the station has ended the transaction."""
        slot = self._slot
        now_ms = self._clock.now_ms()
        if self._status == "SuspendedEVSE":  # in OCPP 2.0.1 that was the transaction's state, and no other may follow
            self._status = ""
        is_soon = now_ms - max(slot.since_ms, slot.changed_ms) < _ENDS_WITHIN_MS < now_ms - slot.linked_ms
        if is_soon and slot.is_managed and not slot.share(now_ms).power_w:
            slot.learn(ends_at_zero=min(ENDS_AT_ZERO, slot.traits.ends_at_zero + _UNEXPLAINED.get(reason or "", 0)))

    @property
    def _is_in_use(self) -> bool:
        return self._slot.is_online and (self._slot.session is not None or self._status in _OCCUPIED)

    async def _run(self) -> None:
        slot = self._slot
        while self._is_in_use:
            await self._clock.sleep_s(_LOOK_S)
            if slot.session is not None and self._quiet_ms(slot.read_ms) > _ASK_AFTER_MS:
                await self.ask()
            self._look()
        self._is_running = False

    def _quiet_ms(self, since_ms: int) -> int:
        """Return the time since ``since_ms``, counting only the present connection and session."""
        return self._clock.now_ms() - max(since_ms, self._slot.linked_ms, self._slot.began_ms)

    def _look(self) -> None:
        slot = self._slot
        is_paused = slot.session is not None and slot.is_managed and not slot.share(self._clock.now_ms()).power_w
        if is_paused and self._status == "SuspendedEVSE" and self._quiet_ms(self._status_ms) > 2 * _ENDS_WITHIN_MS:
            slot.learn(ends_at_zero=0)
        if (hindrance := self._hindrance()) is not slot.hindrance:
            slot.hindrance = hindrance
            if hindrance is Hindrance.STAYS_SUSPENDED:  # it may only have lost the grant
                self._repeat()
            self._site.wake(decides=False)

    def _hindrance(self) -> Hindrance | None:
        slot = self._slot
        if not self._is_in_use or not slot.is_managed:
            return None
        if slot.session is None:
            is_allowed = self._status == "SuspendedEVSE" or slot.point.session is not None
            allowed_ms = self._status_ms if is_allowed else self._site.stations.authorized_ms(slot)
            is_waiting = allowed_ms > self._status_ms - _START_MS and self._quiet_ms(allowed_ms) > _START_MS
            is_known = slot.hindrance is Hindrance.NO_START
            return Hindrance.NO_START if (is_waiting or is_known) and slot.reserved_w < slot.min_w else None
        if self._status == "SuspendedEVSE":
            has_power = slot.share(self._clock.now_ms() + _START_MS).power_w >= slot.min_w
            is_stuck = has_power and self._quiet_ms(max(slot.changed_ms, self._status_ms)) > _START_MS
            return Hindrance.STAYS_SUSPENDED if is_stuck and not slot.usage.shows_more(0) else None
        return (
            Hindrance.NO_READINGS
            if self._status not in ("SuspendedEV", *_FREE) and self._quiet_ms(slot.read_ms) > BLIND_MS
            else None
        )
