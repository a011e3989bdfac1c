"""Reads a run's history: pairs invocations with completions, and collects the views and metadata in it.

The order of lines is real time: a request's line is written before it is sent, a response's after it arrived. A request
that the network duplicated (``copy``) counts like an unknown outcome. Requests about trips name no point: ``trip`` has
the stops and the coordinator as ``value``, ``cancel_trip`` the trip's id, and responses have the id as ``trip``.

With workers, each line names its ``worker``, and the line ``workers`` has each clock's offset and uncertainty. A clock
is read 16 times before the run and 16 times after it, so the uncertainty covers its drift. A response is earlier than a
request only if it is so by more than its worker's uncertainty plus the largest one.
"""

from bisect import bisect_right
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field
from itertools import chain
from operator import attrgetter
from pathlib import Path
from typing import Any, NoReturn

from sim.audit.reading.rows import PointVersion
from sim.audit.reading.run_metadata import OnDisk, RunMetadata, read_on_disk
from sim.audit.reading.sharing import share_members, shared
from sim.errors import AuditError
from sim.records.history import FUNCTIONS, HistoryError, Json, read_history

RESPONSE_MEMBERS: dict[str, dict[str, type]] = {
    "reserve": {"id": str, "driver_id": str, "start_ms": int, "end_ms": int, "price_per_kwh_minor": int},
    "move": {"id": str, "start_ms": int, "end_ms": int, "price_per_kwh_minor": int},
    "cancel": {"id": str, "status": str},
    "start": {"id": str, "reservation_id": str, "started_ms": int},
    "meter": {"id": str, "energy_wh": int},
    "stop": {"id": str, "energy_wh": int, "cost_minor": int, "ended_ms": int},
}
"""Members that an ``ok`` completion must have."""


class Members(dict[str, Any]):
    """The members of a request or response. Indexing a missing member raises an ``AuditError`` that names the line.

    Use ``get`` only for optional members: a check that reads a misspelt name as None checks nothing.
    """

    __slots__ = ("_index", "_path")

    def __init__(self, value: object, path: Path, index: int) -> None:
        super().__init__(value if isinstance(value, dict) else ())
        share_members(self)
        self._path = path
        self._index = index
        if "stops" in self and isinstance(stops := self.pop("stops"), list):
            self["stops"] = [Members(stop, path, index) for stop in stops]

    def __missing__(self, name: str) -> NoReturn:
        raise AuditError(f"{self._path}:{self._index + 1}: the audit needs the member {name!r}; found {self}")


@dataclass(slots=True)
class Operation:
    """One attempt of a request by one process. Without a completion the outcome is unknown (``info``)."""

    index: int
    """Line of the invocation."""
    time_ns: int
    process: int
    f: str
    asked: Json
    node: str | None
    """The node that was asked."""
    point: str | None
    key: str | None
    trip: str | None = None
    worker: int | None = None
    """The load generator's worker that sent the request; None: the main process."""
    first_try_index: int | None = None
    """The line of the request's first attempt, if the audit has taken this attempt's key away (``Companies.is_search``)."""
    outcome: str = "info"
    end_index: int | None = None
    """Line of the completion; None: the operation never completed."""
    overlaps_until: int = 0
    """Line of the last invocation that is recorded after the completion, but may really have come earlier.

    The doubt comes from the uncertainty of workers' clocks.
    """
    end_ns: int | None = None
    response: Json = field(default_factory=dict)
    error: str | None = None
    status: int | None = None
    retry_after_s: Any = None
    """``Retry-After`` of the response, unchecked."""
    version: PointVersion | None = None
    flaw: str | None = None
    """Description of the member that an ``ok`` completion lacks, if any."""
    on_disk: OnDisk | None = None
    """The disk's state when the owner sent the response; only in virtual runs."""

    @property
    def latest_index(self) -> int | None:
        """The line after which all invocations certainly followed the completion. With one clock, this is
        ``end_index``.
        """
        return self.overlaps_until or self.end_index

    @property
    def is_ok(self) -> bool:
        """Whether the operation succeeded with a complete response."""
        return self.outcome == "ok" and self.flaw is None

    @property
    def may_have_acted(self) -> bool:
        """Whether the operation may have taken effect."""
        return self.outcome != "fail"

    @property
    def is_view(self) -> bool:
        """Whether the operation read another node's point from the asked node's view."""
        return self.f == "read" and self.asked.get("what") == "view"

    @property
    def lets_node_choose(self) -> bool:
        """Whether the request is for any point of a site, or would wait in line.

        No single point's state explains the refusal of such a request.
        """
        return "site_id" in self.asked or "wait" in self.asked

    @property
    def subject(self) -> str | None:
        """Id of the reservation or session that the request names; None if the request was to create the booking."""
        found = self.asked.get("reservation_id") if self.f == "start" else self.asked.get("id")
        return found if isinstance(found, str) else None

    def allows_end(self, end_ms: int) -> bool:
        """Whether a move may result in this end: the move asks for that end, or only for another start.

        ``sim.audit.moves`` checks that a move of the second kind keeps the end.
        """
        return self.asked.get("end_ms") in (None, end_ms)


