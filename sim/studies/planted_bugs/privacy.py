"""Bugs that show a driver's name, card or trip, or a token, to others."""

from collections.abc import Callable
from dataclasses import fields, replace
from typing import TYPE_CHECKING, Any

from sim.studies.planted_bugs.planting import planted_bug

if TYPE_CHECKING:
    from nodes.cluster.event_stream import StreamItem
    from nodes.cluster.gossip.pending_changes import PendingPointChanges
    from nodes.domain.point import Point
    from nodes.domain.reservation import Reservation
    from nodes.domain.session import Session
    from nodes.ports import JournalEvent
    from nodes.requests.actions import Query
    from nodes.requests.request import Request
    from nodes.responses.response import PointVersion, Response

_PUBLIC_EVENT = "nodes.cluster.event_stream:own_event_item"


def _with_members(item: StreamItem, journal_event: JournalEvent, names: list[str]) -> StreamItem:
    import orjson

    data = orjson.loads(item.data)
    data["data"] |= {name: getattr(journal_event.event, name) for name in names}
    return replace(item, data=orjson.dumps(data))


@planted_bug(_PUBLIC_EVENT, "P12", budget_seeds=5, needs_stations=True)
def events_blanked_not_listed(
    original: Callable[..., StreamItem], node_id: str, journal_event: JournalEvent
) -> StreamItem:
    """The event stream blanks the driver in some types of events, and shows all other members.

    Cards of stations' sessions and the driver of an attached or recorded session become public. Reported as
    ``card-shown`` and ``name-shown``.
    """
    event: Any = journal_event.event
    blanked = {"trip_id", "trip_stop", "trip_points", "stops", "fingerprint"}
    if event.type.startswith(("reservation.", "trip.", "session.started")):
        blanked.add("driver_id")
    shown = [field.name for field in fields(event) if field.name not in blanked]
    return _with_members(original(node_id, journal_event), journal_event, shown)


@planted_bug(_PUBLIC_EVENT, "P12", budget_seeds=5, needs_trips=True)
def stop_names_the_other_stops(
    original: Callable[..., StreamItem], node_id: str, journal_event: JournalEvent
) -> StreamItem:
    """The event of a trip's stop shows the points of the trip's other stops. Reported as ``route-shown``."""
    shown = ["trip_points"] if journal_event.event.type == "reservation.prepared" else []
    return _with_members(original(node_id, journal_event), journal_event, shown)


@planted_bug("nodes.cluster.gossip.pending_changes:PendingPointChanges.add", "P12", budget_seeds=5)
def driver_in_public_feed(
    original: Callable[..., None], changes: PendingPointChanges, stamped: JournalEvent, limit: int
) -> None:
    """The MQTT message about a new reservation names the driver. Reported as ``name-shown``."""
    original(changes, stamped, limit)
    event: Any = stamped.event
    if event.type == "reservation.reserved":
        changes.reservations[event.reservation_id]["driver_id"] = event.driver_id


@planted_bug("nodes.actors.responses:query_response", "P12", budget_seeds=5)
def anybody_reads_a_booking(
    original: Callable[..., Response],
    query: Query,
    point: Point,
    subject: Reservation | Session | None,
    version: PointVersion,
    now_ms: int,
) -> Response:
    """Anybody can read a reservation or session by id alone. Reported as ``name-shown``."""
    anybodys: Any = query
    return original(query if subject is None else replace(anybodys, driver_id=None), point, subject, version, now_ms)


@planted_bug("nodes.core.dispatcher:without_needless_token", "P12", budget_seeds=5)
def token_goes_to_any_node(original: Callable[..., Request], request: Request, owner: str) -> Request:
    """A node forwards a caller's token even to nodes for which the token isn't valid.

    Reported as ``credential-sent``.
    """
    return request
