"""Stations that charge and report their meters, as a load for central systems. They run on a thread of their own."""

import asyncio
import json
import time
from collections.abc import Coroutine, Iterator
from contextlib import contextmanager, suppress
from datetime import UTC, datetime
from threading import Thread
from typing import Any

import uvloop
from websockets.asyncio.client import ClientConnection, connect
from websockets.typing import Subprotocol

_AT_ONCE = 50
"""Stations that connect at the same time."""


class Stations:
    """Stations with one connector each, where cars are charging."""

    def __init__(self, port: int) -> None:
        self._port = port
        self._loop = uvloop.new_event_loop()
        self._stations: list[tuple[ClientConnection, int]] = []
        self._answered = 0
        self._stopped = asyncio.Event()
        self._reporting: list[asyncio.Task[None]] = []

    def connect(self, count: int) -> None:
        """Connect stations, and begin a transaction at each."""
        for first in range(0, count, _AT_ONCE):
            self._run(self._connect_some(range(first, min(count, first + _AT_ONCE))))

    def messages_per_s(self, duration_s: float, warmup_s: float) -> float:
        """Let each station report whenever it has the response to its last report; return the responses per second."""
        self.report()
        time.sleep(warmup_s)
        before = self._answered
        started_s = time.perf_counter()
        time.sleep(duration_s)
        rate = (self._answered - before) / (time.perf_counter() - started_s)
        self.pause()
        return rate

    def report(self, interval_s: float = 0.0) -> None:
        """Let each station report its meter in that interval, evenly spread, until ``pause``."""
        self._run(self._report_all(interval_s))

    def pause(self) -> None:
        """End the reports, each after its response."""
        self._run(self._pause())

    def _run[T](self, work: Coroutine[Any, Any, T]) -> T:
        return asyncio.run_coroutine_threadsafe(work, self._loop).result()

    async def _connect_some(self, numbers: range) -> None:
        self._stations += await asyncio.gather(*map(self._connect, numbers))

    async def _connect(self, number: int) -> tuple[ClientConnection, int]:
        url = f"ws://127.0.0.1:{self._port}/ocpp/CP{number}"
        connection = await connect(url, subprotocols=[Subprotocol("ocpp1.6")], compression=None, open_timeout=60)
        await _call(connection, "BootNotification", {"chargePointVendor": "Bench", "chargePointModel": "1"})
        begun = {"connectorId": 1, "idTag": f"TAG{number}", "meterStart": 0, "timestamp": _now()}
        return connection, (await _call(connection, "StartTransaction", begun))["transactionId"]

    async def _report_all(self, interval_s: float) -> None:
        self._stopped.clear()
        self._reporting = [
            asyncio.ensure_future(self._report(*station, interval_s, number * interval_s / len(self._stations)))
            for number, station in enumerate(self._stations)
        ]

    async def _report(
        self, connection: ClientConnection, transaction_id: int, interval_s: float, pause_s: float
    ) -> None:
        register_wh = 0
        while not await self._stops_within(pause_s):
            register_wh += 1
            sampled = [{"value": str(register_wh), "measurand": "Energy.Active.Import.Register", "unit": "Wh"}]
            values = [{"timestamp": _now(), "sampledValue": sampled}]
            await _call(
                connection, "MeterValues", {"connectorId": 1, "transactionId": transaction_id, "meterValue": values}
            )
            self._answered += 1
            pause_s = interval_s

    async def _stops_within(self, pause_s: float) -> bool:
        if pause_s and not self._stopped.is_set():
            with suppress(TimeoutError):
                async with asyncio.timeout(pause_s):
                    await self._stopped.wait()
        return self._stopped.is_set()

    async def _pause(self) -> None:
        self._stopped.set()
        await asyncio.gather(*self._reporting)

    @contextmanager
    def running(self) -> Iterator[Stations]:
        """Run the stations' thread for the duration of the block, and close their connections."""
        thread = Thread(target=self._loop.run_forever)
        thread.start()
        try:
            yield self
        finally:
            self.pause()
            self._run(self._close())
            self._loop.call_soon_threadsafe(self._loop.stop)
            thread.join()

    async def _close(self) -> None:
        await asyncio.gather(*(connection.close() for connection, _ in self._stations))


async def _call(connection: ClientConnection, action: str, payload: dict[str, Any]) -> dict[str, Any]:
    await connection.send(json.dumps([2, "1", action, payload]))
    kind, _, response, *_ = json.loads(await connection.recv())
    assert kind == 3, response
    answered: dict[str, Any] = response
    return answered


def _now() -> str:
    return datetime.now(UTC).isoformat(timespec="milliseconds").replace("+00:00", "Z")
