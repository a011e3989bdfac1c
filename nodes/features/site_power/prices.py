"""A site's energy prices from a file, without gaps (docs/reference/series_files.md)."""

import os
from dataclasses import dataclass
from datetime import tzinfo
from math import inf, isfinite

from nodes.features.series_files.layouts import PRICE
from nodes.features.series_files.reader import read_series
from nodes.features.series_files.reading import Series, offset_at, time_words
from nodes.features.series_files.series_file import SeriesFile
from nodes.util.documents.problems import DocumentError, found
from nodes.util.documents.table_cells import time_zone


@dataclass(frozen=True, slots=True)
class Prices:
    """The prices of a file, without gaps. Times are seconds since 1970."""

    path: str
    steps: list[tuple[float, float]]
    """Pairs of a time and the price per kWh from then on."""
    until_s: float
    """The end of the last price, or ``inf`` for a tariff that lists only changes."""
    zone: tzinfo
    """The site's time zone, for messages."""
    notes: tuple[str, ...] = ()
    """Warnings for the user: what was assumed or converted."""
    currency: str | None = None
    """The currency's code, if the file names it."""

    def check_covers(self, from_s: float, until_s: float) -> None:
        """Raise ``DocumentError`` unless there is a price for all of this time."""
        first_s = self.steps[0][0]
        if first_s > from_s or self.until_s < until_s:
            has, needs = (_span(*span, self.zone) for span in ((first_s, self.until_s), (from_s, until_s)))
            is_close = max(first_s - from_s, until_s - self.until_s) <= 14 * 3600
            hint = "check the file's time zone" if is_close else "change time.start, or set power.repeats: [prices]"
            raise DocumentError.of(
                self.path, 1, 1, (), f"the file has prices {has}, but they are needed {needs}; {hint}"
            )


def read_prices(path: str | os.PathLike[str] | SeriesFile, zone: str | tzinfo) -> Prices:
    """Read a price file with dates. Raises ``DocumentError``.

    ``zone`` is the site's time zone, which also applies to times that name no zone.
    """
    file = path if isinstance(path, SeriesFile) else os.fspath(path)
    series = read_series(file, time_zone(zone) if isinstance(zone, str) else zone, PRICE)
    if series.typical_days:
        message = "expected a time such as 2026-03-02 08:00; a day's prices are not repeated in a node, so give each day its rows"
        raise series.error(min(series.entries, key=lambda entry: entry.line), message)
    return prices_of(series)


def prices_of(series: Series) -> Prices:
    """Return the prices of a series. Raises ``DocumentError`` at a gap."""
    table = series.table
    entries = series.entries
    unit = series.unit
    zone = series.zone
    notes = list(series.notes)
    for before, after in series.gaps():
        message = f"there is no price {_span(before.until_s, after.from_s, zone)}; add a row"
        if change := offset_at(after.from_s, zone) - offset_at(before.until_s - 1, zone):
            which = "begins" if change.total_seconds() > 0 else "ends"
            message += f". Summer time {which} there: if the file has another time zone, set time_zone beside file"
        raise series.error(after, message + ", or give each row its end in a column until")
    if entries[-1].until_s == inf and entries[1:]:
        notes.append(
            f"each price lasts until the next row, and the last one from {time_words(entries[-1].from_s, zone)} on"
        )
    if unit.factor != 1:
        notes.append(f"the prices are in {found(unit.text)}, and are divided by {1 / unit.factor:,.0f}")
    steps = [(entry.from_s, entry.value) for entry in entries]
    return Prices(
        table.path, steps, entries[-1].until_s, zone, tuple(f"{table.path}: {note}" for note in notes), unit.currency
    )


def _span(from_s: float, until_s: float, zone: tzinfo) -> str:
    return f"from {time_words(from_s, zone)}" + (f" to {time_words(until_s, zone)}" if isfinite(until_s) else "")
