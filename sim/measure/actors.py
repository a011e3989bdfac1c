"""The actors during the load: the busiest mailboxes, who suspected whom, and whose views were stale."""

from collections import defaultdict
from collections.abc import Iterator
from dataclasses import dataclass
from heapq import nlargest
from itertools import groupby
from math import ceil, inf

from sim.measure.columns import Operations, Outcome
from sim.measure.node_record import NodeRecord, Suspicion
from sim.measure.staleness import Staleness

MAILBOXES_MAX = 5
_FULL = "point-busy"


@dataclass(slots=True)
class MailboxFigures:
    """The requests of the load that reached one point, and the queue that they formed."""

    point: str
    messages: int = 0
    refused: int = 0
    """Number of requests that the point decided against."""
    turned_away: int = 0
    """Number of requests that found the queue full."""
    longest_line: int | None = None
    """The most requests in one line for admission, which is before the mailbox; None if the nodes gave no figures."""
    greatest_length: int | None = None
    """The most messages in the mailbox; None if the nodes gave no figures."""
    waited_s: float = 0.0
    """The waits of all requests together, before and in the mailbox."""
    longest_wait_ms: float = 0.0


@dataclass(slots=True)
class SharedSuspicion:
    """A period in which at least one of the observers saw a node in one state other than alive."""

    node: str
    state: str
    observers: list[str]
    from_s: float
    until_s: float | None
    """None: the suspicion outlasted the load."""


@dataclass(frozen=True, slots=True)
class Actors:
    """What went on inside and between the nodes during the load. Times are the history's."""

    step_s: float
    mailboxes: list[MailboxFigures]
    """The points at which requests waited longest in all, that point first."""
    suspicions: list[SharedSuspicion]
    """The suspicions in the order of their beginning."""
    stalest_ms: dict[str, list[float | None]]
    """The stalest view that each node showed in each step; None if no view was read there."""


def actors(
    operations: Operations, record: NodeRecord, views: Staleness, start_ms: int, load_s: float, step_s: float
) -> Actors:
    """Return the figures of a load that began at the scenario's ``start_ms``, and lasted ``load_s``."""
    mailboxes = _busiest_mailboxes(operations, load_s)
    if any(record.mailboxes):
        for mailbox in mailboxes:
            mailbox.longest_line = max(step.get(mailbox.point, 0) for step in record.lines)
            mailbox.greatest_length = max(step.get(mailbox.point, 0) for step in record.mailboxes)
    suspicions = sorted(_shared(record.suspicions), key=lambda shared: shared.from_s)
    return Actors(step_s, mailboxes, suspicions, _stalest_ms(views, start_ms, load_s, step_s))


def queue_lengths(record: NodeRecord, steps: range, point_ids: set[str]) -> Iterator[int]:
    """Yield for each step the longest queue of some points, before or in a mailbox. Steps without figures are left out."""
    for step in steps if record.mailboxes else ():
        if any(node.mailbox_max[step] is not None for node in record.nodes.values()):
            marks = (*record.lines[step].items(), *record.mailboxes[step].items())
            yield max((length for point_id, length in marks if point_id in point_ids), default=0)


def _busiest_mailboxes(operations: Operations, load_s: float) -> list[MailboxFigures]:
    full = operations.errors.get(_FULL)
    by_number = [MailboxFigures(point_id) for point_id in operations.points]
    for row, point in enumerate(operations.point):
        is_turned_away = operations.error[row] == full
        queue_us = operations.queue_us[row]
        if point and (queue_us >= 0 or is_turned_away) and operations.sent_ns[row] < load_s * 1e9:
            mailbox = by_number[point]
            mailbox.messages += 1
            mailbox.refused += operations.outcome[row] == Outcome.REFUSED
            mailbox.turned_away += is_turned_away
            mailbox.waited_s += max(0, queue_us) / 1e6
            mailbox.longest_wait_ms = max(mailbox.longest_wait_ms, queue_us / 1000)
    used = (mailbox for mailbox in by_number if mailbox.messages)
    return nlargest(MAILBOXES_MAX, used, key=lambda mailbox: (mailbox.waited_s, mailbox.messages))


def _shared(suspicions: list[Suspicion]) -> Iterator[SharedSuspicion]:
    """Join the overlapping suspicions of several observers."""
    ordered = sorted(suspicions, key=lambda suspicion: (suspicion.peer, suspicion.state, suspicion.from_s))
    for (peer, state), alike in groupby(ordered, key=lambda suspicion: (suspicion.peer, suspicion.state)):
        joined: list[SharedSuspicion] = []
        end_s = -inf
        for suspicion in alike:
            if suspicion.until_s == 0:  # over before the load
                continue
            if suspicion.from_s > end_s:
                joined.append(SharedSuspicion(peer, state, [], suspicion.from_s, None))
            end_s = max(end_s, inf if suspicion.until_s is None else suspicion.until_s)
            joined[-1].until_s = None if end_s == inf else end_s
            if suspicion.observer not in joined[-1].observers:
                joined[-1].observers.append(suspicion.observer)
        yield from joined


def _stalest_ms(views: Staleness, start_ms: int, load_s: float, step_s: float) -> dict[str, list[float | None]]:
    steps = ceil(load_s / step_s)
    by_node: defaultdict[str, list[float | None]] = defaultdict(lambda: [None] * steps)
    for node_id, at_ms, behind_ms in zip(views.nodes, views.at_ms, views.behind_ms, strict=True):
        step = int((at_ms - start_ms) / 1000 / views.scale // step_s)
        if 0 <= step < steps:
            by_node[node_id][step] = max(by_node[node_id][step] or 0.0, behind_ms)
    return dict(sorted(by_node.items(), key=lambda item: (len(item[0]), item[0])))
