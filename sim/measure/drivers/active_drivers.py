"""How many drivers were in a visit, and how many users there were, in each step of the load."""

from dataclasses import dataclass
from itertools import chain
from math import ceil

from sim.measure.intervals import mean_number
from sim.measure.recording import Recording
from sim.scenario.fleet import Fleet


@dataclass(frozen=True, slots=True)
class ActiveDrivers:
    """Mean numbers in each step of the load. The drivers of crowds and of stations are left out."""

    step_s: float
    """Length of a step, in the history's time."""
    visiting: list[float]
    """Drivers between their first request and their outcome, including the drivers who want no charge. A driver who has
    booked more than a minute ahead doesn't count while waiting for that time."""
    users: list[float]
    """Users of a closed model who have begun, in a visit or in a pause; empty for other loads."""


def active_drivers(fleet: Fleet, recording: Recording, load_s: float, step_s: float) -> ActiveDrivers:
    """Return the active drivers of a load that lasted ``load_s`` of the scenario's time."""
    scale = recording.begin.scale
    step_ms = max(1, round(step_s * scale * 1000))
    steps = ceil(load_s * 1000 / step_ms)
    outcomes = recording.vehicle_outcomes
    visits_ms = chain(outcomes.looks_ms, ((vehicle.decided_ms, vehicle.ended_ms) for vehicle in outcomes.times()))
    visiting = mean_number(visits_ms, recording.begin.civil_start_ms, step_ms, steps)
    away = mean_number(recording.away_ms, recording.begin.civil_start_ms, step_ms, steps)
    periods_s = (period for user in range(fleet.peak_users) for period in fleet.periods_of_user(user, load_s))
    periods_ms = ((round(from_s * 1000), round(until_s * 1000)) for from_s, until_s in periods_s)
    return ActiveDrivers(
        step_s,
        [round(max(0.0, in_visit - absent), 3) for in_visit, absent in zip(visiting, away, strict=True)],
        mean_number(periods_ms, 0, step_ms, steps) if fleet.peak_users else [],
    )
