"""P11: every watt-hour that a station counted is billed exactly once, to the right driver; and sessions end with their charges.

It is checked once stations and nodes could talk for up to an hour without faults; in real time, for ``delivery_s``.

- ``undelivered``: a station still has messages about transactions that its node doesn't accept.
- ``not-billed``, ``billed-less``, ``billed-more``: the billed energy isn't the difference of the meter's register.
- ``second-session``, ``billed-twice``: a transaction has more than one session.
- ``never-charged``: a session bills energy that no station has counted.
- ``wrong-driver``: the session isn't the driver's whose card or app began the transaction.
- ``closed-bill-changed``: energy, cost or driver of a session change after it has got its ``stop_reason``.
- ``not-alerted``: a register has hidden 5 kWh or more between the samples of a charge, and no alert says so. Not if the
  node has restarted during the charge, or the run is on deployed nodes, whose alerts it doesn't read.
- ``unpaid-in-silence``: no driver pays for a charge with a card, and no alert says so. The same exceptions apply.
- ``stopped-unasked``: the node has stopped a charge whose session was active.

Three more need a virtual run. Their minutes count only while station and node can talk over one connection.

- ``point-blocked``: a session is still active when its connector has been reported free for 3 minutes.
- ``stop-not-repeated``: a session has ended at the node, or the node has asked to stop it, and then energy flows for 10
  minutes without a request to stop.
- ``no-warning``: a station sends invalid JSON or rejects ``ReserveNow``, and the node shows no new warning.

A stop that is never sent (``no-stop``, ``forgets-charge``) is billed from the start to the last reading; with
``start-from-zero``, from the first reading. If a reading without a transaction followed, the whole energy is right,
too. A stop that is sent once (``hangs-up``) is billed in full if a process received it and ran for 5 more minutes;
otherwise either is right. Meters that count from zero begin above 25 kWh, which leaves out the case that nodes bill too
high.

A partner's card for which no home has vouched is billed to ``card:<id>``. The note counts these transactions, but the
audit doesn't check why the home didn't vouch.
"""

from collections import defaultdict
from math import inf

from sim.audit.reading.audit_input import AuditInput
from sim.audit.reading.rows import Event, SessionRow
from sim.audit.stations.records import Stations, Transaction
from sim.audit.verdicts import Findings
from sim.audit.violation_story import civil

_BILL = ("energy_wh", "cost_minor", "driver_id")
_WAITS_FOR_CAR_MS = 900_000
"""Longest time for which a station keeps a start by app that no car has followed."""
_HIDDEN_WH = 5_000
_STANDBY_WH = 20
_REPORTED_AT_ONCE_S = 60
"""How long a connected station may take to report the beginning of a charge."""


def check_energy(audit_input: AuditInput, findings: Findings) -> None:
    """Check promise P11."""
    stations = audit_input.stations
    if stations is None:
        findings.notes.append("there were no charging stations")
        return
    for station, count in stations.undelivered.items():
        findings.checked += 1
        if count:
            message = f"station {station} could not deliver {count} messages, although nothing was broken any more"
            findings.violated("undelivered", None, message)
    for station, text in stations.unwarned:
        message = f"station {station} sent invalid JSON or rejected a reservation, and got no warning: {text[:200]}"
        findings.violated("no-warning", None, message)
    sessions = [row for row in audit_input.sessions.values() if row.station_id is not None]
    if audit_input.has_other_clients:  # and other stations
        sessions = [row for row in sessions if row.station_id in stations.undelivered]
    billed, unexplained = _matched(stations, sessions)
    for transaction in stations.transactions:
        findings.checked += 1
        _check(audit_input, stations, transaction, billed.get(transaction, []), findings)
        for row in billed.get(transaction, []):
            _check_end(audit_input, transaction, row, findings)
            _check_alert(audit_input, transaction, row, findings)
    for row in sessions:
        _check_closed_bill(audit_input, row, findings)
    for row in unexplained:
        if _billed_wh(row):
            message = f"{_described(row)}, but its station charged nothing then"
            findings.violated("never-charged", row.point_id, message, rows=[row], events=audit_input.events_of(row))
    if unvouched := sum(_is_unvouched(audit_input, row) for row in sessions):
        findings.notes.append(f"no partner vouched for the card of {unvouched} of the transactions")
    forgotten = sum(transaction.is_forgotten for transaction in stations.transactions)
    if forgotten:
        findings.notes.append(f"stations lost their memory before they had reported {forgotten} of the transactions")
    if without_stop := sum(transaction.stop != "sent" for transaction in stations.transactions):
        findings.notes.append(f"firmware withheld the stop, or may have lost it, in {without_stop} of the transactions")


