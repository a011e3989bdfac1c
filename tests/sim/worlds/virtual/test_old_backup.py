"""A node that restarts from an old backup is detected, and forged gossip causes no false alarm."""

import asyncio
from pathlib import Path

import orjson
import pytest

from nodes.cluster.membership.reason import Reason, ReasonCode
from nodes.domain.cluster import NodeState
from nodes.domain.commands import Reserve
from nodes.features.trips.responses import slug_of
from nodes.node import Node
from nodes.requests.actions import ReadPoint
from nodes.requests.request import Request
from nodes.responses.response import Response
from sim.scenario.faults import Crash, DiskSlow, GossipForge, GossipLoss, Restore
from sim.studies.explore.one_seed import play
from sim.studies.explore.task import Task
from sim.worlds.virtual.host import Host
from tests.sim.worlds.virtual.small_world import SmallWorld
from tests.support.waiting import until

MINUTE_MS = 60_000
OLD_S = 120
NO_SHOW_S = 30


def played(folder: Path, body: object, *settings: str) -> None:
    SmallWorld(folder, "virtual.limits.attest_events=1", *settings).play(body)  # type: ignore[arg-type]


def hosts(small: SmallWorld) -> tuple[Host, Host]:
    one, other = small.world.hosts.values()
    return one, other


def running(host: Host) -> Node:
    assert host.node is not None
    return host.node


async def ask(small: SmallWorld, asked: Host, owner: Host, hour: int | None = None) -> Response:
    """Read a point of the owner, or reserve it at that hour from now."""
    point_id = f"{owner.id}.{owner.entries[0][0]}"
    if hour is None:
        return await small.world.target.ask(asked.id, Request(point_id, ReadPoint()), 5_000)
    start_ms = owner.clock.now_ms() + hour * 60 * MINUTE_MS
    action = Reserve("ana", start_ms, start_ms + 30 * MINUTE_MS)
    return await small.world.target.ask(asked.id, Request(point_id, action, key=f"k{hour}"), 5_000)


def is_forked(response: Response) -> bool:
    return response.status == 503 and orjson.loads(response.body)["type"] == "urn:recarga:problem:forked"


async def set_back(small: SmallWorld, owner: Host) -> asyncio.Task[None]:
    """Let the owner acknowledge reservations after a backup, and restart it from the backup."""
    mend = small.world.fault_injector.begin(small.fault(Restore, kind="restore", node=owner.id, old_s=OLD_S))
    for hour in range(1, 4):
        assert (await ask(small, owner, owner, hour)).status == 201
    await asyncio.sleep(20)
    mending = asyncio.ensure_future(mend())
    await until(lambda: not owner.is_listening)
    await until(lambda: owner.is_listening)
    return mending


def test_a_node_on_an_old_backup_refuses_requests_until_the_right_database_is_back(
    tmp_path: Path, caplog: pytest.LogCaptureFixture
) -> None:
    """It would sell the same windows again."""

    async def body(small: SmallWorld) -> None:
        owner, other = hosts(small)
        mending = await set_back(small, owner)
        before = running(other).view.points[f"{owner.id}.{owner.entries[0][0]}"].version
        assert "has seen epoch" in (running(owner).forked or "")
        assert is_forked(await ask(small, owner, owner)), "reads too: what it would tell is old"
        assert is_forked(await ask(small, owner, owner, 1))
        assert is_forked(await ask(small, other, owner, 1))
        known = running(other).view.nodes[owner.id]
        assert known.shown == (NodeState.FORKED, Reason(ReasonCode.OLD_HISTORY, detail="as the node itself reports"))
        assert running(other).view.points[f"{owner.id}.{owner.entries[0][0]}"].version == before
        assert (await ask(small, other, other, 1)).status == 201, "the rest of the network goes on"
        await asyncio.sleep(OLD_S / 2)
        assert known.forked == "as the node itself reports", "anti-entropy gives the same reason"
        await mending
        assert running(owner).forked is None
        point = running(owner).actor.point(f"{owner.id}.{owner.entries[0][0]}")
        assert point is not None
        assert len(point.reservations) == 3, "what was acknowledged is there again"
        await until(lambda: known.shown[0] is NodeState.ALIVE)
        assert (await ask(small, other, owner, 5)).status == 201
        assert not running(other).view.may_be_outdated(owner.id)

    played(tmp_path, body)
    assert [record.levelname for record in caplog.records if "outdated copy" in record.message] == ["CRITICAL"]


