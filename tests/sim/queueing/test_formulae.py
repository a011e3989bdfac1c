"""Queueing systems with a formula, played by the real nodes: theory lies within the interval of the replications.

``RECARGA_QUEUEING_VEHICLES=8000`` makes every replication that long (``make nightly``), and the intervals as narrow as to
notice a service time that is off by 5 %; with 20000, by 3 %. As they are, they notice 10 %, and that is asserted too: an interval so wide that it
would hold anything proves nothing.
"""

import os
from collections.abc import Callable
from dataclasses import dataclass, replace
from pathlib import Path
from statistics import fmean

import pytest

from sim.runs.model_run import ModelRun
from sim.runs.virtual_run import VirtualRun
from sim.util.statistics.estimate import Estimate, estimate
from tests.sim.queueing import formulas
from tests.sim.queueing.walk_ins import HALF_AND_HALF, SERVICE_S, UNIFORM, Site, Visit, play, scenario

pytestmark = pytest.mark.slow

VEHICLES = int(os.environ.get("RECARGA_QUEUEING_VEHICLES", "400"))
REPLICATIONS = 8
WARM_UP = 0.2
"""Of the vehicles: a run begins with empty points."""
PLANTED = 1.1 if VEHICLES < 8_000 else 1.05 if VEHICLES < 20_000 else 1.03
"""By how much longer than it is a service would have to be for the interval to exclude it."""


def waits(visits: list[Visit]) -> float:
    """Return the mean wait in mean service times."""
    return fmean(visit.wait_s for visit in visits if visit.wait_s is not None) / SERVICE_S


def delayed(visits: list[Visit]) -> float:
    """Return the share that had to wait: longer than the requests take."""
    return fmean(float(visit.wait_s is not None and visit.wait_s > 0.5) for visit in visits)


def lost(visits: list[Visit]) -> float:
    """Return the share that left again."""
    return fmean(float(visit.wait_s is None) for visit in visits)


Figure = Callable[[list[Visit]], float]
World = type[VirtualRun | ModelRun]


@dataclass(frozen=True)
class Case:
    """A system, and its formula: of the load, which a longer service raises too."""

    name: str
    site: Site
    theory: dict[Figure, Callable[[float], float]]

    def of(self, figure: Figure, longer: float = 1.0) -> float:
        """Return what theory says if services were so many times as long."""
        scaled = longer if figure is waits else 1.0
        return scaled * self.theory[figure](self.site.load * longer)


def delay_system(name: str, points: int, load: float) -> Case:
    both: dict[Figure, Callable[[float], float]] = {
        waits: lambda offered: formulas.mmc_wait(points, offered),
        delayed: lambda offered: formulas.erlang_c(points, offered),
    }
    return Case(name, Site(points, load), both)


def loss_system(name: str, points: int, load: float, stay_s: object = None) -> Case:
    site = Site(points, load, stay_s, queues=False)
    return Case(name, site, {lost: lambda offered: formulas.erlang_b(points, offered)})


CASES = [
    delay_system("M/M/1", 1, 0.5),
    delay_system("M/M/2", 2, 1.4),
    delay_system("M/M/5", 5, 4.0),
    Case("M/D/1", Site(1, 0.7, SERVICE_S), {waits: lambda offered: formulas.mg1_wait(offered, 0)}),
    Case("M/U/1", Site(1, 0.6, UNIFORM), {waits: lambda offered: formulas.mg1_wait(offered, 1 / 3)}),
    Case("M/D/2", Site(2, 1.5, SERVICE_S), {waits: lambda offered: formulas.mdc_wait(2, offered)}),
    loss_system("M/M/3/3", 3, 3.0),
    loss_system("M/D/4/4", 4, 4.0, SERVICE_S),
    loss_system("M/LN/3/3", 3, 3.0, HALF_AND_HALF),
]
PLAYED = CASES if VEHICLES > 400 else [case for case in CASES if case.name in ("M/M/1", "M/D/2", "M/M/3/3")]
"""``make test-all`` plays one system of each kind, ``make nightly`` all."""


def measured(case: Case, folder: Path, seeds: range, world: World = VirtualRun) -> dict[Figure, Estimate]:
    """Play the replications; return what they say."""
    steady: list[list[Visit]] = []
    for seed in seeds:
        visits = play(scenario(case.site, seed, VEHICLES), folder / str(seed), world)
        assert len(visits) > VEHICLES / 2
        steady.append(visits[int(len(visits) * WARM_UP) :])
    found: dict[Figure, Estimate] = {}
    for figure in case.theory:
        made = estimate([figure(visits) for visits in steady])
        assert made is not None
        found[figure] = made
    return found


@pytest.mark.long
@pytest.mark.nightly_except("M/M/3/3")
@pytest.mark.timeout(0 if VEHICLES > 1_000 else 600)
@pytest.mark.parametrize("case", PLAYED, ids=lambda case: case.name)
def test_theory_lies_within_the_interval_and_a_longer_service_does_not(case: Case, tmp_path: Path) -> None:
    """The nodes, the fleet and the statistics are right together, or this does not hold."""
    for figure, found in measured(case, tmp_path, range(1, REPLICATIONS + 1)).items():
        wanted = case.of(figure)
        planted = case.of(figure, PLANTED)
        told = f"{case.name} {figure.__name__}: {found.low:.4f} to {found.high:.4f}, theory {wanted:.4f}"
        assert found.holds(wanted), told
        if figure is not delayed:
            assert not found.holds(planted), f"{told}; with a longer service {planted:.4f}: it would not be noticed"


@pytest.mark.long
@pytest.mark.nightly_for("VirtualRun")
@pytest.mark.parametrize("world", [ModelRun, VirtualRun])
def test_a_longer_service_in_the_model_itself_is_noticed(world: World, tmp_path: Path) -> None:
    """Not only on paper: with stays that are 10 % too long the interval does not hold what theory says."""
    case = next(each for each in CASES if each.name == "M/D/1")
    site = replace(case.site, stay_s=SERVICE_S * PLANTED)
    found = measured(replace(case, site=site), tmp_path, range(1, REPLICATIONS + 1), world)
    assert not found[waits].holds(case.of(waits))


def test_the_formulas_agree_with_published_values_and_each_other() -> None:
    """A wrong formula would make a wrong model right."""
    assert formulas.erlang_b(5, 3) == pytest.approx(0.1101, abs=5e-5)
    assert formulas.erlang_b(10, 7) == pytest.approx(0.0787, abs=5e-5)
    assert formulas.erlang_c(2, 1.0) == pytest.approx(1 / 3)
    assert formulas.erlang_c(5, 4.0) == pytest.approx(0.5541, abs=5e-5)
    assert formulas.mmc_wait(1, 0.5) == formulas.mg1_wait(0.5, 1.0) == pytest.approx(1.0)
    assert formulas.erlang_c(5, 4.0) == pytest.approx(formulas.mmc_states(5, 4.0)[-1])
    assert formulas.mdc_wait(1, 0.7) == pytest.approx(formulas.mg1_wait(0.7, 0), rel=1e-6)
    cosmetatos = 0.5 * (1 + 0.2 * (14**0.5 - 2) / (16 * 0.8 * 2)) * formulas.mmc_wait(2, 1.6)
    assert formulas.mdc_wait(2, 1.6) == pytest.approx(cosmetatos, rel=0.01), "his approximation of 1976"
