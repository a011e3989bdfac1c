"""P16: each bill or credit for an outside party has one CDR, which arrives, can be pulled, and never changes.

- ``cdr-changed``, ``cdr-invented``, ``cdr-amount``: an id has two contents, has no bill, or hasn't its bill's total.
- ``cdr-not-sent``: the node has given up before it was told that the CDR is taken or refused. A CDR that the party
  fails at for ever must be tried at least twice, and holds up only its own credit.
- ``cdr-not-pulled``, ``page-skipped``: the last pull lacks a CDR; a pull lacks what the party had seen before it began.
- ``statement-differs``: the pulled CDRs don't add up to the statements.
- ``state-not-sent``: the last state of a location or session wasn't pushed.

``sim.audit.ocpi.p16_consent`` checks who pays, and ``sim.audit.ocpi.p16_receivers`` checks that no provider waits for another.

These rules also hold after a restore, because peers stop a node that runs on an old database. A node without peers
serves from the old copy, and the audit reports what is lost.

P16 doesn't check tariffs, the results of commands, or OCPI's schemas.
"""

from collections import Counter
from decimal import Decimal
from hashlib import sha256

from sim.audit.billing.bill_rows import BillRow
from sim.audit.billing.calculator import minor_digits
from sim.audit.ocpi.p16_consent import check_consent
from sim.audit.ocpi.p16_receivers import check_receivers
from sim.audit.ocpi.records import Connection
from sim.audit.reading.audit_input import AuditInput
from sim.audit.verdicts import Findings
from sim.records.history import Json

_STATES = {"locations": ("evses",), "sessions": ("status", "kwh")}
"""The members that are compared. A running session's cost grows without a change."""


def check_ocpi(audit_input: AuditInput, findings: Findings) -> None:
    """Check promise P16."""
    if not audit_input.ocpi.connections:
        findings.notes.append("there were no outside parties")
    for connection in audit_input.ocpi.connections:
        rows = audit_input.databases[connection.node].books.bills or []
        bills = {_cdr_id(bill): bill for bill in rows if connection.is_pass(bill.driver_id)}
        _check_contents(connection, bills, findings)
        check_consent(audit_input, connection, findings)
        check_receivers(audit_input.metadata, connection, findings)
        _check_pages(connection, findings)
        if connection.of("statement"):  # the run has come to its end
            _check_delivery(connection, bills, findings)
            _check_statement(connection, findings)
            _check_last_states(audit_input, connection, findings)


def _cdr_id(bill: BillRow) -> str:
    return f"{bill.id.partition('.')[2].upper()}-{bill.issued_ms}"


def _total_minor(cdr: Json) -> Decimal:
    """Return the total with taxes, from the price of either version."""
    price = cdr["total_cost"]
    if "incl_vat" in price:
        amounts = [price["incl_vat"]]
    else:
        amounts = [price["before_taxes"], *(tax["amount"] for tax in price.get("taxes", ()))]
    return sum((Decimal(str(amount)) for amount in amounts), Decimal()).scaleb(minor_digits(cdr["currency"]))


def _check_contents(connection: Connection, bills: dict[str, BillRow], findings: Findings) -> None:
    pushed = [line["body"] for line in connection.of("received", "cdrs")]
    pulled = [cdr for line in connection.of("pulled", "cdrs") for cdr in line["items"]]
    first: dict[str, Json] = {}
    for cdr in (*pushed, *pulled):
        findings.checked += 1
        what = f"CDR {cdr['id']} of {connection}"
        bill = bills.get(cdr["id"])
        if first.setdefault(cdr["id"], cdr) != cdr:
            findings.violated("cdr-changed", None, f"{what} has changed", facts=[str(first[cdr["id"]]), str(cdr)])
        elif bill is None:
            findings.violated("cdr-invented", None, f"{what} belongs to no bill", facts=[str(cdr)])
        elif _total_minor(cdr) != bill.incl_minor:
            message = f"{what} has the total {_total_minor(cdr):f}, but bill {bill.id} has {bill.incl_minor}"
            findings.violated("cdr-amount", bill.point_id, message)


def _check_delivery(connection: Connection, bills: dict[str, BillRow], findings: Findings) -> None:
    pushes = connection.of("received", "cdrs")
    decided = [line for line in pushes if line["is_answered"] and line["outcome"] in ("taken", "refused")]
    response = {line["body"]["id"] for line in decided}
    pulled = connection.last_pull("cdrs")
    attempts = Counter(line["body"]["id"] for line in pushes if line["outcome"] == "failed_for_ever")
    response |= {cdr_id for cdr_id, count in attempts.items() if count > 1}
    response |= {cdr_id for cdr_id, cdr in pulled.items() if cdr.get("credit_reference_id") in attempts}
    for cdr_id, bill in bills.items():
        findings.checked += 1
        what = f"CDR {cdr_id} of {connection}"
        if cdr_id not in response:
            findings.violated("cdr-not-sent", bill.point_id, f"{what} was neither confirmed nor refused")
        if cdr_id not in pulled:
            findings.violated("cdr-not-pulled", bill.point_id, f"{what} is missing from the last pull")


def _check_pages(connection: Connection, findings: Findings) -> None:
    for module in ("cdrs", "sessions"):
        pushed: set[str] = set()
        expected: set[str] = set()
        for line in (line for line in connection.lines if line.get("module") == module):
            if line["type"] == "received":
                pushed.add(line["body"]["id"])
            elif line["type"] == "pull_begun":
                expected = set(pushed)
            else:
                findings.checked += 1
                if missing := expected - {item["id"] for item in line["items"]}:
                    message = f"the {module} that {connection} had pulled by {line['at_s']} s lack {min(missing)}"
                    findings.violated("page-skipped", None, message)


def _check_statement(connection: Connection, findings: Findings) -> None:
    stated: Counter[str] = Counter()
    for owed in connection.of("statement")[-1]["owed"]:
        stated[owed["currency"]] += owed["incl_minor"]
    summed: Counter[str] = Counter()
    for cdr in connection.last_pull("cdrs").values():
        summed[cdr["currency"]] += int(_total_minor(cdr))
    findings.checked += 1
    if summed != stated:
        message = f"the CDRs of {connection} add up to {dict(summed)}, but its statements to {dict(stated)}"
        findings.violated("statement-differs", None, message)


def _check_last_states(audit_input: AuditInput, connection: Connection, findings: Findings) -> None:
    """Compare the last push of each object with the last pull. The database says which sessions there must be."""
    sessions = audit_input.databases[connection.node].sessions.values()
    keys = [f"{row.id} {row.driver_id}" for row in sessions if connection.is_pass(row.driver_id)]
    required = {"locations": [], "sessions": [sha256(key.encode()).hexdigest()[:32].upper() for key in keys]}
    for module, members in _STATES.items():
        taken = (line["body"] for line in connection.of("received", module) if line["outcome"] == "taken")
        pushed = {body["id"]: body for body in taken}
        pulled = connection.last_pull(module)
        for object_id in sorted({*pushed, *pulled, *required[module]}):
            findings.checked += 1
            sent = [pushed.get(object_id, {}).get(member) for member in members]
            last = [pulled.get(object_id, {}).get(member) for member in members]
            if sent != last or object_id not in pushed:
                message = f"{connection} lacks the last state of {object_id} among its {module}"
                findings.violated("state-not-sent", None, message, facts=[f"pushed: {sent}", f"pulled: {last}"])
