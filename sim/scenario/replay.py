"""The section ``fleet.replay`` of a scenario: a file of recorded sessions, and how to read it."""

from typing import Annotated, Literal

from pydantic import AfterValidator, BeforeValidator, Field, model_validator

from nodes.util.time_zones import checked_time_zone
from sim.scenario.quantities import ScenarioModel, Seconds
from sim.scenario.time import Moment, in_time_zone

ColumnName = Annotated[str, Field(min_length=1, max_length=200)]
ColumnNames = ColumnName | Annotated[list[ColumnName], Field(min_length=2, max_length=2)]
"""A column, or two: date and time of day, or a meter's readings at the start and at the end."""


class ReplayColumns(ScenarioModel):
    """Names of columns in a file of sessions, without regard to case, spaces and punctuation. Columns that aren't given are
    looked for by their usual names.
    """

    arrival: ColumnNames | None = None
    """Column with the time when the vehicle was plugged in; a list of two names if date and time of day have a
    column each.
    """
    departure: ColumnNames | None = None
    """Column with the time when the vehicle was unplugged; a list of two names if date and time of day have a
    column each.
    """
    duration: ColumnName | None = None
    """Column with how long the vehicle was plugged in, instead of ``departure``: ``h:mm:ss``, or a number whose
    unit is in the column's name, such as ``duration_min``.
    """
    done_charging: ColumnNames | None = None
    """Column with the time when the vehicle stopped taking power; a list of two names if date and time of day have
    a column each.
    """
    charging_duration: ColumnName | None = None
    """Column with how long the vehicle took power, instead of ``done_charging``; in the same format as ``duration``."""
    energy_kwh: ColumnNames | None = None
    """Column with the charged energy in kWh; a list of two names for the meter's readings at the start and at the
    end.
    """
    energy_wh: ColumnNames | None = None
    """Column with the charged energy in Wh, instead of ``energy_kwh``."""
    station: ColumnName | None = None
    """Column with the name or number of the charging station."""
    connector: ColumnName | None = None
    """Column with the number of the station's connector or port, if the station has several."""
    site: ColumnName | None = None
    """Column with the station's site, which tells stations of the same name apart."""

    @model_validator(mode="after")
    def _have_one_meaning(self) -> ReplayColumns:
        if self.energy_kwh is not None and self.energy_wh is not None:
            raise ValueError("energy_wh: expected energy_kwh or energy_wh, not both")
        return self


def _as_text(value: object) -> object:
    """Return a name such as 2026, which YAML reads as a number, as text."""
    return str(value) if type(value) is int else value


class Replay(ScenarioModel):
    """Recorded charging sessions to replay: one vehicle per row, at the recorded station or at any charger of a
    site.
    """

    format: Literal["auto", "acn"] = "auto"
    """Format of the file.

    ``auto`` recognises a file by its columns (docs/reference/session_files.md). ``acn`` takes only ACN-Data's columns:
    arrival, departure, delivered energy in kWh, station_id.
    """
    path: str
    """CSV or JSON file, plain or gzip, or an Excel workbook; relative to the scenario file."""
    sheet: Annotated[str, Field(min_length=1), BeforeValidator(_as_text)] | None = None
    """Sheet of a workbook; default: the only sheet with sessions."""
    columns: ReplayColumns = ReplayColumns()
    """Names of the file's columns, needed only if the names are unusual."""
    time_zone: Annotated[str, AfterValidator(checked_time_zone)] | None = None
    """IANA time zone, such as Europe/Lisbon, for the times in the file that have no zone or offset."""
    date_order: Literal["dmy", "mdy"] | None = None
    """Whether dates such as 3/2/2026 begin with the day (``dmy``) or the month (``mdy``); default: as the column shows."""
    invalid_rows: Literal["reject", "skip"] = "reject"
    """Handling of rows that can't be replayed, such as sessions without an end: ``reject`` reports an error,
    ``skip`` leaves the rows out.
    """
    from_: Moment | None = Field(default=None, alias="from")
    """Earliest arrival to include, written as ``time.start``, without an offset in the replay's ``time_zone``; default: the
    first in the file."""
    to: Moment | None = None
    """Arrivals from this time on are left out, written as ``from``; default: none."""
    reserve_ahead_s: Seconds = 1_800
    """How long before its arrival a vehicle reserves."""
    site: Annotated[str, Field(min_length=1), BeforeValidator(_as_text)] | None = None
    """Name of a site of ``network.sites`` to which all replayed vehicles come.

    The vehicles arrive without a reservation, take any charger of the site or wait for a free charger, and leave at the
    recorded time. Default: each vehicle reserves its recorded station.
    """
    patience_s: Seconds | None = None
    """How long a driver waits for a charger; needs ``site``.

    Default: until 10 minutes before the recorded departure.
    """
    leaves_when_full: bool = False
    """Whether a vehicle frees its charger as soon as the recorded energy is charged; needs ``site``."""
    uses_done_charging: bool | None = None
    """Whether a vehicle at its recorded station is full at the end of charging recorded in the file.

    Default: true in a scenario with tariffs.
    """

    @model_validator(mode="after")
    def _waits_at_a_site(self) -> Replay:
        if self.site is None and (self.patience_s is not None or self.leaves_when_full):
            key = "leaves_when_full" if self.leaves_when_full else "patience_s"
            raise ValueError(f"{key}: expected site, too; without it each vehicle has its recorded station and times")
        return self

    @model_validator(mode="before")
    @classmethod
    def _names_its_file(cls, data: object) -> object:
        if isinstance(data, dict) and data.get("path") is None:
            raise ValueError("path: expected a file of sessions, here or with --set fleet.replay.path=FILE")
        return in_time_zone(data, "from", "to")
