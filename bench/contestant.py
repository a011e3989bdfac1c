"""Measures a contestant: a server process with the requests that are sent to it."""

import time
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from dataclasses import dataclass
from functools import partial
from statistics import median

from bench.interleave import interleave
from bench.load import OK, LoadResult, MakeRequest, measure_load
from bench.machine import busy_s
from bench.result import Options, Row
from bench.servers import Server, running

QUIET_CORES = 0.2  # used by other processes; with more, the generator and a server of one core each do not fit into two


def nothing_else() -> float:
    """The default of ``helper_cpu_s``: the server has no helper process."""
    return 0.0


@dataclass(frozen=True, slots=True)
class Round:
    """One turn of a contestant: the load generator's results, and the cores in use meanwhile.

    ``others_cores`` is used by neither the generator nor the server, but by other programs and the machine's host. If it
    is large, the rates are unreliable; ``good_per_cpu_s`` is affected least.
    """

    load: LoadResult
    server_cores: float
    others_cores: float

    @property
    def good_per_cpu_s(self) -> float:
        """2xx answers for each CPU second of the server, its database included."""
        return self.load.good_per_s / self.server_cores


@dataclass(frozen=True, slots=True)
class Contestant:
    """``new_requests`` is called once per round, so that keys are new; ``helper_cpu_s`` is the CPU time of a database."""

    name: str
    server: Server
    new_requests: Callable[[], MakeRequest]
    accept: frozenset[int] = OK
    helper_cpu_s: Callable[[], float] = nothing_else

    def measure(self, options: Options) -> Round:
        """Take one turn; take it again while others disturb it, ``patience`` times at most, and keep the quietest."""
        turn = self._turn(options)
        for _ in range(options.patience):
            if turn.others_cores <= QUIET_CORES:
                break
            turn = min(turn, self._turn(options), key=lambda each: each.others_cores)
        return turn

    def _turn(self, options: Options) -> Round:
        edges: list[tuple[float, float, float]] = []  # wall, server and machine seconds

        def read_clocks() -> None:
            edges.append((time.perf_counter(), self.server.cpu_s() + self.helper_cpu_s(), busy_s()))

        load = measure_load(
            self.server.port,
            self.new_requests(),
            connections=options.connections,
            duration_s=options.duration_s,
            warmup_s=options.warmup_s,
            accept=self.accept,
            at_edge=read_clocks,
        )
        wall_s, server_s, machine_s = (after - before for before, after in zip(*edges, strict=True))
        return Round(load, server_s / wall_s, max(0.0, machine_s - server_s - load.cpu_s) / wall_s)


@contextmanager
def contestant(
    name: str,
    argv: Sequence[str],
    port: int,
    new_requests: Callable[[], MakeRequest],
    *,
    env: Mapping[str, str] | None = None,
    accept: frozenset[int] = OK,
    helper_cpu_s: Callable[[], float] = nothing_else,
) -> Iterator[Contestant]:
    """Start a server for the duration of the block."""
    with running(argv, port, env) as server:
        yield Contestant(name, server, new_requests, accept, helper_cpu_s)


def take_turns(contestants: Sequence[Contestant], options: Options) -> dict[str, list[Round]]:
    """Measure all contestants in turns. Return their rounds by name."""
    return interleave({one.name: partial(one.measure, options) for one in contestants}, options.rounds)


def row(name: str, rounds: Sequence[Round]) -> Row:
    """Summarise a contestant's rounds: the median of each figure, and the largest maximum."""
    loads = [turn.load for turn in rounds]
    responses = sum(sum(load.statuses.values()) for load in loads)
    good = sum(count for load in loads for status, count in load.statuses.items() if status // 100 == 2)
    return {
        "contestant": name,
        "2xx/s": round(median(load.good_per_s for load in loads)),
        "2xx %": round(100 * good / responses, 1),
        "p50 ms": round(median(load.p50_ms for load in loads), 2),
        "p99 ms": round(median(load.p99_ms for load in loads), 2),
        "p99.9 ms": round(median(load.p999_ms for load in loads), 2),
        "max ms": round(max(load.max_ms for load in loads), 1),
        "2xx/CPU s": round(median(turn.good_per_cpu_s for turn in rounds)),
        "server cores": round(median(turn.server_cores for turn in rounds), 2),
        "generator": round(median(load.cpu_share for load in loads), 2),
        "others": round(median(turn.others_cores for turn in rounds), 2),
    }
