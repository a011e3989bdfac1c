"""The load generator's HTTP client, against servers that respond byte for byte as the test says."""

import asyncio
import ssl
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from pathlib import Path

import pytest

from sim.fleet.client.target import NoResponseError, NotSentError
from sim.worlds import http_client
from sim.worlds.http_client import HttpClient, Response
from tests.nodes.cluster.peers.strange_owner import Behaviour, StrangeOwner, answers, drop, hang, says, strange_owner
from tests.sim.cli.commands import recarga
from tests.support import refusing

OK = b"HTTP/1.1 200 OK\r\n"
WHOLE = OK + b"Content-Length: 2\r\n\r\n{}"


@asynccontextmanager
async def talking(behave: Behaviour, path: str = "", limit: int = 2) -> AsyncIterator[tuple[HttpClient, StrangeOwner]]:
    async with strange_owner(behave) as owner:
        client = HttpClient(owner.url + path, limit, ["ETag"])
        try:
            yield client, owner
        finally:
            await client.close()


async def get(client: HttpClient, timeout_s: float = 30) -> Response:
    return await client.request("GET", "/", {}, b"", timeout_s)


async def byte_by_byte(writer: asyncio.StreamWriter) -> None:
    for byte in WHOLE:
        writer.write(bytes([byte]))
        await asyncio.sleep(0)


@pytest.mark.parametrize(
    ("behave", "connections"),
    [
        (says(WHOLE), 1),
        (byte_by_byte, 1),
        (says(OK + b"Transfer-Encoding: chunked\r\n\r\n1\r\n{\r\n1\r\n}\r\n0\r\n\r\n"), 1),
        (says(b"HTTP/1.1 103 Early Hints\r\nETag: x\r\n\r\n" + WHOLE), 1),
        (says(OK + b"Connection: close\r\nContent-Length: 2\r\n\r\n{}"), 2),
        (says(b"HTTP/1.0 200 OK\r\n\r\n{}", then_close=True), 2),
        (says(WHOLE + b"HTTP/1.1 408 Timeout\r\nContent-Length: 0\r\n\r\n"), 2),
    ],
    ids=["length", "pieces", "chunked", "interim", "close", "until closed", "one too many"],
)
async def test_a_response_is_read_and_its_connection_is_kept_if_it_may_be(behave: Behaviour, connections: int) -> None:
    writers = set()

    async def counted(writer: asyncio.StreamWriter) -> None:
        writers.add(writer)
        await behave(writer)

    async with talking(counted) as (client, _):
        assert [await get(client), await get(client)] == [(200, {}, b"{}")] * 2
    assert len(writers) == connections


async def test_a_request_has_the_path_of_the_url_and_nothing_of_it_can_begin_another_line() -> None:
    async with talking(answers("201 Created", b"{}", 'etag: "1-2"'), "/nodes/one/") as (client, owner):
        assert await client.request("POST", "/v1/a b\r\né", {"Key": "k"}, b"[]", 30) == (201, {"ETag": '"1-2"'}, b"{}")
        with pytest.raises(NotSentError):
            await client.request("GET", "/", {"Key": "k\r\nOther: 1"}, b"", 30)
    host = owner.url.removeprefix("http://")
    assert owner.seen == [
        f"POST /nodes/one/v1/a%20b%0D%0A%C3%A9 HTTP/1.1\r\nHost: {host}\r\nKey: k\r\nContent-Length: 2\r\n\r\n"
    ]


@pytest.mark.parametrize(
    "behave",
    [
        drop,
        says(WHOLE[:-1], then_close=True),
        says(OK + b"Transfer-Encoding: chunked\r\n\r\n1\r\n{\r\n", then_close=True),
        says(b"SSH-2.0-OpenSSH\r\n"),
        says(OK + b"\r\n" + b"x" * 2_000),
    ],
    ids=["reset", "cut", "cut chunks", "no HTTP", "too large"],
)
async def test_without_a_whole_response_the_outcome_is_unknown(behave: Behaviour, monkeypatch) -> None:
    monkeypatch.setattr(http_client, "_RESPONSE_BYTES_MAX", 1_000)
    async with talking(behave, limit=1) as (client, owner):
        with pytest.raises(NoResponseError, match="disconnected"):
            await get(client)
        owner.behave = says(WHOLE)
        assert await get(client) == (200, {}, b"{}")


