"""Columnar storage of a run's requests and trip stops, at about 80 bytes per request, so that millions fit into
memory.
"""

from array import array
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from enum import IntEnum
from typing import Any

from sim.records.history import FUNCTIONS


def column(typecode: str) -> Any:
    """Return a dataclass field whose default is an empty ``array`` of ``typecode``."""
    return field(default_factory=lambda: array(typecode))


class Outcome(IntEnum):
    """The outcome of a request."""

    ACCEPTED = 0
    """The node executed the request."""
    REFUSED = 1
    """The point's owner refused, for instance because the window is taken. Nothing was done."""
    UNAVAILABLE = 2
    """The node was unreachable, stopping or overloaded. Nothing was done; a retry may succeed."""
    UNKNOWN = 3
    """There was no response, or the response leaves the outcome open."""

    @property
    def word(self) -> str:
        """The outcome's name in reports."""
        return self.name.lower()


def outcome_of(kind: str, status: int | None, error: str | None = None) -> Outcome:
    """Return the outcome of a completion from its ``type``, and its HTTP status and problem type, if it has any."""
    if kind == "ok":
        return Outcome.ACCEPTED
    if kind == "info":
        return Outcome.UNKNOWN
    undecided = status is None or status == 429 or status >= 500 or error == "request-abandoned"
    return Outcome.UNAVAILABLE if undecided else Outcome.REFUSED


@dataclass(frozen=True, slots=True)
class Tally:
    """Number of requests, in total (``offered``) and by outcome."""

    offered: int = 0
    accepted: int = 0
    refused: int = 0
    unavailable: int = 0
    unknown: int = 0

    @classmethod
    def of(cls, counts: Sequence[int]) -> Tally:
        """Return the tally of four counts, in the order of ``Outcome``."""
        accepted, refused, unavailable, unknown = counts
        return cls(sum(counts), accepted, refused, unavailable, unknown)

    @property
    def errors(self) -> int:
        """Number of requests that got no decision."""
        return self.unavailable + self.unknown

    def count(self, outcome: Outcome) -> int:
        """Return the count of one outcome."""
        return (self.accepted, self.refused, self.unavailable, self.unknown)[outcome]


ELSEWHERE = len(Outcome)
"""Outcome of a stop in addition to ``Outcome``: the trip was refused because of another stop."""
NOWHERE = ""
"""Placeholder for the point of a stop that names a place, while the selected point is unknown."""
Wishes = Sequence[Sequence[str]]
"""The candidate points of each stop, best first."""


@dataclass(slots=True)
class Stops:
    """The stops of trips in columns: a row per stop, in the order of the trips' requests.

    ``point`` holds numbers from ``Operations.points``. Every further point that refused the same stop has a separate
    row.
    """

    point: array[int] = column("I")
    stop_outcome: array[int] = column("B")
    """Outcome of each stop: a value of ``Outcome``, or ``ELSEWHERE``."""

    def __len__(self) -> int:
        return len(self.point)

    def ask(self, points: Iterable[int]) -> int:
        """Add the stops of a trip without an outcome; return the row of the first."""
        first = len(self)
        self.point.extend(points)
        self.stop_outcome.extend([Outcome.UNKNOWN] * (len(self.point) - first))
        return first

    def set_outcomes(self, first: int, stops: int, found: Iterable[tuple[int, int]]) -> None:
        """Set the point and outcome of ``stops`` rows from ``first`` on.

        Further entries of ``found`` are appended as new rows.
        """
        for at, (point, stop_outcome) in enumerate(found):
            if at < stops:
                self.point[first + at] = point
                self.stop_outcome[first + at] = stop_outcome
            else:
                self.point.append(point)
                self.stop_outcome.append(stop_outcome)


def wishes_of(asked: Mapping[str, Any]) -> list[list[str]]:
    """Return the points that a trip's stops name in its ``invoke`` line; ``NOWHERE`` for a stop without any."""
    return [_points_of(stop) for stop in asked.get("stops", ())]


