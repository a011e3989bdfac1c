"""The bills between this node and its partners: entries of its own, copies of theirs, and disputes."""

import asyncio
from collections.abc import Awaitable, Callable, Mapping, Sequence
from dataclasses import replace

import orjson

from nodes.domain.billing.bill import Bill
from nodes.domain.ids import owner_of
from nodes.domain.partners import bills
from nodes.domain.partners.bills import PartnerBill
from nodes.domain.partners.contract import home_of
from nodes.domain.tariffs.pricing import Tariff, read_tariff, write_tariff
from nodes.partners import queries
from nodes.partners.agreements import Agreements
from nodes.partners.bounds import TARIFF_BYTES_MAX
from nodes.partners.contracts import Contracts
from nodes.partners.disputes import Disputes
from nodes.partners.messages import REASON_CHARS_MAX, Entry
from nodes.ports import Clock, Query, Store, T, Ts
from nodes.responses.record_json import Json
from nodes.store.codec import json_text
from nodes.store.journal import Journal

FindTariff = Callable[[str], Awaitable[Tariff]]


def tariff_from(data: Json | None) -> Tariff | None:
    """Return a partner's tariff; None if there is none, or it can't be read."""
    try:
        is_small = data is not None and len(orjson.dumps(data)) <= TARIFF_BYTES_MAX
    except orjson.JSONEncodeError:  # too deep, or a number beyond 64 bits
        return None
    return read_tariff(data).tariff if is_small else None