def _is_unvouched(audit_input: AuditInput, row: SessionRow) -> bool:
    """Whether a partner's card has charged although its home was down or the agreement had ended, so that no driver is known."""
    companies = audit_input.companies
    stations = audit_input.stations
    if (
        companies is None
        or stations is None
        or row.driver_id != f"card:{row.id_tag}"
        or row.id_tag not in stations.cards
    ):
        return False
    return companies.homes[stations.cards[row.id_tag]] != companies.nodes[companies.cards[row.id_tag]]


def _lacks_consent(audit_input: AuditInput, transaction: Transaction, row: SessionRow) -> bool:
    """Whether no driver pays because an outside party's card wasn't on the whitelist when the charge began.

    What happened to the card before the station reported the charge is no excuse. The node knows the beginning only by the
    station's clock, and takes a report that comes at once for the beginning itself.
    """
    if row.driver_id != f"card:{row.id_tag}" or row.id_tag not in audit_input.ocpi.drivers:
        return False
    span_s = audit_input.ocpi.whitelisted_span_s(row.id_tag)
    if span_s is None:
        return True
    metadata = audit_input.metadata
    from_s, until_s = span_s
    began_s = (transaction.start_ms - transaction.clock_skew_ms - (metadata.civil_start_ms or 0)) / 1000
    doubt_s = abs(transaction.clock_skew_ms) / 1000 + _REPORTED_AT_ONCE_S
    if until_s == inf:
        return began_s <= from_s
    # A station keeps a wrong time that it was told until its next heartbeat.
    return (
        metadata.had_wrong_clock(row.id.partition(".")[0], 0, until_s * 1e9)
        or not from_s + doubt_s < began_s < until_s - doubt_s
    )


def _may_be_next_car(audit_input: AuditInput, transaction: Transaction, row: SessionRow) -> bool:
    """Whether no driver pays because the node can't tell if the charge began before the driver called the start off.

    The node heard of the charge only afterwards, from a station whose clock is ahead.
    """
    began_ms = transaction.start_ms - transaction.clock_skew_ms
    starts = _called_off_starts(audit_input, transaction, row)
    return transaction.clock_skew_ms > 0 and any(began_ms <= (start.ended_ms or 0) for start in starts)


def _has_two_claimants(audit_input: AuditInput, transaction: Transaction, row: SessionRow) -> bool:
    """Whether no driver pays for a refused charge, because the station has begun it after two drivers' starts had failed.

    The station then uses the first driver's identifier for whichever car comes.
    """
    if row.driver_id != f"card:{row.id_tag}" or transaction.reason != "DeAuthorized":
        return False
    at_point = (session for session in audit_input.sessions.values() if session.point_id == row.point_id)
    failed_starts = (start for start in at_point if start.station_id is None and _stopped_wh(audit_input, start) == 0)
    began_ms = transaction.start_ms - transaction.clock_skew_ms  # the failed starts have the node's time
    claimants = {start.driver_id for start in failed_starts if 0 <= began_ms - start.started_ms <= _WAITS_FOR_CAR_MS}
    return len(claimants) > 1


def _stopped_wh(audit_input: AuditInput, session: SessionRow) -> int:
    """Return a session's energy at its stop. The driver may report more later, although no station has charged."""
    stops = (event for event in audit_input.events_of(session) if event.type == "session.stopped")
    return next((int(stop.data["energy_wh"]) for stop in stops), session.energy_wh)


def _follows_timeout(audit_input: AuditInput, transaction: Transaction, row: SessionRow) -> bool:
    """Whether no driver pays because the station has begun an outside party's start after the node had called it off."""
    parties = audit_input.ocpi
    starts = _called_off_starts(audit_input, transaction, row)
    is_by_app = row.id_tag not in parties.drivers
    called_off_ms = [start.ended_ms or 0 for start in starts if start.driver_id in parties.passes]
    if not is_by_app or not called_off_ms:
        return False
    # A later start at the point has an identifier of its own, and is no part of this excuse.
    others = (
        session
        for session in audit_input.sessions.values()
        if session.point_id == row.point_id and session.id != row.id
    )
    return not any(max(called_off_ms) < other.started_ms <= row.started_ms for other in others)


