"""Bugs in the rules and the mailbox of one charging point: windows, no-shows, bills, permissions, backpressure."""

from collections.abc import Callable, Sequence
from dataclasses import replace
from typing import TYPE_CHECKING, Any, NamedTuple

from sim.studies.planted_bugs.planting import planted_bug

if TYPE_CHECKING:
    from nodes.actors.mailbox import Backpressure, Mailbox
    from nodes.actors.point_actor import PointActor
    from nodes.actors.timers import PointTimers
    from nodes.domain.calendar import Calendar, Entry, Window
    from nodes.domain.commands import Cancel, Command
    from nodes.domain.decide import Decision
    from nodes.domain.events import Event
    from nodes.domain.point import Point
    from nodes.domain.refusals import MeterWentBack
    from nodes.domain.reservation import Reservation
    from nodes.domain.session import Session
    from nodes.errors import RecargaError
    from nodes.requests.actions import Query
    from nodes.responses.response import PointVersion, Response
    from nodes.util.supervisor import Supervisor
    from nodes.util.trusted_clock import TrustedClock


def _next_free_one_ms_early(
    original: Callable[..., Window], calendar: Calendar, from_ms: int, length_ms: int
) -> Window:
    window = original(calendar, from_ms, length_ms)
    return window if window.start_ms == from_ms else window._replace(start_ms=window.start_ms - 1)


def _next_start_one_ms_early(original: Callable[..., int | None], calendar: Calendar, from_ms: int) -> int | None:
    """Return the next window's start, counting a window that overlaps by one millisecond, to prevent extensions
    over it.
    """
    return original(calendar, from_ms - 1)


def _add_overlapping(
    original: Callable[..., None], calendar: Calendar, start_ms: int, end_ms: int, reservation_id: str
) -> None:
    """Add a window that overlaps others.

    The other windows are shortened meanwhile, to pass the original's assertion.
    """
    nodes = [calendar._root]
    overlapping = []
    while nodes:
        if (node := nodes.pop()) is not None:
            nodes += [node.left, node.right]
            if node.entry.start_ms < end_ms and start_ms < node.entry.end_ms:
                overlapping.append((node, node.entry))
    for node, entry in overlapping:
        is_before = entry.start_ms < start_ms
        node.entry = entry._replace(end_ms=start_ms) if is_before else entry._replace(start_ms=end_ms)
    original(calendar, start_ms, end_ms, reservation_id)
    for node, entry in overlapping:
        node.entry = entry


def _from_overlapping(
    original: Callable[..., Calendar], calendar_type: type[Calendar], entries: Sequence[Entry]
) -> Calendar:
    """Accept overlapping windows after a restart; the original asserts that there are none."""
    calendar = original(calendar_type, ())
    for entry in entries:
        calendar.add(*entry)
    return calendar


@planted_bug(
    "nodes.domain.calendar:Calendar.conflict",
    "P1",
    budget_seeds=20,
    also={
        "nodes.domain.calendar:Calendar.next_free": _next_free_one_ms_early,
        "nodes.domain.calendar:Calendar.next_start": _next_start_one_ms_early,
        "nodes.domain.calendar:Calendar.from_sorted": _from_overlapping,
        "nodes.domain.calendar:Calendar.add": _add_overlapping,
    },
)
def overlap_by_one_ms(
    original: Callable[..., Entry | None], calendar: Calendar, start_ms: int, end_ms: int
) -> Entry | None:
    """The overlap test and the search for free time treat a window's last millisecond as free. Reported as
    ``overlap-in-journal``.
    """
    return original(calendar, start_ms + 1, end_ms - 1)


def _decide_at_any_time(original: Callable[..., Decision], point: Point, command: Command, now_ms: int) -> Decision:
    """Pass the assertion that a point's time does not run backwards."""
    point.updated_ms = min(point.updated_ms, now_ms)
    return original(point, command, now_ms)


@planted_bug(
    "nodes.domain.decide:point_time_ms",
    "P1",
    budget_seeds=100,
    scenario=("clock_jump",),
    also={"nodes.domain.decide:decide": _decide_at_any_time},
)
def clock_that_went_back_believed(original: Callable[..., int], point: Point, clock_ms: int) -> int:
    """A point acts at the clock's time although the clock was set back, so time that was used and released is sold
    again.

    Reported as ``overlap-in-table``.
    """
    return clock_ms


