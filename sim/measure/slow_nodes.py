"""Finds the nodes that were slow or failed during consecutive steps of the load.

Nodes are compared by their local requests, which depend on no other node. Changes and reads are compared apart, because
only changes wait for a disk. Crowds and trips are left out: a crowd waits for itself, and a trip for other nodes.
"""

from collections import defaultdict
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from itertools import chain, groupby
from math import inf
from statistics import median_low

from sim.measure.columns import Operations, Outcome
from sim.measure.conclusion import Conclusion
from sim.measure.request_table import CROWD

_FACTOR = 3
_MARGIN_MS = 5
"""A node is slow if its median is ``_FACTOR`` times the usual median, and this much more."""
_STEP_FACTOR = 2
"""The factor for a single step. It is lower, so that the scatter of a few requests doesn't split a period."""
_STEPS_MIN = 2
"""Fewest steps of a period. A single slow step may be a pause of the garbage collector, or the moment of a crowd."""
_REQUESTS_MIN = 3
_FEW_REQUESTS = 10
_FACTOR_OF_FEW = 10
"""A period needs ``_REQUESTS_MIN`` requests. With fewer than ``_FEW_REQUESTS``, only this factor rules out chance."""

_Steps = Mapping[int, list[float]]
"""The latencies of a node's requests in ms, by the step in which the requests were sent. A failure takes forever."""


@dataclass(frozen=True, slots=True)
class SlowNode(Conclusion):
    """A node whose local requests took far longer in a period than at the other nodes. Failures rank as the slowest."""

    node: str
    kind: str
    """The compared requests: ``changes`` or ``reads``."""
    from_s: float
    until_s: float
    """The period in which the requests were sent, in the history's time."""
    requests: int
    errors: int
    """Number of the requests that got no decision."""
    median_ms: float | None
    """Median latency from the time of sending, or None if most of the requests got no decision."""
    usual_node: str
    """The other node with the middle median in the period."""
    usual_ms: float


def slow_nodes(operations: Operations, load_s: float, step_s: int) -> list[SlowNode]:
    """Return each slow node with the period in which most of its requests were slow, the most affected node first."""
    periods = [
        period
        for kind, by_node in _latencies(operations, load_s, step_s).items()
        for period in _slow_periods(kind, by_node, load_s, step_s)
    ]
    found: dict[str, SlowNode] = {}
    for period in sorted(periods, key=lambda period: -period.requests):
        found.setdefault(period.node, period)
    return list(found.values())


def _latencies(operations: Operations, load_s: float, step_s: int) -> dict[str, dict[str, _Steps]]:
    """Return the latencies of the load's local requests, by kind and by node."""
    functions = list(operations.functions)
    nodes = list(operations.nodes)
    crowd = operations.classes.get(CROWD)
    found: dict[str, dict[str, defaultdict[int, list[float]]]] = {"changes": {}, "reads": {}}
    for row, sent_ns in enumerate(operations.sent_ns):
        function = functions[operations.function[row]]
        depends_on_others = operations.is_forwarded[row] or function in ("trip", "cancel_trip")
        if depends_on_others or operations.vehicle_class[row] == crowd or sent_ns >= load_s * 1e9:
            continue
        took_ms = (operations.done_ns[row] - sent_ns) / 1e6 if operations.outcome[row] <= Outcome.REFUSED else inf
        by_node = found["reads" if function == "read" else "changes"]
        steps = by_node.setdefault(nodes[operations.node[row]], defaultdict(list))
        steps[sent_ns // (step_s * 10**9)].append(took_ms)
    return {kind: dict(by_node) for kind, by_node in found.items()}


def _slow_periods(kind: str, by_node: Mapping[str, _Steps], load_s: float, step_s: int) -> Iterator[SlowNode]:
    """Yield the periods in which a node was slower than the other nodes were at the same time."""
    if len(by_node) < 2:
        return
    # A node that is slow lies in the upper half, so this is the middle of the other nodes' medians.
    medians_ms = sorted(median_low(chain(*steps.values())) for steps in by_node.values())
    normal_ms = medians_ms[(len(medians_ms) - 2) // 2]
    for node, steps in by_node.items():
        for first, last in _slow_steps(steps, normal_ms):
            meanwhile = {
                name: [took_ms for step in range(first, last + 1) for took_ms in of_node.get(step, ())]
                for name, of_node in by_node.items()
            }
            own = meanwhile.pop(node)
            others = [(median_low(took_ms), name) for name, took_ms in meanwhile.items() if took_ms]
            if len(own) < _REQUESTS_MIN or not others:
                continue
            usual_ms, usual_node = sorted(others)[(len(others) - 1) // 2]
            own_ms = median_low(own)
            if _is_slower(own_ms, usual_ms, _FACTOR_OF_FEW if len(own) < _FEW_REQUESTS else _FACTOR):
                period = first * step_s, min(load_s, (last + 1) * step_s)
                median_ms = None if own_ms == inf else own_ms
                yield SlowNode(node, kind, *period, len(own), own.count(inf), median_ms, usual_node, usual_ms)


def _slow_steps(steps: _Steps, normal_ms: float) -> Iterator[tuple[int, int]]:
    """Yield the first and the last step of each series of slow steps. A step without requests doesn't end a series."""
    for is_slow, group in groupby(steps, lambda step: _is_slower(median_low(steps[step]), normal_ms, _STEP_FACTOR)):
        series = list(group)
        if is_slow and len(series) >= _STEPS_MIN:
            yield series[0], series[-1]


def _is_slower(own_ms: float, usual_ms: float, factor: float) -> bool:
    return own_ms > max(factor * usual_ms, usual_ms + _MARGIN_MS)
