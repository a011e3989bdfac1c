"""A driver's bills and charges at partners, which the driver's home node merges into every list."""

import asyncio
from collections.abc import Iterable
from dataclasses import replace
from functools import cache, partial

from pydantic import TypeAdapter

from nodes.cluster.fan_out import FanOut, Gathered, Question, api_get
from nodes.domain.billing.bill import BillQuery
from nodes.domain.billing.charges import Charge, ChargeQuery, ChargeStatus, charge_of
from nodes.domain.ids import is_session_id, owner_of
from nodes.domain.json_object import Json
from nodes.domain.partners.contract import Contract
from nodes.domain.tariffs.pricing import Tariff
from nodes.features.billing.cdr_export import bill_from
from nodes.features.partners.contracts import caller_under
from nodes.features.partners.publications import tariff_from
from nodes.features.partners.service import Partners
from nodes.requests.principal import Caller
from nodes.responses.record_json import record_json
from nodes.responses.response import Response

_adapter = cache(TypeAdapter)


class PartnerItems:
    """Provides a driver's bills and charges at partners.

    Bills come from the home's copies, so the partner needn't be up. The partner is asked only for charges without a
    bill. Each item names the home in ``via``. No item has a card, because a partner's bill doesn't name the card.
    """

    def __init__(self, node_id: str, partners: Partners, fan_out: FanOut, wait_ms: int) -> None:
        self._via = {"via": node_id}
        self._partners = partners
        self._fan_out = fan_out
        self._wait_ms = wait_ms

    def covers(self, owner: str, query: BillQuery, caller: Caller | None) -> bool:
        """Whether a driver's items at the node ``owner`` are served by the nodes of the driver's own company."""
        is_stranger = caller is not None and not caller.principal.is_for(owner)
        return is_stranger and query.driver_id is not None and owner in self._partners.agreements.partners

    async def bills(self, query: BillQuery) -> list[Json]:
        """Return the driver's bills at partners that match a query's filters."""
        copies = await self._partners.statements.of_driver(query.driver_id)
        time = "ended_ms" if query.is_by_end else "issued_ms"
        owed = _owed(copies, is_current=query.is_current)
        return [bill | self._via for bill in owed if _fits(bill, bill[time], query)]

    async def receipt(self, bill_id: str, driver_id: str | None) -> tuple[Json, Tariff | None] | None:
        """Return a bill with its tariff, if the bill is that driver's.

        Without a driver, return any bill, even refused.
        """
        if (found := await self._partners.statements.find(bill_id)) is None:
            return None
        bill, tariff = found
        is_theirs = driver_id is None or (bill["driver_id"] == driver_id and not bill["is_refused"])
        return (bill | self._via, tariff_from(tariff)) if is_theirs else None

    async def charges(self, query: ChargeQuery) -> tuple[list[Json], list[Json]]:
        """Return the charges that match a query's filters, and the ``missing`` entries of unresponsive partners."""
        if not (contracts := self._partners.contracts.of(query.bills.driver_id)):
            return [], []
        asked = [node_id for node_id in self._fan_out.nodes_of(None) if node_id in contracts]
        recent = await asyncio.gather(*(self._recent(contracts[node_id]) for node_id in asked))
        gathered: Gathered[list[Charge]] = Gathered.of(dict(zip(asked, recent, strict=True)))
        copies = await self._partners.statements.of_driver(query.bills.driver_id)
        billed = {bill["session_id"] for bill, _ in copies}
        found = [record_json(charge) for part in gathered.parts.values() for charge in part if charge.id not in billed]
        found += (record_json(charge_of(bill_from(bill_json))) for bill_json in _owed(copies, is_current=True))
        fitting = (charge for charge in found if _fits(charge, charge["ended_ms"] or query.now_ms, query.bills))
        return [
            charge | self._via for charge in fitting if not (query.is_running and charge["ended_ms"])
        ], gathered.missing

    async def _recent(self, contract: Contract) -> list[Charge] | Response:
        call = api_get("/v1/charges", totals=False)
        caller = caller_under(contract.id, contract.partner)
        question = Question(caller, _nothing, call, partial(_unbilled, contract.driver_id))
        return await self._fan_out.ask(contract.partner, question, self._wait_ms)


async def _nothing() -> list[Charge]:
    return []


def _unbilled(driver_id: str, node_id: str, body: Json) -> list[Charge]:
    """Return a partner's sessions as unbilled charges, which is how they count until their bills have arrived."""
    known = tuple(ChargeStatus)  # a later version may have further reasons why a charge has no bill yet
    items = [item if item["status"] in known else item | {"status": ChargeStatus.WAITING} for item in body["items"]]
    sessions = [charge for charge in _adapter(list[Charge]).validate_python(items) if is_session_id(charge.id)]
    return [
        replace(
            session,
            driver_id=driver_id,
            bill_id=None,
            status=ChargeStatus.WAITING if session.bill_id else session.status,
        )
        for session in sessions
        if owner_of(session.id) == node_id
    ]


def _owed(copies: list[tuple[Json, bool]], *, is_current: bool) -> Iterable[Json]:
    return (bill for bill, is_in_force in copies if not bill["is_refused"] and (is_in_force or not is_current))


def _fits(item: Json, at_ms: int, query: BillQuery) -> bool:
    filters = {
        name: getattr(query, name) for name in ("point_id", "session_id", "site_id", "id_tag", "driver_contains")
    }
    is_in_time = (query.from_ms or 0) <= at_ms and (query.until_ms is None or at_ms < query.until_ms)
    return is_in_time and all(value in (None, item.get(name)) for name, value in filters.items())
