"""The controller of a stationary battery, which first keeps the connection's limit and second lowers the bill.

Each day the controller solves a linear program for two days, and follows the plan for the first day. Without a solver
the controller follows a simple rule. If the plan or the rule would cost more, the battery is used only to keep the
limit. The battery ends the run at least as full as at the start.

The plan knows the exact load, sun and prices of its two days, and of the first week of each billing period, because a
higher peak is billed once and may pay off on all later days.
"""

from enum import StrEnum
from operator import add
from typing import NamedTuple

from sim.measure.site_power.balance.meter import Meter
from sim.measure.site_power.balance.storage import Storage
from sim.measure.site_power.site_log import DAY_S, QUARTER_S, SiteLog

_DAY = DAY_S // QUARTER_S
"""The length of a day in quarters of an hour."""
_WEEK = 7 * _DAY
_TIE_BREAK = 0.001
"""An amount in the currency that decides between equal bills: far below any price, and far above the solver's tolerance."""
_HALVINGS = 10
"""Number of bisection steps in the search for the lowest threshold, enough for a thousandth of the connection."""
_ROUNDING_WH = 1.0


class BatteryControl(StrEnum):
    """Method that decided a battery's power: daily plans, the rule that needs no solver, or only the connection's
    limit.
    """

    PLAN = "plan"
    RULE = "rule"
    LIMIT = "limit"


class _Operation(NamedTuple):
    control: BatteryControl
    start_wh: float
    battery_w: list[float]


def operate_battery(log: SiteLog) -> None:
    """Simulate the site's battery, if any, and add its power and control method to the site's log for later readers."""
    battery = log.power.storage
    if battery is None or "battery" in log.curves:
        return
    from nodes.sites.optimum import NoOptimum  # only sites with a battery need it

    meter = Meter(log, log.segments)
    storage = Storage(meter, battery)
    reserve_share = max(storage.floors_wh) / battery.capacity_wh
    for_limit = _operation(BatteryControl.LIMIT, storage, [0.0] * len(meter.hours))
    why_no_plan = ""
    try:
        for_bill = _by_plan(storage)
    except NoOptimum as reason:
        for_bill = _by_rule(storage)
        why_no_plan = str(reason)

    def bill_minor(operation: _Operation) -> float:
        bill = meter.bill(list(map(add, storage.load_w, operation.battery_w, strict=False)))
        return round(meter.prorated_minor(bill), 2)

    best = min(for_bill, for_limit, key=bill_minor)

    # The curve has a step wherever the power changes, and ends at 0.
    powers_w = [round(power_w, 6) for power_w in best.battery_w]
    steps = zip(meter.edges, [*powers_w, 0.0], [None, *powers_w], strict=True)
    log.curves["battery"] = [(from_s, power_w) for from_s, power_w, before_w in steps if power_w != before_w]
    log.site["battery"] = {
        "control": best.control,
        "why_no_plan": why_no_plan,
        "start_wh": best.start_wh,
        "reserve_share": round(reserve_share, 4),
    }


def _operation(control: BatteryControl, storage: Storage, wanted_w: list[float]) -> _Operation:
    """Return the operation that follows ``wanted_w``, starting with the least energy needed to keep the limit."""
    # The first floor is what the limit needs at the start. The battery must end with as much, which sets the floors anew.
    storage.end_with(0.0)
    start_wh = storage.floors_wh[0]
    storage.end_with(start_wh)
    battery_w, _ = storage.follow(wanted_w, start_wh)
    return _Operation(control, start_wh, battery_w)


def _by_plan(storage: Storage) -> _Operation:
    """Return the operation by daily plans. Raises ``NoOptimum``."""
    from sim.measure.site_power.balance.optimum import Program

    program = Program(storage, _TIE_BREAK)

    # An empty battery before the first peak would set the bill of the whole period. So it starts as its first week ends.
    first_week = program.solve(program.quarters[:_WEEK], is_typical=True)
    start_wh = min(first_week.start_wh, storage.start_max_wh)

    # Two days can't show whether a higher peak pays, since it is billed once and lets the battery buy cheaply on every
    # day. So each billing period is granted the peak that is best if all its weeks are like its first.
    free_w = {}
    for period in program.periods:
        week = first_week
        if period.start > 0 and period.stop > _WEEK:
            # The few days at a run's end don't repeat: they can use up what the period before has stored.
            full_wh = storage.battery.capacity_wh if len(period) < _WEEK else None
            week = program.solve(period[:_WEEK], full_wh, is_typical=True)
        free_w[period] = week.peaks_w[period]

    storage.end_with(start_wh)
    stored_wh = start_wh
    battery_w: list[float] = []
    for first in program.quarters[::_DAY]:
        known = program.quarters[first : first + 2 * _DAY]
        plan = program.solve(known, stored_wh, free_w)
        day_w, stored_wh = storage.follow(program.powers_w(plan, known[:_DAY]), stored_wh, len(battery_w))
        battery_w += day_w
        free_w |= plan.peaks_w
    return _Operation(BatteryControl.PLAN, start_wh, battery_w)


def _by_rule(storage: Storage) -> _Operation:
    """Return the rule-based operation: store solar power for the site, and with a demand charge keep the grid power
    below the lowest feasible threshold.
    """
    held = storage
    if storage.meter.log.demand_charge_per_kw:
        low_w = 0.0
        high_w = max(storage.ceilings_w)
        for _ in range(_HALVINGS):
            middle_w = (low_w + high_w) / 2
            tried = Storage(storage.meter, storage.battery, middle_w)
            if tried.excess_wh <= storage.excess_wh + _ROUNDING_WH:
                held = tried
                high_w = middle_w
            else:
                low_w = middle_w
    return _operation(BatteryControl.RULE, held, [-load_w for load_w in storage.load_w])
