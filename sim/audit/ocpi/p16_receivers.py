"""The part of P16 about providers that share a platform or a hub.

While only one provider fails, the other providers get each changed location and each CDR in time (``receiver-held-up``).
"""

from collections.abc import Iterator
from datetime import datetime
from itertools import pairwise

from sim.audit.ocpi.records import Connection
from sim.audit.reading.run_metadata import RunMetadata
from sim.audit.verdicts import Findings
from sim.records.history import Json

_SENT_WITHIN_S = {"locations": 15, "cdrs": 60}
"""The longest delays by module. A provider's own failing CDR may cause a pause of 30 seconds."""
_RECOVERY_S = 90
"""Time after an earlier fault in which the node may still pause, or work off its backlog."""


def check_receivers(metadata: RunMetadata, connection: Connection, findings: Findings) -> None:
    """Check the delays during each failure of a single provider."""
    turns = [line for line in connection.lines if line["type"] in ("fault", "recovered")]
    recovered_s = 0.0
    for began, ended in pairwise(turns):
        if ended["type"] == "fault":
            continue
        if ended["provider"] is None:
            recovered_s = ended["at_s"] + _RECOVERY_S
            continue
        for push in _first_pushes(connection):
            changed_s = _changed_s(metadata, push)
            due_s = changed_s + _SENT_WITHIN_S[push["module"]]
            is_during_failure = max(began["at_s"], recovered_s) < changed_s and due_s < ended["at_s"]
            if push["to"] == ended["provider"] or not is_during_failure:
                continue
            findings.checked += 1
            if push["at_s"] > due_s and _could_send(metadata, connection, began, push):
                what = f"{push['to']} of {connection} got {push['body']['id']} among its {push['module']}"
                message = f"{what} only after {push['at_s'] - changed_s:.0f} s, while {ended['provider']} failed"
                findings.violated("receiver-held-up", None, message)


def _first_pushes(connection: Connection) -> Iterator[Json]:
    """Yield the first call to each provider with each state of an object. A credit may wait for its CDR, and is left out."""
    seen = set()
    for module in _SENT_WITHIN_S:
        for push in connection.of("received", module):
            state = push["to"], push["body"].get("id"), _last_updated(push)
            if state not in seen and push["outcome"] == "taken" and not push["body"].get("credit"):
                yield push
            seen.add(state)


def _last_updated(push: Json) -> datetime:
    parts = [push["body"], *push["body"].get("evses", ())]
    return max(datetime.fromisoformat(part["last_updated"]) for part in parts)


def _changed_s(metadata: RunMetadata, push: Json) -> float:
    return _last_updated(push).timestamp() - (metadata.civil_start_ms or 0) / 1000


def _could_send(metadata: RunMetadata, connection: Connection, began: Json, push: Json) -> bool:
    """Whether the node worked, with valid credentials, from before a provider's failure until a push."""
    from_s = began["at_s"] - _RECOVERY_S
    has_registered = any(from_s <= line["at_s"] <= push["at_s"] for line in connection.of("invited"))
    is_same_process = began["epoch"] == push["epoch"]
    return (
        is_same_process
        and not has_registered
        and metadata.is_undisturbed(connection.node, from_s * 1e9, push["at_s"] * 1e9)
    )
