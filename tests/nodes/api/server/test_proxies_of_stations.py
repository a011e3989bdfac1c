"""What proxies do to a station's handshake, and what a server survives."""

import asyncio
import os
import shutil
import signal
import socket
from contextlib import AsyncExitStack, suppress
from pathlib import Path

import aiohttp
import pytest

from bench import proxies
from nodes.api.server.uvicorn_server import listen
from nodes.config import Limits
from sim.worlds.process import free_port
from tests.nodes.forked import Forked
from tests.nodes.running import running_node
from tests.support import refusing
from tests.support.ports import listens
from tests.support.waiting import until

_HANDSHAKE = (
    b"GET /ocpp/CP1 HTTP/1.1\r\nHost: localhost\r\nUpgrade: websocket\r\nConnection: Upgrade\r\nSec-WebSocket-Version: 13\r\n"
    b"Sec-WebSocket-Key: AAECAwQFBgcICQoLDA0ODw==\r\nSec-WebSocket-Protocol: ocpp1.6\r\n\r\n"
)


@pytest.mark.slow
@pytest.mark.parametrize("command", ["node", "web"])
async def test_a_handshake_without_upgrade_gets_a_hint_also_after_sighup(
    tmp_path: Path, command: str, capfd: pytest.CaptureFixture[str]
) -> None:
    port = free_port()
    options = ("--id=a", f"--data={tmp_path}") if command == "node" else (f"--node=http://{refusing.ADDRESS}",)
    process = await asyncio.to_thread(Forked, command, f"--port={port}", *options)
    try:
        await until(lambda: listens(port))
        os.kill(process.pid, signal.SIGHUP)
        async with aiohttp.ClientSession(f"http://127.0.0.1:{port}") as http:
            for path in ("/ocpp/CP1", "/ocpp/a/CP2"):
                async with http.get(path, headers={"Sec-WebSocket-Protocol": "ocpp1.6"}) as response:
                    assert (response.status, response.headers["Upgrade"]) == (426, "websocket")
                    assert "Upgrade and Connection" in await response.text()
    finally:
        code = await asyncio.to_thread(process.stop)
    assert (code, capfd.readouterr().err.count("plain HTTP request")) == (0, 1)


@pytest.mark.long
async def test_the_shipped_haproxy_keeps_the_names_of_the_handshake_on_ipv4_and_ipv6(tmp_path: Path) -> None:
    if (haproxy := shutil.which("haproxy", path=f"{os.environ['PATH']}:/usr/sbin")) is None:
        pytest.skip("haproxy is not installed")
    hosts = ["127.0.0.1"]
    port = free_port()
    with suppress(OSError), socket.create_server(("::1", 0), family=socket.AF_INET6):
        hosts.append("::1")
    text = (Path(__file__).parents[4] / "docker/haproxy/common.cfg").read_text().replace("maxconn 8000", "maxconn 50")
    text = text.replace("bind :9000", f"bind 127.0.0.1:{port}").replace(":::9000", f"::1:{port}")
    async with running_node(tmp_path) as client, AsyncExitStack() as stack:
        (tmp_path / "cfg").write_text(f"{text}\nbackend node\n  server one {client.url.removeprefix('http://')}\n")
        env = {"RECARGA_IPV6": "1"} if "::1" in hosts else {}
        proxy = await asyncio.create_subprocess_exec(haproxy, "-db", "-f", tmp_path / "cfg", env=env)
        stack.push_async_callback(proxy.wait)
        stack.callback(proxy.kill)
        await until(lambda: listens(port))
        for host in hosts:
            reader, writer = await asyncio.open_connection(host, port)
            writer.write(_HANDSHAKE)
            names = {line.partition(b":")[0] for line in (await reader.readuntil(b"\r\n\r\n")).splitlines()}
            writer.close()
            assert {b"Upgrade", b"Connection", b"Sec-WebSocket-Accept", b"Sec-WebSocket-Protocol"} <= names


@pytest.mark.long
@pytest.mark.parametrize("way", ["haproxy", "nginx"])
async def test_a_shipped_proxy_tells_the_node_that_a_caller_has_left(tmp_path: Path, way: str) -> None:
    if proxies.program_of(way) is None:
        pytest.skip(f"{way} is not installed")
    path = b"/charging/v1/events" if way == "nginx" else b"/v1/events"
    async with running_node(tmp_path, limits=Limits(streams_max=1)) as client:
        with getattr(proxies, way)(int(client.url.rpartition(":")[2]), 50) as proxy:
            accepted = 0
            async with asyncio.timeout(12):  # the stream's own ping comes after 15 s
                while accepted < 3:
                    reader, writer = await asyncio.open_connection("127.0.0.1", proxy.port)
                    writer.write(b"GET %s HTTP/1.1\r\nHost: localhost\r\n\r\n" % path)
                    accepted += b" 200 " in await reader.read(65_536)
                    writer.write_eof()  # unlike a close with unread bytes, this sends no reset
                    await reader.read()
                    writer.close()


@pytest.mark.long
async def test_the_shipped_haproxy_answers_400_only_to_a_request_without_effect(tmp_path: Path) -> None:
    if proxies.program_of("haproxy") is None:
        pytest.skip("haproxy is not installed")

    async def status(request: bytes, *, half_closes: bool) -> bytes:
        reader, writer = await asyncio.open_connection("127.0.0.1", proxy.port)
        writer.write(request)
        if half_closes:
            writer.write_eof()
        line = await reader.readline()
        writer.close()
        return line[9:12]

    body = b'{"point_id": "server1.p1", "driver_id": "ana", "duration_s": 600}'
    head = b"POST /v1/reservations HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\n"
    rest = b"Content-Length: %d\r\n\r\n%s" % (len(body), body)
    async with running_node(tmp_path) as client:
        with proxies.haproxy(int(client.url.rpartition(":")[2]), 50) as proxy:
            assert await status(b"rubbish\r\n\r\n", half_closes=False) == b"400"
            assert await status(head + rest, half_closes=False) == b"400"  # from the node, for want of a key
            with_key = head + b"Idempotency-Key: a\r\n" + rest
            assert b"400" not in [await status(with_key, half_closes=True) for _ in range(10)]


@pytest.mark.parametrize("has_ipv6", [True, False])
def test_all_addresses_include_ipv4_with_and_without_ipv6(has_ipv6: bool, monkeypatch: pytest.MonkeyPatch) -> None:
    has_ipv6 &= socket.has_dualstack_ipv6()
    monkeypatch.setattr(socket, "has_dualstack_ipv6", lambda: has_ipv6)
    with listen("::", 0) as listener:
        listener.listen()
        assert listener.family == (socket.AF_INET6 if has_ipv6 else socket.AF_INET)
        assert listens(listener.getsockname()[1])
