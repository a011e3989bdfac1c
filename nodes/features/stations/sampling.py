"""Configures stations' measurements: the energy register everywhere, and in sites frequent readings with currents.

The node reads a setting first, and only adds missing parts. The node changes no other settings by itself.
"""

from collections import Counter, defaultdict, deque
from contextlib import suppress
from dataclasses import dataclass, field
from functools import partial

from nodes.features.site_power.check import SAMPLE_INTERVAL_S
from nodes.features.stations.actor import StationActor
from nodes.features.stations.connections.calls import StationCalls
from nodes.features.stations.connections.setting_calls import Setting, SettingCalls, count_in
from nodes.features.stations.ocpp.connection import Disconnected
from nodes.features.stations.transactions.delivery import QUIET_S, has_delivered, is_idle
from nodes.ports import Clock

_REGISTER = "Energy.Active.Import.Register"
_CURRENT = "Current.Import"
_STARTED = Setting("", "SampledDataCtrlr", "TxStartedMeasurands")
_UPDATED = Setting("MeterValuesSampledData", "SampledDataCtrlr", "TxUpdatedMeasurands")
_ENDED = Setting("", "SampledDataCtrlr", "TxEndedMeasurands")
_INTERVAL = Setting("MeterValueSampleInterval", "SampledDataCtrlr", "TxUpdatedInterval")
_ENABLED = Setting("", "SampledDataCtrlr", "Enabled")
_ATTEMPTS_MAX = 2
"""Maximum number of failed attempts to send a setting.

Some firmware restarts each time, but a connection may also break by chance.
"""
_CHANGES_PER_HOUR = 12
"""Maximum number of changes per station and hour.

The limit ends the loop with firmware that restarts later than ``_HARMLESS_AFTER_S`` and loses the setting.
"""
_HARMLESS_AFTER_S = 20
"""A station that still answers this long after a change has not restarted because of the change.

Some stations lose settings in every boot.
"""


@dataclass(slots=True)
class _Known:
    """This process's knowledge of a station's measurement settings."""

    has_register: bool = False
    """Whether the register was set up since the station's last boot. A boot may reset the setting."""
    attempts: Counter[tuple[Setting, str]] = field(default_factory=Counter)
    """Number of changes that aren't known to have been harmless, by setting and by the measurand they were for."""
    firmware: str | None = None
    """The firmware version that ``attempts`` refers to."""
    changed_s: deque[float] = field(default_factory=lambda: deque(maxlen=_CHANGES_PER_HOUR))
    """When settings were last sent, in process time."""

    def may_change(self, now_s: float) -> bool:
        return len(self.changed_s) < _CHANGES_PER_HOUR or now_s - self.changed_s[0] > 3_600


