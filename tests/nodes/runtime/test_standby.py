"""Several processes of one node on a real PostgreSQL: killed, frozen, stopped, and without their database."""

import asyncio
import json
import signal
import sys
from collections.abc import AsyncIterator, Callable
from contextlib import AsyncExitStack
from pathlib import Path
from typing import Any
from unittest.mock import AsyncMock, Mock

import aiohttp
import psycopg
import pytest
from aiohttp import web
from aiohttp.test_utils import RawTestServer
from sqlalchemy import make_url

from bench.postgres import Postgres, Unavailable
from nodes.cluster.lease import Lease
from nodes.config import Limits, NodeConfig
from nodes.errors import ConfigError, NotServing
from nodes.features.points_files import PointsFile
from nodes.runtime.assembly import Settings
from nodes.runtime.process import running
from nodes.runtime.standby import Standby
from nodes.store.postgres.election import Election
from nodes.store.postgres.url import parameters
from nodes.store.sql_store import SqlStore
from nodes.util.documents import DocumentError
from nodes.util.hooks import Hook
from nodes.util.supervisor import Supervisor
from sim.worlds.postgres import replicated
from sim.worlds.process import free_port
from tests.nodes.manual_clock import ManualClock, run_ready_tasks
from tests.nodes.node_process import started
from tests.nodes.running import POINT, running_node
from tests.nodes.runtime.standbys import NOWHERE, PATIENT, Lock, Process
from tests.support.tcp_server import tcp_server
from tests.support.waiting import until

PLACED = POINT | {"location": {"lat": -8.0, "lon": -34.9}}


@pytest.fixture
async def start(tmp_path_factory: pytest.TempPathFactory) -> AsyncIterator[Callable[[str], Any]]:
    """Starts a process with ``--standby``, which listens when this returns."""
    async with AsyncExitStack() as stack, aiohttp.ClientSession() as http:

        async def start_one(url: str) -> Process:
            command = [sys.executable, "-m", "nodes", "node", "--id", "server1", "--port", "0", "--json"]
            env = {
                "RECARGA_DATABASE_URL": url,
                "RECARGA_STANDBY": "1",
                "RECARGA_DATA": str(tmp_path_factory.mktemp("data")),
            }
            return Process(*await stack.enter_async_context(started(command, env)), http)

        yield start_one


async def first_ready(*processes: Process) -> tuple[Process, Process]:
    """Return the one of two that takes over, and the other."""
    async with asyncio.timeout(90):
        while True:
            for one, other in (processes, processes[::-1]):
                if (await one.ask("GET", "/readyz"))[0] == 200:
                    await one.ready()
                    return one, other
            await asyncio.sleep(0.05)


async def test_it_is_refused_without_postgresql(tmp_path: Path) -> None:
    with pytest.raises(ConfigError, match="--standby needs PostgreSQL"):
        async with running(Settings(NodeConfig("server1"), port=0, data=tmp_path, standby=True)):
            pass


async def test_a_bad_points_file_is_an_error_before_it_waits(tmp_path: Path) -> None:
    (points := tmp_path / "points.json").write_text('{"points": [{"id": "a", "max_power_w": "much"}]}')
    with pytest.raises(DocumentError):
        async with running(
            Settings(NodeConfig("server1"), port=0, database=make_url(NOWHERE), points=points, standby=True)
        ):
            pass


@pytest.mark.long
async def test_it_waits_for_a_database_that_is_down_and_ends_when_told(start: Callable[[str], Any]) -> None:
    waiting: Process = await start(NOWHERE)
    assert (await waiting.ask("GET", "/healthz"))[0] == 200
    status, body = await waiting.ask("GET", "/readyz")
    assert (status, body["status"]) == (503, "standby")
    async with waiting.http.get(f"{waiting.url}/metrics") as response:
        assert "recarga_standby 1.0" in await response.text()
    async with waiting.http.post(f"{waiting.url}/v1/reservations", json={}) as response:
        assert (response.status, response.headers["Retry-After"]) == (503, "1")
        assert (await response.json(content_type=None))["outcome"] == "none"
    with pytest.raises(aiohttp.WSServerHandshakeError, match="503"):
        await waiting.http.ws_connect(f"{waiting.url}/ocpp/CP1", protocols=["ocpp1.6"])
    waiting.process.terminate()
    code, errors = await waiting.ended()
    assert (code, errors.count("the standby keeps trying")) == (0, 1), errors


