"""The section ``time`` of a scenario, and the parsing of dates and times in scenarios."""

import re
from datetime import UTC, datetime, tzinfo
from typing import Annotated
from zoneinfo import ZoneInfo

from pydantic import AfterValidator, AwareDatetime, BeforeValidator, Field, model_validator

from nodes.util.documents.problems import found
from nodes.util.documents.table_cells import written_time
from nodes.util.iso_time import iso_time
from nodes.util.time_zones import checked_time_zone, is_time_zone
from sim.scenario.quantities import YEAR_S, ScenarioModel, Seconds


def _as_iso(value: object) -> object:
    """Convert a time such as ``05.06.2026 15:00`` to ISO 8601, keeping any offset. Other values are returned unchanged.

    Raises ``ValueError`` for an ambiguous or invalid date.
    """
    if not isinstance(value, str) or value[4:5] == "-" or not re.search(r"\d[./ -]\w+\.?[./ -]\d", value):
        return value
    return written_time(value).isoformat()


def _with_offset(value: object) -> object:
    """Reject times without an offset, and plain numbers, which pydantic would read as seconds since 1970."""
    value = _as_iso(value)
    if not isinstance(value, datetime) and not (isinstance(value, str) and value[4:5] == "-"):
        raise ValueError(f"expected a time with a time zone, such as 2026-05-04T07:00:00-03:00, found {found(value)}")
    if (local := _without_offset(value)) is not None:
        raise ValueError(f"expected a UTC offset, such as {local.isoformat()}-03:00, or the key time_zone")
    return value


def _without_offset(value: object) -> datetime | None:
    """Return the time in a text that names no offset; None for all else."""
    try:
        text = _as_iso(value)
        time = iso_time(text) if isinstance(text, str) else None
    except ValueError:
        return None
    return time if time is not None and time.tzinfo is None else None


def in_time_zone(data: object, *keys: str) -> object:
    """Add the offset of a section's ``time_zone`` to the times under ``keys`` that lack an offset.

    Invalid values are left for the fields' validators to report.
    """
    name = data.get("time_zone") if isinstance(data, dict) else None
    if not isinstance(data, dict) or name is None:
        return data
    zone = ZoneInfo(name) if isinstance(name, str) and is_time_zone(name) else UTC  # one error is enough
    local = {key: time for key in keys if (time := _without_offset(data.get(key))) is not None}
    return data | {key: time.replace(tzinfo=zone).isoformat() for key, time in local.items()}


def _check_year(value: datetime) -> datetime:
    """Reject years that milliseconds since 1970 can't represent in the nodes' range."""
    if not 1970 < value.year < 9000:
        raise ValueError("expected a year from 1971 to 8999")
    return value


Moment = Annotated[AwareDatetime, Field(strict=False), BeforeValidator(_with_offset), AfterValidator(_check_year)]


_START = "2026-05-04T07:00:00"


class Time(ScenarioModel):
    """When the scenario takes place, how long, and how fast. *Civil time* is the scenario's own time, which passes
    ``scale`` times as fast as the wall clock.
    """

    start: Moment = datetime.fromisoformat(f"{_START}+00:00")
    """Civil time at which the scenario begins: RFC 3339, or ``05.06.2026 15:00``.

    A time without a UTC offset is local time in ``time_zone``.
    """
    time_zone: Annotated[str, AfterValidator(checked_time_zone)] | None = None
    """IANA time zone of all clock times, such as ``Europe/Lisbon``. Default: the UTC offset of ``start``."""
    duration_s: Annotated[float, Field(gt=0, le=YEAR_S, allow_inf_nan=False)]
    """How long vehicles keep arriving, in seconds of civil time."""
    drain_s: Seconds = 3_600
    """How long after ``duration_s`` vehicles may go on charging, in seconds of civil time. Then all must unplug.
    If the key is left out, the default is raised until the last vehicle has left."""
    scale: Annotated[float, Field(gt=0, le=10_000, allow_inf_nan=False)] = 60
    """Seconds of civil time per second of wall-clock time, on real nodes.

    Default with users, with ``fleet.rate_per_s``, and with ``fleet.crowds`` and no vehicles: 1.
    """

    @model_validator(mode="before")
    @classmethod
    def _start_in_time_zone(cls, data: object) -> object:
        if isinstance(data, dict) and data.get("time_zone") is not None:
            data = {"start": _START} | data
        return in_time_zone(data, "start")

    @property
    def zone(self) -> tzinfo:
        """The time zone of clock times."""
        if self.time_zone is not None:
            return ZoneInfo(self.time_zone)
        assert self.start.tzinfo is not None, "``Moment`` has an offset"
        return self.start.tzinfo
