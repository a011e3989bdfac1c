"""A simulated charging station in a process of its own: ``recarga charger``."""

import json
import subprocess
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from datetime import UTC, datetime

from websockets.sync.client import connect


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
        connection.send(json.dumps([2, "1", "StartTransaction", both | {"connectorId": 1, "meterStart": 1_000}]))
        number = json.loads(connection.recv())[2]["transactionId"]
        connection.send(json.dumps([2, "2", "StopTransaction", both | {"transactionId": number, "meterStop": 7_500}]))
        assert json.loads(connection.recv())[0] == 3
