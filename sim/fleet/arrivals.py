"""When vehicles arrive: a non-homogeneous Poisson process."""

from bisect import bisect_right
from collections.abc import Callable, Iterator, Sequence
from contextlib import ExitStack
from heapq import merge
from itertools import accumulate
from random import Random
from struct import Struct
from tempfile import TemporaryFile
from typing import BinaryIO

from sim.engine.randomness import Randomness
from sim.scenario.schema import Fleet
from sim.scenario.week import Step

_SORTED_IN_MEMORY = 50_000
"""Arrivals sorted in memory, about 6 MB. Larger fleets use an external merge sort, with sorted runs in temporary
files."""
_RECORDS_PER_READ = 500
_record = Struct("<dI")

Arrival = tuple[float, int]
"""An arrival: ``(seconds after the start, vehicle)``."""


def count_vehicles(fleet: Fleet, duration_s: float, randomness: Randomness) -> int:
    """Return the number of vehicles: the fleet's own, or, for a rate, one drawn from a Poisson process. Users plan none.

    Counts exponential steps up to the expected number, so that under the same seed a higher rate adds vehicles and
    keeps all others.
    """
    if not fleet.has_drawn_size:
        return 0 if fleet.user_ramp else fleet.vehicles or 0
    return draw_poisson(fleet.mean_vehicles(duration_s), randomness.stream("vehicles"))


def draw_poisson(mean: float, rng: Random) -> int:
    """Draw the number of arrivals of a Poisson process. With the same random numbers a higher mean gives no lower one."""
    count = 0
    reached = rng.expovariate(1)
    while reached <= mean:
        count = count + 1
        reached = reached + rng.expovariate(1)
    return count


def arrival_times(
    fleet: Fleet, duration_s: float, randomness: Randomness, steps: Sequence[Step] | None = None
) -> Iterator[Arrival]:
    """Yield the arrival of every vehicle of ``fleet.vehicles`` or of a rate, sorted by time.

    ``steps``: the rates over time (``Scenario.arrival_steps``); needed if the fleet's are by clock time, or a ramp.
    """
    if steps is None:
        assert isinstance(fleet.arrivals, list), "rates by clock time need a start"
        steps = [(step.from_s, step.weight) for step in fleet.arrivals]
    vehicles = range(count_vehicles(fleet, duration_s, randomness))
    return times_by_rate(steps, duration_s, vehicles, lambda vehicle: randomness.stream("arrival", vehicle))


def times_by_rate(
    steps: Sequence[Step], duration_s: float, vehicles: range, stream: Callable[[int], Random]
) -> Iterator[Arrival]:
    """Yield the arrival of each vehicle, sorted by time, in constant memory.

    Each vehicle draws its own time, from its own stream, of the distribution that the rates define (which, for a given
    number of arrivals, is a non-homogeneous Poisson process). So another vehicle moves none of the existing ones.
    """
    rates = _Rates(steps, duration_s)
    if rates.total <= 0:
        return
    with ExitStack() as stack:
        parts = []
        for start in range(0, len(vehicles), _SORTED_IN_MEMORY):
            numbers = vehicles[start : start + _SORTED_IN_MEMORY]
            part = sorted((rates.time_s(stream(number).random()), number) for number in numbers)
            if len(vehicles) <= _SORTED_IN_MEMORY:
                yield from part
                return
            parts.append(_write_run(part, stack.enter_context(TemporaryFile())))
        yield from merge(*parts)


class _Rates:
    """Cumulative distribution of arrival times, from piecewise constant rates."""

    def __init__(self, steps: Sequence[Step], duration_s: float) -> None:
        self._starts = [from_s for from_s, _ in steps if from_s < duration_s]
        self._ends = [*self._starts[1:], duration_s]
        masses = [
            (end - start) * weight for start, end, (_, weight) in zip(self._starts, self._ends, steps, strict=False)
        ]
        self._cumulative = list(accumulate(masses))
        self.total = self._cumulative[-1] if masses else 0.0

    def time_s(self, share: float) -> float:
        """Return the time by which that share (0 to 1) of the vehicles is expected to have arrived: the inverse CDF."""
        mass = share * self.total
        step = bisect_right(self._cumulative, mass)
        before = self._cumulative[step - 1] if step else 0.0
        within = (mass - before) / (self._cumulative[step] - before)
        return self._starts[step] + within * (self._ends[step] - self._starts[step])


def _write_run(part: list[Arrival], file: BinaryIO) -> Iterator[Arrival]:
    """Write a sorted run into a file; return an iterator that reads it in small pieces."""
    file.writelines(_record.pack(*arrival) for arrival in part)
    file.seek(0)
    return _read_run(file)


def _read_run(file: BinaryIO) -> Iterator[Arrival]:
    while chunk := file.read(_RECORDS_PER_READ * _record.size):
        yield from _record.iter_unpack(chunk)
