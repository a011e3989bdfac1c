"""The history of a run: every request of the vehicles, every fault and the run's own records, one JSON object a line.

The format follows Jepsen's histories. Every request has an ``invoke`` and, if it ends before the run does, a completion:
``ok``, ``fail`` (refused: it had no effect) or ``info`` (unknown whether it had an effect). A process that got ``info``
never invokes again; the vehicle continues under a new process number.

==================  ================================================================================================
``index``           line number, from 0
``time_ns``         time since the run began: monotonic in local runs, virtual in virtual runs
``process``         number of the logical process; below 0: the laboratory's own; ``"run"`` for records of the run
                    itself, ``"nemesis"`` for faults
``type``            ``invoke``, ``ok``, ``fail``, ``info``
``f``               ``reserve cancel start meter stop trip cancel_trip operate read move leave``; of the run ``begin
                    heal gauges copy fate figure members agreement calm restart workers resources sent crashed setback
                    rerun end``; of faults their kind
``value``           parameters of the request, or content of the response. A crowd's ``reserve`` also has ``crowd``:
                    ``[place in fleet.crowds or null, number of the crowd]``
``error``           problem type (``window-taken``), ``timeout``, ``disconnected``, or ``in-line`` for a waiting entry
``status``          HTTP status of a completion
``node``            the node that received the request
``point``           the point that the request is about; absent for trips, sites and waiting entries
``witness``         version of the response: ``[epoch, seq]``
``on_disk``         of a completion in a virtual run: ``[point or trip, reported seq or status, durable seq, whether the
                    response was durable under its key]`` when the owner sent the response. The record ``sent`` lists the
                    same for messages that reached no client
``key``             idempotency key
``given_up``        of an invoke: true if the client gives the request up, and only asks for its outcome
``trip``            trip id: of a trip that is cancelled or read, and of the trip in a response to ``trip``
``intended_ns``     of an invoke: when the request should have been sent. Latency counts from here, so that a slow client
                    does not hide it (coordinated omission)
``tidying``         of an invoke: true if the request is sent only because the run ends. It is audited, but is no load
``vehicle``         number of the vehicle; ``class`` is its class, ``civil_ms`` the scenario's time
``retry_after_s``   of a 429 or 503: its ``Retry-After``
``seen``            of the invoke of a ``reserve``: ``[epoch, seq, civil_ms]`` of the view by which the driver chose the
                    point
``way_us``          of a completion: latency breakdown by the nodes, ``[queue, decide, write, forward]`` in microseconds
``worker``          number of the load generator's worker that wrote the line; absent for the main process
==================  ================================================================================================
"""

import re
from collections.abc import Callable, Collection, Iterator
from pathlib import Path
from typing import Any, BinaryIO

import orjson

from sim.errors import LaboratoryError

Json = dict[str, Any]

FUNCTIONS = ("reserve", "cancel", "start", "meter", "stop", "trip", "cancel_trip", "operate", "read", "move", "leave")
"""The values of ``f`` that denote requests."""


class HistoryError(LaboratoryError):
    """A history cannot be read. The text names file, line and problem."""


class HistoryWriter:
    """Appends records to a history file. A ``time_ns`` below the previous record's time is raised to that time."""

    _BUFFERED_MAX = 0

    def __init__(
        self,
        file: BinaryIO,
        on_line: Callable[[bytes], None] | None = None,
        on_record: Callable[[Json], None] | None = None,
    ) -> None:
        """``on_line`` is called with the text of every line except ``begin`` and ``end``, ``on_record`` with every
        record.
        """
        self._file = file
        self._on_line = on_line
        self._on_record = on_record
        self._index = 0
        self._last_ns = 0
        self._buffer: list[Json] = []

    def __len__(self) -> int:
        return self._index

    def write(self, time_ns: int, process: int | str, kind: str, f: str, **members: Any) -> None:
        """Append one record. Members that are None are left out."""
        line: Json = {"index": 0, "time_ns": time_ns, "process": process, "type": kind, "f": f}
        for name, value in members.items():
            if value is not None:
                line[name] = value
        self.append(line)

    def append(self, line: Json) -> None:
        """Append one record, a new dictionary with ``time_ns``, ``process``, ``type`` and ``f``, and set its ``index``."""
        line["index"] = self._index
        if line["time_ns"] < self._last_ns:
            line["time_ns"] = self._last_ns
        else:
            self._last_ns = line["time_ns"]
        self._buffer.append(line)
        if len(self._buffer) > self._BUFFERED_MAX:
            self.flush()
        self._index += 1
        if self._on_record is not None:
            self._on_record(line)

    def flush(self) -> None:
        """Write the buffered records."""
        lines = self._buffer
        self._buffer = []
        texts = [orjson.dumps(line, option=orjson.OPT_APPEND_NEWLINE) for line in lines]
        self._file.write(b"".join(texts))
        if self._on_line is not None:
            for line, text in zip(lines, texts, strict=True):
                if line["f"] not in ("begin", "end"):
                    self._on_line(text)

    def flush_file(self) -> None:
        """Let other processes read the records that have been written."""
        self._file.flush()


class BufferedHistoryWriter(HistoryWriter):
    """A history writer that encodes records in batches, which takes half as long.

    Records must not be changed after being appended. Call ``flush`` at the end. Meant for runs in virtual time, whose
    history is not read before the end. ``on_record`` is called at once.
    """

    _BUFFERED_MAX = 63


def read_history(path: Path) -> Iterator[Json]:
    """Yield the records of a history. Raises ``HistoryError`` naming file and line.

    A truncated last line is skipped: its writer was killed. Such a history has no ``end`` record, and the run is
    invalid.
    """
    try:
        with path.open("rb") as file:
            for number, text in enumerate(file, 1):
                if not text.endswith(b"\n") and not _is_json(text):
                    return
                yield _line(path, number, text)
    except OSError as error:
        raise HistoryError(f"{path}: cannot be read: {error.strerror}") from error


def select_history(path: Path, functions: Collection[str]) -> Iterator[Json]:
    """Yield only the records whose ``f`` is in ``functions``. Other records are not parsed, so this takes a tenth of
    the time.

    Raises ``HistoryError`` like ``read_history``, but doesn't notice errors in the other records.
    """
    wanted = re.compile(f'"f":"(?:{"|".join(map(re.escape, functions))})"'.encode()).search
    try:
        with path.open("rb") as file:
            for number, text in enumerate(file, 1):
                if wanted(text) and (text.endswith(b"\n") or _is_json(text)):
                    line = _line(path, number, text)
                    if line["f"] in functions:
                        yield line
    except OSError as error:
        raise HistoryError(f"{path}: cannot be read: {error.strerror}") from error


def _is_json(text: bytes) -> bool:
    try:
        orjson.loads(text)
    except orjson.JSONDecodeError:
        return False
    return True


_MEMBERS = frozenset({"index", "time_ns", "process", "type", "f"})
"""Members that every record has."""


def _line(path: Path, number: int, text: bytes) -> Json:
    """Parse and check one line."""
    try:
        line = orjson.loads(text)
    except orjson.JSONDecodeError as error:
        raise HistoryError(f"{path}:{number}: not valid JSON ({error}); the history may be truncated") from error
    if not isinstance(line, dict) or not _MEMBERS <= line.keys():  # noqa: SIM300 - the other way round is three times as slow
        raise HistoryError(f"{path}:{number}: expected an object with index, time_ns, process, type and f")
    if line["index"] != number - 1:
        raise HistoryError(f"{path}:{number}: expected index {number - 1}, found {line['index']}; lines are missing")
    return line
