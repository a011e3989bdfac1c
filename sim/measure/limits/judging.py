"""Compares a scenario's limits with the measured figures."""

from collections.abc import Sequence
from dataclasses import dataclass, replace
from difflib import ndiff
from enum import StrEnum
from itertools import product
from math import inf
from typing import Self

from nodes.util.documents.problems import suggestion
from sim.measure.conclusion import Conclusion
from sim.measure.limits.figures import Measured
from sim.measure.recording import Recording
from sim.measure.run_metadata import FAIL, INVALID, MODEL, NO_DATA, PASS, VIRTUAL
from sim.measure.simulated_latency import is_about_latency
from sim.scenario.limits.implied import ImpliedLimit
from sim.scenario.limits.parser import Limit
from sim.scenario.limits.terms import (
    COUNTS,
    HEADROOM,
    KINDS,
    MAILBOX_LENGTH,
    MQTT_MESSAGES,
    OF_REQUESTS,
    OF_RUN,
    OF_USAGE,
    OWN,
    Comparison,
    Figure,
    Number,
    Term,
    Value,
)
from sim.scenario.limits.units import demands_a_count
from sim.scenario.site_power.economics import is_yearly
from sim.util.wording import listed


class LimitResult(StrEnum):
    """The result of a limit, in the words that reports show."""

    PASS = PASS
    FAIL = FAIL
    NO_DATA = NO_DATA
    """The run should have given the limit's figure, and didn't."""
    INVALID = INVALID
    """The load generator didn't keep its schedule, so that the run proves nothing."""
    NOT_TESTED = "not tested"
    """Nothing in the run could have broken the limit, or the system can't give the limit's figure."""
    NOT_REACHED = "not reached"
    """The run ended early, before the limit could be judged."""


@dataclass(frozen=True, slots=True)
class LimitVerdict(Conclusion):
    """The result of one limit, with its figures.

    ``verdict`` (``PASS``, ``FAIL``, ``NO DATA`` or ``INVALID``), ``tested`` and ``reached`` are the result in the format of
    ``report.json``. Code reads the result from ``result``, and changes it with ``with_result``.
    """

    limit: str
    strict: bool
    """Whether the limit is strict, so that a violation fails the run."""
    abort_after_s: float | None
    verdict: str
    figure: float | None
    """Measured value of the left side. None if there is no data, or a site never pays back."""
    bound: float | None
    """Value of the right side."""
    margin: float | None
    """Distance to the bound; negative if the limit doesn't hold."""
    note: str | None
    """The reason for ``NO DATA``, or why the limit was not tested."""
    tested: bool = True
    """False if nothing in the run could have broken the limit: no request of its kind was sent, no load could slow
    requests in virtual time, the system gave no figure, or the limit was not reached."""
    reached: bool = True
    """False if the run ended early, before the limit could be judged. Such a limit doesn't fail the run."""
    ended_run_s: float | None = None
    """When this limit ended the run, in the scenario's time. ``figure`` and ``bound`` are then those of that moment."""
    implied_by: str | None = None
    """The limit on latency that implies this limit on errors; None for the scenario's own limits."""

    @property
    def result(self) -> LimitResult:
        """The limit's result."""
        if self.tested:
            return LimitResult(self.verdict)
        return LimitResult.NOT_TESTED if self.reached else LimitResult.NOT_REACHED

    def with_result(self, result: LimitResult, note: str | None) -> Self:
        """Return a copy with another result, and with the reason for that result."""
        verdict = UNJUDGED.get(result, result.value)
        is_reached = result != LimitResult.NOT_REACHED
        return replace(self, verdict=verdict, tested=result not in UNJUDGED, reached=is_reached, note=note)

    @property
    def fails_the_run(self) -> bool:
        """Whether this result fails the run. A strict limit without data also fails the run."""
        return self.strict and self.result in (LimitResult.FAIL, LimitResult.NO_DATA)

    @property
    def lacks_own_figure(self) -> bool:
        """Whether the limit needs an own figure that was never recorded. An upper bound on an idle counter needs none."""
        return self.result == LimitResult.NOT_TESTED and self.verdict == NO_DATA

    @property
    def saw_nothing(self) -> bool:
        """Whether the limit was not reached, or was not tested for lack of requests or of a figure."""
        return self.result in UNJUDGED and self.margin is None


