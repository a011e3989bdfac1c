"""Turns a scheduler's decision into shares that can be sent to real stations.

Shares change seldom, and each has a *tail*: the power that remains safe if the node is gone. Power above the tail is
*lent* until a given time.
"""

from bisect import bisect_right
from collections.abc import Mapping, Sequence
from math import inf

from nodes.domain.sites.site import MeterValue
from nodes.features.site_power import safety
from nodes.features.site_power.limits import SiteLimits
from nodes.features.site_power.safety import ROUNDING_W, Count
from nodes.features.site_power.slot import Share, Slot
from nodes.sites.schedulers import SCHEDULERS
from nodes.sites.situation import Car, Situation, Visit

LEAD_MS = 30_000
"""Minimum duration of lent power. Power that would have to end sooner isn't lent."""
_RAISE_INTERVAL_MS = 60_000
"""Minimum time from a charging car's last change to a raise. Stations write each profile to flash memory."""
_AHEAD_S = 86_400


class Plan:
    """One decision of a site.

    ``slots`` are the points whose session can be given another limit; ``fixed`` are the counts of the other points.
    """

    def __init__(
        self, limits: SiteLimits, meter: MeterValue | None, now_ms: int, slots: Sequence[Slot], fixed: Sequence[Count]
    ) -> None:
        self._limits = limits
        self._meter = meter
        self._now_ms = now_ms
        self._slots = slots
        self._floors = {slot.id: slot.floor_w for slot in slots}
        self._held = {slot.id: slot.wanted or slot.share(now_ms) for slot in slots}
        self._taken = [*fixed, *(Count(slot.loads, slot.floor_w) for slot in slots)]
        self._soon_s = (now_ms + safety.margin_ms() + LEAD_MS + 1) / 1000
        self._room_w = self._room(limits.lowest(now_ms / 1000, self._soon_s, meter), now_ms)

    def situation(self, past: Sequence[Visit], free_points: int) -> Situation:
        """Return the scheduler's input, which covers the power beyond the reserved shares."""
        site = self._limits.site
        now_s = self._now_ms / 1000
        cars = sorted(filter(None, map(self._car, self._slots)), key=lambda car: (car.arrival_s, car.id))
        if site.scheduler in SCHEDULERS and site.scheduler != "cheapest":  # they don't look ahead
            return Situation(now_s, site.period_s, cars, self._room_w, past=past)
        changes = self._limits.ahead(self._soon_s, now_s + _AHEAD_S, self._meter)
        ahead = [(from_s, self._room(limits_w, from_s * 1000)) for from_s, limits_w in changes]
        first = max(0, bisect_right(site.prices, self._now_ms - 8_000 * _AHEAD_S, key=lambda price: price.start_ms) - 1)
        last = bisect_right(site.prices, self._now_ms + 7_000 * _AHEAD_S, key=lambda price: price.start_ms)
        prices = [(price.start_ms / 1000, price.price) for price in site.prices[first:last]]
        return Situation(now_s, site.period_s, cars, self._room_w, ahead, prices, past, free_points)

    def shares(self, decided_w: Mapping[str, float]) -> dict[str, Share]:
        """Return each slot's share for the scheduler's decision."""
        power_w = {slot.id: self._usable_w(slot, decided_w.get(slot.id, 0.0)) for slot in self._slots}
        self._drop_needless_changes(power_w)
        tails_w = self._tails(power_w)
        until_ms = None if tails_w == power_w else self._lent_until_ms(power_w, tails_w)
        return {name: Share.of(watts, until_ms, tails_w[name]) for name, watts in power_w.items()}

    def _room(self, limits_w: Sequence[float], time_ms: float) -> list[float]:
        return [max(0.0, watts) for watts in safety.left(limits_w, self._taken, time_ms)]

    def _car(self, slot: Slot) -> Car | None:
        session = slot.session
        floor_w = self._floors[slot.id]
        most_w = min(slot.max_w, slot.usage.most_w(self._now_ms / 1000, slot.min_w)) - floor_w
        if session is None or most_w <= 0:
            return None
        # The car's minimum, unless the site can never give it that much.
        least_w = min(slot.usage.least_w - floor_w, most_w, _most_w(self._room_w, slot))
        return Car(
            slot.id,
            session.started_ms / 1000,
            float(max(0, slot.min_w - floor_w, least_w)),
            float(most_w),
            slot.loads,
            None if session.departure_ms is None else session.departure_ms / 1000,
            slot.needed_wh,
            session.energy_wh,
            self._extra_w(slot, self._held[slot.id].power_w),
            slot.since_ms / 1000,
        )

    def _extra_w(self, slot: Slot, power_w: int) -> int:
        return max(0, power_w - self._floors[slot.id])

    def _usable_w(self, slot: Slot, extra_w: float) -> int:
        """Return the reserved share plus ``extra_w``, in whole watts; 0 if that is too little for a car to charge."""
        power_w = min(slot.max_w, int(self._floors[slot.id] + extra_w + 1e-6))
        return power_w if power_w >= slot.min_w else 0

    def _drop_needless_changes(self, power_w: dict[str, int]) -> None:
        """Drop small or frequent raises, and the cuts that then free power for no other car."""
        for slot in self._slots:
            held_w = self._held[slot.id].power_w
            is_recent = 0 <= self._now_ms - slot.changed_ms < _RAISE_INTERVAL_MS and slot.grant is not None
            is_raise = max(slot.min_w, slot.usage.least_w) <= held_w and 0 < held_w < power_w[slot.id]
            if is_raise and (is_recent or power_w[slot.id] - held_w < slot.ampere_w):
                power_w[slot.id] = held_w
        left_w = list(self._room_w)
        for slot in self._slots:
            _take(left_w, slot, self._extra_w(slot, power_w[slot.id]))
        scheduler = self._limits.site.scheduler
        cuts_on_purpose = scheduler == "cheapest" or scheduler not in SCHEDULERS
        for slot in sorted(self._slots, key=lambda slot: self._held[slot.id].power_w - power_w[slot.id]):
            held_w = self._held[slot.id].power_w
            new_w = power_w[slot.id]
            if new_w >= held_w or not slot.min_w <= held_w <= slot.max_w:
                continue
            is_small = new_w > 0 and held_w - new_w < slot.ampere_w
            is_unused = slot.usage.most_w(self._now_ms / 1000, slot.min_w) <= new_w + 1
            cut_w = self._extra_w(slot, held_w) - self._extra_w(slot, new_w)
            if (is_small or is_unused or not cuts_on_purpose) and cut_w <= _most_w(left_w, slot) + ROUNDING_W:
                _take(left_w, slot, cut_w)
                power_w[slot.id] = held_w

    def _tails(self, power_w: Mapping[str, int]) -> dict[str, int]:
        """Divide the firm limit into tails.

        Existing tails are kept if possible, then cars get their minimum, then more.
        """
        left_w = self._room(self._limits.firm_from(self._now_ms / 1000, self._meter), inf)
        tails_w = {slot.id: min(power_w[slot.id], self._usable_w(slot, 0)) for slot in self._slots}
        kept = [(slot, self._held[slot.id].tail_w) for slot in self._slots]
        least = [(slot, slot.min_w) for slot in self._slots]
        for slot, wanted_w in (*kept, *least, *((slot, slot.max_w) for slot in self._slots)):
            extra_w = self._extra_w(slot, tails_w[slot.id])
            tail_w = min(
                wanted_w, power_w[slot.id], self._usable_w(slot, extra_w + _most_w(left_w, slot) + ROUNDING_W / 2)
            )
            if tail_w > tails_w[slot.id] and tail_w >= slot.min_w:
                _take(left_w, slot, self._extra_w(slot, tail_w) - extra_w)
                tails_w[slot.id] = tail_w
        return tails_w

    def _lent_until_ms(self, power_w: Mapping[str, int], tails_w: Mapping[str, int]) -> int:
        """Return until when the power above the tails is lent: a safety margin before a limit becomes too low."""
        extras = [Count(slot.loads, self._extra_w(slot, power_w[slot.id])) for slot in self._slots]
        rows = {row for slot in self._slots if tails_w[slot.id] < power_w[slot.id] for row, _ in slot.loads}
        used_w = [-watts for watts in safety.left([0.0] * len(self._room_w), self._taken + extras, self._now_ms)]
        time_s = self._now_ms / 1000
        last_s = self._now_ms / 1000 + _AHEAD_S
        while (time_s := self._limits.next_change_s(time_s, self._meter)) < last_s:
            limits_w = self._limits.at(time_s, self._meter)
            if any(used_w[row] > limits_w[row] + ROUNDING_W for row in rows):
                break
        return int(min(time_s, last_s)) * 1000 - safety.margin_ms()


def _most_w(left_w: Sequence[float], slot: Slot) -> float:
    return max(0.0, min(slot.max_w, *(left_w[row] / share for row, share in slot.loads)))


def _take(left_w: list[float], slot: Slot, watts: float) -> None:
    for row, share in slot.loads:
        left_w[row] -= watts * share
