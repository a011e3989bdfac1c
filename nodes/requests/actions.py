"""The kinds of request: queries about a point or a node, requests about trips, and their union with the commands."""

from collections.abc import Sequence
from dataclasses import asdict
from enum import StrEnum
from typing import Annotated, Any, ClassVar, Literal, TypeIs, get_args

from pydantic import Field

from nodes.domain.cells import Area
from nodes.domain.commands import Command, Meter, Stop
from nodes.domain.frozen import statically_frozen
from nodes.domain.ids import owner_of
from nodes.requests.claims import PingPayload, ValidCount, ValidNodeId

CANCELLATIONS_MAX = 1_000
"""Maximum number of bookings that one request cancels."""
MARKS_MAX = 1_000
"""Maximum number of drivers' marks in a message to or from a directory node."""


@statically_frozen
class ReadPoint:
    """Read the present state of the point."""


@statically_frozen
class ReadCalendar:
    """Read up to ``limit`` reserved windows that overlap ``[from_ms, until_ms)``."""

    from_ms: int
    until_ms: int
    limit: int


@statically_frozen
class ReadReservation:
    """Read a reservation, in force or ended."""

    reservation_id: str
    driver_id: str | None = None
    """If given, the reservation must be this driver's. ``driver_id`` means the same in the following queries."""


@statically_frozen
class ReadSession:
    """Read a session, active or ended."""

    session_id: str
    driver_id: str | None = None


@statically_frozen
class ReadEntry:
    """Read a waiting entry, active or ended. The request's ``point_id`` is the entry's id."""

    entry_id: str
    driver_id: str | None = None


@statically_frozen
class FollowPower:
    """Read the power limit of a session, and acknowledge the limit applied by the client. Idempotent without a key."""

    session_id: str
    applied: int | None = None
    """The ``version`` of the last limit applied by the client."""
    driver_id: str | None = None


@statically_frozen
class FindPoints:
    """Find a node's points by name. The request's ``point_id`` is the node's id."""

    name: str


@statically_frozen
class ReadJournal:
    """Read up to ``limit`` events after ``after_ver`` from a node's journal."""

    after_ver: int
    limit: int
    area: Area | None = None
    """The map area whose points the asking node keeps copies of. With None, the response covers all points."""


@statically_frozen
class ReadSnapshot:
    """Read up to ``limit`` of a node's points with ids after ``after``."""

    after: str
    limit: int
    area: Area | None = None


@statically_frozen
class SearchHeld:
    """Search the points that a node owns or holds (``nodes.features.cells.results``). ``point_id`` is the node's id."""

    search: dict[str, Any]


@statically_frozen
class ReadConfirmedPosition:
    """Read the position that the node ``of`` has confirmed to the asked node."""

    of: str


@statically_frozen
class Ping:
    """Ping a node. The request's ``point_id`` is the node's id."""

    tidings: PingPayload
    """The sender's payload. The field is named as in the protocol."""
    reach: str | None = None
    """A third node for the receiver to ping first. The response says whether the third node responded."""


class BookingKind(StrEnum):
    """The kinds of bookings that a driver can list: reservations, sessions and trips."""

    RESERVATIONS = "reservations"
    SESSIONS = "sessions"
    TRIPS = "trips"


@statically_frozen
class ReadBookings:
    """List bookings at a node, newest first: the bookings of the node's points, or the trips coordinated by the
    node.
    """

    kind: BookingKind
    limit: int
    driver_id: str | None = None
    """The driver whose bookings are listed. Either the driver or the point is given."""
    point_id: str | None = None
    """The point whose bookings are listed. Doesn't apply to trips."""
    is_active: bool | None = None
    """True lists only bookings in force, False only ended bookings. Doesn't apply to trips."""
    before: tuple[int, str] | None = None
    """The position to continue from: creation time in ms since the Unix epoch, and id."""


@statically_frozen
class CallApi:
    """Call an API operation about another node as a whole, such as the list of stations. The node's routes answer."""

    method: str
    path: str
    """Path and query."""
    body: dict[str, Any] | None = None
    has_secret: bool = False
    """Whether the body must be kept from any third node."""


@statically_frozen
class AskPartner:
    """A message to a partner (``nodes.features.partners.messages``). The request's ``point_id`` is the partner's id."""

    kind: str
    message: dict[str, Any]
    has_secret: ClassVar[bool] = True
    """The message must be kept from any third node, as with ``CallApi.has_secret``."""


@statically_frozen
class AskDirectory:
    """A message between a driver's directory node and another node. The request's ``point_id`` is the receiver.

    A node building a list asks a directory node to ``find`` the owners of ``marks``. An owner may ``register`` the
    owner's ``marks``, or ``revoke`` a handover. A directory node may ``pull`` an owner's marks above ``after``.
    """

    kind: Literal["find", "register", "revoke", "pull"]
    sender: ValidNodeId
    ring: Annotated[str, Field(max_length=64)] = ""
    marks: Annotated[tuple[ValidCount, ...], Field(max_length=MARKS_MAX, fail_fast=True)] = ()
    after: int = -1


