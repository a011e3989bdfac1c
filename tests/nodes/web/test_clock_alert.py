"""The alert about a node's clock, and the button that confirms the clock."""

import sqlite3
from contextlib import closing

import pytest

from tests.nodes.web.browser_user import press_and_confirm
from tests.nodes.web.network import ask, node

pytestmark = [pytest.mark.system, pytest.mark.long, pytest.mark.timeout(900)]

YEAR_MS = 365 * 86_400_000
RESERVATION = {"point_id": "server1.a", "duration_s": 600, "driver_id": "ana"}


def test_a_node_that_was_off_for_a_year_books_at_once_and_one_click_ends_its_doubt(tmp_path, user):
    server = node(tmp_path, "server1", {"a": "A"})
    try:
        server.stop()
        with closing(sqlite3.connect(tmp_path / "server1.db")) as database, database:
            database.execute("UPDATE clock_mark SET at_ms = at_ms - ?", [YEAR_MS])
        server.start()
        assert ask(f"{server.url}/v1/reservations", "POST", RESERVATION, Idempotency_Key="in-doubt").status == 201

        page = user.open(server.url, "/ui/#/operator", width=390)
        button = page.get_by_role("button", name="The clock is right")
        press_and_confirm(button)
        button.wait_for(state="hidden")
        page.locator(".alert-none").wait_for()
        assert ask(f"{server.url}/v1/reservations", "POST", RESERVATION, Idempotency_Key="confirmed").status == 409
    finally:
        server.stop()
