"""Commands to a charging point. Times are milliseconds since the Unix epoch, energies watt-hours."""

from typing import Annotated

from nodes.domain.events import SessionClockNoted
from nodes.domain.fields import Layout
from nodes.domain.frozen import statically_frozen
from nodes.domain.point import PointSpec, StationState
from nodes.domain.session import ChargeState

LATER = Layout(since=3)
"""Marks a field that was added later. While it is None, the fingerprint of a request is without it, because stored
responses have the fingerprints of older versions.
"""
_NEED = Layout(since=8)
"""The same for what a driver may state: when they leave, and the energy that they want of the whole session."""


@statically_frozen
class CreatePoint:
    """Create the point."""

    spec: PointSpec


@statically_frozen
class ChangePoint:
    """Change the operator's settings of the point. Fields that are None stay as they are."""

    name: str | None = None
    price_per_kwh_minor: int | None = None
    """Applies to reservations made from now on."""
    terms: tuple[tuple[str, int], ...] = ()
    """Terms to change, by name, in seconds."""
    maintenance: bool | None = None
    spec: PointSpec | None = None
    """The complete description, from a points file. The other fields take precedence."""
    time_zone: Annotated[str | None, LATER] = None
    tariff: Annotated[str | None, Layout(since=9)] = None
    """See ``PointSpec.tariff``; empty: None."""
    location: Annotated[tuple[tuple[str, float | str | None], ...] | None, Layout(since=10)] = None
    """Fields of the location to change, by name."""
    max_power_w: Annotated[int | None, Layout(since=10)] = None
    connector: Annotated[str | None, Layout(since=10)] = None
    """This and the label: empty for none. Another connector is without the former label."""
    connector_label: Annotated[str | None, Layout(since=10)] = None
    currency: Annotated[str | None, Layout(since=10)] = None
    retired: Annotated[bool | None, Layout(since=10)] = None
    """True ends its session and reservations; False puts a retired point into service again."""


@statically_frozen
class ReportFault:
    """Mark the point as faulty: a running session ends unbilled, and none can start until the fault is cleared."""

    description: str

    def __post_init__(self) -> None:
        assert self.description, "a fault without a description would be none"


@statically_frozen
class ClearFault:
    """Clear the fault."""


@statically_frozen
class Reserve:
    """Reserve ``[start_ms, end_ms)`` for a driver."""

    driver_id: str
    start_ms: int
    end_ms: int
    departure_ms: Annotated[int | None, _NEED] = None
    wanted_wh: Annotated[int | None, _NEED] = None


@statically_frozen
class ReserveNow:
    """Reserve from now on for ``duration_s``, or less: up to the next reservation, or the longest window allowed."""

    driver_id: str
    duration_s: int
    departure_ms: Annotated[int | None, _NEED] = None
    wanted_wh: Annotated[int | None, _NEED] = None


@statically_frozen
class ReserveAny:
    """Reserve at any point of a site, or at one point; and perhaps wait if nothing is free. ``duration_s`` is never shortened.

    The node chooses a point, whose mailbox then decides the same command.
    """

    driver_id: str
    site_id: str | None = None
    point_id: str | None = None
    start_ms: int | None = None
    end_ms: int | None = None
    duration_s: int | None = None
    connector: str | None = None
    wait: bool = False
    wait_until_ms: int | None = None
    departure_ms: int | None = None
    wanted_wh: int | None = None


@statically_frozen
class Cancel:
    """Cancel a reservation."""

    reservation_id: str
    driver_id: str | None = None
    """If given, the reservation must be this driver's. The same holds for the commands below."""
    coordinator: str | None = None
    """If given, the reservation must be a stop of a trip that this node coordinates."""
    by_operator: bool = False
    """Whether an operator cancels, and not the driver. The driver then pays nothing."""
    ignores_deadline: bool = False
    """Whether the reservation is cancelled even after ``cancel_until_ms``."""


@statically_frozen
class Relocate:
    """Give a reservation's driver the same time at another point of the site."""

    reservation_id: str
    point_id: str


@statically_frozen
class MoveReservation:
    """Give a reservation another window on its point. A time that is None stays as it is."""

    reservation_id: str
    start_ms: int | None = None
    end_ms: int | None = None
    driver_id: str | None = None


@statically_frozen
class PrepareStop:
    """Prepare ``[start_ms, end_ms)`` as a stop of a trip. The window stays reserved until the trip's decision is known."""

    trip_id: str
    stop: int
    """Which stop of the trip, from 0."""
    driver_id: str
    start_ms: int
    end_ms: int
    points: tuple[str, ...] = ()
    """Points of the trip's other stops, as far as known: their owners can be asked if the coordinator is unreachable."""


@statically_frozen
class CommitStop:
    """Confirm a prepared reservation: the trip was confirmed."""

    reservation_id: str
    trip_id: str


@statically_frozen
class AbortStop:
    """Release what was prepared for a stop: the trip was aborted, or uses another point."""

    trip_id: str
    stop: int
    is_replaced: bool = False
    """Whether the trip uses another point for this stop, and so may be confirmed."""


