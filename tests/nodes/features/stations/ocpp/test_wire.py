"""What arrives on a station's connection: limits, unreadable messages, and connections that end without waiting."""

import asyncio
import json
import socket
import struct
from collections.abc import AsyncIterator, Callable
from pathlib import Path
from typing import Any

import pytest
from websockets.exceptions import ConnectionClosed
from websockets.frames import Frame, Opcode

from nodes.api.server.websocket_protocol import LimitedWebSocket
from tests.nodes.features.stations.raw_station import raw, send, warning
from tests.nodes.features.stations.stations import Site, ago, site_with_cards
from tests.support.waiting import until

LARGE = {"vendorId": "V", "data": "x" * 1_000_000}


@pytest.fixture
async def place(tmp_path: Path) -> AsyncIterator[Site]:
    async with site_with_cards(tmp_path) as running:
        yield running


def frame(data: bytes, opcode: Opcode = Opcode.TEXT, *, fin: bool = True) -> bytes:
    return Frame(opcode, data, fin).serialize(mask=True)


def call(action: str, payload: object) -> bytes:
    return frame(json.dumps([2, "1", action, payload]).encode())


async def close_code(station: Any) -> int:
    with pytest.raises(ConnectionClosed) as end:
        async with asyncio.timeout(30):
            while True:
                await station.recv()
    return end.value.rcvd.code


async def begin(station: Any) -> int:
    start = {"connectorId": 1, "idTag": "TAG1", "meterStart": 1_000, "timestamp": ago(minutes=50)}
    return (await send(station, "StartTransaction", start))["transactionId"]


def stop(number: int, **more: Any) -> dict[str, Any]:
    return {"transactionId": number, "meterStop": 4_000, "timestamp": ago(seconds=1), **more}


async def bills(place: Site) -> list[tuple[int, str]]:
    return [(each["energy_wh"], each["status"]) for each in await place.sessions("ana")]


def reset(station: Any) -> None:
    station.transport.get_extra_info("socket").setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
    station.transport.abort()


ENDINGS: dict[str, Callable[[Any], None]] = {
    "close frame": lambda station: station.transport.write(frame(b"\x03\xe8", Opcode.CLOSE)),
    "end of stream": lambda station: station.transport.close(),
    "reset": reset,
    "garbage": lambda station: station.transport.write(b"\xff" * 20),
    "stays open": lambda _station: None,
}


@pytest.mark.slow
@pytest.mark.parametrize("ending", ENDINGS)
@pytest.mark.parametrize("before", [0, 250])
async def test_a_stop_is_recorded_before_what_the_next_connection_sends(place: Site, ending: str, before: int) -> None:
    async with raw(place) as station:
        number = await begin(station)
        station.transport.write(call("Heartbeat", {}) * before + call("StopTransaction", stop(number)))
        ENDINGS[ending](station)
        async with raw(place) as again:
            await send(again, "Heartbeat", {})
            assert await bills(place) == [(3_000, "COMPLETED")]
        station.transport.abort()


async def test_what_the_node_has_not_read_when_a_write_fails_is_recorded(
    place: Site, monkeypatch: pytest.MonkeyPatch
) -> None:
    protocols = []
    receive = LimitedWebSocket.data_received
    monkeypatch.setattr(LimitedWebSocket, "data_received", lambda *both: protocols.append(both[0]) or receive(*both))
    async with raw(place) as station:
        number = await begin(station)
        protocols[0].transport.pause_reading()
        station.transport.write(call("StopTransaction", stop(number)))
        reset(station)
    protocols[0].transport.write(b"\x89\x00")
    async with raw(place) as again:
        await send(again, "Heartbeat", {})
    assert await bills(place) == [(3_000, "COMPLETED")]


@pytest.mark.slow
async def test_only_an_accepted_station_may_send_large_messages(place: Site) -> None:
    """The limit follows the registration on the same connection."""
    async with raw(place, "NEW") as station:
        station.transport.write(call("DataTransfer", LARGE))
        assert await close_code(station) == 1009
    await until(lambda: place.node.stations.actor("NEW").connection is None)
    assert "65536 bytes. A station that isn't accepted has smaller limits" in await warning(place, "NEW")
    async with raw(place, "NEW") as station:
        await send(station, "Heartbeat", {})
        await place.ask("PUT", "/v1/stations/NEW", registration="ACCEPTED")
        assert await send(station, "DataTransfer", LARGE) == {"status": "UnknownVendorId"}
        await place.ask("PUT", "/v1/stations/NEW", registration="REJECTED")
        station.transport.write(frame(b"x" * 40_000, fin=False) + frame(b"x" * 40_000, Opcode.CONT))
        assert await close_code(station) == 1009


async def test_a_rejected_station_may_end_its_charge_with_a_large_message(place: Site) -> None:
    readings = [{"timestamp": ago(minutes=5), "sampledValue": [{"value": "2000"}]}] * 2_000
    async with raw(place) as station:
        number = await begin(station)
        await place.ask("PUT", "/v1/stations/CP1", registration="REJECTED")
        assert isinstance(await send(station, "StopTransaction", stop(number, transactionData=readings)), dict)
    assert await bills(place) == [(3_000, "COMPLETED")]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("name", "flood"),
    [
        ("NEW", frame(b"[3]") * 1_001),
        ("CP1", frame(b"", Opcode.PING) * 1_001),
        ("CP1", frame(b"[", fin=False) + frame(b"", Opcode.CONT, fin=False) * 1_001),
    ],
    ids=["messages of a stranger", "pings", "empty fragments"],
)
async def test_a_flood_of_frames_ends_the_connection(place: Site, name: str, flood: bytes) -> None:
    async with raw(place, name) as station:
        station.transport.write(flood)
        assert await close_code(station) == 1008


async def test_a_message_may_come_in_fragments(place: Site) -> None:
    async with raw(place) as station:
        await station.send(['[2,"1","Hea', "", 'rtbeat",{}]\0'])
        assert json.loads(await station.recv())[:2] == [3, "1"]


@pytest.mark.parametrize("payload", [b'{"idTag":"A",}', b'{"idTag":"S\xe3o"}', b'{"idTag":"A'])
async def test_an_unreadable_message_is_refused_under_its_id_and_leaves_a_warning(place: Site, payload: bytes) -> None:
    async with raw(place) as station:
        station.transport.write(frame(b'[2,"m7","Authorize",%b]' % payload))
        assert json.loads(await station.recv())[:3] == [4, "m7", "FormationViolation"]
    assert (await warning(place)).startswith("a message was refused, and what it reports is lost: malformed JSON")
