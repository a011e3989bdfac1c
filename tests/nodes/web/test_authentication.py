"""Signing in and out in the web client."""

import time
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import pytest
from websockets.sync.client import connect

from tests.nodes.charging_station import call
from tests.nodes.web.browser_user import (
    TIMEOUT_MS,
    BrowserUser,
    is_connection_error,
    is_refusal,
    is_unauthorized,
    press_and_confirm,
)
from tests.nodes.web.driver_page import slot, to_tomorrow, wait_for_class
from tests.nodes.web.network import HOUR_MS, Process, ask, node
from tests.nodes.web.signing_in import recarga, sign_in

pytestmark = [pytest.mark.system, pytest.mark.long, pytest.mark.timeout(900)]


@dataclass
class ProtectedNode:
    """A node with keys, behind a web server."""

    keys: Path
    node: Process
    web: Process
    other_web: Process

    def token(self, sub: str, role: str = "driver") -> str:
        made = recarga("token", "--keys", str(self.keys), "--role", role, "--sub", sub)
        return made.strip()

    def reserved_windows(self, sub: str) -> list[Any]:
        until_ms = int(time.time() * 1000) + 72 * HOUR_MS
        path = f"{self.node.url}/v1/points/server1.farol/calendar?until_ms={until_ms}"
        return list(ask(path, Authorization=f"Bearer {self.token(sub)}").json["busy"])


@pytest.fixture
def protected(tmp_path: Path) -> Iterator[ProtectedNode]:
    keys = tmp_path / "keys.json"
    recarga("keys", "new", str(keys))
    server = node(tmp_path, "server1", {"farol": "Farol"}, "--auth-keys", str(keys))
    web, other = (Process("web", "--port", "0", "--node", server.url) for _ in range(2))
    try:
        yield ProtectedNode(keys, server, web, other)
    finally:
        other.stop()
        web.stop()
        server.stop()


def test_the_token_is_exchanged_for_a_cookie_and_not_stored(protected: ProtectedNode, user: BrowserUser) -> None:
    page = user.open(protected.web.url, waits_for="dialog[open]", expects=is_unauthorized)
    sign_in(page, "no.such.token")
    page.wait_for_selector("dialog .error >> text=This token is not valid")
    token = protected.token("rita")
    sign_in(page, token)
    page.wait_for_selector(".light.live")
    page.wait_for_selector(".points >> text=Farol")
    assert page.locator("dialog").count() == 0
    assert "rita" in page.inner_text(".who")
    assert page.locator(".nav a:visible").count() == 3
    kept = page.evaluate("JSON.stringify([localStorage, sessionStorage, document.cookie, location.href])")
    assert token not in kept
    assert token.split(".")[2] not in kept
    page.reload()
    page.wait_for_selector(".light.live")
    press_and_confirm(page.locator(".who"))
    page.wait_for_selector("dialog[open]")


def test_a_name_is_asked_for_only_where_nobody_signs_in(
    protected: ProtectedNode, user: BrowserUser, tmp_path: Path
) -> None:
    page = user.open(protected.web.url, "/#/mine", driver="", waits_for="#token", expects=is_unauthorized)
    assert page.locator("dialog h2").all_inner_texts() == ["Sign in"]
    assert "Enter your name" not in page.inner_text("main")
    keyless = node(tmp_path, "server2", {"porto": "Porto"})
    try:
        page = user.open(keyless.url, "/ui/#/mine", driver="", waits_for="#driver-name")
        assert page.locator("dialog h2").all_inner_texts() == ["What is your name?"]
        assert "Enter your name" in page.inner_text("main")
        page.close()
    finally:
        keyless.stop()


