"""Judges from a session's readings, over time windows, whether it takes more than allowed or less than offered."""

from dataclasses import dataclass
from enum import Enum
from math import inf
from typing import NamedTuple

_TOLERANCE = 1.1
"""Factor by which a limit in amperes allows more power at the highest permitted voltage (EN 50160)."""
_STANDBY_W = 150.0
"""Standby power that a station or an idle car may draw."""
_IDLE_A = 2.0
"""Lowest current that counts as charging. A lower current may be reactive."""
_CHOOSY_A = 11.0
"""Current to offer a car that takes nothing of a low offer. Some cars take nothing below 8, 10 or 11 A."""
_WINDOW_S = 50.0
_SHORTEST_S = 5.0
_IDLE_WINDOW_S = 110.0
_LONGEST_WINDOW_S = 600.0
_STEPS = 10
"""Number of register steps that complete a window. Steps that the offered power would have caused count too."""
_MARGIN_A = 1.5
"""Current offered to a car beyond the present use. If the car takes half of this margin, the offer rises again."""
_NOT_RESUMING_S = 300.0
_PROBE_S = 900.0
"""Pause before a car that has taken nothing is offered power again.

Each further pause is four times as long, as is the first pause after a car has stopped by itself.
"""
_LONGEST_PAUSE_S = 4 * 3_600.0


class Reading(NamedTuple):
    """A reading of a point's meter."""

    stamp_ms: int
    """The time of the reading, by the meter's clock."""
    energy_wh: int | None
    asked_w: float | None = None
    """The power, if the station was just asked for this reading."""
    current_a: float | None = None
    """The highest current among the phases."""
    power_w: float | None = None
    total_a: float | None = None
    """The total current. It is at most the sum of the phases, because a current without a phase may be their mean."""


class Shown(NamedTuple):
    """The lowest limit under which the last reading is possible, at some time since ``since_s``."""

    power_w: float
    since_s: float


class Verdict(Enum):
    """The verdict from a window of readings on whether the car keeps the limit."""

    EXCEEDS = "exceeds"
    FOLLOWS = "follows"
    """The car has taken most of the offered power, and no more."""
    UNCLEAR = "unclear"


@dataclass(slots=True)
class _Window:
    arrived_s: float
    stamp_s: float
    energy_wh: int
    allowed_w: float
    """The highest power that was allowed since the window began."""
    offered_w: float | None
    """The power that was offered throughout the window. None: the offer has changed, or isn't certain."""
    flow_w: float = 0.0
    """The highest power that samples of power and current have shown in the window."""


