"""Operates the driver's calendar and trip planner in the web client."""

import time
from typing import Any

from tests.nodes.web.browser_user import wait_until
from tests.nodes.web.network import HOUR_MS, ask


def slot(page: Any, hour: str) -> Any:
    """Return the calendar's button for the half hour that begins at ``hour``."""
    return page.locator(f".slots button[aria-label^='{hour} ']")


def press(page: Any, name: str) -> None:
    page.get_by_role("button", name=name, exact=True).last.click()


def to_tomorrow(page: Any) -> None:
    page.locator(".days button").nth(1).click()


def wait_for_class(page: Any, hour: str, name: str) -> None:
    page.wait_for_selector(f".slots button.{name}[aria-label^='{hour} ']")


def reserved_windows(url: str, point_id: str) -> list[list[int]]:
    until_ms = int(time.time() * 1000) + 72 * HOUR_MS
    return list(ask(f"{url}/v1/points/{point_id}/calendar?until_ms={until_ms}&fresh=true").json["busy"])


def plan(page: Any, *names: str) -> None:
    """Add stops to the trip by name."""
    for name in names:
        page.get_by_role("button", name="Add a stop").click()
        page.locator(".picker input").fill(name)
        page.keyboard.press("Enter")  # takes the only match
    wait_until(page, f"document.querySelectorAll('.stop').length === {len(names)}")
