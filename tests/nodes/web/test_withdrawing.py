"""A request is visible until it is settled, and a withdrawn request leaves nothing booked."""

import time
from collections.abc import Iterator
from typing import Any

import pytest

from tests.nodes.web.browser_user import (
    TIMEOUT_MS,
    BrowserUser,
    assert_accessible,
    is_connection_error,
    press_and_confirm,
    wait_until,
)
from tests.nodes.web.conftest import wait_for_points
from tests.nodes.web.driver_page import plan, press, reserved_windows, slot, to_tomorrow, wait_for_class
from tests.nodes.web.network import HOUR_MS, WebNetwork, ask, done

pytestmark = [pytest.mark.system, pytest.mark.long, pytest.mark.timeout(900)]

KEEP_TOASTS = """() => {
    window.toastTexts = "";
    const keep = () => document.querySelectorAll(".toast").forEach((toast) => (toastTexts += toast.textContent));
    new MutationObserver(keep).observe(document.body, { childList: true, subtree: true });
}"""
"""One tab's toast may be gone before a test has looked at the other tab."""


@pytest.fixture(scope="module")
def network(tmp_path_factory: pytest.TempPathFactory) -> Iterator[WebNetwork]:
    """A network of this module's own, because its tests freeze ``server2``."""
    running = WebNetwork(tmp_path_factory.mktemp("withdrawing"))
    try:
        running.start()
        wait_for_points(running)
        yield running
    finally:
        running.stop()


def open_page(network: WebNetwork, user: BrowserUser, path: str, driver: str) -> Any:
    return user.open(network.server1.url, f"/ui/#/{path}", width=390, driver=driver, expects=is_connection_error)


def choose_ten(page: Any) -> None:
    to_tomorrow(page)
    wait_for_class(page, "10:00", "free")
    slot(page, "10:00").click()


def wait_for_row(page: Any, text: str) -> None:
    page.locator(".requests").get_by_text(text).wait_for()


def wait_until_settled(page: Any) -> None:
    page.locator(".toast").get_by_text("withdrawn").wait_for()
    assert page.evaluate("localStorage['recarga.outbox']") == "[]"


def test_a_request_is_listed_on_other_pages_and_its_result_is_announced(network: WebNetwork, user: BrowserUser) -> None:
    page = open_page(network, user, "point/server2.farol", "Ana")
    choose_ten(page)
    with network.server2.frozen():
        press(page, "Reserve")
        page.evaluate("location.hash = '#/trip'")
        wait_for_row(page, "Reservation · Farol dois · tomorrow 10:00")
        assert_accessible(page)
    page.locator(".toast").get_by_text("Done.").wait_for()
    assert len(reserved_windows(network.server2.url, "server2.farol")) == 1


def test_a_withdrawn_request_is_undone_after_a_reload_and_spares_its_repetition(
    network: WebNetwork, user: BrowserUser
) -> None:
    page = open_page(network, user, "point/server2.porto", "Bia")
    choose_ten(page)
    with network.server2.frozen():
        press(page, "Reserve")
        press(page, "Withdraw")
        page.reload()
        wait_for_row(page, "No longer sent.")
        page.get_by_label("Start", exact=True).fill("10:00")
        to_tomorrow(page)
        press(page, "Reserve")
    page.wait_for_selector(".note.good")
    wait_until_settled(page)
    statuses = [item["status"] for item in done(f"{network.server2.url}/v1/reservations?driver_id=Bia")["items"]]
    assert statuses in (["RESERVED", "CANCELED"], ["RESERVED"])


def test_a_discarded_trip_is_not_booked(network: WebNetwork, user: BrowserUser) -> None:
    page = open_page(network, user, "trip", "Caio")
    plan(page, "Largo dois", "Largo um")
    with network.server2.frozen():
        press(page, "Reserve all stops")
        press_and_confirm(page.get_by_role("button", name="Discard this plan"))
        wait_for_row(page, "No longer sent.")
    wait_until_settled(page)
    assert done(f"{network.server1.url}/v1/reservations?driver_id=Caio&active=true")["items"] == []