UNJUDGED = {LimitResult.NOT_TESTED: PASS, LimitResult.NOT_REACHED: NO_DATA}
"""The results that neither pass nor fail, each with its ``verdict`` in ``report.json``."""
NOT_TESTED = (
    "not tested: in virtual time a request takes as long as the simulated network and disk, whatever the load; "
    "--mode local measures real latency"
)
_NO_WAITS = "not tested: with virtual.cpu: none, no request waits for another request to be computed"
_HOLE = "the record of versions has a hole, so the figure is incomplete"
NEVER = "it never pays back"
_TYPO_LETTERS_MAX = 3
"""Maximum number of letters that only one of two names has, if one name counts as a misspelling of the other.

``trys`` is a misspelling of ``tries``, whereas ``search_errors`` is no misspelling of ``search_s``.
"""
_DECISIONS = ("goodput", "accepted", "refused")
"""Counts that are a throughput if a limit names nothing else. Beside ``offered``, they form a share."""
_SENT = ("offered", "retried")
"""Counts that are known when a request is sent."""


def judge_limit(
    limit: Limit, measured: Measured, *, valid: bool = True, has_fixed_latency: bool = False
) -> LimitVerdict:
    """Return the result of a limit. The live check, the report, sweeps and ``capacity`` all judge limits here.

    ``valid`` says whether the load generator kept its schedule; if not, the run proves nothing. ``has_fixed_latency``
    says that the load could not slow requests (``sim.measure.simulated_latency``).
    """
    comparison = limit.comparison
    figures = comparison.figures
    if all(figure.window_s and figure.name in _DECISIONS for figure in figures):
        measured = replace(measured, counts_responses=True)
    if measured.is_live and any(figure.name not in _SENT for figure in figures):
        measured = replace(measured, skips_in_flight=True)
    judged = _after_early_end(_compare(limit, measured), comparison, measured)
    if not valid:
        return judged.with_result(LimitResult.INVALID, judged.note)

    is_testable = comparison.mismatch is None and judged.result != LimitResult.NOT_REACHED
    holds = judged.result == LimitResult.PASS
    if is_testable and (note := unrecorded_words(figures, measured.recording)):
        untested = replace(judged, figure=None, margin=None).with_result(LimitResult.NOT_TESTED, note)
        is_idle_counter = holds and not _looks_misspelt(figures, measured.recording)
        return untested if is_idle_counter else replace(untested, verdict=NO_DATA)
    if is_testable and (note := _lacks_bystanders(figures, measured)):
        return replace(judged, figure=None, margin=None).with_result(LimitResult.NOT_TESTED, note)
    are_counts = all(figure.name in COUNTS for figure in figures)
    is_open = holds or measured.is_live  # after the run, a demand for missing requests has failed
    if is_open and are_counts and not judged.figure and not any(map(measured.has_requests, figures)):
        return replace(judged, margin=None).with_result(LimitResult.NOT_TESTED, "no such request was sent")
    if judged.result != LimitResult.FAIL and (note := _why_not_measured(figures, measured)):
        return replace(judged, figure=None, margin=None).with_result(LimitResult.NOT_TESTED, note)
    if judged.result != LimitResult.FAIL and any(map(measured.has_hole, figures)):
        return replace(judged, margin=None).with_result(LimitResult.NOT_TESTED, _HOLE)
    begin = measured.recording.begin
    if holds and begin.mode == VIRTUAL and begin.cpu is None and any(figure.name == "queue_ms" for figure in figures):
        return judged.with_result(LimitResult.NOT_TESTED, _NO_WAITS)
    if holds and has_fixed_latency and is_about_latency(comparison):
        return judged.with_result(LimitResult.NOT_TESTED, NOT_TESTED)
    return judged


def unrecorded_words(figures: Sequence[Figure], recording: Recording) -> str:
    """Return which own figure among ``figures`` was never recorded, with a suggestion; empty if there is no such figure."""
    recorded = sorted(recording.own_figures)
    for figure in figures:
        if figure.own_name is not None and figure.own_name not in recorded:
            others = f"; the recorded names are {listed(recorded)}" if recorded else ""
            return f"no behaviour recorded {OWN}{figure.own_name}{suggestion(figure.own_name, recorded) or others}"
    return ""


def _looks_misspelt(figures: Sequence[Figure], recording: Recording) -> bool:
    """Whether a figure has a name that was never recorded, but is a typing error away from a recorded name."""
    recorded = recording.own_figures
    unknown = {figure.own_name for figure in figures if figure.own_name is not None} - recorded.keys()
    return any(_differing_letters(name, known) <= _TYPO_LETTERS_MAX for name, known in product(unknown, recorded))


