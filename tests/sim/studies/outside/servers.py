"""Reservation servers as students write them, right and wrong. They listen on loopback, in a thread of this process."""

import asyncio
import os
import subprocess
import sys
import time
import urllib.request
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from dataclasses import dataclass, field
from pathlib import Path
from threading import Thread

from aiohttp import web

from sim.worlds.process import free_port

EXAMPLES = Path(__file__).parents[4] / "examples"


@dataclass
class SeedServer:
    """The seed API. It is right unless an option says otherwise."""

    server_id: int | str | None = None
    """None: ignored."""
    is_racy: bool = False
    race_window_s: float = 0.03
    delay_s: float = 0.0
    hangs_after: int | None = None
    """Reservations after which it answers none."""
    refuses_after: int | None = None
    is_busy_after_grant: bool = False
    """Whether the server answers every request after its first grant with 429."""
    conflict: tuple[int, object] = (409, {"detail": "Posto ocupado"})
    grant: object = "Reserva realizada"
    reads_query: bool = False
    wraps_list: bool = False
    lists_all_free: bool = False
    peer: SeedServer | None = None
    sync_s: float | None = 0.2
    """After which the peer lists a change; None: it lists only its own points."""
    forwards: bool = True
    """False: it decides about the peer's points by its copy."""
    syncs_reservations: bool = True
    free: dict[str, bool] = field(default_factory=dict)
    asked: int = 0

    def routes(self):
        return [web.post("/", self.create), web.get("/", self.list_points), web.post("/reservar", self.reserve)]

    def check_rate(self):
        if self.is_busy_after_grant and not all(self.free.values()):
            raise web.HTTPTooManyRequests

    async def fields(self, request):
        self.check_rate()
        given = dict(request.query) if self.reads_query else await request.json() if request.can_read_body else {}
        if not given:
            raise web.HTTPUnprocessableEntity(text='{"detail": "field required"}')
        return given

    def change(self, name, *, is_free):
        self.free[name] = is_free
        if self.peer and self.sync_s is not None and (is_free or self.syncs_reservations):
            asyncio.get_running_loop().call_later(self.sync_s, self.peer.free.__setitem__, name, is_free)

    async def create(self, request):
        self.change((await self.fields(request))["nome"], is_free=True)
        return web.json_response({"mensagem": "criado"})

    async def list_points(self, _):
        self.check_rate()
        kind = int if self.wraps_list else bool
        points = [{"nome": name, "disponivel": kind(free or self.lists_all_free)} for name, free in self.free.items()]
        return web.json_response({"postos": points} if self.wraps_list else points)

    async def reserve(self, request):
        given = await self.fields(request)
        self.asked += 1
        await asyncio.sleep(3_600 if self.hangs_after is not None and self.asked > self.hangs_after else self.delay_s)
        owners = [
            each for each in (self, self.peer) if each and str(each.server_id) in ("None", str(given["server_id"]))
        ]
        owner = owners[0] if owners and self.forwards else self
        name = given["nome_posto"]
        if not owners or name not in owner.free:
            return web.json_response({"detail": "Posto não encontrado"}, status=404)
        if not owner.free[name] or (self.refuses_after is not None and self.asked > self.refuses_after):
            return web.json_response(self.conflict[1], status=self.conflict[0])
        if self.is_racy:
            await asyncio.sleep(self.race_window_s)
        owner.change(name, is_free=False)
        return web.json_response({"message": self.grant, "cliente": given["nome_cliente"]})


def pair(ids=(1, 2), **options) -> list[SeedServer]:
    first, second = (SeedServer(server_id, **options) for server_id in ids)
    first.peer = second
    second.peer = first
    return [first, second]


@dataclass
class RestServer:
    """The routes that the adapter of ``recarga init`` expects."""

    is_racy: bool = False
    leaks_trips: bool = False
    ignores_cancel: bool = False
    free: list[bool] = field(default_factory=list)

    def routes(self):
        return [
            web.post("/points", self.create),
            web.get("/points", self.list_points),
            web.post("/points/{id}/reservations", self.reserve),
            web.delete("/points/{id}/reservations/{reservation}", self.cancel),
            web.post("/trips", self.trip),
        ]

    async def create(self, _):
        self.free.append(True)
        return web.json_response({"id": len(self.free) - 1}, status=201)

    async def list_points(self, _):
        return web.json_response([{"id": at, "available": free} for at, free in enumerate(self.free)])

    async def reserve(self, request):
        point = int(request.match_info["id"])
        if not self.free[point]:
            return web.json_response({}, status=409)
        if self.is_racy:
            await asyncio.sleep(0.1)
        self.free[point] = False
        return web.json_response({"id": 0}, status=201)

    async def cancel(self, request):
        self.free[int(request.match_info["id"])] = not self.ignores_cancel
        return web.Response(status=204)

    async def trip(self, request):
        points = (await request.json())["points"]
        is_possible = all(self.free[point] for point in points)
        for point in points if is_possible or self.leaks_trips else ():
            self.free[point] = False
        return web.json_response({}, status=201 if is_possible else 409)


@dataclass
class Constant:
    """Gives one response to everything."""

    status: int
    text: str = ""
    headers: dict[str, str] = field(default_factory=dict)
    seen: list[str] = field(default_factory=list)

    def routes(self):
        return [web.route("*", "/{path:.*}", self.respond)]

    async def respond(self, request):
        self.seen.append(f"{request.method} {request.path}")
        return web.Response(status=self.status, text=self.text, headers=self.headers)


@contextmanager
def serving(*servers) -> Iterator[list[str]]:
    """Serve them, and yield their URLs."""
    loop = asyncio.new_event_loop()
    runners = []
    for server in servers:
        app = web.Application()
        app.add_routes(server.routes())
        runners.append(web.AppRunner(app, handler_cancellation=True, shutdown_timeout=0.1))
        loop.run_until_complete(runners[-1].setup())
        loop.run_until_complete(web.TCPSite(runners[-1], "127.0.0.1", 0).start())
    thread = Thread(target=loop.run_forever)
    thread.start()
    try:
        yield [f"http://127.0.0.1:{runner.addresses[0][1]}" for runner in runners]
    finally:
        loop.call_soon_threadsafe(loop.stop)
        thread.join()
        for runner in runners:
            loop.run_until_complete(runner.cleanup())
        loop.close()


@contextmanager
def example(name: str, folder: Path, workers: int = 1) -> Iterator[list[str]]:
    """Run a server of ``examples/`` until all its workers have started."""
    port = free_port()
    log = folder / f"{name}-{workers}.log"
    words = ["--app-dir", EXAMPLES, f"{name}:app", "--port", str(port), "--workers", str(workers), "--no-access-log"]
    environment = os.environ | {"DATABASE_URL": f"sqlite:///{log.with_suffix('.db')}"}
    with (
        log.open("w") as out,
        subprocess.Popen([sys.executable, "-m", "uvicorn", *words], env=environment, stderr=out) as process,
    ):
        try:
            while process.poll() is None:
                time.sleep(0.1)
                if log.read_text().count("startup complete") >= workers:
                    with suppress(OSError), urllib.request.urlopen(f"http://127.0.0.1:{port}/"):
                        break
            yield [f"http://127.0.0.1:{port}"]
        finally:
            process.terminate()