class Books:
    """Only ``dispute`` of a stored row changes, and whether it is refused. ``_lock`` is held from reading one until then."""

    def __init__(
        self,
        journal: Journal,
        store: Store,
        clock: Clock,
        agreements: Agreements,
        contracts: Contracts,
        find_tariff: FindTariff,
        disputes: Disputes,
    ) -> None:
        self.disputes = disputes
        self.on_change: Callable[[str], None] = lambda _partner: None
        """Called with a partner that has something to hear."""
        self._journal = journal
        self._store = store
        self._clock = clock
        self._agreements = agreements
        self._contracts = contracts
        self._find_tariff = find_tariff
        self._lock = asyncio.Lock()

    async def read(self, query: Query[*Ts, T], *arguments: *Ts) -> T:
        """Run a query on all that has been written so far."""
        await self._journal.flushed()
        return await self._store.read(query, *arguments)

    async def read_long(self, query: Query[*Ts, T], *arguments: *Ts) -> T:
        """As ``read``, for a query that may take long."""
        await self._journal.flushed()
        return await self._store.read_long(query, *arguments)

    def enter(self, bill: Bill) -> None:
        """Enter a bill or credit of this node if it is for a partner's driver, in the bill's own transaction."""
        home = home_of(bill.driver_id)
        if home is not None and (partner := self._agreements.get(home)).own is not None:
            month = self._agreements.running_month(home)
            entry = bills.entry_of(bill, home, partner.sent + 1, month, is_payable=False)
            self._save(entry)
            self._agreements.change(home, sent=entry.sequence, sent_key=entry.id)
            self.on_change(home)

    async def documents(self, rows: Sequence[PartnerBill]) -> list[tuple[Json, Json | None]]:
        """Return the bill and tariff of each row as both sides have them: without the card, and with the node for its operator."""
        entries = [each for each in rows if each.document is None]
        own = await self._store.read(queries.find_bills, entries) if entries else {}
        found = []
        for row in rows:
            if row.document is not None:
                found.append((orjson.loads(row.document), orjson.loads(row.tariff or "null")))
            else:
                bill = own[row.bill_id]
                bill = replace(bill, id_tag=None, issued_by=bill.issued_by and owner_of(bill.id))
                tariff = None if bill.tariff_id is None else write_tariff(await self._find_tariff(bill.tariff_id))
                found.append((orjson.loads(orjson.dumps(bill)), tariff))
        return found

    async def take(self, partner: str, entry: Entry, tariff: Json | None) -> bool:
        """Judge a partner's bill, and store it in one transaction with how far its bills have come. One that is known already
        only counts for that. Returns whether it is new.
        """
        async with self._lock:
            month = max(entry.month, self._agreements.get(partner).received_month)
            copy = bills.entry_of(entry.bill, partner, entry.sequence, month, is_payable=True)
            is_new = not await self.read(queries.find_entries, [copy.id])
            if is_new:
                readable = tariff_from(tariff)
                copy = replace(copy, document=json_text(entry.bill), tariff=json_text(readable and tariff))
                for each in await self._judged(copy, entry.bill, readable):
                    self._save(each)
            self._agreements.change(partner, received=entry.sequence, received_key=copy.id)
        return is_new

    async def dispute(self, bill_id: str, reason: str | None) -> PartnerBill | None:
        """Dispute a partner's bill, and return its copy; None: there is none in force. No reason withdraws the dispute; a bill that was
        refused then counts in the running month.
        """
        async with self._lock:
            copy = await self.read(queries.find_copy, bill_id)
            if copy is None:
                return None
            if copy not in bills.in_force(await self.read(queries.list_copies, [copy.contract_id], copy.point_id)):
                return None
            if reason is None and copy.is_refused:
                month = max(copy.month, self._agreements.get(copy.partner).received_month)
                copy = replace(copy, is_refused=False, month=month)
            self._save(copy := copy.disputed(reason))
        self.on_change(copy.partner)
        return copy

    async def note_disputes(self, partner: str, disputes: Mapping[str, str | None], *, is_payable: bool) -> None:
        """Store disputes that a partner has sent about this node's bills; or, ``is_payable``, that it has heard of this node's."""
        if not disputes:
            return
        async with self._lock:
            for row in await self.read(queries.find_entries, list(disputes)):
                is_meant = (row.partner, row.is_payable) == (partner, is_payable)
                if is_meant and (not is_payable or row.dispute == disputes[row.id]):
                    self._save(replace(row, dispute=disputes[row.id], is_told=True))

    async def rewrite_disputes(self, change: Callable[[str], str]) -> None:
        """Change the reasons that this node's operators have given. Partners get the new ones."""
        if not self._agreements.partners:
            return
        async with self._lock:
            for copy in await self.read(queries.list_disputed):
                changed = copy.disputed(copy.dispute and change(copy.dispute)[:REASON_CHARS_MAX])
                changed = replace(
                    changed, ended_dispute=copy.ended_dispute and change(copy.ended_dispute)[:REASON_CHARS_MAX]
                )
                if copy.is_payable and changed != copy:
                    self._save(changed)
                    self.on_change(copy.partner)

    def _save(self, row: PartnerBill) -> None:
        self._journal.register(row)
        self.disputes.on_saved(row)

    async def _judged(self, copy: PartnerBill, bill: Bill, tariff: Tariff | None) -> list[PartnerBill]:
        earlier = await self.read(queries.list_copies, [copy.contract_id], copy.point_id)
        earlier = [each for each in earlier if each.partner == copy.partner]
        if copy.credits is not None:
            return bills.with_credit(copy, earlier)
        contract = self._contracts.by_id.get(copy.contract_id)
        if contract is None or contract.partner != copy.partner:
            return [copy.refused("the driver's company has no such contract")]
        from_ms = self._clock.now_ms() - bills.LAPSE_MS
        authorizations = await self.read(queries.list_usable, contract.id, copy.point_id, from_ms)
        copy = bills.judged(copy, bill, earlier, authorizations)
        try:
            overcharge = bills.overcharge(bill, tariff)
        except (ArithmeticError, AssertionError, LookupError, OSError, TypeError, ValueError):
            overcharge = "it can't be priced from its tariff and periods"
        objections = (
            copy.dispute,
            bills.other_price(copy, bill, authorizations),
            bills.impossible_energy(bill),
            overcharge,
            bills.inherited_dispute(copy, bill, earlier),
        )
        reason = next(filter(None, objections), None)
        return [copy.disputed(reason and reason[:REASON_CHARS_MAX])]
