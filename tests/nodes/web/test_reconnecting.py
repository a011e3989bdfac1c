"""The web client while its server is down, and after its return."""

from pathlib import Path

import pytest

from sim.worlds.process import free_port
from tests.nodes.web.browser_user import BrowserUser, is_connection_error
from tests.nodes.web.driver_page import reserved_windows, slot, to_tomorrow, wait_for_class
from tests.nodes.web.network import HOUR_MS, Process, WebNetwork, ask, node

pytestmark = [pytest.mark.system, pytest.mark.long, pytest.mark.timeout(900)]


IS_UNCOVERED = """() => {
    scrollTo(0, document.body.scrollHeight);
    const last = document.querySelector("fieldset > button:last-of-type");
    const { left, top, width, height } = last.getBoundingClientRect();
    return last.contains(document.elementFromPoint(left + width / 2, top + height / 2));
}"""
"""Whether the last button of the form can be pressed at the end of the page."""


def test_an_outage_keeps_the_input_and_the_request(tmp_path: Path, user: BrowserUser) -> None:
    """The request is repeated with its key, so that there is one reservation in the end."""
    port = free_port()
    alone = node(tmp_path, "server1", {"farol": "Farol"}, port=port)
    try:
        page = user.open(alone.url, "/ui/#/point/server1.farol", width=390, driver="", expects=is_connection_error)
        to_tomorrow(page)
        wait_for_class(page, "10:00", "free")
        slot(page, "10:00").click()
        page.get_by_label("Driver", exact=True).fill("Ana Maria")
        alone.kill()
        page.get_by_role("button", name="Reserve", exact=True).click()
        page.wait_for_selector(".lost")
        assert "No connection to the server since" in page.inner_text(".lost")
        assert page.evaluate(IS_UNCOVERED)
        page.wait_for_selector(".progress >> text=Trying again")
        assert page.evaluate("getComputedStyle(document.querySelector('.point-head')).filter") == "grayscale(1)"
        assert page.get_by_label("Driver", exact=True).input_value() == "Ana Maria"
        keys = page.evaluate("JSON.parse(localStorage['recarga.outbox']).map(({key}) => key)")
        assert len(keys) == 1
        alone.start()
        page.wait_for_selector(".lost", state="hidden")
        page.wait_for_selector(".note.good")
        assert len(reserved_windows(alone.url, "server1.farol")) == 1
        assert page.evaluate("localStorage['recarga.outbox']") == "[]"
        body = {"point_id": "server1.farol", "driver_id": "Ana Maria", "duration_s": 600}
        again = ask(f"{alone.url}/v1/reservations", "POST", body, Idempotency_Key=keys[0])
        assert again.json["type"].endswith("idempotency-key-reused")  # it was this key that reserved
    finally:
        alone.stop()


def test_nodes_that_are_missing_from_the_bookings_are_named(tmp_path: Path, user: BrowserUser) -> None:
    alone = node(tmp_path, "server1", {"farol": "Farol"}, "--peer", f"server2=http://127.0.0.1:{free_port()}")
    try:
        body = {"point_id": "server1.farol", "driver_id": "Ana", "duration_s": 600}
        assert ask(f"{alone.url}/v1/reservations", "POST", body, Idempotency_Key="named").status == 201
        page = user.open(alone.url, "/ui/#/mine", expects=is_connection_error)
        page.wait_for_selector("text=Not responding: server2.")
        page.wait_for_selector(".booking >> text=The point is held for you until today at")
        page.wait_for_selector(".booking >> text=Farol")
    finally:
        alone.stop()


def test_the_web_server_fails_over_to_another_node(network: WebNetwork, user: BrowserUser, tmp_path: Path) -> None:
    """The event stream continues from there."""
    first = node(tmp_path, "server9", {"farol": "Farol nove"})
    web = Process("web", "--port", "0", "--node", first.url, "--node", network.server2.url)
    try:
        page = user.open(web.url, expects=is_connection_error)
        page.wait_for_selector(".points >> text=Farol nove")
        first.kill()
        page.wait_for_selector(".points >> text=Mercado dois")
        page.wait_for_selector(".light.live")
        page.goto(f"{web.url}/#/point/server2.mercado")
        to_tomorrow(page)
        wait_for_class(page, "09:00", "free")
        start_ms = page.evaluate("new Date(new Date().setHours(33, 0, 0, 0)).getTime()")
        body = {"point_id": "server2.mercado", "driver_id": "bia", "start_ms": start_ms, "end_ms": start_ms + HOUR_MS}
        assert ask(f"{network.server2.url}/v1/reservations", "POST", body, Idempotency_Key="take-over").status == 201
        wait_for_class(page, "09:00", "busy")
    finally:
        web.stop()
        first.stop()
