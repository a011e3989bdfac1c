"""Fills the members of a ``SeriesFile`` that the user has left out, where the file allows exactly one answer.

Otherwise ``reader`` refuses the file. All doubts are collected first, so that the user can settle all by pasting a single line.
"""

from nodes.features.series_files.columns import MISSING
from nodes.features.series_files.layouts import LOAD, PRICE, SOLAR
from nodes.features.series_files.recognition import parts, selection, timing, unit, values
from nodes.features.series_files.recognition.draft import Draft
from nodes.features.series_files.times import TIME, time_text
from nodes.util.documents.problems import DocumentError
from nodes.util.documents.tables import Row

_ONLY_OF = {"fees": PRICE, "vat": PRICE, "kwp": SOLAR, "file_kwp": SOLAR, "negative": SOLAR, "signed": LOAD}


class UncertainFileError(DocumentError):
    """A file can be read in several ways. The message ends with YAML that chooses the likeliest way."""


class Recognition(Draft):
    """Completes a ``SeriesFile`` for a table. Methods raise ``DocumentError``."""

    def complete(self, currency: str, *, asks_for_sign: bool = True) -> None:
        """Complete ``file``, and collect ``doubts``. ``currency`` chooses the column if the file has prices in several currencies.

        Without ``asks_for_sign``, a load with values below 0 gets a note instead of a question.
        """
        self.currency = currency
        for key, quantity in _ONLY_OF.items():
            if getattr(self.given, key) is not None and quantity is not self.quantity:
                raise self.error(f"{key} is only for {quantity.key}, not for {self.quantity.key}")
        # The order matters: the rows depend on the columns, the unit on the rows, and the rest on the unit.
        value = selection.choose_value_column(self, currency)
        times = selection.choose_time_columns(self, value)
        selection.drop_footer(self, times)
        selection.drop_sums_of_days(self, times)
        selection.choose_table(self, value, times)
        selection.choose_rows(self, value, times)
        if self.quantity is not PRICE:
            value = parts.add_parts(self, value)
        self.alternatives["column"] = [self.name(at) for at in self.listed if at != value]
        self.rows = [row for row in self.rows if _is_reading(row, value, times)]
        values.find_error_codes(self, value)
        timing.find_zone_and_order(self, times)
        unit.find_unit(self, value)
        is_energy = self.unit().is_energy
        timing.find_start_or_end(self, times, value, is_energy=is_energy)
        if is_energy:
            values.find_running_total(self, value)
        if self.quantity is PRICE:
            unit.find_fees(self, value)
            values.note_vat(self, value)
        if self.quantity is SOLAR:
            values.find_plant_size(self)
            values.find_negative_solar(self, value)
        if self.quantity is LOAD:
            values.find_sign(self, value, asks=asks_for_sign)


def _is_reading(row: Row, value: int, times: list[int]) -> bool:
    """Whether a row has a time or a value. The titles between the days of some exports have neither."""
    cell = row.cells[value]
    return TIME.match(time_text(row, times)) is not None or not (cell in MISSING or TIME.match(cell))
