"""An operator who publishes tariffs, reads, corrects and refunds bills, and assigns energy, through the nodes' API.

The operator's requests and the bills received go into the run's ``bills.jsonl`` (``sim.audit.billing.bill_rows``).
"""

import asyncio
from datetime import datetime, timedelta
from itertools import count
from pathlib import Path
from random import Random
from urllib.parse import urlencode
from zoneinfo import ZoneInfo

import orjson
from simpy.events import Event

from nodes.cluster.peers.http_encoding import HttpRequest
from nodes.domain.history.erasure import UNKNOWN_DRIVER
from nodes.domain.ids import owner_of
from nodes.node import Node
from nodes.responses.response import Response
from sim.city.city import City
from sim.engine.randomness import Randomness
from sim.records.history import Json
from sim.scenario.schema import Scenario
from sim.worlds.virtual.feature import VirtualFeature
from sim.worlds.virtual.node_adapter import ApiAdapter
from sim.worlds.virtual.received import ReceivedLog
from sim.worlds.virtual.world import VirtualWorld

_RESPONSE_S = 10.0
_ATTEMPTS = 3
_BILLS_READ = 30
_DIMENSIONS = ("FLAT", "ENERGY", "TIME", "PARKING_TIME")
_STEPS = (0, 1, 1, 60, 300, 500)
_GROUPS_SHARE = 0.4
"""Share of the known drivers that a new version of a group contains."""


class _Api(ApiAdapter):
    """A node's routes, without middleware."""

    def __init__(self, node: Node) -> None:
        from fastapi import FastAPI  # which most virtual runs don't need

        from nodes.api import errors
        from nodes.api.request_handler import RequestHandler
        from nodes.runtime.application import api_routes

        self.node = node
        self._app = FastAPI(openapi_url=None)
        errors.install(self._app)
        handler = RequestHandler(node, None)
        self._app.router.routes.extend(api_routes(node, handler))

    async def call(self, method: str, path: str, body: Json | None) -> Response:
        content = b"" if body is None else orjson.dumps(body)
        return await self._send(HttpRequest(method, path, {"Content-Type": "application/json"}, content))


