"""The bills between this node and its partners: entries for own bills, copies of partners' bills, and disputes."""

import asyncio
from collections.abc import Awaitable, Callable, Mapping, Sequence
from dataclasses import replace

import orjson

from nodes.cluster.outside_parties import OutsideParties
from nodes.domain.billing.bill import Bill
from nodes.domain.ids import owner_of
from nodes.domain.json_object import Json
from nodes.domain.partners import bills, objections
from nodes.domain.partners.bills import PartnerBill
from nodes.domain.partners.contract import Authorization, Contract, home_of
from nodes.domain.partners.objections import Knowledge
from nodes.domain.tariffs.pricing import Tariff, write_tariff
from nodes.features.partners import queries
from nodes.features.partners.agreements import Agreements
from nodes.features.partners.contracts import Contracts
from nodes.features.partners.disputes import Disputes
from nodes.features.partners.messages import REASON_CHARS_MAX, Entry
from nodes.features.partners.publications import Publications, digest_of, tariff_from
from nodes.ports import Query, Store
from nodes.responses.versions import check_version, version_of
from nodes.store.codec import json_text
from nodes.store.journal import Journal
from nodes.util.hooks import ExtensionPoint, Observers
from nodes.util.trusted_clock import TrustedClock

FindTariff = Callable[[str], Awaitable[Tariff]]


