"""``recarga client point``, run against real nodes."""

import pytest

from tests.nodes.clients.command_runner import CommandRunner
from tests.nodes.clients.processes import NodeProcess, get

pytestmark = pytest.mark.system
Nodes = tuple[NodeProcess, NodeProcess]

NEW = ("--name", "Porto 1", "--kw", "7.4", "--price", "1,95", "--connector", "CHADEMO", "--at", "-8.05,-34.87")


def test_a_point_is_created_on_another_node(client: CommandRunner, nodes: Nodes) -> None:
    """A second one with the same id is refused."""
    terms = ("--term", "no_show=10m", "--term", "horizon=0")
    arguments = (
        "point",
        "create",
        "server2.porto-1",
        *NEW,
        "--address",
        "Cais",
        "--time-zone",
        "America/Bahia",
        *terms,
    )
    created = client.one(*arguments)
    assert created["witness"] == get(nodes[1], "/v1/points/server2.porto-1")["witness"]
    assert (created["max_power_w"], created["price_per_kwh_minor"], created["connector"]) == (7_400, 195, "CHADEMO")
    assert created["time_zone"] == "America/Bahia"
    assert created["location"] == {"lat": -8.05, "lon": -34.87, "address": "Cais"}
    assert (created["terms"]["no_show_s"], created["terms"]["horizon_s"], created["terms"]["early_start_s"]) == (
        600,
        0,
        900,
    )
    assert client.one(*arguments, code=4)["type"].endswith("point-exists")


def test_repeating_create_with_the_same_key_returns_the_same_point(client: CommandRunner, nodes: Nodes) -> None:
    arguments = ("point", "create", "server1.porto-2", *NEW, "--key", "porto-2")
    created = client.one(*arguments)
    client._nodes = (nodes[1],) * 2
    assert client.one(*arguments) == created
    assert client.run("point", "create", "server1.porto-3", *NEW).stdout == "created: Porto 1\nserver1.porto-3\n"


def test_change_leaves_other_values_and_existing_reservations_as_they_are(client: CommandRunner) -> None:
    """Reservations keep the price that they were made at."""
    reservation = client.one("reserve", "server2.a", "--from", "+5d")
    before = client.one("point", "show", "server2.a")
    changed = client.one("point", "change", "server2.a", "--price", "2.35", "--term", "cancel_until=2h")
    assert (changed["price_per_kwh_minor"], changed["terms"]) == (235, before["terms"] | {"cancel_until_s": 7_200})
    assert (changed["name"], changed["maintenance"]) == (before["name"], False)
    assert client.one("point", "change", "server2.a", "--name", "Cais Novo")["price_per_kwh_minor"] == 235
    assert client.lines("reservations")[0]["price_per_kwh_minor"] == reservation["price_per_kwh_minor"] == 189
    shown = client.run("point", "show", "server2.a").stdout
    assert all(
        words in shown for words in ("Cais Novo", "R$ 2.35/kWh", "cancellation notice: 2 h", "-8.06000, -34.87000")
    )


def test_if_version_refuses_a_change_of_a_newer_version(client: CommandRunner) -> None:
    terminal = "-".join(map(str, client.one("point", "show", "server2.b")["witness"]))
    client.one("point", "change", "server2.b", "--price", "3", "--if-version", terminal)
    late = client.one("point", "change", "server2.b", "--price", "4", "--if-version", terminal, code=4)
    assert late["type"].endswith("precondition-failed")
    assert client.one("point", "show", "server2.b")["price_per_kwh_minor"] == 300


