"""Accessibility, narrow screens, languages and themes of the web client."""

from pathlib import Path
from typing import Any

import pytest

from tests.nodes.charging_station import charge_without_a_point
from tests.nodes.web.browser_user import BrowserUser, wait_until, wait_until_stable
from tests.nodes.web.network import WebNetwork, ask, node

pytestmark = [pytest.mark.system, pytest.mark.long, pytest.mark.timeout(900)]

BACKGROUND = "getComputedStyle(document.body.parentElement).backgroundColor"
VIEWS = ("", "point/server2.lagoa", "trip", "mine", "operator/servers")
LOADING = (
    "document.querySelector('.skeleton, .loading-view') || /(Loading|Carregando)[^\\n]*…/.test(document.body.innerText)"
)


def views(page: Any, url: str) -> Any:
    """Go through all views, each once it is drawn."""
    for view in VIEWS:
        page.goto(f"{url}/#/{view}")
        page.wait_for_selector("h1, .points .row")
        wait_until(page, f"!({LOADING})")
        yield view


@pytest.mark.parametrize(("scheme", "language", "width"), [("light", "pt-BR", 1280), ("dark", "en-US", 390)])
@pytest.mark.nightly_for("dark")
def test_axe_finds_no_violations(
    network: WebNetwork, user: BrowserUser, scheme: str, language: str, width: int
) -> None:
    """Rules of WCAG, in every view."""
    axe = pytest.importorskip("axe_playwright_python.sync_playwright", reason="axe is not installed")
    page = user.open(network.client_1.url, scheme=scheme, language=language, width=width)
    for view in views(page, network.client_1.url):
        found = axe.Axe().run(page).response["violations"]
        assert [(rule["id"], rule["nodes"][0]["html"][:200]) for rule in found] == [], view


def company_day(url: str) -> list[str]:
    """Give a node a finished and a running charge, a card, a station and an alert. Return the addresses that show them."""

    def send(method: str, path: str, **body: Any) -> Any:
        reply = ask(f"{url}/v1/{path}", method, body, Idempotency_Key=path)
        assert reply.status < 300, reply.body
        return reply.json

    ended = send("POST", "points/server1.farol/start", driver_id="Ana", duration_s=3600)["id"]
    send("POST", f"sessions/{ended}/stop", driver_id="Ana")
    send("POST", "points/server1.porto/start", driver_id="Rui", duration_s=3600)
    send("PUT", "cards/04AA", driver_id="Ana")
    send("PUT", "stations/BOX", registration="ACCEPTED")
    charge_without_a_point(url, "BOX")
    details = {"charges": ended, "points": "server1.farol", "stations": "BOX", "drivers": "Ana"}
    pages = [
        *details,
        "points/new",
        "reservations",
        "cards",
        "tariffs",
        "partners",
        "servers",
        *(f"{name}/{one}" for name, one in details.items()),
    ]
    return ["operator", *(f"operator/{name}" for name in pages), "charges", f"receipt/{ended}"]


@pytest.mark.parametrize(("scheme", "language", "width"), [("light", "en-US", 1280), ("dark", "pt-BR", 320)])
@pytest.mark.nightly_for("light")
def test_every_page_of_the_operator_is_accessible_and_fits_its_window(
    tmp_path: Path, user: BrowserUser, scheme: str, language: str, width: int
) -> None:
    axe = pytest.importorskip("axe_playwright_python.sync_playwright", reason="axe is not installed")
    server = node(tmp_path, "server1", {"farol": "Farol", "porto": "Porto"})
    try:
        addresses = company_day(server.url)
        page = user.open(server.url, "/ui/#/operator", scheme=scheme, language=language, width=width)
        page.wait_for_selector(".operator-nav .count")
        links = page.locator(".operator-nav a").evaluate_all("(links) => links.map(({ hash }) => hash.slice(2))")
        assert set(links) <= set(addresses)
        for address in addresses:
            page.goto(f"{server.url}/ui/#/{address}")
            wait_until_stable(page, "document.querySelectorAll('main *').length")
            wait_until(page, f"document.querySelector('h1') !== null && !({LOADING})")
            found = axe.Axe().run(page).response["violations"]
            assert [(rule["id"], rule["nodes"][0]["html"][:200]) for rule in found] == [], address
            assert page.evaluate("document.documentElement.scrollWidth") <= width, address
        page.close()
    finally:
        server.stop()


