"""Problems of a document with positions, and the formatting of paths and values in messages."""

import difflib
import json
import re
from bisect import bisect_left
from collections.abc import Collection, Iterable
from dataclasses import dataclass

from nodes.errors import RecargaError

type Plain = bool | int | float | str | list[Plain] | dict[str, Plain] | None
"""The data of a document. Numbers are finite, whole numbers fit in 64 bits, text is valid Unicode."""

Path = tuple[str | int, ...]
"""The keys and indices from the root to a value; empty for the root."""

WHOLE_DOCUMENT = "(document)"
"""The path of the root in a message, so that every message has the same four parts."""

SHOWN_PROBLEMS_MAX = 20  # a screenful; all of them are in ``DocumentError.problems``
PROBLEMS_MAX = 1_000  # then a check stops: each takes time, and aliases can repeat one a million times
_NEIGHBOURS = 1_000  # on each side of a misspelt word; comparing it with 100,000 words would take seconds
TOO_MANY_PROBLEMS = f"the check has stopped after {PROBLEMS_MAX:,} problems; there may be more"
_VALUE_CHARS_MAX = 60
_MESSAGE_CHARS_MAX = 500
_PLAIN_KEY = re.compile(r"[A-Za-z_][A-Za-z0-9_-]*")


@dataclass(frozen=True, slots=True, order=True)
class Problem:
    """A problem at a position in a file. The text is ``file:line:column: path: message``."""

    file: str
    line: int
    """The line, counted from 1."""
    column: int
    """The column in characters, counted from 1."""
    path: str
    """The path of the value, such as ``points[3].location.lat``; ``(document)`` for the document as a whole."""
    message: str

    def __str__(self) -> str:
        return f"{self.file}:{self.line}:{self.column}: {self.path}: {self.message}"


class DocumentError(RecargaError):
    """Raised for a document with problems.

    ``problems`` holds all problems, without repeats, in the order of the text, and is never empty. The error's text has
    a line for each of the first 20 problems.
    """

    problems: tuple[Problem, ...]

    def __init__(self, problems: Iterable[Problem]) -> None:
        self.problems = tuple(sorted(set(problems)))
        assert self.problems
        super().__init__(self.problems)

    @classmethod
    def of(cls, file: str, line: int, column: int, path: Path, message: str) -> DocumentError:
        """Return an error with a single problem; line and column from 1."""
        return cls([Problem(file, line, column, dotted(path), one_line(message))])

    def __str__(self) -> str:
        lines = [str(problem) for problem in self.problems[:SHOWN_PROBLEMS_MAX]]
        if len(self.problems) > SHOWN_PROBLEMS_MAX:
            lines.append(f"… and {len(self.problems) - SHOWN_PROBLEMS_MAX} more")
        return "\n".join(lines)


def dotted(path: Path) -> str:
    """Return the path as text, such as ``points[3].location.lat``. A key with unusual characters is quoted."""
    text = ""
    for step in path:
        if isinstance(step, int):
            text += f"[{step}]"
        elif _PLAIN_KEY.fullmatch(step) and len(step) <= _VALUE_CHARS_MAX:
            text += f".{step}" if text else step
        else:
            text += f"[{quoted(step)}]"
    return text or WHOLE_DOCUMENT


def quoted(text: str) -> str:
    """Return the text in quotes, escaped, and cut if long."""
    if len(text) <= _VALUE_CHARS_MAX:
        return repr(text)
    return f"{text[:_VALUE_CHARS_MAX]!r}… ({len(text)} characters)"


def found(value: object) -> str:
    """Return a value as written in a message; for a list or mapping, only a description."""
    if value is None:
        return "nothing (null)"
    if isinstance(value, str):
        return quoted(value)
    if isinstance(value, list):
        return f"a list of {len(value)}" if value else "an empty list"
    if isinstance(value, dict):
        return "a mapping" if value else "an empty mapping"
    return json.dumps(value)


def suggestion(word: object, known: Iterable[str]) -> str:
    """Return ``"; did you mean 'x'?"`` for the known word nearest to ``word``, or nothing when no word is near."""
    if not isinstance(word, str) or len(word) > _VALUE_CHARS_MAX:
        return ""
    words = {candidate.lower(): candidate for candidate in known}
    near = difflib.get_close_matches(word.lower(), _neighbours(word.lower(), words), n=1)
    return f"; did you mean {words[near[0]]!r}?" if near else ""


def _neighbours(word: str, known: Collection[str]) -> set[str]:
    """Return the known words whose beginning or end is most like the word's. A typo leaves one of the two intact."""
    neighbours: set[str] = set()
    for direction in (1, -1):
        ordered = sorted(candidate[::direction] for candidate in known)
        at = bisect_left(ordered, word[::direction])
        neighbours.update(near[::direction] for near in ordered[max(0, at - _NEIGHBOURS) : at + _NEIGHBOURS])
    return neighbours


def one_line(message: str) -> str:
    """Return the message without line breaks. A very long message loses its middle, because advice comes last."""
    flat = " ".join(message.split())
    half = _MESSAGE_CHARS_MAX // 2
    return flat if len(flat) <= _MESSAGE_CHARS_MAX else f"{flat[:half]}…{flat[-half:]}"


def without_comma(number: str) -> str:
    """Return the advised spelling of a number with a comma. ``120,000`` has two readings, and both are named."""
    point = number.replace(",", ".")
    if re.fullmatch(r"[-+]?[1-9][0-9]{0,2},[0-9]{3}", number):
        return f"{number.replace(',', '')} (if the comma separates thousands) or {point}"
    return point
