"""The pages keep their focus, their drafts and their days right while things change around them."""

import threading
import time
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
from websockets.sync.server import serve

from sim.worlds.process import free_port
from tests.nodes.web.browser_user import BrowserUser, is_connection_error, press_and_confirm, wait_until
from tests.nodes.web.car_park import date_in, time_ms
from tests.nodes.web.driver_page import plan, press
from tests.nodes.web.network import done, node, point
from tests.nodes.web.presses.scene import TARIFF, Scene
from tests.support import waiting

pytestmark = [pytest.mark.system, pytest.mark.long, pytest.mark.timeout(900)]

SERVER_UNAVAILABLE = bytes([0x20, 2, 0, 3])
"""MQTT's CONNACK with that return code."""


@pytest.fixture(scope="module")
def url(tmp_path_factory: pytest.TempPathFactory) -> Iterator[str]:
    """The first of three nodes. The third never has points."""
    folder = tmp_path_factory.mktemp("state")
    servers = [node(folder, "server1", {}, port=free_port())]
    try:
        for node_id in ("server2", "server3"):
            servers.append(node(folder, node_id, {}, "--peer", f"server1={servers[0].url}", port=free_port()))
        for server in servers[:2]:
            done(f"{server.url}/v1/company", "PUT", {"name": "Lua"})
        waiting.wait_until(lambda: len(done(f"{servers[0].url}/v1/nodes")["items"]) == 3)
        yield servers[0].url
    finally:
        for server in reversed(servers):
            server.stop()


@pytest.fixture
def scene(url: str) -> Scene:
    return Scene(url)


def open_view(user: BrowserUser, scene: Scene, view: str) -> Any:
    return user.open(scene.url, f"/ui/#/{view}", zone="UTC", driver=scene.name, expects=is_connection_error)


def test_the_loser_of_a_race_for_a_point_is_told(scene: Scene, user: BrowserUser) -> None:
    page = open_view(user, scene, f"point/{scene.near}")

    def let_another_driver_win(route: Any) -> None:
        scene.send("POST", f"points/{scene.near}/start", {"driver_id": "Rui"})
        route.continue_()

    page.route("**/start?*", let_another_driver_win)
    press(page, "Charge now")
    page.get_by_role("button", name="Charge now").wait_for(state="hidden")
    page.locator(".plug-in [role=alert]:visible", has_text="in use").wait_for()


def test_the_page_returns_to_a_broker_that_has_refused_it(tmp_path: Path, user: BrowserUser) -> None:
    attempts = []

    def refuse(connection: Any) -> None:
        attempts.append(connection.recv())
        connection.send(SERVER_UNAVAILABLE)

    port = free_port()
    with serve(refuse, "127.0.0.1", port, subprotocols=["mqtt"]) as broker:
        threading.Thread(target=broker.serve_forever, daemon=True).start()
        server = node(tmp_path, "server1", {}, "--web-broker", f"ws://127.0.0.1:{port}")
        try:
            user.open(server.url, "/ui/", expects=lambda text: "WebSocket" in text)
            waiting.wait_until(lambda: len(attempts) >= 2)
        finally:
            server.stop()


def test_two_tabs_share_one_trip_plan(scene: Scene, user: BrowserUser) -> None:
    first = open_view(user, scene, "trip")
    second = first.context.new_page()
    second.goto(first.url)
    second.wait_for_selector(".light.live")
    plan(first, f"near {scene.name}")
    second.locator(".stop").wait_for()
    press(second, "Add a stop")
    second.locator(".picker .row", has_text=f"far {scene.name}").click()
    first.locator(".stop").nth(1).wait_for()


def test_cancelled_days_bury_no_receipt_and_the_focus_stays_in_the_page(scene: Scene, user: BrowserUser) -> None:
    session, _ = scene.start_charge()
    scene.send("POST", f"{session}/stop", {})
    for day in range(2, 8):
        scene.send("DELETE", scene.book(day))
    scene.book(9)
    page = open_view(user, scene, "mine")
    press_and_confirm(page.get_by_role("button", name="Cancel", exact=True))
    page.locator(".past").nth(7).wait_for()
    assert "kWh" in page.locator(".past").nth(2).inner_text()
    wait_until(page, "document.activeElement.matches('main *')")


def test_a_past_date_in_a_closed_section_is_shown(scene: Scene, user: BrowserUser) -> None:
    scene.book(2)
    page = open_view(user, scene, "mine")
    press(page, "Change time")
    page.locator("dialog summary").click()
    page.locator("dialog input[type=date]").fill(date_in(-3))
    page.locator("dialog summary").click()
    press(page, "Confirm")
    page.locator("dialog input[type=date]:focus").wait_for()


