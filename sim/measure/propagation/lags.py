"""Turns the nodes' readings into lags, stale marks and holes."""

from collections import defaultdict
from collections.abc import Collection, Iterator, Sequence
from dataclasses import dataclass, field, replace
from math import inf
from operator import itemgetter
from pathlib import Path
from typing import NamedTuple

from nodes.responses.response import PointVersion
from sim.measure.propagation.readings import Reading, ReadingsFile

_CLOCK_ERROR_S_MAX = 1
"""How long before a commit a view may seem to have the commit's version. A version that came even earlier is forged."""
_NOTICED_S = 1
"""Time in which a node notices that it has lost gossip, such as after a pause. Healthy gossip causes only shorter marks."""


class Change(NamedTuple):
    """A version of a point that became durable at the point's owner."""

    at_s: float
    point: str
    version: PointVersion


class Lag(NamedTuple):
    """The time in which one holder's view lacked one change."""

    from_s: float
    point: str
    version: PointVersion
    node: str
    until_s: float
    ended_by: str
    """``gossip`` or ``repair`` if the change arrived.

    Otherwise the holder has ``dropped`` the point, its ``process`` or the ``run`` has ended, or a ``hole`` has begun.
    """

    @property
    def change(self) -> Change:
        """The change that was missing. Its time belongs to its identity, because a restored backup repeats versions."""
        return Change(self.from_s, self.point, self.version)

    @property
    def has_arrived(self) -> bool:
        """Whether the holder's view got the change."""
        return self.ended_by in ("gossip", "repair")

    def age_ms(self, at_s: float = inf) -> float:
        """Return for how long the change had been missing by a moment; by default, the whole lag."""
        return round(1000 * (min(at_s, self.until_s) - self.from_s), 3)


class StaleMark(NamedTuple):
    """A period in which a node showed a peer's points as stale. A mark that outlasted the run ends at infinity."""

    from_s: float
    until_s: float
    node: str
    peer: str


@dataclass(frozen=True, slots=True)
class Hole:
    """A period of which a node's entries are unknown."""

    node: str
    from_s: float
    until_s: float | None
    """The end of the hole; None if the hole lasts until the run's end."""

    @property
    def end_s(self) -> float:
        """The end of the hole; infinite if the node was never read again."""
        return inf if self.until_s is None else self.until_s


@dataclass(frozen=True, slots=True)
class Propagation:
    """How the changes of a run have spread. A run with fewer than two nodes has an empty instance."""

    changes: list[Change] = field(default_factory=list)
    lags: list[Lag] = field(default_factory=list)
    """One lag for each change and each node that held the point then."""
    marks: list[StaleMark] = field(default_factory=list)
    holes: list[Hole] = field(default_factory=list)

    def made_until(self, until_s: float) -> Propagation:
        """Return the propagation without the changes that became durable after a moment."""
        changes = [change for change in self.changes if change.at_s <= until_s]
        return replace(self, changes=changes, lags=[lag for lag in self.lags if lag.from_s <= until_s])

    def ages_ms(self, from_s: float = -inf, until_s: float = inf) -> list[float]:
        """Return the age that each change which was missing in a period reached by the period's end."""
        return [lag.age_ms(until_s) for lag in self.lags if lag.from_s < until_s and from_s <= lag.until_s]

    def holes_in(self, from_s: float = -inf, until_s: float = inf) -> list[Hole]:
        """Return the holes that overlap a period."""
        return [hole for hole in self.holes if hole.from_s < until_s and from_s < hole.end_s]

    def settled_s(self, from_s: float) -> float:
        """Return when all changes before ``from_s`` had arrived, and no node marked a peer as stale; infinite if never.

        A *hole* is a period without readings of a node. A *mark* is a period in which a node calls a peer stale.
        """
        # 1. Wait for the changes.
        earlier = (lag for lag in self.lags if lag.from_s <= from_s)
        arrived_s = max([from_s, *(inf if lag.ended_by == "run" else lag.until_s for lag in earlier)])
        # 2. A restarted node is read a moment after it is ready, so its marks are known only when that hole ends.
        brief_holes = (hole for hole in self.holes_in(from_s, arrived_s) if hole.end_s <= arrived_s + _NOTICED_S)
        known_s = max([arrived_s, *(hole.end_s for hole in brief_holes)])
        # 3. Wait for the marks of that moment, and for the lasting marks that follow at once.
        settled_s = known_s
        for mark in sorted(self.marks):
            is_lasting = mark.until_s - mark.from_s >= _NOTICED_S
            follows_at_once = is_lasting and mark.from_s <= settled_s + _NOTICED_S  # healthy gossip has brief marks
            if mark.from_s <= known_s or follows_at_once:
                settled_s = max(settled_s, mark.until_s)
        return settled_s


