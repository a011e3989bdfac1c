"""The metrics of responses, points, journal, gossip and event streams."""

import sys
from collections.abc import AsyncIterator
from pathlib import Path

import aiohttp
import pytest

from nodes.ports import Message
from tests.nodes.running import Client, running_node
from tests.support.metrics import metrics


@pytest.fixture
async def client(tmp_path: Path) -> AsyncIterator[Client]:
    async with running_node(tmp_path) as client:
        yield client


async def test_answers_are_counted_by_operation_and_status(client: Client) -> None:
    """With a histogram of response times."""
    await client.create()
    start_ms = client.node.clock.now_ms() + 3_600_000
    window = {"start_ms": start_ms, "end_ms": start_ms + 1_800_000}
    for _ in range(3):
        await client.reserve(**window)
    told = await metrics(client)
    assert told["recarga_answers_total operation=reserve status=201"] == 1
    assert told["recarga_answers_total operation=reserve status=409"] == 2
    assert told["recarga_answer_seconds_count operation=reserve"] == 3
    assert told["recarga_answer_seconds_sum operation=reserve"] > 0
    assert told["recarga_answer_seconds_bucket le=+Inf operation=reserve"] == 3


@pytest.mark.skipif(sys.platform != "linux", reason="only Linux tells a process's memory")
async def test_the_usual_figures_of_a_process_are_there_once(client: Client) -> None:
    told = await metrics(client)
    assert told["process_resident_memory_bytes"] > 20e6
    assert told["process_open_fds"] > 3
    assert client.node.metrics.text().count(b"\nprocess_cpu_seconds_total ") == 1


async def test_gauges_show_the_present_state(client: Client) -> None:
    """They are read at each scrape instead of being counted, so they cannot drift."""
    before = await metrics(client)
    assert before["recarga_points status=AVAILABLE"] == 0
    await client.create("a")
    await client.create("b")
    await client.send("PATCH", "/v1/points/server1.b", {"maintenance": True})
    await client.reserve(point_id="server1.a", key="k")
    told = await metrics(client)
    assert told["recarga_points status=AVAILABLE"] == 1
    assert told["recarga_points status=INOPERATIVE"] == 1
    assert told["recarga_alarms"] == 1
    assert told["recarga_answers_in_memory"] == 1
    assert told["recarga_epoch"] == 1
    assert told["recarga_requests_in_flight"] == told["recarga_journal_pending_records"] == 0
    assert told["recarga_journal_records_total"] == 6  # the time, two points, a change, a reservation, its answer
    assert 1 <= told["recarga_journal_commits_total"] <= 5
    assert told["recarga_broker_connected"] == 0


async def test_open_streams_and_invalid_gossip_are_counted(client: Client) -> None:
    """They show a node that drops messages, and clients that never close their streams."""
    client.node.view.hear(Message("pontos/server2.x/reserva", b"{"), (1, 0), 0)
    async with aiohttp.ClientSession() as session, session.get(f"{client.url}/v1/events"):
        while not len(client.node.event_stream):
            await client.get("/healthz")
        told = await metrics(client)
    assert told["recarga_streams"] == 1
    assert told["recarga_gossip_heard_total outcome=malformed"] == 1


async def test_requests_do_not_add_labels_without_limit(client: Client) -> None:
    """P10: ids, paths and error texts in labels would grow memory with every request."""
    await client.create()
    before = len(await metrics(client))
    for number in range(20):
        await client.get(f"/v1/points/server1.p{number}")
        await client.get(f"/nowhere/{number}")
        await client.reserve(point_id=f"server1.q{number}", driver_id=f"d{number}")
    assert len(await metrics(client)) - before < 60  # three operations, each with its buckets


async def test_a_large_node_writes_the_same_metrics_in_steps(client: Client, monkeypatch: pytest.MonkeyPatch) -> None:
    await client.create()
    await metrics(client)  # so that the scrape itself is counted
    at_once = await metrics(client)
    monkeypatch.setattr("nodes.api.routes.health._POINTS_AT_ONCE", 0)
    in_steps = await metrics(client)
    assert in_steps.keys() == at_once.keys()
    assert in_steps["recarga_points status=AVAILABLE"] == 1
