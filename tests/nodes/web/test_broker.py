"""The web client's subscription to the message broker."""

import json
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import paho.mqtt.publish
import pytest

from nodes.errors import ConfigError
from nodes.web.files import parse_web_broker
from tests.nodes.web.browser_user import BrowserUser, wait_until
from tests.nodes.web.network import Process, WebNetwork, ask, node
from tests.nodes.web.websocket_broker import WebSocketBroker

POINT = "server2.farol"
STATUS = f"document.querySelector('.row[href=\"#/point/{POINT}\"] .sign')?.dataset.look"
"""A point's status in the list."""


@pytest.fixture
def broker(tmp_path: Path) -> Iterator[WebSocketBroker]:
    running = WebSocketBroker(tmp_path)
    yield running
    running.stop()


def is_connection_error(text: str) -> bool:
    """Whether a console message is the browser's log of a lost connection."""
    return "Failed to load resource" in text or "WebSocket connection" in text


def reserve_now(server: Process) -> None:
    """Reserve the point from now on."""
    body = {"point_id": POINT, "driver_id": "Bia", "duration_s": 3_600}
    reply = ask(f"{server.url}/v1/reservations", "POST", body, Idempotency_Key="of-bia")
    assert reply.status == 201, reply.json


def publish_status(broker: WebSocketBroker, server: Process, levels: str = POINT, **changes: Any) -> None:
    """Publish the point's status as its node does, with ``changes`` of the message. ``levels``: the id in the topic."""
    point = ask(f"{server.url}/v1/points/{POINT}").json
    epoch, pointseq = point.pop("witness")
    event = {
        "specversion": "1.0",
        "type": "recarga.point.availability",
        "source": "/nodes/server2",
        "node": "server2",
        "subject": POINT,
        "epoch": epoch,
        "pointseq": pointseq + 10,
        "data": point | {"status": "OUTOFORDER"},
    }
    payload = json.dumps(event | changes)
    paho.mqtt.publish.single(f"pontos/{levels}/disponibilidade", payload, 1, hostname="127.0.0.1", port=broker.port)


@pytest.mark.system
@pytest.mark.long
@pytest.mark.timeout(600)
def test_the_broker_updates_statuses_while_the_server_is_down(
    tmp_path: Path, broker: WebSocketBroker, user: BrowserUser
) -> None:
    """Invalid messages, those in another node's name, and those of another network change nothing."""
    first = node(tmp_path, "server1", {"farol": "Um"}, "--broker", broker.url, "--web-broker", broker.web_url)
    second = node(tmp_path, "server2", {"farol": "Dois"}, "--broker", broker.url)
    try:
        page = user.open(first.url, "/ui/", expects=is_connection_error)
        wait_until(page, f"{STATUS} === 'AVAILABLE'")
        wait_until(page, "document.documentElement.classList.contains('has-feed')")
        first.kill()
        page.wait_for_selector(".lost")
        assert "The points' statuses are still up to date." in page.inner_text(".lost")
        assert page.evaluate("getComputedStyle(document.querySelector('.list')).filter") == "none"
        publish_status(broker, second, node="server1")
        publish_status(broker, second, cluster="other")
        publish_status(broker, second, subject="server2.other")
        publish_status(broker, second, pointseq="many")
        publish_status(broker, second, data=None)
        publish_status(broker, second, data={"id": POINT, "name": None})
        paho.mqtt.publish.single(f"pontos/{POINT}/disponibilidade", "{", 1, hostname="127.0.0.1", port=broker.port)
        reserve_now(second)
        wait_until(page, f"{STATUS} !== 'AVAILABLE'")
        assert page.evaluate(STATUS) == "RESERVED"
        # The same message without a flaw counts, also with the topic as RabbitMQ delivers it.
        publish_status(broker, second, POINT.replace(".", "/"))
        wait_until(page, f"{STATUS} === 'OUTOFORDER'")
        second.kill()
        over = json.dumps({"node": "server2", "data": {"valid_until_ms": 0}})
        paho.mqtt.publish.single("pontos/server2/validade", over, 1, hostname="127.0.0.1", port=broker.port)
        wait_until(page, f"{STATUS} === 'UNKNOWN'")
        broker.stop()
        wait_until(page, "!document.documentElement.classList.contains('has-feed')")
        page.wait_for_selector(".lost >> text=This page shows data from")
        assert page.evaluate("getComputedStyle(document.querySelector('.list')).filter") == "grayscale(1)"
        broker.start()
        wait_until(page, "document.documentElement.classList.contains('has-feed')")
    finally:
        second.stop()
        first.stop()


