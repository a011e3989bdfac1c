"""Reads the trips coordinated by a node, and the stops on the node's points."""

from sqlalchemy import Connection
from sqlmodel import col, or_, select

from nodes.domain.reservation import Reservation
from nodes.domain.trips.trip import Trip
from nodes.ports import Start
from nodes.store.models import ReservationRow, TripRow
from nodes.store.queries import first_record, records


def load(start: Start) -> list[Trip]:
    """Return the trips for which the coordinator still has work to do, sorted by id.

    These are the trips that the previous process left undecided or half cancelled, or whose decision not every owner
    has acknowledged.
    """
    is_under_way = or_(col(TripRow.settled).is_(False), col(TripRow.cancel_asked).is_(True))
    return records(start.connection, Trip, select(TripRow).where(is_under_way).order_by(TripRow.id))


def find_trip(connection: Connection, trip_id: str) -> Trip | None:
    """Return a trip that this node coordinates."""
    return first_record(connection, Trip, select(TripRow).where(TripRow.id == trip_id))


def find_stops(connection: Connection, trip_id: str) -> list[Reservation]:
    """Return a trip's stops on this node's points, whichever node coordinates the trip."""
    query = select(ReservationRow).where(ReservationRow.trip_id == trip_id).order_by(col(ReservationRow.trip_stop))
    return records(connection, Reservation, query)
