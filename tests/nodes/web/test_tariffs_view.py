"""Tariffs, running costs and receipts, as drivers and operators see them."""

from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
from websockets.sync.client import connect

from tests.nodes.charging_station import call, charge_without_a_point
from tests.nodes.features.stations.signed_records import BOTH, KEY
from tests.nodes.features.stations.stations import ago
from tests.nodes.web.browser_user import BrowserUser, assert_accessible
from tests.nodes.web.network import Process, ask, done, node, point

pytestmark = [pytest.mark.system, pytest.mark.long, pytest.mark.timeout(900)]

MARKUP = "<b>1</b>"
CITY = {
    "currency": "BRL",
    "energy": 1.899,
    "start_fee": 2,
    "times": [{"from": "18:00", "until": "21:00", "energy": 2.5}],
    "idle": {"after_min": 10, "per_min": 0.5},
    "taxes": {f"ICMS {MARKUP}": 18},
    "tax_included": True,
}
LINE = "R$ 2.50/kWh (18:00-21:00), else R$ 1.899/kWh; R$ 0.50/min idle after 10 min; R$ 2.00 per session"


@pytest.fixture(scope="module")
def server(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Process]:
    folder: Path = tmp_path_factory.mktemp("tariffs")
    process = node(folder, "server1", {"farol": "Farol", "porto": "Porto", "largo": "Largo", "praca": "Praça"})
    yield process
    assert process.stop() == 0


def test_a_driver_finds_a_price_and_a_receipt_in_three_taps_and_an_operator_refunds_it(
    server: Process, user: BrowserUser
) -> None:
    url = server.url
    done(f"{url}/v1/tariffs/city", "PUT", CITY)
    done(f"{url}/v1/points/server1.farol", "PATCH", {"tariff": "city", "time_zone": "America/Recife"})
    page = user.open(url, "/ui/", width=390, zone="America/Recife")
    page.locator(".row", has_text=LINE).click()
    page.locator(".days").get_by_title("Tomorrow").click()
    page.get_by_role("button", name="19:00 – 19:30").click()  # noqa: RUF001
    page.get_by_label("Duration").select_option(label="30 min")
    page.get_by_text("Probably R$29.50 for 11.00 kWh.").wait_for()
    page.get_by_label("Duration").select_option(label="3 h")  # full after 109 min 6 s; 10 min are free
    page.get_by_text("Probably R$102.00 for 40.00 kWh. R$132.45 if the car stays").wait_for()
    page.get_by_role("button", name="Add to a trip").click()
    page.locator(".summary", has_text="Probably R$102.00").wait_for()

    # At 5 MW, a moment is enough for a plausible reading.
    done(f"{url}/v1/tariffs/dear", "PUT", {key: CITY[key] for key in CITY.keys() - {"times"}} | {"energy": 200})
    done(f"{url}/v1/points", "POST", point("cais", "Cais", max_power_w=5_000_000, tariff="dear"))
    session = done(f"{url}/v1/points/server1.cais/start", "POST", {"driver_id": "Ana", "duration_s": 3600})
    session_url = f"{url}/v1/sessions/{session['id']}"
    reading = {"driver_id": "Ana", "energy_wh": 150}
    page.get_by_role("link", name="Charging", exact=True).click()
    page.locator(".charge", has_text="R$ 200.00/kWh; R$ 0.50/min").get_by_text("R$2.00", exact=True).wait_for()
    while done(f"{session_url}/meter", "POST", reading)["energy_wh"] < 150:
        pass
    done(f"{session_url}/meter", "POST", reading | {"state": "idle"})
    page.get_by_text("Your car at Cais has stopped charging. An idle fee begins").wait_for()
    page.locator(".charge").get_by_text("R$32.00").wait_for()
    done(f"{session_url}/stop", "POST", reading)
    page.locator(".notice.idle").wait_for(state="hidden")
    page.get_by_role("link", name="Receipt").click()
    page.get_by_role("row", name="Energy 0.15 kWh × R$200.00/kWh R$30.00").wait_for()  # noqa: RUF001
    page.get_by_role("row", name=f"ICMS {MARKUP} 18 %").get_by_text("R$4.88").wait_for()
    assert page.inner_text(".total td") == "R$32.00"
    first = page.url.rpartition("#/receipt/")[2]
    assert done(f"{url}/v1/bills/{first}")["session_id"] == session["id"]
    assert_accessible(page)

    page.get_by_role("button", name="Refund").click()
    page.get_by_label("Amount in BRL").fill("1,25")
    page.get_by_label("Reason").fill(MARKUP)
    page.keyboard.press("Enter")
    page.get_by_role("button", name="Issue receipt").click()
    page.get_by_text(f"Reason (operator): {MARKUP}").wait_for()
    assert page.inner_text(".total td") == "R$30.75"
    page.get_by_role("button", name="Correct").click()
    page.get_by_label("Energy in kWh").fill("0,01")
    page.get_by_label("Reason").fill("Meter")
    page.keyboard.press("Enter")
    page.get_by_role("button", name="Issue receipt").click()
    page.locator(".total", has_text="R$2.75").wait_for()
    page.get_by_role("button", name="Correct").click()
    page.get_by_label("Take back the refund").check()
    page.get_by_label("Reason").fill("Wrong charge")
    page.keyboard.press("Enter")
    page.get_by_role("button", name="Issue receipt").click()
    page.locator(".total", has_text="R$4.00").wait_for()
    page.locator(".note", has_text="Replaces").get_by_role("link").click()
    page.get_by_text("This receipt has been cancelled").wait_for()
    page.emulate_media(media="print")
    assert page.locator("button:visible, nav:visible").count() == 0
    page.emulate_media(media="screen")
    page.get_by_role("link", name="My charging").click()
    page.locator(".past-list", has_text="R$4.00").wait_for()