def test_an_expired_cookie_asks_for_the_token_and_continues_the_request(
    protected: ProtectedNode, user: BrowserUser
) -> None:
    page = user.open(protected.web.url, "/#/point/server1.farol", waits_for="dialog[open]", expects=is_unauthorized)
    sign_in(page, protected.token("rita"))
    page.wait_for_selector(".slots")
    to_tomorrow(page)
    wait_for_class(page, "10:00", "free")
    slot(page, "10:00").click()
    page.context.clear_cookies()
    # no `click()`: another request of the page may already have opened the dialog above the button
    page.locator("button.wide[type=submit]").dispatch_event("click")
    page.wait_for_selector("dialog[open]")
    assert protected.reserved_windows("rita") == []
    assert not page.locator(".slots").is_visible(), "the page is hidden from whoever has the device now"
    sign_in(page, protected.token("rita"))
    page.wait_for_selector(".note.good")
    assert len(protected.reserved_windows("rita")) == 1
    page.get_by_role("button", name="Charge now").click()
    page.wait_for_selector(".card.charge")
    assert page.get_by_label("Meter reading in kWh").count() == 0, "only chargers and operators report energy"
    press_and_confirm(page.get_by_role("button", name="Stop charging"))
    page.wait_for_selector(".past-list >> text=0.00 kWh")


def test_a_refusal_of_a_blocked_driver_ends_with_the_block(protected: ProtectedNode, user: BrowserUser) -> None:
    page = user.open(protected.web.url, "/#/point/server1.farol", waits_for="dialog[open]", expects=is_connection_error)
    sign_in(page, protected.token("rita"))
    page.wait_for_selector(".light.live")
    blocked = {"status": 403, "json": {"type": "urn:recarga:problem:driver-blocked"}}
    page.route("**/v1/{session,points/*/start?*}", lambda route: route.fulfill(**blocked))
    page.get_by_role("button", name="Charge now").click()
    page.wait_for_selector("dialog >> text=This driver is blocked")
    page.wait_for_selector(".plug-in >> text=This driver is blocked", state="attached")
    page.unroute_all()
    page.wait_for_selector("dialog", state="detached")
    assert "blocked" not in page.inner_text("body")


def test_an_operator_sees_the_operators_page(protected: ProtectedNode, user: BrowserUser) -> None:
    page = user.open(protected.web.url, waits_for="dialog[open]", expects=is_unauthorized)
    sign_in(page, protected.token("ops", "operator"))
    page.wait_for_selector(".light.live")
    page.get_by_role("link", name="Operator").click()
    page.get_by_role("link", name="Points and sites").click()
    press_and_confirm(page.get_by_role("switch", name="Farol in service"))
    page.wait_for_selector("[role=switch][aria-checked=false]")


def session_user(page: Any) -> Any:
    """Return the user of the page's session, from the server."""
    return page.evaluate("fetch('/v1/session').then((response) => response.json()).then(({ sub }) => sub ?? null)")


def second_page(page: Any, url: str) -> Any:
    """Open another tab in the same browser."""
    other = page.context.new_page()
    other.set_default_timeout(TIMEOUT_MS)
    other.goto(f"{url}/#/")
    return other


def test_clients_on_two_ports_have_separate_sessions(protected: ProtectedNode, user: BrowserUser) -> None:
    """Cookies do not distinguish ports."""
    first = user.open(protected.web.url, waits_for="dialog[open]", expects=is_unauthorized)
    sign_in(first, protected.token("ana"))
    first.wait_for_selector(".who >> text=ana")
    second = second_page(first, protected.other_web.url)
    second.wait_for_selector("dialog[open]")
    sign_in(second, protected.token("bia"))
    second.wait_for_selector(".who >> text=bia")
    assert (session_user(first), session_user(second)) == ("ana", "bia")
    press_and_confirm(second.locator(".who"))
    second.wait_for_selector("dialog[open]")
    assert (session_user(first), session_user(second)) == ("ana", None)
    first.reload()
    first.wait_for_selector(".who >> text=ana")
    assert {cookie["name"] for cookie in first.context.cookies()} == {
        f"recarga_session_{protected.web.url.rpartition(':')[2]}"
    }


