"""The operator's page Today."""

import json
import re
from collections.abc import Iterator
from datetime import UTC, datetime, timedelta
from pathlib import Path

import pytest
from websockets.sync.client import connect

from tests.nodes.charging_station import accept_call, call
from tests.nodes.web.browser_user import BrowserUser, assert_accessible
from tests.nodes.web.network import ask, node

pytestmark = [pytest.mark.system, pytest.mark.long, pytest.mark.timeout(900)]

DRIVER = "Márcia <b>1</b>"


@pytest.fixture
def url(tmp_path: Path) -> Iterator[str]:
    """A node without points."""
    process = node(tmp_path, "server1", {})
    yield process.url
    assert process.stop() == 0


def charge(url: str, connector: int, *, is_ended: bool) -> None:
    """Let CP1 report a charge of 2 kWh with the card ``TAG<connector>``, and go offline."""
    now = datetime.now(UTC)
    with connect(f"{url.replace('http', 'ws')}/ocpp/CP1", subprotocols=["ocpp1.6"]) as connection:
        began = (now - timedelta(minutes=20)).isoformat()
        started = call(
            connection,
            "StartTransaction",
            connectorId=connector,
            idTag=f"TAG{connector}",
            meterStart=0,
            timestamp=began,
        )
        number = started["transactionId"]
        if is_ended:
            call(connection, "StopTransaction", transactionId=number, meterStop=2_000, timestamp=now.isoformat())
        else:
            values = [{"timestamp": now.isoformat(), "sampledValue": [{"value": "2000"}]}]
            call(connection, "MeterValues", connectorId=connector, transactionId=number, meterValue=values)


def test_a_new_network_gets_first_steps_then_figures_and_charges_that_can_be_stopped(
    url: str, user: BrowserUser
) -> None:
    zone = f"Etc/GMT{datetime.now(UTC).hour - 12:+}"  # it is noon there
    page = user.open(url, "/ui/#/operator", width=320, zone=zone)
    page.get_by_role("link", name="Add a point").wait_for()
    assert not page.get_by_role("heading", name="Charging now").is_visible()
    assert_accessible(page)

    for slug, currency in (("a", "BRL"), ("b", "EUR"), ("c", "EUR")):
        point = {"id": slug, "name": slug.upper(), "max_power_w": 22_000, "connector": "IEC_62196_T2"}
        assert ask(f"{url}/v1/points", "POST", point | {"price_per_kwh_minor": 150, "currency": currency}).status == 201
    ask(f"{url}/v1/stations/CP1", "PUT", {"connectors": {"1": "server1.a", "2": "server1.b", "3": "server1.c"}})
    for connector in (1, 2, 3):
        ask(f"{url}/v1/cards/TAG{connector}", "PUT", {"driver_id": DRIVER})
        charge(url, connector, is_ended=connector < 3)
    today = page.get_by_role("region", name="Today so far")
    for figure in ("R$3.00", "€3.00", "4 kWh"):
        today.locator(".today-figure", has_text=figure).wait_for()
    today.locator("canvas").nth(3).wait_for()
    assert not page.get_by_role("link", name="Add a point").is_visible()
    assert_accessible(page)

    session_id = ask(f"{url}/v1/points/server1.c").json["session_id"]
    page.get_by_role("button", name=f"Stop the charge of {DRIVER} at C").click()
    page.get_by_role("dialog").get_by_text("Station CP1 is offline, so the car may go on charging").wait_for()
    page.get_by_role("button", name="Let it run").click()
    assert ask(f"{url}/v1/sessions/{session_id}").json["status"] == "ACTIVE"
    page.goto(f"{url}/ui/#/point/server1.c")
    page.get_by_role("button", name="Stop the charge").click()
    page.get_by_role("dialog").get_by_role("button", name="Stop the charge").click()
    page.get_by_text("Station CP1 is stopped when it reconnects").wait_for()
    session = ask(f"{url}/v1/sessions/{session_id}").json
    assert (session["status"], session["stop_pending"], session["energy_wh"]) == ("COMPLETED", True, 2_000)
    page.goto(f"{url}/ui/#/operator")
    page.get_by_text("Nobody is charging at the moment.").wait_for()


