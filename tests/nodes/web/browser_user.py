"""Opens the web client in a real browser, and fails the test if the page reports an error."""

import json
import re
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any
from urllib.parse import urlsplit

import pytest

STABLE_S = 0.5
"""Longer than any animation of the page."""
TIMEOUT_MS = 120_000
"""Time limit of each wait; long, since tests share busy cores."""
_PROBES = ("/v1/session", ".any?fresh=true")
"""The ends of the addresses whose 401 or 404 is expected, and which browsers log to the console.

A page asks who its user is, and whether a node that was slow to respond is back.
"""
_PATHS = json.loads((Path(__file__).parents[3] / "docs/openapi.json").read_bytes())["paths"]
_VERSIONED = re.compile(
    "|".join(
        f"{method.upper()} .*{re.sub(r'{.*?}', '[^/]+', path)}"
        for path, operations in _PATHS.items()
        for method, operation in operations.items()
        if any(parameter["name"] == "if_version" for parameter in operation.get("parameters", []))
    )
)
"""The method and path of each request that can name a version."""


@dataclass
class BrowserUser:
    """A user with browser profiles of their own."""

    chromium: Any
    errors: list[str] = field(default_factory=list)
    """Console errors, uncaught errors, dialogs, requests to other hosts, and changes that name no version."""
    contexts: list[Any] = field(default_factory=list)
    other_hosts: set[str] = field(default_factory=set)
    """Hosts, with their ports, that pages may ask besides their own."""

    def open(
        self,
        url: str,
        path: str = "#/",
        *,
        width: int = 1280,
        scheme: str = "light",
        language: str = "en-US",
        zone: str | None = None,
        driver: str = "Ana",
        waits_for: str = ".light.live",
        expects: Callable[[str], bool] = lambda _: False,
    ) -> Any:
        """Open the client and wait until it is live, or for another selector. ``expects``: console messages to ignore."""
        context = self.chromium.new_context(
            viewport={"width": width, "height": 844},
            color_scheme=scheme,
            locale=language,
            timezone_id=zone,
            reduced_motion="reduce",
        )
        self.contexts.append(context)
        context.add_init_script(
            "localStorage['recarga.settings'] ??="
            f' JSON.stringify({{theme: null, language: null, driver: "{driver}"}});'
        )
        page = context.new_page()
        page.set_default_timeout(TIMEOUT_MS)
        here = urlsplit(url).netloc

        def on_console(message: Any) -> None:
            is_probe = message.location.get("url", "").endswith(_PROBES)
            if message.type in ("error", "warning") and not is_probe and not expects(message.text):
                self.errors.append(f"{message.type}: {message.text} ({message.location.get('url')})")

        page.on("console", on_console)
        page.on("pageerror", lambda error: self.errors.append(f"uncaught: {error}"))
        page.on("dialog", lambda dialog: (self.errors.append(f"dialog: {dialog.message}"), dialog.dismiss()))
        page.on("request", lambda request: self._check_host(request.url, here))
        page.on("request", self._check_version)
        page.goto(url + path)
        page.wait_for_selector(waits_for)
        return page

    def close(self) -> None:
        """Close all pages."""
        for context in self.contexts:
            context.close()

    def _check_version(self, request: Any) -> None:
        address = urlsplit(request.url)
        adds_card = request.method == "PUT" and "/v1/cards/" in address.path  # where the page knows no copy of the card
        if (
            _VERSIONED.fullmatch(f"{request.method} {address.path}")
            and "if_version=" not in address.query
            and not adds_card
        ):
            self.errors.append(f"change without a version: {request.method} {request.url}")

    def _check_host(self, url: str, here: str) -> None:
        if urlsplit(url).netloc not in {here, *self.other_hosts}:
            self.errors.append(f"request to another host: {url}")


@contextmanager
def browser_user(chromium: Any) -> Iterator[BrowserUser]:
    """Provide a user, and assert in the end that their pages had no errors."""
    user = BrowserUser(chromium)
    try:
        yield user
        assert not user.errors, user.errors
    finally:
        user.close()


def press_and_confirm(button: Any) -> None:
    """Press a button that asks whether the user is sure, and answer yes."""
    button.click()
    button.page.locator("dialog .primary").click()


def wait_until(page: Any, expression: str) -> None:
    """Wait until an expression is true in a page. Playwright's ``wait_for_function`` needs ``eval``, which the policy forbids."""
    end_s = time.monotonic() + TIMEOUT_MS / 1000
    while not page.evaluate(expression):
        assert time.monotonic() < end_s, f"timeout waiting for: {expression}"
        page.wait_for_timeout(20)


def wait_until_stable(page: Any, expression: str) -> Any:
    """Return an expression's value once it has not changed for a while, as during an animation."""
    end_s = time.monotonic() + TIMEOUT_MS / 1000
    value = None
    since_s = 0.0
    while value is None or time.monotonic() < since_s + STABLE_S:
        assert time.monotonic() < end_s, f"timeout waiting for a stable value: {expression}"
        if (now := page.evaluate(expression)) != value:
            value = now
            since_s = time.monotonic()
        page.wait_for_timeout(20)
    return value


def is_unauthorized(text: str) -> bool:
    """Whether a console message is the browser's log of a 401."""
    return "401 (Unauthorized)" in text


def is_refusal(text: str) -> bool:
    """Whether a console message is the browser's log of a request that needs another sign-in, or found no node."""
    return "net::ERR_" in text or any(f"status of {status} " in text for status in (401, 403, 410, 503, 504))


def is_conflict(text: str) -> bool:
    """Whether a console message is the browser's log of a 409."""
    return "409 (Conflict)" in text


def is_connection_error(text: str) -> bool:
    """Whether a console message is the browser's log of a failed request."""
    return "Failed to load resource" in text


def assert_accessible(page: Any) -> None:
    axe = pytest.importorskip("axe_playwright_python.sync_playwright", reason="axe is not installed")
    found = axe.Axe().run(page).response["violations"]
    assert [(rule["id"], rule["nodes"][0]["html"][:200]) for rule in found] == []
    assert page.evaluate("document.documentElement.scrollWidth <= innerWidth")
