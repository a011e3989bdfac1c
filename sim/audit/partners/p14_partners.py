"""P14: both companies' books agree.

- ``entry-missing``, ``entry-twice``, ``entry-differs``: a bill or credit for a contract isn't in its owner's feed exactly once,
  with its amount and currency.
- ``entry-unexplained``, ``feed-gap``: the feed has something that is no bill, or its sequence isn't 1, 2, 3, …
- ``copy-missing``, ``copy-twice``, ``copy-differs``: the home doesn't have an entry exactly once, with its amount, currency and
  month. Entries may be missing if they were issued after the run had stopped waiting, or if it was interrupted.
- ``copy-unexplained``: the home has a bill that its owner lacks.
- ``bill-invented``: the driver has neither asked for the point nor charged there by card, or the booking is another's.
- ``bill-disputed``: the home has refused or disputed a bill that isn't invented, for another reason than an accident
  (``_is_accident``).
- ``stopped-by-rival``: a node was fenced or forked although it was neither replaced nor restored, or doesn't serve at the end.

``p14_lies`` checks a liar's untrue bills. Its true ones may be disputed along with those of the same contract.

P14 needs a virtual run with companies. After the last fault, nodes get 5 minutes to exchange their bills. The
statements that add up the bills aren't read.
"""

from collections import defaultdict
from collections.abc import Iterator

from sim.audit.billing.bill_rows import BillRow, PartnerBillRow
from sim.audit.partners.companies import Companies
from sim.audit.partners.p14_lies import Untrue, check_untrue_copies, untrue_copies
from sim.audit.reading.audit_input import AuditInput
from sim.audit.reading.received import FILE, read_received
from sim.audit.verdicts import Findings

_ANYWHERE = "near"
"""Placeholder for the point of a stop that names only a place."""
_CARD_CHECK_MS = 1_800_000
"""Time after a card's check in which the card's charge may begin."""
_CLOCK_TOLERANCE_MS = 3_600_000
"""Difference between two companies' clocks that a home must tolerate."""
_LAG_NS = 30e9
"""Allowed time between a record and a node's reading of its clock. A home asks the issuer for prices before it judges."""
_IN_COPY = ("sequence", "month", "contract_id", "point_id", "credits", "currency", "incl_minor")

_Problems = Iterator[tuple[str, str]]
"""Failed checks, as pairs of the check's name and a description."""


def check_partners(audit_input: AuditInput, findings: Findings) -> None:
    """Check promise P14."""
    companies = audit_input.companies
    if companies is None:
        findings.notes.append("there were no companies")
        return
    _check_stops(audit_input, companies, findings)
    untrue = untrue_copies(audit_input, companies)
    check_untrue_copies(audit_input, companies, untrue, findings)
    # By home, or by owner, and the bill's id. The two are the same for all rows of one bill.
    bills: dict[tuple[str, str], BillRow] = {}
    entries: defaultdict[tuple[str, str], list[PartnerBillRow]] = defaultdict(list)
    copies: defaultdict[tuple[str, str], list[PartnerBillRow]] = defaultdict(list)
    for node_id, books in audit_input.raw_books.items():
        for bill in books.bills or ():
            if bill.driver_id in companies.contracts:
                bills[bill.driver_id.partition("@")[2], bill.id] = bill
        feeds: defaultdict[str, list[int]] = defaultdict(list)
        for row in books.partner_bills:
            if row.is_payable:
                copy = companies.as_issued(row)
                copies[node_id, copy.bill_id].append(copy)
            else:
                entries[row.partner, row.bill_id].append(row)
                feeds[row.partner].append(row.sequence)
        for home, numbers in feeds.items():
            if sorted(numbers) != list(range(1, len(numbers) + 1)):
                findings.violated("feed-gap", None, f"the bills of {node_id} for {home} are numbered {sorted(numbers)}")
    wanted = set(_wanted(audit_input))
    for key in sorted({*bills, *entries, *copies}):
        findings.checked += 1
        found = bills.get(key)
        rows = [*entries[key], *copies[key]]
        problems = list(_wrong_rows(companies, found, entries[key], copies[key]))
        if found is not None:
            problems += _wrong_judgement(audit_input, companies.revealed(found), wanted, rows)
        excused = set(_excused_checks(rows, untrue))
        if found is not None and any(_is_accident(audit_input, companies, found, copy) for copy in copies[key]):
            excused.add("bill-disputed")
        for check, text in problems:
            if check in excused:
                continue
            asked = [] if found is None else audit_input.askers(found.session_id or "", found.reservation_id or "")
            message = f"{key[1]}, for a driver of {key[0]}, {text}"
            facts = map(str, rows)
            findings.violated(check, (found or rows[0]).point_id, message, operations=asked, facts=facts)


