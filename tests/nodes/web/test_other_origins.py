"""A browser app on another origin calls a node, in a real browser."""

import asyncio

import pytest
from aiohttp import web
from aiohttp.test_utils import RawTestServer

from nodes.config import Limits
from tests.nodes.attacks.network import network
from tests.nodes.running import running_node
from tests.sim.report.chromium import browser

pytestmark = pytest.mark.long

APP = """async ([node, token]) => {
  const call = (method, path, body) => fetch(node + path, {
    method,
    body: JSON.stringify(body),
    headers: { ...token, "Content-Type": "application/json", "Idempotency-Key": crypto.randomUUID() },
  });
  const events = (await call("GET", "/v1/events?after_ver=0")).body.pipeThrough(new TextDecoderStream()).getReader();
  const found = await call("GET", "/v1/points?availble=true");
  const wanted = { point_id: (await found.json()).items[0].id, driver_id: "ana", duration_s: 900 };
  const reserved = await call("POST", "/v1/reservations", wanted);
  const taken = await call("POST", "/v1/reservations", wanted);
  const started = await call("POST", reserved.headers.get("Location") + "/start");
  const stopped = await call("POST", started.headers.get("Location") + "/stop");
  const tomorrow = { start_ms: Date.now() + 86400000, end_ms: Date.now() + 90000000, duration_s: undefined };
  const later = await call("POST", "/v1/reservations", { ...wanted, ...tomorrow });
  const cancelled = await call("DELETE", later.headers.get("Location"));
  for (let text = ""; !text.includes("session.started"); ) text += (await events.read()).value.toString();
  const asGuest = await fetch(node + "/v1/points");
  const statuses = [reserved, taken, started, stopped, cancelled, asGuest].map((response) => response.status);
  return [found.headers.get("Recarga-Ignored-Parameters"), ...statuses];
}"""
DONE = ['"availble";nearest="available"', 201, 409, 201, 200, 200]
EVENT_SOURCE = """([node]) => new Promise((resolve) => {
  const source = new EventSource(node + "/v1/events?after_ver=0");
  source.addEventListener("session.started", () => resolve("read"));
  source.onerror = () => resolve("refused");
})"""
WITH_COOKIES = """([node]) => fetch(node + "/v1/points", { credentials: "include" })"""


@pytest.fixture
async def origins():
    """Two origins of an empty page."""

    async def page(_):
        return web.Response(text="<title>app</title>", content_type="text/html")

    async with RawTestServer(page) as first, RawTestServer(page) as second:
        yield f"http://localhost:{first.port}", f"http://localhost:{second.port}"


def results(origins, scripts, *arguments):
    """Run the scripts at each origin. A request that the browser refuses gives ``TypeError``."""
    found = []
    with browser() as chromium:
        page = chromium.new_page()
        for origin in origins:
            page.goto(origin)
            for script in scripts:
                caught = f"(given) => ({script})(given).catch((error) => error.name)"
                found.append(page.evaluate(caught, list(arguments)))
    return found


async def test_only_the_allowed_origin_calls_a_node_without_keys(tmp_path, origins):
    async with running_node(tmp_path, limits=Limits(allowed_origins=origins[:1])) as client:
        await client.create()
        found = await asyncio.to_thread(results, origins, [APP, EVENT_SOURCE], client.url, {})
    assert found == [[*DONE, 200], "read", "TypeError", "refused"]


async def test_the_allowed_origin_needs_a_token_and_cannot_use_cookies(tmp_path, origins):
    async with network(tmp_path, limits=Limits(allowed_origins=origins[:1])) as nodes:
        driver = nodes.caller()
        found = await asyncio.to_thread(results, origins, [APP, WITH_COOKIES], driver.node.url, driver.headers)
    assert found == [[*DONE, 401], "TypeError", "TypeError", "TypeError"]
