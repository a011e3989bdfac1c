"""The permission table covers every route."""

import inspect
from pathlib import Path

import orjson
import pytest

from nodes.api.app import create_app
from nodes.api.middleware.auth import operation_of
from nodes.auth import permissions
from nodes.auth.permissions import PERMISSIONS, LegacyApi, permitted
from nodes.requests.principal import SIGNED_IN, Role
from tests.nodes.running import running_node

PUBLIC = {"isAlive", "isReady", "whoAmI", "signIn", "signOut", "openInvitation"}
DOCUMENT = orjson.loads((Path(__file__).parents[3] / "docs" / "openapi.json").read_bytes())


async def test_every_route_is_in_the_table(tmp_path: Path) -> None:
    """The application does not start with a route that the table lacks."""
    async with running_node(tmp_path) as client:
        operations = {operation_of(route) for route in create_app(client.node).router.routes}
    assert operations <= set(PERMISSIONS)
    assert {name for name in PERMISSIONS if name.isidentifier()} <= operations, "the table knows what is not there"


def test_only_these_operations_need_no_token() -> None:
    assert {name for name, roles in PERMISSIONS.items() if Role.GUEST in roles and name.isidentifier()} == PUBLIC


@pytest.mark.parametrize(
    ("role", "forbidden"),
    [
        (
            Role.DRIVER,
            {
                "createPoint",
                "changePoint",
                "removeNode",
                "prepareStop",
                "commitStop",
                "abortStop",
                "ping",
                "getJournal",
                "getMetrics",
                "criarPonto",
            },
        ),
        (
            Role.READER,
            {
                "reserve",
                "cancelReservation",
                "getReservation",
                "listSessions",
                "planTrip",
                "getTrip",
                "plugIn",
                "meter",
                "createPoint",
                "removeNode",
                "ping",
                "getJournal",
            },
        ),
        (
            Role.CHARGER,
            {
                "createPoint",
                "changePoint",
                "reserve",
                "cancelReservation",
                "listSessions",
                "plugIn",
                "ping",
                "getMetrics",
            },
        ),
        (
            Role.NODE,
            {"createPoint", "changePoint", "removeNode", "planTrip", "listSessions", "meter", "stop", "plugIn"},
        ),
        (
            Role.OPERATOR,
            {
                "prepareStop",
                "commitStop",
                "abortStop",
                "ping",
                "getJournal",
                "getSnapshot",
                "getAttested",
                "getDecision",
            },
        ),
    ],
)
def test_forbidden_operations_of_each_role(role: Role, forbidden: set[str]) -> None:
    """The most important limits, stated a second time on purpose."""
    assert not {name for name in forbidden if role in permitted(name)}


def test_the_legacy_api_has_a_setting_of_its_own() -> None:
    """It has no effect on other operations."""
    for name in ("criarPonto", "listarPontos", "reservar"):
        assert permitted(name, LegacyApi.OPEN) == {*SIGNED_IN, Role.GUEST}
        assert Role.GUEST not in permitted(name, LegacyApi.TOKEN)
        assert permitted(name, LegacyApi.OFF) == set()
    assert all(permitted("cancelReservation", mode) == PERMISSIONS["cancelReservation"] for mode in LegacyApi)


def test_nodes_may_reserve_only_if_the_legacy_api_is_open() -> None:
    """They forward requests of its clients, which have no tokens."""
    assert permitted("reserve", LegacyApi.OPEN) == PERMISSIONS["reserve"] | {Role.NODE}
    assert all(Role.NODE not in permitted("reserve", mode) for mode in (LegacyApi.TOKEN, LegacyApi.OFF))


def test_an_unknown_operation_is_an_error() -> None:
    with pytest.raises(KeyError):
        permitted("deleteEverything")


def test_the_openapi_document_agrees_with_the_table() -> None:
    """``x-roles`` and ``security`` of every operation; 401 and 403 if a token is required."""
    for path in DOCUMENT["paths"].values():
        for operation in path.values():
            roles = permitted(operation["operationId"])
            is_open = Role.GUEST in roles
            assert operation["x-roles"] == ([] if is_open else sorted(roles))
            assert bool(operation["security"]) is not is_open
            if not is_open and operation["operationId"] != "getMetrics":
                assert {"401", "403", "429"} <= set(operation["responses"]), operation["operationId"]
    assert set(DOCUMENT["components"]["securitySchemes"]) == {"bearer", "cookie"}


def test_the_table_has_one_line_per_operation() -> None:
    """So that a reviewer sees all of it at once."""
    rows = [line for line in inspect.getsource(permissions).splitlines() if line.startswith('    "') and "(" in line]
    assert len(rows) == sum(1 for name, roles in PERMISSIONS.items() if Role.GUEST not in roles)
