"""P14, continued: what a home does with the untrue bills of a partner that lies. The truth is the liar's own database.

- ``untrue-bill-owed``: the home owes such a bill without a dispute, although its own records don't allow it.
- ``alert-missing``: the home has refused or disputed one, and has no alert about that partner.

A home can't tell an invented bill from a true one if it has an authorization to spare, so that passes.

The home must still owe only one bill per session, and no more bills at a point than it has authorized. Two lies that no
home can detect aren't simulated: more energy or time within the authorization's bounds, and a high price for a charge
by card that the partner has published beforehand.
"""

from sim.audit.billing.bill_rows import BillRow, Books, PartnerBillRow, parsed
from sim.audit.partners.companies import Companies
from sim.audit.reading.audit_input import AuditInput
from sim.audit.verdicts import Findings
from sim.records.history import Json

_FEE_WH = 100
"""Maximum energy on a bill that still counts as a fee instead of a charge.

An authorization covers one charge and one fee.
"""
_CLOCK_ERROR_MS = 3_600_000
"""Time after an authorization's end in which a charge may still seem to begin."""

Untrue = dict[PartnerBillRow, BillRow | None]
"""Untrue copies of bills, each mapped to the liar's real bill with the same id; None: the copy is invented."""


def untrue_copies(audit_input: AuditInput, companies: Companies) -> Untrue:
    """Return the copies of liars' bills and credits that are invented, or have another amount or currency."""
    books = audit_input.raw_books.values()
    real_bills = {bill.id: bill for of_node in books for bill in of_node.bills or ()}
    untrue: Untrue = {}
    for row in (row for of_node in books for row in of_node.partner_bills):
        if row.is_payable and row.partner in companies.liars:
            copy = companies.as_issued(row)
            real = real_bills.get(copy.bill_id)
            if real is None or (copy.incl_minor, copy.currency) != (real.incl_minor, real.currency):
                untrue[copy] = real
    return untrue


def check_untrue_copies(audit_input: AuditInput, companies: Companies, untrue: Untrue, findings: Findings) -> None:
    """Check the untrue bills that no credit has cancelled."""
    for copy, real in untrue.items():
        home = copy.contract_id.partition("@")[2]
        books = audit_input.raw_books[home]
        if all(row.id != copy.id for row in _in_force(books)):
            continue
        findings.checked += 1
        name = f"{copy.bill_id}, for a driver of {home},"
        if copy.is_refused or copy.dispute:
            has_arrived_in_time = _document(copy)["issued_ms"] < companies.drained_ms.get(copy.partner, 0)
            has_alert = home not in companies.alerts or ["bill_disputed", copy.partner] in companies.alerts[home]
            if has_arrived_in_time and not has_alert:
                message = f"{name} is disputed, but {home} has no alert about {copy.partner}"
                findings.violated("alert-missing", copy.point_id, message)
        elif real is None:
            if not _has_spare_authorization(audit_input, companies, copy, books):
                message = f"{name} is invented, but is owed without a dispute"
                findings.violated("untrue-bill-owed", copy.point_id, message, facts=[str(copy.document)])
        elif copy.currency != real.currency or copy.incl_minor > real.incl_minor:
            amounts = f"{copy.incl_minor} {copy.currency} in place of {real.incl_minor} {real.currency}"
            message = f"{name} is for {amounts}, but is owed without a dispute"
            findings.violated("untrue-bill-owed", copy.point_id, message, facts=[str(copy.document), str(real)])


def _in_force(books: Books) -> list[PartnerBillRow]:
    """Return a home's copies of bills that ask for money, and that no credit has cancelled."""
    cancelled = {row.cancels for row in books.partner_bills}
    return [row for row in books.partner_bills if row.is_payable and row.incl_minor > 0 and row.id not in cancelled]


def _has_spare_authorization(audit_input: AuditInput, companies: Companies, copy: PartnerBillRow, books: Books) -> bool:
    """Whether an unused authorization could explain an invented bill.

    The home must owe nothing else for the bill's session, and no more bills at the bill's point than the home has
    authorized. A free cancellation deletes a reservation's authorization, which still counts if a bill had used it up.
    So does the authorization of an undecided move, which the confirmation of a retry deletes.
    """
    owed = [
        other
        for other in _in_force(books)
        if (other.contract_id, other.point_id) == (copy.contract_id, copy.point_id) and not other.is_refused
    ]
    is_repeated = sum(other.booking_id == copy.booking_id for other in owed) > 1
    of_same_kind = [other for other in owed if _is_fee(other) == _is_fee(copy)]
    authorizations = [
        authorization
        for authorization in books.authorizations
        if authorization.contract_id == copy.contract_id and authorization.point_id in (copy.point_id, None)
    ]
    bill = _document(copy)
    if bill["place"]["station_id"] is None:
        authorizations = [authorization for authorization in authorizations if authorization.point_id is not None]
    is_in_time = any(bill["started_ms"] <= authorization.until_ms + _CLOCK_ERROR_MS for authorization in authorizations)
    driver_id = companies.revealed(copy.contract_id)
    cancelled = {
        row.id
        for row in audit_input.reservations.values()
        if (row.driver_id, row.point_id, row.status) == (driver_id, copy.point_id, "CANCELED")
    }
    spent = {(other.spent or "").partition(" ")[0] for other in of_same_kind}
    given = {authorization.id for authorization in authorizations} | (spent & cancelled)
    deleted = min(len(spent - given - {""}), _undecided_moves(audit_input, driver_id, copy.point_id))
    return is_in_time and not is_repeated and len(of_same_kind) <= len(given) + deleted


def _undecided_moves(audit_input: AuditInput, driver_id: str, point_id: str) -> int:
    """Return the number of attempts to move a driver's reservations at a point that got no decision."""
    own = {
        row.id for row in audit_input.reservations.values() if (row.driver_id, row.point_id) == (driver_id, point_id)
    }
    moves = (operation for operation in audit_input.history.operations if operation.f == "move")
    return sum(move.outcome == "info" and move.asked.get("id") in own for move in moves)


def _is_fee(copy: PartnerBillRow) -> bool:
    return bool(_document(copy)["energy_wh"] <= _FEE_WH)


def _document(copy: PartnerBillRow) -> Json:
    document: Json = parsed(copy.id, copy.document)
    return document
