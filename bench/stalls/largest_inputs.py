"""Every operation of the API, and the messages of stations and of other nodes, each with the largest input that is legal."""

import json
import time
from datetime import UTC, datetime

from paho.mqtt.publish import multiple
from websockets.sync.client import ClientConnection, connect

from bench.stalls import outside_party
from bench.stalls.client import Client, Json
from bench.stalls.full_node import YARD, line_start_ms
from nodes.api.examples import BODIES
from nodes.api.server.websocket_protocol import MESSAGE_BYTES_MAX
from nodes.cluster.gossip.messages import encode_event
from nodes.cluster.gossip.topics import Kind, node_topic
from nodes.config import Limits
from nodes.domain.tariffs.pricing.tariff_input import ELEMENTS_MAX

_HOUR_MS = 3_600_000
_MONTH_S = 30 * 86_400
_PAGE = f"limit={Limits().page_size_max}"
_DAYS = ("mon", "tue", "wed", "thu", "fri")


def play(client: Client) -> None:
    """Send everything, in an order in which each request finds what it needs."""
    for part in (
        _tariffs,
        _points,
        _bookings,
        _trips,
        _sites,
        _line,
        _stations,
        _station_201,
        _bills,
        _partners,
        outside_party.play,
        _drivers,
        _gossip,
        _node,
    ):
        part(client)


def _clock(minute: int) -> str:
    return f"{minute // 60 % 24:02}:{minute % 60:02}"


def _quarters() -> Json:
    """Return a tariff with a price for each quarter of an hour of the working days."""
    times = [
        {"from": _clock(15 * at), "until": _clock(15 * at + 15), "days": day, "energy": (200 + 96 * number + at) / 1000}
        for number, day in enumerate(_DAYS)
        for at in range(96)
    ]
    return {"currency": "EUR", "energy": 0.4, "idle": {"after_min": 10, "per_min": 0.1}, "times": times}


def _minutes() -> Json:
    """Return the tariff with the most changes of price in a day."""
    times = [
        {"from": _clock(2 * at), "until": _clock(2 * at + 1), "energy": (200 + at) / 1000}
        for at in range(ELEMENTS_MAX - 4)
    ]
    return {"currency": "EUR", "energy": 0.1, "times": times}


def _tariffs(client: Client) -> None:
    for name, tariff, point in (("quarters", _quarters(), "p0"), ("minutes", _minutes(), "p1")):
        client.ask(f"previewTariff {name}", "POST", "/v1/tariffs/preview?time_zone=Europe/Berlin", tariff)
        client.ask(f"putTariff {name}", "PUT", f"/v1/tariffs/{name}", tariff)
        client.ask(f"changePoint to {name}", "PATCH", f"/v1/points/server1.{point}", {"tariff": name})
        longest = f"duration_s={_MONTH_S}&idle_s={_MONTH_S}&energy_wh=100000000"
        client.ask(f"getQuote {name}", "GET", f"/v1/points/server1.{point}/quote?{longest}")
    for number in range(max(2, int(30 * client.share))):
        client.send("PUT", "/v1/tariffs/daily", _quarters() | {"start_fee": number})
    client.ask("getTariff", "GET", "/v1/tariffs/daily")
    client.ask("listTariffs", "GET", "/v1/tariffs")
    client.ask("listVersions", "GET", f"/v1/tariffs/daily/versions?{_PAGE}")
    client.ask("deleteTariff", "DELETE", "/v1/tariffs/daily")
    client.ask("putGroup", "PUT", "/v1/groups/some", {"drivers": [f"d{number}" for number in range(6_000)]})
    client.ask("addToGroup", "PUT", "/v1/groups/all/drivers/ana")
    client.ask("removeFromGroup", "DELETE", "/v1/groups/all/drivers/ana")
    client.ask("getGroup", "GET", "/v1/groups/all")
    client.ask("listGroups", "GET", "/v1/groups")
    client.ask("deleteGroup", "DELETE", "/v1/groups/some")


