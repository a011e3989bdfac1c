"""Words a sweep's answer: the values of the setting at which the scenario's limits hold, and the best scheduler."""

import re
from collections.abc import Iterator, Mapping, Sequence
from itertools import pairwise
from typing import Any

from sim.measure.run_metadata import FAIL
from sim.report.wording import listed, money
from sim.scenario.limits.parser import parse_limit
from sim.scenario.schema import Scenario
from sim.studies.experiments.model import AxisRow, CellRow
from sim.studies.experiments.setting_names import (
    NODES,
    has_unit,
    is_connection,
    is_scheduler,
    value_words,
    without_unit,
)
from sim.util.wording import flow_text, numeral, power, share

_COUNTED = ("chargers", "nodes", "points", "vehicles", "own vehicles", "drivers")
"""First words of settings that count things: ``7 chargers``, but ``rate per h 7``."""
_RANKINGS_MAX = 3
"""Maximum number of values of a second setting for which the schedulers are ranked separately."""
_DELAYS_MAX = 5
_SHARE = re.compile(r"(\w+) *>= *([\d.]+) *%")
_SHARE_WORDS = {
    "served_share": "of the drivers charge",
    "satisfied_share": "of the drivers leave with the energy they wanted",
    "energy_share": "of the wanted energy is delivered",
}
IMPLIED = {"missed_duties <= 0": "every duty is driven", "overload_w <= 0": "the connection is not overloaded"}
"""The wording of the implied limits, which a run has only if they can fail (``sim.measure.site_power.power.limits_of_run``)."""
_SIGNIFICANCE = 0.05
"""Significance level of the upper bound on the share of failing runs, given when no tried run has failed."""
_SATISFIED = f" {_SHARE_WORDS['satisfied_share']} on average"


def setting_name(path: str) -> str:
    """Return the last key of a setting's path; for a ``count``, the name of the counted things."""
    keys = [key for key in path.split(".") if not key.isdigit()] or [path]
    return keys[-2] if keys[-1] == "count" and len(keys) > 1 else keys[-1]


def axis_title(path: str, scenario: Scenario) -> str:
    """Return a readable name of a setting: ``chargers`` for ``network.sites.0.chargers.count``."""
    site = re.match(r"network\.sites\.(\d+)\.", path)
    sites = scenario.network.sites
    where = f" at {sites[int(site[1])].name}" if site is not None and len(sites) > 1 else ""
    if is_connection(path):
        return f"connection{where}"
    if of_tariff := re.fullmatch(r"tariffs\.([^.]+)\.(.+)", path):
        return f"{re.sub('[._]', ' ', of_tariff[2])} in the tariff {of_tariff[1]}"
    name = without_unit(setting_name(path)).replace("_", " ")
    return "battery " * (".battery." in path and has_unit(path)) + name + _kind_of(path, scenario) + where


def titled(axes: Sequence[AxisRow], settings: Mapping[str, Any]) -> str:
    """Return settings by their titles: ``2 chargers of 150 kW and tariff standard``."""
    return listed(_named(value_words(axis.path, settings[axis.path]), axis.title) for axis in axes)


def have_one_name(paths: Sequence[str]) -> bool:
    """Whether two of the settings have the same short name, such as the counts of two kinds of chargers."""
    return len(set(map(setting_name, paths))) < len(paths)


def needs_titles(paths: Sequence[str]) -> bool:
    """Whether some settings need titles and units, because keys and plain numbers would be unclear."""
    return have_one_name(paths) or any(has_unit(path) or ".own_vehicles." in path for path in paths)


def _kind_of(path: str, scenario: Scenario) -> str:
    """Return a suffix such as `` of 11 kW`` if the setting counts one of several kinds of chargers at a site; else
    empty.
    """
    found = re.fullmatch(r"network\.sites\.(\d+)\.chargers\.(\d+)\.count", path)
    if found is None or len(kinds := scenario.network.sites[int(found[1])].charger_kinds) < 2:
        return ""
    power_w = kinds[int(found[2])].max_power_w
    is_unique = sum(kind.max_power_w == power_w for kind in kinds) == 1
    return f" of {power(power_w)}" + ("" if is_unique else f" (kind {int(found[2]) + 1})")


