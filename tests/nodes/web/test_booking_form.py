"""What the forms show is what gets booked."""

import time
from collections.abc import Iterator
from typing import Any

import pytest

from tests.nodes.web.browser_user import BrowserUser, is_conflict
from tests.nodes.web.car_park import TODAY, CarPark, date_in, time_ms
from tests.nodes.web.driver_page import press, slot, wait_for_class
from tests.nodes.web.network import done, node

pytestmark = [pytest.mark.system, pytest.mark.long, pytest.mark.timeout(900)]

IGNORE_SERVER_TIME = """() => {
    const get = Headers.prototype.get;
    Headers.prototype.get = function (name) { return name === "Date" ? null : get.call(this, name); };
}"""


@pytest.fixture(scope="module")
def url(tmp_path_factory: pytest.TempPathFactory) -> Iterator[str]:
    server = node(tmp_path_factory.mktemp("form"), "server1", {"gate": "Gate"})
    yield server.url
    server.stop()


@pytest.fixture
def park(url: str) -> CarPark:
    return CarPark(url)


def open_bay(park: CarPark, user: BrowserUser, index: int, driver: str) -> Any:
    return user.open(park.url, f"/ui/#/point/{park.bays[index]}", zone="UTC", driver=driver, expects=is_conflict)


def choose(page: Any, days: int, start: str) -> None:
    page.get_by_label("Date", exact=True).fill(date_in(days))
    slot(page, start).click()


def windows(park: CarPark, driver: str) -> list[tuple[int, int]]:
    return [(held["start_ms"], held["end_ms"]) for held in park.reservations(driver)]


def test_the_day_start_and_duration_can_be_chosen_in_any_order(park: CarPark, user: BrowserUser) -> None:
    page = open_bay(park, user, 0, "Ana")
    page.get_by_label("Start", exact=True).fill("09:00")
    page.locator("#length").select_option(label="2 h")
    assert page.get_by_role("button", name="Next free point").is_hidden()
    page.get_by_label("Date", exact=True).fill(date_in(500))  # beyond the horizon
    press(page, "Reserve")
    assert page.locator("form .outcome > *").count() == 0
    page.get_by_label("Date", exact=True).fill(date_in(15))
    press(page, "Reserve")
    page.wait_for_selector(".note.good")
    assert windows(park, "Ana") == [(time_ms(15, 9), time_ms(15, 11))]

    page.locator(".own-window button").click()
    page.locator("dialog summary").click()
    slot(page.locator("dialog"), "14:00").click()
    page.locator("dialog .days button").nth(3).click()
    press(page, "Confirm")
    page.wait_for_selector("dialog", state="detached")
    assert windows(park, "Ana") == [(time_ms(3, 14), time_ms(3, 16))]


@pytest.mark.parametrize("buttons", [["Reserve"], ["Add to a trip", "Reserve all stops"]])
def test_a_start_that_was_chosen_as_now_moves_with_the_clock(
    park: CarPark, user: BrowserUser, buttons: list[str]
) -> None:
    """The page's clock begins five minutes late, and then catches up with the node's."""
    zone = "UTC" if 1 <= time.gmtime().tm_hour < 23 else "America/Recife"  # not around midnight
    page = user.open(park.url, "/ui/#/mine", zone=zone, driver="Nina")
    page.evaluate(IGNORE_SERVER_TIME)
    page.clock.install(time=time.time() - 300)
    page.evaluate("location.hash = '#/point/server1.gate'")
    page.locator(".slots button.free").first.click()
    *preparing, reserving = buttons
    for name in preparing:
        press(page, name)
        page.wait_for_selector(".stop")
    page.clock.fast_forward(300_000)
    press(page, reserving)
    page.wait_for_selector(".note.good")
    (held,) = park.reservations("Nina")
    assert abs(held["start_ms"] / 1000 - time.time()) < 120
    done(f"{park.url}/v1/reservations/{held['id']}", "DELETE")


def test_a_series_that_begins_on_a_saturday_proposes_saturdays(park: CarPark, user: BrowserUser) -> None:
    page = open_bay(park, user, 0, "Bia")
    choose(page, 12 - TODAY.weekday(), "09:00")
    press(page, "Repeat every week")
    page.get_by_label("Last day").wait_for()
    assert page.locator("dialog .chip[aria-pressed=true]").all_inner_texts() == ["Sat"]


