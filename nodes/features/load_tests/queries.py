"""The query for the signs that a node is in real use."""

from typing import Any

from sqlalchemy import Connection, Select, exists
from sqlmodel import col, func, select

from nodes.store.models import (
    BillRow,
    CardRow,
    ContactRow,
    InvitationRow,
    LoadTestRow,
    NodeRow,
    PartnerRow,
    PartyRow,
    ReservationRow,
    SessionRow,
    StationRow,
)


def _real(name: Any) -> Select[Any]:
    """Return a query for the names of drivers or stations in a column that have no id of a registered load test."""
    is_of_test = exists().where(func.lower(name).contains(LoadTestRow.id)).correlate_except(LoadTestRow)
    return select(name).where(~is_of_test)


def find_real_use(connection: Connection) -> list[str]:
    """Return the kinds of data that the node has and that no load test has made; none at a sample node.

    Points, sites and tariffs alone are no real use.
    """
    if connection.scalar(select(NodeRow.is_sample)):
        return []
    signs: dict[str, Select[Any]] = {
        "cards": _real(CardRow.driver_id).where(col(CardRow.is_deleted).is_not(True)),
        "stations": _real(StationRow.id).where(col(StationRow.registration) == "ACCEPTED"),
        "reservations": _real(ReservationRow.driver_id),
        "sessions": _real(SessionRow.driver_id),
        "bills": _real(BillRow.driver_id),
        "contacts": select(ContactRow.id),
        "invitations": select(InvitationRow.id),
        "partners": select(PartnerRow.id).where(col(PartnerRow.own).is_not(None)),
        "OCPI parties": select(PartyRow.id),
    }
    return [kind for kind, query in signs.items() if connection.scalar(query.limit(1)) is not None]