def test_overdue_reservations_in_a_backup_do_not_hide_the_events_that_it_lacks(tmp_path: Path) -> None:
    """Each no-show would lengthen the journal to the position that the peer knows. A further start must not do so either."""

    async def body(small: SmallWorld) -> None:
        owner, _ = hosts(small)
        start_ms = owner.clock.now_ms()
        for slug, _spec in owner.entries:
            request = Request(f"{owner.id}.{slug}", Reserve(slug, start_ms, start_ms + 30 * MINUTE_MS), key=slug)
            assert (await small.world.target.ask(owner.id, request, 5_000)).status == 201
        backed_up_ver = running(owner).actor.journal.ver
        mend = small.world.fault_injector.begin(small.fault(Restore, kind="restore", node=owner.id, old_s=OLD_S))
        assert (await ask(small, owner, owner, 1)).status == 201
        await asyncio.sleep(NO_SHOW_S - 5)
        mending = asyncio.ensure_future(mend())
        await until(lambda: not owner.is_listening)
        await until(lambda: owner.is_listening)
        assert is_forked(await ask(small, owner, owner, 1))
        await small.world.fault_injector.begin(small.fault(Crash, kind="crash", node=owner.id))()
        assert is_forked(await ask(small, owner, owner, 1))
        assert running(owner).actor.journal.ver == backed_up_ver
        await mending

    played(tmp_path, body, f"network.terms.no_show_s={NO_SHOW_S}", "virtual.boot_s=10")


def test_a_node_on_an_old_backup_serves_until_a_peer_is_reachable(tmp_path: Path) -> None:
    """Availability comes first. The node's own gossip, which the broker has retained, makes it check again."""

    async def body(small: SmallWorld) -> None:
        owner, other = hosts(small)
        mend = small.world.fault_injector.begin(small.fault(Restore, kind="restore", node=owner.id, old_s=OLD_S))
        for hour in range(1, 4):
            assert (await ask(small, owner, owner, hour)).status == 201
        await asyncio.sleep(20)
        other.pause()
        mending = asyncio.ensure_future(mend())
        await until(lambda: not owner.is_listening)
        await until(lambda: owner.is_listening)
        assert running(owner).forked is None
        other.resume()
        await until(lambda: running(owner).forked is not None, within_s=OLD_S)
        assert is_forked(await ask(small, owner, owner))
        await mending

    played(tmp_path, body)


def test_a_backup_that_lacks_nothing_stays_with_what_the_node_has_acknowledged_on_it(tmp_path: Path) -> None:
    async def body(small: SmallWorld) -> None:
        owner, _ = hosts(small)
        mend = small.world.fault_injector.begin(small.fault(Restore, kind="restore", node=owner.id, old_s=OLD_S))
        mending = asyncio.ensure_future(mend())
        await until(lambda: not owner.is_listening)
        await until(lambda: owner.is_listening)
        assert (await ask(small, owner, owner, 1)).status == 201
        await mending
        point = running(owner).actor.point(f"{owner.id}.{owner.entries[0][0]}")
        assert point is not None
        assert len(point.reservations) == 1

    played(tmp_path, body)


