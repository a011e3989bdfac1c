"""A reservation server with a switch for each ordinary choice of design, and with at most one fault.

A missing lock lasts some turns of the event loop and no time, so the fault strikes on a host of any speed.
"""

import json
from collections import Counter
from dataclasses import dataclass
from itertools import chain
from math import inf
from pathlib import Path
from random import Random

from tests.sim.studies.outside.halls import Halls, pause

SWITCHES = {
    "ids": ("rising", "reused", "random", "per-point"),
    "deletion": ("hard", "soft"),
    "cancellation": ("strict", "idempotent"),
    "move": (None, "in-place", "new-id"),
    "quota": (None, "one-at-a-time", "once-per-point", "one-in-all", "five-in-all", "replaces"),
    "empty_list": (200, 404),
    "sends_seats": (False, True),
}
_ADAPTER = """
async def ask(http, route, **fields):
    return (await http.post("/" + route, json=fields)).json()["id"]

async def reserve(http, point, driver{window}):
    return (await ask(http, "book", hall=point, who=driver{seats}{times})){kept}
"""
_CANCEL = """
async def cancel(http, point, booking):
    await ask(http, "cancel", id=booking{sent}{place})
"""
_MOVE = """
async def move(http, point, booking, start, end):
    return (await ask(http, "move", id=booking{sent}{place}{times})){kept}
"""
_TAKEN = """
async def taken(http):
    response = await http.post("/list_taken", json={{}})
    return {{}} if response.status == 404 and "no halls" in response.text else response.json()["id"]
"""
_CREATE = """
async def create(http, name):
    return name, await ask(http, "create", hall=name)
"""
_POINTS = """
async def points(http):
    return await ask(http, "list_places")
"""
_LOGIN = """
async def login(http, driver):
    await ask(http, "login")
    http.headers["Authorization"] = driver
"""


@dataclass(frozen=True)
class Design:
    """The choices of a server and its adapter. A server with moves books windows, and any other has a list."""

    ids: str = "rising"
    """One of the switches, or ``per-account``. That choice isn't drawn, because repeated cancellations may get no verdict."""
    deletion: str = "hard"
    cancellation: str = "strict"
    move: str | None = None
    quota: str | None = None
    empty_list: int = 200
    """The status of a list without points."""
    sends_seats: bool = False
    """Whether each booking has the number 1 in a further field, which equals the first id."""
    places: int = 1
    fixed_points: int = 0
    keeps_records: bool = False
    """Whether the adapter returns a booking's whole record instead of the id."""
    has_cancel: bool = True

    def faults(self):
        """Return the faults that such a server can have, each as a step and either ``no-lock`` or a status."""
        writes = ["book", "cancel", "move"] if self.move else ["book", "cancel"]
        steps = ["cancel", "rebook", "move" if self.move else "list_taken"]
        return [(step, "no-lock") for step in writes] + [(step, status) for step in steps for status in (404, 500)]

    def write_adapter(self):
        parts = [_ADAPTER, _MOVE if self.move else _TAKEN, _POINTS if self.fixed_points else _CREATE]
        if self.has_cancel:
            parts.append(_CANCEL)
        if self.quota or self.ids == "per-account":
            parts.append(_LOGIN)
        code = "".join(parts).format(
            window=", start, end" if self.move else "",
            times=", start=start, end=end" if self.move else "",
            seats=", seats=1" if self.sends_seats else "",
            place=", hall=point" if self.ids == "per-point" else "",
            kept="" if self.keeps_records else "['id']",
            sent="['id']" if self.keeps_records else "",
        )
        Path("halls.py").write_text(code)


class _StatusError(Exception):
    """Ends a request with the status that is the exception's argument."""


