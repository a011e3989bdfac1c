"""Measures how long a takeover kept drivers waiting, from the drivers' requests alone."""

from collections.abc import Iterable
from dataclasses import dataclass

from nodes.domain.ids import owner_of
from sim.measure.columns import Operations, Outcome

_DECIDED = (Outcome.ACCEPTED, Outcome.REFUSED)


@dataclass(frozen=True, slots=True)
class Waiting:
    """Statistics of the requests that needed a node between a fault and the node's return to service.

    A request and its retries count once. Durations are in the history's time.
    """

    requests: int
    """Number of requests sent to the node, about a point of the node, or for a trip with the node as coordinator or
    as owner of a stop.
    """
    failed: int
    """Number of requests with at least one attempt that got no decision."""
    undecided: int
    """Number of requests whose senders never learned a decision."""
    longest_s: float | None
    """The longest time from a first attempt to the decision, or to the end of the last attempt.

    None without requests.
    """
    served_after_s: float | None
    """Time from the fault's beginning until the node first served an attempt sent after a failed attempt.

    None if there was no such attempt. With few requests, the node was ready earlier. For a fault of all nodes, the
    slowest node counts.
    """


def waiting(operations: Operations, rows: Iterable[int], node: str | None, begin_ns: int) -> Waiting:
    """Measure the attempts in ``rows`` that needed ``node`` (None: any), during a fault that began at ``begin_ns``."""
    nodes = list(operations.nodes)
    points = list(operations.points)
    functions = list(operations.functions)
    retry = {before: row for row, before in operations.retry_of.items()}

    def receiver(row: int) -> str:
        return nodes[operations.node[row]]

    def decider(row: int) -> str:
        return owner_of(points[operations.point[row]]) or receiver(row)

    def is_decided(row: int) -> bool:
        return operations.outcome[row] in _DECIDED

    def shows_serving(row: int, node_id: str) -> bool:
        """Whether the response proves that the node served.

        A read at another node may come from the other node's view.
        """
        has_decided = decider(row) == node_id and functions[operations.function[row]] != "read"
        return is_decided(row) and (has_decided or receiver(row) == node_id)

    def served_after_ns(node_id: str, failed_row: int) -> int | None:
        sent_ns = max(begin_ns, operations.sent_ns[failed_row])
        first_ns = None
        for row in range(failed_row + 1, len(operations)):
            if first_ns is not None and operations.sent_ns[row] >= first_ns:
                break
            if operations.sent_ns[row] >= sent_ns and shows_serving(row, node_id):
                first_ns = min(operations.done_ns[row], first_ns or operations.done_ns[row])
        return None if first_ns is None else first_ns - begin_ns

    def end_ns(row: int) -> int:
        return operations.learned_ns.get(row, max(operations.done_ns[row], operations.sent_ns[row]))

    needing = [
        row for row in rows if node in (None, receiver(row), decider(row), *operations.needed_nodes.get(row, ()))
    ]
    first_failed = {node or decider(row): row for row in reversed(needing) if not is_decided(row)}
    served_ns = [found for failure in first_failed.items() if (found := served_after_ns(*failure)) is not None]
    if served_ns and len(served_ns) == len(first_failed):  # what fails later has another cause
        needing = [row for row in needing if operations.sent_ns[row] < begin_ns + max(served_ns)]
    failed = [row for row in needing if not is_decided(row)]
    attempts = {_follow(operations.retry_of, row): _follow(retry, row) for row in needing}
    waits_ns = [end_ns(last) - operations.sent_ns[first] for first, last in attempts.items()]
    return Waiting(
        requests=len(attempts),
        failed=len({_follow(operations.retry_of, row) for row in failed}),
        undecided=sum(not is_decided(last) and last not in operations.learned_ns for last in attempts.values()),
        longest_s=max(waits_ns) / 1e9 if waits_ns else None,
        served_after_s=max(served_ns) / 1e9 if served_ns else None,
    )


def _follow(links: dict[int, int], row: int) -> int:
    while row in links:
        row = links[row]
    return row
