"""A sequence diagram as data: lanes, steps in order, and bars between steps."""

from dataclasses import dataclass, field, replace


@dataclass(frozen=True, slots=True)
class Lane:
    """A client or a node."""

    name: str
    """A client's letter, or a node's id."""
    is_node: bool
    slots: int = 1
    """Requests that it shows side by side."""


@dataclass(frozen=True, slots=True)
class Step:
    """A row: a message, an event on one lane, or a heading."""

    text: str
    lanes: list[int]
    """Numbers of the lanes that a message passes; one: an event there; none: a heading, or a fault of the network."""
    kind: str = "event"
    """``request``, ``response``, ``refusal`` (a response without a decision), ``event``,
    ``journal``, ``fault`` or ``heading``."""
    outcome: str = ""
    """``accepted``, ``refused``, ``unavailable``, ``unknown``, or empty."""
    label: str = ""
    """A word on the arrow."""
    slot: int = 0
    """Which of the requests at the node that decides."""
    at_ms: float | None = None
    """Since the diagram's first step; None: only its place in the order is known."""
    is_inferred: bool = True
    """False: the history has this time."""
    is_violation: bool = False
    """Whether this step breaks the promise."""


@dataclass(frozen=True, slots=True)
class Bar:
    """What a lane does from one step to another."""

    kind: str
    """``client``: waits for a response; ``queue``, ``read``: before the decision; ``write``: until the commit; ``lock``:
    holds the row lock; ``held``: a trip's stop is prepared."""
    lane: int
    slot: int
    first: int
    last: int


@dataclass(frozen=True, slots=True)
class BookedWindow:
    """A time window of a double booking. Its ends are in any one unit of time."""

    words: str
    """The driver, and the window's times."""
    start: int
    end: int


@dataclass(frozen=True, slots=True)
class Diagram:
    """A race, a trip or a violation."""

    kind: str
    """``race``, ``trip``, or the promise that a violation breaks: ``P1``."""
    title: str
    summary: str
    at_s: float
    """Of its first step, in the history's time."""
    lanes: list[Lane]
    steps: list[Step]
    bars: list[Bar]
    windows: list[BookedWindow] = field(default_factory=list)
    """The overlapping windows of a double booking."""


@dataclass(slots=True)
class Draft:
    """Collects steps in any order. Those at the same time keep the order in which they were added."""

    lanes: list[Lane]
    windows: list[BookedWindow] = field(default_factory=list)
    _steps: list[tuple[int, Step]] = field(default_factory=list)
    _bars: list[Bar] = field(default_factory=list)

    def lane(self, node: str) -> int:
        """Return the number of a node's lane."""
        return next(at for at, lane in enumerate(self.lanes) if lane.is_node and lane.name == node)

    def add(self, at_ns: int, step: Step, *, has_time: bool = True) -> int:
        """Add a step; return its number for ``bar``. Without ``has_time``, ``at_ns`` only sorts it."""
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
