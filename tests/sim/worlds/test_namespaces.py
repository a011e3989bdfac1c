"""Network namespaces, and partitions between them. Skipped, with the reason, where namespaces are not available."""

import asyncio
import socket
import sys
from collections.abc import AsyncIterator
from pathlib import Path

import pytest

from sim.worlds.namespaces import Namespaces, why_no_namespaces
from tests.sim.cli.commands import running

pytestmark = pytest.mark.system
_PORT = 9_000
_PATIENCE_S = 60.0
_RESPONSES = (
    "import socketserver, sys\n"
    "class Echo(socketserver.BaseRequestHandler):\n"
    "    def handle(self):\n"
    "        while said := self.request.recv(100): self.request.sendall(said)\n"
    f"server = socketserver.ThreadingTCPServer((sys.argv[1], {_PORT}), Echo)\n"
    "print('ready', flush=True)\n"
    "server.serve_forever()\n"
)


@pytest.fixture
async def network() -> AsyncIterator[Namespaces]:
    """Two hosts."""
    reason = why_no_namespaces()
    if reason is not None:
        pytest.skip(reason)
    network = Namespaces(["one", "other"])
    await network.start()
    try:
        yield network
    finally:
        await network.stop()


@pytest.fixture
async def echo(network: Namespaces) -> AsyncIterator[str]:
    """Start an echo server on the first host; return its address."""
    address = network.address("one")
    pipe = asyncio.subprocess.PIPE
    words = [*network.prefix("one"), sys.executable, "-c", _RESPONSES, address]
    process = await asyncio.create_subprocess_exec(*words, stdout=pipe)
    assert process.stdout is not None
    await process.stdout.readline()
    yield address
    process.kill()
    await process.communicate()


async def test_a_partition_drops_packets_and_keeps_connections(network: Namespaces, echo: str) -> None:
    """What was sent meanwhile arrives afterwards."""
    with network.on("other"), socket.create_connection((echo, _PORT), timeout=_PATIENCE_S) as connection:
        assert _told(connection, b"before") == b"before"
        await network.cut([("one", "other")])
        connection.sendall(b"meanwhile")
        connection.settimeout(0.3)
        with pytest.raises(TimeoutError):
            connection.recv(100)
        await network.mend([("one", "other")])
        connection.settimeout(_PATIENCE_S)
        assert connection.recv(100) == b"meanwhile"


async def test_overlapping_partitions_end_with_the_last_one(network: Namespaces, echo: str) -> None:
    with network.on("other"):
        await network.cut([("other", "one"), ("one", "other")])
        await network.cut([("other", "one")])
        await network.mend([("other", "one"), ("one", "other")])
        with pytest.raises(TimeoutError):
            socket.create_connection((echo, _PORT), timeout=0.3)
        await network.mend([("other", "one")])
        with socket.create_connection((echo, _PORT), timeout=_PATIENCE_S) as connection:
            assert _told(connection, b"hello") == b"hello"


async def test_namespaces_leave_nothing_on_the_machine(network: Namespaces) -> None:
    """Their interfaces are never visible outside, and their processes end. A thread on a host returns."""
    here = _here()
    interfaces = socket.if_nameindex()
    with network.on("one"):
        assert _here() != here
        assert {name for _, name in socket.if_nameindex()} == {"lo", "e0"}
    assert _here() == here
    assert not any(name.startswith(("e0", "s0", "p1")) for _, name in interfaces)
    holders = network.holders()
    await network.stop()
    assert running(holders) == []
    assert socket.if_nameindex() == interfaces


def _told(connection: socket.socket, words: bytes) -> bytes:
    connection.sendall(words)
    return connection.recv(100)


def _here() -> str:
    """Return the name of the namespace that this thread is in."""
    return str(Path("/proc/thread-self/ns/net").readlink())
