"""An operator whose token is limited to nodes, against the others: their owners refuse it, whichever node is asked."""

from collections.abc import AsyncIterator
from typing import Any

import pytest
import pytest_asyncio

from nodes.api.examples import BODIES
from nodes.cluster.peers.http_peers import HttpPeers
from nodes.requests.principal import SIGNED_IN, Role
from sim.worlds.process import free_port
from tests.nodes.attacks.network import NodesWithKeys, network
from tests.nodes.running import MINUTE, POINT, Reply
from tests.support.manual import DOCUMENT
from tests.support.waiting import until

pytestmark = pytest.mark.asyncio(loop_scope="module")


@pytest_asyncio.fixture(scope="module", loop_scope="module")
async def net(tmp_path_factory: pytest.TempPathFactory) -> AsyncIterator[NodesWithKeys]:
    async with network(tmp_path_factory.mktemp("operators"), "server1", "server2") as made:
        yield made


ANA = {"driver_id": "ana"}
WINDOW = {"start_ms": 4_000_000_000_000, "end_ms": 4_000_000_000_000 + 30 * MINUTE}
STOP = {"point_id": "server2.a", **WINDOW}
WEEK = {"days": ["mon"], "start": "08:00", "end": "17:00", "first_day": "2096-10-01", "last_day": "2096-10-08"}
PONTO = {"nome": "X", "localizacao": "Recife", "potencia_maxima": 22, "tipo_conector": "CCS2", "preco_kwh": 1}
RESERVATION = "server2.a.r1-1"
SESSION = "server2.a.s1-1"
TRIP = "server2.trip.t1-1"
SITE = "/v1/sites/server2.depot"
REQUESTS: dict[str, tuple[str, str, Any]] = {
    "createPoint": ("POST", "/v1/points", {"id": "server2.b", **POINT}),
    "changePoint": ("PATCH", "/v1/points/server2.a", {"fault": "cable"}),
    "removeNode": ("DELETE", "/v1/nodes/server2", None),
    "reserve": ("POST", "/v1/reservations", STOP | ANA),
    "reserveWeekly": ("POST", "/v1/reservations/weekly", {"site_id": "server2.depot"} | WEEK | ANA),
    "listWaiting": ("GET", "/v1/waiting?site_id=server2.depot", None),
    "getEntry": ("GET", "/v1/waiting/server2.waiting.w1-1", None),
    "leaveLine": ("DELETE", "/v1/waiting/server2.waiting.w1-1", None),
    "listSiteReservations": ("GET", f"{SITE}/reservations?from_ms=0&until_ms=1", None),
    "listReservations": ("GET", "/v1/reservations?driver_id=ana&node=server2", None),
    "getReservation": ("GET", f"/v1/reservations/{RESERVATION}", None),
    "cancelReservation": ("DELETE", f"/v1/reservations/{RESERVATION}", None),
    "cancelSeveral": ("POST", "/v1/cancellations", {"items": [{"id": RESERVATION, "version": 1}]}),
    "moveReservation": ("PATCH", f"/v1/reservations/{RESERVATION}", {"end_ms": 4_000_000_000_000}),
    "relocateReservation": ("POST", f"/v1/reservations/{RESERVATION}/relocate", {"point_id": "server2.b"}),
    "startReservation": ("POST", f"/v1/reservations/{RESERVATION}/start", None),
    "plugIn": ("POST", "/v1/points/server2.a/start", ANA),
    "listSessions": ("GET", "/v1/sessions?point_id=server2.a", None),
    "getSession": ("GET", f"/v1/sessions/{SESSION}", None),
    "getReadings": ("GET", f"/v1/sessions/{SESSION}/readings", None),
    "getSignedValues": ("GET", f"/v1/sessions/{SESSION}/signed-values", None),
    "meter": ("POST", f"/v1/sessions/{SESSION}/meter", {"energy_wh": 1}),
    "stop": ("POST", f"/v1/sessions/{SESSION}/stop", None),
    "planTrip": ("POST", "/v1/trips", {"stops": [STOP], **ANA}),
    "listTrips": ("GET", "/v1/trips?driver_id=ana&node=server2", None),
    "getTrip": ("GET", f"/v1/trips/{TRIP}", None),
    "cancelTrip": ("DELETE", f"/v1/trips/{TRIP}", None),
    "exportTable": ("GET", "/v1/export/node", None),
    "getRealUse": ("GET", "/v1/load-tests", None),
    "getActivity": ("GET", "/v1/load-tests/activity", None),
    "registerLoadTest": ("PUT", "/v1/load-tests/1f3a9c02", None),
    "getMetrics": ("GET", "/metrics", None),
    "listStations": ("GET", "/v1/stations?node=server2", None),
    "getStation": ("GET", "/v1/stations/CP1?node=server2", None),
    "putStation": ("PUT", "/v1/stations/CP1?node=server2", {"without_credentials": True}),
    "listAllStationEvents": ("GET", "/v1/station-events?node=server2", None),
    "listStationEvents": ("GET", "/v1/stations/CP1/events?node=server2", None),
    "listStationMessages": ("GET", "/v1/stations/CP1/messages?node=server2", None),
    "getStationUptime": ("GET", "/v1/stations/CP1/uptime?node=server2", None),
    "getConfiguration": ("GET", "/v1/stations/CP1/configuration?node=server2", None),
    "changeConfiguration": ("POST", "/v1/stations/CP1/configuration?node=server2", {"key": "A", "value": "1"}),
    "commandStation": ("POST", "/v1/stations/CP1/commands?node=server2", {"action": "ClearCache"}),
    "deleteStation": ("DELETE", "/v1/stations/CP1?node=server2", None),
    "dismissUnassigned": ("DELETE", "/v1/stations/CP1/unassigned/1?node=server2", None),
    "assignUnassigned": ("POST", "/v1/stations/CP1/unassigned/1/assign?node=server2", {"reason": "why", **ANA}),
    "listBills": ("GET", "/v1/bills?node=server2", None),
    "listCharges": ("GET", "/v1/charges?node=server2", None),
    "listTotals": ("GET", "/v1/totals?node=server2", None),
    "getFigures": ("GET", "/v1/figures?node=server2", None),
    "getBill": ("GET", "/v1/bills/server2.b1", None),
    "correctBill": ("POST", "/v1/bills/server2.b1/corrections", {"reason": "why", "refund_all": True}),
    "listDrivers": ("GET", "/v1/drivers?node=server2", None),
    "inviteDriver": ("POST", "/v1/invitations?node=server2", {"driver_id": "ana"}),
    "signOutDevice": ("DELETE", f"/v1/devices/server2.{'0' * 32}?node=server2", None),
    "blockDriver": ("POST", "/v1/blocks?node=server2", {"driver_id": "ana", "blocked": True}),
    "exportDriver": ("GET", "/v1/driver-data?node=server2&driver_id=ana", None),
    "exportDriverPage": ("GET", "/v1/driver-data/pages?node=server2&driver_id=ana", None),
    "eraseDriver": ("POST", "/v1/erasures?node=server2", {"driver_id": "ana"}),
    "getErasure": ("GET", "/v1/erasures?node=server2&driver_id=ana", None),
    "getContact": ("GET", "/v1/contacts/ana?node=server2", None),
    "listContacts": ("GET", "/v1/contacts?node=server2", None),
    "previewDriverImport": ("POST", "/v1/driver-imports/preview", None),
    "changeContact": ("PATCH", "/v1/contacts/ana?node=server2", {"language": "pt"}),
    "listAlerts": ("GET", "/v1/alerts?node=server2", None),
    "dismissAlert": ("DELETE", "/v1/alerts/server2.a1-1", None),
    "testWebhooks": ("POST", "/v1/webhooks/test?node=server2", None),
    "listCards": ("GET", "/v1/cards?node=server2", None),
    "putCard": ("PUT", "/v1/cards/TAG1?node=server2", {"driver_id": "ana"}),
    "deleteCard": ("DELETE", "/v1/cards/TAG1?node=server2", None),
    "stateNeeds": ("PUT", f"/v1/sessions/{SESSION}/needs", {"wanted_wh": 1}),
    "followPower": ("POST", f"/v1/sessions/{SESSION}/power", {"applied": None}),
    "listSites": ("GET", "/v1/sites?node=server2", None),
    "getSite": ("GET", SITE, None),
    "getSitePower": ("GET", f"{SITE}/power", None),
    "getSiteCheck": ("GET", f"{SITE}/check", None),
    "checkSite": ("POST", f"{SITE}/check", None),
    "putSite": ("PUT", SITE, {"limit_a": 63, "points": []}),
    "deleteSite": ("DELETE", SITE, None),
    "pushSiteMeter": ("POST", f"{SITE}/meter", {"power_w": 0}),
    "putGridLimit": ("PUT", f"{SITE}/limits/a", {"limit_w": 0, **WINDOW}),
    "deleteGridLimit": ("DELETE", f"{SITE}/limits/a", None),
    "listVersions": ("GET", "/v1/tariffs/server2.a/versions", None),
    "previewTariff": ("POST", "/v1/tariffs/preview", {}),
    "putTariff": ("PUT", "/v1/tariffs/server2.a", {}),
    "deleteTariff": ("DELETE", "/v1/tariffs/server2.a", None),
    "confirmClock": ("POST", "/v1/clock/confirm?node=server2", {}),
    "getCompany": ("GET", "/v1/company?node=server2", None),
    "putCompany": ("PUT", "/v1/company?node=server2", {"name": "Other"}),
    "listPartners": ("GET", "/v1/partners?node=server2", None),
    "getPartner": ("GET", "/v1/partners/server1?node=server2", None),
    "putPartner": ("PUT", "/v1/partners/server1?node=server2", {"accept_drivers": True, "send_drivers": True}),
    "endPartner": ("DELETE", "/v1/partners/server1?node=server2", None),
    "connectParty": ("POST", "/v1/partners/north/ocpi?node=server2", BODIES["connectParty"]),
    "repeatRefused": ("POST", "/v1/partners/north/ocpi/repetitions?node=server2", None),
    "setHubClients": ("PUT", "/v1/partners/north/ocpi/hub-clients?node=server2", BODIES["setHubClients"]),
    "renewCredentials": ("POST", "/v1/partners/north/ocpi/renewals?node=server2", None),
    "putLocation": ("PUT", "/v1/locations/a?node=server2", BODIES["putLocation"]),
    "getLocation": ("GET", "/v1/locations/a?node=server2", None),
    "listLocations": ("GET", "/v1/locations?node=server2", None),
    "getStatement": ("GET", "/v1/statements?partner=server1&node=server2", None),
    "listStatementBills": ("GET", "/v1/statements/bills?partner=server1&month=2026-12&side=payable&node=server2", None),
    "disputeBill": ("PUT", "/v1/statements/disputes/server1.b1?node=server2", {"reason": "why"}),
    "withdrawDispute": ("DELETE", "/v1/statements/disputes/server1.b1?node=server2", None),
    "listGroups": ("GET", "/v1/groups?node=server2", None),
    "getGroup": ("GET", "/v1/groups/server2.a", None),
    "putGroup": ("PUT", "/v1/groups/server2.a", {"drivers": []}),
    "deleteGroup": ("DELETE", "/v1/groups/server2.a", None),
    "addToGroup": ("PUT", "/v1/groups/server2.a/drivers/ana", None),
    "removeFromGroup": ("DELETE", "/v1/groups/server2.a/drivers/ana", None),
    "criarPonto": ("POST", "/", PONTO),
    "reservar": ("POST", "/reservar", {"server_id": 2, "nome_posto": POINT["name"], "nome_cliente": "ana"}),
}
"""A request about server2 for each operation that not every role may use."""
ABOUT_THE_NODE_ASKED = (
    "exportTable",
    "getRealUse",
    "getActivity",
    "registerLoadTest",
    "getMetrics",
    "criarPonto",
    "previewTariff",
    "previewDriverImport",
)


