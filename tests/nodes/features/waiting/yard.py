"""A node in virtual time with a site of two points, ``POINT`` and ``SECOND``. ``ELSEWHERE`` is in no site."""

import asyncio
from itertools import count

from nodes.domain.commands import Cancel, ChangePoint, Reserve, ReserveAny
from nodes.domain.ids import point_of
from nodes.domain.sites.site import Site, SitePoint
from nodes.requests.actions import ReadEntry, ReadReservation
from nodes.requests.request import Request
from nodes.responses.problems import TYPE_PREFIX
from tests.nodes.features.stations import virtual_site
from tests.nodes.features.stations.virtual_site import POINT, SECOND, START_MS

YARD = "server1.yard"
MINUTE = 60_000
HOUR = 60 * MINUTE
DAY = {"start_ms": START_MS + 24 * HOUR, "end_ms": START_MS + 33 * HOUR}
_KEYS = count()


def hours(start, end):
    """Return a window within ``DAY``."""
    return {"start_ms": DAY["start_ms"] + int(start * HOUR), "end_ms": DAY["start_ms"] + int(end * HOUR)}


class Yard:
    def __init__(self, place):
        self.place = place

    @property
    def node(self):
        return self.place.node

    def define(self, *points, **more):
        wired = tuple(SitePoint(point_id=point_id) for point_id in points)
        self.node.sites.define([Site(id=YARD, name="Yard", points=wired, **more)])

    async def send(self, target, action, key=None):
        """Return the body, with the status as ``code`` and a problem's type as ``problem``."""
        response = await self.node.dispatcher.ask(Request(target, action, key or f"key-{next(_KEYS)}"))
        body = response.json()
        return body | {"code": response.status, "problem": body.get("type", "").removeprefix(TYPE_PREFIX)}

    async def ask(self, driver_id, key=None, **wish):
        """Ask for any point of the site, or for ``point_id``; by default for ``DAY``."""
        window = {} if "duration_s" in wish else DAY
        place = {} if "point_id" in wish else {"site_id": YARD}
        action = ReserveAny(driver_id, **(window | place | wish))
        return await self.send(action.point_id or action.site_id, action, key)

    async def wait(self, driver_id, key=None, **wish):
        entry = await self.ask(driver_id, key, wait=True, **wish)
        assert entry["code"] == 202, entry
        return entry

    async def reserve(self, driver_id, point_id=POINT, **window):
        return await self.send(point_id, Reserve(driver_id, **(DAY | window)))

    async def fill(self, **wish):
        """Return the reservations of both points."""
        held = [await self.ask(f"holder-{number}", **wish) for number in range(2)]
        assert [reservation["code"] for reservation in held] == [201, 201], held
        return held

    async def cancel(self, reservation_id):
        return await self.send(point_of(reservation_id), Cancel(reservation_id))

    async def change(self, point_id, **changes):
        assert (await self.send(point_id, ChangePoint(**changes)))["code"] == 200

    async def entry(self, entry):
        return await self.send(entry["id"], ReadEntry(entry["id"]))

    async def statuses(self, *entries):
        return [(await self.entry(entry))["status"] for entry in entries]

    async def reservation(self, reservation_id):
        return await self.send(point_of(reservation_id), ReadReservation(reservation_id))

    async def booking_of(self, entry):
        booked = await self.entry(entry)
        assert booked["status"] == "BOOKED", booked
        return await self.reservation(booked["reservation_id"])


def in_yard(story, *, has_station=False):
    """Make a test of a coroutine function that takes a ``Yard``."""

    async def play(place):
        if not has_station:
            await place.operator.delete("CP1")
        await place.operator.delete("CP2")
        yard = Yard(place)
        yard.define(POINT, SECOND)
        await asyncio.sleep(1)
        await story(yard)

    def test(tmp_path):
        virtual_site.play(tmp_path, play)

    return test


def with_station(story):
    return in_yard(story, has_station=True)
