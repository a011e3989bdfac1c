"""Describes what is known of each point's station, in words for an electrician."""

from collections.abc import Collection, Iterator, Sequence
from math import ceil
from typing import Any

from nodes.domain.sites.allotment import Traits
from nodes.domain.sites.site import MIN_CURRENT_A
from nodes.features.site_power import safety
from nodes.features.site_power.limits import Row
from nodes.features.site_power.problems import problem_of
from nodes.features.site_power.safety import Count
from nodes.features.site_power.slot import Slot

SAMPLE_INTERVAL_S = 60
"""How often a station of a site should send readings."""


def findings_of(slots: Collection[Slot], rows: Sequence[Row]) -> list[dict[str, Any]]:
    """Return the findings of each point that has a station, as JSON data."""
    at_one_ampere = (Count(slot.loads, slot.ampere_w) for slot in slots)
    per_ampere_w = safety.left([0.0] * len(rows), at_one_ampere, 0)
    return [
        _findings(slot, int(min(rows[row].rated_w / -per_ampere_w[row] for row, _ in slot.loads) + 1e-6))
        for slot in slots
        if slot.has_station
    ]


def _findings(slot: Slot, safe_a: int) -> dict[str, Any]:
    """Return the findings of one point. ``safe_a``: the current that the fuses hold at all points at once."""
    return {
        "point_id": slot.id,
        "station_id": slot.wiring.station_id,
        "is_verified": slot.traits.has_obeyed,
        "profile": _profile(slot.traits),
        "readings": _readings(slot.traits),
        "cut": _cut(slot),
        "offline": _offline(slot),
        "advice": list(_advice(slot, safe_a)),
    }


def _profile(traits: Traits) -> str:
    if (form := traits.form) is None:
        return "None accepted."
    kind = "Relative" if form.is_relative else "Absolute"
    purpose = "TxDefaultProfile and TxProfile" if traits.takes_tx_profile else "TxDefaultProfile only"
    if not traits.has_taken_grant:
        purpose = "TxDefaultProfile (no limit of a charge accepted yet)"
    cleared = "" if traits.replaces_profiles else ", cleared before the next"
    return f"{purpose}, {kind}, in {form.unit}, at stack level {form.stack_level}{cleared}."


def _readings(traits: Traits) -> str:
    every = f", every {traits.sample_s} s" if traits.sample_s else ""
    asked = {True: ", and when asked", False: ", not when asked", None: ""}[traits.answers_trigger]
    return f"{', '.join(traits.readings).capitalize()}{every}{asked}." if traits.readings else "None yet."


def _cut(slot: Slot) -> str:
    if slot.allotment.disobeys:
        return "Not followed."
    if slot.traits.followed_s is not None:
        return f"Followed within {slot.traits.followed_s} s."
    return "Not seen yet. Check again while a car takes well over its minimum."


def _offline(slot: Slot) -> str:
    if slot.allotment.default_w is None:
        return "It has no limit of the site."
    if slot.traits.keeps_profiles is False:
        return "It forgets its limits."
    if slot.traits.keeps_profiles is None or not slot.traits.has_taken_grant:
        return "Not seen yet."
    new_car = f"{slot.allotment.default_w:,} W" if slot.traits.takes_tx_profile else "that limit, too"
    return f"It keeps its last limit. A new car gets {new_car}."


def _advice(slot: Slot, safe_a: int) -> Iterator[str]:
    traits = slot.traits
    if (problem := problem_of(slot)) is not None:
        yield f"{problem}."
    elif not slot.is_online:
        yield "Connect the station."
    elif traits.keeps_profiles is None:
        yield "Restart the station without a car, and check again."
    if traits.sample_s is not None and not 0 < traits.sample_s <= SAMPLE_INTERVAL_S:
        yield f"Set the interval of meter values to {SAMPLE_INTERVAL_S} s."
    if traits.readings and "current" not in traits.readings and slot.wiring.phases > 1 and slot.is_ac:
        yield "Add Current.Import of each phase to the meter values: only that shows a one-phase car above its limit."
    if not (traits.has_obeyed and traits.keeps_profiles) and safe_a * slot.ampere_w < slot.max_w:
        yield f"Until it is seen to obey and to keep its limit, {_safeguard(slot, safe_a)}."


def _safeguard(slot: Slot, safe_a: int) -> str:
    """Return advice on protecting the fuses from a station that ignores limits."""
    least_a = max(MIN_CURRENT_A, ceil(slot.min_w / slot.ampere_w))
    if safe_a >= least_a:
        return f"limit its hardware to {safe_a} A: the fuses hold that at all points at once"
    return (
        f"limit its hardware to the minimum of {least_a} A, and switch some points off: a car needs that much, and the fuses "
        f"hold only {safe_a} A at all points at once"
    )