def test_forged_gossip_stops_no_node_and_views_recover(tmp_path: Path) -> None:
    """Nodes ask each other before they believe it."""

    async def body(small: SmallWorld) -> None:
        mends = [
            small.world.fault_injector.begin(small.fault(GossipForge, kind="gossip_forge", per_s=5)),
            small.world.fault_injector.begin(small.fault(GossipLoss, kind="gossip_loss", share=0.5)),
        ]
        one, other = hosts(small)
        for hour in range(1, 4):
            await ask(small, one, other, hour)
            await asyncio.sleep(20)
        for mend in mends:
            await mend()
        assert running(one).rollback_detector.checks > 1
        await asyncio.sleep(25)
        for host in (one, other):
            for point_id, view in running(host).view.points.items():
                point = running(small.world.hosts[point_id.partition(".")[0]]).actor.point(point_id)
                assert point is not None
                assert view.version == (point.epoch, point.seq)
            assert running(host).forked is None
            assert {node.state for node in running(host).view.nodes.values()} == {NodeState.ALIVE}

    played(tmp_path, body)


def test_a_request_that_is_running_when_the_old_backup_is_detected_is_not_acknowledged(tmp_path: Path) -> None:
    """It would be lost with the copy. The key finds the outcome once the right database is back."""

    async def body(small: SmallWorld) -> None:
        owner, _ = hosts(small)
        small.world.fault_injector.begin(small.fault(DiskSlow, kind="disk_slow", node=owner.id, factor=50))
        asking = asyncio.ensure_future(ask(small, owner, owner, 1))
        await until(lambda: owner.disk.is_writing)
        running(owner).rollback_detector.forked = "a peer has seen more"  # as its check finds out
        response = await asking
        assert (response.status, slug_of(response)) == (504, "owner-timeout")
        assert is_forked(await ask(small, owner, owner, 1))

    played(tmp_path, body)


@pytest.mark.parametrize("is_restored", [True, False])
def test_a_single_lost_event_is_noticed_after_a_minute_and_a_crash_is_no_restore(tmp_path, is_restored):
    async def body(small):
        owner, other = hosts(small)
        begin = small.world.fault_injector.begin
        await asyncio.sleep(70)
        mend = begin(small.fault(Restore, kind="restore", node=owner.id, old_s=OLD_S)) if is_restored else None
        assert (await ask(small, owner, owner, 1)).status == 201
        await asyncio.sleep(60)
        mend = mend or begin(small.fault(Crash, kind="crash", node=owner.id))
        mending = asyncio.ensure_future(mend())
        await until(lambda: not owner.is_listening)
        await until(lambda: owner.is_listening)
        assert is_forked(await ask(small, owner, owner)) == is_restored
        await mending
        await asyncio.sleep(120)
        questions = running(other).anti_entropy.questions
        await asyncio.sleep(600)
        assert running(other).anti_entropy.questions == questions, "a quiet node is left alone"

    SmallWorld(tmp_path).play(body)


def test_an_exploration_makes_a_quiet_nodes_backup_lack_a_change_that_the_peers_have_confirmed(tmp_path: Path) -> None:
    """Otherwise the backup might lack only the changes of the last seconds, whose loss no node can notice."""
    scenario = {
        "name": "quiet",
        "time": {"duration_s": 30, "drain_s": 5},
        "network": {"nodes": 2, "points_per_node": 1},
        "fleet": {"vehicles": 1, "arrivals": [{"from_s": 0, "weight": 0}, {"from_s": 29, "weight": 1}]},
        "virtual": {"shuffle": True, "boot_s": 0.05, "limits": {"attest_events": 1}},
        "faults": [{"kind": "restore", "node": "server1", "at_s": 1, "for_s": 26, "old_s": 20}],
    }
    outcome = play(Task(1, scenario, swarm=False, folder=str(tmp_path / "run")))
    assert not outcome.failed
    log = (tmp_path / "run" / "nodes" / "nodes.log").read_text()
    assert "server1 refuses requests, because its database is an outdated copy" in log
