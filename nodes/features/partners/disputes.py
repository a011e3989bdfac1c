"""In-memory index of the refused and disputed bills, used for alerts and to bound what a partner can store."""

from collections import Counter, defaultdict
from collections.abc import Iterable, Iterator
from typing import NamedTuple

from nodes.domain.partners.bills import PartnerBill
from nodes.errors import PeerTimeout

DISPUTED_BYTES_MAX = 20_000_000
"""Maximum total size of one partner's refused or disputed bills. Further bills wait until disputes have ended."""
UNASKED_BYTES_MAX = 20_000_000
"""Maximum total size of one partner's credits, corrections and free bills per day.

The partner's further bills wait for the next day.
"""
_DAY_MS = 86_400_000


class _Dispute(NamedTuple):
    bill_id: str
    stored_bytes: int


class Disputes:
    """Tracks the open disputes and each partner's use of storage. ``Books`` reports every row that it saves."""

    def __init__(self, rows: Iterable[PartnerBill]) -> None:
        self._by_partner: defaultdict[str, dict[str, _Dispute]] = defaultdict(dict)
        self._day = 0
        self._unasked_bytes: Counter[str] = Counter()
        """The size of the copies that ``count_unasked`` has counted on ``_day``, by partner."""
        for row in rows:
            self.on_saved(row)

    def on_saved(self, row: PartnerBill) -> None:
        """Note whether a new or changed row is in dispute."""
        if row.dispute is None:
            self._by_partner[row.partner].pop(row.id, None)
        else:
            self._by_partner[row.partner][row.id] = _Dispute(row.bill_id, _bytes_of(row))

    def count_unasked(self, copy: PartnerBill) -> None:
        """Count a new copy that has used up no further authorization. Nothing else bounds the number of such copies."""
        self._unasked_bytes[copy.partner] += _bytes_of(copy)

    def check_room(self, partner: str, now_ms: int) -> None:
        """Raise ``PeerTimeout`` if no more bills are taken from a partner now."""
        if now_ms // _DAY_MS != self._day:
            self._day = now_ms // _DAY_MS
            self._unasked_bytes.clear()
        disputed_bytes = sum(dispute.stored_bytes for dispute in self._by_partner[partner].values())
        if disputed_bytes >= DISPUTED_BYTES_MAX:
            raise PeerTimeout(partner, "too many of its bills are disputed, so no more are taken")
        if self._unasked_bytes[partner] >= UNASKED_BYTES_MAX:
            raise PeerTimeout(partner, "it has sent too many corrections or free bills, so no more are taken today")

    def of(self, partner: str) -> list[str]:
        """Return the ``PartnerBill.id`` of each bill that is in dispute with a partner."""
        return list(self._by_partner[partner])

    def last_bills(self) -> Iterator[tuple[str, str]]:
        """Yield each partner with which there are disputes, and the id of the last such bill."""
        for partner, disputes in self._by_partner.items():
            if disputes:
                yield partner, disputes[next(reversed(disputes))].bill_id


def _bytes_of(row: PartnerBill) -> int:
    return len(row.document or "") + len(row.tariff or "")
