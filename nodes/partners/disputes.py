"""The bills that are refused or disputed now, in memory: for alerts, and to bound what a partner can store."""

from collections import defaultdict
from collections.abc import Iterable, Iterator
from typing import NamedTuple

from nodes.domain.partners.bills import PartnerBill

DISPUTED_BYTES_MAX = 20_000_000
"""Of one partner's bills that are refused or disputed: some 8,000. Its further bills wait until disputes have ended."""


class _Dispute(NamedTuple):
    bill_id: str
    stored_bytes: int


class Disputes:
    """Follows every row of the books that is saved."""

    def __init__(self, rows: Iterable[PartnerBill]) -> None:
        self._by_partner: defaultdict[str, dict[str, _Dispute]] = defaultdict(dict)
        for row in rows:
            self.on_saved(row)

    def on_saved(self, row: PartnerBill) -> None:
        """A row is new, or has changed."""
        if row.dispute is None:
            self._by_partner[row.partner].pop(row.id, None)
        else:
            stored_bytes = len(row.document or "") + len(row.tariff or "")
            self._by_partner[row.partner][row.id] = _Dispute(row.bill_id, stored_bytes)

    def is_full(self, partner: str) -> bool:
        """Whether no more bills are taken from a partner."""
        return sum(dispute.stored_bytes for dispute in self._by_partner[partner].values()) >= DISPUTED_BYTES_MAX

    def last_bills(self) -> Iterator[tuple[str, str]]:
        """Yield each partner with which there are disputes, and the id of the last such bill."""
        for partner, disputes in self._by_partner.items():
            if disputes:
                yield partner, disputes[next(reversed(disputes))].bill_id
