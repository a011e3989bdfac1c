"""Input of prices, power, coordinates and meter readings in the web client."""

from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from tests.nodes.web.browser_user import BrowserUser, press_and_confirm, wait_until
from tests.nodes.web.network import WebNetwork, ask, node

pytestmark = [pytest.mark.system, pytest.mark.long, pytest.mark.timeout(900)]

READ = """async ([kind, texts, currency]) => {
    const script = document.querySelector("script[type=module]").src;
    const amounts = await import(new URL("core/amounts.js", script));
    return texts.map((text) => amounts[kind](text, currency)).map(({ value, flaw }) => flaw === undefined ? value : "no");
}"""


def price_of(network: WebNetwork, point_id: str) -> int:
    url = network.server1.url if point_id.startswith("server1") else network.server2.url
    return int(ask(f"{url}/v1/points/{point_id}").json["price_per_kwh_minor"])


def type_into(field: Any, text: str) -> None:
    """Replace a field's text by typing, and leave the field."""
    field.click()
    field.press("Control+a")
    field.press("Delete")
    field.press_sequentially(text)
    field.press("Tab")


def test_amounts_are_parsed_exactly_or_rejected(network: WebNetwork, user: BrowserUser) -> None:
    """A wrong guess at a separator stores a price a thousand times too high."""
    page = user.open(network.client_1.url)
    good = ["1.89", " 1,89 ", "0", "2", "1000000,00"]
    bad = ["", " ", "-", "-1", "1.234,5", "1.500", "1e3", "R$ 1", "1000000.01"]
    assert page.evaluate(READ, ["readPrice", [*good, *bad], "BRL"]) == [189, 189, 0, 200, 10**8, *["no"] * len(bad)]
    assert page.evaluate(READ, ["readPrice", ["250", "250,0", "1.250"], "JPY"]) == [250, "no", "no"]
    assert page.evaluate(READ, ["readPrice", ["250", "1,250", "0.0005"], "IQD"]) == [250_000, 1_250, "no"]
    powers = ["22", "7,4", "0.01", "5000", "0", "1.000", "5000.01", ""]
    assert page.evaluate(READ, ["readPower", powers, None]) == [22_000, 7_400, 10, 5_000_000, *["no"] * 4]
    assert page.evaluate(READ, ["readEnergy", ["7,204", "0", "7.2041", "x"], None]) == [7204, 0, "no", "no"]
    places = ["-12,9733", "\u221290", "", "90.1", "12 S", "1,2,3"]
    assert page.evaluate(READ, ["readDegrees", places, 90]) == [-12.9733, -90, None, "no", "no", "no"]


def test_an_invalid_price_shows_an_error_and_changes_nothing(network: WebNetwork, user: BrowserUser) -> None:
    page = user.open(network.client_1.url, "/#/operator/points")
    field = page.get_by_label("Price per kWh of Arena um")
    before = price_of(network, "server1.arena")
    for typed in ("", "-", "1.234,50", "abc"):
        type_into(field, typed)
        message = page.locator(f"[id='{field.get_attribute('aria-describedby')}'] [role=alert]")
        message.filter(has_text=f"“{typed}”" if typed else "Enter a value").wait_for()
        assert "The price is still R$1.89." in message.inner_text()
        assert field.get_attribute("aria-invalid") == "true"
        assert field.input_value() == "1.89"
    type_into(page.get_by_label("Price per kWh of Campus um"), "1.91")
    page.wait_for_selector(".toast >> text=Campus um has been changed")  # whatever was asked before that, is answered
    assert price_of(network, "server1.arena") == before


@pytest.mark.parametrize(("language", "typed", "shown"), [("pt-BR", "1,95", "1,95"), ("en-US", "1,96", "1.96")])
def test_prices_may_have_a_decimal_comma(
    network: WebNetwork, user: BrowserUser, language: str, typed: str, shown: str
) -> None:
    page = user.open(network.client_2.url, "/#/operator/points", language=language)
    field = page.locator("tr", has_text="server1.largo").locator("input")
    type_into(field, typed)
    page.wait_for_selector(".toast.good")
    assert price_of(network, "server1.largo") == int(typed.replace(",", ""))
    assert field.input_value() == shown


def test_a_very_different_price_needs_a_confirmation(network: WebNetwork, user: BrowserUser) -> None:
    """A missing decimal mark makes a price a hundred times higher."""
    page = user.open(network.client_1.url, "/#/operator/points")
    field = page.get_by_label("Price per kWh of Porto um")
    type_into(field, "189")
    page.wait_for_selector("dialog >> text=from R$1.89 to R$189.00")
    assert page.evaluate("document.activeElement.innerText") == "Keep R$1.89"
    page.keyboard.press("Escape")
    wait_until(page, "document.querySelector('dialog') === null")
    assert field.input_value() == "1.89"
    type_into(field, "0")
    page.get_by_role("button", name="Set R$0.00").click()
    page.wait_for_selector(".toast >> text=Porto um has been changed")
    assert price_of(network, "server1.porto") == 0
    with page.expect_response(lambda response: response.request.method == "PATCH") as saved:
        type_into(field, "1.89")  # nothing is far from nothing
    assert saved.value.status == 200
    assert price_of(network, "server1.porto") == 189


