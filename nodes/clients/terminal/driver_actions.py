"""Actions of the terminal application for drivers: dialogs, API calls, and messages about the results."""

import asyncio
from collections.abc import Awaitable, Callable
from typing import Any

from nodes.clients.api import Network
from nodes.clients.descriptions import cancellation_text, outcome_text, price_of
from nodes.clients.errors import OUTCOME_NONE, ClientError, Problem, TemporaryFailure, Unreachable
from nodes.clients.input import driver_of
from nodes.clients.objects import Entry, Point, Reservation, ReservationChanged, Session
from nodes.clients.output import Localizer, plain
from nodes.clients.terminal.base_app import BaseApp
from nodes.clients.terminal.booking_screen import BookingScreen, WindowRequest
from nodes.clients.terminal.charge_screen import ChargeScreen
from nodes.clients.terminal.forms import ConfirmScreen
from nodes.clients.terminal.panes import TripPane
from nodes.clients.terminal.state import STOPS_MAX, AppState
from nodes.clients.times import local_time, next_minute_ms, now_ms
from nodes.clients.waiting_api import Waiting, any_point_like
from nodes.requests.actions import StopWish

_DEFAULT_DURATION = "30m"
_DEFAULT_CHARGE = "2h"
"""Suggested duration of a charge without a reservation."""
_DRIVE_MS = 1_800_000
"""Suggested time between two stops of a trip."""
_ALMOST_A_DAY_MS = 86_340_000
"""Furthest time ahead that is shown without a date. A time of day alone means the next occurrence."""
_IDENTITY_RETRY_S = 1.0
"""Pause between attempts to read the identity, each of which retries until the client's deadline."""


class Actions:
    """Base class of actions, with helpers for dialogs and API calls.

    The coroutines wait for the user, and so run in workers.
    """

    def __init__(self, app: BaseApp) -> None:
        self._app = app
        self._localizer = app.localizer
        self._state = app.state

    async def choose(self, question: str, *answers: tuple[str, str]) -> str | None:
        """Ask the user to choose between answers (value, label) and *No*. Return the value; None: the dialog was closed."""
        no = ("no", self._localizer("no"))
        return await self._app.push_screen_wait(ConfirmScreen(question, (*answers, no)))

    async def is_confirmed(self, question: str) -> bool:
        """Ask the user a yes-no question."""
        return await self.choose(question, ("yes", self._localizer("yes"))) == "yes"

    async def call[T](self, request: Awaitable[T]) -> T | None:
        """Return the result of an API call. On failure, show the error, refresh the state and return None."""
        try:
            return await request
        except ClientError as error:
            self._app.show_error(error)
            if isinstance(error, (Problem, Unreachable)):
                self._app.live.refresh_soon()
            return None

    def _has_driver(self) -> bool:
        """Whether the driver is known; shows a message if not."""
        if not self._state.driver_id:
            self._app.show_message(self._localizer("no_driver"), is_error=True)
        return bool(self._state.driver_id)


