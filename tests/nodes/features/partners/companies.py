"""Companies that share no key, their agreements, and their stations."""

import json
from collections.abc import AsyncGenerator
from contextlib import asynccontextmanager
from dataclasses import replace
from datetime import UTC, datetime
from itertools import count

from websockets.asyncio.client import connect

from nodes.domain.billing.bill import BillCause, BillQuery
from nodes.features.billing import queries
from nodes.requests.principal import Role
from tests.nodes.features.drivers.companies import Companies
from tests.nodes.running import POINT
from tests.support.waiting import until

A = "server1"
B = "server2"
C = "server3"
NOT_VOUCHED = "the driver's company hasn't vouched for it"
_SERIAL = count()


def operator(net: Companies, node_id):
    return net.operator(node_id, at=node_id)


def driver(net: Companies, name, home=A):
    return net.caller(net.token(Role.DRIVER, name, home), home)


async def ok(sending, status=200):
    reply = await sending
    assert reply.status == status, reply.body
    return reply.body


async def put(net, at, partner, *, accept=True, send=True, **more):
    body = {"accept_drivers": accept, "send_drivers": send, **more}
    return await ok(operator(net, at).send("PUT", f"/v1/partners/{partner}", body))


async def agree(net, one=A, other=B, **more):
    await put(net, one, other, **more)
    await put(net, other, one, **more)


async def new_point(net, owner=B, **more):
    """Return the id of a point that no other test uses."""
    body = {"id": f"p{next(_SERIAL)}", **POINT, **more}
    return (await ok(operator(net, owner).send("POST", "/v1/points", body), 201))["id"]


async def charge(net, who, point_id, energy_wh=10_000):
    """Start by app, and have the owner's meter report the end. Returns the session."""
    key = f"start-{next(_SERIAL)}"
    session = await ok(who.send("POST", f"/v1/points/{point_id}/start", {}, Idempotency_Key=key), 201)
    await report(net, session, "stop", energy_wh)
    await settled(net)
    return session


async def report(net, session, what, energy_wh):
    """Have the owner report a reading, of a session that seems to have begun long enough ago for it."""
    owner = session["id"].partition(".")[0]
    if running := net.nodes[owner].actor.point(session["point_id"]).session:
        running.started_ms -= 3_600_000
    await ok(operator(net, owner).send("POST", f"/v1/sessions/{session['id']}/{what}", {"energy_wh": energy_wh}))


async def settled(net):
    await until(lambda: all(node.partners.exchange.is_idle for node in net.nodes.values()))


async def statement(net, at, partner, month=None):
    query = f"&month={month}" if month else ""
    return await ok(operator(net, at).get(f"/v1/statements?partner={partner}{query}"))


async def statement_bills(net, at, partner, side, more=""):
    month = (await statement(net, at, partner))["month"]
    return await ok(operator(net, at).get(f"/v1/statements/bills?partner={partner}&month={month}&side={side}{more}"))


def brl(incl_minor, bills):
    return [{"currency": "BRL", "incl_minor": incl_minor, "bills": bills}]


class Station:
    """A bare connection of OCPP 1.6, which accepts all of the node's calls."""

    def __init__(self, connection, point_id):
        self.point_id = point_id
        self.calls = {}
        self._connection = connection

    async def call(self, action, **payload):
        await self._connection.send(json.dumps([2, str(next(_SERIAL)), action, payload]))
        while (frame := await self._receive())[0] == 2:
            pass
        assert frame[0] == 3, frame
        return frame[2]

    async def called(self, action):
        while action not in self.calls:
            await self._receive()
        return self.calls.pop(action)

    async def show(self, id_tag):
        return (await self.call("Authorize", idTag=id_tag))["idTagInfo"]

    async def charge(self, id_tag, energy_wh=5_000):
        """Charge whatever the node says of the card, and return that."""
        start_wh = 100_000 * next(_SERIAL)
        both = {"idTag": id_tag, "timestamp": datetime.now(UTC).isoformat()}
        begun = await self.call("StartTransaction", **both, connectorId=1, meterStart=start_wh)
        await self.call("StopTransaction", **both, transactionId=begun["transactionId"], meterStop=start_wh + energy_wh)
        return begun["idTagInfo"]["status"]

    async def _receive(self):
        frame = json.loads(await self._connection.recv())
        if frame[0] == 2:
            self.calls[frame[2]] = frame[3]
            await self._connection.send(json.dumps([3, frame[1], {"status": "Accepted"}]))
        return frame


@asynccontextmanager
async def station(net, owner=B) -> AsyncGenerator[Station]:
    point_id = await new_point(net, owner)
    name = f"CP{next(_SERIAL)}"
    password = "a-password-of-the-station"
    body = {"registration": "ACCEPTED", "connectors": {"1": point_id}, "password": password}
    assert (await operator(net, owner).send("PUT", f"/v1/stations/{name}", body)).status < 300
    url = net.nodes[owner].url.replace("http://", f"ws://{name}:{password}@")
    async with connect(f"{url}/ocpp/{name}", subprotocols=["ocpp1.6"]) as connection:
        made = Station(connection, point_id)
        await made.call("BootNotification", chargePointVendor="v", chargePointModel="m")
        await made.call("StatusNotification", connectorId=1, errorCode="NoError", status="Available")
        yield made


async def books(net, month=None):
    """Return what B is owed and what A owes, each with what is disputed."""
    of_home = await statement(net, A, B, month)
    of_owner = await statement(net, B, A, month)
    assert of_owner["disputed_receivable"] == of_home["disputed_payable"]
    return of_owner["receivable"], of_home["payable"], of_home["disputed_payable"]


async def correct(net, bill_id, **changes):
    body = {"reason": "why", **changes}
    return await ok(operator(net, B).send("POST", f"/v1/bills/{bill_id}/corrections", body), 201)


async def alerts(net, at=A):
    return [(each["kind"], each["subject"]) for each in (await ok(operator(net, at).get("/v1/alerts")))["items"]]


async def reasons(net):
    """Return the dispute of each bill that A has of B."""
    return [each["dispute"] for each in (await statement_bills(net, A, B, "payable"))["items"]]


async def last_bill(net):
    await net.nodes[B].actor.flushed()
    return (await net.nodes[B].store.read(queries.list_bills, BillQuery()))[0][0]


def issue(net, bill, former=None, **changes):
    """Have B issue a changed copy of a bill: in place of a former one, or else as one more charge."""
    another = {} if former else {"session_id": f"{bill.point_id}.s1-{next(_SERIAL)}00", "reservation_id": None}
    cause = BillCause.CORRECTION if former else BillCause.SESSION
    return net.nodes[B].billing.issuer.issue(replace(bill, **another | changes), cause, former)[1]
