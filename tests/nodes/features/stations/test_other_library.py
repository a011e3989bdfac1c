"""A station on another library (``station.js``), which checks what the node sends against schemas of its own."""

import asyncio
import shutil
import subprocess
from pathlib import Path

import pytest

from tests.nodes.features.stations.stations import POINTS, site

SCRIPT = Path(__file__).with_name("station.js")
PASSWORD = "a-long-password-1"


@pytest.fixture(scope="module")
def node_js() -> str:
    """The program that runs the station."""
    program = shutil.which("node")
    if program is None:
        pytest.skip("Node.js is not installed")
    if subprocess.run([program, "-e", "require('ocpp-rpc')"], capture_output=True).returncode != 0:
        pytest.skip("the npm package ocpp-rpc is not installed in a folder of NODE_PATH")
    return program


@pytest.mark.parametrize("protocol", ["ocpp1.6", "ocpp2.0.1"])
async def test_it_charges_and_is_billed(node_js: str, tmp_path: Path, protocol: str) -> None:
    async with site(tmp_path) as place:
        await place.accept(password=PASSWORD)
        await place.ask("PUT", "/v1/cards/TAG1", driver_id="ana")
        station = await asyncio.create_subprocess_exec(
            node_js, str(SCRIPT), place.url, protocol, "CP1", PASSWORD, stdout=subprocess.PIPE
        )
        assert station.stdout is not None
        async with asyncio.timeout(30):
            try:
                assert await station.stdout.readline() == b"Accepted\n"
                assert await station.stdout.readline() == b"free\n"
                started = await place.ask("POST", f"/v1/points/{POINTS[0]}/start", 201, driver_id="rui")
                assert await station.stdout.readline() == b"charging\n"
                await place.ask("POST", f"/v1/sessions/{started['id']}/stop", driver_id="rui")
                assert await station.wait() == 0
            finally:
                if station.returncode is None:
                    station.kill()
        for driver, energy_wh, reason in (("ana", 400, "Local"), ("rui", 250, "Remote")):
            (session,) = await place.sessions(driver)
            assert (session["energy_wh"], session["stop_reason"]) == (energy_wh, reason)
