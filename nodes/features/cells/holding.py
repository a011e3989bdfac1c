"""Decides which area this node holds, from the living nodes and the locations of their points.

A suspicion moves no cell; a death, a farewell or a new node does. A node then goes on holding the former cells for a
while, because the other nodes learn of the change at different times, and the new holder has to load the cells.
"""

from collections import deque
from collections.abc import Sequence
from itertools import islice
from typing import NamedTuple

from nodes.actors.node_actor import NodeActor
from nodes.cluster.gossip.view import NodeView, View
from nodes.cluster.membership.reason import ReasonCode
from nodes.domain.cells import AREA_CELLS_MAX, NOWHERE, SAMPLE_MAX, WORLD, Area, Sample, cell_at
from nodes.domain.cluster import NodeState
from nodes.domain.events import PointChanged, PointCreated
from nodes.features.cells.placement import Placement, placement_of
from nodes.ports import Clock, JournalEvent, Timer
from nodes.util.hooks import Observers

_GATHER_S = 1.0
"""Delay before a new placement, so that changes within this time lead to a single placement."""
_RESAMPLE_SHARE = 0.25
"""Share of new or moved points at which a node takes a new sample. Each sample costs every node a request."""
_FORMER_MAX = 16
"""Maximum number of former placements kept."""


class FormerPlacement(NamedTuple):
    """A replaced placement, whose cells are held for a while longer."""

    until_s: float
    placement: Placement | None


