"""Decisions per second at up to three times a node's capacity, beside release 0.9.0, row locks and an empty POST."""

import time
from collections.abc import Callable, Sequence
from contextlib import AbstractContextManager
from dataclasses import dataclass, field
from functools import partial
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import NamedTuple

import uvloop

from bench.interleave import Ratio, ratio
from bench.load import measure_load
from bench.one_node import overload_targets as targets
from bench.one_node.overload_chart import draw
from bench.open_load import DECISIONS, PATIENCE_S, REFUSALS, Outcome, Stream, StreamResult, run_open_load
from bench.postgres import Unavailable, postgres
from bench.proxies import program_of
from bench.release import unpack
from bench.result import Options, Result, Row
from nodes.util.process import allow_open_files
from sim.util.statistics.samples import percentile

RELEASE = "ebe5c6c5"
"""Release 0.9.0, the last release without admission control."""
CONNECTIONS = 6_000
LOADS = (0.5, 1, 2, 3)
"""Offered loads, as multiples of the node's capacity."""
FURTHER_LOADS = (1, 3)
_CAPACITY_CONNECTIONS = 256
_CAPACITY_S_MAX = 10.0
_OTHER_PER_S = 10
_OTHER_CONNECTIONS = 64
_OTHER_FILES = 4_000
"""Open files besides the crowd's connections. A server may notice a closed connection after its successor."""
_RETRY_AFTER_S = 2.0
_SHORT_TIMEOUT = {"Recarga-Timeout-Ms": "1000"}
_REFUSAL_ROUNDS_MAX = 3
_REFUSED_SHARE_MIN = 0.1
"""Share of refusals among the offered requests below which their CPU time is lost in the noise."""
_LEGEND = (
    f"decided: 2xx or 409 within {PATIENCE_S:g} s of the due time, counted when answered; refused: 429 or 503",
    "failed: decided later, another status, or given up; unsent: no connection was free",
    "p99: of all decisions, also late ones; a request without a response counts until it was given up",
    f"other: {_OTHER_PER_S} requests a second for free windows of a second point, on connections of their own",
    "peak MB: the server with its child processes, without PostgreSQL; cores: of its event loop, and of the generator",
)

_Start = Callable[[], AbstractContextManager[targets.Target]]


class _Capacity(NamedTuple):
    per_s: float
    decision_s: float
    """CPU time of the event loop for one decision."""


class _Phase(NamedTuple):
    """The result of one load on one server."""

    crowd: StreamResult
    other_point: StreamResult
    loop_cores: float
    generator_cores: float
    peak_mb: float


def run(options: Options) -> Result:
    """Measure the node's capacity, and then play each load of each case against a new server."""
    if unknown := set(options.cases) - set(_CASES):
        return Result("Overload", [], notes=[f"left out: no case is named {', '.join(sorted(unknown))}"])
    allow_open_files(CONNECTIONS + _OTHER_FILES)
    benchmark = _Benchmark(options, _measure_capacity(options).per_s)
    for name, play_case in _CASES.items():
        if not options.cases or name in options.cases:
            play_case(benchmark)
    title = f"Overload on {CONNECTIONS:,} connections; load 1 is {benchmark.capacity_per_s:,.0f} requests a second"
    return Result(title, benchmark.rows, benchmark.ratios, [*_LEGEND, *benchmark.notes])


