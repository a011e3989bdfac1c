"""What the adapters share. Standard library only: no simulator's environment has more in common with the others."""

import csv
import json
import os
import sys
import time
from collections.abc import Callable
from dataclasses import dataclass
from datetime import datetime
from functools import cache
from pathlib import Path
from statistics import fmean
from typing import Any, NamedTuple

from bench.machine import peak_memory_mb

Outcome = dict[str, float]
"""``served``: number of vehicles that charged; ``waited_s``: their mean wait; ``energy_kwh`` and ``charging_share`` (of the points'
time): both until the last arrival. What a simulator doesn't model is missing."""
_PLAYING_S = 1.0


class Session(NamedTuple):
    """A line of the file. Times are seconds since the start."""

    arrival_s: float
    departure_s: float
    energy_kwh: float
    station: str


@dataclass(frozen=True, slots=True)
class Task:
    """What to play."""

    sessions: str
    """File in ACN-Data's format."""
    start: str
    """Start of the simulation, ISO 8601."""
    duration_s: float
    """Time in which vehicles arrive."""
    points: int
    power_kw: float
    queues: bool
    """Whether vehicles take any free point, wait in one queue if there is none, and stay as long as recorded from then on.
    Otherwise each uses the recorded point at the recorded time."""
    step_min: int = 15
    """Step of simulators whose time has steps; under a limit also the time between Recarga's decisions."""
    is_site: bool = False
    """Whether Recarga's scenario has the points and the demand as a site, whose power it then measures, too."""
    limit_kw: float | None = None
    """Of all points together. Vehicles then want the recorded energy, and take any rate."""
    scheduler: str = ""
    """Under a limit: Recarga's name for it. It knows departures and energies."""

    @cache  # noqa: B019 - a process has one task
    def read(self) -> list[Session]:
        """Return the sessions by arrival. The file is read once, as Recarga's sweeps do."""
        start = datetime.fromisoformat(self.start)
        with Path(self.sessions).open(encoding="utf-8", newline="") as file:
            return [
                Session(
                    (datetime.fromisoformat(row["arrival"]) - start).total_seconds(),
                    (datetime.fromisoformat(row["departure"]) - start).total_seconds(),
                    float(row["delivered_energy"]),
                    row["station_id"],
                )
                for row in csv.DictReader(file)
            ]

    def read_steps(self) -> list[tuple[int, int, float, str]]:
        """Return arrival and departure rounded to whole steps, the wanted energy, and the station."""
        step_s = self.step_min * 60
        found = []
        for session in self.read():
            arrival = round(session.arrival_s / step_s)
            departure = round(session.departure_s / step_s)
            departure = max(departure, arrival + 1)
            energy_kwh = (departure - arrival) * self.step_kwh if self.limit_kw is None else session.energy_kwh
            found.append((arrival, departure, energy_kwh, session.station))
        return found

    @property
    def steps(self) -> int:
        """Number of steps in which vehicles arrive."""
        return round(self.duration_s / self.step_min / 60)

    @property
    def step_kwh(self) -> float:
        """Energy that a point delivers in a step."""
        return self.power_kw * self.step_min / 60


def run(play: Callable[[Task], Callable[[], Outcome]]) -> None:
    """Play the task of the command line and print its figures as JSON. ``play`` returns a function that evaluates the results.

    ``cpu_s`` is the mean time for playing it, again and again for ``_PLAYING_S``, as a sweep would. ``whole_cpu_s`` is that of a
    process that plays it once, with imports and evaluation.
    """
    task = Task(**json.loads(sys.argv[1]))
    started_s = time.process_time()
    evaluate = play(task)
    times_s = [time.process_time() - started_s]
    figures: dict[str, Any] = {**evaluate(), "whole_cpu_s": time.process_time(), "peak_mb": peak_memory_mb(os.getpid())}
    del evaluate
    while sum(times_s) < _PLAYING_S:
        started_s = time.process_time()
        play(task)
        times_s.append(time.process_time() - started_s)
    print(json.dumps(figures | {"cpu_s": fmean(times_s)}, default=float))  # of numpy
