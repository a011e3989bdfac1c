"""Describes the problems of a site and its points for an operator, with remedies."""

from collections.abc import Mapping, Sequence

from nodes.features.site_power import safety
from nodes.features.site_power.limits import Row
from nodes.features.site_power.safety import Count
from nodes.features.site_power.slot import ENDS_AT_ZERO, Hindrance, Slot

_NAMES_SHOWN = 5


def problem_of(slot: Slot) -> str | None:
    """Return a description of a point's problem, or None if the point has no problem."""
    if slot.is_managed and not (slot.hindrance or slot.traits.ends_at_zero or slot.usage.is_not_resuming):
        return None
    counted = f"so it counts with its maximum of {slot.max_w:,} W"
    advice = "Check the station's smart charging settings" if slot.has_station else "Its client must follow the limit"
    reserve = f"give the point a reserved_w of {slot.min_w}"
    if slot.allotment.disobeys:
        return f"{slot.id} doesn't keep its power limit, {counted}. {advice}"
    if slot.allotment.default_w is None and not slot.is_online:
        station_id = slot.wiring.station_id
        return f"{slot.id} has no limit yet, {counted}. Connect its station {station_id}, or take the point out of the site"
    if slot.allotment.default_w is None and slot.is_failing:
        if not slot.has_station:
            return f"{slot.id} has a session that doesn't ask for its limit, {counted}. {advice}"
        return (
            f"{slot.id} hasn't accepted a charging profile, {counted}. {advice}. If it has a profile of its own, remove that; "
            f"if it refuses a limit of 0, {reserve}"
        )
    if slot.traits.ends_at_zero >= ENDS_AT_ZERO and slot.reserved_w < slot.min_w:
        return f"{slot.id} ends charges that are limited to 0. So that it always has power, {reserve}"
    match slot.hindrance:
        case Hindrance.NO_START:
            return (
                f"{slot.id} has begun no charge for a driver who may charge. If its station waits for energy to flow, set its "
                f"TxStartPoint to PowerPathClosed, or {reserve}"
            )
        case Hindrance.STAYS_SUSPENDED:
            return (
                f"{slot.id} has accepted a limit and stays suspended. If it drops limits while it is paused, {reserve}"
            )
        case Hindrance.NO_READINGS:
            return (
                f"{slot.id} gives no readings, so nothing shows whether it keeps its limit. Switch on its meter values"
            )
    if slot.usage.is_not_resuming and slot.needed_wh != 0:
        what = "was paused and doesn't resume charging" if slot.usage.has_charged else "has taken nothing since it came"
        return f"the car at {slot.id} {what}. Unless it is full, plug it in again"
    return None


def shortages(
    slots: Sequence[Slot], counts: Mapping[str, Count], rows: Sequence[Row], limits_w: Sequence[float], now_ms: int
) -> tuple[list[str], set[str]]:
    """Describe the circuits that are overloaded or used up by points that can't be lowered.

    Returns the texts, and the ids of the points that are left without power.
    """
    texts = []
    # A station that has just joined is trusted in a minute.
    settled = [slot for slot in slots if slot.is_failing or not slot.is_online or slot.allotment.default_w is not None]
    holding = [slot for slot in settled if not slot.is_managed or not slot.is_online]
    others = [slot for slot in settled if slot.is_managed and slot.is_online]
    fixed = [*(counts[slot.id] for slot in holding), *(Count(slot.loads, slot.floor_w) for slot in others)]
    left_w = safety.left(limits_w, fixed, now_ms)
    holders: dict[int, list[str]] = {}
    for slot in holding:
        for number, _ in slot.loads if counts[slot.id].at(now_ms) > slot.reserved_w else ():
            holders.setdefault(number, []).append(slot.id)
    starved: dict[int, list[str]] = {}
    for slot in others:
        for number, share in slot.loads:
            if number in holders and max(0, left_w[number]) < (slot.min_w - slot.floor_w) * share:
                starved.setdefault(number, []).append(slot.id)
    in_total = set()  # circuits that are short as a whole: their phases would only repeat that
    for number, (row, watts) in enumerate(zip(rows, left_w, strict=True)):
        if row.circuit in in_total or (watts >= -1 and number not in starved):
            continue
        if row.phase is None:
            in_total.add(row.circuit)
        where = "The grid connection" if row.circuit is None else f"Circuit {row.circuit}"
        where += "" if row.phase is None else f" ({row.phase})"
        what = f"may be overloaded by {-watts:,.0f} W" if watts < -1 else "is used up"
        why = f"the node can't lower {_names(holders[number])}" if number in holders else "reserved shares need more"
        whom = f" That leaves no power for {_names(starved[number])}." if number in starved else ""
        texts.append(f"{where} {what}: {why}.{whom}")
    return texts, {name for names in starved.values() for name in names}


def _names(ids: Sequence[str]) -> str:
    more = len(ids) - _NAMES_SHOWN
    return ", ".join(ids[:_NAMES_SHOWN]) + (f" and {more:,} more" if more > 0 else "")
