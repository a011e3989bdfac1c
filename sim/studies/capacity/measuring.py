"""Computes a step's figures over the requests due in the measured time, and checks the step's limits."""

from collections import Counter
from collections.abc import Sequence
from dataclasses import replace
from itertools import accumulate

from sim.measure.columns import Operations, Outcome
from sim.measure.headroom import SATURATED
from sim.measure.limits.figures import Measured
from sim.measure.limits.judging import judge_limit
from sim.measure.recording import Recording
from sim.measure.run_metadata import FAIL, PASS
from sim.measure.throughput import RequestTimes
from sim.records.history import select_history
from sim.report.verdict import failed_words
from sim.runs.run_folder import RunFolder
from sim.scenario.limits.parser import Limit
from sim.scenario.limits.terms import Figure
from sim.studies.capacity.causes import cause_of
from sim.studies.capacity.model import Busy, Step
from sim.studies.capacity.plan import COOL_DOWN_S, WARM_UP_S
from sim.util.wording import whole

BACKLOG_LIMIT = "responses keep up with requests"
_BACKLOG_SHARE = 0.05
"""Allowed growth of the backlog, as a share of the offered requests.

A growing queue breaks every latency limit in the end, but not within a short step.
"""
_BACKLOG_NOISE = 20
"""Normal variation of the number of requests in flight between two moments of a light load."""


def measure_step(
    folder: RunFolder, recording: Recording, rate: float, step_s: float, limits: Sequence[Limit], busy: Busy
) -> Step:
    """Return the figures of a step whose audit has passed."""
    operations = recording.operations
    from_ns = WARM_UP_S * 1e9
    to_ns = (WARM_UP_S + step_s) * 1e9
    rows = [row for row, due_ns in enumerate(operations.intended_ns) if from_ns <= due_ns < to_ns]
    ended = [row for row, done_ns in enumerate(operations.done_ns) if from_ns <= done_ns < to_ns]
    outcomes = Counter(operations.outcome[row] for row in rows)
    kinds = list(operations.functions)
    measured = Measured(recording, rows=rows)
    verdicts = [judge_limit(limit, measured) for limit in limits]
    failed = [limit for limit, verdict in zip(limits, verdicts, strict=True) if verdict.result == FAIL]
    words = [failed_words(verdict) for verdict in verdicts if verdict.result == FAIL]
    backlog = len(rows) - len(ended) - _drained(operations, to_ns)
    if is_falling_behind(backlog, len(rows)):
        words.append(f"the backlog grew by {whole(backlog / step_s)} requests a second")
    if (busy.broker or 0.0) >= SATURATED:  # no response waits for it, but the nodes' views fall behind
        words.append("the broker didn't keep up with the gossip")
    step = Step(
        folder=folder.path.name,
        vehicles_per_s=rate,
        offered_per_s=round(len(rows) / step_s, 1),
        goodput_per_s=round(RequestTimes(operations, "goodput").rate(WARM_UP_S, WARM_UP_S + step_s), 1),
        refused_share=outcomes[Outcome.REFUSED] / max(1, len(rows)),
        error_share=(outcomes[Outcome.UNAVAILABLE] + outcomes[Outcome.UNKNOWN]) / max(1, len(rows)),
        p50_ms=measured.value(Figure("latency_ms", function="p50")),
        p99_ms=measured.value(Figure("latency_ms", function="p99")),
        requests=dict(Counter(kinds[operations.function[row]] for row in rows).most_common()),
        unfinished_share=_unfinished_share(folder, recording, to_ns),
        busy=busy,
        limits=verdicts,
        failed=words,
        held=not words,
        audit=PASS,
    )
    if step.held:
        return step
    as_sent = Measured(recording, rows=rows, counts_lateness=False)
    is_only_late = all(judge_limit(limit, as_sent).verdict != FAIL for limit in failed)
    cause, evidence = cause_of(step, recording, rows, failed, is_only_late=is_only_late)
    return replace(step, limited_by=cause, evidence=evidence)


def is_falling_behind(backlog: int, offered: int) -> bool:
    """Whether the backlog's growth by ``backlog`` requests shows an overload, in a step with ``offered`` requests."""
    return backlog > max(_BACKLOG_SHARE * offered, _BACKLOG_NOISE)


def _drained(operations: Operations, to_ns: float) -> int:
    """Return how far the number of requests in flight falls below the number at the step's end, while the load goes on.

    Requests come in bursts, so a node with time to spare can have 80 more in flight at one moment than at another. In a
    short step, such a difference exceeds ``_BACKLOG_SHARE``. A burst's queue drains within the cool-down, and an
    overload's doesn't.
    """
    changes = sorted(
        (at_ns, change)
        for times_ns, change in ((operations.intended_ns, 1), (operations.done_ns, -1))
        for at_ns in times_ns
        if to_ns <= at_ns < to_ns + COOL_DOWN_S * 1e9
    )
    return -min(accumulate((change for _, change in changes), initial=0))


def _unfinished_share(folder: RunFolder, recording: Recording, to_ns: float) -> float:
    """Return the share of the vehicles of a step's first half that were still under way at the end of its measured time."""
    half_ms = recording.civil_ms(int(to_ns / 2))
    early = [line for line in select_history(folder.history, ("fate",)) if line["value"]["decided_ms"] < half_ms]
    return sum(line["time_ns"] >= to_ns for line in early) / max(1, len(early))
