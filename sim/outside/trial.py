"""The trial before any load: creates, lists and reserves one point for each pair of owner and asked server."""

import asyncio
from collections.abc import AsyncIterator, Coroutine, Iterable
from contextlib import asynccontextmanager
from dataclasses import dataclass, field
from typing import Any, TypeVar

from sim.errors import TargetError
from sim.measure.columns import Outcome
from sim.outside.adapter import load_adapter
from sim.outside.http import NoDecision, open_session
from sim.outside.seed import ADVICE, Seed
from sim.outside.servers import Call, Point, Servers
from sim.scenario.race import RaceSettings

T = TypeVar("T")
_TRIAL_S = 30.0
_SPARE_POINTS = 4


@dataclass(slots=True)
class Abilities:
    """What servers can do with each other's points, as pairs of owner and asked server."""

    lists: set[tuple[str, str]] = field(default_factory=set)
    reserves: set[tuple[str, str]] = field(default_factory=set)
    untested: list[str] = field(default_factory=list)
    failure: str | None = None
    """Why the trial got no decision; then no load is sent."""


async def together(coroutines: Iterable[Coroutine[Any, Any, T]]) -> list[T]:
    """Run coroutines concurrently. The first exception cancels the others, and is raised as it is."""
    try:
        async with asyncio.TaskGroup() as group:
            tasks = [group.create_task(each) for each in coroutines]
    except ExceptionGroup as errors:
        raise errors.exceptions[0] from None
    return [task.result() for task in tasks]


@asynccontextmanager
async def tried_servers(targets: Iterable[str], settings: RaceSettings) -> AsyncIterator[tuple[Servers, Abilities]]:
    """Connect to the targets, and play the trial. Raises ``TargetError`` for a wrong target or adapter."""
    urls = list(dict.fromkeys(url.rstrip("/") for url in targets))
    seed = Seed(urls)
    adapter = seed.adapter if settings.adapter is None else load_adapter(settings.adapter)
    async with open_session(settings.timeout_ms / 1000) as session:
        servers = Servers(session, urls, adapter, settings)
        trial = _Trial(servers, seed if settings.adapter is None else None)
        try:
            async with asyncio.timeout(_TRIAL_S):
                await trial.play()
        except NoDecision as error:
            trial.found.failure = f"the trial got no decision from {error}"
        except TimeoutError:
            trial.found.failure = f"the trial took more than {_TRIAL_S:.0f} s"
        yield servers, trial.found


class _Trial:
    def __init__(self, servers: Servers, seed: Seed | None) -> None:
        self.found = Abilities()
        self._servers = servers
        self._seed = seed
        self._advice = ADVICE if seed else f"check {servers.adapter.file}"

    async def play(self) -> None:
        targets = self._servers.targets
        for call in await together(map(self._servers.read_list, targets)):
            if not call.is_accepted:
                raise self._error(call, "the list of points")
        await together(map(self._try_owner, targets))
        await together(self._try_pair(owner, asked) for owner in targets for asked in targets if asked != owner)

    async def _try_owner(self, target: str) -> None:
        """Create a point, find it in the list, and reserve it; then the same with a trip."""
        servers, expected = self._servers, dict[Call, str]()
        for _ in self._seed.create_guesses(target) if self._seed else [None]:
            point = await servers.create(target)
            call = _decided(point.creation)
            if call.is_accepted:
                call = _decided(await servers.watch(target, point, is_taken=False))
                if call.shows_taken(point) is False:
                    break
            found = "lists it as taken" if call.function == "taken" and call.shows_taken(point) else "lacks it"
            listed = f"the new point {point.id!r} as free in the list, which {found}"
            expected[call] = listed if call.function == "taken" else "that a point is created"
        else:
            raise self._error(call := _telling(expected), expected[call])
        call = await self._reserve(point, target)
        if not _decided(call).is_accepted:
            raise self._error(call, "the reservation of a free point")
        if servers.adapter.cancel is not None and not _decided(call := await servers.cancel(call)).is_accepted:
            raise self._error(call, "the cancellation of a new reservation")
        if servers.adapter.trip is not None:
            stops = [await servers.create(target), await servers.create(target)]
            call = await servers.book(Call("trip", target, stops, "trial"))
            if not _decided(call).is_accepted:
                raise self._error(call, "a trip over two free points")
        self.found.lists.add((target, target))
        self.found.reserves.add((target, target))

    async def _try_pair(self, owner: str, asked: str) -> None:
        point = await self._servers.create(owner)
        _decided(point.creation)
        if (await self._servers.watch(asked, point, is_taken=False)).shows_taken(point) is False:
            self.found.lists.add((owner, asked))
        else:
            self.found.untested.append(f"the list of {asked} for points of {owner}: none appeared within race.sync_s")
        call = await self._reserve(point, asked)
        if call.is_accepted:
            self.found.reserves.add((owner, asked))
        else:
            self.found.untested.append(f"races through {asked} for points of {owner}: it answered {call.last.answer}")

    async def _reserve(self, point: Point, asked: str) -> Call:
        """Reserve a point; with the seed API, in one form after the other. Returns the call that tells most."""
        servers, seed, pair = self._servers, self._seed, (point.owner, asked)
        if seed is None:
            return await servers.book(Call("reserve", asked, [point], "trial"))
        calls: dict[Call, tuple[str, Any]] = {}
        for form in seed.reserve_guesses(point.owner):
            seed.reserve_forms[pair] = form
            call = await servers.book(Call("reserve", asked, [point], "trial"))
            if not _is_answered(call):
                return call
            # Only the lists prove a grant: a 200 may hold an error, or come from a server that passes requests on blindly.
            # After an unconfirmed grant, though, a list may show that one late.
            if call.is_accepted or (call.last.ok and not any(each.is_accepted for each in calls)):
                lists = await together(map(servers.read_list, set(pair)))
                if any(each.shows_taken(point) for each in lists):
                    call.outcome = Outcome.ACCEPTED
                    seed.learn(call.last, is_grant=True)
                    second = await servers.book(Call("reserve", asked, [point], "second"))
                    seed.learn(second.last, is_grant=False)
                    return call
            calls[call] = form
            if call.is_accepted and asked == point.owner and sum(each.is_accepted for each in calls) < _SPARE_POINTS:
                point = await servers.create(asked)  # the grant may have been of another server's copy
        call = _telling(calls)
        seed.reserve_forms[pair] = calls[call]
        return call

    def _error(self, call: Call, expected: str) -> TargetError:
        status = call.last.status
        if not status:
            reason = "is the server running, and is this its port?"
        elif 300 <= status < 400:
            reason = "redirects are not followed; give the address of the API itself as --target, without a page such as /docs"
        elif status in (401, 403):
            reason = "the server wants a login; turn that off, or send it from an adapter: recarga init --from adapter"
        else:
            reason = f"expected {expected}; {self._advice}"
        return TargetError(f"{call.last}\n{reason}")


def _telling(calls: Iterable[Call]) -> Call:
    """Return the first call that was accepted, or else the first whose form the server understood, or else the first."""
    return min(calls, key=lambda call: (not call.is_accepted, call.last.status == 422))


def _is_answered(call: Call) -> bool:
    """Whether another try would end alike. In the trial, a redirect or a 500 points to a wrong request, not to load."""
    return call.outcome is not Outcome.UNKNOWN or call.last.status in (*range(300, 400), 500, 501)


def _decided(call: Call) -> Call:
    """Return the call, or raise ``NoDecision`` if the server was too slow or too busy for it."""
    if not _is_answered(call):
        raise NoDecision(call.last)
    return call
