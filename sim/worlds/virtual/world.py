"""The simulated network as a whole: machines, network and broker. The counterpart of ``sim.worlds.local`` in virtual
time.
"""

import asyncio
from collections import Counter
from collections.abc import Awaitable, Callable, Iterable, Iterator
from contextlib import ExitStack, contextmanager
from functools import partial
from pathlib import Path
from random import Random
from typing import Any

from nodes.actors.strategies import MakeTransactions
from nodes.domain.point import Point
from nodes.util.hooks import Observers
from sim.city.city import City
from sim.engine.loop import VirtualLoop
from sim.engine.randomness import Randomness
from sim.scenario.faults import Fault, Move
from sim.scenario.schedules.plan import plan_faults
from sim.scenario.schema import Scenario
from sim.worlds.virtual.broker import VirtualBroker
from sim.worlds.virtual.checks.convergence import NotReadyError
from sim.worlds.virtual.checks.view_setbacks import OnSetback
from sim.worlds.virtual.connections import Connections
from sim.worlds.virtual.disk_contents import SentResponses
from sim.worlds.virtual.fault_injector import FaultInjector, InjectedFaults
from sim.worlds.virtual.feature import VirtualFeature
from sim.worlds.virtual.forger import Forger
from sim.worlds.virtual.host import Host, SharedServices
from sim.worlds.virtual.machines import CLUSTER, Machines
from sim.worlds.virtual.network import Addresses, Chance, Network
from sim.worlds.virtual.partners.proxy import Proxy
from sim.worlds.virtual.peers import VirtualTarget
from sim.worlds.virtual.received import ReceivedLog
from sim.worlds.virtual.stations.site_world import add_meters
from sim.worlds.virtual.strategies.attempts import Attempts
from sim.worlds.virtual.strategies.built_in import optimistic, row_lock
from sim.worlds.virtual.strategies.own_attempts import OwnAttempts
from sim.worlds.virtual.strategies.unserialised import Unserialised

_CALM_WARM_UP_S = 45.0
"""The last part of the warm-up, in which no node is killed. A node that is killed at each start would never get ready."""
_POLL_S = 0.1
_CRASH_AT_ANSWER_FACTOR = 5
"""Factor on the probability of a crash right after a response that is sent during a commit.

Such a crash reveals answers that report changes before the changes are durable.
"""


