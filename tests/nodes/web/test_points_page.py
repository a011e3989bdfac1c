"""An operator corrects and retires a point and names the company; a driver of another node sees it."""

import time
from pathlib import Path

import pytest

from tests.nodes.web.browser_user import BrowserUser, assert_accessible, press_and_confirm, wait_until_stable
from tests.nodes.web.network import WebNetwork, ask, node

pytestmark = [pytest.mark.system, pytest.mark.long, pytest.mark.timeout(900)]

SIDEWAYS = """[...document.querySelectorAll('main, .panel, .points-table, .data-table')]
    .filter((box) => box.scrollWidth > box.clientWidth).map((box) => box.className || box.tagName)"""


def create(network: WebNetwork, slug: str, **more: object) -> str:
    """Create a point of server2, and return its URL."""
    body = {"id": slug, "name": slug.title(), "max_power_w": 7_360, "price_per_kwh_minor": 189, **more}
    assert ask(f"{network.server2.url}/v1/points", "POST", body).status == 201
    return f"{network.server2.url}/v1/points/server2.{slug}"


def test_a_correction_changes_only_what_was_typed_and_swapped_coordinates_get_a_question(
    network: WebNetwork, user: BrowserUser
) -> None:
    url = create(network, "errata", terms={"no_show_s": 90})
    before = ask(url).json
    near = ask(f"{network.server1.url}/v1/points?limit=1").json["items"][0]["location"]
    page = user.open(network.client_1.url, "/#/operator/points?q=errata")
    page.get_by_role("link", name="Edit Errata").click()
    page.get_by_label("Address").fill("<b>Rua Certa</b> 7")
    page.get_by_label("Latitude").fill(str(near["lon"]))
    page.get_by_label("Longitude").fill(str(near["lat"]))
    page.get_by_role("button", name="Save").click()
    page.get_by_role("button", name="Swap and save").click()
    page.wait_for_selector(".toast >> text=Errata has been changed")
    after = ask(url).json
    assert after["location"] == near | {"address": "<b>Rua Certa</b> 7"}
    kept = ("max_power_w", "connector", "time_zone", "terms", "price_per_kwh_minor")
    assert [after[name] for name in kept] == [before[name] for name in kept]
    assert ask(url, "PATCH", {"retired": True}).status == 200


@pytest.mark.parametrize("width", [390, 1280])
@pytest.mark.nightly_for("1280")
def test_points_scroll_with_the_page_and_long_names_dont_widen_it(
    tmp_path: Path, user: BrowserUser, width: int
) -> None:
    long = "W" * 100
    server = node(tmp_path, "server1", {"a": long * 2} | {f"p{number}": f"Point {number}" for number in range(29)})
    try:
        company = {"name": long * 2, "address": long * 3, "tax_number": "1" * 60}
        assert ask(f"{server.url}/v1/company", "PUT", company).status == 200
        started = [
            ask(f"{server.url}/v1/points/server1.{slug}/start", "POST", {"driver_id": long}, Idempotency_Key=slug).json
            for slug in ("a", "p1")
        ]
        ask(f"{server.url}/v1/sessions/{started[1]['id']}/stop", "POST", {"energy_wh": 0})
        page = user.open(server.url, "/ui/#/operator/points", width=width, driver=long)
        page.get_by_role("button", name="Show more").click()
        page.locator(".points-table tbody tr").nth(29).wait_for()
        assert page.locator(".points-table").evaluate("(box) => box.scrollHeight <= box.clientHeight")
        paths = ("operator/points", "operator", "operator/charges?by=driver", "", "point/server1.a", "mine", "charges")
        for path in (*paths, "receipt/server1.b1"):
            page.goto(f"{server.url}/ui/#/{path}")
            page.locator("main").get_by_text(long).filter(visible=True).first.wait_for()
            wait_until_stable(page, "document.querySelectorAll('main *').length")
            assert page.evaluate(SIDEWAYS) == [], path
            assert_accessible(page)
        page.close()
    finally:
        server.stop()


def test_a_driver_sees_the_company_and_is_told_of_a_retirement(network: WebNetwork, user: BrowserUser) -> None:
    url = create(network, "velho")
    start_ms = round(time.time() * 1000) + 7_200_000
    body = {"point_id": "server2.velho", "driver_id": "Lia", "start_ms": start_ms, "end_ms": start_ms + 3_600_000}
    assert ask(f"{network.server2.url}/v1/reservations", "POST", body, Idempotency_Key="velho").status == 201
    name = ask(f"{network.server2.url}/v1/company").json["name"]
    driver = user.open(network.client_1.url, "/#/point/server2.velho", driver="Lia")
    page = user.open(network.client_1.url, "/#/operator/points")
    page.get_by_role("button", name="Change the company at server2").click()
    page.get_by_label("Name", exact=True).fill("<i>Sol</i>")
    page.get_by_label("Tax number").fill("<b>12</b>")
    page.get_by_role("button", name="Save").click()
    driver.wait_for_selector(".facts dd:text-is('<i>Sol</i>')")
    page.wait_for_selector("td:text-is('<b>12</b>')")
    assert ask(f"{network.server2.url}/v1/company", "PUT", {"name": name or "", "tax_number": ""}).status == 200
    page.get_by_role("link", name="Edit Velho").click()
    press_and_confirm(page.get_by_role("button", name="Retire"))
    notice = ".notice:has-text('Velho has been retired')"
    driver.wait_for_selector(notice)
    driver.goto(f"{network.client_1.url}/#/")
    driver.reload()  # a driver who was away is told, too
    driver.locator(notice).get_by_role("button", name="Close").click()
    driver.wait_for_selector(notice, state="hidden")
    assert driver.locator("a[href='#/point/server2.velho']:visible").count() == 0
    page.get_by_role("button", name="Bring back").click()
    driver.wait_for_selector(".points a[href='#/point/server2.velho']")
    assert ask(url, "PATCH", {"retired": True}).status == 200
