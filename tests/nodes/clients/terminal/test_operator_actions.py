"""The operator's pane driven by keys, on a network of real nodes."""

import pytest
from textual.widgets import Input, TabbedContent

from nodes.clients.api import Network
from nodes.clients.http_client import HttpClient
from nodes.clients.operator_api import Operator
from nodes.clients.terminal.forms import ConfirmScreen, FormScreen
from nodes.clients.terminal.panes import OperatorPane
from nodes.requests.principal import Role
from tests.nodes.clients.processes import NodeProcess, get
from tests.nodes.clients.protected_node import ProtectedNode
from tests.nodes.clients.terminal.running_app import Terminal, running_app

pytestmark = [pytest.mark.system, pytest.mark.long]
Nodes = tuple[NodeProcess, NodeProcess]


async def choose(terminal: Terminal, point_id: str) -> None:
    await terminal.press("5")
    await terminal.until(lambda: terminal.app.pane == "operator", "the operator's pane")
    await terminal.choose(point_id, OperatorPane)


async def confirm(terminal: Terminal) -> None:
    await terminal.until(lambda: isinstance(terminal.app.screen, ConfirmScreen), "asked")
    await terminal.press("enter")


async def test_a_point_is_created_on_another_node(nodes: Nodes) -> None:
    """Its id follows its name; what is refused stays as it was typed."""
    async with running_app(nodes[0].url) as terminal:
        await terminal.press("5", "n")
        await terminal.fill_form(name="Porto 1", node="server2", lat="-8.05", lon="-34.87", price_per_kwh="2.359")
        await terminal.shows("price per kWh: “2.359” has too many decimals")
        assert terminal.app.focused is terminal.app.screen.query_one("#field-price_per_kwh")
        await terminal.fill_form(price_per_kwh="2.35")
        await terminal.until(lambda: not isinstance(terminal.app.screen, FormScreen), "created")
        point = get(nodes[1], "/v1/points/server2.porto-1")
        assert (point["name"], point["price_per_kwh_minor"], point["max_power_w"]) == ("Porto 1", 235, 22_000)
        assert point["location"] == {"lat": -8.05, "lon": -34.87, "address": None}
        await choose(terminal, "server2.porto-1")
        await terminal.shows("Porto 1", "R$ 2.35/kWh", "-8.05000, -34.87000")
        await terminal.press("n")
        await terminal.fill_form(name="Porto 1")
        await terminal.shows("a point with this id exists already")
        await terminal.press("escape", "n")
        await terminal.until(lambda: isinstance(terminal.app.screen, FormScreen), "the form again")
        assert terminal.app.screen.query_one("#field-name", Input).value == "Porto 1"


async def test_the_id_is_derived_from_the_name_until_it_is_edited(nodes: Nodes) -> None:
    async with running_app(nodes[0].url) as terminal:
        await terminal.press("5", "n")
        await terminal.until(lambda: isinstance(terminal.app.screen, FormScreen), "a form")
        code, name = (terminal.app.screen.query_one(f"#field-{field}", Input) for field in ("id", "name"))
        name.value = "Praça 1"
        await terminal.until(lambda: code.value == "praca-1", "it follows")
        code.value = "p1"
        await terminal.pilot.pause()
        name.value = "Praça 2"
        await terminal.pilot.pause()
        assert code.value == "p1"


async def test_changed_prices_and_terms_appear_in_another_client(nodes: Nodes) -> None:
    """An unchanged form sends nothing."""
    async with running_app(nodes[0].url, size=(120, 40)) as terminal, running_app(nodes[1].url, driver="rui") as other:
        await choose(terminal, "server2.b")
        await terminal.press("e")
        await terminal.fill_form(price_per_kwh="3.10", no_show_s="a while")
        await terminal.shows("late arrival: “a while” is not a duration")
        await terminal.fill_form(no_show_s="20m")
        await terminal.until(lambda: not isinstance(terminal.app.screen, FormScreen), "changed")
        await terminal.shows("late arrival: 20 min", "R$ 3.10/kWh")
        await other.until(
            lambda: other.app.state.points["server2.b"].price_per_kwh_minor == 310, "seen by the other client"
        )
        point = get(nodes[1], "/v1/points/server2.b")
        assert (point["price_per_kwh_minor"], point["terms"]["no_show_s"], point["name"]) == (
            310,
            1_200,
            "Praça da Sé 2",
        )
        await terminal.press("enter")
        await terminal.fill_form()
        await terminal.until(lambda: not isinstance(terminal.app.screen, FormScreen), "nothing to change")
        assert get(nodes[1], "/v1/points/server2.b")["witness"] == point["witness"]


