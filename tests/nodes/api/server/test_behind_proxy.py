"""The limits of an address, for stations and for callers behind a proxy or ``recarga web``."""

import asyncio
import resource
from base64 import b64encode
from collections.abc import AsyncIterator
from contextlib import AsyncExitStack
from dataclasses import replace
from pathlib import Path

import pytest

from nodes.api.server import connection_counter, http_protocol
from nodes.api.server.forwarded import parse_proxies
from nodes.config import Limits
from nodes.util.process import allow_connections
from nodes.util.tasks import end
from nodes.web import station_tunnel
from nodes.web.server import serve_web
from tests.nodes.attacks.network import network
from tests.nodes.running import running_node
from tests.nodes.web.network import Process

LIMITS = Limits(connections_per_address_max=3, head_timeout_s=300, rate_guest=(0.001, 2))
TRUSTING = replace(LIMITS, trusted_proxies=parse_proxies(["127.0.0.1"]))
PASSWORD = "0123456789abcdef"
HOST = "127.0.0.9"


class Servers:
    """A node, perhaps behind ``recarga web``, and connections that stay open until the test ends."""

    def __init__(self, stack: AsyncExitStack, folder: Path) -> None:
        self._stack = stack
        self._folder = folder
        self._clients = AsyncExitStack()
        self.url = ""

    async def start(self, limits: Limits, web: Limits | None = None) -> None:
        self._net = await self._stack.enter_async_context(network(self._folder, limits=limits))
        self.url = self._net.nodes["server1"].url
        if web is not None:
            ready: asyncio.Future[str] = asyncio.Future()
            serving = asyncio.create_task(serve_web([self.url], "127.0.0.1", 0, ready.set_result, limits=web))
            self._stack.push_async_callback(end, serving)
            self.url = await ready
        await self._stack.enter_async_context(self._clients)

    async def accept(self, name: str, **more: str) -> None:
        body = {"registration": "ACCEPTED", **(more or {"without_credentials": True})}
        assert (await self._net.caller("operator", "root").send("PUT", f"/v1/stations/{name}", body)).status < 300

    async def connect(self, host: str = HOST) -> tuple[asyncio.StreamReader, asyncio.StreamWriter]:
        port = int(self.url.rpartition(":")[2])
        reader, writer = await asyncio.open_connection("127.0.0.1", port, local_addr=(host, 0))
        self._clients.callback(writer.close)
        return reader, writer

    async def all_responses(self, requests: bytes) -> bytes:
        reader, writer = await self.connect()
        writer.write(requests)
        return await reader.read()

    async def get(self, path: str, *lines: str, host: str = HOST) -> int:
        reader, writer = await self.connect(host)
        writer.write("\r\n".join([f"GET {path} HTTP/1.1", "Host: localhost", *lines, "", ""]).encode())
        try:
            return int((await reader.readline()).split()[1])
        except ConnectionResetError:  # refused before the request was read
            return 503

    async def station(self, name: str, *lines: str, password: str = "", host: str = HOST) -> int:
        login = [f"Authorization: Basic {b64encode(f'{name}:{password}'.encode()).decode()}"] if password else []
        upgrade = ["Upgrade: websocket", "Connection: Upgrade", f"Sec-WebSocket-Key: {'A' * 22}=="]
        offer = ["Sec-WebSocket-Version: 13", "Sec-WebSocket-Protocol: ocpp1.6"]
        return await self.get(f"/ocpp/{name}", *upgrade, *offer, *login, *lines, host=host)


@pytest.fixture
async def servers(tmp_path: Path) -> AsyncIterator[Servers]:
    async with AsyncExitStack() as stack:
        yield Servers(stack, tmp_path)


WAYS = pytest.mark.parametrize(("limits", "web"), [(LIMITS, None), (Limits(), LIMITS)], ids=["node", "web"])


@WAYS
async def test_only_accepted_stations_do_not_count_for_their_address(servers: Servers, limits, web) -> None:
    await servers.start(limits, web)
    for n in range(6):
        await servers.accept(f"CP{n}")
        assert await servers.station(f"CP{n}") == 101
    assert await servers.get("/v1/points") == 401
    assert [await servers.station(f"STRANGER{n}") for n in range(3)] == [101, 101, 503]
    assert await servers.get("/v1/points", host="127.0.0.8") == 401


@WAYS
async def test_only_probes_pass_the_limit_of_an_address(servers: Servers, limits, web) -> None:
    await servers.start(limits, web)
    assert [await servers.station(f"STRANGER{n}") for n in range(4)] == [101, 101, 101, 503]
    assert [await servers.get(path) for path in ("/healthz", "/readyz?a=b", "/v1/points", "/v1/points?/healthz")] == [
        200, 200, 503, 503,
    ]  # fmt: skip
    assert await servers.station("healthz") == 503
    responses = await servers.all_responses(
        b"GET /healthz HTTP/1.1\r\nHost: a\r\n\r\nGET /docs HTTP/1.1\r\nHost: a\r\n\r\n"
    )
    assert (responses.count(b"HTTP/1.1 "), responses[9:12]) == (1, b"200")


async def test_silent_connections_hold_the_spare_places_only_for_a_moment(servers: Servers, monkeypatch) -> None:
    monkeypatch.setattr(connection_counter, "_SPARE_MAX", 1)
    await servers.start(LIMITS)
    assert [await servers.station(f"STRANGER{n}") for n in range(3)] == [101] * 3
    monkeypatch.setattr(http_protocol, "SPARE_TIMEOUT_S", 300)
    silent, _ = await servers.connect()
    assert await servers.get("/healthz") == 503
    monkeypatch.setattr(http_protocol, "SPARE_TIMEOUT_S", 0)
    assert (await silent.read())[9:12] == b"503"
    monkeypatch.setattr(http_protocol, "SPARE_TIMEOUT_S", 300)
    assert await servers.get("/healthz") == 200


