"""Deleting stations and cards loses no energy, and bills none to another driver."""

import asyncio
from collections.abc import AsyncIterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import pytest
from ocpp.v16 import call
from sqlalchemy import make_url
from websockets.exceptions import ConnectionClosed

from tests.nodes.features.stations.messages_201 import TOKEN, event
from tests.nodes.features.stations.stations import (
    POINTS,
    Site,
    Station16,
    Station201,
    ago,
    connected,
    site,
    site_with_cards,
    strict,
)

pytestmark = pytest.mark.parametrize("kind", [Station16, Station201])
STATION = "/v1/stations/CP1"
FORCED = "/v1/stations/CP1?force=true"
CARD = "/v1/cards/tag1"


@pytest.fixture
async def place(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> AsyncIterator[Site]:
    monkeypatch.setattr("nodes.features.stations.operator.REPORTED_MS", 0)
    async with site_with_cards(tmp_path) as running:
        yield running


@dataclass
class Charge:
    """A transaction with TAG1 at connector 1, which began that many minutes ago. The register begins at 1 kWh."""

    minutes: int = 30
    id: int = 0

    async def begin(self, station: Any) -> str:
        at = ago(minutes=self.minutes)
        if isinstance(station, Station201):
            return (await self._event(station, "Started", 1, at, id_token=TOKEN)).id_token_info["status"]
        response = await station.call(call.StartTransaction(1, "TAG1", 1_000, at), suppress=False)
        self.id = response.transaction_id
        return response.id_tag_info["status"]

    async def read(self, station: Any, kwh: int) -> None:
        at = ago(minutes=self.minutes - 5)
        if isinstance(station, Station201):
            await self._event(station, "Updated", kwh, at)
        else:
            values = [{"timestamp": at, "sampled_value": [{"value": str(1_000 * kwh)}]}]
            await station.call(call.MeterValues(1, values, self.id), suppress=False)

    async def end(self, station: Any, kwh: int) -> None:
        at = ago(minutes=self.minutes - 10)
        if isinstance(station, Station201):
            await self._event(station, "Ended", kwh, at)
        else:
            await station.call(call.StopTransaction(1_000 * kwh, at, self.id), suppress=False)

    async def whole(self, station: Any, kwh: int) -> str:
        status = await self.begin(station)
        await self.end(station, kwh)
        return status

    async def _event(self, station: Any, phase: str, kwh: int, at: str, **more: Any) -> Any:
        info = {"transaction_id": f"tx{self.minutes}"}
        return await station.call(event(phase, kwh, kwh, at, info=info, **more), suppress=False)


NOW = -1
"""Minutes of a charge that begins now: the node takes the arrival for a time that is ahead, and ``ago`` rounds down."""


async def refusal(place: Site, path: str) -> str:
    problem = await place.ask("DELETE", path, 409)
    return f"{problem['type']} {problem['detail']}"


async def billed(place: Site, driver_id: str) -> list[int]:
    return [each["energy_wh"] for each in await place.sessions(driver_id)]


async def until_offline(place: Site) -> None:
    async with asyncio.timeout(10):
        while (await place.ask("GET", STATION))["connected"]:
            pass


@pytest.mark.slow
async def test_a_station_is_deleted_when_it_has_reported_everything(place: Site, kind: Any) -> None:
    async with connected(place.url, kind=kind) as station:
        station.responses["TriggerMessage"] = None
        await (charge := Charge()).begin(station)
        for path in (STATION, FORCED):
            assert "station-in-use" in await refusal(place, path)
        (session,) = await place.sessions("ana")
        await place.ask("POST", f"/v1/sessions/{session['id']}/stop")
        assert f"the end of session {session['id']}" in await refusal(place, STATION)
        await charge.end(station, 4)
        await station.shows("Faulted")
        assert (await place.ask("DELETE", STATION))["id"] == "CP1"
        with pytest.raises(ConnectionClosed, match="deleted"):
            async with asyncio.timeout(10):
                await station.task
    await place.ask("DELETE", STATION, 404)
    assert (await place.ask("GET", f"/v1/points/{POINTS[0]}"))["fault"] is None
    await place.accept("CP2")
    async with connected(place.url, "CP2", kind) as successor, connected(place.url, kind=kind) as deleted:
        assert await Charge(15).whole(successor, 2) == "Accepted"
        assert (await deleted.boot()).status == "Pending"
        assert (await place.ask("DELETE", STATION))["connectors"] == {}
    assert await billed(place, "ana") == [1_000, 3_000]


@pytest.mark.slow
async def test_a_station_that_may_have_more_to_report_stays(
    place: Site, kind: Any, monkeypatch: pytest.MonkeyPatch
) -> None:
    async with connected(place.url, kind=kind) as station:
        assert "seconds ago" in await refusal(place, STATION)
        await station.shows("Charging" if kind is Station16 else "Occupied")
        assert "connector in use" in await refusal(place, STATION)
        await station.shows("Available")
        station.task.cancel()
        monkeypatch.setattr("nodes.features.stations.connections.calls.CALL_TIMEOUT_S", 0.1)
        assert "doesn't respond" in await refusal(place, STATION)
        monkeypatch.undo()
        assert "seconds ago" in await refusal(place, STATION)
        await place.accept(registration="REJECTED")
        assert "not accepted" in await refusal(place, STATION)
    await until_offline(place)
    assert "reports-outstanding CP1 is not connected" in await refusal(place, STATION)


@pytest.mark.slow
@pytest.mark.parametrize("is_stopped", [False, True])
async def test_force_keeps_the_last_reading_and_a_station_that_returns_completes_it(
    place: Site, kind: Any, is_stopped: bool
) -> None:
    async with connected(place.url, kind=kind) as station:
        await (charge := Charge()).begin(station)
        await charge.read(station, 3)
    await until_offline(place)
    if is_stopped:
        await place.ask("POST", f"/v1/sessions/{(await place.sessions('ana'))[0]['id']}/stop")
    assert "reports-outstanding" in await refusal(place, STATION)
    await place.ask("DELETE", FORCED)
    (session,) = await place.sessions("ana")
    assert (session["status"], session["energy_wh"], session["cost_minor"]) == ("COMPLETED", 2_000, 2_000)
    await place.accept("CP2")
    async with strict(place, kind, station_id="CP2") as successor:
        await successor.boot()
        assert await Charge(15).whole(successor, 2) == "Accepted"
    await place.accept(connectors={})
    async with connected(place.url, kind=kind) as station:
        await station.shows("Faulted")
        await charge.end(station, 5)
    assert await billed(place, "ana") == [1_000, 4_000]
    assert (await place.ask("GET", f"/v1/points/{POINTS[0]}"))["fault"] is None


@pytest.mark.slow
async def test_deleting_a_rejected_station_leaves_its_successor_alone(place: Site, kind: Any) -> None:
    await place.accept(registration="REJECTED")
    await place.accept("CP2")
    async with connected(place.url, "CP2", kind) as station:
        await Charge().begin(station)
        await station.shows("Faulted", 2)
        await place.ask("DELETE", STATION)
        assert (await place.sessions("ana"))[0]["status"] == "ACTIVE"
        assert (await place.ask("GET", f"/v1/points/{POINTS[1]}"))["fault"]


@pytest.mark.slow
async def test_a_start_during_the_deletion_prevents_it(place: Site, kind: Any) -> None:
    async with connected(place.url, kind=kind) as station:
        await station.boot()
        route = station.route_message

        async def start_before_responding(message: str) -> None:
            station.route_message = route
            start = asyncio.ensure_future(Charge().begin(station))
            await route(await station._connection.recv())
            await start
            await route(message)

        station.route_message = start_before_responding
        assert "station-in-use" in await refusal(place, STATION)


async def test_a_card_stays_from_a_start_by_app_to_the_end_of_the_charge(place: Site, kind: Any) -> None:
    async with connected(place.url, kind=kind) as station:
        await station.boot()
        await place.ask("POST", f"/v1/points/{POINTS[0]}/start", 201, driver_id="ana")
        assert "station-in-use" in await refusal(place, FORCED)
        assert "card-in-use" in await refusal(place, CARD)
        await (charge := Charge()).begin(station)
        assert "card-in-use" in await refusal(place, CARD)
        await charge.end(station, 4)
        assert (await place.ask("DELETE", CARD))["driver_id"] == "ana"
        await place.ask("DELETE", CARD, 404)
        assert await Charge(NOW).whole(station, 2) == "Invalid"
    assert (await billed(place, "ana"), await billed(place, "card:TAG1")) == ([3_000], [1_000])


@pytest.mark.slow
@pytest.mark.parametrize("database", ["sqlite", "postgresql"])
@pytest.mark.long_for("postgresql")
async def test_late_charges_are_billed_to_who_had_the_card_also_after_restarts(
    tmp_path: Path, kind: Any, database: str, request: pytest.FixtureRequest
) -> None:
    url = None if database == "sqlite" else make_url(request.getfixturevalue("new_database")())
    async with site(tmp_path, database=url) as place:
        await place.accept("OLD")
        await place.ask("DELETE", "/v1/stations/OLD")
        await place.accept()
        await place.ask("PUT", CARD, driver_id="ana")
        await place.ask("DELETE", CARD)
    async with site(tmp_path, database=url) as place, connected(place.url, kind=kind) as station:
        await place.ask("GET", "/v1/stations/OLD", 404)
        assert (await place.ask("GET", "/v1/cards"))["items"] == []
        await Charge(90).whole(station, 2)
        await place.ask("PUT", CARD, driver_id="rui")
    async with site(tmp_path, database=url) as place, connected(place.url, kind=kind) as station:
        await Charge(60).whole(station, 3)
        assert await Charge(NOW).whole(station, 4) == "Accepted"
        assert (await billed(place, "ana"), await billed(place, "rui")) == ([2_000, 1_000], [3_000])


async def test_a_clock_that_is_behind_does_not_bill_the_former_driver(
    place: Site, kind: Any, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("nodes.features.stations.cards.authorization.BACKLOG_MS", 0)
    async with connected(place.url, kind=kind) as station:
        await station.boot()
        await place.ask("DELETE", CARD)
        await place.ask("PUT", CARD, driver_id="rui")
        assert await Charge(180).whole(station, 2) == "Accepted"
    assert await billed(place, "rui") == [1_000]


@pytest.mark.slow
async def test_a_reservation_moves_to_another_card_of_its_driver(place: Site, kind: Any) -> None:
    await place.ask("PUT", "/v1/cards/SPARE", driver_id="ana")
    async with connected(place.url, kind=kind) as station:
        await station.boot()
        await place.ask("POST", "/v1/reservations", 201, point_id=POINTS[0], driver_id="ana", duration_s=3_600)
        for tag in ("TAG1", "SPARE"):
            assert tag in str(await station.heard("ReserveNow"))
            await place.ask("DELETE", f"/v1/cards/{tag}")
            await station.heard("CancelReservation")
        assert "APP" in str(await station.heard("ReserveNow"))


@pytest.mark.slow
async def test_a_driver_keeps_the_spare_card_when_the_first_is_given_away(place: Site, kind: Any) -> None:
    await place.ask("PUT", "/v1/cards/SPARE", driver_id="ana")
    await place.ask("PUT", CARD, driver_id="rui")
    async with connected(place.url, kind=kind) as station:
        await station.boot()
        await place.ask("POST", "/v1/reservations", 201, point_id=POINTS[0], driver_id="ana", duration_s=3_600)
        assert "SPARE" in str(await station.heard("ReserveNow"))
