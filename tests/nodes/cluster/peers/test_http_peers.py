"""Whatever listens at a peer's address, the result is its response, a certain "no effect", or an unknown outcome."""

import asyncio
from collections.abc import AsyncIterator

import pytest

from nodes.cluster.peers.http_peers import _RESPONSE_BYTES_MAX, HttpPeers
from nodes.domain.commands import Cancel, Reserve
from nodes.errors import NodeBusy, PeerTimeout, PeerUnreachable
from nodes.requests.actions import ReadPoint
from nodes.requests.request import Request
from nodes.responses.response import Response
from sim.worlds.process import free_port
from tests.nodes.cluster.peers.strange_owner import PROBLEM, Behaviour, answers, drop, hang, says, strange_owner
from tests.support import refusing

RESERVE = Request("server2.a", Reserve("ana", 1, 2), key="k")
OK = answers("201 Created", b'{"id":1}', 'ETag: "1-2"', "Location: /v1/x")


@pytest.fixture
async def peers() -> AsyncIterator[HttpPeers]:
    made = HttpPeers("server1", requests_max=2)
    yield made
    await made.close()


async def test_the_response_is_returned_unchanged(peers: HttpPeers) -> None:
    """Status, body, version and location. The request carried the key, the forwarding node, and a timeout that is
    shorter than this node waits, so that a ``deadline-passed`` response still arrives.
    """
    async with strange_owner(OK) as owner:
        response = await peers.ask("server2", owner.url + "/", RESERVE, 4_321)
        assert response == Response(201, b'{"id":1}', (1, 2), "/v1/x")
        assert owner.seen[0].startswith("POST /v1/reservations HTTP/1.1\r\n")
        assert owner.header("Idempotency-Key") == '"k"'
        assert owner.header("Recarga-Timeout-Ms") == "3888"
        assert owner.header("Recarga-Forwarded-By") == "server1"
        assert owner.header("Cookie") is None


async def test_a_refusal_is_returned_like_any_response(peers: HttpPeers) -> None:
    busy = answers("503 Service Unavailable", PROBLEM, "Retry-After: 7", content_type="application/problem+json")
    async with strange_owner(busy) as owner:
        assert await peers.ask("server2", owner.url, RESERVE, 5_000) == Response(503, PROBLEM, retry_after_s=7)


async def test_without_a_connection_the_request_had_no_effect(peers: HttpPeers) -> None:
    """Only then is a retry elsewhere safe."""
    with pytest.raises(PeerUnreachable):
        await peers.ask("server2", f"http://127.0.0.1:{free_port()}", RESERVE, 5_000)


async def test_a_delete_whose_connection_broke_is_not_repeated_automatically(peers: HttpPeers) -> None:
    """The client library would do so; if the repetition found no server, the error would say that nothing was ever sent."""
    cancel = Request("server2.a", Cancel("server2.a.r1-1", "ana"), key="k")
    async with strange_owner(OK) as owner:
        await peers.ask("server2", owner.url, cancel, 5_000)
        owner.behave = drop
        with pytest.raises(PeerTimeout):
            await peers.ask("server2", owner.url, cancel, 5_000)
        assert len(owner.seen) == 2


@pytest.mark.parametrize(
    "url",
    ["", "http://", "http://[", "http://host:99999", "http://host:port", "http://caf\u00e9", "ftp://127.0.0.1", "//x"],
)
async def test_with_an_invalid_address_the_request_had_no_effect(peers: HttpPeers, url: str) -> None:
    """Addresses may come from gossip, so they must not cause an internal error."""
    with pytest.raises(PeerUnreachable):
        await peers.ask("server2", url, RESERVE, 5_000)


