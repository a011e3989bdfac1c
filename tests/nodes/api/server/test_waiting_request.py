"""Requests that wait for their admission, on real sockets."""

import asyncio
import socket
from concurrent.futures import ThreadPoolExecutor
from itertools import pairwise
from random import Random
from types import SimpleNamespace

import orjson
import pytest
from fastapi import Request

from nodes.actors.admission import Admission, Source
from nodes.api.request_handler import read_headers
from nodes.api.server.admitting_protocol import Reception
from nodes.api.server.refusals import Refusals
from nodes.api.server.route_table import RouteTable
from nodes.api.server.uvicorn_server import HttpServer, listen, uvicorn_config
from nodes.api.server.waiting_request import enqueue
from nodes.config import Limits, NodeConfig
from nodes.runtime.application import create_app
from nodes.util.clocks import LiveClock
from nodes.util.hooks import ExtensionPoint
from nodes.util.supervisor import Supervisor
from tests.nodes.running import running_node
from tests.support.waiting import until

BODY = b'{"driver_id": "ana", "point_id": "a.p1"}'
GET = b"GET / HTTP/1.1\r\nHost: a\r\n\r\n"
EXPIRING = (b"Recarga-Timeout-Ms: 1", b"Recarga-Forwarded-By: b")


def post(*headers):
    return b"\r\n".join(
        [b"POST /v1/reservations HTTP/1.1", b"Host: a", b"content-length: %d" % len(BODY), *headers, b"", BODY]
    )


@pytest.fixture(scope="module")
def routes(tmp_path_factory):
    async def of_a_node():
        async with running_node(tmp_path_factory.mktemp("routes")) as client:
            return RouteTable(create_app(client.node).routes, "/charging")

    with ThreadPoolExecutor() as thread:
        return thread.submit(asyncio.run, of_a_node()).result()


@pytest.fixture
async def site(routes):
    """A server whose points have a backlog, and at which one request may wait for a point."""
    site = SimpleNamespace(has_backlog=True, served=[], counted=[])
    limits = Limits(mailbox_capacity=1, allowed_origins=("https://app.test",))
    site.admission = Admission(NodeConfig("a", limits=limits), LiveClock(), lambda: site.has_backlog)
    reception = Reception(site.admission, routes, Refusals(lambda *response: site.counted.append(response[:2])))
    writers = []

    async def app(scope, receive, send):
        site.served.append((read_headers(Request(scope)), (await receive())["body"]))
        await send({"type": "http.response.start", "status": 204, "headers": []})
        await send({"type": "http.response.body"})

    async def send(data):
        reader, writer = await asyncio.open_connection(*site.address)
        writers.append(writer)
        writer.write(data)
        return reader, writer

    site.send = send
    with listen("127.0.0.1", 0) as listener:
        site.address = listener.getsockname()
        site.server = HttpServer(
            uvicorn_config(app, "127.0.0.1", 0, limits, reception=ExtensionPoint(reception)), supervisor=Supervisor()
        )
        serving = asyncio.create_task(site.server.serve([listener]))
        await site.server.listening.wait()
        yield site
        for writer in writers:
            writer.close()
        site.server.stop()
        await serving


async def head_of(reader):
    async with asyncio.timeout(30):
        return await reader.readuntil(b"\r\n\r\n")


async def test_the_wait_counts_towards_the_deadline_and_a_ping_does_not_wait(site):
    reader, _ = await site.send(post(b"Recarga-Timeout-Ms: 50000"))
    await until(lambda: site.admission.waiting_by_point() == {"a.p1": 1})
    ping, _ = await site.send(b"POST /v1/ping HTTP/1.1\r\nHost: a\r\n\r\n")
    assert b" 204 " in await head_of(ping)
    site.has_backlog = False
    assert b" 204 " in await head_of(reader)
    headers, body = site.served[1]
    assert headers.waited_s > 0
    assert (headers.timeout_ms, body) == (50_000 - int(1000 * headers.waited_s), BODY)


async def test_a_refusal_is_a_problem_and_the_connection_goes_on(site):
    reader, writer = await site.send(post(*EXPIRING))
    status, *lines = (await head_of(reader)).decode().strip().split("\r\n")
    headers = dict(line.split(": ") for line in lines)
    problem = orjson.loads(await reader.readexactly(int(headers["content-length"])))
    assert (status.split()[1], headers["retry-after"], headers["x-frame-options"]) == ("503", "1", "DENY")
    assert (problem["type"], problem["outcome"]) == ("urn:recarga:problem:node-busy", "none")
    writer.write(GET)
    assert (await head_of(reader)).startswith(b"HTTP/1.1 204")
    assert len(site.served) == 1


async def test_only_a_page_of_an_allowed_origin_may_read_a_refusal(site):
    reader, writer = await site.send(post(*EXPIRING, b"Origin: https://app.test"))
    assert b"access-control-allow-origin: https://app.test\r\n" in await head_of(reader)
    writer.write(post(*EXPIRING, b"Origin: https://app.test:8443"))
    assert b"access-control" not in await head_of(reader)
    assert site.served == []


async def test_a_refusal_of_head_has_no_body_and_closes_the_connection_if_asked_to(site):
    await site.send(post(b"Recarga-Timeout-Ms: 50000"))
    await until(lambda: site.admission.waiting)
    reader, _ = await site.send(b"HEAD /v1/reservations/a.p1.r1-2 HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n")
    head = await head_of(reader)
    assert (head.split()[1], b"connection: close" in head, await reader.read()) == (b"429", True, b"")


