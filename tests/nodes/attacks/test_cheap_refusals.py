"""The worst invalid inputs within the limits make few errors, short responses and little garbage."""

import asyncio
import gzip
import tracemalloc
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import orjson
import pytest
from aiohttp import web
from pydantic import BaseModel, ValidationError

from nodes.api.middleware import caller
from nodes.api.schemas.requests import PingBody, ReservationBody
from nodes.cluster.gossip.messages import read_message
from nodes.cluster.gossip.replication_responses import read_journal_page, read_snapshot_page
from nodes.cluster.peers.http_peers import HttpPeers
from nodes.errors import InvalidReplicationResponse, PeerTimeout
from nodes.features.stations.schemas import StationBody
from nodes.features.trips.schemas import TripBody
from nodes.requests.actions import ReadSnapshot
from nodes.requests.principal import Role
from nodes.requests.request import Request
from nodes.util.documents import DocumentError, parse_document
from sim.scenario.keys import listing as keys
from sim.scenario.load import load_scenario
from sim.worlds.process import free_port
from tests.nodes.attacks.network import network

UNKNOWN = {f"{number:x}": 0 for number in range(7_000)}
MB = 1_000_000


@contextmanager
def allocating_less_than(bytes_max: int) -> Iterator[None]:
    tracemalloc.start()
    try:
        yield
        assert tracemalloc.get_traced_memory()[1] < bytes_max
    finally:
        tracemalloc.stop()


@pytest.mark.parametrize(
    ("model", "body", "errors"),
    [
        (ReservationBody, UNKNOWN | {"point_id": "a.b"}, 20),
        (TripBody, {"stops": [{"near": UNKNOWN}]}, 23),
        (PingBody, {"tidings": {"news": [{}] * 20_000}}, 10),
        (StationBody, {"connectors": UNKNOWN}, 1),
    ],
)
def test_a_body_makes_few_errors(model: type[BaseModel], body: dict[str, Any], errors: int) -> None:
    with pytest.raises(ValidationError) as refused:
        model.model_validate(body)
    assert refused.value.error_count() == errors


async def test_callers_without_a_token_are_refused_before_their_body_has_come(tmp_path: Path) -> None:
    async with network(tmp_path) as here:
        port = int(here.nodes["server1"].url.rpartition(":")[2])
        for request, status in [
            (b"POST /v1/session HTTP/1.1\r\nContent-Length: 8193", b"413"),
            (b"POST /v1/session HTTP/1.1\r\nContent-Length: 8193\r\nAuthorization: Bearer forged", b"413"),
            (b"POST /v1/reservations HTTP/1.1\r\nContent-Length: 10", b"401"),
            (b"POST / HTTP/1.1\r\nContent-Length: 10", b"401"),
            (b"GET /healthz?" + b"a&" * 4_100 + b" HTTP/1.1", b"414"),
        ]:
            reader, writer = await asyncio.open_connection("127.0.0.1", port)
            writer.write(request + b"\r\nHost: localhost\r\n\r\n")
            async with asyncio.timeout(20):
                assert (await reader.readline()).split()[1] == status
            writer.close()
        large = await here.caller(Role.DRIVER).send("POST", "/v1/reservations", {"x": "x" * 9_000})
        assert large.status == 422
        assert len((await here.guest().get("/" + "a" * 8_000)).body["detail"]) < 300


def test_the_hosts_are_read_once_however_many_cookies_there_are(monkeypatch: pytest.MonkeyPatch) -> None:
    calls = []
    asked_port = caller.asked_port
    monkeypatch.setattr(caller, "asked_port", lambda *arguments: calls.append(1) or asked_port(*arguments))
    found = caller.read_credentials([(b"cookie", b"a=b")] * 90 + [(b"cookie", b"recarga_session_80=t")], "http")
    assert (found.token, len(calls)) == ("t", 1)


@pytest.mark.parametrize(
    "points", [[{}] * 100_000, [{"terms": UNKNOWN}], [{"busy": [[]] * 1_000}] * 20], ids=["points", "terms", "windows"]
)
def test_lists_of_other_nodes_are_checked_up_to_their_first_invalid_entry(points: list[Any]) -> None:
    for read, member in ((read_snapshot_page, "items"), (read_journal_page, "points")):
        with pytest.raises(InvalidReplicationResponse) as refused:
            read("b", orjson.dumps({member: points}))
        assert refused.value.__cause__.error_count() < 40


def test_an_invalid_gossip_message_takes_little_memory() -> None:
    payload = orjson.dumps({"data": {"points": [{"busy": [[]] * 1_000}] * 21}})
    read_message("recarga/c/b/points", "c", b"{}")  # builds the models
    with allocating_less_than(4 * MB):
        assert read_message("recarga/c/b/points", "c", payload) == "malformed"


@pytest.mark.parametrize(
    ("content", "why"),
    [((b" ", 50 * MB), "longer than"), ((b"{},", MB), "values")],
    ids=["compressed", "dense"],
)
async def test_a_response_of_a_peer_that_would_fill_the_memory(content: tuple[bytes, int], why: str) -> None:
    packed = gzip.compress(content[0] * content[1], 1)

    async def respond(_: web.BaseRequest) -> web.Response:
        return web.Response(body=packed, content_type="application/json", headers={"Content-Encoding": "gzip"})

    runner = web.ServerRunner(web.Server(respond))
    port = free_port()
    peers = HttpPeers("a", requests_max=1)
    await runner.setup()
    await web.TCPSite(runner, "127.0.0.1", port).start()
    with allocating_less_than(20 * MB), pytest.raises(PeerTimeout, match=why):
        await peers.ask("b", f"http://127.0.0.1:{port}", Request("b", ReadSnapshot("", 10)), 30_000)
    await peers.close()
    await runner.cleanup()


def test_the_check_of_a_file_stops_after_many_problems_and_says_so() -> None:
    with pytest.raises(DocumentError, match="stopped after 1,000 problems") as refused:
        parse_document("a: 1\n" * 5_000, "a.yaml")
    assert len(refused.value.problems) == 1_001


def test_unknown_keys_of_a_scenario_share_one_list_of_the_known_ones(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    calls = []
    sections = keys.sections
    monkeypatch.setattr(keys, "sections", lambda: calls.append(1) or sections())
    (tmp_path / "a.yaml").write_text("".join(f"key{number}: 1\n" for number in range(1_500)))
    with pytest.raises(DocumentError, match="stopped after 1,000 problems") as refused:
        load_scenario(tmp_path / "a.yaml")
    assert len(refused.value.problems) == 1_001
    assert len(calls) <= 1


@pytest.mark.parametrize("text", ['{"a": ' + "1" * 5_000, '[{"a": 1, "a": 2}', "[1e999"], ids=["long", "twice", "inf"])
def test_json_that_breaks_a_rule_and_then_ends_early_is_not_json(text: str) -> None:
    with pytest.raises(DocumentError, match="not JSON"):
        parse_document(text, "a.json")


def test_thousands_of_whole_numbers_with_a_decimal_point_are_no_problem() -> None:
    class Counts(BaseModel, strict=True):
        counts: list[int]

    assert parse_document(f"counts: {[2.0] * 1_500}", "a.yaml").validate(Counts).counts == [2] * 1_500
