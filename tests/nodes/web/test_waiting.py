"""Drivers get any point of a site, wait in line and repeat; operators see the day, and keep points for groups."""

from collections.abc import Iterator
from datetime import UTC, datetime, timedelta
from typing import Any
from uuid import uuid4

import pytest
from aiosmtpd.controller import Controller

from sim.worlds.process import free_port
from tests.nodes.web.browser_user import BrowserUser, assert_accessible, is_conflict, press_and_confirm
from tests.nodes.web.car_park import time_ms
from tests.nodes.web.driver_page import press, slot
from tests.nodes.web.network import HOUR_MS, ask, done, node, point
from tests.support.waiting import wait_until

pytestmark = [pytest.mark.system, pytest.mark.long, pytest.mark.timeout(900)]

SITE = "server1.yard"
SITE_NAME = "Yard <b>&</b>"
BAYS = {"bay-1": "Bay 1", "bay-2": "Bay 2"}
TODAY = datetime.now(UTC).replace(hour=0, minute=0, second=0, microsecond=0)


class NoSuchUser:
    """A mail server's handler that refuses every recipient."""

    async def handle_RCPT(self, *_: object) -> str:  # noqa: N802 - aiosmtpd's name
        return "550 no such <b>user</b>"


@pytest.fixture(scope="module")
def mail_url() -> Iterator[str]:
    server = Controller(NoSuchUser(), hostname="127.0.0.1", port=free_port())
    server.start()
    yield f"smtp://127.0.0.1:{server.port}"
    server.stop()


@pytest.fixture(scope="module")
def url(tmp_path_factory: pytest.TempPathFactory, mail_url: str) -> Iterator[str]:
    """A node whose site has two bays and no limit. Each test has days of its own."""
    mail = ("--mail-url", mail_url, "--mail-from", "bays@works.example")
    server = node(tmp_path_factory.mktemp("waiting"), "server1", BAYS | {"gate": "Gate"}, *mail)
    try:
        done(f"{server.url}/v1/sites/{SITE}", "PUT", {"name": SITE_NAME, "time_zone": "UTC", "points": list(BAYS)})
        yield server.url
    finally:
        server.stop()


def date_in(days: int) -> str:
    return f"{TODAY + timedelta(days):%Y-%m-%d}"


def book(url: str, driver: str, days: int, **more: Any) -> Any:
    """Ask the site for 08:00 to 17:00, and return the reservation or the entry."""
    start_ms = int((TODAY + timedelta(days)).timestamp() * 1000) + 8 * HOUR_MS
    body = {"site_id": SITE, "driver_id": driver, "start_ms": start_ms, "end_ms": start_ms + 9 * HOUR_MS, "wait": True}
    reply = ask(f"{url}/v1/reservations", "POST", body | more, Idempotency_Key=uuid4().hex)
    assert reply.status < 300, reply.body
    return reply.json


def open_bay(user: BrowserUser, url: str, driver: str) -> Any:
    return user.open(url, "/ui/#/point/server1.bay-1", width=390, zone="UTC", driver=driver, expects=is_conflict)


def choose_morning(page: Any, days: int) -> None:
    page.locator(f".days button[data-ms='{int((TODAY + timedelta(days)).timestamp() * 1000)}']").click()
    slot(page, "09:00").click()


def test_a_driver_gets_another_bay_waits_when_all_are_taken_and_is_booked(url: str, user: BrowserUser) -> None:
    book(url, "Rui", 2)
    holder = book(url, "Rui", 3)
    book(url, "Rita", 3)
    ahead = book(url, "Raul", 3)
    page = open_bay(user, url, "Ana")
    choose_morning(page, 2)
    press(page, "Reserve")
    page.get_by_text("Reserved: Bay 2, ").wait_for()

    choose_morning(page, 3)
    press(page, "Reserve")
    press(page, "Wait in line")
    page.get_by_text("You are number 2 in line").wait_for()
    assert_accessible(page)
    page.get_by_role("link", name="See my charging").click()
    page.locator(".entry").get_by_text(f"Any point of {SITE_NAME}").wait_for()
    assert_accessible(page)

    done(f"{url}/v1/waiting/{ahead['id']}", "DELETE")
    done(f"{url}/v1/reservations/{holder['id']}", "DELETE")
    page.get_by_text("Cancelling it or not using it is free.").wait_for()
    page.locator(".entry").wait_for(state="detached")


def test_a_driver_waits_for_a_named_point_and_leaves_the_line(url: str, user: BrowserUser) -> None:
    book(url, "Rui", 4)
    page = open_bay(user, url, "Bia")
    choose_morning(page, 4)
    page.get_by_label("Where").select_option(label="Only Bay 1")
    press(page, "Reserve")
    press(page, "Wait in line")
    page.get_by_role("link", name="See my charging").click()
    page.locator(".entry").get_by_text("Bay 1").wait_for()
    press_and_confirm(page.get_by_role("button", name="Leave the line"))
    page.locator(".entry").wait_for(state="detached")
    assert done(f"{url}/v1/waiting?driver_id=Bia")["items"] == []


