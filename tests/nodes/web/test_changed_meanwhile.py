"""A page changes a booking only as its user saw it, and otherwise shows the present booking and asks again."""

import re
import time
from collections.abc import Iterator
from contextlib import ExitStack
from functools import partial
from pathlib import Path
from typing import Any
from uuid import uuid4

import pytest

from sim.worlds.process import free_port
from tests.nodes.web.browser_user import BrowserUser, assert_accessible
from tests.nodes.web.car_park import date_in, time_ms
from tests.nodes.web.driver_page import press
from tests.nodes.web.network import Process, ask, done, node
from tests.support.waiting import wait_until

pytestmark = [pytest.mark.system, pytest.mark.long, pytest.mark.timeout(900)]

CHANGED = "the reservation has changed meanwhile. It is now: "


@pytest.fixture(scope="module")
def url(tmp_path_factory: pytest.TempPathFactory) -> Iterator[str]:
    """The first of a company's two nodes. Shop is dearer than the other points."""
    folder = tmp_path_factory.mktemp("changed")
    with ExitStack() as stack:
        port = free_port()
        stack.callback(Process("broker", "--port", str(port)).stop)
        broker = ("--broker", f"mqtt://127.0.0.1:{port}")
        near = node(folder, "server1", {"gate": "Gate", "shop": "Shop"}, *broker)
        stack.callback(near.stop)
        far = node(folder, "server2", {"yard": "Yard"}, *broker, port=free_port())
        stack.callback(far.stop)
        for server in (near, far):
            done(f"{server.url}/v1/company", "PUT", {"name": "Lua"})
        done(f"{near.url}/v1/points/server1.shop", "PATCH", {"price_per_kwh_minor": 999})
        wait_until(lambda: ask(f"{near.url}/v1/point-summary").json["companies"].get("server2") == "Lua")
        yield near.url


def window(day: int, hour: int) -> dict[str, int]:
    return {"start_ms": time_ms(day, hour), "end_ms": time_ms(day, hour + 1)}


def change(url: str, method: str, path: str, body: Any = None) -> Any:
    reply = ask(f"{url}/v1/{path}", method, body, Idempotency_Key=uuid4().hex)
    assert reply.status < 300, reply.body
    return reply.json


def book(url: str, driver: str, day: int, hour: int = 8) -> str:
    """Reserve an hour at Gate, and return the reservation's path."""
    body = {"driver_id": driver, "point_id": "server1.gate"} | window(day, hour)
    return f"reservations/{change(url, 'POST', 'reservations', body)['id']}"


def held(url: str, driver: str) -> list[tuple[str, int]]:
    items = done(f"{url}/v1/reservations?driver_id={driver}&active=true")["items"]
    return [(item["point_id"], item["start_ms"]) for item in items]


def open_page(user: BrowserUser, url: str, view: str, **options: Any) -> Any:
    return user.open(url, f"/ui/#/{view}", width=390, zone="UTC", expects=lambda text: "412" in text, **options)


def open_reservation(user: BrowserUser, url: str, driver: str, action: str) -> Any:
    page = open_page(user, url, f"operator/reservations?driver={driver}")
    page.get_by_role("row", name="08:00").get_by_role("button").click()
    press(page, action)
    return page


def test_a_driver_is_asked_again(url: str, user: BrowserUser) -> None:
    """Another driver's booking must not fail the request."""
    day = 2
    driver = f"Vera{day}"
    path = book(url, driver, day)
    page = open_page(user, url, "mine", driver=driver)
    press(page, "Change time")
    press(page, "30 min longer")
    change(url, "PATCH", path, window(day, 6))
    press(page, "Confirm")
    page.get_by_text(re.compile(f"{CHANGED}Gate.*06:00")).wait_for()
    assert_accessible(page)
    book(url, f"Rui{day}", day, 20)
    press(page, "1 h later")
    press(page, "Confirm")
    page.locator("li.booking", has_text=re.compile("07:00.*08:00")).wait_for()

    press(page, "Cancel")
    change(url, "PATCH", path, window(day, 12))
    press(page, "Cancel reservation")
    page.get_by_text(re.compile(f"{CHANGED}Gate.*12:00")).wait_for()
    assert held(url, driver) == [("server1.gate", time_ms(day, 12))]
    press(page, "Cancel reservation")
    page.get_by_text("Your reservation at Gate is cancelled.").wait_for()


