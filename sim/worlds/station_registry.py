"""Registers a run's stations and cards at real nodes through the API, and cleans up at nodes that go on running."""

import asyncio
import secrets
from collections.abc import Awaitable, Callable, Iterable, Iterator, Mapping, Sequence
from dataclasses import replace
from itertools import count
from urllib.parse import quote
from uuid import uuid4

import aiohttp
import orjson

from nodes.domain.ids import owner_of
from nodes.util.http_sessions import direct_session
from sim.city.city import City, CityStation
from sim.fleet.background.station_drivers import StationDriver
from sim.records.history import Json
from sim.scenario.stations.section import Stations
from sim.worlds.remote import RemoteError, points_of
from sim.worlds.stations import StationAccount, driver_numbers, has_card

POINT_NAME = "Load test of recarga run"
"""Name of the points that remote runs create.

Points can't be deleted, so later runs reuse the points with this name.
"""
_AT_ONCE = 16
_BUSY = (429, 503)
_TRIES = 20
_TIMEOUT_S = 60.0


class StationRegistry:
    """Sends the operator's requests that register and remove stations.

    These requests are neither part of the load nor in the history.
    """

    def __init__(self, urls: Mapping[str, str], headers: Mapping[str, str]) -> None:
        self._urls = urls
        self._headers = headers
        self.point_ids: set[str] = set()
        """All points that the nodes had before ``register_at_remote_nodes``."""
        self._made: list[tuple[str, str]] = []
        """Node and path of the stations and cards that may exist."""
        self._points: list[str] = []
        """Points that may have been put into service."""

    @property
    def endpoints(self) -> dict[str, str]:
        """Each node's OCPP URL, to which a station appends the station's id."""
        return {node_id: f"ws{url.removeprefix('http')}/ocpp" for node_id, url in self._urls.items()}

    async def register(self, accounts: Sequence[StationAccount]) -> None:
        """Register stations whose points exist, and their cards. Raises ``RemoteError``."""

        async def register_one(session: aiohttp.ClientSession, account: StationAccount) -> None:
            place = account.place
            body: Json = {"connectors": {str(number): point.id for number, point in enumerate(place.points, 1)}}
            bodies = {f"stations/{place.id}": body | ({"password": account.password} if account.password else {})}
            bodies |= {
                f"cards/{quote(driver.card)}": {"driver_id": driver.id} for driver in account.drivers if driver.card
            }
            for path, content in bodies.items():
                self._made.append((place.node_id, path))
                await self._send(session, place.node_id, "PUT", path, content)

        await self._for_all(accounts, register_one)

    async def register_at_remote_nodes(self, city: City, settings: Stations, run_id: str) -> list[StationAccount]:
        """Register the city's stations on nodes that have other users: under ids of this run, at points for load tests.

        Raises ``RemoteError``.
        """
        async with self._session() as session:
            free = {node_id: await self._free_points(session, node_id) for node_id in self._urls}
        entries = {
            f"{node_id}.{point['id']}": point for node_id, file in city.files.items() for point in file["points"]
        }
        accounts = []
        changes = []
        for number, place in enumerate(city.stations, 1):
            points = []
            for point in place.points:
                point_id, exists = next(free[place.node_id])
                points.append(replace(point, id=point_id))
                changes.append((point_id, exists, entries[point.id]))
            station = CityStation(f"loadtest-{run_id}-{number}", place.node_id, tuple(points))
            drivers = [
                StationDriver(
                    f"cp{number}-driver{driver_number}-{run_id}",
                    f"LT{run_id}-{number}-{driver_number}".upper() if has_card(settings, driver_number) else None,
                )
                for driver_number in driver_numbers(settings)
            ]
            # Nodes that want a token are exposed: nobody else shall connect under these ids.
            accounts.append(StationAccount(station, drivers, place.id, secrets.token_hex(10) if self._headers else ""))
        await self._for_all(changes, self._put_into_service)
        await self.register(accounts)
        return accounts

    async def _free_points(self, session: aiohttp.ClientSession, node_id: str) -> Iterator[tuple[str, bool]]:
        """Return an endless iterator of (point id, whether the point exists).

        Points left by earlier runs are reused.
        """
        points = {point["id"]: point for point in await points_of(session, node_id, self._urls[node_id])}
        self.point_ids.update(points)
        stations = orjson.loads(await self._send(session, node_id, "GET", "stations"))["items"]
        taken = {connector["point_id"] for station in stations for connector in station["connectors"].values()}
        left = {name for name, point in points.items() if point["name"] == POINT_NAME and point["maintenance"]} - taken
        names = (f"{node_id}.loadtest-{number}" for number in count(1))
        return ((name, name in points) for name in names if name in left or name not in points)

    async def _put_into_service(self, session: aiohttp.ClientSession, change: tuple[str, bool, Json]) -> None:
        """Create a point for the load test, or take an existing test point out of maintenance.

        New points have no coordinates, so that neither drivers on the map nor vehicles of later runs find them.
        """
        point_id, exists, entry = change
        if exists:
            body = {"maintenance": False, "price_per_kwh_minor": entry["price_per_kwh_minor"], "terms": entry["terms"]}
            method = "PATCH"
            path = f"points/{point_id}"
        else:
            body = entry | {"id": point_id, "name": POINT_NAME, "location": {}}
            method = "POST"
            path = "points"
        self._points.append(point_id)  # a request that is interrupted may have had its effect
        try:
            await self._send(session, owner_of(point_id), method, path, body)
        except RemoteError as error:
            if error.__cause__ is None:  # refused: the point may be somebody else's
                self._points.remove(point_id)
            raise

    async def remove(self) -> list[str]:
        """Delete the stations and cards, and put the points into maintenance. Return warnings about leftovers."""
        left: list[str] = []
        unreachable: set[str] = set()

        async def send(session: aiohttp.ClientSession, request: tuple[str, str, str, Json | None]) -> None:
            node_id, method, path, body = request
            try:
                if node_id in unreachable:  # each further request would take as long to fail
                    left.append(path)
                else:
                    await self._send(session, node_id, method, path, body)
            except RemoteError as error:
                left.append(path)
                if error.__cause__ is not None:
                    unreachable.add(node_id)

        for kind, query in (("stations/", "?force=true"), ("cards/", "")):
            made = [(node_id, "DELETE", path + query, None) for node_id, path in self._made if path.startswith(kind)]
            await self._for_all(made, send)
        closed = [(owner_of(point), "PATCH", f"points/{point}", {"maintenance": True}) for point in self._points]
        await self._for_all(closed, send)
        if not left:
            return []
        example = left[0].partition("?")[0]
        return [f"{len(left):,} of this run's stations, cards and points could not be removed, such as /v1/{example}"]

    def _session(self) -> aiohttp.ClientSession:
        return direct_session(timeout=aiohttp.ClientTimeout(_TIMEOUT_S), headers=self._headers)

    async def _for_all[T](
        self, items: Iterable[T], step: Callable[[aiohttp.ClientSession, T], Awaitable[None]]
    ) -> None:
        """Run ``step`` for each item, several at a time.

        After an error, running steps finish and the error is raised.
        """
        waiting = list(items)[::-1]

        async def work(session: aiohttp.ClientSession) -> None:
            try:
                while waiting:
                    await step(session, waiting.pop())
            finally:
                waiting.clear()

        async with self._session() as session:
            for result in await asyncio.gather(*(work(session) for _ in range(_AT_ONCE)), return_exceptions=True):
                if isinstance(result, BaseException):
                    raise result

    async def _send(
        self, session: aiohttp.ClientSession, node_id: str, method: str, path: str, body: Json | None = None
    ) -> bytes:
        """Send a request, again while the node is busy, and return the response's body. Raises ``RemoteError``."""
        url = f"{self._urls[node_id]}/v1/{path}"
        headers = {"Idempotency-Key": str(uuid4())}
        status = 0
        content = b""
        try:
            for _ in range(_TRIES):
                async with session.request(method, url, json=body, headers=headers) as response:
                    status = response.status
                    content = await response.read()
                if status not in _BUSY:
                    break
                await asyncio.sleep(1)
        except (aiohttp.ClientError, TimeoutError) as error:
            reason = str(error) or f"no response within {_TIMEOUT_S:.0f} s"
            raise RemoteError(f"{self._urls[node_id]}: cannot be reached: {reason:.300}") from error
        has_nothing_to_remove = status == 404 and method in ("DELETE", "PATCH")
        if status >= 300 and not has_nothing_to_remove:
            said = content.decode(errors="replace")[:300]
            raise RemoteError(f"the stations cannot be registered: {method} {url}: {said} ({status})")
        return content
