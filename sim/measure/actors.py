"""The actors during the load: the busiest mailboxes, who suspected whom, and whose views were stale."""

from collections import defaultdict
from collections.abc import Iterator
from dataclasses import dataclass
from heapq import nlargest
from math import ceil

from sim.measure.columns import Operations, Outcome
from sim.measure.node_record import NodeRecord, Suspicion
from sim.measure.propagation.figures import oldest_missing_ms
from sim.measure.propagation.lags import Propagation

MAILBOXES_MAX = 5
_FULL = "point-busy"
_SUSPICION_S_MIN = 1
"""Shortest suspicion that is shown, and the most by which the times of one row's observers differ."""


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
    """A period in which all the observers saw a node in one state other than alive."""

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
    """The age of each node's oldest missing change in each step; None in a hole of the node's record."""


def actors(
    operations: Operations, record: NodeRecord, propagation: Propagation, load_s: float, step_s: float
) -> Actors:
    """Return the figures of a load that lasted ``load_s``."""
    mailboxes = _busiest_mailboxes(operations, load_s)
    if any(record.mailboxes):
        for mailbox in mailboxes:
            mailbox.longest_line = max(step.get(mailbox.point, 0) for step in record.lines)
            mailbox.greatest_length = max(step.get(mailbox.point, 0) for step in record.mailboxes)
    suspicions = sorted(_shared(record.suspicions, load_s), key=lambda shared: shared.from_s)
    return Actors(step_s, mailboxes, suspicions, _stalest_ms(propagation, load_s, step_s))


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


def _shared(suspicions: list[Suspicion], load_s: float) -> Iterator[SharedSuspicion]:
    """Join the suspicions whose periods are nearly equal. A row has the period that all its observers have in common."""

    def end_s(suspicion: Suspicion) -> float:
        return load_s if suspicion.until_s is None else suspicion.until_s

    def fits(suspicion: Suspicion, group: list[Suspicion]) -> bool:
        ends_s = [end_s(member) for member in (*group, suspicion)]
        begins_alike = suspicion.from_s - group[0].from_s <= _SUSPICION_S_MIN
        ends_alike = max(ends_s) - min(ends_s) <= _SUSPICION_S_MIN
        return begins_alike and ends_alike and min(ends_s) - suspicion.from_s >= _SUSPICION_S_MIN

    groups: defaultdict[tuple[str, str], list[list[Suspicion]]] = defaultdict(list)
    for suspicion in sorted(suspicions, key=lambda suspicion: suspicion.from_s):
        if end_s(suspicion) - suspicion.from_s >= _SUSPICION_S_MIN:
            alike = groups[suspicion.peer, suspicion.state]
            if (group := next((group for group in alike if fits(suspicion, group)), None)) is None:
                alike.append([suspicion])
            else:
                group.append(suspicion)
    for (peer, state), alike in groups.items():
        for group in alike:
            observers = [member.observer for member in group]
            yield SharedSuspicion(peer, state, observers, group[-1].from_s, min(group, key=end_s).until_s)


def _stalest_ms(propagation: Propagation, load_s: float, step_s: float) -> dict[str, list[float | None]]:
    by_node = oldest_missing_ms(propagation.lags, step_s)
    steps = ceil(load_s / step_s)
    found: dict[str, list[float | None]] = {
        node_id: [by_node[node_id].get(step, 0.0) for step in range(steps)]
        for node_id in sorted(by_node, key=lambda node_id: (len(node_id), node_id))
    }
    for hole in propagation.holes:
        for step in range(ceil(hole.from_s / step_s), int(min(hole.end_s / step_s, steps))):
            if hole.node in found:
                found[hole.node][step] = None
    return found
