"""A node's role as a directory node: an index of the owners that have each mark.

A directory node pulls from each owner the marks that the directory node is responsible for (a *handover*), and is told
of new marks. A handover is valid for one ring, until the owner restarts or is suspected. Owners without a valid
handover are part of every response, so a gap in the index only causes extra requests.
"""

from collections.abc import Iterable
from dataclasses import dataclass, field

from nodes.features.drivers.directory.calls import Calls
from nodes.features.drivers.directory.ring import Network, Ring
from nodes.ports import Clock
from nodes.requests.actions import MARKS_MAX, AskDirectory

_PULL_PAUSE_S = 0.02
"""Pause between two calls for handovers. Among 200 nodes, a directory node has all handovers after about 5 s."""
_ROUND_PAUSE_S = 5.0
"""Pause before owners whose handover has failed are tried again."""


@dataclass(slots=True)
class _Handover:
    """The marks that an owner has handed over in one life. Collects registrations even before the first page."""

    life: tuple[int, int]
    marks: set[int] = field(default_factory=set)


class MarkIndex:
    """Index of the marks for which this node is a directory node. The index is empty until the first query."""

    def __init__(self, network: Network, clock: Clock, calls: Calls) -> None:
        self._network = network
        self._clock = clock
        self._calls = calls
        self._ring: Ring | None = None
        self._version: object = None
        self._marks_max = 0
        """Maximum number of marks per owner."""
        self._handovers: dict[str, _Handover] = {}
        """Each owner's handover, complete or not."""
        self._owners: dict[int, tuple[str, ...]] = {}
        """The owners that have each mark. Tuples take a quarter of the memory of sets."""
        self._always_asked: set[str] = set()
        """The nodes of the ring without a complete and valid handover."""
        self._excluded: dict[str, int] = {}
        """Owners that don't take part or have too many marks, each with the epoch in which it isn't pulled again."""
        self._is_pulling = False

    def find(self, ring_id: str, marks: Iterable[int]) -> list[str] | None:
        """Return the nodes that may have the marks, or None if this node's ring is not ``ring_id``."""
        self._follow_membership()
        if self._ring is None or self._ring.id != ring_id:
            return None
        if self._always_asked and not self._is_pulling:
            self._is_pulling = True
            self._calls.spawn(self._pull_and_pause)
        return sorted(self._always_asked.union(*(self._owners.get(mark, ()) for mark in marks)))

    def add(self, owner: str, marks: Iterable[int]) -> None:
        """Add an owner's marks. Ignored before the owner's handover has begun, because the handover will have them."""
        if (handover := self._handovers.get(owner)) is None:
            return
        for mark in set(marks) - handover.marks:
            handover.marks.add(mark)
            self._owners[mark] = (*self._owners.get(mark, ()), owner)
        if len(handover.marks) > self._marks_max:
            self._exclude(owner, handover)

    def drop(self, owner: str) -> None:
        """Forget an owner's marks, and end any handover by the owner."""
        if (handover := self._handovers.pop(owner, None)) is None:
            return
        self._always_asked.add(owner)
        for mark in handover.marks:
            others = tuple(other for other in self._owners.pop(mark) if other != owner)
            if others:
                self._owners[mark] = others

    async def pull_all(self) -> None:
        """Pull a handover from each living owner that has no valid handover."""
        self._follow_membership()
        for owner in sorted(self._always_asked):
            self._follow_membership()
            life = self._network.life_of(owner)
            if self._ring is None or life is None:
                continue
            epoch, _ = life
            if self._excluded.get(owner) != epoch:
                await self._pull(owner, self._ring, _Handover(life))

    def _exclude(self, owner: str, handover: _Handover) -> None:
        self.drop(owner)
        self._excluded[owner] = handover.life[0]

    def _follow_membership(self) -> None:
        """Drop the handovers that are no longer valid."""
        network = self._network
        if self._version == network.version:
            return
        self._version = network.version
        if (ring := network.ring()) != self._ring:
            self._ring = ring
            self._handovers = {}
            self._owners = {}
            self._always_asked = set(ring.nodes if ring else ())
            self._marks_max = network.limits.home_marks_max // max(1, len(self._always_asked))
        for owner, handover in list(self._handovers.items()):
            if handover.life != network.life_of(owner):
                self.drop(owner)

    async def _pull_and_pause(self) -> None:
        await self.pull_all()
        await self._clock.sleep_s(_ROUND_PAUSE_S)
        self._is_pulling = False

    async def _pull(self, owner: str, ring: Ring, handover: _Handover) -> None:
        """Fetch an owner's marks page by page. Until the last page has arrived, every list asks that owner."""
        self.drop(owner)
        self._handovers[owner] = handover
        after = -1
        for _ in range(self._marks_max // MARKS_MAX + 1):
            await self._clock.sleep_s(_PULL_PAUSE_S)
            reply = await self._calls.send(owner, AskDirectory("pull", self._network.node_id, ring.id, after=after))
            if self._handovers.get(owner) is not handover:  # dropped meanwhile, so the page may be outdated
                return None
            if reply is not None and not reply.takes_part:
                break
            if reply is None or reply.marks is None:
                # The call has failed, or the rings differ. The next round tries again.
                return self.drop(owner)
            self.add(owner, reply.marks)
            if owner not in self._handovers:  # it has too many
                return None
            if len(reply.marks) < MARKS_MAX:
                return self._always_asked.discard(owner)
            after = reply.marks[-1]
        return self._exclude(owner, handover)
