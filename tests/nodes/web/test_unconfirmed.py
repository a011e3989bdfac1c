"""A request without a response is repeated only briefly, and is then settled. A notice tells the outcome."""

from collections.abc import Iterator
from typing import Any
from uuid import uuid4

import pytest

from tests.nodes.web.browser_user import BrowserUser, assert_accessible, is_connection_error, press_and_confirm
from tests.nodes.web.car_park import time_ms
from tests.nodes.web.conftest import wait_for_points
from tests.nodes.web.driver_page import plan, press, to_tomorrow
from tests.nodes.web.network import WebNetwork, ask, done
from tests.support.waiting import wait_until

pytestmark = [pytest.mark.system, pytest.mark.long, pytest.mark.timeout(900)]

MAYBE = "Not confirmed. It may have been booked."
NO_EFFECT = "The request had no effect"
NO_STORAGE = "Object.defineProperty(window, 'localStorage', { get() { throw new Error('blocked'); } });"
HIDE = """() => {
    Object.defineProperty(document, "hidden", { value: true });
    document.dispatchEvent(new Event("visibilitychange"));
}"""


@pytest.fixture(scope="module")
def network(tmp_path_factory: pytest.TempPathFactory) -> Iterator[WebNetwork]:
    """A network of this module's own, because its tests freeze and kill ``server2``."""
    running = WebNetwork(tmp_path_factory.mktemp("unconfirmed"))
    try:
        running.start()
        wait_for_points(running)
        yield running
    finally:
        running.stop()


def open_page(network: WebNetwork, user: BrowserUser, path: str, driver: str) -> Any:
    url = network.server1.url
    return user.open(url, f"/ui/#/{path}", width=390, zone="UTC", driver=driver, expects=is_connection_error)


def choose_ten(page: Any) -> None:
    to_tomorrow(page)
    page.get_by_label("Start", exact=True).fill("10:00")


def notice(page: Any, text: str) -> Any:
    row = page.locator(".requests .notice").filter(has_text=text)
    row.wait_for()
    return row


def lose_responses(page: Any, pattern: str) -> None:
    """Let the node execute the matching requests, and drop their responses."""
    page.route(pattern, lambda route: (route.fetch(), route.abort()))


def is_settling(request: Any) -> bool:
    return bool(request.headers.get("if-match") == '"never"')


def let_only_settling_pass(page: Any, pattern: str) -> None:
    page.route(pattern, lambda route: route.continue_() if is_settling(route.request) else route.fallback())


def statuses(network: WebNetwork, driver: str, collection: str = "reservations") -> list[str]:
    page = done(f"{network.server1.url}/v1/{collection}?driver_id={driver}")
    return [item["status"] for item in page["items"]]


def test_a_notice_outlasts_a_reload_and_tells_the_outcome_until_it_is_closed(
    network: WebNetwork, user: BrowserUser
) -> None:
    page = open_page(network, user, "point/server1.farol", "Ana")
    choose_ten(page)
    lose_responses(page, "**/v1/reservations")
    press(page, "Reserve")
    press(page, "Stop trying")
    page.reload()
    notice(page, MAYBE)
    page.unroute_all(behavior="ignoreErrors")
    notice(page, "Reserved: Farol um.")
    page.reload()
    row = notice(page, "Reserved: Farol um.")
    assert_accessible(page)
    assert statuses(network, "Ana") == ["RESERVED"]
    row.get_by_role("button", name="Close").click()
    row.wait_for(state="detached")
    assert page.evaluate("localStorage['recarga.outbox']") == "[]"


def test_trying_again_after_30_seconds_reuses_the_key(network: WebNetwork, user: BrowserUser) -> None:
    page = open_page(network, user, "point/server1.porto", "Bia")
    page.clock.install()
    choose_ten(page)
    lose_responses(page, "**/v1/reservations")
    press(page, "Reserve")
    page.locator(".progress").get_by_text("Trying again").wait_for()
    page.clock.fast_forward(30_000)
    page.get_by_role("button", name="Try again").wait_for()
    page.unroute_all(behavior="ignoreErrors")
    page.route("**/v1/reservations", lambda route: route.abort() if is_settling(route.request) else route.continue_())
    press(page, "Try again")
    page.wait_for_selector(".note.good")
    page.locator(".requests .notice").wait_for(state="detached")
    assert statuses(network, "Bia") == ["RESERVED"]


