"""A staff car park in the browser: drivers see the whole site, and its manager changes bookings and imports drivers."""

from collections.abc import Iterator
from typing import Any

import pytest

from tests.nodes.web.browser_user import BrowserUser, assert_accessible
from tests.nodes.web.car_park import CarPark, date_in, time_ms
from tests.nodes.web.driver_page import press, slot
from tests.nodes.web.network import HOUR_MS, done, node
from tests.support.waiting import wait_until

pytestmark = [pytest.mark.system, pytest.mark.long, pytest.mark.timeout(900)]


@pytest.fixture(scope="module")
def url(tmp_path_factory: pytest.TempPathFactory) -> Iterator[str]:
    server = node(tmp_path_factory.mktemp("workplace"), "server1", {"gate": "Gate"})
    yield server.url
    server.stop()


@pytest.fixture
def park(url: str) -> CarPark:
    return CarPark(url)


def wait_for_slot(page: Any, start: str, kind: str) -> None:
    slot(page, start).and_(page.locator(f".{kind}")).wait_for()


def test_a_distant_day_is_available_only_while_a_working_bay_is_free(park: CarPark, user: BrowserUser) -> None:
    park.book("Rui", 60)
    park.book("Rita", 60, (8, 12))
    page = park.open_first_bay(user, "Ana")
    page.get_by_label("Date", exact=True).fill(date_in(60))
    wait_for_slot(page, "10:00", "full")
    wait_for_slot(page, "14:00", "free")
    assert_accessible(page)
    park.break_bay(1)
    wait_for_slot(page, "14:00", "full")
    wait_for_slot(page, "18:00", "free")


def test_a_driver_takes_the_next_free_point_although_the_opened_bay_is_broken(park: CarPark, user: BrowserUser) -> None:
    park.break_bay(0)
    page = park.open_first_bay(user, "Bia")
    page.locator("#length").select_option(label="2 h")
    press(page, "Next free point from now, for 2 h")
    page.get_by_text("Reserved: Bay 2, ").wait_for()
    (reservation,) = park.reservations("Bia")
    assert reservation["end_ms"] - reservation["start_ms"] == 2 * HOUR_MS


def test_a_series_is_one_item_that_is_cancelled_as_a_whole(park: CarPark, user: BrowserUser) -> None:
    park.book("Rui", 5)
    park.book("Rita", 5)
    for days in range(4, 9):
        park.book("Caio", days)
    single = park.book("Caio", 6, (18, 20))
    page = user.open(park.url, "/ui/#/mine", width=390, zone="UTC", driver="Caio")
    page.get_by_text("Days reserved: 4. Days in line: 1.").wait_for()
    assert page.locator(".series .card").count() == 1
    page.get_by_text("Further days (4)").click()
    page.locator(".series .entry").wait_for()
    assert_accessible(page)
    press(page, "Cancel the series")
    press(page, "Cancel all")
    page.locator(".series").wait_for(state="detached")
    assert wait_until(lambda: [held["id"] for held in park.reservations("Caio")] == [single["id"]])
    assert done(f"{park.url}/v1/waiting?driver_id=Caio")["items"] == []


def test_a_driver_sees_that_her_reservation_moves_and_then_that_she_waits(park: CarPark, user: BrowserUser) -> None:
    park.book("Dora", 2)
    page = user.open(park.url, "/ui/#/mine", width=390, zone="UTC", driver="Dora")
    page.locator(".booking", has_text="Bay 1").wait_for()
    park.break_bay(0)
    page.locator(".booking", has_text="Bay 2").get_by_text("was moved to this point").wait_for()
    park.break_bay(1)
    page.locator(".entry").get_by_text("Your point has failed.").wait_for()


def test_a_manager_books_for_a_visitor_moves_the_reservation_and_cancels_it(park: CarPark, user: BrowserUser) -> None:
    park.book("Rui", 3, (14, 16))
    park.book("Edu", 3, (14, 16))
    page = park.open_day(user, 3)
    page.get_by_role("button", name="Rui").wait_for()
    press(page, "Book for a visitor")
    page.get_by_label("Name", exact=True).fill("<i>Vera</i>")
    assert_accessible(page)
    press(page, "Reserve")

    page.get_by_role("button", name="09:00 \N{EN DASH} 11:00 · <i>Vera</i>").click()
    press(page, "Change time")
    page.get_by_label("End", exact=True).fill(f"{date_in(3)}T15:00")
    press(page, "Save")
    page.locator("dialog .error:not(:empty)").wait_for()  # both bays are taken from 14:00
    page.get_by_label("End", exact=True).fill(f"{date_in(3)}T12:00")
    press(page, "Save")

    page.get_by_role("button", name="09:00 \N{EN DASH} 12:00 · <i>Vera</i>").click()
    press(page, "Move to another point")
    press(page, "Move")

    page.get_by_role("row").filter(has_text="Bay 2").get_by_role("button", name="Vera").click()
    press(page, "Cancel reservation")
    page.get_by_text("The driver pays no fee.").wait_for()
    press(page, "Cancel reservation")
    page.get_by_role("button", name="Vera").wait_for(state="detached")
    ended = done(f"{park.url}/v1/reservations?driver_id=%3Ci%3EVera%3C/i%3E")["items"]
    assert sorted(reservation["reason"] for reservation in ended) == ["operator", "relocated"]


