"""Rows of the nodes' tables, as the audit reads them, and the rows that events should lead to.

Columns and tables that aren't named here are neither read nor checked.
"""

from pathlib import Path
from typing import Any, NamedTuple

import orjson

_MIGRATIONS = Path(__file__).parents[3] / "nodes" / "store" / "migrations"
SCHEMA_VERSIONS = (1, *sorted(int(path.name[:4]) for path in _MIGRATIONS.glob("[0-9][0-9][0-9][0-9]_*.py")))
"""The schemas that this version's nodes can open. Taken from file names, because the audit runs no code of the nodes."""
PointVersion = tuple[int, int]
"""A point's version, ``(epoch, seq)``."""


class NodeRow(NamedTuple):
    """The row that describes the node itself."""

    id: str
    schema_version: int
    epoch: int
    ver: int


class PointRow(NamedTuple):
    """The final state of a charging point.

    Columns of later schemas come last and have a default, because databases and journals of older nodes lack them.
    They have the same name in the journal's ``spec``.
    """

    id: str
    name: str
    lat: float | None
    lon: float | None
    address: str | None
    max_power_w: int
    connector: str | None
    connector_label: str | None
    price_per_kwh_minor: int
    currency: str
    terms: str
    """The point's terms as JSON."""
    maintenance: bool
    fault: str | None
    file_digest: str | None
    changed_ms: int
    """Time of the last description."""
    updated_ms: int
    epoch: int
    seq: int
    time_zone: str | None = None
    station_state: str | None = None
    """State of the point's station. Not part of the ``spec``: the state has a separate event."""
    tariff_id: str | None = None
    retired_ms: int | None = None
    company: str | None = None
    site_id: str | None = None


class ReservationRow(NamedTuple):
    """A reservation. It blocks the window ``[start_ms, released_ms or end_ms)``."""

    id: str
    point_id: str
    driver_id: str
    status: str
    start_ms: int
    end_ms: int
    released_ms: int | None
    trip_id: str | None
    idempotency_key: str | None
    price_per_kwh_minor: int
    currency: str
    extended: bool
    reason: str | None
    created_ms: int
    epoch: int
    seq: int
    open_ended: bool | None = None
    """Whether the reservation has no stated end.

    None in the journal if an older version made the reservation. A trip's stop always has an end, and its event shows a
    later version by the member ``tariff_id``.
    """
    tariff_id: str | None = None
    """The version of the tariff that applies. None: the price per kWh is the only cost."""
    time_zone: str | None = None
    entry_id: str | None = None
    """The waiting entry that the reservation was booked for."""

    @property
    def used_until_ms(self) -> int:
        """The end of the blocked window."""
        return self.end_ms if self.released_ms is None else self.released_ms


class SessionRow(NamedTuple):
    """A charging session."""

    id: str
    point_id: str
    reservation_id: str
    driver_id: str
    status: str
    started_ms: int
    ended_ms: int | None
    energy_wh: int
    cost_minor: int
    price_per_kwh_minor: int
    currency: str
    max_power_w: int
    max_energy_wh: int | None
    metered_ms: int | None
    reason: str | None
    epoch: int
    seq: int
    implausible_wh: int | None = None
    """Energy that the meter reported beyond ``energy_wh``."""
    station_id: str | None = None
    """The OCPP station of the session, if any. This field begins the fields for sessions at stations."""
    transaction_id: str | None = None
    id_tag: str | None = None
    stop_reason: str | None = None
    meter_start_wh: int | None = None
    meter_stop_wh: int | None = None
    meter_peak_wh: int | None = None
    start_key: str | None = None
    tariff_id: str | None = None
    time_zone: str | None = None

    @property
    def reading_wh(self) -> int:
        """The last meter reading."""
        return self.energy_wh + (self.implausible_wh or 0)


class TripRow(NamedTuple):
    """A trip in its coordinator's table."""

    id: str
    driver_id: str
    status: str
    idempotency_key: str
    stops: str
    """JSON: the reservations of the decision."""
    reason: str | None
    created_ms: int
    settled: bool
    cancel_asked: bool
    outcomes: str
    """JSON: the result of cancelling each stop."""
    epoch: int
    seq: int


class PassRow(NamedTuple):
    """An outside party's consent to one charge. The pass's id serves as the session's driver id."""

    id: str
    uid: str
    auth_method: str
    reference: str | None
    created_ms: int


class SiteRow(NamedTuple):
    """A site's limits per driver."""

    id: str
    time_zone: str | None = None
    max_parallel_reservations: int | None = None
    max_days_per_week: int | None = None


class EntryRow(NamedTuple):
    """A waiting entry, which waited from after the journal's event ``first_ver`` until after ``last_ver``."""

    id: str
    driver_id: str
    site_id: str | None
    point_id: str | None
    connector: str | None
    start_ms: int | None
    end_ms: int | None
    duration_s: int | None
    departure_ms: int | None
    wait_until_ms: int
    status: str
    reservation_id: str | None
    created_ms: int
    ended_ms: int | None
    epoch: int
    number: int
    first_ver: int
    last_ver: int | None
    replaces: str | None = None
    """The relocated reservation for which the entry seeks another point."""
    reserved_ms: int | None = None
    """When the relocated reservation was made."""


