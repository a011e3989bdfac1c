"""Reads a node's alerts in virtual time, and has the secrets that sign webhooks."""

import asyncio
from base64 import b64encode
from typing import Any

from tests.nodes.features.stations.virtual_site import VirtualSite

SECRET, NEXT_SECRET = (f"whsec_{b64encode(bytes([n]) * 32).decode()}" for n in (1, 2))


async def alerts(place: VirtualSite, kind: str) -> list[Any]:
    await asyncio.sleep(1)
    return [each for each in await place.node.alerts.read() if each["kind"] == kind]
