"""The rows that a batch of journal events and cached responses changes, by table and kind of change."""

from collections import defaultdict
from collections.abc import Callable
from typing import Any

from nodes.deprecated.expressions import compiled, dict_display
from nodes.deprecated.store.batch_sql import POINT_CHANGED, POINT_CREATED, Rows
from nodes.deprecated.store.rows import Row, new_row, row_items
from nodes.domain.events import (
    Event,
    PointChanged,
    PointCreated,
    ReservationConfirmed,
    ReservationExtended,
    ReservationPrepared,
    ReservationReleased,
    ReservationReserved,
    SessionAttached,
    SessionMetered,
    SessionRecorded,
    SessionSettled,
    SessionStarted,
    SessionStopped,
    StationStateChanged,
)
from nodes.domain.point import Point, PointSpec
from nodes.domain.reservation import Reservation, ReservationStatus
from nodes.domain.session import Session
from nodes.domain.stations.station import Card, Station
from nodes.domain.trips.trip import (
    TRIP_EVENTS,
    Trip,
    TripAborted,
    TripBegun,
    TripCancelAsked,
    TripCancelEnded,
    TripConfirmed,
    TripEvent,
    TripSettled,
    TripStatus,
    is_canceled,
)
from nodes.ports import Batch, JournalEvent
from nodes.responses.answer import CachedResponse
from nodes.store.codec import encode_event, json_text

_PRUNE_FACTOR = 2
"""Expired responses to check per response written: deletes them in bounded steps."""


def batch_rows(batch: Batch, node_id: str, *, answer_retention_ms: int) -> dict[str, list[Row]]:
    """Return the rows to write for a batch, by kind of change (``nodes.deprecated.store.batch_sql``).

    They are the journal's own, what its events change in the other tables, and the cached responses. Responses older than
    ``answer_retention_ms`` are deleted with them.
    """
    rows: defaultdict[str, list[Row]] = defaultdict(list)
    for stamped in batch.events:
        rows["journal"].append(_journal_row(stamped, node_id))
        if isinstance(stamped.event, TRIP_EVENTS):
            changes = trip_rows(stamped, stamped.event)
        else:
            rows["point.version"].append(_version(stamped))
            changes = _ROWS[type(stamped.event)](stamped, stamped.event)
        for name, row in changes:
            rows[name].append(row)
    if batch.events:
        rows["node"] = [{"row_id": node_id, "ver": batch.events[-1].ver}]
    for record in batch.registered.values():
        if isinstance(record, Card):
            rows["card"].append(_card_row(record))
        elif not isinstance(record, Station):
            raise TypeError(f"these statements can't write a {type(record).__name__}; use nodes.store.database")
        elif record.is_deleted:
            rows["station.deleted"].append({"id": record.id})
        else:
            rows["station"].append(_station_row(record))
    if batch.answers:
        rows["answers"] = [_answer_row(cached) for cached in batch.answers]
        expired_ms = batch.answers[-1].created_ms - answer_retention_ms
        rows["expired"] = [{"limit": _PRUNE_FACTOR * len(batch.answers), "expired_ms": expired_ms}]
    return rows


def _journal_row(stamped: JournalEvent, node_id: str) -> Row:
    return {
        "ver": stamped.ver,
        "node": node_id,
        "epoch": stamped.epoch,
        "point_id": stamped.point_id,
        "point_seq": stamped.point_seq,
        "type": stamped.event.type,
        "at_ms": stamped.at_ms,
        "data": encode_event(stamped.event),
    }


def _version(stamped: JournalEvent) -> Row:
    return {
        "row_id": stamped.point_id,
        "epoch": stamped.epoch,
        "seq": stamped.point_seq,
        "updated_ms": stamped.at_ms,
    }


def _answer_row(cached: CachedResponse) -> Row:
    epoch, seq = cached.answer.witness or (None, None)
    return {
        "key": cached.key,
        "fingerprint": cached.fingerprint,
        "status": cached.answer.status,
        "body": cached.answer.body.decode(),
        "location": cached.answer.location,
        "epoch": epoch,
        "seq": seq,
        "created_ms": cached.created_ms,
    }


