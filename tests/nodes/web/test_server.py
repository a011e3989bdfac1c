"""``recarga web`` as a process."""

import http.client
import socket
import subprocess
import sys
from contextlib import ExitStack
from urllib.parse import urlsplit

import pytest

from nodes.web.proxy import BODY_BYTES_MAX, REQUESTS_MAX
from tests.nodes.web.browser_user import BrowserUser
from tests.nodes.web.network import Process, WebNetwork, ask
from tests.support import refusing

pytestmark = [pytest.mark.system, pytest.mark.timeout(600)]


def test_the_api_has_the_same_origin_as_the_page(network: WebNetwork) -> None:
    points = ask(f"{network.client_1.url}/v1/points?limit=2")
    assert points.status == 200
    assert points.headers["Content-Type"] == "application/json"
    assert len(points.json["items"]) == 2
    assert ask(f"{network.client_2.url}/healthz").json["node"] == "server2"
    unknown = ask(f"{network.client_1.url}/v1/points/server1.nothing")
    assert (unknown.status, unknown.headers["Content-Type"]) == (404, "application/problem+json")
    assert ask(f"{network.client_1.url}/v1/points/server1.farol").headers["ETag"].startswith('W/"')
    assert ask(f"{network.client_1.url}/metrics").status == 404


def test_events_are_streamed_without_buffering(network: WebNetwork) -> None:
    parts = urlsplit(network.client_1.url)
    connection = http.client.HTTPConnection(str(parts.hostname), parts.port, timeout=60)
    try:
        connection.request("GET", "/v1/events?node=server1")
        response = connection.getresponse()
        assert response.headers["Content-Type"].startswith("text/event-stream")
        body = {"point_id": "server1.mercado", "driver_id": "bia", "duration_s": 600}
        assert ask(f"{network.server1.url}/v1/reservations", "POST", body, Idempotency_Key="streamed").status == 201
        lines = [response.readline()]
        while not lines[-1].startswith(b"data:"):
            lines.append(response.readline())
        assert b"event: reservation.reserved\n" in lines
    finally:
        connection.close()


def test_the_size_of_bodies_is_limited(network: WebNetwork) -> None:
    for size, status in ((BODY_BYTES_MAX, 422), (BODY_BYTES_MAX + 1, 413)):
        reply = ask(f"{network.client_1.url}/v1/reservations", "POST", b"x" * size, Idempotency_Key="large")
        assert (reply.status, reply.json["status"]) == (status, status)


def test_incomplete_requests_do_not_count_as_in_flight(network: WebNetwork) -> None:
    parts = urlsplit(network.client_1.url)
    head = b"POST /v1/reservations HTTP/1.1\r\nHost: x\r\nContent-Length: 50\r\n\r\n{"
    with ExitStack() as stack:
        for number in range(REQUESTS_MAX + 1):
            address = (f"127.0.0.{2 + number % 2}", 0)
            slow = socket.create_connection((str(parts.hostname), parts.port or 80), 60, address)
            stack.enter_context(slow)
            slow.sendall(head)
        assert ask(f"{network.client_1.url}/v1/points?limit=1").status == 200


def test_without_a_node_the_page_loads_and_the_api_returns_503() -> None:
    web = Process("web", "--port", "0", "--node", refusing.URL)
    try:
        assert ask(f"{web.url}/").status == 200
        reply = ask(f"{web.url}/v1/points")
        assert (reply.status, reply.headers["Retry-After"]) == (503, "2")
        assert reply.json["outcome"] == "none"
    finally:
        assert web.stop() == 0


def test_open_event_streams_do_not_delay_the_shutdown(network: WebNetwork) -> None:
    web = Process("web", "--port", "0", "--node", network.server1.url)
    parts = urlsplit(web.url)
    connection = http.client.HTTPConnection(str(parts.hostname), parts.port, timeout=60)
    try:
        connection.request("GET", "/v1/events")
        connection.getresponse()
        assert web.stop() == 0
    finally:
        connection.close()


@pytest.mark.parametrize("node", ["localhost:9001", "ftp://x", "http://", "http://host/path"])
@pytest.mark.long_except("localhost:9001")
def test_an_invalid_node_address_gives_a_one_line_error(node: str) -> None:
    command = [sys.executable, "-m", "nodes", "web", "--port", "0", "--node", node]
    refused = subprocess.run(command, capture_output=True, text=True, timeout=120)
    assert refused.returncode == 2
    assert "--node" in refused.stderr
    assert "Traceback" not in refused.stderr


def test_a_proxy_may_publish_the_server_below_a_path(network: WebNetwork, user: BrowserUser) -> None:
    """Page, API, event stream and documentation are found below it."""
    web = Process("web", "--port", "0", "--root-path", "/charging", "--node", network.server1.url)
    try:
        page = user.open(f"{web.url}/charging/", "#/point/server1.largo")
        page.wait_for_selector("h1 >> text=Largo um")
        asked = page.evaluate("performance.getEntriesByType('resource').map(({name}) => new URL(name).pathname)")
        assert {path.split("/")[1] for path in asked} == {"charging"}
        ask(f"{network.server1.url}/openapi.json")  # a slow machine takes longer to build it than the proxy waits
        for path in ("docs", "docs/start.js", "docs/drivers.json", "openapi.json"):
            assert ask(f"{web.url}/charging/{path}").status == 200
        body = {"point_id": "server1.largo", "driver_id": "bia", "duration_s": 600}
        made = ask(f"{web.url}/charging/v1/reservations", "POST", body, Idempotency_Key="below-a-path")
        assert made.headers["Location"].startswith("/charging/v1/reservations/")
    finally:
        web.stop()