@dataclass(slots=True)
class _Benchmark:
    """Plays the cases, and collects their results."""

    options: Options
    capacity_per_s: float
    rows: list[Row] = field(default_factory=list)
    ratios: list[Ratio] = field(default_factory=list)
    notes: list[str] = field(default_factory=list)

    def node(self) -> None:
        self._curve("node", targets.plain_node, LOADS, aim=" (aim 0.8)")

    def baselines(self) -> None:
        with TemporaryDirectory(prefix="recarga-release-") as folder:
            if unpack(RELEASE, Path(folder)):
                self._curve("node of 0.9.0", partial(targets.plain_node, tree=Path(folder)), LOADS)
            else:
                self.notes.append(f"the release is left out: git has no commit {RELEASE} here")
        with postgres() as server:
            database = None if isinstance(server, Unavailable) else server
            self._curve("row locks", partial(targets.row_locks, database), LOADS)
        self.notes.append(f"row locks: on {'PostgreSQL' if database else 'SQLite'}; every request writes a reservation")
        self._curve("empty POST", targets.empty_server, LOADS)
        if self.options.chart:
            draw(self.rows, self.options.chart)

    def retries(self) -> None:
        self._curve("node, retries", targets.plain_node, FURTHER_LOADS, retry_after_s=_RETRY_AFTER_S)

    def proxy(self) -> None:
        if program_of("haproxy") is None:
            self.notes.append("the proxy is left out: haproxy is not installed")
            return
        self._curve("node, HAProxy", targets.node_behind_haproxy, FURTHER_LOADS, aim=" (aim 0.8)")
        self._curve("node, HAProxy, retries", targets.node_behind_haproxy, FURTHER_LOADS, retry_after_s=_RETRY_AFTER_S)

    def keys(self) -> None:
        self._curve("node, keys", targets.node_with_keys, FURTHER_LOADS)

    def standby(self) -> None:
        with postgres() as server:
            if isinstance(server, Unavailable):
                self.notes.append(f"the standby is left out: {server.reason}")
            else:
                self._curve("node, standby", partial(targets.node_with_standby, server), FURTHER_LOADS)

    def refusal(self) -> None:
        """Measure the event loop's CPU time for a refusal, as a share of its time for a decision.

        A closed loop has only decisions, and gives their cost. In an overload with short timeouts, all CPU time beyond
        the cost of the decisions is attributed to the refusals. Both phases keep the node busy, because a decision
        costs more in the small batches of a light load.
        """
        impatient = partial(targets.plain_node, headers_of=lambda _: _SHORT_TIMEOUT)
        decisions_s = []
        refusals_s = []
        for _ in range(min(self.options.rounds, _REFUSAL_ROUNDS_MAX)):
            decision_s = _measure_capacity(self.options).decision_s
            phase = self._play("node, timeout 1 s", impatient, LOADS[-1])
            rates = {outcome: phase.crowd.per_s[outcome] + phase.other_point.per_s[outcome] for outcome in Outcome}
            if rates[Outcome.REFUSED] < _REFUSED_SHARE_MIN * sum(rates.values()):
                self.notes.append("a round had too few refusals to measure their cost")
                continue
            deciding_cores = (rates[Outcome.DECIDED] + rates[Outcome.LATE]) * decision_s
            refusal_s = (phase.loop_cores - deciding_cores) / rates[Outcome.REFUSED]
            self.notes.append(f"event loop: {1e6 * refusal_s:.0f} µs a refusal, {1e6 * decision_s:.0f} µs a decision")
            decisions_s.append(decision_s)
            refusals_s.append(refusal_s)
        if refusals_s:
            self.ratios.append(ratio("CPU time of the event loop: refusal / decision", refusals_s, decisions_s))

    def _curve(
        self, name: str, start: _Start, loads: Sequence[float], *, retry_after_s: float | None = None, aim: str = ""
    ) -> None:
        """Play rising loads, and compare the rate at the highest load with the best rate."""
        rates = [self._play(name, start, load, retry_after_s).crowd.per_s[Outcome.DECIDED] for load in loads]
        if any(rates):
            title = f"decisions per second, {name}: load {loads[-1]:g} / best load{aim}"
            self.ratios.append(ratio(title, [rates[-1]], [max(rates)]))

    def _play(self, name: str, start: _Start, load: float, retry_after_s: float | None = None) -> _Phase:
        """Play one load against a new server, which has no backlog or peak of memory from an earlier load."""
        offered_per_s = load * self.capacity_per_s
        label = f"{name}, load {load:g}"
        with start() as target:
            phase = _measure_phase(target, offered_per_s, self.options.load_s, retry_after_s)
            if target.standby is not None:
                verb = "took" if targets.has_taken_over(target.standby) else "did not take"
                self.notes.append(f"{label}: the standby {verb} over")
        if retry_after_s is not None:
            self.notes.append(f"{label}: {phase.crowd.retries:,} retries, each on a new connection")
        for status, count in (phase.crowd.statuses + phase.other_point.statuses).items():
            if status not in DECISIONS | REFUSALS:
                self.notes.append(f"{label}: {count:,} responses had the status {status}")
        self.rows.append({"server": name, "load": load, "offered /s": round(offered_per_s), **_figures(phase)})
        return phase


_CASES = {
    "node": _Benchmark.node,
    "baselines": _Benchmark.baselines,
    "retries": _Benchmark.retries,
    "proxy": _Benchmark.proxy,
    "keys": _Benchmark.keys,
    "standby": _Benchmark.standby,
    "refusal": _Benchmark.refusal,
}


def _measure_capacity(options: Options) -> _Capacity:
    """Send a crowd's requests to a new node in a closed loop."""
    edges_s: list[float] = []
    with targets.plain_node() as target:
        load = measure_load(
            target.server.port,
            target.crowd,
            connections=_CAPACITY_CONNECTIONS,
            duration_s=min(options.load_s, _CAPACITY_S_MAX),
            warmup_s=options.warmup_s,
            accept=DECISIONS,
            at_edge=lambda: edges_s.append(target.server.loop_cpu_s()),
        )
    before_s, after_s = edges_s
    return _Capacity(load.requests_per_s, (after_s - before_s) / sum(load.statuses.values()))


def _measure_phase(target: targets.Target, per_s: float, duration_s: float, retry_after_s: float | None) -> _Phase:
    server = target.server
    edges: list[tuple[float, float, float]] = []

    def read_clocks() -> None:
        edges.append((time.monotonic(), server.loop_cpu_s(), time.process_time()))

    streams = [
        Stream(target.crowd, per_s, CONNECTIONS, retry_after_s),
        Stream(target.other_point, _OTHER_PER_S, _OTHER_CONNECTIONS, retry_after_s),
    ]
    crowd, other_point = uvloop.run(run_open_load((target.proxy or server).port, streams, duration_s, read_clocks))
    wall_s, loop_s, generator_s = (after - before for before, after in zip(*edges, strict=True))
    return _Phase(crowd, other_point, loop_s / wall_s, generator_s / wall_s, server.peak_memory_mb())


def _figures(phase: _Phase) -> Row:
    rates = phase.crowd.per_s
    others = phase.other_point.totals
    return {
        "decided /s": round(rates[Outcome.DECIDED]),
        "refused /s": round(rates[Outcome.REFUSED]),
        "failed /s": round(rates[Outcome.LATE] + rates[Outcome.FAILED]),
        "unsent /s": round(rates[Outcome.UNSENT]),
        "p99 ms": _p99_ms(phase.crowd),
        "peak MB": round(phase.peak_mb, 1),
        "other: decided %": round(100 * others[Outcome.DECIDED] / others.total()),
        "other: p99 ms": _p99_ms(phase.other_point),
        "cores": f"{phase.loop_cores:.2f}, {phase.generator_cores:.2f}",
    }


def _p99_ms(stream: StreamResult) -> int | str:
    return round(1000 * percentile(stream.waits_s, 0.99)) if stream.waits_s else "-"