def test_a_charge_that_ended_early_is_not_listed_on_the_next_day(scene: Scene, user: BrowserUser) -> None:
    scene.send("PATCH", f"points/{scene.near}", {"terms": {"max_window_s": 2 * 86_400}})
    duration_s = time_ms(1, 1) // 1000 - int(time.time())
    session = scene.send("POST", f"points/{scene.near}/start", {"driver_id": scene.name, "duration_s": duration_s})
    scene.send("POST", f"sessions/{session['id']}/stop", {})
    scene.book(1, scene.near, driver_id=f"next-{scene.name}")
    page = open_view(user, scene, f"operator/reservations?site=server1.~UTC~0&day={date_in(1)}")
    row = page.get_by_role("row").filter(has_text=f"next-{scene.name}")
    row.wait_for()
    assert row.get_by_role("button").count() == 1


def test_today_reads_its_figures_anew_at_midnight_and_a_node_without_points_is_no_other_company(
    scene: Scene, user: BrowserUser
) -> None:
    page = open_view(user, scene, "operator")
    page.get_by_role("heading", name="Today so far").wait_for()
    wait_until(page, "document.querySelector('.company-filter') === null")

    tomorrow = {"date": time.strftime("%a, %d %b %Y %H:%M:%S GMT", time.gmtime(time_ms(1, 1) // 1000))}
    page.route(
        "**/v1/{charges,nodes,alerts,figures}*",
        lambda route: route.fulfill(response=(real := route.fetch()), headers=real.headers | tomorrow),
    )
    with page.expect_request(
        "**/v1/figures?*period=day*", timeout=30_000
    ):  # otherwise the figures are read every minute
        pass


def test_a_number_selects_no_point_by_its_connector_and_saving_shows_its_progress(
    scene: Scene, user: BrowserUser
) -> None:
    for number in range(3, 15):
        scene.send("POST", "points", point(f"server2.street-{number}", f"Street {number}", location={}))
    scene.send("PUT", "tariffs/server2.street", TARIFF)
    waiting.wait_until(lambda: len(scene.read("points?q=street")["items"]) == 12)
    page = open_view(user, scene, "operator/tariffs/server2")
    press(page, "Assign")
    page.locator("dialog input[type=search]").fill("street 2")
    press(page, "Select all")
    held: list[Any] = []
    page.route("**/v1/points/*?if_version=*", lambda route: held.append(route))  # noqa: PLW0108 - Playwright takes no builtin
    press(page, "Save")
    page.get_by_text("Saving 1 of 1 ").wait_for()
    waiting.wait_until(lambda: page.wait_for_timeout(20) or held)
    assert "server2.street-12" in held[0].request.url
    held[0].continue_()
    page.locator("dialog").wait_for(state="detached")


def test_a_points_form_follows_in_untouched_fields_and_overwrites_no_unseen_change(
    scene: Scene, user: BrowserUser
) -> None:
    page = open_view(user, scene, f"operator/points/{scene.near}")
    page.locator("#new-name").fill("Mine")
    scene.send("PATCH", f"points/{scene.near}", {"max_power_w": 11_000})
    wait_until(page, "document.querySelector('#new-kw').value === '11'")
    press(page, "Save")
    page.get_by_role("heading", name="Mine").wait_for()

    page.locator("#new-name").fill("Mine again")
    scene.send("PATCH", f"points/{scene.near}", {"name": "Theirs"})
    page.get_by_role("heading", name="Theirs").wait_for()
    press(page, "Save")
    page.get_by_text("Somebody has changed this point meanwhile").wait_for()
    assert page.locator("#new-name").input_value() == "Theirs"
    assert scene.has(f"points/{scene.near}?fresh=true", name="Theirs", max_power_w=11_000)


@pytest.mark.parametrize("is_extended", [False, True])
def test_a_charge_whose_reservation_is_unread_is_stopped_only_as_it_was_started(
    scene: Scene, user: BrowserUser, is_extended: bool
) -> None:
    session, reservation = scene.start_charge()
    scene.send("POST", f"{session}/meter", {"driver_id": scene.name, "energy_wh": 1})
    page = open_view(user, scene, "trip")
    page.route(lambda address: "/v1/reservations" in address, lambda route: route.abort())
    page.goto(f"{scene.url}/ui/?unread#/mine")
    if is_extended:
        scene.lengthen(reservation)
    with page.expect_response("**/stop?*") as stopped:
        press_and_confirm(page.get_by_role("button", name="Stop charging"))
    assert stopped.value.status == (412 if is_extended else 200)
    assert scene.has(session, status="ACTIVE") == is_extended
