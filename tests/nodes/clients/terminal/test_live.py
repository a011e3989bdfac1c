"""Polling while events arrive."""

import asyncio
from contextlib import suppress

import pytest
from aiohttp import web

from nodes.clients.api import Network
from nodes.clients.http_client import HttpClient
from nodes.clients.terminal import app, live
from nodes.clients.terminal.state import AppState
from nodes.util.tasks import end
from tests.nodes.clients.scripted_server import Server, server
from tests.nodes.clients.terminal.examples import point
from tests.nodes.clients.terminal.running_app import WAIT_S, running_app
from tests.support.waiting import until


async def _busy(request: web.Request) -> web.StreamResponse:
    """A node at which something happens all the time."""
    if request.path == "/v1/events":
        stream = web.StreamResponse(headers={"Content-Type": "text/event-stream"})
        await stream.prepare(request)
        with suppress(ConnectionError):
            while True:
                await stream.write(b'event: reservation.reserved\ndata: {"point_id": "server1.a"}\n\n')
                await asyncio.sleep(0.01)
        return stream
    if request.path == "/v1/points/server1.a":
        return web.json_response(point().raw)
    return web.json_response({"items": [], "next_cursor": None})


def _times(node: Server, path: str) -> int:
    return sum(1 for request in node.requests if request.path == path)


async def test_frequent_events_do_not_delay_polling(monkeypatch: pytest.MonkeyPatch) -> None:
    """A window that begins, and a node that fails, cause no event of a point."""
    monkeypatch.setattr(live, "_NODES_INTERVAL_S", 0.02)
    monkeypatch.setattr(live, "_POINTS_INTERVAL_S", 0.3)
    monkeypatch.setattr(live, "_DEBOUNCE_S", 0.01)
    async with server(_busy) as node, HttpClient([node.url]) as client:
        task = asyncio.create_task(live.LiveUpdates(Network(client), AppState(), lambda _: None).run())
        try:
            async with asyncio.timeout(WAIT_S):
                while _times(node, "/v1/points") < 3 or _times(node, "/v1/nodes") < 10:
                    await asyncio.sleep(0.01)
        finally:
            await end(task)
        assert _times(node, "/v1/points/server1.a") > 0
        assert _times(node, "/v1/nodes") > _times(node, "/v1/points")


async def test_the_updates_end_although_an_event_arrives_with_the_cancellation() -> None:
    async def empty(_: web.Request) -> web.StreamResponse:
        return web.json_response({"items": [], "next_cursor": None})

    async with server(empty) as node, HttpClient([node.url]) as client:
        updates = live.LiveUpdates(Network(client), AppState(), lambda _: None)
        task = asyncio.create_task(updates.run())
        await until(lambda: updates._wake_up._waiters)
        updates.refresh_soon()
        task.cancel()
        ended, _ = await asyncio.wait([task], timeout=30)
        await end(task)
    assert ended


@pytest.mark.slow
async def test_the_list_says_which_points_it_lacks(monkeypatch: pytest.MonkeyPatch) -> None:
    async def incomplete(request: web.Request) -> web.StreamResponse:
        if request.path != "/v1/points":
            return web.json_response({"items": [], "next_cursor": None})
        missing = [{"node": "server9", "area": None, "type": "urn:recarga:problem:owner-unreachable", "detail": "down"}]
        items = [point().raw | {"id": f"server1.{slug}"} for slug in "abc"]
        return web.json_response({"items": items, "next_cursor": None, "missing": missing})

    monkeypatch.setattr(live, "POINTS_MAX", 2)
    async with server(incomplete) as node, running_app(node.url, driver=None, is_live=False) as terminal:
        await terminal.shows("2 of the first 2 points · missing: server9")


@pytest.mark.slow
async def test_the_bookings_say_which_node_they_lack() -> None:
    async def incomplete(request: web.Request) -> web.StreamResponse:
        missing = [{"node": "server9", "type": "urn:recarga:problem:owner-unreachable", "detail": "down"}]
        is_of_bookings = request.path == "/v1/reservations"
        return web.json_response({"items": [], "next_cursor": None, "missing": missing if is_of_bookings else []})

    async with server(incomplete) as node, running_app(node.url, driver="ana", is_live=False) as terminal:
        await terminal.press("2")
        await terminal.shows("ana · missing: server9")


@pytest.mark.slow
async def test_a_client_that_no_terminal_shows_rests_until_a_key_is_pressed(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(live, "_NODES_INTERVAL_S", 0.02)
    monkeypatch.setattr(app, "_UNSEEN_S", 0.2)
    monkeypatch.setattr(app, "_is_unseen", lambda: True)
    async with server(_busy) as node, running_app(node.url, driver=None, is_live=False) as terminal:
        await terminal.until(lambda: all(worker.is_finished for worker in terminal.app.workers), "no worker")
        asked = _times(node, "/v1/nodes")
        await terminal.press("4")
        await terminal.until(lambda: _times(node, "/v1/nodes") > asked + 3, "polling")
