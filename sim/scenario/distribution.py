"""Random quantities of a scenario: a number, or a named probability distribution."""

import math
from collections.abc import Callable
from dataclasses import dataclass
from random import Random
from typing import Annotated, Any

from pydantic import Field, GetCoreSchemaHandler, GetJsonSchemaHandler, model_validator
from pydantic.json_schema import JsonSchemaValue
from pydantic_core import CoreSchema
from pydantic_core.core_schema import no_info_after_validator_function

from nodes.util.documents.validation import mismatch
from sim.scenario.quantities import ScenarioModel
from sim.util.wording import flow_text

VALUE_MAX = 1e9
"""Upper bound of every drawn quantity: thirty years in seconds, a gigawatt in watts.

Converted to milliseconds, the bound still fits in 64 bits.
"""

TRIP_STOPS_MAX = 20
"""Maximum number of stops of a trip, equal to the nodes' limit (``nodes/features/trips/schemas.py``)."""

Positive = Annotated[float, Field(gt=0, le=VALUE_MAX, allow_inf_nan=False)]
Sigma = Annotated[float, Field(ge=0, le=10, allow_inf_nan=False)]
Finite = Annotated[float, Field(ge=-VALUE_MAX, le=VALUE_MAX, allow_inf_nan=False)]


class Distribution(ScenarioModel):
    """A random quantity: a plain number, or a mapping with exactly one of ``constant``, ``uniform``, ``triangular``,
    ``exponential`` and ``lognormal``, and optionally bounds.
    """

    constant: Finite | None = None
    """A fixed value, returned by every draw."""
    uniform: Annotated[tuple[Finite, Finite], Field(strict=False)] | None = None
    """Uniform distribution, as ``[low, high]``: all values from low to high are equally probable."""
    triangular: Annotated[tuple[Finite, Finite, Finite], Field(strict=False)] | None = None
    """Triangular distribution, as ``[low, mode, high]``: values between low and high, most often near the mode."""
    exponential: Positive | None = None
    """Mean of an exponential distribution. Most values are below the mean, a few far above."""
    lognormal: Annotated[tuple[Positive, Sigma], Field(strict=False)] | None = None
    """Log-normal distribution, as ``[median, sigma]``.

    Half of the values are below the median. Sigma, the standard deviation of the logarithm, sets how far the values
    spread.
    """
    at_least: Finite | None = None
    """Lower bound: lower values are raised to this bound."""
    at_most: Finite | None = None
    """Upper bound: higher values are lowered to this bound."""

    @model_validator(mode="before")
    @classmethod
    def _number_is_constant(cls, value: object) -> object:
        if isinstance(value, (int, float)) and not isinstance(value, bool):
            return {"constant": value}
        if isinstance(value, str):
            raise ValueError(mismatch(["a number", "a distribution such as {uniform: [10, 20]}"], value))  # noqa: TRY004 - pydantic passes it on
        return value

    @classmethod
    def __get_pydantic_json_schema__(cls, core_schema: CoreSchema, handler: GetJsonSchemaHandler) -> JsonSchemaValue:
        """Return the JSON Schema, which also accepts a plain number."""
        written = handler.resolve_ref_schema(handler(core_schema))
        number = {"type": "number", "minimum": -VALUE_MAX, "maximum": VALUE_MAX}
        description = written.pop("description", "")
        return {"description": description, "anyOf": [number, written]}

    @model_validator(mode="after")
    def _is_one_distribution(self) -> Distribution:
        given = [name for name in _KINDS if getattr(self, name) is not None]
        if len(given) != 1:
            names = ", ".join(_KINDS)
            raise ValueError(f"expected a number or exactly one of {names}; found {', '.join(given) or 'none'}")
        for name in ("uniform", "triangular"):
            bounds = getattr(self, name)
            if bounds is not None and list(bounds) != sorted(bounds):
                raise ValueError(f"{name}: expected numbers in rising order")
        if self.at_least is not None and self.at_most is not None and self.at_least > self.at_most:
            raise ValueError("at_least: expected at most at_most")
        return self

    def draw(self, rng: Random) -> float:
        """Draw a value, between -1e9 and 1e9."""
        value = self.constant
        if value is None:
            if (shape := self.triangular) is not None:
                value = rng.triangular(shape[0], shape[2], shape[1])
            elif self.uniform is not None:
                value = rng.uniform(*self.uniform)
            elif self.exponential is not None:
                value = rng.expovariate(1 / self.exponential)
            else:
                assert self.lognormal is not None
                median, sigma = self.lognormal
                value = rng.lognormvariate(math.log(median), sigma)
        if self.at_least is None and self.at_most is None and value <= VALUE_MAX:
            return value  # no distribution goes below -VALUE_MAX
        return self._clamped(value)

    def parameter_range(self) -> tuple[float, float]:
        """Return the least and the greatest parameter, clamped to the bounds.

        For a distribution given by a mean or median, both results are the mean or median.
        """
        shape = next(value for name in _KINDS if (value := getattr(self, name)) is not None)
        numbers = shape[:1] if self.lognormal is not None else shape if isinstance(shape, tuple) else (shape,)
        return self._clamped(min(numbers)), self._clamped(max(numbers))

    @property
    def middle(self) -> float:
        """A usual value: the middle between the least and the greatest parameter."""
        return sum(self.parameter_range()) / 2

    def drawn_range(self) -> tuple[float, float]:
        """Return the least and the greatest value that can be drawn.

        For exponential and log-normal distributions, which have no such extremes, one draw in a million lies beyond
        each result.
        """
        if self.exponential is not None:
            return self._clamped(self.exponential * _TAIL), self._clamped(-self.exponential * math.log(_TAIL))
        if self.lognormal is not None:
            median, sigma = self.lognormal
            factor = math.exp(sigma * _TAIL_SIGMAS)
            return self._clamped(median / factor), self._clamped(median * factor)
        return self.parameter_range()

    def _clamped(self, value: float) -> float:
        low = -VALUE_MAX if self.at_least is None else self.at_least
        high = VALUE_MAX if self.at_most is None else self.at_most
        return low if value < low else min(value, high)


