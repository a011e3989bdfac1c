"""Finds the periods in which a node of a virtual run may have been down, also where no fault of the scenario says so."""

from bisect import bisect_right
from math import inf

from sim.audit.history import History


class Downtimes:
    """The periods from the end of each process of a node until the node has answered a later request."""

    def __init__(self, history: History) -> None:
        metadata = history.metadata
        operations = sorted((*history.operations, *history.views), key=lambda operation: operation.index)
        lines = [operation.index for operation in operations]
        ends = {(gauge.node, gauge.line): gauge.time_ns for gauge in metadata.gauges}
        self._periods: dict[str, list[tuple[int, float]]] = {}
        for (node_id, line), from_ns in ends.items():
            following = bisect_right(lines, line)
            if following == len(operations):  # the run has stopped the node
                continue
            later = (operations[at] for at in range(following, len(operations)))
            answered = (operation for operation in later if operation.node == node_id and operation.outcome == "ok")
            until_ns = next((operation.end_ns or 0 for operation in answered), inf)
            self._periods.setdefault(node_id, []).append((from_ns, until_ns))

    def overlaps(self, node_id: str, from_ns: float, until_ns: float) -> bool:
        """Whether a node may have been down at some time of a period."""
        return any(down_ns <= until_ns and from_ns <= up_ns for down_ns, up_ns in self._periods.get(node_id, ()))
