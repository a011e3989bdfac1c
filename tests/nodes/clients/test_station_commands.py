"""``recarga station`` and ``recarga card``, run against real nodes and simulated stations of both OCPP versions."""

import asyncio
from collections.abc import Iterator
from contextlib import ExitStack
from types import SimpleNamespace
from unittest.mock import AsyncMock
from urllib.parse import quote

import pytest
from websockets.sync.client import connect

from nodes.clients.api import Network
from nodes.clients.objects import ReasonValues, Station
from nodes.clients.station_api import CommandResult, Stations, restart_call, start_call, unlock_call
from nodes.requests.principal import Role
from tests.nodes.charging_station import call, charge_without_a_point, charging_station
from tests.nodes.clients.command_runner import CommandRunner
from tests.nodes.clients.processes import NodeProcess, get
from tests.nodes.clients.protected_node import ProtectedNode
from tests.nodes.web.network import ask
from tests.support.waiting import wait_until

pytestmark = [pytest.mark.system, pytest.mark.long]
Nodes = tuple[NodeProcess, NodeProcess]


@pytest.fixture(scope="module")
def chargers(nodes: Nodes) -> Iterator[Nodes]:
    """``OLD`` speaks OCPP 1.6 with server1, ``NEW`` 2.0.1 with server2."""
    with ExitStack() as stack:
        stack.enter_context(charging_station(nodes[0].url, "OLD"))
        stack.enter_context(charging_station(nodes[1].url, "NEW", "--protocol", "ocpp2.0.1"))
        wait_until(lambda: all(get(node, "/v1/stations")["items"] for node in nodes), every_s=0.05)
        yield nodes


@pytest.fixture
def station(chargers: Nodes) -> CommandRunner:
    """Commands that ask server1 only."""
    return CommandRunner(chargers[:1], "station")


@pytest.fixture
def card(nodes: Nodes) -> CommandRunner:
    return CommandRunner(nodes[:1], "card")


def test_history_messages_uptime_and_configuration(station: CommandRunner) -> None:
    """Of a station at another node."""
    wait_until(lambda: "Booted" in station.run("history", "NEW", "--kind", "boot").stdout, every_s=0.05)
    assert '< [2,"' in station.run("messages", "NEW").stdout
    assert "100.0 %" in station.run("uptime", "NEW").stdout
    assert station.one("config", "OLD", "MeterValueSampleInterval", "45")["needs_restart"] is False
    assert station.run("config", "OLD", "metervaluesampleinterval").stdout == "MeterValueSampleInterval = 45\n"
    assert "read-only" in station.run("config", "OLD", "NumberOfConnectors", "9", code=4).stderr
    assert "has no key" in station.run("config", "OLD", "NoSuchKey", code=2).stderr


@pytest.mark.parametrize(("station_id", "node"), [("OLD", 1), ("NEW", 2)])
def test_a_waiting_station_is_accepted_and_commanded(
    station: CommandRunner, card: CommandRunner, station_id: str, node: int
) -> None:
    """At whichever node it is, and in its own OCPP version."""
    assert station.one("show", station_id)["registration"] == "PENDING"
    assert "to be accepted" in station.run("list").stdout
    points = [f"server{node}.a", f"server{node}.b"]
    accepted = station.one("accept", station_id, f"--connector=1={points[0]}", f"--connector=2={points[1]}")
    assert (accepted["registration"], accepted["node"]) == ("ACCEPTED", f"server{node}")
    assert [each["point_id"] for each in accepted["connectors"].values()] == points

    def is_free() -> bool:
        return all(each["status"] == "Available" for each in station.one("show", station_id)["connectors"].values())

    wait_until(is_free, every_s=0.05)
    assert station.one("unlock", station_id, "2")["response"] == {"status": "Unlocked"}
    card.one("set", f"CARD-{station_id}", "--driver", station_id.lower())
    assert station.run("start", station_id, "2", "--card", f"CARD-{station_id}").stdout == (
        f"{station_id} answers: Accepted\n"
    )
    assert station.one("restart", station_id)["status"] == "ANSWERED"
    wait_until(lambda: not station.one("show", station_id)["connected"], every_s=0.05)
    wait_until(lambda: station.one("show", station_id)["connected"], every_s=0.05)


