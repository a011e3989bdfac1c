"""The interface to what differs between SQLite and PostgreSQL."""

from contextlib import AbstractContextManager
from typing import Protocol

from sqlalchemy import Connection

from nodes.errors import StoreError
from nodes.store.batch import BatchWriter


class Medium(Protocol):
    """Where a node's tables are: an SQLite file or a PostgreSQL schema. All calls block."""

    name: str
    """Name for error messages, without a password."""
    errors: tuple[type[Exception], ...]
    """The exceptions of the driver and of SQLAlchemy."""

    def open(self, holder: str) -> Connection:
        """Lock the database against other processes and return the writing connection.

        Raises ``StoreHeld`` with the other process's description of itself, another ``StoreError``, or one of
        ``errors``. In that case nothing has changed.
        """

    def check(self, connection: Connection) -> set[str]:
        """Return the names of the existing tables. Raises ``StoreError`` if the database is damaged or not durable."""

    def make_room(self, connection: Connection) -> None:
        """Create what must exist before the tables do, such as a schema."""

    def place(self, connection: Connection) -> str:
        """Return a text that stays the same only while no copy of the files can have replaced the database, or ``""``."""

    def notice_dump(self, connection: Connection) -> bool:
        """Return whether the tables were restored from a dump since the last call."""

    def batches(self, connection: Connection, node_id: str, epoch: int) -> BatchWriter:
        """Return a batch writer on the writing connection, which is used for nothing else afterwards."""

    def reading(self) -> AbstractContextManager[Connection]:
        """Return a connection for one reading transaction at a time. Raises ``StoreFailed`` when closed."""

    def error(self, error: Exception) -> StoreError:
        """Return the ``StoreError`` that an exception of the driver means."""

    def check_health(self) -> None:
        """Check that the writing connection still works. Raises one of ``errors`` or ``StoreError``."""

    def socket(self) -> int | None:
        """Return the writing connection's file descriptor if that connection can be lost while idle, else None."""

    def close(self) -> None:
        """Close all connections and release the lock. Does nothing if the medium is already closed."""
