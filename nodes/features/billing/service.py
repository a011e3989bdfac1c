"""Assembles the parts of a node's billing, and produces receipts and exports."""

from collections.abc import AsyncIterator, Sequence

import orjson

from nodes.actors.node_actor import NodeActor
from nodes.cluster.fan_out import FanOut
from nodes.domain.billing.bill import BillQuery, number_of
from nodes.domain.ids import owner_of
from nodes.domain.json_object import Json
from nodes.domain.tariffs.pricing import Tariff, read_tariff, simple_tariff, summary, summary_line, write_tariff
from nodes.features.billing import queries
from nodes.features.billing.cdr_export import CdrFormat, bill_from
from nodes.features.billing.corrections import UNKNOWN_BILL, BillOperator
from nodes.features.billing.csv_export import CsvFormat
from nodes.features.billing.figures import NetworkFigures
from nodes.features.billing.issuer import BillIssuer, FindTariff
from nodes.features.billing.lists import BillLists, ChargeLists, NodeMissing, bill_json
from nodes.features.billing.other_items import OtherItems
from nodes.features.site_power.registry import SiteRegistry
from nodes.features.stations.gateway import StationGateway
from nodes.features.stations.transactions.signatures import ocpi_signed_data
from nodes.ports import Store
from nodes.requests.actions import CallApi
from nodes.requests.principal import Caller
from nodes.requests.request import Ask, Request
from nodes.responses.problems import problem
from nodes.responses.response import Response
from nodes.store.queries import find_signed_values
from nodes.util.long_work import in_thread
from nodes.util.trusted_clock import TrustedClock

_ELEMENTS_AT_ONCE = 100
"""A tariff with more elements than this is described in a thread."""


class Billing:
    """A node's billing: ``issuer`` issues bills and ``operator`` corrects bills.

    ``lists``, ``charges`` and ``figures`` answer queries.
    """

    def __init__(
        self,
        node_actor: NodeActor,
        store: Store,
        clock: TrustedClock,
        sites: SiteRegistry,
        stations: StationGateway,
        find_tariff: FindTariff,
        fan_out: FanOut,
        ask: Ask,
    ) -> None:
        self.at_partners = OtherItems()
        self.issuer = BillIssuer(node_actor, store, clock, sites, find_tariff)
        self.operator = BillOperator(self.issuer, node_actor, store, stations, find_tariff)
        self.lists = BillLists(node_actor, store, fan_out, self.at_partners)
        self.charges = ChargeLists(node_actor, store, sites, fan_out, self.at_partners)
        self.figures = NetworkFigures(node_actor, store, fan_out)
        self._node_id = node_actor.config.node_id
        self._store = store
        self._stations = stations
        self._find_tariff = find_tariff
        self._ask = ask

    async def show(self, bill_id: str, driver_id: str | None, as_cdr: CdrFormat | None = None) -> Response:
        """Return a bill of this node with the tariff. If ``driver_id`` is given, other drivers' bills are not found."""
        found = await self._store.read(queries.list_bills, BillQuery(number=number_of(bill_id)))
        if not found or found[0][0].id != bill_id or driver_id not in (None, found[0][0].driver_id):
            return problem(UNKNOWN_BILL, f"there is no bill {bill_id}")
        bill = found[0][0]
        json = bill_json(*found[0])
        own = None if bill.tariff_id is None else await self._find_tariff(bill.tariff_id)
        return await self.receipt(json, own, as_cdr)

    async def receipt(self, json: Json, own: Tariff | None, as_cdr: CdrFormat | None) -> Response:
        """Return a bill of this node, or the copy of a partner's bill, with the tariff ``own``; or else the bill's
        CDR.
        """
        if as_cdr is not None:
            return Response(200, orjson.dumps(as_cdr.cdr(json, own, await self._signed_data(json, None))))
        bill = bill_from(json)
        tariff = own or simple_tariff(bill.price_per_kwh_minor, bill.currency)
        json["tariff"] = await in_thread(_described, tariff, is_long=len(tariff.elements) > _ELEMENTS_AT_ONCE)
        is_of_station = bill.session_id is not None and bill.place.station_id is not None
        json["signed_values"] = f"/v1/sessions/{bill.session_id}/signed-values" if is_of_station else None
        return Response(200, orjson.dumps(json))

    async def export(
        self, query: BillQuery, node_ids: Sequence[str], caller: Caller | None, form: CsvFormat | CdrFormat
    ) -> AsyncIterator[bytes]:
        """Yield a file with all bills matching a filter, in parts.

        Raises ``NodeMissing``, mostly before the first part.
        """
        tariffs: dict[str | None, Tariff | None] = {None: None}
        before = form.header() if isinstance(form, CsvFormat) else b"["
        separator = b"\n"
        async for bills in self.lists.all(query, node_ids, caller):
            if isinstance(form, CsvFormat):
                yield before + form.rows(bills)
            else:
                parts = [before]
                for bill in bills:
                    if bill["tariff_id"] not in tariffs:
                        tariffs[bill["tariff_id"]] = await self._tariff_of(bill, caller)
                    cdr = form.cdr(bill, tariffs[bill["tariff_id"]], await self._signed_data(bill, caller))
                    parts += separator, orjson.dumps(cdr)
                    separator = b",\n"
                yield b"".join(parts)
            before = b""
        yield before if isinstance(form, CsvFormat) else before + b"\n]\n"

    async def _tariff_of(self, bill: Json, caller: Caller | None) -> Tariff | None:
        if owner_of(bill["id"]) == self._node_id:
            return await self._find_tariff(bill["tariff_id"])
        if copy := await self.at_partners.receipt(bill["id"], None):
            return copy[1]
        shown = await self._at_owner(bill, "json", caller)
        tariff = read_tariff(shown["tariff"]["tariff"], is_foreign=True).tariff
        assert tariff is not None, f"{bill['id']} has an invalid tariff"
        return tariff

    async def _signed_data(self, bill: Json, caller: Caller | None) -> Json | None:
        """Return the signed meter values of a bill in OCPI's form, if any.

        Signed values name the session's card, so a bill given to another driver has none. Nor has the copy of a
        partner's bill.
        """
        station_id = bill["place"]["station_id"]
        is_moved = "via" in bill or (bill["corrections"] or {}).get("driver_id")
        if bill["session_id"] is None or station_id is None or is_moved:
            return None
        if owner_of(bill["id"]) != self._node_id:
            return (await self._at_owner(bill, "ocpi", caller)).get("signed_data")
        if not (values := await self._store.read(find_signed_values, bill["session_id"])):
            return None
        station = self._stations.registry.find(station_id)
        return await in_thread(ocpi_signed_data, values, () if station is None else station.meter_keys)

    async def _at_owner(self, bill: Json, form: str, caller: Caller | None) -> Json:
        owner = owner_of(bill["id"])
        path = f"/v1/bills/{owner}.b{bill['number']}?format={form}"
        response = await self._ask(Request(owner, CallApi("GET", path), caller=caller))
        if response.status != 200:
            raise NodeMissing(owner, response)
        shown: Json = response.json()
        return shown


def _described(tariff: Tariff) -> Json:
    return {"line": summary_line(tariff), "summary": summary(tariff), "tariff": write_tariff(tariff)}
