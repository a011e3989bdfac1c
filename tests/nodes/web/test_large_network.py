"""A driver's page in a large network, in a real browser with nine real nodes."""

import json
from collections.abc import Iterator

import pytest

from sim.worlds.process import free_port
from tests.nodes.web.browser_user import BrowserUser
from tests.nodes.web.network import Process, ask, point
from tests.support.waiting import wait_until

pytestmark = [pytest.mark.system, pytest.mark.timeout(900)]

NODES = 9
POINTS = 40
LAKESIDE = point("lake", "Lakeside", location={"lat": -15, "lon": -38.5}, connector="CHADEMO")


@pytest.fixture(scope="module")
def large(tmp_path_factory) -> Iterator[list[Process]]:
    """The nodes, then a web server for the first. Their points lie in one row, 110 m apart, from north to south.

    The last node also has one in another town, and one without a location.
    """
    folder = tmp_path_factory.mktemp("large")
    port = free_port()
    started = []
    try:
        started.append(Process("broker", "--port", str(port)))
        for number in range(NODES):
            places = {each: {"lat": -12 - each / 1000, "lon": -38.5} for each in range(number, NODES * POINTS, NODES)}
            points = [point(f"p{each}", f"Place {each}", location=place) for each, place in places.items()]
            points += [LAKESIDE] if number == NODES - 1 else []
            (file := folder / f"{number}.json").write_text(json.dumps({"points": points}))
            options = ["--data", str(folder), "--points", str(file), "--broker", f"mqtt://127.0.0.1:{port}"]
            started.append(Process("node", "--id", f"n{number}", "--port", "0", *options))
        depot = point("depot", "Depot", location={})
        assert ask(f"{started[-1].url}/v1/points", "POST", depot, Idempotency_Key="depot").status == 201
        wait_until(lambda: ask(f"{started[1].url}/v1/points/n{NODES - 1}.depot").status == 200)
        started.append(Process("web", "--port", "0", "--node", started[1].url))
        yield started[1:]
    finally:
        for each in reversed(started):
            each.kill()


def test_a_page_follows_the_points_around_its_map_and_those_that_it_names(large, user: BrowserUser) -> None:
    *nodes, web = large
    page = user.open(web.url, "/", driver="Ana")
    page.wait_for_selector(".found >> text=/^200 points.*around the map's centre$/")
    streams: list[str] = []
    page.on("request", lambda request: streams.append(request.url) if "/v1/events" in request.url else None)
    assert page.locator("text=Place 359").count() == 0

    with page.expect_response(lambda response: "/v1/events" in response.url and "n8.p359" in response.url):
        page.goto(f"{web.url}/#/point/n8.p359")
    page.wait_for_selector("h1 >> text=Place 359")
    assert all("points=" in each for each in streams)
    renamed = ask(f"{nodes[8].url}/v1/points/n8.p359", "PATCH", {"name": "Far south"}, Idempotency_Key="rename")
    assert renamed.status == 200
    page.wait_for_selector("h1 >> text=Far south")


def test_the_nodes_search_for_what_the_page_does_not_hold(large, user: BrowserUser) -> None:
    page = user.open(large[-1].url, "/")
    page.wait_for_selector(".found >> text=/limited to the nearest 200/")
    page.fill("#search", "place")
    assert page.inner_text(".found").startswith("200 points")  # at once: the nearest points all match
    page.fill("#search", "place 35")
    page.wait_for_selector("a.row >> text=Place 357")
    page.fill("#search", "place 357")
    assert page.inner_text(".found").startswith("1 point")  # at once: a narrower text needs no request
    page.fill("#search", "depot")
    page.wait_for_selector("a.row >> text=Depot")

    page.fill("#search", "")
    page.click("[aria-controls=more-filters]")
    page.select_option("#filter-connector", "CHADEMO")
    page.wait_for_selector("a.row >> text=Lakeside")

    page.evaluate("location.hash = '#/trip'")
    page.get_by_role("button", name="Add").first.click()
    page.fill(".picker input", "place 356")
    page.click(".picker button >> text=Place 356")
    page.wait_for_selector(".panel >> text=Place 356")


def test_the_zoomed_out_map_counts_all_points_and_a_group_leads_to_its_points(large, user: BrowserUser) -> None:
    page = user.open(large[-1].url, "/")
    page.wait_for_selector("#filter-connector [value=CHADEMO]", state="attached")
    page.get_by_role("button", name="Show all points").click()
    page.wait_for_function(
        """(all) => [...document.querySelectorAll(".marks > g")]
            .reduce((sum, mark) => sum + (mark.matches(".cluster") ? Number(mark.textContent) : 1), 0) === all""",
        arg=NODES * POINTS + 1,
    )
    page.click(".cluster[aria-label='1 point']")
    page.wait_for_selector(".marks .point[aria-label^=Lakeside]")