def test_a_closed_notice_returns_with_the_outcome_and_a_late_request_books_nothing(
    network: WebNetwork, user: BrowserUser
) -> None:
    page = open_page(network, user, "point/server2.porto", "Lia")
    choose_ten(page)
    delayed: list[Any] = []
    page.route("**/v1/reservations", lambda route: (delayed.append(route.request), route.abort()))
    press(page, "Reserve")
    press(page, "Stop trying")
    row = notice(page, MAYBE)
    row.get_by_role("button", name="Close").click()
    row.wait_for(state="detached")
    page.unroute("**/v1/reservations")
    notice(page, NO_EFFECT)
    page.locator("form .outcome").get_by_text(NO_EFFECT).wait_for()

    key = delayed[0].headers["idempotency-key"]
    assert ask(delayed[0].url, "POST", delayed[0].post_data_json, Idempotency_Key=key).status == 409
    assert statuses(network, "Lia") == []
    press(page, "Try again")
    page.wait_for_selector(".note.good")
    assert page.locator(".requests .notice").count() == 0


def test_trying_again_books_although_the_page_has_not_heard_that_its_key_is_settled(
    network: WebNetwork, user: BrowserUser
) -> None:
    page = open_page(network, user, "point/server2.lagoa", "Liv")
    choose_ten(page)
    page.route("**/v1/reservations", lambda route: (is_settling(route.request) and route.fetch(), route.abort()))
    press(page, "Reserve")
    with page.expect_event("requestfailed", is_settling):
        press(page, "Stop trying")
    page.route(
        "**/v1/reservations", lambda route: route.fallback() if is_settling(route.request) else route.continue_()
    )
    press(page, "Try again")
    page.wait_for_selector(".note.good")
    assert statuses(network, "Liv") == ["RESERVED"]


@pytest.mark.parametrize(("status", "kind"), [(409, "outcome-lost"), (400, "precondition-invalid")])
def test_an_outcome_that_no_node_can_tell_stays_unknown(
    network: WebNetwork, user: BrowserUser, status: int, kind: str
) -> None:
    page = open_page(network, user, "point/server1.largo", "Ugo")
    choose_ten(page)
    refusal = {"status": status, "json": {"type": f"urn:recarga:problem:{kind}"}}
    page.route(
        "**/v1/reservations", lambda route: route.fulfill(**refusal) if is_settling(route.request) else route.abort()
    )
    press(page, "Reserve")
    press(page, "Stop trying")
    row = notice(page, "The server can't tell")
    assert MAYBE in row.inner_text()
    row.get_by_role("link", name="See my charging").wait_for()


def test_the_page_says_that_an_older_node_has_ignored_a_version(network: WebNetwork, user: BrowserUser) -> None:
    page = open_page(network, user, "point/server1.porto", "Vito")
    ignored = {"recarga-ignored-parameters": "if_version"}
    page.route(
        "**/start?*", lambda route: route.fulfill(response=(real := route.fetch()), headers=real.headers | ignored)
    )
    press(page, "Charge now")
    page.locator(".toast.bad", has_text="An older server has made this change").wait_for()