def plan_a_trip(page: Any) -> None:
    """Store a trip's draft, as the trip's view does, and show the draft."""
    stop = {"point_id": "server1.farol", "startMs": 4_000_000_000_000, "endMs": 4_000_003_600_000}
    page.evaluate("stop => { localStorage['recarga.trip'] = JSON.stringify([stop]); location.hash = '#/trip'; }", stop)
    page.reload()
    page.wait_for_selector("main >> text=Farol >> visible=true")


def assert_is_fresh(page: Any, name: str) -> None:
    page.wait_for_selector(f".who >> text={name}")
    assert page.url.endswith("#/")
    assert "farol" not in page.evaluate("JSON.stringify(localStorage)")


def leave_a_request_open(page: Any) -> None:
    """Ask for a charge that reaches no node, from any tab."""
    page.context.route("**/start?*", lambda route: route.abort())
    page.evaluate("location.hash = '#/point/server1.farol'")
    page.get_by_role("button", name="Charge now").click()
    page.get_by_role("button", name="Stop trying").first.wait_for()


def test_signing_out_asks_about_open_requests_and_clears_all_tabs(protected: ProtectedNode, user: BrowserUser) -> None:
    first = user.open(protected.web.url, waits_for="dialog[open]", expects=is_connection_error)
    sign_in(first, protected.token("rita"))
    first.wait_for_selector(".who >> text=rita")
    second = second_page(first, protected.web.url)
    second.wait_for_selector(".who >> text=rita")
    plan_a_trip(second)
    leave_a_request_open(first)
    second.locator(".who").click()
    second.get_by_text("Some requests have no response yet").wait_for()
    second.locator("dialog .primary").click()
    first.wait_for_selector("#token")
    sign_in(second, protected.token("sara"))
    for page in (first, second):
        assert_is_fresh(page, "sara")


def test_a_request_of_an_expired_session_is_not_sent_for_the_next_driver(
    protected: ProtectedNode, user: BrowserUser
) -> None:
    page = user.open(protected.web.url, waits_for="dialog[open]", expects=is_connection_error)
    sign_in(page, protected.token("rita"))
    page.wait_for_selector(".who >> text=rita")
    leave_a_request_open(page)
    page.context.clear_cookies()
    page.wait_for_selector("#token")
    sent: list[str] = []
    page.on("request", lambda request: sent.append(request.url))
    sign_in(page, protected.token("sara"))
    assert_is_fresh(page, "sara")
    assert not [url for url in sent if "/start?" in url]


def test_a_tab_notices_a_sign_in_of_which_no_page_has_told_it(protected: ProtectedNode, user: BrowserUser) -> None:
    """A read for Rita that leaves after the sign-in carries Sara's cookie, and is refused with 403."""
    page = user.open(protected.web.url, waits_for="dialog[open]", expects=is_refusal)
    sign_in(page, protected.token("rita"))
    page.wait_for_selector(".who >> text=rita")
    plan_a_trip(page)
    page.request.post(f"{protected.web.url}/v1/session", headers={"Authorization": f"Bearer {protected.token('sara')}"})
    page.evaluate("dispatchEvent(new Event('focus'))")  # headless pages never lose the focus
    assert_is_fresh(page, "sara")


def test_an_invitation_for_another_driver_clears_all_tabs(protected: ProtectedNode, user: BrowserUser) -> None:
    first = user.open(protected.web.url, waits_for="dialog[open]", expects=is_unauthorized)
    sign_in(first, protected.token("rita"))
    first.wait_for_selector(".who >> text=rita")
    plan_a_trip(first)
    body = {"driver_id": "sara", "page_url": f"{protected.web.url}/"}
    operator = f"Bearer {protected.token('ops', 'operator')}"
    second = first.context.new_page()
    second.goto(ask(f"{protected.node.url}/v1/invitations", "POST", body, Authorization=operator).json["url"])
    second.get_by_role("button", name="Sign in on this device").click()
    for page in (first, second):
        assert_is_fresh(page, "sara")


