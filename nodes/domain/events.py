"""Events of a charging point, as the journal holds them. A released type and its fields never change; a field that is
added has a default, which it gets in older journals.
"""

from typing import ClassVar, get_args

from nodes.domain.frozen import statically_frozen
from nodes.domain.point import PointSpec, StationState
from nodes.domain.reservation import ReservationStatus
from nodes.domain.session import SessionStatus


@statically_frozen
class PointCreated:
    """The point was created."""

    type: ClassVar[str] = "point.created"
    spec: PointSpec


@statically_frozen
class PointChanged:
    """The operator's settings changed. The event holds all of them."""

    type: ClassVar[str] = "point.changed"
    spec: PointSpec
    maintenance: bool
    fault: str | None


@statically_frozen
class StationStateChanged:
    """The point's charging station went offline or came back, or its connector is no longer free, or free again."""

    type: ClassVar[str] = "point.station_state"
    station_state: StationState | None


@statically_frozen
class ReservationReserved:
    """A driver reserved the window ``[start_ms, end_ms)``."""

    type: ClassVar[str] = "reservation.reserved"
    reservation_id: str
    driver_id: str
    start_ms: int
    end_ms: int
    price_per_kwh_minor: int
    currency: str
    created_ms: int
    open_ended: bool = False
    """Whether the window is extended as long as the car charges."""
    departure_ms: int | None = None
    wanted_wh: int | None = None
    tariff_id: str | None = None
    """With ``time_zone``, here and in other events: what the booking is priced by, if more than the price per kWh."""
    time_zone: str | None = None
    entry_id: str | None = None
    """The waiting entry that it is booked for."""
    is_any_point: bool | None = None
    asked_connector: str | None = None
    replaces: str | None = None


@statically_frozen
class ReservationPrepared:
    """A trip reserved the window ``[start_ms, end_ms)`` until its decision is known (``PENDING``)."""

    type: ClassVar[str] = "reservation.prepared"
    reservation_id: str
    driver_id: str
    start_ms: int
    end_ms: int
    price_per_kwh_minor: int
    currency: str
    created_ms: int
    trip_id: str
    trip_stop: int
    trip_points: tuple[str, ...]
    """Points of the trip's other stops."""
    tariff_id: str | None = None
    time_zone: str | None = None


@statically_frozen
class ReservationConfirmed:
    """The trip was confirmed, and with it the prepared reservation."""

    type: ClassVar[str] = "reservation.confirmed"
    reservation_id: str


@statically_frozen
class ReservationReleased:
    """A reservation ended unused: ``CANCELED``, ``NO_SHOW``, or ``REJECTED`` if its trip was aborted. Its window is
    free from ``released_ms``.
    """

    type: ClassVar[str] = "reservation.released"
    reservation_id: str
    status: ReservationStatus
    released_ms: int
    reason: str
    to_site_id: str | None = None
    """The site at which the driver gets a waiting entry for the same time, if the reservation is relocated."""
    to_point_id: str | None = None
    """The point that this entry waits for, if an operator has chosen one."""


@statically_frozen
class ReservationExtended:
    """The window of an overrunning session was extended to ``end_ms``."""

    type: ClassVar[str] = "reservation.extended"
    reservation_id: str
    end_ms: int


@statically_frozen
class ReservationMoved:
    """The driver changed the window to ``[start_ms, end_ms)``. The other fields are the reservation's from now on."""

    type: ClassVar[str] = "reservation.moved"
    reservation_id: str
    driver_id: str
    status: ReservationStatus
    start_ms: int
    end_ms: int
    price_per_kwh_minor: int
    currency: str
    tariff_id: str | None = None
    time_zone: str | None = None
    departure_ms: int | None = None


@statically_frozen
class SessionStarted:
    """A session started at ``start_ms``; the reservation's window starts no later than that."""

    type: ClassVar[str] = "session.started"
    session_id: str
    reservation_id: str
    driver_id: str
    start_ms: int
    max_power_w: int
    max_energy_wh: int | None
    price_per_kwh_minor: int
    currency: str
    station_id: str | None = None
    """This and the following: of a station's transaction."""
    transaction_id: str | None = None
    id_tag: str | None = None
    meter_start_wh: int | None = None
    began_ms: int | None = None
    """When the session began, if that was before ``start_ms``: the station was offline."""
    start_key: str | None = None
    departure_ms: int | None = None
    wanted_wh: int | None = None
    """This and the departure: as stated with the start. None: as its driver stated with the reservation."""
    tariff_id: str | None = None
    time_zone: str | None = None
    awaits_car: bool = False
    """Whether it was started through the API, at a station that is ready and has no car."""


@statically_frozen
class SessionNeedsStated:
    """The driver changed when they mean to leave, or the energy that they want."""

    type: ClassVar[str] = "session.needs_stated"
    session_id: str
    departure_ms: int | None
    wanted_wh: int | None


