"""``DirectCalls`` and FastAPI answer every request alike, byte by byte."""

import time
from collections.abc import AsyncGenerator, Sequence
from contextlib import AsyncExitStack, asynccontextmanager
from pathlib import Path
from typing import Any

import aiohttp
import orjson
import pytest
from starlette.types import ASGIApp, Receive, Scope, Send

from nodes.api.middleware.direct_calls import DirectCalls
from nodes.config import NodeConfig
from nodes.runtime import application as api
from nodes.runtime.assembly import Settings
from nodes.runtime.process import running
from nodes.util.clocks import ClockRate
from tests.nodes.auth.ring import Ring
from tests.nodes.running import POINT

NOW_MS = time.time_ns() // 1_000_000 // 60_000 * 60_000
RESERVED = "server1.a.r1-2"
SESSION = "server1.a.s1-3"
JSON = {"Content-Type": "application/json"}


@pytest.fixture(autouse=True)
def _same_ids(monkeypatch: pytest.MonkeyPatch) -> None:
    """Let every node draw the number 1 for its ids, so that the responses of two nodes can be compared."""
    monkeypatch.setattr("nodes.store.database.ID_EPOCHS", [1])


class Counted(DirectCalls):
    """Counts the requests that it answers itself."""

    answered = 0

    async def __call__(self, scope: Scope, receive: Receive, send: Send) -> None:
        passed = False
        ordinary = self._app

        async def passing(*asgi: Any) -> None:
            nonlocal passed
            passed = True
            await ordinary(*asgi)

        self._app = passing
        try:
            await super().__call__(scope, receive, send)
        finally:
            self._app = ordinary
            Counted.answered += not passed


def left_out(app: ASGIApp, **_: Any) -> ASGIApp:
    """Stands for ``DirectCalls`` where FastAPI shall do everything."""
    return app


class Pair:
    """Two nodes in the same state at the same time, of which only the first calls endpoints directly."""

    def __init__(self, session: aiohttp.ClientSession, urls: Sequence[str]) -> None:
        self._session = session
        self._urls = urls

    async def ask(self, method: str, path: str, body: Any = None, **headers: str) -> tuple[int, bool]:
        """Send both the same; return the status, and whether the first answered without FastAPI."""
        sent = {name.replace("_", "-"): value for name, value in headers.items()}
        data = body if isinstance(body, bytes | None) else orjson.dumps(body)
        if data is not None and "Content-Type" not in sent:
            sent |= JSON
        before = Counted.answered
        responses = []
        for url in self._urls:
            async with self._session.request(
                method, url + path, data=data, headers=sent, skip_auto_headers=["Content-Type"]
            ) as reply:
                head = [(name, value) for name, value in reply.raw_headers if name.lower() != b"date"]
                responses.append((reply.status, head, await reply.read()))
        assert responses[0] == responses[1]
        return responses[0][0], Counted.answered > before


@asynccontextmanager
async def pair(folder: Path, patch: pytest.MonkeyPatch, ring: Ring | None = None) -> AsyncGenerator[Pair]:
    ClockRate(wall_ms=0, civil_ms=NOW_MS, factor=0).write(folder / "time.json")
    urls = []
    async with AsyncExitStack() as stack:
        for name, middleware in (("direct", Counted), ("fastapi", left_out)):
            patch.setattr(api, "DirectCalls", middleware)
            settings = Settings(
                NodeConfig("server1"),
                port=0,
                data=folder / name,
                civil_time=folder / "time.json",
                auth_keys=None if ring is None else ring.path,
            )
            urls.append((await stack.enter_async_context(running(settings))).url)
        yield Pair(await stack.enter_async_context(aiohttp.ClientSession()), urls)


def window(minute: int = 0, **more: Any) -> dict[str, Any]:
    start_ms = NOW_MS + minute * 60_000
    return {"point_id": "server1.a", "driver_id": "ana", "start_ms": start_ms, "end_ms": start_ms + 1_800_000, **more}