def test_another_name_clears_all_tabs_but_the_form_it_was_typed_in(user: BrowserUser, tmp_path: Path) -> None:
    keyless = node(tmp_path, "server1", {"farol": "Farol"})
    try:
        first = user.open(keyless.url, "/ui/#/", expects=is_connection_error)
        second = second_page(first, f"{keyless.url}/ui")
        second.wait_for_selector(".light.live")
        plan_a_trip(second)
        leave_a_request_open(first)
        second.locator("#trip-driver").fill("Bia")
        second.keyboard.press("Tab")
        second.get_by_role("button", name="Change the driver").click()
        first.wait_for_selector(".who >> text=Bia")
        assert first.url.endswith("#/")
        assert first.evaluate("localStorage['recarga.outbox'] ?? '[]'") == "[]"
        assert second.locator(".stop").count() == 1
        second.locator(".who").click()
        second.locator("#driver-name").fill("Caio")
        second.keyboard.press("Enter")
        for page in (first, second):
            assert_is_fresh(page, "Caio")
            page.close()
    finally:
        keyless.stop()


def test_escape_does_not_close_the_sign_in_dialog(protected: ProtectedNode, user: BrowserUser) -> None:
    """Browsers let a page prevent that only once."""
    page = user.open(protected.web.url, waits_for="dialog[open]", expects=is_unauthorized)
    for _ in range(4):
        page.keyboard.press("Escape")
        page.wait_for_timeout(0)  # the browser's own steps come to an end
        page.wait_for_selector("dialog[open]")
    assert page.evaluate("document.activeElement.id") == "token"
    sign_in(page, protected.token("rita"))
    page.wait_for_selector(".points >> text=Farol")
    page.wait_for_selector(".light.live")
    assert page.locator("dialog").count() == 0


def test_a_failed_sign_out_is_reported(protected: ProtectedNode, user: BrowserUser) -> None:

    def expects(text: str) -> bool:
        return is_unauthorized(text) or is_connection_error(text)

    page = user.open(protected.web.url, waits_for="dialog[open]", expects=expects)
    sign_in(page, protected.token("rita"))
    page.wait_for_selector(".light.live")
    page.route("**/v1/session", lambda each: each.abort())
    press_and_confirm(page.locator(".who"))
    page.wait_for_selector(".toast.bad >> text=You are still signed in")
    assert "rita" in page.inner_text(".who")
    page.unroute("**/v1/session")
    press_and_confirm(page.locator(".who"))
    page.wait_for_selector("dialog[open]")


@pytest.mark.parametrize("is_open", [False, True])
def test_a_new_station_gets_a_password_unless_the_operator_chooses_none(
    protected: ProtectedNode, user: BrowserUser, is_open: bool
) -> None:
    page = user.open(protected.web.url, "/#/operator/stations", waits_for="dialog[open]", expects=is_unauthorized)
    sign_in(page, protected.token("olga", "operator"))
    page.get_by_role("button", name="Attach a station").click()
    page.get_by_label("Station id").fill("CP1")
    page.get_by_label("Connector 1").select_option("server1.farol")
    page.get_by_label("Without credentials").set_checked(is_open)
    page.locator("dialog .primary").click()
    login = ""
    if not is_open:
        shown = page.locator("dialog", has_text="shown only now")
        login = f"CP1:{shown.locator('code').inner_text()}@"
        shown.get_by_role("button", name="Close").click()
    page.get_by_text("It has no password" if is_open else "It signs in with the user CP1").wait_for()
    with connect(
        protected.node.url.replace("http://", f"ws://{login}") + "/ocpp/CP1", subprotocols=["ocpp1.6"]
    ) as link:
        assert call(link, "BootNotification", chargePointVendor="v", chargePointModel="m")["status"] == "Accepted"