def test_a_point_under_maintenance_takes_no_reservations(client: CommandRunner) -> None:
    assert client.one("point", "maintenance", "server1.b")["status"] == "INOPERATIVE"
    assert client.one("reserve", "server1.b", "--from", "+6d", code=4)["type"].endswith("point-unavailable")
    output = client.run("point", "maintenance", "server1.b", "--end").stdout
    assert output.startswith("changed: Praça da Sé 1\n")
    held = client.one("reserve", "server1.b", "--from", "+6d")
    output = client.run("point", "maintenance", "server1.b").stdout
    assert "reservations that this affects" in output and held["id"] in output
    assert "maintenance" in client.run("reservations").stdout
    client.run("point", "maintenance", "server1.b", "--end")


def test_a_fault_is_reported_and_cleared(client: CommandRunner) -> None:
    assert client.one("point", "fault", "server2.c", "the cable is cut")["status"] == "OUTOFORDER"
    assert "fault: the cable is cut" in client.run("point", "show", "server2.c").stdout
    mended = client.one("point", "fault", "server2.c", "--mended")
    assert (mended["fault"], mended["status"]) == (None, "AVAILABLE")


@pytest.mark.parametrize(
    ("arguments", "code", "words"),
    [
        (("create", "centro-01", *NEW), 2, "is not a point's id"),
        (("create", "server1.x", "--name", "x", "--kw", "22", "--price", "1.895"), 2, "too many decimals: at most 2"),
        (("create", "server1.x", "--name", "x", "--kw", "22 kW", "--price", "1"), 2, "a number such as 7.4"),
        (("create", "server1.x", "--name", "x", "--kw", "22", "--price", "1", "--currency", "R$"), 2, "a currency"),
        (("create", "server1.x", "--name", "x", "--kw", "22", "--price", "1", "--connector", "SCHUKO"), 2, "connector"),
        (("create", "server1.x", *NEW, "--term", "no_show=8d"), 2, "terms.no_show_s"),
        (("create", "server1.x", *NEW, "--at", "91,0"), 2, "between -90 and 90 degrees"),
        (("create", "server1.x", *NEW, "--term", "patience=1h"), 2, "is not NAME=DURATION"),
        (("change", "server1.a"), 2, "nothing to change"),
        (("change", "server1.a", "--currency", "JPY"), 2, "JPY has other decimals"),
        (("change", "server1.a", "--price", "cheap"), 2, "a number such as 1.89"),
        (("change", "server1.a", "--price", "1", "--if-version", "new"), 2, "is not a version"),
        (("change", "server1.nowhere", "--name", "x"), 5, "no such point"),
        (("maintenance", "server1.nowhere"), 5, "no such point"),
        (("fault", "server1.a"), 2, "give either a description"),
        (("fault", "server1.a", "it smokes", "--mended"), 2, "give either a description"),
        (("show", "x"), 2, "is not a point's id"),
    ],
)
def test_invalid_input_gives_a_one_line_error(
    client: CommandRunner, arguments: tuple[str, ...], code: int, words: str
) -> None:
    """With the documented exit code, whether the command or the node finds the error."""
    result = client.run("point", *arguments, code=code)
    assert words in " ".join(result.stderr.split())
    assert "Traceback" not in result.output


@pytest.mark.long
def test_a_point_is_corrected_and_retired_and_its_company_named(client: CommandRunner) -> None:
    client.one("point", "create", "server1.near", *NEW)
    client.one("point", "create", "server1.old", *NEW)
    swapped = client.run("point", "change", "server1.old", "--at=-34.87,-8.05", "--kw", "11", "--address", "Rua 7")
    assert "--at=-8.05,-34.87" in swapped.stderr
    assert client.run("company", "server1", "Sol").stdout == "Sol\n"
    retired = client.run("point", "retire", "server1.old").stdout
    assert all(word in retired for word in ("retired", "Sol", "Rua 7", "11 kW"))
    assert "server1.old" not in client.run("points").stdout
    assert "server1.old" in client.run("points", "--with-retired").stdout
    assert client.one("point", "retire", "server1.old", "--undo")["status"] == "AVAILABLE"
    assert client.one("company", "server1", "").items() >= {"node": "server1", "name": None}.items()
