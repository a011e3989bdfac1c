"""Reads bills: pages, totals, and what a start needs. Every filter has an index (``BillRow``)."""

from typing import Any

from sqlalchemy import ColumnElement, Connection, Select, case
from sqlmodel import col, func, select, tuple_

from nodes.domain.bill import Bill, BillKind, BillQuery, BillTotals, DueBill
from nodes.store._rows import row_reader
from nodes.store.models import BillRow, DueBillRow
from nodes.util._names import folded

_bill_from = row_reader(Bill)
_due_from = row_reader(DueBill)
_FILTERS = ("number", "session_id", "id_tag", "driver_id", "point_id", "site_id")
"""The narrowest first."""
_LATER = BillRow.__table__.alias("later")
_REPLACING = select(_LATER.c.id).where(_LATER.c.replaces == BillRow.id)


def last_bill_number(connection: Connection) -> int:
    """Return the number of the last bill; 0 if there is none."""
    return connection.scalar(select(func.max(BillRow.number))) or 0


def load_due_bills(connection: Connection) -> list[DueBill]:
    """Return the sessions that wait for a bill."""
    return [_due_from(row) for row in connection.execute(select(DueBillRow).order_by(DueBillRow.id))]


def list_bills(connection: Connection, query: BillQuery) -> list[tuple[Bill, str | None]]:
    """Return a page of bills, each with the id of the one that has replaced it."""
    order = _time(query), col(BillRow.number)
    page = (
        BillRow.__table__.select()
        .add_columns(_REPLACING.scalar_subquery().label("replaced_by"))
        .where(*_conditions(query, is_ordered=True))
        .limit(query.limit)
    )
    if query.after is not None:
        page = page.where(tuple_(*order) > query.after if query.is_oldest_first else tuple_(*order) < query.after)
    page = page.order_by(*(each if query.is_oldest_first else each.desc() for each in order))
    return [(_bill_from(row), row.replaced_by) for row in connection.execute(page)]


def sum_bills(connection: Connection, query: BillQuery) -> list[BillTotals]:
    """Return the totals of all bills that fit the filters, by currency."""
    is_credit = case((col(BillRow.kind) == BillKind.CREDIT.value, 1), else_=0)
    sums: list[Any] = [
        func.sum(each) for each in (is_credit, BillRow.energy_wh, BillRow.excl_minor, BillRow.incl_minor)
    ]
    totals = select(func.count(), *sums).where(*_conditions(query))
    return [
        BillTotals(currency, count - credited, credited, *amounts)
        for currency, (count, credited, *amounts) in by_currency(connection, totals, BillRow.currency)
    ]


def by_currency(connection: Connection, sums: Select[*tuple[Any, ...]], currency: Any) -> list[tuple[str, list[int]]]:
    """Return the sums of a query for each currency that it has rows of, in order.

    Grouping would sort the rows, which takes several times as long as adding them. So the first currency's sums are those
    of all rows, less those of the later currencies.
    """
    *values, first, last = connection.execute(sums.add_columns(func.min(currency), func.max(currency))).one()
    if first is None:
        return []
    own = [int(value) for value in values]
    later = [] if first == last else by_currency(connection, sums.where(currency > first), currency)
    for _, others in later:
        own = [value - other for value, other in zip(own, others, strict=True)]
    return [(first, own), *later]


def _time(query: BillQuery) -> Any:
    return col(BillRow.ended_ms if query.is_by_end else BillRow.issued_ms)


def _conditions(query: BillQuery, *, is_ordered: bool = False) -> list[ColumnElement[bool]]:
    # A site may have nearly all bills, and its index has neither names nor the order of the end.
    is_by_time = query.is_by_end and (is_ordered or query.driver_contains is not None)
    found: list[ColumnElement[bool]] = []
    for name in _FILTERS:
        if (value := getattr(query, name)) is not None:
            # Without statistics SQLite may take the index of the widest filter. An expression leaves it only the first.
            is_indexed = not found and not (name == "site_id" and is_by_time)
            found.append((getattr(BillRow, name) if is_indexed else getattr(BillRow, name).concat("")) == value)
    if query.driver_contains is not None:
        found.append(col(BillRow.folded_driver).contains(folded(query.driver_contains), autoescape=True))
    if query.from_ms is not None:
        found.append(_time(query) >= query.from_ms)
    if query.until_ms is not None:
        found.append(_time(query) < query.until_ms)
    if query.is_current:
        found += [col(BillRow.kind) == BillKind.BILL.value, ~_REPLACING.exists()]
    return found
