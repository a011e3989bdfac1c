"""Reads simulated nodes for the record of the nodes over time. A reading takes no time, and changes nothing in the run."""

from collections import defaultdict

from sim.runs.node_recorder import Counters, NodeRecorder
from sim.worlds.virtual.host import Host
from sim.worlds.virtual.world import VirtualWorld


class VirtualSampler:
    """Reads every node at the end of each step of the load, and a process also just before it ends.

    After the load, only the CPU time of the resources is read, until ``finish``.

    The totals of a node go on across its processes, so a node that is down uses no CPU and receives no message.
    """

    def __init__(self, world: VirtualWorld, recorder: NodeRecorder) -> None:
        self._world = world
        self._recorder = recorder
        self._ends_s = list(reversed(recorder.ends_s))
        self._is_running = False
        self._is_finished = False
        self._read_s = 0.0
        self._published: defaultdict[str, dict[str, int]] = defaultdict(dict)
        self._received: defaultdict[str, dict[str, int]] = defaultdict(dict)
        """The messages of each process, by the node's id and the process's name."""
        self._charged_s: dict[str, float] = {}
        self._cpu_s: dict[str, float] = {}

    def start(self) -> None:
        """Begin the first step."""
        self._world.on_death.add(self._on_death)
        self._charged_s = self._world.machines.cpu_seconds()
        self._cpu_s = dict.fromkeys(self._charged_s, 0.0)
        self._recorder.begin(self._read_nodes(), self._cpu_s)
        while self._ends_s and self._ends_s[-1] <= self._read_s:  # the set-up of many stations takes whole steps
            self._recorder.end_step(self._ends_s.pop(), {})
        self._begin_step()

    def end_with_this_step(self) -> None:
        """Begin no further step of the load."""
        self._ends_s.clear()

    def stop(self) -> None:
        """End the present step of the load early, if there is one."""
        self.end_with_this_step()
        if self._world.loop.time() > self._read_s:
            self._end_step()
        self._is_running = False

    def finish(self) -> None:
        """Take no further reading."""
        self._is_finished = True

    def _begin_step(self) -> None:
        self._is_running = bool(self._ends_s)
        if self._is_running:
            self._world.loop.observe_at(self._ends_s.pop(), self._end_step)
        else:
            self._world.loop.observe_at(self._recorder.later_end_s, self._end_later_step)

    def _end_later_step(self) -> None:
        if not self._is_finished:
            self._recorder.end_later_step(self._world.loop.time(), self._read_resources())
            self._begin_step()

    def _end_step(self) -> None:
        if self._is_running:
            self._recorder.end_step(self._world.loop.time(), self._read_nodes())
            self._begin_step()

    def _read_resources(self) -> dict[str, Counters]:
        now_s = self._world.loop.time()
        self._add_cpu_time(now_s - self._read_s)
        self._read_s = now_s
        return {name: Counters(now_s, None, cpu_s) for name, cpu_s in self._cpu_s.items()}

    def _read_nodes(self) -> dict[str, Counters]:
        counters = self._read_resources()
        for node_id, host in self._world.hosts.items():
            self._read_process(host)
            messages = sum(self._published[node_id].values()), sum(self._received[node_id].values())
            counters[node_id] = Counters(self._read_s, None, self._cpu_s.get(node_id), messages)
        return counters

    def _add_cpu_time(self, step_s: float) -> None:
        """Count each resource's work of a step.

        A node's turn is charged when it begins, so the node's work beyond a step goes to the next step.
        """
        for name, busy_s in self._world.machines.cpu_seconds().items():
            host = self._world.hosts.get(name)
            used_s = busy_s - self._charged_s[name]
            if host is not None:
                used_s = min(used_s, step_s)
            self._cpu_s[name] += used_s
            self._charged_s[name] = self._charged_s[name] + used_s if host is not None and host.is_running else busy_s

    def _read_process(self, host: Host) -> None:
        if (node := host.node) is None:
            return
        process = f"{host.machine}/{host.starts}"
        self._published[host.id][process] = 0 if node.publisher is None else node.publisher.published
        self._received[host.id][process] = sum(node.view.counts.values())
        activity = node.load_tests.activity.read(self._recorder.last_period(host.id))
        self._recorder.add_activity(host.id, self._world.loop.time(), activity)

    def _on_death(self, host: Host) -> None:
        """Read a process for the last time, unless the node has moved on to another machine."""
        if self._is_running and host is self._world.hosts[host.id]:
            self._read_process(host)
            self._recorder.end_process(host.id)
