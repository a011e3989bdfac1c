"""Fault injection: how each kind of fault begins and ends, and rare behaviour provoked in the nodes' code (buggify)."""

import asyncio
from collections import Counter
from collections.abc import Awaitable, Callable, Iterator, Sequence
from contextlib import contextmanager
from functools import partial, singledispatchmethod
from random import Random

from sim.scenario.faults import (
    BrokerCrash,
    BrokerPause,
    ClockDrift,
    ClockJump,
    CpuSlow,
    Crash,
    Delay,
    DiskFull,
    DiskSlow,
    Duplicate,
    Failover,
    Fault,
    GossipForge,
    GossipLoss,
    GossipRepeat,
    Loss,
    Move,
    OneWay,
    Partition,
    Pause,
    Reorder,
    Restore,
    StoreLock,
    Takeover,
)
from sim.worlds.virtual.broker import VirtualBroker
from sim.worlds.virtual.forger import Forger
from sim.worlds.virtual.host import Host
from sim.worlds.virtual.machines import FencedOffHost, Machines
from sim.worlds.virtual.network import Disturbance, Network

Mend = Callable[[], Awaitable[None]]

_POLL_S = 0.05
_RESTART_TIMEOUT_S = 600.0


class FaultInjector:
    """Injects a scenario's faults into the simulated network.

    ``begin`` starts a fault and returns the function that ends the fault. Faults of the same kind on the same node may
    overlap. The effect then lasts until the last of these faults ends.
    """

    def __init__(self, machines: Machines, network: Network, broker: VirtualBroker, forger: Forger) -> None:
        self._machines = machines
        self._hosts = machines.hosts
        self._network = network
        self._broker = broker
        self._forger = forger
        self.on_freeze: Callable[[str], None] = lambda _: None
        """Called with the machine's name when its process freezes before a takeover."""
        self._holders: dict[tuple[str, str], int] = {}

    @singledispatchmethod
    def begin(self, fault: Fault) -> Mend:
        """Start a fault. Returns a coroutine function for ending the fault."""
        raise AssertionError(f"no fault: {fault}")

    @begin.register
    def _crash(self, fault: Crash) -> Mend:
        host = self._hosts[fault.node]
        self._acquire("crash", fault.node)
        host.is_kept_down = True
        node = host.node
        if fault.graceful:
            host.terminate()
        else:
            host.kill()

        async def mend() -> None:
            await _until(lambda: node is None or host.node is not node)  # a graceful stop may outlast the fault
            if self._release("crash", fault.node):
                host.is_kept_down = False
                host.start_later()
                await _until(lambda: host.is_listening or host.is_kept_down)

        return mend

    @begin.register
    def _takeover(self, fault: Takeover) -> Mend:
        old = self._hosts[fault.node]
        if old.is_being_replaced:
            return partial(self._until_served, fault.node)
        old.is_being_replaced = True
        {"kill": Host.kill, "stop": Host.terminate, "freeze": Host.pause}[fault.after](old)
        if fault.after == "freeze":
            self.on_freeze(old.machine)
        standby = asyncio.create_task(self._machines.take_over(old))
        standby.add_done_callback(lambda _: setattr(old, "is_being_replaced", False))

        async def mend() -> None:
            if fault.after == "freeze":
                old.resume()
                if old.keeps_lock:
                    standby.cancel()
            await asyncio.wait([standby])
            if not standby.cancelled():
                standby.result()
            if old.is_superseded:
                await _until(lambda: not old.is_superseded)
                self._machines.end(old)
            await self._until_served(fault.node)

        return mend

    async def _until_served(self, node_id: str) -> None:
        await _until(lambda: self._hosts[node_id].is_listening or self._hosts[node_id].is_kept_down)

    @begin.register
    def _failover(self, fault: Failover) -> Mend:
        """Simulate a database failover: every serving process loses its database and exits.

        The next processes start only after the leases have run out.
        """
        mends = [self._crash(Crash(kind="crash", node=node_id, at_s=fault.at_s)) for node_id in self._hosts]

        async def mend() -> None:
            await asyncio.sleep(max(host.limits.lease_s for host in self._hosts.values()))
            await asyncio.gather(*(mend() for mend in mends))

        return mend

    @begin.register
    def _pause(self, fault: Pause) -> Mend:
        host = self._hosts[fault.node]
        self._acquire("pause", fault.node)
        host.pause()

        async def mend() -> None:
            if self._release("pause", fault.node):
                host.resume()

        return mend

    @begin.register
    def _broker_crash(self, _: BrokerCrash) -> Mend:
        self._acquire("crash", "broker")
        self._broker.crash()

        async def mend() -> None:
            if self._release("crash", "broker"):
                self._broker.start()

        return mend

    @begin.register
    def _broker_pause(self, _: BrokerPause) -> Mend:
        self._acquire("pause", "broker")
        self._broker.hang()

        async def mend() -> None:
            if self._release("pause", "broker"):
                self._broker.wake()

        return mend

    @begin.register(Partition)
    @begin.register(OneWay)
    def _cut(self, fault: Partition | OneWay) -> Mend:
        self._network.faults.append(fault)
        self._broker.cut()

        async def mend() -> None:
            self._network.faults.remove(fault)
            self._broker.uncut()

        return mend

    @begin.register(Loss)
    @begin.register(Delay)
    @begin.register(Duplicate)
    @begin.register(Reorder)
    def _disturb(self, fault: Disturbance) -> Mend:
        self._network.faults.append(fault)

        async def mend() -> None:
            self._network.faults.remove(fault)

        return mend

    @begin.register
    def _disk_slow(self, fault: DiskSlow) -> Mend:
        disk = self._hosts[fault.node].disk
        disk.slowness *= fault.factor

        async def mend() -> None:
            disk.speed_up(fault.factor)

        return mend

    @begin.register
    def _cpu_slow(self, fault: CpuSlow) -> Mend:
        cpu = self._hosts[fault.node].disk.cpu
        assert cpu is not None  # the scenario refuses this fault without a CPU profile
        cpu.seconds_per_us *= fault.factor

        async def mend() -> None:
            cpu.seconds_per_us /= fault.factor

        return mend

    @begin.register
    def _disk_full(self, fault: DiskFull) -> Mend:
        host = self._hosts[fault.node]
        self._acquire("disk_full", fault.node)
        host.disk.is_full = True

        async def mend() -> None:
            if self._release("disk_full", fault.node):
                host.disk.is_full = False

        return mend

    @begin.register
    def _store_lock(self, fault: StoreLock) -> Mend:
        disk = self._hosts[fault.node].disk
        disk.locks += 1

        async def mend() -> None:
            disk.locks -= 1

        return mend

    @begin.register
    def _restore(self, fault: Restore) -> Mend:
        backed_up = self._hosts[fault.node]
        backed_up.disk.back_up()

        async def mend() -> None:
            host = self._hosts[fault.node]
            # A standby has the same database, a moved node not.
            if host.disk.database.path != backed_up.disk.database.path:
                host = backed_up
            with _kept_down(host):
                is_outdated = host.disk.lose(fault.loses)
            await asyncio.sleep(fault.old_s)
            with _kept_down(host):
                # A node rightly serves on a backup that lacks nothing, so that backup has become the right database.
                if is_outdated:
                    host.disk.restore_current()
            await asyncio.sleep(fault.old_s)

        return mend

    @begin.register
    def _move(self, fault: Move) -> Mend:
        old = self._machines.move(fault.node, keeps_address=fault.address == "kept")
        cut = FencedOffHost(old.machine, self._machines.knows_successor_of(old))
        self._network.cuts.append(cut)
        self._broker.cut()
        if fault.paused:
            old.pause()

        async def mend() -> None:
            cut.is_back = True
            self._broker.uncut()
            old.resume()
            await asyncio.sleep(fault.old_s)
            self._machines.end(old)
            self._network.cuts.remove(cut)

        return mend

    @begin.register
    def _clock_jump(self, fault: ClockJump) -> Mend:
        clock = self._hosts[fault.node].clock
        if not fault.from_boot:  # or else ``Machines`` has set the clock
            clock.jump(fault.by_s * 1000)

        async def mend() -> None:
            clock.jump(-fault.by_s * 1000)

        return mend

    @begin.register
    def _clock_drift(self, fault: ClockDrift) -> Mend:
        clock = self._hosts[fault.node].clock
        clock.drift(fault.ppm)

        async def mend() -> None:
            clock.correct()

        return mend

    @begin.register
    def _gossip_loss(self, fault: GossipLoss) -> Mend:
        self._broker.loss_share += fault.share

        async def mend() -> None:
            self._broker.loss_share = max(0.0, self._broker.loss_share - fault.share)

        return mend

    @begin.register
    def _gossip_repeat(self, fault: GossipRepeat) -> Mend:
        self._broker.repeat_share += fault.share

        async def mend() -> None:
            self._broker.repeat_share = max(0.0, self._broker.repeat_share - fault.share)

        return mend

    @begin.register
    def _gossip_forge(self, fault: GossipForge) -> Mend:
        forging = asyncio.create_task(self._forger.forge(fault.per_s))

        async def mend() -> None:
            forging.cancel()

        return mend

    def _acquire(self, what: str, host_id: str) -> None:
        self._holders[what, host_id] = self._holders.get((what, host_id), 0) + 1

    def _release(self, what: str, host_id: str) -> bool:
        """Count one fault as ended. Return whether no other fault of this kind is active on the host."""
        self._holders[what, host_id] -= 1
        return self._holders[what, host_id] == 0


