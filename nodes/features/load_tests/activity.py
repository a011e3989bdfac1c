"""What happened inside a node between two readings of a load test: how long queues got, and what became of peers."""

from collections import deque
from dataclasses import dataclass

from nodes.actors.admission import ALL_LINES
from nodes.cluster.gossip.view import NodeView
from nodes.core.core import Core
from nodes.domain.cluster import NodeState
from nodes.features.load_tests.versions import VersionLog, Versions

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
    began_s: float
    """The beginning of the period, on the process's own clock."""


@dataclass(frozen=True, slots=True)
class Activity:
    """The periods that a reader hasn't seen yet, of which the last has just ended."""

    epoch: int
    now_s: float
    """The time of the reading, on the process's own clock."""
    periods: list[Period]
    versions: Versions | None = None
    """The spread of changes, if the reader has asked for it."""


class ActivityLog:
    """Collects a node's activity in periods. Each reading ends a period."""

    def __init__(self, core: Core) -> None:
        self.versions = VersionLog(core)
        self._core = core
        self._began_s = core.clock.monotonic_s()
        self._number = core.actor.epoch * _PERIODS_PER_EPOCH
        self._periods: deque[Period] = deque(maxlen=_PERIODS_MAX)
        self._changes: deque[MemberChange] = deque(maxlen=_CHANGES_MAX)
        core.events.member_changed.add(self._on_member_changed)

    def read(self, after: int, versions_after: int | None = None) -> Activity:
        """End the present period, and return that period and the others whose number is above ``after``.

        With ``versions_after``, also read the log of versions from that cursor.
        """
        core = self._core
        self._number += 1
        lines = core.admission.peaks.take()
        admission = lines.pop(ALL_LINES, 0)
        mailboxes = core.actor.mailbox_peaks.take()
        latest = Period(self._number, admission, lines, mailboxes, list(self._changes), self._began_s)
        self._changes.clear()
        self._began_s = core.clock.monotonic_s()
        unseen = [period for period in self._periods if period.number > after]
        # After a pause, a node answers many abandoned readings at once. Their empty periods must displace no other period.
        if admission or mailboxes or latest.changes:
            self._periods.append(latest)
        versions = None if versions_after is None else self.versions.read(versions_after)
        return Activity(core.actor.epoch, self._began_s, [*unseen, latest], versions)

    def _on_member_changed(self, node: NodeView) -> None:
        self._changes.append(MemberChange(self._core.clock.monotonic_s(), node.node_id, node.state))