def _check_stops(audit_input: AuditInput, companies: Companies, findings: Findings) -> None:
    for node_id, how, *recorded_s in companies.stops:
        stopped_ns = recorded_s[0] * 1e9 if recorded_s else audit_input.metadata.end_ns
        is_old_copy = audit_input.metadata.begun_ns("restore", node_id) <= stopped_ns and how in ("forked", "fenced")
        if not is_old_copy:
            message = f"{node_id} was {how}, although it had its latest database and no other process had replaced it"
            findings.violated("stopped-by-rival", None, message)


def _excused_checks(rows: list[PartnerBillRow], untrue: Untrue) -> Iterator[str]:
    """Yield the checks that a bill may fail because the issuing node has lied."""
    if any(row in untrue for row in rows):
        yield from ("copy-unexplained", "copy-differs")
    if any(row.contract_id == copy.contract_id for row in rows for copy in untrue):
        yield "bill-disputed"


def _is_accident(audit_input: AuditInput, companies: Companies, bill: BillRow, copy: PartnerBillRow) -> bool:
    """Whether a home objects to a true bill because of something that its owner couldn't prevent.

    Either a card's charge began on an earlier check after the home had ended the agreement. Or no price was confirmed, and
    the point has also published another. Or a wrong clock makes the bill look impossible.
    """
    if is_by_wrong_clock(audit_input, bill, copy):
        return True
    if copy.is_refused:
        session = audit_input.sessions.get(bill.session_id or "")
        is_by_card = session is not None and session.id_tag in companies.cards
        home = copy.contract_id.partition("@")[2]
        ends_ms = [at_ms for node_id, partner, at_ms in companies.ends if (node_id, partner) == (home, copy.partner)]
        return is_by_card and any(0 <= bill.started_ms - at_ms <= _CARD_CHECK_MS for at_ms in ends_ms)
    if not (copy.dispute or "").startswith("it was published at"):
        return False
    specs = [event.data["spec"] for event in audit_input.logs[bill.point_id].events if "spec" in event.data]
    plain_prices = {None if spec.get("tariff_id") else spec["price_per_kwh_minor"] for spec in specs}
    return len(plain_prices) > 1


def is_by_wrong_clock(audit_input: AuditInput, bill: BillRow, copy: PartnerBillRow) -> bool:
    """Whether a recorded fault of a clock explains a home's objection to a bill.

    A refused bill must be dated after the run, by an issuer whose clock was that far ahead at an event of the booking. A
    bill that seems early must have arrived while the home's clock was behind by more than the tolerance.
    """
    metadata = audit_input.metadata
    if copy.is_refused:
        ahead_ms = bill.started_ms - (metadata.civil_ms(metadata.end_ns) or 0)
        events = audit_input.events_about(bill.point_id, bill.session_id or bill.reservation_id)
        return any(
            _CLOCK_TOLERANCE_MS
            < ahead_ms
            <= metadata.clock_error_range_ms(copy.partner, at_ns - _LAG_NS, at_ns + _LAG_NS)[1]
            for at_ns in map(audit_input.clocks.written_ns, events)
        )
    home = copy.contract_id.partition("@")[2]
    seems_early = copy.dispute == "it has arrived before its booking's start"
    return seems_early and any(
        metadata.clock_error_range_ms(home, at_ns, at_ns + _LAG_NS)[0] < -_CLOCK_TOLERANCE_MS
        for at_ns in _arrivals_ns(audit_input, home, copy)
    )