def read_propagation(path: Path, node_ids: Collection[str]) -> Propagation:
    """Return how the changes of a finished run have spread. Raises ``MeasureError``.

    The run of an older version has no such file, and so is one hole.
    """
    if len(node_ids) < 2:
        return Propagation()
    tracker = LagTracker(node_ids)
    tracker.add(ReadingsFile(path).new_readings())
    return tracker.finish()


@dataclass(slots=True)
class _Stretch:
    """The readings of one process from a snapshot on, between which nothing is lost."""

    latest: Reading
    offset_s: float = inf
    """The history's time less the process's. A response takes time, so the least difference is the most accurate."""

    @property
    def read_s(self) -> float:
        """The history's time of the latest reading."""
        return self.latest.now_s + self.offset_s


_Event = tuple[float, str, str, str, PointVersion]
"""The time, the node, and an entry's kind, subject and version. The kind ``end`` has its cause as the subject."""


class LagTracker:
    """Plays the entries of all nodes in order of time. The live view adds readings as they come."""

    def __init__(self, node_ids: Collection[str]) -> None:
        self.found = Propagation()
        """The changes and holes so far, and the lags and marks that have ended."""
        self._node_ids = dict.fromkeys(node_ids)
        self._stretches: dict[str, _Stretch] = {}
        self._holders: defaultdict[str, dict[str, tuple[PointVersion, float, str]]] = defaultdict(dict)
        """For each point and each holder, the version in the view, with the time and the way of its arrival."""
        self._missing: defaultdict[str, dict[str, list[Change]]] = defaultdict(dict)
        """The changes that a view lacks, by holder and point."""
        self._marked_s: defaultdict[str, dict[str, float]] = defaultdict(dict)
        self._durable: dict[str, PointVersion] = {}
        """The latest epoch of each point, with the highest sequence number that the point ever had."""
        self._killed_s: dict[str, float] = {}
        """When each node's former process ended, if that process was read to its end."""

    def add(self, readings: Sequence[Reading]) -> None:
        """Add the next readings of the record."""
        # The clocks' offsets come first, because a later reading may improve the times of earlier entries.
        events: list[_Event] = []
        placed = [(reading, *self._place(reading)) for reading in readings]
        for reading, stretch, former in placed:
            node = reading.node
            offset_s = stretch.offset_s
            if reading.is_snapshot:
                events += self._note_hole(node, former, reading.now_s + offset_s)
            events += [
                (at_s + offset_s, node, kind, subject, (epoch, seq))
                for at_s, kind, subject, epoch, seq in reading.entries
            ]
            if reading.end is not None:
                events.append((reading.now_s + offset_s, node, "end", reading.end, (0, 0)))
        for event in sorted(events, key=itemgetter(0)):
            self._take(*event)

    def open_lags(self) -> Iterator[Lag]:
        """Yield the lags that haven't ended, each until its holder's latest reading."""
        for node, stretch in self._stretches.items():
            yield from self._lags_until(node, stretch.read_s, "hole")

    def finish(self) -> Propagation:
        """Return the result, with a hole for each node that wasn't read at the run's end."""
        for node in self._node_ids:
            for event in self._note_hole(node, self._stretches.get(node), None):
                self._take(*event)
        return self.found

    def _place(self, reading: Reading) -> tuple[_Stretch, _Stretch | None]:
        """Add a reading to its stretch. Return that stretch, and the stretch of the node's reading before."""
        former = self._stretches.get(reading.node)
        stretch = _Stretch(reading) if former is None or reading.is_snapshot else former
        stretch.latest = reading
        stretch.offset_s = min(stretch.offset_s, reading.read_s - reading.now_s)
        self._stretches[reading.node] = stretch
        return stretch, former

    def _note_hole(self, node: str, former: _Stretch | None, until_s: float | None) -> list[_Event]:
        """Note the hole after a stretch that wasn't read to its end, and return the event that ends the stretch."""
        if former is not None and former.latest.end is not None:
            return []
        from_s = 0.0 if former is None else former.read_s
        if until_s is None or until_s > 0:
            self.found.holes.append(Hole(node, max(0.0, from_s), until_s))
        return [] if former is None else [(from_s, node, "end", "hole", (0, 0))]

    def _take(self, at_s: float, node: str, kind: str, subject: str, version: PointVersion) -> None:
        match kind:
            case "gossip" | "repair" | "held":
                self._holders[subject][node] = version, at_s, kind
                self._end_lags(node, subject, at_s, kind, version)
            case "durable":
                self._note_durable(subject, version)
                self._add_change(Change(at_s, subject, version))
            case "dropped":
                self._holders[subject].pop(node, None)
                self._end_lags(node, subject, at_s, kind)
            case "owned":
                self._add_unnoticed_changes(node, subject, version)
                self._note_durable(subject, version)
            case "stale" if subject in self._node_ids:
                self._marked_s[node].setdefault(subject, at_s)
            case "trusted" if subject in self._marked_s[node]:
                self.found.marks.append(StaleMark(self._marked_s[node].pop(subject), at_s, node, subject))
            case "end":
                self._end_view(node, at_s, subject)

    def _note_durable(self, point: str, version: PointVersion) -> None:
        _, highest_seq = self._durable.get(point, version)
        self._durable[point] = version[0], max(highest_seq, version[1])

    def _add_unnoticed_changes(self, node: str, point: str, version: PointVersion) -> None:
        """Add the changes of a commit that reached the disk as the node's former process was killed."""
        if node in self._killed_s and point in self._durable:
            epoch, known_seq = self._durable[point]
            for seq in range(known_seq + 1, version[1] + 1):
                self._add_change(Change(self._killed_s[node], point, (epoch, seq)))

    def _add_change(self, change: Change) -> None:
        self.found.changes.append(change)
        for node, (version, applied_s, way) in self._holders[change.point].items():
            if version >= change.version and applied_s > change.at_s - _CLOCK_ERROR_S_MAX:
                arrived_by = "repair" if way == "repair" else "gossip"
                self.found.lags.append(Lag(*change, node, max(change.at_s, applied_s), arrived_by))
            else:
                self._missing[node].setdefault(change.point, []).append(change)

    def _end_lags(self, node: str, point: str, at_s: float, ended_by: str, up_to: PointVersion | None = None) -> None:
        """End a holder's lags of one point: those up to a version, or else all."""
        missing = self._missing[node]
        for change in missing.pop(point, ()):
            if up_to is None or change.version <= up_to:
                self.found.lags.append(Lag(*change, node, max(change.at_s, at_s), ended_by))
            else:
                missing.setdefault(point, []).append(change)

    def _lags_until(self, node: str, at_s: float, ended_by: str) -> list[Lag]:
        missing = (change for changes in self._missing[node].values() for change in changes)
        return [Lag(*change, node, at_s, ended_by) for change in missing if change.at_s <= at_s]

    def _end_view(self, node: str, at_s: float, cause: str) -> None:
        """End all lags and marks of a node, whose view is gone or unknown from now on."""
        self.found.lags.extend(self._lags_until(node, at_s, cause))
        self._missing[node].clear()
        for holders in self._holders.values() if cause != "run" else ():
            holders.pop(node, None)
        for peer, from_s in self._marked_s.pop(node, {}).items():
            if cause != "run":
                self.found.marks.append(StaleMark(from_s, at_s, node, peer))
            elif from_s > 0:  # no fault is to blame for a peer that was stale throughout
                self.found.marks.append(StaleMark(from_s, inf, node, peer))
        if cause == "process":
            self._killed_s[node] = at_s
        else:
            self._killed_s.pop(node, None)
