"""A small HTTP server that responds as the test says."""

from collections.abc import AsyncIterator, Awaitable, Callable
from contextlib import asynccontextmanager

from aiohttp import web

from sim.worlds.process import free_port

Handler = Callable[[web.Request], Awaitable[web.StreamResponse]]


class Server:
    """Handles each request with the next of ``answers``, and all further ones with the last; stores the requests."""

    def __init__(self, *responses: Handler) -> None:
        self._responses = list(responses)
        self.requests: list[web.Request] = []
        self.url = ""

    async def handle(self, request: web.Request) -> web.StreamResponse:
        await request.read()
        self.requests.append(request)
        respond = self._responses[0] if len(self._responses) == 1 else self._responses.pop(0)
        return await respond(request)

    @property
    def keys(self) -> set[str | None]:
        return {request.headers.get("Idempotency-Key") for request in self.requests}


@asynccontextmanager
async def server(*responses: Handler) -> AsyncIterator[Server]:
    created = Server(*responses)
    app = web.Application()
    app.router.add_route("*", "/{path:.*}", created.handle)
    runner = web.AppRunner(app, shutdown_timeout=0.1)
    await runner.setup()
    try:
        site = web.TCPSite(runner, "127.0.0.1", free_port())
        await site.start()
        created.url = site.name
        yield created
    finally:
        await runner.cleanup()


def problem(status: int, slug: str, *, outcome: str = "none", retry_after: str | None = None) -> Handler:
    async def respond(_: web.Request) -> web.Response:
        body = {"type": f"urn:recarga:problem:{slug}", "detail": slug, "outcome": outcome}
        headers = {} if retry_after is None else {"Retry-After": retry_after}
        return web.json_response(body, status=status, headers=headers, content_type="application/problem+json")

    return respond
