"""Turns charging profiles into current: the power that the firmware offers, and the vehicle's delayed reaction."""

from collections.abc import Callable

from nodes.ports import Clock
from sim.city.charger.connector import Connector
from sim.city.charger.energy import Conduct
from sim.city.charger.limits import Charging, limit_w, next_change_ms, own_profile
from sim.city.charger.memory import Memory, Transaction
from sim.city.charger.timers import Timers
from sim.scenario.stations.quirks import Quirk

_EARLY_CURRENT_MS = 10_000
_FALLS_ASLEEP_S = 600.0
_CHOOSY_A = 10


class Supply:
    """Sets the power of a station's connectors."""

    def __init__(
        self, clock: Clock, memory: Memory, timers: Timers, quirks: tuple[Quirk, ...], on_change: Callable[[], None]
    ) -> None:
        """``on_change`` is called when ``offer`` is due again."""
        self._clock = clock
        self._memory = memory
        self._timers = timers
        self._quirks = quirks
        self._on_change = on_change

    def offer(self, connector: Connector, transaction: Transaction, limited: Charging) -> None:
        """Offer the power that the profiles allow now.

        The vehicle starts at the offered power, and follows later changes after the reaction time.
        """
        now_ms = self._clock.now_ms()
        profiles = self._memory.profiles
        vehicle = connector.vehicle
        if vehicle is None:
            return
        if transaction.charge.full_ms is None and not vehicle.wanted_w():
            transaction.charge.full_ms = now_ms
        # A lost profile doesn't change the offer, but decides from when the station disobeys.
        times = [next_change_ms([*profiles, *self._memory.accepted_profiles], limited, now_ms)]
        is_early = Quirk.EARLY_CURRENT in self._quirks and now_ms < limited.start_ms + _EARLY_CURRENT_MS
        if is_early:
            times.append(limited.start_ms + _EARLY_CURRENT_MS)
        offered_w = 0 if transaction.is_blocked else self._limit_w(connector, transaction, limited, is_early=is_early)
        self._watch_pause(connector, transaction, offered_w)
        connector.offered_w = offered_w

        profile = own_profile(profiles, limited, now_ms)
        phases = connector.phases if profile is None else min(connector.phases, profile.phases)
        usable_w = offered_w
        if connector.is_ac:  # the vehicle is told a current, and draws it on the phases that it has
            least_a = _CHOOSY_A if Quirk.CHOOSY_CARS in self._quirks else vehicle.min_current_a
            is_enough = offered_w >= least_a * connector.voltage_v * phases
            usable_w = offered_w * min(vehicle.phases, phases) // phases if is_enough else 0
        signal = 0 if transaction.is_asleep else usable_w, self._conduct(connector, transaction, limited)
        if transaction.signal is None or connector.reaction_s == 0:
            connector.usable_w, connector.conduct = signal
        elif signal != transaction.signal:
            due_ms = now_ms + round(1000 * connector.reaction_s)
            name = "follow", connector.id, due_ms  # of two signals in one instant, the later one replaces the other
            self._timers.at_ms(name, due_ms, lambda: self._follow(connector, transaction, signal))
        transaction.signal = signal

        if left_ms := vehicle.full_after_ms(connector.usable_w):
            times.append(now_ms + left_ms)
        if known := [time_s for time_s in times if time_s is not None]:
            self._timers.at_ms(("power", connector.id), min(known), self._on_change)

    def _limit_w(self, connector: Connector, transaction: Transaction, limited: Charging, *, is_early: bool) -> int:
        allowed_w = limit_w(self._memory.profiles, limited, self._clock.now_ms())
        has_resumed = allowed_w > 0 and transaction.was_paused and Quirk.IGNORES_AFTER_PAUSE in self._quirks
        is_ignored = is_early or has_resumed or Quirk.IGNORES_PROFILES in self._quirks
        return connector.power_w if is_ignored else allowed_w

    def _conduct(self, connector: Connector, transaction: Transaction, limited: Charging) -> Conduct:
        """Compare the offer with all profiles that the station has accepted, including lost profiles."""
        accepted = self._memory.accepted_profiles
        now_ms = self._clock.now_ms()
        if connector.offered_w > limit_w(accepted, limited, now_ms):
            connector.has_disobeyed = True
            return Conduct.DISOBEYS
        if own_profile(accepted, limited, now_ms) is not None:
            return Conduct.OBEYS
        return connector.conduct if transaction.signal is None else transaction.signal[1]

    def _watch_pause(self, connector: Connector, transaction: Transaction, offered_w: int) -> None:
        name = "sleep", connector.id
        if offered_w > 0:
            self._timers.cancel(name)
        elif connector.offered_w > 0 or transaction.signal is None:
            transaction.was_paused |= connector.offered_w > 0
            if Quirk.SLEEPING_CARS in self._quirks:
                self._timers.after_s(name, _FALLS_ASLEEP_S, lambda: setattr(transaction, "is_asleep", True))

    def _follow(self, connector: Connector, transaction: Transaction, signal: tuple[int, Conduct]) -> None:
        if connector.transaction is transaction:
            connector.measure(self._clock.now_ms())
            connector.usable_w, connector.conduct = signal
            self._on_change()
