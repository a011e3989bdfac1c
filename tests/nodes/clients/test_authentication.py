"""Commands at a node that requires tokens."""

import json

import pytest

from nodes.requests.principal import Role
from tests.nodes.clients.protected_node import ProtectedNode

pytestmark = pytest.mark.system
RESERVE = ("reserve", "server1.a", "--from", "+2d")


def test_the_driver_comes_from_the_token(protected: ProtectedNode) -> None:
    """Another driver's reservations do not exist for them."""
    result = protected.run(*RESERVE, role=Role.DRIVER, sub="ana")
    assert result.exit_code == 0, result.output
    reservation = json.loads(result.stdout)
    assert reservation["driver_id"] == "ana"
    assert json.loads(protected.run("reservations", role=Role.DRIVER, sub="ana").stdout)["id"] == reservation["id"]
    for command in (("watch", reservation["id"]), ("cancel", reservation["id"])):
        other = protected.run(*command, role=Role.DRIVER, sub="bia")
        assert (other.exit_code, json.loads(other.stdout)["type"].rpartition(":")[2]) == (5, "unknown-reservation")
    assert protected.run("cancel", reservation["id"], role=Role.DRIVER, sub="ana").exit_code == 0


def test_a_charger_reports_and_ends_the_charge_at_its_point(protected: ProtectedNode) -> None:
    """It may not list drivers' sessions, and needs no session's id."""
    started = protected.run("start", "server1.c", role=Role.DRIVER, sub="ana")
    session_id = json.loads(started.stdout)["id"]
    for command, status in (
        (("meter", "server1.c", "0"), "ACTIVE"),
        (("stop", "server1.c", "--kwh", "0"), "COMPLETED"),
    ):
        session = json.loads(protected.run(*command, role=Role.CHARGER, sub="cabinet-7").stdout)
        assert (session["id"], session["status"]) == (session_id, status)
    late = protected.run("stop", "server1.c", role=Role.CHARGER, sub="cabinet-7")
    assert (late.exit_code, json.loads(late.stdout)["type"]) == (5, "urn:recarga:problem:client:not-charging")
    listed = protected.run("sessions", role=Role.CHARGER, sub="cabinet-7")
    assert (listed.exit_code, "recarga client meter POINT KWH" in listed.stderr) == (2, True)


@pytest.mark.parametrize(
    ("arguments", "role", "code"),
    [
        (("points",), None, 3),
        (RESERVE, None, 3),
        (("events",), None, 3),
        (("points",), Role.READER, 0),
        ((*RESERVE, "--driver", "ana"), Role.READER, 3),
        ((*RESERVE, "--driver", "bia"), Role.DRIVER, 3),
        (RESERVE, Role.OPERATOR, 2),
        ((*RESERVE, "--driver", "rui", "--or-next"), Role.OPERATOR, 0),
        (("point", "show", "server1.b"), Role.READER, 0),
        (("point", "change", "server1.b", "--price", "2"), Role.DRIVER, 3),
        (("point", "maintenance", "server1.b"), Role.READER, 3),
        (("point", "fault", "server1.b", "x"), None, 3),
        (("point", "create", "server1.x", "--name", "x", "--kw", "22", "--price", "1"), Role.DRIVER, 3),
        (("point", "change", "server1.b", "--price", "2"), Role.OPERATOR, 0),
    ],
)
def test_missing_permissions_give_exit_code_3(
    protected: ProtectedNode, arguments: tuple[str, ...], role: Role | None, code: int
) -> None:
    """An operator has to name the driver (exit code 2)."""
    result = protected.run(*arguments, role=role, sub="ana")
    assert result.exit_code == code, result.output


def test_an_expired_token_is_reported_without_printing_it(
    protected: ProtectedNode, monkeypatch: pytest.MonkeyPatch
) -> None:
    token = protected.ring.token(Role.DRIVER, "ana", age_s=7200)
    monkeypatch.setenv("RECARGA_TOKEN", token)
    result = protected.run(*RESERVE)
    assert result.exit_code == 3
    assert "not signed in" in result.stderr
    assert token[:12] not in result.output
    monkeypatch.setenv("RECARGA_TOKEN", "no token at all")
    result = protected.run("points")
    assert (result.exit_code, "at all" in result.output) == (2, False)
