"""Bills and totals as CSV that a spreadsheet opens without an import dialog."""

import csv
import io
import re
from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from datetime import UTC, datetime, tzinfo
from decimal import Decimal

from nodes.domain.amounts import minor_digits
from nodes.domain.json_object import Json

# fmt: off
_DECIMAL_COMMA = frozenset({
    "bg", "ca", "cs", "da", "de", "el", "es", "et", "fi", "fr", "hr", "hu", "id", "is", "it", "lt", "lv", "nb", "nl", "nn",
    "no", "pl", "pt", "ro", "ru", "sk", "sl", "sr", "sv", "tr", "uk", "vi", "en-za",
})
"""Languages whose spreadsheets write 1,5 and therefore separate columns by semicolons."""
# fmt: on
_POINT_AND_SEMICOLON = frozenset({"de-ch", "it-ch", "de-li"})
_POINT_AND_COMMA = frozenset({"es-mx", "es-us", "es-pe", "es-gt", "es-do", "es-pr"})
"""Regions that write a decimal point although the language has a decimal comma."""

_COLUMNS = {
    "id": "código",
    "number": "número",
    "kind": "tipo",
    "cause": "origem",
    "issued": "emissão",
    "start": "início",
    "end": "fim",
    "time_zone": "fuso_horário",
    "point": "ponto",
    "point_name": "nome_do_ponto",
    "site": "local",
    "driver": "motorista",
    "card": "cartão",
    "tariff": "tarifa",
    "energy_kwh": "energia_kwh",
    "currency": "moeda",
    "net": "líquido",
    "tax": "impostos",
    "gross": "total",
    "taxes": "impostos_por_nome",
    "session": "recarga",
    "credits": "estorna",
    "replaces": "substitui",
    "by": "por",
    "reason": "motivo",
}
"""The columns of bills, in English and Portuguese."""
_PORTUGUESE = _COLUMNS | {"staff_number": "matrícula", "charges": "recargas"}
_FORMULA_FREE = re.compile(r"\w[\w ./-]*")
"""Pattern of staff numbers that can't be formulas. Payroll programs need them unchanged, so they get no apostrophe."""
_BOM = "\N{ZERO WIDTH NO-BREAK SPACE}"
"""Byte order mark, without which Excel reads UTF-8 as the system's code page."""


@dataclass(frozen=True, slots=True)
class CsvFormat:
    """Writes CSV in the conventions of the spreadsheets of a language.

    Times are local to ``zone``, written as 2026-11-02 09:00:00: the only form that all spreadsheets read as a date, and
    never with day and month exchanged.
    """

    language: str = "en"
    """A language tag such as ``pt-BR``."""
    zone: tzinfo = UTC

    def header(self) -> bytes:
        """Return the beginning of the file."""
        return self._header(_COLUMNS)

    def totals(self, by: str, subtotals: Iterable[Json]) -> bytes:
        """Return a whole file of totals ``by`` driver or point. Only drivers have the column of staff numbers."""
        names = ["driver", "staff_number"] if by == "driver" else ["point"]
        rows = []
        for subtotal in subtotals:
            row = [_as_text(subtotal["id"])]
            if by == "driver":
                staff_number = subtotal["staff_number"]
                row.append(staff_number if _FORMULA_FREE.fullmatch(staff_number) else _as_text(staff_number))
            energy = self._number(subtotal["energy_wh"], 3)
            gross = self._number(subtotal["incl_minor"], minor_digits(subtotal["currency"]))
            rows.append([*row, str(subtotal["charges"]), energy, subtotal["currency"], gross])
        return self._header([*names, "charges", "energy_kwh", "currency", "gross"]) + self._text(rows)

    def rows(self, bills: Iterable[Json]) -> bytes:
        """Return a row for each bill."""
        return self._text(map(self._row, bills))

    @property
    def _marks(self) -> tuple[str, str]:
        """The separator and the decimal mark."""
        language, *others = self.language.lower().split("-")
        tag = "-".join((language, *others[-1:]))
        if tag in _POINT_AND_SEMICOLON:
            return ";", "."
        has_comma = tag not in _POINT_AND_COMMA and not _DECIMAL_COMMA.isdisjoint((tag, language))
        return (";", ",") if has_comma else (",", ".")

    def _header(self, columns: Iterable[str]) -> bytes:
        is_portuguese = self.language.lower().partition("-")[0] == "pt"
        return _BOM.encode() + self._text([[_PORTUGUESE[name] if is_portuguese else name for name in columns]])

    def _number(self, value: int, decimals: int) -> str:
        return f"{Decimal(value).scaleb(-decimals):f}".replace(".", self._marks[1])

    def _text(self, rows: Iterable[Sequence[str]]) -> bytes:
        text = io.StringIO()
        csv.writer(text, delimiter=self._marks[0]).writerows(rows)
        return text.getvalue().encode()

    def _row(self, bill: Json) -> list[str]:
        digits = minor_digits(bill["currency"])
        mark = self._marks[1]

        def number(value: int, decimals: int = digits) -> str:
            return self._number(value, decimals)

        times = (
            datetime.fromtimestamp(bill[name] // 1000, self.zone) for name in ("issued_ms", "started_ms", "ended_ms")
        )
        place = bill["point_id"], bill["place"]["name"], bill["site_id"]
        rates = ("" if tax["percent"] is None else f" {tax['percent']}%".replace(".", mark) for tax in bill["taxes"])
        taxes = " / ".join(
            f"{tax['name']}{rate}: {number(tax['amount_minor'])}"
            for tax, rate in zip(bill["taxes"], rates, strict=True)
        )
        return [
            bill["id"],
            str(bill["number"]),
            bill["kind"],
            bill["cause"],
            *(f"{moment:%Y-%m-%d %H:%M:%S}" for moment in times),
            str(self.zone),
            *map(_as_text, (*place, bill["driver_id"], bill["id_tag"], bill["tariff_id"])),
            number(bill["energy_wh"], 3),
            bill["currency"],
            *map(number, (bill["excl_minor"], bill["incl_minor"] - bill["excl_minor"], bill["incl_minor"])),
            _as_text(taxes),
            *(_as_text(bill[name]) for name in ("session_id", "credits", "replaces", "issued_by", "reason")),
        ]


def _as_text(text: str | None) -> str:
    """Put an apostrophe before text that a spreadsheet may take for a formula, number, date or truth value.

    Examples: ``=A1``, ``0041``, ``12E45678``, ``MAR-1``. Quotes don't prevent the conversion.
    """
    if not text:
        return ""
    word = text.rstrip("0123456789-/., ").lower()
    is_date = word != text.lower() and word in _MONTHS
    is_safe = text[0].isalpha() and not is_date and word not in _TRUTH_VALUES and not text.startswith("R$")
    return text if is_safe else f"'{text}"


_MONTH_NAMES = """january february march april may june july august september october november december
    janeiro fevereiro março abril maio junho julho agosto setembro outubro novembro dezembro okt sept"""
_MONTHS = frozenset(part for name in _MONTH_NAMES.split() for part in (name, name[:3]))
_TRUTH_VALUES = frozenset({"true", "false", "verdadeiro", "falso", "wahr", "falsch", "vrai", "faux", "waar", "onwaar"})
