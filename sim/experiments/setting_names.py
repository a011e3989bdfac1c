"""Names and values of the settings of a site's power, as people read them: ``connection``, ``80 kW``."""

import re
from typing import Any

from sim.scenario.schema import Scenario
from sim.wording import flow_text, numeral

_LIMIT = re.compile(r"network\.(?:sites\.(\d+)\.)?power\.(?:circuits\.(\d+)\.)?limit_([wa])")
_PHASES = 3


def is_connection(path: str) -> bool:
    """Whether the setting is the limit of a grid connection."""
    found = _LIMIT.fullmatch(path)
    return found is not None and found[2] is None


def is_scheduler(path: str) -> bool:
    """Whether the setting chooses a scheduler."""
    return path.endswith(".power.scheduler")


def value_words(path: str, value: Any, scenario: Scenario | None = None) -> str:
    """Return the value of any setting; a limit with its unit. With the scenario, amperes are given in kW, too."""
    found = _LIMIT.fullmatch(path)
    if found is None or type(value) not in (int, float):
        return flow_text(value)
    if found[3] == "w":
        return f"{numeral(value / 1000)} kW"
    section = scenario and (scenario.network if found[1] is None else scenario.network.sites[int(found[1])]).power
    in_kw = f" ({numeral(_PHASES * value * section.voltage_v / 1000, 3)} kW)" if section else ""
    return f"{numeral(value)} A{in_kw}"
