"""Checks that a site's balance adds up: grid = building + chargers + battery - solar.

It works that out again from the site's records, in its own way, and compares it with the figures of the report.
"""

from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence
from itertools import pairwise
from math import ceil, inf
from typing import Any

Json = Mapping[str, Any]

_ROUNDING_WH = 5.0
_TAPER_SHARE = 0.01
"""Of the chargers' energy. A power that falls counts with its mean, here in other steps than in the report."""
_TAPER_STEP_S = 60
_SIGNS = {"load": 1, "battery": 1, "solar": -1}


def check_balance(records: Sequence[Json], battery: Json | None, figures: Json, duration_s: float) -> Iterator[str]:
    """Yield what is wrong. ``records``: one site's of ``power.jsonl``; ``battery``: as in the scenario; ``figures``: the
    site's in the report.
    """
    curves = records[0].get("curves") or {}
    segments = [segment for record in records if record["type"] == "charge" for segment in record["segments"]]
    end_s = max([duration_s, *(segment[1] for segment in segments)])
    spans = {key: list(_spans(curves.get(key, ()), end_s)) for key in _SIGNS}
    total_wh = {
        key: sum((until_s - from_s) * watts for from_s, until_s, watts in each) / 3_600 for key, each in spans.items()
    }
    chargers_wh = sum(segment[4] for segment in segments)

    changes: defaultdict[float, float] = defaultdict(float)
    signed = ((from_s, until_s, _SIGNS[key] * watts) for key, each in spans.items() for from_s, until_s, watts in each)
    for from_s, until_s, watts in (*signed, *(piece for segment in segments for piece in _pieces(*segment))):
        changes[from_s] += watts
        changes[until_s] -= watts
    grid_w = bought_wh = 0.0
    for from_s, until_s in pairwise(sorted(changes)):
        grid_w += changes[from_s]
        bought_wh += max(0.0, grid_w) * (until_s - from_s) / 3_600

    stored_wh = 0.0
    if battery is not None:
        one_way = battery["efficiency"] ** 0.5
        for from_s, until_s, watts in spans["battery"]:
            stored_wh += watts * (one_way if watts > 0 else 1 / one_way) * (until_s - from_s) / 3_600
            if abs(watts) > battery["max_power_w"] + 1 or not -1 <= stored_wh <= battery["capacity_wh"] + 1:
                yield f"after {until_s:,.0f} s the battery has {stored_wh:,.0f} Wh at {watts:,.0f} W, which it can't"
                break

    net_wh = total_wh["load"] + chargers_wh + total_wh["battery"] - total_wh["solar"]
    for what, stated_wh, true_wh, tolerance_wh in (
        ("energy bought", figures["grid_energy_wh"], bought_wh, _TAPER_SHARE * chargers_wh),
        ("energy bought less that fed in", figures["grid_energy_wh"] - figures["fed_in_wh"], net_wh, 0),
        ("solar energy used and fed in", figures["solar_used_wh"] + figures["fed_in_wh"], total_wh["solar"], 0),
        ("loss of the battery", figures["battery_losses_wh"], total_wh["battery"] - stored_wh, 0),
    ):
        if abs(stated_wh - true_wh) > tolerance_wh + _ROUNDING_WH:
            yield f"the {what} is given as {stated_wh:,} Wh, but is {true_wh:,.0f} Wh"


def _spans(steps: Sequence[Sequence[float]], end_s: float) -> Iterator[tuple[float, float, float]]:
    """Yield from when, until when and how many watts, within the run."""
    for (from_s, watts), (until_s, _) in pairwise([*steps, (inf, 0)]):
        if max(0.0, from_s) < min(end_s, until_s):
            yield max(0.0, from_s), min(end_s, until_s), watts


def _pieces(
    from_s: float, until_s: float, first_w: float, last_w: float, energy_wh: float
) -> Iterator[tuple[float, float, float]]:
    """Yield a vehicle's power in constant pieces."""
    if until_s <= from_s:
        return
    number = 1 if last_w >= first_w else ceil((until_s - from_s) / _TAPER_STEP_S)
    length_s, weights = (
        (until_s - from_s) / number,
        [(last_w / first_w) ** (at / number) if at else 1 for at in range(number)],
    )
    unit_w = energy_wh * 3_600 / length_s / sum(weights)
    for at, weight in enumerate(weights):
        yield from_s + at * length_s, from_s + (at + 1) * length_s, unit_w * weight
