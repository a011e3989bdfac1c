"""An operator connects outside parties and publishes points in the browser."""

from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from tests.nodes.clients.outside_party import COMPANY, outside_party
from tests.nodes.web.browser_user import BrowserUser, assert_accessible
from tests.nodes.web.companies import Companies, running_companies
from tests.nodes.web.network import Process, ask, done, node
from tests.support.waiting import wait_until

pytestmark = [pytest.mark.system, pytest.mark.long, pytest.mark.timeout(600)]

ADDRESS = {"address": "Wilgenkade 3", "city": "Utrecht", "country": "NLD", "time_zone": "Europe/Amsterdam"}


@pytest.fixture
def server(tmp_path: Path) -> Iterator[Process]:
    process = node(tmp_path, "server1", {"a": "Kade A", "b": "Kade B", "c": "Kade C"})
    yield process
    process.stop()


@pytest.fixture
def companies(tmp_path: Path) -> Iterator[Companies]:
    with running_companies(tmp_path) as running:
        yield running


def open_page(user: BrowserUser, server: Process, **options: Any) -> Any:
    return user.open(server.url, "/ui/#/operator/partners", expects=lambda text: "422" in text, **options)


def begin_connecting(page: Any, name: str, origin: str, way: str) -> Any:
    page.get_by_role("button", name="Connect an outside party").click()
    dialog = page.get_by_role("dialog")
    dialog.get_by_label("Short name").fill(name)
    dialog.get_by_label("Its servers").fill(origin)
    dialog.get_by_label("How to connect").select_option(way)
    return dialog


def test_a_party_is_invited_with_a_token_that_is_shown_once(server: Process, user: BrowserUser) -> None:
    page = open_page(user, server, width=390)
    dialog = begin_connecting(page, "east", "ftp://127.0.0.1", "invite")
    dialog.get_by_label("Your company's id").fill("nl-rec")
    assert not dialog.get_by_label("Its token A", exact=True).is_visible()
    dialog.get_by_role("button", name="Connect").click()
    dialog.get_by_text("expected https://host").wait_for()
    assert_accessible(page)
    dialog.get_by_label("Its servers").fill("http://127.0.0.1:1")
    dialog.get_by_role("button", name="Connect").click()
    dialog.get_by_role("button", name="Copy: Token").wait_for()
    assert_accessible(page)
    url, token = dialog.locator("code").all_inner_texts()
    assert ask(url, Authorization=f"Token {token}").json["status_code"] == 1000
    dialog.get_by_role("button", name="Close").click()
    page.get_by_text("Invited, not yet registered").wait_for()
    assert token not in page.content()

    with outside_party() as party:
        dialog = begin_connecting(page, "atlas", party.origin, "direct")
        assert dialog.get_by_label("Your company's id").count() == 0
        dialog.get_by_label("Its URL for locations").fill(f"{party.origin}/locations")
        dialog.get_by_label("Its token for these").fill("of-the-atlas")
        dialog.get_by_role("button", name="Connect").click()
        dialog.get_by_role("button", name="Close").click()
        assert done(f"{server.url}/v1/partners/atlas")["ocpi"]["modules"] == ["locations"]


def test_a_refused_cdr_is_explained_and_sent_again(server: Process, user: BrowserUser) -> None:
    done(f"{server.url}/v1/company", "PUT", {"party": "NL-REC"})
    done(f"{server.url}/v1/locations/quay", "PUT", ADDRESS | {"evses": [{"point_id": "server1.a"}]})
    page = open_page(user, server)
    with outside_party() as party:
        dialog = begin_connecting(page, "north", party.origin, "register")
        dialog.get_by_label("Its versions URL").fill(f"{party.origin}/versions")
        dialog.get_by_label("Its token A", exact=True).fill("token-a")
        dialog.get_by_role("button", name="Connect").click()
        row = page.get_by_role("row").filter(has_text=COMPANY)
        row.get_by_text("EMSP DE-NOR").wait_for()
        assert row.get_by_role("button").all_inner_texts() == ["End"]

        party.refuses = True
        party.charge(server.url, "server1.a")
        row.get_by_text("It has refused 1 CDR.").wait_for()
        assert_accessible(page)
        row.get_by_role("button", name="Reasons").click()
        dialog.get_by_text("<img src=x>").wait_for()
        assert_accessible(page)
        page.keyboard.press("Escape")
        party.refuses = False
        row.get_by_role("button", name="Send again").click()
        row.get_by_text("It has refused").wait_for(state="detached")

        row.get_by_role("button", name="End").click()
        dialog.get_by_role("button", name="End").click()
        row.get_by_text("Ended by you").wait_for()
        row.get_by_role("link", name="Statement").click()
        page.get_by_text("server1.b1").wait_for()


