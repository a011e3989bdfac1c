"""Single requests of a history with their responses, and the times at which the nodes handled them.

The history has the times at the client, and ``Server-Timing`` has durations at the nodes. The arrival time at a node is
not recorded, but inferred by assuming that the way there is as long as the way back.
"""

import sys
from bisect import bisect_left
from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import dataclass
from itertools import pairwise
from pathlib import Path
from typing import BinaryIO

import orjson

from sim.measure.columns import outcome_of
from sim.records.history import Json

BUSY = "point-busy"
TAKEN = "window-taken"


@dataclass(slots=True)
class Exchange:
    """A request and its response.

    Times come from the history. Durations come from ``Server-Timing``, and are 0 if the header is missing.
    """

    invoke: Json
    completion: Json
    """The history's line for the completion; empty if the request has none."""
    queue_ns: int = 0
    decide_ns: int = 0
    write_ns: int = 0
    forward_ns: int = 0
    arrived_ns: int = 0
    """Inferred time at which the deciding node received the request."""
    latest_arrival_ns: int = 0
    """The latest arrival that the recorded times allow."""

    def __post_init__(self) -> None:
        parts_us = self.completion.get("way_us") or (0, 0, 0, 0)
        self.queue_ns, self.decide_ns, self.write_ns, self.forward_ns = (1000 * part for part in parts_us)
        self.left_by(self.done_ns)

    def left_by(self, at_ns: int) -> None:
        """Infer the arrival, given that the response had left the node by ``at_ns``."""
        self.latest_arrival_ns = max(self.sent_ns, at_ns - self.stay_ns)
        self.arrived_ns = (self.sent_ns + self.latest_arrival_ns) // 2

    @property
    def id(self) -> str:
        """The request's id for ``recarga explain``."""
        return request_id(self.invoke)

    @property
    def answered_id(self) -> str:
        """The id of the reservation, session or trip in the response; empty if the response has none."""
        return str((self.completion.get("value") or {}).get("id", ""))

    @property
    def has_timing(self) -> bool:
        """Whether the response had ``Server-Timing``."""
        return "way_us" in self.completion

    @property
    def sent_ns(self) -> int:
        """When the client sent the request."""
        return int(self.invoke["time_ns"])

    @property
    def done_ns(self) -> int:
        """When the client got the response or gave up. Without a completion, the time of sending."""
        return int(self.completion.get("time_ns", self.sent_ns))

    @property
    def stay_ns(self) -> int:
        """Time spent at the deciding node. For a trip, this includes the wait for the owners of the stops."""
        waited_ns = 0 if self.point else self.forward_ns
        return self.queue_ns + self.decide_ns + self.write_ns + waited_ns

    @property
    def decided_ns(self) -> int:
        """Inferred time at which the node began to decide."""
        return self.arrived_ns + self.queue_ns

    @property
    def left_ns(self) -> int:
        """Inferred time at which the response left the deciding node."""
        return self.arrived_ns + self.stay_ns

    @property
    def asked(self) -> Json:
        """The request's parameters."""
        return self.invoke.get("value") or {}

    @property
    def point(self) -> str:
        """Id of the point that the request concerns; empty for trips and searches."""
        return str(self.invoke.get("point") or "")

    @property
    def node(self) -> str:
        """The node to which the client sent the request."""
        return str(self.invoke.get("node", ""))

    @property
    def decider(self) -> str | None:
        """The node that produced the response; None if the history doesn't show that the request reached a node."""
        if "status" not in self.completion:
            return None
        was_decided = self.has_timing or "witness" in self.completion or self.error == BUSY
        subject = self.point or self.completion.get("trip")
        is_for_owner = subject and was_decided and self.asked.get("what") != "view"
        return str(subject).partition(".")[0] if is_for_owner else self.node

    @property
    def client(self) -> str:
        """Name of the sender: the driver's id, or else the vehicle, or the class of the simulator's own client."""
        vehicle = self.invoke.get("vehicle", -1)
        other = f"vehicle {vehicle}" if vehicle >= 0 else self.invoke.get("class", "client")
        return str(self.asked.get("driver_id") or other)

    @property
    def is_accepted(self) -> bool:
        """Whether the node executed the request."""
        return self.completion.get("type") == "ok"

    @property
    def error(self) -> str:
        """The problem type; empty if the request was accepted."""
        return str(self.completion.get("error", "")) if self.completion else "no-completion"

    @property
    def outcome(self) -> str:
        """The request's outcome: ``accepted``, ``refused``, ``unavailable`` or ``unknown``."""
        completion = self.completion
        return outcome_of(completion.get("type", "info"), completion.get("status"), completion.get("error")).word

    @property
    def version(self) -> tuple[int, ...]:
        """The point's version in the response; empty if the response has none."""
        return tuple(self.completion.get("witness") or ())

    def overlaps(self, other: Exchange) -> bool:
        """Whether both requests ask for windows, and the windows overlap."""
        start = self.asked.get("start_ms")
        end = self.asked.get("end_ms")
        other_start = other.asked.get("start_ms")
        other_end = other.asked.get("end_ms")
        if start is None or end is None or other_start is None or other_end is None:
            return False
        return bool(start < other_end and other_start < end)


