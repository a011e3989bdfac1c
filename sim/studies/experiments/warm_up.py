"""The warm-up of a replication: the rule that suits a scenario, and the length that MSER-5 finds."""

from collections.abc import Iterable, Sequence
from itertools import accumulate
from statistics import fmean

from nodes.domain.frozen import statically_frozen
from sim.scenario.schema import Scenario
from sim.scenario.visits import follows_the_clock
from sim.util.statistics.samples import mser5


@statically_frozen
class VehicleRecord:
    """The times at which a vehicle came and left, in seconds of civil time since the scenario's start."""

    decided_s: float
    ended_s: float
    waited_s: float | None
    """Time from the wished start to plugging in; None if the vehicle did not charge."""
    wanted_wh: int | None = 0
    energy_wh: int = 0
    is_too_expensive: bool = False


WarmUp = float | str | None
"""A warm-up rule: a number of seconds, ``mser5`` or ``none``. None: the setting's pilot runs found no steady state."""
SLICES = 500
"""Number of slices of the time in which vehicles arrive: 100 batches of five for MSER-5."""


def usual_warm_up(scenario: Scenario) -> str:
    """Return the default: MSER-5 for runs that can have a steady state (constant arrival rate, nothing by the clock, no
    faults), else none.
    """
    breaks = bool(scenario.faults) or bool(scenario.random_faults.model_dump(exclude_none=True, exclude_defaults=True))
    is_steady = scenario.has_steady_arrivals and not scenario.fleet.crowds
    return "mser5" if is_steady and not breaks and not follows_the_clock(scenario) else "none"


_STEADY_MIN_S = 86_400
_STEADY_MIN_STAYS = 40


def is_terminating(scenario: Scenario) -> bool:
    """Whether a run is too short for a steady state: shorter than a day, or than 40 of the longest stays.

    In such a run the empty chargers at the start are part of the question, as on a single evening.
    """
    stay_s = max(kind.stay_s.parameter_range()[1] for kind in scenario.fleet.classes)
    return scenario.time.duration_s < max(_STEADY_MIN_S, _STEADY_MIN_STAYS * stay_s)


def vehicles_present(vehicles: Sequence[VehicleRecord], until_s: float) -> list[float]:
    """Return the number of vehicles (decided, and not done yet) in the middle of each slice of the time."""
    steps = [0] * (SLICES + 1)
    width_s = until_s / SLICES
    for vehicle in vehicles:
        first = max(0, min(SLICES, round(vehicle.decided_s / width_s)))
        last = max(first, min(SLICES, round(vehicle.ended_s / width_s)))
        steps[first] += 1
        steps[last] -= 1
    return [float(present) for present in accumulate(steps)][:SLICES]


def warm_up_s(warm_up: WarmUp, present: Sequence[float], until_s: float) -> float | None:
    """Return the length of the warm-up; None if MSER-5 found no steady state."""
    if warm_up == "mser5":
        return common_warm_up_s([present], until_s)
    return 0.0 if isinstance(warm_up, str) else warm_up


def common_warm_up_s(runs: Iterable[Sequence[float]], until_s: float) -> float | None:
    """Return the warm-up by MSER-5 on the mean of the runs' ``vehicles_present``; None if there is no steady state.

    Runs that an error ended have no series, and are left out.
    """
    slices = mser5(list(map(fmean, zip(*filter(None, runs), strict=True))))
    return None if slices is None else slices * until_s / SLICES