@pytest.mark.parametrize(
    ("view", "button", "collection", "text"),
    [
        ("point/server2.praca", "Reserve", "reservations", "This booking was made, but has been cancelled since."),
        ("trip", "Reserve all stops", "trips", "not all of its stops are still reserved"),
        ("point/server2.arena", "Charge now", "sessions", "This charge was started, but has ended since."),
    ],
)
def test_the_outcome_shows_a_booking_that_has_ended_meanwhile_as_ended(
    network: WebNetwork, user: BrowserUser, view: str, button: str, collection: str, text: str
) -> None:
    driver = f"Noa-{collection}"
    page = open_page(network, user, view, driver)
    if collection == "reservations":
        choose_ten(page)
    if collection == "trips":
        plan(page, "Campus dois", "Lagoa dois")
    changes = "**/v1/{reservations,trips,points/*/start?*}"
    lose_responses(page, changes)
    with page.expect_event("requestfailed", lambda request: request.method == "POST"):
        press(page, button)
    page.locator(".progress button").click()
    url = f"{network.server1.url}/v1/{collection}"
    (made,) = done(f"{url}?driver_id={driver}")["items"]
    if collection == "sessions":
        done(f"{url}/{made['id']}/stop", "POST", {"driver_id": driver})
    else:
        done(f"{url}/{made['id']}", "DELETE")
    page.unroute_all(behavior="ignoreErrors")  # the page may be settling its request at this moment
    notice(page, text)
    page.locator("form").get_by_text(text).wait_for()
    assert page.locator(".stop").count() == 0, "a trip that was reserved leaves the planner"
    assert len(statuses(network, driver, collection)) == 1


def test_notices_leave_three_quarters_of_a_phone_to_the_page(network: WebNetwork, user: BrowserUser) -> None:
    page = open_page(network, user, "point/server1.lagoa", "Rita")
    choose_ten(page)
    page.route("**/v1/reservations", lambda route: route.abort())
    for hour in range(11, 15):
        page.get_by_label("Start", exact=True).fill(f"{hour}:00")
        press(page, "Reserve")
        page.locator(".progress button").click()
        notice(page, f"tomorrow {hour}:00").get_by_role("button", name="Close").wait_for()
    assert page.locator(".notices").bounding_box()["height"] <= page.viewport_size["height"] / 4
    assert_accessible(page)
    oldest = notice(page, "tomorrow 11:00")
    oldest.get_by_role("button", name="Close").click()
    oldest.wait_for(state="detached")


@pytest.mark.parametrize("ending", ["input", "calendar", "hidden tab", "closed dialog"])
def test_the_repeating_ends_when_the_user_turns_away(network: WebNetwork, user: BrowserUser, ending: str) -> None:
    page = open_page(network, user, "point/server1.lagoa", "Caio")
    choose_ten(page)
    page.route("**/v1/reservations{,/weekly}", lambda route: route.abort())
    if ending == "closed dialog":
        press(page, "Repeat every week")
        page.get_by_label("Last day").wait_for()
    press(page, "Reserve")
    page.locator(".progress").get_by_text("Trying again").wait_for()
    endings = {
        "input": lambda: page.get_by_label("Start", exact=True).fill("11:00"),
        "calendar": page.locator(".days button").nth(2).click,
        "hidden tab": lambda: page.evaluate(HIDE),
        "closed dialog": lambda: page.keyboard.press("Escape"),
    }
    endings[ending]()
    page.locator(".progress .spinner").wait_for(state="detached", timeout=10_000)
    assert page.evaluate("JSON.parse(localStorage['recarga.outbox']).map(({ untilMs }) => untilMs)") == [0]


def test_a_notice_says_that_nothing_is_booked_also_without_storage(network: WebNetwork, user: BrowserUser) -> None:
    page = open_page(network, user, "point/server1.praca", "")
    page.add_init_script(NO_STORAGE)
    page.reload()
    choose_ten(page)
    page.get_by_label("Driver", exact=True).fill("Davi")
    page.route("**/v1/reservations", lambda route: route.abort())
    let_only_settling_pass(page, "**/v1/reservations")
    press(page, "Reserve")
    press(page, "Stop trying")
    row = notice(page, NO_EFFECT)
    row.get_by_role("button", name="Close").click()
    row.wait_for(state="detached")
    assert statuses(network, "Davi") == []


def test_a_response_that_comes_after_leaving_is_announced(network: WebNetwork, user: BrowserUser) -> None:
    page = open_page(network, user, "point/server2.farol", "Eva")
    choose_ten(page)
    with network.server2.frozen():
        with page.expect_request("**/v1/reservations"):
            press(page, "Reserve")
        page.evaluate("location.hash = '#/trip'")
        notice(page, MAYBE)
    notice(page, "Reserved: Farol dois.")
    assert statuses(network, "Eva") == ["RESERVED"]


