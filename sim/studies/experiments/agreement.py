"""Says which figures of a simulated and a real run of one scenario should agree, and whether they do."""

from math import sqrt

from sim.measure.run_metadata import MODEL, VIRTUAL
from sim.studies.experiments.figures import is_visible
from sim.studies.experiments.measures import DOUBLE_BOOKINGS, OF_NODES, SECONDS, SHARE, Measure
from sim.util.statistics.estimate import Estimate

AGREES = "agrees"
DIFFERS = "differs"
DEPENDS = "depends"
ZERO = "zero"
WORDS = {
    AGREES: "should agree, and does",
    DIFFERS: "should agree, but DIFFERS",
    DEPENDS: "depends on the machine or on time.scale",
    ZERO: "is 0 on both sides",
}
MACHINE_DEPENDENT = OF_NODES | {"granted_per_h", "refused_share"}
"""The measures of requests, which follow latencies, retries and the time that a node needs to recover.

All other measures describe what drivers and sites experience in the scenario's time, and should agree.
"""
_COUNTS = ("longest_queue", "vehicles_without_energy", "missed_duties")
_STANDARD_ERRORS = 2
_DIFFERENCE_MIN_S = 10.0
"""Smallest difference of durations that counts. A real run's waits include latencies, multiplied by ``time.scale``."""


def are_different_worlds(one_mode: str, other_mode: str) -> bool:
    """Whether one mode is simulated and the other mode has real nodes."""
    return (one_mode in (VIRTUAL, MODEL)) != (other_mode in (VIRTUAL, MODEL))


def agreement_of(measure: Measure, before: float, difference: Estimate, vehicles: int, tolerance: float) -> str:
    """Judge a figure of two worlds. The figure differs if neither chance nor the tolerance explains the difference."""
    after = before + difference.value
    if measure.name == DOUBLE_BOOKINGS and not (before and after):  # timing decides only how many there are
        return DIFFERS if before or after else ZERO
    if measure.name in MACHINE_DEPENDENT:
        return DEPENDS
    if before == after == 0:
        return ZERO
    if not is_visible(measure, before, after):
        return AGREES
    mean = abs(before + difference.value / 2)
    chance = difference.half_width
    if chance is None and vehicles:
        chance = _STANDARD_ERRORS * sqrt(2 * _variance(measure, mean, vehicles))
    latencies = _DIFFERENCE_MIN_S if measure.unit == SECONDS else 0.0
    return DIFFERS if abs(difference.value) > max(chance or 0.0, tolerance * mean, latencies) else AGREES


def _variance(measure: Measure, mean: float, vehicles: int) -> float:
    """Estimate the variance of a single run's figure.

    A share is taken as binomial, a count as Poisson, and any other figure as a mean of exponential values.
    """
    if measure.unit == SHARE:
        return mean * abs(1 - mean) / vehicles
    return mean if measure.name in _COUNTS else mean**2 / vehicles
