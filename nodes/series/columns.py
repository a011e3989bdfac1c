"""Which columns of a table have the times and the values of a series."""

import re
from collections.abc import Iterable, Sequence
from typing import NamedTuple

from nodes.documents.table_cells import is_value
from nodes.documents.tables import Row, Table, simplified
from nodes.series.layouts import FEE, LAYOUTS, PRICE, Layout, Quantity

CLOCK = re.compile(r"\d{1,2}:\d{2}(:\d{2})?( ?[AaPp][Mm])?")
_START = re.compile(
    r"start|from|begin|time|date|datum|zeit|von|data|hora|inicio|mtu|period|hour|unix|^((week)?day|(wochen)?tag|dia)$"
)
_END = re.compile(
    r"(delivery|valid|datum|date|time|zeit|interval|period)?(end|until|bis|ende.*|fim|to)(time|timestamp|date)?(utc|[cew]es?t)*$"
)


class Columns(NamedTuple):
    """Indices of a table's columns."""

    time: list[int]
    """One column, or two with the day and the time of day."""
    end: int | None
    value: int
    fees: list[int]
    is_end: bool
    """Whether ``time`` is named as the end of each interval."""
    others: list[int]
    """Columns that might have been the value."""


def layout_of(table: Table) -> Layout | None:
    """Return the layout of a download; None for other files."""
    names = [simplified(name) for name in table.header]

    def has(pattern: str) -> bool:
        return not pattern or any(re.fullmatch(pattern, name) for name in names)

    return next((layout for layout in LAYOUTS.values() if has(layout.mark) and has(layout.value)), None)


def columns_of(table: Table, rows: Sequence[Row], layout: Layout, quantity: Quantity, hints: Iterable[str]) -> Columns:
    """Find the columns. ``hints``: patterns that choose among several values. Raises ``DocumentError``."""
    first = {at: next((row.cells[at] for row in rows if row.cells[at]), "") for at in range(len(table.header))}
    names = {at: simplified(name) for at, name in enumerate(table.header) if first[at]}
    ends = [at for at, name in names.items() if _END.match(name)]
    fees = [at for at, name in names.items() if quantity is PRICE and len(names) > 2 and re.search(FEE, name)]
    words = f"^({layout.value})$" if layout.value else quantity.words
    values = [at for at, name in names.items() if re.search(words, name) and at not in (*ends, *fees)]
    starts = [at for at, name in names.items() if _START.search(name) and at not in (*ends, *values, *fees)]
    if len(names) == 2:  # such as a price that is named after its area
        starts = starts[:1] or [at for at in names if at not in (*values, *ends)][: 0 if ends else 1]
        values = [at for at in reversed(names) if at not in (*starts, *ends)][:1]
    candidates = values = [at for at in values if is_value(first[at])] or values
    for hint in filter(None, (*quantity.preferred, *hints, layout.preferred)):
        values = [at for at in values if re.search(hint, names[at])] or values
    if not (starts or ends) or len(values) != 1:
        there = f"there are {', '.join(filter(None, table.header))}"
        if len(values) > 1:
            listed = ", ".join(table.header[at] for at in values)
            message = f"several columns may be the {quantity.name}: {listed}; keep one, or begin its name with {quantity.name}"
        else:
            message = f"expected the columns time and {quantity.name}, with values in them; {there}"
        raise table.error(table.header_line, None, message)

    # The day is in the first column with a date, one in UTC if there is a choice. A time of day may stand beside it.
    times = sorted(starts or ends, key=lambda at: (not re.search(r"\d", first[at]), "utc" not in names[at]))
    days = [at for at in times if not CLOCK.fullmatch(first[at])][:1]
    has_clock = any(":" in first[at] for at in days)
    clocks = [] if has_clock else [at for at in (*times, *ends) if CLOCK.fullmatch(first[at])][:1]
    time = days + clocks
    end = next((at for at in ends if at not in time and not CLOCK.fullmatch(first[at])), None)
    return Columns(time, end, values[0], fees, time[-1] in ends, [at for at in candidates if at != values[0]])