def test_a_charge_that_may_have_started_goes_on_and_has_a_notice(network: WebNetwork, user: BrowserUser) -> None:
    page = open_page(network, user, "point/server1.arena", "Gil")
    lose_responses(page, "**/start?*")
    let_only_settling_pass(page, "**/start?*")
    press(page, "Charge now")
    press(page, "Stop trying")
    notice(page, "The charge has started.").get_by_role("link").click()
    page.locator(".card.charge").wait_for()
    assert statuses(network, "Gil", "sessions") == ["ACTIVE"]


def test_an_operators_change_has_a_notice(network: WebNetwork, user: BrowserUser) -> None:
    page = open_page(network, user, "operator/points", "Olga")
    lose_responses(page, "**/v1/points/server1.campus?if*")
    let_only_settling_pass(page, "**/v1/points/server1.campus?if*")
    press_and_confirm(page.get_by_role("switch", name="Campus um in service"))
    press(page, "Stop trying")
    assert "Campus um" in notice(page, "It has taken effect.").inner_text()


def test_an_operators_change_that_is_never_repeated_has_a_notice_too(network: WebNetwork, user: BrowserUser) -> None:
    assert ask(f"{network.server1.url}/v1/cards/OTTO1", "PUT", {"driver_id": "Otto"}).status == 200
    page = open_page(network, user, "operator/drivers/Otto", "Olga")
    lose_responses(page, "**/v1/blocks")
    press_and_confirm(page.get_by_role("button", name="Block", exact=True).first)
    notice(page, "It may have taken effect.")
    page.reload()
    assert "Otto" in notice(page, "It may have taken effect.").inner_text()


def test_the_notice_of_an_operators_change_ends_when_the_same_change_is_confirmed(
    network: WebNetwork, user: BrowserUser
) -> None:
    url = network.server1.url
    session = done(f"{url}/v1/points/server1.praca/start", "POST", {"driver_id": "Rosa"})
    done(f"{url}/v1/sessions/{session['id']}/stop", "POST", {})
    bill = wait_until(lambda: done(f"{url}/v1/bills?driver_id=Rosa")["items"])[0]
    paid = done(f"{url}/v1/bills/{bill['id']}/corrections", "POST", {"energy_wh": 1_000, "reason": "meter"})["bill"]
    page = open_page(network, user, f"receipt/{paid['id']}", "Olga")
    press(page, "Refund")
    page.locator("#bill-reason").fill("goodwill")
    page.locator("dialog .primary").click()
    page.locator("dialog").nth(1).wait_for()
    page.route("**/corrections", lambda route: route.abort(), times=1)
    page.locator("dialog .primary").last.click()
    row = notice(page, "It may have taken effect.")
    page.locator("dialog .primary").click()
    page.locator("dialog .primary").nth(1).click()
    row.wait_for(state="detached")


def test_a_dead_node_hides_no_other_stop_and_gets_a_trip_only_once(network: WebNetwork, user: BrowserUser) -> None:
    for day in (3, 2):
        stops = [
            {"point_id": point_id, "start_ms": time_ms(day, hour), "end_ms": time_ms(day, hour + 1)}
            for point_id, hour in (("server2.mercado", 8), ("server1.mercado", 10 + day))
        ]
        body = {"driver_id": "Hugo", "stops": stops}
        assert ask(f"{network.server2.url}/v1/trips", "POST", body, Idempotency_Key=uuid4().hex).status == 201
    planner = open_page(network, user, "trip", "Iris")
    plan(planner, "Largo um", "Largo dois")
    network.server2.kill()
    try:
        page = open_page(network, user, "mine", "Hugo")
        page.locator(".stop-line").nth(1).wait_for()
        page.locator(".trip").first.get_by_text("12:00 \N{EN DASH} 13:00").wait_for()

        press(planner, "Reserve all stops")
        planner.get_by_text("so nothing was reserved").wait_for()
        assert statuses(network, "Iris", "trips") == ["ABORTED"]
    finally:
        network.server2.start()
