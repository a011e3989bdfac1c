"""All machines of a simulated network: the nodes' current machines, and the machines that nodes have left."""

import asyncio
from collections.abc import Callable
from dataclasses import replace
from pathlib import Path
from shutil import rmtree

import orjson

from nodes.config import Metering, NodeConfig
from nodes.features.points_files.points_file import points_file_of
from nodes.util.documents import parse_document
from sim.city.city import City
from sim.city.site_power.power_setup import own_schedulers
from sim.records.archives import FOLDER
from sim.scenario.faults import ClockJump
from sim.scenario.quantities import BROKER, SHARED_CORES, WRITER_SUFFIX
from sim.scenario.schema import Scenario
from sim.worlds.virtual.clock import VirtualClock
from sim.worlds.virtual.cpu import Cores, Cpu, points_near
from sim.worlds.virtual.disk import VirtualDisk, id_epochs
from sim.worlds.virtual.host import Host, SharedServices
from sim.worlds.virtual.network import machine_name, machine_number, url_of


class FencedOffHost:
    """A partition around a machine from which the node has moved, while the old process still runs there.

    At first the machine is separated from all others. Once ``is_back`` is set, the machine reaches the broker, and the
    nodes that have met the new process and can therefore fence off the old process. The machine stays separated from
    vehicles, which know the new address, and from nodes that have met only the old process: nothing would tell these
    nodes that the old process is outdated (``docs/explanation/cluster.md``, *Fencing*).
    """

    def __init__(self, machine: str, knows_successor: Callable[[str], bool]) -> None:
        """``knows_successor``: whether the process on a machine has met the node's new process."""
        self.is_back = False
        self._machine = machine
        self._knows_successor = knows_successor

    def cuts(self, sender: str, receiver: str) -> bool:
        """Whether messages from one machine to the other are dropped."""
        if self._machine not in (sender, receiver) or sender == receiver:
            return False
        other = receiver if sender == self._machine else sender
        return not self.is_back or (other != BROKER and not self._knows_successor(other))


CLUSTER = "recarga"
_POLL_S = 0.05


