"""Drawn overload, directly and through each proxy: the clients see what ``/metrics`` says. ``OVERLOAD_SEEDS=N`` draws more."""

import asyncio
import os
import time
from base64 import b64encode
from collections import Counter
from contextlib import AsyncExitStack
from random import Random

import aiohttp
import pytest

from bench import proxies
from nodes.api.server.admitting_protocol import AdmittingHttpProtocol
from nodes.auth.algorithm import Algorithm
from nodes.auth.key_file import signing_key, write_key_file
from nodes.auth.keys import new_key
from nodes.auth.tokens import Grant, sign
from nodes.config import Limits
from nodes.requests.principal import Role
from sim.worlds.process import free_port
from tests.nodes.forked import Forked
from tests.nodes.running import Client, ok, running_node
from tests.support.metrics import metrics
from tests.support.ports import listens
from tests.support.waiting import until

CALLERS = 60
ROUNDS = 8
PASSWORD = "a-long-enough-password"


async def open_way(stack, way, node_url):
    """Return the URL at which callers reach the node."""
    if way == "direct":
        return node_url
    if way == "web":
        port = free_port()
        stack.callback(Forked("web", f"--port={port}", f"--node={node_url}").kill)
        await until(lambda: listens(port))
        return f"http://127.0.0.1:{port}"
    if proxies.program_of(way) is None:
        pytest.skip(f"{way} is not installed")
    proxy = stack.enter_context(getattr(proxies, way)(int(node_url.rpartition(":")[2]), 200))
    return f"http://127.0.0.1:{proxy.port}{'/charging' if way == 'nginx' else ''}"


@pytest.fixture
async def operator(tmp_path):
    """The client of a node with keys, a site and a station, which few callers overload."""
    keys = tmp_path / "keys.json"
    for_users = new_key(Algorithm.HS256, (Role.OPERATOR,), nodes=["server1"])
    write_key_file(keys, [for_users, new_key(Algorithm.HS256, (Role.NODE,), "server1")], is_new=True)
    key = signing_key(keys, (Role.OPERATOR, "op"), frozenset({"server1"}))
    token = sign(key, Grant("recarga", Role.OPERATOR, "op", "server1"), time.time_ns() // 1_000_000, 3_600)
    async with running_node(tmp_path, limits=Limits(mailbox_burst=4), auth_keys=keys) as client:
        client.session.headers["Authorization"] = f"Bearer {token}"
        for number in range(4):
            await client.create(f"p{number}")
        await ok(client, "PUT", "/v1/sites/server1.mall", {"points": ["p1", "p2"]})
        await ok(client, "PUT", "/v1/stations/CP1", {"password": PASSWORD})
        yield client


async def call(client, rng, seen):
    for _ in range(ROUNDS):
        place = rng.choice([{"point_id": "server1.p0"}, {"site_id": "server1.mall"}, {"point_id": "server1.p3"}, {}])
        start_ms = client.node.clock.now_ms() + rng.randrange(10, 200) * 600_000
        body = {"driver_id": f"d{rng.getrandbits(32)}", "start_ms": start_ms, "end_ms": start_ms + 300_000, **place}
        headers = {"Idempotency-Key": str(rng.random()), "Recarga-Timeout-Ms": rng.choice(["1000", "30000"])}
        if rng.random() < 0.03:
            headers["Authorization"] = "Bearer wrong"
        began_s = time.monotonic()
        reply = await client.post("/v1/reservations", body, headers=headers)
        seen.append((reply.status, time.monotonic() - began_s))


@pytest.mark.long
@pytest.mark.parametrize("seed", range(int(os.environ.get("OVERLOAD_SEEDS", "1"))))
@pytest.mark.parametrize("way", ["direct", "haproxy", "nginx", "web"])
async def test_the_clients_and_the_metrics_agree(operator, monkeypatch, way, seed):
    node = operator.node
    connections = []
    seen = []
    accept = AdmittingHttpProtocol.connection_made
    monkeypatch.setattr(AdmittingHttpProtocol, "connection_made", lambda *both: connections.append(accept(*both)))
    async with AsyncExitStack() as stack:
        session = aiohttp.ClientSession(
            headers=operator.session.headers, connector=aiohttp.TCPConnector(force_close=True)
        )
        client = Client(await stack.enter_async_context(session), node)
        client.url = await open_way(stack, way, operator.url)
        login = {"Authorization": "Basic " + b64encode(f"CP1:{PASSWORD}".encode()).decode()}
        connecting = session.ws_connect(f"{client.url}/ocpp/CP1", protocols=["ocpp1.6"], headers=login)
        station = await stack.enter_async_context(connecting)
        first_ver = node.actor.journal.durable_ver
        stream = await stack.enter_async_context(session.get(f"{client.url}/v1/events?after_ver={first_ver}"))

        # The points have a backlog until the first impatient callers are refused.
        monkeypatch.setattr(node.admission, "_has_backlog", lambda: not node.admission.refused)
        await asyncio.gather(*(call(client, Random(f"{seed} {caller}"), seen) for caller in range(CALLERS)))

        await station.send_json([2, "beat", "Heartbeat", {}])
        while (await station.receive_json())[1] != "beat":
            pass
        for ver in range(first_ver + 1, node.actor.journal.durable_ver + 1):
            assert (
                await stream.content.readuntil(b"\nid: ")
            ) and await stream.content.readline() == b"server1:%d\n" % ver

    told = await metrics(operator)
    responses = "recarga_answers_total operation=reserve status="
    statuses = Counter(status for status, _ in seen)
    assert {int(name.removeprefix(responses)): count for name, count in told.items() if responses in name} == statuses
    assert statuses.keys() >= {201, 401, 409, 422, 503}
    slow = len(seen) - told["recarga_answer_seconds_bucket le=0.2 operation=reserve"]
    assert 0 < slow <= sum(seconds > 0.19 for _, seconds in seen)
    assert way == "direct" or len(connections) < len(seen) / 2
