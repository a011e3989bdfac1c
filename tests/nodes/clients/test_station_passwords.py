"""The command and the terminal client make up a password for a station that a node with keys would refuse."""

import asyncio
import json
import re
from typing import Any

import pytest
from textual.widgets import Select, Static

from nodes.clients.terminal.forms import ConfirmScreen, FormScreen
from nodes.requests.principal import Role
from tests.nodes.clients.protected_node import ProtectedNode
from tests.nodes.clients.terminal.running_app import running_app
from tests.nodes.features.stations.stations import Station16, Station201, basic, connected

pytestmark = pytest.mark.system


def accept(protected: ProtectedNode, *arguments: str) -> Any:
    result = protected.run("accept", *arguments, role=Role.OPERATOR, sub="olga", group="station")
    assert result.exit_code == 0, result.output
    return json.loads(result.stdout)


def ocpp_url(protected: ProtectedNode) -> str:
    return protected.node.url.replace("http", "ws") + "/ocpp"


@pytest.mark.parametrize("kind", [Station16, Station201])
async def test_a_connected_station_gets_the_password_that_is_shown_once(protected: ProtectedNode, kind: Any) -> None:
    name = kind.__name__
    async with connected(ocpp_url(protected), name, kind) as station:
        await station.boot()
        password = (await asyncio.to_thread(accept, protected, name))["password"]
        assert password in str(station.calls) or password.encode().hex() in str(station.calls)
    assert "password" not in await asyncio.to_thread(accept, protected, name, "--lenient")
    async with connected(ocpp_url(protected), name, kind, **basic(name, password)) as station:
        assert (await station.boot()).status == "Accepted"


def test_no_password_is_made_up_against_the_operators_choice(protected: ProtectedNode) -> None:
    for options in (["--connector=1=server1.a", "--without-credentials"], ["--lenient"]):
        station = accept(protected, "OPEN", *options)
        assert (station["without_credentials"], station["has_password"]) == (True, False)


@pytest.mark.long
async def test_the_terminal_client_shows_the_password(protected: ProtectedNode) -> None:
    async with connected(ocpp_url(protected), "BOX") as station:
        await station.boot()
    token = protected.ring.token(Role.OPERATOR, "olga")
    async with running_app(protected.node.url, driver=None, token=token, size=(120, 40), is_live=False) as terminal:
        await terminal.until(lambda: "server1.b" in terminal.app.state.points, "points")
        await terminal.press("6")
        await terminal.shows("BOX", "to be accepted")
        await terminal.press("a")
        await terminal.until(lambda: isinstance(terminal.app.screen, FormScreen), "a form")
        terminal.app.screen.query_one("#field-1", Select).value = "server1.b"
        await terminal.pilot.pause()
        terminal.app.screen.query_one("#submit").focus()
        await terminal.press("enter")
        await terminal.shows("shown only now")
        assert isinstance(terminal.app.screen, ConfirmScreen)
        (password,) = re.findall("[A-Z2-7]{20}", str(terminal.app.screen.query_one(Static).render()))
    async with connected(ocpp_url(protected), "BOX", **basic("BOX", password)) as station:
        assert (await station.boot()).status == "Accepted"