@pytest.mark.parametrize(
    ("day", "view", "button", "answer"),
    [(4, "mine", "Cancel the series", "Cancel all"), (7, "operator/drivers/Ida7", *["Cancel all bookings"] * 2)],
)
def test_cancelling_several_spares_a_changed_one(
    url: str, user: BrowserUser, day: int, view: str, button: str, answer: str
) -> None:
    driver = f"Ida{day}"
    paths = [book(url, driver, day + later) for later in range(3)]
    page = open_page(user, url, view, driver=driver)
    press(page, button)
    page.get_by_role("dialog").wait_for()
    change(url, "PATCH", paths[1], window(day + 1, 15))
    press(page, answer)
    page.get_by_role("dialog").filter(has_text=re.compile("have changed meanwhile.*15:00")).wait_for()
    assert held(url, driver) == [("server1.gate", time_ms(day + 1, 15))]
    press(page, answer)
    wait_until(lambda: page.wait_for_timeout(50) or not held(url, driver))


@pytest.mark.parametrize(("day", "target"), [(10, "server1.shop"), (11, "server2.yard")])
def test_a_move_to_another_point_undoes_no_change(url: str, user: BrowserUser, day: int, target: str) -> None:
    driver = f"Noa{day}"
    path = book(url, driver, day)
    page = open_reservation(user, url, driver, "Move to another point")

    def move() -> None:
        page.locator("dialog select").select_option(target)
        press(page, "Move")
        if target == "server1.shop":
            page.get_by_text(re.compile(f"Shop costs {driver} more: .*9.99")).wait_for()
            press(page, "Accept the higher price")

    change(url, "PATCH", path, window(day, 12))
    move()
    page.get_by_text(re.compile(f"{CHANGED}Gate.*12:00")).wait_for()
    assert held(url, driver) == [("server1.gate", time_ms(day, 12))]
    assert page.locator("dialog select").input_value() == target
    move()
    page.get_by_text(f"Reserved for {driver}: {target.partition('.')[2].capitalize()}").wait_for()
    assert held(url, driver) == [(target, time_ms(day, 12))]
    open_page(user, url, "mine", driver=driver).locator(".past", has_text="Gate").get_by_text("Moved").wait_for()


def test_a_move_to_another_node_brings_no_cancelled_reservation_back(url: str, user: BrowserUser) -> None:
    path = book(url, "Eva", 12)
    page = open_reservation(user, url, "Eva", "Move to another point")
    page.locator("dialog select").select_option("server2.yard")
    change(url, "DELETE", path)
    press(page, "Move")
    page.get_by_text(re.compile(f"{CHANGED}Gate.*Cancelled")).wait_for()
    assert held(url, "Eva") == []


def test_an_operator_is_asked_again_for_a_new_time(url: str, user: BrowserUser) -> None:
    path = book(url, "Gil", 13)
    page = open_reservation(user, url, "Gil", "Change time")
    page.get_by_label("End", exact=True).fill(f"{date_in(13)}T10:00")
    change(url, "PATCH", path, window(13, 6))
    press(page, "Save")
    page.get_by_text(re.compile(f"{CHANGED}Gate.*06:00")).wait_for()
    assert page.get_by_label("End", exact=True).input_value() == f"{date_in(13)}T07:00"


def book_trip(url: str, driver: str, day: int, last_point: str) -> dict[str, Any]:
    stops = [{"point_id": "server1.gate"} | window(day, 8), {"point_id": last_point} | window(day, 10)]
    return change(url, "POST", "trips", {"driver_id": driver, "stops": stops})


def test_a_cancelled_trip_keeps_a_changed_stop_and_says_so_after_a_reload(url: str, user: BrowserUser) -> None:
    trip = book_trip(url, "Tilda", 20, "server2.yard")
    page = open_page(user, url, "mine", driver="Tilda")
    page.locator(".card.trip", has_text="Yard").wait_for()
    press(page, "Cancel trip")
    change(url, "PATCH", f"reservations/{trip['stops'][1]['id']}", window(20, 12))
    press(page, "Cancel trip")
    page.get_by_text("Yard: Not cancelled, because this stop had changed").wait_for()
    assert held(url, "Tilda") == [("server2.yard", time_ms(20, 12))]
    page.reload()
    page.locator(".stop-line", has_text="Yard").get_by_text("Not cancelled").wait_for()
    assert_accessible(page)
    press(page, "Cancel")
    press(page, "Cancel reservation")
    wait_until(lambda: held(url, "Tilda") == [])


