"""The pane of charging stations driven by keys, with a simulated station."""

import re

import pytest
from textual.widgets import Select

from nodes.clients.terminal.forms import ConfirmScreen, FormScreen
from nodes.clients.terminal.stations_pane import StationsPane
from tests.nodes.charging_station import charging_station
from tests.nodes.clients.processes import NodeProcess, get
from tests.nodes.clients.terminal.running_app import Terminal, running_app
from tests.nodes.web.network import ask

pytestmark = [pytest.mark.system, pytest.mark.long]
Nodes = tuple[NodeProcess, NodeProcess]


def status(node: NodeProcess) -> dict[str, str]:
    """Return the registration, and each connector's status, of the only station."""
    (station,) = get(node, "/v1/stations")["items"]
    connectors = {number: str(each["status"]) for number, each in station["connectors"].items()}
    return {"": station["registration"], **connectors}


async def confirm(terminal: Terminal) -> None:
    await terminal.until(lambda: isinstance(terminal.app.screen, ConfirmScreen), "asked")
    await terminal.press("enter")


async def test_a_waiting_station_is_accepted_unlocked_and_restarted(nodes: Nodes) -> None:
    """It is at another node than the client's."""
    with charging_station(nodes[1].url, "BOX"):
        async with running_app(nodes[0].url, size=(120, 40)) as terminal:
            said: list[str] = []  # tests run without notifications
            terminal.app.show_message = lambda text, **_: said.append(text)  # type: ignore[method-assign]
            await terminal.press("6")
            await terminal.shows("BOX", "to be accepted", "server: server2")
            await terminal.press("a")
            await terminal.until(lambda: isinstance(terminal.app.screen, FormScreen), "a form")
            await terminal.press("tab", "tab", "tab", "enter")
            await terminal.shows("this value is not valid")
            terminal.app.screen.query_one("#field-2", Select).value = "server2.b"
            await terminal.pilot.pause()
            terminal.app.screen.query_one("#submit").focus()
            await terminal.press("enter")
            await terminal.shows("2: server2.b, available")
            assert status(nodes[1])["2"] == "Available"
            await terminal.press("u")
            await terminal.until(lambda: isinstance(terminal.app.screen, ConfirmScreen), "which connector")
            await terminal.press("enter")
            await terminal.until(lambda: said[-1:] == ["BOX answers: Unlocked"], "unlocked")
            await terminal.press("r")
            await confirm(terminal)
            await terminal.until(lambda: said[-1:] == ["BOX answers: Accepted"], "it restarts")
            await terminal.press("x")
            await confirm(terminal)
            await terminal.until(lambda: status(nodes[1])[""] == "REJECTED", "rejected")
            await terminal.until(lambda: terminal.app.query_one(StationsPane).selected is not None, "still listed")
            await terminal.shows("rejected")


async def test_a_station_gets_a_certificate_name_and_is_deleted_after_two_questions(nodes: Nodes) -> None:
    body = {"connectors": {"2": "server2.b"}, "registration": "ACCEPTED"}
    assert ask(f"{nodes[1].url}/v1/stations/BOX", "PUT", body).status == 200
    async with running_app(nodes[0].url, size=(80, 24)) as terminal:
        with charging_station(nodes[1].url, "BOX"):
            await terminal.until(lambda: get(nodes[1], "/v1/stations/BOX")["connected"], "connected")
        await terminal.press("6")
        await terminal.shows("BOX", "Delete")
        await terminal.press("a")
        await terminal.until(lambda: isinstance(terminal.app.screen, FormScreen), "a form")
        await terminal.press("tab", "tab", "S", "1", "tab", "enter")
        await terminal.shows("certificate: S1")
        for keys in (["enter"], ["tab", "enter"]):
            assert get(nodes[1], "/v1/stations")["items"]
            await terminal.press("d")
            await confirm(terminal)
            await terminal.shows("Delete anyway")
            await terminal.press(*keys)
        await terminal.shows("no charging stations")


async def test_a_driver_sees_which_station_measures(nodes: Nodes) -> None:
    """Somebody else's readings would not count."""
    for path, body in (("cards/EVA", {"driver_id": "eva"}), ("stations/EVAS", {"connectors": {"1": "server1.c"}})):
        assert ask(f"{nodes[0].url}/v1/{path}", "PUT", body).status == 200
    with charging_station(nodes[0].url, "EVAS", "--connectors", "1", "--card", "EVA", "--interval", "1"):
        async with running_app(nodes[1].url, driver="eva") as terminal:
            await terminal.press("2")
            await terminal.until(lambda: terminal.app.state.sessions, "charging")
            await terminal.press("enter")
            await terminal.shows("measured by station EVAS")
            await terminal.until(lambda: re.search(r"(?!0\.00)\d\.\d\d kWh ·", terminal.text), "energy")