@pytest.fixture
def own_node(tmp_path: Path) -> Iterator[str]:
    """A node for a test that adds a second currency, after which each new point must name its currency."""
    process = node(tmp_path, "server1", {"farol": "Farol"})
    yield process.url
    assert process.stop() == 0


def test_the_form_for_a_point_shows_all_errors_and_sends_nothing_until_they_are_fixed(
    own_node: str, user: BrowserUser
) -> None:
    page = user.open(own_node, "/ui/#/operator/points/new", language="pt-BR", zone="America/Recife")
    page.wait_for_selector("#new-node option", state="attached")
    asked: list[str] = []
    page.on("request", lambda request: asked.append(request.method))
    errors = {"id": "Á", "lat": "1.234,5", "lon": "181", "kw": "1.000", "price": "1.500", "currency": "R$"}
    for name, text in errors.items():
        page.locator(f"#new-{name}").fill(text)
    page.get_by_role("button", name="Criar ponto").click()
    assert page.evaluate("document.activeElement.id") == "new-name"
    said = {name: page.inner_text(f"#new-{name}-flaw") for name in ("name", *errors)}
    assert "" not in said.values(), said
    assert "1.000" in said["kw"]
    page.locator("#new-name").fill("Iaque")
    right = {"id": "iaque", "lat": "-12,9", "lon": "", "kw": "7,4", "price": "1,250", "currency": "iqd"}
    for name, text in right.items():
        page.locator(f"#new-{name}").fill(text)
    page.get_by_role("button", name="Criar ponto").click()
    page.wait_for_selector("#new-lon-flaw >> text=ou nenhuma das duas")
    assert "POST" not in asked
    page.locator("#new-lon").fill("-38,5")
    page.get_by_role("button", name="Criar ponto").click()
    page.wait_for_selector(".toast >> text=Iaque foi criado")
    made = ask(f"{own_node}/v1/points/server1.iaque").json
    assert (made["max_power_w"], made["price_per_kwh_minor"], made["currency"]) == (7_400, 1_250, "IQD")
    assert made["time_zone"] == "America/Recife"
    assert (made["location"]["lat"], made["location"]["lon"]) == (-12.9, -38.5)
    page.get_by_role("link", name="Novo ponto").click()
    kept = {name: page.locator(f"#new-{name}").input_value() for name in ("name", "lat", "kw", "price", "currency")}
    assert kept == {"name": "", "lat": ""} | {name: right[name] for name in ("kw", "price", "currency")}
    page.goto(f"{own_node}/ui/#/")
    page.wait_for_selector(".row:has-text('Iaque') >> text=1,250")


def test_an_invalid_meter_reading_is_not_sent(network: WebNetwork, user: BrowserUser) -> None:
    """Neither by the button that reports it, nor by the one that ends the session."""
    page = user.open(network.client_1.url, "/#/point/server2.arena", driver="")
    start = page.locator(".plug-in").get_by_role("button", name="Charge now")
    start.click()
    page.get_by_role("button", name="Cancel").click()
    start.click()
    page.get_by_label("Name", exact=True).fill("Nina")
    page.locator("dialog").get_by_role("button", name="Charge now").click()
    page.wait_for_selector(".card.charge")
    page.locator("summary").click()
    reading = page.get_by_label("Meter reading in kWh")
    reading.fill("abc")
    page.get_by_role("button", name="Report reading").click()
    page.wait_for_selector(".charge [role=alert] >> text=“abc” is not valid")
    page.get_by_role("button", name="Stop charging").click()
    wait_until(page, "document.querySelectorAll('.charge [role=alert]').length === 2")
    reading.fill("0,001")
    with page.expect_request("**/meter") as asked:
        reading.press("Enter")
    assert asked.value.post_data_json["energy_wh"] == 1
    reading.fill("")
    press_and_confirm(page.get_by_role("button", name="Stop charging"))
    wait_until(page, "document.querySelector('.card.charge') === null")


MONEY = """async (currencies) => {
    const script = document.querySelector("script[type=module]").src;
    const { money } = await import(new URL("core/format.js", script));
    return currencies.map((currency) => money(189, currency));
}"""


def test_an_invalid_currency_does_not_break_the_list(network: WebNetwork, user: BrowserUser) -> None:
    """``Intl.NumberFormat`` throws for one."""

    def spoil(route: Any) -> None:
        reply = route.fetch()
        data = reply.json()
        data["items"][0]["currency"] = ""
        data["items"][1]["currency"] = "<b>"
        route.fulfill(response=reply, json=data)

    page = user.open(network.client_1.url, "/#/mine")
    page.route("**/v1/points?*", spoil)
    page.goto(f"{network.client_1.url}/#/")
    page.reload()
    page.wait_for_selector(".points .row >> nth=15")
    page.wait_for_selector(".row:has-text('<b>')")
    data = page.evaluate(MONEY, ["", "BR", "R$1", None, 5, "XYZ"])
    assert data == ["1.89", "BR 1.89", "R$1 1.89", "1.89", "5 1.89", "XYZ\u00a01.89"]
