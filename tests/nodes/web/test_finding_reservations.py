"""An operator finds every reservation: at points in no site, and by the driver's name."""

from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Any
from uuid import uuid4

import pytest

from tests.nodes.web.browser_user import BrowserUser, assert_accessible
from tests.nodes.web.network import HOUR_MS, WebNetwork, ask, done, node, point

pytestmark = [pytest.mark.system, pytest.mark.long, pytest.mark.timeout(900)]

DAY = datetime.now(UTC).replace(hour=0, minute=0, second=0, microsecond=0) + timedelta(days=5)
DASH = "\N{EN DASH}"


def reserve(url: str, point_id: str, driver: str, hour: int, hours: int = 1) -> Any:
    """Reserve from an hour of ``DAY``."""
    start_ms = int(DAY.timestamp() * 1000) + hour * HOUR_MS
    body = {"point_id": point_id, "driver_id": driver, "start_ms": start_ms, "end_ms": start_ms + hours * HOUR_MS}
    reply = ask(f"{url}/v1/reservations", "POST", body, Idempotency_Key=uuid4().hex)
    assert reply.status == 201, reply.body
    return reply.json


def cancel_in_dialog(page: Any) -> None:
    page.locator("dialog").get_by_role("button", name="Cancel").click()
    page.locator("dialog .primary").click()


def test_a_night_at_a_point_in_no_site_is_shown_with_its_days_and_zone_and_is_cancelled(
    tmp_path: Path, user: BrowserUser
) -> None:
    server = node(tmp_path, "server1", {"gate": "Gate"})
    try:
        done(f"{server.url}/v1/points", "POST", point("shop", "Shop", time_zone="America/Recife"))
        reservation = reserve(server.url, "server1.shop", "Noa", 23, hours=6)
        page = user.open(server.url, f"/ui/#/operator/reservations?day={DAY:%Y-%m-%d}", width=390, zone="UTC")
        page.get_by_role("row", name="Gate").wait_for()
        options = ["In no site: Gate", "In no site: Shop · GMT-3"]
        assert page.locator("[name=site] option").all_inner_texts() == options
        page.locator("[name=site]").select_option(label=options[1])
        page.get_by_text("Times are those of America/Recife.").wait_for()
        next_day = DAY + timedelta(days=1)
        page.get_by_role("button", name=f"20:00 {DASH} {next_day:%a, %b} {next_day.day} 02:00 · Noa").wait_for()
        page.get_by_role("button", name="Next day").click()
        page.get_by_role("button", name=f"{DAY:%a, %b} {DAY.day} 20:00 {DASH} 02:00 · Noa").click()
        cancel_in_dialog(page)
        page.get_by_role("button", name="Noa").wait_for(state="detached")
        assert done(f"{server.url}/v1/reservations/{reservation['id']}")["reason"] == "operator"
    finally:
        server.stop()


def test_the_drivers_page_leads_to_reservations_of_all_days_and_nodes_with_reasons(
    network: WebNetwork, user: BrowserUser
) -> None:
    given_up = reserve(network.server1.url, "server1.lagoa", "Inês Sá", 3)
    done(f"{network.server1.url}/v1/reservations/{given_up['id']}?driver_id=In%C3%AAs+S%C3%A1", "DELETE")
    reserve(network.server2.url, "server2.lagoa", "Inês Sá", 51)
    page = user.open(network.client_1.url, "/#/operator/drivers/Inês Sá", width=390)
    page.locator(".page-header").get_by_role("link", name="Reservations").click()
    page.get_by_role("row").filter(has_text="Lagoa um").get_by_text("by the driver").wait_for()
    assert_accessible(page)
    ahead = page.get_by_role("row").filter(has_text="Lagoa dois")
    ahead.get_by_role("button", name="Change").click()
    cancel_in_dialog(page)
    ahead.get_by_text("by the operator").wait_for()
    page.get_by_label("Search by driver").fill("nes s")
    page.get_by_text("No reservations under such a name.").wait_for()
    page.get_by_label("Match").select_option(label="Part of the name")
    ahead.get_by_text("Inês Sá").wait_for()


def test_at_points_in_no_site_a_visitor_is_booked_and_moved_off_a_broken_point(
    tmp_path: Path, user: BrowserUser
) -> None:
    server = node(tmp_path, "server1", {"gate": "Gate", "shop": "Shop", "yard": "Yard"})
    try:
        done(f"{server.url}/v1/points", "POST", point("fast", "Fast", connector="CHADEMO"))
        reserve(server.url, "server1.shop", "Rui", 9)
        path = f"/ui/#/operator/reservations?day={DAY:%Y-%m-%d}"
        page = user.open(server.url, path, width=390, zone="UTC", expects=lambda text: "409" in text)
        dialog = page.locator("dialog")
        page.get_by_role("button", name="Book for a visitor").click()
        dialog.get_by_label("Name").fill("Noa")
        dialog.locator("select").select_option("server1.gate")
        dialog.locator(".primary").click()
        page.get_by_text("Reserved for Noa: Gate").wait_for()
        done(f"{server.url}/v1/points/server1.gate", "PATCH", {"fault": "cable cut"})

        def statuses() -> dict[str, str]:
            items = done(f"{server.url}/v1/reservations?driver_id=Noa")["items"]
            return {item["point_id"]: item["status"] for item in items}

        page.get_by_role("button", name="Noa").click()
        dialog.get_by_role("button", name="Move to another point").click()
        dialog.locator("select").wait_for()
        assert dialog.locator("option").all_inner_texts() == ["Shop", "Yard"]
        dialog.locator(".primary").click()
        dialog.get_by_text("That time is taken").wait_for()
        assert statuses() == {"server1.gate": "RESERVED"}
        dialog.locator("select").select_option("server1.yard")
        dialog.locator(".primary").click()
        page.get_by_text("Reserved for Noa: Yard").wait_for()
        assert statuses() == {"server1.gate": "CANCELED", "server1.yard": "RESERVED"}
    finally:
        server.stop()