def refused_point(wishes: Wishes, response: Mapping[str, Any]) -> str:
    """Return the first candidate point of the stop that a refusal names, or ``NOWHERE`` if the refusal names no
    stop.
    """
    at = response.get("stop")
    return wishes[at][0] if isinstance(at, int) and 0 <= at < len(wishes) else NOWHERE


def stop_outcomes_of(wishes: Wishes, outcome: Outcome, response: Mapping[str, Any]) -> Iterator[tuple[str, int]]:
    """Yield a trip's points and the outcome of each stop; ``response`` is the body that the history recorded.

    A stop's point is the reserved point, or else the stop's first candidate, because owners are asked in the
    candidates' order. The stop named in a refusal was refused by all its candidates.
    """
    if outcome is Outcome.ACCEPTED and response.get("stops"):
        yield from ((stop["point_id"], Outcome.ACCEPTED) for stop in response["stops"])
        return
    failed = response.get("stop")
    for at, points in enumerate(wishes):
        if outcome is Outcome.REFUSED and at == failed:
            yield from ((point, Outcome.REFUSED) for point in points)
        else:
            yield points[0], ELSEWHERE if outcome is Outcome.REFUSED else outcome


def _points_of(stop: Mapping[str, Any]) -> list[str]:
    return [stop["point_id"]] if "point_id" in stop else list(stop.get("any_of") or [NOWHERE])


NO_COMPLETION = "no-completion"
"""The error of a request without a completion in the history."""
TIMEOUTS = frozenset({"timeout", "owner-timeout"})
"""Errors that mean a timeout."""
TOO_MANY = ("point-busy", "node-busy", "too-many-requests")
"""Errors with which a node turns a request away because it has too many."""
BOOKINGS = ("reserve", "trip")
"""Kinds of request that reserve: a window at a point, or windows for all stops of a trip."""
_NOT_DONE = -1
_NO_TIMING = -1
Way = tuple[int, int, int, int]
"""A request's ``Server-Timing`` in microseconds: mailbox, decision, disk, other nodes."""


class Names(dict[str, int]):
    """Numbers names from 0, in order of appearance. ``names[name]`` assigns the next number to a new name."""

    __slots__ = ()

    def __init__(self) -> None:
        super().__init__()

    def __missing__(self, name: str) -> int:
        number = self[name] = len(self)
        return number

    def number(self, name: str) -> int:
        """Return ``names[name]``."""
        return self[name]