class Machines:
    """Creates the machines of a simulated network, and moves nodes between machines.

    ``hosts`` holds each node's current machine, by node id; ``all`` holds every machine so far, by machine name.
    """

    def __init__(
        self,
        scenario: Scenario,
        city: City,
        folder: Path,
        shared: SharedServices,
        on_commit: Callable[[Host, float], None],
    ) -> None:
        """``folder`` gets each node's database. ``on_commit`` is called at each commit with its host and duration in
        seconds.
        """
        self._scenario = scenario
        self._city = city
        self._folder = folder
        self._shared = shared
        self._on_commit = on_commit
        self._profile = scenario.virtual.cpu_profile()
        self._cores = None if scenario.virtual.cores is None else Cores(scenario.virtual.cores)
        self._points_near = points_near(city)
        self.hosts = shared.hosts
        self.all: dict[str, Host] = {}
        self._starts = {node_id: id_epochs(shared.randomness.stream("ids", node_id)) for node_id in city.node_ids}
        for node_id in city.node_ids:
            self._add(node_id, 1, folder)

    def move(self, node_id: str, *, keeps_address: bool = False) -> Host:
        """Copy a node's database, as now on disk, to a new machine and start the node there. Returns the old machine.

        The node gets a new URL, or the old URL is assigned to the new machine. A process that was listening on the old
        machine continues there, but is never restarted.
        """
        old = self.hosts[node_id]
        if not old.is_listening:
            old.kill()
        old.retire()
        number = machine_number(old.machine) + 1
        folder = self._folder / machine_name(node_id, number)
        folder.mkdir()
        copied = old.disk.copy_to(folder, self._shared.randomness.stream("copy", machine_name(node_id, number)))
        new = self._add(node_id, number, folder, old.url if keeps_address else None)
        new.disk.witness.position = old.disk.witness.position
        if copied is not None:
            new.disk.counts[f"copy_{copied}"] += 1
        new.start_later()
        return old

    async def take_over(self, old: Host) -> None:
        """Wait for the lock as a standby does, and then serve at the same URL, from the same database.

        If the old process still exists by then, the old process stays, and the successor runs on a new machine.
        """
        while old.keeps_lock:  # noqa: ASYNC110 - waiting costs no time
            await asyncio.sleep(_POLL_S)
        if old.is_kept_down or old.is_retired:  # another fault has hit all processes of the node
            return
        if old.is_listening:  # the old process is alive, and has only lost its lock
            old.supersede()
            await old.disk.finished()
        else:
            old.kill()
        # Another fault may have retired the machine during the wait for its disk.
        if not old.is_running or old.is_retired:
            old.start_later(is_takeover=True)
            return
        successor = self._add(old.id, machine_number(old.machine) + 1, old.disk.database.path.parent, old.url)
        old.hand_over(successor)
        self._shared.addresses.forget(old.url, old)
        successor.start_later(is_takeover=True)

    def end(self, old: Host) -> None:
        """Kill the process on an old machine, and stop address lookups from returning the machine."""
        old.kill()
        self._shared.addresses.forget(old.url, old)

    def knows_successor_of(self, old: Host) -> Callable[[str], bool]:
        """Return a function that tells whether the node on a machine has met a later process than the one on
        ``old``.
        """
        epoch = old.node.actor.epoch if old.node is not None else 0

        def knows(machine: str) -> bool:
            host = self.all.get(machine)
            node = None if host is None else host.node
            return node is not None and node.membership.members.met(old.id) > epoch

        return knows

    def cpu_seconds(self) -> dict[str, float]:
        """Return the CPU seconds used so far by each node, each node's writer, one shared core, and the broker.

        A node's time is summed over all its machines. The result is empty if computing takes no time.
        """
        used: dict[str, float] = {}
        for host in self.all.values():
            if (cpu := host.disk.cpu) is not None:
                used[host.id] = used.get(host.id, 0.0) + cpu.busy_s
                used[host.id + WRITER_SUFFIX] = used.get(host.id + WRITER_SUFFIX, 0.0) + cpu.writer_busy_s
        if used and self._cores is not None:
            used[SHARED_CORES] = self._cores.busy_s
        if used:
            used[BROKER] = self._shared.broker.busy_s
        return used

    def collect_databases(self) -> None:
        """Move the databases of nodes that changed machines to where the audit expects them. All processes must have
        ended.
        """
        for host in self.hosts.values():
            database = host.disk.database.path
            if database.parent == self._folder or not database.parent.exists():
                continue
            # The write-ahead log goes with the old file: SQLite must not apply it to the new one.
            for replaced in sorted(self._folder.glob(f"{database.name}*")):
                replaced.unlink()
            for path in sorted(database.parent.glob(f"{database.name}*")):
                path.replace(self._folder / path.name)
            for number in range(2, machine_number(host.machine) + 1):
                if (folder := self._folder / machine_name(host.id, number)).exists():  # a standby's machine has none
                    rmtree(folder)

    def _add(self, node_id: str, number: int, folder: Path, url: str | None = None) -> Host:
        """Create a node's next machine with a new clock and disk, at ``url`` or else at the machine's default URL."""
        scenario = self._scenario
        shared = self._shared
        virtual = scenario.virtual
        randomness = shared.randomness
        limits = scenario.virtual.node_limits()
        machine = machine_name(node_id, number)
        clock = VirtualClock(
            shared.loop,
            int(scenario.time.start.timestamp() * 1000),
            randomness.stream("clock", machine),
            skew_ms=virtual.clock_skew_ms.draw(randomness.stream("skew", node_id)),
        )
        for fault in scenario.faults if number == 1 else ():
            if isinstance(fault, ClockJump) and fault.from_boot and fault.node == machine:  # the node's first machine
                clock.jump(fault.by_s * 1000)
        cpu = None
        if self._profile is not None:
            cpu = Cpu(shared.loop, node_id, self._profile, self._cores, self._points_near)
            shared.connections.cpus[machine] = cpu
        disk = VirtualDisk(
            shared.loop,
            shared.network.context,
            folder,
            node_id,
            virtual,
            randomness.stream("disk", machine),
            answer_retention_s=limits.answer_retention_s,
            cpu=cpu,
            starts=self._starts[node_id],
        )
        schedulers = own_schedulers(self._city, node_id)
        config = NodeConfig(node_id, cluster=CLUSTER, limits=limits, schedulers=schedulers)
        if scenario.network.companies:  # vehicles at points without a station are their own meters
            config = replace(config, metering=Metering.DRIVERS)
        if (keep_s := scenario.network.keep_history_s) is not None:
            config = replace(config, keep_history_s=keep_s, archive=self._folder / FOLDER)
        document = parse_document(orjson.dumps(self._city.files[node_id]).decode(), f"{node_id}.points.json")
        file = points_file_of(document)
        entries = [(entry.slug, entry.spec) for entry in file.entries]
        host = Host(config, entries, disk, clock, shared, machine=machine, url=url or url_of(machine))
        host.sites = file.sites
        host.catalog = file.catalog
        disk.on_commit = lambda takes_s: self._on_commit(host, takes_s)
        self.hosts[node_id] = self.all[machine] = host
        shared.addresses.assign(host.url, host)
        return host