@pytest.mark.system
@pytest.mark.long
@pytest.mark.timeout(600)
def test_a_status_that_may_have_changed_unheard_is_shown_as_unknown(
    tmp_path: Path, broker: WebSocketBroker, user: BrowserUser
) -> None:
    """The restarted broker has no retained states for the new subscription, as RabbitMQ never has."""
    server = node(tmp_path, "server2", {"farol": "Dois"}, "--broker", broker.url, "--web-broker", broker.web_url)
    try:
        page = user.open(server.url, "/ui/", expects=is_connection_error)
        wait_until(page, f"{STATUS} === 'AVAILABLE'")
        wait_until(page, "document.documentElement.classList.contains('has-feed')")
        server.kill()
        page.wait_for_selector(".lost")
        broker.stop()
        wait_until(page, "!document.documentElement.classList.contains('has-feed')")
        broker.start()
        page.wait_for_selector(".lost >> text=Points whose status cannot be confirmed are shown as unknown.")
        wait_until(page, f"{STATUS} === 'UNKNOWN'")
    finally:
        server.stop()


@pytest.mark.system
@pytest.mark.long
@pytest.mark.timeout(600)
def test_without_the_broker_the_page_uses_its_servers_events(
    network: WebNetwork, broker: WebSocketBroker, user: BrowserUser
) -> None:
    """Messages retained from before the connection do not override the server's list."""
    broker.stop()
    more = ("--web-broker", broker.web_url)
    web = Process("web", "--port", "0", "--node", network.server1.url, *more)
    try:
        page = user.open(web.url, expects=is_connection_error)
        page.wait_for_selector(".points >> text=Farol um")
        wait_until(page, "performance.getEntriesByType('resource').some(({name}) => name.includes('/vendor/'))")
        assert not page.evaluate("document.documentElement.classList.contains('has-feed')")
        gone = {"id": "server1.gone", "node": "server1", "name": "Gone", "status": "AVAILABLE"}
        broker.start()
        event = {"type": "recarga.point.availability", "node": "server1", "subject": "server1.gone", "data": gone}
        paho.mqtt.publish.single(
            "pontos/server1.gone/disponibilidade",
            json.dumps(event | {"epoch": 1, "pointseq": 1}),
            1,
            retain=True,
            hostname="127.0.0.1",
            port=broker.port,
        )
        wait_until(page, "document.documentElement.classList.contains('has-feed')")
        assert page.locator(".points >> text=Gone").count() == 0
    finally:
        web.stop()


@pytest.mark.system
@pytest.mark.timeout(600)
def test_the_mqtt_client_is_loaded_only_if_there_is_a_broker(network: WebNetwork, user: BrowserUser) -> None:
    """It is larger than the rest of the page."""
    page = user.open(network.client_1.url)
    loaded = page.evaluate("performance.getEntriesByType('resource').map(({name}) => name)")
    assert any(name.endswith("/js/joined.js") for name in loaded)
    assert not any("/vendor/" in name for name in loaded)


@pytest.mark.system
@pytest.mark.timeout(600)
def test_the_policy_allows_connections_to_the_server_and_the_broker_only(network: WebNetwork) -> None:
    web = Process("web", "--port", "0", "--node", network.server1.url, "--web-broker", "wss://mq.example:9006/mqtt")
    try:
        assert connections(web) == ["connect-src 'self' wss://mq.example:9006"]
        assert b'<meta name="recarga-broker" content="wss://mq.example:9006/mqtt">' in ask(f"{web.url}/").body
    finally:
        web.stop()
    assert connections(network.client_1) == []
    assert b"recarga-broker" not in ask(f"{network.client_1.url}/").body


def connections(web: Process) -> list[str]:
    """Return the policy's ``connect-src`` directive."""
    policy = ask(f"{web.url}/").headers["Content-Security-Policy"]
    return [part.strip() for part in policy.split(";") if part.strip().startswith("connect-src")]


@pytest.mark.parametrize(
    "text",
    [
        "mqtt://broker:1883",
        "http://broker:9001",
        "ws://",
        "ws://user:secret@broker:9001",
        "ws://broker:99999",
        "ws://broker:9001?token=x",
        "ws://broker:9001; script-src *",
        "ws://[broker",
        "broker:9001",
    ],
)
def test_invalid_broker_urls_are_rejected(text: str) -> None:
    """Also those with credentials, and those that could add to the policy or the page."""
    with pytest.raises(ConfigError, match="--web-broker: expected ws"):
        parse_web_broker(text)
