"""Reads charges: bills in force, and the sessions without one. No filter reads a table that grows, only an index of it."""

from dataclasses import replace
from typing import Any

from sqlalchemy import ColumnElement, Connection, Subquery, case, literal, select, union_all
from sqlmodel import col, func, tuple_

from nodes.domain._charges import RUNNING_MS, Charge, ChargeQuery, ChargeStatus, ChargeTotals, charge_of
from nodes.domain.session import SessionStatus
from nodes.store import _bills
from nodes.store.models import NOT_COMPLETED, BillRow, DueBillRow, OldChargeRow, PointRow, SessionRow
from nodes.util._names import folded

_SESSION = SessionRow.__table__.c
_OLD = OldChargeRow.__table__.c
_SHARED = ("id", "point_id", "driver_id", "id_tag", "started_ms", "ended_ms", "energy_wh", "currency")


def list_charges(connection: Connection, query: ChargeQuery) -> tuple[list[Charge], list[ChargeTotals]]:
    """Return a page of each kind of charges, and the totals of each kind, all of one moment."""
    charges: list[Charge] = []
    totals: list[ChargeTotals] = []
    with connection.begin():
        for source in (_recent(connection, query),) if query.is_running else (_recent(connection, query), _old(query)):
            charges += _page(connection, source, query)
            totals += _totals(connection, source) if query.has_totals else ()
        if not query.is_running:
            in_force = _bills.list_bills(connection, replace(query.bills, is_current=True))
            charges += (charge_of(bill) for bill, _ in in_force)
            # A credit fits the same filters as the bill that it cancels, so both drop out of the sums.
            for each in _bills.sum_bills(connection, query.bills) if query.has_totals else ():
                if count := each.bills - each.credits:
                    totals.append(ChargeTotals(each.currency, count, each.energy_wh, each.incl_minor, 0, 0))
    return charges, totals


def _recent(connection: Connection, query: ChargeQuery) -> Subquery:
    """Return the sessions that run, wait for their first bill, or are invalid. They are few."""
    has_bill = select(col(BillRow.number)).where(col(BillRow.session_id) == DueBillRow.id).exists()
    is_old = select(_OLD.id).where(_OLD.id == DueBillRow.id).exists()
    ids = union_all(select(_SESSION.id).where(NOT_COMPLETED), select(col(DueBillRow.id)).where(~has_bill, ~is_old))
    is_running, is_invalid = (_SESSION.status == each.value for each in (SessionStatus.ACTIVE, SessionStatus.INVALID))
    status = case(
        (is_running, ChargeStatus.RUNNING.value),
        (is_invalid, ChargeStatus.INVALID.value),
        else_=ChargeStatus.WAITING.value,
    )
    sessions = select(
        *(_SESSION[name] for name in _SHARED),
        case((is_invalid, 0), else_=_SESSION.cost_minor).label("cost_minor"),
        status.label("status"),
        case((is_running, _SESSION.started_ms + RUNNING_MS), else_=_SESSION.ended_ms).label("at_ms"),
    ).where(_SESSION.id.in_(ids), *([is_running] if query.is_running else []))
    # The limit keeps the filters from choosing an index of all sessions.
    found = sessions.limit(RUNNING_MS).subquery()
    conditions = _conditions(found.c, func.coalesce(found.c.ended_ms, query.now_ms), query)
    if (part := query.bills.driver_contains) is not None:
        names = connection.scalars(select(found.c.driver_id).distinct())
        conditions.append(found.c.driver_id.in_([name for name in names if folded(part) in folded(name)]))
    return select(found).where(*conditions).subquery()


def _old(query: ChargeQuery) -> Subquery:
    conditions = _conditions(_OLD, _OLD.ended_ms, query)
    if (part := query.bills.driver_contains) is not None:
        conditions.append(_OLD.folded_driver.contains(folded(part), autoescape=True))
    columns = (*(_OLD[name] for name in _SHARED), _OLD.cost_minor, literal(ChargeStatus.UNBILLED.value).label("status"))
    return select(*columns, _OLD.ended_ms.label("at_ms")).where(*conditions).subquery()


def _conditions(columns: Any, time: ColumnElement[int], query: ChargeQuery) -> list[ColumnElement[bool]]:
    asked = query.bills
    equal = {"id": asked.session_id, "driver_id": asked.driver_id, "id_tag": asked.id_tag, "point_id": asked.point_id}
    found = [columns[name] == value for name, value in equal.items() if value is not None]
    if asked.site_id is not None:
        found.append(columns.point_id.in_(query.site_points))
    if asked.from_ms is not None:
        found.append(time >= asked.from_ms)
    if asked.until_ms is not None:
        found.append(time < asked.until_ms)
    return found


def _page(connection: Connection, source: Subquery, query: ChargeQuery) -> list[Charge]:
    name = select(col(PointRow.name)).where(col(PointRow.id) == source.c.point_id).scalar_subquery()
    page = select(source, name.label("point_name")).order_by(source.c.at_ms.desc(), source.c.id.desc())
    if query.after_session is not None:
        page = page.where(tuple_(source.c.at_ms, source.c.id) < query.after_session)
    return [
        Charge(
            **{name: row[name] for name in (*_SHARED, "cost_minor", "point_name")},
            session_id=row["id"],
            bill_id=None,
            status=ChargeStatus(row["status"]),
            cause=None,
        )
        for row in connection.execute(page.limit(query.bills.limit)).mappings()
    ]


def _totals(connection: Connection, source: Subquery) -> list[ChargeTotals]:
    sums = select(func.count(), func.sum(source.c.energy_wh), func.sum(source.c.cost_minor))
    return [
        ChargeTotals(currency, count, energy_wh, cost_minor, count, cost_minor)
        for currency, (count, energy_wh, cost_minor) in _bills.by_currency(connection, sums, source.c.currency)
    ]