@pytest.mark.parametrize(("limits", "hints"), [(LIMITS, 1), (TRUSTING, 0)])
async def test_an_untrusted_proxy_is_named_once(servers: Servers, limits, hints, caplog) -> None:
    await servers.start(limits)
    await servers.get("/healthz")
    for _ in range(2):
        await servers.get("/healthz", "X-Forwarded-For: 192.0.2.1", host="127.0.0.1")
    assert caplog.text.count("127.0.0.1 sends X-Forwarded-For") == caplog.text.count("--trusted-proxy") == hints


@WAYS
async def test_a_stations_earlier_connections_count(servers: Servers, limits, web) -> None:
    """They stay open for seconds if the client doesn't confirm their end."""
    await servers.start(limits, web)
    await servers.accept("CP")
    assert [await servers.station("CP") for _ in range(5)] == [101, 101, 101, 101, 503]


@pytest.mark.long
@WAYS
async def test_a_station_that_is_accepted_later_stops_counting(servers: Servers, limits, web, monkeypatch) -> None:
    monkeypatch.setattr(station_tunnel, "_SETTLED_S", 0.0)
    await servers.start(limits, web)
    assert [await servers.station(f"CP{n}") for n in range(3)] == [101] * 3
    await servers.accept("CP0")
    async with asyncio.timeout(30):
        while await servers.get("/v1/points") == 503:
            await asyncio.sleep(0.1)


async def test_a_trusted_proxys_connections_and_requests_count_for_their_callers(servers: Servers) -> None:
    await servers.start(TRUSTING)
    for caller in ("192.0.2.1", "192.0.2.2"):
        statuses = [await servers.get("/v1/points", f"X-Forwarded-For: {caller}", host="127.0.0.1") for _ in range(4)]
        assert statuses == [401, 401, 429, 503]
        assert await servers.get("/healthz", f"X-Forwarded-For: {caller}", host="127.0.0.1") == 200


@pytest.mark.parametrize(
    ("limits", "host"), [(TRUSTING, HOST), (replace(LIMITS, connections_per_address_max=9), "127.0.0.1")]
)
async def test_the_header_of_others_is_ignored_also_from_loopback(servers: Servers, limits, host) -> None:
    await servers.start(limits)
    statuses = [await servers.get("/v1/points", f"X-Forwarded-For: 192.0.2.{n}", host=host) for n in range(3)]
    assert statuses == [401, 401, 429]


@pytest.mark.long
@pytest.mark.parametrize(("host", "caller"), [(HOST, HOST), ("127.0.0.1", "192.0.2.1")], ids=["forged", "second proxy"])
async def test_wrong_passwords_through_recarga_web_lock_out_their_address_only(servers: Servers, host, caller, caplog):
    await servers.start(TRUSTING, replace(TRUSTING, connections_per_address_max=99))
    await servers.accept("CP", password=PASSWORD)
    claims = [f"X-Forwarded-For: 198.51.100.{n}, 192.0.2.{1 if host != HOST else n}" for n in range(6)]
    assert [await servers.station("CP", claim, password="wrong", host=host) for claim in claims] == [401] * 5 + [429]
    assert f"from {caller} refused: too many wrong passwords" in caplog.text
    assert await servers.station("CP", password=PASSWORD, host="127.0.0.8") == 101


def test_too_few_open_files_are_reported(monkeypatch: pytest.MonkeyPatch, caplog: pytest.LogCaptureFixture) -> None:
    monkeypatch.setattr(resource, "getrlimit", lambda _: (4_096, 4_096))
    monkeypatch.setattr(resource, "setrlimit", lambda *_: None)
    allow_connections(3_072)
    assert not caplog.text
    allow_connections(3_072, files_each=2)
    assert "may open 4,096 files, but 3,072 connections need 7,168: raise the limit" in caplog.text


@pytest.mark.long
@pytest.mark.parametrize("command", ["node --id server1", "web --node http://127.0.0.1:1"], ids=["node", "web"])
async def test_the_environment_sets_the_limits(servers: Servers, command: str, tmp_path: Path, monkeypatch) -> None:
    variables = {"DATA": str(tmp_path), "TRUSTED_PROXIES": f"10.0.0.0/8, {HOST}", "MAX_CONNECTIONS": "6"}
    for name, value in (variables | {"MAX_CONNECTIONS_PER_ADDRESS": ""}).items():
        monkeypatch.setenv(f"RECARGA_{name}", value)
    process = Process(*command.split(), "--port", "0")
    servers.url = process.url
    try:
        async with servers._clients:
            statuses = [await servers.get("/nothing", f"X-Forwarded-For: 192.0.2.{n}") for n in (1, 1, 1, 2, 2, 1)]
            assert [each == 503 for each in statuses] == [False] * 5 + [True], "an address has half of all"
            assert 503 in [await servers.get("/nothing", f"X-Forwarded-For: 192.0.2.{n}") for n in (3, 4)]
    finally:
        process.stop()


async def test_probes_below_the_root_path_pass_the_limits_too(tmp_path) -> None:
    limits = Limits(connections_per_address_max=1)
    async with running_node(tmp_path, limits=limits, root_path="/charge") as client:
        assert (await client.get("/healthz")).status == 200  # this connection stays open
        for path, status in (("/charge/healthz", b"200"), ("/charge/v1/points", b"503"), ("/other/healthz", b"503")):
            reader, writer = await asyncio.open_connection("127.0.0.1", int(client.node.url.rpartition(":")[2]))
            writer.write(f"GET {path} HTTP/1.1\r\nHost: localhost\r\n\r\n".encode())
            assert (await reader.read())[9:12] == status
            writer.close()
