"""Charging stations and cards on the operator's page, and what their drivers see."""

import json
import re
from urllib.parse import quote

import pytest
from websockets.sync.client import connect

from tests.nodes.charging_station import accept_call, call, charge_without_a_point, charging_station, send_call
from tests.nodes.features.stations.stations import ago
from tests.nodes.web.browser_user import BrowserUser, press_and_confirm, wait_until
from tests.nodes.web.network import WebNetwork, ask
from tests.nodes.web.network import point as point_entry

pytestmark = [pytest.mark.system, pytest.mark.long, pytest.mark.timeout(900)]


@pytest.mark.parametrize(("protocol", "width", "slug"), [("ocpp1.6", 1280, "farol"), ("ocpp2.0.1", 390, "porto")])
def test_a_new_station_is_accepted_and_starts_a_charge(
    network: WebNetwork, user: BrowserUser, protocol: str, width: int, slug: str
) -> None:
    """Through a web server that prefers another node than the station's."""
    name = f"BOX-{width}"
    page = user.open(network.client_1.url, "/#/operator/stations", width=width)
    with charging_station(network.server2.url, name, "--protocol", protocol, "--interval", "1", "--power", "22000"):
        page.get_by_role("button", name=f"Accept {name}").click()
        page.get_by_role("button", name="One more connector").click()
        page.get_by_role("dialog").get_by_label("Connector 2").select_option(f"server2.{slug}")
        page.locator("dialog .primary").click()
        page.wait_for_selector(f".toast >> text={name} has been accepted")
        page.get_by_role("link", name=name).first.click()
        station = page.locator(".station-card")
        station.locator("li", has_text=f"{slug.capitalize()} dois").get_by_text("Available").wait_for()
        press_and_confirm(station.get_by_role("button", name=f"{name}, connector 2: unlock"))
        page.wait_for_selector(f".toast >> text={name}: the connector is unlocked.")

        assert ask(f"{network.server2.url}/v1/cards/CARD-{width}", "PUT", {"driver_id": "Bia"}).status == 200
        ask(f"{network.server2.url}/v1/cards/LOST-{width}", "PUT", {"driver_id": "Bia", "status": "BLOCKED"})
        station.get_by_role("button", name=f"{name}, connector 2: start charging").click()
        card = page.get_by_role("dialog").get_by_label("Card number")
        assert card.input_value() == ""
        card.fill(f"lost-{width}")
        page.locator("dialog .primary").click()
        page.get_by_role("dialog").get_by_text(f"LOST-{width} is blocked.").wait_for()
        card.fill(f"CARD-{width}")
        page.locator("dialog .primary").click()
        page.wait_for_selector(f".toast >> text={name} starts charging")
        press_and_confirm(station.get_by_role("button", name="Restart"))
        page.wait_for_selector(f".toast >> text={name} is restarting")
        press_and_confirm(station.get_by_role("button", name="Reject"))
        station.get_by_text("Rejected").wait_for()


def test_a_driver_sees_what_the_station_measures(network: WebNetwork, user: BrowserUser) -> None:
    """Energy and cost rise, and nobody is asked for a reading."""
    url = network.server1.url
    body = {"connectors": {"1": "server1.arena"}}
    assert ask(f"{url}/v1/stations/FAST", "PUT", body).status == 200
    assert ask(f"{url}/v1/cards/RUI", "PUT", {"driver_id": "Rui"}).status == 200
    options = ("--connectors", "1", "--power", "99000", "--interval", "1", "--card", "RUI")
    with charging_station(url, "FAST", *options):
        page = user.open(network.client_1.url, "/#/mine", driver="Rui")
        page.wait_for_selector(".charge >> text=Measured by station FAST")
        cost = "Number(document.querySelector('.charge dd').innerText.replace(/[^0-9]/g, ''))"
        before = page.evaluate(cost)
        wait_until(page, f"{cost} > {before}")
        assert page.locator(".charge details").count() == 0
        press_and_confirm(page.get_by_role("button", name="Stop charging"))
        page.wait_for_selector("text=/R.?[0-9]/")
        ended = ask(f"{url}/v1/sessions?driver_id=Rui").json["items"][0]
        assert re.fullmatch(r"COMPLETED|ACTIVE", ended["status"])


@pytest.mark.parametrize("width", [1280, 390])
def test_a_refused_message_is_shown_as_text_and_the_station_is_made_lenient(
    network: WebNetwork, user: BrowserUser, width: int
) -> None:
    url = network.server1.url
    name = f"ODD <i>{width}%"
    boot = {"chargePointVendor": "<b>A Vendor With A Long Name</b>", "chargePointModel": 22}
    with connect(f"{url.replace('http', 'ws')}/ocpp/{quote(name)}", subprotocols=["ocpp1.6"]) as connection:
        assert send_call(connection, "BootNotification", **boot)[0] == 4
        assert send_call(connection, "Authorize", idTag=[boot["chargePointVendor"]])[0] == 4
        page = user.open(network.client_1.url, "/#/operator/stations", width=width)
        station = page.get_by_role("row").filter(has_text=name)
        station.get_by_text(boot["chargePointVendor"]).wait_for()
        station.get_by_role("button", name="Accept").click()
        page.get_by_role("dialog").get_by_label("Connector 1").select_option(index=1)
        page.get_by_label("Messages that violate OCPP").select_option("lenient")
        page.locator("dialog .primary").click()
        page.wait_for_selector(f".toast >> text={name} has been accepted")
        assert call(connection, "BootNotification", **boot)["status"] == "Accepted"
    assert ask(f"{url}/v1/stations/{quote(name)}?force=true", "DELETE").status == 200


