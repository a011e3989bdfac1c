"""The record that says how a file of prices, load or solar power is read."""

from typing import Annotated, Literal

from pydantic import AfterValidator, BaseModel, ConfigDict, Field

from nodes.util.documents.table_cells import DateOrder, time_zone


def _known_zone(name: str) -> str:
    time_zone(name)
    return name


Column = str | Annotated[int, Field(ge=1)]
_Columns = Annotated[list[Column], Field(max_length=100)]
_Size = Annotated[float, Field(ge=0, le=1_000_000, allow_inf_nan=False)]


class SeriesFile(BaseModel):
    """Settings for reading a file of prices, load or solar power.

    Omitted settings are recognised (docs/reference/series_files.md).
    """

    model_config = ConfigDict(extra="forbid", frozen=True, strict=True, defer_build=True)

    file: Annotated[str, Field(min_length=1)]
    """Path of the file, relative to the file that contains this setting."""
    column: Column | None = None
    """The column with the values: its name, or its number from 1."""
    plus: _Columns | None = None
    """Columns that are added to ``column``, such as a second rate or further phases. All have the same unit."""
    minus: _Columns | None = None
    """Columns that are subtracted from ``column``, such as a meter's export. All have the same unit."""
    signed: bool | None = None
    """Whether a load's values below 0 are power that the site's existing solar plant feeds in. Only for a load."""
    negative: Literal["standby", "generation"] | None = None
    """The meaning of solar power below 0: the inverter's own use, which counts as 0, or the generated power. Only for solar power."""
    unit: str | None = None
    """Unit of the values: ``W``, ``kW``, ``MW``; ``Wh``, ``kWh``, ``MWh``, ``Ws`` per interval; or such as ``EUR/MWh`` and
    ``ct/kWh``.
    """
    rows: dict[str, str | Annotated[list[str], Field(min_length=1, max_length=200)]] | None = None
    """Filter for rows, such as for a single meter.

    A row is read if its cells in these columns equal or begin with these words. With a list of labels, such as of
    inverters, the rows of each label are read on their own, and the results are added.
    """
    header_line: Annotated[int, Field(ge=0, le=2_000)] | None = None
    """Number of the line with the columns' names, or 0 if the file has no header."""
    footer_rows: Annotated[int, Field(ge=0)] | None = None
    """Number of rows at the end that are left out."""
    missing: Annotated[list[str], Field(max_length=100)] | None = None
    """Texts that stand for a missing value, besides the usual texts such as ``NaN``."""
    gap_s_max: Annotated[int, Field(ge=0)] | None = None
    """Longest gap in a load or in solar power through which the value before holds, in seconds. A day is always allowed."""
    duplicates: Literal["first", "last"] | None = None
    """The row that counts if several rows have different values for the same time. Without this key, such rows are an error."""
    sheet: Annotated[str, Field(min_length=1)] | None = None
    """Sheet of a workbook. Default: the only sheet with a table of times."""
    records: str | None = None
    """Path to the list of rows in a JSON file, such as ``energy.values``."""
    day_columns: Annotated[list[Column], Field(min_length=2, max_length=2)] | None = None
    """The first and the last of the columns that divide the day into equal intervals, in a table with a row for
    each day.
    """
    time_column: Column | Annotated[list[Column], Field(min_length=1, max_length=5)] | None = None
    """The column with the time.

    May also be several columns: date and time of day; date, hour and minute; month, day and hour; or year, month, day,
    hour and perhaps minute.
    """
    time_format: Annotated[str, Field(min_length=2, max_length=100)] | None = None
    """Format of the times in the codes of ``strftime``, such as ``%d/%B/%Y %Hh%M``. ``%B`` is a month's name."""
    time_is: Literal["start", "end"] | None = None
    """Whether the time in ``time_column`` is the start or the end of the interval."""
    end_column: Column | Literal[0] | None = None
    """The column with the end of each interval, if ``time_column`` has the start. With 0, ends are ignored."""
    time_zone: Annotated[str, AfterValidator(_known_zone)] | None = None
    """Time zone of times without an offset. Default: the zone named in the header, otherwise the site's zone."""
    date_order: DateOrder | None = None
    """Whether the day or the month comes first in ``04/05/2026``."""
    running_total: bool | None = None
    """Whether the values are a meter's running total, whose differences are the energy."""
    fees: dict[str, str] | None = None
    """Columns with fees that are added to the price, each with its unit. Only for prices."""
    vat: Annotated[float, Field(ge=0, le=100)] | None = None
    """Percentage of VAT included in the prices. The VAT is taken out. Only for prices."""
    scale: _Size = 1
    """A factor for all values."""
    kwp: _Size | None = None
    """Size of your solar plant in kWp. The values are scaled from ``file_kwp`` to this size. Only for solar power."""
    file_kwp: Annotated[_Size, Field(gt=0)] | None = None
    """Size in kWp of the plant that the file describes. PVGIS and PVWatts state the size. Only for solar power."""