@statically_frozen
class SessionAttached:
    """The station has begun the transaction of a session that was started through the API; or its beginning was reported after
    what followed.
    """

    type: ClassVar[str] = "session.attached"
    session_id: str
    station_id: str
    transaction_id: str
    id_tag: str | None
    meter_start_wh: int | None
    started_ms: int
    driver_id: str
    start_key: str | None = None
    tariff_id: str | None = None
    """With the price: set if the session's tariff changes, because its driver has become known."""
    price_per_kwh_minor: int | None = None


@statically_frozen
class SessionRecorded:
    """A station charged although the point wasn't free for that driver. The session is recorded with a reservation that
    blocks no time, and is over for the point; the station's readings complete its bill.
    """

    type: ClassVar[str] = "session.recorded"
    session_id: str
    reservation_id: str
    driver_id: str
    start_ms: int
    """When it was recorded: the empty window of its reservation."""
    began_ms: int
    max_power_w: int
    price_per_kwh_minor: int
    currency: str
    station_id: str
    transaction_id: str
    id_tag: str | None
    meter_start_wh: int | None
    reason: str
    start_key: str | None = None
    tariff_id: str | None = None
    time_zone: str | None = None


@statically_frozen
class SessionMetered:
    """The meter reported ``energy_wh`` since the session's start."""

    type: ClassVar[str] = "session.metered"
    session_id: str
    energy_wh: int
    metered_ms: int
    cost_minor: int = 0
    """The cost so far."""
    implausible_wh: int | None = None
    """What the meter reported beyond ``energy_wh``."""
    meter_stop_wh: int | None = None
    """The register of a station's meter."""
    meter_peak_wh: int | None = None
    curve: tuple[tuple[int, int], ...] = ()
    """Times and energies that replace the session's curve from the first of them on."""
    idle_since_ms: int | None = None
    idle_fee_from_ms: int | None = None
    """These three: of a session under a tariff."""
    tariff_id: str | None = None


@statically_frozen
class SessionStateChanged:
    """The vehicle, the site or the station's link of a session under a tariff has had that state since ``at_ms``."""

    type: ClassVar[str] = "session.state"
    session_id: str
    state: str
    """A value of ``ChargeState``."""
    at_ms: int
    cost_minor: int
    """The cost so far."""
    idle_since_ms: int | None = None
    idle_fee_from_ms: int | None = None
    tariff_id: str | None = None


@statically_frozen
class SessionClockNoted:
    """The reports of a session under a tariff have shown how far its station's clock is behind, or that a clock was set."""

    type: ClassVar[str] = "session.clock"
    session_id: str
    lag_ms: int | None
    is_lag_steady: bool = False
    moved_ms: int = 0
    """By how much the session's start, curve and states move, because the clock was set forward."""
    until_ms: int = 0
    """What the clock would show otherwise. A later state has its time from the clock as it is now, and stays."""
    skipped_ms: int = 0
    """How much time after ``until_ms`` may not have passed, and is a pause."""


@statically_frozen
class SessionStopped:
    """The session and its reservation ended; the window is free from ``end_ms``."""

    type: ClassVar[str] = "session.stopped"
    session_id: str
    reservation_id: str
    status: SessionStatus
    reservation_status: ReservationStatus
    end_ms: int
    energy_wh: int
    cost_minor: int
    reason: str
    implausible_wh: int | None = None
    metered_ms: int | None = None
    """Time of the last reading."""
    meter_stop_wh: int | None = None
    meter_peak_wh: int | None = None
    stop_reason: str | None = None
    """The station's reason, if it has reported the end."""
    stopped_ms: int | None = None
    """When the session ended, if that was before ``end_ms``: the station reported it later."""
    curve: tuple[tuple[int, int], ...] = ()
    tariff_id: str | None = None


@statically_frozen
class SessionSettled:
    """The closing reading of a session came after its end, and completed its bill."""

    type: ClassVar[str] = "session.settled"
    session_id: str
    status: SessionStatus
    energy_wh: int
    cost_minor: int
    implausible_wh: int | None
    metered_ms: int
    meter_stop_wh: int | None = None
    meter_peak_wh: int | None = None
    stop_reason: str | None = None
    ended_ms: int | None = None
    """The session's end; None in events of earlier versions, which didn't change it."""
    curve: tuple[tuple[int, int], ...] = ()
    tariff_id: str | None = None


Event = (
    PointCreated
    | PointChanged
    | StationStateChanged
    | ReservationReserved
    | ReservationPrepared
    | ReservationConfirmed
    | ReservationReleased
    | ReservationExtended
    | ReservationMoved
    | SessionStarted
    | SessionNeedsStated
    | SessionAttached
    | SessionRecorded
    | SessionMetered
    | SessionStateChanged
    | SessionClockNoted
    | SessionStopped
    | SessionSettled
)

EVENT_TYPES: dict[str, type[Event]] = {kind.type: kind for kind in get_args(Event)}
"""Every event class by its name in the journal."""