def test_a_card_is_blocked_with_a_switch(network: WebNetwork, user: BrowserUser) -> None:
    assert ask(f"{network.server1.url}/v1/cards/LOST", "PUT", {"driver_id": "Eva"}).status == 200
    page = user.open(network.client_1.url, "/#/operator/cards")
    page.get_by_role("switch", name="LOST may charge").click()
    page.wait_for_selector(".toast >> text=LOST is blocked")
    for node in (network.server1, network.server2):
        cards = ask(f"{node.url}/v1/cards").json["items"]
        assert [card["status"] for card in cards if card["id_tag"] == "LOST"] == ["BLOCKED"]


def test_a_card_stays_concurrent_when_it_is_blocked(network: WebNetwork, user: BrowserUser) -> None:
    page = user.open(network.client_1.url, "/#/operator/cards")
    page.get_by_label("Card number").fill("FREE VEND")
    page.get_by_label("Driver", exact=True).fill("SenderGuard")
    page.get_by_label("Charges at once").select_option("several")
    page.get_by_role("button", name="Save card").click()
    page.get_by_role("row", name="FREE VEND SenderGuard Active several charges at once").wait_for()
    page.get_by_role("switch", name="FREE VEND may charge").click()
    page.wait_for_selector(".toast >> text=FREE VEND is blocked")
    cards = ask(f"{network.server2.url}/v1/cards").json["items"]
    assert [card["concurrent"] for card in cards if card["id_tag"] == "FREE VEND"] == [True]


def test_a_card_is_deleted_on_the_nodes_that_have_it(network: WebNetwork, user: BrowserUser) -> None:
    assert ask(f"{network.server2.url}/v1/cards/OLD", "PUT", {"driver_id": "Eva"}).status == 200
    page = user.open(network.client_1.url, "/#/operator/cards", expects=lambda text: "404" in text)
    press_and_confirm(page.get_by_role("button", name="Delete OLD"))
    page.wait_for_selector(".toast >> text=OLD has been deleted")
    page.get_by_role("button", name="Delete OLD").wait_for(state="detached")


def test_a_station_gets_a_certificate_name_and_is_deleted_after_two_questions(
    network: WebNetwork, user: BrowserUser
) -> None:
    url = f"{network.server2.url}/v1/stations/GONE"
    point = {"id": "gone", "name": "Cais", "max_power_w": 22_000, "price_per_kwh_minor": 189}
    assert ask(f"{network.server2.url}/v1/points", "POST", point).status == 201
    assert ask(url, "PUT", {"connectors": {"1": "server2.gone"}}).status == 200
    page = user.open(
        network.client_1.url, "/#/operator/stations/GONE", expects=lambda text: "409" in text or "404" in text
    )
    station = page.locator(".station-card")
    with charging_station(network.server2.url, "GONE"):
        station.get_by_text("Online").wait_for()
    station.get_by_role("button", name="Points").click()
    page.get_by_label("Name in its certificate").fill("SN-7")
    page.locator("dialog .primary").click()
    station.get_by_text("certificate SN-7").wait_for()
    for response in ("Cancel", "Delete anyway"):
        assert ask(url).status == 200
        press_and_confirm(station.get_by_role("button", name="Delete"))
        page.locator("dialog", has_text="is not billed").get_by_role("button", name=response).click()
    station.wait_for(state="detached")
    assert ask(url).status == 404


@pytest.mark.parametrize("width", [1280, 390])
def test_energy_that_fits_no_charge_is_shown_and_dismissed(network: WebNetwork, user: BrowserUser, width: int) -> None:
    name = f"STRAY-{width}"
    assert ask(f"{network.server2.url}/v1/stations/{name}", "PUT", {"registration": "ACCEPTED"}).status == 200
    charge_without_a_point(network.server2.url, name)
    page = user.open(network.client_1.url, f"/#/operator/stations/{name}", width=width)
    report = page.locator(".unassigned li", has_text="Not billed: 6.50 kWh")
    assert "The connector has no point" in report.inner_text()
    press_and_confirm(report.get_by_role("button", name="Dismiss"))
    report.wait_for(state="detached")
    assert json.loads(ask(f"{network.server2.url}/v1/stations/{name}").body)["unassigned"] == []


def test_a_driver_sees_a_station_that_is_offline_a_plugged_in_car_and_an_unconfirmed_stop(
    network: WebNetwork, user: BrowserUser
) -> None:
    url = network.server1.url
    assert ask(f"{url}/v1/points", "POST", point_entry("cais", "Cais")).status == 201
    assert ask(f"{url}/v1/stations/CAIS", "PUT", {"connectors": {"1": "server1.cais"}}).status == 200
    page = user.open(network.client_1.url, "/#/point/server1.cais", driver="Zeca")
    page.wait_for_selector("text=The charging station is offline. You can still reserve for later.")
    assert page.locator("fieldset:disabled").count() == 0
    assert not page.get_by_role("button", name="Charge now").is_visible()
    with connect(f"{url.replace('http', 'ws')}/ocpp/CAIS", subprotocols=["ocpp1.6"]) as box:
        call(box, "StatusNotification", connectorId=1, status="Preparing", errorCode="NoError")
        page.wait_for_selector("text=A car is plugged in here.")
        page.get_by_role("button", name="Charge now").click()
        start = accept_call(box, "RemoteStartTransaction")
        number = call(box, "StartTransaction", **start, meterStart=0, timestamp=ago(seconds=0))["transactionId"]
        press_and_confirm(page.get_by_role("button", name="Stop charging"))
        note = page.get_by_text("The station at Cais has not confirmed the stop yet.")
        note.wait_for()
        call(box, "StopTransaction", transactionId=number, meterStop=0, timestamp=ago(seconds=0))
        note.wait_for(state="hidden")
