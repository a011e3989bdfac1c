"""A sequence diagram as data: lanes, steps in order, and bars between steps."""

from dataclasses import dataclass, field, replace


@dataclass(frozen=True, slots=True)
class Lane:
    """The vertical lane of a client or a node in a sequence diagram."""

    name: str
    """A client's letter, or a node's id."""
    is_node: bool
    slots: int = 1
    """Number of requests that the lane shows side by side."""


@dataclass(frozen=True, slots=True)
class Step:
    """A row of a sequence diagram: a message, an event on a single lane, or a heading."""

    text: str
    lanes: list[int]
    """Numbers of the lanes that a message passes.

    An event has a single lane. A heading, or a fault of the network, has no lane.
    """
    kind: str = "event"
    """Kind of step: ``request``, ``response``, ``refusal`` (a response without a decision), ``event``, ``journal``,
    ``fault`` or ``heading``.
    """
    outcome: str = ""
    """Outcome shown by the step: ``accepted``, ``refused``, ``unavailable``, ``unknown``, or empty."""
    label: str = ""
    """A word on the arrow."""
    slot: int = 0
    """Position of the request among the requests shown side by side at the deciding node."""
    at_ms: float | None = None
    """Time since the diagram's first step, or None if only the step's place in the order is known."""
    is_inferred: bool = True
    """Whether the time is inferred. False if the history records the time."""
    is_violation: bool = False
    """Whether this step breaks the promise."""


@dataclass(frozen=True, slots=True)
class Bar:
    """A vertical bar that shows a lane's activity between two steps."""

    kind: str
    """Kind of activity.

    ``client``: waits for a response; ``queue``, ``read``: before the decision; ``write``: until the commit; ``lock``:
    holds the row lock; ``held``: a trip's stop is prepared.
    """
    lane: int
    slot: int
    first: int
    last: int


@dataclass(frozen=True, slots=True)
class BookedWindow:
    """A time window of a double booking. Start and end may be in any common unit of time."""

    words: str
    """Label with the driver and the window's times."""
    start: int
    end: int


@dataclass(frozen=True, slots=True)
class Diagram:
    """A sequence diagram of a race, a trip or a violation."""

    kind: str
    """Subject of the diagram: ``race``, ``trip``, ``story`` for one request, or the promise that a violation breaks, such as ``P1``."""
    title: str
    summary: str
    at_s: float
    """Time of the diagram's first step, in the history's time."""
    lanes: list[Lane]
    steps: list[Step]
    bars: list[Bar]
    windows: list[BookedWindow] = field(default_factory=list)
    """The overlapping windows of a double booking."""


@dataclass(slots=True)
class Draft:
    """Builds a diagram from steps added in any order. Steps with the same time keep the order of adding."""

    lanes: list[Lane]
    windows: list[BookedWindow] = field(default_factory=list)
    _steps: list[tuple[int, Step]] = field(default_factory=list)
    _bars: list[Bar] = field(default_factory=list)

    def lane(self, node: str) -> int:
        """Return the number of a node's lane."""
        return next(at for at, lane in enumerate(self.lanes) if lane.is_node and lane.name == node)

    def add(self, at_ns: int, step: Step, *, has_time: bool = True) -> int:
        """Add a step, and return the step's number for ``bar``.

        Without ``has_time``, ``at_ns`` is used only for sorting.
        """
        self._steps.append((at_ns, replace(step, at_ms=0.0) if has_time else step))
        return len(self._steps) - 1

    def bar(self, kind: str, lane: int, slot: int, first: int, last: int) -> None:
        """Add a bar between two steps."""
        self._bars.append(Bar(kind, lane, slot, first, last))

    def finish(self, kind: str, title: str, summary: str) -> Diagram:
        """Return the diagram, with its steps in order of time."""
        order = sorted(range(len(self._steps)), key=lambda number: self._steps[number][0])
        place = {number: at for at, number in enumerate(order)}
        begin_ns = self._steps[order[0]][0]
        steps = [
            step if step.at_ms is None else replace(step, at_ms=round((at_ns - begin_ns) / 1e6, 3))
            for at_ns, step in (self._steps[number] for number in order)
        ]
        bars = [replace(bar, first=place[bar.first], last=place[bar.last]) for bar in self._bars]
        return Diagram(kind, title, summary, begin_ns / 1e9, self.lanes, steps, bars, self.windows)
