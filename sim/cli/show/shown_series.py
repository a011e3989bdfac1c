"""``recarga show`` for a file of prices, load or solar power."""

import re
from collections import Counter
from contextlib import suppress
from dataclasses import replace
from datetime import UTC, datetime
from itertools import islice, pairwise
from math import inf
from pathlib import Path
from typing import Any
from zoneinfo import ZoneInfo

import typer

from nodes.features.series_files.columns import Candidates, indices_of, layout_of
from nodes.features.series_files.layouts import LAYOUTS, LOAD, PRICE, SOLAR, Layout, Quantity, word_set
from nodes.features.series_files.reader import Reader, Trial, remedies_for
from nodes.features.series_files.reading import Series
from nodes.features.series_files.series_file import SeriesFile
from nodes.features.series_files.shapes import likely_day_columns
from nodes.features.series_files.sources import rows_of, table_of
from nodes.features.series_files.times import Times, consecutive_order, time_text
from nodes.features.series_files.units import stated_unit, words_of
from nodes.util.documents import DocumentError, parse_document
from nodes.util.documents.problems import Plain
from nodes.util.documents.table_cells import date_order, is_value
from nodes.util.documents.tables import Row, Table
from nodes.util.infrequent_gc import infrequent_gc
from sim.cli.terminal import say
from sim.util.wording import count, duration, numeral

_QUANTITIES = {quantity.key: quantity for quantity in (LOAD, SOLAR, PRICE)}
_ROWS_COMPARED = 50
_OTHER_WORDS = word_set(
    "session station charger point evse evses coordinates connector card vehicle arrival departure ankunft abfahrt duration dauer "
    "lat latitude ladepunkt ladestation transaction"
)
"""Words in column names that indicate sessions or points rather than a series."""
_OF_METERS = word_set("meter metering measuring access delivery")
"""Words that mark a column as a meter's despite ``_OTHER_WORDS``, as in the name "Metering point"."""
_ORDERED_ROWS_MIN = 10
_REMEDIES_TRIED = 3
_DAY_S = 86_400
_ZONES = ("UTC", "Europe/Berlin", "America/New_York", "Europe/London", "Europe/Helsinki", "Australia/Sydney")
"""Candidate time zones for a file without a site.

Local times are shown in the first zone whose clock changes fit the file.
"""


def has_series(table: Table) -> bool:
    """Whether a table is a known download, has only times and one value, or has times like a meter's."""
    if layout_of(table).mark or likely_day_columns(table):
        return True
    rows = list(islice(table.without_broken_rows().rows(), 1, _ROWS_COMPARED))
    rows = [row for row in rows if any(map(is_value, row.cells))] or rows
    candidates = Candidates(table, rows)
    ways, end = candidates.times(len(table.header) - 1)
    if not ways:  # the time may be in the last column
        ways, end = candidates.times(0)
    if not ways or any(words & _OTHER_WORDS and words.isdisjoint(_OF_METERS) for words in candidates.words):
        return False
    is_one_time = end is None and not candidates.is_end(len(table.header) - 1)
    if len(table.header) == len(ways[0]) + 1 and is_one_time:
        return True
    if is_one_time and len(ways) == 1 and _is_in_order(_stamps_s(table, rows, ways[0])):  # a session has two times
        return True
    all_ways = (way for at in (0, len(table.header) - 1) for way in candidates.times(at)[0])
    return any(_has_equal_steps(_stamps_s(table, rows, way)) for way in all_ways)


def reads_as_series(path: Path) -> bool:
    """Whether a site could read a file as load, at once or with advice, and its intervals follow each other evenly."""
    remedies = islice(remedies_for(SeriesFile(file=str(path))), _REMEDIES_TRIED)
    reader = Reader(UTC, LOAD, has_site=False)
    for keys in [{}, *remedies]:
        if trial := reader.trial({"file": str(path), "duplicates": "first", **keys}):  # an hour repeats in autumn
            entries = trial.series.entries
            is_gapless = 10 * len(list(trial.series.gaps())) < len(entries)
            is_even = _has_equal_steps([entry.from_s for entry in entries])
            return len(entries) >= _ORDERED_ROWS_MIN and is_gapless and is_even
    return False