class DriverActions(Actions):
    """A driver's actions: reserve, charge, cancel, plan trips.

    Public methods start a dialog or a worker, and return at once.
    """

    def __init__(self, app: BaseApp) -> None:
        super().__init__(app)
        self._network = app.network

    def reserve(self, point: Point) -> None:
        """Ask for a window, and reserve the window or join the waiting line."""

        async def send(request: WindowRequest) -> Reservation | Entry:
            place = any_point_like(point) if request.is_any else {"point_id": point.id}
            window = {"duration_s": request.length_ms // 1000}
            if request.start_ms is not None:
                window = {"start_ms": request.start_ms, "end_ms": request.start_ms + request.length_ms}
            api = Waiting(self._network)
            return await api.reserve(place, self._state.driver_id, wait=request.wait, key=request.key, **window)

        def done(booking: Reservation | Entry | None) -> None:
            if booking is None:
                return
            if isinstance(booking, Entry):
                self._state.entries[booking.id] = booking
                text = outcome_text(booking, self._localizer, now_ms())
            else:
                self._state.reservations[booking.id] = booking
                name = self._point_name(booking.point_id)
                price = price_of(booking, self._localizer)
                text = self._localizer("confirmed", point=name, window=self._window(booking), price=price)
            self._app.show_message(text)
            self._app.show("mine", "points")
            self._app.live.refresh_soon(booking.point_id or point.id)

        if self._has_driver():
            title = self._localizer("ask.reserve", point=plain(point.name))
            label = self._localizer("key.reserve")
            start = _input_text(point.next_free.start_ms, self._localizer)
            is_at_home = self._state.is_at_home(point)
            screen = BookingScreen(
                title,
                label,
                self._localizer,
                start,
                _DEFAULT_DURATION,
                send,
                zone_name=point.local_zone,
                site_name=point.site_name if is_at_home else None,
                may_wait=is_at_home,
            )
            self._app.push_screen(screen, done)

    def charge(self, what: Point | Reservation) -> None:
        """Start a charging session after confirmation, and show its progress. Without a reservation, ask for how long."""
        if not self._has_driver():
            return
        held = what if isinstance(what, Reservation) else self._state.startable(what, now_ms())
        if held is not None:
            self._app.run_worker(self._charge(held), group="act")
        elif isinstance(what, Point):
            self._walk_in(what)

    def _walk_in(self, point: Point) -> None:
        async def send(request: WindowRequest) -> Session:
            duration_s = request.length_ms // 1000
            return await self._network.plug_in(
                point.id, self._state.driver_id, duration_s=duration_s, key=request.key, if_version=0
            )

        def done(session: Session | None) -> None:
            if session is not None:
                self._show_started(session)

        title = self._localizer("ask.charge", point=plain(point.name))
        label = self._localizer("key.charge")
        screen = BookingScreen(title, label, self._localizer, None, _DEFAULT_CHARGE, send, zone_name=point.local_zone)
        self._app.push_screen(screen, done)

    async def _charge(self, held: Reservation) -> None:
        if not await self.is_confirmed(self._localizer("ask.charge", point=self._point_name(held.point_id))):
            return
        seen_version = held.version if held.status == "RESERVED" else None  # a running charge is only shown again
        session = await self.call(self._network.start(held.id, self._state.driver_id, if_version=seen_version))
        if session is not None:
            self._show_started(session)

    def _show_started(self, session: Session) -> None:
        self._state.sessions[session.id] = session
        self._app.show("mine")
        self.watch(session)

    def watch(self, session: Session) -> None:
        """Show the progress of a charging session."""
        title = self._localizer("charging_at", point=self._point_name(session.point_id))
        screen = ChargeScreen(session, title, self._network, self._app.quick, self._localizer)
        self._app.push_screen(screen, lambda _: self._app.live.refresh_soon(session.point_id))

    def cancel(self, reservation: Reservation) -> None:
        """Cancel a reservation, or the reservation's whole trip, after confirmation."""
        self._app.run_worker(self._cancel(reservation), group="act")

    async def _cancel(self, reservation: Reservation) -> None:
        """Ask, and cancel what was shown. If somebody has changed that meanwhile, show the change and ask again."""
        try:
            await self._ask_and_cancel(reservation)
        except ClientError as error:
            self._app.show_error(error)
            if isinstance(error, ReservationChanged):
                self._state.reservations[error.present.id] = error.present
                if error.present.status == "RESERVED":
                    await self._cancel(error.present)
        self._app.show("mine", "points")
        self._app.live.refresh_soon(reservation.point_id)

    async def _ask_and_cancel(self, reservation: Reservation) -> None:
        stops = [stop for stop in self._state.reservations.values() if stop.trip_id == reservation.trip_id]
        what = f"{self._point_name(reservation.point_id)}, {self._window(reservation)}"
        answers = [("yes", self._localizer("yes"))]
        question = self._localizer("ask.cancel", what=what)
        if reservation.trip_id is not None:
            late = (stop for stop in stops if _is_too_late_to_cancel(stop))
            question += "".join(
                f"\n{self._localizer('stop_too_late', point=self._point_name(stop.point_id))}" for stop in late
            )
            answers = [("yes", self._localizer("only_this")), ("trip", self._localizer("whole_trip"))]
        answer = await self.choose(question, *answers)
        driver_id = self._state.driver_id or None
        if answer == "trip" and reservation.trip_id is not None:
            planned = (await self._network.trip(reservation.trip_id)).stops  # has the stops of owners that are down
            seen = {stop.id: stop for stop in (*planned, *stops)}
            result = await self._network.cancel_trip(reservation.trip_id, driver_id, seen=seen.values())
            text = cancellation_text(result, self._localizer, now_ms())
            self._app.show_message(text, is_error=bool(result.kept or result.pending))
        elif answer == "yes":
            self._state.reservations[reservation.id] = await self._network.cancel(reservation, driver_id)
            self._app.show_message(self._localizer("cancelled", what=what))

    # the trip's draft

    def add_stop(self, point: Point) -> None:
        """Ask for a window, and add a stop with this window to the trip."""
        draft = self._state.draft
        if len(draft.stops) >= STOPS_MAX:
            return

        async def make_stop(request: WindowRequest) -> StopWish:
            start_ms = now_ms() if request.start_ms is None else request.start_ms
            return StopWish(start_ms, start_ms + request.length_ms, (point.id,))

        def done(stop: StopWish | None) -> None:
            if stop is not None:
                self.change_draft(lambda: draft.add(stop))
                number = draft.stops.index(stop) + 1
                window = self._localizer.window(stop.start_ms, stop.end_ms, now_ms(), point.local_zone)
                text = self._localizer("added", n=number, point=plain(point.name), window=window)
                self._app.show_message(text)

        start_ms = draft.stops[-1].end_ms + _DRIVE_MS if draft.stops else point.next_free.start_ms
        title = self._localizer("ask.stop", point=plain(point.name))
        start = _input_text(start_ms, self._localizer)
        label = self._localizer("key.add")
        screen = BookingScreen(
            title, label, self._localizer, start, _DEFAULT_DURATION, make_stop, zone_name=point.local_zone
        )
        self._app.push_screen(screen, done)

    def change_draft(self, change: Callable[[], Any]) -> None:
        """Change the trip's draft and clear the message about the last attempt."""
        change()
        self._app.query_one(TripPane).set_message("")
        self._show_trip()

    def accept_offer(self) -> None:
        """Move the failed stop to the next free window."""
        offer = self._state.draft.offer
        if offer is not None and self._state.draft.accept_offer():
            text = self._localizer("moved", window=self._localizer.span(*offer, now_ms()))
            self._app.query_one(TripPane).set_message(text)
            self._show_trip()

    def plan(self) -> None:
        """Reserve all stops of the trip, or none."""
        if self._has_driver():
            self._app.run_worker(self._plan(), group="plan", exclusive=True)

    async def _plan(self) -> None:
        draft = self._state.draft
        pane = self._app.query_one(TripPane)
        localizer = self._localizer
        pane.set_message(localizer("asking"))
        self._show_trip()
        try:
            trip = await self._network.plan_trip(draft.stops, self._state.driver_id, key=draft.request_key())
        except Problem as problem:
            if problem.outcome == OUTCOME_NONE:
                draft.refused(problem)
            self._show_refused(localizer.explain(problem, now_ms()), problem.stop)
            return
        except ClientError as error:  # the outcome is unknown: the draft keeps its key for the next attempt
            pane.set_message(localizer.explain(error, now_ms()), "red")
            self._show_trip()
            return
        if trip.status == "CONFIRMED":
            self._state.reservations |= {stop.id: stop for stop in trip.stops}
            draft.clear()
            lines = [f"{localizer('trip_confirmed', n=len(trip.stops))} · {plain(trip.id)}"]
            lines += [f"✓ {self._point_name(stop.point_id)}  {self._window(stop)}" for stop in trip.stops]
            pane.set_message("\n".join(lines), "green")
        elif trip.is_open:
            pane.set_message(localizer("trip_pending", id=plain(trip.id)), "yellow")
        else:
            draft.key = ""
            self._show_refused(localizer.explain(trip.refusal, now_ms()), trip.failed_stop)
            return
        self._show_trip()
        self._app.show("mine")
        self._app.live.refresh_soon()

    def _show_refused(self, why: str, stop: int | None) -> None:
        reason = why if stop is None else self._localizer("stop_refused", n=stop + 1, why=why)
        self._app.query_one(TripPane).set_message(self._localizer("trip_refused", why=reason), "red")
        self._show_trip()

    def _show_trip(self) -> None:
        self._app.show("trip")
        self._app.refresh_bindings()

    def _window(self, reservation: Reservation) -> str:
        point = self._state.points.get(reservation.point_id)
        zone_name = None if point is None else point.local_zone
        return self._localizer.window(reservation.start_ms, reservation.end_ms, now_ms(), zone_name)

    def _point_name(self, point_id: str) -> str:
        point = self._state.points.get(point_id)
        return plain(point_id if point is None else point.name)


async def resolve_user(option: str | None, network: Network, state: AppState) -> None:
    """Set the identity and the driver in ``state``. An operator may have no driver. Retries until a node answers.

    ``option`` is the value of ``--driver``. Raises ``NotAllowed`` if a token is required, and ``BadInput`` if
    ``--driver`` is required.
    """
    state.driver_id = option or ""
    while state.identity is None:
        try:
            state.identity = await network.identity()
        except TemporaryFailure, Unreachable:  # the status bar shows it
            await asyncio.sleep(_IDENTITY_RETRY_S)
    if option is not None or state.identity.role != "operator":
        state.driver_id = driver_of(option, state.identity)


def _is_too_late_to_cancel(stop: Reservation) -> bool:
    return stop.status == "ACTIVE" or (stop.cancel_until_ms is not None and stop.cancel_until_ms < now_ms())


def _input_text(start_ms: int, localizer: Localizer) -> str:
    """Return a time as the user would type it, rounded up to the minute."""
    at_ms = now_ms()
    if start_ms <= at_ms:
        return localizer("now")
    when = local_time(next_minute_ms(start_ms))
    return f"{when:%H:%M}" if start_ms < at_ms + _ALMOST_A_DAY_MS else f"{when:%Y-%m-%dT%H:%M}"
