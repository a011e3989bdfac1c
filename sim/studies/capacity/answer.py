"""The result of a search, in figures and in words."""

from collections.abc import Iterator, Sequence
from math import floor, log10
from typing import TypedDict

from nodes.config import Limits
from sim.measure.run_metadata import FAIL, INVALID, NO_DATA, PASS
from sim.report.model import Report
from sim.runs.run_folder import RunFolder
from sim.studies.capacity.model import Cause, Rates, Step
from sim.studies.capacity.plan import CapacityPlan
from sim.util.wording import figure, listed, percent, sentence

CAUSE_WORDS = {
    Cause.NODE_CPU: "the node's CPU",
    Cause.BROKER: "the broker",
    Cause.DISK: "the disk",
    Cause.HOT_POINT: "a hot point",
    Cause.GENERATOR: "the load generator",
    Cause.RATE_LIMIT: "the token's rate limit",
    Cause.POINTS_TAKEN: "the number of free points",
    Cause.UNKNOWN: "something that was not measured",
}
AUDITED = "Every step was audited, and no promise was broken."
_NOT_THE_NODES = (Cause.GENERATOR, Cause.RATE_LIMIT, Cause.NONE)
_MOST = 0.5
_STARVED = 0.25
"""Share of the time spent waiting for a core from which the capacity says more about the machine than about the
node.
"""


class Answer(TypedDict):
    """The members of a report that the steps decide."""

    verdict: str
    sentence: str
    capacity: Rates
    limited_by: Cause | None
    is_lower_bound: bool
    explanation: str


def rounded(rate: float) -> float:
    """Return a rate with three significant digits: no step measures more."""
    return round(rate, 2 - floor(log10(rate))) if rate else 0.0


def counted(steps: Sequence[Step]) -> list[Step]:
    """Return the steps by rising rate, keeping only the last step of each rate."""
    return sorted({step.vehicles_per_s: step for step in steps}.values(), key=lambda step: step.vehicles_per_s)


def bracket(steps: Sequence[Step]) -> tuple[Step | None, Step | None]:
    """Return the two steps around the capacity: the highest rate that held below any failure, and the lowest rate that
    failed.

    Either may be None.
    """
    held = None
    for step in counted(steps):
        if not step.held:
            return held, step
        held = step
    return held, None


def answer_of(steps: Sequence[Step], nodes: Sequence[str], cpu: str | None = None, audited: str = AUDITED) -> Answer:
    """Return the result of a search in which all promises were kept. ``cpu`` is the CPU profile of a prediction."""
    held, failed = bracket(steps)
    if held is not None and failed is not None and not held.offered_per_s:  # it held only for want of requests
        held = None
    audited += "" if cpu is None else f" This is a prediction, with the CPU profile {cpu}."
    if failed is None:
        cause = Cause.NONE
        beyond = "no limit failed up to the highest rate (--max-rate)"
        explanation = audited
    else:
        # just above the knee a cause may not show yet
        telling = next((step for step in counted(steps) if step.limited_by not in (None, Cause.UNKNOWN)), failed)
        cause = telling.limited_by or Cause.UNKNOWN
        what = "a node's CPU" if cause is Cause.NODE_CPU and len(nodes) > 1 else CAUSE_WORDS[cause]
        beyond = f"{'' if held is None else 'beyond that '}{what} is the limit"
        above = "" if held is None else "above the capacity, "
        where = "" if telling is failed else f"{_at(telling)}, "
        explanation = (
            f"{audited} {sentence(f'{above}{_at(failed)}, {listed(failed.failed)}')} {_sentence(where, telling)}"
        )
    is_lower_bound = cause in _NOT_THE_NODES
    if held is None:
        assert failed is not None
        verdict = INVALID if is_lower_bound else FAIL
        capacity = Rates()
        words = f"No capacity: the limits fail even {_at(failed)}; {beyond}"
    else:
        verdict = PASS
        capacity = Rates(held.goodput_per_s, held.vehicles_per_s)
        requests = f"{figure(rounded(held.goodput_per_s))} requests a second"
        words = f"{'At least ' if is_lower_bound else ''}{requests}, {_vehicles(held)}; {beyond}"
    return Answer(
        verdict=verdict,
        sentence=f"{words}.",
        capacity=capacity,
        limited_by=cause,
        is_lower_bound=is_lower_bound,
        explanation=explanation,
    )


def broken_answer(step: Step, report: Report, run: RunFolder) -> Answer:
    """Return the result of a search that ended at a step with a broken promise."""
    return Answer(
        verdict=FAIL,
        sentence=f"No capacity: a promise was broken {_at(step)}.",
        capacity=Rates(),
        limited_by=None,
        is_lower_bound=False,
        explanation=f"{report.explanation} The requests that show it are in {run.report_html}.",
    )


def step_warnings(steps: Sequence[Step], plan: CapacityPlan) -> Iterator[str]:
    """Yield warnings that the load at the capacity may differ from the load that the user intends."""
    held, failed = bracket(steps)
    if held is None:
        return
    if held.unfinished_share > _MOST:
        yield (
            f"{percent(held.unfinished_share, 2)} of the visits outlast a step, which plays in real time, so the load has few "
            "of their later requests; for whole visits, read the headroom that recarga run reports "
            "(docs/guides/how_many_nodes.md), or else raise --step-s"
        )
    requests = sum(held.requests.values())
    if (refused := held.refused_share * requests / max(1, requests - held.requests.get("read", 0))) > _MOST:
        yield (
            f"{percent(refused, 2)} of the writes at the capacity were refused, as when points are taken; "
            "refusals are correct answers and count as goodput, but with more points the figure may differ"
        )
    if failed is not None and (waiting := failed.busy.node_waiting or 0.0) >= _STARVED:
        yield (
            f"{failed.busy.node_id} waited for a core {percent(waiting, 2)} of the time, because other processes share its "
            "machine; with a core of its own it would handle more requests"
        )
    if missing := [limit.limit for limit in held.limits if limit.result == NO_DATA or limit.saw_nothing]:
        yield f"not tested, because the step at the capacity has no such requests: {listed(missing)}"
    per_s, _ = Limits().rate_operator
    if plan.credentials.has_one_token and held.goodput_per_s > per_s * len(plan.targets):
        yield f"one token may send a node {figure(per_s)} requests a second, and more only in a burst; use --auth-keys"


def _sentence(where: str, step: Step) -> str:
    """Return a step's evidence as a sentence. A node's id at the beginning is not capitalised."""
    is_id = not where and step.evidence.startswith(f"{step.busy.node_id} ")
    return f"{step.evidence}." if is_id else sentence(f"{where}{step.evidence}")


def _vehicles(step: Step) -> str:
    return f"{figure(step.vehicles_per_s)} vehicle{'' if step.vehicles_per_s == 1 else 's'} a second"


def _at(step: Step) -> str:
    return f"at {_vehicles(step)}"