def _stamps_s(table: Table, rows: list[Row], columns: list[int]) -> list[float]:
    """Return the times of the rows with a readable time, in seconds since 1970."""
    timed = [row for row in rows if row.cells[columns[0]]]
    texts = [time_text(row, columns) for row in timed]
    order = date_order(texts) or consecutive_order(texts) or "dmy"
    times = Times(table, timed[0], columns, SeriesFile(file=table.path, date_order=order), UTC)
    stamps_s = []
    for row in timed:
        with suppress(DocumentError):
            stamps_s.append(times.end_s(times.written(row)[0]))
    return stamps_s


def _is_in_order(stamps_s: list[float]) -> bool:
    return len(set(stamps_s)) >= _ORDERED_ROWS_MIN and sorted(stamps_s) in (stamps_s, stamps_s[::-1])


def _has_equal_steps(stamps_s: list[float]) -> bool:
    """Whether most steps between the times are alike: an hour or less, or whole days from midnight to midnight."""
    steps = Counter(after - before for before, after in pairwise(sorted(set(stamps_s))))
    are_days = all(stamp_s % _DAY_S == 0 for stamp_s in stamps_s)
    longest_s = _DAY_S if are_days else 3_600
    return any(step_s <= longest_s and number >= max(2, steps.total() / 2) for step_s, number in steps.items())


@infrequent_gc()  # the rows of each reading are many small objects
def show_series(path: Path, changes: list[str], *, json: bool, site_key: str = "") -> None:
    """Print how a file is read, and a summary of the values. Raises ``DocumentError``.

    ``changes`` set members of a ``SeriesFile``. ``site_key`` names the quantity, which is otherwise recognised.
    """
    members: dict[str, Any] = {"file": str(path)} | dict(map(_member_of, changes))
    file = parse_document("{}", "--set").with_data(members).validate(SeriesFile)
    quantity = LOAD
    with suppress(DocumentError):  # the reader reports the error, with advice
        quantity = _QUANTITIES.get(site_key) or _quantity_of(table_of(file), file)
    trial = _in_fitting_zone(members, quantity)
    reader = Reader(UTC if trial is None else trial.series.zone, quantity, has_site=False)
    try:
        series = trial.series if trial and trial.keys == members else reader.read(file)  # raises, with advice
    except DocumentError as error:
        raise DocumentError(
            [replace(problem, message=_with_set(problem.message)) for problem in error.problems]
        ) from None
    notes = list(map(_with_set, series.notes))
    entries = series.entries
    summary = reader.summary(series)
    others = reader.other_readings(file)
    gaps = [(before.until_s, after.from_s) for before, after in series.gaps()]
    zone = series.local_zone or series.zone

    def local(at_s: float) -> str:
        clock = {0: "%Y-%m-%d %H:%M%z", 1: "%H:%M", 7: "%a %H:%M"}[series.typical_days]
        return "further notice" if at_s == inf else f"{datetime.fromtimestamp(at_s, zone):{clock}}"

    time_names = [series.table.header[at] or f"column {at + 1}" for at in series.columns.time]
    typical = {0: "", 1: "a typical day, ", 7: "a typical week, "}[series.typical_days]
    missing = duration(sum(until_s - from_s for from_s, until_s in gaps))
    lines = {
        "column": _sum_words(series),
        "unit": series.unit.text + (", a running total" if series.file.running_total else ""),
        "time": f"{' and '.join(time_names)}, each interval's {series.file.time_is}",
        "zone": "as the times say"
        if series.local_zone is None
        else series.file.time_zone or f"the site's; here {zone}",
        "period": f"{typical}{local(entries[0].from_s)} until {local(entries[-1].until_s)}",
        "gaps": f"{len(gaps):,} of {missing} in all, the first at {local(gaps[0][0])}" if gaps else "none",
    }
    if quantity is PRICE:
        figures = {"mean_per_kwh": summary.mean, "lowest_per_kwh": summary.lowest, "highest_per_kwh": summary.peak}
        result = (
            f"mean: {numeral(summary.mean, 5)} per kWh, from {numeral(summary.lowest, 5)} to {numeral(summary.peak, 5)}"
        )
    else:
        figures = {"total_kwh": round(summary.total / 1000, 6), "peak_kw": summary.peak / 1000}
        result = f"total: {summary}"
    if gaps and quantity is not PRICE:
        lines["gaps"] += "; the value before a gap holds for up to a day, also in the total"
    for note in notes:
        typer.echo(f"warning: {path}: {note}", err=True)
    if json:
        reading = series.file.model_dump(exclude_none=True)
        say(
            event="series",
            kind=quantity.key,
            values=len(entries),
            reading=reading,
            **lines,
            **figures,
            peak_at=f"{summary.peak_at:%H:%M}",
            other_readings=others,
            warnings=notes,
        )
        return
    typer.echo(f"{path}: {quantity.name}, {count(len(entries), 'value')}")
    for name, text in lines.items():
        typer.echo(f"{name}: {text}")
    typer.echo("\n".join([result, *others]))