@pytest.mark.long
async def test_processes_take_over_after_a_kill_a_freeze_and_a_stop(
    new_database: Callable[[], str], start: Callable[[str], Any]
) -> None:
    """Nothing is lost, and the one that wakes answers neither a driver nor a station."""
    url = new_database()
    first: Process = await start(url)
    assert await first.ready() == 1
    others = await asyncio.gather(start(url), start(url))
    assert (await first.ask("POST", "/v1/points", {"id": "a", **POINT}))[0] == 201
    granted = [await first.reserve(0)]
    assert [(await each.reserve(1))[0] for each in others] == [503, 503]

    first.process.kill()
    second, third = await first_ready(*others)
    granted.append(await second.reserve(1))
    station = await second.http.ws_connect(f"{second.url}/ocpp/CP1", protocols=["ocpp1.6"])
    boot = ["BootNotification", {"chargePointVendor": "a", "chargePointModel": "b"}]
    await station.send_json([2, "1", *boot])
    assert (await station.receive_json())[:2] == [3, "1"]

    second.process.send_signal(signal.SIGSTOP)
    fourth: Process = await start(url)
    third, fourth = await first_ready(third, fourth)
    granted.append(await third.reserve(2))
    late = [
        second.reserve(1),
        second.reserve(9),
        second.ask("GET", "/v1/points/server1.a"),
        second.ask("GET", "/readyz"),
    ]
    responses = asyncio.gather(*late, return_exceptions=True)
    await station.send_json([2, "2", "Authorize", {"idTag": "ANA1"}])
    assert (await third.ask("GET", "/readyz"))[0] == 200  # meanwhile those have been sent
    second.process.send_signal(signal.SIGCONT)
    assert all(isinstance(each, aiohttp.ClientError) or each[0] == 503 for each in await responses)  # type: ignore[index]
    assert (await station.receive()).type is not aiohttp.WSMsgType.TEXT
    await station.close()
    assert (await second.ended())[0] == 1

    async with third.http.get(f"{third.url}/v1/events") as stream:
        assert stream.status == 200
        third.process.terminate()
        assert await fourth.ready() == 4
    code, errors = await third.ended()
    assert (code, errors.count("this one takes over")) == (0, 1), errors
    assert [status for status, _ in granted] == [201] * 3
    assert [await fourth.reserve(hour) for hour in range(3)] == granted
    assert (await fourth.reserve(9))[0] == 201
    async with fourth.http.get(f"{fourth.url}/metrics") as response:
        assert "recarga_standby 0.0" in await response.text()


@pytest.mark.long
async def test_a_failover_of_the_database_loses_nothing(start: Callable[[str], Any]) -> None:
    with replicated(shared_buffers="32MB") as pair:
        if isinstance(pair, Unavailable):
            pytest.skip(pair.reason)
        url = pair.new_database("failover")
        first: Process = await start(url)
        await first.ready()
        assert (await first.ask("POST", "/v1/points", {"id": "a", **POINT}))[0] == 201
        granted = await first.reserve(0)
        pair.primary.crash()
        assert (await first.ended())[0] == 1
        second: Process = await start(url)
        assert (await second.ask("GET", "/readyz"))[0] == 503
        pair.promote()
        assert await second.ready() == 2
        assert await second.reserve(0) == granted
        assert (await second.reserve(1))[0] == 201