def _points(client: Client) -> None:
    client.ask("createPoint", "POST", "/v1/points", BODIES["createPoint"])
    client.ask("getPoint", "GET", "/v1/points/server1.p0")
    now_ms = int(time.time() * 1000)
    free = f"free_from={_iso(now_ms + _HOUR_MS)}&free_until={_iso(now_ms + 2 * _HOUR_MS)}"
    for label, query in (
        ("", "available=true"),
        (" near", f"near=0,0&radius_m=20100000&{free}"),
        (" none", "name=none"),
        (" by text", "near=0,0&radius_m=20100000&q=99"),
    ):
        client.ask(f"listPoints{label}", "GET", f"/v1/points?{_PAGE}&{query}")
    client.ask("getPointSummary", "GET", "/v1/point-summary")
    client.ask("dismissAlert", "DELETE", "/v1/alerts/server1.a1-1")
    client.ask("getSnapshot", "GET", f"/v1/snapshot?{_PAGE}")
    client.ask("criarPonto", "POST", "/", BODIES["criarPonto"])
    client.ask("listarPontos", "GET", "/")
    client.ask("reservar", "POST", "/reservar", BODIES["reservar"])


def _bookings(client: Client) -> None:
    start_ms = int(time.time() * 1000) + _HOUR_MS
    driver = {"driver_id": "ana"}
    for number in range(int(2_000 * client.share)):
        window = {"start_ms": start_ms + 60_000 * (2 * number + 2), "end_ms": start_ms + 60_000 * (2 * number + 3)}
        held = client.send("POST", "/v1/reservations", {"point_id": "server1.p2", **driver, **window})
    path = f"/v1/reservations/{held['id']}"
    client.ask("getReservation", "GET", path)
    client.ask("moveReservation", "PATCH", path, {"start_ms": start_ms, "end_ms": start_ms + 60_000})
    client.ask("cancelReservation", "DELETE", path)
    client.ask("getCalendar", "GET", f"/v1/points/server1.p2/calendar?{_PAGE}")
    client.ask("listReservations", "GET", f"/v1/reservations?driver_id=ana&{_PAGE}")
    client.ask("changePoint retire", "PATCH", "/v1/points/server1.p2", {"retired": True})
    held = client.ask(
        "reserve", "POST", "/v1/reservations", {"point_id": "server1.p0", "duration_s": _MONTH_S, **driver}
    )
    session = client.ask("startReservation", "POST", f"/v1/reservations/{held['id']}/start", driver)
    path = f"/v1/sessions/{session['id']}"
    client.ask("stateNeeds", "PUT", f"{path}/needs", {"wanted_wh": 30_000, **driver})
    client.ask("followPower", "POST", f"{path}/power", {"applied": None, **driver})
    client.ask("meter", "POST", f"{path}/meter", {"energy_wh": 1, "state": "idle"})
    client.ask("getSession", "GET", path)
    client.ask("stop", "POST", f"{path}/stop", {"energy_wh": 1})
    for _ in range(int(1_000 * client.share)):
        session = client.send("POST", "/v1/points/server1.p3/start", {"duration_s": 600, **driver})
        client.send("POST", f"/v1/sessions/{session['id']}/stop", {"energy_wh": 0})
    client.ask("plugIn", "POST", "/v1/points/server1.p1/start", {"duration_s": _MONTH_S, "driver_id": "bia"})
    client.ask("listSessions", "GET", f"/v1/sessions?driver_id=ana&{_PAGE}")


def _trips(client: Client) -> None:
    start_ms = int(time.time() * 1000) + _HOUR_MS
    near = {"lat": 48.0, "lon": 9.0, "radius_m": 200_000}
    stops = [
        {"near": near, "start_ms": start_ms + at * _HOUR_MS, "end_ms": start_ms + at * _HOUR_MS + 600_000}
        for at in range(20)
    ]
    trip = client.ask("planTrip", "POST", "/v1/trips", {"driver_id": "ana", "coordinator": "server1", "stops": stops})
    stop = trip["stops"][0]
    client.ask("getTrip", "GET", f"/v1/trips/{trip['id']}")
    client.ask("listTrips", "GET", f"/v1/trips?driver_id=ana&{_PAGE}")
    client.ask("getDecision", "GET", f"/v1/trips/{trip['id']}/decision?reservation_id={stop['id']}")
    client.ask("getStop", "GET", f"/v1/stops?point_id={stop['point_id']}&trip_id={trip['id']}")
    client.ask("cancelTrip", "DELETE", f"/v1/trips/{trip['id']}")
    other = {"point_id": "server1.p4", "trip_id": "server1.trip.t9-1", "stop": 0}
    window = {"driver_id": "ana", "start_ms": start_ms + 99 * _HOUR_MS, "end_ms": start_ms + 100 * _HOUR_MS}
    prepared = client.ask("prepareStop", "POST", "/v1/stops", other | window)
    client.ask("commitStop", "POST", f"/v1/stops/{prepared['id']}/commit", {"trip_id": other["trip_id"]})
    client.ask("abortStop", "POST", "/v1/stops/abort", other | {"stop": 1}, status=404)


