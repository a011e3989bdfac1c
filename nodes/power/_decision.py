"""Runs a scheduler, checks its result against the limits, and falls back if it fails."""

from collections.abc import Mapping
from typing import NamedTuple

from nodes.power.schedulers import equal_share
from nodes.power.scheduling import Scheduler, Situation

_TOLERANCE_W = 1e-3


class Decision(NamedTuple):
    """The watts for each car's id (a car that is left out gets 0), and why the scheduler's own result was not used."""

    power_w: dict[str, float]
    problem: str | None = None


def decide(scheduler: Scheduler, situation: Situation) -> Decision:
    """Return the scheduler's result if it keeps all limits, or else equal shares."""
    try:
        return Decision(_checked(scheduler(situation), situation))
    except Exception as error:  # noqa: BLE001 - a user's code may raise anything
        return Decision(equal_share(situation), f"The scheduler failed: {error}")


def _checked(result: Mapping[str, float], situation: Situation) -> dict[str, float]:
    left_w = [max(limit, 0.0) for limit in situation.limits_w]
    power_w = {}
    for car in situation.cars:
        if watts := result.get(car.id):
            if not min(car.min_w, car.max_w) <= watts <= car.max_w:
                raise ValueError(f"it gave {car.id} {watts} W")
            power_w[car.id] = watts
            for index, share in car.loads:
                left_w[index] -= watts * share
    if min(left_w, default=0.0) < -_TOLERANCE_W:
        raise ValueError("it exceeded a limit")
    return power_w