async def _until(is_reached: Callable[[], bool]) -> None:
    """Wait for a process to start or end. If a node never restarts, the liveness phase reports it."""
    now_s = asyncio.get_running_loop().time
    until_s = now_s() + _RESTART_TIMEOUT_S
    while not is_reached() and now_s() <= until_s:  # noqa: ASYNC110 - waiting costs no time
        await asyncio.sleep(_POLL_S)


_FIRE_SHARE = 0.25
"""Probability that an active fault point fires, as in FoundationDB."""


class InjectedFaults:
    """The ``Buggify`` port. ``places`` are the active fault points. After ``is_over`` is set, none fires."""

    def __init__(self, places: Sequence[str], rng: Random) -> None:
        self.counts: Counter[str] = Counter()
        self.is_over = False
        self._places = frozenset(places)
        self._rng = rng

    def __call__(self, place: str) -> bool:
        """Draw whether the fault point ``place`` fires this time, and count each firing."""
        if self.is_over or place not in self._places or self._rng.random() >= _FIRE_SHARE:
            return False
        self.counts[place] += 1
        return True


@contextmanager
def _kept_down(host: Host) -> Iterator[None]:
    """Kill a host's node, and start the node again after the block."""
    host.is_kept_down = True
    host.kill()
    yield
    host.is_kept_down = False
    host.start_later()