async def test_a_reservation_goes_through_its_life_alike(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    async with pair(tmp_path, monkeypatch) as both:
        for expected, method, path, body, headers in (
            (201, "POST", "/v1/points", {"id": "a", **POINT}, {}),
            (201, "POST", "/v1/reservations", window(), {"Idempotency_Key": "1"}),
            (201, "POST", "/v1/reservations", window(), {"Idempotency_Key": "1"}),
            (409, "POST", "/v1/reservations", window(), {"Idempotency_Key": "2"}),
            (200, "GET", f"/v1/reservations/{RESERVED}", None, {}),
            (304, "GET", f"/v1/reservations/{RESERVED}", None, {"If_None_Match": '"1-2"'}),
            (200, "HEAD", f"/v1/reservations/{RESERVED}", None, {}),
            (201, "POST", f"/v1/reservations/{RESERVED}/start", None, {}),
            (200, "POST", f"/v1/sessions/{SESSION}/meter", {"energy_wh": 0}, {}),
            (200, "POST", f"/v1/sessions/{SESSION}/stop", {"energy_wh": 0}, {"X_Forwarded_Prefix": "/charging"}),
            (200, "GET", "/v1/points/server1.a", None, {"Accept_Encoding": "gzip"}),
            (201, "POST", "/v1/reservations", window(60), {"Idempotency_Key": "3", "X_Forwarded_Prefix": "/charging"}),
            (200, "DELETE", "/v1/reservations/server1.a.r1-5", None, {"Recarga_Timeout_Ms": "5000"}),
        ):
            assert await both.ask(method, path, body, **headers) == (expected, True), (method, path)


async def test_unusual_and_invalid_requests_are_answered_alike(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    async with pair(tmp_path, monkeypatch) as both:
        assert (await both.ask("POST", "/v1/points", {"id": "a", **POINT}))[0] == 201
        good = orjson.dumps(window())
        for expected, is_direct, method, path, body, headers in (
            (400, True, "POST", "/v1/reservations", window(), {}),
            (400, True, "POST", "/v1/reservations", window(), {"Idempotency_Key": "x" * 200}),
            (422, True, "POST", "/v1/reservations", window(driver_id=None), {"Idempotency_Key": "1"}),
            (403, False, "POST", "/v1/reservations", window(), {"Origin": "https://elsewhere.example"}),
            (422, False, "POST", "/v1/reservations", window(end_ms=None), {"Idempotency_Key": "1"}),
            (422, False, "POST", "/v1/reservations", window(misspelt=1), {"Idempotency_Key": "1"}),
            (422, False, "POST", "/v1/reservations", b"{", {"Idempotency_Key": "1"}),
            (422, False, "POST", "/v1/reservations", b"", {"Idempotency_Key": "1"}),
            (422, False, "POST", "/v1/reservations", b"[" * 10_000, {"Idempotency_Key": "1"}),
            (422, False, "POST", "/v1/reservations", good, {"Content_Type": "text/plain", "Idempotency_Key": "1"}),
            (413, True, "POST", "/v1/reservations", b" " * 100_000, {"Idempotency_Key": "1"}),
            (201, False, "POST", "/v1/reservations", good, {"Content_Type": "application/json;a=b", "Idempotency_Key": "1"}),
            (200, False, "GET", f"/v1/reservations/{RESERVED}?driver_id=ana", None, {}),
            (404, True, "GET", "/v1/reservations/server1.a.r1-99", None, {}),
            (422, False, "GET", "/v1/reservations/nothing", None, {}),
            (422, False, "POST", "/v1/reservations/%7Bid%7D/start", None, {}),
            (404, False, "GET", f"/v1/reservations/{RESERVED}/", None, {}),
            (404, False, "POST", "/v1/reservations/", good, {}),
            (405, False, "PUT", "/v1/reservations", good, {}),
            (404, False, "GET", "/v1", None, {}),
        ):  # fmt: skip
            assert await both.ask(method, path, body, **headers) == (expected, is_direct), (method, path, headers)


async def test_callers_are_authenticated_alike(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    ring = Ring(tmp_path / "keys.json")
    ana, reader, operator = (
        ring.bearer(role, "ana", age_s=int(time.time()) - NOW_MS // 1000 + 1)  # the nodes' time stands still
        for role in ("driver", "reader", "operator")
    )
    async with pair(tmp_path, monkeypatch, ring) as both:
        assert await both.ask("POST", "/v1/points", {"id": "a", **POINT}, **operator) == (201, True)
        wish = window(driver_id=None)
        for expected, is_direct, headers in (
            (201, True, ana),
            (422, True, operator),
            (403, False, reader),
            (401, False, {}),
            (401, False, {"Authorization": "Bearer forged"}),
        ):
            sent = {"Idempotency_Key": "1", **headers}
            assert await both.ask("POST", "/v1/reservations", wish, **sent) == (expected, is_direct), headers
        assert await both.ask("POST", "/v1/reservations", window(driver_id="rui"), Idempotency_Key="2", **ana) == (
            403,
            True,
        )
        assert await both.ask("GET", f"/v1/reservations/{RESERVED}", **ana) == (200, True)


@pytest.mark.parametrize("at", ["call", "answer"])
async def test_an_unexpected_error_is_answered_alike(tmp_path: Path, monkeypatch: pytest.MonkeyPatch, at: str) -> None:
    async def fails(*_: Any, **__: Any) -> None:
        raise ZeroDivisionError

    monkeypatch.setattr(
        "nodes.api.request_handler.RequestHandler.send" if at == "call" else "nodes.node.Node.handle", fails
    )
    async with pair(tmp_path, monkeypatch) as both:
        assert await both.ask("POST", "/v1/reservations", window(), Idempotency_Key="1") == (500, True)
