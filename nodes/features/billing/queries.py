"""Reads bills, charges and figures. Every filter of bills has an index (``BillRow``)."""

from collections.abc import Sequence
from dataclasses import replace
from itertools import pairwise
from typing import Any, NamedTuple

from sqlalchemy import (
    BigInteger,
    ColumnElement,
    Connection,
    Select,
    Subquery,
    bindparam,
    case,
    literal,
    select,
    union_all,
)
from sqlmodel import col, func, tuple_

from nodes.domain.alerts import AlertKind
from nodes.domain.billing.bill import Bill, BillKind, BillQuery, BillTotals, DueBill
from nodes.domain.billing.charges import RUNNING_MS, Charge, ChargeQuery, ChargeStatus, ChargeTotals, charge_of
from nodes.domain.billing.figures import Figures, Revenue
from nodes.domain.clock_steps import ClockStep
from nodes.domain.session import ENDED_BY_NODE, SessionStatus
from nodes.ports import Start
from nodes.store.models import (
    NOT_COMPLETED,
    OF_SETTINGS,
    AlertRow,
    BillRow,
    ClockStepRow,
    ContactRow,
    DueBillRow,
    JournalRow,
    OldChargeRow,
    PointRow,
    RestoreRow,
    SessionRow,
)
from nodes.store.queries import all_records
from nodes.store.row_conversion import row_reader
from nodes.util.names import folded

_bill_from = row_reader(Bill)
_FILTERS = ("number", "session_id", "id_tag", "driver_id", "point_id", "site_id")
"""The columns by which bills can be filtered, the most selective first."""
_ALL_ROWS = 10**15
"""A limit that no query reaches. It keeps the database from moving an outer filter into a subquery of few rows."""
_LATER = BillRow.__table__.alias("later")
_REPLACING = select(_LATER.c.id).where(_LATER.c.replaces == BillRow.id)

_SESSION = SessionRow.__table__.c
_OLD = OldChargeRow.__table__.c
_SHARED = ("id", "point_id", "driver_id", "id_tag", "started_ms", "ended_ms", "energy_wh", "currency")

_CHARGE_MAX_MS = 31 * 86_400_000
"""Longest time for which a charge counts as occupying a point: longer than any window.

The limit bounds the rows read for each interval.
"""

_FROM, _UNTIL, _LAST_END = (bindparam(name, type_=BigInteger) for name in ("from_ms", "until_ms", "last_end_ms"))
_STARTED = col(BillRow.started_ms)
_ENDED = col(BillRow.ended_ms)
_CURRENCY = col(BillRow.currency)
_COUNT = case((col(BillRow.energy_wh) == 0, 0), (col(BillRow.kind) == BillKind.CREDIT.value, -1), else_=1)
"""A row's contribution to the number of charges. A bill without energy, such as for a no-show, counts as 0."""
_OVERLAP = case((_ENDED < _UNTIL, _ENDED), else_=_UNTIL) - case((_STARTED > _FROM, _STARTED), else_=_FROM)
_OCCUPIED = select(func.sum(_COUNT * _OVERLAP), func.max(case((_STARTED < _FROM, _ENDED)))).where(
    _ENDED >= _FROM, _ENDED <= _LAST_END, _STARTED < _UNTIL
)
_SUMS = [func.sum(column) for column in (_COUNT, BillRow.energy_wh, BillRow.excl_minor, BillRow.incl_minor)]
_COLUMNS: list[Any] = [func.min(_CURRENCY), func.max(_CURRENCY), *_SUMS]
_BILLED = select(*_COLUMNS).where(_ENDED >= _FROM, _ENDED < _UNTIL)


class Loaded(NamedTuple):
    """The state from which the issuer resumes after a start."""

    bill_number: int
    """The number of the last bill; 0 if there is no bill."""
    due_bills: list[DueBill]
    clock_steps: list[ClockStep]


class Subtotal(NamedTuple):
    """The bills less the credits of a driver or a point, in a single currency."""

    id: str
    currency: str
    charges: int
    energy_wh: int
    incl_minor: int


def load(start: Start) -> Loaded:
    """Return the last bill's number, even if a restore has lost that bill, the due bills and the clock's steps."""
    last = start.connection.scalar(select(func.max(BillRow.number)))
    last_before_restore = start.connection.scalar(select(func.max(RestoreRow.last_issued_bill)))
    return Loaded(
        bill_number=max(last or 0, last_before_restore or 0),
        due_bills=all_records(start.connection, DueBill, DueBillRow),
        clock_steps=all_records(start.connection, ClockStep, ClockStepRow),
    )


def list_bills(connection: Connection, query: BillQuery) -> list[tuple[Bill, str | None]]:
    """Return a page of bills, each with the id of the replacing bill, if any."""
    order = _time(query), col(BillRow.number)
    page = (
        BillRow.__table__.select()
        .add_columns(_REPLACING.scalar_subquery().label("replaced_by"))
        .where(*_bill_conditions(query, is_ordered=True))
        .limit(query.limit)
    )
    if query.after is not None:
        page = page.where(tuple_(*order) > query.after if query.is_oldest_first else tuple_(*order) < query.after)
    page = page.order_by(*(column if query.is_oldest_first else column.desc() for column in order))
    return [(_bill_from(row), row.replaced_by) for row in connection.execute(page)]


