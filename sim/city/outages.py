"""When chargers are out of service: as the scenario plans, and at random times by their mean time between failures."""

from collections.abc import Iterator
from dataclasses import dataclass

from sim.city.city import City, kinds_of
from sim.engine.randomness import Randomness
from sim.scenario.schema import Scenario
from sim.scenario.week import Step, steps_by_time


@dataclass(frozen=True, slots=True)
class Outage:
    """A time in which a charger is out of service, in seconds after the scenario's start."""

    point_id: str
    from_s: float
    until_s: float
    is_failure: bool
    """Whether the charger fails, which ends a session; otherwise a session goes on, and no other begins."""


def outages_of(scenario: Scenario, city: City, randomness: Randomness, end_s: float | None = None) -> list[Outage]:
    """Return all outages of a run, by point and time. ``end_s``: its latest end; default: by ``time.drain_s``."""
    if not scenario.network.has_outages:
        return []
    end_s = scenario.time.duration_s + scenario.time.drain_s if end_s is None else end_s
    return [*_planned(scenario, city, end_s), *_failures(scenario, city, randomness, end_s)]


def _planned(scenario: Scenario, city: City, end_s: float) -> Iterator[Outage]:
    """Yield the planned outages. Among chargers of the same kind, the first chargers go out of service."""
    time = scenario.time
    for spec, site in zip(scenario.network.sites, city.sites, strict=True):
        first = 0
        for kind in spec.charger_kinds:
            if kind.out_of_service is not None:
                steps = steps_by_time(kind.out_of_service, time.start, end_s, time.zone)
                for number in range(kind.count):
                    for from_s, until_s in _times_above(steps, number, end_s):
                        yield Outage(site.points[first + number], from_s, until_s, is_failure=False)
            first += kind.count


def _times_above(steps: list[Step], threshold: float, end_s: float) -> Iterator[tuple[float, float]]:
    """Yield the periods in which the steps are above a threshold."""
    from_s: float | None = None
    for at_s, value in [*steps, (end_s, -1.0)]:
        if value > threshold:
            from_s = at_s if from_s is None else from_s
        elif from_s is not None:
            yield from_s, at_s
            from_s = None


def _failures(scenario: Scenario, city: City, randomness: Randomness, end_s: float) -> Iterator[Outage]:
    """Draw the failures of each charger from its own stream: a Poisson process, which pauses during repairs."""
    for identifier, kind in kinds_of(scenario.network, city, randomness):
        if kind.mtbf_h is None:
            continue
        rng = randomness.stream("failures", identifier)
        now_s = 0.0
        while True:
            now_s += rng.expovariate(1 / (kind.mtbf_h * 3_600))
            if now_s >= end_s:
                break
            repaired_s = now_s + max(0.0, kind.repair_h.draw(rng)) * 3_600
            yield Outage(identifier, now_s, repaired_s, is_failure=True)
            now_s = repaired_s
