"""The servers under test: calls the adapter's functions, and records the outcome of each call.

A refusal counts as a lost place only if a new driver is refused too. If the new driver gets the place, the server seems
to limit each account. The run then warns, and calls ``login`` with a new driver for each further booking. If ``taken``
or ``points`` returns a collection after a 404, that collection counts.
"""

import asyncio
import secrets
import socket
import time
from collections.abc import Awaitable, Callable, Coroutine, Iterable, Sequence
from contextlib import suppress
from dataclasses import replace
from functools import partial
from http import HTTPStatus
from itertools import count
from math import inf
from typing import Any

import aiohttp

from sim.errors import TargetError
from sim.measure.columns import Outcome
from sim.scenario.race import RaceSettings
from sim.studies.outside.adapter import Adapter, Driver, adapter_error, takes_window
from sim.studies.outside.corking import CORK, Cork
from sim.studies.outside.hiding import HIDDEN, Secrets
from sim.studies.outside.http import OPTIONS, OWN_PROTOCOL, Broker, Exchange, Http, NoDecision
from sim.studies.outside.record import Call, Point, Reading, letter

_REQUESTS_PER_CALL = 3
"""Time limit of a call, in timeouts: an adapter may wait for something other than a response."""
_READER = "reader"
"""The name of the user that signs in to create and list points."""
_FIRST_EXTRA_DRIVER = 260
"""Number of the first driver from ``new_driver``. The largest crowd at the largest point has fewer drivers."""
_NUMBERS_PER_RUN = 1_000_000
_NUMBER_RANGES = 2_000
"""Number of ranges of driver numbers, of which each run picks one at random.

All numbers fit a signed 32-bit integer.
"""


async def together[T](coroutines: Iterable[Coroutine[Any, Any, T]]) -> list[T]:
    """Run coroutines concurrently.

    The first exception cancels the others, and is raised without an ``ExceptionGroup``.
    """
    try:
        async with asyncio.TaskGroup() as group:
            tasks = [group.create_task(coroutine) for coroutine in coroutines]
    except ExceptionGroup as errors:
        raise errors.exceptions[0] from None
    return [task.result() for task in tasks]


async def _back_off(waited_s: float, limit_s: float) -> None:
    """Pause before the next try. The pauses grow, and end at the time limit."""
    await asyncio.sleep(min(0.05 + waited_s / 3, limit_s - waited_s))


def _spoils_session(call: Call) -> bool:
    """Whether the driver must sign in again after a call.

    The session has expired, or may still hold the call's result, which the next page would show as a later call's.
    """
    if not call.exchanges:
        return False
    has_unread_page = call.outcome is Outcome.UNKNOWN and call.write is not call.last
    return has_unread_page or call.last.status == HTTPStatus.UNAUTHORIZED


def _says_no(call: Call) -> bool:
    """Whether the value that the adapter has returned means a refusal."""
    is_booking = call.function in ("reserve", "trip")
    return call.function != "create" and (call.result is False or (call.result is None and is_booking))


def _is_held(won: Call) -> bool:
    """Whether a granted booking still has an uncancelled point."""
    return not all(map(won.was_cancelled, won.points))


def _has_made_list(call: Call) -> bool:
    """Whether the adapter has made a list of a refusal, such as a 404 for no points. The error's own body is no list."""
    if call.function not in ("taken", "points") or call.last.status == HTTPStatus.UNAUTHORIZED:
        return False
    with suppress(ValueError):
        if call.result and call.result == call.last.json():
            return False
    return isinstance(call.result, dict | list | tuple | range | set)


def _failed_exchanges(call: Call) -> str:
    """Return a line for each refused request of a call, and for the last request, which often only shows the effect."""
    return "\n".join(str(exchange) for exchange in call.exchanges if exchange.is_refusal or exchange is call.last)


