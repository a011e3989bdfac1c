"""Measures from the drivers' responses how long a fault's errors outlast the fault.

A symptom is a request without a decision. A 429 is a sign of load, and no symptom.

Symptoms belong to a fault until a minute passes without any. They don't count if they are no more frequent than before
the run's first fault, within chance. The requests that are under way when the next fault begins belong to that fault.
"""

from array import array
from bisect import bisect_left, bisect_right, insort
from math import log, sqrt

from sim.records.history import Json

_QUIET_S = 60
"""Time without a symptom after which a further symptom no longer belongs to the fault."""
_INJECTION_S_MAX = 1
"""How long before its record a fault may break requests. A real crash is recorded when the process is known to have ended."""
_TOO_MANY_REQUESTS = 429
_LOG_LIKELIHOOD_MIN = 5
"""Evidence from which symptoms are more frequent than usual. Chance reaches it about once in a hundred recoveries."""


class Symptoms:
    """When requests were sent, and which requests got no decision, in seconds of the history."""

    def __init__(self) -> None:
        self._sent_s = array("d")
        self._shown_s: list[tuple[float, float]] = []
        """The times at which each request with the symptom was sent and ended."""
        self._usual_share: float | None = None
        """The highest share of requests with the symptom that the time before the first fault makes plausible."""

    def take(self, sent_s: float, completion: Json, *, is_decided: bool) -> None:
        """Add the history's line that completes a driver's request."""
        if completion.get("status") == _TOO_MANY_REQUESTS:
            return
        insort(self._sent_s, sent_s)
        if not is_decided:
            insort(self._shown_s, (sent_s, completion["time_ns"] / 1e9))

    def note_fault(self) -> None:
        """Note that a fault begins. The responses before the first fault show how frequent symptoms usually are."""
        if self._usual_share is None:
            shown = len(self._shown_s)
            self._usual_share = (shown + 2 * sqrt(shown)) / max(1, len(self._sent_s))

    def last_s(self, from_s: float, until_s: float) -> float:
        """Return until when the symptom was more frequent than without faults, or ``from_s`` if it never was."""
        usual_share = self._usual_share or 0.0
        last_s = from_s
        first = bisect_left(self._sent_s, from_s)
        shown = 0
        for at_s, done_s in self._shown_s[bisect_left(self._shown_s, (from_s,)) :]:
            if at_s >= min(until_s, last_s + _QUIET_S):
                break
            if done_s >= until_s - _INJECTION_S_MAX:
                continue
            shown += 1
            following = bisect_right(self._sent_s, at_s)
            if _is_unusual(shown, max(shown, following - first), usual_share):
                last_s = at_s
                first = following
                shown = 0
        return last_s


def _is_unusual(shown: int, sent: int, usual_share: float) -> bool:
    """Whether chance can hardly explain so many symptoms among so many requests: a likelihood-ratio test."""
    share = shown / sent
    if share <= usual_share or not usual_share:
        return share > usual_share
    of_others = (sent - shown) * log((1 - share) / (1 - usual_share)) if share < 1 else 0.0
    return shown * log(share / usual_share) + of_others > _LOG_LIKELIHOOD_MIN