def test_a_charge_shows_its_present_power_and_a_doubtful_end_as_an_alert(url: str, user: BrowserUser) -> None:
    point = {
        "id": "a",
        "name": "A",
        "max_power_w": 22_000,
        "price_per_kwh_minor": 150,
        "currency": "BRL",
        "connector": "IEC_62196_T2",
    }
    ask(f"{url}/v1/points", "POST", point)
    ask(f"{url}/v1/stations/CP1", "PUT", {"connectors": {"1": "server1.a"}})
    ask(f"{url}/v1/cards/TAG1", "PUT", {"driver_id": "Ana"})
    now = datetime.now(UTC)
    with connect(f"{url.replace('http', 'ws')}/ocpp/CP1", subprotocols=["ocpp1.6"]) as connection:
        began = (now - timedelta(minutes=20)).isoformat()
        started = call(connection, "StartTransaction", connectorId=1, idTag="TAG1", meterStart=0, timestamp=began)
        sampled = [
            {"value": "2000"},
            {"value": "10500", "measurand": "Power.Active.Import", "unit": "W"},
            {"value": "64", "measurand": "SoC", "unit": "Percent"},
        ]
        values = [{"timestamp": (now - timedelta(seconds=10)).isoformat(), "sampledValue": sampled}]
        call(connection, "MeterValues", connectorId=1, transactionId=started["transactionId"], meterValue=values)
        session_id = ask(f"{url}/v1/points/server1.a").json["session_id"]
        for path in ("mine", f"operator/charges/{session_id}"):
            page = user.open(url, f"/ui/#/{path}", width=390)
            page.locator("div:has(> dt:text-is('Power now'))", has_text="10.5 kW").wait_for()
            page.locator("div:has(> dt:text-is('Battery'))", has_text="64 %").wait_for()
            assert not page.get_by_text("Average power").is_visible()
            assert_accessible(page)
        for later_s in (1, 2):  # it has paused, and sends only its register
            values = [{"timestamp": (now + timedelta(seconds=later_s - 10)).isoformat(), "sampledValue": sampled[:1]}]
            call(connection, "MeterValues", connectorId=1, transactionId=started["transactionId"], meterValue=values)
        page.reload()
        page.locator("div:has(> dt:text-is('Power now'))", has_text=re.compile(r"now\s*0 kW")).wait_for()

        call(connection, "StopTransaction", transactionId=started["transactionId"], meterStop=10**7, timestamp=began)
    page.goto(f"{url}/ui/#/operator")
    link = page.get_by_role("link", name="A bill of station CP1 may be wrong")
    assert link.get_attribute("href") == f"#/operator/charges/{session_id}"
    assert_accessible(page)
    page.get_by_role("button", name="Dismiss").click()
    page.get_by_role("dialog").get_by_role("button", name="Dismiss").click()
    link.wait_for(state="detached")