Query = (
    ReadPoint
    | ReadCalendar
    | ReadReservation
    | ReadSession
    | ReadEntry
    | FollowPower
    | FindPoints
    | ReadJournal
    | ReadSnapshot
    | SearchHeld
    | ReadConfirmedPosition
    | ReadBookings
    | Ping
    | CallApi
    | AskPartner
    | AskDirectory
)


@statically_frozen
class Nearby:
    """Any point within ``radius_m`` metres of a place (WGS 84 degrees) with at least ``min_power_w``."""

    lat: float
    lon: float
    radius_m: float
    min_power_w: int = 1


@statically_frozen
class StopWish:
    """A requested stop of a trip: a window on the first available of these points, or on any point nearby."""

    start_ms: int
    end_ms: int
    points: tuple[str, ...]
    near: Nearby | None = None

    def body(self) -> dict[str, Any]:
        """Return the stop as the JSON object that the API expects."""
        window: dict[str, Any] = {"start_ms": self.start_ms, "end_ms": self.end_ms}
        if self.near is not None:
            return window | {"near": asdict(self.near)}
        return window | ({"point_id": self.points[0]} if len(self.points) == 1 else {"any_of": list(self.points)})

    def moved(self, start_ms: int, end_ms: int) -> StopWish:
        """Return the stop with another window."""
        return StopWish(start_ms, end_ms, self.points, self.near)


@statically_frozen
class PlanTrip:
    """Reserve all stops or none. Sent to the coordinator: the request's ``point_id`` is a node's id."""

    driver_id: str
    stops: tuple[StopWish, ...]
    """The stops, in order of time."""
    by_operator: bool = False


@statically_frozen
class CancelTrip:
    """Cancel a trip's stops, each by the point's terms.

    This request and the following requests are sent to the coordinator named in the trip's id.
    """

    trip_id: str
    driver_id: str | None = None
    """If given, the trip must be this driver's."""
    by_operator: bool = False
    stop_versions: tuple[tuple[str, int], ...] = ()
    """The ids and versions of the stops that the caller has seen. A stop that has another version by now is kept."""


@statically_frozen
class ReadTrip:
    """Read a trip."""

    trip_id: str
    driver_id: str | None = None


@statically_frozen
class ReadDecision:
    """Read the decision about a trip. Sent by the owner of a stop in doubt to the coordinator."""

    trip_id: str
    reservation_id: str


@statically_frozen
class ReadStop:
    """Read a participant's knowledge about a trip at one of the participant's points.

    Sent by another participant if the coordinator is unreachable.
    """

    point_id: str
    trip_id: str


@statically_frozen
class ReserveWeekly:
    """Reserve the same local time on some days of each week. The request's ``point_id`` is the site or the point."""

    driver_id: str
    site_id: str | None
    point_id: str | None
    days: tuple[str, ...]
    start: str
    """Local start time as ``HH:MM``, the same form as ``end``."""
    end: str
    first_day: str
    """First date as ``YYYY-MM-DD``, the same form as ``last_day``."""
    last_day: str
    connector: str | None = None
    wait: bool = False
    wanted_wh: int | None = None
    by_operator: bool = False
    preferred_point_id: str | None = None
    """As in ``ReserveAny``."""


@statically_frozen
class LeaveLine:
    """Cancel a waiting entry. The request's ``point_id`` is the entry's id."""

    entry_id: str
    driver_id: str | None = None
    by_operator: bool = False
    is_moved: bool = False
    """Whether the operator has booked a replacement."""


PublicQuery = ReadPoint | ReadCalendar | FindPoints
"""The queries open to every role, at any node."""
TripQuery = ReadTrip | ReadDecision | ReadStop
TripAction = PlanTrip | CancelTrip | TripQuery
Action = Command | Query | TripAction | ReserveWeekly | LeaveLine
OPTIONAL_KINDS: frozenset[type] = frozenset({AskPartner})
"""Kinds of requests that arrive only by the routes of the answering feature.

All other kinds need a handler in every node.
"""
_COMMANDS = frozenset(get_args(Command))
_QUERIES = frozenset(get_args(Query))
_TRIP_ACTIONS = frozenset(get_args(TripAction))


# ``isinstance`` with a union compares the classes one after the other, several times for every request.


def is_command(action: Action) -> TypeIs[Command]:
    """Whether the action is a command to a point."""
    return type(action) in _COMMANDS


def is_query(action: Action) -> TypeIs[Query]:
    """Whether the action is a query about a point or a node."""
    return type(action) in _QUERIES


def is_trip_action(action: Action) -> TypeIs[TripAction]:
    """Whether the action is for a trip's coordinator."""
    return type(action) in _TRIP_ACTIONS


def reports_energy(action: Action) -> bool:
    """Whether a request contains a meter reading, which changes what a driver pays."""
    return isinstance(action, (Meter, Stop)) and action.energy_wh is not None


def coordinator_of(stops: Sequence[StopWish]) -> str | None:
    """Return the coordinator of a trip: the owner of the first point named in the request; None if no point is named.

    The choice depends on the request alone, so that a retry reaches the same record through any node.
    """
    return next((owner_of(point_id) for stop in stops for point_id in stop.points), None)