def test_any_call_is_sent_and_its_response_printed(station: CommandRunner) -> None:
    assert station.one("command", "OLD", "GetLocalListVersion")["response"] == {"listVersion": 0}
    assert station.run("command", "OLD", "GetLocalListVersion").stdout == '{"listVersion":0}\n'
    wrong = station.one("command", "OLD", "Reset", '{"type": "Gentle"}', code=2)
    assert wrong["errors"][0]["field"] == "payload.type"


@pytest.mark.parametrize(
    ("arguments", "code", "words"),
    [
        (("show", "NONE"), 5, "no such"),
        (("accept", "NONE"), 5, "no such"),
        (("unlock", "OLD", "9"), 4, "refused: OLD, UnlockConnector"),
        (("accept", "OLD", "--connector", "server1.a"), 2, "is not NUMBER=POINT"),
        (("accept", "OLD", "--connector", "1=here"), 2, "is not a point's id"),
        (("accept", "OLD", "--connector", "1=server2.a"), 2, "no point server2.a"),
        (("command", "OLD", "Reset", "{"), 2, "not a JSON object"),
        (("command", "OLD", "Reset", "[]"), 2, "not a JSON object"),
    ],
)
def test_errors_have_the_documented_exit_codes(
    station: CommandRunner, arguments: tuple[str, ...], code: int, words: str
) -> None:
    result = station.run(*arguments, code=code)
    assert words in " ".join(result.stderr.split())


def test_a_station_can_be_accepted_before_it_connects(station: CommandRunner) -> None:
    """At the node that owns its points. Offline it takes no commands."""
    accepted = station.one("accept", "LATER", "--connector=1=server2.c", "--password=a-long-password-1")
    assert (accepted["node"], accepted["has_password"], accepted["connected"]) == ("server2", True, False)
    assert station.one("restart", "LATER", code=4)["type"].endswith("station-offline")
    assert station.one("reject", "LATER")["registration"] == "REJECTED"


def test_a_station_is_lenient_until_it_is_made_strict(station: CommandRunner, nodes: Nodes) -> None:
    assert ask(f"{nodes[1].url}/v1/stations/ODD", "PUT", {"registration": "ACCEPTED"}).status == 200
    assert "deviations from OCPP are accepted" in station.run("accept", "ODD", "--lenient").stdout
    assert station.one("accept", "ODD")["lenient"]
    assert not station.one("accept", "ODD", "--strict")["lenient"]


def test_a_certificate_is_demanded_until_its_name_is_emptied(station: CommandRunner, nodes: Nodes) -> None:
    assert ask(f"{nodes[1].url}/v1/stations/SAFE", "PUT", {"registration": "ACCEPTED"}).status == 200
    assert "certificate: SN-1" in station.run("accept", "SAFE", "--certificate-name", "SN-1").stdout
    assert station.one("accept", "SAFE")["certificate_name"] == "SN-1"
    assert station.one("accept", "SAFE", "--certificate-name", "")["certificate_name"] is None


def test_cards_are_the_same_on_all_nodes(card: CommandRunner, nodes: Nodes) -> None:
    saved = card.one("set", "aa11", "--driver", "ana", "--status", "blocked", "--expires", "2031-01-01T00:00Z")
    assert (saved["id_tag"], saved["driver_id"], saved["status"]) == ("AA11", "ana", "BLOCKED")
    for node in nodes:
        assert "AA11" in [each["id_tag"] for each in get(node, "/v1/cards")["items"]]
    assert [each["id_tag"] for each in card.lines("list")].count("AA11") == 1
    assert "blocked" in card.run("list").stdout
    assert card.one("set", "FREE", "--driver", "guests", "--concurrent")["concurrent"] is not saved["concurrent"]
    assert "several" in card.run("list").stdout
    assert "is not one of" in card.run("set", "AA11", "--status", "lost", code=2).stderr


def test_setting_a_card_changes_only_what_is_given(card: CommandRunner) -> None:
    """The runner's environment names the driver ana."""
    expected = card.one("set", "KEPT", "--driver", "ines", "--status", "blocked", "--parent", "FLEET", "--concurrent")
    for options, changes in (
        (("--expires", "2001-01-01T00:00Z"), {"expires_ms": 978_307_200_000}),
        (("--no-concurrent",), {"concurrent": False}),
        (("--parent", ""), {"parent": None}),
        (("--driver", "rui"), {"driver_id": "rui"}),
        (("--status", "accepted"), {"status": "EXPIRED"}),
        (("--expires", ""), {"status": "ACCEPTED", "expires_ms": None}),
    ):
        expected |= changes
        assert card.one("set", "KEPT", *options) == expected