def sum_bills(connection: Connection, query: BillQuery) -> list[BillTotals]:
    """Return the totals of all bills matching the filters, by currency."""
    is_credit = case((col(BillRow.kind) == BillKind.CREDIT.value, 1), else_=0)
    sums: list[Any] = [
        func.sum(column) for column in (is_credit, BillRow.energy_wh, BillRow.excl_minor, BillRow.incl_minor)
    ]
    totals = select(func.count(), *sums).where(*_bill_conditions(query))
    return [
        BillTotals(currency, count - credited, credited, *amounts)
        for currency, (count, credited, *amounts) in _by_currency(connection, totals, BillRow.currency)
    ]


def sum_bills_by(connection: Connection, name: str, query: BillQuery, limit: int) -> list[Subtotal]:
    """Return the first ``limit`` totals of the matching bills, grouped and sorted by the column ``name`` and
    currency.
    """
    keys = getattr(BillRow, name), _CURRENCY
    charges = func.sum(case((col(BillRow.kind) == BillKind.CREDIT.value, -1), else_=1))
    totals = select(*keys, charges, func.sum(BillRow.energy_wh), func.sum(BillRow.incl_minor))
    # A driver whose only bill was corrected to somebody else has no charge left.
    totals = totals.where(*_bill_conditions(query)).group_by(*keys).having(charges != 0).order_by(*keys).limit(limit)
    return [Subtotal(key, currency, *map(int, sums)) for key, currency, *sums in connection.execute(totals)]


def staff_numbers(connection: Connection) -> dict[str, str]:
    """Return the staff numbers by driver, omitting drivers without a number."""
    numbered = select(col(ContactRow.id), col(ContactRow.staff_number)).where(col(ContactRow.staff_number) != "")
    return {driver_id: str(staff_number) for driver_id, staff_number in connection.execute(numbered)}


def _by_currency(connection: Connection, sums: Select[*tuple[Any, ...]], currency: Any) -> list[tuple[str, list[int]]]:
    """Return the sums of a query for each currency that occurs, sorted by currency.

    Grouping would sort the rows, which takes several times as long as adding. So the first currency's sums are computed
    as the sums of all rows, less the sums of the later currencies.
    """
    *values, first, last = connection.execute(sums.add_columns(func.min(currency), func.max(currency))).one()
    if first is None:
        return []
    own = [int(value) for value in values]
    later = [] if first == last else _by_currency(connection, sums.where(currency > first), currency)
    for _, others in later:
        own = [value - other for value, other in zip(own, others, strict=True)]
    return [(first, own), *later]


def _time(query: BillQuery) -> Any:
    return col(BillRow.ended_ms if query.is_by_end else BillRow.issued_ms)


def _bill_conditions(query: BillQuery, *, is_ordered: bool = False) -> list[ColumnElement[bool]]:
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


def list_charges(connection: Connection, query: ChargeQuery) -> tuple[list[Charge], list[ChargeTotals]]:
    """Return a page and the totals of each kind of charge, all from the same snapshot.

    Charges are the bills in force, and the sessions without a bill. No filter scans a growing table, only an index.
    """
    charges: list[Charge] = []
    totals: list[ChargeTotals] = []
    with connection.begin():
        for source in (_recent(connection, query),) if query.is_running else (_recent(connection, query), _old(query)):
            charges += _page(connection, source, query)
            totals += _totals(connection, source) if query.has_totals else ()
        if not query.is_running:
            in_force = list_bills(connection, replace(query.bills, is_current=True))
            charges += (charge_of(bill) for bill, _ in in_force)
            # A credit fits the same filters as the bill that it cancels, so both drop out of the sums.
            if query.has_totals:
                for sums in sum_bills(connection, query.bills):
                    if count := sums.bills - sums.credits:
                        totals.append(ChargeTotals(sums.currency, count, sums.energy_wh, sums.incl_minor, 0, 0))
    return charges, totals


