"""After its restart, a node asks stations for the states of their connectors."""

import asyncio
from collections.abc import AsyncIterator
from pathlib import Path
from typing import Any

import pytest

from nodes.features.stations import gateway
from tests.nodes.features.stations.stations import POINTS, Site, Station16, Station201, connected, site, strict

pytestmark = pytest.mark.parametrize("kind", [Station16, Station201])


@pytest.fixture
async def place(tmp_path: Path, kind: Any, monkeypatch: pytest.MonkeyPatch) -> AsyncIterator[Site]:
    """A node that has restarted. ``CP1`` and ``CP2`` were connected before, ``NEW`` never."""
    monkeypatch.setattr(gateway, "QUIET_MS", 700)
    async with site(tmp_path) as before:
        await before.accept()
        for name in ("CP2", "NEW"):
            spec = {
                "id": name.lower(),
                "name": name,
                "max_power_w": 22_000,
                "price_per_kwh_minor": 100,
                "currency": "BRL",
            }
            await before.accept(name, connectors={"1": (await before.ask("POST", "/v1/points", 201, **spec))["id"]})
        for name in ("CP1", "CP2"):
            async with connected(before.url, name, kind) as station:
                await station.boot()
    async with site(tmp_path) as restarted:
        yield restarted


@pytest.fixture
async def spoken(monkeypatch: pytest.MonkeyPatch) -> asyncio.Future[None]:
    """No quiet period ends before this future is done. On a slow host, a station may need longer to speak."""
    future = asyncio.get_running_loop().create_future()
    after_quiet = gateway.StationGateway._after_quiet

    def after_speaking(*arguments: Any) -> None:
        future.add_done_callback(lambda _: after_quiet(*arguments))

    monkeypatch.setattr(gateway.StationGateway, "_after_quiet", after_speaking)
    return future


def trigger(kind: Any, number: int) -> dict[str, Any]:
    where = {"connector_id": number} if kind is Station16 else {"evse": {"id": number, "connector_id": 1}}
    return {"requested_message": "StatusNotification", **where}


async def until_a_later_station_is_asked(place: Site, kind: Any) -> None:
    async with connected(place.url, "CP2", kind) as later:
        await later.heard("TriggerMessage")


@pytest.mark.slow
async def test_a_silent_station_is_asked_for_each_connector(place: Site, kind: Any) -> None:
    async with strict(place, kind) as station:
        for number, status in ((1, "Available"), (2, "Faulted")):
            assert await station.heard("TriggerMessage") == trigger(kind, number)
            await station.shows(status, number)
        connectors = (await place.ask("GET", "/v1/stations/CP1"))["connectors"]
        assert [each["status"] for each in connectors.values()] == ["Available", "Faulted"]
        assert (await place.ask("GET", f"/v1/points/{POINTS[1]}"))["fault"]


@pytest.mark.slow
@pytest.mark.parametrize("answer", ["Accepted", "Rejected", None])
@pytest.mark.long_except("Accepted-Station16", "Rejected-Station201", "None-Station16")
async def test_only_what_is_missing_is_asked_for_and_only_once(
    place: Site, kind: Any, answer: str | None, spoken: Any
) -> None:
    async with strict(place, kind) as station:
        station.responses["TriggerMessage"] = answer
        await station.shows("Available", 1)
        spoken.set_result(None)
        assert await station.heard("TriggerMessage") == trigger(kind, 2)
        await until_a_later_station_is_asked(place, kind)


@pytest.mark.slow
async def test_a_station_that_boots_or_is_new_is_not_asked(place: Site, kind: Any, spoken: Any) -> None:
    async with strict(place, kind) as station, strict(place, kind, station_id="NEW"):
        await station.boot()
        spoken.set_result(None)
        await until_a_later_station_is_asked(place, kind)


@pytest.mark.slow
async def test_a_station_that_reports_by_itself_is_not_asked(place: Site, kind: Any, spoken: Any) -> None:
    async with strict(place, kind) as station:
        await asyncio.gather(station.shows("Available", 1), station.shows("Available", 2))
        spoken.set_result(None)
        await until_a_later_station_is_asked(place, kind)
