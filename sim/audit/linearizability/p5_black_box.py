"""P5, second method: searches for an order of reserve and cancel requests that explains their responses, without versions.

Windows that don't overlap, not even through others, are independent, so a point's requests fall into small groups that are
searched separately (``sim.audit.linearizability.p5_search``). Other changes of windows (sessions, moves, no-shows, clients outside the run) aren't
modelled: a group is searched up to the first of them.
"""

from collections import Counter, defaultdict
from collections.abc import Iterator
from dataclasses import dataclass, field, replace
from math import inf

from sim.audit.linearizability.p5_search import Call, Kind, search
from sim.audit.point_model import PointLog
from sim.audit.reading.audit_input import AuditInput
from sim.audit.reading.rows import Event, ReservationRow
from sim.audit.requests import Request
from sim.audit.verdicts import Findings


@dataclass(slots=True)
class Group:
    """The requests to reserve or cancel windows of a point that overlap, directly or through others."""

    point_id: str
    requests: list[Request] = field(default_factory=list)
    """The group's requests, in order of first attempt."""
    made: dict[str, ReservationRow] = field(default_factory=dict)
    """The reservations that the requests made according to the journal, by idempotency key."""
    released: set[str] = field(default_factory=set)
    """Reservations that drivers cancelled, according to the journal."""
    changed: float = inf
    """The line of the history before which only the group's requests can have changed the group's windows."""

    def limit(self, count: int) -> float:
        """Return the line before which at most ``count`` of these requests were made that may have taken effect."""
        acting = [request for request in self.requests if request.may_have_acted]
        return self.changed if len(acting) <= count else min(self.changed, acting[count].first_index)


@dataclass(slots=True)
class _Extent:
    """The largest extent of a window, and its reservation."""

    start_ms: int
    end_ms: int
    request: Request | None
    row: ReservationRow | None


class _CausedEvents:
    """A point's events, with the requests that may have caused each."""

    def __init__(self, audit_input: AuditInput, log: PointLog) -> None:
        self.log = log
        self.callers: dict[int, list[Request]] = {}
        self.since: dict[int, int] = {}
        """Earliest line of the history at which each event can have happened, by the event's ``seq``.

        Before this line, the event or an earlier event had not been requested yet.
        """
        self.of_reservation: dict[str, list[Event]] = defaultdict(list)
        line = -1
        for event in log.events:
            callers = self.callers[event.seq] = audit_input.callers_of(event)
            if callers:
                line = max(line, min(request.first_index for request in callers))
            self.since[event.seq] = line
            self.of_reservation[event.data.get("reservation_id", "")].append(event)


def overlap_groups(audit_input: AuditInput) -> Iterator[Group]:
    """Yield the groups of every point, in the order of their windows."""
    by_point: dict[str, list[Request]] = defaultdict(list)
    trespasses = {request.first_index for request in audit_input.callers.trespassers}
    for request in audit_input.requests:
        first = request.attempts[0]
        if request.is_reuse or request.first_index in trespasses:
            continue  # it must have no effect, which other checks verify
        if first.lets_node_choose or request.is_outlived:
            continue  # its reservation counts as one of a client outside the run
        if first.f in ("reserve", "cancel") and first.point is not None:
            by_point[first.point].append(request)
    for point_id, requests in by_point.items():
        log = audit_input.logs.get(point_id)
        if log is not None:
            yield from _groups(audit_input, _CausedEvents(audit_input, log), requests)


def _groups(audit_input: AuditInput, events: _CausedEvents, requests: list[Request]) -> Iterator[Group]:
    extents = [extent for request in requests if (extent := _asked(request)) is not None]
    extents += [_held(row, events.of_reservation[row.id]) for row in events.log.final.reservations.values()]
    extents.sort(key=lambda extent: extent.start_ms)
    cancels: dict[str, list[Request]] = defaultdict(list)
    for request in requests:
        if request.attempts[0].f == "cancel":
            cancels[request.attempts[0].subject or ""].append(request)
    together: list[_Extent] = []
    until_ms = -inf
    for extent in extents:
        if together and extent.start_ms >= until_ms:
            yield _group(audit_input, events, together, cancels)
            together = []
        together.append(extent)
        until_ms = max(until_ms, extent.end_ms)
    if together:
        yield _group(audit_input, events, together, cancels)


def _held(row: ReservationRow, events: list[Event]) -> _Extent:
    """Return the extent of all windows that a reservation has had."""
    if all(event.type != "reservation.moved" for event in events):
        return _Extent(row.start_ms, row.end_ms, None, row)
    start_ms = min(event.data.get("start_ms", row.start_ms) for event in events)
    return _Extent(start_ms, max(event.data.get("end_ms", row.end_ms) for event in events), None, row)


def _asked(request: Request) -> _Extent | None:
    """Return the requested or granted window; None if there is none."""
    first = request.attempts[0]
    if first.f != "reserve":
        return None
    windows = [
        (times.get("start_ms"), times.get("end_ms"))
        for times in (first.asked, *(d.response for d in request.decisions))
    ]
    known = [(start, end) for start, end in windows if type(start) is int and type(end) is int and start < end]
    if not known:
        return None
    return _Extent(min(start for start, _ in known), max(end for _, end in known), request, None)


