"""Reads invitations, notices, and the names of drivers."""

from collections.abc import Collection, Iterator
from heapq import nsmallest

from sqlalchemy import Connection, Table
from sqlmodel import col, func, select

from nodes.domain._drivers import DEVICE_S, DriverNotice, DriverQuery, Invitation
from nodes.domain._erasure import UNKNOWN_DRIVER, Erasure
from nodes.store._rows import row_reader
from nodes.store.models import BillRow, DriverNoticeRow, ErasureRow, InvitationRow, ReservationRow, SessionRow
from nodes.util._names import folded


def load_invitations(connection: Connection, now_ms: int) -> dict[str, Invitation]:
    """Return the invitations that haven't expired, by id, oldest first."""
    query = select(InvitationRow).where(InvitationRow.expires_ms > now_ms).order_by(col(InvitationRow.expires_ms))
    return {
        each.id: each for each in map(row_reader(Invitation), connection.execute(query)) if not each.is_over(now_ms)
    }


def load_notices(connection: Connection, now_ms: int) -> list[DriverNotice]:
    """Return the notices, except those about devices that have expired."""
    is_needed = ~col(DriverNoticeRow.subject).startswith("device:") | (DriverNoticeRow.at_ms > now_ms - DEVICE_S * 1000)
    return list(map(row_reader(DriverNotice), connection.execute(select(DriverNoticeRow).where(is_needed))))


def load_erasures(connection: Connection) -> list[Erasure]:
    """Return all erasures."""
    return list(map(row_reader(Erasure), connection.execute(select(ErasureRow).order_by(ErasureRow.id))))


def list_drivers(connection: Connection, query: DriverQuery, others: Collection[str]) -> list[str]:
    """See ``Store.list_drivers``."""
    booked = {name for model in (ReservationRow, SessionRow, BillRow) for name in _names(connection, model.__table__)}
    names = {name for name in booked if not name.startswith(UNKNOWN_DRIVER)}.union(others)
    part, like = folded(query.part or ""), None if query.like is None else folded(query.like)
    after = ("", "") if query.after is None else (folded(query.after), query.after)
    places = ((folded(name), name) for name in names)
    wanted = (place for place in places if place > after and part in place[0] and like in (None, place[0]))
    return [name for _, name in nsmallest(query.limit, wanted)]


def _names(connection: Connection, table: Table) -> Iterator[str]:
    """Yield a table's drivers, with one look into its index for each: ``distinct`` would read all history."""
    first = func.min(table.c.driver_id)
    names = select(first.label("name")).cte("names", recursive=True)
    following = select(first).where(table.c.driver_id > names.c.name).scalar_subquery()
    names = names.union_all(select(following).where(names.c.name.is_not(None)))
    yield from connection.scalars(select(names.c.name).where(names.c.name.is_not(None)))