@pytest.mark.slow
async def test_every_operation_at_other_nodes_is_refused(net: NodesWithKeys) -> None:
    """Sent to the owner itself, or forwarded by a node that the token is for."""
    operations = (operation for path in DOCUMENT["paths"].values() for operation in path.values())
    assert set(REQUESTS) == {
        operation["operationId"]
        for operation in operations
        if Role.OPERATOR in operation["x-roles"] and set(operation["x-roles"]) != set(SIGNED_IN)
    }
    for at in ("server2", "server1"):
        company = net.caller("operator", "company-1", at=at, nodes=["server1"])
        for name, (method, path, body) in REQUESTS.items():
            if at == "server2" or name not in ABOUT_THE_NODE_ASKED:
                reply = await company.send(method, path, body, Idempotency_Key=f"{at} {name}")
                if name == "cancelSeveral":  # each item has a response of its own
                    (item,) = reply.body["items"]
                    reply = Reply(item["status"], reply.headers, item["body"])
                assert (reply.status, reply.problem) == (403, "token-for-other-nodes"), (at, name, reply.body)
                assert (reply.body["nodes"], reply.body["node"]) == (["server1"], "server2")


async def test_a_limited_token_is_valid_at_its_nodes_through_any_node(net: NodesWithKeys) -> None:
    company = net.caller("operator", "company-1", at="server2", nodes=["server1", "server3"])
    assert (await company.send("PATCH", "/v1/points/server1.a", {"price_per_kwh_minor": 5})).status == 200
    assert (await company.reserve(**ANA)).status == 201
    assert (await company.get("/v1/points/server2.a?fresh=true")).status == 200
    assert (await company.get("/v1/session")).body["nodes"] == ["server1", "server3"]
    assert (await net.caller("operator", "root").get("/v1/session")).body["nodes"] is None


