"""Stations that connect through ``recarga web``."""

import socket
from base64 import b64encode
from collections.abc import Iterator
from contextlib import ExitStack
from typing import Any
from urllib.parse import urlsplit

import pytest
from websockets.exceptions import ConnectionClosed, InvalidStatus
from websockets.sync.client import connect

from sim.worlds.process import free_port
from tests.nodes.charging_station import send_call
from tests.nodes.web.network import Process, ask, node

pytestmark = [pytest.mark.long, pytest.mark.timeout(300)]
PASSWORD = "0123456789abcdef"


@pytest.fixture(scope="module")
def urls(tmp_path_factory: pytest.TempPathFactory) -> Iterator[dict[str, str]]:
    """Two nodes and one that is down, behind a server with a root path."""
    with ExitStack() as stack:
        found = {}
        for name in ("server1", "server2"):
            process = node(tmp_path_factory.mktemp(name), name, {"a": "A"})
            stack.callback(process.stop)
            found[name] = process.url
        nodes = (f"--node={url}" for url in (*found.values(), f"http://127.0.0.1:{free_port()}"))
        web = Process("web", "--port", "0", "--root-path", "/charging", *nodes)
        stack.callback(web.stop)
        yield found | {"web": web.url}


def station(urls: dict[str, str], path: str, **options: Any) -> Any:
    return connect(urls["web"].replace("http", "ws") + path, subprotocols=["ocpp1.6"], **options)


@pytest.mark.parametrize(
    ("path", "owner"),
    [("/charging/ocpp/server2/A%201", "server2"), ("/ocpp/server2/B/B/", "server2"), ("/charging/ocpp/C", "server1")],
)
def test_the_path_chooses_the_node(urls: dict[str, str], path: str, owner: str) -> None:
    with station(urls, path) as box:
        assert (box.subprotocol, send_call(box, "Heartbeat")[0]) == ("ocpp1.6", 3)
        assert ask(f"{urls[owner]}/v1/stations/{path.rstrip('/').rpartition('/')[2]}").json["connected"]
    assert ask(f"{urls['web']}/charging/ocpp").json == {"nodes": ["server1", "server2"]}


@pytest.mark.parametrize(
    ("path", "headers", "status"),
    [
        ("/ocpp/server3/CP1", {}, 502),
        ("/v1/points", {}, 404),
        ("/ocpp/", {}, 404),
        ("/ocpp/server1/CP1", {"Origin": "https://example.org", "Accept-Language": "en"}, 403),
    ],
)
def test_refusals(urls: dict[str, str], path: str, headers: dict[str, str], status: int) -> None:
    with pytest.raises(InvalidStatus) as refusal:
        station(urls, path, additional_headers=headers)
    assert refusal.value.response.status_code == status


def test_the_nodes_password_and_limits_apply(urls: dict[str, str]) -> None:
    assert ask(f"{urls['server2']}/v1/stations/LOCKED", "PUT", {"password": PASSWORD}).status == 200
    with pytest.raises(InvalidStatus, match="401"):
        station(urls, "/ocpp/server2/LOCKED")
    login = {"Authorization": "Basic " + b64encode(f"LOCKED:{PASSWORD}".encode()).decode()}
    with station(urls, "/ocpp/server2/LOCKED", additional_headers=login) as box:
        assert send_call(box, "DataTransfer", vendorId="v", data="x" * 1_000_000)[0] == 3
    events = ask(f"{urls['server2']}/v1/stations/LOCKED/events").json["items"]
    assert events[-1]["text"].startswith("A connection was refused: the station needs its password")
    with station(urls, "/ocpp/server2/STRANGER") as box:
        box.send("x" * 100_000)
        with pytest.raises(ConnectionClosed, match="1009"):
            box.recv(30)


def test_a_refused_handshake_opens_no_way_to_the_api(urls: dict[str, str]) -> None:
    address = urlsplit(urls["web"])
    with socket.create_connection((address.hostname, address.port), 30) as client:
        client.sendall(b"GET /ocpp/server1/X HTTP/1.1\r\nHost: a\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n\r\n")
        with client.makefile("rb") as response:
            assert response.read().startswith(b"HTTP/1.1 400")  # and the connection is closed
