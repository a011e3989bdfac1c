"""Capacity search against other servers. Each vehicle of a step creates a point, for which two drivers race."""

import asyncio
import time
from collections import Counter
from contextlib import AsyncExitStack
from itertools import cycle, islice
from pathlib import Path

from sim.errors import TargetError
from sim.measure.columns import Outcome
from sim.measure.headroom import SATURATED
from sim.measure.limits.figures import Measured
from sim.measure.limits.judging import judge_limit
from sim.measure.recording import Recording
from sim.measure.run_metadata import FAIL, PASS, RunBegin
from sim.measure.throughput import RequestTimes
from sim.report.verdict import failed_words
from sim.scenario.limits.terms import Figure
from sim.scenario.schema import Scenario
from sim.studies.capacity.answer import AUDITED, Answer, answer_of
from sim.studies.capacity.measuring import is_falling_behind
from sim.studies.capacity.model import Busy, CapacityReport, Cause, Rates, Step
from sim.studies.capacity.plan import PRECISION, WARM_UP_S, CapacityPlan, left_out, limits_of
from sim.studies.capacity.search import Listener, Range, Search
from sim.studies.outside.checks import Check
from sim.studies.outside.record import Call, Kind, Race, Reading, letter
from sim.studies.outside.reporting.report import RaceReport, build_report, left_behind, write_report
from sim.studies.outside.servers import together
from sim.studies.outside.trial import Bench, tried_servers

POINTS_MAX = 18_000
"""Maximum number of points that a capacity search leaves behind. A node of Recarga owns at most 20,000."""
_START_RATE = 10.0
_RELEASE_S = 20.0
_LIST_TRIES = 3


def find_outside_capacity(plan: CapacityPlan, scenario: Scenario, listener: Listener) -> CapacityReport:
    """Search for the capacity, and write the result into the plan's folder. Raises ``TargetError`` before any load."""
    assert scenario.race is not None
    search = Search(plan, scenario, listener)
    stack = AsyncExitStack()
    with asyncio.Runner() as runner:
        try:
            trial = tried_servers(plan.targets, scenario.race, search.folder, live_nodes=plan.live_nodes)
            bench = runner.run(stack.enter_async_context(trial))
            servers = bench.servers
            if bench.failure:
                raise TargetError(bench.failure)
            if servers.adapter.create is None:
                raise TargetError(
                    f"{servers.adapter.file}: capacity needs create, because each vehicle gets a new point"
                )
            search.warn([f"each vehicle creates a point, which stays on the server: at most {POINTS_MAX:,} in all"])
            search.warn(left_out(scenario))
            player = _Player(plan, scenario, bench)

            def play(rate: float, folder: Path) -> Step | None:
                if bench.supply.created + rate * plan.load_s > POINTS_MAX:
                    search.warn(["the search ended at its bound of points; a shorter --step-s needs fewer"])
                    return None
                return runner.run(player.play(rate, folder))

            # A third of the points for the highest step leaves some for narrowing down.
            affordable = POINTS_MAX / 3 // plan.load_s
            highest = max(1, min(plan.max_rate or POINTS_MAX, affordable))
            start = min(plan.start_rate or _START_RATE, highest)
            steps = search.play(Range(start, highest, plan.precision or PRECISION, is_noisy=True), play)
        finally:
            runner.run(stack.aclose())
    assert player.report is not None
    search.warn([*player.report.warnings, left_behind(bench)])
    if steps[-1].audit != FAIL:
        audited = "No step had a double booking, but some requests got status 500." if player.has_crashed else AUDITED
        return search.report(answer_of(steps, servers.targets, audited=audited), servers.targets)
    answer = Answer(
        verdict=FAIL,
        sentence="No capacity: a promise was broken.",
        capacity=Rates(),
        limited_by=None,
        is_lower_bound=False,
        explanation=f"{player.report.sentence} See {search.folder / steps[-1].folder / 'report.html'}.",
    )
    return search.report(answer, servers.targets)


