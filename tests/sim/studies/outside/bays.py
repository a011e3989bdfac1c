"""Companies with bays, in one of which each test plants a fault or an oddity. They are right otherwise."""

import asyncio
from collections import Counter
from collections.abc import Callable
from dataclasses import dataclass, field
from datetime import datetime
from pathlib import Path

from aiohttp import web

PARTS = {
    "create": """
async def create(http, name):
    return name, (await http.post(f"/bays/{name}")).json()
""",
    "points": """
async def points(http):
    return (await http.get("/places")).json()
""",
    "reserve": """
async def reserve(http, point, driver):
    return driver if (await http.put(f"/bays/{point}/{driver}")).ok else None
""",
    "windows": """
async def reserve(http, point, driver, start, end):
    return driver if (await http.put(f"/bays/{point}/{driver}", json=[start, end])).ok else None
""",
    "any": """
async def reserve(http, point, driver):
    response = await http.post(f"/any/{driver}")
    if response.ok:
        http.got(response.json())
        return driver
""",
    "taken": """
async def taken(http):
    return (await http.get("/bays")).json()
""",
    "cancel": """
async def cancel(http, point, driver):
    await http.delete(f"/bays/{point}/{driver}")
""",
    "trip": """
async def trip(http, points, driver):
    return driver if (await http.post(f"/trips/{driver}", json=points)).ok else None
""",
    "window-trip": """
async def trip(http, points, driver, start, end):
    return driver if (await http.post(f"/trips/{driver}", json=points, params={"window": f"{start}/{end}"})).ok else None
""",
    "is-route": """
def is_route(first, second):
    return int(second) == (int(first) + 7) % 12
""",
    "any-route": """
def is_route(first, second):
    return True
""",
    "refusals": """
REFUSALS = [503]
""",
    "login": """
async def login(http, driver):
    await http.post("/login", data={"user": driver, "word": "plum-lantern"}, follow_redirects=True)
""",
    "result-page": """
async def reserve(http, point, driver):
    is_won = (await http.put(f"/bays/{point}/{driver}")).ok
    await http.get(f"/result/{driver}")
    return driver if is_won else None
""",
    "inner-login": """
async def login(http, driver):
    await http.post("/login", data={"user": driver, "password": "plum-lantern"}, follow_redirects=True)

async def reserve(http, point, driver):
    await login(http, driver)
    return driver if (await http.put(f"/bays/{point}/{driver}")).ok else None
""",
}


def write_scenario(parts: str, more: str = "") -> None:
    Path("bays.py").write_text("".join(PARTS[part] for part in parts.split()))
    Path("bays.yaml").write_text(f"name: bays\ntime: {{duration_s: 40}}\nrace: {{adapter: bays.py, {more}}}\n")


