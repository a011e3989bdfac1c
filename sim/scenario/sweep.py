"""The ``sweep`` section of a scenario: settings that vary, and the number of replications."""

import re
from decimal import Decimal
from itertools import count, takewhile
from typing import Annotated, Any, Literal

from pydantic import Field, field_validator

from sim.scenario.quantities import YEAR_S, ScenarioModel

VALUES_MAX = 1_000
"""Maximum number of values of a setting. More values are probably a mistake in a range."""

_NUMBER = r"[+-]?\d+(?:\.\d+)?"
_RANGE = re.compile(rf"({_NUMBER})\.\.({_NUMBER})(?::({_NUMBER}))?")

WarmUp = Literal["mser5", "none"] | Annotated[float, Field(ge=0, le=YEAR_S, allow_inf_nan=False)]
Measure = Annotated[str, Field(pattern=r"^[a-z0-9_]{1,40}$")]


class Sweep(ScenarioModel):
    """A grid of settings. ``--set`` and the other options of ``recarga sweep`` take precedence."""

    set: dict[str, Any] = {}
    """Values by path (``fleet.rate_per_h``): a list, or a range with both ends included: ``100..400:50``."""
    replications: Annotated[int, Field(ge=1, le=10_000)] = 10
    """Replications per cell. Their seeds are the same in all cells (common random numbers)."""
    until_half_width: Annotated[float, Field(gt=0, le=10)] | None = None
    """Target precision: replications are added until half the width of each confidence interval, relative to the
    value, is at most this number.
    """
    replications_max: Annotated[int, Field(ge=1, le=10_000)] = 50
    """Maximum number of replications per cell when ``until_half_width`` adds replications."""
    measures: Annotated[list[Measure], Field(max_length=20)] = []
    """Measures that ``until_half_width`` applies to. Default: share of served vehicles and mean wait."""
    warm_up: WarmUp | None = None
    """Initial transient to discard: ``mser5`` for automatic detection (MSER-5), ``none``, or a number of seconds.

    Default: ``mser5`` if the run can reach a steady state, else ``none``. A steady state needs a constant arrival rate,
    without clock times and faults, for at least a day and 40 of the longest stays.
    """

    @field_validator("set")
    @classmethod
    def _are_values(cls, value: dict[str, Any]) -> dict[str, Any]:
        return {path: spread(values if isinstance(values, list) else [values]) for path, values in value.items()}


def spread(values: list[Any]) -> list[Any]:
    """Return the values with ranges expanded. Raises ``ValueError`` for invalid ranges, no values, or too many."""
    found: list[Any] = []
    for value in values:
        found += _range(value) if isinstance(value, str) and ".." in value else [value]
        if len(found) > VALUES_MAX:
            raise ValueError(f"expected at most {VALUES_MAX} values")
    if not found:
        raise ValueError("expected at least one value")
    if any(value in found[:at] for at, value in enumerate(found)):
        raise ValueError("expected different values")
    return found


def _range(text: str) -> list[float]:
    match = _RANGE.fullmatch(text)
    if match is None:
        raise ValueError(f"expected a range such as 100..400:50, found {text!r}")
    low = Decimal(match[1])
    high = Decimal(match[2])
    step = Decimal(match[3] or 1)
    if low > high or step <= 0:
        raise ValueError(f"expected a range that rises by steps above 0, found {text!r}")
    if (high - low) / step >= VALUES_MAX:
        raise ValueError(f"expected at most {VALUES_MAX} values, found {text!r}")
    steps = takewhile(lambda value: value <= high, (low + number * step for number in count()))
    return [int(value) if value == value.to_integral_value() else float(value) for value in steps]