@planted_bug("nodes.util.trusted_clock:TrustedClock._compare", "P8", budget_seeds=30, scenario=("clock_jump",))
def clock_leap_believed(
    original: Callable[..., int], self: TrustedClock, machine_ms: int, expected_ms: int, passed_s: float
) -> int:
    """A node follows its machine's clock wherever the clock leaps, without a doubt, and ends all bookings that are over by then.

    Reported as ``ended-early``.
    """
    return machine_ms


@planted_bug("nodes.actors.node_actor:NodeActor._restore", "P8", budget_seeds=20, scenario=("crash",))
def restart_excuses_nobody(original: Callable[..., None], node_actor: Any, recovered: Any, now_ms: int) -> None:
    """A driver who came while the node was down is a no-show. Reported as ``fee-for-outage``."""
    original(node_actor, recovered, now_ms)
    for point in recovered.points.values():
        point.restored_ms = 0


@planted_bug(
    "nodes.util.trusted_clock:TrustedClock.note_gap",
    "P8",
    budget_seeds=10,
    scenario=("pause",),
    faults=({"kind": "pause", "node": "server1", "at_s": 1_500, "for_s": 280},),
)
def freeze_excuses_nobody(original: Callable[..., None], clock: TrustedClock) -> None:
    """A driver who came while the node was frozen is a no-show. Reported as ``fee-for-outage``."""


@planted_bug(
    "nodes.actors.point_actor:PointActor.note_leap",
    "P8",
    budget_seeds=10,
    scenario=("clock_jump",),
    faults=({"kind": "clock_jump", "node": "server1", "at_s": 60, "for_s": 1_800, "by_s": 172_800},),
)
def point_stays_in_future(original: Callable[..., None], actor: Any, by_ms: int, to_ms: int) -> None:
    """A point keeps a wrong clock's time after the correction, and refuses every window as past.

    Reported as ``last-booking-refused``.
    """
    if by_ms >= 0:
        original(actor, by_ms, to_ms)


class _OldCopy(NamedTuple):
    """The outdated response that ``read_from_old_copy`` gives to reads of a point."""

    response: Response
    point: Point
    """The point is kept alive here, so that no other point gets its ``id()``."""


_CHANGES_PER_COPY = 8
_old_copies: dict[int, _OldCopy] = {}
"""The last copy of each point, by ``id()`` of the point."""


def _apply_and_copy(
    original: Callable[..., tuple[Any, ...]], point: Point, event: Event, at_ms: int, key: str | None = None
) -> tuple[Any, ...]:
    """Apply an event as usual, and at every eighth change store the response that a read of the point would get now."""
    from nodes.responses.record_json import encode
    from nodes.responses.response import Response

    changed = original(point, event, at_ms, key)
    if point.seq % _CHANGES_PER_COPY == 1:
        response = Response(200, encode(point, at_ms), (point.epoch, point.seq))
        _old_copies[id(point)] = _OldCopy(response, point)
    return changed


# This bug replaces two functions: ``_apply_and_copy`` makes the copies, and ``read_from_old_copy`` answers from them.
@planted_bug(
    "nodes.actors.responses:query_response",
    "P5",
    budget_seeds=20,
    also={"nodes.domain.apply:apply_event": _apply_and_copy},
)
def read_from_old_copy(
    original: Callable[..., Response],
    query: Query,
    point: Point,
    subject: Reservation | Session | None,
    version: PointVersion,
    now_ms: int,
) -> Response:
    """Reads of a point return a copy that is renewed only every eight changes. Reported as ``real-time``."""
    from nodes.requests.actions import ReadPoint

    old_copy = _old_copies.get(id(point))
    if isinstance(query, ReadPoint) and old_copy is not None:
        return old_copy.response
    return original(query, point, subject, version, now_ms)


@planted_bug("nodes.domain.reservation_rules:may_cancel", "P5", budget_seeds=50, scenario=("nuisance_per_hour",))
def anybody_cancels(original: Callable[..., bool], command: Cancel, reservation: Reservation) -> bool:
    """Any driver can cancel any other driver's reservation. Reported as ``trespass-allowed``."""
    return True


@planted_bug("nodes.domain.point:Point.no_show_ms", "P8", budget_seeds=20)
def no_show_kept(original: Callable[..., int], point: Point, reservation: Reservation) -> int:
    """A no-show keeps the point until the window's end, whatever the terms say.

    Reported as ``no-show-held`` and ``no-show-leaked``.
    """
    return reservation.end_ms


