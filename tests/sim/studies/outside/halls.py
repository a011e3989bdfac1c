"""Generated reservation servers, right or with one planted bug, and their adapters. Requests reach them without a socket."""

import asyncio
import json
from collections import Counter
from contextlib import asynccontextmanager
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta
from itertools import count
from pathlib import Path
from types import SimpleNamespace

from aiohttp import web

_TIMES = {
    "places": "",
    "windows": "start=start, end=end",
    "slots": "start=start",
    "nights": "start=start.date(), end=end.date()",
    "no-offset": "start=f'{start:%F %T}', end=f'{end:%F %T}'",
    "false-offset": "start=f'{start:%FT%T}Z', end=f'{end:%FT%T}Z'",
    "whole-hours": "start=f'{start:%F %H}:00', end=f'{start:%F} {end:%H}:00'",
}
"""The fields in which each kind of adapter sends a window."""
_DECLARATIONS = {"slots": "from datetime import timedelta\nBOOKS = timedelta(minutes=30)", "nights": "BOOKS = 'nights'"}
_CANCELLED = {"id": "id=booking[0]", "driver": "who=booking[1]", "point": "hall=point"}
_EPOCH = datetime.fromtimestamp(0, UTC)


@dataclass(frozen=True)
class Shape:
    """What a server and its adapter can do."""

    books: str = "windows"
    places: int = 1
    has_lists: bool = False
    cancels_by: str | None = "id"
    fixed_points: int = 0
    """The number of existing points; 0 if the adapter creates points."""
    is_declared: bool = True

    def write_adapter(self):
        times = _TIMES[self.books]
        window = ", start, end" if times else ""
        functions = {
            f"reserve(http, point, driver{window})": f"await ask(http, 'book', hall=point, who=driver, {times}), driver"
        }
        if self.fixed_points:
            functions["points(http)"] = "await ask(http, 'list_places')"
        else:
            functions["create(http, name)"] = "name, await ask(http, 'create', hall=name)"
        if self.has_lists:
            functions["taken(http)"] = "await ask(http, 'list_taken')"
        if self.cancels_by:
            functions["cancel(http, point, booking)"] = f"await ask(http, 'cancel', {_CANCELLED[self.cancels_by]})"
        if times:
            functions["move(http, point, booking, start, end)"] = f"await ask(http, 'move', id=booking[0], {times})"
        functions["ask(http, route, **fields)"] = "(await http.post('/' + route, json=fields)).json()['id']"
        declaration = _DECLARATIONS.get(self.books, "") if self.is_declared else ""
        code = (f"async def {heading}:\n    return {value}" for heading, value in functions.items())
        Path("halls.py").write_text("\n".join([declaration, *code]))


async def pause(turns=5):
    """Let other requests run for some turns of the event loop."""
    for _ in range(turns):
        await asyncio.sleep(0)


def _times(booking):
    start = datetime.fromisoformat(booking["start"]).astimezone() if "start" in booking else _EPOCH
    end = datetime.fromisoformat(booking["end"]).astimezone() if "end" in booking else start + timedelta(minutes=30)
    return start, end


def _is_overlooked(bug, old, new):
    """Whether a planted bug hides an old booking from the check of a new booking."""
    start, end = _times(old)
    new_start, new_end = _times(new)
    if bug == "offset":
        return old["start"][-6:] != new["start"][-6:]
    return {
        "begun": start < datetime.now(UTC),
        "beginning": start < datetime.now(UTC),
        "midnight": start.date() != new_start.date() and end - start < timedelta(days=1),
        "month-end": start.month != new_start.month,
        "days": new_start - start > timedelta(days=1),
        "half-hour": end.replace(minute=0) <= new_start,
        "within": start < new_start and new_end < end,
        "around": new_start < start and end < new_end,
    }.get(bug, False)


class Halls:
    """A server. It also has the methods of the run's HTTP session, and of a process that the run kills."""

    url = "http://halls.invalid"

    def __init__(self, shape, bug="", is_open=lambda _start, _end: True):
        self.shape = shape
        self.bug = bug
        self.is_open = is_open
        self.places = {f"hall{number}": shape.places for number in range(shape.fixed_points)}
        self.bookings = {}
        self._hall_of = {}
        self._numbers = count(1)

    async def respond(self, route, fields):
        """Return a status and a body. Each route returns False for a refusal."""
        loaded = set(self.bookings)
        await asyncio.sleep(0)
        result = getattr(self, route)(fields) if route else False
        if self.bug == "shared-file" and route == "book" and result:
            for number in self.bookings.keys() - loaded:
                if self.bookings[number]["hall"] != fields["hall"]:
                    del self.bookings[number]
        if self.bug == "same-id" and route == "book" and result:
            result = min(self.bookings.keys() - loaded)
        return 409 if result is False else 200, {"id": result}

    def create(self, fields):
        return self.places.setdefault(fields["hall"], self.shape.places)

    def list_places(self, _):
        return self.places

    def list_taken(self, _):
        return dict.fromkeys(self.places, 0) | Counter(booking["hall"] for booking in self.bookings.values())

    def _fits(self, new):
        start, end = _times(new)
        if not self.is_open(start, end) or (self.bug == "beginning" and start < datetime.now(UTC)):
            return False
        rivals = (old for old in self.bookings.values() if old["hall"] == new["hall"] and old["id"] != new["id"])
        held = [_times(old) for old in rivals if not _is_overlooked(self.bug, old, new)]
        moments = [start, *(first for first, _ in held if start < first < end)]
        return all(sum(first <= moment < last for first, last in held) < self.places[new["hall"]] for moment in moments)

    def book(self, fields):
        for number in self._matching(fields):
            if self.bug == "repeat":
                del self.bookings[number]
                return False
            if self.shape.has_lists:  # these servers are idempotent, and the others book a second place
                return number
        number = next(self._numbers)
        if not self._fits(fields | {"id": number}):
            return False
        self.bookings[number] = fields | {"id": number}
        self._hall_of[number] = fields["hall"]
        return number

    def cancel(self, fields):
        numbers = self._matching(fields)
        for number in numbers:
            del self.bookings[number]
        if self.bug == "cancel-again" and not numbers:
            self.places[self._hall_of[fields["id"]]] += 1
        return bool(numbers)

    def move(self, fields):
        if fields["id"] not in self.bookings:
            return False
        moved = self.bookings[fields["id"]] | fields
        if self.bug == "move" or self._fits(moved):
            self.bookings[fields["id"]] = moved
            return True
        if self.bug == "refused-move":
            del self.bookings[fields["id"]]
        return False

    def _matching(self, fields):
        return [number for number, booking in self.bookings.items() if fields.items() <= booking.items()]

    def routes(self):
        """Return the routes for a test that needs a socket."""

        async def handle(request):
            status, body = await self.respond(request.match_info["route"], await request.json())
            return web.json_response(body, status=status)

        return [web.post("/{route}", handle)]

    @asynccontextmanager
    async def request(self, _method, url, data, **_):
        status, body = await self.respond(url.name, json.loads(data or "{}"))

        async def chunks():
            yield json.dumps(body).encode()

        yield SimpleNamespace(status=status, headers={}, cookies={}, content=SimpleNamespace(iter_any=chunks))

    def kill(self):
        if self.bug == "no-disk":
            self.bookings.clear()

    async def start(self):
        """Do nothing: the server is up again as soon as it is killed."""

    restart = wait_until_gone = start
    stop = kill
