"""Reads values from plain data, and collects problems and warnings, each with its place in the document."""

import difflib
import re
from collections.abc import Callable, Collection, Iterator
from fractions import Fraction
from typing import Any, NamedTuple

from nodes.domain.tariffs.pricing.calendar import parse_day, parse_instant

NUMBER_MAX = 10**9
_REMARKS_MAX = 100
_DECIMAL = re.compile(r"[-+]?([0-9]{1,10}([.,][0-9]{1,20})?|[.,][0-9]{1,20})")
_TIME = re.compile(r"([0-9]{1,2})(?::([0-5][0-9])(?::00)?)?")
Path = tuple[str | int, ...]


class Remark(NamedTuple):
    """A problem or a warning."""

    path: Path
    """The keys and indices from the root."""
    message: str
    on_key: bool = False
    """Whether the remark is about the path's last key, and not about the key's value."""

    def __str__(self) -> str:
        place = "".join(f"[{step}]" if isinstance(step, int) else f".{step}" for step in self.path).removeprefix(".")
        return f"{place}: {self.message}" if place else self.message


class Slip(Remark):
    """A warning about a value that is valid, but most likely not meant. A node takes no new tariff with a slip."""


class Remarks:
    """The problems and warnings about one document.

    ``is_foreign`` means that the document is another company's, so the reader can't correct it.
    """

    def __init__(self, is_foreign: bool) -> None:
        self.is_foreign = is_foreign
        self.problems: list[Remark] = []
        self.warnings: list[Remark] = []


class Field:
    """A value in a document, with its path and with methods that parse the value.

    A missing value and null are treated alike. The parsing methods return ``None`` for both, and after a problem.
    """

    def __init__(self, value: Any, path: Path, remarks: Remarks) -> None:
        self.value = value
        self.path = path
        self.remarks = remarks

    def __getitem__(self, key: str) -> Field:
        return Field(self.value.get(key) if isinstance(self.value, dict) else None, (*self.path, key), self.remarks)

    def __bool__(self) -> bool:
        return self.value is not None

    def refuse(self, message: str, *, on_key: bool = False) -> None:
        """Note a problem."""
        if len(self.remarks.problems) < _REMARKS_MAX:
            self.remarks.problems.append(Remark(self.path, message, on_key))

    def warn(self, message: str, *, on_key: bool = False) -> None:
        """Note a warning."""
        if len(self.remarks.warnings) < _REMARKS_MAX:
            self.remarks.warnings.append(Remark(self.path, message, on_key))

    def object_to(self, message: str, outcome: str) -> None:
        """Refuse the value in an operator's own document. In a foreign document, warn and say how the value is read."""
        if self.remarks.is_foreign:
            self.warn(f"{message}; {outcome}")
        else:
            self.refuse(message)

    def expected(self, what: str) -> None:
        """Refuse the value."""
        kinds = {dict: "a mapping", list: "a list" if self.value else "an empty list", type(None): "nothing"}
        self.refuse(f"expected {what}, found {kinds.get(type(self.value)) or repr(self.value)[:60]}")

    def required(self) -> Field:
        """Refuse the value if it is missing."""
        if not self:
            self.refuse("is required")
        return self

    def has_keys(self, known: Collection[str]) -> bool:
        """Return whether the value is a mapping, and object to keys that aren't ``known``.

        A misspelt key would change a price, and is always refused.
        """
        if not isinstance(self.value, dict):
            if self:
                self.expected("a mapping")
            return False
        missing = [key for key in known if key not in self.value]
        for key in [str(key)[:60] for key in self.value if key not in known][:_REMARKS_MAX]:
            near = difflib.get_close_matches(key.lower(), missing, 1, 0.85 if self.remarks.is_foreign else 0.6)
            if near:
                self[key].refuse(f"unknown key; did you mean {near[0]!r}?", on_key=True)
            elif self.remarks.is_foreign:
                self[key].warn("unknown key, which is ignored", on_key=True)
            else:
                self[key].refuse(f"unknown key; expected one of {', '.join(known)}", on_key=True)
        return True

    def items(self, most: int, least: int = 0) -> Iterator[Field]:
        """Yield the items of a list."""
        if isinstance(self.value, list) and least <= len(self.value) <= most:
            for index, value in enumerate(self.value):
                item = Field(value, (*self.path, index), self.remarks)
                if item.required():
                    yield item
        elif isinstance(self.value, list) and len(self.value) > most:
            self.refuse(f"expected at most {most:,} items, found {len(self.value):,}")
        elif self:
            self.expected("a list with at least one item" if least else "a list")

    def number(self, least: int = -NUMBER_MAX, most: int = NUMBER_MAX) -> Fraction | None:
        """Return a number as it was written, also as text with a decimal point or comma."""
        value = self.value
        if isinstance(value, str) and _DECIMAL.fullmatch(value.strip()):
            value = float(value.replace(",", "."))
        if type(value) in (int, float) and least <= value <= most:
            return Fraction(repr(value))
        if type(value) in (int, float):
            self.expected(f"a number from {least:,} to {most:,}")
        elif self:
            self.expected("a number without a unit or currency, such as 0.25")
        return None

    def whole(self) -> int | None:
        """Return a whole number of at least 0."""
        number = self.number(0)
        if number is not None and number.denominator != 1:
            self.expected("a whole number")
        return None if number is None else int(number)

    def text(self, most_chars: int) -> str | None:
        """Return one line of text."""
        if (
            isinstance(self.value, str)
            and 0 < len(line := " ".join(self.value.split())) <= most_chars
            and line.isprintable()
        ):
            return line
        if self:
            self.expected(f"text of 1 to {most_chars} printable characters")
        return None

    def choice(self, choices: Collection[str]) -> str | None:
        """Return the word of ``choices`` that the value matches, ignoring case."""
        for choice in choices:
            if isinstance(self.value, str) and self.value.upper() == choice.upper():
                return choice
        if self:
            self.expected(f"one of {', '.join(choices)}")
        return None

    def time_of_day(self) -> int | None:
        """Return the seconds since midnight of ``22:00``, ``6:30`` or ``22``."""
        parts = _TIME.fullmatch(str(self.value).strip())
        if parts and (time_s := int(parts[1]) * 3600 + int(parts[2] or 0) * 60) <= 24 * 3600:
            return time_s
        if self:
            is_number = type(self.value) is int  # YAML 1.1 reads 22:00 as 1320, which may as well mean 13:20
            self.expected(f'a time of day such as "22:00"{", in quotes" if is_number else ""}')
        return None

    def day(self) -> int | None:
        """Return a date as days since 1970."""
        return self._parsed(parse_day, "a date such as 2026-12-24")

    def instant(self) -> int | None:
        """Return a time as seconds since 1970."""
        return self._parsed(parse_instant, "a time such as 2026-12-24T18:00:00Z")

    def _parsed(self, parse: Callable[[str], int], what: str) -> int | None:
        try:
            return parse(str(self.value)) if self else None
        except ValueError:
            self.expected(what)
            return None
