"""Compares totals with partners, to detect books that differ after a restore or because one side lies."""

from collections import Counter, defaultdict
from collections.abc import Iterator
from datetime import date, timedelta

from nodes.domain.partners.bills import PartnerBill
from nodes.domain.tariffs.pricing import money_text
from nodes.features.partners import queries
from nodes.features.partners.agreements import Agreements
from nodes.features.partners.books import Books
from nodes.features.partners.messages import MonthTotals, Totals, send
from nodes.features.partners.notes import Note, NoteCode
from nodes.features.partners.queries import Side
from nodes.requests.request import Ask

_RESPONSE_MS = 5_000


class Comparisons:
    """Exchanges monthly sums with partners, and compares them with this node's sums. Results are kept in memory."""

    def __init__(self, ask: Ask, agreements: Agreements, books: Books) -> None:
        self._ask = ask
        self._agreements = agreements
        self._books = books
        self._differences: defaultdict[str, dict[Side, Note]] = defaultdict(dict)
        """Notes for the operator, by partner, about each side of a statement that differs."""
        self._sums: dict[str, dict[str, MonthTotals]] = {}
        """The sums that were read last, by partner and month. New bills are added, so that no bill makes a node read all."""
        self._saves = Counter[str]()
        """Number of rows that were stored, by partner."""
        books.on_saved.add(self._on_saved)

    def _on_saved(self, row: PartnerBill, is_new: bool) -> None:
        self._saves[row.partner] += 1
        if not is_new:  # the row may have moved to another month
            self._sums.pop(row.partner, None)
        elif (totals := self._sums.get(row.partner, {}).get(row.month)) is not None:
            _add(totals, row.is_payable, row.currency, row.incl_minor)

    def notes(self, partner: str, month: str) -> list[Note]:
        """Return how a month's statement differs from the partner's."""
        return [note for side, note in self._differences[partner].items() if side.month == month]

    def last_notes(self) -> Iterator[tuple[str, str]]:
        """Yield each partner whose totals differ in the running or the previous month, with the latest note's text."""
        for partner, notes in self._differences.items():
            latest = max(notes, key=lambda side: side.month, default=None)
            if latest is not None and latest.month >= _month_before(self._agreements.running_month(partner)):
                yield partner, notes[latest].text

    async def compare(self, partner: str, asked_month: str | None, *, is_routine: bool = False) -> None:
        """Compare the running month, the previous month and ``asked_month``. Nothing changes without a response."""
        running = self._agreements.running_month(partner)
        months = {_month_before(running), running, asked_month or running}
        own = await self._totals(partner, sorted(months), is_routine=is_routine)
        if own is None:
            return
        theirs = await send(self._ask, partner, own, Totals, _RESPONSE_MS)
        if isinstance(theirs, Totals):
            self._note(partner, own, theirs)

    async def respond(self, partner: str, theirs: Totals) -> Totals:
        """Compare a partner's totals, and return this node's."""
        has_terms = self._agreements.get(partner).own is not None
        own = await self._totals(partner, list(theirs.months), is_routine=theirs.is_routine) if has_terms else None
        if own is None:
            return Totals(sent_key="", received_key="", months={})
        self._note(partner, own, theirs)
        return own

    async def _totals(self, partner: str, months: list[str], *, is_routine: bool) -> Totals | None:
        """Return this node's sums, or None if a bill was stored meanwhile. That bill's exchange will compare again."""
        if not (is_routine and all(month in self._sums.get(partner, {}) for month in months)):
            before = self._position(partner)
            sums = await self._read_sums(partner, months)
            if self._position(partner) != before:
                return None
            self._sums[partner] = sums
        _, sent_key, received_key = self._position(partner)
        by_month = {month: self._sums[partner][month].model_copy(deep=True) for month in months}
        await self._books.flushed()  # a partner learns only of committed bills
        return Totals(sent_key=sent_key, received_key=received_key, months=by_month, is_routine=is_routine)

    def _position(self, partner: str) -> tuple[int, str, str]:
        """Return the number of stored rows, and the keys of the last bill in each direction."""
        agreement = self._agreements.get(partner)
        return self._saves[partner], agreement.sent_key, agreement.received_key

    async def _read_sums(self, partner: str, months: list[str]) -> dict[str, MonthTotals]:
        sums = {month: MonthTotals.model_construct(receivable={}, payable={}) for month in months}
        for month, is_payable, currency, incl_minor in await self._books.read_long(
            queries.sum_amounts, partner, months
        ):
            _add(sums[month], is_payable, currency, round(incl_minor))
        return sums

    def _note(self, partner: str, own: Totals, theirs: Totals) -> None:
        """Compare each direction in which all bills have arrived."""
        for month in sorted(own.months.keys() & theirs.months.keys()):
            here = own.months[month]
            there = theirs.months[month]
            if own.sent_key in ("", theirs.received_key):
                self._note_side(Side(partner, False, month), here.receivable, there.payable)
            if theirs.sent_key in ("", own.received_key):
                self._note_side(Side(partner, True, month), here.payable, there.receivable)

    def _note_side(self, side: Side, here: dict[str, int], there: dict[str, int]) -> None:
        notes = self._differences[side.partner]
        notes.pop(side, None)
        for currency in sorted(here.keys() | there.keys()):
            if here.get(currency, 0) != there.get(currency, 0):
                code = NoteCode.PAYABLE_DIFFERS if side.is_payable else NoteCode.RECEIVABLE_DIFFERS
                parameters = {
                    "partner": side.partner,
                    "month": side.month,
                    "currency": currency,
                    "own_sum": money_text(here.get(currency, 0), currency),
                    "their_sum": money_text(there.get(currency, 0), currency),
                }
                notes[side] = Note(code, parameters)
                return


def _add(totals: MonthTotals, is_payable: bool, currency: str, incl_minor: int) -> None:
    amounts = totals.payable if is_payable else totals.receivable
    amounts[currency] = amounts.get(currency, 0) + incl_minor


def _month_before(month: str) -> str:
    first_day = date.fromisoformat(f"{month}-01")
    return f"{first_day - timedelta(days=1):%Y-%m}"