def request_id(invoke: Json) -> str:
    """Return a request's idempotency key. A read has no key, and is named after its line of the history."""
    return str(invoke.get("key") or f"request-{invoke['index']}")


def exchanges_of(lines: Iterable[Json], on_other: Callable[[Json], None] = lambda _: None) -> Iterator[Exchange]:
    """Yield the requests in order of completion, followed by the requests that were never completed.

    ``on_other`` is called with the lines about the run and about faults.
    """
    under_way: dict[tuple[object, ...], Json] = {}
    for line in lines:
        identity = (line["process"], line["f"], line.get("point"), line.get("key"))
        if line["process"] in ("run", "nemesis"):
            on_other(line)
        elif line["type"] == "invoke":
            under_way[identity] = line
        elif identity in under_way:
            yield Exchange(under_way.pop(identity), line)
    yield from (Exchange(line, {}) for line in under_way.values())


def lines_between(history: Path, member: str, first: int, last: int, containing: str = "") -> Iterator[Json]:
    """Yield the lines whose ``member`` (``index`` or ``time_ns``) is from ``first`` to ``last``, and that contain a
    text.

    Both members rise, so the ends are found by bisection, and the rest of the file isn't read.
    """
    with history.open("rb") as file:
        offsets = range(history.stat().st_size)
        begin, end = (
            bisect_left(offsets, at, key=lambda offset: _next(file, offset, member)) for at in (first, last + 1)
        )
        _seek_line(file, begin)
        offset = file.tell()
        wanted = containing.encode()
        for text in file:
            if offset >= end or not text.endswith(b"\n"):
                return
            offset += len(text)
            if wanted in text:
                yield orjson.loads(text)


def _seek_line(file: BinaryIO, offset: int) -> None:
    """Go to the first line that begins at or after the offset."""
    file.seek(max(0, offset - 1))
    if offset:
        file.readline()


def _next(file: BinaryIO, offset: int, member: str) -> int:
    _seek_line(file, offset)
    text = file.readline()
    return sys.maxsize if not text.endswith(b"\n") else int(orjson.loads(text)[member])