def test_a_lost_card_is_blocked_although_a_node_has_its_former_driver(nodes: Nodes) -> None:
    card = CommandRunner(nodes[:1], "card")
    card.driver = ""
    for node, body in zip(nodes, ({"driver_id": "bob", "status": "BLOCKED"}, {"driver_id": "carla"}), strict=True):
        assert ask(f"{node.url}/v1/cards/MOVED", "PUT", body).status == 200
    blocked = card.one("set", "MOVED", "--status", "blocked")
    assert (blocked["driver_id"], blocked["status"]) == ("carla", "BLOCKED")


def test_a_station_that_no_node_knows_needs_its_points(station: CommandRunner) -> None:
    assert "--connector" in station.run("accept", "UNSEEN", code=5).stderr


def test_a_card_that_one_node_knows_is_not_new(card: CommandRunner, nodes: Nodes) -> None:
    assert ask(f"{nodes[1].url}/v1/cards/OLGA", "PUT", {"driver_id": "olga"}).status == 200
    assert "registered already" in card.run("set", "olga", "--if-new", code=4).stderr
    assert [each["driver_id"] for each in card.lines("list") if each["id_tag"] == "OLGA"] == ["olga"]
    assert card.one("set", "FRESH", "--if-new")["driver_id"] == "ana"


def test_alerts_of_other_nodes_are_listed(nodes: Nodes) -> None:
    alerts = CommandRunner(nodes[:1], "alerts")
    point = f"{nodes[1].url}/v1/points/server2.c"
    assert ask(point, "PATCH", {"fault": "cable"}).status == 200
    assert ("fault", "server2.c") in [(each["kind"], each["subject"]) for each in alerts.lines("list")]
    listed = alerts.run("list").stdout
    assert "server2.c" in listed
    assert "fault: cable" in listed
    assert ask(point, "PATCH", {"fault": ""}).status == 200
    assert "start them with --webhook" in alerts.run("test", code=1).stderr


def test_an_alert_about_a_bill_is_dismissed_through_another_node(nodes: Nodes) -> None:
    alerts = CommandRunner(nodes[:1], "alerts")
    assert ask(f"{nodes[1].url}/v1/stations/GARBLED", "PUT", {"connectors": {}}).status == 200
    with connect(f"{nodes[1].url.replace('http', 'ws')}/ocpp/GARBLED", subprotocols=["ocpp1.6"]) as connection:
        connection.send('[2,"1","StopTransaction",{"meterStop":[]}]')
        connection.recv(timeout=30)
    assert "a bill may be wrong" in alerts.run("list").stdout
    assert alerts.run("dismiss", "GARBLED").stdout == "GARBLED: the alert is dismissed\n"
    assert "no alert about a bill or a restore names GARBLED" in alerts.run("dismiss", "GARBLED", code=2).stderr
    assert ask(f"{nodes[1].url}/v1/stations/GARBLED?force=true", "DELETE").status == 200


def test_a_card_is_deleted_on_all_nodes(card: CommandRunner) -> None:
    card.one("set", "b&2", "--driver", "ana")
    assert card.run("delete", "b&2").stdout == "deleted: B&2\n"
    assert "B&2" not in [each["id_tag"] for each in card.lines("list")]
    assert "no such card" in card.run("delete", "b&2", code=5).stderr


def test_an_offline_station_is_deleted_by_force_only(station: CommandRunner, nodes: Nodes) -> None:
    station.one("accept", "GONE", "--connector=1=server2.c")
    with charging_station(nodes[1].url, "GONE"):
        wait_until(lambda: station.one("show", "GONE")["connected"], every_s=0.05)
    wait_until(lambda: not station.one("show", "GONE")["connected"], every_s=0.05)
    assert "GONE is not connected" in " ".join(station.run("delete", "GONE", code=4).stderr.split())
    assert station.run("delete", "GONE", "--force").stdout == "deleted: GONE\n"
    station.run("delete", "GONE", code=5)


def test_drivers_may_not_use_these_commands(protected: ProtectedNode) -> None:
    assert protected.run("list", group="station", role=Role.DRIVER, sub="ana").exit_code == 3
    assert protected.run("list", group="station", role=Role.OPERATOR, sub="otto").exit_code == 0


# without a network