@planted_bug("nodes.domain.point:Point.is_excused", "P8", budget_seeds=50, scenario=("operator_acts_per_hour",))
def repair_forgotten(original: Callable[..., bool], point: Point, reservation: Reservation) -> bool:
    """A driver who couldn't charge at a faulty point counts as a no-show if the point works again before the
    reservation is released.

    Reported as ``no-show-blamed``.
    """
    return point.out_of_service is not None


@planted_bug("nodes.domain.reservation_rules:extended_end_ms", "P8", budget_seeds=20)
def extended_again(original: Callable[..., int], point: Point, reservation: Reservation, now_ms: int) -> int:
    """Every window is extended again and again, even a window with a fixed end. Reported as ``window-stretched``."""
    return original(point, replace(reservation, extended=False), now_ms)


@planted_bug("nodes.actors.timers:PointTimers._arm", "P8", budget_seeds=20)
def earlier_alarm_not_set(original: Callable[..., None], timers: PointTimers) -> None:
    """A new, earlier deadline does not reset the running timer, so the deadline's point is woken too late.

    Reported as ``no-show-held``, ``ended-late`` and ``no-show-leaked``.
    """
    if timers._timer is None:
        original(timers)


@planted_bug("nodes.domain.amounts:cost_minor", "P9", budget_seeds=20)
def cost_off_by_one(original: Callable[..., int], energy_wh: int, price_per_kwh_minor: int) -> int:
    """Every session costs one cent too much. Reported as ``cost``."""
    return original(energy_wh, price_per_kwh_minor) + 1


@planted_bug("nodes.domain.charging_rules:with_reading", "P9", budget_seeds=20)
def tolerance_billed(
    original: Callable[..., Session | MeterWentBack], session: Session, reading_wh: int, until_ms: int
) -> Session | MeterWentBack:
    """Sessions are billed 5 % more energy than the meter reported, which the tolerance for nominal power allows.
    Reported as ``not-reported``.
    """
    return original(session, reading_wh * 105 // 100, until_ms)


@planted_bug("nodes.domain.decide:decide", "P9", budget_seeds=20, scenario=("operator_acts_per_hour",))
def billed_at_todays_price(original: Callable[..., Decision], point: Point, command: Command, now_ms: int) -> Decision:
    """A session under a reservation costs the point's price at the session's start instead of the reserved price.

    Reported as ``price-differs``.
    """
    from nodes.domain.events import SessionStarted
    from nodes.domain.refusals import Refusal

    decision = original(point, command, now_ms)
    if isinstance(decision, Refusal):
        return decision
    price = point.spec.price_per_kwh_minor
    return [
        replace(event, price_per_kwh_minor=price) if isinstance(event, SessionStarted) else event for event in decision
    ]


@planted_bug(
    "nodes.actors.mailbox:Mailbox.__init__",
    "P10",
    budget_seeds=50,
    scenario=("mailbox_capacity",),
    settings={"virtual": {"limits": {"mailbox_capacity": 1}, "crowds_per_hour": 15, "crowd_size": 10, "fsync_ms": 50}},
)
def mailbox_unbounded(
    original: Callable[..., None],
    mailbox: Mailbox[Any],
    handle: Callable[[Any], None],
    backpressure: Backpressure,
    call_soon: Callable[[Callable[[], None]], object],
    capacity: int,
    burst: int,
    supervisor: Supervisor,
) -> None:
    """A point's mailbox accepts every request, however many requests are waiting. Reported as ``over-bound``."""
    original(mailbox, handle, backpressure, call_soon, capacity=2**62, burst=burst, supervisor=supervisor)


@planted_bug("nodes.responses.problems:error_response", "P10", budget_seeds=20)
def retry_after_missing(original: Callable[..., Response], error: RecargaError) -> Response:
    """Requests that are rejected because a point, a node or an owner is overloaded or unreachable get no
    ``Retry-After``. Reported as ``retry-after``.
    """
    return replace(original(error), retry_after_s=None)


@planted_bug("nodes.actors.point_actor:PointActor.wake", "mailbox", budget_seeds=3)
def written_outside_mailbox(original: Callable[..., None], actor: PointActor) -> None:
    """A timer notes its time in the point itself, instead of leaving all changes to the tick in the mailbox.

    Reported as ``updated_ms``.
    """
    actor.point.updated_ms = max(actor.point.updated_ms, actor._context.clock.now_ms())
    original(actor)
