"""When a node takes a station's connection for broken. Stations differ in how they answer pings."""

import asyncio
from collections.abc import AsyncIterator
from pathlib import Path

import aiohttp
import pytest

from nodes.api.server import http_protocol, websocket_protocol
from tests.nodes.features.stations.stations import site

Socket = aiohttp.ClientWebSocketResponse


@pytest.fixture
async def station(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> AsyncIterator[Socket]:
    """A connection that answers no ping by itself, and is pinged all the time."""
    monkeypatch.setattr(websocket_protocol, "PING_S", 0.01)
    monkeypatch.setattr(http_protocol, "_CHECK_INTERVAL_S", 0.01)
    async with (
        site(tmp_path) as place,
        aiohttp.ClientSession() as session,
        session.ws_connect(f"{place.url}/CP1", protocols=["ocpp1.6"], autoping=False) as connection,
    ):
        yield connection


async def next_kind(station: Socket) -> aiohttp.WSMsgType:
    """Return the kind of the next frame that is no ping."""
    async with asyncio.timeout(30):
        while (kind := (await station.receive()).type) is aiohttp.WSMsgType.PING:
            pass
    return kind


@pytest.mark.parametrize("answers", [True, False])
async def test_a_station_stays_that_answers_pings_without_their_payload_or_never(
    station: Socket, answers: bool
) -> None:
    for _ in range(20):
        assert (await station.receive()).type is aiohttp.WSMsgType.PING
        if answers:
            await station.pong()
    await station.send_str('[2,"1","Heartbeat",{}]')
    assert await next_kind(station) is aiohttp.WSMsgType.TEXT


async def test_a_station_that_stops_answering_pings_is_disconnected(
    station: Socket, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(websocket_protocol, "PING_S", 0.05)
    await station.pong((await station.receive()).data)
    assert await next_kind(station) in (aiohttp.WSMsgType.CLOSED, aiohttp.WSMsgType.ERROR)


@pytest.fixture
def short_silence(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(websocket_protocol, "SILENT_S", 1.0)


@pytest.mark.slow
@pytest.mark.usefixtures("short_silence")
async def test_a_station_that_sends_nothing_at_all_is_disconnected(station: Socket) -> None:
    assert await next_kind(station) in (aiohttp.WSMsgType.CLOSED, aiohttp.WSMsgType.ERROR)
