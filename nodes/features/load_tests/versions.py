"""Records for load tests when each version of a point became durable at this node, or reached this node's view."""

from collections import deque
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from itertools import islice
from typing import TYPE_CHECKING, Literal

from nodes.domain.trips.trip import TRIP_EVENTS

if TYPE_CHECKING:  # the laboratory reads entries also in runs without nodes, which mustn't wait for these imports
    from nodes.core.core import Core
    from nodes.ports import JournalEvent

ENTRIES_MAX = 65_536
"""Size of the ring, about 8 MB. A load test reads real nodes every second, and a node applies far fewer versions in that time."""
_CURSORS_PER_EPOCH = 10**10

EntryKind = Literal["durable", "gossip", "repair", "dropped", "stale", "trusted", "owned", "held"]


@dataclass(slots=True)
class VersionEntry:
    """An event in the spread of changes.

    - ``durable``: a version of an own point is on disk.
    - ``gossip``, ``repair``: the view has applied a version from the broker, or from a response of the point's owner.
    - ``dropped``: the view no longer holds a point.
    - ``stale``, ``trusted``: the node marks a peer's points as stale, or no longer does.
    - ``owned``, ``held``: in a snapshot, the version of an own point, and of a point in the view.
    """

    at_s: float
    """The time of the event, on the process's stopwatch."""
    kind: EntryKind
    subject: str
    """The id of the point, or of the peer."""
    epoch: int = 0
    seq: int = 0


@dataclass(frozen=True, slots=True)
class Versions:
    """The entries that a reader hasn't seen yet."""

    now_s: float
    """The time of the reading, on the process's stopwatch."""
    cursor: int
    """The number to name in the next reading."""
    is_snapshot: bool
    """Whether the entries describe the present state, because the reader is new, or entries since its cursor are lost."""
    entries: list[VersionEntry]


class VersionLog:
    """A ring of the latest entries, which any number of load tests read, each with its own cursor.

    The first reading starts the recording, and a ring that fills without a reading ends the recording. So a node that
    nobody tests keeps nothing.
    """

    def __init__(self, core: Core) -> None:
        self._core = core
        self._now_s = core.clock.stopwatch_s
        self._ring: deque[VersionEntry] = deque(maxlen=ENTRIES_MAX)
        self._cursor = core.actor.epoch * _CURSORS_PER_EPOCH
        """The number of the latest entry."""
        self._read_cursor: int | None = None
        """The number of the latest entry that anybody has read; None while nothing is recorded."""

    @property
    def unread(self) -> int:
        """The number of entries that nobody has read."""
        return 0 if self._read_cursor is None else self._cursor - self._read_cursor

    def read(self, cursor: int) -> Versions:
        """Return the entries after ``cursor``, or a snapshot if the ring doesn't have all these entries."""
        unseen = self._cursor - cursor
        is_snapshot = self._read_cursor is None or not 0 <= unseen <= len(self._ring)
        if self._read_cursor is None:
            self._start()
        self._read_cursor = self._cursor
        now_s = self._now_s()
        entries = list(self._snapshot(now_s)) if is_snapshot else list(islice(reversed(self._ring), unseen))[::-1]
        return Versions(now_s, self._cursor, is_snapshot, entries)

    def _snapshot(self, now_s: float) -> Iterator[VersionEntry]:
        core = self._core
        for point in core.actor.points():
            yield VersionEntry(now_s, "owned", point.id, core.actor.epoch, point.seq)
        for point_id, known in core.view.points.items():
            yield VersionEntry(now_s, "held", point_id, *known.version)
        for peer_id in filter(core.stale_peers.is_stale, core.view.nodes):
            yield VersionEntry(now_s, "stale", peer_id)

    def _start(self) -> None:
        self._cursor += 1  # no cursor of an earlier recording continues this recording
        self._core.events.durable.add(self._on_durable)
        self._core.view.on_point.add(self._on_point)
        self._core.stale_peers.on_change.add(self._on_stale)

    def _stop(self) -> None:
        self._core.events.durable.remove(self._on_durable)
        self._core.view.on_point.remove(self._on_point)
        self._core.stale_peers.on_change.remove(self._on_stale)
        self._ring.clear()
        self._read_cursor = None

    def _on_durable(self, events: Sequence[JournalEvent]) -> None:
        now_s = self._now_s()
        for event in events:
            if not isinstance(event.event, TRIP_EVENTS):  # trips are not published
                self._add(VersionEntry(now_s, "durable", event.point_id, event.epoch, event.point_seq))

    def _on_point(self, point_id: str) -> None:
        known = self._core.view.points.get(point_id)
        if known is None:
            self._add(VersionEntry(self._now_s(), "dropped", point_id))
        else:
            self._add(VersionEntry(self._now_s(), "repair" if known.is_repair else "gossip", point_id, *known.version))

    def _on_stale(self, peer_id: str, is_stale: bool) -> None:
        self._add(VersionEntry(self._now_s(), "stale" if is_stale else "trusted", peer_id))

    def _add(self, entry: VersionEntry) -> None:
        if self._read_cursor is None:  # an earlier event of the same commit has ended the recording
            return
        self._ring.append(entry)
        self._cursor += 1
        if self.unread > ENTRIES_MAX:
            self._stop()