class BillingOperator(VirtualFeature):
    """A simulated operator who acts ``virtual.billing_acts_per_hour`` times an hour on average while vehicles arrive.

    Each act begins by reading bills.
    """

    def __init__(self, scenario: Scenario, city: City, world: VirtualWorld, received: ReceivedLog) -> None:
        self._log = bytearray()
        self._scenario = scenario
        self._city = city
        self._loop = world.loop
        self._hosts = world.hosts
        self._received = received
        self._rng = Randomness(scenario.seed).stream("billing_operator")
        self._apis: dict[str, _Api] = {}
        self._shown: dict[str, Json] = {}
        self._drivers: dict[str, None] = {}
        self._reasons = count(1)

    def start_operators(self) -> list[Event]:
        """Start the operator's acts."""
        return [self._loop.event_of(self._run())]

    def write_logs(self, folder: Path) -> None:
        """Write ``bills.jsonl``, for the audit."""
        (folder / "bills.jsonl").write_bytes(self._log)

    async def _run(self) -> None:
        """Act until the scenario's duration is over. An exception in a route ends the run."""
        rng = self._rng
        loop = asyncio.get_running_loop()
        per_s = self._scenario.virtual.billing_acts_per_hour / 3_600
        until_s = self._scenario.time.duration_s
        acts = (self._publish, self._regroup, self._correct, self._assign, self._read_as_driver)
        while per_s and loop.time() + (pause_s := rng.expovariate(per_s)) < until_s:
            await asyncio.sleep(pause_s)
            node_id = rng.choice(self._city.node_ids)
            for bill in await self._items(node_id, f"/v1/bills?limit={_BILLS_READ}"):
                self._show(bill)
            await rng.choices(acts, (2, 1, 3, 2, 1))[0](node_id)

    async def _publish(self, node_id: str) -> None:
        """Replace a tariff, and assign the tariff to a point, because a new price per kWh removes a point's tariff."""
        if not (tariffs := await self._items(node_id, "/v1/tariffs")):
            return
        rng = self._rng
        host = self._hosts[node_id]
        former = rng.choice(tariffs)
        now = datetime.fromtimestamp(host.clock.now_ms() / 1000, ZoneInfo(self._scenario.time.time_zone or "UTC"))
        body = _random_tariff(rng, now) | {"currency": former["currency"], "groups": former["groups"]}
        if made := await self._ask(node_id, "PUT", f"/v1/tariffs/{former['name']}", body):
            self._write("tariff", id=made["id"], ver=self._apis[node_id].node.actor.journal.durable_ver)
        point = rng.choice(self._city.points)
        await self._ask(point.id.partition(".")[0], "PATCH", f"/v1/points/{point.id}", {"tariff": former["name"]})

    async def _regroup(self, node_id: str) -> None:
        for group in await self._items(node_id, "/v1/groups"):
            self._drivers.update(dict.fromkeys(group["drivers"]))
            drivers = [driver_id for driver_id in self._drivers_at(node_id) if self._rng.random() < _GROUPS_SHARE]
            if made := await self._ask(node_id, "PUT", f"/v1/groups/{group['name']}", {"drivers": drivers}):
                at_s = asyncio.get_running_loop().time()
                self._write("group", node=node_id, name=made["name"], version=made["version"], at_s=at_s)

    async def _correct(self, node_id: str) -> None:
        """Correct or refund a bill, which may have been replaced meanwhile."""
        if (bill := self._some_bill(node_id)) is None:
            return
        rng = self._rng
        changes: tuple[Json, ...] = (
            {"energy_wh": rng.randint(0, 2 * bill["energy_wh"] + 500)},
            {"driver_id": rng.choice(self._drivers_at(node_id) or ["stranger"])},
            {"refund_minor": rng.randint(1, max(1, bill["incl_minor"]))},
            {"is_free": True},
            {"revokes_refunds": True},
        )
        asked = rng.choice(changes)
        body = {"refund_all": True} if "is_free" in asked else asked
        if "driver_id" in asked:
            asked = asked | {"has_own_refunds": True}  # tells the audit that the former driver's refunds don't apply
        await self._issue(node_id, f"/v1/bills/{bill['id']}/corrections", body, asked)

    async def _assign(self, node_id: str) -> None:
        """Bill a station's unassigned energy report to a driver, or add the report to a session's bill."""
        stations = await self._items(node_id, "/v1/stations")
        reports = [(station["id"], report) for station in stations for report in station["unassigned"]]
        if not reports or (bill := self._some_bill(node_id)) is None:
            return
        station_id, report = self._rng.choice(reports)
        energy_wh = report["energy_wh"] or self._rng.randint(1, 5_000)
        is_added = bill["session_id"] is not None and bill["place"]["station_id"] == station_id
        if not is_added and "@" in bill["driver_id"]:
            return  # the driver's company hasn't authorized that, and would refuse it
        payer = {"session_id": bill["session_id"]} if is_added else {"driver_id": bill["driver_id"]}
        asked = {"assigned_wh": energy_wh} | ({} if is_added else payer)
        path = f"/v1/stations/{station_id}/unassigned/{report['number']}/assign"
        await self._issue(node_id, path, payer | {"energy_wh": energy_wh}, asked)

    async def _read_as_driver(self, node_id: str) -> None:
        """Read a driver's bills and a quote, in which P12 then searches for others' data."""
        people = [driver_id for driver_id in self._drivers_at(node_id) if not driver_id.startswith(UNKNOWN_DRIVER)]
        driver_id = self._rng.choice([*people, "stranger"])
        point = self._rng.choice(self._city.points)
        query = urlencode({"driver_id": driver_id})
        paths = [f"/v1/bills?{query}", f"/v1/points/{point.id}/quote?{query}"]
        if self._city.companies is not None:  # without a token, the node would ask other companies by name
            paths = [f"{paths[0]}&node={node_id}"]
        for path in paths:
            if body := await self._ask(node_id, "GET", path):
                self._received.on_body(node_id, driver_id, orjson.dumps(body))
                for bill in body.get("items", ()):
                    self._show(bill)

    def _drivers_at(self, node_id: str) -> list[str]:
        """Return the drivers seen on bills so far; with companies, only the drivers of the node's own company."""
        if (companies := self._city.companies) is None:
            return [
                driver for driver in self._drivers if "@" not in driver
            ]  # a pass is a party's consent to one charge
        return [driver for driver in self._drivers if companies.homes.get(driver) is companies.of_node[node_id]]

    def _some_bill(self, node_id: str) -> Json | None:
        """Return a random bill among the last bills seen from a node, or None."""
        bills = [bill for bill in self._shown.values() if bill["id"].startswith(f"{node_id}.") and not bill["credits"]]
        return self._rng.choice(bills[-_BILLS_READ:]) if bills else None

    async def _issue(self, node_id: str, path: str, body: Json, asked: Json) -> None:
        """Request a new bill. Half of the requests are sent again, as if the response was lost."""
        reason = f"complaint {next(self._reasons)}"
        self._write("correction", reason=reason, asked=asked)
        for _ in range(self._rng.randint(1, 2)):
            issued = await self._ask(node_id, "POST", path, body | {"reason": reason})
            for bill in filter(None, (issued or {}).values()):
                self._show(bill)

    def _show(self, bill: Json) -> None:
        if bill.get("via"):  # a home's copy has a name, which the operator of the bill's owner must not use
            companies = self._city.companies
            is_rewritten = companies is not None and companies.of_node[owner_of(bill["id"])].has_proxy
            if not is_rewritten:  # P14 checks these, and P9 would compare them with the owner's
                self._write("bill", bill=bill)
        elif self._shown.get(bill["id"]) != bill:
            self._shown[bill["id"]] = bill
            self._drivers[bill["driver_id"]] = None
            self._write("bill", bill=bill)

    async def _items(self, node_id: str, path: str) -> list[Json]:
        items: list[Json] = (await self._ask(node_id, "GET", path) or {}).get("items", [])
        return items

    async def _ask(self, node_id: str, method: str, path: str, body: Json | None = None) -> Json | None:
        """Return the body of a successful response. A request without a decision is repeated a few times."""
        for _ in range(_ATTEMPTS):
            host = self._hosts[node_id]
            if host.is_listening and host.node is not None:
                if node_id not in self._apis or self._apis[node_id].node is not host.node:
                    self._apis[node_id] = _Api(host.node)
                task = host.spawn(self._apis[node_id].call(method, path, body))
                await asyncio.wait([task], timeout=_RESPONSE_S)
                response = task.result() if task.done() and not task.cancelled() else None
                is_replaced = self._hosts[node_id] is not host  # the former machine's database is given up
                if response is not None and response.status < 429 and not is_replaced:
                    return response.json() if response.status < 300 else None
            await asyncio.sleep(_RESPONSE_S)
        return None

    def _write(self, kind: str, **members: object) -> None:
        self._log += orjson.dumps({"type": kind, **members}, option=orjson.OPT_APPEND_NEWLINE)


