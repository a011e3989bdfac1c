"""Joins the reports of a transaction that has no session yet. They may be repeated, and come in any order."""

from dataclasses import replace
from itertools import groupby

from nodes.domain.stations.station import PendingTransaction
from nodes.features.stations.ocpp.messages import CardUse, Phase, TransactionReport

STANDBY_WH = 20
"""Energy that a meter may count while a car is only waiting."""
_PENDING_MAX = 100
"""Maximum number of pending transactions per station. A station with a hundred connectors may have that many."""
_READINGS_MAX = 8
"""Maximum number of stored readings per transaction. The first and the last readings give the energy."""
_SIGNED_MAX = 3
"""Maximum number of stored signed values per transaction. The first values and the last value are kept."""


def joined(before: PendingTransaction | None, transaction_id: str, report: TransactionReport) -> PendingTransaction:
    """Merge a further report into a pending transaction, and return the result."""
    if before is None and report.phase is Phase.UPDATED and report.id_tag is None and not report.signed:
        readings = _in_order(report.readings)  # the usual sample, without the copies below
        return PendingTransaction(
            id=transaction_id, began_ms=report.at_ms, connector=report.connector, readings=readings
        )
    known = before or PendingTransaction(id=transaction_id, began_ms=report.at_ms)
    if report.id_tag is not None and (known.id_tag is None or (authorizes(report) and counted_wh(known) <= STANDBY_WH)):
        known = replace(known, id_tag=report.id_tag, refused_driver=None)
    if report.phase is Phase.ENDED:
        known = replace(known, ended_ms=report.at_ms, reason=report.reason)
    is_next = report.phase is Phase.STARTED if known.next_seq_no is None else report.seq_no == known.next_seq_no
    if report.signed:
        signed = tuple(dict.fromkeys((*known.signed, *report.signed)))
        known = replace(
            known, signed=signed if len(signed) <= _SIGNED_MAX else (*signed[: _SIGNED_MAX - 1], signed[-1])
        )
    return replace(
        known,
        began_ms=min(known.began_ms, report.at_ms),
        connector=report.connector if known.connector is None else known.connector,
        readings=_in_order(known.readings + report.readings),
        next_seq_no=(report.seq_no or 0) % 2**32 + 1 if is_next else known.next_seq_no,
    )


def _in_order(readings: tuple[tuple[int, int], ...]) -> tuple[tuple[int, int], ...]:
    """Sort readings, and drop repeated readings. A set would shuffle readings that are nearly sorted already."""
    return tuple(reading for reading, _ in groupby(sorted(readings)))


def authorizes(report: TransactionReport) -> bool:
    """Whether a report presents a card that is to charge in a transaction that has already begun."""
    return report.phase is Phase.UPDATED and report.card_use in (CardUse.SHOWN, CardUse.REMOTE)


def counted_wh(transaction: PendingTransaction) -> int:
    """Return how far the register has moved."""
    registers = [register_wh for _, register_wh in transaction.readings] or [0]
    return max(registers) - min(registers)


def needs_no_card(transaction: PendingTransaction, last: TransactionReport) -> bool:
    """Whether a station charges without a card.

    Either the station says so, or energy flows and no event that could name a card is missing.
    """
    is_charging = transaction.next_seq_no == (last.seq_no or 0) + 1 and counted_wh(transaction) > STANDBY_WH
    return transaction.id_tag is None and (last.card_use is CardUse.NOT_NEEDED or is_charging)


def is_whole(transaction: PendingTransaction, last: TransactionReport) -> bool:
    """Whether ``last`` is the transaction's end, and all earlier reports have arrived."""
    return last.phase is Phase.ENDED and transaction.next_seq_no == (last.seq_no or 0) + 1


def with_pending(others: tuple[PendingTransaction, ...], new: PendingTransaction) -> tuple[PendingTransaction, ...]:
    """Return a station's pending transactions with one more, within the limits."""
    if len(new.readings) > _READINGS_MAX:
        new = replace(new, readings=new.readings[: _READINGS_MAX // 2] + new.readings[-_READINGS_MAX // 2 :])
    return (*others, new)[-_PENDING_MAX:]
