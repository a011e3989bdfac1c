"""Any point, the line and several days in the application, on a network of real nodes."""

from datetime import UTC, datetime, timedelta

import pytest
from textual.widgets import Input

from nodes.clients.terminal.forms import FormScreen
from tests.nodes.clients.processes import NodeProcess, open_yard
from tests.nodes.clients.terminal.running_app import Terminal, running_app

pytestmark = [pytest.mark.system, pytest.mark.long]
TODAY = datetime.now(UTC).date()


async def submit_days(terminal: Terminal, first: int, last: int, **more: str) -> None:
    await terminal.until(lambda: isinstance(terminal.app.screen, FormScreen), "a form")
    days = {"first_day": str(TODAY + timedelta(first)), "last_day": str(TODAY + timedelta(last))}
    for name, text in (days | more).items():
        terminal.app.screen.query_one(f"#field-{name}", Input).value = text
    await terminal.pilot.pause()
    await terminal.press("enter")


async def test_a_driver_gets_any_point_waits_repeats_and_cancels_days(nodes: tuple[NodeProcess, NodeProcess]) -> None:
    open_yard(nodes)
    async with running_app(nodes[0].url) as terminal:
        state = terminal.app.state
        await terminal.app.network.reserve("server2.a", "rui", duration_s=7_200)
        await terminal.choose("server2.a")
        await terminal.press("r")
        await terminal.shows("Any point of [b]Yard")
        await terminal.fill("now", "30m")
        await terminal.until(lambda: state.is_mine("server2.b"), "the other point")
        (given,) = state.reservations.values()
        await terminal.app.network.cancel(given)
        await terminal.app.network.reserve("server2.b", "rita", duration_s=7_200)

        await terminal.press("r")
        await terminal.fill("now", "30m")
        await terminal.until(lambda: getattr(terminal.app.focused, "id", None) == "wait", "the offer to wait")
        await terminal.press("enter")
        await terminal.until(lambda: state.entries, "an entry")
        await terminal.press("2")
        await terminal.shows("no. 1 in line")
        await terminal.press("x")
        await terminal.shows("Leave the line?")
        await terminal.press("enter")
        await terminal.until(lambda: not state.entries, "no entry")

        await terminal.press("1", "e")
        await submit_days(terminal, 2, 4, days="mon,tue,wed,thu,fri,sat,sun")
        await terminal.shows(f"{TODAY + timedelta(4)}  server2.a")
        await terminal.press("enter", "2", "d")
        await submit_days(terminal, 3, 9)
        await terminal.shows("on these days: 2.")
        await terminal.press("enter")
        await terminal.until(lambda: sum(held.is_open for held in state.reservations.values()) == 1, "one day left")
