"""Reads simulated nodes for the record of versions. A reading takes no time, and changes nothing in the run."""

from nodes.node import Node
from sim.measure.propagation.readings import Ending
from sim.runs.version_recorder import VersionRecorder
from sim.worlds.virtual.host import Host
from sim.worlds.virtual.world import VirtualWorld

_UNREAD_MAX = 1_024
"""Number of entries at which a node is read. A timer would add its instants to the run's trace hash."""


class VirtualVersionSampler:
    """Reads each node's latest process from its boot to its end, so that the record has no hole."""

    def __init__(self, world: VirtualWorld, recorder: VersionRecorder) -> None:
        self._world = world
        self._recorder = recorder
        self._followed: dict[str, Node] = {}
        self._is_running = False

    def start(self) -> None:
        """Begin the record."""
        self._is_running = True
        self._world.shared.on_boot.add(self._follow)
        self._world.on_death.add(self._on_death)
        for host in self._world.hosts.values():
            if host.node is not None:
                self._follow(host.node)

    def stop(self) -> None:
        """End the record, if it has begun."""
        self._is_running = False
        for node_id in list(self._followed):
            self._end(node_id, "run")

    def _follow(self, node: Node) -> None:
        """Begin to read a process. The process that the new one replaces may run on, but no longer counts."""
        if node.id in self._followed:
            self._end(node.id, "process")
        if not self._is_running:
            return
        self._followed[node.id] = node
        self._recorder.cursors[node.id] = 0
        self._read(node)
        log = node.load_tests.activity.versions

        def read_if_due(*_: object) -> None:
            if log.unread >= _UNREAD_MAX and self._followed.get(node.id) is node:
                self._read(node)

        node.events.durable.add(read_if_due)
        node.view.on_point.add(read_if_due)
        node.stale_peers.on_change.add(read_if_due)

    def _on_death(self, host: Host) -> None:
        if host.node is not None and self._followed.get(host.id) is host.node:
            self._end(host.id, "process")

    def _end(self, node_id: str, end: Ending) -> None:
        self._read(self._followed.pop(node_id), end)

    def _read(self, node: Node, end: Ending | None = None) -> None:
        versions = node.load_tests.activity.versions.read(self._recorder.cursors[node.id])
        self._recorder.add(node.id, self._world.loop.time(), versions, end)
