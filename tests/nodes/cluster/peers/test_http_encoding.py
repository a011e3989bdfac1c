"""Requests and responses between nodes arrive unchanged, through a real client, a real server and the real API."""

from collections.abc import AsyncIterator
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import get_args

import orjson
import pytest
import pytest_asyncio
from hypothesis import HealthCheck, given, settings
from hypothesis import strategies as st

from nodes.cluster.peers.http_encoding import deadline_ms, etag, http_request, response_from, timing_from, version_from
from nodes.cluster.peers.http_peers import HttpPeers
from nodes.domain.commands import (
    BeginTransaction,
    ChangePoint,
    CreatePoint,
    DropSession,
    NoteClock,
    ReportChargeState,
    ReportStationState,
    ReportTransaction,
    Reserve,
    Tick,
)
from nodes.domain.ids import slug_from
from nodes.domain.point import Location, PointSpec
from nodes.requests.actions import Action, AskDirectory, AskPartner, CallApi, FindPoints, Ping, ReadPoint, SearchHeld
from nodes.requests.request import Request
from nodes.responses.response import Response, Timing
from tests.nodes.cluster.peers.requests import (
    ABOUT_A_NODE,
    ABOUT_A_POINT,
    ABOUT_A_TRIP,
    ABOUT_SOMETHING_ON_IT,
    ABOUT_THE_LINE,
    RESPONSES,
    requests,
)
from tests.nodes.running import Client, running_node

KINDS = [*ABOUT_A_POINT, *ABOUT_SOMETHING_ON_IT, *ABOUT_A_TRIP, *ABOUT_A_NODE, *ABOUT_THE_LINE]
pytestmark = pytest.mark.asyncio(loop_scope="module")


@dataclass
class Owner:
    """A node with the real API, whose ``handle`` records the requests."""

    client: Client
    peers: HttpPeers
    response: Response = field(default_factory=lambda: Response(200, b"{}"))
    arrived: list[tuple[Request, str | None]] = field(default_factory=list)

    async def handle(self, request: Request, *, forwarded_by: str | None = None) -> Response:
        self.arrived.append((request, forwarded_by))
        return self.response

    async def ask(self, request: Request, timeout_ms: int = 5_000) -> Response:
        self.arrived.clear()
        return await self.peers.ask("server1", self.client.url, request, timeout_ms)


@pytest_asyncio.fixture(scope="module", loop_scope="module")
async def owner(tmp_path_factory: pytest.TempPathFactory) -> AsyncIterator[Owner]:
    folder: Path = tmp_path_factory.mktemp("owner")
    async with running_node(folder) as client:
        made = Owner(client, HttpPeers("server2", requests_max=4))
        client.node.dispatcher.handle = made.handle  # type: ignore[method-assign]
        yield made
        await made.peers.close()


async def test_every_kind_of_request_is_covered() -> None:
    """A new command must be added here, too, unless it only concerns a node's own stations."""
    there_are = set(get_args(Action))
    assert set(KINDS) == there_are - {
        Tick,
        FindPoints,
        Ping,
        CallApi,
        AskPartner,
        AskDirectory,
        SearchHeld,  # tests/nodes/features/cells
        BeginTransaction,
        ReportTransaction,
        DropSession,
        NoteClock,
        ReportChargeState,
        ReportStationState,
    }


@pytest.mark.slow
@pytest.mark.parametrize("kind", KINDS, ids=lambda kind: kind.__name__)
@settings(max_examples=12, suppress_health_check=[HealthCheck.too_slow, HealthCheck.filter_too_much])
@given(data=st.data())
async def test_requests_and_responses_arrive_unchanged(owner: Owner, kind: type, data: st.DataObject) -> None:
    """P4: action, key and precondition must stay the same, since the fingerprint derives from them."""
    request = data.draw(requests(kind))
    timeout_ms = data.draw(st.integers(1_000, 60_000))
    owner.response = data.draw(RESPONSES)
    response = await owner.ask(request, timeout_ms)
    assert owner.arrived == [(replace(request, timeout_ms=deadline_ms(timeout_ms)), "server2")], response
    assert owner.arrived[0][0].fingerprint == request.fingerprint
    assert response == replace(owner.response, epoch=owner.client.node.actor.epoch)