class Books:
    """Stores the bills between partners, and validates incoming bills.

    A stored row changes only with its dispute, refusal or authorization. ``_lock`` is held from reading a row to saving it.
    """

    def __init__(
        self,
        journal: Journal,
        store: Store,
        clock: TrustedClock,
        agreements: Agreements,
        contracts: Contracts,
        publications: Publications,
        find_tariff: FindTariff,
        disputes: Disputes,
        outside_parties: ExtensionPoint[OutsideParties],
    ) -> None:
        self.disputes = disputes
        self.on_change: Observers[[str]] = Observers()
        """Called with the id of a partner for which there is a new bill or a changed dispute."""
        self.on_saved: Observers[[PartnerBill, bool]] = Observers()
        """Called with each row that is stored, and with whether the row is new."""
        self._outside_parties = outside_parties
        self._journal = journal
        self._store = store
        self._clock = clock
        self._agreements = agreements
        self._contracts = contracts
        self._publications = publications
        self._find_tariff = find_tariff
        self._lock = asyncio.Lock()
        self._last_segment = 0
        """The journal's segment with the row that was saved last."""

    async def flushed(self) -> None:
        """Wait until all writes so far have been committed."""
        await self._journal.flushed()

    async def read[*Ts, T](self, query: Query[*Ts, T], *arguments: *Ts) -> T:
        """Run a query after all writes so far have been committed."""
        await self._journal.flushed()
        return await self._store.read(query, *arguments)

    async def read_long[*Ts, T](self, query: Query[*Ts, T], *arguments: *Ts) -> T:
        """Run a query that may take long, after all writes so far have been committed."""
        await self._journal.flushed()
        return await self._store.read_long(query, *arguments)

    def enter(self, bill: Bill) -> None:
        """Enter a bill or credit of this node if it is for a partner's driver, in the bill's own transaction."""
        home = home_of(bill.driver_id)
        if home is None:
            return
        partner = self._agreements.get(home)
        if partner.own is None:
            return
        month = self._agreements.running_month(home)
        entry = bills.entry_of(bill, home, partner.sent + 1, month, is_payable=False)
        entry = self._outside_parties.current.complete_bill(entry)
        self._save(entry, is_new=True)
        self._agreements.change(home, sent=entry.sequence, sent_key=entry.id)
        self.on_change(home)

    async def documents(self, rows: Sequence[PartnerBill]) -> list[tuple[Json, Json | None]]:
        """Return each row's bill and tariff in the form that both sides share.

        The card is left out, and the node's id replaces the name of the operator who issued the bill.
        """
        entries = [row for row in rows if row.document is None]  # this node's own bills, which are stored elsewhere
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
        """Validate a partner's bill, and store it in one transaction with the cursor. Returns whether the bill is new.

        One partner's bills must be taken one after the other. Raises ``RequestError`` if the bill has to wait.
        """
        month = self._agreements.month_of_copy(partner, entry.month)
        copy = bills.entry_of(entry.bill, partner, entry.sequence, month, is_payable=True)
        if await self.read(queries.find_entries, [copy.id]):  # a repetition only moves the cursor
            self._agreements.change(partner, received=entry.sequence, received_key=copy.id)
            return False

        self.disputes.check_room(partner, self._clock.now_ms())
        readable = tariff_from(tariff)
        stored_tariff = None if readable is None else tariff
        copy = replace(copy, document=json_text(entry.bill), tariff=json_text(stored_tariff))
        known = await self._published(copy, entry.bill)  # before the lock, because it may wait for the partner
        async with self._lock:
            for row in await self._judged(copy, entry.bill, readable, known):
                self._save(row, is_new=row.id == copy.id)
            self._agreements.change(partner, received=entry.sequence, received_key=copy.id)
        return True

    async def replace_authorizations(
        self, ended: Sequence[Authorization], confirmed: Authorization | None = None
    ) -> None:
        """Delete the authorizations of a booking's attempts, and store the confirmed authorization, if there is one.

        The bills that have used up a deleted authorization are judged again, in the same transaction. Otherwise a
        booking would pay for one bill per attempt, and for a further bill after its confirmation.
        """
        async with self._lock:
            await self._journal.flushed(self._last_segment)  # a booking needn't wait for other writes
            spenders = await self._store.read(queries.list_spenders, ended) if ended else []
            rows = await self._judged_again(spenders, ended, confirmed) if spenders else []
            for authorization in ended:
                self._journal.register(replace(authorization, is_deleted=True))
            if confirmed is not None:
                self._journal.register(confirmed)
            for row in rows:
                self._save(row)
                self.on_change(row.partner)

    async def in_force(self, bill_id: str) -> list[PartnerBill]:
        """Return the copies of a partner's bills in force that have this id."""
        found = []
        for copy in await self.read(queries.list_copies_with_id, bill_id):
            neighbours = await self.read(queries.list_neighbours, copy)
            if any(other.id == copy.id for other in bills.in_force(neighbours)):
                found.append(copy)
        return found

    async def dispute(
        self, bill_id: str, reason: str | None, issued_ms: int | None = None, seen_version: int | None = None
    ) -> PartnerBill | None:
        """Dispute a partner's bill, and return its copy.

        Returns None unless exactly one bill in force has that id and time of issue. If ``reason`` is None, the dispute
        is withdrawn, and a refused bill then counts in the running month. Raises ``RecordChanged``.
        """
        async with self._lock:
            meant = [copy for copy in await self.in_force(bill_id) if issued_ms in (None, copy.issued_ms)]
            if len(meant) != 1:
                return None
            [copy] = meant
            check_version(seen_version, dispute_version(copy))
            if reason is None and copy.is_refused:
                month = max(copy.month, self._agreements.get(copy.partner).received_month)
                copy = replace(copy, is_refused=False, month=month)
            copy = copy.disputed(reason)
            self._save(copy)
        self.on_change(copy.partner)
        return copy

    async def end_refusal(self, bill_id: str, seen_version: int | None = None) -> PartnerBill | None:
        """End the dispute of a bill whose CDR an outside party has refused. Returns the entry, or None if not found."""
        for name, partner in self._agreements.partners.items():
            keys = [key for key in self.disputes.of(name) if key.partition(" ")[0] == bill_id]
            if partner.is_outside and keys:
                [entry] = await self.read(queries.find_entries, keys)
                check_version(seen_version, dispute_version(entry))
                await self.note_disputes(name, dict.fromkeys(keys), is_payable=False)
                [entry] = await self.read(queries.find_entries, keys)
                return entry
        return None

    async def note_disputes(self, partner: str, disputes: Mapping[str, str | None], *, is_payable: bool) -> None:
        """Store the disputes that a partner has sent about this node's bills.

        With ``is_payable``, record instead that the partner has received this node's disputes about the partner's
        bills.
        """
        if not disputes:
            return
        async with self._lock:
            for row in await self.read(queries.find_entries, list(disputes)):
                is_meant = (row.partner, row.is_payable) == (partner, is_payable)
                # An operator may have changed the dispute while it was sent. The partner then has yet to hear of it.
                is_outdated = is_payable and row.dispute != disputes[row.id]
                if is_meant and not is_outdated:
                    self._save(replace(row, dispute=disputes[row.id], is_told=True))

    async def rewrite_disputes(self, change: Callable[[str], str]) -> None:
        """Rewrite the dispute reasons that this node's operators have given. Partners receive the new texts."""
        if not self._agreements.partners:
            return

        def rewritten(reason: str | None) -> str | None:
            return None if reason is None else change(reason)[:REASON_CHARS_MAX]

        async with self._lock:
            for copy in await self.read(queries.list_disputed):
                changed = copy.disputed(rewritten(copy.dispute))
                changed = replace(changed, ended_dispute=rewritten(copy.ended_dispute))
                if copy.is_payable and changed != copy:
                    self._save(changed)
                    self.on_change(copy.partner)

    def _save(self, row: PartnerBill, *, is_new: bool = False) -> None:
        self._last_segment = self._journal.register(row)
        self.disputes.on_saved(row)
        self.on_saved(row, is_new)

    def _contract_of(self, copy: PartnerBill) -> Contract | None:
        """Return the contract that a bill names, or None if the contract is unknown or is with another partner."""
        contract = self._contracts.by_id.get(copy.contract_id)
        if contract is None or contract.partner != copy.partner:
            return None
        return contract

    async def _published(self, copy: PartnerBill, bill: Bill) -> Knowledge:
        """Return what the partner publishes about a bill's point and tariff, if anything may be owed."""
        point = None
        digest = None
        contract = self._contract_of(copy)
        if bill.incl_minor > 0 and contract is not None:
            point = await self._publications.point(bill.point_id)
            if bill.tariff_id is not None:
                digest = await self._publications.tariff_digest(contract, bill.tariff_id)
        return Knowledge(now_ms=self._clock.now_ms(), authorization=None, point=point, tariff_digest=digest)

    async def _judged(
        self, copy: PartnerBill, bill: Bill, tariff: Tariff | None, known: Knowledge
    ) -> list[PartnerBill]:
        """Return the rows to store for a new copy."""
        earlier = await self.read(queries.list_neighbours, copy)
        if copy.credits is not None:
            self.disputes.count_unasked(copy)
            cancelled = bills.cancelled_by(copy, earlier)
            if cancelled is not None:
                [cancelled] = await self.read(queries.find_entries, [cancelled.id])  # with its document
            return bills.with_credit(copy, cancelled)
        if self._contract_of(copy) is None:
            return [copy.refused("the driver's company has no such contract")]

        # 1. Has this node vouched for the charge?
        copy = bills.judged(copy, bill, earlier, await self._usable(copy))
        if copy.is_refused:
            return [copy]
        if copy.spent is None or any(other.spent == copy.spent for other in earlier):
            self.disputes.count_unasked(copy)
        if bill.incl_minor == 0:
            return [copy]

        # 2. Does the bill fit what was known of that charge?
        known = replace(known, authorization=await self.read(queries.find_authorization, copy.authorization_id))
        reason = (
            objections.other_price(bill, known)
            or objections.other_tariff(bill, None if tariff is None else digest_of(tariff), known)
            or objections.impossible_energy(bill, known)
            or objections.impossible_time(bill, known)
            or objections.overcharge(bill, tariff)
            or bills.inherited_dispute(copy, bill, earlier)
        )
        return [copy.disputed(reason and reason[:REASON_CHARS_MAX])]

    async def _judged_again(
        self, spenders: Sequence[PartnerBill], ended: Sequence[Authorization], confirmed: Authorization | None
    ) -> list[PartnerBill]:
        """Return the copies that have used up ``ended``, each in force with another authorization or else refused."""
        remaining = {authorization.id: authorization for authorization in await self._usable(spenders[0])}
        for attempt in ended:
            remaining.pop(attempt.id, None)
        if confirmed is not None:
            remaining[confirmed.id] = confirmed

        # A credited bill gives up its authorization too, because its correction would inherit the authorization.
        rows = {row.id: row for row in await self.read(queries.list_neighbours, spenders[0])}
        rows |= {copy.id: replace(copy, spent=None) for copy in spenders}
        current = {row.id for row in bills.in_force(list(rows.values()))}
        for copy in (rows[spender.id] for spender in spenders if spender.id in current):
            bill = _bill_of(copy)
            others = [row for row in rows.values() if row.id != copy.id]
            judged = bills.judged(copy, bill, others, list(remaining.values()))
            authorization = remaining.get(judged.authorization_id or "")
            known = Knowledge(now_ms=self._clock.now_ms(), authorization=authorization, point=None, tariff_digest=None)
            rows[copy.id] = judged.disputed(judged.dispute or objections.impossible_time(bill, known))
        return [rows[copy.id] for copy in spenders]

    async def _usable(self, copy: PartnerBill) -> list[Authorization]:
        """Return the authorizations for a bill's contract and point that haven't lapsed."""
        lapsed_ms = self._clock.counted_ms() - bills.LAPSE_MS  # a leap in doubt lets nothing lapse
        return await self.read(queries.list_usable, copy.contract_id, copy.point_id, lapsed_ms)


def _bill_of(copy: PartnerBill) -> Bill:
    """Return the bill in a copy's document."""
    entry = {"sequence": copy.sequence, "month": copy.month, "bill": orjson.loads(copy.document or "null")}
    return Entry.model_validate(entry).bill


def dispute_version(bill: PartnerBill) -> int:
    """Return the version of a bill's dispute; 0 if the bill has no dispute."""
    return 0 if bill.dispute is None else version_of((bill.dispute, bill.is_refused))
