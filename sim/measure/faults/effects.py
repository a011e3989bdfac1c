"""The faults of a run: type, duration, recovery, and the requests and views meanwhile."""

from bisect import bisect_right
from collections import Counter
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from math import inf
from typing import Any

from sim.measure.columns import Operations, Outcome, Tally
from sim.measure.conclusion import Conclusion
from sim.measure.faults.never_decided import NeverDecided, never_decided
from sim.measure.faults.recovery import Symptoms
from sim.measure.faults.takeover_waits import Waiting, waiting
from sim.measure.propagation.lags import Propagation
from sim.scenario.fault_traits import Traits
from sim.scenario.faults import OBSERVED, traits_of
from sim.scenario.quantities import BROKER, VEHICLES
from sim.util.wording import duration


def named(kind: str, node: str | None, *, is_graceful: bool = False) -> str:
    """Return the fault's name: ``crash of server2``, ``pause of the broker``, ``lost messages``."""
    name = "graceful stop" if is_graceful else traits_of(kind).name
    return name if node is None else f"{name} of {node}"


def _hosts_words(parameters: Mapping[str, Any], name_of: Callable[[str], str]) -> str:
    """Return the end of a network fault's name, which says whom the fault affects; empty if it affects all hosts."""
    match parameters:
        case {"hosts": [_, *_] as hosts}:
            return f" of {_first_few(map(name_of, hosts))}"
        case {"from": [*senders], "to": [*receivers]}:
            return f" from {_first_few(map(name_of, senders))} to {_first_few(map(name_of, receivers))}"
        case {"groups": [*groups]}:
            return f" ({_sides([list(map(name_of, group)) for group in groups])})"
    return ""


def _sides(groups: Sequence[Sequence[str]]) -> str:
    """Return the sides of a partition. Nodes may be left out, but the broker and the vehicles are always shown."""
    unlisted = [host for host in _SHARED_HOSTS if not any(host in group for group in groups)]
    sides = []
    for number, group in enumerate([[*groups[0], *unlisted], *groups[1:]]):
        shared = [host for host in _SHARED_HOSTS if host in group]
        nodes = _first_few([host for host in group if host not in shared])
        if shared or number < _NAMES_MAX - 1 or len(groups) <= _NAMES_MAX:
            sides.append(", ".join(filter(None, [nodes, *shared])))
    return " | ".join(sides if len(sides) == len(groups) else [*sides, "…"])


def _first_few(hosts: Iterable[str]) -> str:
    names = list(hosts)
    return ", ".join(names if len(names) <= _NAMES_MAX else [*names[: _NAMES_MAX - 1], "…"])


_REQUEST_S_MAX = 120
"""Longest duration of a request: clients time out after 60 s at most."""
_ROUNDING_S = 1e-6
"""Keeps a recovery that ends exactly with a hole outside that hole."""
_SHARED_HOSTS = (BROKER, VEHICLES)
"""The hosts other than nodes. A partition that doesn't list them has them in its first group."""
_NAMES_MAX = 3
"""Most hosts of a list, and most groups of a partition, in a fault's name. ``Fault.details`` has all."""
_REASONS_MAX = 4
_OF_RECORD = ("state", "missed_moment", "by_hand")
"""Members of a fault's record that are no parameters of the fault."""
_MEMBERS = frozenset({"kind", "node", "at_s", "for_s"})
"""Fault parameters that are reported separately, and so left out of ``Fault.parameters``."""


@dataclass(frozen=True, slots=True)
class Moment:
    """A time in the run."""

    at_s: float
    """Seconds since the run began, in the history's time."""
    civil_ms: int
    """Milliseconds since 1970, in the scenario's time."""


@dataclass(frozen=True, slots=True)
class ViewsMeanwhile:
    """Statistics of the lags from the beginning of a fault until its recovery ends."""

    looked: int
    """Number of lags: one for each change that was missing, and each holder that lacked the change."""
    behind: int
    """Number of lags above 0."""
    worst_ms: float
    """The greatest age that a missing change reached, in the history's time."""
    fresh_after_s: float | None
    """Time from ``mended`` until no view lacked an earlier change or was marked as stale; None if that never happened."""
    has_hole: bool = False
    """Whether the record of versions has a hole in that time, so that an older change may have been missing."""


