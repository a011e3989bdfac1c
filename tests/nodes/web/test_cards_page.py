"""The operator's page of cards, and the alerts on Today."""

from typing import Any

import pytest
from websockets.sync.client import connect

from tests.nodes.charging_station import call
from tests.nodes.web.browser_user import BrowserUser
from tests.nodes.web.network import WebNetwork, ask

pytestmark = [pytest.mark.system, pytest.mark.long, pytest.mark.timeout(900)]


def _copies(network: WebNetwork, tag: str) -> list[tuple[str, str]]:
    pages = (ask(f"{node.url}/v1/cards?id_tag={tag}").json for node in (network.server1, network.server2))
    return [(card["driver_id"], card["status"]) for page in pages for card in page["items"]]


def _assert_accessible(page: Any) -> None:
    axe = pytest.importorskip("axe_playwright_python.sync_playwright", reason="axe is not installed")
    found = axe.Axe().run(page).response["violations"]
    assert [(rule["id"], rule["nodes"][0]["html"][:200]) for rule in found] == []


def test_a_known_card_changes_its_owner_only_after_a_question(network: WebNetwork, user: BrowserUser) -> None:
    assert ask(f"{network.server2.url}/v1/cards/TWICE", "PUT", {"driver_id": "Olga", "status": "BLOCKED"}).status == 200
    page = user.open(network.client_1.url, "/#/operator/cards?q=no+such+card")
    page.get_by_text("No card fits this search.").wait_for()
    page.get_by_label("Card number").fill("twice")
    page.get_by_role("textbox", name="Driver").fill("Tiago")
    page.get_by_role("button", name="Save card").click()
    page.get_by_text("TWICE is Olga's card, and is blocked").wait_for()
    page.get_by_role("button", name="Leave it as it is").click()
    page.get_by_label("Search", exact=True).fill("ólga")
    page.get_by_role("row", name="TWICE Olga Blocked").wait_for()
    assert _copies(network, "TWICE") == [("Olga", "BLOCKED")]
    page.get_by_role("button", name="Save card").click()
    page.get_by_role("button", name="Give it to Tiago").click()
    page.wait_for_selector(".toast >> text=Tiago can charge with TWICE")
    assert _copies(network, "TWICE") == [("Tiago", "ACCEPTED")] * 2
    page.get_by_label("Card number").fill("SECOND")
    page.get_by_role("textbox", name="Driver").fill("tiago")
    page.get_by_role("button", name="Save card").click()
    page.get_by_role("dialog").locator(".primary").click()  # the known name
    page.wait_for_selector(".toast >> text=Tiago can charge with SECOND")
    assert _copies(network, "SECOND") == [("Tiago", "ACCEPTED")] * 2


def test_no_message_lets_a_blocked_driver_charge(network: WebNetwork, user: BrowserUser) -> None:
    url = network.server1.url
    page = user.open(network.client_1.url, "/#/operator/cards")
    assert ask(f"{url}/v1/blocks", "POST", {"driver_id": "Ugo", "blocked": True}).status == 200
    page.get_by_label("Card number").fill("UGO1")
    page.get_by_role("textbox", name="Driver").fill("Ugo")
    page.get_by_role("button", name="Save card").click()
    page.get_by_text("UGO1 can't charge while Ugo is blocked.").wait_for()

    point = {"id": "ugo", "name": "Ugo's", "max_power_w": 22_000, "price_per_kwh_minor": 1, "currency": "BRL"}
    assert ask(f"{url}/v1/points", "POST", point).status == 201
    assert (
        ask(f"{url}/v1/points/server1.ugo/start", "POST", {"driver_id": "Vito"}, Idempotency_Key="vito").status == 201
    )
    ask(f"{url}/v1/erasures", "POST", {"driver_id": "Vito"})  # which waits for the charge
    page.goto(f"{network.client_1.url}/#/operator/drivers/Vito")
    page.get_by_text("This driver is being erased").wait_for()
    page.get_by_role("button", name="Unblock").click()
    page.locator("dialog .primary").click()
    page.get_by_text("Vito stays blocked until the erasure is finished.").wait_for()


def test_a_refused_card_is_registered(network: WebNetwork, user: BrowserUser) -> None:
    url = network.server2.url
    assert ask(f"{url}/v1/stations/GATE", "PUT", {}).status == 200
    assert ask(f"{url}/v1/cards/FIRST", "PUT", {"driver_id": "Zélia"}).status == 200
    with connect(f"{url.replace('http', 'ws')}/ocpp/GATE", subprotocols=["ocpp1.6"]) as connection:
        assert call(connection, "Authorize", idTag="<b>04&1")["idTagInfo"]["status"] == "Invalid"
    page = user.open(network.client_1.url, "/#/operator/cards", width=390)
    register = page.get_by_role("button", name="Register <B>04&1")
    register.wait_for()
    _assert_accessible(page)
    register.click()
    dialog = page.get_by_role("dialog")
    dialog.get_by_role("textbox", name="Driver").fill("zel")
    dialog.get_by_role("button", name="Zélia").click()
    dialog.get_by_role("button", name="Register").click()
    page.wait_for_selector(".toast >> text=Zélia can charge with <B>04&1")
    register.wait_for(state="detached")
    assert ask(f"{url}/v1/stations/GATE?force=true", "DELETE").status == 200


def test_an_alert_of_another_node_shows_on_today_and_leads_to_its_point(network: WebNetwork, user: BrowserUser) -> None:
    url = f"{network.server2.url}/v1/points"
    point = {"id": "alerted", "name": "<i>Cais", "max_power_w": 22_000, "price_per_kwh_minor": 189}
    assert ask(url, "POST", point).status == 201
    assert ask(f"{url}/server2.alerted", "PATCH", {"fault": "cable"}).status == 200
    page = user.open(network.client_1.url, "/#/operator")
    link = page.get_by_role("link", name="<i>Cais has a fault")
    assert link.get_attribute("href") == "#/operator/points/server2.alerted"
    _assert_accessible(page)
    assert ask(f"{url}/server2.alerted", "PATCH", {"fault": ""}).status == 200
    link.wait_for(state="detached")


def test_editing_a_card_keeps_its_block_and_all_else(network: WebNetwork, user: BrowserUser) -> None:
    card = {"driver_id": "Olga", "status": "BLOCKED", "parent": "FLEET", "concurrent": True}
    for node in (network.server1, network.server2):
        for tag in ("EDIT1", "EDIT10"):
            assert ask(f"{node.url}/v1/cards/{tag}", "PUT", card).status == 200
    page = user.open(network.client_1.url, "/#/operator/cards?card=edit1")
    page.get_by_role("button", name="Edit EDIT1").click()
    assert page.get_by_text("EDIT10").count() == 0, "a link names the whole card"
    page.get_by_role("dialog").get_by_label("Expires").fill("2099-12-31")
    page.get_by_role("dialog").get_by_role("button", name="Save card").click()
    page.wait_for_selector(".toast >> text=EDIT1 is blocked")
    for node in (network.server1, network.server2):
        (saved,) = ask(f"{node.url}/v1/cards?id_tag=EDIT1").json["items"]
        assert saved.items() >= card.items() and saved["expires_ms"] is not None
