"""A station without an OCPP library, which can send what the standard forbids."""

import json
from typing import Any

import websockets

from tests.nodes.features.stations.stations import Site


def raw(place: Site, name: str = "CP1", protocol: str | None = "ocpp1.6") -> Any:
    return websockets.connect(f"{place.url}/{name}", subprotocols=protocol and [protocol])


async def send(connection: Any, action: str, payload: object) -> Any:
    """Return the payload of the response, or the code of the error."""
    await connection.send(json.dumps([2, "1", action, payload]))
    while (frame := json.loads(await connection.recv()))[0] == 2:  # the node asks for its settings
        await connection.send(json.dumps([4, frame[1], "NotImplemented", "", {}]))
    return frame[2]


async def warning(place: Site, name: str = "CP1") -> str:
    return (await place.ask("GET", f"/v1/stations/{name}"))["warning"]
