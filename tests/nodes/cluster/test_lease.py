"""The lease of a process with standbys, and what a node does without it."""

import asyncio
from collections.abc import Sequence
from contextvars import copy_context
from pathlib import Path
from random import Random

import pytest
from simpy import Environment

from nodes.cluster.gossip.topics import validity_topic
from nodes.cluster.lease import Lease
from nodes.config import Limits, NodeConfig
from nodes.domain.commands import ReportFault
from nodes.domain.point import Location, PointSpec
from nodes.errors import Draining, PeerUnreachable, StoreError, StoreFailed
from nodes.features.stations.ocpp.schemas import Version
from nodes.node import Node
from nodes.ports import BusListener, Message
from nodes.requests.actions import ReadPoint
from nodes.requests.request import Request
from nodes.responses.response import Response
from nodes.util.supervisor import Supervisor
from nodes.util.trusted_clock import TrustedClock
from sim.engine.loop import VirtualLoop
from sim.scenario.virtual import Virtual
from sim.worlds.virtual.clock import VirtualClock
from sim.worlds.virtual.disk import VirtualDisk
from sim.worlds.virtual.store import VirtualStore
from tests.nodes.manual_clock import ManualClock, run_ready_tasks
from tests.nodes.runtime.standbys import Lock

LIMITS = Limits()


async def started(clock: ManualClock, lost: list[StoreError]) -> tuple[Lease, Lock]:
    lease = Lease(lock := Lock(), clock, LIMITS, Supervisor())
    await lease.start(lost.append)
    await run_ready_tasks()
    return lease, lock


def test_a_lease_ends_before_a_standby_takes_over() -> None:
    assert LIMITS.lease_renewal_s < LIMITS.lease_s < LIMITS.takeover_silence_s


@pytest.mark.parametrize(("late_s", "is_valid"), [(7.9, True), (8.1, False)])
async def test_a_lease_counts_from_when_its_renewal_was_sent(late_s: float, is_valid: bool) -> None:
    """A confirmation that has waited in a frozen process's socket is worth nothing. The next one is."""
    clock = ManualClock()
    lost = list[StoreError]()
    lease, lock = await started(clock, lost)
    lock.responses.clear()
    await clock.advance(LIMITS.lease_renewal_s + late_s)
    assert not lease.is_valid
    lock.responses.set()
    await run_ready_tasks()
    assert lease.is_valid is is_valid
    await clock.advance(LIMITS.lease_renewal_s)
    assert (lease.is_valid, lost) == (True, [])
    await lease.release()
    assert (lease.is_valid, lock.is_released) == (False, True)


async def test_a_suspend_ends_the_lease_although_no_timer_has_fired() -> None:
    now_s = [0.0]
    lease = Lease(Lock(), ManualClock(), LIMITS, Supervisor(), lambda: now_s[0])
    await lease.start(print)
    lease.check()
    now_s[0] += LIMITS.lease_s
    with pytest.raises(Draining, match="lease"):
        lease.check()
    await lease.release()


async def test_a_lost_lock_ends_the_lease_at_once() -> None:
    clock = ManualClock()
    lost = list[StoreError]()
    lease, lock = await started(clock, lost)
    lock.error = StoreFailed("the database", "the server ended the connection")
    await clock.advance(LIMITS.lease_renewal_s)
    assert (lease.is_valid, lost) == (False, [lock.error])


async def test_a_renewal_is_not_awaited_for_ever() -> None:
    clock = ManualClock()
    lost = list[StoreError]()
    lease, lock = await started(clock, lost)
    lock.responses.clear()
    await clock.advance(LIMITS.lease_patience_s)
    assert not lost
    await clock.advance(LIMITS.lease_renewal_s)
    lock.responses.set()
    await clock.advance(LIMITS.lease_s)
    assert not lease.is_valid
    assert ["synchronous standby" in str(error) for error in lost] == [True]


class Outside:
    """Broker, peers and a station: notes all that the node sends."""

    def __init__(self) -> None:
        self.sent: list[str] = []
        self.closed: list[int] = []

    async def start(self, listener: BusListener, subscriptions: Sequence[str]) -> None:
        listener.will()
        listener.on_connected()

    async def set_subscriptions(self, subscriptions: Sequence[str]) -> None:
        pass

    async def publish(self, *messages: Message) -> None:
        self.sent += [message.topic for message in messages]

    async def stop(self) -> None:
        pass

    async def ask(self, node_id: str, url: str, request: Request, timeout_ms: int) -> Response:
        self.sent.append(node_id)
        raise PeerUnreachable(node_id, "it is down")

    def send(self, text: str) -> None:
        self.sent.append(text)

    def close(self, code: int = 0, reason: str = "") -> asyncio.Future[None]:
        self.closed.append(code)
        done = asyncio.get_running_loop().create_future()
        done.set_result(None)
        return done


@pytest.mark.parametrize("has_standby", [True, False])
def test_a_node_answers_and_sends_only_with_its_lease(tmp_path: Path, has_standby: bool) -> None:
    """Also what needs no write. It says that it leaves only if nobody takes over."""
    loop = VirtualLoop(Environment())  # type: ignore[abstract]

    async def story() -> None:
        clock = VirtualClock(loop, 1_777_878_000_000, Random(1))
        lock = Lock()
        outside = Outside()
        disk = VirtualDisk(loop, copy_context(), tmp_path, "server1", Virtual(), Random(1), answer_retention_s=86_400)
        supervisor = Supervisor()
        lease = Lease(lock, clock, LIMITS, supervisor.child())
        await lease.start(print)
        node = Node(
            NodeConfig("server1"),
            TrustedClock(clock),
            VirtualStore(disk),
            outside,
            outside,
            url="http://a",
            lease=lease,
            supervisor=supervisor,
        )
        node.view.configure("server2", "http://b")
        await node.import_points([("p1", PointSpec("Centro", Location(), 22_000, None, 1_000))])
        await node.start()
        node.start_probing()
        keyed = Request("server1.p1", ReportFault("broken"), key="k")
        assert (await node.handle(keyed)).status == 200
        station = node.stations.connect("CP1", Version.V1_6, outside)

        lock.responses.clear()
        await asyncio.sleep(LIMITS.lease_s + 0.1)
        outside.sent.clear()
        for request in (keyed, Request("server1.p1", ReadPoint()), Request("server2.p1", ReadPoint())):
            with pytest.raises(Draining):
                await node.handle(request)
        station.receive('[2,"1","BootNotification",{"chargePointVendor":"a","chargePointModel":"b"}]')
        await asyncio.sleep(30)
        assert (outside.sent, set(outside.closed)) == ([], {1013})

        lock.responses.set()
        await asyncio.sleep(25)
        assert (await node.handle(keyed)).status == 200
        assert "server2" in outside.sent
        assert validity_topic("server1") in outside.sent

        outside.sent.clear()
        lock.has_standby = has_standby
        await node.stop()
        disk.close()
        assert lock.is_released
        assert any("death" in topic for topic in outside.sent) is not has_standby

    loop.run_until_complete(story())
