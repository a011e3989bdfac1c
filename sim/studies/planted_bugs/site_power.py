"""Bugs in the safety rule of shared power: a point may draw more than the node counts."""

from collections.abc import Callable, Sequence
from dataclasses import replace
from typing import TYPE_CHECKING

from sim.studies.planted_bugs.planting import planted_bug

if TYPE_CHECKING:
    from nodes.domain.sites.allotment import Allotment, Grant
    from nodes.domain.sites.site import MeterValue
    from nodes.features.site_power.controller import SiteController
    from nodes.features.site_power.limits import SiteLimits
    from nodes.features.site_power.planning import Plan
    from nodes.features.site_power.safety import Count, Outcome
    from nodes.features.site_power.slot import Slot
    from sim.records.history import Json

_SAFETY = "nodes.features.site_power.safety"
_CONTROLLER = "nodes.features.site_power.controller:SiteController"
_LONG_OUTAGES: dict[str, Json] = {
    "virtual": {"meter_values_per_hour": 30},
    "random_faults": {
        "crash": {"per_hour": 10, "for_s": {"uniform": [200, 700]}},
        "clock_jump": {"per_hour": 0},
        "clock_drift": {"per_hour": 0},
    },
}
"""Settings with long crashes of the node, because a running node lowers its grants in time anyway."""


@planted_bug(f"{_SAFETY}:with_grant", "P13", budget_seeds=10, needs_stations=True)
def raised_before_lowering_is_acknowledged(
    original: Callable[..., Allotment], allotment: Allotment, grant: Grant
) -> Allotment:
    """A new grant replaces the old grant when sent, not when acknowledged, so the freed power goes to other points too
    early.

    Reported as ``overload``.
    """
    return replace(original(allotment, grant), grants=(grant,))


def _plan_without_idle_points(
    original: Callable[..., None],
    plan: Plan,
    limits: SiteLimits,
    meter: MeterValue | None,
    now_ms: int,
    slots: Sequence[Slot],
    fixed: Sequence[Count],
) -> None:
    reserved_w = {point.reserved_w for point in limits.site.points}
    original(
        plan,
        limits,
        meter,
        now_ms,
        slots,
        [counted for counted in fixed if counted.lent or counted.lasting_w not in reserved_w],
    )


@planted_bug(
    f"{_SAFETY}:floor_w",
    "P13",
    budget_seeds=30,
    needs_stations=True,
    also={"nodes.features.site_power.planning:Plan.__init__": _plan_without_idle_points},
    stations={"quirk_share": 0, "offline_per_hour": 0},
)
def default_not_counted(original: Callable[..., int], allotment: Allotment, max_w: int) -> int:
    """A point's reserved share of power is given to other points while no car is there. Reported as ``overload``."""
    is_managed = allotment.default_w is not None and not allotment.disobeys
    return 0 if is_managed else original(allotment, max_w)


@planted_bug(f"{_CONTROLLER}._counted", "P13", budget_seeds=30, needs_stations=True)
def offline_counted_as_zero(original: Callable[..., Count], controller: SiteController, slot: Slot) -> Count:
    """The power of a disconnected station goes to the other stations. Reported as ``overload``."""
    counted = original(controller, slot)
    return counted if slot.is_online else counted._replace(lasting_w=0, lent=())


@planted_bug(
    f"{_SAFETY}:after_call",
    "P13",
    budget_seeds=100,
    needs_stations=True,
    stations={"quirks": ["profile-times-out"], "quirk_share": 0.5},
)
def timeout_taken_as_not_applied(
    original: Callable[..., Allotment], allotment: Allotment, grant: Grant, outcome: Outcome
) -> Allotment:
    """A grant whose response is lost no longer counts, although the station follows the grant.

    Reported as ``overload``.
    """
    from nodes.features.site_power.safety import Outcome

    return original(allotment, grant, Outcome.NOT_SENT if outcome is Outcome.UNKNOWN else outcome)


@planted_bug(f"{_SAFETY}:margin_ms", "P13", budget_seeds=100, needs_stations=True, settings=_LONG_OUTAGES)
def no_margin_for_clocks(original: Callable[..., int]) -> int:
    """Lent power expires without a margin for clock errors, and so too late at a station whose clock is behind.

    Reported as ``overload``.
    """
    from nodes.features.site_power.safety import CLOCK_ERROR_MS

    return original() - CLOCK_ERROR_MS


@planted_bug(f"{_CONTROLLER}._save", "P13", budget_seeds=30, needs_stations=True, scenario=("crash",))
def grants_not_durable(original: Callable[..., None], controller: SiteController, slot: Slot) -> None:
    """Grants are only in memory: after a restart the node gives the granted power to other points.

    Reported as ``overload``.
    """
    allotment = slot.allotment
    slot.allotment = replace(slot.allotment, grants=())
    original(controller, slot)
    slot.allotment = allotment
