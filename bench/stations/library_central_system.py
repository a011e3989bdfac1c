"""Contestant: a central system made with the library ``ocpp``, which only answers and keeps nothing."""

import asyncio
import logging
import sys
from datetime import UTC, datetime
from typing import Any

import websockets
from ocpp.routing import on
from ocpp.v16 import ChargePoint, call_result


class Station(ChargePoint):  # type: ignore[misc] # the library carries no types
    """Answers what a charge needs."""

    @on("BootNotification")
    def boot(self, **_: Any) -> Any:
        return call_result.BootNotification(current_time=datetime.now(UTC).isoformat(), interval=300, status="Accepted")

    @on("StartTransaction")
    def start_transaction(self, **_: Any) -> Any:
        return call_result.StartTransaction(transaction_id=1, id_tag_info={"status": "Accepted"})

    @on("MeterValues")
    def meter_values(self, **_: Any) -> Any:
        return call_result.MeterValues()


async def serve(port: int) -> None:
    logging.getLogger("ocpp").setLevel(logging.WARNING)

    async def connected(connection: Any) -> None:
        await Station(connection.request.path.rpartition("/")[2], connection).start()

    async with websockets.serve(connected, "127.0.0.1", port, subprotocols=["ocpp1.6"], compression=None):
        await asyncio.get_running_loop().create_future()


if __name__ == "__main__":
    asyncio.run(serve(int(sys.argv[1])))