def _arrivals_ns(audit_input: AuditInput, home: str, copy: PartnerBillRow) -> Iterator[float]:
    """Yield the times at which a reply has brought a bill to its home. No database has these times."""
    # The copy's id begins with the bill's id as it was sent, which a restore may have changed.
    mark = f'"bill":{{"id":"{copy.id.partition(" ")[0]}"'.encode()
    for line in read_received(audit_input.history.path.with_name(FILE), is_whole=audit_input.metadata.ended):
        if line.source == home.encode() and mark in line.text:
            yield float(line.time_s) * 1e9


def _wrong_rows(
    companies: Companies, bill: BillRow | None, entries: list[PartnerBillRow], copies: list[PartnerBillRow]
) -> _Problems:
    """Compare a bill with its entries at the owner, and with its copies at the home."""
    if bill is None:
        yield "entry-unexplained" if entries else "copy-unexplained", "isn't among its owner's bills"
        return
    is_due = bill.issued_ms < companies.drained_ms.get(bill.id.partition(".")[0], 0)
    if not entries:
        yield "entry-missing", "isn't in its owner's feed"
    elif not copies and is_due:
        yield "copy-missing", "hasn't reached the driver's company"
    if len(entries) > 1:
        yield "entry-twice", f"is in its owner's feed {len(entries)} times"
    if len(copies) > 1:
        yield "copy-twice", f"is in the books of the driver's company {len(copies)} times"
    for entry in entries[:1]:
        if (entry.incl_minor, entry.currency) != (bill.incl_minor, bill.currency):
            yield "entry-differs", f"is for {bill.incl_minor} {bill.currency}, but its entry isn't"
        for copy in copies[:1]:
            if different := [name for name in _IN_COPY if getattr(copy, name) != getattr(entry, name)]:
                yield "copy-differs", f"differs between the two companies in {', '.join(different)}"


def _wrong_judgement(
    audit_input: AuditInput, bill: BillRow, wanted: set[tuple[str, str]], rows: list[PartnerBillRow]
) -> _Problems:
    """Check that the home accepts exactly the bills that the home's driver has caused. ``bill`` has the
    driver's name.
    """
    booking = audit_input.sessions.get(bill.session_id or "") or audit_input.reservations.get(bill.reservation_id or "")
    has_asked = (bill.driver_id, bill.point_id) in wanted or (bill.driver_id, _ANYWHERE) in wanted
    objection = next((row.dispute or "refused" for row in rows if row.is_refused or row.dispute), None)
    if not has_asked or booking is None or booking.driver_id != bill.driver_id:
        verdict = "hasn't objected" if objection is None else f"has objected: {objection}"
        yield "bill-invented", f"is for nothing that {bill.driver_id} did at {bill.point_id}; the company {verdict}"
    elif objection is not None:
        yield "bill-disputed", f"is for what {bill.driver_id} did at {bill.point_id}, but is disputed: {objection}"


def _wanted(audit_input: AuditInput) -> Iterator[tuple[str, str]]:
    """Yield a (driver, point) pair for each point that a driver has asked for or charged at."""
    for operation in audit_input.history.operations:
        driver_id = operation.asked.get("driver_id", "")
        if operation.f in ("reserve", "start"):
            yield driver_id, operation.point or ""
        elif operation.f == "trip":
            for stop in operation.asked["stops"]:
                yield from (
                    (driver_id, point_id) for point_id in stop.get("any_of") or [stop.get("point_id", _ANYWHERE)]
                )
    if (stations := audit_input.stations) is not None:
        yield from ((stations.driver_of(transaction) or "", transaction.point) for transaction in stations.transactions)
