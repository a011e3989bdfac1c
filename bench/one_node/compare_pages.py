"""What the web client costs a browser while 2,000 points change 50 times a second, and what a first visit loads.

Each version's node serves its own pages. The CPU time is that of Chromium's process for the page.
"""

import json
import shutil
import time
import urllib.request
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from functools import partial
from pathlib import Path
from statistics import median
from tempfile import TemporaryDirectory
from typing import Any

from bench.interleave import interleave, ratio
from bench.node import node
from bench.one_node.loop_time import RELEASE
from bench.release import ROOT, unpack
from bench.result import Options, Result, Row

_BROWSERS = ("chromium-headless-shell", "chromium", "chromium-browser", "google-chrome")
_POINTS = 2_000
_CHANGES_PER_S = 50
_MEASURED_S = 5
_STEP = 7  # between two changed points, so that shown and hidden rows change
_PAGES = {"operator's table": ("#/operator/points", ".points-table tbody tr"), "map": ("#/", ".points .row")}
"""The address of each page, and the selector of its rows."""
_LOADED_BYTES = """["navigation", "resource"].flatMap((kind) => performance.getEntriesByType(kind))
    .filter(({ name }) => name.includes("/ui/")).reduce((sum, file) => sum + file.encodedBodySize, 0)"""


def run(options: Options) -> Result:
    """Measure each page of both versions in turns."""
    title = f"The web client, and that of {RELEASE}"
    executable = next(filter(None, map(shutil.which, _BROWSERS)), None)
    if executable is None:
        return Result(title, [], notes=["left out: no Chromium is installed"])
    with TemporaryDirectory(prefix="recarga-release-") as folder, ExitStack() as stack:
        if not unpack(RELEASE, Path(folder)):
            return Result(title, [], notes=[f"the release is left out: git has no commit {RELEASE} here"])
        browser = stack.enter_context(_chromium(executable))
        urls = {}
        for name, tree in (("now", ROOT), (RELEASE, Path(folder))):
            server = stack.enter_context(node(name, _POINTS, tree=tree, arguments=["--web-tiles", "off"])).server
            urls[name] = f"http://127.0.0.1:{server.port}"
        rows: list[Row] = [
            {"figure": "kB of a first visit"} | {name: _first_kb(browser, url) for name, url in urls.items()}
        ]
        ratios = []
        for page in _PAGES:
            measures = {name: partial(_cpu_s, browser, url, page) for name, url in urls.items()}
            turns = interleave(measures, options.rounds)
            rows.append({"figure": f"CPU s of the {page}"} | {name: round(median(s), 2) for name, s in turns.items()})
            ratios.append(ratio(f"CPU time of the {page}: now / {RELEASE} (aim at most 1.2)", *turns.values()))
    return Result(title, rows, ratios, [f"{_CHANGES_PER_S} changes a second for {_MEASURED_S} s"])


@contextmanager
def _chromium(executable: str) -> Iterator[Any]:
    from playwright.sync_api import sync_playwright

    with sync_playwright() as driver:
        yield driver.chromium.launch(executable_path=executable, args=["--no-sandbox", "--disable-gpu"])


@contextmanager
def _opened(browser: Any, url: str, page_name: str) -> Iterator[Any]:
    address, rows = _PAGES[page_name]
    with browser.new_context(viewport={"width": 1280, "height": 900}, locale="en-US") as context:
        page = context.new_page()
        page.goto(f"{url}/ui/{address}")
        page.wait_for_selector(".light.live")
        page.wait_for_selector(rows)
        yield page


def _first_kb(browser: Any, url: str) -> float:
    with _opened(browser, url, "map") as page:
        return round(float(page.evaluate(_LOADED_BYTES)) / 1000, 1)


def _cpu_s(browser: Any, url: str, page_name: str) -> float:
    """Return the CPU time that an open page takes while the points change."""
    with urllib.request.urlopen(f"{url}/v1/points?limit=1000") as response:
        point_ids = [point["id"] for point in json.load(response)["items"]]
    with _opened(browser, url, page_name) as page:
        if page_name != "map":
            page.locator("section:has(.points-table) .older").click()  # shows the most rows
        tools = page.context.new_cdp_session(page)
        tools.send("Performance.enable")
        page.wait_for_timeout(1000)
        before_s = _process_s(tools)
        began_s = time.monotonic()
        for number in range(_CHANGES_PER_S * _MEASURED_S):
            time.sleep(max(0.0, began_s + number / _CHANGES_PER_S - time.monotonic()))
            _change_price(url, point_ids[number * _STEP % len(point_ids)])
        page.wait_for_timeout(500)
        return _process_s(tools) - before_s


def _process_s(tools: Any) -> float:
    metrics = tools.send("Performance.getMetrics")["metrics"]
    return float(next(metric["value"] for metric in metrics if metric["name"] == "ProcessTime"))


def _change_price(url: str, point_id: str) -> None:
    body = json.dumps({"price_per_kwh_minor": 100 + time.monotonic_ns() % 900}).encode()
    request = urllib.request.Request(
        f"{url}/v1/points/{point_id}", body, {"Content-Type": "application/json"}, method="PATCH"
    )
    urllib.request.urlopen(request, timeout=30).close()
