"""P15: nobody is passed over. Replays each node's journal together with its waiting entries.

- No time is reserved while an older entry fits it (``passed-over``).
- No entry fits for more than five seconds while its node serves (``left-waiting``).
- An acknowledged entry exists (``entry-lost``). It has one reservation if it is booked, and otherwise none (``entry-differs``).
- A request makes at most one entry (``entry-repeated``).
- A booked entry's reservation costs nothing unless it is used (``unused-billed``).
- A relocated reservation is replaced exactly once, and none is left at a failed point (``sim.audit.waiting.p15_relocations``).
- No driver holds more than a site allows (``sim.audit.waiting.p15_limits``).

Only what certainly fits counts. So points that are kept for groups are left out, because the journal doesn't say who was in these.

An entry that begins to fit only because time passes is judged only in virtual runs, from 90 s after its node's last
fault or restart. The audit checks neither that ``site-full`` was true, nor the reason ``charged-nearby``. Simulated
nodes send no mail, so drivers poll their entries.
"""

from collections import Counter, defaultdict, deque
from collections.abc import Iterator
from math import inf

from sim.audit.reading.audit_input import AuditInput
from sim.audit.reading.databases import Database
from sim.audit.reading.history import Operation
from sim.audit.reading.rows import EntryRow, Event
from sim.audit.requests import IN_LINE
from sim.audit.verdicts import Findings
from sim.audit.violation_story import civil, span
from sim.audit.waiting.p15_limits import check_site_limits
from sim.audit.waiting.p15_relocations import check_relocations
from sim.audit.waiting.waiting_model import Pair, WaitingModel

SERVED_WITHIN_MS = 5_000
_RECOVERY_MS = 90_000
"""Time after its own last fault from which a node counts as serving: see ``sim.audit.p8_leaks``."""
_BOOKED = ("reservation.reserved", "reservation.prepared", "reservation.moved")


def check_waiting(audit_input: AuditInput, findings: Findings) -> None:
    """Check promise P15."""
    _check_acknowledged(audit_input, findings)
    for database in audit_input.databases.values():
        _check_bookings(database, findings)
        _check_unused(audit_input, database, findings)
        check_relocations(database, findings)
        if audit_input.metadata.mode != "remote":  # a deployed node's limits may have been lowered
            check_site_limits(database, findings)
        if database.entries:
            _check_requested(audit_input, database, findings)
            _Replay(audit_input, database, findings).run()


def _check_acknowledged(audit_input: AuditInput, findings: Findings) -> None:
    entries = {entry.id: entry for database in audit_input.databases.values() for entry in database.entries}
    for operation in audit_input.history.operations:
        if operation.error == IN_LINE or (operation.is_ok and "entry" in operation.asked):
            findings.checked += 1
            name = operation.response["entry"]
            entry = entries.get(name)
            if entry is None or operation.asked.get("driver_id") not in (None, entry.driver_id):
                message = f"the waiting entry {name} was acknowledged, but the database doesn't have it for that driver"
                findings.violated("entry-lost", None, message, operations=[operation])
            elif not _is_as_acknowledged(entry, operation):
                message = f"{name} has another window or status than was acknowledged"
                findings.violated("entry-differs", None, message, operations=[operation], rows=[entry])


def _is_as_acknowledged(entry: EntryRow, operation: Operation) -> bool:
    """Whether an entry has the requested end and the response's status. Every status except ``WAITING`` is final."""
    has_end = operation.asked.get("end_ms") in (None, entry.end_ms)
    return has_end and operation.response["entry_status"] in ("WAITING", entry.status)


def _check_requested(audit_input: AuditInput, database: Database, findings: Findings) -> None:
    """Check that no driver has more entries than requests to wait that weren't refused.

    A node makes the entries of relocations itself.
    """
    made = Counter(entry.driver_id for entry in database.entries if entry.replaces is None)
    for request in audit_input.requests:
        asked = request.attempts[0].asked
        has_joined = any(attempt.error == IN_LINE for attempt in request.attempts)
        if "wait" in asked and (has_joined or request.may_have_acted):
            deliveries = len(request.attempts) + request.is_copied
            made[asked["driver_id"]] -= deliveries if request.is_outlived else 1
    for driver_id, surplus in made.items():
        if surplus > 0 and not audit_input.has_other_clients:
            findings.violated("entry-repeated", None, f"{driver_id} has more waiting entries than requests to wait")


