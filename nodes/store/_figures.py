"""Reads figures for consecutive intervals. The database adds them up, from the index ``bill_ended`` alone."""

from collections.abc import Sequence
from itertools import pairwise
from typing import Any

from sqlalchemy import BigInteger, Connection, bindparam, case
from sqlmodel import col, func, select

from nodes.domain._figures import Figures, Revenue
from nodes.domain.bill import BillKind
from nodes.store.models import OF_SETTINGS, BillRow, JournalRow, PointRow

_CHARGE_MAX_MS = 31 * 86_400_000
"""How far back a charge counts as occupying its point: longer than any window. It bounds what each interval reads."""

_FROM, _UNTIL, _LAST_END = (bindparam(name, type_=BigInteger) for name in ("from_ms", "until_ms", "last_end_ms"))
_STARTED, _ENDED, _CURRENCY = col(BillRow.started_ms), col(BillRow.ended_ms), col(BillRow.currency)
_COUNT = case((col(BillRow.energy_wh) == 0, 0), (col(BillRow.kind) == BillKind.CREDIT.value, -1), else_=1)
"""What a row adds to the number of charges. A bill without energy, such as that of a no-show, is none."""
_OVERLAP = case((_ENDED < _UNTIL, _ENDED), else_=_UNTIL) - case((_STARTED > _FROM, _STARTED), else_=_FROM)
_OCCUPIED = select(func.sum(_COUNT * _OVERLAP), func.max(case((_STARTED < _FROM, _ENDED)))).where(
    _ENDED >= _FROM, _ENDED <= _LAST_END, _STARTED < _UNTIL
)
_SUMS = [func.sum(each) for each in (_COUNT, BillRow.energy_wh, BillRow.excl_minor, BillRow.incl_minor)]
_COLUMNS: list[Any] = [func.min(_CURRENCY), func.max(_CURRENCY), *_SUMS]
_BILLED = select(*_COLUMNS).where(_ENDED >= _FROM, _ENDED < _UNTIL)


def read_figures(connection: Connection, edges_ms: Sequence[int]) -> list[Figures]:
    """Return the figures of billed charges between each two edges."""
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
    """Add each point's time from its creation until it was retired."""
    first_event = select(JournalRow.at_ms).where(JournalRow.point_id == PointRow.id).filter(OF_SETTINGS)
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
