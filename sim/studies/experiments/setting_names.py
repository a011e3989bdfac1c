"""Readable names and values of settings: ``connection``, ``80 kW``."""

import re
from collections.abc import Callable
from typing import Any

from sim.scenario.schema import Scenario
from sim.util.wording import count, flow_text, numeral, percent

NODES = "network.nodes"
STRATEGY = "network.strategy"
"""Path of the setting that chooses the nodes' concurrency control."""
_LIMIT = re.compile(r"network\.(?:sites\.(\d+)\.)?power\.(?:circuits\.(\d+)\.)?limit_([wa])")
_PHASES = 3
_UNITS: dict[str, Callable[[float], str]] = {
    "_wh": lambda value: f"{numeral(value / 1000)} kWh",
    "_w": lambda value: f"{numeral(value / 1000)} kW",
    "_years": lambda value: count(value, "year"),
    "interest_rate": percent,
    "efficiency": percent,
}
"""Functions that format a value with a unit, by the suffix of the setting's key."""


def is_connection(path: str) -> bool:
    """Whether the setting is the limit of a grid connection."""
    found = _LIMIT.fullmatch(path)
    return found is not None and found[2] is None


def is_scheduler(path: str) -> bool:
    """Whether the setting chooses a scheduler."""
    return path.endswith(".power.scheduler")


def shapes_contention(path: str) -> bool:
    """Whether the setting chooses the nodes' strategy, or describes the crowds that race for a point."""
    return path == STRATEGY or path.startswith(("fleet.crowd", "virtual.crowd"))


def has_no_order(path: str) -> bool:
    """Whether the setting's values are names without an order, so that a chart has bars instead of a curve."""
    return is_scheduler(path) or path == STRATEGY


def has_unit(path: str) -> bool:
    """Whether ``value_words`` gives the setting's values a unit."""
    return path.endswith((*_UNITS, "limit_a"))


def without_unit(key: str) -> str:
    """Return a key without the suffix for the unit: ``capacity`` for ``capacity_wh``."""
    return re.sub(r"_(wh?|years)$", "", re.sub(r"^(daily|wanted)_wh$", r"\1_energy", key))


def value_words(path: str, value: Any, scenario: Scenario | None = None) -> str:
    """Return the value of any setting; power, energy and a few others with their unit. With the scenario, amperes are given in kW, too."""
    found = _LIMIT.fullmatch(path)
    if type(value) not in (int, float) or not (found or has_unit(path)):
        return flow_text(value)
    if found is None or found[3] == "w":
        return next((words for end, words in _UNITS.items() if path.endswith(end)), numeral)(value)
    section = scenario and (scenario.network if found[1] is None else scenario.network.sites[int(found[1])]).power
    in_kw = f" ({numeral(_PHASES * value * section.voltage_v / 1000, 3)} kW)" if section else ""
    return f"{numeral(value)} A{in_kw}"
