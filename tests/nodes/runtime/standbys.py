"""A lock in memory, a process, and settings for tests of leases and standbys."""

import asyncio
import json
import time
from typing import Any

import aiohttp

from nodes.config import Limits
from nodes.errors import StoreError
from tests.support import refusing

NOWHERE = f"postgresql+psycopg://ana@{refusing.ADDRESS}/x"
PATIENT = Limits(lease_renewal_s=0.05, lease_s=500, takeover_silence_s=600, fork_check_ms=600_000)
"""For standbys in the process of the tests, which would exit if one were replaced."""
START_MS = (int(time.time()) + 7_200) * 1000


class Lock:
    name = "the database"

    def __init__(self) -> None:
        self.has_standby = False
        self.is_released = False
        self.error: StoreError | None = None
        self.responses = asyncio.Event()
        self.responses.set()

    async def renew(self) -> None:
        await self.responses.wait()
        if self.error is not None:
            raise self.error

    async def release(self) -> None:
        self.is_released = True


class Process:
    def __init__(self, process: asyncio.subprocess.Process, url: str, http: aiohttp.ClientSession) -> None:
        self.process = process
        self.url = url
        self.http = http

    async def ready(self) -> int:
        """Wait until it serves, and return its epoch."""
        assert self.process.stdout is not None
        async with asyncio.timeout(90):
            said = json.loads(await self.process.stdout.readline())
        assert said["event"] == "ready", said
        return int(said["epoch"])

    async def ask(self, method: str, path: str, body: Any = None, key: str = "k") -> tuple[int, Any]:
        async with self.http.request(method, self.url + path, json=body, headers={"Idempotency-Key": key}) as response:
            return response.status, await response.json(content_type=None)

    async def reserve(self, hour: int) -> tuple[int, Any]:
        start_ms = START_MS + hour * 3_600_000
        body = {"point_id": "server1.a", "driver_id": "ana", "start_ms": start_ms, "end_ms": start_ms + 1_800_000}
        return await self.ask("POST", "/v1/reservations", body, f"hour-{hour}")

    async def ended(self) -> tuple[int | None, str]:
        async with asyncio.timeout(90):
            _, errors = await self.process.communicate()
        assert b"Traceback" not in errors, errors.decode()
        return self.process.returncode, errors.decode()