def _sites(client: Client) -> None:
    points = [f"p{number}" for number in range(10, 10 + int(5_000 * client.share))]
    site = {"limit_w": 9_000_000, "points": points, "meter": {"firm_limit_w": 1_000_000}}
    client.ask("putSite", "PUT", "/v1/sites/depot", site)
    client.ask("pushSiteMeter", "POST", "/v1/sites/depot/meter", {"power_w": 5_000})
    limit = {"limit_w": 2_000_000, "end_ms": int(time.time() * 1000) + _HOUR_MS}
    client.ask("putGridLimit", "PUT", "/v1/sites/depot/limits/peak", limit)
    client.ask("plugIn in the site", "POST", "/v1/points/server1.p10/start", {"duration_s": 600, "driver_id": "caio"})
    client.ask("getSitePower", "GET", "/v1/sites/depot/power")
    client.ask("checkSite", "POST", "/v1/sites/depot/check")
    client.ask("getSiteCheck", "GET", "/v1/sites/depot/check")
    client.ask("getSite", "GET", "/v1/sites/depot")
    client.ask("listSites", "GET", "/v1/sites")
    client.ask("deleteGridLimit", "DELETE", "/v1/sites/depot/limits/peak")
    client.ask("deleteSite", "DELETE", "/v1/sites/depot")


def _line(client: Client) -> None:
    """Each of a site's 12 points has a reservation on 90 days, and all the node's entries wait for the first of these."""
    points = [f"server1.p{number}" for number in range(10, 22)]
    start_ms = line_start_ms(int(time.time() * 1000))
    days = {"first_day": _iso(start_ms)[:10], "last_day": _iso(start_ms + 89 * 24 * _HOUR_MS)[:10]}
    weekly = {"days": [*_DAYS, "sat", "sun"], "start": "01:00", "end": "16:00", **days}
    held = [
        client.ask("reserveWeekly", "POST", "/v1/reservations/weekly", weekly | {"point_id": point, "driver_id": point})
        for point in points
    ]
    client.ask("putSite with a line", "PUT", f"/v1/sites/{YARD}", {"points": points})
    wish = {"site_id": YARD, "driver_id": "ana", "start_ms": start_ms, "end_ms": start_ms + 9 * _HOUR_MS}
    entry = client.ask("reserve in line", "POST", "/v1/reservations", wish | {"wait": True})
    client.ask("getEntry", "GET", f"/v1/waiting/{entry['id']}")
    client.ask("listWaiting", "GET", f"/v1/waiting?site_id={YARD}&limit=1000")
    client.ask("leaveLine", "DELETE", f"/v1/waiting/{entry['id']}")
    for day, label in ((50, "time that no entry wants"), (0, "time for the first entry")):
        client.ask(f"cancelReservation of {label}", "DELETE", f"/v1/reservations/{held[0]['items'][day]['body']['id']}")
    relocated = held[1]["items"][50]["body"]["id"]
    client.ask("relocateReservation", "POST", f"/v1/reservations/{relocated}/relocate", {"point_id": points[0]})
    week = f"from_ms={start_ms}&until_ms={start_ms + 7 * 24 * _HOUR_MS}"
    client.ask("listSiteReservations", "GET", f"/v1/sites/{YARD}/reservations?{week}")
    seen = [
        {"id": day["body"]["id"], "version": day["body"]["version"]} for series in held[2:] for day in series["items"]
    ]
    client.ask("cancelSeveral", "POST", "/v1/cancellations", {"items": seen})
    client.ask("deleteSite with a line", "DELETE", f"/v1/sites/{YARD}")