def _is_for_a_car_that_stayed(audit_input: AuditInput, transaction: Transaction, row: SessionRow) -> bool:
    """Whether a driver's running start by app has begun a charge of another driver's car, which was still plugged in.

    A station's restart had ended that car's charge. No node can tell whose car is at a connector.
    """
    stations = audit_input.stations
    assert stations is not None
    began_without_station = any(began.data.get("station_id") is None for began in audit_input.events_of(row)[:1])
    began_ms = transaction.start_ms - transaction.clock_skew_ms
    is_by_app = began_without_station and transaction.card not in stations.cards
    was_running = began_ms <= (row.ended_ms or inf)
    has_stayed = any(
        (earlier.point, earlier.visitor, earlier.reason) == (transaction.point, transaction.visitor, "Reboot")
        and earlier.left_ms is None
        for earlier in stations.transactions
    )
    return is_by_app and was_running and has_stayed


def _called_off_starts(audit_input: AuditInput, transaction: Transaction, row: SessionRow) -> list[SessionRow]:
    """Return the driver's earlier starts at the charge's point that no station had begun. Empty if a driver pays."""
    if row.driver_id != f"card:{row.id_tag}":
        return []
    name_of = audit_input.ocpi.name_of
    return [
        session
        for session in audit_input.sessions.values()
        if (session.point_id, name_of(session.driver_id), session.reason)
        == (row.point_id, transaction.visitor, "driver")
        and session.station_id is None
        and (session.ended_ms or 0) <= row.started_ms
    ]


def sessions_by_transaction(audit_input: AuditInput) -> dict[Transaction, list[SessionRow]]:
    """Return the sessions of the transactions that the run's stations have measured."""
    sessions = [row for row in audit_input.sessions.values() if row.station_id is not None]
    return {} if audit_input.stations is None else _matched(audit_input.stations, sessions)[0]


def _matched(
    stations: Stations, sessions: list[SessionRow]
) -> tuple[dict[Transaction, list[SessionRow]], list[SessionRow]]:
    """Return the sessions of each transaction, and the sessions that match no transaction.

    A session matches the transaction with the same id. If the station never heard the id, the meter's register at the
    start must be the same. Among several such transactions, of which only one can have counted energy, the time
    decides.
    """
    by_id = {(transaction.station, transaction.id): transaction for transaction in stations.transactions}
    by_register: dict[tuple[str, int | None], list[Transaction]] = defaultdict(list)
    for transaction in stations.transactions:
        by_register[transaction.point, transaction.start_wh].append(transaction)
        if transaction.is_start_zero and transaction.start_wh:
            by_register[transaction.point, 0].append(transaction)
    billed: dict[Transaction, list[SessionRow]] = defaultdict(list)
    unexplained = []
    for row in sessions:
        found = by_id.get((row.station_id or "", row.transaction_id or ""))
        if found is None:
            same = by_register[row.point_id, row.meter_start_wh]
            found = min(same, key=lambda transaction: abs(transaction.start_ms - row.started_ms), default=None)
        if found is None:
            unexplained.append(row)
        else:
            billed[found].append(row)
    return billed, unexplained


def _check(
    audit_input: AuditInput, stations: Stations, transaction: Transaction, rows: list[SessionRow], findings: Findings
) -> None:
    """Compare a transaction with the sessions that bill the transaction."""
    counted_wh = transaction.energy_wh
    billed_wh = sum(_billed_wh(row) for row in rows)
    station = transaction.station
    what = f"station {station} counted {counted_wh} Wh from {civil(transaction.start_ms)} on (transaction {transaction.id})"
    if transaction.stop != "sent":
        what += f", of which it reported {transaction.sampled_wh} Wh before its stop ({transaction.stop})"
    events = [event for row in rows for event in audit_input.events_of(row)]

    def violated(check: str, message: str) -> None:
        findings.violated(check, transaction.point, f"{what}, {message}", rows=rows, events=events)

    paying = [row for row in rows if _billed_wh(row)]
    if len(paying) > 1:
        violated("billed-twice", f"and {len(paying)} sessions bill {billed_wh} Wh")
    elif len(rows) > 1:
        violated("second-session", f"and has {len(rows)} sessions")
    elif billed_wh > transaction.due_wh[-1]:
        violated("billed-more", f"but {billed_wh} Wh are billed")
    elif billed_wh not in transaction.due_wh and not transaction.is_forgotten:
        violated("billed-less" if rows else "not-billed", f"but {billed_wh or 'no'} Wh are billed")
    driver = stations.driver_of(transaction)
    for row in paying:
        excuses = _lacks_consent, _may_be_next_car, _has_two_claimants, _follows_timeout, _is_for_a_car_that_stayed
        is_unknown = _is_unvouched(audit_input, row) or any(holds(audit_input, transaction, row) for holds in excuses)
        if driver is not None and audit_input.ocpi.name_of(row.driver_id) != driver and not is_unknown:
            violated("wrong-driver", f"which {driver} took, but {row.driver_id} pays for {_billed_wh(row)} Wh")