def test_closing_a_dialog_withdraws_its_move_or_series(network: WebNetwork, user: BrowserUser) -> None:
    url = network.server2.url
    done(f"{url}/v1/points/server2.praca", "PATCH", {"time_zone": "UTC"})
    start_ms = (int(time.time() * 1000) // HOUR_MS + 60) * HOUR_MS
    window = {"start_ms": start_ms, "end_ms": start_ms + HOUR_MS // 4}
    body = {"point_id": "server2.praca", "driver_id": "Davi", **window}
    assert ask(f"{url}/v1/reservations", "POST", body, Idempotency_Key="davi").status == 201
    page = open_page(network, user, "point/server2.praca", "Davi")
    choose_ten(page)
    page.locator(".own-window button").click()
    press(page, "1 h later")
    with network.server2.frozen():
        press(page, "Confirm")
        press(page, "Keep as it is")
        wait_for_row(page, "New time")
    wait_until_settled(page)
    page.evaluate("document.querySelector('.toast').remove()")

    press(page, "Repeat every week")
    page.get_by_label("Last day").wait_for()
    with network.server2.frozen():
        press(page, "Reserve")
        page.keyboard.press("Escape")
        wait_for_row(page, "Weekly reservation")
    wait_until_settled(page)
    (held,) = done(f"{url}/v1/reservations?driver_id=Davi&active=true")["items"]
    assert window.items() <= held.items()


def test_a_request_to_charge_now_expires(network: WebNetwork, user: BrowserUser) -> None:
    page = open_page(network, user, "point/server2.arena", "Eva")
    page.get_by_text("This point has no meter").wait_for()
    page.clock.install()
    with network.server2.frozen():
        press(page, "Charge now")
        wait_for_row(page, "Charge · Arena dois")
        page.clock.fast_forward(30_000)
        wait_for_row(page, "No longer sent.")
    wait_for_row(page, "No response came in time.")
    assert done(f"{network.server2.url}/v1/sessions?driver_id=Eva&active=true")["items"] == []


def open_tab(page: Any, path: str) -> Any:
    tab = page.context.new_page()
    tab.set_default_timeout(TIMEOUT_MS)
    tab.goto(f"{page.url.partition('#')[0]}#/{path}")
    tab.wait_for_selector(".light.live")
    return tab


def test_another_tab_lists_a_request_and_both_tabs_report_its_withdrawal(
    network: WebNetwork, user: BrowserUser
) -> None:
    first = open_page(network, user, "point/server2.campus", "Hugo")
    second = open_tab(first, "mine")
    choose_ten(first)
    lose_responses(first.context, "**/v1/reservations")
    for tab in (first, second):
        tab.evaluate(KEEP_TOASTS)
    press(first, "Reserve")
    press(second, "Withdraw")
    for tab in (first, second):
        wait_until(tab, "toastTexts.includes('is now undone')")
    assert reserved_windows(network.server2.url, "server2.campus") == []
    assert first.get_by_text("A notice will tell you").count() == 0


def test_a_withdrawal_outlasts_its_tab_and_another_tabs_request(network: WebNetwork, user: BrowserUser) -> None:
    first = open_page(network, user, "point/server2.mercado", "Iris")
    second = open_tab(first, "point/server1.mercado")
    for tab in (first, second):
        choose_ten(tab)
    with network.server2.frozen():
        press(first, "Reserve")
        press(first, "Withdraw")
        press(second, "Reserve")
        second.wait_for_selector(".note.good")
        first.close()
        second.reload()
        wait_for_row(second, "No longer sent.")
    wait_until_settled(second)
    assert reserved_windows(network.server2.url, "server2.mercado") == []


def test_a_withdrawn_charge_that_has_a_cost_is_not_called_undone(network: WebNetwork, user: BrowserUser) -> None:
    url = network.server1.url
    done(f"{url}/v1/tariffs/fee", "PUT", {"currency": "BRL", "energy": 1, "start_fee": 1.5})
    done(f"{url}/v1/points/server1.porto", "PATCH", {"tariff": "fee"})
    page = open_page(network, user, "point/server1.porto", "Joel")
    lose_responses(page, "**/start")
    press(page, "Charge now")
    press(page, "Withdraw")
    wait_for_row(page, "is now stopped. It may have a cost")
    assert done(f"{url}/v1/sessions?driver_id=Joel&active=true")["items"] == []


def lose_responses(page: Any, pattern: str) -> None:
    """Let the node carry out the matching requests, and drop their responses."""
    page.route(pattern, lambda route: (route.fetch(), route.abort()))


def test_an_effect_is_undone_if_possible_and_otherwise_reported(network: WebNetwork, user: BrowserUser) -> None:
    url = network.server1.url
    page = open_page(network, user, "point/server1.lagoa", "Gil")
    lose_responses(page, "**/start")
    press(page, "Charge now")
    press(page, "Withdraw")
    page.locator(".toast").get_by_text("is now undone").wait_for()
    assert done(f"{url}/v1/sessions?driver_id=Gil&active=true")["items"] == []

    body = {"point_id": "server1.campus", "driver_id": "Gil", "duration_s": 600}
    assert ask(f"{url}/v1/reservations", "POST", body, Idempotency_Key="gil").status == 201
    page.evaluate("location.hash = '#/mine'")
    page.locator(".booking button.primary").click()  # stopping this charge would end the reservation
    press(page, "Withdraw")
    wait_for_row(page, "The withdrawn request has taken effect.")
    page.locator(".card.charge").wait_for()
