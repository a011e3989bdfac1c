"""Makes tokens and invitations, and signs in with them in the web client."""

import subprocess
import sys
from typing import Any

from tests.nodes.web.browser_user import BrowserUser, is_refusal


def recarga(*arguments: str) -> str:
    command = [sys.executable, "-m", "sim", *arguments]
    return subprocess.run(command, check=True, capture_output=True, text=True, timeout=120).stdout


def sign_in(page: Any, token: str) -> None:
    page.locator("#token").fill(token)
    page.locator("dialog").get_by_role("button", name="Sign in").click()


def follow(user: BrowserUser, link: str, **options: Any) -> Any:
    """Sign in by a link in a new browser."""
    page = user.open(link, "", waits_for=".invite .primary", expects=is_refusal, **options)
    page.get_by_role("button", name="Sign in on this device").click()
    page.wait_for_selector(".light.live")
    return page


def invite(page: Any, name: str, response: str | None = None) -> str:
    """Return the link of a new invitation. ``response``: to the question about a similar name."""
    page.get_by_role("button", name="Invite a driver").click()
    page.locator("#invited-name").fill(name)
    page.get_by_role("button", name="Create the link").click()
    if response is not None:
        page.get_by_role("button", name=response).click()
    page.wait_for_selector("dialog .qr-code")
    link = str(page.get_by_label("The invitation's link").input_value())
    page.get_by_role("button", name="Done").click()
    return link