def test_any_point_is_the_opened_point_and_a_dearer_point_needs_consent(park: CarPark, user: BrowserUser) -> None:
    done(f"{park.url}/v1/points/{park.bays[0]}", "PATCH", {"price_per_kwh_minor": 249})
    for driver in ("Caio", "Davi"):
        page = open_bay(park, user, 1, driver)
        choose(page, 2, "09:00")
        press(page, "Reserve")
        page.wait_for_selector(".note.good, dialog")
    page.get_by_role("dialog").get_by_text("R$54.78").wait_for()
    assert park.reservations("Davi") == []
    press(page, "Accept the higher price")
    page.get_by_text("Reserved: Bay 1, ").wait_for()
    assert [held["point_id"] for held in park.reservations("Caio")] == [park.bays[1]]


def test_among_equal_prices_the_opened_point_is_booked_as_any_point(park: CarPark, user: BrowserUser) -> None:
    page = open_bay(park, user, 1, "Ivo")
    choose(page, 2, "09:00")
    press(page, "Reserve")
    page.get_by_text("Reserved: Bay 2, ").wait_for()
    assert [(held["point_id"], held["is_any_point"]) for held in park.reservations("Ivo")] == [(park.bays[1], True)]


def test_a_series_at_any_point_gets_the_opened_point(park: CarPark, user: BrowserUser) -> None:
    page = open_bay(park, user, 1, "Jo")
    choose(page, 2, "09:00")
    press(page, "Repeat every week")
    page.get_by_role("dialog").get_by_role("button", name="Reserve").click()
    page.wait_for_selector("dialog .day-list")
    assert {(held["point_id"], held["is_any_point"]) for held in park.reservations("Jo")} == {(park.bays[1], True)}


def test_a_taken_half_hour_offers_the_line_unless_it_is_the_drivers_own(park: CarPark, user: BrowserUser) -> None:
    park.book("Eva", 2)
    owner = open_bay(park, user, 0, "Eva")
    choose(owner, 2, "07:30")
    wait_for_class(owner, "09:00", "own")
    press(owner, "Reserve")
    owner.get_by_text("You already have a reservation").wait_for()
    owner.get_by_label("Where").select_option(label="Only Bay 1")
    press(owner, "Reserve")
    owner.get_by_text("You have reserved this point yourself").wait_for()
    assert owner.get_by_role("button", name="Wait in line").count() == 0
    press(owner, "Repeat every week")
    owner.locator("#if-full").select_option("skip")
    owner.get_by_role("dialog").get_by_role("button", name="Reserve").click()
    owner.locator("dialog .day-list").get_by_text("You have reserved this point yourself").wait_for()
    owner.keyboard.press("Escape")
    held = len(park.reservations("Eva"))

    owner.evaluate(f"location.hash = '#/point/{park.bays[1]}'")
    owner.get_by_role("heading", name="Bay 2").wait_for()
    choose(owner, 2, "07:30")
    press(owner, "Reserve")
    owner.wait_for_selector(".note.bad")
    assert len(park.reservations("Eva")) == held

    other = open_bay(park, user, 0, "Gil")
    other.get_by_label("Where").select_option(label="Only Bay 1")
    other.get_by_label("Date", exact=True).fill(date_in(2))
    wait_for_class(other, "09:00", "busy")
    slot(other, "09:00").click()
    offer = other.get_by_role("button", name="Wait in line").bounding_box()
    assert offer["y"] + offer["height"] <= other.viewport_size["height"], "the offer is seen without scrolling"
    press(other, "Wait in line")
    other.get_by_text("You are number 1 in line").wait_for()


def test_an_operator_is_told_of_a_past_start_and_of_a_reservation_that_has_moved(
    park: CarPark, user: BrowserUser
) -> None:
    held = park.book("Hugo", 3)
    page = park.open_day(user, 3, expects=lambda text: "412 (Precondition Failed)" in text)
    page.get_by_role("button", name="Hugo").wait_for()
    press(page, "Book for a visitor")
    page.get_by_label("Name", exact=True).fill("Vera")
    page.get_by_label("Start", exact=True).fill(f"{date_in(-1)}T09:00")
    press(page, "Reserve")
    page.get_by_text("The start is in the past.").wait_for()
    press(page, "Cancel")

    page.get_by_role("button", name="Hugo").click()
    press(page, "Cancel reservation")
    page.get_by_text("The driver pays no fee.").wait_for()
    done(f"{park.url}/v1/reservations/{held['id']}/relocate", "POST", {"point_id": park.bays[1]})
    press(page, "Cancel reservation")
    page.get_by_text("the reservation has moved meanwhile").wait_for()