@pytest.mark.parametrize("language", ["pt-BR", "en-US"])
@pytest.mark.nightly_for("en-US")
def test_no_view_scrolls_sideways_on_a_narrow_phone(network: WebNetwork, user: BrowserUser, language: str) -> None:
    page = user.open(network.client_2.url, width=320, language=language)
    for view in views(page, network.client_2.url):
        assert page.evaluate("document.documentElement.scrollWidth") <= 320, view


def test_language_and_theme_are_switched_and_stored(network: WebNetwork, user: BrowserUser) -> None:
    """The browser's preferences are the default. Input is kept."""
    page = user.open(network.client_1.url, language="pt-PT")
    assert page.evaluate("document.documentElement.lang") == "pt-BR"
    page.locator("#search").fill("farol")
    wait_until(page, "document.querySelectorAll('.points .row').length === 2")
    page.get_by_role("button", name="Switch to English").click()
    page.wait_for_selector("text=2 points")
    assert page.locator("#search").input_value() == "farol"
    light = page.evaluate(BACKGROUND)
    page.get_by_role("button", name="Dark theme").click()
    wait_until(page, f"{BACKGROUND} !== {light!r}")
    wait_until(page, "document.getAnimations().length === 0")
    dark = page.evaluate(BACKGROUND)
    page.reload()
    page.wait_for_selector(".light.live")
    assert page.evaluate("document.documentElement.lang") == "en"
    assert page.evaluate(BACKGROUND) == dark


def test_the_map_works_by_keyboard_and_pointer(network: WebNetwork, user: BrowserUser) -> None:
    page = user.open(network.client_1.url)
    page.locator("#search").fill("mercado dois")
    wait_until(page, "document.querySelectorAll('.marks > g').length === 1")
    page.locator(".map").focus()
    page.keyboard.press("Enter")
    wait_until(page, "(document.activeElement.getAttribute('aria-label') || '').startsWith('Mercado dois')")
    page.keyboard.press("Enter")
    page.wait_for_selector("h1 >> text=Mercado dois")
    page.goto(f"{network.client_1.url}/#/")
    page.locator("#search").fill("")
    page.wait_for_selector(".marks > g.cluster")
    page.locator(".map").focus()
    page.keyboard.press("0")  # all of it: the map may still show what was searched for
    before = wait_until_stable(page, "document.querySelector('.scale').innerText")
    for _ in range(4):
        page.keyboard.press("+")
    wait_until(page, f"document.querySelector('.scale').innerText !== {before!r}")
    page.keyboard.press("0")
    wait_until(page, f"document.querySelector('.scale').innerText === {before!r}")
    page.locator(".marks > g").first.click()
    wait_until(page, f"document.querySelector('.scale').innerText !== {before!r} || location.hash !== '#/'")


def test_an_empty_network_offers_operators_to_create_a_point(network: WebNetwork, user: BrowserUser) -> None:
    page = user.open(network.client_1.url, "/#/mine")
    page.route("**/v1/points?*", lambda route: route.fulfill(json={"items": [], "next_cursor": None}))
    page.goto(f"{network.client_1.url}/#/")
    page.reload()
    page.get_by_role("link", name="Create the first point").wait_for()
    page.wait_for_selector(".map >> text=No points on the map")
    assert page.locator(".map :is(.legend, .zoom, .scale, .graticule text)").filter(visible=True).count() == 0


@pytest.mark.parametrize("path", ["#/%E0%A4%A", "#/point/%E0%A4%A", "#/%", "#/point/a/b/c"])
def test_an_invalid_url_fragment_shows_the_map(network: WebNetwork, user: BrowserUser, path: str) -> None:
    page = user.open(network.client_1.url, f"/{path}")
    page.wait_for_selector(".points >> text=Farol um")
    page.evaluate("location.hash = '#/mine'")
    page.wait_for_selector("h1 >> text=My charging")
    page.evaluate(f"location.hash = {path!r}")
    page.wait_for_selector(".points >> text=Farol um")
