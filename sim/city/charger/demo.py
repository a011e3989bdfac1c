"""The service ``stations`` of ``make demo``: a simulated station at every point of some running nodes.

Run it as ``python -m sim.city.charger.demo TOKEN_FILE READY_FILE NODE=URL …``. The token is an operator's. The ready file is
created when all stations are online. No driver charges in the background; a vehicle plugs in when somebody presses Start.
"""

import asyncio
import sys
from pathlib import Path

from nodes.clients.api import Network, PointFilters
from nodes.clients.http_client import HttpClient
from nodes.util.files import read_secret
from nodes.util.process import stop_signals
from sim.city.charger.background import StationPlan, charge_in_background, plan_quiet_station


async def run_stations(urls: dict[str, str], token: str, ready_file: Path) -> None:
    """Run the stations until SIGTERM or SIGINT."""
    plans = [plan for node_id, url in urls.items() for plan in await _plans_of(node_id, url, token)]
    offline = {plan.id for plan in plans}

    def on_online(station_id: str) -> None:
        offline.remove(station_id)
        if not offline:
            ready_file.touch()
            _tell(f"{len(plans)} simulated stations are online")

    with stop_signals() as stop:
        charging = asyncio.create_task(charge_in_background(plans, _tell, on_online))
        await stop.wait()
        charging.cancel()
        await asyncio.gather(charging, return_exceptions=True)


async def _plans_of(node_id: str, url: str, token: str) -> list[StationPlan]:
    async with HttpClient([url], token=token) as client:
        points = [point async for point in Network(client).points(PointFilters(node=node_id))]
    return [plan_quiet_station(url, point.id, point.max_power_w, token) for point in points]


def _tell(text: str) -> None:
    sys.stderr.write(f"{text}\n")


if __name__ == "__main__":
    token_file, ready, *nodes = sys.argv[1:]
    node_urls = dict(node.split("=", 1) for node in nodes)
    asyncio.run(run_stations(node_urls, read_secret(Path(token_file)), Path(ready)))
