"""Tables as data frames: of pandas, else of polars, else a plain ``Table``."""

import csv
import re
from collections.abc import Callable, Iterable, Mapping, Sequence
from datetime import datetime
from html import escape
from importlib.util import find_spec
from pathlib import Path
from typing import Any, Literal, overload

from recarga._errors import Error
from sim.report.tables.row_tables import COLUMNS
from sim.util.wording import numeral

Library = Literal["pandas", "polars", "plain"]
Columns = Mapping[str, list[Any]]

_LIBRARIES: Sequence[Library] = ("pandas", "polars")
_ROWS_SHOWN = 10
_NO_FORMULA = r"^'([=+@\t\r-])"
"""Pattern of the apostrophe that guards text against being read as a spreadsheet formula (``sim.report.tables.writing``).

Data frames don't need the apostrophe.
"""


class Table(Sequence[dict[str, Any]]):
    """A table for programs without pandas and polars.

    ::

        table[0]                # the first row, a dictionary
        table["energy_wh"]      # a column, a list
        table.columns           # the names of the columns
    """

    def __init__(self, columns: Columns) -> None:
        self._columns = dict(columns)

    @property
    def columns(self) -> list[str]:
        """The names of the columns."""
        return list(self._columns)

    @overload
    def __getitem__(self, place: int) -> dict[str, Any]: ...
    @overload
    def __getitem__(self, place: slice) -> Table: ...
    @overload
    def __getitem__(self, place: str) -> list[Any]: ...
    def __getitem__(self, place: int | slice | str) -> dict[str, Any] | Table | list[Any]:
        """Return a row, some rows, or a column."""
        if isinstance(place, str):
            return self._columns[place]
        if isinstance(place, slice):
            return Table({name: values[place] for name, values in self._columns.items()})
        return {name: values[place] for name, values in self._columns.items()}

    def __len__(self) -> int:
        return len(next(iter(self._columns.values()), []))

    def __repr__(self) -> str:
        rows = [self.columns, *([_shown(value) for value in row.values()] for row in self[:_ROWS_SHOWN])]
        widths = [max(map(len, column)) for column in zip(*rows, strict=True)]
        lines = ["  ".join(cell.rjust(width) for cell, width in zip(row, widths, strict=True)) for row in rows]
        return "\n".join([*lines, *self._more()])

    def _repr_html_(self) -> str:
        """Return the first rows, for notebooks."""
        head = "".join(f"<th>{escape(name)}</th>" for name in self.columns)
        rows = ("".join(f"<td>{escape(_shown(value))}</td>" for value in row.values()) for row in self[:_ROWS_SHOWN])
        body = "".join(f"<tr>{row}</tr>" for row in rows)
        return f"<table><tr>{head}</tr>{body}</table>{''.join(map(escape, self._more()))}"

    def _more(self) -> list[str]:
        return [f"{len(self):,} rows"] if len(self) > _ROWS_SHOWN else []


def _shown(value: Any) -> str:
    return "" if value is None else numeral(value, 6, grouped=False) if isinstance(value, float) else str(value)


def read_frame(path: Path, library: Library | None = None) -> Any:
    """Return a table of a run as a data frame. ``path`` is the table's CSV file. Raises ``Error``."""
    chosen = _chosen(library)
    parquet = path.with_suffix(".parquet")
    if chosen != "plain" and find_spec("pyarrow") is not None and parquet.exists():
        return _from_arrow(parquet, chosen)
    return frame_of(_read_csv(path), chosen)


def frame_of(columns: Columns, library: Library | None = None) -> Any:
    """Return columns as a data frame."""
    match _chosen(library):
        case "pandas":
            import pandas as pd

            return pd.DataFrame({name: _series(values) for name, values in columns.items()})
        case "polars":
            import polars as pl

            return pl.DataFrame(dict(columns), strict=False)
        case _:
            return Table(columns)


def frame_of_rows(rows: Iterable[Mapping[str, Any]]) -> Any:
    """Return rows as a data frame, with a column for every name that occurs in any row."""
    listed = list(rows)
    names = dict.fromkeys(name for row in listed for name in row)
    return frame_of({name: [row.get(name) for row in listed] for name in names})


def _chosen(library: Library | None) -> Library:
    if library is None:
        return next((name for name in _LIBRARIES if find_spec(name) is not None), "plain")
    if library not in ("pandas", "polars", "plain"):
        raise Error(f"library: expected pandas, polars or plain, found {library!r}")
    if library != "plain" and find_spec(library) is None:
        raise Error(f"{library} is not installed: pip install {library}")
    return library


def _from_arrow(path: Path, library: str) -> Any:
    import pyarrow as pa
    from pyarrow import compute, parquet

    table = parquet.read_table(path)
    for at, field in enumerate(table.schema):
        if pa.types.is_string(field.type):
            column = compute.replace_substring_regex(table.column(at), pattern=_NO_FORMULA, replacement=r"\1")
            table = table.set_column(at, field, column)
    if library == "polars":
        import polars as pl

        return pl.from_arrow(table)
    import pandas as pd

    # whole numbers stay whole where some are missing
    return table.to_pandas(types_mapper={pa.int64(): pd.Int64Dtype()}.get)


def _series(values: list[Any]) -> Any:
    """Return a column for pandas, with the types that ``_from_arrow`` gives."""
    import pandas as pd

    kinds = {type(value) for value in values if value is not None}
    if kinds == {int}:
        return pd.array(values, dtype="Int64")
    if kinds == {datetime}:
        return pd.to_datetime(pd.Series(values))
    return pd.Series(values, dtype=None if kinds else "float64")


_READERS: dict[str, Callable[[str], Any]] = {
    "integer": int,
    "number": float,
    "time": datetime.fromisoformat,
    "text": lambda text: re.sub(_NO_FORMULA, r"\1", text),
}


def _read_csv(path: Path) -> dict[str, list[Any]]:
    """Return the columns of a CSV file. An empty cell is None."""
    kinds = COLUMNS.get(path.stem, {})
    with path.open(encoding="utf-8", newline="") as file:
        rows = csv.reader(file)
        names = next(rows)
        texts = list(zip(*rows, strict=True)) or [()] * len(names)
    return {name: _typed(column, kinds.get(name)) for name, column in zip(names, texts, strict=True)}


def _typed(texts: Sequence[str], kind: str | None) -> list[Any]:
    """Convert the texts of a column to values. Without ``kind``, the first kind that fits all texts is used."""
    for read in map(_READERS.__getitem__, [kind] if kind else ["integer", "number", "text"]):
        try:
            return [read(text) if text else None for text in texts]
        except ValueError:
            continue
    raise AssertionError("every text can be read as text")