class _Player:
    """Plays, checks and measures steps."""

    def __init__(self, plan: CapacityPlan, scenario: Scenario, bench: Bench) -> None:
        self.report: RaceReport | None = None
        """The report of the last step."""
        self.has_crashed = False
        """Whether a booking of any step got status 500."""
        self._plan = plan
        self._scenario = scenario
        self._bench = bench
        self._servers = bench.servers

    async def play(self, rate: float, folder: Path) -> Step:
        """Play a step. Vehicles start on schedule, however slow the servers are."""
        owners = islice(cycle(self._servers.targets), int(rate * self._plan.load_s))
        races = [Race(Kind.CROWD, owner, [owner, owner], was_free=True) for owner in owners]
        began_s = time.perf_counter() + 0.1
        cpu_s = time.process_time()
        calls: list[tuple[float, Call]] = []
        await together(self._drive(race, began_s + number / rate, calls) for number, race in enumerate(races))
        busy = Busy(generator=min(1, (time.process_time() - cpu_s) / self._plan.load_s))
        if self._servers.adapter.has_lists:
            for target in self._servers.targets:
                await self._read_list(target, [race for race in races if race.owner == target and race.winners])
        await self._servers.release(self._servers.held(), _RELEASE_S)
        self.has_crashed |= any(call.is_crashed for _, call in calls)
        self.report = build_report(self._scenario.name, self._plan.command, self._bench, races)
        write_report(self.report, folder)
        # An overloaded server answers 500 to anybody, as when its database's lock times out. That counts among the errors.
        is_broken = any(check.verdict == FAIL and check.promise != Check.NO_CRASH for check in self.report.checks)
        return self._measure(rate, folder, calls, began_s + WARM_UP_S, busy, is_broken=is_broken)

    async def _drive(self, race: Race, due_s: float, calls: list[tuple[float, Call]]) -> None:
        """Play a vehicle, and add the vehicle's calls to ``calls``, each with its due time."""
        await asyncio.sleep(due_s - time.perf_counter())
        point = await self._bench.supply.create(race.owner)
        assert point.creation is not None
        calls.append((due_s, point.creation))
        if point.creation.is_accepted:
            race.points.append(point)
            race.attempts += [Call("reserve", race.owner, [point], letter(number)) for number in range(2)]
            bookings = await together(map(self._servers.book, race.attempts))
            calls += [(point.creation.done_s, call) for call in bookings]
        else:  # a refusal to create is no decision about a point, and must not count as goodput
            point.creation.outcome = Outcome.UNKNOWN
        race.is_finished = True

    async def _read_list(self, target: str, races: list[Race]) -> None:
        """Check all points of an owner with one list. Waiting for the list also lets an overloaded server catch up."""
        points = [race.points[0] for race in races]
        call = await self._servers.read_list(target, points)
        for _ in range(_LIST_TRIES):
            if not call.is_accepted:
                call = await self._servers.read_list(target, points)
        for race in races:
            race.at_once.append(Reading.of(call, race.points[0]))

    def _measure(
        self, rate: float, folder: Path, calls: list[tuple[float, Call]], from_s: float, busy: Busy, *, is_broken: bool
    ) -> Step:
        step_s = self._plan.step_s
        due = [(due_s, call) for due_s, call in calls if 0 <= due_s - from_s < step_s]
        ended = [call for _, call in calls if 0 <= call.done_s - from_s < step_s]
        began_s = from_s - WARM_UP_S
        measured = Measured(_recording(due, began_s))
        decisions = RequestTimes(_recording(calls, began_s).operations, "goodput")
        verdicts = [judge_limit(limit, measured) for limit in limits_of(self._scenario)]
        failed = [failed_words(verdict) for verdict in verdicts if verdict.verdict == FAIL]
        if is_falling_behind(len(due) - len(ended), len(due)):
            failed.append("the responses fell behind the requests")
        limited_by = None
        evidence = ""
        if failed:
            own_limit = _own_limit(busy, [call for _, call in calls])
            limited_by = Cause.GENERATOR if own_limit else Cause.UNKNOWN
            evidence = own_limit or "what ran out can't be seen from outside"
        outcomes = Counter(call.outcome for _, call in due)
        offered = max(1, len(due))
        return Step(
            folder=folder.name,
            vehicles_per_s=rate,
            offered_per_s=round(len(due) / step_s, 1),
            goodput_per_s=round(decisions.rate(WARM_UP_S, WARM_UP_S + step_s), 1),
            refused_share=outcomes[Outcome.REFUSED] / offered,
            error_share=outcomes[Outcome.UNKNOWN] / offered,
            p50_ms=measured.value(Figure("latency_ms", function="p50")),
            p99_ms=measured.value(Figure("latency_ms", function="p99")),
            requests=dict(Counter(_kind(call) for _, call in due)),
            unfinished_share=0,
            busy=busy,
            limits=verdicts,
            failed=failed,
            held=not failed and not is_broken,
            limited_by=limited_by,
            evidence=evidence,
            audit=FAIL if is_broken else PASS,
        )


def _own_limit(busy: Busy, calls: list[Call]) -> str | None:
    """Return a description of the resource that the load generator has run out of, or None."""
    if any(exchange.is_own_fault for call in calls for exchange in call.exchanges):
        return "the load generator could open no more connections; raise its limit of open files (ulimit -n)"
    return "the load generator's CPU was busy" if busy.highest >= SATURATED else None


def _kind(call: Call) -> str:
    """Return the name that limits use for a call's kind of request."""
    return "operate" if call.function == "create" else call.function


def _recording(calls: list[tuple[float, Call]], began_s: float) -> Recording:
    """Return calls in the form over which limits are judged, with times since ``began_s``."""
    recording = Recording(RunBegin("", 0, "remote", "", "", 0, 0, scale=1, vehicles=0, points=0))
    operations = recording.operations
    for due_s, call in calls:
        due_ns, sent_ns, done_ns = (int((at_s - began_s) * 1e9) for at_s in (due_s, call.sent_s, call.done_s))
        row = operations.send(_kind(call), call.target, "", due_ns, sent_ns)
        operations.done_ns[row] = done_ns
        operations.outcome[row] = call.outcome
        operations.error[row] = operations.errors["" if call.last.status else "timeout"]
    return recording
