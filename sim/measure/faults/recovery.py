"""Measures from the drivers' responses how long a fault's symptoms outlast the fault.

A symptom is a request without a decision, or a list that is stale or incomplete. A 429 is a sign of load, and no symptom.

Symptoms belong to a fault until a minute passes without any. They don't count if they are no more frequent than before
the run's first fault, within chance. After a restart, the recovery ends when the node is ready, or with the last
symptom. After other faults, it ends when each node with stale lists has given a fresh list, or with the next decision
if no driver reads lists. A recovery ends at the latest when the next fault begins, and the requests that are under way
then belong to the next fault.
"""

from array import array
from bisect import bisect_left, bisect_right, insort
from collections import defaultdict
from math import inf, log, sqrt

from sim.records.history import Json

_QUIET_S = 60
"""Time without a symptom after which a further symptom no longer belongs to the fault."""
_GAP_S_MAX = 10
"""Longest time without evidence that may count towards a recovery. A longer gap would measure the traffic instead."""
_INJECTION_S_MAX = 1
"""How long before its record a fault may break requests. A real crash is recorded when the process is known to have ended."""
_TOO_MANY_REQUESTS = 429
_STALE_SHARE_MIN = 0.005
"""Share of stale lists that is usual in a run with many lists, where a ping or a repair sometimes overtakes the gossip."""
_LOG_LIKELIHOOD_MIN = 5
"""Evidence from which symptoms are more frequent than usual. Chance reaches it about once in a hundred recoveries."""


class _Symptom:
    """One kind of symptom: when the requests that could show it were sent, and when the requests that did."""

    def __init__(self, usual_share_min: float = 0.0) -> None:
        self._usual_share_min = usual_share_min
        self._sent_s = array("d")
        self._shown_s: list[tuple[float, float]] = []
        """The times at which each request with the symptom was sent and ended."""
        self._usual_share: float | None = None
        """The highest share of requests with the symptom that the time before the first fault makes plausible."""

    def take(self, sent_s: float, done_s: float, *, is_shown: bool) -> None:
        insort(self._sent_s, sent_s)
        if is_shown:
            insort(self._shown_s, (sent_s, done_s))

    def note_fault(self) -> None:
        if self._usual_share is None:
            shown = len(self._shown_s)
            self._usual_share = (shown + 2 * sqrt(shown)) / max(1, len(self._sent_s))

    def last_s(self, from_s: float, until_s: float) -> float:
        """Return until when the symptom was more frequent than without faults, or ``from_s`` if it never was."""
        expects_one = self._usual_share_min * len(self._sent_s) >= 1
        usual_share = max(self._usual_share or 0.0, self._usual_share_min if expects_one else 0.0)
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


class Symptoms:
    """The times at which requests with and without a symptom were sent, in seconds of the history."""

    def __init__(self) -> None:
        self._errors = _Symptom()
        self._stale_lists = _Symptom(_STALE_SHARE_MIN)
        self._lists: defaultdict[str | None, list[tuple[float, bool]]] = defaultdict(list)
        """The time of each list, and whether the list was stale, by the node that was asked."""
        self._decisions_s = array("d")

    def take(self, sent_s: float, completion: Json, *, is_decided: bool) -> None:
        """Add the history's line that completes a driver's request."""
        if completion.get("status") == _TOO_MANY_REQUESTS:
            return
        response = completion.get("value") or {}
        is_stale = bool(response.get("stale") or response.get("missing"))
        done_s = completion["time_ns"] / 1e9
        self._errors.take(sent_s, done_s, is_shown=not is_decided)
        if is_stale or "count" in response:
            self._stale_lists.take(sent_s, done_s, is_shown=is_stale)
        if "count" in response:
            insort(self._lists[completion.get("node")], (sent_s, is_stale))
        if is_decided and not is_stale:
            insort(self._decisions_s, sent_s)

    def note_fault(self) -> None:
        """Note that a fault begins. The responses before the first fault show how frequent symptoms usually are."""
        self._errors.note_fault()
        self._stale_lists.note_fault()

    def last_s(self, from_s: float, until_s: float) -> float:
        """Return the time of the last symptom of a fault that ended at ``from_s``, or ``from_s`` if there was none."""
        return max(self._errors.last_s(from_s, until_s), self._stale_lists.last_s(from_s, until_s))

    def proof_s(self, from_s: float, until_s: float) -> float | None:
        """Return the time of the first fresh list from ``from_s`` on, at most ``until_s``; None if that isn't soon.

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
        proof_s = min(until_s, max(of_stale_nodes_s, default=first_s))
        return proof_s if proof_s <= from_s + _GAP_S_MAX else None