def owner_of(operation: Operation) -> str:
    """Return the owner of the requested point."""
    return (operation.point or "").partition(".")[0]


_ASKED: dict[str, tuple[tuple[str, ...], ...]] = {
    "reserve": (("driver_id", "start_ms", "end_ms"), ("driver_id", "duration_s")),
    "move": (("id", "end_ms"), ("id", "start_ms")),
    "cancel": (("id",),),
    "start": (("reservation_id",), ("driver_id",)),
    "meter": (("id", "energy_wh"),),
    "stop": (("id",),),
}
"""Members that an invocation must have, by operation. Any of the listed sets is enough."""
_KINDS: dict[str, type] = {
    "driver_id": str,
    "start_ms": int,
    "end_ms": int,
    "id": str,
    "reservation_id": str,
    "energy_wh": int,
    "max_energy_wh": int,
    "what": str,
}
"""Usual members of invocations, and their types."""
_TEXT_OR_NONE = frozenset({str, type(None)})
_OF_NO_POINT = frozenset({"trip", "cancel_trip"})


class Pairing:
    """Pairs each process's invocations with their completions, in order."""

    def __init__(self, path: Path) -> None:
        self.operations: list[Operation] = []
        """All operations except reads of views, in order of invocation."""
        self.views: list[Operation] = []
        """Reads of a node's view of another node's point. These don't count as reads of the point."""
        self._path = path
        self._open: dict[int, Operation] = {}
        self._gone: set[int] = set()

    def error(self, line: Json, text: str) -> AuditError:
        """Return an error that names the line."""
        return AuditError(f"{self._path}:{line['index'] + 1}: {text}")

    def take(self, line: Json) -> None:
        """Process one line. Raises ``AuditError``."""
        process = line["process"]
        kind = line["type"]
        f = line["f"]
        if type(process) is not int:
            raise self.error(line, f"process {process!r}; expected a number, 'run' or 'nemesis'")
        if f not in FUNCTIONS:
            raise self.error(line, f"unknown f {f!r}; expected one of {', '.join(FUNCTIONS)}")
        if kind == "invoke":
            self._invoke(line, process, f)
        elif kind in ("ok", "fail", "info"):
            self._complete(line, process, kind, f)
        else:
            raise self.error(line, f"unknown type {kind!r}; expected invoke, ok, fail or info")

    def _invoke(self, line: Json, process: int, f: str) -> None:
        if process in self._gone:
            raise self.error(line, f"process {process} invokes after an info; its last request may still be under way")
        if process in self._open:
            raise self.error(line, f"process {process} invokes while line {self._open[process].index + 1} is open")
        asked = self._asked(line, f)
        node = line.get("node")
        point = line.get("point")
        key = line.get("key")
        trip = line.get("trip")
        if not {type(node), type(point), type(key), type(trip)} <= _TEXT_OR_NONE:
            for name in ("node", "point", "key", "trip"):
                self._text(line, name)
        if point is None and f not in _OF_NO_POINT:
            point = _point_in(asked)
        operation = Operation(
            line["index"], line["time_ns"], process, shared(f), asked, *map(shared, (node, point, key))
        )
        operation.trip = trip
        operation.worker = line.get("worker")
        if operation.worker is not None and type(operation.worker) is not int:
            raise self.error(line, f"worker {operation.worker!r} is not a number")
        self._open[process] = operation
        (self.views if operation.is_view else self.operations).append(operation)

    def take_away(self, *, is_end: bool) -> list[Operation]:
        """Remove the completed operations and return them. At the history's end, that includes the open operations."""
        taken = [*self.operations, *self.views]
        self.operations = [] if is_end else [operation for operation in self.operations if operation.end_index is None]
        self.views = [] if is_end else [view for view in self.views if view.end_index is None]
        return [operation for operation in taken if is_end or operation.end_index is not None]

    def _asked(self, line: Json, f: str) -> Json:
        asked = Members(line.get("value"), self._path, line["index"])
        needed = _ASKED.get(f)
        if needed is not None and not any(None not in map(asked.get, names) for names in needed):
            sets = " or ".join(", ".join(names) for names in needed)
            raise self.error(line, f"{f} needs {sets}; found {asked}")
        for name, value in asked.items():
            if value is not None and type(value) is not _KINDS.get(name) and not _is_right(name, value):
                raise self.error(line, f"{f} has {name} {value!r}")
        return asked

    def _complete(self, line: Json, process: int, kind: str, f: str) -> None:
        operation = self._open.pop(process, None)
        if operation is None:
            raise self.error(line, f"process {process} completes what it never invoked")
        key = line.get("key")
        point = line.get("point")
        if f != operation.f:
            raise self._differs(line, "f", operation.f, operation)
        if key is not None and key != operation.key and operation.key is not None:
            raise self._differs(line, "key", operation.key, operation)
        if point is not None and point != operation.point:
            if operation.point is not None:
                raise self._differs(line, "point", operation.point, operation)
            operation.point = self._text(line, "point")
        operation.outcome = shared(kind)
        operation.end_index = line["index"]
        operation.end_ns = line["time_ns"]
        operation.response = Members(line.get("value"), self._path, line["index"])
        if "site_id" in operation.asked or (f == "move" and kind == "ok"):
            operation.point = _point_in(operation.response)  # the one that the node has chosen
        operation.error = self._text(line, "error")
        operation.version = self._version(line)
        if "trip" in line:
            operation.trip = operation.trip or self._text(line, "trip")
        if "on_disk" in line:
            operation.on_disk = read_on_disk(self._path, line, line["on_disk"])
        operation.retry_after_s = line.get("retry_after_s")
        operation.status = status = line.get("status")
        if status is not None and type(status) is not int:
            raise self.error(line, f"status {status!r} is not a number")
        if kind == "ok":
            operation.flaw = _flaw(operation)
        elif kind == "info":
            self._gone.add(process)

    def _differs(self, line: Json, name: str, value: str, operation: Operation) -> AuditError:
        return self.error(line, f"{name} is {line[name]!r}, but {value!r} in line {operation.index + 1}")

    def _text(self, line: Json, name: str) -> str | None:
        value = line.get(name)
        if value is not None and not isinstance(value, str):
            raise self.error(line, f"{name} {value!r} is not a string")
        return value

    def _version(self, line: Json) -> PointVersion | None:
        found = line.get("witness")
        if found is None:
            return None
        if not (isinstance(found, list) and len(found) == 2 and type(found[0]) is int and type(found[1]) is int):
            raise self.error(line, f"witness {found!r}; expected [epoch, seq]")
        return found[0], found[1]


