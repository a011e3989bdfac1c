"""Allowlists of the event members shown in the event stream. Unlisted members stay in the journal.

No list has a driver's name or needs, a card, or any link between the stops of a trip.
"""

from nodes.domain.events import (
    PointChanged,
    PointCreated,
    ReservationConfirmed,
    ReservationExtended,
    ReservationMoved,
    ReservationPrepared,
    ReservationReleased,
    ReservationReserved,
    SessionAttached,
    SessionClockNoted,
    SessionMetered,
    SessionMovedBack,
    SessionNeedsStated,
    SessionRecorded,
    SessionSettled,
    SessionStarted,
    SessionStateChanged,
    SessionStopped,
    StationStateChanged,
)
from nodes.domain.trips.trip import TripAborted, TripBegun, TripCancelAsked, TripCancelEnded, TripConfirmed, TripSettled

_PRICE = ("price_per_kwh_minor", "currency")
_WINDOW = ("reservation_id", "start_ms", "end_ms", *_PRICE, "created_ms")
_START = ("session_id", "reservation_id", "start_ms", "began_ms", "max_power_w", *_PRICE, "meter_start_wh")
_READING = ("session_id", "energy_wh", "cost_minor", "implausible_wh", "metered_ms", "meter_stop_wh")
_IDLE = ("idle_since_ms", "idle_fee_from_ms")

PUBLIC: dict[type, tuple[str, ...]] = {
    PointCreated: ("spec",),
    PointChanged: ("spec", "maintenance", "fault"),
    StationStateChanged: ("station_state",),
    ReservationReserved: (*_WINDOW, "open_ended"),
    ReservationPrepared: _WINDOW,
    ReservationConfirmed: ("reservation_id",),
    ReservationReleased: ("reservation_id", "status", "released_ms", "reason"),
    ReservationExtended: ("reservation_id", "end_ms"),
    ReservationMoved: ("reservation_id", "status", "start_ms", "end_ms", *_PRICE),
    SessionStarted: _START,
    SessionNeedsStated: ("session_id",),
    SessionAttached: ("session_id", "started_ms", "meter_start_wh"),
    SessionRecorded: (*_START, "reason"),
    SessionMetered: (*_READING, *_IDLE),
    SessionStateChanged: ("session_id", "state", "at_ms", "cost_minor", *_IDLE),
    SessionMovedBack: ("session_id", "window_ms"),
    SessionClockNoted: ("session_id", "moved_ms"),
    SessionStopped: (*_READING, "reservation_id", "status", "reservation_status", "end_ms", "stopped_ms", "reason"),
    SessionSettled: (*_READING, "status", "ended_ms"),
    TripBegun: (),
    TripConfirmed: (),
    TripAborted: (),
    TripSettled: (),
    TripCancelAsked: (),
    TripCancelEnded: (),
}
"""Members shown to every reader, by event type: the activity at a point, but no person."""

# A transaction's id can be a hash over the card, and a station without a password is known by its id alone.
_TRANSACTION = ("station_id", "transaction_id")

RESTRICTED: dict[type, tuple[str, ...]] = {
    SessionStarted: (*_TRANSACTION, "max_energy_wh"),
    SessionAttached: (*_TRANSACTION, "price_per_kwh_minor"),
    SessionRecorded: _TRANSACTION,
    SessionMetered: ("meter_peak_wh",),
    SessionStopped: ("meter_peak_wh", "stop_reason"),
    SessionSettled: ("meter_peak_wh", "stop_reason"),
    TripBegun: ("created_ms",),
    TripAborted: ("reason", "stop"),
    TripCancelEnded: ("outcomes",),
}
"""Further members shown to the node's operators, and to the driver named in the event or owning the trip."""

OF_TARIFF = ("price_per_kwh_minor", "cost_minor", "idle_fee_from_ms")
"""Members that are null for the public if a booking has a tariff.

The values would reveal a group's prices, and the driver's membership in a group. Null values reveal neither.
"""
