"""Concentration of demand on points (Lorenz curve, Gini), and fairness between classes of vehicles (Jain)."""

from collections.abc import Sequence
from dataclasses import dataclass

from sim.measure.drivers.vehicle_outcomes import ClassOutcomes
from sim.measure.points import PointFigures

_PLACES_MAX = 100
"""Number of points to which a Lorenz curve is thinned out; more could not be distinguished in a chart."""


@dataclass(frozen=True, slots=True)
class Concentration:
    """Distribution of requested windows over points: Lorenz curve and Gini coefficient (Gini, 1912)."""

    points: int
    """Number of all points, requested or not."""
    gini: float | None
    """Gini coefficient: 0 if demand is equal for all points, near 1 if a single point has all demand.

    None without demand.
    """
    lorenz: list[tuple[float, float]]
    """Lorenz curve from (0, 0) to (1, 1), as pairs of a share of the points (least requested first) and their share
    of the demand.
    """
    top_share: float | None
    """Share of demand on the most requested tenth of the points."""


@dataclass(frozen=True, slots=True)
class ClassShare:
    """Number of a class's vehicles, in total and with a charger."""

    name: str
    vehicles: int
    got_one: int
    """Number of vehicles that got a charger, including drivers who then cancelled or didn't come."""


@dataclass(frozen=True, slots=True)
class Fairness:
    """Jain's index of the classes' shares that got a charger (Jain, Chiu and Hawe, 1984)."""

    jain: float | None
    """Jain's index: 1 for equal shares, 1 / classes if a single class got everything.

    None if there are fewer than two classes, or nobody got a charger.
    """
    classes: list[ClassShare]


def concentration(points: Sequence[PointFigures]) -> Concentration:
    """Return how demand is distributed over points."""
    offered = sorted(point.demand.offered for point in points)
    total = sum(offered)
    if not total:
        return Concentration(len(offered), None, [], None)
    cumulated = 0
    curve = [(0.0, 0.0)]
    every = max(1, len(offered) // _PLACES_MAX)
    for number, demand in enumerate(offered, 1):
        cumulated += demand
        if number % every == 0 or number == len(offered):
            curve.append((round(number / len(offered), 4), round(cumulated / total, 5)))
    top = max(1, round(len(offered) / 10))
    return Concentration(len(offered), gini(offered), curve, sum(offered[-top:]) / total)


def gini(ordered: Sequence[int]) -> float:
    """Return the Gini coefficient (half the relative mean absolute difference) of sorted values that are not all 0."""
    count = len(ordered)
    total = sum(ordered)
    weighted = sum(place * value for place, value in enumerate(ordered, 1))
    return max(0.0, 2 * weighted / (count * total) - (count + 1) / count)


def fairness(fates: Sequence[ClassOutcomes]) -> Fairness:
    """Return the fairness between classes."""
    classes = [
        ClassShare(class_outcomes.name, class_outcomes.vehicles, class_outcomes.got_one)
        for class_outcomes in fates
        if class_outcomes.vehicles
    ]
    return Fairness(jain([vehicle_class.got_one / vehicle_class.vehicles for vehicle_class in classes]), classes)


def jain(shares: Sequence[float]) -> float | None:
    """Return Jain's index; None for fewer than two classes."""
    squares = sum(share * share for share in shares)
    return sum(shares) ** 2 / (len(shares) * squares) if len(shares) > 1 and squares else None
