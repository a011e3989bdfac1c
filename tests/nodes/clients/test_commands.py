"""Commands for drivers, run against real nodes."""

import json
from datetime import UTC, datetime, timedelta

import pytest

from sim.cli import app
from sim.worlds.process import free_port
from tests.nodes.clients.command_runner import CommandRunner
from tests.nodes.clients.processes import NodeProcess, get
from tests.support import refusing
from tests.support.cli_runner import CliRunner

pytestmark = pytest.mark.system
Nodes = tuple[NodeProcess, NodeProcess]


def test_points_lists_all_nodes_points_as_the_apis_objects(client: CommandRunner, nodes: Nodes) -> None:
    """``--json`` prints the API's own object, with its members in the same order."""
    listed = client.lines("points")
    assert [point["id"] for point in listed] == [f"server{n}.{slug}" for n in (1, 2) for slug in "abc"]
    assert list(listed[0]) == list(get(nodes[0], "/v1/points/server1.a"))


@pytest.mark.parametrize(
    ("options", "ids"),
    [
        (("--owner", "server2"), ["server2.a", "server2.b", "server2.c"]),
        (("--min-kw", "50", "--owner", "server1"), ["server1.b", "server1.c"]),
        (("--name", "Centro 2"), ["server2.a"]),
        (("--connector", "CHADEMO"), []),
        (("--near", "0,0", "--radius-km", "1"), []),
        (("--limit", "2"), ["server1.a", "server1.b"]),
        (("--from", "+1d", "--for", "30m", "--available", "--limit", "1"), ["server1.a"]),
    ],
)
def test_points_has_the_filters_of_the_api(client: CommandRunner, options: tuple[str, ...], ids: list[str]) -> None:
    assert [point["id"] for point in client.lines("points", *options)] == ids


def test_tables_fit_into_80_columns_without_truncating_ids(client: CommandRunner) -> None:
    """Ids are copied from tables. ``NO_COLOR`` is respected, and names are not parsed as markup."""
    output = client.run("points").stdout
    assert max(map(len, output.splitlines())) <= 80
    assert "server2.b" in output
    assert "Praça da Sé 2" in output
    assert "[bold red]Cais[/] 3 2" in output  # as it is written, no markup
    assert "\x1b" not in output


def test_reserve_prints_text_or_the_reservation_object(client: CommandRunner) -> None:
    """The reservation is in the driver's list, whichever node owns the point."""
    reservation = client.one("reserve", "server2.a", "--from", "+2d", "--for", "45m")
    assert (reservation["status"], reservation["point_id"], reservation["driver_id"]) == (
        "RESERVED",
        "server2.a",
        client.driver,
    )
    assert reservation["end_ms"] - reservation["start_ms"] == 45 * 60_000
    output = client.run("reserve", "server1.a", "--from", "+2d").stdout
    assert output.startswith("reserved: server1.a, ")
    assert [each["point_id"] for each in client.lines("reservations")] == ["server1.a", "server2.a"]


def test_lists_include_bookings_made_through_another_node(client: CommandRunner, nodes: Nodes) -> None:
    """The client stores nothing itself."""
    client._nodes = (nodes[1],) * 2
    reservation = client.one("reserve", "server2.a", "--from", "+8d")
    trip = client.one("trip", "server2.b@+8d/30m", "server1.c@+1h/30m")
    session = client.one("start", "server1.b")
    client._nodes = (nodes[0],) * 2
    listed = client.lines("reservations")
    assert {each["id"] for each in listed} == {
        reservation["id"],
        session["reservation_id"],
        *(s["id"] for s in trip["stops"]),
    }
    assert client.lines("trips") == [trip]
    assert client.lines("sessions") == [session]
    assert client.one("stop", session["id"])["status"] == "COMPLETED"
    client.driver = f"{client.driver}-other"
    assert client.lines("reservations", "--past") == client.lines("trips") == client.lines("sessions", "--past") == []


def test_an_unavailable_node_is_reported_on_standard_error(client: CommandRunner, nodes: Nodes) -> None:
    """Standard output still holds only the list."""
    reservation = client.one("reserve", "server1.a", "--from", "+8d")
    nodes[1].kill()
    try:
        result = client.run("reservations", "--json")
        assert [json.loads(line)["id"] for line in result.stdout.splitlines()] == [reservation["id"]]
        assert "the list is incomplete, no answer from server2: " in result.stderr
    finally:
        nodes[1].start()


