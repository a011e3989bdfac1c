"""The demand in Ciw: a queue with as many servers as there are points, with the recorded stays as service times."""

from collections.abc import Callable
from statistics import fmean
from typing import Any

import ciw

from bench.simulators.adapter import Outcome, Task, run


def play(task: Task) -> Callable[[], Outcome]:
    """Play the task."""
    sessions = task.read()
    arrivals = [session.arrival_s for session in sessions]
    stays = [session.departure_s - session.arrival_s for session in sessions]
    gaps = [late - early for early, late in zip([0.0, *arrivals], arrivals, strict=False)]
    network = ciw.create_network(
        arrival_distributions=[Gaps(gaps)],
        service_distributions=[_Stays(stays)],
        number_of_servers=[task.points],
    )
    simulation = ciw.Simulation(network)
    simulation.simulate_until_max_customers(len(sessions), method="Finish")

    def evaluate() -> Outcome:
        records = simulation.get_all_records()
        end_s = task.duration_s
        busy_s = sum(min(each.service_end_date, end_s) - min(each.service_start_date, end_s) for each in records)
        return {
            "served": len(records),
            "waited_s": fmean(each.waiting_time for each in records),
            "charging_share": busy_s / end_s / task.points,
        }

    return evaluate


class Gaps(ciw.dists.Distribution):  # type: ignore[misc] # carries no types
    """The times between the arrivals. Ciw can't copy its own ``Sequential`` on Python 3.14."""

    def __init__(self, gaps: list[float]) -> None:
        self._gaps = iter(gaps)

    def sample(self, t: float | None = None, ind: Any = None) -> float:
        """See ``ciw.dists.Distribution``. Nobody arrives after the last vehicle."""
        del t, ind
        return next(self._gaps, float("inf"))


class _Stays(ciw.dists.Distribution):  # type: ignore[misc] # carries no types
    """The stay of each vehicle, whenever its service begins."""

    def __init__(self, stays: list[float]) -> None:
        self._stays = stays

    def sample(self, t: float | None = None, ind: Any = None) -> float:
        """See ``ciw.dists.Distribution``."""
        del t
        stay_s: float = self._stays[ind.id_number - 1]
        return stay_s


if __name__ == "__main__":
    run(play)
