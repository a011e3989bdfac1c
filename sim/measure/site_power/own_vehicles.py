"""The state of charge of a site's own vehicles, from the records of their stays."""

from collections import defaultdict
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from operator import itemgetter

from sim.measure.site_power.site_log import SiteLog
from sim.measure.site_power.year import WEEK_S
from sim.records.history import Json

_VEHICLES_MAX = 30
"""Maximum number of vehicles whose state of charge is plotted."""
_STEP_S = 900
"""Minimum time between two plotted points of a charge. Shorter segments are joined."""


@dataclass(frozen=True, slots=True)
class ChargeCurve:
    """A vehicle's state of charge over time."""

    vehicle: str
    lowest_soc: float
    """Lowest state of charge at any arrival in the whole run."""
    points: list[tuple[int, float]]
    """Points of the curve, as civil time in ms and state of charge.

    Between two stays the state of charge is taken to fall evenly.
    """


@dataclass(frozen=True, slots=True)
class OwnVehicles:
    """The vehicles that return to a site."""

    vehicles: int
    returns: int
    from_ms: int
    until_ms: int
    """End of the curves' time span, which is the week around the lowest state of charge, or all of a shorter run."""
    curves: list[ChargeCurve]
    """Curves of the 30 vehicles that returned with the lowest state of charge, lowest first."""


def own_vehicles(log: SiteLog) -> OwnVehicles | None:
    """Return the state of charge of the site's own vehicles, or None if the site has no such vehicles."""
    stays: defaultdict[str, list[Json]] = defaultdict(list)
    for visit in sorted((visit for visit in log.visits if visit.get("own")), key=itemgetter("arrival_s")):
        stays[visit["own"]["name"].removeprefix(f"{log.name} ")].append(visit)
    if not stays:
        return None
    emptiest = {name: min(visits, key=_soc) for name, visits in stays.items()}
    names = sorted(stays, key=lambda name: (_soc(emptiest[name]), name))[:_VEHICLES_MAX]
    from_s = max(0.0, min(emptiest[names[0]]["arrival_s"] - WEEK_S / 2, log.until_s - WEEK_S))
    until_s = min(log.until_s, from_s + WEEK_S)
    curves = []
    for name in names:
        levels = [level for visit in stays[name] for level in _levels(visit)]
        points = [(log.civil_ms(at_s), round(soc, 3)) for at_s, soc in _cut(levels, from_s, until_s)]
        curves.append(ChargeCurve(name, round(_soc(emptiest[name]), 3), points))
    return OwnVehicles(len(stays), sum(map(len, stays.values())), log.civil_ms(from_s), log.civil_ms(until_s), curves)


def _soc(visit: Json) -> float:
    return float(visit["own"]["soc"])


def _levels(visit: Json) -> Iterator[tuple[float, float]]:
    """Yield times and states of charge from a vehicle's arrival until departure."""
    soc = _soc(visit)
    last_s = visit["arrival_s"]
    yield last_s, soc
    for from_s, until_s, _, _, energy_wh in visit["segments"]:
        if from_s - last_s >= _STEP_S:
            last_s = from_s
            yield from_s, soc
        soc += energy_wh / visit["own"]["capacity_wh"]
        if until_s - last_s >= _STEP_S:
            last_s = until_s
            yield until_s, soc
    yield visit["unplugged_s"], soc


def _cut(levels: Sequence[tuple[float, float]], from_s: float, until_s: float) -> Iterator[tuple[float, float]]:
    """Yield the part of a polyline between ``from_s`` and ``until_s``."""
    for (begin_s, first), (end_s, last) in zip(levels, [*levels[1:], levels[-1]], strict=True):
        if from_s <= begin_s <= until_s:
            yield begin_s, first
        for edge_s in (from_s, until_s):
            if begin_s < edge_s < end_s:
                yield edge_s, first + (last - first) * (edge_s - begin_s) / (end_s - begin_s)