def _random_tariff(rng: Random, now: datetime) -> Json:
    """Return a tariff in OCPI's form whose prices change within the next charges."""

    def soon() -> str:
        return f"{now + timedelta(minutes=rng.randint(1, 60)):%H:%M}"

    def element(dimensions: tuple[str, ...], restrictions: Json) -> Json:
        components = [
            {"type": dimension, "price": rng.randint(0, 9_999) / (1_000 if "TIME" in dimension else 10_000)}
            | {"step_size": rng.choice(_STEPS), "vat": rng.choice((0, 5.5, 19))}
            for dimension in dimensions
            if dimension == dimensions[1] or rng.random() < 0.7
        ]
        return {"price_components": components, "restrictions": restrictions}

    restrictions: list[Json] = [
        {"start_time": soon()},
        {"end_time": soon()},
        {
            "day_of_week": [
                ("MONDAY", "TUESDAY", "WEDNESDAY", "THURSDAY", "FRIDAY", "SATURDAY", "SUNDAY")[now.weekday()]
            ]
        },
        {"start_date": f"{now + timedelta(days=1):%Y-%m-%d}"},
        {rng.choice(("min_kwh", "max_kwh")): rng.randint(1, 40) / 10},
        {rng.choice(("min_duration", "max_duration")): rng.randint(1, 1_800)},
        {rng.choice(("min_power", "max_power")): rng.choice((4, 8, 15))},
        {"min_current": rng.choice((17, 33))},
    ]
    elements = [element(_DIMENSIONS, restriction) for restriction in (*rng.sample(restrictions, rng.randint(0, 3)), {})]
    reserved = rng.sample(("RESERVATION", "RESERVATION_EXPIRES"), rng.randint(0, 2))
    elements += [element(("FLAT", "TIME"), {"reservation": kind}) for kind in reserved]
    limits = rng.choice(
        ({}, {"min_price": {"before_taxes": 1.5}}, {"max_price": {"before_taxes": 4, "after_taxes": 4.5}})
    )
    idle = {"after_min": rng.choice((0, 2, 10))}
    return {"elements": elements, "tax_included": rng.choice(("YES", "NO", "N/A")), "idle": idle, **limits}
