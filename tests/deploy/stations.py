"""Charging stations that only boot, and connect again when their connection is closed.

``python -m tests.deploy.stations PORT TOKEN COUNT`` connects so many at once, and prints how many are online.
"""

import asyncio
import sys
from collections.abc import AsyncIterator, Collection
from contextlib import asynccontextmanager, suppress

import aiohttp

from tests.deploy.http import Server, session
from tests.deploy.patience import PATIENCE_S, POLL_S
from tests.support.waiting import until

_BOOT = [2, "1", "BootNotification", {"chargePointVendor": "Test", "chargePointModel": "Test"}]


class Stations:
    """They send no pings, so they would stay with a frozen process for ever."""

    def __init__(self, names: Collection[str]) -> None:
        self.connections = dict.fromkeys(names, 0)
        """How often each has been accepted."""
        self.online: set[str] = set()
        self._turns = asyncio.Semaphore(50)

    async def all_online(self, *, since: dict[str, int] | None = None) -> None:
        """Wait until all are connected; with ``since``, on newer connections than those."""

        async def are_online() -> bool:
            return all(
                name in self.online and count > (since or {}).get(name, 0) for name, count in self.connections.items()
            )

        await until(are_online, within_s=PATIENCE_S, every_s=POLL_S)

    async def run(self, name: str, operator: Server, client: aiohttp.ClientSession) -> None:
        async with self._turns:
            assert (await operator.send("PUT", f"/v1/stations/{name}", {"without_credentials": True})).status < 300
        while True:
            with suppress(aiohttp.ClientError, ConnectionError):
                async with self._turns:
                    connection = await client.ws_connect(f"{operator.url}/ocpp/{name}", protocols=["ocpp1.6"])
                async with connection:
                    await connection.send_json(_BOOT)
                    await self._listen(name, connection)
            self.online.discard(name)
            await asyncio.sleep(1)

    async def _listen(self, name: str, connection: aiohttp.ClientWebSocketResponse) -> None:
        async for message in connection:
            if message.type is not aiohttp.WSMsgType.TEXT:
                return
            kind, number, *rest = message.json()
            if kind == 2:
                await connection.send_json([4, number, "NotImplemented", "", {}])
            elif kind == 3 and rest[0]["status"] == "Accepted":
                self.connections[name] += 1
                self.online.add(name)
            else:
                return


@asynccontextmanager
async def stations(operator: Server, count: int) -> AsyncIterator[Stations]:
    """Have so many, accepted and connected."""
    made = Stations([f"CP{number}" for number in range(count)])
    async with aiohttp.ClientSession(connector=aiohttp.TCPConnector(limit=0)) as client, asyncio.TaskGroup() as group:
        tasks = [group.create_task(made.run(name, operator, client)) for name in made.connections]
        await made.all_online()
        yield made
        for task in tasks:
            task.cancel()


async def _main(port: int, token: str, count: int) -> None:
    async with session() as http, stations(operator := Server(http, port, token), count) as connected:
        assert (await operator.get("/v1/points")).status == 200
        print(len(connected.online))


if __name__ == "__main__":
    asyncio.run(_main(int(sys.argv[1]), sys.argv[2], int(sys.argv[3])))