class Sampling:
    """Changes the sampling settings of all stations, and remembers failures across connections and boots."""

    def __init__(self, calls: StationCalls, clock: Clock) -> None:
        self._calls = calls
        self._clock = clock
        self._known: defaultdict[str, _Known] = defaultdict(_Known)

    def forget(self, station_id: str) -> None:
        """Forget the cached state of a station's settings, so that all settings are tried again."""
        self._known.pop(station_id, None)

    def on_boot(self, station_id: str) -> None:
        """Note a station's boot, so that the register is set up again."""
        self._known[station_id].has_register = False

    def on_ready(self, actor: StationActor) -> None:
        """Set up the register, if the station takes calls."""
        if actor.connection is not None and actor.is_ready and not self._known[actor.id].has_register:
            self._calls.later(0, partial(self._set_up, SettingCalls(actor, actor.connection)))

    async def set_up_for_site(self, link: SettingCalls) -> int | None:
        """Have a station report often enough, and include currents, since only currents show an overload of one phase.

        Returns the station's sampling interval in seconds.
        """
        interval_s = None
        with suppress(TimeoutError, Disconnected):
            async with link.actor.setting_up:
                await self._add_register(link)
                values = await link.read(_INTERVAL, _UPDATED)
                interval_s = count_in(values.get(_INTERVAL, ""))
                wanted = {}
                if interval_s is not None and not 0 < interval_s <= SAMPLE_INTERVAL_S:
                    wanted[_INTERVAL] = str(SAMPLE_INTERVAL_S)
                sampled = values.get(_UPDATED, "")
                if _REGISTER in sampled and _CURRENT not in sampled:  # else it has just refused a change of this list
                    wanted[_UPDATED] = f"{sampled},{_CURRENT}"
                if _INTERVAL in await self._change(link, wanted, _CURRENT):
                    interval_s = SAMPLE_INTERVAL_S
        return interval_s

    async def _set_up(self, link: SettingCalls) -> None:
        """Set up the register: in OCPP 2.0.1 at once, before the first charge; in 1.6 once the station is idle.

        OCPP 1.6 is billed without samples, so there is no need to put a charge at risk.
        """
        actor = link.actor
        while link.is_16 and not (has_delivered(actor, self._clock.now_ms()) and is_idle(actor)):
            await self._clock.sleep_s(QUIET_S)
            if link.connection.ended.done():
                return
        for _ in range(_ATTEMPTS_MAX):  # a station that has just booted may be too busy to answer
            with suppress(TimeoutError, Disconnected):
                async with actor.setting_up:
                    await self._add_register(link)
                return

    async def _add_register(self, link: SettingCalls) -> None:
        """Have a station report its register, unless that is set up already.

        Raises ``TimeoutError`` and ``Disconnected``.
        """
        known = self._known[link.actor.id]
        if known.has_register:
            return
        settings = (_UPDATED,) if link.is_16 else (_STARTED, _UPDATED, _ENDED, _INTERVAL, _ENABLED)
        wanted = {}
        for setting, value in (await link.read(*settings)).items():
            if (needed := _for_register(setting, value)) != value:
                wanted[setting] = needed
        await self._change(link, wanted, _REGISTER)
        known.has_register = True

    async def _change(self, link: SettingCalls, wanted: dict[Setting, str], measurand: str) -> list[Setting]:
        """Send the settings that haven't failed too often, and return the accepted ones. The others get a warning."""
        actor = link.actor
        known = self._known[link.actor.id]
        if link.connection.ended.done():
            raise Disconnected
        if known.firmware != actor.record.firmware:
            known.firmware = actor.record.firmware
            known.attempts.clear()
        attempts_max = _ATTEMPTS_MAX if known.may_change(self._clock.monotonic_s()) else 0
        allowed = {
            setting: value for setting, value in wanted.items() if known.attempts[setting, measurand] < attempts_max
        }
        known.attempts.update((setting, measurand) for setting in allowed)
        ready_ms = actor.ready_ms
        accepted: list[Setting] = []
        try:
            if allowed:
                known.changed_s.append(self._clock.monotonic_s())
                accepted = await link.write(allowed)
        finally:
            _warn(link, {setting: value for setting, value in wanted.items() if setting not in accepted}, measurand)

        if accepted:
            self._calls.later(_HARMLESS_AFTER_S, partial(self._confirm, link, accepted, measurand, ready_ms))
        return accepted

    async def _confirm(self, link: SettingCalls, accepted: list[Setting], measurand: str, ready_ms: int) -> None:
        """Stop counting changes as attempts if the station has survived them.

        The station is queried, because a dead connection may look open.
        """
        with suppress(TimeoutError, Disconnected):
            await link.read(accepted[0])
            if link.actor.ready_ms == ready_ms:
                for setting in accepted:
                    del self._known[link.actor.id].attempts[setting, measurand]


def _warn(link: SettingCalls, failed: dict[Setting, str], measurand: str) -> None:
    """Warn the operator of the settings that must be made by hand, or withdraw the warning."""
    problem = f"it isn't set up for readings of {measurand}"
    link.actor.warnings.withdraw(problem)
    for setting, value in failed.items():
        name = setting.key if link.is_16 else setting.variable
        link.actor.warnings.warn(
            f"{problem}: it refuses {name}={value[:200]}, or restarts on that. Set it at the station"
        )


def _for_register(setting: Setting, value: str) -> str:
    """Return the value that a setting needs for the register to be reported, keeping the operator's own additions."""
    if setting is _ENABLED:
        return "true" if value.lower() == "false" else value
    if setting is _INTERVAL:
        return str(SAMPLE_INTERVAL_S) if count_in(value) == 0 else value
    if _REGISTER in value:
        return value
    return f"{value},{_REGISTER}" if value.strip() else _REGISTER
