"""The servers under test: calls the adapter's functions, and records what came of each call."""

import asyncio
import secrets
import time
from contextlib import suppress
from dataclasses import dataclass, field
from itertools import count
from typing import Any

import aiohttp

from sim.errors import TargetError
from sim.measure.columns import Outcome
from sim.outside.adapter import Adapter, adapter_error
from sim.outside.http import Exchange, Http, NoDecision
from sim.scenario.race import RaceSettings

_REQUESTS_PER_CALL = 3
"""A call may take as long as so many timeouts: an adapter may wait for something other than a response."""


@dataclass(slots=True, eq=False)
class Point:
    """A point that this run has asked a server to create."""

    name: str
    owner: str
    id: Any
    creation: "Call"


@dataclass(slots=True, eq=False)
class Call:
    """A call of an adapter's function. Times are those of ``time.perf_counter``."""

    function: str
    target: str
    points: list[Point] = field(default_factory=list)
    driver: str = ""
    exchanges: list[Exchange] = field(default_factory=list)
    sent_s: float = 0.0
    done_s: float = 0.0
    outcome: Outcome = Outcome.UNKNOWN
    result: Any = None

    @property
    def last(self) -> Exchange:
        """The exchange that decides the outcome."""
        return self.exchanges[-1]

    @property
    def is_accepted(self) -> bool:
        """Whether the server did what was asked."""
        return self.outcome is Outcome.ACCEPTED

    def shows_taken(self, point: Point) -> bool | None:
        """For a call of ``taken``: whether the point is taken; None if it isn't listed, or no list came."""
        is_taken = self.result.get(point.id) if self.is_accepted else None
        return None if is_taken is None else bool(is_taken)


class Servers:
    """The targets, reached through an adapter."""

    def __init__(
        self, session: aiohttp.ClientSession, targets: list[str], adapter: Adapter, settings: RaceSettings
    ) -> None:
        self.targets = targets
        self.adapter = adapter
        self.settings = settings
        self.prefix = f"recarga-{secrets.token_hex(3)}"
        """Of the names of this run's points."""
        self.created = 0
        """Points that were created, or may have been."""
        self.held: list[Call] = []
        """Reservations and trips that were won, and not cancelled."""
        self.refused_cancellations: list[Call] = []
        self._session = session
        self._numbers = count(1)

    async def create(self, target: str) -> Point:
        """Ask for a point with a new name."""
        name = f"{self.prefix}-{next(self._numbers):05d}"
        self.created += 1
        call = await self._call(Call("create", target), name)
        self.created -= call.outcome is Outcome.REFUSED
        return Point(name, target, name if call.result is None else call.result, call)

    async def book(self, call: Call) -> Call:
        """Send a reservation or a trip. Drivers' names are new, too, as a server may limit what one driver holds."""
        ids = [point.id for point in call.points]
        await self._call(call, ids if call.function == "trip" else ids[0], f"{call.points[0].name}-{call.driver}")
        if call.is_accepted and (call.result is None or call.result is False):
            call.outcome = Outcome.REFUSED
        if call.is_accepted:
            self.held.append(call)
        return call

    async def cancel(self, won: Call) -> Call:
        """Cancel a reservation where it was made."""
        call = await self._call(Call("cancel", won.target, won.points, won.driver), won.points[0].id, won.result)
        if call.is_accepted:
            self.held.remove(won)
        elif call.outcome is Outcome.REFUSED:
            self.refused_cancellations.append(call)
        return call

    async def release_all(self, within_s: float) -> None:
        """Cancel the reservations that are left, if the adapter can."""
        with suppress(TimeoutError):
            async with asyncio.timeout(within_s):
                for won in list(self.held):
                    if self.adapter.cancel is not None and won.function == "reserve":
                        await self.cancel(won)

    async def read_list(self, target: str) -> Call:
        """Read a server's list."""
        call = await self._call(Call("taken", target))
        if call.is_accepted and not isinstance(call.result, dict):
            raise TargetError(f"{self.adapter.file}: expected taken to return a dict such as {{point: True}}")
        call.last.text = call.last.text[:1_000]  # a run reads hundreds of lists
        return call

    async def watch(self, target: str, point: Point, *, is_taken: bool) -> Call:
        """Read a list until it shows the point so, or was asked for after ``sync_s``. Returns the last reading."""
        began_s = time.perf_counter()
        while True:
            call = await self.read_list(target)
            waited_s = call.sent_s - began_s
            if call.shows_taken(point) is is_taken or waited_s >= self.settings.sync_s:
                return call
            await asyncio.sleep(min(0.05 + waited_s / 3, self.settings.sync_s - waited_s))

    async def warm(self, target: str) -> None:
        """Open a connection with a request that changes nothing, so that the next one leaves at once."""
        with suppress(NoDecision):
            await Http(self._session, target).request("OPTIONS", "/")

    async def _call(self, call: Call, *arguments: Any) -> Call:
        """Call the adapter. Raises ``TargetError`` for its exceptions, unless they follow a refusal."""
        http = Http(self._session, call.target, call.exchanges)
        call.sent_s = time.perf_counter()
        try:
            async with asyncio.timeout(_REQUESTS_PER_CALL * self.settings.timeout_ms / 1000):
                call.result = await getattr(self.adapter, call.function)(http, *arguments)
        except (NoDecision, TimeoutError):
            is_decided = False
        except Exception as error:
            # ``response.json()["id"]`` fails on a refusal, which is an answer all the same.
            is_decided = bool(call.exchanges) and call.last.is_refusal
            if not is_decided:
                raise self._error(call, error) from error
        else:
            is_decided = True
        finally:
            call.done_s = time.perf_counter()
        if not call.exchanges:
            raise TargetError(f"{self.adapter.file}: {call.function} sent no request; is an await missing?")
        if is_decided and call.last.ok:
            call.outcome = Outcome.ACCEPTED
        elif is_decided and call.last.is_refusal:
            call.outcome = Outcome.REFUSED
        return call

    def _error(self, call: Call, error: Exception) -> TargetError:
        if call.exchanges and call.last.text.lstrip().startswith("<"):
            return TargetError(f"{call.last}\nthis is a web page; expected the address of the API, which answers JSON")
        if self.settings.adapter is None:
            return TargetError(str(error))
        more = f"\nafter {call.last}" if call.exchanges else "\nno request was sent; is an await missing?"
        return adapter_error(self.adapter.file, error, more)
