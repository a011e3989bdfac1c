"""Answers a request for any point: chooses a point and asks its mailbox, or stores a refusal or a waiting entry.

Choosing a point changes nothing. Every attempt goes to the chosen point's mailbox under the caller's idempotency key,
and the mailbox looks the key up again. So at most one of several repeated requests takes effect, whichever points they
have chosen.

If the chosen point has been taken meanwhile, its refusal isn't stored, and the node chooses again.
"""

from collections.abc import Callable

from nodes.actors.node_actor import NodeActor
from nodes.domain.calendar import Window
from nodes.domain.commands import ReserveAny
from nodes.domain.decide import decide, point_time_ms
from nodes.domain.frozen import replaced
from nodes.domain.point import Point
from nodes.domain.refusals import AlreadyBooked, NoPointFits, Refusal, UnknownPoint
from nodes.domain.waiting.entry import asked_window
from nodes.domain.waiting.line import DRIVER_ENTRIES_MAX, ENTRIES_MAX
from nodes.domain.waiting.rules import TAKEN, suits
from nodes.errors import DeadlineExceeded
from nodes.features.site_power.registry import SiteRegistry
from nodes.features.waiting.entries import Entries
from nodes.ports import Clock
from nodes.requests.actions import ReadPoint
from nodes.requests.request import Request
from nodes.responses.problem_types import PROBLEM_TYPES
from nodes.responses.problems import PRECONDITION_INVALID, problem, refusal_answer
from nodes.responses.record_json import json_bytes
from nodes.responses.response import Response

DEFAULT_WAIT_MS = 4 * 3_600_000
"""Default waiting time of an entry that asks for a duration: half a working day."""
Refusals = list[tuple[Point, Refusal]]


def unknown_place(site_id: str | None, point_id: str | None) -> Response:
    """Return the problem that a site or a point doesn't exist."""
    if point_id is not None:
        return refusal_answer(UnknownPoint(point_id), None)
    return problem(PROBLEM_TYPES["unknown-site"], f"there is no site {site_id}")


