"""Numbers written with a point between the thousands, such as ``2.000``, which YAML reads as 2."""

import re
from collections.abc import Iterator
from dataclasses import replace
from functools import lru_cache
from pathlib import Path

from nodes.util.documents import DocumentError, Plain, Problem
from nodes.util.documents import Path as DataPath
from nodes.util.documents.text import open_text

GROUPED = re.compile(r"[1-9]\d{0,2}\.\d{3}\b")
_QUANTITY = re.compile(r"(?<!zipf)_(ms|s|h|hour|day|w|wh|m)$")
READ_AS_SMALL = "is read as a number below 1000"


def fractions_read_as_whole(data: Plain, model: object, path: DataPath = ()) -> Iterator[DataPath]:
    """Yield the paths at which ``data`` has a number with a point, although its value may be meant in thousands.

    The validated ``model`` has a whole number there, or the key is a quantity whose third decimal would be a needless zero.
    """
    if isinstance(data, dict):
        for key, value in data.items():
            yield from fractions_read_as_whole(value, getattr(model, key, None), (*path, key))
    elif isinstance(data, list) and isinstance(model, list):
        for index, (value, item) in enumerate(zip(data, model, strict=False)):
            yield from fractions_read_as_whole(value, item, (*path, index))
    elif isinstance(data, float):
        number = getattr(model, "count", model)  # ``chargers: 4`` is short for ``chargers: {count: 4}``
        is_round_quantity = _QUANTITY.search(str(path[-1])) and round(data, 2) == data
        if isinstance(number, int) or is_round_quantity:
            yield path


def with_thousands_hint(problem: Problem) -> Problem:
    """Add the line that was probably meant to a problem about a number that is written like ``1.200``."""
    may_be_thousands = any(words in problem.message for words in ("whole number", "expected at least", READ_AS_SMALL))
    written = GROUPED.match(text_at(problem)) if may_be_thousands else None
    if written is None:
        return problem
    meant = f"{problem.path.rpartition('.')[2]}: {written[0].replace('.', '')}"
    return replace(
        problem, message=f"{problem.message}; the point in {written[0]} is a decimal point, so write {meant}"
    )


def text_at(problem: Problem) -> str:
    """Return the text from a problem's position on, because parsed data doesn't tell ``2.000`` from ``2.0``."""
    if problem.file.startswith("--set "):
        return problem.file.partition("=")[2]
    file = Path(problem.file)
    if not file.is_file():
        return ""
    status = file.stat()
    lines = _lines_of(file.absolute(), (status.st_mtime_ns, status.st_size))
    return "".join(lines[problem.line - 1 : problem.line])[problem.column - 1 :]


@lru_cache(maxsize=4)
def _lines_of(file: Path, _version: tuple[int, int]) -> list[str]:
    """Return a file's lines, which a scenario with thousands of decimals needs for each. ``_version`` keys the cache."""
    try:
        return open_text(file.read_bytes(), str(file)).readlines()
    except DocumentError:  # a workbook, or a packed table
        return []