def _differing_letters(name: str, other: str) -> int:
    """Return the number of letters that only one of two names has."""
    return sum(not line.startswith(" ") for line in ndiff(name, other))


def _lacks_bystanders(figures: Sequence[Figure], measured: Measured) -> str:
    """Return a note if a figure is about bystanders, and a run with nodes had no such request; else an empty text."""
    of_bystanders = [figure for figure in figures if figure.is_of_bystanders]
    if not measured.recording.begin.has_nodes or all(map(measured.has_requests, of_bystanders)):
        return ""
    return "no such request was a bystander of a fault or a large crowd"


def _why_not_measured(figures: Sequence[Figure], measured: Measured) -> str:
    """Return why the system can't give a figure of every node's process; empty if it can, or if no such figure is needed."""
    begin = measured.recording.begin
    of_usage = [figure for figure in figures if figure.name in OF_USAGE]
    if not of_usage or begin.mode == MODEL:
        return ""
    if begin.mode == VIRTUAL and any(figure.needs_real_nodes for figure in of_usage):
        return "virtual time doesn't simulate memory; --mode local measures it"
    if begin.mode == VIRTUAL and begin.cpu is None:
        return "with virtual.cpu: none, computing takes no time"
    if not measured.node_record.nodes:
        return "the run has no figures of the nodes' processes"
    return next(filter(None, (measured.node_record.gap(figure.name) for figure in of_usage)), "")


def _compare(limit: Limit, measured: Measured) -> LimitVerdict:
    """Evaluate both sides of a limit, and compare the values."""
    comparison = limit.comparison
    missing: list[Figure] = []
    left, right = (_evaluate(side, measured, missing) for side in (comparison.left, comparison.right))
    judged = LimitVerdict(limit.limit, limit.strict, limit.abort_after_s, NO_DATA, left, right, None, None)
    if isinstance(limit, ImpliedLimit):
        judged = replace(judged, implied_by=limit.implied_by)
    if comparison.mismatch is not None:
        judged = judged.with_result(LimitResult.FAIL, comparison.mismatch)
    elif left is None or right is None:
        judged = judged.with_result(LimitResult.NO_DATA, _why_no_data(missing, measured))
    else:
        judged = _with_sides(judged, comparison, left, right)
    if comparison.payback is not None and left == inf:  # JSON has no infinity
        return replace(judged, figure=None, margin=None, note=NEVER)
    return judged


def _with_sides(judged: LimitVerdict, comparison: Comparison, left: float, right: float) -> LimitVerdict:
    result = LimitResult.PASS if _holds(comparison, left, right) else LimitResult.FAIL
    return replace(judged, figure=left, bound=right, margin=_margin(comparison, left, right)).with_result(result, None)


def _why_no_data(missing: Sequence[Figure], measured: Measured) -> str:
    if not missing:
        return "it divides by 0"
    names = list(dict.fromkeys(figure.name for figure in missing))
    note = f"there is no data for {', '.join(names)}"
    if any(figure.needs_nodes for figure in missing) and measured.recording.begin.mode == MODEL:
        note += " without nodes, so it doesn't count"
    elif HEADROOM in names and measured.headroom.why_none:
        note += f", because {measured.headroom.why_none}"
    elif "recovery_s" in names:
        note += ", which needs a fault that ends, and a recovery that ends and that no overlapping fault prolongs"
    elif missing[0].name in (MAILBOX_LENGTH, MQTT_MESSAGES):
        note += "; the nodes give that figure only during the load"
    elif missing[0].own_name is not None:
        note += " in its window"
    elif missing[0].window_s is not None and missing[0].name == "staleness_ms":
        note = "no change was on its way to another node in its window"
    elif missing[0].window_s is not None and not measured.has_requests(missing[0]):
        note = "no such request was due in its window"
    elif missing[0].name in OF_REQUESTS and _names_only_a_class(missing[0]) and not measured.has_requests(missing[0]):
        note += f", because the class {missing[0].vehicle_class} sent no such request"
    elif missing[0].name in OF_REQUESTS and missing[0].tags and not measured.has_requests(missing[0]):
        note += ", because no request had these tags"
    elif not measured.fates and measured.recording.vehicle_outcomes.looks_ms and not missing[0].needs_nodes:
        note += ", because no driver came to charge"
    elif missing[0].kind in KINDS and not measured.has_requests(missing[0]):
        note += f", because no {missing[0].kind} request was sent"
    gap = next((site.why_no_year for site in measured.power if site.why_no_year), "")
    return f"{note}. {gap.removesuffix('.')}" if gap and any(map(is_yearly, names)) else note


