"""Text explaining that a run is a single random sample: how many vehicles came, how many were expected, and how to
see other samples.
"""

import shlex

from sim.measure.run_metadata import MODEL, VIRTUAL
from sim.report.model import Run
from sim.report.wording import count
from sim.scenario.advice.modes import ignored_without_nodes
from sim.scenario.report_kind import report_kind
from sim.scenario.schema import Scenario
from sim.scenario.week import mean_arrivals
from sim.util.wording import numeral

_LENGTHS_H = {"day": (6, 36), "week": (7 * 24, 8 * 24)}
"""Names for a run, each with the range of lengths in hours, including the time after the last arrival."""


def vehicles_expected(scenario: Scenario) -> float | None:
    """Return the mean number of vehicles over all seeds; None if the number is wholly or partly fixed."""
    time = scenario.time
    fleet = scenario.fleet
    sites = scenario.visited_sites
    if any(site.own_vehicles is not None for site in sites):
        return None
    if fleet.replay is not None or fleet.only is not None or (not fleet.has_drawn_size and not sites):
        return None
    rates = (site.arrival_rates(time.start, time.duration_s, time.zone) for site in sites)
    return fleet.mean_vehicles(time.duration_s) + sum(mean_arrivals(steps, time.duration_s) for steps in rates)


def sweep_command(scenario: Scenario, mode: str, command: str) -> str | None:
    """Return the command that runs the scenario with other seeds. ``command`` is the command that repeats the run.

    Returns None where vehicles aren't drawn, and for runs about servers: load tests, on real servers, or with faults.
    """
    is_about_servers = mode not in (VIRTUAL, MODEL) or bool(ignored_without_nodes(scenario))
    is_about_servers |= report_kind(scenario, mode) == "load"
    if is_about_servers or scenario.fleet.replay is not None or scenario.fleet.only is not None:
        return None
    words = shlex.split(command)
    if words[:2] != ["recarga", "run"] or len(words) < 3:
        return None
    changes = [word for at, word in enumerate(words) if "--set" in (word, words[at - 1])]
    mode_option = [] if scenario.asking_classes else ["--mode", "model"]
    return shlex.join(["recarga", "sweep", words[2], *changes, *mode_option])


def random_day(run: Run) -> tuple[str, str] | None:
    """Return an introductory sentence and the sweep command; None for runs without ``sweep_command``."""
    if run.sweep_command is None:
        return None
    hours = (run.civil_end - run.civil_start).total_seconds() / 3_600
    name = next((name for name, (low, high) in _LENGTHS_H.items() if low <= hours <= high), "run")
    expected = "" if run.vehicles_expected is None else f" ({_mean(run.vehicles_expected)} expected on average)"
    return (
        f"This is one random {name} with {count(run.vehicles, 'vehicle')}{expected}; see how much {name}s differ with:",
        run.sweep_command,
    )


def _mean(vehicles: float) -> str:
    return numeral(vehicles, 2)
