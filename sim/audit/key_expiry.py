"""Finds the idempotency keys that were still in use when their stored response may have expired.

A node may execute such a key anew, so no single response tells what the request did.
"""

from collections.abc import Iterable, Iterator, Mapping
from math import inf

from sim.audit.reading.databases import Database, node_of
from sim.audit.reading.history import History, Operation
from sim.audit.reading.run_metadata import RunMetadata

ROUNDING_MS = 5


def retention_ms(metadata: RunMetadata, node_id: str, until_ns: float, from_ns: float = -inf) -> float:
    """Return for how long a node has certainly kept each response, in a period of the history.

    A constant skew of the node's clock changes no duration. A jump or a drift may shorten the retention.
    """
    error_ms = metadata.clock_error_ms(node_id, from_ns, until_ns)
    return metadata.limits.answer_retention_s * 1000 - error_ms - ROUNDING_MS


def is_within_retention(metadata: RunMetadata, first: Operation, time_ns: int, node_ids: Iterable[str]) -> bool:
    """Whether the given nodes certainly still have the response to a key's first attempt at a time of the history."""
    age_ms = (time_ns - first.time_ns) / 1_000_000 * metadata.scale
    return all(age_ms < retention_ms(metadata, node_id, time_ns, first.time_ns) for node_id in node_ids)


def keepers(first: Operation, databases: Mapping[str, Database]) -> Iterable[str]:
    """Return the nodes that may store a request's response: the point's owner, or any node if it names no point."""
    return databases if first.point is None else [node_of(first.point)]


def outlived_keys(history: History, databases: Mapping[str, Database]) -> set[str]:
    """Return the keys that were answered or executed after their retention may have ended."""
    firsts: dict[str, Operation] = {}
    last_use_ns: dict[str, int] = {}
    for operation in history.operations:
        if operation.key is not None:
            firsts.setdefault(operation.key, operation)
            last_use_ns[operation.key] = max(last_use_ns.get(operation.key, 0), operation.end_ns or operation.time_ns)
    for database in databases.values():
        for key, time_ns in _executions(history.metadata, database):
            if key in firsts:
                last_use_ns[key] = max(last_use_ns[key], time_ns)
    return {
        key
        for key, first in firsts.items()
        if not is_within_retention(history.metadata, first, last_use_ns[key], keepers(first, databases))
    }


def _executions(metadata: RunMetadata, database: Database) -> Iterator[tuple[str | None, int]]:
    """Yield the key and the history's time of each execution that a database shows.

    An attempt may be executed long after its client has given up, for example if a paused node forwards the attempt.
    """
    ended_ms = metadata.clocks_ms.get(database.node.id)
    if ended_ms is None:
        return
    responses = [(row.key, row.created_ms) for row in database.responses]
    reservations = [(row.idempotency_key, row.created_ms) for row in database.reservations.values()]
    trips = [(row.idempotency_key, row.created_ms) for row in database.trips.values()]
    for key, at_ms in (*responses, *reservations, *trips):
        yield key, metadata.end_ns - int((ended_ms - at_ms) * 1_000_000 / metadata.scale)