def _group(
    audit_input: AuditInput, events: _CausedEvents, together: list[_Extent], cancels: dict[str, list[Request]]
) -> Group:
    group = Group(events.log.point_id)
    requests: dict[int, Request] = {}
    names: dict[str, None] = {}
    for extent in together:
        if extent.request is not None:
            requests[extent.request.first_index] = extent.request
            names |= {decision.response["id"]: None for decision in extent.request.decisions if decision.is_ok}
        if extent.row is not None:
            names[extent.row.id] = None
            for maker in _take_row(audit_input, events, group, extent.row):
                requests[maker.first_index] = maker
    for name in names:
        requests |= {request.first_index: request for request in cancels.get(name, ())}
    group.requests = [requests[line] for line in sorted(requests)]
    for request in group.requests:
        if _is_unknowable(request):
            group.changed = min(group.changed, request.first_index)
    return group


def _take_row(audit_input: AuditInput, events: _CausedEvents, group: Group, row: ReservationRow) -> list[Request]:
    """Add the journal's facts about a reservation to the group; return the requests that may have made the
    reservation.
    """
    kept = audit_input.reservations.get(row.id)
    key = None if kept is None else kept.idempotency_key
    makers: list[Request] = []
    for event in events.of_reservation[row.id]:
        callers = events.callers[event.seq]
        if event.type == "reservation.reserved" and key is not None and _are(callers, "reserve"):
            group.made[key] = row._replace(start_ms=event.data["start_ms"], end_ms=event.data["end_ms"])
            makers = callers
        elif event.type == "reservation.released" and event.data["reason"] == "driver" and _are(callers, "cancel"):
            group.released.add(row.id)
        else:
            group.changed = min(group.changed, events.since[event.seq])
    return makers


def _are(callers: list[Request], f: str) -> bool:
    firsts = [request.attempts[0] for request in callers]
    is_any_outlived = any(request.is_outlived for request in callers)
    return bool(firsts) and not is_any_outlived and all(first.f == f and not first.lets_node_choose for first in firsts)


def _is_unknowable(request: Request) -> bool:
    """Whether nothing shows the outcome of a request that may have taken effect."""
    if request.decisions:
        decision = request.decisions[0]
        return decision.outcome == "ok" and not decision.is_ok
    return request.key is None and request.may_have_acted


@dataclass(frozen=True, slots=True)
class Tried:
    """A call and its request."""

    request: Request
    kind: Kind
    start: int
    end: int | None
    """Line of the response. None: the call may have had no effect, or an effect only after the searched part."""
    start_ms: int = 0
    end_ms: int = 0
    reservation_id: str = ""

    def overlaps(self, other: Tried) -> bool:
        """Whether the windows overlap."""
        return self.start_ms < other.end_ms and other.start_ms < self.end_ms


def calls_of(group: Group, before: float) -> list[Tried]:
    """Return the calls made before the line ``before``. Later responses count as missing."""
    calls: list[Tried] = []
    reserved: set[str] = set()
    for request in group.requests:
        if request.first_index >= before:
            break
        f = request.attempts[0].f
        tried = _reserve(group, request, before) if f == "reserve" else _cancel(group, request, before)
        if tried is None or (tried.kind is Kind.CANCEL and tried.reservation_id not in reserved):
            continue
        if tried.kind is Kind.RESERVE:
            reserved.add(tried.reservation_id)
        calls.append(tried)
    return calls


def _reserve(group: Group, request: Request, before: float) -> Tried | None:
    """Return the call, or None if it reserved nothing and its refusal is about something else than windows."""
    start = request.first_index
    if not request.decisions:
        row = group.made.get(request.key or "")
        if row is None or not request.may_have_acted:
            return None
        return Tried(request, Kind.RESERVE, start, None, row.start_ms, row.end_ms, row.id)
    decision = request.decisions[0]
    end = _end(request, before)
    if decision.is_ok:
        response = decision.response
        return Tried(request, Kind.RESERVE, start, end, response["start_ms"], response["end_ms"], response["id"])
    asked = request.attempts[0].asked
    start_ms = asked.get("start_ms")
    end_ms = asked.get("end_ms")
    if decision.error != "window-taken" or end is None or start_ms is None or end_ms is None:
        return None
    return Tried(request, Kind.REFUSED, start, end, start_ms, end_ms)


def _cancel(group: Group, request: Request, before: float) -> Tried | None:
    """Return the call, or None if it cancelled nothing."""
    name = request.attempts[0].subject or ""
    if request.decisions:
        decision = request.decisions[0]
        if not decision.is_ok or decision.response["status"] != "CANCELED":
            return None
    elif name not in group.released or not request.may_have_acted:
        return None
    return Tried(request, Kind.CANCEL, request.first_index, _end(request, before), reservation_id=name)


def _end(request: Request, before: float) -> int | None:
    end = request.decisions[0].latest_index if request.decisions else None
    return end if end is not None and end < before else None


