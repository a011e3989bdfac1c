"""Tells sessions under a tariff when their site gives them too little, so that the pause costs no idle fee.

A station's status can't be relied on for that: many report ``SuspendedEV`` under a limit of 0, and HTTP clients nothing.
"""

from nodes.domain.commands import ReportChargeState
from nodes.domain.session import ChargeState
from nodes.power._safety import CLOCK_ERROR_MS
from nodes.power._slot import Slot


def supply_change(slot: Slot, now_ms: int) -> ReportChargeState | None:
    """Return the command that tells a slot's session a change of its power, and note that as told. None: there is none."""
    session = slot.session
    if session is None or session.tariff_id is None:
        return None
    is_told = slot.grant is not None or (slot.has_station and slot.allotment.default_w is not None)
    power_w = slot.share(now_ms + CLOCK_ERROR_MS).power_w if is_told else slot.max_w  # a station's clock may be ahead
    before_w, slot.supply_w = slot.supply_w, power_w
    if power_w == before_w:
        return None
    if power_w < max(1, slot.min_w):
        is_unused = slot.usage.most_w(now_ms / 1000, slot.min_w) == 0
        state = ChargeState.UNUSED if is_unused else ChargeState.LIMITED
    elif power_w < min(2 * slot.min_w, slot.max_w if before_w is None else before_w):  # some cars need 8 or 10 A, not 6
        state = ChargeState.LOWERED
    else:
        state = ChargeState.OFFERED
    return ReportChargeState(session.id, state)