def test_a_week_is_repeated_with_a_result_for_each_day_and_some_days_are_cancelled(url: str, user: BrowserUser) -> None:
    book(url, "Rui", 7)
    book(url, "Rita", 7)
    book(url, "Caio", 8)
    page = open_bay(user, url, "Caio")
    choose_morning(page, 6)
    press(page, "Repeat every week")
    page.get_by_label("Last day").fill(date_in(9))
    unchosen = page.locator("dialog .chip[aria-pressed=false]")
    while unchosen.count() > 0:
        unchosen.first.click()
    assert_accessible(page)
    press(page, "Reserve")
    page.get_by_text("Reserved: 2. Waiting: 1. Refused: 1.").wait_for()
    results = [line.get_attribute("class") for line in page.locator(".day-list li").all()]
    assert results == ["booked", "waiting", "refused", "booked"]
    assert_accessible(page)

    page.goto(f"{url}/ui/#/mine")
    press(page, "Cancel several days")
    page.get_by_label("First day").fill(date_in(7))
    page.get_by_label("Last day").fill(date_in(8))
    press(page, "Continue")
    press(page, "Cancel all")
    page.locator(".day-list").get_by_text("Cancelled").nth(1).wait_for()
    assert len(done(f"{url}/v1/reservations?driver_id=Caio&active=true")["items"]) == 2
    assert done(f"{url}/v1/waiting?driver_id=Caio")["items"] == []


def test_an_operator_sees_a_day_of_the_site_and_removes_an_entry(url: str, user: BrowserUser) -> None:
    entry = [book(url, driver, 21) for driver in ("Dora", "Davi", "<i>Edu</i>")][-1]
    page = user.open(url, f"/ui/#/operator/reservations?day={date_in(20)}", width=390, zone="UTC")
    page.get_by_text("Nobody is waiting for this day.").wait_for()
    press(page, "Next day")
    page.get_by_role("row").filter(has_text="Bay 2").get_by_text("08:00 \N{EN DASH} 17:00 · Davi").wait_for()
    assert_accessible(page)
    press_and_confirm(page.get_by_role("row").filter(has_text="<i>Edu</i>").get_by_role("button", name="Remove"))
    page.get_by_text("Nobody is waiting for this day.").wait_for()
    assert done(f"{url}/v1/waiting/{entry['id']}")["status"] == "CANCELED"


def test_an_operator_makes_a_site_without_a_limit_and_keeps_its_point_for_a_group(url: str, user: BrowserUser) -> None:
    page = user.open(url, "/ui/#/operator/points")
    page.get_by_text("2 points, without a power limit").wait_for()
    press(page, "New site")
    page.get_by_role("dialog").get_by_label("Name", exact=True).fill("Entrance")
    page.get_by_role("dialog").get_by_label("Gate").check()
    press(page, "Save")
    page.get_by_text("1 point, without a power limit").wait_for()

    page.goto(f"{url}/ui/#/operator/tariffs")
    press(page, "New group")
    page.get_by_role("dialog").get_by_label("Name").fill("guards")
    page.get_by_role("dialog").get_by_label("Gate").check()
    assert_accessible(page)
    press(page, "Save")
    page.get_by_text("Its points: Gate").wait_for()
    page.goto(f"{url}/ui/#/point/server1.gate")
    page.get_by_text("Only for certain drivers").wait_for()


def test_an_operator_sets_an_address_and_sees_its_error_and_the_driver_mutes_a_kind(
    url: str, user: BrowserUser
) -> None:
    page = user.open(url, "/ui/#/operator/drivers/Mia", width=390, driver="Mia")
    press(page, "Change contact")
    page.get_by_label("Mail address").fill("mia@works.example")
    press(page, "Save")
    page.get_by_text("mia@works.example").wait_for()
    holder, _, _ = (book(url, driver, 25) for driver in ("Rui", "Rita", "Mia"))
    done(f"{url}/v1/reservations/{holder['id']}", "DELETE")
    wait_until(lambda: done(f"{url}/v1/contacts/Mia")["last_error"])
    page.reload()
    page.get_by_text("no such <b>user</b>").wait_for()

    page.goto(f"{url}/ui/#/mine")
    page.get_by_text("We write to mia@works.example").wait_for()
    page.get_by_label("your car has stopped charging").uncheck()
    assert wait_until(lambda: done(f"{url}/v1/contacts/Mia")["muted"]) == ["full"]
    assert_accessible(page)


def test_a_place_in_line_that_runs_out_leaves_a_row_also_after_a_reload(url: str, user: BrowserUser) -> None:
    book(url, "Rui", 30)
    book(url, "Rita", 30)
    page = user.open(url, "/ui/#/mine", width=390, zone="UTC", driver="Nina")
    entry = book(url, "Nina", 30, wait_until_ms=int(datetime.now(UTC).timestamp() * 1000) + 4_000)
    page.reload()
    page.locator(".entry").wait_for()
    wait_until(lambda: done(f"{url}/v1/waiting/{entry['id']}")["status"] == "EXPIRED")
    page.reload()
    page.locator(".past").filter(has_text="Wait ended").get_by_text(SITE_NAME).wait_for()


def test_a_series_keeps_the_energy_and_the_limit_after_a_corrected_name(url: str, user: BrowserUser) -> None:
    limited = point("lane", "Lane", time_zone="UTC", terms={"max_reservations": 5, "max_reserved_s": 4 * 3600})
    done(f"{url}/v1/points", "POST", limited)
    book(url, "Oto", 1, site_id=None, point_id="server1.bay-2", end_ms=time_ms(1, 9))
    page = user.open(url, "/ui/#/point/server1.lane", width=390, zone="UTC", driver="Otto")
    choose_morning(page, 1)
    page.locator("fieldset .needs summary").click()
    page.locator("#booking-wanted").fill("12")
    page.get_by_label("Driver", exact=True).fill("Oto")
    press(page, "Repeat every week")
    page.get_by_text("allow you 3 more").wait_for()
    press(page, "Reserve")
    page.get_by_text("Reserved: 3. Waiting: 0. Refused: 0.").wait_for()
    held = done(f"{url}/v1/reservations?driver_id=Oto")["items"]
    assert [item["wanted_wh"] for item in held if item["point_id"] == "server1.lane"] == [12_000] * 3
