"""What happened inside a node between two readings of a load test: how long queues got, and what became of peers."""

from collections import deque
from dataclasses import dataclass

from nodes.actors.admission import ALL_LINES
from nodes.cluster.gossip.view import NodeView
from nodes.core.core import Core
from nodes.domain.cluster import NodeState

_PERIODS_MAX = 16
"""Number of periods that are kept, so that several load tests can read a node side by side."""
_CHANGES_MAX = 4_096
_PERIODS_PER_EPOCH = 10**9


@dataclass(frozen=True, slots=True)
class MemberChange:
    """A change of the state in which the node sees a peer."""

    at_s: float
    """The time of the change, on the process's own clock."""
    peer: str
    state: NodeState


@dataclass(frozen=True, slots=True)
class Period:
    """The high-water marks and the changes between two readings."""

    number: int
    """Rises with each reading, also across restarts."""
    admission: int
    """The most requests that waited for admission at once."""
    lines: dict[str, int]
    """The longest line that waited for admission, and so before the mailbox, by the id of the point."""
    mailboxes: dict[str, int]
    """The greatest length of each mailbox that was used, by the id of the point."""
    changes: list[MemberChange]


@dataclass(frozen=True, slots=True)
class Activity:
    """The periods that a reader hasn't seen yet, of which the last has just ended."""

    epoch: int
    now_s: float
    """The time of the reading, on the process's own clock."""
    periods: list[Period]


class ActivityLog:
    """Collects a node's activity in periods. Each reading ends a period."""

    def __init__(self, core: Core) -> None:
        self._core = core
        self._number = core.actor.epoch * _PERIODS_PER_EPOCH
        self._periods: deque[Period] = deque(maxlen=_PERIODS_MAX)
        self._changes: deque[MemberChange] = deque(maxlen=_CHANGES_MAX)
        core.events.member_changed.add(self._on_member_changed)

    def read(self, after: int) -> Activity:
        """End the present period, and return that period and the others whose number is above ``after``."""
        core = self._core
        self._number += 1
        lines = core.admission.peaks.take()
        admission = lines.pop(ALL_LINES, 0)
        latest = Period(self._number, admission, lines, core.actor.mailbox_peaks.take(), list(self._changes))
        self._changes.clear()
        unseen = [period for period in self._periods if period.number > after]
        self._periods.append(latest)
        return Activity(core.actor.epoch, core.clock.monotonic_s(), [*unseen, latest])

    def _on_member_changed(self, node: NodeView) -> None:
        self._changes.append(MemberChange(self._core.clock.monotonic_s(), node.node_id, node.state))