def _is_right(name: str, value: Any) -> bool:
    """Whether a member's value has the type that the member's name requires."""
    if name.endswith(("_ms", "_wh", "_s")):
        return type(value) is int
    return isinstance(value, str) or not name.endswith("id")


def _point_in(asked: Json) -> str | None:
    """Return the point in a reservation's or session's id."""
    found = asked.get("reservation_id") or asked.get("id")
    return found.rpartition(".")[0] or None if isinstance(found, str) else None


def _flaw(operation: Operation) -> str | None:
    """Return a description of the first required member that a successful response lacks, or None."""
    response = operation.response
    for name, kind in RESPONSE_MEMBERS.get(operation.f, {}).items():
        if type(response.get(name)) is not kind:
            return f"{name} is {response.get(name)!r}"
    return None


_NOT_A_PROCESS = ("run", "nemesis")
_LINES_AT_ONCE = 1_000
OnLine = Callable[[Json], None]
PutAway = Callable[[list[Operation]], None]


@dataclass(frozen=True, slots=True)
class History:
    """The operations of a run, or of a part of its points, in order of invocation; and the whole run's metadata."""

    path: Path
    operations: list[Operation]
    views: list[Operation]
    """Reads of other nodes' points from a view, in order of invocation."""
    metadata: RunMetadata

    @property
    def ended(self) -> bool:
        """Whether the run was completed."""
        return self.metadata.ended

    def __iter__(self) -> Iterator[Operation]:
        return chain(self.operations, self.views)