@dataclass
class Bays:
    places: dict[str, int] = field(default_factory=dict)
    new_places: int = 1
    fault: str = ""
    peer: Bays | None = None
    needs_login: bool = False
    refusal: int = 409
    joins: Callable[[str, str], bool] = lambda _first, _second: True
    holders: dict[str, dict[str, tuple]] = field(default_factory=dict)
    logins: list[str] = field(default_factory=list)
    _hashing: asyncio.Lock = field(default_factory=asyncio.Lock)
    _inside: Counter = field(default_factory=Counter)
    _is_deadlocked: bool = False

    def routes(self):
        return [
            web.post("/login", self.login),
            web.get("/places", self.list_places),
            web.get("/result/{driver}", self.show_result),
            web.get("/bays", self.list_bays),
            web.post("/bays/{bay}", self.create),
            web.put("/bays/{bay}/{driver}", self.reserve),
            web.delete("/bays/{bay}/{driver}", self.cancel),
            web.post("/any/{driver}", self.reserve_any),
            web.post("/trips/{driver}", self.trip),
        ]

    async def login(self, request):
        async with self._hashing:
            await asyncio.sleep(0.3 * (self.fault == "slow-login"))
        self.logins.append((await request.post())["user"])
        redirect = web.HTTPSeeOther("/places")
        redirect.set_cookie("user", self.logins[-1])
        raise redirect

    async def show_result(self, request):
        return web.Response(status=500 if request.match_info["driver"].endswith("-D") else 200)

    async def list_places(self, _):
        return web.json_response(self.places)

    async def list_bays(self, _):
        taken = {bay: len(self.holders.get(bay, ())) for bay in self.places}
        is_hiding = self.fault == "lists-only-free"
        return web.json_response({bay: n for bay, n in taken.items() if not is_hiding or n < self.places[bay]})

    async def create(self, request):
        self.places[request.match_info["bay"]] = self.new_places
        return web.json_response(self.new_places)

    def is_free(self, bay, window=()):
        def conflicts(other):
            if not window:
                return True
            if self.fault == "only-equal-windows":
                return window == other
            if self.fault == "misses-windows-within":
                return window[0] <= other[0] < window[1] or window[0] < other[1] <= window[1]
            return window[0] < other[1] and other[0] < window[1]

        return bay in self.places and sum(map(conflicts, self.holders.get(bay, {}).values())) < self.places[bay]

    def hold(self, bay, driver, window=()):
        self.holders.setdefault(bay, {})[driver] = window

    async def reserve(self, request):
        bay = request.match_info["bay"]
        driver = request.match_info["driver"]
        window = tuple(map(datetime.fromisoformat, await request.json())) if request.can_read_body else ()
        if self.needs_login and request.cookies.get("user") != driver:
            return web.Response(status=401)
        await self.take_locks("reserve", "cancel")
        if not self.is_free(bay, window) and self.fault != "no-check":
            await asyncio.sleep(3_600 * (self.fault == "ignores-losers"))
            return web.Response(status=self.refusal)
        if self.fault == "race":
            await asyncio.sleep(0.5)
        self.hold(bay, driver, window)
        if self.fault == "loses-responses" and len(self.holders) > 2 and len(self.holders) % 2:
            request.transport.abort()
        return web.Response(status=500 if self.fault == "fails-after-storing" else 201)

    async def take_locks(self, own, other):
        if self.fault == "two-lock-orders":
            self._is_deadlocked |= self._inside[other] > 0
            self._inside[own] += 1
            await asyncio.sleep(3_600 if self._is_deadlocked else 0.02)
            self._inside[own] -= 1

    async def cancel(self, request):
        await self.take_locks("cancel", "reserve")
        holders = self.holders.get(request.match_info["bay"], {})
        driver = request.match_info["driver"]
        if self.fault == "cancels-late":
            asyncio.get_running_loop().call_later(0.2, holders.pop, driver, None)
        else:
            holders.pop(driver, None)
        if self.fault == "tidies-up-before-responding":
            await asyncio.sleep(0.3)
            holders.clear()
        if self.fault == "tidies-up-after-responding":
            asyncio.get_running_loop().call_later(0.3, holders.clear)
        return web.Response(status=204)

    async def reserve_any(self, request):
        bay = next(filter(self.is_free, self.places), None)
        if bay is None:
            return web.Response(status=409)
        if self.fault == "race":
            await asyncio.sleep(0.5)
        self.hold(bay, request.match_info["driver"])
        return web.json_response(bay)

    async def trip(self, request):
        stops = [(self if bay in self.places else self.peer, bay) for bay in await request.json()]
        if not self.joins(*await request.json()):
            return web.Response(status=400)
        window = tuple(map(datetime.fromisoformat, request.query["window"].split("/"))) if request.query else ()
        is_free = all(owner.is_free(bay, window) for owner, bay in stops)
        for owner, bay in stops:
            is_kept = self.fault == "keeps-stops" or (self.fault == "undoes-only-at-home" and owner is not self)
            if is_free or (is_kept and owner.is_free(bay, window)):
                owner.hold(bay, request.match_info["driver"], window)
        return web.Response(status=201 if is_free else self.refusal)