async def test_the_request_of_a_client_that_has_gone_is_dropped(site):
    _, writer = await site.send(post(b"Recarga-Timeout-Ms: 50000"))
    await until(lambda: site.admission.waiting)
    writer.close()
    await until(lambda: not site.admission.waiting)
    assert (site.served, site.admission.refused) == ([], 0)


async def test_a_few_turns_accept_many_connections(site):
    clients = [socket.create_connection(site.address) for _ in range(100)]
    for _ in range(10):
        await asyncio.sleep(0)
    accepted = len(site.server.server_state.connections)
    for client in clients:
        client.close()
    assert accepted == 100


@pytest.mark.parametrize(
    "data",
    [post(*EXPIRING)[:-1], post(*EXPIRING) + GET, post(*EXPIRING) + b"GE", post(*EXPIRING, b"content-length: 1")],
    ids=["part", "two", "one and a part", "invalid"],
)
async def test_a_refusal_closes_the_connection_unless_the_bytes_are_exactly_one_request(site, data):
    """Otherwise the rest of a body could be taken for a request."""
    reader, _ = await site.send(data)
    assert b"connection: close" in await head_of(reader)
    assert orjson.loads(await reader.read())["status"] == 503
    assert site.served == []


@pytest.mark.parametrize("seed", range(5))
async def test_pipelined_requests_that_wait_are_served_in_order_however_their_bytes_arrive(site, seed):
    rng = Random(seed)
    data = b"".join(b"GET / HTTP/1.1\r\nHost: a\r\nIdempotency-Key: %d\r\n\r\n" % number for number in range(10))
    cuts = [0, *sorted(rng.sample(range(len(data)), 12)), len(data)]
    reader, writer = await site.send(b"")
    for begin, end in pairwise(cuts):
        writer.write(data[begin:end])
        for _ in range(rng.randrange(6)):
            await asyncio.sleep(0)
    assert [(await head_of(reader)).split()[1] for _ in range(10)] == [b"204"] * 10
    assert [int(headers.key) for headers, _ in site.served] == list(range(10))


async def test_a_later_request_whose_body_follows_its_head_waits_for_its_point(site):
    reader, _ = await site.send(GET)
    await head_of(reader)
    (connection,) = site.server.server_state.connections
    connection.data_received(post(b"Recarga-Timeout-Ms: 50000").removesuffix(BODY))
    connection.data_received(BODY[:-1])
    assert site.admission.waiting_by_point() == {"a.p1": 1}
    site.has_backlog = False
    connection.data_received(BODY[-1:])
    await head_of(reader)
    assert site.served[-1][1] == BODY


async def test_a_head_without_its_body_is_refused_in_the_end_and_an_idle_connection_is_closed(site):
    readers = [(await site.send(GET))[0] for _ in range(2)]
    await asyncio.gather(*map(head_of, readers))
    waiting, idle = site.server.server_state.connections
    waiting.data_received(post(*EXPIRING).removesuffix(BODY))
    for connection in (waiting, idle):
        connection.check_timeouts(asyncio.get_running_loop().time() + 1_000)
    assert idle.is_gone()
    assert sorted([(await reader.read())[:12] for reader in readers]) == [b"", b"HTTP/1.1 503"]


async def test_a_stopping_server_answers_the_waiting_request_and_every_refusal_is_counted(site):
    too_long, _ = await site.send(b"GET /?%s HTTP/1.1\r\nHost: a\r\n\r\n" % (b"a" * (Limits().query_bytes_max + 1)))
    await head_of(too_long)
    reader, _ = await site.send(post(b"Recarga-Timeout-Ms: 50000"))
    await until(lambda: site.admission.waiting)
    site.server.stop()
    assert b"retry-after: 1\r\nconnection: close" in await head_of(reader)
    assert orjson.loads(await reader.read())["type"].endswith(":draining")
    assert site.counted == [("other", 414), ("reserve", 503)]


@pytest.mark.parametrize(
    ("line", "body", "lane"),
    [
        ("POST /v1/reservations", '{"point_id": null, "site_id": "a.mall"}', (Source.CLIENT, "a.mall", True)),
        ("POST /charging/v1/sessions/a.p1.s1-2/meter", "{}", (Source.BOOKED, "a.p1", True)),
        ("POST /v1/sessions/a%2Ep1.s1-2/stop", "", (Source.BOOKED, "a.p1", True)),
        ("DELETE /v1/reservations/a.p1.r1-2?driver_id=ana", "", (Source.BOOKED, "a.p1", True)),
        ("HEAD /v1/points", "", (Source.CLIENT, None, False)),
        ("OPTIONS /v1/reservations/a.p1.r1-2", "", (Source.CLIENT, None, False)),
        ("GET /v1/points?text=/readyz", "", (Source.CLIENT, None, False)),
        ("GET /metrics?node=a", "", Source.PROBE),
        ("GET /availablez", "", Source.PROBE),
    ],
)
def test_the_route_chooses_the_lane(routes, line, body, lane):
    chosen = []
    admission = SimpleNamespace(
        enqueue=lambda _waiter, source, point, _timeout, is_change: chosen.append((source, point, is_change)),
        enqueue_without_deadline=lambda _waiter, source: chosen.append(source),
    )
    enqueue(None, f"{line} HTTP/1.1\r\n\r\n{body}".encode(), admission, routes, Limits())
    assert chosen == [lane]