class VirtualWorld:
    """All simulated machines, the network between them, and the broker. ``folder`` gets each node's database."""

    def __init__(
        self,
        scenario: Scenario,
        city: City,
        folder: Path,
        loop: VirtualLoop,
        on_gauges: Callable[[str, list[dict[str, Any]]], None],
        on_copy: Callable[[str], None],
    ) -> None:
        """``on_gauges`` is called with a node's gauges when its process ends, ``on_copy`` with the key of each
        repeated request.
        """
        virtual = scenario.virtual
        randomness = Randomness(scenario.seed)
        self.missed_aims: list[Fault] = []
        """The faults that began without the moment at which they were aimed."""
        self.counts: Counter[str] = Counter()
        self.loop = loop
        self.on_death: Observers[[Host]] = Observers()
        """Called with the host of a process that is about to end."""
        self._on_gauges = on_gauges
        self._has_tabs = scenario.client.tab_share > 0
        self.network = Network(loop, virtual, Chance(scenario.seed, "network"))
        self.broker = VirtualBroker(self.network)
        self.injected_faults = InjectedFaults(virtual.buggify, randomness.stream("buggify"))
        self.connections = Connections(self.network)
        self.connections.on_copy = on_copy
        moving = (fault for fault in plan_faults(scenario) if isinstance(fault, Move))
        companies = {} if city.companies is None else city.companies.of_node
        self.proxy = Proxy(companies, randomness, loop.time)
        self.shared = SharedServices(
            loop=loop,
            network=self.network,
            connections=self.connections,
            broker=self.broker,
            virtual=virtual,
            randomness=randomness,
            buggify=self.injected_faults,
            hosts={},
            addresses=Addresses(randomness.stream("addresses")),
            unlisted=frozenset(fault.node for fault in moving if fault.address == "new"),
            on_death=self._report_death,
            transactions=_transactions(scenario, randomness.stream("own_strategy"), loop),
            companies=companies,
            proxy=self.proxy if companies else None,
            has_standbys=scenario.has_standbys,
        )
        self.connections.on_response = self._on_response
        self._commit_rng = randomness.stream("crash_at_commit")
        self._response_rng = randomness.stream("crash_at_answer")
        self._crash_share = virtual.crash_at_commit_share
        add_meters(city, scenario)
        self.outside_writes = self.shared.outside_writes
        self.machines = Machines(scenario, city, folder, self.shared, self._on_commit)
        self.hosts = self.machines.hosts
        self.sent_responses = SentResponses(lambda machine: self.machines.all[machine].disk.contents)
        self.connections.on_served = self.sent_responses.on_response
        self.connections.on_peer_request = self.sent_responses.on_request
        self.target = VirtualTarget(
            self.hosts, self.connections, Chance(scenario.seed, "repeats"), repeat_share=virtual.repeat_share
        )
        forger = Forger(self.broker, city, randomness, CLUSTER)
        self.fault_injector = FaultInjector(self.machines, self.network, self.broker, forger)

    def record_superseded(self, on_act: Callable[[str, str], None]) -> None:
        """Set the callback for acts of a process that has lost its lock.

        The callback gets the node's id and the act.
        """
        self.shared.on_superseded_act = on_act

    def record_view_setbacks(self, on_setback: OnSetback) -> None:
        """Set the callback for views that return to an older version."""
        self.shared.view_setback.add(on_setback)

    def record_received(self, log: ReceivedLog) -> None:
        """Record all responses to the fleet, MQTT messages, event streams and calls between nodes.

        Call before ``start``.
        """
        self.target.on_response = log.on_response
        self.broker.on_message = log.on_message
        self.shared.on_boot.add(log.watch)
        self.shared.on_peer_request = log.on_peer_request
        if self.shared.companies:
            self.shared.on_peer_response = log.on_peer_response

    async def start(self) -> None:
        """Start all nodes."""
        for host in self.hosts.values():
            host.start()

    async def wait_until_ready(self, within_s: float) -> None:
        """Wait until every node holds its share of the points. Raises ``NotReadyError``.

        The start is no part of the test, so lossy links stop losing if half of the time has passed.
        """
        total = sum(len(host.entries) for host in self.hosts.values())
        deadline_s = self.loop.time() + within_s
        while behind := [host.id for host in self.hosts.values() if not _has_its_share(host, len(self.hosts), total)]:
            if self.loop.time() > deadline_s:
                raise NotReadyError(f"{', '.join(behind)} did not learn of all {total} points within {within_s:.0f} s")
            self.network.is_healed = self.loop.time() > deadline_s - within_s / 2
            await asyncio.sleep(_POLL_S)
        self.network.is_healed = False

    async def set_up(self, features: Iterable[VirtualFeature]) -> None:
        """Let the features configure the nodes, and prepare the nodes' directories."""
        for feature in features:
            await feature.set_up()
        if self._has_tabs:  # directory nodes have their handovers, as in a network that has run for a while
            running = [(host, host.node) for host in self.hosts.values() if host.node is not None]
            await asyncio.gather(*(host.spawn(node.directory.prepare()) for host, node in running))

    async def inject(self, fault: Fault, hold: Callable[[], Awaitable[None]]) -> None:
        """Wait for the moment at which a fault is aimed, if any; begin the fault, wait for ``hold``, and end the fault."""
        if (aim := fault.aim) is not None:
            has_met = await self.shared.moments.wait_for(*aim)
            self.counts["aimed" if has_met else "aim_missed"] += 1
            if not has_met:
                self.missed_aims.append(fault)
        self.counts[fault.kind] += 1
        mend = self.fault_injector.begin(fault)
        await hold()
        await mend()

    @contextmanager
    def watching(self, node_id: str, point_ids: list[str]) -> Iterator[None]:
        """Context manager that subscribes a node to the updates for a browser tab with these points on its map.

        In a small network the subscription covers all points.
        """
        host = self.hosts[node_id]
        stack = ExitStack()
        if (node := host.node) is not None and host.is_listening:
            wanted = None if node.cells.holding.placement is None else point_ids
            host.call_in_process(stack.enter_context, node.watchers.watching(wanted))
        yield
        if host.node is node:
            host.call_in_process(stack.close)

    def heal(self, features: Iterable[VirtualFeature]) -> None:
        """End the safety phase: links lose nothing, no fault point fires, and no crash is aimed at commits."""
        self.network.is_healed = self.injected_faults.is_over = True
        self._crash_share = self.target.repeat_share = 0.0
        for feature in features:
            feature.heal()

    async def wait_until_listening(self, within_s: float = 120.0) -> None:
        """Wait until every node listens. Raises ``NotReadyError``."""
        deadline_s = self.loop.time() + within_s
        while missing := [host.id for host in self.hosts.values() if not host.is_listening]:
            if self.loop.time() > deadline_s:
                raise NotReadyError(f"{', '.join(missing)} did not restart within {within_s:.0f} s")
            await asyncio.sleep(_POLL_S)

    async def wait_until_cells_stay(self) -> None:
        """Wait until no node of a large network holds former cells. Giving these up marks views as stale for a moment."""
        hosts = self.hosts.values()
        deadline_s = self.loop.time() + max(host.limits.cell_overlap_ms for host in hosts) / 1000
        while self.loop.time() <= deadline_s:
            if all(host.node is None or not host.node.cells.holding.former for host in hosts):
                return
            await asyncio.sleep(1)

    async def members(self) -> list[tuple[str, list[dict[str, Any]]]]:
        """Return the membership list of every running node."""
        running = [host for host in self.hosts.values() if host.is_listening]
        return [(host.id, (await host.adapter.nodes()).json()["items"]) for host in running]

    def states_of(self, node_id: str) -> dict[str, str]:
        """Return the membership state that each serving node gives a node."""
        return {
            host.id: node.view.nodes[node_id].state.value
            for host in self.hosts.values()
            if (node := host.node) is not None and host.is_listening and node_id in node.view.nodes
        }

    async def visit_as_stranger(self, log: ReceivedLog) -> None:
        """Try to learn of other drivers at every running node."""
        for host in self.hosts.values():
            if host.is_listening and host.node is not None:
                await host.spawn(log.visit_as_stranger(host.node, host.adapter))

    async def stop(self) -> None:
        """Shut all nodes down gracefully. Their databases are complete afterwards."""
        for host in self.machines.all.values():
            await host.stop()
        self.machines.collect_databases()

    def abort(self) -> None:
        """End a run after an error. The databases hold only the durable data."""
        for host in self.machines.all.values():
            host.disk.drop()
            host.kill()
        self.machines.collect_databases()

    def points_of(self, node_id: str) -> list[Point]:
        """Return the points in a node's memory; none while the node is down."""
        node = self.hosts[node_id].node
        return [] if node is None else list(node.actor.points())

    def confirm_clocks(self) -> None:
        """Confirm each node's clock, as an operator does after the faults, so that no booking stays held."""
        for host in self.hosts.values():
            host.confirm_clock()

    def true_times_ms(self) -> dict[str, int]:
        """Return the true time of the events that clocks may have dated wrongly, by the text ``node epoch ver``."""
        return {event: at_ms for host in self.machines.all.values() for event, at_ms in host.true_times_ms.items()}

    def clocks_ms(self) -> dict[str, int]:
        """Return the time of each node's clock."""
        return {host.id: host.clock.now_ms() for host in self.hosts.values()}

    def figures(self, features: Iterable[VirtualFeature] = ()) -> dict[str, int]:
        """Return the counts of messages, faults, commits and process starts, and the counts of the features."""
        disks: Counter[str] = sum((host.disk.counts for host in self.machines.all.values()), Counter())
        counted = self.counts + self.network.counts + disks + Counter(messages=self.network.messages)
        starts = sum(host.starts for host in self.machines.all.values())
        counted.update(acknowledged_change=len(self.sent_responses.changes))
        for feature in features:
            counted.update(feature.figures())
        return {**dict(sorted(counted.items())), "starts": starts, "buggified": self.injected_faults.counts.total()}

    @property
    def _may_crash(self) -> bool:
        """Whether crashes are aimed at commits now. The scenario begins at time 0, and needs all nodes to be ready."""
        return self._crash_share > 0 and not -_CALM_WARM_UP_S < self.loop.time() < 0

    def _report_death(self, host: Host, gauges: list[dict[str, Any]]) -> None:
        self._on_gauges(host.id, gauges)
        self.on_death(host)

    def _on_commit(self, host: Host, takes_s: float) -> None:
        """Kill a node, with some probability, during or right after a commit, before the node can answer."""
        self.shared.moments.report(host, "commit")
        if self._may_crash and self._commit_rng.random() < self._crash_share:
            self.counts["crash_at_commit"] += 1
            delay_s = self._commit_rng.uniform(0, 1.2) * takes_s
            self.loop.call_later(delay_s, self._crash, host, context=self.network.context)

    def _on_response(self, machine: str) -> None:
        """Kill a node, with some probability, that has just sent a response during a commit."""
        host = self.machines.all[machine]
        share = self._crash_share * _CRASH_AT_ANSWER_FACTOR
        if self._may_crash and not host.is_retired and host.disk.is_writing and self._response_rng.random() < share:
            self.counts["crash_at_answer"] += 1
            self.loop.call_soon(self._crash, host, context=self.network.context)

    def _crash(self, host: Host) -> None:
        if host.is_running and not host.is_retired:
            host.kill()
            host.start_later()


def _transactions(scenario: Scenario, rng: Random, loop: VirtualLoop) -> MakeTransactions | None:
    """Return the factory of what plays the scenario's strategy in a node's process; None for the mailbox."""
    match scenario.network.strategy:
        case "mailbox":
            return None
        case "none":
            return Unserialised
        case "row_lock":
            return partial(Attempts, strategy=row_lock, rng=rng)
        case "optimistic":
            tries = scenario.virtual.node_limits().optimistic_tries
            return partial(Attempts, strategy=partial(optimistic, tries=tries), rng=rng)
        case address:
            return partial(OwnAttempts, address=address, rng=rng, loop=loop)


def _has_its_share(host: Host, nodes: int, points: int) -> bool:
    node = host.node
    if node is None or not host.is_listening:
        return False
    if (placement := node.cells.holding.placement) is None:
        return len(node.actor.points()) + len(node.view.points) >= points and nodes <= host.limits.small_network_nodes
    view = node.view
    is_loaded = all(node.loaded == view.area for node in view.nodes.values())
    return len(placement.members) == nodes and node.cells.holding.is_settled and is_loaded