def _recent(connection: Connection, query: ChargeQuery) -> Subquery:
    """Return the charges without a bill that fit a query: running ones, invalid ones, and those that wait for a bill.

    Such sessions are few. So the inner query finds all of them by their ids, and only the outer query filters them.
    """
    has_bill = select(col(BillRow.number)).where(col(BillRow.session_id) == DueBillRow.id).exists()
    is_old = select(_OLD.id).where(_OLD.id == DueBillRow.id).exists()
    running_or_invalid = select(_SESSION.id).where(NOT_COMPLETED)
    waiting_for_bill = select(col(DueBillRow.id)).where(~has_bill, ~is_old)
    ids = union_all(running_or_invalid, waiting_for_bill)
    is_running = _SESSION.status == SessionStatus.ACTIVE.value
    is_invalid = _SESSION.status == SessionStatus.INVALID.value
    alert = AlertRow.__table__.c
    alerted = select(alert.subject).where(alert.kind == AlertKind.STOP_MISSING.value, alert.closed_ms.is_(None))
    is_stop_pending = (
        _SESSION.station_id.is_not(None) & _SESSION.stop_reason.is_(None) & _SESSION.reason.in_(ENDED_BY_NODE)
    )
    is_stop_refused = is_stop_pending & _SESSION.id.in_(alerted)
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
    ).where(_SESSION.id.in_(ids), *([is_running | is_stop_refused] if query.is_running else []))
    found = sessions.limit(_ALL_ROWS).subquery()
    conditions = _charge_conditions(found.c, func.coalesce(found.c.ended_ms, query.now_ms), query)
    if (part := query.bills.driver_contains) is not None:
        names = connection.scalars(select(found.c.driver_id).distinct())
        conditions.append(found.c.driver_id.in_([name for name in names if folded(part) in folded(name)]))
    return select(found).where(*conditions).subquery()


def _old(query: ChargeQuery) -> Subquery:
    conditions = _charge_conditions(_OLD, _OLD.ended_ms, query)
    if (part := query.bills.driver_contains) is not None:
        conditions.append(_OLD.folded_driver.contains(folded(part), autoescape=True))
    columns = (*(_OLD[name] for name in _SHARED), _OLD.cost_minor, literal(ChargeStatus.UNBILLED.value).label("status"))
    return select(*columns, _OLD.ended_ms.label("at_ms")).where(*conditions).subquery()


def _charge_conditions(columns: Any, time: ColumnElement[int], query: ChargeQuery) -> list[ColumnElement[bool]]:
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
        for currency, (count, energy_wh, cost_minor) in _by_currency(connection, sums, source.c.currency)
    ]


def read_figures(connection: Connection, edges_ms: Sequence[int]) -> list[Figures]:
    """Return the figures of billed charges for each interval between consecutive ``edges_ms``, which must ascend.

    The database computes the sums from the index ``bill_ended`` alone.
    """
    found = [Figures(*interval) for interval in pairwise(edges_ms)]
    # From the last interval to the first, so that each tells the next how far the charges reach that began before it.
    last_end_ms = edges_ms[-1] + _CHARGE_MAX_MS
    for figures in reversed(found):
        interval = {"from_ms": figures.from_ms, "until_ms": figures.until_ms}
        rows = connection.execute(_BILLED, interval).all()
        if rows[0][0] != rows[0][1]:  # grouping sorts the rows, which takes several times as long as adding them
            rows = connection.execute(_BILLED.group_by(_CURRENCY), interval).all()
        for currency, _, charges, energy_wh, excl_minor, incl_minor in rows:
            if currency is not None:
                figures.charges += int(charges)
                figures.energy_wh += int(energy_wh)
                figures.revenue.append(Revenue(currency, int(excl_minor), int(incl_minor)))
        occupied_ms, reach_ms = connection.execute(_OCCUPIED, interval | {"last_end_ms": last_end_ms}).one()
        figures.occupied_ms = int(occupied_ms or 0)
        last_end_ms = min(reach_ms or figures.from_ms, figures.from_ms + _CHARGE_MAX_MS)
    _add_offered(connection, found)
    return found


def _add_offered(connection: Connection, found: list[Figures]) -> None:
    """Set ``offered_ms`` in each interval's figures, counting each point's time from creation to retirement."""
    first_event = select(col(JournalRow.at_ms)).where(col(JournalRow.point_id) == PointRow.id).filter(OF_SETTINGS)
    created = first_event.order_by(col(JournalRow.ver)).limit(1).scalar_subquery().label("at_ms")
    points = select(created).select_from(PointRow).subquery()
    retired = col(PointRow.retired_ms)
    added = connection.execute(select(points.c.at_ms, func.count()).group_by(points.c.at_ms)).all()
    removed = connection.execute(select(retired, -func.count()).where(retired.is_not(None)).group_by(retired)).all()
    later = sorted(((at_ms or 0, count) for at_ms, count in (*added, *removed)), reverse=True)
    existing = 0
    for figures in found:
        figures.offered_ms = existing * (figures.until_ms - figures.from_ms)
        while later and later[-1][0] < figures.until_ms:
            at_ms, count = later.pop()
            figures.offered_ms += count * figures.overlap_ms(at_ms, figures.until_ms)
            existing += count


def list_ids_issued_since(connection: Connection, from_ms: int, numbers: range) -> list[str]:
    """Return the ids of the bills and credits with these numbers that were issued at ``from_ms`` or later, oldest first."""
    has_number = col(BillRow.number).between(numbers.start, numbers.stop - 1)
    since = select(col(BillRow.id)).where(col(BillRow.issued_ms) >= from_ms, has_number)
    return list(connection.scalars(since.order_by(col(BillRow.number))))