def _iso(ms: int) -> str:
    return datetime.fromtimestamp(ms // 1000, UTC).strftime("%Y-%m-%dT%H:%M:%SZ")


def _call(station: ClientConnection, action: str, payload: Json) -> Json:
    """Send a call and return the response, accepting the node's own calls meanwhile."""
    station.send(json.dumps([2, str(time.time_ns()), action, payload], separators=(",", ":")))
    while (frame := json.loads(station.recv(60)))[0] == 2:
        station.send(json.dumps([3, frame[1], {"status": "Accepted"}]))
    assert frame[0] == 3, frame
    return frame[2]


def _stations(client: Client) -> None:
    client.send("PATCH", "/v1/points/server1.p5", {"tariff": "quarters"})
    client.ask("putStation", "PUT", "/v1/stations/BOX", {"connectors": {"1": "server1.p5"}})
    client.ask("putCard", "PUT", "/v1/cards/CARD", {"driver_id": "dora"})
    client.ask("listCards", "GET", f"/v1/cards?{_PAGE}")
    client.ask("listCards none", "GET", f"/v1/cards?{_PAGE}&q=nobody")
    client.ask("listStations", "GET", "/v1/stations")
    with connect(f"ws://127.0.0.1:{client.port}/ocpp/BOX", subprotocols=["ocpp1.6"], max_size=None) as station:

        def message(label: str, payload: Json) -> Json:
            return client.measure(f"OCPP {label}", lambda: _call(station, label.partition(" ")[0], payload))

        now_ms = int(time.time() * 1000)
        began_ms = now_ms - int(_MONTH_S * 1000 * client.share)
        count = int(MESSAGE_BYTES_MAX // 80 * client.share)
        readings = [
            {"timestamp": _iso(began_ms + (now_ms - began_ms) * at // count), "sampledValue": [{"value": str(20 * at)}]}
            for at in range(1, count)
        ]
        message("BootNotification", {"chargePointVendor": "V", "chargePointModel": "M"})
        message("Authorize", {"idTag": "CARD"})
        begin = {"connectorId": 1, "idTag": "CARD", "meterStart": 0, "timestamp": _iso(began_ms)}
        charge = {"transactionId": message("StartTransaction", begin)["transactionId"]}
        message("MeterValues of 4 MiB", {"connectorId": 1, **charge, "meterValue": readings[:-1]})
        message("MeterValues after a month", {"connectorId": 1, **charge, "meterValue": readings[-1:]})
        message("StatusNotification", {"connectorId": 1, "status": "SuspendedEV", "errorCode": "NoError"})
        end = {
            "reason": "EVDisconnected",
            "meterStop": 20 * count,
            "timestamp": _iso(now_ms),
            "transactionData": readings,
        }
        message("StopTransaction of 4 MiB", charge | end)
        message("DataTransfer of 4 MiB", {"vendorId": "V", "data": "x" * (MESSAGE_BYTES_MAX - 200)})
        for number in (1, 2):
            _call(
                station,
                "StopTransaction",
                {"transactionId": 900 + number, "meterStop": number, "timestamp": _iso(now_ms)},
            )
    session = client.send("GET", "/v1/sessions?driver_id=dora")["items"][0]["id"]
    client.ask("getReadings", "GET", f"/v1/sessions/{session}/readings")
    client.ask("getSignedValues", "GET", f"/v1/sessions/{session}/signed-values")
    reports = client.ask("getStation", "GET", "/v1/stations/BOX")["unassigned"]
    path = f"/v1/stations/BOX/unassigned/{reports[0]['number']}"
    assignment = BODIES["assignUnassigned"]
    client.ask("assignUnassigned", "POST", f"{path}/assign", assignment | {"energy_wh": 1_000})
    client.ask("dismissUnassigned", "DELETE", path)
    client.ask("listStationEvents", "GET", "/v1/stations/BOX/events?limit=200")
    client.ask("listAllStationEvents", "GET", "/v1/station-events?limit=200")
    client.ask("listStationMessages", "GET", "/v1/stations/BOX/messages")
    client.ask("getStationUptime", "GET", "/v1/stations/BOX/uptime")
    client.ask("getConfiguration", "GET", "/v1/stations/BOX/configuration", status=409)
    client.ask(
        "changeConfiguration", "POST", "/v1/stations/BOX/configuration", BODIES["changeConfiguration"], status=409
    )
    client.ask("commandStation", "POST", "/v1/stations/BOX/commands", BODIES["commandStation"], status=409)
    client.ask("deleteCard", "DELETE", "/v1/cards/CARD")
    client.ask("deleteStation", "DELETE", "/v1/stations/BOX?force=true")


def _station_201(client: Client) -> None:
    client.send("PUT", "/v1/stations/BOX2", {"connectors": {"1": "server1.p6"}})
    with connect(f"ws://127.0.0.1:{client.port}/ocpp/BOX2", subprotocols=["ocpp2.0.1"], max_size=None) as station:
        _call(station, "BootNotification", {"chargingStation": {"vendorName": "V", "model": "M"}, "reason": "PowerUp"})
        now_ms = int(time.time() * 1000)
        count = int(MESSAGE_BYTES_MAX // 80 * client.share)
        values = [
            {"timestamp": _iso(now_ms - 1000 * (count - at)), "sampledValue": [{"value": at}]} for at in range(count)
        ]
        event = {"eventType": "Ended", "timestamp": _iso(now_ms), "triggerReason": "EVDeparted", "seqNo": 0}
        event |= {"transactionInfo": {"transactionId": "t"}, "evse": {"id": 1}, "meterValue": values}
        client.measure("OCPP TransactionEvent of 4 MiB", lambda: _call(station, "TransactionEvent", event))
        entry = {"component": {"name": "C"}, "variable": {"name": "V"}, "variableAttribute": [{}]}
        report = {"requestId": 1, "generatedAt": _iso(now_ms), "seqNo": 0, "reportData": [entry] * (count * 3 // 4)}
        client.measure("OCPP NotifyReport of 3 MiB", lambda: _call(station, "NotifyReport", report))


def _gossip(client: Client) -> None:
    """Publish another node's points, in messages as large as a node reads."""
    like = client.send("GET", "/v1/snapshot?after=server1.p9&limit=1")["items"][0]
    each = (Limits().gossip_bytes_max - 1_000) // len(json.dumps(like))
    messages = []
    for number in range(max(1, int(100 * client.share))):
        points = [like | {"id": f"far.p{number}-{at}", "node": "far"} for at in range(each)]
        head = {"type_": "node.points", "node": "far", "subject": "far", "epoch": 1, "ver": number + 1, "pointseq": 0}
        payload = encode_event(**head, now_ms=int(time.time() * 1000), data={"points": points, "points_hash": ""})
        messages.append((node_topic("recarga", "far", Kind.POINTS), payload, 1, False))

    def publish() -> None:
        multiple(messages, port=client.broker_port, hostname="127.0.0.1")
        for _ in range(600):
            if client.send("GET", f"/v1/points?node=far&limit=1&name={like['name'].replace(' ', '+')}")["items"]:
                return
            time.sleep(0.1)
        raise TimeoutError("the node doesn't list the points that were published")

    client.measure("gossip of 64 KiB", publish)


def _bills(client: Client) -> None:
    bill = client.send("GET", "/v1/bills?driver_id=dora")["items"][0]["id"]
    client.ask("getBill of a month", "GET", f"/v1/bills/{bill}")
    client.ask("getBill as a CDR", "GET", f"/v1/bills/{bill}?format=ocpi")
    client.ask("correctBill", "POST", f"/v1/bills/{bill}/corrections", BODIES["correctBill"])
    client.ask("listBills", "GET", f"/v1/bills?{_PAGE}")
    client.ask("listBills as CSV", "GET", "/v1/bills?format=csv")
    client.ask("listBills as CDRs", "GET", "/v1/bills?format=ocpi")
    client.ask("listCharges", "GET", f"/v1/charges?{_PAGE}")
    client.ask("listTotals", "GET", "/v1/totals")
    client.ask("getFigures", "GET", "/v1/figures?period=month")


def _partners(client: Client) -> None:
    """The partner only sends: it has no address, so this node has no bill of it to dispute."""
    terms = BODIES["putPartner"]
    path = "/v1/partners/server2"
    state = {
        "stamp": [1, 1],
        "terms": terms,
        "sent_key": "",
        "sent_month": "2026-12",
        "received": 0,
        "received_key": "",
    }
    client.send("POST", "/v1/partner-messages/Sync", {"message": state})
    client.ask("putPartner", "PUT", path, terms)
    bill = client.send("GET", "/v1/bills?driver_id=dora&current=true")["items"][0]["id"]
    client.send("POST", f"/v1/bills/{bill}/corrections", {"reason": "why", "driver_id": f"C{'B' * 19}@server2"})
    client.ask("takePartnerMessage with a month's bill", "POST", "/v1/partner-messages/Sync", {"message": state})
    card = {"message": {"bucket": 1, "blinded": "9" * 64}}
    client.ask("takePartnerMessage, the first card", "POST", "/v1/partner-messages/FindCard", card)
    client.ask("searchHeldPoints", "POST", "/v1/held-points", {"filters": {}, "after": "", "limit": 1_000})
    marks = {"kind": "register", "sender": "server2", "marks": list(range(1_000))}
    client.ask("takeHomeMessage", "POST", "/v1/home-messages", marks)
    month = client.ask("getStatement", "GET", "/v1/statements?partner=server2")["month"]
    bills = f"/v1/statements/bills?partner=server2&month={month}&side=receivable&format=ocpi"
    for label, read in (("listStatementBills", bills), ("listPartners", "/v1/partners"), ("getPartner", path)):
        client.ask(label, "GET", read)
    client.ask("getRoaming", "GET", "/v1/roaming")
    client.ask("disputeBill", "PUT", "/v1/statements/disputes/server2.b1", BODIES["disputeBill"], status=422)
    client.ask("withdrawDispute", "DELETE", "/v1/statements/disputes/server2.b1", status=422)
    client.ask("endPartner", "DELETE", path)


def _drivers(client: Client) -> None:
    client.ask("listDrivers", "GET", f"/v1/drivers?{_PAGE}")
    invited = client.ask("inviteDriver", "POST", "/v1/invitations", {"driver_id": "eva"})
    client.ask(
        "openInvitation", "POST", "/v1/invitations/open", {"code": invited["url"].rpartition("/")[2], "accept": True}
    )
    client.ask("signOutDevice", "DELETE", f"/v1/devices/{invited['id']}")
    client.ask("blockDriver", "POST", "/v1/blocks", {"driver_id": "eva", "blocked": True})
    said = [{"subject": f"driver:{number:032x}", "is_blocked": True, "at_ms": 1} for number in range(20)]
    client.ask("takeNotices", "POST", "/v1/driver-notices", {"items": list(map(json.dumps, said))})
    client.ask("listNotices", "GET", "/v1/driver-notices?for=server2")
    client.ask("exportDriverPage", "GET", "/v1/driver-data/pages?driver_id=ana&cursor=reservation")
    client.ask("exportDriver", "GET", "/v1/driver-data?driver_id=ana")
    client.ask("eraseDriver", "POST", "/v1/erasures", {"driver_id": "dora"})

    def wait_for_erasure() -> None:
        while client.send("GET", "/v1/erasures?driver_id=dora")["nodes"][0]["state"] == "working":
            time.sleep(0.1)

    client.measure("getErasure, until it is done", wait_for_erasure)


def _node(client: Client) -> None:
    reads = {
        "isAlive": "/healthz",
        "isReady": "/readyz",
        "getMetrics": "/metrics",
        "whoAmI": "/v1/session",
        "getCompany": "/v1/company",
        "listAlerts": "/v1/alerts",
        "listNodes": "/v1/nodes",
        "getAttested": "/v1/attested?of=server2",
        "getJournal": f"/v1/journal?{_PAGE}",
        "exportTable": "/v1/export/all",
        "getRealUse": "/v1/load-tests",
        "getActivity": "/v1/load-tests/activity",
        "watchEvents": "/v1/events?after_ver=0",
        "OpenAPI document": "/openapi.json",
    }
    for label, path in reads.items():
        client.ask(label, "GET", path)
    client.ask("signIn", "POST", "/v1/session", {})
    client.ask("signOut", "DELETE", "/v1/session")
    client.ask("putCompany", "PUT", "/v1/company", BODIES["putCompany"])
    client.ask("changeContact", "PATCH", "/v1/contacts/ana", BODIES["changeContact"])
    client.ask("getContact", "GET", "/v1/contacts/ana")
    client.ask("listContacts", "GET", "/v1/contacts")
    staff = "".join(
        f"{number},Driver {number},driver{number}@works.example,04AA{number:04}\n" for number in range(1_000)
    )
    client.ask(
        "previewDriverImport", "POST", "/v1/driver-imports/preview", f"staff no,name,email,card\n{staff}".encode()
    )
    client.ask("confirmClock", "POST", "/v1/clock/confirm", BODIES["confirmClock"])
    client.ask("testWebhooks", "POST", "/v1/webhooks/test")
    client.ask("ping", "POST", "/v1/ping", BODIES["ping"])
    client.ask("registerLoadTest", "PUT", "/v1/load-tests/1f3a9c02")
    client.ask("removeNode", "DELETE", "/v1/nodes/server9", status=404)
