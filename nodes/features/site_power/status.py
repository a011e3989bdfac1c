"""The state of a site's power as JSON data, for operators and drivers."""

from collections.abc import Mapping, Sequence
from enum import StrEnum

from nodes.domain.json_object import Json
from nodes.domain.sites.allotment import Reason
from nodes.domain.sites.site import MeterValue
from nodes.features.site_power import safety
from nodes.features.site_power.limits import SiteLimits
from nodes.features.site_power.problems import problem_of, shortages
from nodes.features.site_power.safety import Count
from nodes.features.site_power.slot import Hindrance, Share, Slot


class PointState(StrEnum):
    """The state of a point in its site."""

    IDLE = "IDLE"
    CHARGING = "CHARGING"
    WAITING = "WAITING"
    """A car is there, and has no power."""
    OFFLINE = "OFFLINE"
    """The point can't be given another limit, and keeps its share."""
    UNMANAGED = "UNMANAGED"
    """The point has accepted no limit, and counts with its maximum."""
    DISOBEYING = "DISOBEYING"
    """The point refuses or exceeds limits, and is counted at full power."""
    NOT_RESUMING = "NOT_RESUMING"
    """The car takes nothing although it is offered power, either after a pause or from the start."""
    UNVERIFIED = "UNVERIFIED"
    """The station gives no readings, so nothing shows whether the limit is kept."""


_OF_LIMIT = {
    "grid_limit": Reason.GRID,
    "schedule": Reason.SCHEDULE,
    "meter": Reason.BUILDING,
    "meter_stale": Reason.BUILDING,
    "load": Reason.BUILDING,
}


def state_of(slot: Slot, now_ms: int) -> PointState:
    """Return a point's state."""
    if slot.allotment.disobeys:
        return PointState.DISOBEYING
    if slot.allotment.default_w is None:
        return PointState.UNMANAGED
    if not slot.is_online or (slot.is_failing and not slot.refusals):
        return PointState.OFFLINE
    if slot.session is None:
        return PointState.IDLE
    if slot.hindrance is Hindrance.NO_READINGS:
        return PointState.UNVERIFIED
    if slot.hindrance is Hindrance.STAYS_SUSPENDED or (slot.usage.is_not_resuming and slot.needed_wh != 0):
        return PointState.NOT_RESUMING
    return PointState.CHARGING if slot.share(now_ms).power_w else PointState.WAITING


class SiteState:
    """A site's power at one moment. ``left_w`` is the remaining power under each limit."""

    def __init__(self, limits: SiteLimits, meter: MeterValue | None, left_w: Sequence[float], now_ms: int) -> None:
        self._limits = limits
        self._now_ms = now_ms
        self._limits_w = limits.at(now_ms / 1000, meter)
        self._left_w = left_w
        self._cause = limits.reason(now_ms / 1000, meter)

    def session(self, slot: Slot) -> Json:
        """Return the limit of a point's session."""
        share = self._share(slot)
        grant = slot.grant
        return {
            "version": 0 if grant is None else grant.number,
            "limit_w": share.power_w,
            "until_ms": share.until_ms,
            "then_w": share.tail_w,
            "reason": self._reason(slot, share.power_w),
        }

    def site(self, slots: Sequence[Slot], counts: Mapping[str, Count], scheduler_problem: str | None) -> Json:
        """Return the state of the site, including circuits and points."""
        site = self._limits.site
        measured = [Count(slot.loads, _measured_w(slot) or 0) for slot in slots]
        measured_w = safety.left([0.0] * len(self._left_w), measured, self._now_ms)
        circuits = [
            {
                "name": row.circuit,
                "phase": row.phase,
                "limit_w": round(limit_w),
                "counted_w": round(limit_w - left_w),
                "measured_w": round(-taken_w),
            }
            for row, limit_w, left_w, taken_w in zip(
                self._limits.rows, self._limits_w, self._left_w, measured_w, strict=True
            )
        ]
        of_site, blocked = shortages(slots, counts, self._limits.rows, self._limits_w, self._now_ms)
        if self._cause == "meter_stale":
            of_site.insert(0, "The meter has no recent value, so the firm limit holds. Push its values more often.")
        problems = [(None, text) for text in (scheduler_problem, *of_site)] + [
            (slot.id, problem_of(slot)) for slot in slots
        ]
        return {
            "site": site.id,
            "as_of_ms": self._now_ms,
            "scheduler": site.scheduler,
            "reason": _OF_LIMIT.get(self._cause),
            **{name: circuits[0][name] for name in ("limit_w", "counted_w", "measured_w")},
            "circuits": circuits,
            "points": [self._point(slot, counts[slot.id], is_blocked=slot.id in blocked) for slot in slots],
            "problems": [{"point_id": point_id, "text": text} for point_id, text in problems if text is not None],
        }

    def _share(self, slot: Slot) -> Share:
        is_new = slot.grant is None and slot.allotment.default_w is None
        return Share.of(slot.accepted_w) if is_new else slot.share(self._now_ms)

    def _point(self, slot: Slot, count: Count, *, is_blocked: bool) -> Json:
        granted_w = 0 if slot.session is None else self._share(slot).power_w
        reason = None if slot.session is None else self._reason(slot, granted_w)
        return {
            "point_id": slot.id,
            "station_id": slot.wiring.station_id,
            "session_id": None if slot.session is None else slot.session.id,
            "state": state_of(slot, self._now_ms),
            "max_power_w": slot.max_w,
            "granted_w": granted_w,
            "counted_w": round(count.at(self._now_ms)),
            "measured_w": _measured_w(slot),
            "reason": Reason.BLOCKED if is_blocked and not granted_w else reason,
        }

    def _reason(self, slot: Slot, power_w: int) -> Reason | None:
        if power_w >= slot.max_w:
            return None
        is_new = slot.allotment.default_w is None and not slot.is_failing
        if slot.session is None or (not power_w and (is_new or slot.wanted is None or slot.wanted.power_w)):
            return Reason.STARTING
        if (
            slot.needed_wh == 0
            or slot.usage.most_w(self._now_ms / 1000, slot.min_w) < power_w + slot.ampere_w < slot.max_w
        ):
            return Reason.CAR
        room_w, tightest = min((self._left_w[row] / share, row) for row, share in slot.loads)
        if self._limits.site.scheduler == "cheapest" and room_w >= max(slot.min_w - power_w, slot.ampere_w):
            return Reason.PRICE
        is_connection = self._limits.rows[tightest].circuit is None
        return _OF_LIMIT.get(self._cause, Reason.SHARED) if is_connection else Reason.SHARED


def _measured_w(slot: Slot) -> int | None:
    power_w = slot.usage.measured_w if slot.usage.sampled_w is None else slot.usage.sampled_w
    return None if power_w is None else round(power_w)