def test_a_taken_window_gives_exit_code_4_and_the_next_free_window(client: CommandRunner) -> None:
    """``--or-next`` reserves that window."""
    first = client.one("reserve", "server1.b", "--from", "+3d", "--for", "1h")
    refused = client.one("reserve", "server1.b", "--from", "+3d", "--for", "30m", code=4)
    assert refused["type"] == "urn:recarga:problem:window-taken"
    assert refused["next_free_start_ms"] == first["end_ms"]
    stderr = client.run("reserve", "server1.b", "--from", "+3d", "--for", "30m", code=4).stderr
    assert "that time is taken" in stderr
    assert "that reservation is yours" in stderr
    assert "available " in stderr
    of_other = client.run("reserve", "server1.b", "--from", "+3d", "--driver", "somebody-else", code=4).stderr
    assert "yours" not in of_other
    taken = client.one("reserve", "server1.b", "--from", "+3d", "--for", "30m", "--or-next")
    assert taken["start_ms"] == first["end_ms"]


def test_repeating_a_key_has_no_second_effect(client: CommandRunner) -> None:
    """Also through another node."""
    far = ("reserve", "server1.c", "--from", "2100-01-01T10:00:00Z", "--key", "my-script-1")
    assert client.one(*far, code=2)["type"] == "urn:recarga:problem:window-beyond-horizon"
    tomorrow = (datetime.now(UTC) + timedelta(days=1)).isoformat()
    arguments = ("reserve", "server1.c", "--from", tomorrow, "--for", "20m", "--key", "my-script-2")
    first = client.one(*arguments)
    client._nodes = (client._nodes[1], client._nodes[0])
    assert client.one(*arguments) == first
    assert client.one("cancel", first["id"])["status"] == "CANCELED"


def test_cancelling_frees_the_window(client: CommandRunner) -> None:
    reservation = client.one("reserve", "server2.b", "--from", "+4d")
    span = ("calendar", "server2.b", "--from", "+4d", "--for", "30m")
    assert client.one(*span)["busy"] != []
    assert "taken" in client.run(*span).stdout
    assert client.run("cancel", reservation["id"]).stdout == f"cancelled: {reservation['id']}\n"
    assert client.one(*span)["busy"] == []
    assert client.lines("reservations") == []
    assert [each["status"] for each in client.lines("reservations", "--past")] == ["CANCELED"]


def test_a_session_is_started_metered_listed_and_stopped(client: CommandRunner) -> None:
    session = client.one("start", "server1.a", "--room-kwh", "30,0", "--for", "1h30")
    (reservation,) = client.lines("reservations")
    assert reservation["end_ms"] - reservation["start_ms"] == 90 * 60_000
    assert (session["status"], session["max_energy_wh"]) == ("ACTIVE", 30_000)
    assert client.one("start", session["reservation_id"])["id"] == session["id"]
    assert [each["id"] for each in client.lines("sessions")] == [session["id"]]
    assert f"charge: {session['id']}" in client.run("point", "show", "server1.a").stdout
    by_point = client.run("meter", "server1.a", "0")
    assert (by_point.stdout, session["id"] in by_point.stderr) == ("charging: 0.00 kWh, R$ 0.00\n", True)
    assert "charging" in client.run("sessions").stdout
    stopped = client.one("stop", session["id"], "--kwh", "0,0")
    assert (stopped["status"], stopped["cost_minor"]) == ("COMPLETED", 0)
    assert client.run("stop", session["id"]).stdout == "finished: 0.00 kWh, R$ 0.00\n"
    assert client.lines("sessions") == []
    assert client.one("meter", session["id"], "0,05", code=4)["type"].endswith("session-over")


def test_a_trip_over_two_nodes_is_reserved_and_cancelled(client: CommandRunner) -> None:
    """Relative times count from the end of the previous stop."""
    trip = client.one("trip", "server1.b@+5d/30m", "server2.b,server2.c@+1h/45m")
    assert trip["status"] == "CONFIRMED"
    assert [stop["point_id"] for stop in trip["stops"]] == ["server1.b", "server2.b"]
    assert trip["stops"][1]["start_ms"] - trip["stops"][0]["end_ms"] == 3_600_000
    assert "confirmed" in client.run("trips").stdout
    assert {each["trip_id"] for each in client.lines("reservations")} == {trip["id"]}
    assert client.one("cancel", trip["id"])["status"] == "CANCELED"
    assert client.lines("reservations") == []


def test_cancelling_a_trip_names_the_stop_that_stays(client: CommandRunner) -> None:
    trip = client.one("trip", "server1.b@+1m/30m", "server2.b@+6d/45m")
    session = client.one("start", trip["stops"][0]["id"])
    printed = client.run("cancel", trip["id"], code=4).stdout
    client.run("stop", session["id"])
    assert printed.startswith("not all stops are cancelled")
    assert [stop["id"] in printed for stop in trip["stops"]] == [True, False]


