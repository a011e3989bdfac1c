"""The operator's page of charges, and a driver's own list."""

import csv
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from tests.nodes.web.browser_user import BrowserUser, assert_accessible, is_unauthorized
from tests.nodes.web.network import Process, done, node, point
from tests.nodes.web.signing_in import recarga, sign_in

pytestmark = [pytest.mark.system, pytest.mark.long, pytest.mark.timeout(900)]

MARCIA = "Márcia <b>Sá</b>"


@pytest.fixture(scope="module")
def server(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Process]:
    process = node(tmp_path_factory.mktemp("charges"), "server1", {"farol": "Farol"})
    for _ in range(52):
        charge(process.url, "server1.farol", "Ana", 0)
    yield process
    assert process.stop() == 0


def charge(url: str, point_id: str, driver_id: str, energy_wh: int) -> Any:
    session = done(f"{url}/v1/points/{point_id}/start", "POST", {"driver_id": driver_id})
    reading = {"driver_id": driver_id, "energy_wh": energy_wh}
    while done(f"{url}/v1/sessions/{session['id']}/meter", "POST", reading)["energy_wh"] < energy_wh:
        pass
    return done(f"{url}/v1/sessions/{session['id']}/stop", "POST", reading)


def test_an_operator_finds_a_charge_corrects_it_and_exports_the_month(server: Process, user: BrowserUser) -> None:
    url = server.url
    done(f"{url}/v1/points", "POST", point("cais", "Cais", max_power_w=5_000_000, price_per_kwh_minor=200))
    charge(url, "server1.cais", MARCIA, 150)  # at 5 MW, a moment is enough for a plausible reading
    page = user.open(url, "/ui/#/operator/charges?period=all", zone="America/Recife")
    page.locator(".tile", has_text="Charges").get_by_text("53").wait_for()
    page.get_by_role("button", name="older").click()
    page.locator("tbody tr").nth(52).wait_for()
    page.get_by_role("searchbox", name="Driver").fill("marcia")
    page.locator("tbody tr").nth(1).wait_for(state="detached")
    assert_accessible(page)

    page.get_by_role("cell", name=MARCIA).click()
    page.locator(".plot canvas").wait_for()
    assert_accessible(page)
    page.get_by_role("button", name="Correct").click()
    page.get_by_label("Energy in kWh").fill("20500")
    page.get_by_role("textbox", name="Driver", exact=True).fill(MARCIA.lower())
    page.get_by_label("Reason").fill("Meter")
    page.keyboard.press("Enter")
    page.get_by_role("button", name=f"Use {MARCIA}").click()
    page.get_by_text(f"Bill {MARCIA} R$41,000.00 for 20,500.00 kWh?").wait_for()
    page.get_by_text("the point can deliver only").wait_for()
    assert_accessible(page)
    page.keyboard.press("Enter")  # which means no
    page.get_by_label("Energy in kWh").fill("12,5")
    page.get_by_role("textbox", name="Driver", exact=True).fill(MARCIA)
    page.keyboard.press("Enter")
    page.get_by_role("button", name="Issue receipt").click()
    page.locator(".tile", has_text="R$25.00").wait_for()
    page.locator("a.back").click()
    page.get_by_role("row", name="Corrected").wait_for()
    assert page.get_by_role("searchbox", name="Driver").input_value() == "marcia"

    with page.expect_download() as download:
        page.get_by_role("button", name="Export CSV").click()
    (row,) = csv.DictReader(Path(download.value.path()).read_text(encoding="utf-8-sig").splitlines())
    assert (row["driver"], row["gross"], row["time_zone"]) == (MARCIA, "25.00", "America/Recife")

    page.get_by_label("Period").select_option("range")
    page.get_by_label("From", exact=True).fill("2024-02-01")
    page.get_by_label("To", exact=True).fill("2024-02-29")
    page.wait_for_url(lambda address: "until=2024-02-29" in address)
    with page.expect_request(lambda request: "from_ms=1706756400000&until_ms=1709262000000" in request.url):
        page.reload()
    page.get_by_text("No charges fit these filters.").wait_for()