def test_a_tariff_in_a_currency_without_points_says_so(server: Process, user: BrowserUser) -> None:
    done(f"{server.url}/v1/tariffs/dollars", "PUT", {"currency": "USD", "energy": 0.3})
    page = user.open(server.url, "/ui/#/operator/tariffs")
    page.locator(".card", has_text="dollars").get_by_role("button", name="Assign").click()
    page.get_by_role("dialog").get_by_text("No point of server1 has its prices in USD.").wait_for()
    page.close()
    assert ask(f"{server.url}/v1/tariffs/server1.dollars", "DELETE").status < 300


def test_an_operator_writes_assigns_and_changes_tariffs(server: Process, user: BrowserUser) -> None:
    url = server.url
    done(f"{url}/v1/sites/yard", "PUT", {"name": "Yard", "limit_a": 32, "points": [{"point_id": "largo"}]})
    tier = {"price_components": [{"type": "ENERGY", "price": 0.3, "step_size": 500}], "restrictions": {"max_kwh": 10}}
    rest = {"price_components": [{"type": "ENERGY", "price": 0, "step_size": 1}]}
    tiers = done(f"{url}/v1/tariffs/tiers", "PUT", {"currency": "BRL", "elements": [tier, rest]})
    page = user.open(url, "/ui/#/operator/tariffs", zone="America/Recife", expects=lambda text: "422" in text)
    dialog = page.get_by_role("dialog")

    def save() -> None:
        dialog.get_by_role("button", name="Save").click()
        dialog.wait_for(state="detached")

    def card(name: str) -> Any:
        return page.locator(".card", has=page.get_by_role("heading", name=name, exact=True))

    page.get_by_role("button", name="New group").click()
    dialog.get_by_label("Name").fill("staff")
    dialog.get_by_label("Drivers").fill(f"Rui\n {MARKUP} \n")
    save()
    card("staff").get_by_text(f"{MARKUP}").wait_for()

    page.get_by_role("button", name="New tariff").click()
    dialog.get_by_label("Name", exact=True).fill("night")
    dialog.get_by_label("Price per kWh").fill("1,899")
    dialog.get_by_text("Enter 1.899 or 1899").wait_for()
    dialog.get_by_label("Price per kWh").fill("0,289")
    dialog.locator(".examples > li", has_text="Evening").locator("strong", has_text="R$5.78").wait_for()
    dialog.get_by_role("button", name="Add a time of day").click()
    times = dialog.get_by_role("group", name="Time of day", exact=True)
    for label, text in (("From", "22:00"), ("Until", "22:00"), ("Price per kWh", "0,1")):
        times.get_by_label(label).fill(text)
    times.get_by_text("is the same as the start").wait_for()
    times.get_by_label("Until").fill("06:00")
    dialog.get_by_label("staff").select_option("tiers")
    dialog.locator(".examples > li", has_text="Overnight").locator("strong", has_text="R$4.00").wait_for()
    assert_accessible(page)
    save()

    card("night").get_by_role("button", name="Assign").click()
    dialog.get_by_role("checkbox", name="Yard").check()
    dialog.get_by_role("checkbox", name="Porto").check()
    save()
    card("night").get_by_text("at 2 points").wait_for()
    assert done(f"{url}/v1/points/server1.porto/quote?driver_id=Rui")["tariff_id"] == tiers["id"]

    # Saving without a change damages nothing, in the form or as JSON.
    for name in ("night", "tiers"):
        card(name).get_by_role("button", name="Change").click()
        dialog.locator(".examples").wait_for()
        assert dialog.locator("textarea").count() == (name == "tiers")
        save()
        assert done(f"{url}/v1/tariffs/{name}")["version"] == 1
    card("night").get_by_role("button", name="Versions").click()
    dialog.get_by_text("Group staff: tiers").wait_for()

    page.goto(f"{url}/ui/#/operator/points")
    price = page.get_by_label("Price per kWh of Praça")
    price.fill("0.289")
    price.press("Tab")
    page.get_by_text("Praça has been changed").wait_for()
    assert done(f"{url}/v1/points/server1.praca/quote?energy_wh=10000")["cost_minor"] == 289
    page.get_by_label("Price per kWh of Porto").fill("0.30")
    page.keyboard.press("Tab")
    page.get_by_role("button", name="Keep night").click()
    assert price.input_value() == "0.289"