def test_a_manager_moves_an_entry_and_keeps_the_form_after_a_refusal(park: CarPark, user: BrowserUser) -> None:
    park.break_bay(1)
    park.book("Rui", 9)
    park.book("Edu", 9)
    park.book("Edu", 10)
    page = park.open_day(user, 9, expects=lambda text: "409" in text or "422" in text)
    page.get_by_role("row").filter(has_text="Bay 2").get_by_text("Out of order").wait_for()
    assert_accessible(page)
    press(page, "Change time")
    page.get_by_label("Start", exact=True).fill(f"{date_in(10)}T08:00")
    page.get_by_label("End", exact=True).fill(f"{date_in(10)}T20:00")
    press(page, "Save")
    page.locator("dialog .error:not(:empty):not(:has(.progress))").wait_for()
    page.get_by_label("Start", exact=True).fill(f"{date_in(9)}T09:00")
    press(page, "Save")
    page.get_by_text("Too long").wait_for()
    assert len(done(f"{park.url}/v1/waiting?driver_id=Edu")["items"]) == 1
    page.get_by_label("Start", exact=True).fill(f"{date_in(10)}T18:00")
    press(page, "Save")
    page.get_by_text("Reserved for Edu: Bay 1").wait_for()
    assert time_ms(10, 20) in [reservation["end_ms"] for reservation in park.reservations("Edu")]
    assert done(f"{park.url}/v1/waiting?driver_id=Edu")["items"] == []


def test_a_new_site_proposes_one_reservation_at_a_time_and_its_limits_can_be_changed(
    url: str, user: BrowserUser
) -> None:
    page = user.open(url, "/ui/#/operator/points")
    press(page, "New site")
    page.get_by_role("dialog").get_by_label("Name", exact=True).fill("Entrance")
    page.get_by_role("dialog").get_by_label("Gate").check()
    page.get_by_label("Days per week").fill("8")
    press(page, "Save")
    page.get_by_text("Enter a whole number from 1 to 7").wait_for()
    page.get_by_label("Days per week").fill("3")
    press(page, "Save")
    card = page.locator(".site", has_text="Entrance")
    card.wait_for()
    site = done(f"{url}/v1/sites/server1.entrance")
    assert (site["max_parallel_reservations"], site["max_days_per_week"]) == (1, 3)

    card.get_by_role("button", name="Change").click()
    page.get_by_label("Reservations at the same time").fill("")
    press(page, "Save")
    page.get_by_role("dialog").wait_for(state="detached")
    site = done(f"{url}/v1/sites/server1.entrance")
    assert (site.get("max_parallel_reservations"), site["max_days_per_week"]) == (None, 3)


def choose_table(page: Any, text: str) -> None:
    page.get_by_label("File").set_input_files({"name": "staff.csv", "mimeType": "text/csv", "buffer": text.encode()})


def test_a_manager_imports_namesakes_after_a_preview(url: str, user: BrowserUser) -> None:
    page = user.open(url, "/ui/#/operator/drivers", width=390)
    press(page, "Import drivers")
    choose_table(page, "name;card\nIvo;04AA01\nIris;04AA01\n")
    page.get_by_text("Line 3: ").wait_for()
    press(page, "Import")
    page.get_by_text("Nothing was imported.").wait_for()

    choose_table(page, "Name;Employee ID;Badge;Group\nJo <b>Li</b>;7;04AA01;R&D\nJo <b>Li</b>;8;04AA02;R&D\n")
    page.get_by_text("New drivers: 2. Already known: 0.").wait_for()
    assert_accessible(page)
    assert done(f"{url}/v1/cards")["items"] == []
    press(page, "Import")
    page.get_by_role("link", name="Jo <b>Li</b> (8)").click()
    page.get_by_text("Staff number: 8").wait_for()
    names = ["Jo <b>Li</b> (7)", "Jo <b>Li</b> (8)"]
    assert [card["driver_id"] for card in done(f"{url}/v1/cards")["items"]] == names
    assert [group["drivers"] for group in done(f"{url}/v1/groups")["items"]] == [names]


def test_the_manager_sees_a_displaced_driver_and_cancels_all_her_bookings(user: BrowserUser, park: CarPark) -> None:
    park.book("leaver", 1)
    park.book("colleague", 1)
    park.book("leaver", 2)
    park.break_bay(0)
    page = user.open(park.url, "/ui/#/operator", width=390, zone="UTC")
    page.get_by_text("A driver can't use Bay 1").first.wait_for()
    page.goto(f"{park.url}/ui/#/operator/drivers/leaver")
    page.get_by_text("In line for Staff").wait_for()
    assert_accessible(page)
    press(page, "Cancel all bookings")
    page.get_by_role("dialog").get_by_role("button", name="Cancel all bookings").click()
    page.get_by_text("No reservations.").wait_for()
    assert park.reservations("leaver") == done(f"{park.url}/v1/waiting?driver_id=leaver")["items"] == []
    assert len(park.reservations("colleague")) == 1
