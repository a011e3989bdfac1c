"""Pages say what they lack while a node doesn't respond or their tab is hidden, and recover by themselves."""

import re
from collections.abc import Iterator
from contextlib import ExitStack
from typing import Any
from uuid import uuid4

import pytest

from sim.worlds.process import free_port
from tests.nodes.web.browser_user import BrowserUser, assert_accessible, is_connection_error
from tests.nodes.web.network import Process, ask, done, node
from tests.support.waiting import wait_until

pytestmark = [pytest.mark.system, pytest.mark.long, pytest.mark.timeout(900)]

SET_HIDDEN = """(hidden) => {
    Object.defineProperty(document, "hidden", { get: () => hidden, configurable: true });
    document.dispatchEvent(new Event("visibilitychange"));
}"""
"""A headless browser shows every tab."""


@pytest.fixture(scope="module")
def pair(tmp_path_factory: pytest.TempPathFactory) -> Iterator[tuple[str, Process]]:
    """The URL of the node that serves the page, and the node of the company Lua. Each node has a site called Yard."""
    folder = tmp_path_factory.mktemp("pair")
    with ExitStack() as stack:
        port = free_port()
        stack.callback(Process("broker", "--port", str(port)).stop)
        broker = ("--broker", f"mqtt://127.0.0.1:{port}")
        near = node(folder, "server1", {"bay": "Near bay"}, *broker)
        stack.callback(near.stop)
        far = node(folder, "server2", {"bay": "Far bay"}, *broker, port=free_port())
        stack.callback(far.stop)
        done(f"{far.url}/v1/company", "PUT", {"name": "Lua"})
        for server in (near, far):
            done(f"{server.url}/v1/sites/yard", "PUT", {"name": "Yard", "points": ["bay"]})
        wait_until(lambda: ask(f"{near.url}/v1/points/server2.bay").json.get("site_name"))
        yield near.url, far


def status(page: Any, look: str) -> Any:
    return page.locator(f".row[href='#/point/server2.bay'] .sign[data-look={look}]")


def test_a_frozen_nodes_points_are_unknown_as_soon_as_any_page_knows(
    pair: tuple[str, Process], user: BrowserUser
) -> None:
    url, far = pair
    page = user.open(url, "/ui/", width=390, expects=is_connection_error)
    status(page, "AVAILABLE").wait_for()
    with far.frozen():
        page.goto(f"{url}/ui/#/mine")
        page.get_by_text("Not responding: Lua.").wait_for()
        assert not page.get_by_text("No reservations yet").is_visible()
        page.goto(f"{url}/ui/#/")
        page.wait_for_selector(".found")
        assert status(page, "UNKNOWN").count() == 1
        assert "Not responding: Lua." in page.inner_text(".panel .lacking")
        assert_accessible(page)
        page.goto(f"{url}/ui/#/trip")
        page.get_by_role("button", name="Add a stop").click()
        page.get_by_role("dialog").get_by_text("Not responding: Lua.").wait_for()
        page.goto(f"{url}/ui/#/")
    status(page, "AVAILABLE").wait_for()
    page.wait_for_selector(".panel .lacking", state="hidden")


def test_unread_lists_are_neither_empty_nor_old_and_return_with_their_node(
    pair: tuple[str, Process], user: BrowserUser
) -> None:
    url, far = pair
    session = ask(f"{far.url}/v1/points/server2.bay/start", "POST", {"driver_id": "Rui"}, Idempotency_Key=uuid4().hex)
    done(f"{far.url}/v1/sessions/{session.json['id']}/stop", "POST", {"driver_id": "Rui", "energy_wh": 1})
    wait_until(lambda: done(f"{url}/v1/bills?driver_id=Rui")["items"])
    day = user.open(url, "/ui/#/operator/reservations?site=server1.yard", expects=is_connection_error)
    day.get_by_role("row", name="Near bay").wait_for()
    assert day.locator("[name=site] option").all_inner_texts() == ["Yard · Lua", "Yard · server1"]
    far.kill()
    try:
        day.locator("[name=site]").select_option("server2.yard")
        day.get_by_text("server2 does not respond").wait_for()
        assert day.get_by_role("row").count() == 0
        day.reload()
        day.get_by_text("server2 does not respond").wait_for()
        assert day.locator(".empty:visible").count() == 0
        sites = user.open(url, "/ui/#/operator/points", expects=is_connection_error)
        sites.get_by_role("region", name="Sites").get_by_text(
            re.compile("server2 (does not respond|is down)")
        ).wait_for()
        charges = user.open(url, "/ui/#/charges", driver="Rui", expects=is_connection_error)
        charges.get_by_text("does not respond").wait_for()
        assert not charges.get_by_text("No charges yet").is_visible()
        mine = user.open(url, "/ui/#/mine", driver="Rui", expects=is_connection_error)
        mine.get_by_text("Not responding: Lua.").wait_for()
        receipt = user.open(url, f"/ui/#/receipt/{session.json['id']}", driver="Rui", expects=is_connection_error)
        receipt.get_by_text("The point's server does not answer. Try again later.").wait_for()
    finally:
        far.start()
    day.get_by_role("row", name="Far bay").wait_for()
    sites.get_by_role("button", name="Yard · Lua").wait_for()
    charges.wait_for_selector(".past >> text=Far bay")
    charges.get_by_text("does not respond").wait_for(state="hidden")
    mine.locator(".past", has_text="Far bay").get_by_text("Receipt").wait_for()
    mine.get_by_text("Not responding").wait_for(state="hidden")
    receipt.locator(".receipt").get_by_text("Far bay").wait_for()


def test_a_hidden_tab_holds_no_stream_and_catches_up(pair: tuple[str, Process], user: BrowserUser) -> None:
    url, _ = pair
    page = user.open(url, "/ui/")
    page.wait_for_selector(".points >> text=Near bay")
    with page.expect_event("requestfailed", lambda request: "/v1/events" in request.url):
        page.evaluate(SET_HIDDEN, True)
    wait_until(lambda: b"\nrecarga_streams 0" in ask(f"{url}/metrics").body)
    done(f"{url}/v1/points/server1.bay", "PATCH", {"name": "Near bay, renamed"})
    with page.expect_request(lambda request: "/v1/events" in request.url):
        page.evaluate(SET_HIDDEN, False)
    page.wait_for_selector(".points >> text=Near bay, renamed")
