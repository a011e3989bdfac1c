"""Knows what is durable on each simulated disk, and records that for every response at the moment when its owner sends it.

The audit compares the responses with these records (``sim.audit.durability.p2_on_disk``).
"""

import sqlite3
from collections.abc import Callable
from contextlib import closing
from functools import cache
from pathlib import Path
from tempfile import TemporaryDirectory

from nodes.domain.commands import CommitStop, MoveReservation, ReserveAny
from nodes.domain.ids import owner_of
from nodes.ports import Batch
from nodes.requests.actions import CancelTrip, PlanTrip, ReadDecision, ReadTrip
from nodes.requests.request import Request
from nodes.responses.response import Response
from nodes.store.sqlite import file as sqlite_file

OnDisk = tuple[str, int | str, int, bool | None]
"""The version that a message reports, beside the disk's state when the message was sent.

The members are the point or trip, the point's reported ``seq`` or the trip's reported status, the highest durable ``seq``,
and whether the response is durable under its idempotency key (None: nodes don't store such a response).
"""

_SYNCHRONOUS_FULL = 2


@cache
def syncs_at_commit(settings: tuple[str, ...]) -> bool:
    """Whether a commit of SQLite with these pragmas survives a power loss (https://www.sqlite.org/pragma.html)."""
    with TemporaryDirectory() as folder, closing(sqlite3.connect(Path(folder) / "settings.db")) as connection:
        for setting in settings:
            connection.execute(setting)
        (synchronous,) = connection.execute("PRAGMA synchronous").fetchone()
        (journal_mode,) = connection.execute("PRAGMA journal_mode").fetchone()
    return synchronous >= _SYNCHRONOUS_FULL and journal_mode not in ("off", "memory")


class DiskContents:
    """The highest durable ``seq`` of each point and trip on one disk, and the keys whose responses are durable."""

    def __init__(self, node_id: str) -> None:
        self.node_id = node_id
        self.seqs: dict[str, int] = {}
        self.keys: set[str] = set()
        self._syncs_at_commit = syncs_at_commit(sqlite_file.DURABLE)

    def load(self, path: Path) -> None:
        """Read the database that a process has just opened: a crash, restore, move or takeover may have changed it."""
        with closing(sqlite3.connect(path)) as connection:
            self.seqs = dict(
                connection.execute("SELECT id, seq FROM charging_point UNION ALL SELECT id, seq FROM trip")
            )
            self.keys = {_as_sent(key) for (key,) in connection.execute("SELECT key FROM idempotency_key")}

    def add(self, batch: Batch) -> None:
        """Add a batch whose commit has returned, if a real node's settings make a commit durable."""
        if self._syncs_at_commit:
            for event in batch.events:
                self.seqs[event.point_id] = event.point_seq
            for cached in batch.responses:
                self.keys.add(_as_sent(cached.key))


def _as_sent(stored_key: str) -> str:
    """Return an idempotency key without the caller's name, which a node with authentication appends."""
    return stored_key.partition("\n")[0]


class SentResponses:
    """Keeps the record of each response that an owner has sent, until a client takes the record for the history."""

    def __init__(self, contents_of: Callable[[str], DiskContents]) -> None:
        """``contents_of`` returns the contents of a machine's disk."""
        self.changes: set[str] = set()
        """Keys of the acknowledged changes. The first response under each key could have been sent too early."""
        self._contents_of = contents_of
        self._records: dict[tuple[str | None, int, int], OnDisk] = {}

    def on_response(self, machine: str, request: Request, response: Response) -> None:
        """Record a response that a machine is sending, if the response reports the state of the node's own point or trip."""
        report = _report(request, response)
        if report is None:
            return
        subject, reported, is_stored = report
        contents = self._contents_of(machine)
        if owner_of(subject) != contents.node_id:
            return
        is_key_durable = None
        if is_stored and request.key is not None:
            is_key_durable = _as_sent(request.key) in contents.keys
            if response.status < 300:
                self.changes.add(request.key)
        record = subject, reported, contents.seqs.get(subject, 0), is_key_durable
        # Of several equal answers, the first was sent with the least on disk.
        self._records.setdefault(_identity(request, response), record)

    def on_request(self, machine: str, request: Request) -> None:
        """Record a coordinator's request to confirm a stop, which reports the trip's decision."""
        if isinstance(action := request.action, CommitStop):
            record = action.trip_id, "CONFIRMED", self._contents_of(machine).seqs.get(action.trip_id, 0), None
            self._records.setdefault((action.trip_id, 0, 0), record)

    def take(self, request: Request, response: Response) -> OnDisk | None:
        """Return and forget the record of a response that has reached a client."""
        return self._records.pop(_identity(request, response), None)

    def remaining(self) -> list[OnDisk]:
        """Return the records of the messages that reached no client: those between nodes, and lost responses."""
        return list(self._records.values())


def _identity(request: Request, response: Response) -> tuple[str | None, int, int]:
    """Return what a response keeps on its way through a forwarding node."""
    return request.key, response.status, hash(response.body)


def _report(request: Request, response: Response) -> tuple[str, int | str, bool] | None:
    """Return the point or trip of a response, its reported ``seq`` or status, and whether nodes store such a response."""
    action = request.action
    is_success = response.status < 300
    if is_success and isinstance(action, ReadDecision):
        status = response.json()["status"]
        is_presumed = status in ("PENDING", "ABORTED")  # after a crash, a trip without a durable decision is aborted
        return None if is_presumed else (action.trip_id, status, False)
    if is_success and isinstance(action, PlanTrip | CancelTrip | ReadTrip):
        trip = response.json()
        return trip["id"], trip["status"], response.status == 201
    seq = 0 if response.version is None else response.version[1]
    if isinstance(action, ReserveAny | MoveReservation):  # the node chooses the point, and a waiting entry has none
        return (response.json().get("point_id") or request.point_id, seq, True) if is_success else None
    return (request.point_id, seq, True) if seq else None