def limits_answer(axes: Sequence[AxisRow], cells: Sequence[CellRow], scenario: Scenario | None = None) -> str:
    """Return the sweep's answer about limits in a few sentences; empty if there is none.

    A sweep has an answer if a single numeric setting varies and there are limits, or if a connection or the scheduler
    varies, with at most one other setting.
    """
    limits = list(dict.fromkeys(limit for cell in cells for limit in cell.margins))
    if any(not cell.runs for cell in cells):
        return ""
    if any(all(cell.margins.get(limit) is None for cell in cells) for limit in limits):
        return ""  # a limit without data has no answer
    numeric = [axis for axis in axes if all(type(value) in (int, float) for value in axis.values)]
    connection = next((axis for axis in numeric if is_connection(axis.path)), None)
    if limits and connection is not None and len(axes) == 2:
        return _smallest_connections(connection, axes[axes[0] is connection], cells, limits, scenario)
    scheduler = next((axis for axis in axes if is_scheduler(axis.path)), None)
    if scheduler is not None and len(axes) == 1:
        return _of_schedulers(scheduler.path, cells, limits)
    if scheduler is not None and len(axes) == 2 and len((other := axes[axes[0] is scheduler]).values) <= _RANKINGS_MAX:
        return " ".join(_rankings(scheduler.path, other, cells))
    if not limits or not len(axes) == len(numeric) == 1:
        return ""
    answer = _of_values(axes[0], cells, limits, scenario)
    return f"{_fewest_nodes(cells, limits)} {answer}".lstrip() if axes[0].path == NODES else answer


def _fewest_nodes(cells: Sequence[CellRow], limits: Sequence[str]) -> str:
    """Return the smallest number of nodes that is enough, or else the limits that no number of nodes has met.

    A number is enough if the limits hold on average, and none of its runs has failed.
    """
    if enough := [cell.settings[NODES] for cell in cells if hold_all(cell, limits) and not cell.verdicts.get(FAIL)]:
        return f"The smallest tested number of nodes that is enough in every run is {min(enough)}."
    never_met = [limit for limit in limits if not any(hold_all(cell, [limit]) for cell in cells)]
    return f"No tested number of nodes meets {listed(never_met)}." if never_met else ""


def hold_all(cell: CellRow, limits: Sequence[str], *, is_whole: bool = False) -> bool:
    """Whether all limits hold in a cell on average, or in the whole interval."""
    margins = [(limit, cell.margins.get(limit)) for limit in limits]
    ends = [(limit, None if margin is None else margin.low if is_whole else margin.value) for limit, margin in margins]
    return all(end is not None and _holds(limit, end) for limit, end in ends)


def _ranking(path: str, cells: Sequence[CellRow], words: str) -> str:
    """Return the schedulers with which the most and the fewest drivers are satisfied. ``words`` follow the first share."""
    by_share: dict[str, list[str]] = {}
    measured = [cell for cell in cells if "satisfied_share" in cell.estimates]
    measured.sort(key=lambda cell: -cell.estimates["satisfied_share"].value)
    for cell in measured:
        by_share.setdefault(share(cell.estimates["satisfied_share"].value, 1), []).append(cell.settings[path])
    if not by_share:
        return ""
    (most, best), *others = by_share.items()
    which = f"{listed(best)}, down to {others[-1][0]} with {listed(others[-1][1])}" if others else "each scheduler"
    if others and not measured[0].exceeds(measured[len(best)], "satisfied_share"):
        which += f"; the lead over {listed(others[0][1])} may be chance"
    # A scheduler may satisfy many by giving nothing to a few.
    empty = {cell.settings[path]: cell.estimates.get("vehicles_without_energy") for cell in cells}
    spare_all = [name for name, estimate in empty.items() if estimate is not None and estimate.value == 0]
    nobody = f"; only with {listed(spare_all)} everybody gets some" if 0 < len(spare_all) < len(cells) else ""
    return f"{most}{words} with {which}{nobody}.{_costs(path, cells)}"