def _check_bookings(database: Database, findings: Findings) -> None:
    """Check that a booked entry ends with the event of the entry's only reservation, so both are in one transaction."""
    made: dict[str, list[Event]] = defaultdict(list)
    for event in database.own_events():
        if (entry_id := event.data.get("entry_id")) is not None:
            made[entry_id].append(event)
    for entry in database.entries:
        findings.checked += 1
        events = made.pop(entry.id, [])
        found = [(event.data["reservation_id"], event.data["driver_id"], event.ver) for event in events]
        expected = [(entry.reservation_id, entry.driver_id, entry.last_ver)] if entry.status == "BOOKED" else []
        if found != expected:
            names = ", ".join(f"{name} (event {ver})" for name, _, ver in found) or "nothing"
            message = f"{entry.id} is {entry.status} since event {entry.last_ver}, but {names} was reserved for it"
            findings.violated("entry-differs", entry.point_id or entry.site_id, message, events=events, rows=[entry])
    for entry_id, events in made.items():
        message = f"{events[0].data['reservation_id']} was reserved for {entry_id}, which the database doesn't have"
        findings.violated("entry-differs", events[0].point_id, message, events=events)


def _check_unused(audit_input: AuditInput, database: Database, findings: Findings) -> None:
    billed = {bill.reservation_id for bill in database.books.bills or () if bill.incl_minor}
    for row in database.reservations.values():
        if row.entry_id is not None and not audit_input.sessions_of.get(row.id):
            findings.checked += 1
            if row.status == "NO_SHOW" or row.reason == "driver" or row.id in billed:
                message = f"{row.id} was booked from the line and not used, but isn't free: {row.status} ({row.reason})"
                findings.violated("unused-billed", row.point_id, message, rows=[row])


