"""The trial before any load: reserves one point for each pair of owner and asked server, and so checks the adapter.

If a server grants a name that nobody has created, and another server still grants that name after ``race.sync_s`` (5 s
at most), the two servers share no data. The run then warns, and tests each server alone.
"""

import asyncio
from collections.abc import AsyncIterator, Collection, Coroutine, Iterable
from contextlib import AsyncExitStack, asynccontextmanager, suppress
from dataclasses import dataclass, field
from itertools import permutations
from pathlib import Path
from typing import Any

import aiohttp

from nodes.util.process import allow_open_files
from nodes.util.redaction import is_http_url
from sim.errors import TargetError
from sim.measure.columns import Outcome
from sim.scenario.race import RaceSettings
from sim.studies.outside import mqtt
from sim.studies.outside.adapter import load_adapter
from sim.studies.outside.containers import ContainerServer, container_servers
from sim.studies.outside.http import NoDecision, open_session
from sim.studies.outside.processes import Process
from sim.studies.outside.record import Call, Point, letter
from sim.studies.outside.seed import ADVICE, Seed
from sim.studies.outside.servers import Servers, together
from sim.studies.outside.supply import PLACES_MAX, Supply
from sim.worlds.containers.running_project import RunningProject
from sim.worlds.real_use import is_recarga, read_real_use, refuse_real_use, register_load_test

_REAL_USE_S = 5.0
_TRIAL_S = 30.0
_SPARE_POINTS = 4
_EXISTING_TRIES = 100
"""How many existing points, or days of points, the trial tries.

Each point may be taken, or belong to another server.
"""
_SHOWN_S = 1.0
"""How long an owner may take to show a booking that another server has passed on."""
_SHARED_S = 5.0
"""Longest wait for a grant to reach an owner that takes any name."""
_OPEN_FILES = 10_000
_LISTS_FREE_POINTS = "taken must also return each free point, with False or 0"
_SEPARATE_BOOKS = (
    "{} and {} keep separate books: each takes any name as a point of its own. If they are meant to share their points, "
    "they grant every point twice"
)


@dataclass(slots=True)
class Bench:
    """The servers, and the trial's findings about them.

    ``lists`` and ``reserves`` hold pairs of (owner, asked server).
    """

    servers: Servers
    supply: Supply
    processes: list[Process | ContainerServer]
    """The servers that the run can kill."""
    lists: set[tuple[str, str]] = field(default_factory=set)
    reserves: set[tuple[str, str]] = field(default_factory=set)
    tried: dict[str, Point] = field(default_factory=dict)
    """The point that the trial has reserved at each owner."""
    untested: list[str] = field(default_factory=list)
    warnings: list[str] = field(default_factory=list)
    failure: str | None = None
    """The reason why the trial got no decision, or None. After a failure no load is sent."""

    @property
    def owners(self) -> list[str]:
        """The servers whose points are used. A server that only offers another server's points is no owner."""
        is_creating = self.servers.adapter.create is not None
        return [owner for owner in self.tried if is_creating or self.supply.existing[owner] or self.supply.is_scarce]

    def can_spare(self, owner: str) -> bool:
        """Whether an owner has a point to spare for something other than a race."""
        return not self.supply.is_scarce or len(self.supply.existing[owner]) > _SPARE_POINTS

    async def is_held_at_owner(self, point: Point, asked: str) -> bool:
        """Whether a booking that ``asked`` has granted is a booking of the owner's point.

        The same id may mean another point at ``asked``.
        """
        if point.has_unique_id:
            return await self._shows_grant(point, 0) or await self._shares_names(point, asked)
        sync_s = self.servers.settings.sync_s
        can_watch = point.creation is not None and self.servers.adapter.has_lists
        return await self._shows_grant(point, sync_s if can_watch else min(_SHOWN_S, sync_s))

    async def _shows_grant(self, point: Point, within_s: float) -> bool:
        """Whether the owner's list, or else the owner's refusal, shows that a point has been granted."""
        if self.servers.adapter.has_lists:
            return bool((await self.servers.watch(point.owner, point, within_s)).is_taken)
        return await self._refuses_after(point, within_s)

    async def _refuses_after(self, point: Point, wait_s: float) -> bool:
        await asyncio.sleep(wait_s)
        calls = await self.overfill(point, point.owner)
        await self.servers.release(calls)
        return calls[-1].is_refused or calls[-1].is_crashed

    async def _shares_names(self, created: Point, asked: str) -> bool:
        """Whether a new name means the same point at ``asked`` as at the owner, who doesn't show grants at once.

        A server that refuses a name which nobody has created must have learnt of ``created`` from the owner. A server
        that takes any name shares its points only if the owner refuses that name later.
        """
        servers = self.servers
        name = servers.new_name()
        unknown = Point(name, created.owner, name, places=created.places, day=created.day)
        call = Call("reserve", asked, [unknown], "A")
        with suppress(TargetError):  # an adapter may know only the points that it has created
            await servers.book(call)
        # Where drivers sign in, the pairs of servers are tried one after the other, and all waits add up.
        wait_s = min(servers.settings.sync_s, _SHARED_S if servers.adapter.login is None else _SHOWN_S)
        is_shared = not call.is_accepted or await self._refuses_after(unknown, wait_s)
        await servers.release([call])
        return is_shared

    async def overfill(self, point: Point, target: str, busy: Collection[str] = ()) -> list[Call]:
        """Reserve a point's free places one after the other, and then an extra place.

        Stops at the first failed booking. The drivers in ``busy`` don't take part.
        """
        calls: list[Call] = []
        holders = {call.driver for call in point.holders()}
        excluded = {*holders, *busy}
        drivers = [driver for driver in map(letter, range(point.room + 1 + len(excluded))) if driver not in excluded]
        for driver in drivers[: max(1, point.room + 1 - len(holders))]:
            call = await self.servers.book(Call("reserve", target, [point], driver))
            if point.most_holders() < point.room:
                call = await self.servers.confirm_refusal(call)
            calls.append(call)
            if not call.is_accepted:
                break
        return calls


