"""Reads a series, or refuses the file with advice. All advice is tried first, and printed with what it gives.

No reading is called the likeliest if nothing in the file speaks for its unit, or if no name sets one column or kind of rows
apart. The same goes for a reading with a tiny, huge or lone peak or many gaps, for rows that may have to be added, and
for columns of times that put the peak at different hours. ``duplicates`` is advised only if ``first`` and ``last`` give
the same peak, and totals within 1 %.

If a file can't be read at all, Recarga tries each of its sheets or lists, and a ``time_format`` that it derives from
the cells. The message lists the readings that work.
"""

import json
import re
from collections.abc import Iterator
from contextlib import suppress
from dataclasses import dataclass, replace
from datetime import tzinfo
from itertools import islice
from math import isclose
from pathlib import Path
from typing import Any

from nodes.features.series_files.columns import layout_of
from nodes.features.series_files.layouts import PRICE, Quantity
from nodes.features.series_files.reading import ContradictionError, OverlapError, Series, read_recognised
from nodes.features.series_files.recognition import Recognition, UncertainFileError
from nodes.features.series_files.series_file import SeriesFile
from nodes.features.series_files.shapes import ReshapedTable, likely_day_columns
from nodes.features.series_files.sources import parts_of, rows_of, table_of
from nodes.features.series_files.summary import Summary, summary_of
from nodes.features.series_files.time_formats import likely_time_keys
from nodes.util.documents.problems import DocumentError, Problem
from nodes.util.documents.table_cells import decimal_mark
from nodes.util.documents.tables import Table

_TRIALS_MAX = 16
_TRIALS_MIN = 3
_ROWS_TRIED_MAX = 300_000
"""Number of rows that the trials of other readings may read together, so that a large file is refused in seconds."""
_SAMPLED_ROWS_MIN = 30_000
"""Number of rows from which a file's other readings are worked out from a sample.

Even rows of minutes then have a day between two blocks, across which a register's energy isn't counted.
"""
_SAMPLE_BLOCKS = 16
_BLOCK_ROWS = 200
_PEAK_W_MIN = 200
"""Lowest peak at which a unit, a column or a kind of rows is advised. Even a flat has more."""
_PEAK_W_MAX = 100_000_000
"""Highest peak at which a reading is advised, unless its unit is MW or MWh. Some loggers call watts kW."""
_COVERED_SHARE_MIN = 0.8
"""Share of another reading's time that the advised column or rows must have."""
_SELECTING = ("column", "rows", "header_line")
"""Keys that select other values, whose unit and kind have to be recognised anew."""


@dataclass(frozen=True, slots=True)
class Trial:
    """Keys with which a file was read without a question, and the result."""

    keys: dict[str, Any]
    series: Series
    summary: Summary


