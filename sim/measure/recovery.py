"""Measures from the drivers' responses how long a fault's symptoms outlast the fault.

A symptom is a request without a decision, or a list that is stale or incomplete. A 429 is a sign of load, and no symptom.
"""

from array import array
from bisect import bisect_left, bisect_right, insort
from collections import defaultdict
from math import inf

from sim.history import Json

_QUIET_S = 60
"""Time without a symptom after which a further symptom no longer belongs to the fault."""
_GAP_S_MAX = 10
"""Longest time without evidence that may count towards a recovery. A longer gap would measure the traffic instead."""
_TOO_MANY_REQUESTS = 429


class Symptoms:
    """The times at which requests with and without a symptom were sent, in seconds of the history."""

    def __init__(self) -> None:
        self._symptoms_s = array("d")
        self._lists: defaultdict[str | None, list[tuple[float, bool]]] = defaultdict(list)
        """The time of each list, and whether the list was stale, by the node that was asked."""
        self._decisions_s = array("d")

    def take(self, sent_s: float, completion: Json, *, is_decided: bool) -> None:
        """Add the history's line that completes a driver's request."""
        if completion.get("status") == _TOO_MANY_REQUESTS:
            return
        response = completion.get("value") or {}
        is_stale = bool(response.get("stale") or response.get("missing"))
        if "count" in response:
            insort(self._lists[completion.get("node")], (sent_s, is_stale))
        if is_stale or not is_decided:
            insort(self._symptoms_s, sent_s)
        else:
            insort(self._decisions_s, sent_s)

    def last_s(self, from_s: float, until_s: float) -> float:
        """Return the time of the last symptom of a fault that ended at ``from_s``, or ``from_s`` if there was none."""
        last_s = from_s
        for at_s in self._symptoms_s[bisect_left(self._symptoms_s, from_s) :]:
            if at_s >= min(until_s, last_s + _QUIET_S):
                break
            last_s = at_s
        return last_s

    def proof_s(self, from_s: float) -> float | None:
        """Return the time of the first fresh list from ``from_s`` on, or None if none came soon.

        Each node whose last list was stale must give a fresh list. Where drivers read no lists, as in crowds, a decision
        is the proof.
        """
        fresh_s = []
        of_stale_nodes_s = []
        for lists in self._lists.values():
            following = bisect_right(lists, (from_s, True))
            fresh_s.append(next((at_s for at_s, is_stale in lists[following:] if not is_stale), inf))
            if following and lists[following - 1][1]:
                of_stale_nodes_s.append(fresh_s[-1])
        later_decisions_s = self._decisions_s[bisect_left(self._decisions_s, from_s) :]
        first_s = min(fresh_s or later_decisions_s[:1], default=inf)
        proof_s = max(of_stale_nodes_s, default=first_s)
        return proof_s if proof_s <= from_s + _GAP_S_MAX else None