@pytest.mark.long
@pytest.mark.parametrize(("edit", "name"), [("Renamed", "Renamed"), (["a list"], "Centro 1")], ids=["valid", "invalid"])
async def test_a_handover_takes_the_present_points_file_and_waits_for_no_peer(
    postgres_server: Postgres, new_database: Callable[[], str], tmp_path: Path, edit: object, name: str
) -> None:
    points = tmp_path / "points.json"
    points.write_text(json.dumps({"points": [{"id": "a", **PLACED}]}))
    hanging: list[asyncio.StreamWriter] = []

    async def hang(_, writer):
        hanging.append(writer)

    shared: dict[str, Any] = {
        "database": make_url(new_database()),
        "points": points,
        "standby": True,
        "limits": PATIENT,
    }
    async with AsyncExitStack() as successor:
        peers = {"server3": f"http://127.0.0.1:{await successor.enter_async_context(tcp_server(hang))}"}
        async with running_node(tmp_path, **shared) as first:
            lease = first.node.lease
            assert lease is not None
            await until(
                lambda: postgres_server.sql("select 1 from pg_stat_activity where application_name ~ 'serving$'")
            )
            taking_over = asyncio.create_task(
                successor.enter_async_context(running_node(tmp_path, **shared, peers=peers))
            )
            await until(
                lambda: postgres_server.sql("select 1 from pg_stat_activity where query ~ '^select pg_try_advisory'")
            )
            await until(lambda: lease.lock.has_standby)
            points.write_text(json.dumps({"points": [{"id": "a", **PLACED, "name": edit}]}))
        async with asyncio.timeout(60):
            second = await taking_over
        assert not first.node.failed.done()
        assert (await second.get("/v1/points/server1.a")).body["name"] == name
        await until(lambda: hanging)  # it is asked all the same


@pytest.mark.long
async def test_a_peer_tries_its_open_circuit_breaker_when_the_successor_greets_it(tmp_path: Path) -> None:
    """The node never seemed down to it, because the old process said no farewell."""
    port = free_port()
    patient = Limits(breaker_failures=1, breaker_pause_ms=600_000, breaker_pause_ms_max=600_000)
    at = {"server1": f"http://127.0.0.1:{port}"}
    async with running_node(tmp_path, "server2", limits=patient, peers=at) as peer:
        async with running_node(tmp_path, port=port, peers={"server2": peer.url}) as first:
            await first.create()
            await until(lambda: peer.node.membership.met("server1") == 1)
            first.node.fencing.refuse(NotServing("it hands over"))
        assert (await peer.get("/v1/points/server1.centro-01/calendar")).status >= 500
        assert [state for _, state, *_ in peer.node.peers.states()] == ["open"]
        async with running_node(tmp_path, port=port, peers={"server2": peer.url}):
            await until(lambda: peer.node.membership.met("server1") == 2)
            assert (await peer.get("/v1/points/server1.centro-01/calendar")).status == 200


@pytest.mark.long
async def test_a_slow_start_keeps_its_lease_and_answers_probes(
    postgres_server: Postgres, new_database: Callable[[], str], tmp_path: Path
) -> None:
    """Here it waits for a lock, as a migration may."""
    url = make_url(new_database())
    port = free_port()
    async with running_node(tmp_path, database=url):
        pass
    renewed = "select state_change from pg_stat_activity where application_name = 'recarga server1 starting'"
    async with AsyncExitStack() as stack, aiohttp.ClientSession(f"http://127.0.0.1:{port}") as http:
        with psycopg.connect(**parameters(url)) as other:  # type: ignore[arg-type]
            other.execute("lock table recarga_server1.reservation")
            slow = running_node(tmp_path, database=url, port=port, standby=True, limits=PATIENT)
            starting = asyncio.create_task(stack.enter_async_context(slow))
            await until(lambda: postgres_server.sql("select 1 from pg_stat_activity where wait_event = 'relation'"))
            before = postgres_server.sql(renewed)
            await until(lambda: postgres_server.sql(renewed) not in ("", before))
            for path, status in (("/healthz", 200), ("/readyz", 503)):
                async with http.get(path) as response:
                    assert response.status == status
        await starting
        async with http.get("/readyz") as response:  # on the same connection
            assert response.status == 200


# What a process with ``--standby`` does without its lease. It wins its election at once, and serves from SQLite.


STANDBY = {"database": make_url(NOWHERE), "standby": True, "limits": PATIENT}


class WonLock(Lock):
    """In place of the session at PostgreSQL that holds the lock."""

    admission = None
    standbys = 0
    is_new = follows_serving = False
    lease: Lease

    def __init__(self):
        super().__init__()
        self.is_serving = Hook(lambda: False)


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
    slow.responses.clear()
    starting = asyncio.create_task(lease.start(lost.append))
    await run_ready_tasks()
    await clock.advance(PATIENT.lease_patience_s)
    slow.responses.set()
    await starting
    assert (len(lost), lease.is_valid) == (1, False)
    await lease.release()
