"""Reads the CPU time of a local network's resources other than its nodes: the writers, the broker and the shared cores."""

from collections.abc import Callable, Mapping
from contextlib import suppress

import psutil

from sim.engine.processes.python import usable_cores
from sim.runs.node_recorder import Counters
from sim.scenario.quantities import BROKER, SHARED_CORES, WRITER_SUFFIX
from sim.worlds.local import LocalWorld
from sim.worlds.process import resource_usage


class LocalResources:
    """Reads the resources from the system. A resource that can't be read, such as a cluster of brokers, is left out."""

    def __init__(self, world: LocalWorld, now_s: Callable[[], float]) -> None:
        self._world = world
        self._now_s = now_s
        self._cores = usable_cores()
        self._writer_pids: dict[int, int] = {}
        """The writer's process id by the node's. Finding a child means reading all processes of the machine."""

    def read_beside(self, nodes: Mapping[str, Counters]) -> dict[str, Counters]:
        """Return the counters of the other resources. ``nodes`` has the counters of the nodes that are ready."""
        pids = {node_id + WRITER_SUFFIX: self._writer_pid(node_id) for node_id in nodes}
        writers = {name: counters for name, pid in pids.items() if (counters := self._read(pid))}
        found = dict(writers)
        if len(nodes) == len(self._world.urls):
            # As with virtual.cores, the nodes and their writers share the cores. A restart of either begins a new total.
            sharing = [*nodes.values(), *writers.values()]
            processes = hash(tuple(counters.process for counters in sharing))
            cpu_s = sum(counters.cpu_s or 0.0 for counters in sharing)
            found[SHARED_CORES] = Counters(self._now_s(), processes, cpu_s / self._cores)
        if broker := self._read(self._world.pids().get(BROKER)):
            found[BROKER] = broker
        return found

    def _read(self, pid: int | None) -> Counters | None:
        used = resource_usage(pid)
        return None if used is None else Counters(self._now_s(), pid, used["cpu_s"])

    def _writer_pid(self, node_id: str) -> int | None:
        """Return the id of a node's writer, which is the node's only child process."""
        node_pid = self._world.ready_pid(node_id)
        if node_pid is None:
            return None
        if node_pid not in self._writer_pids:
            with suppress(psutil.Error, ValueError):
                (writer,) = psutil.Process(node_pid).children()
                self._writer_pids[node_pid] = writer.pid
        return self._writer_pids.get(node_pid)
