"""Reads the history of stations."""

from sqlalchemy import Connection
from sqlmodel import col, select

from nodes.domain._station_events import EventQuery, NodeRun, OnlineSpan, StationEvent
from nodes.store._rows import row_reader
from nodes.store.models import NodeRunRow, OnlineSpanRow, StationEventRow

_event_from, _span_from, _run_from = row_reader(StationEvent), row_reader(OnlineSpan), row_reader(NodeRun)


def station_events(connection: Connection, wanted: EventQuery) -> list[StationEvent]:
    """See ``Store.list_station_events``."""
    query = select(StationEventRow).order_by(col(StationEventRow.id).desc()).limit(wanted.limit)
    if wanted.station_id is not None:
        query = query.where(StationEventRow.station_id == wanted.station_id)
    if wanted.kinds:
        query = query.where(col(StationEventRow.kind).in_([kind.value for kind in wanted.kinds]))
    if wanted.before is not None:
        query = query.where(StationEventRow.id < wanted.before)
    return [_event_from(row) for row in connection.execute(query)]


def online_times(connection: Connection, station_id: str) -> tuple[list[OnlineSpan], list[NodeRun]]:
    """See ``Store.find_online_times``."""
    spans = connection.execute(select(OnlineSpanRow).where(OnlineSpanRow.station_id == station_id))
    return [_span_from(row) for row in spans], [_run_from(row) for row in connection.execute(select(NodeRunRow))]
