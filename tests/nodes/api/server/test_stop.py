"""A server that stops answers the requests of all connections that were open, and waits for no silent client."""

import asyncio
import socket
from contextlib import ExitStack

import pytest
import uvloop
from starlette.responses import Response

from nodes.api.server.uvicorn_server import HttpServer, listen, uvicorn_config
from nodes.config import Limits
from nodes.util.supervisor import Supervisor
from tests.support.own_authority import write_certificates


async def stop_with_new_connections(sent: bytes, turns: int, tls=None) -> list[bytes]:
    """Open connections, stop the server some turns of the event loop later, and return what each connection gets."""
    with listen("127.0.0.1", 0) as listener, ExitStack() as stack:
        server = HttpServer(uvicorn_config(Response(), "127.0.0.1", 0, Limits(), tls), supervisor=Supervisor())
        serving = asyncio.create_task(server.serve(sockets=[listener]))
        await server.listening.wait()
        clients = [stack.enter_context(socket.create_connection(listener.getsockname(), 5)) for _ in range(100)]
        for client in clients:
            client.sendall(sent)
        for _ in range(turns):
            await asyncio.sleep(0)
        server.stop()
        await asyncio.wait_for(serving, 5)
        return [client.recv(12) for client in clients]


@pytest.mark.parametrize("turns", range(4))
def test_every_request_that_was_sent_gets_its_response(turns, caplog):
    responses = uvloop.run(stop_with_new_connections(b"GET / HTTP/1.1\r\nhost: localhost\r\n\r\n", turns))
    assert set(responses) == {b"HTTP/1.1 200"}
    assert not caplog.records


@pytest.mark.slow
@pytest.mark.parametrize("is_tls", [False, True])
def test_silent_connections_are_closed(is_tls, tmp_path, caplog):
    write_certificates(tmp_path)
    tls = (tmp_path / "cert.pem", tmp_path / "key.pem") if is_tls else None
    assert set(uvloop.run(stop_with_new_connections(b"", 0, tls))) == {b""}
    assert not caplog.records
