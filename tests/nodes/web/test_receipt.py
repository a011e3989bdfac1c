"""A driver's receipt."""

from pathlib import Path
from typing import Any

import pytest

from tests.nodes.web.browser_user import BrowserUser
from tests.nodes.web.network import ask, done, node
from tests.support.waiting import wait_until

pytestmark = [pytest.mark.system, pytest.mark.long, pytest.mark.timeout(900)]


def test_a_receipt_names_a_card_but_not_the_identifier_of_a_start_by_app(tmp_path: Path, user: BrowserUser) -> None:
    server = node(tmp_path, "server1", {"farol": "Farol"})
    try:
        body = {"driver_id": "Ana", "duration_s": 600}
        session = ask(f"{server.url}/v1/points/server1.farol/start", "POST", body, Idempotency_Key="start").json
        done(f"{server.url}/v1/sessions/{session['id']}/stop", "POST", {"driver_id": "Ana", "energy_wh": 1})
        (bill,) = wait_until(lambda: done(f"{server.url}/v1/bills?driver_id=Ana")["items"])
        page = user.open(server.url, f"/ui/#/receipt/{bill['id']}")
        for id_tag, is_named in (("04A1B2C3", True), ("APPQ2W3E4R5T6Y7U", False)):

            def with_tag(route: Any, _request: Any, id_tag: str = id_tag) -> None:
                route.fulfill(json=route.fetch().json() | {"id_tag": id_tag})

            page.route(f"**/v1/bills/{bill['id']}", with_tag)
            page.reload()
            page.locator(".receipt").get_by_text("Ana").wait_for()
            assert (id_tag in page.inner_text(".receipt")) == is_named
    finally:
        server.stop()


def test_a_correction_reaches_the_drivers_open_pages(tmp_path: Path, user: BrowserUser) -> None:
    server = node(tmp_path, "server1", {"farol": "Farol"})
    try:
        session = done(f"{server.url}/v1/points/server1.farol/start", "POST", {"driver_id": "Ana", "duration_s": 600})
        done(f"{server.url}/v1/sessions/{session['id']}/stop", "POST", {"driver_id": "Ana", "energy_wh": 1})
        (bill,) = wait_until(lambda: done(f"{server.url}/v1/bills?driver_id=Ana")["items"])
        mine, charges, receipt = (
            user.open(server.url, f"/ui/#/{view}") for view in ("mine", "charges", f"receipt/{bill['id']}")
        )
        for page in (mine, charges):
            page.locator(".past", has_text="R$0.00").get_by_text("Receipt").wait_for()
        receipt.locator(".total", has_text="R$0.00").wait_for()

        done(f"{server.url}/v1/bills/{bill['id']}/corrections", "POST", {"energy_wh": 1_000, "reason": "Meter"})
        for page in (mine, charges, receipt):
            page.evaluate("document.dispatchEvent(new Event('visibilitychange'))")  # saves waiting for the next read
        for page in (mine, charges):
            page.locator(".past", has_text="R$1.89").wait_for()
        charges.locator(".owed", has_text="R$1.89").wait_for()
        receipt.get_by_text("This receipt has been cancelled").wait_for()
    finally:
        server.stop()
