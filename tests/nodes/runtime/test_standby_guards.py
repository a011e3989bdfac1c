"""What a process with ``--standby`` does without its lease. It wins its election at once, and serves from SQLite."""

import asyncio
from unittest.mock import AsyncMock, Mock

import aiohttp
import pytest
from aiohttp import web
from aiohttp.test_utils import RawTestServer
from sqlalchemy import make_url

from nodes.cluster.lease import Lease
from nodes.config import NodeConfig
from nodes.features.points_files import PointsFile
from nodes.runtime.assembly import Settings
from nodes.runtime.standby import Standby
from nodes.store.postgres.election import Election
from nodes.store.sql_store import SqlStore
from nodes.util.supervisor import Supervisor
from tests.nodes.manual_clock import ManualClock, run_ready_tasks
from tests.nodes.running import running_node
from tests.nodes.runtime.standbys import NOWHERE, PATIENT, Lock

STANDBY = {"database": make_url(NOWHERE), "standby": True, "limits": PATIENT}


class WonLock(Lock):
    """In place of the session at PostgreSQL that holds the lock."""

    admission = None
    standbys = 0
    is_new = follows_serving = False
    lease: Lease


@pytest.fixture
def lock(tmp_path, monkeypatch):
    won = WonLock()
    start = Lease.start
    won.url = tmp_path

    async def win(_election):
        return won

    async def start_lease(lease, on_lost):
        won.lease = lease
        await start(lease, on_lost)

    async def open_later(*_):
        """Only PostgreSQL can be opened in a thread."""

    monkeypatch.setattr(Election, "win", win)
    monkeypatch.setattr(Lease, "start", start_lease)
    monkeypatch.setattr(SqlStore, "open_ahead", open_later)
    return won


async def test_without_the_lease_a_process_answers_as_a_standby(tmp_path, lock, monkeypatch):
    monkeypatch.setattr(Election, "is_able", True)  # as just after a takeover
    paths = ("/healthz", "/readyz", "/availablez", "/v1/points", "/v1/nodes", "/v1/stations")
    async with running_node(tmp_path, **STANDBY) as client:
        assert [(await client.get(path)).status for path in paths] == [200] * 6
        lock.lease.revoke()
        assert [(await client.get(path)).status for path in paths] == [200] + [503] * 5
        assert "recarga_standby 1.0" in (await client.get("/metrics")).body


async def test_a_frame_that_was_queued_with_the_lease_is_not_sent_without_it(tmp_path, lock, monkeypatch):
    async with running_node(tmp_path, **STANDBY) as client:
        monkeypatch.setattr(client.node.stations, "connect", connect := Mock(wraps=client.node.stations.connect))
        async with client.session.ws_connect(f"{client.url}/ocpp/CP1", protocols=["ocpp1.6"]) as station:
            await station.send_json([2, "1", "BootNotification", {"chargePointVendor": "a", "chargePointModel": "b"}])
            assert (await station.receive_json())[:2] == [3, "1"]
            _, _, link, *_ = connect.call_args.args
            link.send('[2,"2","Reset",{"type":"Hard"}]')
            lock.lease.revoke()
            heard = await station.receive()
            assert (heard.type, heard.data) == (aiohttp.WSMsgType.CLOSE, 1013)


def standby_at(url=None):
    config = NodeConfig("server1", limits=PATIENT)
    return Standby(Settings(config, database=make_url(NOWHERE), url=url), lambda: PointsFile([], ""), Supervisor())


@pytest.mark.parametrize(("is_able", "status"), [(True, 200), (False, 503)])
async def test_a_waiting_process_is_available_only_if_it_could_take_over(monkeypatch, is_able, status):
    monkeypatch.setattr(Election, "is_able", is_able)
    sent = asyncio.Queue()
    await standby_at()({"type": "http", "method": "GET", "path": "/availablez"}, None, sent.put)
    assert sent.get_nowait()["status"] == status


def stop_requested():
    (requested := asyncio.Event()).set()
    return requested


@pytest.mark.parametrize(
    ("is_empty", "status", "node_id", "serves"),
    [
        (True, 200, "server1", False),
        (False, 200, "server1", True),
        (True, 503, "server1", True),
        (True, 200, "server2", True),
    ],
)
async def test_an_empty_database_is_not_served_beside_a_process_that_is_ready(lock, is_empty, status, node_id, serves):
    async def readyz(_request):
        return web.Response(status=status, text=f'{{"node":"{node_id}"}}')

    lock.is_new = is_empty
    async with RawTestServer(readyz) as other:
        standby = standby_at(str(other.make_url("/")))
        standby._election.has_waited = True
        assert await standby.wait(stop_requested()) == serves
    assert lock.is_released != serves
    await lock.lease.release()


async def test_a_standby_waits_until_it_is_told_to_stop(monkeypatch):
    monkeypatch.setattr(Election, "win", lambda _: asyncio.Event().wait())
    monkeypatch.setattr("nodes.runtime.standby._POINTS_CHECK_S", 0)
    waiting = asyncio.create_task(standby_at().wait(stop := asyncio.Event()))
    await run_ready_tasks()
    assert not waiting.done()
    stop.set()
    await run_ready_tasks()
    assert waiting.result() is False


async def test_no_webhook_is_posted_without_the_lease(lock):
    standby = standby_at()
    receiver = AsyncMock()
    await standby.wait(asyncio.Event())
    (leased,) = standby.leased([receiver])
    await leased.post("with", "{}")
    await lock.lease.release()
    await leased.post("without", "{}")
    receiver.post.assert_awaited_once_with("with", "{}")


async def test_a_renewal_that_is_confirmed_after_the_lease_was_given_up_does_not_revive_it():
    clock = ManualClock()
    slow = Lock()
    lost = []
    lease = Lease(slow, clock, PATIENT, Supervisor())
    slow.answers.clear()
    starting = asyncio.create_task(lease.start(lost.append))
    await run_ready_tasks()
    await clock.advance(PATIENT.lease_patience_s)
    slow.answers.set()
    await starting
    assert (len(lost), lease.is_valid) == (1, False)
    await lease.release()