def read_operations(path: Path, on_line: OnLine = lambda _: None, put_away: PutAway | None = None) -> History:
    """Pair the lines of a history. Raises ``AuditError`` naming file and line if it is malformed.

    ``on_line`` is called with every line, and must not change it. ``put_away`` gets the operations in place of the
    result, some at a time, so that they needn't fit into memory.
    """
    pairing = Pairing(path)
    metadata = RunMetadata()
    last_ns = -1
    try:
        for line in read_history(path):
            time_ns = line["time_ns"]
            if type(time_ns) is not int or time_ns < last_ns:
                raise pairing.error(line, f"time_ns {time_ns!r} follows {last_ns}")
            last_ns = time_ns
            on_line(line)
            if line["process"] in _NOT_A_PROCESS:
                metadata.take(path, line)
            else:
                pairing.take(line)
            if put_away is not None and line["index"] % _LINES_AT_ONCE == 0:
                put_away(pairing.take_away(is_end=False))
    except HistoryError as error:
        raise AuditError(str(error)) from error
    if last_ns < 0:
        raise AuditError(f"{path}: is empty")
    metadata.end_ns = last_ns
    if put_away is not None:
        put_away(pairing.take_away(is_end=True))
    return history_of(path, [*pairing.operations, *pairing.views], metadata)


def history_of(path: Path, operations: list[Operation], metadata: RunMetadata) -> History:
    """Return the history of some operations, which may be in any order."""
    ordered = sorted(operations, key=attrgetter("index"))
    views = [operation for operation in ordered if operation.is_view]
    others = [operation for operation in ordered if not operation.is_view]
    return History(path, _allow_for_workers(others, metadata), views, metadata)


def _allow_for_workers(operations: list[Operation], metadata: RunMetadata) -> list[Operation]:
    """Return the operations of a history that was merged from several clocks, with ``overlaps_until`` set.

    Operations of lost workers are left out, like the requests of any other client. A lost worker's last requests are
    not in the history, and may have undone the earlier requests.
    """
    if not metadata.uncertainty_ns:
        return operations
    kept = [operation for operation in operations if operation.worker not in metadata.lost_workers]
    times_ns = [operation.time_ns for operation in kept]
    largest_ns = max(metadata.uncertainty_ns.values())
    for operation in kept:
        if operation.end_index is not None and operation.end_ns is not None:
            latest_ns = operation.end_ns + metadata.uncertainty_ns.get(operation.worker, 0) + largest_ns
            last = kept[bisect_right(times_ns, latest_ns) - 1].index
            operation.overlaps_until = last if last > operation.end_index else 0
    return kept
