"""The tables of charging stations, their history, and cards."""

from collections.abc import Iterable

from sqlalchemy import INTEGER, Index
from sqlmodel import Field

from nodes.domain.stations.history import EVENTS_KEPT, SPANS_KEPT, EventKind, NodeRun, OnlineSpan, StationEvent
from nodes.domain.stations.station import Card, Station, Withdrawal
from nodes.store import prepared
from nodes.store.models.base import IN_ORDER_OF_IDS, JSON_TEXT, Row, counter_key
from nodes.store.prepared import WriteRule, Writes


class StationRow(Row, table=True):
    """A charging station that connects by OCPP."""

    record = Station
    deletes_rows = True
    __tablename__ = "station"
    __table_args__ = IN_ORDER_OF_IDS

    id: str = Field(primary_key=True)
    registration: str
    connectors: str = Field(sa_type=JSON_TEXT)
    protocol: str | None = None
    vendor: str | None = None
    model: str | None = None
    serial: str | None = None
    firmware: str | None = None
    password_hash: str | None = None
    next_password_hash: str | None = None
    last_seen_ms: int | None = None
    created_ms: int
    certificate_name: str | None = None
    pending: str | None = Field(default=None, sa_type=JSON_TEXT)
    inoperative: str | None = Field(default=None, sa_type=JSON_TEXT)
    lenient: bool | None = None
    unassigned: str | None = Field(default=None, sa_type=JSON_TEXT)
    app_tags: str | None = Field(default=None, sa_type=JSON_TEXT)
    meter_keys: str | None = Field(default=None, sa_type=JSON_TEXT)
    withdrawal: int | None = None
    shown_after: str | None = Field(default=None, sa_type=JSON_TEXT)
    clock_shift_ms: int | None = None
    suspected_lag_ms: int | None = None
    without_credentials: bool | None = None


class StationEventRow(Row, table=True):
    """An entry of a station's history. The last 100 of each kind and station are kept."""

    record = StationEvent
    __tablename__ = "station_event"
    __table_args__ = (
        Index("station_event_station", "station_id", "kind", "id"),
        Index("station_event_kind", "kind", "id"),
    )

    id: int = counter_key()
    station_id: str
    kind: str
    code: str
    at_ms: int
    last_ms: int
    count: int
    connector: int | None = Field(default=None, sa_type=INTEGER)
    id_tag: str | None = None
    detail: str | None = None


class OnlineSpanRow(Row, table=True):
    """A time for which a station was connected. The last 1,000 of each station are kept."""

    record = OnlineSpan
    __tablename__ = "station_online"
    __table_args__ = (Index("station_online_station", "station_id", "id"),)

    id: int = counter_key()
    station_id: str
    epoch: int
    from_ms: int
    resumed_ms: int
    gaps_ms: int
    to_ms: int | None = None


class NodeRunRow(Row, table=True):
    """A time for which the node ran with stations. The last 1,000 are kept."""

    record = NodeRun
    __tablename__ = "node_run"

    id: int = counter_key()
    started_ms: int
    alive_ms: int


class CardRow(Row, table=True):
    """A card or an app, by its identifier. A deleted card keeps its row."""

    record = Card
    __tablename__ = "card"
    __table_args__ = (Index("card_driver", "driver_id"), IN_ORDER_OF_IDS)

    id: str = Field(primary_key=True)
    driver_id: str
    status: str
    expires_ms: int | None = None
    parent: str | None = None
    is_app: bool
    created_ms: int
    is_deleted: bool | None = None
    deletions: str | None = Field(default=None, sa_type=JSON_TEXT)
    concurrent: bool | None = None


class WithdrawalRow(Row, table=True):
    """A card that stations must not keep in their caches and local lists."""

    record = Withdrawal
    deletes_rows = True
    __tablename__ = "card_withdrawal"

    id: str = Field(primary_key=True)
    number: int


_TRIM_EVENTS = prepared.trim(StationEventRow.__table__, "station_id", "kind")
_TRIM_SPANS = prepared.trim(OnlineSpanRow.__table__, "station_id")
_TRIM_RUNS = prepared.trim(NodeRunRow.__table__)


def _trims(records: Iterable[object]) -> Writes:
    """Yield the statements that trim each history to which ``records`` add, or delete a deleted station's history."""
    for record in records:
        if isinstance(record, StationEvent):
            yield _TRIM_EVENTS, (record.station_id, record.kind.value, EVENTS_KEPT)
        elif isinstance(record, OnlineSpan):
            yield _TRIM_SPANS, (record.station_id, SPANS_KEPT)
        elif isinstance(record, NodeRun):
            yield _TRIM_RUNS, (SPANS_KEPT,)
        elif isinstance(record, Station) and record.is_deleted:
            yield from ((_TRIM_EVENTS, (record.id, kind.value, 0)) for kind in EventKind)
            yield _TRIM_SPANS, (record.id, 0)


TRIM_RULE = WriteRule(
    (StationEvent, OnlineSpan, NodeRun, Station),
    (_TRIM_EVENTS, _TRIM_SPANS, _TRIM_RUNS),
    lambda records: dict.fromkeys(_trims(records)),
)