async def test_lists_and_trips_leave_out_other_nodes(net: NodesWithKeys) -> None:
    """An alternative point elsewhere isn't tried, and a trip with a stop elsewhere isn't cancelled."""
    company = net.caller("operator", "company-1", nodes=["server1"])
    root = net.caller("operator", "root")
    mixed = await root.trip("server1.a", "server2.a", key="mixed", driver_id="bia")
    assert mixed.status == 201, mixed.body
    listed = (await company.get("/v1/reservations?driver_id=bia")).body
    assert [item["point_id"] for item in listed["items"]] == ["server1.a"]
    assert listed["missing"] == []
    assert (await company.send("DELETE", f"/v1/trips/{mixed.body['id']}")).problem == "token-for-other-nodes"
    assert (
        await company.trip("server1.a", "server2.a", key="both", driver_id="bia")
    ).problem == "token-for-other-nodes"
    at_ms = company.node.clock.now_ms() + 5_000 * MINUTE
    stop = {"any_of": ["server1.a", "server2.a"], "start_ms": at_ms, "end_ms": at_ms + 30 * MINUTE}
    for key, status in (("first", 201), ("taken", 409)):
        planned = await company.send("POST", "/v1/trips", {"stops": [stop], "driver_id": "bia"}, Idempotency_Key=key)
        assert planned.status == status, planned.body


