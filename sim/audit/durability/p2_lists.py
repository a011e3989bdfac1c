"""P2, continued: a driver's list shows every booking that was acknowledged before it was asked for, or names the booking's node
as missing. Reported as ``not-listed``. No booking is ``listed-twice``. The pages of a list are judged together, and only a list
that was read to its end must be complete.
"""

from collections import defaultdict
from collections.abc import Iterator
from dataclasses import replace
from hashlib import sha256
from typing import NamedTuple

from sim.audit.reading.audit_input import AuditInput
from sim.audit.reading.history import Operation
from sim.audit.requests import IN_LINE
from sim.audit.verdicts import Findings

_WAITED_NS = 200_000_000
"""Minimum time for which an owner delays its response if neither of a driver's directory nodes is reachable.

The owner waits for half of a request's timeout, of which explorations leave half a second.
"""
_RETRIED_NS = 25_000_000_000
"""Longest time that an owner needs to notify a reachable directory node.

Covers the owner's longest pause and the pause of its circuit breaker.
"""


class _Booking(NamedTuple):
    """A reservation or a session of which its driver has been told."""

    list_name: str
    id: str
    made_by: Operation
    """The request whose response has waited for the directory nodes. For a booking from a waiting list, that is the entry's."""
    told_by: Operation


def check_lists(audit_input: AuditInput, findings: Findings) -> None:
    """Check the lists that drivers have read."""
    lists = _joined_pages(audit_input)
    if not lists:
        return
    booked: defaultdict[tuple[str, str], dict[str, _Booking]] = defaultdict(dict)
    for booking in _acknowledged(audit_input):
        row = audit_input.reservations.get(booking.id) or audit_input.sessions.get(booking.id)
        if row is not None:
            booked[booking.list_name, row.driver_id].setdefault(booking.id, booking)
    for read in lists:
        findings.checked += 1
        what = read.asked["what"]
        driver_id = read.asked["driver_id"]
        if len(set(read.response["ids"])) < len(read.response["ids"]):
            message = f"{read.node} lists one of the {what} of {driver_id} twice"
            findings.violated("listed-twice", None, message, operations=[read])
        if not read.response["is_whole"]:
            continue
        for booking in booked[what, driver_id].values():
            owner = booking.id.partition(".")[0]
            is_earlier = (booking.told_by.latest_index or 0) < read.index
            is_omitted = booking.id not in read.response["ids"] and owner not in read.response["missing"]
            if not (is_earlier and is_omitted):
                continue
            may_be_unregistered = _may_be_unregistered(audit_input, booking.made_by, owner, read)
            if not findings.excuses("unregistered", read, when=may_be_unregistered):
                message = f"{read.node} lists the {what} of {driver_id} without {booking.id}, and doesn't miss {owner}"
                findings.violated("not-listed", booking.told_by.point, message, operations=(booking.told_by, read))


def _joined_pages(audit_input: AuditInput) -> list[Operation]:
    """Return the read of each list's first page, with the ids and missing nodes of the further pages added.

    A read with a cursor (``before``) continues the driver's latest list of that kind.
    """
    lists: defaultdict[tuple[str, str], list[Operation]] = defaultdict(list)
    for page in audit_input.acknowledged("read"):
        if page.asked.get("what") not in ("reservations", "sessions"):
            continue
        reads = lists[page.asked["what"], page.asked["driver_id"]]
        if "before" not in page.asked:
            reads.append(page)
        elif reads:
            joined = {name: reads[-1].response[name] + page.response[name] for name in ("ids", "missing")}
            reads[-1] = replace(reads[-1], response=page.response | joined)
    return [read for reads in lists.values() for read in reads]


def _acknowledged(audit_input: AuditInput) -> Iterator[_Booking]:
    """Yield the bookings that responses have named, in the order of the requests."""
    joins: dict[str | None, Operation] = {}
    for operation in audit_input.history.operations:
        if operation.error == IN_LINE:
            joins.setdefault(operation.response["entry"], operation)
        if not operation.is_ok:
            continue
        if operation.f == "trip":
            yield from (
                _Booking("reservations", stop["id"], operation, operation) for stop in operation.response["stops"]
            )
        elif operation.f in ("reserve", "start"):
            list_name = "sessions" if operation.f == "start" else "reservations"
            yield _Booking(list_name, operation.response["id"], operation, operation)
        elif (row := audit_input.reservations.get(operation.subject or "")) and row.entry_id in joins:
            yield _Booking("reservations", row.id, joins[row.entry_id], operation)


def _may_be_unregistered(audit_input: AuditInput, booking: Operation, owner: str, read: Operation) -> bool:
    """Whether the owner may have given up waiting for the directory nodes, may not have reached one since, and the list's
    node has no other way to know of the booking.
    """
    acknowledged_ns = booking.end_ns or 0
    waited_ns = acknowledged_ns - booking.time_ns
    driver_id = read.asked["driver_id"]
    has_seen_it = read.node == owner or (read.node == booking.node and booking.f != "trip")
    has_waited_fully = waited_ns >= audit_input.metadata.limits.home_wait_ms * 1_000_000
    has_tried_both = waited_ns >= _WAITED_NS and _is_cut_off(audit_input, owner, driver_id, acknowledged_ns)
    is_recent = acknowledged_ns > read.time_ns - _RETRIED_NS
    is_still_cut = is_recent or _is_cut_off(audit_input, owner, driver_id, read.time_ns)
    return (has_waited_fully or has_tried_both) and is_still_cut and not has_seen_it


def _is_cut_off(audit_input: AuditInput, owner: str, driver_id: str, until_ns: int) -> bool:
    """Whether faults may have kept an owner from both of a driver's directory nodes, shortly before a time."""
    ring = sorted(audit_input.databases)
    mark = int(sha256(driver_id.encode()).hexdigest()[:6], 16)
    rest, first = divmod(mark, len(ring))
    second = (first + 1 + rest % max(1, len(ring) - 1)) % len(ring)
    period = until_ns - _RETRIED_NS, until_ns
    faults = audit_input.metadata.faults_during(*period)
    downtimes = audit_input.whole_history.downtimes
    return downtimes.overlaps(owner, *period) or all(
        downtimes.overlaps(node_id, *period) or any(fault.may_separate({owner, node_id}) for fault in faults)
        for node_id in (ring[first], ring[second])
    )
