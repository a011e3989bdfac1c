"""The energy that a plugged-in vehicle takes over time, while the offered power changes."""

from math import inf

from sim.city.battery import Battery
from sim.records.power_log import Segment


class Intake:
    """Tracks one charge under a changing power offer. The offer starts at 0 W, and the charge ends at ``target_wh``.

    Everything follows in closed form from the last change of the offer, so time may pass without a call.
    """

    __slots__ = ("_battery", "_before_wh", "_flat_wh", "_from_s", "full_s", "max_w", "power_w", "segments", "target_wh")

    def __init__(self, battery: Battery, max_w: float, target_wh: float, now_s: float) -> None:
        self.max_w = float(max_w)
        """The smaller of the vehicle's and the point's highest power."""
        self.target_wh = target_wh
        self.power_w = 0.0
        """The present offer, up to ``max_w``."""
        self.full_s = inf if target_wh > 0 else now_s
        """Time at which the vehicle has ``target_wh``, at the present offer."""
        self.segments: list[Segment] = []
        """The power that the vehicle took up to the last change of the offer."""
        self._battery = battery
        self._flat_wh = (battery.curve[0][0] - battery.soc) * battery.capacity_wh
        """Charged energy up to which the vehicle takes all the offered power."""
        self._from_s = now_s
        self._before_wh = 0.0

    def charged_wh(self, now_s: float) -> float:
        """Return the energy so far."""
        if now_s >= self.full_s:
            return self.target_wh
        energy_wh = self._before_wh + self.power_w * (now_s - self._from_s) / 3600
        if energy_wh <= self._flat_wh:
            return energy_wh
        return self._before_wh + self._after(self._before_wh).energy_wh(self.power_w, now_s - self._from_s)

    def takes_w(self, charged_wh: float) -> float:
        """Return the maximum power that the vehicle takes once ``charged_wh`` is charged."""
        return self.max_w if charged_wh <= self._flat_wh else self._after(charged_wh).power_w(self.max_w)

    def offer(self, now_s: float, offered_w: float) -> None:
        """Change the offer. An offer of nothing completes ``segments``."""
        power_w = min(self.max_w, offered_w)
        if power_w == self.power_w:
            return
        from_s = self._from_s
        until_s = min(self.full_s, now_s)
        if self.power_w and from_s < until_s:
            charged_wh = self.charged_wh(until_s)
            if charged_wh <= self._flat_wh:
                self.segments.append((from_s, until_s, self.power_w, self.power_w, charged_wh - self._before_wh))
            else:
                self.segments += self._after(self._before_wh).segments(self.power_w, from_s, until_s)
            self._before_wh = charged_wh
        self._from_s = now_s
        self.power_w = power_w
        if now_s >= self.full_s:
            return
        if power_w <= 0:
            self.full_s = inf
        elif self.target_wh <= self._flat_wh:
            self.full_s = now_s + (self.target_wh - self._before_wh) / power_w * 3600
        else:
            self.full_s = now_s + self._after(self._before_wh).duration_s(power_w, self.target_wh - self._before_wh)

    def _after(self, charged_wh: float) -> Battery:
        first = self._battery
        if not charged_wh:
            return first
        return Battery(first.capacity_wh, first.soc + charged_wh / first.capacity_wh, first.max_power_w, first.curve)


def ended_at(segments: list[Segment], end_s: float) -> list[Segment]:
    """Return the segments cut off at ``end_s``."""
    kept = [segment for segment in segments if segment[0] < end_s]
    if kept and kept[-1][1] > end_s:
        from_s, until_s, first_w, last_w, energy_wh = kept[-1]
        share = (end_s - from_s) / (until_s - from_s)
        end_w = first_w * (last_w / first_w) ** share
        share = share if last_w == first_w else (first_w - end_w) / (first_w - last_w)
        kept[-1] = from_s, end_s, first_w, end_w, energy_wh * share
    return kept