@dataclass(frozen=True, slots=True)
class Reader:
    """Reads the files of one quantity for a site in a time zone."""

    zone: tzinfo
    quantity: Quantity
    currency: str = ""
    """Chooses the column if a file has prices in several currencies."""
    has_site: bool = True
    """False if a file is only shown. Then hours are told by the file's own clock, and a load may be below 0."""
    sample: Table | None = None
    """Some rows of a large file, which are read in place of the file."""
    rows_per_sampled_row: float = 1

    def read(self, file: SeriesFile) -> Series:
        """Read a file. Raises ``UncertainFileError`` if further keys would help, otherwise ``DocumentError``."""
        try:
            recognition = self._recognise(file)
            if recognition.doubts:
                raise self._refusal(recognition)
            return self._read({}, recognition).series
        except DocumentError as error:
            advice = self._refusal_of_days(file) or self._refusal_of_duplicates(file, error)
            raise advice or self._with_remedies(file, error) from None

    def summary(self, series: Series) -> Summary:
        """Return the total, the peak and the hour of the peak."""
        return summary_of(series, self.quantity, self.rows_per_sampled_row, has_site=self.has_site)

    def trial(self, keys: dict[str, Any]) -> Trial | None:
        """Read a file as a scenario with these keys does, with the likeliest answer added for each open question.

        Returns None if the file can't be read in this way.
        """
        with suppress(DocumentError):
            # An answer sets a key that was open, so the questions come to an end.
            while (recognition := self._recognise(SeriesFile(**keys))).doubts:
                keys = recognition.answers()
            return self._read(keys, recognition)
        return None

    def other_readings(self, file: SeriesFile) -> list[str]:
        """Return a comment for each other reading of a file that is read without a question."""
        recognition = self._recognise(file)
        return [self._comment(recognition.answers(), other) for other in self._other_trials(recognition)]

    def _read(self, keys: dict[str, Any], recognition: Recognition) -> Trial:
        series = read_recognised(recognition)
        summary = self.summary(series)
        if summary.not_solar:
            series.notes.append(f"{summary.not_solar}; check column and time_zone")
        if summary.lowest == summary.peak == 0:
            series.notes.append(f"all values of its column {series.file.column!r} are 0; the key column names another")
        if summary.spike:
            series.notes.append(summary.spike)
        return Trial(keys, series, summary)

    def _sampling(self, recognition: Recognition) -> Reader:
        """Return a reader of some blocks of rows from all over a large file, unless the file's rows are to be chosen."""
        rows = recognition.rows
        if len(rows) < _SAMPLED_ROWS_MIN or recognition.file.rows or recognition.file.header_line:
            return self
        starts = range(0, len(rows), len(rows) // _SAMPLE_BLOCKS)
        sampled = [row for at in starts for row in rows[at : at + _BLOCK_ROWS]]
        with_units = list(filter(None, [recognition.unit_row, *sampled]))
        sample = ReshapedTable.of(recognition.table, recognition.table.header, lambda _: iter(with_units))
        return replace(self, sample=sample, rows_per_sampled_row=len(rows) / len(sampled))

    def _recognise(self, file: SeriesFile) -> Recognition:
        recognition = Recognition(self.sample or table_of(file), file, self.quantity, self.zone)
        recognition.complete(self.currency, asks_for_sign=self.has_site)
        return recognition

    def _other_trials(self, recognition: Recognition) -> Iterator[Trial]:
        given = recognition.given.model_dump(exclude_unset=True)
        answers = recognition.answers()
        changes = [(key, value) for key, values in recognition.alternatives.items() for value in values]
        reader = self._sampling(recognition)
        affordable = _TRIALS_MAX if reader.sample else max(_TRIALS_MIN, _ROWS_TRIED_MAX // recognition.row_count)
        # The keys take turns, so that many columns leave room for another unit.
        in_turns = sorted(changes, key=lambda change: recognition.alternatives[change[0]].index(change[1]))
        for key, value in sorted(in_turns[: min(_TRIALS_MAX, affordable)], key=changes.index):
            kept = given if key in _SELECTING else answers
            if trial := reader.trial(kept | {key: value}):
                yield trial

    def _refusal(self, recognition: Recognition, reason: str = "") -> DocumentError:
        """Return an error with all doubts, the likeliest reading as a line of YAML, and the others as comments.

        If the likeliest reading fails, its own error is raised: another column would be no advice, but a guess.
        """
        doubts = recognition.doubts
        reasons = "; ".join(filter(None, [reason, *(doubt.reason for doubt in doubts)]))
        table = recognition.table
        problem = table.problem(table.header_line, doubts[0].column if doubts else None, reasons)
        best = self.trial(recognition.answers())
        if best is None:
            read_recognised(recognition)
            return DocumentError([problem])
        others = list(self._other_trials(recognition))
        is_guess = any(doubt.is_guess for doubt in doubts)
        if self.quantity is not PRICE and (is_guess or _is_implausible(best, others, recognition)):
            return self._choice(problem, [best, *others])
        lines = [f"Check the total and the peak of this reading, and {self._how_to_use()}:", self._line(best)]
        lines.append(f"# gives {best.summary}")
        lines += (self._comment(best.keys, other) for other in others)
        return _with_lines(problem, lines)

    def _choice(self, problem: Problem, trials: list[Trial]) -> DocumentError:
        """Return an error that lists readings, none of which is called the likeliest."""
        how = self._how_to_use()
        lines = [f"Choose the reading whose total and peak are right, or correct its column or unit, and {how}:"]
        lines += (f"  {self._line(trial)}\n  # gives {trial.summary}" for trial in trials)
        return _with_lines(problem, lines)

    def _how_to_use(self) -> str:
        if self.has_site:
            return f"paste it as the key {self.quantity.key} of the site"
        return "pass its keys with --set, or paste it into a site"

    def _with_remedies(self, file: SeriesFile, error: DocumentError) -> DocumentError:
        """Add to an error without advice the readings that further keys give, such as each sheet of a workbook."""
        if isinstance(error, UncertainFileError):
            return error
        given = file.model_dump(exclude_unset=True)
        has_bad_ends = isinstance(error, OverlapError) and self.quantity is not PRICE
        remedies = [{"end_column": 0}] if has_bad_ends else remedies_for(file)
        tried = ((given | keys, self.trial(given | keys)) for keys in islice(remedies, _TRIALS_MAX))
        readable = [(SeriesFile(**keys), trial) for keys, trial in tried if trial]
        trials = []
        for remedied, trial in readable:
            others = self._other_trials(self._recognise(remedied))
            trials += [trial, *islice(others, _TRIALS_MAX // len(readable) - 1)]
        return self._choice(error.problems[0], trials) if trials else error

    def _refusal_of_days(self, file: SeriesFile) -> DocumentError | None:
        """Return the advice to set ``day_columns``, if a refused file can be read with a day in each row."""
        with suppress(DocumentError):
            if columns := likely_day_columns(table_of(file)):
                by_days = file.model_copy(update={"day_columns": columns})
                reason = "each row seems to be a day, with a column for each interval"
                return self._refusal(self._recognise(by_days), reason)
        return None

    def _refusal_of_duplicates(self, file: SeriesFile, error: DocumentError) -> DocumentError | None:
        """Return the advice to set ``duplicates``, if few times are repeated and it hardly matters which row counts."""
        if not isinstance(error, ContradictionError) or self.quantity is PRICE:
            return None
        given = file.model_dump(exclude_unset=True)
        first = self.trial(given | {"duplicates": "first"})
        last = self.trial(given | {"duplicates": "last"})
        if first is None or last is None or not _agree(first.summary, last.summary):
            return None
        recognition = self._recognise(file.model_copy(update={"duplicates": "last"}))
        if len(last.series.entries) < _COVERED_SHARE_MIN * len(recognition.rows):  # rather two meters
            return None
        contradiction = error.problems[0]
        reason = f"beside {recognition.table.place(contradiction.line)}, {contradiction.message}"
        return self._refusal(recognition, reason)

    def _comment(self, keys: dict[str, Any], other: Trial) -> str:
        """Return a comment with another reading: the one key that differs from ``keys``, or else the whole line."""
        changed = [key for key in keys | other.keys if keys.get(key) != getattr(other.series.file, key)]
        text = self._line(other)
        if len(changed) == 1 and changed[0] in other.keys:
            text = f"{changed[0]}: {_yaml(other.keys[changed[0]])}"
        return f"# or {text}\n#   gives {other.summary}"

    def _line(self, trial: Trial) -> str:
        path = Path(trial.keys["file"]).absolute()
        return f"{self.quantity.key}: {_yaml(trial.keys | {'file': str(path)})}"


def remedies_for(file: SeriesFile) -> Iterator[dict[str, Any]]:
    """Yield sets of further keys with which a refused file may be readable."""
    with suppress(DocumentError):
        yield from parts_of(file)
        table = table_of(file)
        if file.header_line is None and _has_unnamed_columns(table):
            yield {"header_line": 0}
        if not file.time_format and not file.time_column:
            rows = rows_of(table, layout_of(table), file.footer_rows or 0)
            yield from likely_time_keys([row for row in rows if any(map(str.isdecimal, "".join(row.cells)))])


def _has_unnamed_columns(table: Table) -> bool:
    """Whether all rows have more cells than the header, and decimal commas aren't the reason."""
    if any(table.without_broken_rows().rows()):
        return False
    numbered = table_of(SeriesFile(file=table.path, header_line=0))
    return table.separator != "," or decimal_mark(cell for row in numbered.rows() for cell in row.cells) == "."


def _with_lines(problem: Problem, lines: list[str]) -> DocumentError:
    return UncertainFileError([replace(problem, message="\n".join([problem.message, *lines]))])


def _agree(one: Summary, other: Summary) -> bool:
    """Whether two readings have the same peak, and totals within 1 %."""
    return (one.peak, one.peak_at) == (other.peak, other.peak_at) and isclose(one.total, other.total, rel_tol=0.01)


def _is_implausible(best: Trial, others: list[Trial], recognition: Recognition) -> bool:
    """Whether the result of the likeliest reading speaks against one of the answers that were filled in."""
    open_keys = {doubt.key for doubt in recognition.doubts}
    if not open_keys.isdisjoint(("unit", *_SELECTING)) and best.summary.peak < _PEAK_W_MIN:
        return True
    if best.summary.peaks_at_night or best.summary.spike:
        return True
    if best.summary.peak > _PEAK_W_MAX and not best.series.unit.text.startswith("M"):
        return True
    if "rows" in open_keys and any(map(_adds_rows, others)):
        return True
    by_other_times = (other for other in others if other.series.columns.time != best.series.columns.time)
    if any(other.summary.peak_at != best.summary.peak_at for other in by_other_times):
        return True
    covers_less = any(best.summary.hours < _COVERED_SHARE_MIN * other.summary.hours for other in others)
    return not open_keys.isdisjoint(_SELECTING) and (best.summary.is_never_dark or covers_less)


def _adds_rows(trial: Trial) -> bool:
    return any(isinstance(labels, list) for labels in (trial.series.file.rows or {}).values())


def read_series(file: str | SeriesFile, zone: tzinfo, quantity: Quantity, currency: str = "") -> Series:
    """Read a file for a site in a time zone. Raises ``DocumentError``."""
    return Reader(zone, quantity, currency).read(SeriesFile(file=file) if isinstance(file, str) else file)


def _yaml(value: Any) -> str:
    """Return a value as YAML on one line, which can be pasted at any indentation."""
    if isinstance(value, dict):
        return "{" + ", ".join(f"{_yaml(key)}: {_yaml(member)}" for key, member in value.items()) + "}"
    if isinstance(value, list):
        return f"[{', '.join(map(_yaml, value))}]"
    is_plain = isinstance(value, str) and re.fullmatch(r"(?!(?i:true|false|null)$)[A-Za-z/][\w/.-]*", value)
    return value if is_plain else json.dumps(value, ensure_ascii=False)
