"""Reads invitations, notices, and the names of drivers."""

import json
from base64 import urlsafe_b64decode
from collections.abc import Collection, Iterator
from dataclasses import replace
from heapq import nsmallest
from typing import NamedTuple

from sqlalchemy import Connection, Table
from sqlmodel import col, func, select

from nodes.domain.drivers import DEVICE_S, CardState, DriverNotice, DriverQuery, Invitation
from nodes.domain.history.erasure import UNKNOWN_DRIVER
from nodes.domain.stations.station import CardStatus
from nodes.ports import Start
from nodes.store.models import BillRow, ContactRow, DriverNoticeRow, InvitationRow, ReservationRow, SessionRow
from nodes.store.queries import records
from nodes.util.names import folded


class Loaded(NamedTuple):
    """The invitations (by id, oldest first) and notices loaded at a node's start."""

    invitations: dict[str, Invitation]
    notices: list[DriverNotice]


def load(start: Start) -> Loaded:
    """Return the unexpired invitations, and all notices except those about expired devices."""
    connection = start.connection
    now_ms = start.now_ms
    unexpired = select(InvitationRow).where(InvitationRow.expires_ms > now_ms).order_by(col(InvitationRow.expires_ms))
    invitations = records(connection, Invitation, unexpired)
    is_needed = ~col(DriverNoticeRow.subject).startswith("device:") | (DriverNoticeRow.at_ms > now_ms - DEVICE_S * 1000)
    return Loaded(
        {invitation.id: invitation for invitation in invitations if not invitation.is_over(now_ms)},
        list(map(_with_cards, records(connection, DriverNotice, select(DriverNoticeRow).where(is_needed)))),
    )


def _with_cards(notice: DriverNotice) -> DriverNotice:
    """Return a stored notice with the ``cards`` and the ``card`` of its text, because the table has no columns for them.

    The text is JSON, or at a node with keys a chain of JWS whose last payload is that JSON. The signatures were
    verified before the notice was stored.
    """
    if not (notice.is_erasure or notice.is_about_card):
        return notice
    if notice.text.startswith("{"):
        statement = json.loads(notice.text)
    else:
        *_, payload, _signature = notice.text.split(".")
        statement = json.loads(urlsafe_b64decode(f"{payload}=="))
    state = statement.get("card")
    card = None if state is None else CardState(**state | {"status": CardStatus(state["status"])})
    return replace(notice, cards=tuple(statement.get("cards") or ()), card=card)


def known_names(connection: Connection, others: Collection[str]) -> set[str]:
    """Return the names in bookings, bills and contacts, together with ``others``."""
    booked = {
        name for model in (ReservationRow, SessionRow, BillRow) for name in driver_names(connection, model.__table__)
    }
    names = {name for name in booked if not name.startswith(UNKNOWN_DRIVER)}.union(others)
    names.update(connection.scalars(select(ContactRow.id)))
    return names


def list_drivers(connection: Connection, query: DriverQuery, others: Collection[str]) -> list[str]:
    """Return a page of the ``known_names``."""
    names = known_names(connection, others)
    part = folded(query.part or "")
    like = None if query.like is None else folded(query.like)
    after = ("", "") if query.after is None else (folded(query.after), query.after)
    places = ((folded(name), name) for name in names)
    wanted = (place for place in places if place > after and part in place[0] and like in (None, place[0]))
    return [name for _, name in nsmallest(query.limit, wanted)]


def driver_names(connection: Connection, table: Table) -> Iterator[str]:
    """Yield a table's driver names, with one index lookup per name, because ``distinct`` would read all history."""
    first = func.min(table.c.driver_id)
    names = select(first.label("name")).cte("names", recursive=True)
    following = select(first).where(table.c.driver_id > names.c.name).scalar_subquery()
    names = names.union_all(select(following).where(names.c.name.is_not(None)))
    yield from connection.scalars(select(names.c.name).where(names.c.name.is_not(None)))