class Chooser:
    """Executes ``ReserveAny``."""

    def __init__(
        self,
        node_actor: NodeActor,
        clock: Clock,
        sites: SiteRegistry,
        entries: Entries,
        check_driver: Callable[[str], None],
    ) -> None:
        """Create the chooser. ``check_driver`` raises if a driver is blocked."""
        self._node_actor = node_actor
        self._clock = clock
        self._sites = sites
        self._entries = entries
        self._check_driver = check_driver
        self._attempts: list[tuple[str, Window]] = []
        """The point and window of each attempt in progress.

        Without this list, all requests of a rush would try each point in turn.
        """

    async def respond(self, request: Request) -> Response:
        """Respond to a request, when the response is durable. Raises ``RequestError`` or ``StoreError``."""
        wish = request.action
        assert isinstance(wish, ReserveAny)
        if request.if_match is not None:
            return problem(PRECONDITION_INVALID, "expected no If-Match with site_id or wait")
        node_actor = self._node_actor
        deadline_s = self._clock.monotonic_s() + node_actor.config.limits.wait_ms(request.timeout_ms) / 1000
        with node_actor.count_request():
            while (response := await node_actor.stored_response(request)) is None:
                if request.is_given_up:
                    return await node_actor.abandon(request)
                left_ms = int(1000 * (deadline_s - self._clock.monotonic_s()))
                if left_ms < 1:
                    raise DeadlineExceeded("other requests took each point that was chosen", started=False)
                self._check_driver(wish.driver_id)  # again, so that no entry is made after a block has cancelled them
                if (response := await self._try_once(replaced(request, timeout_ms=left_ms), wish)) is not None:
                    break
            return response

    async def _try_once(self, request: Request, wish: ReserveAny) -> Response | None:
        """Make one attempt, and return the response; None: choose again.

        There is no ``await`` between finding that nothing is free and storing that answer.
        """
        # 1. Only points that have applied what is due, and so served the line, show what is free.
        points = self._points_of(wish)
        if points is None:
            return unknown_place(wish.site_id, wish.point_id)
        now_ms = self._clock.now_ms()
        actors = (self._node_actor.actors[point.id] for point in points)
        if due := [actor for actor in actors if actor.is_due(point_time_ms(actor.point, now_ms))]:
            for actor in due:
                actor.wake()
            await self._node_actor.handle(Request(due[-1].point.id, ReadPoint(), timeout_ms=request.timeout_ms))
            return None

        # 2. If nothing is free, that is the response.
        window = asked_window(wish.start_ms, wish.end_ms, wish.duration_s, now_ms)
        chosen = self._choose(points, wish, window, now_ms)
        if not isinstance(chosen, Point):
            return await self._node_actor.store_response(request, self._refuse_or_wait(wish, chosen, window, now_ms))

        # 3. Otherwise the point decides. Another request may have been quicker.
        attempt = chosen.id, window
        self._attempts.append(attempt)
        try:
            response = await self._node_actor.handle(replaced(request, point_id=chosen.id, part_of=request.fingerprint))
        finally:
            self._attempts.remove(attempt)
        return response if response.status < 400 else None

    def _points_of(self, wish: ReserveAny) -> list[Point] | None:
        """Return the points of the site or the one point, in the order of preference; None if there is no such place."""
        if wish.point_id is not None:
            point = self._node_actor.point(wish.point_id)
            return None if point is None else [point]
        site = self._sites.get(wish.site_id or "")
        if site is None:
            return None
        catalog = self._node_actor.tariffs

        def preference(point: Point) -> tuple[bool, bool, bool, bool]:
            is_for_others = not catalog.admits(point.id, wish.driver_id)
            is_shared = point.id not in catalog.kept_for
            return is_for_others, not point.is_working, point.id != wish.preferred_point_id, is_shared

        return sorted(filter(None, (self._node_actor.point(wired.point_id) for wired in site.points)), key=preference)

    def _choose(self, points: list[Point], wish: ReserveAny, window: Window, now_ms: int) -> Point | Refusals:
        """Return the first point that fits, or else the refusals of all suitable points.

        A point that works and isn't about to be taken is preferred.
        """
        contested = {point_id for point_id, other in self._attempts if other.overlaps(window)}
        refusals: Refusals = []
        fitting: list[Point] = []
        for point in points:
            if not suits(point, wish):
                continue
            decision = decide(point, wish, point_time_ms(point, now_ms))
            if isinstance(decision, Refusal):
                refusals.append((point, decision))
            elif point.id in contested or not point.is_working:
                fitting.append(point)
            else:
                return point
        return fitting[0] if fitting else refusals

    def _refuse_or_wait(self, wish: ReserveAny, refusals: Refusals, window: Window, now_ms: int) -> Response:
        """Return the response to a request that no point fits. A request that may wait gets a waiting entry."""
        reasons = [refusal for _, refusal in refusals]
        booked = [reason for reason in reasons if isinstance(reason, AlreadyBooked)]
        taken = [reason for reason in reasons if isinstance(reason, TAKEN)]
        if booked or not taken:
            return refusal_answer([*booked, *reasons, NoPointFits()][0], None)
        until_ms = _wait_until_ms(wish, window, now_ms)
        if until_ms <= now_ms:
            return _not_free(wish, taken[0])
        line = self._entries.line
        is_full = len(line.entries) >= ENTRIES_MAX or len(line.of_driver(wish.driver_id)) >= DRIVER_ENTRIES_MAX
        if is_full and wish.instead_of is None:
            detail = f"a driver has at most {DRIVER_ENTRIES_MAX} waiting entries, and a node {ENTRIES_MAX:,}"
            return problem(PROBLEM_TYPES["line-full"], detail)
        entry = self._entries.add(wish, until_ms)
        for point, refusal in refusals:
            if not isinstance(refusal, TAKEN):  # it may fit later without a change of the point, which needs a timer
                self._node_actor.actors[point.id].reprice()
        return Response(202, json_bytes(self._entries.shown(entry)), location=f"/v1/waiting/{entry.id}")


def _not_free(wish: ReserveAny, refusal: Refusal) -> Response:
    """Return the refusal for a driver who doesn't want to wait, or whose time to wait has passed."""
    if wish.point_id is not None:
        return refusal_answer(refusal, None)
    detail = f"no point of {wish.site_id} is free for all of that time"
    if wish.wait:
        detail += ", and wait_until_ms has passed; its default is the window's middle"
    return problem(PROBLEM_TYPES["site-full"], detail)


def _wait_until_ms(wish: ReserveAny, window: Window, now_ms: int) -> int:
    """Return when waiting would end: now, if the driver doesn't wait."""
    if not wish.wait:
        return now_ms
    if wish.duration_s is not None:
        return now_ms + DEFAULT_WAIT_MS if wish.wait_until_ms is None else wish.wait_until_ms
    if wish.wait_until_ms is None:
        return (window.start_ms + window.end_ms) // 2
    return min(wish.wait_until_ms, window.end_ms)