@dataclass(frozen=True, slots=True)
class Fault(Conclusion):
    """A fault, from its beginning to recovery."""

    kind: str
    node: str | None
    """The affected node, or None for a fault of the broker or the network."""
    for_s: float | None
    """Duration of the fault as given in the scenario."""
    broken: Moment
    mending: Moment | None
    """End of the fault, or None if the fault never ended."""
    mended: Moment | None
    """Time at which the fault was undone. After a restart, the time when the node was ready again."""
    meanwhile: Tally
    """Requests of all kinds that were under way between ``broken`` and ``mended``."""

    reasons: dict[str, int] = field(default_factory=dict)
    """Counts of the errors of the unavailable and unknown requests in ``meanwhile``, most frequent first."""
    views: ViewsMeanwhile | None = None
    """Staleness of views during the fault, or None if no change was missing from any view."""
    parameters: dict[str, Any] = field(default_factory=dict)
    """The fault's parameters in the scenario: ``share``, ``groups``, …"""
    waiting: Waiting | None = None
    """How long a takeover or failover kept drivers waiting. None for other faults."""
    interrupted: int = 0
    """Number of requests that were under way when the fault began, and got no decision."""
    missed_moment: bool = False
    """Whether the fault waited in vain for its ``moment`` or a commit, and began anyway."""
    lingered_s: float | None = 0.0
    """How long after ``mended`` errors came, changes were missing, or peers were stale. None if that is unknown."""
    has_hole: bool = False
    """Whether the record of versions has a hole at the recovery's end, so that the recovery may have lasted longer."""
    by_hand: bool = False
    """Whether somebody who watched the run has ordered the fault."""
    never_decided: NeverDecided | None = None
    """The requests of ``meanwhile`` that no retry got a decision for; None in files of older versions."""
    companies: dict[str, str] = field(default_factory=dict)
    """The name of each node's company, in runs with ``network.companies``."""

    @property
    def traits(self) -> Traits:
        """The words and the effects of the fault's kind."""
        return traits_of(self.kind)

    @property
    def is_observed(self) -> bool:
        """Whether the run only saw the fault, between the last response before it (``broken``) and the first after it."""
        return self.kind == OBSERVED

    @property
    def is_graceful(self) -> bool:
        """Whether the node was stopped in order. A scenario writes such a stop as a ``crash`` with ``graceful``."""
        return bool(self.parameters.get("graceful"))

    @property
    def is_outage(self) -> bool:
        """Whether the run caused the fault, and no standby served meanwhile."""
        return not self.is_observed and not self.traits.needs_standbys

    @property
    def mended_s(self) -> float:
        """The history's time at which the fault was undone; infinite if it never was."""
        return inf if self.mended is None else self.mended.at_s

    @property
    def lasted_s(self) -> float | None:
        """Time from the beginning of the fault to recovery, or None if there was no recovery."""
        return None if self.mended is None else self.mended.at_s - self.broken.at_s

    @property
    def recovery_s(self) -> float | None:
        """Time from the end of the fault to recovery, or None if there was no recovery, or none was measured."""
        if self.mending is None or self.mended is None or self.lingered_s is None:
            return None
        return self.lingered_s + (self.mended.at_s - self.mending.at_s)

    @property
    def recovery_words(self) -> str:
        """``recovery_s`` in words, or why there is no such time. A fault that outlasted the run had no chance to recover."""
        if self.recovery_s is None:
            return "never" if self.mending and not self.mended else "not measured"
        return f"at least {duration(self.recovery_s)}" if self.has_hole else duration(self.recovery_s)

    @property
    def words(self) -> str:
        """The fault's name: ``crash of server2``, ``pause of the broker (by hand)``, ``lost messages of server1``."""
        name = named(self.kind, self.node and self.name_of(self.node), is_graceful=self.is_graceful)
        return name + _hosts_words(self.parameters, self.name_of) + (" (by hand)" if self.by_hand else "")

    def name_of(self, host: str) -> str:
        """Return a host's name, with its company if it has one: ``server2 (Aurora)``."""
        return f"{host} ({self.companies[host]})" if host in self.companies else host

    @property
    def details(self) -> str:
        """The fault's parameters in words (``20 % of all messages``); empty if there are none."""
        try:
            return self.traits.details(self.parameters)
        except KeyError, TypeError, ValueError:  # another version's history, or one that was changed by hand
            return ""

    def touches(self, node_id: str) -> bool:
        """Whether the fault affects ``node_id``, or something that all nodes share."""
        if self.node is not None:
            return self.node == node_id
        return not self._hosts or node_id in self._hosts

    def breaks(self, node_id: str) -> bool:
        """Whether the fault breaks ``node_id``, so that requests about that node's points are no bystanders.

        A fault breaks the node that it names, or the nodes whose links it names. A partition breaks the nodes that it
        separates from the vehicles, and a failover breaks all nodes. A fault of the broker, of gossip or of all links
        breaks no node.
        """
        if groups := self.parameters.get("groups"):
            sides = {host: number for number, group in enumerate(groups) for host in group}
            return sides.get(node_id, 0) != sides.get(VEHICLES, 0)
        keeps_all_down = self.traits.keeps_down and self.node is None
        return keeps_all_down or node_id in (self.node, *self._hosts)

    @property
    def _hosts(self) -> list[str]:
        """The hosts whose links the fault names."""
        lists = [self.parameters.get(name) for name in ("hosts", "from", "to")]
        return [host for group in lists if isinstance(group, list) for host in group]

    def ends_while_down(self, faults: Sequence[Fault]) -> bool:
        """Whether another of the run's ``faults`` kept the fault's node down when the fault was mended."""
        if self.node is None or self.mended is None:
            return False
        return any(
            other.traits.keeps_down
            and other.touches(self.node)
            and other.broken.at_s <= self.mended.at_s < other.mended_s
            for other in faults
        )