@statically_frozen
class StartReservation:
    """Start a session under a reservation."""

    reservation_id: str
    driver_id: str | None = None
    max_energy_wh: int | None = None
    """Free capacity of the battery in Wh; energy beyond it and the charging losses is implausible."""
    departure_ms: Annotated[int | None, _NEED] = None
    wanted_wh: Annotated[int | None, _NEED] = None


@statically_frozen
class PlugIn:
    """Start a session: under this driver's reservation if one can start now, else as a walk-in."""

    driver_id: str
    end_ms: int | None = None
    """End of a walk-in's window. Without it and ``duration_s``, the window lasts as long as the car charges and nobody
    else has reserved."""
    max_energy_wh: int | None = None
    duration_s: Annotated[int | None, LATER] = None
    """Instead of ``end_ms``: length of a walk-in's window, or less, as in ``ReserveNow``."""
    departure_ms: Annotated[int | None, _NEED] = None
    wanted_wh: Annotated[int | None, _NEED] = None


@statically_frozen
class StateNeeds:
    """Replace what the driver of an active session has stated. None: not stated."""

    session_id: str
    departure_ms: int | None = None
    wanted_wh: int | None = None
    driver_id: str | None = None


@statically_frozen
class Meter:
    """Record the meter's reading ``energy_wh``, counted from the session's start."""

    session_id: str
    energy_wh: int
    driver_id: str | None = None
    state: Annotated[str | None, Layout(since=9)] = None
    """The vehicle's ``ChargeState`` from now on; None: as before."""


@statically_frozen
class Stop:
    """Stop the session, with an optional last reading."""

    session_id: str
    energy_wh: int | None = None
    driver_id: str | None = None


@statically_frozen
class BeginTransaction:
    """Record that a station has begun a transaction. It charges already, so this is never refused: without a free window,
    the session has none.
    """

    station_id: str
    transaction_id: str
    driver_id: str
    id_tag: str | None
    began_ms: int
    """When it began, by the station's clock; hours ago if the station was offline."""
    meter_start_wh: int | None
    """The register of the station's meter, which may begin at any value; None: the first reading says it."""
    is_permitted: bool
    """Whether the card may charge here. If not, the point isn't reserved for it; what the station delivers is billed."""
    group: tuple[str, ...] = ()
    """Other drivers whose reservations it may use: those with cards of the same parent."""
    price: tuple[int, str] | None = None
    """What the point cost per kWh when it began, in the minor unit of the currency; None: its present price."""
    replaces_card: bool = False
    """Whether this card takes the transaction over from one that hasn't charged, or from none."""
    start_key: str | None = None
    """See ``Session.start_key``."""
    reuses_id: bool = False
    """Whether it is another transaction than the closed one that had this id."""
    tariff_id: str | None = None
    """With ``price`` and ``time_zone``: the driver's tariff when it began, if the point had one."""
    time_zone: str | None = None


@statically_frozen
class ReportTransaction:
    """Record meter readings of a station's transaction, and its end."""

    station_id: str
    transaction_id: str
    readings: tuple[tuple[int, int], ...] = ()
    """Times and registers in Wh."""
    ended_ms: int | None = None
    """When it ended; None: it goes on."""
    reason: str | None = None
    """OCPP's reason, with ``ended_ms``."""
    stop_wh: int | None = None
    """The register that the station gives for the end. It may be among the readings; the others are samples."""


@statically_frozen
class ReportChargeState:
    """Record a state of a session. It counts only under a tariff, and is never refused."""

    session_id: str
    state: ChargeState
    at_ms: int | None = None
    """Since when; None: now."""
    is_by_limit: bool = False
    """Of a pause: whether the station offers no power, which may be the site's doing."""
    is_silent: bool = False
    """Whether it holds since the session's last report, if that is later than ``at_ms``."""


@statically_frozen
class NoteClock:
    """Record what a station's reports show of its clock, for a session that is open at that station."""

    event: SessionClockNoted


@statically_frozen
class DropSession:
    """End a session that the station didn't begin: it refused, or can't be reached. No energy was delivered."""

    session_id: str


@statically_frozen
class ReportStationState:
    """Record whether the point's charging station is ready for a car."""

    station_state: StationState | None


@statically_frozen
class Tick:
    """Apply the next change that is due by time, such as a no-show or the end of a window."""


Command = (
    CreatePoint
    | ChangePoint
    | ReportFault
    | ClearFault
    | Reserve
    | ReserveNow
    | ReserveAny
    | Cancel
    | MoveReservation
    | Relocate
    | PrepareStop
    | CommitStop
    | AbortStop
    | StartReservation
    | PlugIn
    | StateNeeds
    | Meter
    | Stop
    | BeginTransaction
    | ReportTransaction
    | ReportChargeState
    | NoteClock
    | DropSession
    | ReportStationState
    | Tick
)