def _costs(path: str, cells: Sequence[CellRow]) -> str:
    """Return a sentence, with a leading space, on a run's cost with each scheduler; empty if the sites pay nothing."""
    names = [
        name for name in ("energy_cost_minor", "demand_charge_minor") if all(name in cell.estimates for cell in cells)
    ]
    if not names or cells[0].currency is None:
        return ""
    by_cost: dict[int, list[str]] = {}
    for cell in cells:
        by_cost.setdefault(round(sum(cell.estimates[name].value for name in names)), []).append(cell.settings[path])
    costs = (f"{money({cells[0].currency: minor})} with {listed(by_cost[minor])}" for minor in sorted(by_cost))
    return f" Charging costs, in a run, {'; '.join(costs)}."


def delay_answer(axes: Sequence[AxisRow], cells: Sequence[CellRow]) -> str:
    """Return a sentence on the time that drivers lose with each tested connection; empty if no driver waits for the
    charge.
    """
    if len(axes) != 1 or not is_connection(path := axes[0].path):
        return ""
    measured = [
        cell
        for cell in cells
        if {"delay_mean_s", "waiting_mean_s"} <= cell.estimates.keys() and "missed_duties" not in cell.estimates
    ]
    parts = [
        f"{(cell.estimates['delay_mean_s'].value + cell.estimates['waiting_mean_s'].value) / 60:,.1f} min with {value_words(path, cell.settings[path])}"
        for cell in sorted(measured, key=lambda cell: cell.settings[path])
    ]
    shown = parts if len(parts) <= _DELAYS_MAX else [parts[0], parts[len(parts) // 2], parts[-1]]
    return (
        f"By waiting for a charger and by charging more slowly, a driver loses on average {listed(shown)}."
        if parts
        else ""
    )


def _rankings(path: str, other: AxisRow, cells: Sequence[CellRow]) -> Iterator[str]:
    """Yield the ranking of the schedulers for each value of another setting."""
    for number, value in enumerate(other.values):
        those = [cell for cell in cells if cell.settings[other.path] == value]
        if ranking := _ranking(path, those, "" if number else _SATISFIED):
            yield f"With {_setting(other, value)}: {ranking}"


def _setting(axis: AxisRow, value: object) -> str:
    if axis.path.endswith(".power.knows_departures"):
        return "known departures" if value else "unknown departures"
    return flow_text(value) if is_scheduler(axis.path) else _named(value_words(axis.path, value), axis.title)


def _of_schedulers(path: str, cells: Sequence[CellRow], limits: Sequence[str]) -> str:
    """Return the ranking of the schedulers, and the schedulers with which the limits hold."""
    first = _ranking(path, cells, _SATISFIED)
    if not first or not limits:
        return first
    enough = [cell.settings[path] for cell in cells if hold_all(cell, limits)]
    which = "each of them" if len(enough) == len(cells) else listed(enough) or "none of them"
    return f"{first} On average, {_what(limits)} with {which}."


def _smallest_connections(
    connection: AxisRow, other: AxisRow, cells: Sequence[CellRow], limits: Sequence[str], scenario: Scenario | None
) -> str:
    """Return the smallest connection that is enough for each value of another setting."""
    path = connection.path
    parts = []
    for value in other.values:
        enough = [
            cell.settings[path] for cell in cells if cell.settings[other.path] == value and hold_all(cell, limits)
        ]
        parts.append(f"{value_words(path, min(enough), scenario) if enough else 'none'} with {_setting(other, value)}")
    return f"The smallest tested {connection.title} with which {_what(limits)} on average: {listed(parts)}."


def _of_values(axis: AxisRow, cells: Sequence[CellRow], limits: Sequence[str], scenario: Scenario | None) -> str:
    """Return the values of a numeric setting at which the limits hold."""
    path = axis.path
    title = axis.title or axis.path
    ordered = sorted(cells, key=lambda cell: cell.settings[path])
    numbers = [cell.settings[path] for cell in ordered]
    values = [
        value_words(path, number, scenario) if ".power." in path or has_unit(path) else numeral(number)
        for number in numbers
    ]
    on_average = [hold_all(cell, limits) for cell in ordered]
    at_worst = [hold_all(cell, limits, is_whole=True) for cell in ordered]
    average = _where(values, on_average, title)
    whole = _where(values, at_worst, title)
    untried = _untried(numbers, values, on_average, at_worst)
    if is_connection(path) and all(on_average):
        untried += " A smaller connection may do, too."
    what = _what(limits)
    if average is None:
        every = _named(_span(values), title)
        return f"None of the tested settings ({every}) is enough: {what} with none of them on average."
    first = f"{average} {what}{' on average' * any(limit not in IMPLIED for limit in limits)}"
    if all(margin is None or margin.low is None for cell in cells for margin in cell.margins.values()):
        return f"{first}.{untried}"
    end = "at the worse end of the 95 % interval"
    # Where every run meets a limit just so, as 100 % do, the interval has no width and says nothing about rare shortfalls.
    is_border = [holds and not all(on_average[max(0, at - 1) : at + 2]) for at, holds in enumerate(on_average)]
    border = [cell for cell, holds in zip(ordered, is_border if any(is_border) else on_average, strict=True) if holds]
    if whole == average and all(
        margin and not margin.half_width for cell in border for margin in cell.margins.values()
    ):
        runs = min(len(cell.runs) for cell in border)
        if all(run.figures == cell.runs[0].figures for cell in border for run in cell.runs):
            return f"{first}. All runs are alike, as nothing in them is random.{untried}"
        unseen = share(1 - _SIGNIFICANCE ** (1 / runs), 1)
        return f"{first}. None of {runs:,} runs fell short there, but so few can miss a shortfall in up to {unseen} of all runs; more --replications lower that.{untried}"
    if whole == average:
        return f"{first}, and even {end}.{untried}"
    return f"{first}. {'At no tested setting does this hold' if whole is None else f'{whole} this holds even'} {end}.{untried}"


def _untried(numbers: Sequence[float], values: Sequence[str], *held: Sequence[bool]) -> str:
    """Return a sentence, after a space, about the gaps in which the limits begin or cease to hold; empty if there are none.

    Consecutive whole numbers have no gap.
    """
    gaps = [
        f"between {values[at]} and {values[at + 1]}"
        for at, (low, high) in enumerate(pairwise(numbers))
        if any(verdicts[at] != verdicts[at + 1] for verdicts in held) and not (isinstance(low, int) and high == low + 1)
    ]
    return f" Values {listed(gaps)} were not tried." if gaps else ""


def _holds(limit: str, margin: float) -> bool:
    return margin > 0 or (margin == 0 and "=" in parse_limit(limit).relation)


def _what(limits: Sequence[str]) -> str:
    if implied := [IMPLIED[limit] for limit in limits if limit in IMPLIED]:
        others = [limit for limit in limits if limit not in IMPLIED]
        return listed([*implied, _what(others) if others else ""])
    least = _SHARE.fullmatch(limits[0].strip())
    if len(limits) > 1:
        return "both limits hold" if len(limits) == 2 else f"all {len(limits)} limits hold"
    if least and least[1] in _SHARE_WORDS:
        return f"{'' if float(least[2]) == 100 else 'at least '}{least[2]} % {_SHARE_WORDS[least[1]]}"
    return f"the limit {limits[0]} holds"


def _span(values: Sequence[str]) -> str:
    return " to ".join(dict.fromkeys((values[0], values[-1])))


def _named(value: str, title: str) -> str:
    if title.partition(" ")[0] == "connection" and value.endswith(("kW", "A", ")")):
        return f"a connection of {value}{title.removeprefix('connection')}"
    if not title.startswith(_COUNTED):
        what, within, tariff = title.partition(" in the tariff ")
        return f"{what} {value}{within}{tariff}"
    noun, space, rest = title.partition(" ")
    return f"{value} {noun.removesuffix('s') if value == '1' else noun}{space}{rest}"


def _where(values: Sequence[str], held: Sequence[bool], title: str) -> str | None:
    """Return ``From 7 chargers on,`` for the values at which the limits held; None: at no value."""
    good = [value for value, holds in zip(values, held, strict=True) if holds]
    if not good:
        return None
    if len(good) == len(values):
        return f"With all tested settings ({_named(_span(values), title)})"
    if good == list(values[-len(good) :]):
        return f"From {_named(good[0], title)} on,"
    if good == list(values[: len(good)]):
        return f"Up to {_named(good[-1], title)},"
    return f"With {_named(listed(good), title)}"