def with_own_recovery(faults: Sequence[Fault]) -> list[Fault]:
    """Return the faults that the run caused, except those whose node recovers only from another, longer fault."""
    return [fault for fault in faults if not fault.is_observed and not fault.ends_while_down(faults)]


class Faults:
    """Collects faults from the history's lines."""

    def __init__(self) -> None:
        self._found: list[dict[str, Any]] = []
        self.symptoms = Symptoms()

    def add(self, kind: str, node: str | None, at_ns: int, civil_ms: int, value: Mapping[str, Any]) -> None:
        """Process a ``nemesis`` line. Raises ``ValueError`` if the line ends a fault that hasn't begun."""
        state = value["state"]
        moment = Moment(at_ns / 1e9, civil_ms)
        parameters = {name: member for name, member in value.items() if name not in _OF_RECORD}
        if state == "broken":
            self.symptoms.note_fault()
            fault = {"kind": kind, "node": node, "for_s": value.get("for_s"), "mending": None, "mended": None}
            fault["missed_moment"] = "missed_moment" in value
            fault["by_hand"] = "by_hand" in value
            self._found.append(fault | {"broken": moment, "parameters": parameters})
            return
        if state not in {"mending", "mended"}:
            raise ValueError(f"a fault's state is broken, mending or mended, not {state!r}")
        for fault in self._found:
            same = (fault["kind"], fault["node"], fault["parameters"]) == (kind, node, parameters)
            if same and fault[state] is None:
                fault[state] = moment
                return
        raise ValueError(f"{named(kind, node)}: is {state}, but was not broken")

    def add_observed(self, node: str, after: Moment, before: Moment, epoch: int) -> None:
        """Add a restart that the run has observed between two moments."""
        fault = {"kind": OBSERVED, "node": node, "for_s": None, "broken": after, "mending": None, "mended": before}
        self._found.append(fault | {"parameters": {"epoch": epoch}})
        self._found.sort(key=lambda found: found["broken"].at_s)

    def longest_recovery_s(self, propagation: Propagation) -> float | None:
        """Return the longest recovery time of the scenario's faults; None if there was no fault, or one has no such time."""
        times_s = [fault.recovery_s for fault in with_own_recovery(self.with_recoveries(propagation))]
        known_s = [time_s for time_s in times_s if time_s is not None]
        return max(known_s, default=None) if known_s == times_s else None

    def with_recoveries(self, propagation: Propagation) -> list[Fault]:
        """Return the faults so far, each with its recovery."""
        faults = self.without_requests()
        found = []
        for fault in faults:
            lingered_s = self._lingered_s(fault, faults, propagation)
            end_s = fault.mended_s + (lingered_s or 0.0) + _ROUNDING_S
            found.append(replace(fault, lingered_s=lingered_s, has_hole=bool(propagation.holes_in(end_s, end_s))))
        return found

    def _lingered_s(self, fault: Fault, faults: Sequence[Fault], propagation: Propagation) -> float | None:
        """Return how long errors, missing changes and stale marks outlasted a mended fault, at most until the next fault.

        None if they never ended, or if an overlapping fault may be their cause.
        """
        if fault.mended is None or fault.ends_while_down(faults):
            return None
        mended_s = fault.mended_s
        next_s = _next_start_s(fault, faults)
        last_error_s = self.symptoms.last_s(mended_s, next_s)
        settled_s = propagation.settled_s(mended_s)
        overlapping = [other for other in faults if other.broken.at_s <= mended_s < other.mended_s]
        if any(last_error_s > mended_s or settled_s >= other.mended_s for other in overlapping):
            return 0.0 if fault.traits.starts_process else None
        end_s = min(next_s, max(last_error_s, settled_s))
        return None if end_s == inf else end_s - mended_s

    def without_requests(self) -> list[Fault]:
        """Return the faults so far, without counting the requests during each."""
        return [Fault(**fault, meanwhile=Tally()) for fault in self._found]

    def rows_meanwhile(self, operations: Operations) -> set[int]:
        """Return the requests that were under way during any fault."""
        return {row for fault in self._found for row in _rows_meanwhile(fault, operations)}

    def with_requests(self, operations: Operations, propagation: Propagation) -> list[Fault]:
        """Return the faults in order of time, each with the requests and views meanwhile."""
        faults = self.with_recoveries(propagation)
        return [
            replace(
                recovered,
                parameters=_more(fault),
                meanwhile=_meanwhile(fault, operations),
                reasons=_reasons(fault, operations),
                views=_views(recovered, faults, propagation),
                waiting=_waiting(fault, operations),
                interrupted=_interrupted(fault, operations),
                never_decided=never_decided(operations, _rows_meanwhile(fault, operations)),
            )
            for fault, recovered in zip(self._found, faults, strict=True)
        ]


