"""``recarga client move``, against real nodes."""

import pytest

from tests.nodes.clients.command_runner import CommandRunner

pytestmark = [pytest.mark.system, pytest.mark.long]


def test_a_reservation_at_another_node_is_moved_extended_or_kept(client: CommandRunner) -> None:
    held = client.one("reserve", "server2.a", "--from", "+20d", "--for", "45m")
    other = client.one("reserve", "server2.a", "--from", "+21d", "--for", "1h")
    moved = client.one("move", held["id"], "--from", "+20d22h")
    assert (moved["id"], moved["end_ms"] - moved["start_ms"]) == (held["id"], 45 * 60_000)
    assert client.run("move", held["id"], "--for", "1h").stdout.startswith("moved: server2.a, ")
    assert "that time is taken" in client.run("move", held["id"], "--for", "3h", code=4).stderr
    kept = next(each for each in client.lines("reservations") if each["id"] == held["id"])
    assert (kept["start_ms"], kept["end_ms"]) == (moved["start_ms"], moved["start_ms"] + 3_600_000)
    assert "give the new time" in client.run("move", held["id"], code=2).stderr
    for each in (held, other):
        client.run("cancel", each["id"])


def test_a_command_is_repeated_under_its_key_although_the_version_has_changed(client: CommandRunner) -> None:
    held = client.one("reserve", "server2.a", "--from", "+24d", "--for", "45m")
    for command in (("move", held["id"], "--for", "1h", "--key", "longer"), ("cancel", held["id"], "--key", "gone")):
        assert client.one(*command) == client.one(*command)


def test_a_session_is_extended_and_a_limit_is_explained(client: CommandRunner) -> None:
    session = client.one("start", "server1.a", "--for", "30m")
    assert client.one("move", session["id"], "--for", "1h")["end_ms"] == session["started_ms"] + 3_600_000
    client.one("point", "change", "server1.b", "--term", "max_reservations=1")
    assert "reservations per driver: 1" in client.run("point", "show", "server1.b").stdout
    assert "limit of reservations (1)" in client.run("reserve", "server1.b", "--from", "+22d", code=4).stderr
    client.one("point", "change", "server1.b", "--term", "max_reservations=0")
    client.run("stop", session["id"])
