"""A driver's page in a large network, in a real browser with nine real nodes."""

import json
from collections.abc import Iterator

import pytest

from sim.worlds.process import free_port
from tests.nodes.web.browser_user import BrowserUser
from tests.nodes.web.network import Process, ask, point

pytestmark = [pytest.mark.system, pytest.mark.timeout(900)]

NODES, POINTS = 9, 40


@pytest.fixture(scope="module")
def large(tmp_path_factory) -> Iterator[list[Process]]:
    """The nodes, then a web server for the first. Their points lie in one row, 110 m apart, from north to south."""
    folder, port, started = tmp_path_factory.mktemp("large"), free_port(), []
    try:
        started.append(Process("broker", "--port", str(port)))
        for number in range(NODES):
            places = {each: {"lat": -12 - each / 1000, "lon": -38.5} for each in range(number, NODES * POINTS, NODES)}
            points = [point(f"p{each}", f"Place {each}", location=place) for each, place in places.items()]
            (file := folder / f"{number}.json").write_text(json.dumps({"points": points}))
            options = ["--data", str(folder), "--points", str(file), "--broker", f"mqtt://127.0.0.1:{port}"]
            started.append(Process("node", "--id", f"n{number}", "--port", "0", *options))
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