def _next_start_s(fault: Fault, faults: Sequence[Fault]) -> float:
    """Return when the first fault after a fault's end begins; infinite if none does."""
    return min((other.broken.at_s for other in faults if other.broken.at_s > fault.mended_s), default=inf)


def _more(fault: Mapping[str, Any]) -> dict[str, Any]:
    """Return the fault's parameters other than ``_MEMBERS``."""
    return {name: parameter for name, parameter in fault["parameters"].items() if name not in _MEMBERS}


def _reasons(fault: Mapping[str, Any], operations: Operations) -> dict[str, int]:
    names = list(operations.errors)
    counts = Counter[int]()
    for row in _rows_meanwhile(fault, operations):
        if operations.outcome[row] in (Outcome.UNAVAILABLE, Outcome.UNKNOWN):
            counts[operations.error[row]] += 1
    return {names[error] or "no error named": count for error, count in counts.most_common(_REASONS_MAX)}


def _interrupted(fault: Mapping[str, Any], operations: Operations) -> int:
    begin_ns = round(fault["broken"].at_s * 1e9)
    sent_before = (row for row in _rows_meanwhile(fault, operations) if operations.sent_ns[row] <= begin_ns)
    return sum(operations.outcome[row] in (Outcome.UNAVAILABLE, Outcome.UNKNOWN) for row in sent_before)


def _waiting(fault: Mapping[str, Any], operations: Operations) -> Waiting | None:
    if not traits_of(fault["kind"]).needs_standbys:
        return None
    return waiting(operations, _rows_meanwhile(fault, operations), fault["node"], round(fault["broken"].at_s * 1e9))


def _views(fault: Fault, faults: Sequence[Fault], propagation: Propagation) -> ViewsMeanwhile | None:
    settled_s = propagation.settled_s(fault.mended_s)
    period_s = fault.broken.at_s, min(settled_s, _next_start_s(fault, faults))
    ages_ms = propagation.ages_ms(*period_s)
    has_hole = bool(propagation.holes_in(*period_s))
    if not ages_ms and not has_hole:
        return None
    behind = len(ages_ms) - ages_ms.count(0)
    fresh_after_s = None if settled_s == inf else settled_s - fault.mended_s
    return ViewsMeanwhile(len(ages_ms), behind, max(ages_ms, default=0.0), fresh_after_s, has_hole)


def _rows_meanwhile(fault: Mapping[str, Any], operations: Operations) -> Iterator[int]:
    """Yield the requests that were in flight during the fault."""
    begin_ns = round(fault["broken"].at_s * 1e9)
    sent_ns = operations.sent_ns
    done_ns = operations.done_ns
    first = bisect_right(sent_ns, begin_ns - _REQUEST_S_MAX * 10**9)
    mended: Moment | None = fault["mended"]
    last = len(operations) if mended is None else bisect_right(sent_ns, round(mended.at_s * 1e9))
    return (row for row in range(first, last) if done_ns[row] < 0 or done_ns[row] >= begin_ns)


def _meanwhile(fault: Mapping[str, Any], operations: Operations) -> Tally:
    counts = [0, 0, 0, 0]
    for row in _rows_meanwhile(fault, operations):
        counts[operations.outcome[row]] += 1
    return Tally.of(counts)