def align(exchanges: Sequence[Exchange], strategy: str) -> list[Exchange]:
    """Adjust the inferred arrivals to agree with the known order of decisions, and return the requests in this order.

    A point decides in the order of its versions. Beyond that, arrivals move only as far as the recorded times allow. With
    a row lock, reservations hold the lock one after the other, and a request refused as busy arrives while the lock is held.
    Under a strategy that reads, the second of two requests that got the same window has read before the first was
    committed.
    """
    has_lock = strategy == "row_lock"
    for point in {exchange.point for exchange in exchanges}:
        versioned = [
            exchange for exchange in exchanges if exchange.point == point and exchange.version and exchange.has_timing
        ]
        # A version is made by one request, and then seen by those that change nothing.
        versioned.sort(key=lambda exchange: (exchange.version, not _is_change(exchange), exchange.decided_ns))
        gaps_ns = [_gap_ns(before, after, has_lock) for before, after in pairwise(versioned)]
        latest_ns = [exchange.latest_arrival_ns for exchange in versioned]
        for at in reversed(range(len(gaps_ns))):
            latest_ns[at] = min(latest_ns[at], latest_ns[at + 1] - gaps_ns[at])
        for at, exchange in enumerate(versioned):
            wanted_ns = (
                max(exchange.arrived_ns, versioned[at - 1].arrived_ns + gaps_ns[at - 1]) if at else exchange.arrived_ns
            )
            exchange.arrived_ns = max(exchange.sent_ns, min(wanted_ns, latest_ns[at]))
        if strategy not in ("mailbox", ""):
            for before, after in pairwise(exchange for exchange in versioned if exchange.is_accepted):
                if before.overlaps(after) and after.sent_ns < before.done_ns:
                    _overlap(before, after)
        _keep_order(versioned, is_fifo=strategy == "mailbox")
    for exchange in exchanges:
        if has_lock and exchange.error == BUSY and (holder := lock_holder(exchange, exchanges)) is not None:
            margin_ns = holder.stay_ns // 10
            locked_ns = max(holder.arrived_ns + margin_ns, min(exchange.arrived_ns, holder.left_ns - margin_ns))
            exchange.arrived_ns = max(exchange.sent_ns, min(locked_ns, exchange.done_ns))
    return sorted(exchanges, key=lambda exchange: exchange.decided_ns)


def _keep_order(versioned: Sequence[Exchange], *, is_fifo: bool) -> None:
    """Put each decision strictly after the decision before it, and with ``is_fifo`` each arrival too.

    Versions are facts, whereas times are rounded and inferred. But no response leaves after the client has got it: the
    order of requests that saw the same version is only a guess, and a crowd would add up the errors of such guesses.
    """
    for before, after in pairwise(versioned):
        after.arrived_ns += max(0, before.decided_ns + 1 - after.decided_ns)
        if is_fifo:
            after.arrived_ns = max(after.arrived_ns, before.arrived_ns + 1)
        after.arrived_ns = min(after.arrived_ns, after.latest_arrival_ns)


def lock_holder(refused: Exchange, exchanges: Sequence[Exchange]) -> Exchange | None:
    """Return the reservation that probably held the row lock when ``refused`` was refused as busy."""
    holders = (
        exchange
        for exchange in exchanges
        if exchange.stay_ns and exchange.invoke["f"] == "reserve" and exchange.point == refused.point
        if exchange.arrived_ns <= refused.done_ns and refused.sent_ns <= exchange.left_ns
    )
    at_ns = refused.arrived_ns
    return min(holders, key=lambda holder: max(holder.arrived_ns - at_ns, at_ns - holder.left_ns), default=None)


def window_holder(refused: Exchange, exchanges: Sequence[Exchange]) -> Exchange | None:
    """Return the latest reservation granted before a refusal, for a window that overlaps the refused window."""
    holders = (
        exchange
        for exchange in exchanges
        if exchange.is_accepted and exchange.point == refused.point and exchange.version <= refused.version
        if exchange.overlaps(refused)
    )
    return max(holders, key=lambda holder: holder.version, default=None)


def _overlap(before: Exchange, after: Exchange) -> None:
    """Move the decision of ``after`` ahead of the commit of ``before``.

    If ``after`` was sent too late, move ``before`` too.
    """
    early_ns = after.queue_ns + before.write_ns // 4
    after.arrived_ns = max(after.sent_ns, min(after.arrived_ns, before.left_ns - early_ns))
    before.arrived_ns = min(
        before.latest_arrival_ns, max(before.arrived_ns, after.arrived_ns + early_ns - before.stay_ns)
    )


def _is_change(exchange: Exchange) -> bool:
    return exchange.is_accepted and exchange.invoke["f"] != "read"


def _gap_ns(before: Exchange, after: Exchange, has_lock: bool) -> int:
    """Return the least time between the arrivals of two requests that were decided in this order."""
    if has_lock and before.invoke["f"] == after.invoke["f"] == "reserve":
        return before.stay_ns + 1
    gap_ns = before.queue_ns + before.decide_ns - after.queue_ns
    if after.write_ns:  # commits are in the order of decisions, too
        gap_ns = max(gap_ns, before.stay_ns - after.stay_ns)
    return gap_ns + 1