def _check_end(audit_input: AuditInput, transaction: Transaction, row: SessionRow, findings: Findings) -> None:
    """Check that a session and the station's charge end at about the same time: neither outlasts the other for long."""
    events = audit_input.events_of(row)
    end = next((event for event in events if event.type in ("session.stopped", "session.recorded")), None)
    what = f"transaction {transaction.id} of station {transaction.station}"
    free_at = transaction.free_at
    if free_at is not None and events and (end is None or end.version > free_at):
        message = f"session {row.id} blocked its point three minutes after the car of {what} was reported gone"
        findings.violated("point-blocked", row.point_id, message, rows=[row], events=events)
    if transaction.reason == "Remote" and end is not None and end.data.get("stop_reason") == "Remote":
        message = f"the node stopped {what}, although session {row.id} was active and nobody had asked to stop it"
        findings.violated("stopped-unasked", row.point_id, message, rows=[row], events=events)
    if (unasked_from := transaction.unasked_from) is not None:
        has_ended = end is not None and end.type == "session.stopped" and end.version <= unasked_from
        if has_ended or transaction.stops_before:
            message = (
                f"session {row.id} was to stop, but {what} went on charging for ten minutes without a request to "
                f"stop (requests before: {transaction.stops_before})"
            )
            findings.violated("stop-not-repeated", row.point_id, message, rows=[row], events=events)


def _check_alert(audit_input: AuditInput, transaction: Transaction, row: SessionRow, findings: Findings) -> None:
    """Check that the operator learns of energy which only the station's power shows, or which no driver pays for."""
    is_hidden = transaction.hidden_wh >= _HIDDEN_WH
    is_unpaid = row.driver_id == f"card:{row.id_tag}" and _billed_wh(row) > _STANDBY_WH and transaction.stop == "sent"
    is_evident = (is_hidden or is_unpaid) and not transaction.is_forgotten
    events = audit_input.events_of(row)
    if not is_evident or audit_input.has_other_clients or len({event.epoch for event in events}) != 1:
        return
    findings.checked += 1
    if all(database.alerted.isdisjoint((row.id, transaction.station)) for database in audit_input.databases.values()):
        fault = f"the vehicle took at least {transaction.hidden_wh} Wh" if is_hidden else "no driver pays"
        message = f"{_described(row)}, but {fault}, and no alert says so"
        findings.violated(
            "not-alerted" if is_hidden else "unpaid-in-silence", row.point_id, message, rows=[row], events=events
        )


def _check_closed_bill(audit_input: AuditInput, row: SessionRow, findings: Findings) -> None:
    """Check that nothing changes a bill after the event with the station's reason for the stop."""
    bill: dict[str, object] = {}
    closing: Event | None = None
    for event in audit_input.events_of(row):
        if event.type == "session.state":  # a car that stays plugged in goes on paying
            bill.pop("cost_minor", None)
            continue
        after = bill | {name: event.data[name] for name in _BILL if name in event.data}
        if closing is not None and after != bill:
            changes = ", ".join(
                f"{name} {bill.get(name)} to {after[name]}" for name in after if after[name] != bill.get(name)
            )
            message = f"the bill of session {row.id} was closed, and changed later: {changes}"
            findings.violated("closed-bill-changed", row.point_id, message, rows=[row], events=[closing, event])
            return
        bill = after
        if closing is None and event.data.get("stop_reason") is not None:
            closing = event


def _billed_wh(row: SessionRow) -> int:
    """Return the energy that a driver pays for: nothing if the session is invalid."""
    return 0 if row.status == "INVALID" else row.energy_wh


def _described(row: SessionRow) -> str:
    return f"session {row.id} bills {_billed_wh(row)} Wh from {civil(row.started_ms)} on"
