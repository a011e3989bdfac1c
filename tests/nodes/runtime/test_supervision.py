"""No task of a running node fails in silence. The tasks come from asyncio, so an unsupervised task is found too."""

import asyncio
from contextlib import AsyncExitStack, asynccontextmanager
from functools import partial
from math import inf

import aiohttp
import pytest
from aiohttp import web
from sqlalchemy import make_url

from nodes.config import Limits, NodeConfig
from nodes.ports import WebRequest
from nodes.runtime.assembly import Settings
from nodes.runtime.process import running
from nodes.runtime.smtp_mailer import read_mailer
from sim.worlds.process import free_port
from tests.nodes.brokers import new_broker
from tests.nodes.features.alerts.alerting import SECRET
from tests.nodes.features.ocpi.party import Platform
from tests.nodes.running import Client, ok
from tests.support.metrics import metrics
from tests.support.smtp import serving
from tests.support.waiting import until

pytestmark = pytest.mark.slow
LIMITS = Limits(alert_check_s=0.1, alert_pause_s=0, alert_disk_bytes=0, drain_s=1)


class Surprise(Exception):
    """An exception that no code expects."""


def node_functions(task):
    """Return the functions of the node, apart from its supervisor, within which a task waits."""
    names = []
    coroutine = task.get_coro()
    while (frame := getattr(coroutine, "cr_frame", None)) is not None:
        module = frame.f_globals["__name__"]
        if module.startswith(("nodes.", "uvicorn.server")) and module != "nodes.util.supervisor":
            names.append(frame.f_code.co_qualname)
        if module.startswith(("tests.", "uvicorn.protocols")):  # uvicorn logs and answers the errors of requests
            return []
        coroutine = coroutine.cr_await
    return names


def is_at_work(task):
    waiter = task._fut_waiter
    return node_functions(task) and waiter is not None and not isinstance(waiter, asyncio.Task) and not waiter.done()


async def lasting_tasks(client):
    """Return the node's tasks that outlive a booking and its gossip, by their outermost function."""
    before = asyncio.all_tasks()
    await book(client, [])
    return {node_functions(task)[0]: task for task in before if node_functions(task)}


async def book(client, booked):
    """Book a new point, and wait until gossip has been sent."""
    node = client.node
    published = node.publisher.published
    point = (await client.create(f"bay-{len(node.actor.actors)}")).body
    booked.append((await client.reserve(point_id=point["id"], key=point["id"], driver_id=point["id"])).body["id"])
    await until(lambda: node.publisher.published > published)


async def failing(client):
    alerts = (await ok(client, "GET", "/v1/alerts"))["items"]
    return [alert["subject"] for alert in alerts if alert["kind"] == "task_failing"]


@pytest.fixture
def webhooks():
    return []


@pytest.fixture
async def start_node(tmp_path, webhooks, monkeypatch):
    """Yield a function that runs a node with a broker, mail, webhooks, an archive, an OCPI party and a station."""
    monkeypatch.setattr("nodes.util.supervisor._PAUSE_S", (0.001, 0.01))

    north = Platform("north", "DE-NOR")

    async def receive(request):
        if request.path != "/":
            asked = WebRequest(request.method, str(request.url), request.headers, await request.read(), 9)
            response = await north.serve(asked)
            return web.Response(status=response.status, body=response.body)
        webhooks.append(await request.text())
        return web.Response()

    @asynccontextmanager
    async def start(**more):
        settings = Settings(
            NodeConfig("server1", limits=LIMITS, archive=tmp_path / "archive", keep_history_s=10**8),
            port=free_port(),
            data=tmp_path / "data",
            broker=broker.url,
            mailer=read_mailer(f"smtp://127.0.0.1:{smtp_port}", "bays@works.example", None),
            webhooks=(f"{north.base}/",),
            webhook_secret=SECRET,
            **more,
        )
        async with running(settings) as node, aiohttp.ClientSession() as session:
            await until(lambda: node.publisher.connected)
            client = Client(session, node)
            if north.secret is None:
                await ok(client, "PUT", "/v1/company", {"party": "NL-REC"})
                way = {"origins": [north.base], "versions_url": f"{north.base}/versions", "token_a": "secret-of-north"}
                await ok(client, "POST", "/v1/partners/north/ocpi", way | {"accept_drivers": True})
            async with session.ws_connect(f"{node.url}/ocpp/CP1", protocols=["ocpp1.6"]):
                yield client

    async with AsyncExitStack() as stack:
        broker = new_broker("embedded", tmp_path)
        await broker.start()
        stack.push_async_callback(broker.stop)
        _, smtp_port = await stack.enter_async_context(serving())
        receiver = web.ServerRunner(web.Server(receive))
        await receiver.setup()
        stack.push_async_callback(receiver.cleanup)
        await web.TCPSite(receiver, "127.0.0.1", 0).start()
        north.base = f"http://127.0.0.1:{receiver.addresses[0][1]}"
        yield start


async def check_failures_of(task, client, booked, webhooks, caplog):
    """Fail a task once, and then each time it is back at work. Returns what became of the task."""
    node = client.node
    for failures in (1, 2, 3):
        await until(lambda: task.done() or is_at_work(task))
        if task.done():
            assert failures == 1
            return "finished"
        caplog.clear()
        task._fut_waiter.set_exception(Surprise())
        await until(lambda: "Traceback" in caplog.text and "Surprise" in caplog.text)
        if node.failed.done():
            return "stopped the node"
        assert (await metrics(client))[f"recarga_task_failures_total task={task.get_name()}"] >= failures
        if failures == 1:
            await book(client, booked)
    subject = f"server1/{task.get_name()}"
    assert subject in await failing(client)
    await until(lambda: subject in "".join(webhooks))
    return "restarted"


async def check_every_task(start, webhooks, caplog):
    booked = []
    outcomes = {}
    while True:
        async with start() as client:
            for reservation_id in booked:
                await ok(client, "GET", f"/v1/reservations/{reservation_id}")
            tasks = await lasting_tasks(client)
            untried = sorted(tasks.keys() - outcomes.keys())
            if not untried:
                return outcomes
            for name in untried:
                if not client.node.failed.done():
                    outcomes[name] = await check_failures_of(tasks[name], client, booked, webhooks, caplog)
        await until(lambda: not any(map(node_functions, asyncio.all_tasks())))


async def test_every_task_restarts_with_an_alert_or_stops_the_node(start_node, webhooks, caplog):
    outcomes = await check_every_task(start_node, webhooks, caplog)
    assert outcomes["GossipPublisher._run"] == outcomes["MailSender.run"] == "restarted"
    assert outcomes["Server.serve"] == "stopped the node"


@pytest.mark.long
async def test_the_same_holds_with_a_lease_on_postgres(start_node, webhooks, caplog, new_database, monkeypatch):
    exits = []
    monkeypatch.setattr("nodes.runtime.standby._exit", exits.append)
    start = partial(start_node, database=make_url(new_database()), standby=True)
    outcomes = await check_every_task(start, webhooks, caplog)
    assert outcomes["Lease._keep"] == outcomes["SessionWatch._watch"] == "stopped the node"
    assert len(exits) == 1


async def test_a_broken_check_of_alerts_is_an_alert_until_it_recovers(start_node, webhooks):
    async with start_node() as client:
        client.node.condition_sources.append(lambda _now_ms: 1 / 0)
        await until(lambda: "server1/alerts" in "".join(webhooks))
        assert await failing(client) == ["server1/alerts"]
        client.node.condition_sources.pop()
        client.node.supervisor.failures["alerts"].recovers_s = -inf
        assert await failing(client) == []
