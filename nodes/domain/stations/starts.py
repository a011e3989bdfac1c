"""Tells a station's wrong clock from a delayed message (docs/explanation/clocks.md, *A station's clock*).

A message's *lag* is its arrival minus its timestamp. The *shift* is the lag that the node takes for the clock's error.

A start is *live* if it can't be from a backlog. While a backlog may be under way, a late start is live only if the
station has shown the same lag before, for at least 45 seconds. A status on the present connection that has the shift as
its lag *proves* the shift. For a backlog without such proof, the node keeps a shift that no boot or right time has
contradicted, and doubts the time. Without such a shift, the node doubts the time only if the clock was wrong lately.
"""

from collections import deque
from enum import Enum, auto

RIGHT_MS = 60_000
"""Tolerance of a station's clock: a smaller error or step is ignored."""
JITTER_MS = 2_000
"""Tolerated variation of a steady lag. Most stations write whole seconds."""
_LASTING_MS = 45_000
"""How long a lag must stand to count as proof. Even a slow link delivers the messages of a backlog closer together."""


class StartKind(Enum):
    """What the node knows about the time of a transaction's start."""

    ON_TIME = auto()
    """The start is live, and its time fits the shift."""
    MEASURES_CLOCK = auto()
    """The start is live, and its lag becomes the shift."""
    UNEXPLAINED = auto()
    """The start is out of time, but may only be delayed. Its time is believed, and doubted."""
    BACKLOG = auto()
    """The start may have waited in the station, and the shift is proven to hold still."""
    UNPROVEN_BACKLOG = auto()
    """The start may have waited in the station, and nothing proves a shift."""


def kind_of_start(
    lag_ms: int, shift_ms: int, waited_ms: float | None, *, may_be_backlog: bool, is_shift_proven: bool
) -> StartKind:
    """Return the kind of a start. ``waited_ms`` is the time since the node has permitted the start, if it has."""
    if may_be_backlog:
        return StartKind.BACKLOG if is_shift_proven else StartKind.UNPROVEN_BACKLOG
    if is_on_time(lag_ms - shift_ms, waited_ms):
        return StartKind.ON_TIME
    if waited_ms is not None or shift_ms:
        return StartKind.MEASURES_CLOCK
    return StartKind.UNEXPLAINED


def is_on_time(age_ms: int, waited_ms: float | None) -> bool:
    """Whether a start is dated between its permission and its arrival."""
    return -RIGHT_MS <= age_ms <= (waited_ms or 0) + RIGHT_MS


class Lags:
    """The recent lags of a station's messages. Messages that arrive together prove nothing, however well they agree."""

    def __init__(self) -> None:
        self._lasting_ms: deque[int] = deque(maxlen=3)
        self._lag_ms: int | None = None
        self._since_ms = 0

    def has_lasted(self, now_ms: int) -> bool:
        """Whether the last lag has stood for a while, so that the next message doesn't arrive together with it."""
        return now_ms - self._since_ms >= _LASTING_MS

    def add(self, lag_ms: int, now_ms: int) -> bool:
        """Note a message's lag. Return whether the lag is *steady*: it has stood for a while before, uncontradicted."""
        has_lasted = self.has_lasted(now_ms)
        if self._lag_ms is not None and has_lasted:
            self._lasting_ms.append(self._lag_ms)
        if self._lag_ms is None or has_lasted or abs(lag_ms - self._lag_ms) > JITTER_MS:
            self._lag_ms = lag_ms
            self._since_ms = now_ms
        return any(abs(lag_ms - lasting_ms) <= JITTER_MS for lasting_ms in self._lasting_ms)