@pytest.mark.parametrize("key", ["k", '"k"', '""', '"', " k ", " ", "'", "a, b", "~" * 128])
async def test_a_key_arrives_unchanged(owner: Owner, key: str) -> None:
    """If two keys became one, a driver could get another's response."""
    await owner.ask(Request("server1.a", KEYED, key))
    assert owner.arrived[0][0].key == key


async def test_a_change_without_members_is_accepted(owner: Owner) -> None:
    """``{"terms": {}}`` is valid at the owner, so it must be at every node."""
    owner.response = Response(200, b"{}")  # what was answered last may have been any status
    response = await owner.ask(Request("server1.a", ChangePoint()))
    assert response.status != 422
    assert owner.arrived[0][0].action == ChangePoint()


@pytest.mark.parametrize("name", ["Posto Central", "a&b=c", "é/ü?#%", "x" * 200])
async def test_points_are_found_by_name(owner: Owner, name: str) -> None:
    """For the legacy API, which needs only their ids."""
    spec = PointSpec(name, Location(), 1, None, 1)
    slug = slug_from(name)
    await owner.client.node.actor.handle(Request(f"server1.{slug}", CreatePoint(spec)))
    response = await owner.ask(Request("server1", FindPoints(name)))
    assert response.status == 200
    assert [item["id"] for item in orjson.loads(response.body)["items"]] == [f"server1.{slug}"]


@pytest.mark.parametrize("text", ["", "-", "1", "1-", "-1", "1-2-3", "a-b", "1.5-2", "²-1", "1-" + "9" * 16, "*", " "])
async def test_an_invalid_etag_has_no_version(text: str) -> None:
    """Also one that ``int`` would accept and a database would not."""
    assert version_from(text) is None
    assert version_from(f'"{text}"') is None


@given(st.tuples(st.integers(0, 10**15 - 1), st.integers(0, 10**15 - 1)))
async def test_a_version_survives_changes_of_its_etag(witness: tuple[int, int]) -> None:
    """Weak or strong, quoted or bare, as proxies rewrite it."""
    tag = etag(witness)
    assert [version_from(text) for text in (tag, f"W/{tag}", tag.strip('"'), f" {tag} ")] == [witness] * 4


@pytest.mark.parametrize(
    "headers",
    [
        {"Retry-After": "soon"},
        {"Retry-After": "-1"},
        {"Retry-After": "²"},
        {"Retry-After": "9" * 5_000},
        {"Location": "/caf\u00e9"},
        {"ETag": "yesterday"},
        {"Recarga-Epoch": "-1"},
    ],
    ids=str,
)
async def test_invalid_headers_of_a_response_are_ignored(headers: dict[str, str]) -> None:
    assert response_from(503, headers, b"{}") == Response(503, b"{}")


async def test_only_requests_with_a_body_declare_one() -> None:
    """Some proxies refuse a GET or DELETE with a body."""
    read = http_request(Request("server1.a", ReadPoint()), 1_000)
    assert (read.method, read.body) == ("GET", b"")
    assert "Content-Type" not in read.headers
    assert "Recarga-Forwarded-By" not in read.headers


KEYED = Reserve("ana", 1, 2)


@pytest.mark.parametrize("timing", [None, Timing(0.001, 0.000_25, 0.012_5, 1.5), Timing(0.0, 0.0, 0.0)])
async def test_timing_is_returned_as_server_timing(owner: Owner, timing: Timing | None) -> None:
    """Browsers' developer tools show that header, too."""
    owner.response = Response(200, b"{}", timing=timing)
    response = await owner.ask(Request("server1.p1", ReadPoint(), is_timed=True))
    assert response.timing == timing
    assert owner.arrived[0][0].is_timed


@pytest.mark.parametrize("text", ["", "cache", "queue;dur=1", "queue;dur=x, decide;dur=1, write;dur=1, forward;dur=1"])
async def test_server_timing_of_a_proxy_is_ignored(text: str) -> None:
    assert timing_from(text) is None
