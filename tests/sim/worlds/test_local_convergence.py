"""Convergence of a local network: no trip stop is in doubt, and every view is up to date."""

import socket
from collections.abc import AsyncIterator, Callable
from contextlib import AsyncExitStack
from dataclasses import dataclass, field
from typing import Any

import pytest
from aiohttp import web
from aiohttp.test_utils import TestServer

from sim.worlds.local_convergence import wait_for_convergence

Item = dict[str, Any]


@dataclass
class FakeNode:
    """Serves these points and this number of stops in doubt. ``asked`` counts reads of the latter."""

    items: list[Item]
    in_doubt: int = 0
    asked: int = 0
    then: Callable[[FakeNode], None] = field(default=lambda _: None)

    def app(self) -> web.Application:
        """Return the node's web application."""
        app = web.Application()
        app.add_routes([web.get("/metrics", self._metrics), web.get("/v1/points", self._points)])
        return app

    async def _metrics(self, _: web.Request) -> web.Response:
        self.asked += 1
        text = f"# HELP x\nrecarga_stops_in_doubt {self.in_doubt}.0\n"
        self.then(self)
        return web.Response(text=text)

    async def _points(self, request: web.Request) -> web.Response:
        """Two pages, as a large network has."""
        node = request.query.get("node")
        cursor = request.query.get("cursor")
        items = [item for item in self.items if node is None or item["id"].startswith(f"{node}.")]
        first = items[:1]
        rest = items[1:]
        page = {"items": rest} if cursor else {"items": first, "next_cursor": first[0]["id"] if rest else None}
        return web.json_response(page)


def item(point_id: str, seq: int, *, stale: bool = False) -> Item:
    """Return a point with the members that matter here."""
    return {"id": point_id, "witness": [1, seq], "stale": stale}


@pytest.fixture
async def serve() -> AsyncIterator[Callable[..., Any]]:
    """Start nodes; return their URLs."""
    async with AsyncExitStack() as stack:

        async def start(**nodes: FakeNode) -> dict[str, str]:
            servers = {name: await stack.enter_async_context(TestServer(node.app())) for name, node in nodes.items()}
            return {name: str(server.make_url("")).rstrip("/") for name, server in servers.items()}

        yield start


async def test_a_network_without_stops_in_doubt_whose_views_agree_has_converged(serve: Callable[..., Any]) -> None:
    told = [item("a.p", 3), item("b.p", 5)]
    found = await wait_for_convergence(await serve(a=FakeNode(told), b=FakeNode(told)), within_s=60)
    assert (found["views"], found["late"], found["in_doubt"]) == (2, [], 0)
    assert found["agreed_ms"] is not None
    assert found["decided_ms"] is not None


async def test_it_waits_for_a_stop_in_doubt(serve: Callable[..., Any]) -> None:

    def decide(node: FakeNode) -> None:
        node.in_doubt = 0 if node.asked >= 2 else 1

    node = FakeNode([item("a.p", 3)], in_doubt=1, then=decide)
    found = await wait_for_convergence(await serve(a=node), within_s=60)
    assert (node.asked, found["in_doubt"]) == (3, 0)
    assert found["decided_ms"] > found["agreed_ms"]


@pytest.mark.parametrize("seen", [[item("b.p", 4)], [item("b.p", 5, stale=True)], []])
async def test_an_outdated_stale_or_missing_view_is_reported(serve: Callable[..., Any], seen: list[Item]) -> None:
    """By point and node, after the timeout."""
    urls = await serve(a=FakeNode([item("a.p", 3), *seen]), b=FakeNode([item("b.p", 5), item("a.p", 3)]))
    found = await wait_for_convergence(urls, within_s=0)
    assert (found["agreed_ms"], found["late"]) == (None, ["b.p at a"])


async def test_a_node_that_does_not_answer_has_not_converged() -> None:
    with socket.socket() as not_listening:
        not_listening.bind(("127.0.0.1", 0))
        url = f"http://127.0.0.1:{not_listening.getsockname()[1]}"
        found = await wait_for_convergence({"a": url}, within_s=0)
    assert (found["in_doubt"], found["decided_ms"]) == (None, None)
    assert found["late"] == ["no points of a"]
