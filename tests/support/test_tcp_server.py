"""The tests' TCP server. A connection that it leaked would fail some other test, and only now and then."""

import asyncio
import socket
from contextlib import suppress

import pytest

from tests.support.tcp_server import stay_silent, tcp_server


@pytest.mark.parametrize("turns", range(8))
async def test_a_connection_is_closed_however_late_it_has_arrived(turns):
    with socket.socket() as client:
        client.settimeout(30)
        async with tcp_server(stay_silent) as port:
            client.connect(("127.0.0.1", port))
            for _ in range(turns):
                await asyncio.sleep(0)
        with suppress(ConnectionResetError):  # the server had not accepted the connection yet
            assert client.recv(1) == b""


async def test_a_handlers_mistake_fails_the_test():
    async def serve(_, writer):
        writer.close()
        raise LookupError

    with pytest.raises(LookupError):
        async with tcp_server(serve) as port:
            reader, writer = await asyncio.open_connection("127.0.0.1", port)
            await reader.read()
            writer.close()