@asynccontextmanager
async def tried_servers(
    targets: Iterable[str],
    settings: RaceSettings,
    folder: Path,
    project: RunningProject | None = None,
    *,
    live_nodes: bool = False,
) -> AsyncIterator[Bench]:
    """Start the scenario's servers, and play the trial. Raises ``TargetError`` for a wrong target or adapter.

    With a Compose ``project``, the run can kill the containers that publish the targets' ports. Nodes of Recarga that
    are in real use are refused without ``live_nodes``.
    """
    targets = [url.rstrip("/") for url in targets]
    urls = list(dict.fromkeys(url.rstrip("/") for url in (*(server.url for server in settings.servers), *targets)))
    seed = Seed(urls)
    adapter = seed.adapter if settings.adapter is None else load_adapter(settings.adapter)
    allow_open_files(_OPEN_FILES)
    async with AsyncExitStack() as stack:
        session = await stack.enter_async_context(open_session())
        processes = [
            Process(session, server, folder / f"server{number}.log")
            for number, server in enumerate(settings.servers, 1)
        ]
        for process in processes:
            stack.callback(process.stop)
        await together(process.start() for process in processes)
        containers = [] if project is None else container_servers(session, project, targets)
        for container in containers:
            stack.push_async_callback(container.leave_running)
        broker = None if settings.broker is None else await stack.enter_async_context(mqtt.connected(settings.broker))
        servers = Servers(session, broker, urls, adapter, settings)
        await _register_at_nodes(session, targets, servers.prefix, live_nodes=live_nodes)
        bench = Bench(servers, Supply(servers), [*processes, *containers])
        try:
            async with asyncio.timeout(_TRIAL_S):
                await _Trial(bench, seed if settings.adapter is None else None).play()
        except NoDecision as error:
            bench.failure = f"the trial got no decision from {error}"
        except TimeoutError:
            bench.failure = f"the trial took more than {_TRIAL_S:.0f} s"
        yield bench


async def _register_at_nodes(
    session: aiohttp.ClientSession, targets: list[str], test_id: str, *, live_nodes: bool
) -> None:
    """Register the test at the targets that are nodes of Recarga.

    Without ``live_nodes``, raises ``TargetError`` unless each of these nodes says that it is unused.
    """
    for url in filter(is_http_url, targets):
        try:
            async with asyncio.timeout(_REAL_USE_S):
                if not await is_recarga(session, url):
                    continue
                kinds = await read_real_use(session, url)
        except (TargetError, TimeoutError) as error:
            if live_nodes:
                continue
            reason = str(error) or f"{url}: doesn't say in time whether it is a node in real use"
            raise TargetError(f"{reason}. To test this server all the same, add --live-nodes") from error
        if not live_nodes:
            refuse_real_use(url, kinds)
        await register_load_test(session, [url], test_id)