def test_a_trip_with_an_unavailable_stop_reserves_nothing(client: CommandRunner) -> None:
    """The error names the stop."""
    client.one("reserve", "server2.c", "--from", "+6d", "--for", "1h")
    arguments = ("trip", "server1.c@+5d/30m", "server2.c@+23h/2h")
    refused = client.one(*arguments, code=4)
    assert (refused["type"].rpartition(":")[2], refused["stop"]) == ("window-taken", 1)
    assert "stop 2: that time is taken" in client.run(*arguments, code=4).stderr
    assert [each["point_id"] for each in client.lines("reservations")] == ["server2.c"]
    near = client.one("trip", "near:-8.06,-34.87:5km@+7d/30m", "--coordinator", "server2")
    assert near["coordinator"] == "server2"


def test_nodes_lists_the_answering_node_first(client: CommandRunner) -> None:
    listed = client.lines("nodes")
    assert [(node["id"], node["self"]) for node in listed] == [("server1", True), ("server2", False)]
    assert "server2" in client.run("nodes").stdout


@pytest.mark.parametrize(
    ("arguments", "code", "words"),
    [
        (("reserve", "server1.a", "--from", "tea time"), 2, "is not a time"),
        (("reserve", "server1.a", "--for", "a while"), 2, "is not a duration"),
        (("reserve", "../x"), 2, "is not a point's id"),
        (("reserve", "server1.nowhere"), 5, "no such point"),
        (("cancel", "server1.a.r1-99999"), 5, "no such reservation"),
        (("cancel", "everything"), 2, "is not the id"),
        (("start", "x"), 2, "is not the id"),
        (("stop", "a"), 2, "is not the id of a point"),
        (("stop", "server1.a"), 5, "nobody is charging at server1.a"),
        (("watch", "x"), 2, "is not the id"),
        (("trip", "server1.a"), 2, "type POINT@TIME/DURATION"),
        (("trip", "near:here@18:00/30m"), 2, "type near:"),
        (("points", "--from", "18:00"), 2, "--from and --for"),
        (("points", "--connector", "SCHUKO"), 2, ""),
        (("points", "--node", "nowhere"), 2, "a server's address"),
        (("points", "--language", "fr"), 2, "--language"),
        (("points", "--token-file", "/nowhere/token"), 2, "--token-file"),
        (("meter", "server1.a.s1-9", "-1"), 2, ""),
    ],
)
def test_invalid_input_gives_a_one_line_error(
    client: CommandRunner, arguments: tuple[str, ...], code: int, words: str
) -> None:
    """With the documented exit code and no traceback."""
    result = client.run(*arguments, code=code)
    assert words in result.stderr
    assert "Traceback" not in result.output


def test_unreachable_nodes_give_exit_code_6() -> None:
    """The outcome is known: nothing was sent."""
    result = CliRunner().invoke(app, ["client", "points", "--node", refusing.URL, "--deadline", "1", "--json"])
    assert result.exit_code == 6
    assert json.loads(result.stdout)["outcome"] == "none"


def test_the_next_node_is_used_if_the_first_is_unreachable(client: CommandRunner) -> None:
    result = CliRunner().invoke(
        app,
        ["client", "--node", refusing.URL, "--node", client._nodes[1].url, "points", "--json", "--limit", "1"],
    )
    assert result.exit_code == 0
    assert json.loads(result.stdout)["id"] == "server1.a"


def test_shared_options_may_precede_the_command(nodes: Nodes) -> None:
    """Those behind it take precedence."""
    before = ["client", "--node", refusing.URL, "--language", "pt", "nodes"]
    result = CliRunner().invoke(app, [*before, "--node", nodes[0].url], env={"COLUMNS": "80"})
    assert result.exit_code == 0
    assert "servidor" in result.stdout


@pytest.mark.parametrize("before", [True, False])
def test_an_option_takes_precedence_over_the_environment_wherever_it_stands(nodes: Nodes, *, before: bool) -> None:
    """Before the command or behind it."""
    option = [f"--node={nodes[0].url}"]
    environment = {"RECARGA_NODES": f"http://127.0.0.1:{free_port()}"}
    words = [*option, "points"] if before else ["points", *option]
    found = CliRunner().invoke(app, ["client", *words, "--limit", "1", "--json"], env=environment)
    assert (found.exit_code, json.loads(found.stdout)["id"]) == (0, "server1.a")
