"""The benchmark of overload, and its open-loop generator."""

import asyncio
from pathlib import Path

import pytest

from bench import open_load
from bench.load import encode_request
from bench.one_node import compare_overload
from bench.open_load import Outcome, Stream, StreamResult, run_open_load
from bench.result import Options


async def play(statuses: list[int | None], connections: int, retry_after_s: float | None = None) -> StreamResult:
    """Send a request for each status, which the server then answers. None is answered only if repeated, with 201."""
    seen = set()

    class Server(asyncio.Protocol):
        def connection_made(self, transport) -> None:
            self.transport = transport

        def data_received(self, data: bytes) -> None:
            status = statuses[int(data.split()[-1])] if data.startswith(b"POST") else 200
            if status or data in seen:
                self.transport.write(b"HTTP/1.1 %d X\r\nContent-Length: 0\r\n\r\n" % (status or 201))
            seen.add(data)

    stream = Stream(lambda index: encode_request("/", b"%d" % index), 64, connections, retry_after_s)
    async with await asyncio.get_running_loop().create_server(Server, "127.0.0.1", 0) as server:
        [result] = await run_open_load(server.sockets[0].getsockname()[1], [stream], len(statuses) / 64, lambda: None)
    return result


@pytest.mark.slow
async def test_responses_are_counted_by_their_kind() -> None:
    result = await play([201, 409, 409, 429, 503, 500], connections=6)
    assert result.totals == {Outcome.DECIDED: 3, Outcome.REFUSED: 2, Outcome.FAILED: 1}


@pytest.mark.slow
async def test_an_unanswered_request_keeps_its_connection_and_counts_in_the_latency(monkeypatch) -> None:
    monkeypatch.setattr(open_load, "PATIENCE_S", 0.05)
    result = await play([None, 201, 201], connections=1)
    assert result.totals == {Outcome.FAILED: 1, Outcome.UNSENT: 2}
    assert result.waits_s[0] >= 0.05


@pytest.mark.slow
async def test_a_retry_after_the_load_is_decided_but_adds_nothing_to_the_rate() -> None:
    result = await play([None], connections=1, retry_after_s=0.2)
    assert result.totals == {Outcome.DECIDED: 1}
    assert result.per_s[Outcome.DECIDED] == 0
    assert result.waits_s[0] >= 0.2


@pytest.mark.long
@pytest.mark.system
@pytest.mark.nightly
@pytest.mark.usefixtures("postgres_server")
def test_every_case_decides_requests_and_the_servers_are_drawn(monkeypatch, tmp_path: Path) -> None:
    monkeypatch.setattr(compare_overload, "RELEASE", "no-such-commit")
    monkeypatch.setattr(compare_overload, "CONNECTIONS", 20)
    monkeypatch.setattr(compare_overload, "LOADS", (3,))
    monkeypatch.setattr(compare_overload, "FURTHER_LOADS", (3,))
    chart = tmp_path / "overload.svg"
    result = compare_overload.run(Options(rounds=1, load_s=2, chart=str(chart)))
    drawn = ["node", "row locks", "empty POST"]
    further = ["node, retries", "node, keys", "node, standby", "node, timeout 1 s"]
    assert [row["server"] for row in result.rows] == drawn + further
    assert all(row["decided /s"] > 0 and row["other: decided %"] == 100 for row in result.rows)
    assert "node, standby, load 3: the standby did not take over" in result.notes
    assert [name for name in drawn + further if f">{name}</text>" in chart.read_text()] == drawn