V16 = Station.read(
    {"id": "A", "node": "n", "protocol": "ocpp1.6", "connected": True, "registration": "", "connectors": {}}
)
V201 = V16.model_copy(update={"protocol": "ocpp2.0.1"})


def test_calls_differ_between_the_versions_of_ocpp() -> None:
    assert restart_call(V16, is_hard=True) == ("Reset", {"type": "Hard"})
    assert restart_call(V201, is_hard=True) == ("Reset", {"type": "Immediate"})
    assert restart_call(V201) == ("Reset", {"type": "OnIdle"})
    assert unlock_call(V16, 2) == ("UnlockConnector", {"connectorId": 2})
    assert unlock_call(V201, 2) == ("UnlockConnector", {"evseId": 2, "connectorId": 1})
    assert start_call(V16, 2, "X") == ("RemoteStartTransaction", {"connectorId": 2, "idTag": "X"})
    action, payload = start_call(V201, 2, "X")
    assert (action, payload["evseId"], payload["idToken"]["idToken"]) == ("RequestStartTransaction", 2, "X")


def test_a_station_that_says_nothing_leaves_the_outcome_unknown() -> None:
    with pytest.raises(Exception, match="A did not respond to Reset") as error:
        CommandResult("TIMED_OUT", {}, {}).check(V16, "Reset")
    assert error.value.outcome == "unknown"


def test_a_node_that_has_crashed_is_named() -> None:
    """Otherwise its stations would be missing, and a card that was blocked could still charge there."""
    node = SimpleNamespace(id="server2", state="DEAD", is_other_company=False, reason_values=ReasonValues())
    network = Network(SimpleNamespace(has_token=False))
    network.nodes = AsyncMock(return_value=[node])
    found = asyncio.run(Stations(network).list())
    assert (found.items, [str(error) for error in found.errors]) == (
        [],
        ["server2 is down"],
    )


def test_ids_may_have_spaces_and_signs(nodes: Nodes, card: CommandRunner) -> None:
    station = CommandRunner(nodes[:1], "station")
    name = "Yard [b] 50%"
    assert ask(f"{nodes[1].url}/v1/stations/{quote(name)}", "PUT", {"registration": "PENDING"}).status == 200
    assert station.one("accept", name)["id"] == name
    assert name in station.run("list").stdout
    assert station.one("delete", name)["id"] == name
    assert card.one("set", "04 a1/b2", "--driver", "ana")["id_tag"] == "04 A1/B2"
    assert card.one("delete", "04 a1/b2")["id_tag"] == "04 A1/B2"


def test_a_report_that_fits_no_charge_is_shown_and_dismissed(station: CommandRunner, chargers: Nodes) -> None:
    assert ask(f"{chargers[1].url}/v1/stations/STRAY", "PUT", {"registration": "ACCEPTED"}).status == 200
    charge_without_a_point(chargers[1].url, "STRAY")
    assert "not billed: 1" in station.run("list").stdout
    assert "connector 1, card TAG9, 6.50 kWh (the connector has no point)" in station.run("show", "STRAY").stdout
    assert "STRAY has no unbilled report no. 2" in station.run("dismiss", "STRAY", "2", code=2).stderr
    assert station.one("dismiss", "STRAY", "1")["unassigned"] == []


def test_a_session_is_listed_while_its_stop_is_unconfirmed(nodes: Nodes) -> None:
    url = nodes[0].url
    client = CommandRunner(nodes[:1])
    client.driver = "dora"
    point = {"id": "deaf", "name": "Deaf", "max_power_w": 11_000, "price_per_kwh_minor": 50}
    assert ask(f"{url}/v1/points", "POST", point).status == 201
    ask(f"{url}/v1/stations/DEAF", "PUT", {"registration": "ACCEPTED", "connectors": {"1": "server1.deaf"}})
    ask(f"{url}/v1/cards/DORA1", "PUT", {"driver_id": "dora"})
    start = {"connectorId": 1, "idTag": "DORA1", "meterStart": 1_000, "timestamp": "1970-01-01T00:00:00Z"}
    with connect(f"{url.replace('http', 'ws')}/ocpp/DEAF", subprotocols=["ocpp1.6"]) as connection:
        call(connection, "StartTransaction", **start)
    stopped = client.one("stop", client.one("sessions")["id"])
    assert [(each["id"], each["stop_pending"]) for each in client.lines("sessions")] == [(stopped["id"], True)]
