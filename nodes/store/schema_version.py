"""The version of the database schema, for everyone who reads a database. Imports no database library."""

from nodes.domain.fields import members
from nodes.domain.point import Location, Point, PointSpec
from nodes.domain.reservation import Reservation
from nodes.domain.session import Session
from nodes.domain.station import Card, Station
from nodes.domain.trip import Trip

SCHEMA_VERSION = max(
    member.layout.since
    for record in (Point, PointSpec, Location, Reservation, Session, Trip, Station, Card)
    for member in members(record)
)
"""The highest ``Layout.since`` of any field. A node refuses a database of a higher version and migrates one of a lower."""