def test_a_correction_elsewhere_reaches_an_open_charge_and_a_bill_of_nothing_has_no_refund(
    tmp_path: Path, user: BrowserUser
) -> None:
    server = node(tmp_path, "server1", {"farol": "Farol"})
    try:
        session = charge(server.url, "server1.farol", "Ana", 0)
        page = user.open(server.url, f"/ui/#/operator/charges/{session['id']}")
        page.get_by_role("button", name="Correct").click()
        assert page.get_by_role("button", name="Refund").count() == 0
        page.get_by_role("textbox", name="Driver", exact=True).fill("Anna")
        page.get_by_label("Reason").fill("Wrong card")
        page.keyboard.press("Enter")
        page.get_by_text("There is no driver “Anna” yet.").wait_for()
        page.keyboard.press("Escape")
        page.get_by_text("There is no driver “Anna” yet.").wait_for(state="detached")
        page.get_by_role("button", name="Cancel").click()

        done(f"{server.url}/v1/bills/server1.b1/corrections", "POST", {"energy_wh": 1_000, "reason": "Meter"})
        page.locator(".tile", has_text="R$1.89").wait_for()
        page.get_by_role("button", name="Refund").wait_for()
        page.close()
    finally:
        server.stop()


def test_the_totals_per_driver_are_exported_with_staff_numbers(server: Process, user: BrowserUser) -> None:
    done(f"{server.url}/v1/contacts/Ana", "PATCH", {"staff_number": "4711"})
    page = user.open(server.url, "/ui/#/operator/charges?period=all&by=driver&driver=Ana&match=whole")
    page.get_by_text("Staff number: 4711").wait_for()
    with page.expect_download() as download:
        page.get_by_role("button", name="Export CSV").click()
    (row,) = csv.DictReader(Path(download.value.path()).read_text(encoding="utf-8-sig").splitlines())
    assert (row["driver"], row["staff_number"], row["charges"]) == ("Ana", "4711", "52")


def test_a_driver_reaches_all_their_charges(server: Process, user: BrowserUser) -> None:
    page = user.open(server.url, "/ui/#/mine", width=390)
    page.get_by_role("link", name="All charges").click()
    page.get_by_text("In all: 52 charges").wait_for()
    page.locator(".charge-month").first.get_by_text("0.00 kWh · R$0.00").wait_for()
    page.get_by_role("button", name="older").click()
    page.locator(".past.row").nth(51).wait_for()
    assert_accessible(page)


def test_an_operator_with_a_token_exports_the_month(tmp_path: Path, user: BrowserUser) -> None:
    keys = str(tmp_path / "keys.json")
    recarga("keys", "new", keys)
    token = recarga("token", "--keys", keys, "--role", "operator", "--sub", "olga").strip()
    process = node(tmp_path, "server1", {"farol": "Farol"}, "--auth-keys", keys)
    try:
        page = user.open(process.url, "/ui/#/operator/charges", waits_for="dialog[open]", expects=is_unauthorized)
        sign_in(page, token)
        with page.expect_download() as download:
            page.get_by_role("button", name="Export CSV").click()
        assert Path(download.value.path()).read_text(encoding="utf-8-sig").startswith("id,number,kind,")
        assert download.value.suggested_filename.startswith("charges_20")
        page.close()
    finally:
        process.stop()


def test_a_link_to_charges_matches_the_whole_name(tmp_path: Path, user: BrowserUser) -> None:
    server = node(tmp_path, "server1", {"p1": "One", "p10": "Ten"})
    try:
        charge(server.url, "server1.p1", "ana", 0)
        charge(server.url, "server1.p10", "mariana", 0)
        for origin in ("drivers/ana", "points/server1.p1"):
            page = user.open(server.url, f"/ui/#/operator/{origin}")
            page.locator(".page-header").get_by_role("link", name="Charges").click()
            page.locator(".charge-list tbody tr").first.wait_for()
            assert page.locator(".charge-list tbody tr").count() == 1
            with page.expect_download() as download:
                page.get_by_role("button", name="Export CSV").click()
            rows = csv.DictReader(Path(download.value.path()).read_text(encoding="utf-8-sig").splitlines())
            assert [row["driver"] for row in rows] == ["ana"]
            page.close()
    finally:
        server.stop()
