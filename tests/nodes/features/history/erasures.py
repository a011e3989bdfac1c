"""Erases a driver, follows the erasure, and searches for what is left."""

import asyncio
import subprocess
from dataclasses import replace
from pathlib import Path
from typing import Any

from nodes.features.drivers.blocks import erasure_subject
from nodes.features.drivers.notices import Notices
from nodes.store.queries import find_session
from tests.nodes.features.stations.stations import Site
from tests.nodes.features.stations.virtual_site import VirtualSite
from tests.nodes.store.older_databases import Place, all_rows


def columns_with(place: Place, *traces: str) -> set[str]:
    rows = ((table, row) for table, rows in all_rows(place).items() for row in rows)
    cells = ((f"{table}.{column}", str(value).lower()) for table, row in rows for column, value in row.items())
    return {name for name, text in cells if any(each.lower() in text for each in traces)}


def files_with(folder: Path, *traces: str) -> list[str]:
    """Read the files in another process: closing one here would release the node's locks on it."""
    patterns = [part for each in traces for part in ("-e", each)]
    command = ["grep", "-a", "-i", "-l", "-F", *patterns, *map(str, folder.glob("server*.db*"))]
    return subprocess.run(command, capture_output=True, text=True, check=False).stdout.split()


async def erased(place: Site, name: str) -> None:
    response = await place.ask("POST", "/v1/erasures", driver_id=name)
    async with asyncio.timeout(120):
        while not response["is_done"]:
            assert "error" not in response["nodes"][0]["waits_for"]
            await asyncio.sleep(0.1)
            response = (await place._client.get("/v1/erasures", params={"driver_id": name})).body


async def erase(place: VirtualSite, ago_ms: int = 0) -> None:
    notice = Notices(place.node.drivers, None).write(erasure_subject("ana"), None, is_blocked=False)
    await place.node.drivers.take([replace(notice, at_ms=notice.at_ms - ago_ms)])


async def a_minute_later(place: VirtualSite) -> None:
    await asyncio.sleep(60)
    await place.node.store.read(find_session, "")  # the simulated disk writes its file before a read


async def progress(place: VirtualSite) -> Any:
    """Return what it waits for after a minute, or ``done``."""
    await a_minute_later(place)
    notice = place.node.drivers.erasure_of("ana")
    assert notice is not None
    done_ms, waits, stations = place.node.history.eraser.progress(notice)
    return "done" if done_ms else [*waits, *stations]