class _Replay:
    """Replays one node's events together with the beginnings and ends of the node's waiting entries.

    A point serves the line in the transaction that makes an entry fit. So an entry that fits after a change of the
    point, or on creation, must not wait at any node. An entry that comes to fit by time alone may wait while the node
    is down, so this case is judged only where no fault of this node is near. The entry of a relocated reservation is made by one point and
    served by another, in a further transaction. Near a fault, such an entry's wait counts if the node has worked meanwhile.
    """

    def __init__(self, audit_input: AuditInput, database: Database, findings: Findings) -> None:
        metadata = audit_input.metadata
        self._database = database
        self._findings = findings
        self._model = WaitingModel()
        self._allowed_ms = int(SERVED_WITHIN_MS * max(1.0, metadata.scale))
        self._fits_since: dict[Pair, int] = {}
        self._ended_ms = metadata.clocks_ms.get(database.node.id) if metadata.ended else None
        self._metadata = metadata
        self._clocks = audit_input.clocks
        self._downtimes = audit_input.whole_history.downtimes
        self._reached_ns = -inf
        """The time of the history by which everything that has been replayed had happened."""

    def run(self) -> None:
        """Replay all events and entries."""
        events = list(self._database.own_events())
        changes = deque(sorted(self._changes()))
        for event, following in zip(events, [*events[1:], None], strict=False):
            self._reached_ns = self._clocks.written_ns(event)
            while changes and changes[0][0] < event.ver:
                self._change_entry(*changes.popleft()[-2:])
            self._apply(event, following)
        self._reached_ns = inf
        if events:
            for *_, has_ended, entry in changes:
                self._change_entry(has_ended, entry)
        if self._ended_ms is not None:
            for entry in list(self._model.entries.values()):
                self._close(self._model.pairs_of(entry), self._ended_ms)

    def _changes(self) -> Iterator[tuple[int, tuple[int, int], bool, EntryRow]]:
        """Yield each beginning and end: after which event, the entry's age, and whether it is the end."""
        for entry in self._database.entries:
            yield entry.first_ver, (entry.epoch, entry.number), False, entry
            if entry.last_ver is not None:
                yield entry.last_ver, (entry.epoch, entry.number), True, entry

    def _change_entry(self, has_ended: bool, entry: EntryRow) -> None:
        model = self._model
        if has_ended:
            self._close(model.pairs_of(entry), entry.ended_ms or 0)
            model.end(entry)
            return
        model.add(entry)
        # A window that has begun is refused as a whole, although its rest may fit. The point books that a moment later.
        for pair in model.pairs_of(entry):
            at_ms = max(entry.created_ms, model.time_of(pair.point_id))
            if entry.start_ms is None or entry.start_ms >= at_ms:
                self._open(pair, at_ms)

    def _apply(self, event: Event, following: Event | None) -> None:
        model = self._model
        self._close(model.pairs_at(event.point_id), event.at_ms)
        if event.type in _BOOKED and not _is_reported_charge(event, following):
            self._check_booking(event)
        model.apply(event)
        for pair in model.pairs_at(event.point_id):
            self._open(pair, event.at_ms)

    def _check_booking(self, event: Event) -> None:
        """Check that no entry ahead of a booking fits the booked time.

        An entry is ahead if it is older than the booking, or than the entry that the booking serves.
        """
        data = event.data
        for pair in self._model.pairs_at(event.point_id):
            entry = pair.entry
            if entry.id == data.get("entry_id"):
                return
            self._findings.checked += 1
            window = self._model.fitting_window(pair, event.at_ms)
            overlaps = window is not None and window[0] < data["end_ms"] and data["start_ms"] < window[1]
            if overlaps and entry.driver_id != data["driver_id"]:
                given = f"{data['driver_id']} got {span(data['start_ms'], data['end_ms'])}"
                message = f"{given}, although {entry.id} of {entry.driver_id} was ahead, and fitted"
                self._findings.violated("passed-over", event.point_id, message, events=[event], rows=[entry])

    def _open(self, pair: Pair, at_ms: int) -> None:
        if self._model.fitting_window(pair, at_ms) is not None:
            self._fits_since[pair] = at_ms

    def _close(self, pairs: list[Pair], at_ms: int) -> None:
        """Check that no pair's entry has fitted the pair's point for too long. Called when the entry or the point
        changes.
        """
        for pair in pairs:
            self._findings.checked += 1
            since_ms = self._fits_since.pop(pair, None) or self._fitted_by_time(pair, at_ms)
            if (
                since_ms is not None
                and at_ms - since_ms > self._allowed_ms
                and self._could_serve(pair, since_ms, at_ms)
            ):
                message = (
                    f"{pair.entry.id} fitted {pair.point_id} from {civil(since_ms)}, and still waited at {civil(at_ms)}"
                )
                self._findings.violated("left-waiting", pair.point_id, message, rows=[pair.entry])

    def _could_serve(self, pair: Pair, since_ms: int, at_ms: int) -> bool:
        """Whether the node certainly had the chance to serve an entry that has fitted from ``since_ms`` to ``at_ms``.

        A node serves an entry in the transaction that makes the entry fit. Only the entry of a relocation is served in a
        later transaction, which an outage can delay.
        """
        is_just_relocated = pair.entry.replaces is not None and since_ms <= pair.entry.created_ms
        if not is_just_relocated:
            return True
        due_ms = since_ms + self._allowed_ms
        if self._has_served(since_ms, due_ms):
            return True
        # Any event of the node shows that the node was running.
        return any(due_ms <= event.at_ms < at_ms - self._allowed_ms for event in self._database.own_events())

    def _fitted_by_time(self, pair: Pair, at_ms: int) -> int | None:
        """Return a time just beyond the allowed wait, if the entry has fitted since then while the node served; else
        None.
        """
        last_ms = min(at_ms, pair.entry.wait_until_ms - 1)
        since_ms = last_ms - self._allowed_ms - 1
        if since_ms < self._model.unchanged_since(pair):
            return None
        has_fitted = all(self._model.fitting_window(pair, time_ms) for time_ms in (since_ms, last_ms))
        return since_ms if has_fitted and self._has_served(since_ms, last_ms) else None

    def _has_served(self, since_ms: int, until_ms: int) -> bool:
        """Whether the node certainly served during a period of its own clock. Only a virtual run tells."""
        metadata = self._metadata
        node_id = self._database.node.id
        if metadata.mode != "virtual" or self._ended_ms is None:
            return False
        # A wrong clock hides when the period was, by as much as the clock's error.
        unsure_ms = self._clocks.date_error_ms(node_id, since_ms, until_ms, written_by_ns=self._reached_ns)
        from_ns = metadata.end_ns - (self._ended_ms - since_ms + unsure_ms + _RECOVERY_MS) * 1_000_000
        until_ns = metadata.end_ns - (self._ended_ms - until_ms - unsure_ms) * 1_000_000
        if from_ns + _RECOVERY_MS * 1_000_000 > self._reached_ns:  # a leap forward has skipped the period
            return False
        if metadata.heal_ns is not None and from_ns >= metadata.heal_ns:
            return True
        is_undisturbed = metadata.is_undisturbed(node_id, from_ns, until_ns)
        return is_undisturbed and not self._downtimes.overlaps(node_id, from_ns, until_ns)


def _is_reported_charge(event: Event, following: Event | None) -> bool:
    """Whether a reservation belongs to a charge that a station has reported. Such a charge is never undone."""
    if following is None or following.type != "session.started" or not following.is_of_station:
        return False
    return bool(following.data["reservation_id"] == event.data["reservation_id"])