def test_a_stop_that_has_to_stay_is_named_before_and_after_the_trip_is_cancelled(url: str, user: BrowserUser) -> None:
    start_ms = int(time.time() * 1000)
    first = {"point_id": "server1.shop", "start_ms": start_ms, "end_ms": start_ms + 600_000}
    trip = change(
        url, "POST", "trips", {"driver_id": "Kai", "stops": [first, {"point_id": "server2.yard"} | window(1, 10)]}
    )
    change(url, "POST", f"reservations/{trip['stops'][0]['id']}/start", {})
    page = open_page(user, url, "mine", driver="Kai")
    press(page, "Cancel trip")
    page.get_by_text("can't be cancelled any more, and stay: Shop.").wait_for()
    press(page, "Cancel trip")
    page.get_by_text("Shop: Not cancelled, because it was too late").wait_for()
    assert [point_id for point_id, _ in held(url, "Kai")] == ["server1.shop"]


def test_a_stop_is_moved_onto_another_stop_only_after_a_question(url: str, user: BrowserUser) -> None:
    book_trip(url, "Uma", 21, "server2.yard")
    page = open_page(user, url, "mine", driver="Uma")
    page.locator(".stop-line", has_text="Yard").get_by_role("button", name="Change time").click()
    page.get_by_label("Start", exact=True).fill("08:30")
    press(page, "Confirm")
    page.get_by_text(re.compile("overlaps another stop of your trip: Gate.*08:00")).wait_for()
    assert ("server2.yard", time_ms(21, 10)) in held(url, "Uma")
    press(page, "Change it anyway")
    page.get_by_text(re.compile("The point is yours: .*08:30")).wait_for()


def test_a_stop_that_only_its_coordinator_has_shown_is_kept_if_it_has_moved(tmp_path: Path, user: BrowserUser) -> None:
    with ExitStack() as stack:
        near = node(tmp_path, "server1", {"gate": "Gate"})
        stack.callback(near.stop)
        start_far = partial(
            node, tmp_path, "server2", {"yard": "Yard"}, "--peer", f"server1={near.url}", port=free_port()
        )
        far = start_far()
        stack.callback(far.stop)
        wait_until(lambda: ask(f"{near.url}/v1/points/server2.yard").status == 200)
        moved = f"reservations/{book_trip(near.url, 'Tilda', 2, 'server2.yard')['stops'][1]['id']}"
        wait_until(lambda: ask(f"{near.url}/v1/{moved}").json["status"] == "RESERVED")
        change(near.url, "PATCH", moved, window(2, 12))
        far.stop()
        page = user.open(near.url, "/ui/#/mine", driver="Tilda", expects=lambda text: "503" in text)
        page.locator(".stop-line", has_text="Yard").get_by_text("10:00").first.wait_for()
        press(page, "Cancel trip")
        press(page, "Cancel trip")
        page.get_by_text("Yard: Still to be cancelled").wait_for()
        stack.callback(start_far().stop)
        page.locator(".stop-line", has_text="Yard").get_by_text("Not cancelled").wait_for()
        assert held(near.url, "Tilda") == [("server2.yard", time_ms(2, 12))]


def test_a_trip_is_cancelled_while_the_owner_of_a_stop_is_down(tmp_path: Path, user: BrowserUser) -> None:
    with ExitStack() as stack:
        near = node(tmp_path, "server1", {"gate": "Gate"})
        stack.callback(near.stop)
        start_far = partial(
            node, tmp_path, "server2", {"yard": "Yard"}, "--peer", f"server1={near.url}", port=free_port()
        )
        far = start_far()
        stack.callback(far.stop)
        wait_until(lambda: ask(f"{near.url}/v1/points/server2.yard").status == 200)
        trip = book_trip(near.url, "Tilda", 2, "server2.yard")
        for day in (5, 6):
            book(near.url, "Tilda", day)
        page = user.open(near.url, "/ui/#/mine", driver="Tilda", expects=lambda text: "503" in text)
        page.locator(".card.trip", has_text="Trip with 2 stops").wait_for()
        press(page, "Cancel trip")
        far.stop()
        later = user.open(near.url, "/ui/#/mine", driver="Tilda", expects=lambda text: "503" in text)
        assert later.inner_text(".card.trip h3").startswith("Trip · "), "its stops can't be counted"
        press(later, "Cancel several days")
        for label in ("First day", "Last day"):
            later.get_by_label(label).fill(date_in(9))
        press(later, "Continue")
        later.get_by_text("you may have bookings on these days").wait_for()
        press(page, "Cancel trip")
        page.get_by_text("Yard: Still to be cancelled").wait_for()
        assert page.locator(".requests .notice").count() == 0
        page.reload()
        page.locator(".stop-line", has_text="Yard").get_by_text("Still to be cancelled").wait_for()
        stack.callback(start_far().stop)
        wait_until(lambda: ask(f"{near.url}/v1/reservations/{trip['stops'][1]['id']}").json["status"] == "CANCELED")
