"""The part of P16 about a party's consent to each charge.

- ``pass-lost``, ``no-consent``: a session's pass isn't stored, or its party hasn't allowed it.
- ``billed-against-refusal``: a party pays for a charge that began while the node knew that the party refused the card.

The times of consent aren't checked while a node's clock has jumped, and refusals aren't checked at a node that is restored.
"""

from collections.abc import Iterator
from math import inf

from sim.audit.ocpi.records import Connection
from sim.audit.reading.audit_input import AuditInput
from sim.audit.reading.rows import PassRow, SessionRow
from sim.audit.reading.run_metadata import RunMetadata
from sim.audit.verdicts import Findings
from sim.records.history import Json

_DECISION_S = 60
"""Longest delay between a refusal and a charge or pass that the node had allowed just before."""
_AT_ONCE_MS = 20
"""Time after a refusal within which a new pass counts as made from the refusal."""
_ENDS_OF_REFUSAL = ("consent", "unblocked", "listed", "invited")


def check_consent(audit_input: AuditInput, connection: Connection, findings: Findings) -> None:
    """Check the sessions that a party pays at a node."""
    for session in audit_input.databases[connection.node].sessions.values():
        if not connection.is_pass(session.driver_id):
            continue
        findings.checked += 1
        row = audit_input.ocpi.passes.get(session.driver_id)
        if row is None:
            message = f"the pass of session {session.id} isn't stored, so {connection} can't tell who has charged"
            findings.violated("pass-lost", session.point_id, message, rows=[session])
        elif not _is_allowed(audit_input, connection, row, session):
            message = f"{connection} hasn't allowed session {session.id} of {row.uid} ({row.auth_method})"
            findings.violated("no-consent", session.point_id, message, rows=[session])
        elif row.auth_method != "COMMAND" and _began_while_refused(audit_input, connection, session, row.uid):
            message = f"{connection} pays for session {session.id}, which began while the party refused {row.uid}"
            findings.violated("billed-against-refusal", session.point_id, message, rows=[session])


def _is_allowed(audit_input: AuditInput, connection: Connection, row: PassRow, session: SessionRow) -> bool:
    """Whether the party has consented to this charge, or has pushed a token that allows it."""
    if row.auth_method != "WHITELIST":
        return any((line["uid"], line["reference"]) == (row.uid, row.reference) for line in connection.of("consent"))
    is_listed = any(line["uid"] == row.uid and line["whitelist"] != "NEVER" for line in connection.of("driver"))
    used_ns = max(map(audit_input.clocks.written_ns, audit_input.events_of(session)), default=inf)
    was_blocked = _was_blocked(audit_input, connection, row, used_ns)
    refused_ms = [line["node_ms"] for line in connection.of("refusal") if line["uid"] == row.uid]
    was_just_refused = any(0 <= row.created_ms - at_ms <= _AT_ONCE_MS for at_ms in refused_ms)
    return is_listed and not was_blocked and not was_just_refused


def _was_blocked(audit_input: AuditInput, connection: Connection, row: PassRow, used_ns: float) -> bool:
    """Whether a pass was made well within a block that the node had confirmed, by dates that are beyond doubt."""
    has_jumped = audit_input.metadata.begun_ns("clock_jump", connection.node) <= used_ns
    unblocked_s = [line["at_s"] for line in connection.of("unblocked") if line["uid"] == row.uid]
    earlier_blocks = (
        line for line in connection.of("blocked") if line["uid"] == row.uid and line["at_s"] * 1e9 <= used_ns
    )
    for block in earlier_blocks:  # a later block may have an earlier date, if the node's clock was set back
        lasted_s = min((at_s for at_s in unblocked_s if at_s >= block["at_s"]), default=inf) - block["at_s"]
        is_within = _DECISION_S < (row.created_ms - block["node_ms"]) / 1000 < lasted_s - _DECISION_S
        error_ms = audit_input.clocks.date_error_ms(
            connection.node, block["node_ms"], row.created_ms, written_by_ns=used_ns
        )
        if is_within and not (has_jumped and error_ms):
            return True
    return False


def _began_while_refused(audit_input: AuditInput, connection: Connection, session: SessionRow, uid: str) -> bool:
    """Whether a charge began during a refusal, both in truth and by the station's clock, which is all the node has."""
    metadata = audit_input.metadata
    began = audit_input.events_of(session)[0]
    began_ns = audit_input.clocks.written_ns(began)
    was_restored = metadata.begun_ns("restore", connection.node) <= began_ns
    if audit_input.stations is None or was_restored or metadata.had_wrong_clock(connection.node, 0, began_ns):
        return False
    for charge in audit_input.stations.transactions:
        if (charge.station, charge.id) == (session.station_id, session.transaction_id):
            began_s = (charge.start_ms - charge.clock_skew_ms - (metadata.civil_start_ms or 0)) / 1000
            doubt_s = abs(charge.clock_skew_ms) / 1000 + _DECISION_S
            refusals = _known_refusals_s(metadata, connection, uid)
            return any(from_s + doubt_s < began_s < until_s - doubt_s for from_s, until_s in refusals)
    return False


def _known_refusals_s(metadata: RunMetadata, connection: Connection, uid: str) -> Iterator[tuple[float, float]]:
    """Yield the periods in which a refusal certainly was the party's last word to the node about a card."""
    lines = [line for line in connection.lines if line.get("uid") == uid or line["type"] == "invited"]
    is_unlisted = any(line.get("is_listed") is False for line in lines)
    has_latest_token = False  # otherwise a pull may bring the token at any time, which ends a real-time refusal
    for number, line in enumerate(lines):
        if line["type"] in ("listed", "unblocked", "invited"):
            has_latest_token = line["type"] == "listed"
        is_last_word = line["type"] == "refusal" and (is_unlisted or has_latest_token)
        if line["type"] == "blocked" or (is_last_word and _had_time_to_store(metadata, connection, line)):
            ends_s = (later["at_s"] for later in lines[number:] if later["type"] in _ENDS_OF_REFUSAL)
            yield line["at_s"], next(ends_s, inf)


def _had_time_to_store(metadata: RunMetadata, connection: Connection, response: Json) -> bool:
    """Whether the node went on working for a minute after a response."""
    until_s = response["at_s"] + _DECISION_S
    later = next((line for line in connection.lines if line["at_s"] > until_s), {})
    is_same_process = response.get("epoch") is not None and response["epoch"] == later.get("epoch")
    return is_same_process and metadata.is_undisturbed(connection.node, response["at_s"] * 1e9, until_s * 1e9)