spec_row: Callable[[PointSpec], Row] = compiled("spec", dict_display(row_items(PointSpec, "spec")), json_text=json_text)
"""Return a point's settings, by column."""
_RESERVATION = {"id": "event.reservation_id", "point_id": "stamped.point_id", "idempotency_key": "stamped.key"}
_created_row = new_row(
    Point, PointCreated, id="stamped.point_id", changed_ms="stamped.at_ms", updated_ms="stamped.at_ms"
)
_reserved_row = new_row(Reservation, ReservationReserved, status="'RESERVED'", **_RESERVATION)
_prepared_row = new_row(Reservation, ReservationPrepared, status="'PENDING'", **_RESERVATION)
_started_row = new_row(
    Session,
    SessionStarted,
    id="event.session_id",
    point_id="stamped.point_id",
    status="'ACTIVE'",
    started_ms="event.start_ms if event.began_ms is None else event.began_ms",
    meter_stop_wh="event.meter_start_wh",
)
_recorded_row = new_row(
    Session,
    SessionRecorded,
    id="event.session_id",
    point_id="stamped.point_id",
    status="'COMPLETED'",
    started_ms="event.began_ms",
    ended_ms="event.began_ms",
    meter_stop_wh="event.meter_start_wh",
)
_empty_reservation_row = new_row(
    Reservation,
    SessionRecorded,
    status="'FULFILLED'",
    end_ms="event.start_ms",
    released_ms="event.start_ms",
    created_ms="event.start_ms",
    **_RESERVATION,
)
_station_row: Callable[[Station], Row] = compiled(
    "station", dict_display(row_items(Station, "station")), json_text=json_text
)
_card_row: Callable[[Card], Row] = compiled("card", dict_display(row_items(Card, "card")), json_text=json_text)


def _point_created(stamped: JournalEvent, event: PointCreated) -> Rows:
    return [(POINT_CREATED, _created_row(stamped, event))]


def _point_changed(stamped: JournalEvent, event: PointChanged) -> Rows:
    row = {"row_id": stamped.point_id, **spec_row(event.spec), "maintenance": event.maintenance, "fault": event.fault}
    return [(POINT_CHANGED, row | {"changed_ms": stamped.at_ms})]


def _station_state(stamped: JournalEvent, event: StationStateChanged) -> Rows:
    state = None if event.station_state is None else event.station_state.value
    return [(event.type, {"row_id": stamped.point_id, "station_state": state})]


def _reserved(stamped: JournalEvent, event: ReservationReserved) -> Rows:
    return [("reservation.reserved", _reserved_row(stamped, event))]


def _prepared(stamped: JournalEvent, event: ReservationPrepared) -> Rows:
    return [("reservation.reserved", _prepared_row(stamped, event))]


def _confirmed(stamped: JournalEvent, event: ReservationConfirmed) -> Rows:
    row = {"status": ReservationStatus.RESERVED.value}
    return [("reservation.confirmed", row | _changed(stamped, event.reservation_id))]


def _released(stamped: JournalEvent, event: ReservationReleased) -> Rows:
    row = {"status": event.status.value, "released_ms": event.released_ms, "reason": event.reason}
    return [("reservation.ended", row | _changed(stamped, event.reservation_id))]


def _extended(stamped: JournalEvent, event: ReservationExtended) -> Rows:
    row = {"end_ms": event.end_ms, "extended": True}
    return [("reservation.extended", row | _changed(stamped, event.reservation_id))]


def _started(stamped: JournalEvent, event: SessionStarted) -> Rows:
    reservation = {"status": ReservationStatus.ACTIVE.value, "start_ms": event.start_ms}
    return [
        ("session.started", _started_row(stamped, event)),
        ("reservation.active", reservation | _changed(stamped, event.reservation_id)),
    ]


def _attached(stamped: JournalEvent, event: SessionAttached) -> Rows:
    names = ("station_id", "transaction_id", "id_tag", "meter_start_wh", "started_ms", "driver_id", "start_key")
    row = {name: getattr(event, name) for name in names}
    return [(event.type, row | _changed(stamped, event.session_id))]


def _recorded(stamped: JournalEvent, event: SessionRecorded) -> Rows:
    return [
        ("reservation.reserved", _empty_reservation_row(stamped, event)),
        ("session.started", _recorded_row(stamped, event)),
    ]


