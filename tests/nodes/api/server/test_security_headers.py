"""Security headers; over TLS with HSTS."""

from pathlib import Path

import pytest
from starlette.types import ASGIApp, Message, Receive, Scope, Send

from nodes.api.server.uvicorn_server import uvicorn_config
from nodes.config import Limits

TLS = (Path("chain.pem"), Path("key.pem"))


async def app(_: Scope, __: Receive, send: Send) -> None:
    """A minimal ASGI application."""
    await send({"type": "http.response.start", "status": 200, "headers": [(b"x-own", b"1")]})
    await send({"type": "http.response.body", "body": b""})


async def headers(tls: tuple[Path, Path] | None, host: str) -> dict[bytes, bytes]:
    """Return the headers of the response to a request with this scheme and host."""
    messages: list[Message] = []

    async def send(message: Message) -> None:
        messages.append(message)

    async def receive() -> Message:
        return {"type": "http.request"}

    serving: ASGIApp = uvicorn_config(app, "0.0.0.0", 0, Limits(), tls).app  # type: ignore[assignment] # an import string is not used here
    await serving({"type": "http", "headers": [(b"host", host.encode("latin-1"))]}, receive, send)
    assert [message["type"] for message in messages] == ["http.response.start", "http.response.body"]
    return dict(messages[0]["headers"])


@pytest.mark.parametrize("tls", [None, TLS], ids=["HTTP", "HTTPS"])
async def test_hsts_is_sent_over_tls_only(tls: tuple[Path, Path] | None) -> None:
    """Without TLS it would lock browsers out of the node."""
    sent = await headers(tls, "recarga.example:9000")
    assert (b"strict-transport-security" in sent) == (tls is not None)
    assert sent[b"x-own"] == b"1"
    always = dict(uvicorn_config(app, "127.0.0.1", 0, Limits(), tls).headers)
    assert always["X-Content-Type-Options"] == "nosniff"


@pytest.mark.parametrize("host", ["localhost", "localhost:9000", "LOCALHOST", "node.localhost:1", "localhost."])
async def test_hsts_is_not_sent_for_localhost(host: str) -> None:
    """It would apply to all ports, and so to every other program on the machine, for a year."""
    assert b"strict-transport-security" not in await headers(TLS, host)


@pytest.mark.parametrize("host", ["", "[", "[::1", "localhost.example", "notlocalhost", "\xff"])
async def test_any_host_header_gets_a_response(host: str) -> None:
    assert b"strict-transport-security" in await headers(TLS, host)
