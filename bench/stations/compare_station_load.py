"""Stations as load: memory and CPU time of one process with 5,000 of them, at a server that only answers."""

import asyncio
import json
import os
import subprocess
import sys
from contextlib import suppress
from pathlib import Path
from tempfile import TemporaryDirectory

from websockets import ConnectionClosed, Subprotocol
from websockets.asyncio.server import ServerConnection, serve

from bench.result import Options, Result, Row
from bench.servers import running
from nodes.util.process import allow_open_files
from sim.worlds.process import free_port

_STATIONS = 5_000
_CHANGES = (
    "time={duration_s: 30, drain_s: 5, scale: 1}",
    "network.stations.ramp_s=20",
    "network.stations.storms=[]",
    "network.stations.delivery_s=10",
    "network.stations.pause_s={exponential: 120}",
    "fleet.meter_every_s=10",
    "slo=[]",
)
_ACCEPTED = {"idTagInfo": {"status": "Accepted"}}
_RESPONSES: dict[str, object] = {
    "BootNotification": {"status": "Accepted", "interval": 300, "currentTime": "2026-01-01T00:00:00Z"},
    "Authorize": _ACCEPTED,
    "StartTransaction": _ACCEPTED | {"transactionId": 1},
}


def run(options: Options, stations: int = _STATIONS) -> Result:
    """Run ``recarga run`` once. Its peak memory includes Python, all libraries, and writing the report."""
    del options
    port = free_port()
    server = [sys.executable, "-m", "bench.stations.compare_station_load", str(port)]
    with running(server, port), TemporaryDirectory() as folder:
        command = [sys.executable, "-m", "sim", "run", "station_load", "--target", f"ws://127.0.0.1:{port}"]
        for change in (*_CHANGES, f"network.stations.per_node={stations}"):
            command += ["--set", change]
        with subprocess.Popen([*command, "--out", folder], stdout=subprocess.DEVNULL) as process:
            _, _, used = os.wait4(process.pid, 0)
        report = json.loads(Path(folder, "report.json").read_bytes())
    load = report["stations"]
    peak_mb = used.ru_maxrss * (1 if sys.platform == "darwin" else 1024) / 1e6
    row: Row = {
        "stations connected at once": load["connected_max"],
        "calls and handshakes": sum(each["calls"] for each in load["actions"]),
        "errors": sum(each["errors"] for each in load["actions"]),
        "transactions": len(load["transactions"]),
        "CPU s": round(used.ru_utime + used.ru_stime, 1),
        "peak MB": round(peak_mb),
        "verdict": report["verdict"],
    }
    note = (
        f"{load['connected_max']:,} stations in one process take {peak_mb:.0f} MB (aim at most 500 for {_STATIONS:,})"
    )
    return Result("Stations as load (OCPP 1.6)", [row], [], [note])


async def _serve(port: int) -> None:
    """Respond without validating: on a small machine the library ``ocpp`` can't take so many stations in so short a time."""

    async def respond(connection: ServerConnection) -> None:
        with suppress(ConnectionClosed):
            async for text in connection:
                _, message_id, action, _ = json.loads(text)
                await connection.send(json.dumps([3, message_id, _RESPONSES.get(action, {})]))

    allow_open_files(_STATIONS + 100)
    async with serve(respond, "127.0.0.1", port, subprotocols=[Subprotocol("ocpp1.6")], backlog=_STATIONS) as server:
        await server.serve_forever()


if __name__ == "__main__":
    asyncio.run(_serve(int(sys.argv[1])))