async def test_a_point_is_taken_out_of_service_and_put_back(nodes: Nodes) -> None:
    """After a confirmation each time. The operator sees whose reservations it affects."""
    async with running_app(nodes[0].url) as terminal:
        await terminal.app.network.reserve("server2.a", "bia", duration_s=1800)
        await choose(terminal, "server2.a")
        await terminal.press("m")
        await terminal.until(lambda: isinstance(terminal.app.screen, ConfirmScreen), "asked")
        await terminal.press("escape", "m")
        await confirm(terminal)
        await terminal.until(lambda: terminal.app.state.points["server2.a"].status == "INOPERATIVE", "out of service")
        assert get(nodes[1], "/v1/points/server2.a")["maintenance"] is True
        await terminal.shows("reservations that this affects", "bia")
        await terminal.press("enter", "m")
        await terminal.shows("back into service")
        await confirm(terminal)
        await terminal.until(lambda: not get(nodes[1], "/v1/points/server2.a")["maintenance"], "in service")


async def test_the_key_that_clears_a_fault_is_shown_only_for_faulty_points(nodes: Nodes) -> None:
    async with running_app(nodes[0].url, size=(120, 40)) as terminal, HttpClient([nodes[1].url]) as charger:
        await choose(terminal, "server2.c")
        assert "Fault fixed" not in terminal.text
        await Operator(charger).report_fault("server2.c", "the cable is cut")
        await terminal.shows("fault: the cable is cut", "Fault fixed")
        await terminal.press("k")
        await confirm(terminal)
        await terminal.until(lambda: get(nodes[1], "/v1/points/server2.c")["status"] == "AVAILABLE", "mended")
        await terminal.until(lambda: "Fault fixed" not in terminal.text, "the key is gone")
        assert (await Network(charger).point("server2.c")).fault is None


async def test_the_nodes_pane_shows_the_selected_nodes_details(nodes: Nodes) -> None:
    async with running_app(nodes[0].url) as terminal:
        await terminal.press("4")
        await terminal.shows("server1", "this client is connected", "start no. ", "events behind: 0")
        await terminal.press("down")
        await terminal.shows("last contact", nodes[1].url.removeprefix("http://"), "running, since")


@pytest.mark.parametrize(("role", "is_operator"), [(Role.OPERATOR, True), (Role.DRIVER, False), (Role.READER, False)])
async def test_the_operators_pane_needs_an_operators_token(
    protected: ProtectedNode, role: Role, is_operator: bool
) -> None:
    """An operator need not be a driver."""
    token = protected.ring.token(role, "olga")
    async with running_app(protected.node.url, driver=None, token=token, is_live=False) as terminal:
        await terminal.until(lambda: terminal.app.state.identity is not None and terminal.app.live.is_live, "signed in")
        await terminal.press("5")
        await terminal.pilot.pause()
        assert terminal.app.state.is_operator == is_operator
        assert terminal.app.pane == ("operator" if is_operator else "points")
        assert bool(terminal.app.query_one(TabbedContent).get_tab("operator").display) == is_operator
        assert ("5 Operator" in terminal.text) == is_operator
        await terminal.shows("olga")
        if is_operator:
            await choose(terminal, "server1.a")
            await terminal.press("m")
            await confirm(terminal)
            await terminal.shows("maintenance")


async def test_the_identity_is_read_once_a_node_answers(nodes: Nodes) -> None:
    """The client may be started before its node."""
    nodes[1].kill()
    async with running_app(nodes[1].url, driver=None, is_live=False) as terminal:
        await terminal.shows("no connection to the server")
        assert not terminal.app.state.is_operator
        nodes[1].start()
        await terminal.until(lambda: terminal.app.state.is_operator and terminal.app.live.is_live, "it answers")
        await terminal.shows("5 Operator")