_CALLS_MAX = 64
"""Maximum number of calls searched per group, because the search may take exponential time.

The search takes the first requests that may have taken effect, and as many refusals, evenly chosen. A refusal changes
nothing, so any refusal may be left out.
"""
_STEPS_MAX = 5_000
"""Maximum steps per search, about a microsecond each. Beyond the maximum, the result is unknown."""
_STEPS_PER_REQUEST = 8
"""Steps of all searches per request of the run, so that the audit's time grows linearly."""
_STEPS_LEAST = 50_000
_SEARCHED = "searched"
_SHOWN = 12
"""Number of requests shown with a violation."""


def check_black_box(audit_input: AuditInput, findings: Findings) -> None:
    """Search the groups of every point, small ones first, until the steps are used up."""
    skipped: Counter[str] = Counter()
    tried: list[tuple[int, int, Group, list[Tried]]] = []
    for number, group in enumerate(overlap_groups(audit_input)):
        calls = _thinned(calls_of(group, group.limit(_CALLS_MAX)))
        if len(calls) > 1:
            tried.append((len(calls), number, group, calls))
        elif len(group.requests) > 1:
            skipped["other events may have changed its windows first"] += 1
    steps_left = max(_STEPS_LEAST, _STEPS_PER_REQUEST * len(audit_input.requests))
    searched = 0
    for size, _, group, calls in sorted(tried, key=lambda entry: entry[:2]):
        if steps_left <= 0:
            skipped["too many steps in total"] += 1
            continue
        explained, steps = search(_with_masks(calls), min(_STEPS_MAX, steps_left))
        steps_left -= steps
        if explained is None:
            skipped["too many steps"] += 1
            continue
        searched += 1
        findings.checked += size
        if not explained:
            _report(group, calls, findings)
    findings.tally("black box", skipped + Counter({_SEARCHED: searched}), _note)


def _thinned(calls: list[Tried]) -> list[Tried]:
    """Remove refusals evenly until there are few enough."""
    refused = sum(tried.kind is Kind.REFUSED for tried in calls)
    if refused <= _CALLS_MAX:
        return calls
    kept: list[Tried] = []
    met = 0
    for tried in calls:
        if tried.kind is Kind.REFUSED:
            met += 1
            if met * _CALLS_MAX // refused == (met - 1) * _CALLS_MAX // refused:
                continue
        kept.append(tried)
    return kept


def _until(calls: list[Tried], line: int) -> list[Tried]:
    """Return the calls made before a line. Later responses count as missing."""
    made = [tried for tried in calls if tried.start < line]
    known = [replace(tried, end=tried.end if tried.end is not None and tried.end < line else None) for tried in made]
    return [tried for tried in known if tried.kind is not Kind.REFUSED or tried.end is not None]


def _note(groups: Counter[str]) -> str:
    """Return how many groups were searched, and how many were skipped for each reason."""
    searched = groups[_SEARCHED]
    skipped = {reason: count for reason, count in groups.items() if reason != _SEARCHED}
    reasons = "".join(f", {count} skipped: {reason}" for reason, count in sorted(skipped.items()))
    return f"black box: {searched} {'group' if searched == 1 else 'groups'} of overlapping windows searched{reasons}"


def _with_masks(calls: list[Tried]) -> list[Call]:
    """Return the calls for the search, each with a bit mask of the calls that affect its outcome."""
    number = {tried.reservation_id: at for at, tried in enumerate(calls) if tried.kind is Kind.RESERVE}
    found = []
    for at, tried in enumerate(calls):
        mask = 0
        if tried.kind is Kind.CANCEL:
            mask = 1 << number[tried.reservation_id]
        else:
            for other_at, other in enumerate(calls):
                if other_at != at and other.kind is Kind.RESERVE and tried.overlaps(other):
                    mask |= 1 << other_at
        found.append(Call(tried.kind, tried.start, tried.end, mask))
    return found


def _report(group: Group, calls: list[Tried], findings: Findings) -> None:
    """Report the first response that no order explains, by binary search over the time up to which calls are considered."""
    ends = sorted(tried.end for tried in calls if tried.end is not None)
    low = 0
    high = len(ends) - 1
    while low < high:
        middle = (low + high) // 2
        explained, _ = search(_with_masks(_until(calls, ends[middle] + 1)), _STEPS_MAX)
        low, high = (low, middle) if explained is False else (middle + 1, high)
    cut = ends[low]
    (unexplained,) = (tried for tried in calls if tried.end == cut)
    before = [tried for tried in calls if tried.start < cut and tried is not unexplained]
    about = {unexplained.reservation_id} | {tried.reservation_id for tried in before if tried.overlaps(unexplained)}
    shown: list[Request] = [tried.request for tried in before if tried.reservation_id in about - {""}]
    response = unexplained.request.decisions[0]
    message = (
        f"no order of {len(calls)} requests for overlapping windows explains why the request in history {unexplained.start} "
        f"got {response.error or 'ok'} in history {cut}, even if versions are ignored"
    )
    operations = [request.attempts[-1] for request in shown[-_SHOWN:]] + [response]
    findings.violated("black-box", group.point_id, message, operations=operations)
