"""A run's history in the Trace Event Format, which Perfetto opens.

Slices on a thread must nest, but requests overlap freely. So each group of requests gets as many threads as the group
has concurrent requests. Times are whole microseconds, so that rounding can't make a part outlast its request.
"""

from bisect import bisect_left, insort
from collections import defaultdict
from collections.abc import Iterator
from pathlib import Path
from typing import BinaryIO

import orjson

from sim.errors import ReportError
from sim.measure.contention.exchanges import Exchange, exchanges_of
from sim.measure.faults.effects import named
from sim.records.history import Json, read_history

BEGINNING = b'{"displayTimeUnit":"ms","traceEvents":[\n'
_INFERRED = "inferred: the way there counts as long as the way back"


def write_trace(history: Path, file: BinaryIO, from_s: float, to_s: float) -> int:
    """Write the requests sent in a period, and the period's faults; return the number of requests.

    Only the requests under way are in memory. Raises ``HistoryError``, ``ReportError`` and ``OSError``.
    """
    trace = _Trace(file)
    requests = 0
    from_ns = from_s * 1e9
    to_ns = to_s * 1e9

    def add_other(line: Json) -> None:
        if from_ns <= line["time_ns"] <= to_ns:
            trace.add_other(line)

    try:
        for exchange in exchanges_of(read_history(history), add_other):
            if from_ns <= exchange.sent_ns <= to_ns:
                trace.add_request(exchange)
                requests += 1
    except (AttributeError, KeyError, TypeError, ValueError) as error:
        raise ReportError(f"{history}: a line is not as a run writes it ({error!r}); recarga audit names it") from error
    file.write(b"\n]}\n")
    return requests


class _Trace:
    """Writes trace events. The trace's processes are the clients, each node, and the run itself."""

    def __init__(self, file: BinaryIO) -> None:
        self._file = file
        self._separator = BEGINNING
        self._pids: dict[str, int] = {}
        self._threads: defaultdict[tuple[str, str], list[tuple[int, int]]] = defaultdict(list)
        """Sorted pairs of the end of a thread's last slice and the thread's id, by process and group."""
        self._last_id = 0
        """Last id given to a process or thread.

        Both share the counter, because Perfetto takes a thread with its process's id for the main thread.
        """
        self._pid("clients")

    def add_request(self, exchange: Exchange) -> None:
        """Add a request as slices at the client, at a forwarding node and at the deciding node, connected by a flow."""
        invoke = exchange.invoke
        decider = exchange.decider
        name = f"{invoke['f']}: {exchange.error}" if exchange.error else invoke["f"]
        known = {
            "client": exchange.client,
            "node": exchange.node,
            "line": invoke["index"] + 1,
            "request": exchange.asked,
        }
        known |= {
            key: exchange.completion[key]
            for key in ("point", "trip", "status", "witness")
            if key in exchange.completion
        }
        sent_us = exchange.sent_ns // 1000
        done_us = exchange.done_ns // 1000
        flow = {"bind_id": hex(invoke["index"] + 1)}
        has_stay = decider is not None and exchange.done_ns > exchange.sent_ns
        out = flow | {"flow_out": True} if has_stay else {}
        self._slice("clients", invoke.get("class") or "client", name, sent_us, done_us, {"args": known} | out)
        if decider is None or not has_stay:
            return
        arrived_us = exchange.arrived_ns // 1000
        left_us = exchange.left_ns // 1000
        there = flow | {"flow_in": True, "args": {"client": exchange.client, "start": _INFERRED}}
        if exchange.point and exchange.forward_ns:
            half_us = exchange.forward_ns // 2000
            # Of slices that begin together Perfetto reads the longer first, and a flow must begin before its next step.
            begin_us = max(sent_us, arrived_us - half_us)
            end_us = min(done_us, left_us + half_us)
            forward = there | {"flow_out": True}
            self._slice(f"node {exchange.node}", "forwarding", f"forward {name}", begin_us, end_us, forward)
        group = exchange.point or ("trips" if "trip" in exchange.completion else "searches")
        if not exchange.point and decider != exchange.node:
            there["args"] = {
                "client": exchange.client,
                "start": _INFERRED,
                "note": "includes the forwarding to this node",
            }
        thread = self._slice(f"node {decider}", group, name, arrived_us, left_us, there)
        for part, start_us, duration_us in _parts(exchange, arrived_us):
            self._write({"ph": "X", "name": part, "ts": start_us, "dur": duration_us, **thread})

    def add_other(self, line: Json) -> None:
        """Add a fault, or a record of the run such as a vehicle's outcome, as an instant."""
        value = line.get("value") or {}
        at_us = line["time_ns"] // 1000
        if line["process"] == "nemesis":
            name = (
                f"{named(line['f'], line.get('node'), is_graceful=bool(value.get('graceful')))}: {value.get('state')}"
            )
            self._slice("run", "faults", name, at_us, at_us, {"args": value})
        elif line["f"] == "fate":
            self._slice(
                "run", "vehicles", str(value.get("fate")), at_us, at_us, {"args": {"vehicle": line.get("vehicle")}}
            )
        elif line["f"] in ("begin", "heal", "end"):
            self._slice("run", "phases", line["f"], at_us, at_us, {})

    def _slice(self, process: str, group: str, name: str, start_us: int, end_us: int, members: Json) -> Json:
        """Add a slice on the group's most recently freed thread, or on a new thread; return the thread."""
        pid = self._pid(process)
        threads = self._threads[process, group]
        if free := bisect_left(threads, (start_us, 0)):
            _, tid = threads.pop(free - 1)
        else:
            tid = self._last_id = self._last_id + 1
            named_as = {"name": f"{group} #{len(threads) + 1}"}
            self._write({"ph": "M", "name": "thread_name", "pid": pid, "tid": tid, "args": named_as})
        insort(threads, (end_us, tid))
        thread = {"pid": pid, "tid": tid}
        self._write({"ph": "X", "name": name, "ts": start_us, "dur": end_us - start_us, **thread, **members})
        return thread

    def _pid(self, process: str) -> int:
        if process not in self._pids:
            pid = self._pids[process] = self._last_id = self._last_id + 1
            self._write({"ph": "M", "name": "process_name", "pid": pid, "args": {"name": process}})
        return self._pids[process]

    def _write(self, event: Json) -> None:
        self._file.write(self._separator + orjson.dumps(event))
        self._separator = b",\n"


def _parts(exchange: Exchange, start_us: int) -> Iterator[tuple[str, int, int]]:
    """Yield name, start and duration of the request's parts that took time.

    A trip's parts are sums, and don't really follow each other.
    """
    parts = [("queue", exchange.queue_ns), ("decide", exchange.decide_ns), ("write", exchange.write_ns)]
    if not exchange.point:
        parts.insert(2, ("other nodes", exchange.forward_ns))
    for name, duration_ns in parts:
        if duration_ns:
            yield name, start_us, duration_ns // 1000
            start_us += duration_ns // 1000