@pytest.fixture
def sent(monkeypatch: pytest.MonkeyPatch) -> list[tuple[str, str]]:
    """The address and the caller's token of each request that a node sends for a caller."""
    seen = []
    ask = HttpPeers.ask

    def watched(peers, node_id, url, request, timeout_ms):
        if request.caller is not None:
            seen.append((url, request.caller.token))
        return ask(peers, node_id, url, request, timeout_ms)

    monkeypatch.setattr(HttpPeers, "ask", watched)
    return seen


PUBLIC = ("/v1/points/server2.a?fresh=true", "/v1/points/server2.a/calendar?fresh=true", "/v1/points/server2.a/quote")


@pytest.mark.parametrize("role", ["operator", "driver", "reader", "charger"])
async def test_no_operation_sends_a_token_to_a_node_that_it_is_not_for(
    net: NodesWithKeys, sent: list, role: str
) -> None:
    company = net.caller(role, "company-1", at="server1", nodes=["server1"])
    for name, (method, path, body) in REQUESTS.items():
        if name not in ABOUT_THE_NODE_ASKED:
            await company.send(method, path, body, Idempotency_Key=f"{role} {name}")
    for path in (*PUBLIC, "/v1/tariffs?node=server2"):
        assert (await company.get(path)).status == 200, path
    for path in (
        "alerts",
        "bills?all_nodes=true",
        "charges",
        "drivers",
        "figures",
        "reservations",
        "tariffs/server2.x",
    ):
        await company.get(f"/v1/{path}")
    await company.get("/v1/points/server2.a/quote?driver_id=company-1")
    assert sent == []


async def test_what_is_public_is_read_with_the_nodes_own_token(net: NodesWithKeys, sent: list) -> None:
    for path in PUBLIC:
        assert (await net.caller("operator", "root", at="server1").get(path)).status == 200
    assert sent == []


async def test_no_third_node_says_where_a_limited_token_goes(net: NodesWithKeys, sent: list, monkeypatch) -> None:
    """Without ``--peer``, a node's address may be what a competitor's node has claimed."""
    known = net.nodes["server1"].view.nodes["server2"]
    await until(lambda: known.stated_url)
    monkeypatch.setattr(known, "is_configured", False)
    monkeypatch.setattr(known, "url", f"http://127.0.0.1:{free_port()}")
    company = net.caller("operator", "company-1", at="server1", nodes=["server1", "server2"])
    assert (await company.get("/v1/cards?node=server2")).status == 200
    assert [url for url, _ in sent] == [net.nodes["server2"].url]
