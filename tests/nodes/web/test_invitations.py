"""From the first operator's link to an erased driver, in real browsers."""

import json
from collections.abc import Iterator
from pathlib import Path

import pytest

from sim.worlds.process import free_port
from tests.nodes.web.browser_user import BrowserUser, is_refusal, press_and_confirm
from tests.nodes.web.network import Process, node
from tests.nodes.web.signing_in import follow, invite, recarga
from tests.support.waiting import wait_until

pytestmark = [pytest.mark.system, pytest.mark.long]
NAME = "Márcia <b>Sá</b>"


@pytest.fixture
def started(tmp_path: Path) -> Iterator[tuple[Process, str]]:
    """A node whose key signs for itself only, and the first operator's link."""
    keys = ("--keys", str(tmp_path / "keys.json"))
    recarga("access", str(tmp_path), *keys, "--node", "server1=http://127.0.0.1", "--once")
    own_keys = ("--auth-keys", str(tmp_path / "server1" / "keys.json"))
    server = node(tmp_path, "server1", {"farol": "Farol"}, *own_keys, port=free_port())
    web = Process("web", "--port", "0", "--node", server.url)
    try:
        yield server, recarga("invite", *keys, "--sub", "me", "--url", f"{web.url}/", "--at", "server1").strip()
    finally:
        web.stop()
        server.stop()


def test_a_driver_is_invited_blocked_signed_out_and_erased(started: tuple[Process, str], user: BrowserUser) -> None:
    server, first_link = started
    url = first_link.partition("#")[0]
    page = user.open(url, waits_for="dialog[open]", expects=is_refusal)
    page.goto(first_link)  # into the tab that asks for a token
    page.get_by_role("button", name="Sign in on this device").click()
    page.wait_for_selector(".light.live")
    assert page.url == f"{url}#/operator"
    page.goto(f"{url}#/operator/drivers")
    invite(page, NAME)
    page.get_by_role("button", name="Invite a driver").click()
    page.locator("#invited-name").fill(NAME)
    page.keyboard.press("Enter")
    page.get_by_text("The link opens that account").wait_for()
    page.keyboard.press("Enter")  # which means no
    page.get_by_role("button", name="Cancel").click()
    link = invite(page, "marcia <b>sa</b>", f"Use {NAME}")

    user.open(link, "", waits_for=".invite .primary").close()  # a messenger's preview
    phone = follow(user, link, width=390)
    phone.wait_for_selector(".points >> text=Farol")
    assert (NAME in phone.text_content(".who"), phone.url) == (True, f"{url}#/")
    server.kill()
    server.start()
    user.open(link, "", waits_for="text=has already been used", expects=is_refusal).close()

    page.get_by_role("link", name=NAME).click()
    page.wait_for_selector("text=Linux, Chrome")
    axe = pytest.importorskip("axe_playwright_python.sync_playwright", reason="axe is not installed")
    assert [rule["id"] for rule in axe.Axe().run(page).response["violations"]] == []
    press_and_confirm(page.get_by_role("button", name="Block", exact=True))
    phone.wait_for_selector("dialog >> text=This driver is blocked")
    press_and_confirm(page.get_by_role("button", name="Unblock"))
    page.wait_for_selector("text=is no longer blocked")
    phone.wait_for_selector("dialog", state="detached")
    phone.wait_for_selector(".light.live")
    assert "blocked" not in phone.inner_text("body")
    press_and_confirm(page.get_by_role("button", name="Sign out", exact=True))
    phone.wait_for_selector("dialog >> text=Open the invitation")

    with page.expect_download() as download:
        page.get_by_role("button", name="Export data").click()
    assert json.loads(Path(download.value.path()).read_bytes())["nodes"]["server1"]["invitation"]
    page.get_by_role("button", name="Add card").click()
    page.locator("dialog input").first.fill("04C0FFEE77")
    page.locator("dialog .primary").click()
    card = page.get_by_role("switch")
    card.wait_for()
    page.set_viewport_size({"width": 390, "height": 600})
    page.get_by_role("button", name="Erase driver").click()
    page.locator("dialog .danger").click()
    page.wait_for_selector("text=Erased on")
    said = page.locator(".note.good").get_by_text("This driver has been erased.")
    wait_until(lambda: 0 < (said.bounding_box() or {"y": 0})["y"] < 500)  # a poll can show the note before the scroll
    assert card.count() == 0
    assert [rule["id"] for rule in axe.Axe().run(page).response["violations"]] == []
    page.reload()
    page.wait_for_selector("text=This driver has been erased.")
    assert "No server knows" not in page.inner_text("main")
    page.goto(f"{url}#/operator/drivers/nobody")
    page.wait_for_selector("text=No server knows")