STRANGE: dict[str, Behaviour] = {
    "hangs": hang,
    "closes without a word": drop,
    "dies in the head": says(b"HTTP/1.1 201 Cre", then_close=True),
    "dies in the body": says(
        b'HTTP/1.1 201 Created\r\nContent-Type: application/json\r\nContent-Length: 99\r\n\r\n{"id"', then_close=True
    ),
    "dies in a chunk": says(
        b"HTTP/1.1 201 Created\r\nContent-Type: application/json\r\nTransfer-Encoding: chunked\r\n\r\n9\r\n{",
        then_close=True,
    ),
    "hangs in the body": says(b"HTTP/1.1 201 Created\r\nContent-Type: application/json\r\nContent-Length: 99\r\n\r\n{"),
    "speaks something else": says(b"220 smtp ready\r\n\r\n", then_close=True),
    "is a web page": answers("200 OK", b"<html>It works!</html>", content_type="text/html"),
    "is a proxy whose node is down": answers("502 Bad Gateway", b"<html></html>", content_type="text/html"),
    "says nothing of what it sends": says(b"HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\n{}"),
    "redirects": answers("307 Temporary Redirect", b"", f"Location: {refusing.URL}/", content_type="text/plain"),
    "is cut": answers("201 Created", b'{"id":"server2.a.r1-2"'),
    "is no text": answers("200 OK", b"\xff"),
    "is no object": answers("200 OK", b"[]"),
    "refuses and does not say what": answers("409 Conflict", b"{}"),
    "refuses in something else": answers("409 Conflict", b'{"type":5}'),
    "never ends": answers("200 OK", b"x" * (_RESPONSE_BYTES_MAX + 1)),
}


@pytest.mark.parametrize("behave", STRANGE.values(), ids=STRANGE.keys())
async def test_with_any_other_behaviour_the_outcome_is_unknown(peers: HttpPeers, behave: Behaviour) -> None:
    """The server may have acted."""
    patient_ms = 150 if behave in (STRANGE["hangs"], STRANGE["hangs in the body"]) else 5_000
    async with strange_owner(behave) as owner:
        with pytest.raises(PeerTimeout) as unknown:
            await peers.ask("server2", owner.url, RESERVE, patient_ms)
        assert unknown.value.node_id == "server2"
        assert len(owner.seen) == 1, "a command is sent once, and not again behind the caller's back"


async def test_a_command_on_a_connection_that_just_closed_is_not_sent_twice(peers: HttpPeers) -> None:
    """Whether the owner received it is unknown."""
    turns = iter([OK, drop])

    async def behave(writer: asyncio.StreamWriter) -> None:
        await next(turns, OK)(writer)

    async with strange_owner(behave) as owner:
        await peers.ask("server2", owner.url, RESERVE, 5_000)
        with pytest.raises(PeerTimeout):
            await peers.ask("server2", owner.url, RESERVE, 5_000)
        assert len(owner.seen) == 2
        assert (await peers.ask("server2", owner.url, RESERVE, 5_000)).status == 201


async def test_requests_in_flight_to_one_peer_are_limited(peers: HttpPeers) -> None:
    """P10: a hanging owner must not fill this node's memory. Other owners can still be asked."""
    async with strange_owner(hang) as owner, strange_owner(OK) as good:
        waiting = [asyncio.create_task(peers.ask("server2", owner.url, RESERVE, 60_000)) for _ in range(2)]
        while len(owner.seen) < 2:
            await asyncio.sleep(0)
        with pytest.raises(NodeBusy) as busy:
            await peers.ask("server2", owner.url, RESERVE, 1_000)
        assert busy.value.retry_after_s >= 1
        assert (await peers.ask("server3", good.url, RESERVE, 5_000)).status == 201
        for task in waiting:  # callers that give up make room
            task.cancel()
        await asyncio.wait(waiting)
        assert (await peers.ask("server2", good.url, RESERVE, 5_000)).status == 201


async def test_a_read_asks_the_owner_for_its_own_state(peers: HttpPeers) -> None:
    """And not for its view, which could forward the request back."""
    async with strange_owner(OK) as owner:
        await peers.ask("server2", owner.url, Request("server2.a", ReadPoint()), 5_000)
        assert owner.seen[0].startswith("GET /v1/points/server2.a?fresh=true HTTP/1.1\r\n")


async def test_an_unused_client_can_be_closed() -> None:
    await HttpPeers("server1", requests_max=1).close()
