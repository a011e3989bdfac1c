"""The tables of erasures and of archived history."""

from sqlalchemy import INTEGER
from sqlmodel import Field

from nodes.domain.history.erasure import Erasure
from nodes.domain.history.retention import ArchivedReadings, RetentionState
from nodes.store.models.base import JSON_TEXT, Row


class ErasureRow(Row, table=True):
    """The erasure of a driver at this node. Once the erasure is done, the row has only hashes."""

    record = Erasure
    __tablename__ = "erasure"

    id: str = Field(primary_key=True)
    until_ms: int
    card_digests: str = Field(sa_type=JSON_TEXT)
    secret: str | None = None
    name: str | None = None
    cards: str = Field(sa_type=JSON_TEXT)
    done_ms: int | None = None


class RetentionRow(Row, table=True):
    """How far history is archived and removed; one row, if the node has ever limited its history."""

    record = RetentionState
    __tablename__ = "retention"

    id: str = Field(primary_key=True)
    removed_ver: int
    archived_ver: int
    file: str
    until_ms: int
    station_event_id: int
    clock_ms: int
    jumped_ms: int | None = None


class ArchivedReadingsRow(Row, table=True):
    """The summary that remains of a session's archived readings, and the archive file that has them."""

    record = ArchivedReadings
    __tablename__ = "archived_readings"

    id: str = Field(primary_key=True)
    file: str
    count: int = Field(sa_type=INTEGER)
    curve: str = Field(sa_type=JSON_TEXT)