class Servers:
    """The targets, reached through an adapter."""

    def __init__(
        self,
        session: aiohttp.ClientSession,
        broker: Broker | None,
        targets: list[str],
        adapter: Adapter,
        settings: RaceSettings,
    ) -> None:
        self.targets = targets
        self.adapter = adapter
        self.settings = settings
        self.timeout_s = settings.timeout_ms / 1000
        self.prefix = f"recarga-{secrets.token_hex(3)}"
        """The prefix of the names of this run's points and drivers."""
        self.secrets = Secrets()
        self.history: list[Call] = []
        self.points: list[Point] = []
        self.chooses_points = False
        """Whether a server has granted other points than were asked for."""
        self.hides_full_points = False
        """Whether a possibly full point was missing in the owner's list."""
        self.has_quota = False
        """Whether a server has refused a driver's account a place that a new account then got."""
        self._has_restarted = False
        self._session = session
        self._broker = broker
        self._numbers = count(1)
        self._extra_drivers = count(_FIRST_EXTRA_DRIVER)
        self._first_driver_number = _NUMBERS_PER_RUN * (1 + secrets.randbelow(_NUMBER_RANGES))
        self._drivers: dict[str, Driver] = {}
        self.speaks_http = True
        """Whether the adapter uses ``http``: False once a reservation was made without."""
        self._clients: dict[tuple[str, str], Http] = {}
        """The clients that are kept, by target and driver's name."""
        self._signing_in = asyncio.Lock()
        """Allows one sign-in at a time: many servers lose a user when two register at once."""
        self._held: dict[str, list[Call]] = {}
        """The granted bookings, by driver's name."""
        self._accounts: dict[str, str] = {}
        """The name under which each driver signs in, by the driver's letter."""
        self._moved: dict[Call, Call] = {}
        """The last move that has given each booking a new id."""

    @property
    def lists_tell(self) -> bool:
        """Whether the lists show if a booking was lost. A list without the full points also lacks the lost points."""
        return self.adapter.has_lists and not self.hides_full_points

    @property
    def _reuses_accounts(self) -> bool:
        return self.adapter.login is not None and not self.has_quota

    def has_carried_window(self, call: Call) -> bool:
        """Whether a call has certainly asked for its window, if it has one."""
        return call.window is None or self.adapter.calendar.is_carried(call.window, call.sent_text)

    def new_name(self) -> str:
        """Return a name that no point or driver has."""
        return f"{self.prefix}-{next(self._numbers):05d}"

    def new_driver(self) -> str:
        """Return the letter of a new driver without bookings."""
        return letter(next(self._extra_drivers))

    def _driver(self, name: str) -> Driver:
        """Return a driver's name with a number, which is the same at every server."""
        if name not in self._drivers:
            driver = self._drivers[name] = Driver(name)
            driver.number = self._first_driver_number + len(self._drivers)
        return self._drivers[name]

    async def sign_in(self, drivers: int) -> None:
        """Sign in ``drivers`` drivers at each server, if the adapter has ``login``.

        Other drivers sign in at their first call.
        """
        for number in range(drivers if self.adapter.login else 0):
            for target in self.targets:
                await self._client(target, self._account_of(letter(number)))

    def _account_of(self, driver: str) -> str:
        """Return a driver's account, which holds no booking. A server may let an account's new booking replace the old one."""
        name = self._accounts.setdefault(driver, f"{self.prefix}-{driver}")
        if any(map(_is_held, self._held.get(name, ()))):
            name = self._accounts[driver] = f"{self.new_name()}-{driver}"
        return name

    def on_restart(self, target: str) -> None:
        """Have all drivers sign in again at a restarted server. From now on, a point missing in a list may be lost."""
        self._has_restarted = True
        self._clients = {key: http for key, http in self._clients.items() if key[0] != target}

    async def ask(self, function: str, target: str, *arguments: Any) -> Call:
        """Call an adapter's function as the reader, not as a driver."""
        return await self._call(Call(function, target, name=f"{self.prefix}-{_READER}"), *arguments)

    async def book(self, call: Call, timeout_s: float | None = None) -> Call:
        """Send a reservation or a trip."""
        first = call.points[0]
        call.name = self._name_for(call)
        ids = [point.id for point in call.points]
        arguments = [ids if call.function == "trip" else ids[0], self._driver(call.name)]
        if first.day is not None and takes_window(getattr(self.adapter, call.function)):
            call.window = call.window or self.adapter.calendar.race_window(first.day, call.variant)
            arguments += [call.window.start, call.window.end]
        for point in call.points:
            point.bookings.append(call)
        await self._call(call, *arguments, timeout_s=timeout_s)
        if call.is_accepted:
            self._held.setdefault(call.name, []).append(call)
        elif self.chooses_points and not call.is_refused:
            for point in self.points:
                point.is_doubtful = True
        return call

    def _name_for(self, call: Call) -> str:
        """Return the name of a call's driver at the server.

        Each booking gets a new name, because a server may limit the bookings per driver. Signing in takes time, so
        accounts without a booking are used again until such a limit shows.
        """
        first = call.points[0]
        if call.name:
            return call.name
        if self._reuses_accounts:
            return self._account_of(call.driver)
        if first.is_fresh and len(first.bookings) < self.settings.crowd:
            return f"{first.name}-{call.driver}{len(first.bookings)}"
        return f"{self.new_name()}-{call.driver}"

    async def confirm_refusal(self, booking: Call, within_s: float = 0) -> Call:
        """Let a new driver repeat a refused booking of a place that should be free, and return the last try.

        A refusal may be due to the driver's account, or to a cancellation that takes up to ``within_s`` to have effect.
        A booking that wasn't refused is returned as it is.
        """
        if not booking.is_refused:
            return booking
        new_try = partial(Call, "reserve", booking.target, booking.points, self.new_driver(), window=booking.window)
        call = await self.book(new_try()) if self._reuses_accounts else booking
        if call.is_accepted and booking.last.status != HTTPStatus.UNAUTHORIZED:
            self.has_quota = True
            # The refusals so far are no sign that strangers hold places.
            for point in self.points:
                point.bookings = [earlier for earlier in point.bookings if not earlier.is_refused]
        while call.is_refused and (waited_s := call.sent_s - booking.sent_s) < within_s:
            await _back_off(waited_s, within_s)
            call = await self.book(new_try())
        return call

    def _move_to_chosen(self, call: Call, ids: Sequence[Any]) -> None:
        """Record a grant at the points that the server has chosen."""
        asked = call.points
        call.points = [self._point_like(asked, point_id) for point_id in dict.fromkeys(ids)]
        self.chooses_points |= set(call.points) != set(asked)
        for point in asked:
            point.bookings.remove(call)
        for point in call.points:
            point.bookings.append(call)

    def _point_like(self, asked: list[Point], point_id: Any) -> Point:
        """Return the known point with ``point_id``, preferring requested points, then points of the same owner.

        An unknown id becomes a new point with the highest known number of places.
        """
        first = asked[0]
        nearest = sorted(self.points, key=lambda point: point.owner != first.owner)
        for point in (*asked, *nearest):
            if point.id == point_id and point.day == first.day:
                return point
        places = max(point.places for point in self.points)
        self.points.append(Point(str(point_id), first.owner, point_id, places=places, day=first.day, is_doubtful=True))
        return self.points[-1]

    async def cancel(self, won: Call) -> list[Call]:
        """Cancel a reservation at the server that granted it, or each stop of a trip at the stop's owner."""
        given_up = [booking for booking in self._held[won.name] if booking.given_up_s == inf]
        for booking in given_up:
            booking.given_up_s = time.perf_counter()
        for point in won.points:
            target = won.target if won.function == "reserve" else point.owner
            call = won.cancellations[point] = Call("cancel", target, [point], won.driver, name=won.name, booking=won)
            await self.change(call)
        cancellations = list(won.cancellations.values())
        if all(call.is_refused for call in cancellations) and not self._has_cancelled_twin(won):
            for booking in given_up:
                booking.given_up_s = inf
        return cancellations

    def _has_cancelled_twin(self, won: Call) -> bool:
        """Whether a booking's point was meanwhile freed on another day or server, which may have ended the booking."""
        ids = {point.id for point in won.points}
        later = (call for call in self.history if call.function == "cancel" and call.done_s > won.sent_s)
        freed = (call.points[0] for call in later if not call.is_refused)
        return any(point.id in ids and point not in won.points for point in freed)

    async def change(self, call: Call) -> Call:
        """Send the cancellation or the move of a booking. A move may give the booking a new id."""
        won = call.booking
        assert won is not None
        times = [] if call.window is None else [call.window.start, call.window.end]
        call.grant = call.grant or self._moved.get(won, won)
        await self._call(call, call.points[0].id, call.grant.result, *times)
        if call.has_issued_id:
            self._moved[won] = call
        return call

    def can_cancel(self, won: Call) -> bool:
        """Whether a booking is still to be cancelled. Trips stay, unless the points are needed again."""
        is_needed = won.function == "reserve" or self.adapter.create is None
        return self.adapter.cancel is not None and won.is_accepted and is_needed and not won.cancellations

    def held(self) -> list[Call]:
        """Return the granted bookings that still have an uncancelled point."""
        return [call for calls in self._held.values() for call in calls if _is_held(call)]

    async def release(self, bookings: Iterable[Call], within_s: float | None = None) -> None:
        """Cancel bookings one after the other, until a server doesn't answer."""
        with suppress(TimeoutError):
            async with asyncio.timeout(within_s):
                for won in list(bookings):
                    if self.can_cancel(won) and any(call.is_unanswered for call in await self.cancel(won)):
                        return

    async def read_list(self, target: str, points: Iterable[Point]) -> Call:
        """Read a server's list, and keep the entries of these points."""
        call = await self.ask("taken", target)
        if call.is_accepted:
            if not isinstance(call.result, dict):
                raise TargetError(f"{self.adapter.file}: expected taken to return a dict such as {{point: True}}")
            call.result = {point.id: self._listed(call, point) for point in points}
        return call

    def _listed(self, call: Call, point: Point) -> Any:
        """Return a point's entry in a list. Many lists have only free points, so a missing point may count as full."""
        value = call.result.get(point.id)
        may_be_lost = self._has_restarted and not self.hides_full_points
        if value is not None or not point.bookings or may_be_lost:
            return value
        if call.target != point.owner or point.most_holders(call.sent_s, call.done_s) < point.room:
            return None
        self.hides_full_points = True
        return point.places

    async def watch(self, target: str, point: Point, within_s: float | None = None) -> Reading:
        """Read a list until the point is shown correctly, or ``sync_s`` have passed. Returns the last reading."""
        limit_s = self.settings.sync_s if within_s is None else within_s
        began_s = time.perf_counter()
        while True:
            reading = Reading.of(await self.read_list(target, [point]), point)
            waited_s = reading.call.sent_s - began_s
            if reading.is_right or waited_s >= limit_s:
                return reading
            await _back_off(waited_s, limit_s)

    async def send_together(self, calls: Sequence[Call], send: Callable[[Call], Awaitable[Call]]) -> list[Call]:
        """Open a connection for each call, and then let ``send`` begin all calls at the same moment."""
        barrier = asyncio.Barrier(len(calls))
        corked: dict[int, socket.socket] = {}

        async def drive(call: Call) -> Call:
            CORK.set(Cork(corked, calls.index(call)))
            await barrier.wait()
            return await send(call)

        if self.adapter.login is not None:  # a sign-in during the race would keep the calls apart
            for call in calls:
                call.name = self._name_for(call)
                with suppress(NoDecision):
                    await self._client(call.target, call.name)
        await together(self.warm(call.target) for call in calls)
        return await together(map(drive, calls))

    async def warm(self, target: str) -> None:
        """Open a connection with a harmless request, so that the next request leaves at once."""
        if self.speaks_http:
            with suppress(NoDecision):
                await Http(self._session, target, self.timeout_s).request("OPTIONS", "/")

    async def _client(self, target: str, name: str) -> Http:
        """Return a driver's signed-in client.

        Raises ``TargetError`` for a refused sign-in, ``NoDecision`` for an undecided one.
        """
        if (target, name) in self._clients:
            return self._clients[target, name]
        http = Http(self._session, target, self.timeout_s, self._broker, self.adapter.refusals)
        if self.adapter.login is None:
            return http
        async with self._signing_in:
            if (target, name) not in self._clients:
                call = Call("login", target, name=name)
                http = http.for_call(call.exchanges, self.timeout_s)
                http.accepts_redirects = True
                await self._run(call, http, self._driver(name))
                for exchange in call.exchanges:  # their secrets may have any name
                    exchange.body = exchange.body and HIDDEN
                if call.is_refused:
                    advice = f"the sign-in has failed; check login in {self.adapter.file}"
                    raise TargetError(f"{_failed_exchanges(call)}\n{advice}")
                if not call.is_accepted:
                    raise NoDecision(call.last)
                for exchange in call.exchanges:
                    exchange.text = HIDDEN
                self._clients[target, name] = http
        return self._clients[target, name]

    async def _call(self, call: Call, *arguments: Any, timeout_s: float | None = None) -> Call:
        try:
            client = await self._client(call.target, call.name)
        except NoDecision as error:  # the call is as undecided as its sign-in
            call.exchanges.append(replace(error.args[0]))
            call.sent_s = call.done_s = time.perf_counter()
            call.is_unanswered = not call.last.status
            return call
        http = client.for_call(call.exchanges, timeout_s or self.timeout_s)
        await self._run(call, http, *arguments)
        if self.adapter.login is not None and _spoils_session(call):
            self._clients.pop((call.target, call.name), None)  # the next call signs in again
        if call.is_accepted and call.function in ("reserve", "trip"):
            self._clients[call.target, call.name] = http  # for its cancellation
            if http.chosen:
                self._move_to_chosen(call, http.chosen)
        return call

    async def _run(self, call: Call, http: Http, *arguments: Any) -> None:
        """Call the adapter, and record the outcome.

        Raises ``TargetError`` for the adapter's exceptions, except after a refusal.
        """
        self.history.append(call)
        call.sent_s = time.perf_counter()
        failure: Exception | None = None
        try:
            async with asyncio.timeout(_REQUESTS_PER_CALL * http.timeout_s):
                call.result = await getattr(self.adapter, call.function)(http, *arguments)
        except Exception as error:  # noqa: BLE001 - judged below
            failure = error
        finally:
            call.done_s = time.perf_counter()
            call.sent_hash = hash(tuple(exchange.whole_request() for exchange in call.exchanges))
            of_account = ("Cookie", *http.headers)
            call.anonymous_hash = hash(tuple(exchange.whole_request(of_account) for exchange in call.exchanges))
            for exchange in call.exchanges:
                exchange.hide(self.secrets)

        # The order matters: a refusal counts even if the adapter has failed on it, but not after a timeout.
        if not call.exchanges:
            self._judge_without_request(call, http, failure)
        elif isinstance(failure, (NoDecision, TimeoutError)):
            is_silent = isinstance(failure, TimeoutError) or not call.last.status
            call.is_unanswered = is_silent and not call.last.is_own_fault
        elif http.is_refusal(call.last):
            # ``response.json()["id"]`` fails on a refusal, which is a response all the same.
            call.outcome = Outcome.ACCEPTED if _has_made_list(call) else Outcome.REFUSED
        elif call.last.is_redirect and not http.accepts_redirects:
            # A redirect may lead to a page for signing in, so it proves no grant. A later redirect may follow a grant.
            if failure is None and _says_no(call) and call.last is call.write:
                call.outcome = Outcome.REFUSED
        elif failure is not None:
            raise self._error(call, failure) from failure
        elif call.last.ok or call.last.is_redirect:
            call.outcome = Outcome.REFUSED if _says_no(call) else Outcome.ACCEPTED

    def _judge_without_request(self, call: Call, http: Http, failure: Exception | None) -> None:
        """Record a call in which the adapter has talked to the server by itself, or needed no server.

        Raises ``TargetError`` for the adapter's own exceptions, and if the adapter can't have reached the server.
        """
        is_lost = isinstance(failure, OSError | EOFError) and not isinstance(failure, FileNotFoundError)
        if failure is not None and not is_lost:
            raise self._error(call, failure) from failure
        needs_no_server = call.function in ("create", "points", "login") or (call.function == "trip" and _says_no(call))
        if http.was_used or not (self.adapter.has_imports or needs_no_server):
            raise TargetError(f"{self.adapter.file}: {call.function} sent no request; is an await missing?")
        exchange = Exchange(
            method=OWN_PROTOCOL,
            target=call.target,
            path=f"/{call.function}",
            body=None,
            sent_headers={},
            sent_s=call.sent_s,
            done_s=call.done_s,
        )
        call.exchanges.append(exchange)
        if call.function == "reserve":
            self.speaks_http = False
        if is_lost:
            exchange.text = f"no response: {str(failure) or type(failure).__name__}"
            exchange.is_connection_refused = isinstance(failure, ConnectionRefusedError)
            call.is_unanswered = True
        else:
            call.outcome = Outcome.REFUSED if _says_no(call) else Outcome.ACCEPTED
            exchange.status = HTTPStatus.CONFLICT.value if call.is_refused else HTTPStatus.OK.value
            exchange.text = "a refusal" if call.is_refused else "a confirmation"

    def _error(self, call: Call, error: Exception) -> TargetError:
        if call.exchanges and isinstance(error, ValueError) and call.last.text.lstrip().startswith("<"):
            return TargetError(f"{call.last}\nthis is a web page; expected the address of the API, which answers JSON")
        if self.settings.adapter is None:
            is_page = call.exchanges and call.last.text.lstrip().startswith("<")
            return self._error(call, ValueError()) if is_page else TargetError(str(error))
        more = f"\nafter {_failed_exchanges(call)}" if call.exchanges else ""
        if "coroutine" in str(error):
            more += "\nis an await missing?"
        elif isinstance(error, TypeError) and "Http.request()" in str(error):
            more += f"\na request takes a path, and {OPTIONS}"
        return adapter_error(self.adapter.file, error, more)
