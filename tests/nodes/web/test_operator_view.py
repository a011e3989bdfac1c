"""The operator's page of the web client."""

import pytest

from tests.nodes.web.browser_user import BrowserUser, is_conflict
from tests.nodes.web.network import WebNetwork, ask

pytestmark = [pytest.mark.system, pytest.mark.long, pytest.mark.timeout(900)]


def test_points_are_created_and_changed_on_another_node(network: WebNetwork, user: BrowserUser) -> None:
    page = user.open(network.client_1.url, "/#/operator/points/new")
    page.wait_for_selector("#new-node option:nth-child(2)", state="attached")
    page.get_by_label("Name", exact=True).fill("Praça da Sé 1")
    page.locator("#new-node").select_option("server2")
    page.get_by_label("Latitude").fill("-12.9733, -38.5096")
    page.get_by_label("Price per kWh", exact=True).fill("2.35")
    page.get_by_role("button", name="Create point").click()
    page.wait_for_selector(".toast >> text=Praça da Sé 1 has been created")
    path = f"{network.server2.url}/v1/points/server2.praca-da-se-1"
    assert ask(path).json["price_per_kwh_minor"] == 235
    assert ask(path).json["location"] == {"lat": -12.9733, "lon": -38.5096, "address": None}
    price = page.get_by_label("Price per kWh of Praça da Sé 1")
    price.fill("1.80")
    price.press("Tab")
    page.wait_for_selector(".toast >> text=Praça da Sé 1 has been changed")
    assert ask(path).json["price_per_kwh_minor"] == 180
    body = {"point_id": "server2.praca-da-se-1", "driver_id": "rui", "duration_s": 3600}
    assert ask(f"{network.server2.url}/v1/reservations", "POST", body, Idempotency_Key="hit").status == 201
    switch = page.get_by_role("switch", name="Praça da Sé 1 in service")
    switch.click()
    page.wait_for_selector("dialog li:has-text('rui: ')")
    page.get_by_role("button", name="Keep in service").click()
    assert not ask(path).json["maintenance"]
    switch.click()
    page.get_by_role("button", name="Take out of service").click()
    page.wait_for_selector("[role=switch][aria-label='Praça da Sé 1 in service'][aria-checked=false]")
    assert ask(path).json["status"] == "INOPERATIVE"
    page.get_by_role("button", name="Reservations of Praça da Sé 1").click()
    page.wait_for_selector("dialog li:has-text('rui: ')")
    page.get_by_role("button", name="Close").click()
    assert ask(path, "PATCH", {"fault": "broken cable"}, Idempotency_Key="broken").status == 200
    page.wait_for_selector("tr:has-text('because of a fault: “broken cable”')")
    switch.click()
    page.get_by_role("button", name="Fault fixed").click()
    page.wait_for_selector("[role=switch][aria-label='Praça da Sé 1 in service'][aria-checked=true]")
    changed = ask(path).json
    assert (changed["maintenance"], changed["fault"]) == (False, None)


def test_a_refused_point_keeps_the_forms_input(network: WebNetwork, user: BrowserUser) -> None:
    page = user.open(network.client_1.url, "/#/operator/points/new", expects=is_conflict)
    page.wait_for_selector("#new-node option:nth-child(2)", state="attached")
    page.get_by_label("Name", exact=True).fill("Farol")
    page.locator("#new-node").select_option("server1")
    page.get_by_role("button", name="Create point").click()
    page.wait_for_selector(".new-point .error >> text=exists already")
    assert page.get_by_label("Name", exact=True).input_value() == "Farol"


NARROW = """() => [...document.querySelectorAll("tbody tr")].flatMap((row) => {
    const shown = row.querySelectorAll(".what > *, input, [role=switch]");
    return [...shown].filter((each) => {
        const { left, right, width } = each.getBoundingClientRect();
        return width < 40 || left < 0 || right > innerWidth || each.scrollWidth > each.clientWidth + 1;
    }).map((each) => `${row.innerText} ${each.className}`);
})"""
"""What of the table is too narrow to be read, cut off, or beyond the edge."""


@pytest.mark.parametrize(("width", "language"), [(320, "pt-BR"), (390, "en-US"), (880, "pt-BR")])
def test_the_table_is_readable_and_usable_on_a_phone(
    network: WebNetwork, user: BrowserUser, width: int, language: str
) -> None:
    """Rows are shown as cards, and are still a table to screen readers."""
    page = user.open(network.client_1.url, "/#/operator/points", width=width, language=language)
    page.wait_for_selector("tbody tr >> nth=15")
    assert page.evaluate(NARROW) == []
    assert page.evaluate("document.querySelector('.points-table').scrollWidth") <= width
    rows = page.get_by_role("row")  # what is drawn as cards is read as a table
    assert rows.filter(has=page.get_by_role("rowheader", name="Farol um")).get_by_role("switch").count() == 1


def test_an_error_message_does_not_move_a_button_that_is_being_pressed(network: WebNetwork, user: BrowserUser) -> None:
    page = user.open(network.client_1.url, "/#/operator/points")
    page.get_by_label("Price per kWh of Arena um").fill("x")
    switch = page.get_by_role("switch", name="Campus um in service")
    switch.hover()
    page.mouse.down()
    page.evaluate("new Promise((done) => requestAnimationFrame(() => requestAnimationFrame(done)))")
    page.mouse.up()
    page.wait_for_selector(".priced [role=alert]", state="attached")
    page.get_by_role("button", name="Take out of service").click()
    page.wait_for_selector("[role=switch][aria-label='Campus um in service'][aria-checked=false]")
    switch.click()
    page.wait_for_selector("[role=switch][aria-label='Campus um in service'][aria-checked=true]")