_KINDS = ("constant", "uniform", "triangular", "exponential", "lognormal")
_TAIL = 1e-6
_TAIL_SIGMAS = 4.76
"""Number of standard deviations beyond which a normal distribution has the probability ``_TAIL``."""


def within(low: float, high: float, hint: str = "") -> Callable[[Distribution], Distribution]:
    """Return a validator for the range of a distribution's parameters, to catch wrong units such as kW for W."""

    def check(distribution: Distribution) -> Distribution:
        for number in distribution.parameter_range():
            if not low <= number <= high:
                wanted = f"{flow_text(low)} to {flow_text(high)}" if high < VALUE_MAX else f"{flow_text(low)} or more"
                raise ValueError(f"expected numbers of {wanted}, found {flow_text(number)}{hint}")
        return distribution

    return check


@dataclass(frozen=True, slots=True)
class Within:
    """Annotation of a distribution whose parameters are in a range, which the JSON Schema applies to plain numbers."""

    low: float
    high: float = VALUE_MAX
    hint: str = ""
    """Text appended to the error message about a number outside the range."""

    def __get_pydantic_core_schema__(self, source: Any, handler: GetCoreSchemaHandler) -> CoreSchema:
        """Add the range check to pydantic's validation."""
        return no_info_after_validator_function(within(self.low, self.high, self.hint), handler(source))

    def __get_pydantic_json_schema__(self, core_schema: CoreSchema, handler: GetJsonSchemaHandler) -> JsonSchemaValue:
        """Add the range to the JSON Schema."""
        upper = {"maximum": self.high} if self.high < VALUE_MAX else {}
        return handler(core_schema) | {"minimum": self.low} | upper


DurationS = Annotated[Distribution, Within(0)]
"""A random duration in seconds, 0 or more."""
DurationMs = Annotated[Distribution, Within(0, 86_400_000)]
"""A random duration in milliseconds, from 0 to a day."""
ShareDrawn = Annotated[Distribution, Within(0, 1)]
"""A random share, 0 to 1."""
WattHours = Annotated[Distribution, Within(1_000, hint="; the unit is watt-hours, so 40 kWh are 40000")]
"""Battery capacity in Wh. The lower bound rejects values in kWh."""
StopCount = Annotated[Distribution, Within(1, TRIP_STOPS_MAX)]
"""Number of a trip's stops, within the nodes' limit."""
Watts = Annotated[Distribution, Within(1_000, hint="; the unit is watts, so 11 kW are 11000")]
"""Charging power in W. The lower bound rejects values in kW."""
