"""The record that says how a file of prices, load or solar power is read."""

from typing import Annotated, Literal

from pydantic import AfterValidator, BaseModel, ConfigDict, Field

from nodes.documents.table_cells import DateOrder, time_zone


def _known_zone(name: str) -> str:
    time_zone(name)
    return name


Column = str | Annotated[int, Field(ge=1)]
_Columns = Annotated[list[Column], Field(max_length=100)]
_Size = Annotated[float, Field(ge=0, le=1_000_000, allow_inf_nan=False)]


class SeriesFile(BaseModel):
    """How a file of prices, load or solar power is read. What is left out is recognised (docs/reference/series_files.md)."""

    model_config = ConfigDict(extra="forbid", frozen=True, strict=True, defer_build=True)

    file: Annotated[str, Field(min_length=1)]
    """The file, relative to the one that names it."""
    column: Column | None = None
    """The column with the values: its name, or its number from 1."""
    plus: _Columns | None = None
    """Columns that are added to ``column``, such as a second rate or further phases. They have its unit."""
    minus: _Columns | None = None
    """Columns that are subtracted, such as a meter's export. They have the unit of ``column``."""
    signed: bool | None = None
    """Of a load: whether values below 0 are what the site's existing solar power feeds in."""
    unit: str | None = None
    """Of the values: ``W``, ``kW``, ``MW``; ``Wh``, ``kWh``, ``MWh`` in each interval; or such as ``EUR/MWh`` and ``ct/kWh``."""
    rows: dict[str, str] | None = None
    """Only rows whose cells in these columns are or begin with these words are read, such as those of one meter."""
    header_line: Annotated[int, Field(ge=0, le=2_000)] | None = None
    """The line with the columns' names; 0 if the file has none."""
    footer_rows: Annotated[int, Field(ge=0)] | None = None
    """Number of rows at the end that are left out."""
    missing: Annotated[list[str], Field(max_length=100)] | None = None
    """Texts that stand for a missing value, besides the usual ones such as ``NaN``."""
    records: str | None = None
    """Of JSON: the path to the list of rows, such as ``energy.values``."""
    day_columns: Annotated[list[Column], Field(min_length=2, max_length=2)] | None = None
    """Of a table with a row for each day: the first and the last of the columns that divide the day into equal intervals."""
    time_column: Column | Annotated[list[Column], Field(min_length=1, max_length=3)] | None = None
    """The column with the time; or those with date and time of day; or with month, day and hour."""
    time_is: Literal["start", "end"] | None = None
    """Whether that time is the start or the end of its interval."""
    end_column: Column | None = None
    """The column with the end, beside one with the start."""
    time_zone: Annotated[str, AfterValidator(_known_zone)] | None = None
    """Of times without an offset. Default: the zone that the header names, else the site's."""
    date_order: DateOrder | None = None
    """Whether the day or the month comes first in ``04/05/2026``."""
    running_total: bool | None = None
    """Whether the values are a meter's running total, whose differences are the energy."""
    fees: dict[str, str] | None = None
    """Of prices: columns that are added, each with its unit."""
    vat: Annotated[float, Field(ge=0, le=100)] | None = None
    """Of prices: the percentage of VAT that they include. It is taken out."""
    scale: _Size = 1
    """A factor for all values."""
    kwp: _Size | None = None
    """Of solar power: the size of your plant. The values are scaled to it from ``file_kwp``."""
    file_kwp: Annotated[_Size, Field(gt=0)] | None = None
    """Of solar power: the size of the plant in the file. PVGIS and PVWatts state it."""