async def test_a_prepared_request_is_written_only_if_its_connection_is_open() -> None:
    async with talking(says(WHOLE), limit=1) as (client, owner):
        connected = client.prepare("GET", "/", {}, b"", 30)
        surplus = client.prepare("GET", "/", {}, b"", 30)
        await client.wait_for_connections()
        connected.write()
        surplus.write()
        assert surplus.expect_response() is None
        assert await connected.expect_response() == (200, {}, b"{}")
    assert len(owner.seen) == 1


async def test_requests_that_are_prepared_while_others_connect_get_all_allowed_connections() -> None:
    async with talking(says(WHOLE), limit=20) as (client, _):
        requests = []
        for _ in range(25):
            requests.append(client.prepare("GET", "/", {}, b"", 30))
            await asyncio.sleep(0)
        await client.wait_for_connections()
        assert [request.connection is not None for request in requests] == [True] * 20 + [False] * 5


async def test_the_timeout_of_a_prepared_request_counts_from_the_write() -> None:
    async with talking(hang) as (client, _):
        prepared = client.prepare("GET", "/", {}, b"", 3_600)
        await client.wait_for_connections()
        prepared.write()
        prepared.written_ns -= 3_600 * 10**9
        with pytest.raises(NoResponseError, match="timeout"):
            async with asyncio.timeout(30):
                await prepared.expect_response()


async def test_after_a_timeout_the_connection_is_not_used_again() -> None:
    """Its late response would be taken for that of the next request."""
    async with talking(says(WHOLE), limit=1) as (client, owner):
        await get(client)
        owner.behave = hang
        with pytest.raises(NoResponseError, match="timeout"):
            await get(client, 0.05)
        while len(owner.seen) < 2:
            await asyncio.sleep(0)
        owner.behave = says(WHOLE)
        assert await get(client) == (200, {}, b"{}")


async def test_a_request_that_gets_no_connection_was_not_sent() -> None:
    with pytest.raises(NotSentError):
        await get(HttpClient(f"http://{refusing.ADDRESS}", 1, ()))
    async with talking(hang, limit=1) as (client, owner):
        first = asyncio.create_task(get(client))
        while not owner.seen:
            await asyncio.sleep(0)
        with pytest.raises(NotSentError):
            await get(client, 0.05)
        first.cancel()
        owner.behave = says(WHOLE)
        assert await get(client) == (200, {}, b"{}")
    assert len(owner.seen) == 2


async def test_a_connection_that_the_server_has_closed_is_replaced() -> None:
    async with talking(says(WHOLE, then_close=True)) as (client, _):
        await get(client)
        while client._open:
            await asyncio.sleep(0)
        assert await get(client) == (200, {}, b"{}")


@pytest.mark.long
async def test_a_server_with_tls_needs_a_certificate_of_a_known_authority(tmp_path: Path, monkeypatch) -> None:
    assert (await asyncio.to_thread(recarga, "dev-ca", tmp_path / "tls", "server1")).code == 0
    context = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH)
    context.load_cert_chain(tmp_path / "tls/server1/cert.pem", tmp_path / "tls/server1/key.pem")
    monkeypatch.setattr(http_client, "https_context", http_client.https_context.__wrapped__)
    async with await asyncio.start_server(StrangeOwner(says(WHOLE)).serve, "127.0.0.1", 0, ssl=context) as server:
        client = HttpClient(f"https://localhost:{server.sockets[0].getsockname()[1]}", 1, ())
        with pytest.raises(NotSentError, match="certificate verify failed"):
            await get(client)
        monkeypatch.setenv("SSL_CERT_FILE", str(tmp_path / "tls/ca/ca.pem"))
        assert await get(client) == (200, {}, b"{}")
        await client.close()
        await asyncio.gather(*asyncio.all_tasks() - {asyncio.current_task()})
