"""Recognises the columns of a table by the words in the header.

Points files and session files define separate rules.
"""

import re
from dataclasses import dataclass
from functools import lru_cache

from nodes.util.documents.problems import found, suggestion
from nodes.util.documents.tables import Table, simplified

CURRENCY_SYMBOLS = {"R$": "BRL", "€": "EUR", "£": "GBP", "US$": "USD", "$": "USD"}
_JOINED_CHARS_MIN = 5
"""Shortest name that may be read as several words without spaces: ``node`` is not ``no de``."""


@dataclass(frozen=True, slots=True)
class ColumnRule:
    """A rule that recognises a column by the words of the column's name.

    A fitting name has a word of ``keys``, a word of ``needs`` unless ``needs`` is empty, and no further words except
    from ``others``. Each field is a text of words in lower case and without accents, separated by spaces.
    """

    keys: str
    others: str = ""
    needs: str = ""

    def fitting(self, header: list[str]) -> list[int]:
        """Return the indices of the column names that fit the rule."""
        keys = set(self.keys.split())
        needs = set(self.needs.split())
        names = enumerate(map(self.words_of, header))
        return [index for index, words in names if words & keys and (words & needs or not needs)]

    def words_of(self, name: str) -> frozenset[str]:
        """Return the words of a name, even of a name like ``starttime``; no words unless the rule knows every word."""
        known = f"{self.keys} {self.needs} {self.others}".split()
        words = _separate_words(name)
        return words if words.issubset(known) else _joined_words(simplified(name), known)


def named_column(table: Table, name: str, option: str) -> int:
    """Return the index of the column named by the user in ``option``. Raises ``DocumentError`` if there is none."""
    index = table.find(name)
    if index is None:
        names = ", ".join(filter(None, table.header))
        message = f"{option}: there is no column {found(name)}{suggestion(name, table.header)}; there are {names}"
        raise table.error(table.header_line, None, message)
    return index


@lru_cache(maxsize=1_024)
def _separate_words(name: str) -> frozenset[str]:
    """Return the words of a column's name, even of ``maxPowerKW``, ``Preço (R$/kWh)`` and ``# of points``."""
    text = name.replace("#", " no ")
    for sign, code in CURRENCY_SYMBOLS.items():
        text = text.replace(sign, f" {code} ")
    spaced = re.sub(r"([a-z])([A-Z])", r"\1 \2", re.sub(r"k[Ww]", "KW", text))
    return frozenset(filter(None, (simplified(word) for word in re.findall(r"[^\W_]+", spaced))))


def _joined_words(text: str, known: list[str]) -> frozenset[str]:
    """Split a text without spaces into known words; no words if the text can't be split so."""
    if len(text) < _JOINED_CHARS_MIN:
        return frozenset()
    words_before = {0: frozenset[str]()}
    for start in range(len(text)):
        if start in words_before:
            for word in known:
                if text.startswith(word, start):
                    words_before.setdefault(start + len(word), words_before[start] | {word})
    return words_before.get(len(text), frozenset())
