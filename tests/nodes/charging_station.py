"""Charging stations for tests with real nodes: ``recarga charger`` in a process of its own, or a bare connection."""

import json
import subprocess
import sys
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from datetime import UTC, datetime
from typing import Any

from websockets.sync.client import ClientConnection, connect


@contextmanager
def charging_station(node_url: str, station_id: str, *options: str) -> Iterator[None]:
    """Have a station that connects to a node. Its driver's card is ``NOBODY``, unless ``options`` say otherwise."""
    url = node_url.replace("http", "ws", 1) + "/ocpp"
    command = [sys.executable, "-m", "sim", "charger", "--url", url, "--id", station_id]
    cards = () if "--card" in options else ("--card", "NOBODY")
    process = subprocess.Popen([*command, *cards, *options], stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL)
    try:
        yield
    finally:
        process.terminate()
        process.wait()


def charge_without_a_point(url: str, station_id: str) -> None:
    """Report 6,500 Wh of the card ``TAG9`` at connector 1 of an accepted station."""
    both = {"idTag": "TAG9", "timestamp": datetime.now(UTC).isoformat()}
    with connect(f"{url.replace('http', 'ws')}/ocpp/{station_id}", subprotocols=["ocpp1.6"]) as connection:
        number = call(connection, "StartTransaction", **both, connectorId=1, meterStart=1_000)["transactionId"]
        call(connection, "StopTransaction", **both, transactionId=number, meterStop=7_500)


def send_call(connection: ClientConnection, action: str, **payload: Any) -> list[Any]:
    """Send a call, and return the frame of its result or error."""
    connection.send(json.dumps([2, action, action, payload]))
    return _receive(connection, lambda frame: frame[0] != 2)


def call(connection: ClientConnection, action: str, **payload: Any) -> Any:
    """Send a call, and return the payload of its result."""
    frame = send_call(connection, action, **payload)
    assert frame[0] == 3, frame
    return frame[2]


def accept_call(connection: ClientConnection, action: str) -> Any:
    """Wait for the node to call ``action``, accept it, and return its payload."""
    _, message_id, _, payload = _receive(connection, lambda frame: frame[0] == 2 and frame[2] == action)
    connection.send(json.dumps([3, message_id, {"status": "Accepted"}]))
    return payload


def _receive(connection: ClientConnection, is_wanted: Callable[[list[Any]], bool]) -> list[Any]:
    """A node makes calls of its own at any time, and only one at a time: those that nobody waits for are refused."""
    while not is_wanted(frame := json.loads(connection.recv(60))):
        connection.send(json.dumps([4, frame[1], "NotSupported", "", {}]))
    return frame