def test_the_form_publishes_points_and_keeps_what_it_does_not_show(server: Process, user: BrowserUser) -> None:
    url = f"{server.url}/v1/locations/quay"
    page = open_page(user, server, width=390)
    page.get_by_role("button", name="Publish points").click()
    dialog = page.get_by_role("dialog")
    typed = {"Id of": "quay", "Street": "Wilgenkade 3", "City": "Utrecht", "Country": "nld"}
    for label, text in typed.items():
        dialog.get_by_label(label).fill(text)
    for label in ("Kade A", "Open 24/7", "Only green", "electric vehicles only"):
        dialog.get_by_label(label).check()
    dialog.get_by_role("button", name="Save").click()
    dialog.get_by_text("none of the points says it").wait_for()
    assert_accessible(page)
    dialog.get_by_label("Time zone").fill("Europe/Amsterdam")
    dialog.get_by_role("button", name="Save").click()
    page.get_by_role("row").filter(has_text="Wilgenkade 3").get_by_text("Kade A").wait_for()
    first = done(url)["definition"]
    assert (first["opening_times"], first["energy_mix"]) == ({"twentyfourseven": True}, {"is_green_energy": True})
    assert first["evses"][0]["parking_restrictions"] == ["EV_ONLY"]

    hours = [{"weekday": 1, "period_begin": "08:00", "period_end": "18:00"}]
    hidden = first | {
        "name": "Kade",
        "opening_times": {"twentyfourseven": False, "regular_hours": hours},
        "energy_mix": {"is_green_energy": True, "supplier_name": "Wind"},
        "evses": [first["evses"][0] | {"parking_restrictions": ["CUSTOMERS"], "floor_level": "-1"}],
    }
    done(url, "PUT", hidden)
    page.get_by_role("button", name="Change", exact=True).click()
    dialog.get_by_label("Kade B").check()
    dialog.get_by_role("button", name="Save").click()
    wait_until(lambda: page.get_by_text("Kade A, Kade B").count())
    changed = done(url)["definition"]
    assert changed["evses"].pop()["point_id"] == "server1.b"
    assert changed == hidden

    page.get_by_role("button", name="Publish points").click()
    dialog.get_by_label("Id of").fill("QUAY")
    dialog.get_by_role("button", name="Save").click()
    dialog.get_by_text("A location has this id already.").wait_for()


def test_a_company_with_several_nodes_chooses_one(companies: Companies, user: BrowserUser) -> None:
    page = companies.open(user, "sol", "operator", "operator/partners")
    page.get_by_role("button", name="Connect an outside party").click()
    page.get_by_role("dialog").get_by_role("button", name="server3").click()
    for label, text in {
        "Your company's id": "BR-SOL",
        "Short name": "east",
        "Its servers": "http://127.0.0.1:1",
    }.items():
        page.get_by_label(label).fill(text)
    page.get_by_role("dialog").get_by_role("button", name="Connect").click()
    page.get_by_text(f"{companies.nodes['server3'].url}/ocpi/versions").wait_for()
    page.keyboard.press("Escape")
    row = page.get_by_role("row").filter(has_text="east · with your server3")
    row.get_by_role("button", name="End").click()
    page.get_by_role("dialog").get_by_role("button", name="End").click()
    row.get_by_text("Not registered").wait_for()