class Holding:
    """Keeps the present and former placements, and sets the view's area and this node's sample."""

    def __init__(self, node_actor: NodeActor, view: View, clock: Clock) -> None:
        self.placement: Placement | None = None
        """The present placement. None: the network is small."""
        self.former: deque[FormerPlacement] = deque(maxlen=_FORMER_MAX)
        """The placements whose cells are still held, the latest first."""
        self.on_decided: Observers[[]] = Observers()
        """Called when the area may have changed."""
        self.on_sample: Observers[[]] = Observers()
        """Called when this node has a new sample."""
        self._node_actor = node_actor
        self._node_id = node_actor.config.node_id
        self._limits = node_actor.config.limits
        self._view = view
        self._clock = node_actor.supervisor.restarting_timers("placement", clock)
        self._since_s: float | None = None
        """Since when the placement is in force; None: none was decided yet."""
        self._gathering: Timer | None = None
        self._expiring: Timer | None = None
        self._is_running = False
        self._cells: dict[str, int] = {}
        """The smallest cell of each own point that has a location."""
        self._moved = 0

    @property
    def is_deciding(self) -> bool:
        """Whether the placement is about to be computed again."""
        return self._gathering is not None

    @property
    def is_settled(self) -> bool:
        """Whether no change of the area is to come."""
        return not self.is_deciding and not self.former

    def start(self) -> None:
        """Take the first sample. The first decision follows when the other nodes are known, or else soon."""
        for point in self._node_actor.points():
            self._note_place(point.id)
        self._take_sample()
        self._is_running = True
        # A stored node has no address. Counting stored nodes, this node would at once take the whole map for itself.
        if sum(node.url is not None for node in self._view.nodes.values()) >= self._limits.small_network_nodes:
            self.decide()
        self.review()

    def stop(self) -> None:
        """Stop deciding placements."""
        self._is_running = False
        for timer in filter(None, (self._gathering, self._expiring)):
            timer.cancel()

    def on_durable(self, events: Sequence[JournalEvent]) -> None:
        """Note own points that are new or have moved."""
        for entry in events:
            if type(entry.event) in (PointCreated, PointChanged):
                self._note_place(entry.point_id)
                if self._needs_sample():
                    self.review()

    def review(self) -> None:
        """Decide again soon, because the nodes or the samples have changed."""
        if self._is_running and self._gathering is None:
            self._gathering = self._clock.call_later_s(_GATHER_S, self._gathered)

    def decide(self) -> None:
        """Compute the placement, and hold this node's cells of the new placement and of the former placements."""
        if not self._is_running:
            return
        if self._needs_sample():
            self._take_sample()
            self.on_sample()
        placement = self._present_placement()
        now_s = self._clock.monotonic_s()

        # 1. Put off the first decision until most nodes have been heard from.
        if self._since_s is None and placement is not None and self._count_unheard() >= len(placement.members):
            # Its share of the few nodes that it has heard from would be most of the map.
            self.placement = placement
            self._view.set_area(NOWHERE)
            self.review()
            self.on_decided()
            return

        # 2. A placement that is replaced becomes a former one.
        if self._since_s is None:
            self._since_s = now_s
        elif (placement and placement.members) != (self.placement and self.placement.members):
            # Nobody has relied on a placement for longer than it was in force, as during a network's start.
            overlap_s = min(self._limits.cell_overlap_ms / 1000, now_s - self._since_s)
            self.former.appendleft(FormerPlacement(now_s + overlap_s, self.placement))
            self._since_s = now_s
        self.placement = placement
        self.former = deque((former for former in self.former if former.until_s > now_s), _FORMER_MAX)

        # 3. Hold the cells of all these placements, and decide again when the next former one expires.
        self._view.set_area(self._held_area())
        if self._expiring is not None:
            self._expiring.cancel()
        if self.former:
            next_expiry_s = min(former.until_s for former in self.former)
            self._expiring = self._clock.call_later_s(next_expiry_s - now_s, self.review)
        self.on_decided()

    def _count_unheard(self) -> int:
        """Return how many nodes are up, but have not sent their sample."""
        return sum(node.sample is None and _is_up(node) for node in self._view.nodes.values())

    def _held_area(self) -> Area:
        """Return this node's cells of the present and former placements. Beyond the limit, the oldest are left out."""
        placements = [self.placement, *(former.placement for former in self.former)]
        areas = (WORLD if placement is None else placement.area_of(self._node_id) for placement in placements)
        cells = (cell for area in areas for cell in area.cells)
        return Area.of(islice(cells, AREA_CELLS_MAX))

    def _gathered(self) -> None:
        self._gathering = None
        self.decide()

    def _present_placement(self) -> Placement | None:
        nodes = [node for node in self._view.nodes.values() if node.state is not NodeState.REMOVED]
        if len(nodes) < self._limits.small_network_nodes:
            return None
        members = [(node.node_id, node.sample) for node in nodes if node.sample is not None and _is_up(node)]
        if any(node.state is NodeState.UNKNOWN and _is_up(node) for node in nodes):
            self.review()  # a first ping that fails changes no state
        return placement_of(tuple(sorted([*members, (self._node_id, self._view.own_sample)])))

    def _note_place(self, point_id: str) -> None:
        point = self._node_actor.point(point_id)
        if point is None or point.spec.location.lat is None:
            return
        cell = cell_at(point.spec.location.lat, point.spec.location.lon or 0.0)
        if self._cells.get(point_id) != cell:
            self._moved += 1
        self._cells[point_id] = cell

    def _needs_sample(self) -> bool:
        return self._moved > _RESAMPLE_SHARE * self._view.own_sample.points

    def _take_sample(self) -> None:
        cells = sorted(self._cells.values())
        count = min(len(cells), SAMPLE_MAX)
        # Sorted cells follow the map, so the middles of equal parts of the list are spread like the points.
        picked = (cells[(2 * part + 1) * len(cells) // (2 * count)] for part in range(count))
        self._view.own_sample = Sample(len(cells), tuple(picked))
        self._moved = 0


def _is_up(node: NodeView) -> bool:
    """Whether a node counts as up for the placement.

    Before the first ping has ended, the node's birth or death message decides. So a starting node needs no pings to
    decide.
    """
    if node.state is NodeState.UNKNOWN:
        return node.reason.code is ReasonCode.NEVER_MET and node.url is not None and not node.is_over
    return node.shown[0] in (NodeState.ALIVE, NodeState.SUSPECT)
