"""Attaching a station on the page Stations, and finding out what happens at it."""

import subprocess
import sys
import time
from contextlib import ExitStack
from typing import Any

import pytest
from websockets.sync.client import connect

from tests.nodes.charging_station import call
from tests.nodes.web.browser_user import BrowserUser
from tests.nodes.web.network import Process, WebNetwork, ask, point

pytestmark = [pytest.mark.system, pytest.mark.long, pytest.mark.timeout(900)]


def add_point(network: WebNetwork, node_id: str, slug: str) -> None:
    """Add a point, and wait until the node that the pages ask lists it."""
    assert ask(f"{getattr(network, node_id).url}/v1/points", "POST", point(slug, slug.capitalize())).status == 201
    while all(
        each["id"] != f"{node_id}.{slug}" for each in ask(f"{network.server1.url}/v1/points?limit=1000").json["items"]
    ):
        time.sleep(0.05)


def attach(page: Any, name: str, point_id: str) -> str:
    """Attach a station, and return the address that its page shows."""
    page.get_by_role("button", name="Attach a station").click()
    page.get_by_label("Station id").fill(name)
    page.get_by_label("Connector 1").select_option(point_id)
    page.locator("dialog .primary").click()
    page.locator(".station-card").get_by_text("Not connected yet").wait_for()
    return str(page.locator(".station-address code").first.inner_text())


@pytest.mark.parametrize(
    ("protocol", "slug", "key"),
    [("ocpp1.6", "box16", "HeartbeatInterval"), ("ocpp2.0.1", "box201", "OCPPCommCtrlr/HeartbeatInterval")],
)
def test_a_station_connects_to_the_address_that_the_page_shows_and_is_configured(
    network: WebNetwork, user: BrowserUser, protocol: str, slug: str, key: str
) -> None:
    """Through a web server that prefers another node; once below a root path."""
    add_point(network, "server2", slug)
    with ExitStack() as stack:
        web = network.client_1
        root = ""
        if protocol != "ocpp1.6":
            root = "/charging"
            nodes = (f"--node={each.url}" for each in (network.server1, network.server2))
            web = Process("web", "--port", "0", "--root-path", root, *nodes)
            stack.callback(web.stop)
        page = user.open(web.url, f"{root}/#/operator/stations")
        stack.callback(page.close)
        address = attach(page, slug.upper(), f"server2.{slug}")
        assert address == f"{web.url.replace('http', 'ws')}{root}/ocpp/server2"
        options = ("--url", address, "--id", slug.upper(), "--protocol", protocol, "--card", "NOBODY")
        charger = subprocess.Popen(
            [sys.executable, "-m", "sim", "charger", *options], stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL
        )
        stack.callback(charger.wait)
        stack.callback(charger.terminate)
        page.locator(".station-card").get_by_text("Online").wait_for()
        page.get_by_role("rowheader", name="Started").first.wait_for()
        page.get_by_role("button", name="Read configuration").click()
        page.get_by_role("button", name=f"Change {key}").click()
        page.get_by_role("dialog").get_by_label("Value").fill("123")
        page.locator("dialog .primary").click()
        page.wait_for_selector(f".toast >> text={key} has been changed")
        listed = ask(f"{network.server1.url}/v1/stations/{slug.upper()}/configuration?node=server2").json["items"]
        assert [each["value"] for each in listed if each["key"] == key] == ["123"]
        page.get_by_role("button", name="Read messages").click()
        page.locator(".station-messages code", has_text='"123"').first.wait_for(state="attached")


def test_the_dialog_offers_the_points_although_their_list_is_slow(network: WebNetwork, user: BrowserUser) -> None:
    add_point(network, "server1", "late")
    page = user.open(network.server1.url, "/ui/#/operator/stations")

    def delay(route: Any) -> None:
        page.wait_for_timeout(2_000)
        route.continue_()

    page.route("**/v1/points?*", delay)
    page.reload()
    page.get_by_role("button", name="Attach a station").click()
    assert "server1.late" in page.get_by_label("Connector 1").inner_text()
    page.unroute_all(behavior="wait")


def test_the_list_says_why_a_card_was_refused(network: WebNetwork, user: BrowserUser) -> None:
    """At a node's own page. What the station sends stays text."""
    add_point(network, "server1", "gate")
    page = user.open(network.server1.url, "/ui/#/operator/stations", width=390)
    address = attach(page, "GATE", "server1.gate")
    with connect(f"{address}/GATE", subprotocols=["ocpp1.6"]) as box:
        assert call(box, "Authorize", idTag="<b>04A1")["idTagInfo"]["status"] == "Invalid"
    page.locator(".page-header .back").click()
    refused = page.get_by_role("table", name="Refused cards").get_by_role("row").filter(has_text="<B>04A1")
    refused.get_by_text("The card was not registered.").wait_for()
    refused.get_by_role("link", name="GATE").click()
    page.get_by_text("Card <B>04A1 was refused").wait_for()
    page.get_by_role("button", name="Register <B>04A1").click()
    page.get_by_role("dialog").wait_for()
    page.get_by_role("dialog").get_by_label("Driver", exact=True).fill("Gate keeper")
    page.locator("dialog .primary").click()
    refused.get_by_text("Registered", exact=True).wait_for()
    page.reload()
    refused.get_by_text("Registered", exact=True).wait_for()
    for node in ("server1", "server2"):  # other tests share the network
        ask(f"{network.server1.url}/v1/cards/%3CB%3E04A1?node={node}", "DELETE")