def test_a_receipt_has_the_signed_values_and_stray_energy_is_billed(server: Process, user: BrowserUser) -> None:
    url = server.url
    done(f"{url}/v1/points", "POST", point("ilha", "Ilha"))
    done(f"{url}/v1/stations/SIGNS", "PUT", {"connectors": {"1": "server1.ilha"}, "meter_keys": [KEY]})
    done(f"{url}/v1/cards/EVA", "PUT", {"driver_id": "Eva"})
    with connect(f"{url.replace('http', 'ws')}/ocpp/SIGNS", subprotocols=["ocpp1.6"]) as box:
        number = call(box, "StartTransaction", timestamp=ago(seconds=0), connectorId=1, idTag="EVA", meterStart=1_000)[
            "transactionId"
        ]
        signed = {"timestamp": ago(seconds=0), "sampledValue": [{"value": BOTH, "format": "SignedData"}]}
        call(
            box,
            "StopTransaction",
            timestamp=ago(seconds=0),
            transactionId=number,
            meterStop=5_000,
            transactionData=[signed],
        )
    page = user.open(url, "/ui/#/mine", driver="Eva", width=320, language="pt-BR", scheme="dark")
    page.get_by_role("link", name="Recibo").click()
    page.locator(".signed", has_text="As assinaturas do medidor são válidas.").get_by_text(KEY).wait_for()
    assert_accessible(page)
    with page.expect_download() as download:
        page.get_by_role("link", name="Baixar").click()
    assert "OCMF|" in Path(download.value.path()).read_text()

    bill_id = page.url.rpartition("#/receipt/")[2]
    corrected = done(f"{url}/v1/bills/{bill_id}/corrections", "POST", {"energy_wh": 9_000, "reason": "x"})["bill"]
    page.goto(f"{url}/ui/#/receipt/{corrected['id']}")
    page.locator(".signed .note.bad", has_text="mas foram cobrados 9").wait_for()

    done(f"{url}/v1/stations/STRAY", "PUT", {"registration": "ACCEPTED"})
    charge_without_a_point(url, "STRAY")
    page.goto(f"{url}/ui/#/operator/stations/STRAY")
    page.get_by_role("button", name="Cobrar").click()
    dialog = page.get_by_role("dialog")
    dialog.get_by_label("Motorista", exact=True).fill("Eva")
    dialog.get_by_label("Ponto").select_option(label="Ilha")
    dialog.get_by_label("Motivo").fill("Conector sem ponto")
    page.keyboard.press("Enter")
    page.get_by_role("button", name="Emitir recibo").click()
    page.locator(".total", has_text="12,29").wait_for()  # 6.5 kWh at 1.89