def _with_set(advice: str) -> str:
    """Reword advice for a scenario, where a key stands beside ``file``, for this command, which takes ``--set``."""
    return re.sub(r"(\w+) beside file", r"\1 with --set \1=…", advice)


def _member_of(change: str) -> tuple[str, Plain]:
    """Return the key and value of a ``--set``. A column's name needs no quotes, even with a colon."""
    key, _, text = change.partition("=")
    if key == "time_format" and not text.startswith(('"', "'")):  # YAML reserves the percent sign
        return key, text
    if key.endswith("column") and ": " in text and not text.startswith(("[", '"', "'")):
        return key, text
    return key, parse_document(text, f"--set {key}").data


def _sum_words(series: Series) -> str:
    """Return the columns that are read: ``Import T1 + Import T2 - Export``."""
    header = series.table.header
    added = [header[at] for at in (series.columns.value, *indices_of(series.table, series.file.plus or []))]
    subtracted = [header[at] for at in indices_of(series.table, series.file.minus or [])]
    return " - ".join([" + ".join(added), *subtracted])


def _quantity_of(table: Table, file: SeriesFile) -> Quantity:
    """Return a file's quantity (price, load or solar power), by the units and the column names."""
    layout = layout_of(table)
    candidates = Candidates(table, rows_of(table, layout)[:100])
    words = set().union(*candidates.words)
    if file.unit is not None:
        is_price = stated_unit([], [file.unit], is_price=True).unit is not None
    elif layout.value and not _is_market_of_energy(candidates, layout):
        return layout.quantity
    else:
        columns = range(len(table.header))
        has_power = any(candidates.has_unit(at, LOAD) for at in columns)
        is_price = not has_power and (
            bool(words & PRICE.words) or any(candidates.has_unit(at, PRICE) for at in columns)
        )
    if is_price:
        return PRICE
    if isinstance(file.column, str) and not SOLAR.words.isdisjoint(words_of(file.column)) and file.signed is None:
        return SOLAR
    # A meter has a column for what it feeds in beside others. Only a file with nothing else is a plant's.
    is_all_fed_in = all(candidates.words[at] & LOAD.other_words for at in candidates.numbers)
    is_of_plant = (words & SOLAR.words or is_all_fed_in) and not words & SOLAR.other_words
    is_solar = file.kwp is not None or file.negative is not None or (is_of_plant and file.signed is None)
    return SOLAR if is_solar else LOAD


def _is_market_of_energy(candidates: Candidates, layout: Layout) -> bool:
    """Whether a market's download has energy instead of prices, as SMARD's tables of load and generation have."""
    return layout is LAYOUTS["SMARD"] and not any(candidates.has_unit(at, PRICE) for at in candidates.numbers)


def _in_fitting_zone(keys: dict[str, Any], quantity: Quantity) -> Trial | None:
    """Return the likeliest reading in the zone that leaves the fewest gaps; None if no zone allows a reading."""
    trials: list[Trial] = []
    for name in _ZONES:
        if trial := Reader(ZoneInfo(name), quantity, has_site=False).trial(keys):
            trials.append(trial)
            series = trial.series
            has_gap_of_an_hour = any(after.from_s - before.until_s == 3_600 for before, after in series.gaps())
            if series.local_zone is None or series.file.time_zone or not (has_gap_of_an_hour or _lacks_an_hour(series)):
                break
    return min(trials, key=lambda trial: (len(list(trial.series.gaps())), -len(trial.series.entries)), default=None)


def _lacks_an_hour(series: Series) -> bool:
    """Whether an hour of rows was left out as a repetition, which in another zone may be the end of summer time."""
    for before, after in pairwise(series.entries):
        rows_left_out = abs(after.line - before.line) - 1
        if rows_left_out * (before.until_s - before.from_s) == 3_600:
            return True
    return False