class DesignedHalls(Halls):
    """The server of a design."""

    def __init__(self, design, fault=(None, None), shares_ids_after=inf):
        """After ``shares_ids_after`` grants, a booking gets the id of the last booking, if that is another hall's."""
        super().__init__(design)
        self._faulty_step, self._defect = fault
        self._granted = []
        self._cancelled = set()
        self._deleted_ids = set()
        self._rng = Random(1)
        self._shares_ids_after = shares_ids_after
        self._shown_ids = {}
        """The id that drivers know, by the booking's key."""
        self._counts = Counter()
        self._driver_of = {}
        self.shared_ids = 0

    def request(self, method, url, data, headers, **options):
        """Pass the account on as a field, if the server needs the account."""
        if self.shape.ids == "per-account":
            data = json.dumps(json.loads(data or "{}") | {"who": headers.get("Authorization")})
        return super().request(method, url, data, **options)

    async def respond(self, route, fields):
        write = {"book": self._book, "cancel": self._cancel, "move": self._move}.get(route)
        try:
            if self.bookings:  # an empty list works even where the server fails at showing a booking
                self._fail_if_broken(route)
            if route == "list_taken" and not self.places:
                return self.shape.empty_list, {"id": {}, "note": "no halls"}
            if write is None:
                return await super().respond(route, fields)
            await pause(turns=1)
            booking = await write(fields | {"id": self._key_of(fields)} if "id" in fields else fields)
            return 200, {"id": booking and booking | {"id": self._shown_ids[booking["id"]]}}
        except _StatusError as error:
            return error.args[0], {}

    def _key_of(self, fields):
        """Return the key of the oldest booking that a request may mean, preferring live bookings."""
        keys = chain(self.bookings, self._deleted_ids)
        named = (key for key in keys if self._shown_ids[key] == fields["id"])
        own = (key for key in named if fields.get("who") in (None, self._driver_of[key]))
        return next((key for key in own if fields.get("hall") in (None, self._hall_of[key])), None)

    def login(self, _):
        return True

    async def _book(self, fields):
        if self._is_over_quota(fields) or not self._fits(fields | {"id": None}):
            raise _StatusError(409)
        if _slot(fields) in self._cancelled:
            self._fail_if_broken("rebook")
        await self._pause_if_unlocked("book")
        self._granted.append(fields)
        if self.shape.quota == "replaces":
            for former in [booking for booking in self.bookings.values() if booking["who"] == fields["who"]]:
                self._delete(former)
        return self._store(fields, self._new_key(fields))

    async def _cancel(self, fields):
        if fields["id"] not in self.bookings and self.shape.cancellation == "idempotent":
            return
        booking = self._find(fields)
        await self._pause_if_unlocked("cancel")
        if self.bookings.get(booking["id"]) is None:  # the counter of free places rises a second time
            self.places[booking["hall"]] += 1
        self._delete(booking)
        self._cancelled.add(_slot(booking))

    async def _move(self, fields):
        moved = self._find(fields) | fields
        if not self._fits(moved):
            raise _StatusError(409)
        await self._pause_if_unlocked("move")
        if self.shape.move == "in-place":
            return self._store(moved, moved["id"])
        self._delete(moved)
        return self._store(moved | {"replaces": self._shown_ids[moved["id"]]}, self._new_key(moved))

    def _is_over_quota(self, fields):
        counted = self.bookings.values() if self.shape.quota == "one-at-a-time" else self._granted
        halls = [booking["hall"] for booking in counted if booking["who"] == fields["who"]]
        if self.shape.quota == "once-per-point":
            return fields["hall"] in halls
        limits = {None: inf, "replaces": inf, "one-at-a-time": 1, "one-in-all": 1, "five-in-all": 5}
        return len(halls) >= limits[self.shape.quota]

    def _new_key(self, booking):
        hall = booking["hall"]
        scope = booking["who"] if self.shape.ids == "per-account" else hall
        key = self._new_id()
        last = next(reversed(self.bookings.values()), None)
        self._counts[scope] += 1
        self._driver_of[key] = booking["who"]
        self._hall_of[key] = hall
        self._shown_ids[key] = self._counts[scope] if self.shape.ids.startswith("per-") else key
        if len(self._granted) > self._shares_ids_after and last and last["hall"] != hall:
            self._shown_ids[key] = self._shown_ids[last["id"]]
            self.shared_ids += 1
            self._shares_ids_after = inf
        return key

    def _new_id(self):
        if self.shape.ids == "reused":
            return max([0, *self.bookings, *self._deleted_ids]) + 1
        return next(self._numbers) if self.shape.ids != "random" else self._rng.randbytes(8).hex()

    def _find(self, fields):
        if fields["id"] not in self.bookings:
            raise _StatusError(410 if fields["id"] in self._deleted_ids else 404)
        return self.bookings[fields["id"]]

    def _store(self, booking, number):
        self.bookings[number] = booking | {"id": number}
        return self.bookings[number]

    def _delete(self, booking):
        self.bookings.pop(booking["id"], None)
        if self.shape.deletion == "soft":
            self._deleted_ids.add(booking["id"])

    def _fail_if_broken(self, step):
        if step == self._faulty_step and self._defect != "no-lock":
            raise _StatusError(self._defect)

    async def _pause_if_unlocked(self, step):
        if step == self._faulty_step and self._defect == "no-lock":
            await pause()


def _slot(booking):
    return booking["hall"], booking.get("start")