def _names_only_a_class(figure: Figure) -> bool:
    return [tag for tag, _ in figure.tags] == ["class"]


def _after_early_end(judged: LimitVerdict, comparison: Comparison, measured: Measured) -> LimitVerdict:
    """Return a limit's result in a run that a limit or a spectator may have ended early.

    The limit that ended the run keeps its values of that moment, although requests in flight were completed later.
    Another limit is not reached if it lacks data, a count or a rate that the rest of the run could have brought, or if it
    describes the whole load, such as the share that charged.
    """
    end = measured.recording.end
    if end is None or not end.is_early:
        return judged
    ended_s = end.ended_early_s or end.civil_s
    if judged.limit == end.aborted_by and judged.abort_after_s is not None:
        if end.aborted_at is not None and measured.counts_lateness:
            judged = _with_sides(judged, comparison, *end.aborted_at)
        return replace(judged, ended_run_s=ended_s)
    has_failed = judged.result == LimitResult.FAIL and judged.margin is not None
    lacks_count = has_failed and demands_a_count(comparison, or_rate=True)
    lacks_data = judged.result == LimitResult.NO_DATA
    names = {figure.name for figure in comparison.figures} - {"double_bookings", "races"}  # counts only grow
    needs_whole_load = ended_s <= measured.load_s and not names.isdisjoint(OF_RUN)
    if _is_window_over(comparison, ended_s) or not (lacks_data or lacks_count or needs_whole_load):
        return judged
    return replace(judged, margin=None).with_result(LimitResult.NOT_REACHED, "the run ended too early")


def _is_window_over(comparison: Comparison, now_s: float) -> bool:
    return all(figure.window_s and figure.window_s[1] <= now_s for figure in comparison.figures)


def may_end_run(limit: Limit, now_s: float) -> bool:
    """Whether a limit that fails now ends the run. A count that is still too low may yet be reached."""
    is_armed = limit.abort_after_s is not None and now_s >= limit.abort_after_s
    return is_armed and (not demands_a_count(limit.comparison) or _is_window_over(limit.comparison, now_s))


def is_undecided(measured: Measured) -> bool:
    """Whether requests were due during the load, and none got a decision.

    Later requests don't count: faults end with the load, so even a node that was down throughout answers the last
    retries.
    """
    offered, decided = (measured.value(Figure(name, window_s=(0, measured.load_s))) for name in ("offered", "goodput"))
    return bool(offered) and decided == 0


def failed_by_lateness(limits: Sequence[Limit], recording: Recording, load_s: float = inf) -> list[str]:
    """Return the strict limits that fail, and would hold without the delay before requests were sent.

    Applies only to a run whose requests waited for the load generator's connections, which leaves the nodes' capacity
    unknown.
    """
    if recording.end is None or not recording.end.connection_waits:
        return []
    as_due = Measured(recording, load_s=load_s)
    as_sent = Measured(recording, load_s=load_s, counts_lateness=False)
    return [
        limit.limit
        for limit in limits
        if limit.strict and (judge_limit(limit, as_due).result, judge_limit(limit, as_sent).result) == (FAIL, PASS)
    ]


def _margin(comparison: Comparison, left: float, right: float) -> float:
    if comparison.relation == "==":
        return min(left - right, right - left)
    return right - left if "<" in comparison.relation else left - right


def _holds(comparison: Comparison, left: float, right: float) -> bool:
    match comparison.relation:
        case "<":
            return left < right
        case "<=":
            return left <= right
        case ">":
            return left > right
        case ">=":
            return left >= right
        case "==":
            return left == right


def _evaluate(value: Value, measured: Measured, missing: list[Figure]) -> float | None:
    match value:
        case Number():
            return value.value
        case Figure():
            found = measured.value(value)
            if found is None:
                missing.append(value)
            return found
        case Term():
            left = _evaluate(value.left, measured, missing)
            right = _evaluate(value.right, measured, missing)
            return None if left is None or right is None else _computed(value.operator, left, right)


def _computed(operator: str, left: float, right: float) -> float | None:
    match operator:
        case "+":
            return left + right
        case "-":
            return left - right
        case "*":
            return left * right
        case _:
            return left / right if right else None
