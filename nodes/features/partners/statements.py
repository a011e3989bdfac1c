"""Monthly statements between two partners, and drivers' view of the copies of partners' bills."""

from collections import defaultdict
from collections.abc import Iterable, Sequence

from nodes.domain.json_object import Json
from nodes.domain.partners.bills import PartnerBill, in_force
from nodes.features.partners import queries
from nodes.features.partners.agreements import Agreements
from nodes.features.partners.books import Books, dispute_version
from nodes.features.partners.contracts import Contracts
from nodes.features.partners.exchange import Exchange
from nodes.features.partners.notes import notes_json
from nodes.features.partners.queries import Side
from nodes.features.partners.totals import Comparisons
from nodes.ports import Store


class Statements:
    """Builds statements and lists of bills from the books."""

    def __init__(
        self,
        store: Store,
        agreements: Agreements,
        contracts: Contracts,
        books: Books,
        exchange: Exchange,
        comparisons: Comparisons,
    ) -> None:
        self._store = store
        self._agreements = agreements
        self._contracts = contracts
        self._books = books
        self._exchange = exchange
        self._comparisons = comparisons

    async def read(self, node_id: str, month: str | None) -> Json:
        """Return a statement, after an exchange with the partner. ``month`` defaults to the running month."""
        await self._exchange.catch_up(node_id, month)
        running = self._agreements.running_month(node_id)
        partner = self._agreements.get(node_id)
        month = month or running
        statement: Json = {"partner": node_id, "month": month}
        for name, open_month in (("receivable", running), ("payable", partner.received_month)):
            rows = await self._books.read_long(queries.list_amounts, Side(node_id, name == "payable", month))
            statement[name] = _totals((row.currency, row.incl_minor) for row in rows if not row.is_refused)
            disputed = [row for row in rows if row.dispute is not None]
            statement[f"disputed_{name}"] = _totals((row.currency, row.incl_minor) for row in disputed)
            statement[f"is_{name}_closed"] = month < open_month
        if partner.is_outside:
            statement["receivable_by_provider"] = await self._by_provider(Side(node_id, False, month))
        return statement | notes_json(self._agreements.notes(node_id) + self._comparisons.notes(node_id, month))

    async def _by_provider(self, side: Side) -> dict[str, list[Json]]:
        amounts: dict[str, list[tuple[str, int]]] = defaultdict(list)
        for row in await self._books.read_long(queries.list_amounts_by_provider, side):
            amounts[row.owner].append((row.currency, row.incl_minor))
        return {provider: _totals(amounts[provider]) for provider in sorted(amounts)}

    async def page(self, side: Side, offset: int, limit: int) -> list[tuple[Json, Json | None]]:
        """Return some of a statement's bills, each with its tariff."""
        return await self.shown(await self._books.read_long(queries.list_side, side, offset, limit))

    async def of_driver(self, driver_id: str | None) -> list[tuple[Json, bool]]:
        """Return the copies of a driver's bills and credits, even refused ones, each with whether it is in force."""
        contract_ids = [contract.id for contract in self._contracts.of(driver_id).values()]
        copies = await self._store.read_long(queries.list_copies, contract_ids) if contract_ids else []
        current = {copy.id for copy in in_force(copies)}
        shown = await self.shown(copies)
        return [(bill, copy.id in current) for copy, (bill, _) in zip(copies, shown, strict=True)]

    async def find(self, bill_id: str) -> tuple[Json, Json | None] | None:
        """Return the copy of a partner's bill, with its tariff."""
        if (copy := await self._store.read(queries.find_copy, bill_id)) is None:
            return None
        return (await self.shown([copy]))[0]

    async def shown(self, rows: Sequence[PartnerBill]) -> list[tuple[Json, Json | None]]:
        """Return rows as bills with their tariffs. In a copy, the driver's name replaces the contract's id."""
        documents = await self._books.documents(rows)
        replacements = await self._replacements(rows)
        for row, (bill, _) in zip(rows, documents, strict=True):
            contract = self._contracts.by_id.get(row.contract_id)
            bill["driver_id"] = row.contract_id if contract is None else contract.driver_id
            bill |= {"contract_id": row.contract_id, "dispute": row.dispute, "is_refused": row.is_refused}
            bill["dispute_version"] = dispute_version(row)
            bill["replaced_by"] = replacements.get(row.id)
        return documents

    async def _replacements(self, rows: Sequence[PartnerBill]) -> dict[str, str]:
        """Map the id of each corrected row to the id of the bill that replaces it."""
        related = await self._store.read_long(queries.list_of_same_charges, rows) if rows else []
        corrected = {row.booking_id for row in related if row.credits is not None}
        related = [row for row in related if row.booking_id in corrected]
        documents = await self._books.documents(related)
        # The key includes the booking, because a restored owner uses the ids of bills again.
        successors = {}
        for row, (bill, _) in zip(related, documents, strict=True):
            successors[row.booking_id, bill["replaces"]] = row.bill_id
        replacements = {}
        for row in rows:
            key = row.booking_id, row.bill_id
            if key in successors:
                replacements[row.id] = successors[key]
        return replacements


def _totals(amounts: Iterable[tuple[str, int]]) -> list[Json]:
    by_currency: dict[str, list[int]] = defaultdict(list)
    for currency, incl_minor in amounts:
        by_currency[currency].append(incl_minor)
    return [
        {"currency": currency, "incl_minor": sum(amounts_minor), "bills": len(amounts_minor)}
        for currency, amounts_minor in sorted(by_currency.items())
    ]