@dataclass(slots=True)
class Operations:
    """A run's requests in columns: one row per request, in the order of sending.

    ``function``, ``node``, ``owner``, ``point``, ``error`` and ``vehicle_class`` hold numbers of names; in the last
    three, 0 is the empty name. ``sim.measure.request_table`` selects rows by these columns. Requests with which the
    simulator observes the nodes are left out (``Recorder``). ``queue_us`` to ``forward_us`` come from ``Server-Timing``, and are -1 if the header is missing.
    """

    functions: Names = field(default_factory=Names)
    nodes: Names = field(default_factory=Names)
    points: Names = field(default_factory=Names)
    errors: Names = field(default_factory=Names)
    classes: Names = field(default_factory=Names)
    function: array[int] = column("B")
    node: array[int] = column("I")
    owner: array[int] = column("I")
    """Holds numbers from ``nodes``."""
    is_forwarded: array[int] = column("B")
    point: array[int] = column("I")
    error: array[int] = column("I")
    outcome: array[int] = column("B")
    intended_ns: array[int] = column("q")
    sent_ns: array[int] = column("q")
    done_ns: array[int] = column("q")
    """Time of the completion, or -1 if the request was never completed."""
    completed: array[int] = column("I")
    """The rows that have a completion, in the order of the completions."""
    vehicle: array[int] = column("q")
    """The sender's number: the vehicle's, or else that of the client's process."""
    vehicle_class: array[int] = column("H")
    retried: array[int] = column("B")
    """1 if the request is a retry under the same idempotency key, else 0."""
    queue_us: array[int] = column("i")
    decide_us: array[int] = column("i")
    write_us: array[int] = column("i")
    forward_us: array[int] = column("i")
    stops: Stops = field(default_factory=Stops)
    """Stops of the trips."""
    retry_of: dict[int, int] = field(default_factory=dict)
    """Maps the row of each retry by the original sender to the row of the previous attempt."""
    learned_ns: dict[int, int] = field(default_factory=dict)
    """Maps an undecided row to the time when the driver learned the decision without a further row.

    The driver has then read a pending trip, or has repeated the request while tidying up.
    """
    needed_nodes: dict[int, frozenset[str]] = field(default_factory=dict)
    """Maps the row of a trip to its coordinator and the owners of its stops, and that of a site's request to the owner."""

    def __post_init__(self) -> None:
        for names in (self.classes, self.points, self.errors):
            names.number("")

    def __len__(self) -> int:
        return len(self.function)

    def send(
        self,
        function: str,
        node: str,
        point: str,
        intended_ns: int,
        sent_ns: int,
        class_name: str = "",
        *,
        retried: bool = False,
        owner: str = "",
        is_forwarded: bool = False,
        vehicle: int = 0,
    ) -> int:
        """Add a request without an outcome; return its row. Without ``owner``, the node itself decides."""
        row = len(self.function)
        self.function.append(self.functions[function])
        self.node.append(self.nodes[node])
        self.owner.append(self.nodes[owner or node])
        self.is_forwarded.append(is_forwarded)
        self.point.append(self.points[point])
        self.error.append(self.errors[NO_COMPLETION])
        self.outcome.append(Outcome.UNKNOWN)
        self.intended_ns.append(min(intended_ns, sent_ns))
        self.sent_ns.append(sent_ns)
        self.done_ns.append(_NOT_DONE)
        self.vehicle.append(vehicle)
        self.vehicle_class.append(self.classes[class_name])
        self.retried.append(retried)
        self.queue_us.append(_NO_TIMING)
        self.decide_us.append(_NO_TIMING)
        self.write_us.append(_NO_TIMING)
        self.forward_us.append(_NO_TIMING)
        return row

    def complete(self, row: int, outcome: Outcome, error: str, done_ns: int, way: Way | None = None) -> None:
        """Set the outcome and ``Server-Timing`` of a request."""
        self.outcome[row] = outcome
        self.error[row] = self.errors[error]
        self.done_ns[row] = done_ns
        self.completed.append(row)
        if way is not None:
            for column, us in zip(self._timings, way, strict=True):
                column[row] = us

    def first_due_ns(self, row: int) -> int:
        """Return when the first attempt of a request was due."""
        while row in self.retry_of:
            row = self.retry_of[row]
        return self.intended_ns[row]

    def stop_at(self, wishes: Wishes) -> int:
        """Add the stops of a trip; return the row of the first."""
        return self.stops.ask(self.points[points[0]] for points in wishes)

    def set_stop_outcomes(self, first: int, wishes: Wishes, outcome: Outcome, response: Mapping[str, Any]) -> None:
        """Set the outcomes of a trip's stops; ``response`` is the body that the history recorded."""
        stop_outcomes = (
            (self.points[point], stop_outcome) for point, stop_outcome in stop_outcomes_of(wishes, outcome, response)
        )
        self.stops.set_outcomes(first, len(wishes), stop_outcomes)

    @property
    def _timings(self) -> tuple[array[int], array[int], array[int], array[int]]:
        return self.queue_us, self.decide_us, self.write_us, self.forward_us

    @property
    def kinds(self) -> dict[str, int]:
        """The kinds of requests in the run, with their numbers, in the order in which a vehicle sends them."""
        order = {name: place for place, name in enumerate(FUNCTIONS)}
        numbers = {name: number for number, name in enumerate(self.functions)}
        return dict(sorted(numbers.items(), key=lambda item: order.get(item[0], len(order))))

    def rows_of(self, *functions: str) -> Iterator[int]:
        """Yield the rows of one kind of request, or of several."""
        wanted = {number for name, number in self.kinds.items() if name in functions}
        return (row for row, number in enumerate(self.function) if number in wanted)
