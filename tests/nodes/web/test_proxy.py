"""The reverse proxy: choice of a node, failover, headers."""

import asyncio
from collections.abc import AsyncIterator, Awaitable, Callable
from contextlib import asynccontextmanager

import pytest
from aiohttp import web

from nodes.cluster.peers.http_encoding import BEHALF_HEADER
from nodes.web.proxy import Call, NoNodeResponds, Upstream, request_headers, response_headers
from sim.worlds.process import free_port

Handler = Callable[[web.Request], Awaitable[web.StreamResponse]]
CALL = Call("GET", "/v1/points?near=-1.5,2", [("Accept", "a/b")], b"")


@asynccontextmanager
async def served(handler: Handler) -> AsyncIterator[str]:
    """Run an HTTP server; yield its address."""
    runner = web.ServerRunner(web.Server(handler), shutdown_timeout=1)
    await runner.setup()
    site = web.TCPSite(runner, "127.0.0.1", 0)
    await site.start()
    try:
        yield site.name
    finally:
        await runner.cleanup()


@asynccontextmanager
async def upstream(*urls: str, only_guarded: bool = False) -> AsyncIterator[Upstream]:
    one = Upstream(urls, only_guarded=only_guarded)
    await one.start()
    try:
        yield one
    finally:
        await one.stop()


def unused_url() -> str:
    return f"http://127.0.0.1:{free_port()}"


def responds(text: str, status: int = 200) -> Handler:
    async def handler(_: web.Request) -> web.Response:
        return web.Response(text=text, status=status)

    return handler


async def aborts(request: web.Request) -> web.Response:
    """Close the connection after the request, without a response."""
    await request.read()
    assert request.transport is not None
    request.transport.abort()
    return web.Response()


async def test_unreachable_nodes_are_skipped_and_the_last_good_one_is_first() -> None:
    async with served(responds("b")) as b, served(responds("c")) as c, upstream(unused_url(), b, c) as one:
        for _ in range(2):
            response = await one.send(CALL)
            assert await response.text() == "b"


async def test_reads_and_requests_with_a_key_are_repeated_at_another_node() -> None:
    keyed = Call("POST", "/v1/reservations", [("Idempotency-Key", "k")], b"{}")
    async with served(aborts) as a, served(responds("b")) as b:
        for call in (CALL, keyed):
            async with upstream(a, b) as one:
                assert await (await one.send(call)).text() == "b"


async def test_a_request_without_a_key_is_not_repeated() -> None:
    """It may have taken effect."""
    async with served(aborts) as a, served(responds("b")) as b, upstream(a, b) as one:
        with pytest.raises(NoNodeResponds) as raised:
            await one.send(Call("DELETE", "/v1/reservations/x", [], b""))
        assert raised.value.may_be_done


async def test_without_a_connection_the_request_had_no_effect() -> None:
    async with upstream(unused_url(), unused_url()) as one:
        with pytest.raises(NoNodeResponds) as raised:
            await one.send(Call("POST", "/v1/points", [], b"{}"))
        assert not raised.value.may_be_done


async def test_only_problems_of_the_node_itself_lead_to_another_node() -> None:
    """An overloaded node's requests are not moved to the others."""
    draining = responds('{"type": "urn:recarga:problem:draining"}', 503)
    busy = responds('{"type": "urn:recarga:problem:node-busy"}', 503)
    async with served(draining) as a, served(responds("b")) as b, upstream(a, b) as one:
        assert await (await one.send(CALL)).text() == "b"
    async with served(busy) as a, served(responds("b")) as b, upstream(a, b) as one:
        assert (await one.send(CALL)).status == 503
    async with served(draining) as a, upstream(a) as one:
        response = await one.send(CALL)
        assert (response.status, "draining" in await response.text()) == (503, True)


async def test_path_and_query_are_passed_on_unchanged() -> None:
    seen: list[str] = []

    async def handler(request: web.Request) -> web.Response:
        seen.append(request.raw_path)
        return web.Response()

    async with served(handler) as a, upstream(a) as one:
        for target in ("/v1/points/a%2Fb?x=%20&y=+", "/v1/points/%2e%2e/x"):
            await one.send(Call("GET", target, [], b""))
    assert seen == ["/v1/points/a%2Fb?x=%20&y=+", "/v1/points/%2e%2e/x"]


async def test_a_public_proxy_uses_only_nodes_that_require_authentication() -> None:
    protected = responds('{"authentication": true}')
    unprotected = responds('{"authentication": false}')
    async with (
        served(responds("who?", 401)) as a,
        served(protected) as b,
        served(unprotected) as c,
        served(responds("", 404)) as d,
    ):
        for url in (a, b):
            async with upstream(c, d, url, only_guarded=True) as one:
                assert str((await one.send(CALL)).url).startswith(url)
        async with upstream(c, d, only_guarded=True) as one:
            with pytest.raises(NoNodeResponds):
                await one.send(CALL)


async def test_a_failed_check_of_a_node_does_not_count_as_a_sent_request() -> None:
    """The request itself has not been sent yet, so another node may get it, also without a key."""
    change = Call("POST", "/v1/points", [], b"{}")
    async with served(aborts) as a, served(responds('{"authentication": true}')) as b:
        async with upstream(a, b, only_guarded=True) as one:
            assert str((await one.send(change)).url).startswith(b)
        async with upstream(a, only_guarded=True) as one:
            with pytest.raises(NoNodeResponds) as raised:
                await one.send(change)
            assert not raised.value.may_be_done


async def test_a_node_that_does_not_respond_is_given_up() -> None:
    let_go = asyncio.Event()

    async def handler(_: web.Request) -> web.Response:
        await let_go.wait()
        return web.Response()

    async with served(handler) as a, served(responds("b")) as b, upstream(a, b) as one:
        response = await one.send(Call("GET", "/", [], b"", patience_s=0.2))
        assert await response.text() == "b"
        let_go.set()


def test_the_proxy_removes_hop_by_hop_and_internal_headers() -> None:
    """Cookies and tokens are passed on."""
    sent = [
        ("Host", "x"),
        ("Connection", "close, X-Mine"),
        ("X-Mine", "1"),
        ("TE", "trailers"),
        ("Cookie", "recarga_session_80=t"),
        ("Authorization", "Bearer t"),
        ("Recarga-Client", "web"),
        ("Recarga-Forwarded-By", "server2"),
        ("recarga-epoch", "7"),
        (BEHALF_HEADER, "t"),
        ("X-Forwarded-For", "10.0.0.1"),
    ]
    assert request_headers(sent, "127.0.0.1", "http") == [
        ("Cookie", "recarga_session_80=t"),
        ("Authorization", "Bearer t"),
        ("Recarga-Client", "web"),
        ("X-Forwarded-Host", "x"),
        ("X-Forwarded-For", "unknown, 127.0.0.1"),
        ("X-Forwarded-Proto", "http"),
    ]
    behind_another = request_headers([("Host", "inner"), ("X-Forwarded-Host", "outer:8443")], "::1", "http")
    assert behind_another[0] == ("X-Forwarded-Host", "outer:8443, inner"), "the browser's comes first, and none is lost"
    assert request_headers([("X-Forwarded-Proto", "https")], "::1", "http")[-1] == ("X-Forwarded-Proto", "https")
    answered = [("Transfer-Encoding", "chunked"), ("Set-Cookie", "a=1"), ("Set-Cookie", "b=2"), ("Date", "now")]
    assert response_headers(answered) == [("Set-Cookie", "a=1"), ("Set-Cookie", "b=2")]