class Usage:
    """Tracks the power drawn by a session, and how much power is worth offering to the car."""

    def __init__(self, ampere_w: float, phases: int, max_w: int) -> None:
        """Create the tracker of one session.

        ``ampere_w``: the power of one ampere on each of the point's phases. ``max_w``: the point's maximum power.
        """
        self.measured_w: float | None = None
        self.sampled_w: float | None = None
        """The power in the last reading, if it has any."""
        self.shown: Shown | None = None
        self.least_w = 0
        """The lowest offer that is worth making, once the car has taken nothing of a low offer."""
        self.has_charged = False
        self.is_not_resuming = False
        """Whether the car takes nothing although it is offered power, after a pause or from the start."""
        self._has_exceeded = False
        """Whether the car exceeded its limit in the last window."""
        self._ampere_w = ampere_w
        self._phases = phases
        self._max_w = max_w
        self._register_wh = 0
        self._scale = 1
        """Divisor for the register: 1,000 if its watt-hours are labelled as kWh."""
        self._window: _Window | None = None
        self._step_wh = 1_000
        """The register's resolution, as inferred from the readings."""
        self._unused_wh = 0.0
        """Allowed energy that the last window didn't use. A late reading moves energy into the next window."""
        self._phase_share = 1.0
        """The part of the point's phases that the car seems to use."""
        self._over_s = inf
        """The time since which every reading has shown too high a current."""
        self._cap_w = inf
        self._was_low = False
        self._was_paused = False
        self._idle_s = 0.0
        self._pause_s = _PROBE_S
        self._probe_s = inf

    @property
    def is_exceeding(self) -> bool:
        """Whether the last readings show the car taking more power than allowed."""
        return self._has_exceeded or self._over_s < inf

    def shows_more(self, limit_w: float) -> bool:
        """Whether the last reading is too high for a limit."""
        return self.shown is not None and self.shown.power_w > limit_w * _TOLERANCE + self._ampere_w

    def summary(self, now_s: float) -> tuple[float, int, bool, bool]:
        """Return what the site's decisions depend on."""
        return self.most_w(now_s, 0), self.least_w, self.is_not_resuming, self.is_exceeding

    def most_w(self, now_s: float, min_w: float) -> float:
        """Return the highest power worth offering. A car that takes nothing is offered the minimum now and then."""
        if self._cap_w == 0 and now_s < self._probe_s:
            return 0.0
        return max(self._cap_w, min_w, self.least_w, 2 * _MARGIN_A * self._ampere_w)

    def discard_window(self) -> None:
        """Begin a new window with the next reading."""
        self._window = None
        self._unused_wh = 0.0

    def interrupt(self) -> None:
        """Forget what the readings have shown, because the readings that follow may come from a backlog."""
        self.discard_window()
        self.measured_w = None
        self._over_s = inf
        self.shown = self.sampled_w = None

    def on_grant(self, power_w: float) -> None:
        """Note that a new limit is being sent."""
        self._unused_wh = 0.0
        self._was_low = False
        self._idle_s *= power_w > 0
        self._was_paused |= power_w == 0 and self._cap_w > 0 and (self.measured_w or 0.0) > _STANDBY_W
        if self._window is not None:
            self._window.allowed_w = max(self._window.allowed_w, power_w)
            self._window.offered_w = None

    def read(self, now_s: float, reading: Reading, allowed_w: float, offered_w: float | None) -> Verdict:
        """Process a reading, and return the verdict.

        ``allowed_w``: the highest limit that may be in force. ``offered_w``: the limit that is certainly in force, if
        any.
        """
        power_w = reading.power_w or 0.0
        total_a = reading.total_a or 0.0
        if power_w > 10 * self._max_w:  # watts that are labelled as kW
            power_w /= 1_000
        self.sampled_w = None if reading.power_w is None else power_w
        # A car on one of three phases can overload that phase with less power than its limit allows.
        current_a = max(reading.current_a or 0.0, total_a / self._phases)
        as_balanced_w = max(power_w, current_a * self._ampere_w if current_a >= _IDLE_A else 0.0)
        if self._window is not None and as_balanced_w:
            flow_w = power_w or max(total_a, current_a) * self._ampere_w / self._phases
            self._window.flow_w = max(self._window.flow_w, flow_w)
        self._register_wh = self._register_wh if reading.energy_wh is None else reading.energy_wh
        self.shown = None if reading.power_w is None and reading.total_a is None else Shown(0.0, now_s)
        by_energy = self._read_register(now_s, reading.stamp_ms / 1000, allowed_w, offered_w)
        # A current without a phase may stand for three times the power. Then the register shows that.
        has_only_total = reading.power_w is None and reading.current_a is None and self._phases > 1
        is_understated = has_only_total and self.shows_more(as_balanced_w)
        if as_balanced_w > _STANDBY_W and not is_understated:
            self.shown = Shown(as_balanced_w, now_s - _WINDOW_S)  # a sample may be the mean since the last one
            if self.shows_more(allowed_w):
                self._over_s = min(self._over_s, now_s)
                return Verdict.EXCEEDS if now_s - self._over_s >= _WINDOW_S else Verdict.UNCLEAR
        if self.shown is not None:
            self._over_s = inf
        follows = by_energy is not Verdict.EXCEEDS and offered_w and as_balanced_w >= 0.8 * offered_w
        return Verdict.FOLLOWS if follows and self._phase_share < 1 else by_energy

    def _read_register(self, now_s: float, stamp_s: float, allowed_w: float, offered_w: float | None) -> Verdict:
        """Judge the window up to now. Where the register is missing or stands still, the samples say what was taken."""
        energy_wh = self._register_wh
        while energy_wh // self._scale % self._step_wh:
            self._step_wh //= 10
        window = self._window
        following = _Window(now_s, stamp_s, energy_wh, allowed_w, offered_w)
        if window is None:
            self._window = following
            return Verdict.UNCLEAR
        shorter_s, duration_s = sorted((now_s - window.arrived_s, stamp_s - window.stamp_s))
        taken_wh: float = (energy_wh - window.energy_wh) / self._scale
        is_live = duration_s - shorter_s <= max(10.0, duration_s / 4)  # a station's clock may be wrong by any time
        hours = duration_s / 3_600
        most_wh = 2 * self._max_w * max(hours, _WINDOW_S / 3_600)
        if is_live and self._step_wh == 1_000 and self._scale == 1 and most_wh + 1_000 < taken_wh <= 1_000 * most_wh:
            self._scale = 1_000
            self._step_wh = 1
            taken_wh = taken_wh / 1_000
        if not is_live or not 0 <= taken_wh <= most_wh + self._step_wh:
            self._window = following
            self._unused_wh = 0.0
            return Verdict.UNCLEAR
        if duration_s >= _SHORTEST_S:  # times are whole seconds
            self.shown = Shown((taken_wh - self._step_wh) * 3_600 / (duration_s + 1), window.arrived_s)
        excess_wh = taken_wh - self._step_wh - (window.allowed_w * _TOLERANCE + _STANDBY_W) * hours
        exceeds = excess_wh > self._unused_wh
        visible_wh = max(taken_wh, (offered_w or inf) * hours if duration_s >= _IDLE_WINDOW_S else 0.0)
        is_complete = exceeds or visible_wh >= _STEPS * self._step_wh or duration_s >= _LONGEST_WINDOW_S
        is_still = not taken_wh and window.flow_w > _STANDBY_W
        if duration_s < _WINDOW_S or not (is_complete or is_still):
            if allowed_w < window.allowed_w:  # so that the lower limit is checked soon
                self._window = following
            return Verdict.UNCLEAR
        self._window = following
        self._has_exceeded = exceeds
        self.measured_w = window.flow_w if is_still else taken_wh / hours
        self._unused_wh = max(0.0, window.allowed_w * hours - taken_wh) if allowed_w == window.allowed_w else 0.0
        self.has_charged |= self.measured_w > _STANDBY_W
        if self.measured_w > _STANDBY_W and self._cap_w == 0:
            self._cap_w = inf
            self._pause_s = _PROBE_S
            self.is_not_resuming = False
            self.least_w = 0
        if exceeds:
            return Verdict.EXCEEDS
        if not offered_w or window.offered_w != offered_w:
            return Verdict.UNCLEAR
        if self.measured_w <= _STANDBY_W:
            self._on_idle(now_s, duration_s, offered_w)
            return Verdict.UNCLEAR
        self._on_use(self.measured_w, offered_w)
        return Verdict.FOLLOWS if 0.8 * offered_w <= self.measured_w <= _TOLERANCE * offered_w else Verdict.UNCLEAR

    def _on_idle(self, now_s: float, duration_s: float, offered_w: float) -> None:
        self._idle_s += duration_s
        may_be_waking = self._was_paused or not self.has_charged
        is_visible = offered_w * self._idle_s / 3_600 >= 2 * self._step_wh
        choosy_w = min(self._max_w, int(_CHOOSY_A * self._ampere_w))
        if is_visible and offered_w < choosy_w and not self.least_w:
            self.least_w = choosy_w
            return
        if not is_visible or (may_be_waking and self._idle_s < _NOT_RESUMING_S):
            return
        if self._cap_w > 0:
            self._pause_s = _PROBE_S if may_be_waking else 4 * _PROBE_S
        elif now_s >= self._probe_s:
            self._pause_s = min(4 * self._pause_s, _LONGEST_PAUSE_S)
        self._cap_w = 0.0
        self._probe_s = now_s + self._pause_s
        self.is_not_resuming = may_be_waking

    def _on_use(self, measured_w: float, offered_w: float) -> None:
        self._was_paused = False
        self._idle_s = 0.0
        # A car on fewer phases takes a fixed part of any offer. Lowering the offer to its use would lower its use again.
        if measured_w > self._phase_share * offered_w * _TOLERANCE:
            self._phase_share = 1.0
        for pins in range(1, self._phases):
            if abs(measured_w / offered_w - pins / self._phases) < 0.03 and (
                pins == 1 or offered_w <= self._cap_w < inf
            ):
                self._phase_share = pins / self._phases
        used_w = measured_w / self._phase_share
        margin_w = _MARGIN_A * self._ampere_w
        is_low = used_w + 2 * margin_w < offered_w and used_w < 0.8 * offered_w
        if is_low and self._was_low:
            self._cap_w = used_w + margin_w
        elif used_w > self._cap_w - margin_w / 2:
            self._cap_w = inf
        self._was_low = is_low