def _metered(stamped: JournalEvent, event: SessionMetered) -> Rows:
    return [(event.type, _reading(event) | _changed(stamped, event.session_id))]


def _settled(stamped: JournalEvent, event: SessionSettled) -> Rows:
    end = {"stop_reason": event.stop_reason, "ended_ms": event.ended_ms}
    return [(event.type, end | _reading(event) | _changed(stamped, event.session_id))]


def _reading(event: SessionMetered | SessionStopped | SessionSettled) -> Row:
    return {
        "energy_wh": event.energy_wh,
        "implausible_wh": event.implausible_wh,
        "cost_minor": event.cost_minor,
        "metered_ms": event.metered_ms,
        "meter_stop_wh": event.meter_stop_wh,
        "meter_peak_wh": event.meter_peak_wh,
    }


def _stopped(stamped: JournalEvent, event: SessionStopped) -> Rows:
    ended_ms = event.end_ms if event.stopped_ms is None else event.stopped_ms
    end = {"status": event.status.value, "ended_ms": ended_ms, "reason": event.reason, "stop_reason": event.stop_reason}
    session = end | _reading(event)
    reservation = {"status": event.reservation_status.value, "released_ms": event.end_ms, "reason": event.reason}
    return [
        ("session.stopped", session | _changed(stamped, event.session_id)),
        ("reservation.ended", reservation | _changed(stamped, event.reservation_id)),
    ]


def _changed(stamped: JournalEvent, row_id: str) -> Row:
    return {"row_id": row_id, "epoch": stamped.epoch, "seq": stamped.point_seq}


def trip_rows(stamped: JournalEvent, event: TripEvent) -> Rows:
    """Return the rows that a trip event changes, except the journal's own."""
    version = ("trip.version", _of(stamped) | {"epoch": stamped.epoch, "seq": stamped.point_seq})
    match event:
        case TripBegun():
            return [("trip.begun", _begun(stamped, event))]
        case TripConfirmed():
            row = _decided(stamped, TripStatus.CONFIRMED) | {"stops": json_text(event.stops)}
            return [("trip.decided", row), version]
        case TripAborted():
            why = {"reason": event.reason, "failed_stop": event.stop, "settled": True}
            return [("trip.decided", _decided(stamped, TripStatus.ABORTED) | why), version]
        case TripSettled():
            return [("trip.settled", _of(stamped) | {"settled": True}), version]
        case TripCancelAsked():
            row = {"status": TripStatus.CONFIRMED.value, "cancel_asked": True, "outcomes": "[]"}
            return [("trip.cancelling", _of(stamped) | row), version]
        case TripCancelEnded():
            status = TripStatus.CANCELED if is_canceled(event.outcomes) else TripStatus.CONFIRMED
            row = {"status": status.value, "cancel_asked": False, "outcomes": json_text(event.outcomes)}
            return [("trip.cancelling", _of(stamped) | row), version]


_begun = new_row(
    Trip,
    TripBegun,
    id="stamped.point_id",
    status="'PENDING'",
    idempotency_key="stamped.key",
    wanted="json_text(event.stops)",
    stops="'[]'",
)


def _decided(stamped: JournalEvent, status: TripStatus) -> Row:
    undone = {"stops": "[]", "reason": None, "failed_stop": None, "settled": False}
    return _of(stamped) | undone | {"status": status.value, "decided_ms": stamped.at_ms}


def _of(stamped: JournalEvent) -> Row:
    return {"row_id": stamped.point_id}


_ROWS: dict[type[Event], Callable[[JournalEvent, Any], Rows]] = {
    PointCreated: _point_created,
    PointChanged: _point_changed,
    StationStateChanged: _station_state,
    ReservationReserved: _reserved,
    ReservationPrepared: _prepared,
    ReservationConfirmed: _confirmed,
    ReservationReleased: _released,
    ReservationExtended: _extended,
    SessionStarted: _started,
    SessionMetered: _metered,
    SessionStopped: _stopped,
    SessionSettled: _settled,
    SessionAttached: _attached,
    SessionRecorded: _recorded,
}
"""For each event class, the function that returns the rows it changes, except the journal's own."""