class _Trial:
    def __init__(self, bench: Bench, seed: Seed | None) -> None:
        self._bench = bench
        self._servers = bench.servers
        self._adapter = bench.servers.adapter
        self._supply = bench.supply
        self._seed = seed
        self._advice = ADVICE if seed else f"check {self._adapter.file}"

    async def play(self) -> None:
        targets = self._servers.targets
        for target in targets:
            await self._try_reads(target)
        await self._each(map(self._try_owner, targets))
        if not self._bench.tried:
            problem = f"points has returned no free point with 1 to {PLACES_MAX} places"
            if self._adapter.has_lists:
                problem += f" that is also in the list; {_LISTS_FREE_POINTS}"
            raise TargetError(f"{self._adapter.file}: {problem}")
        pairs = [pair for pair in permutations(targets, 2) if pair[0] in self._bench.tried]
        await self._each(self._try_pair(*pair) for pair in pairs)

    async def _each(self, steps: Iterable[Coroutine[Any, Any, None]]) -> None:
        """Play steps side by side if each step has separate points and drivers, else one after the other."""
        if self._adapter.create is not None and self._adapter.login is None:
            await together(steps)
            return
        for step in steps:
            await step

    async def _try_reads(self, target: str) -> None:
        if self._adapter.points is not None:
            call = await self._supply.load(target)
            if not call.is_accepted:
                raise self._error(call, "the server's points")
        if self._adapter.has_lists:
            call = await self._servers.read_list(target, ())
            if not call.is_accepted:
                raise self._error(call, "the list of points")

    async def _try_owner(self, target: str) -> None:
        """Reserve a point and cancel the reservation; then try a trip."""
        servers = self._servers
        bench = self._bench
        call = await (self._reserve_new(target) if self._adapter.create else self._reserve_existing(target))
        if call is None:
            bench.untested.append(f"the points of {target}: it has no free one")
            return
        if call.is_crashed:
            raise await self._server_error(call)
        if not _decided(call).is_accepted:
            raise self._error(call, "the reservation of a free point")
        bench.tried[target] = call.points[0]
        if servers.can_cancel(call):
            for cancellation in await servers.cancel(call):
                if not _decided(cancellation).is_accepted:
                    raise self._error(cancellation, "the cancellation of a new reservation")
        if self._adapter.trip is not None and self._adapter.create is not None:
            stops = [await self._supply.create(target), await self._supply.create(target)]
            call = await servers.book(Call("trip", target, stops, "A"))
            if not _decided(call).is_accepted:
                raise self._error(call, "a trip over two free points")
        if self._adapter.has_lists:
            bench.lists.add((target, target))
        bench.reserves.add((target, target))

    async def _reserve_new(self, target: str) -> Call:
        """Create a point, wait for the point to be listed, and reserve it."""
        expected: dict[Call, str] = {}
        for _ in self._seed.create_guesses(target) if self._seed else [None]:
            point = await self._supply.create(target)
            assert point.creation is not None
            if not _decided(point.creation).is_accepted:
                expected[point.creation] = "that a point is created"
                continue
            reading = await self._servers.watch(target, point) if self._adapter.has_lists else None
            if reading is None or reading.is_right:
                return await self._reserve(point, target)
            advice = "" if self._seed else f" ({_LISTS_FREE_POINTS})"
            found = f"lacks it{advice}" if reading.shown is None else "lists it as taken"
            expected[_decided(reading.call)] = f"the new point {point.id!r} as free in the list, which {found}"
        call = _telling(expected)
        raise self._error(call, expected[call])

    async def _reserve_existing(self, target: str) -> Call | None:
        """Reserve the first point that the server grants. Returns the first refusal if there is none."""
        refused: list[Call] = []
        while len(refused) < _EXISTING_TRIES:
            points = await self._supply.take(target)
            if not points:
                break
            call = await self._reserve(points[0], target)
            if not call.is_refused or "Location" in call.last.headers:  # such a redirect may follow a grant
                return call
            refused.append(call)
            self._supply.drop(points[0])
        return refused[0] if refused and not self._bench.tried else None

    async def _try_pair(self, owner: str, asked: str) -> None:
        """Find out whether ``asked`` can reserve and lists the points of ``owner``."""
        servers = self._servers
        bench = self._bench
        if owner not in bench.owners:
            return
        races = f"races through {asked} for points of {owner}"
        points = await self._supply.take(owner) if bench.can_spare(owner) else []
        if not points:
            bench.untested.append(f"{races}: it has too few points")
            return
        (point,) = points
        patience_s = None if point.creation else 0
        is_listed = self._adapter.has_lists and (await servers.watch(asked, point, patience_s)).is_right
        call = await self._reserve(point, asked)
        is_same = call.is_accepted and await bench.is_held_at_owner(call.points[0], asked)
        await servers.release([call])
        if is_same:
            bench.reserves.add((owner, asked))
            self._supply.share(owner, asked)
        elif call.is_accepted:
            self._supply.doubt_twin(point, asked)
            point.bookings = [booking for booking in point.bookings if booking is not call]
            bench.untested.append(f"{races}: the owner doesn't show its grant, so it may have a point with the same id")
            if point.has_unique_id:
                bench.warnings.append(_SEPARATE_BOOKS.format(*sorted((owner, asked))))
        else:
            bench.untested.append(f"{races}: it answered {call.last.outcome_text}")
        if is_listed and (is_same or point.has_unique_id):
            bench.lists.add((owner, asked))
        elif self._adapter.has_lists and point.creation is not None:
            bench.untested.append(f"the list of {asked} for points of {owner}: none appeared within race.sync_s")

    async def _reserve(self, point: Point, asked: str) -> Call:
        """Reserve a point; with the seed API, try each guessed form of the request.

        Returns the most informative call.
        """
        servers = self._servers
        seed = self._seed
        pair = (point.owner, asked)
        if seed is None:
            return await servers.book(Call("reserve", asked, [point], letter(len(point.holders()))))
        calls: dict[Call, tuple[str, Any]] = {}
        for form in seed.reserve_guesses(point.owner):
            seed.reserve_forms[pair] = form
            call = await servers.book(Call("reserve", asked, [point], "A"))
            if not _is_answered(call):
                return call
            # Only the lists prove a grant: a 200 may hold an error, or come from a server that passes requests on blindly.
            # After an unconfirmed grant, though, a list may show that one late.
            has_unconfirmed_grant = any(earlier.is_accepted for earlier in calls)
            if call.is_accepted or (call.last.ok and not has_unconfirmed_grant):
                lists = await together(servers.read_list(target, [point]) for target in set(pair))
                if any(listed.shown(point) == range(1, 2) for listed in lists):
                    call.outcome = Outcome.ACCEPTED
                    seed.learn(call.last, is_grant=True)
                    second = await servers.book(Call("reserve", asked, [point], "B"))
                    seed.learn(second.last, is_grant=False)
                    return call
            calls[call] = form
            unconfirmed_grants = sum(tried.is_accepted for tried in calls)
            if call.is_accepted and asked == point.owner and unconfirmed_grants < _SPARE_POINTS:
                point = await self._supply.create(asked)  # the grant may have been of another server's copy
        call = _telling(calls)
        seed.reserve_forms[pair] = calls[call]
        return call

    async def _server_error(self, call: Call) -> TargetError:
        """Return the error for a reservation that got status 500. A list may show that the reservation was stored."""
        point = call.points[0]
        # A server may close the connection after its failure. ``watch`` then reads the list again.
        if self._adapter.has_lists and (await self._servers.watch(point.owner, point, _SHOWN_S)).is_taken:
            reason = "the server has stored this reservation, and has then failed; its log should show the exception"
            return TargetError(f"{call.write}\n{reason}")
        return self._error(call, "the reservation of a free point")

    def _error(self, call: Call, expected: str) -> TargetError:
        last = call.last
        if not last.status:
            reason = "is the server running, and is this its port?"
        elif last.status == 500:
            reason = (
                f"the server has failed; its log should show the exception. If the request is wrong, {self._advice}"
            )
        elif last.is_redirect and self._seed:
            reason = "redirects are not followed; give the address of the API itself as --target, without a page such as /docs"
        elif last.is_redirect:
            reason = (
                "redirects are followed only within the target, and with follow_redirects=True; is a login missing?"
            )
        elif last.status in (401, 403):
            reason = f"the server wants a login; an adapter signs in with login(http, driver): {self._advice}"
        else:
            reason = f"expected {expected}; {self._advice}"
        return TargetError(f"{last}\n{reason}")


def _telling(calls: Iterable[Call]) -> Call:
    """Return the most informative call: the first accepted, else the first without status 422, else the first."""

    def rank(call: Call) -> tuple[bool, bool]:
        has_wrong_form = call.last.status == 422
        return not call.is_accepted, has_wrong_form

    return min(calls, key=rank)


def _is_answered(call: Call) -> bool:
    """Whether another try would end alike. In the trial, a redirect or a 500 points to a wrong request, not to load."""
    return call.outcome is not Outcome.UNKNOWN or call.last.is_redirect or call.last.status in (500, 501)


def _decided(call: Call) -> Call:
    """Return the call, or raise ``NoDecision`` if the server was too slow or too busy to decide."""
    if not _is_answered(call):
        raise NoDecision(call.last)
    return call
