"""``/docs`` in a browser works under its own Content Security Policy, without files of other servers."""

import asyncio
from pathlib import Path
from typing import Any

import pytest

from nodes.api.routes.docs_page import _FILES
from tests.nodes.running import Client, running_node
from tests.sim.report.chromium import browser

OPERATION = "#operations-reservations-reserve"
READING = "#operations-points-listPoints"


def look(url: str) -> dict[str, Any]:
    """Open the page and one operation, and try another; return the requested URLs, the console errors and the visible text."""
    with browser() as chromium:
        page = chromium.new_context().new_page()
        asked: list[str] = []
        said: list[str] = []
        page.on("request", lambda request: asked.append(request.url))
        page.on("console", lambda message: said.append(message.text))
        page.on("pageerror", lambda error: said.append(str(error)))
        page.goto(f"{url}/docs", timeout=120_000)
        page.wait_for_selector(OPERATION, timeout=120_000)
        page.click(f"{OPERATION} button.opblock-summary-control")
        page.wait_for_selector(f"{OPERATION} .opblock-body", timeout=120_000)
        page.click(f"{READING} button.opblock-summary-control")
        page.click(f"{READING} .try-out__btn")
        page.click(f"{READING} button.execute")
        page.wait_for_selector(f"{READING} .live-responses-table", timeout=120_000)
        return {"asked": asked, "said": said, "text": page.inner_text("body")}


@pytest.mark.system
@pytest.mark.timeout(600)
@pytest.mark.long
async def test_a_browser_shows_the_page_and_requests_no_other_host(tmp_path: Path) -> None:
    """Nodes in closed networks have their documentation, too. Behind a proxy everything is below its path."""
    async with running_node(tmp_path, root_path="/charging") as client:
        base = f"{client.url}/charging"
        seen = await asyncio.to_thread(look, base)
    assert all(url.startswith((f"{base}/", "data:")) for url in seen["asked"]), seen["asked"]
    assert any(url.startswith(f"{base}/v1/points?") for url in seen["asked"])
    assert seen["said"] == []
    assert "Reserve a point" in seen["text"]
    assert "Authorize" in seen["text"]


async def test_only_its_own_files_are_served(client: Client) -> None:
    """With a policy that allows neither other servers' scripts nor inline ones."""
    page = await client.get("/docs")
    assert page.headers["Content-Type"].startswith("text/html")
    policy = page.headers["Content-Security-Policy"]
    assert "script-src 'self';" in policy
    assert "frame-ancestors 'none'" in policy
    assert "<script>" not in page.body
    for name in (*_FILES, "start.js"):
        async with client.session.get(f"{client.url}/docs/{name}") as response:
            assert (response.status, len(await response.read()) > 100) == (200, True), name
    for name in ("redoc.standalone.js", "..%2fcore.py", "swagger-ui.css.map"):
        assert (await client.get(f"/docs/{name}")).status == 404, name