def test_stop_and_the_charge_tell_of_an_idle_fee_until_the_car_is_unplugged(url: str, user: BrowserUser) -> None:
    ask(f"{url}/v1/tariffs/city", "PUT", {"currency": "BRL", "energy": 1, "idle": {"after_min": 10, "per_min": 0.5}})
    point = {"id": "a", "name": "A", "max_power_w": 22_000, "price_per_kwh_minor": 150, "currency": "BRL"}
    assert ask(f"{url}/v1/points", "POST", point | {"tariff": "city"}).status == 201
    ask(f"{url}/v1/stations/CP1", "PUT", {"connectors": {"1": "server1.a"}})
    ask(f"{url}/v1/cards/TAG1", "PUT", {"driver_id": "Ana"})
    with connect(f"{url.replace('http', 'ws')}/ocpp/CP1", subprotocols=["ocpp1.6"]) as connection:
        began = (datetime.now(UTC) - timedelta(minutes=20)).isoformat()
        started = call(connection, "StartTransaction", connectorId=1, idTag="TAG1", meterStart=0, timestamp=began)
        session_id = ask(f"{url}/v1/points/server1.a").json["session_id"]
        page = user.open(url, f"/ui/#/operator/charges/{session_id}", width=390)
        page.get_by_role("button", name="Stop the charge").click()
        page.get_by_role("dialog").get_by_text("The fee runs until the car is unplugged").wait_for()
        page.get_by_role("dialog").get_by_role("button", name="Stop the charge").click()
        stop = accept_call(connection, "RemoteStopTransaction")
        assert stop["transactionId"] == started["transactionId"]
        ended = datetime.now(UTC).isoformat()
        call(connection, "StopTransaction", **stop, meterStop=2_000, timestamp=ended, reason="Remote")
        call(connection, "StatusNotification", connectorId=1, errorCode="NoError", status="Finishing")
        page.get_by_text("The car is still plugged in").wait_for()
        call(connection, "StatusNotification", connectorId=1, errorCode="NoError", status="Available")
        page.get_by_role("heading", name="Bill server1.b1").wait_for()


def test_a_new_network_shows_no_map_on_a_phone_until_a_point_has_a_position(url: str, user: BrowserUser) -> None:
    point = {
        "id": "a",
        "name": "A",
        "max_power_w": 22_000,
        "price_per_kwh_minor": 150,
        "currency": "BRL",
        "connector": "IEC_62196_T2",
    }
    assert ask(f"{url}/v1/points", "POST", point).status == 201
    page = user.open(url, "/ui/#/", width=390)
    page.wait_for_selector(".points .row")
    page.wait_for_selector(".map", state="hidden")
    assert ask(f"{url}/v1/points/server1.a", "PATCH", {"location": {"lat": -12.97, "lon": -38.51}}).status == 200
    page.locator(".marks > g").first.wait_for()


def test_a_refused_stop_is_not_called_an_end(url: str, user: BrowserUser) -> None:
    point = {"id": "a", "name": "A", "max_power_w": 22_000, "price_per_kwh_minor": 150, "currency": "BRL"}
    ask(f"{url}/v1/points", "POST", point | {"connector": "IEC_62196_T2"})
    ask(f"{url}/v1/stations/CP1", "PUT", {"connectors": {"1": "server1.a"}})
    ask(f"{url}/v1/cards/TAG1", "PUT", {"driver_id": "Ana"})
    page = user.open(url, "/ui/#/operator")
    with connect(f"{url.replace('http', 'ws')}/ocpp/CP1", subprotocols=["ocpp1.6"]) as connection:
        call(connection, "BootNotification", chargePointVendor="Faisca", chargePointModel="F-22")
        began = datetime.now(UTC).isoformat()
        started = call(connection, "StartTransaction", connectorId=1, idTag="TAG1", meterStart=0, timestamp=began)
        page.get_by_role("button", name="Stop the charge of Ana at A").click()
        page.get_by_role("dialog").get_by_role("button", name="Stop the charge").click()
        action = None
        while action != "RemoteStopTransaction":
            _, call_id, action, _ = json.loads(connection.recv(timeout=30))
            connection.send(json.dumps([3, call_id, {} if action == "GetConfiguration" else {"status": "Rejected"}]))
        page.get_by_text("Station CP1 has not confirmed the stop. Energy may still flow at A").wait_for()
        page.get_by_role("row", name="Stop not confirmed").wait_for()
        alert = page.get_by_role("link", name="Station CP1 hasn't reported the end of a charge")
        alert.wait_for()
        ended = datetime.now(UTC).isoformat()
        call(connection, "StopTransaction", transactionId=started["transactionId"], meterStop=10, timestamp=ended)
    page.get_by_text("Nobody is charging at the moment.").wait_for()
    alert.wait_for(state="detached")
