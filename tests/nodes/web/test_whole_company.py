"""Every page and change of an operator names a node of the company that is missing."""

import re
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

import pytest

from tests.nodes.web.browser_user import BrowserUser
from tests.nodes.web.car_park import time_ms
from tests.nodes.web.companies import Companies, running_companies
from tests.support.waiting import wait_until

pytestmark = [pytest.mark.system, pytest.mark.long, pytest.mark.timeout(300)]

REASONS = {"stop": "is shut down", "kill": "(is down|does not respond)"}


@pytest.fixture(scope="module")
def companies(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Companies]:
    with running_companies(tmp_path_factory.mktemp("whole")) as running:
        yield running


@contextmanager
def without_server3(companies: Companies, user: BrowserUser, ending: str) -> Iterator[Any]:
    """End Sol's second node, and yield the page of Sol's operator. Afterwards the node is back."""
    process = companies.nodes["server3"]
    getattr(process, ending)()
    try:
        yield companies.open(user, "sol", "operator", "operator", expects=lambda text: "status of" in text)
    finally:
        process.start()
        wait_until(lambda: {node["state"] for node in companies.send("sol", "GET", "nodes")["items"]} == {"ALIVE"})


@pytest.mark.parametrize("ending", REASONS)
def test_every_page_names_the_missing_node(companies: Companies, user: BrowserUser, ending: str) -> None:
    with without_server3(companies, user, ending) as page:
        links = page.locator(".operator-nav a")
        links.first.wait_for()
        for address in [link.get_attribute("href") for link in links.all()]:
            page.locator(f".operator-nav a[href='{address}']").click()
            page.wait_for_selector(f".operator-nav a[href='{address}'][aria-current]")
            if address.endswith("servers"):
                page.get_by_text("2 of 3").wait_for()
                continue
            if address.endswith("tariffs"):  # the page shows one node at a time
                page.locator("#tariffs-node").select_option("server3")
            if address.endswith("reservations"):  # a day belongs to one site, but a search asks all nodes
                page.locator("[name=driver]").fill("ana")
            note = page.get_by_text(re.compile("server3 (is shut down|is down|does not respond)"))
            note.locator("visible=true").first.wait_for()


@pytest.mark.parametrize("ending", REASONS)
def test_every_change_names_the_missing_node(companies: Companies, user: BrowserUser, ending: str) -> None:
    why = f"server3 {REASONS[ending]}"
    repeat = f"only at server1, because {why}. Repeat it later for server3"
    arrives = rf"Done at server1. Not yet confirmed by server3 \({why}\); the change will arrive"
    name = f"dora-{ending}"
    tag = ending.upper()
    with without_server3(companies, user, ending) as page:

        def press(button: str, then: str | None = None) -> None:
            page.get_by_role("button", name=button, exact=True).last.click()
            if then is not None:
                page.get_by_text(re.compile(then)).wait_for()

        page.get_by_role("link", name="Cards", exact=True).click()
        page.get_by_label("Card number").fill(tag)
        page.get_by_role("textbox", name="Driver").fill(f" {name} ")
        press("Save card", f"server3 does not respond, so there may already be a driver {name}")
        press("Use this name anyway", f"^{name} can charge with {tag}.*{repeat}")
        page.get_by_role("switch", name=f"{tag} may charge").click()
        page.get_by_text(re.compile(f"{tag} is blocked. {arrives}")).wait_for()
        press(f"Delete {tag}")
        page.wait_for_selector("dialog[open]")
        press("Delete", f"{tag} has been deleted. {arrives}")

        page.evaluate("address => { location.hash = address }", f"#/operator/drivers/{name}%20")
        press("Change contact")
        page.get_by_label("Mail address").fill(f"{name}@example.org")
        press("Save", f"Saved.*{repeat}")

        page.get_by_role("link", name="Partners").click()
        press("Make an offer")
        press("Save", f"^This applies {repeat}")
        press("Cancel")
        press("End")
        page.wait_for_selector("dialog[open]")
        press("End", f"^This applies {repeat}")


def test_a_contact_that_was_not_read_is_changed_only_once_it_has_been_shown(
    companies: Companies, user: BrowserUser
) -> None:
    companies.send("sol", "PATCH", "contacts/rui?node=server3", {"staff_number": "17"})
    with without_server3(companies, user, "stop") as page:
        page.evaluate("location.hash = '#/operator/drivers/rui'")
        page.get_by_text("server3 is shut down").first.wait_for()
        page.get_by_role("button", name="Change contact").click()
        page.get_by_label("Mail address").fill("rui@example.org")
    page.get_by_role("button", name="Save", exact=True).click()
    page.get_by_text("because server3 has refused the request").wait_for()
    page.keyboard.press("Escape")
    page.get_by_text("Staff number: 17").wait_for()
    page.get_by_text("rui@example.org").wait_for()  # the other nodes' copies have been read again
    page.get_by_role("button", name="Change contact").click()
    page.get_by_role("button", name="Save", exact=True).click()
    page.get_by_text("Saved.", exact=True).wait_for()
    contact = companies.send("sol", "GET", "contacts/rui?node=server3")
    assert (contact["email"], contact["staff_number"]) == ("rui@example.org", "17")


def test_a_node_that_refuses_the_token_is_named_and_signs_nobody_out(companies: Companies, user: BrowserUser) -> None:
    page = companies.open(user, "sol", "operator", "operator")
    refusal = {"type": "urn:recarga:problem:unauthenticated"}
    page.route(re.compile("[?&]node=server3"), lambda route: route.fulfill(status=401, json=refusal))
    page.get_by_role("link", name="Cards", exact=True).click()
    page.get_by_text("server3 refuses your token: its data is missing here.").wait_for()
    assert page.locator("dialog[open]").count() == 0


def test_nothing_is_concluded_about_a_driver_while_a_node_is_missing(companies: Companies, user: BrowserUser) -> None:
    def book(point_id: str, day: int) -> None:
        window = {"start_ms": time_ms(day, 8), "end_ms": time_ms(day, 9)}
        companies.send("sol", "POST", "reservations", {"driver_id": "Olga", "point_id": point_id} | window)

    book("server3.largo", 2)  # a list misses only the nodes at which its driver may have bookings
    wait_until(lambda: companies.send("sol", "GET", "reservations?driver_id=Olga")["items"])
    with without_server3(companies, user, "stop") as page:
        dialog = page.get_by_role("dialog").last
        page.get_by_role("link", name="Drivers", exact=True).click()
        page.get_by_role("button", name="Invite a driver").click()
        dialog.get_by_role("textbox").fill("Olga")
        page.keyboard.press("Enter")
        page.get_by_text("server3 does not respond, so there may already be a driver Olga. The link").wait_for()

        page.evaluate("location.hash = '#/operator/drivers/Olga'")
        page.get_by_text("server3 does not respond").locator("visible=true").first.wait_for()
        page.get_by_role("button", name="Change contact").wait_for()
        assert not page.get_by_text("No server knows").is_visible()

        book("server1.farol", 1)
        page.get_by_role("button", name="Cancel all bookings").click()
        dialog.get_by_role("button", name="Cancel all bookings").click()
        dialog.get_by_text("Cancelled").wait_for()
        # With an agreement, the partner's bookings are missing too.
        page.get_by_text(re.compile("server3.* not respond, so Olga may have further bookings there")).wait_for()