class ResponseRow(NamedTuple):
    """A cached response."""

    key: str
    status: int
    body: str
    epoch: int | None
    seq: int | None
    created_ms: int

    @property
    def version(self) -> PointVersion | None:
        """The point's version in the response."""
        return None if self.epoch is None or self.seq is None else (self.epoch, self.seq)


class JournalRow(NamedTuple):
    """A row of the journal with its data as text."""

    ver: int
    node: str
    epoch: int
    point_id: str
    point_seq: int
    type: str
    at_ms: int
    data: str


class Event(NamedTuple):
    """A row of the journal, parsed."""

    ver: int
    node: str
    epoch: int
    point_id: str
    seq: int
    type: str
    at_ms: int
    data: dict[str, Any]

    @property
    def version(self) -> PointVersion:
        """The version of the point after this event."""
        return self.epoch, self.seq

    @property
    def is_of_trip(self) -> bool:
        """Whether the event is about a trip, not a point."""
        return self.type.startswith("trip.")

    @property
    def is_of_station(self) -> bool:
        """Whether a charging station reported the event, so that no request caused the event."""
        match self.type:
            case "session.started" | "session.attached" | "session.recorded":
                return self.data.get("station_id") is not None
            case "session.metered" | "session.settled":
                return self.data.get("meter_stop_wh") is not None
        return self.data.get("stop_reason") is not None


Row = PointRow | ReservationRow | SessionRow | TripRow | EntryRow | ResponseRow
"""Rows that a violation can show."""

BLOCKING = frozenset({"PENDING", "RESERVED", "ACTIVE"})
"""Statuses in which a reservation blocks its window."""


def point_row(event: Event) -> PointRow:
    """Return the point after ``point.created`` or ``point.changed``."""
    spec = event.data["spec"]
    return PointRow(
        id=event.point_id,
        name=spec["name"],
        lat=spec["location"]["lat"],
        lon=spec["location"]["lon"],
        address=spec["location"]["address"],
        max_power_w=spec["max_power_w"],
        connector=spec["connector"],
        connector_label=spec["connector_label"],
        price_per_kwh_minor=spec["price_per_kwh_minor"],
        currency=spec["currency"],
        terms=canonical_terms(spec["terms"]),
        maintenance=event.data.get("maintenance", False),
        fault=event.data.get("fault"),
        file_digest=spec["file_digest"],
        changed_ms=event.at_ms,
        updated_ms=event.at_ms,
        epoch=event.epoch,
        seq=event.seq,
        **{name: spec.get(name, default) for name, default in PointRow._field_defaults.items()},
    )


DRIVER_LIMITS = ("max_reservations", "max_reserved_s")
"""Names of the terms that limit a single driver's reservations."""


def canonical_terms(terms: object) -> str:
    """Return terms as JSON text with sorted members, without limits that are off: older versions have none."""
    if isinstance(terms, dict):
        terms = {name: value for name, value in terms.items() if value != 0 or name not in DRIVER_LIMITS}
    return orjson.dumps(terms, option=orjson.OPT_SORT_KEYS).decode()


def reservation_row(event: Event) -> ReservationRow:
    """Return the reservation after ``reservation.reserved`` or ``reservation.prepared``; the journal has no keys."""
    data = event.data
    return ReservationRow(
        id=data["reservation_id"],
        point_id=event.point_id,
        driver_id=data["driver_id"],
        status="PENDING" if "trip_id" in data else "RESERVED",
        start_ms=data["start_ms"],
        end_ms=data["end_ms"],
        released_ms=None,
        trip_id=data.get("trip_id"),
        idempotency_key=None,
        price_per_kwh_minor=data["price_per_kwh_minor"],
        currency=data["currency"],
        extended=False,
        reason=None,
        created_ms=data["created_ms"],
        epoch=event.epoch,
        seq=event.seq,
        open_ended=data.get("open_ended", False if "tariff_id" in data else None),
        entry_id=data.get("entry_id"),
        tariff_id=data.get("tariff_id"),
        time_zone=data.get("time_zone"),
    )


def session_row(event: Event) -> SessionRow:
    """Return the session after ``session.started`` or ``session.recorded``."""
    data = event.data
    is_over = event.type == "session.recorded"
    return SessionRow(
        id=data["session_id"],
        point_id=event.point_id,
        reservation_id=data["reservation_id"],
        driver_id=data["driver_id"],
        status="COMPLETED" if is_over else "ACTIVE",
        started_ms=data["start_ms"] if data.get("began_ms") is None else data["began_ms"],
        ended_ms=data["began_ms"] if is_over else None,
        energy_wh=0,
        cost_minor=0,
        price_per_kwh_minor=data["price_per_kwh_minor"],
        currency=data["currency"],
        max_power_w=data["max_power_w"],
        max_energy_wh=data.get("max_energy_wh"),
        metered_ms=None,
        reason=data.get("reason"),
        epoch=event.epoch,
        seq=event.seq,
        station_id=data.get("station_id"),
        transaction_id=data.get("transaction_id"),
        id_tag=data.get("id_tag"),
        meter_start_wh=data.get("meter_start_wh"),
        meter_stop_wh=data.get("meter_start_wh"),
        start_key=data.get("start_key"),
        tariff_id=data.get("tariff_id"),
        time_zone=data.get("time_zone"),
    )
