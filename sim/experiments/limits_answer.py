"""Answers from which value of the setting on the scenario's limits hold, where a sweep varies one numeric setting."""

import re
from collections.abc import Callable, Sequence
from itertools import pairwise

from sim._wording import numeral, power
from sim.experiments.model import AxisRow, CellRow, Interval
from sim.report.wording import listed
from sim.scenario.limits import parse_limit
from sim.scenario.schema import Scenario

_COUNTED = ("chargers", "nodes", "points", "vehicles")
"""First words of settings that are numbers of things: ``7 chargers``, but ``rate per h 7``."""
_SHARE = re.compile(r"(\w+) *>= *([\d.]+) *%")
_SHARE_WORDS = {
    "served_share": "of the drivers charge",
    "satisfied_share": "of the drivers leave with the energy they wanted",
    "energy_share": "of the wanted energy is delivered",
}


def setting_name(path: str) -> str:
    """Return the last key of a setting's path; for a ``count``, what is counted."""
    keys = [key for key in path.split(".") if not key.isdigit()] or [path]
    return keys[-2] if keys[-1] == "count" and len(keys) > 1 else keys[-1]


def axis_title(path: str, scenario: Scenario) -> str:
    """Return a readable name of a setting: ``chargers`` for ``network.sites.0.chargers.count``."""
    site = re.match(r"network\.sites\.(\d+)\.", path)
    sites = scenario.network.sites
    where = f" at {sites[int(site[1])].name}" if site is not None and len(sites) > 1 else ""
    return setting_name(path).replace("_", " ") + _kind_of(path, scenario) + where


def _kind_of(path: str, scenario: Scenario) -> str:
    """Return `` of 11 kW`` if the setting counts one of several kinds of chargers at a site: it is not their total."""
    found = re.fullmatch(r"network\.sites\.(\d+)\.chargers\.(\d+)\.count", path)
    if found is None or len(kinds := scenario.network.sites[int(found[1])].charger_kinds) < 2:
        return ""
    power_w = kinds[int(found[2])].max_power_w
    is_unique = sum(kind.max_power_w == power_w for kind in kinds) == 1
    return f" of {power(power_w)}" + ("" if is_unique else f" (kind {int(found[2]) + 1})")


def limits_answer(axes: Sequence[AxisRow], cells: Sequence[CellRow]) -> str:
    """Return the answer in up to three sentences; empty if there are no limits, or not one numeric setting varies."""
    limits = list(dict.fromkeys(limit for cell in cells for limit in cell.margins))
    if len(axes) != 1 or not limits or any(not cell.runs for cell in cells):
        return ""
    if any(all(cell.margins.get(limit) is None for cell in cells) for limit in limits):
        return ""  # a limit without data has no answer
    path, title = axes[0].path, axes[0].title or axes[0].path
    if any(isinstance(value, bool) or not isinstance(value, int | float) for value in axes[0].values):
        return ""
    ordered = sorted(cells, key=lambda cell: cell.settings[path])
    values = [cell.settings[path] for cell in ordered]

    def held(holds: Callable[[str, Interval], bool]) -> list[bool]:
        found = [[(limit, cell.margins.get(limit)) for limit in limits] for cell in ordered]
        return [all(each is not None and holds(limit, each) for limit, each in margins) for margins in found]

    on_average, at_worst = held(lambda limit, each: _holds(limit, each.value)), held(_holds_whole)
    average, whole = _where(values, on_average, title), _where(values, at_worst, title)
    untried = _untried(values, on_average, at_worst)
    what = _what(limits)
    if average is None:
        every = _named(_span(values), title)
        return f"None of the tested settings ({every}) is enough: {what} with none of them on average."
    first = f"{average} {what} on average"
    if all(each is None or each.low is None for cell in cells for each in cell.margins.values()):
        return f"{first}.{untried}"
    end = "at the worse end of the 95 % interval"
    if whole == average:
        return f"{first}, and even {end}.{untried}"
    return f"{first}. {'At no tested setting does this hold' if whole is None else f'{whole} this holds even'} {end}.{untried}"


def _untried(values: Sequence[float], *held: Sequence[bool]) -> str:
    """Return a sentence, after a space, about the gaps in which the limits begin or cease to hold; empty if there are none.

    Consecutive whole numbers have no gap.
    """
    gaps = [
        f"between {numeral(low)} and {numeral(high)}"
        for at, (low, high) in enumerate(pairwise(values))
        if any(each[at] != each[at + 1] for each in held) and not (isinstance(low, int) and high == low + 1)
    ]
    return f" Values {listed(gaps)} were not tried." if gaps else ""


def _holds(limit: str, margin: float) -> bool:
    return margin > 0 or (margin == 0 and "=" in parse_limit(limit).relation)


def _holds_whole(limit: str, margin: Interval) -> bool:
    return margin.low is not None and _holds(limit, margin.low)


def _what(limits: Sequence[str]) -> str:
    least = _SHARE.fullmatch(limits[0].strip())
    if len(limits) > 1:
        return "both limits hold" if len(limits) == 2 else f"all {len(limits)} limits hold"
    if least and least[1] in _SHARE_WORDS:
        return f"{'' if float(least[2]) == 100 else 'at least '}{least[2]} % {_SHARE_WORDS[least[1]]}"
    return f"the limit {limits[0]} holds"


def _span(values: Sequence[float]) -> str:
    return f"{numeral(values[0])} to {numeral(values[-1])}"


def _named(value: str, title: str) -> str:
    if not title.startswith(_COUNTED):
        return f"{title} {value}"
    noun, space, rest = title.partition(" ")
    return f"{value} {noun.removesuffix('s') if value == '1' else noun}{space}{rest}"


def _where(values: Sequence[float], held: Sequence[bool], title: str) -> str | None:
    """Return ``From 7 chargers on,`` for the values at which the limits held; None: at no value."""
    good = [value for value, holds in zip(values, held, strict=True) if holds]
    if not good:
        return None
    if len(good) == len(values):
        return f"With all tested settings ({_named(_span(values), title)})"
    if good == list(values[-len(good) :]):
        return f"From {_named(numeral(good[0]), title)} on,"
    if good == list(values[: len(good)]):
        return f"Up to {_named(numeral(good[-1]), title)},"
    return f"With {_named(listed(map(numeral, good)), title)}"
