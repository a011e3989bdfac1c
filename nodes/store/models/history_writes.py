"""What retention removes from the tables of the core and of other features, and what an erasure rewrites there."""

from sqlalchemy import BigInteger

from nodes.domain.history.erasure import Rewrite
from nodes.domain.history.retention import Removal
from nodes.store import prepared
from nodes.store.models import OF_SETTINGS, JournalRow, ReadingRow, Row, SessionRow, StationEventRow
from nodes.store.prepared import Statement, WriteRule, Writes

_REMOVE_EVENTS = prepared.delete_where(
    JournalRow.__table__, f"ver between {{}} and {{}} and not {OF_SETTINGS.text}", low=BigInteger(), high=BigInteger()
)
"""Statement that removes a range of events. Events with settings stay: they price transactions reported late."""
_REMOVE_READINGS = prepared.delete_where(
    ReadingRow.__table__, "session_id = {}", session=SessionRow.__table__.c.id.type
)
_REMOVE_STATION_EVENTS = prepared.delete_where(
    StationEventRow.__table__, "id = {} and last_ms = {}", event=BigInteger(), event_ms=BigInteger()
)
REWRITTEN = {
    "card": ("id", "parent", "deletions"),
    "invitation": ("id",),
    "driver_group": ("id", "drivers", "file_digest"),
    "reservation": ("id", "driver_id", "idempotency_key"),
    "waiting_entry": ("id", "driver_id"),
    "trip": ("id", "driver_id", "idempotency_key", "fingerprint"),
    "session": ("id", "driver_id", "id_tag", "start_key"),
    "old_charge": ("id", "driver_id", "folded_driver", "id_tag"),
    "bill": ("number", "driver_id", "folded_driver", "id_tag", "reason", "corrections"),  # after what they are made of
    "station_event": ("id", "id_tag", "detail"),
    "idempotency_key": ("id", "key", "fingerprint", "body"),
    "journal": ("ver", "data"),
}
"""The tables that an erasure goes through, in this order: each with its key, and the columns that may change."""
_REWRITE = {
    name: prepared.update(Row.metadata.tables[name], *columns, key=key)
    for name, (key, *columns) in REWRITTEN.items()
    if columns
}
_ERASE = {name: prepared.delete(Row.metadata.tables[name]) for name in ("card", "invitation")}
_ERASE_SIGNED_VALUES = Statement(
    {"id": SessionRow.__table__.c.id.type},
    "delete from signed_value where session_id = ?",
    "delete from signed_value where session_id in (select id from given)",
)
"""Statement that deletes a session's signed values in an erasure.

The values can hold the card in any encoding, and their signature wouldn't survive a change.
"""


def _rewrites(steps: list[Rewrite]) -> Writes:
    for step in steps:
        yield from ((_REWRITE[step.table], row) for row in step.changed)
        yield from ((_ERASE[step.table], (key,)) for key in step.deleted)
        if step.table == "session":
            yield from ((_ERASE_SIGNED_VALUES, row[-1:]) for row in step.changed)


def _removals(removals: list[Removal]) -> Writes:
    for removal in removals:
        if removal.vers:
            yield _REMOVE_EVENTS, removal.vers
        yield from ((_REMOVE_READINGS, (session_id,)) for session_id in removal.session_ids)
        yield from ((_REMOVE_STATION_EVENTS, event) for event in removal.station_events)


REWRITE_RULE = WriteRule(
    (Rewrite,), (*_REWRITE.values(), *_ERASE.values(), _ERASE_SIGNED_VALUES), _rewrites, replaces_row=True
)
REMOVAL_RULE = WriteRule(
    (Removal,), (_REMOVE_EVENTS, _REMOVE_READINGS, _REMOVE_STATION_EVENTS), _removals, replaces_row=True
)
