"""Idle fees and running costs at a real node, with scripted and with simulated stations.

The tariff: 0.50 per kWh, and 0.10 per idle minute after ten.
"""

import asyncio
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest

from nodes.domain.commands import Meter, PlugIn
from nodes.domain.sites.site import GridLimit
from nodes.features.stations.ocpp.schemas import Version
from nodes.requests.actions import FollowPower, ReadSession
from sim.scenario.stations.quirks import Quirk
from tests.nodes.features.site_power import garage as at_site
from tests.nodes.features.site_power.garage import MAX_W, Garage
from tests.nodes.features.stations.idle_cars import assign_tariff, cost, full_car, says
from tests.nodes.features.stations.virtual_site import VERSIONS, VirtualSite, play

pytestmark = pytest.mark.slow


@pytest.mark.parametrize("version", VERSIONS)
def test_the_cost_grows_without_reports_and_a_restart_keeps_what_was_idle(tmp_path: Path, version: Version) -> None:
    async def story(place: VirtualSite) -> None:
        box, session_id = await full_car(place, version)
        session = await place.session(session_id)
        assert session["idle_fee_from_ms"] - session["idle_since_ms"] == pytest.approx(600_000, abs=999)
        await asyncio.sleep(1_200)
        assert await cost(place, session_id) == 300
        await box.meter(5_000)
        await place.restart()
        await asyncio.sleep(3_600)
        assert await cost(place, session_id) == 300
        box.connect()
        await box.call("Heartbeat")
        await asyncio.sleep(1_200)
        await box.end(5_000)
        assert await cost(place, session_id) == 500

    play(tmp_path, story)


@pytest.mark.parametrize("version", VERSIONS)
@pytest.mark.parametrize("cause", ["SuspendedEVSE", "Faulted", "power failure"])
def test_a_pause_a_fault_and_a_power_failure_end_the_idle_time(tmp_path: Path, version: Version, cause: str) -> None:
    async def story(place: VirtualSite) -> None:
        box, session_id = await full_car(place, version)
        if cause == "power failure":
            await asyncio.sleep(3_600)  # the node hasn't noticed that the connection is dead
            box.connect()
            await box.boot()
        else:
            await (box.shows(cause) if cause == "Faulted" else says(box, cause))
            await asyncio.sleep(3_600)
        await box.end(5_000)
        assert await cost(place, session_id) == 200

    play(tmp_path, story)


@pytest.mark.parametrize(
    ("more", "cost_minor"), [({}, 300), ({"timestamp": "?"}, 200), ({"errorCode": "EVCommunicationError"}, 200)]
)
def test_a_status_that_overtakes_its_transaction_counts_by_its_time(
    tmp_path: Path, more: dict[str, str], cost_minor: int
) -> None:
    async def story(place: VirtualSite) -> None:
        await assign_tariff(place.node)
        await asyncio.sleep(7_200)
        box = await place.box()
        status = {"status": "SuspendedEV", "errorCode": "NoError", "timestamp": box._time(1_200)} | more
        assert await box.call("StatusNotification", connectorId=1, **status) == {}
        await box.begin(ago_s=3_600)
        session_id = (await place.point())["session_id"]
        await box.meter(5_000, ago_s=1_500)
        await box.end(5_000)
        assert await cost(place, session_id) == cost_minor

    play(tmp_path, story)


@pytest.mark.parametrize(("reply", "totals"), [({}, [2.5, 3.0, 3.5]), ("error", [2.5])])
def test_a_silent_station_of_201_is_told_the_cost_unless_it_refuses(
    tmp_path: Path, reply: Any, totals: list[float]
) -> None:
    async def story(place: VirtualSite) -> None:
        box, _ = await full_car(place, Version.V2_0_1)
        box.replies["CostUpdated"] = reply
        await asyncio.sleep(1_560)
        assert [each["totalCost"] for each in box.heard("CostUpdated")] == pytest.approx(totals, abs=0.011)
        assert place.warning() is None

    play(tmp_path, story)


def test_readings_that_stand_still_do_not_keep_a_forgotten_charge_running(tmp_path: Path) -> None:
    async def story(place: VirtualSite) -> None:
        box, session_id = await full_car(place, Version.V1_6)
        await box.shows("Available")
        for _ in range(3):
            await asyncio.sleep(20)
            await box.meter(5_000)
        assert (await place.session(session_id))["status"] == "COMPLETED"

    play(tmp_path, story)


def limit_grid(garage: Garage, limit_w: int, duration_s: int) -> None:
    now_ms = garage.clock.now_ms()
    limit = GridLimit(name="peak", start_ms=now_ms, end_ms=now_ms + 1000 * duration_s, limit_w=limit_w)
    garage.node.sites.change(replace(garage.node.sites.all()[0], grid_limits=(limit,)))


async def session_at(garage: Garage) -> Any:
    point = garage.node.actor.point(garage.points[0])
    assert point is not None
    session = point.session or point.ended_session
    assert session is not None
    return await garage.ask(point.id, ReadSession(session.id))


@pytest.mark.parametrize("version", VERSIONS)
def test_a_full_car_pays_on_when_its_site_has_taken_its_power_back(tmp_path: Path, version: Version) -> None:
    async def story(garage: Garage) -> None:
        await assign_tariff(garage.node)
        charger = await garage.add(version)
        other = await garage.add(version)
        garage.define(limit_w=MAX_W)
        await asyncio.sleep(70)
        await charger.arrive(capacity_wh=10_000, soc_percent=60)
        await asyncio.sleep(2_400)
        await other.arrive()
        await asyncio.sleep(900)
        assert charger.station.status(1) == "SuspendedEVSE"
        charger.station.unplug(1)
        await asyncio.sleep(5)
        (charge,) = charger.station.charges
        assert charge.full_ms is not None and charge.end_ms is not None
        cost_minor = (await session_at(garage))["cost_minor"]
        assert cost_minor == pytest.approx(200 + (charge.end_ms - charge.full_ms - 600_000) / 6_000, abs=1)
        assert charge.told_cost == (None if version is Version.V1_6 else cost_minor / 100)

    at_site.play(tmp_path, story)


@pytest.mark.long_for("ocpp2.0.1")
@pytest.mark.parametrize("version", VERSIONS)
@pytest.mark.parametrize("limit_w", [0, 4_200])
def test_a_car_that_sleeps_after_a_pause_or_needs_more_current_pays_only_its_energy(
    tmp_path: Path, version: Version, limit_w: int
) -> None:
    async def story(garage: Garage) -> None:
        await assign_tariff(garage.node)
        charger = await garage.add(version, quirks=frozenset({Quirk.SLEEPING_CARS}))
        garage.define(limit_w=MAX_W)
        await asyncio.sleep(70)
        await charger.arrive(min_current_a=8)
        await asyncio.sleep(600)
        limit_grid(garage, limit_w, 7_200 if limit_w else 1_800)
        await asyncio.sleep(3_600)
        session = await session_at(garage)
        assert (charger.drawn_w, session["idle_since_ms"]) == (0, None)
        assert session["cost_minor"] == pytest.approx(session["energy_wh"] / 20, abs=0.5)

    at_site.play(tmp_path, story, points=1)


def test_a_session_over_http_is_not_idle_while_its_site_gives_nothing(tmp_path: Path) -> None:
    async def story(garage: Garage) -> None:
        await assign_tariff(garage.node)
        garage.define(limit_w=MAX_W)
        point_id = garage.points[0]
        session_id = (await garage.ask(point_id, PlugIn("ana")))["id"]
        version = None
        for minute in range(40):
            if minute == 10:
                limit_grid(garage, 0, 7_200)
            version = (await garage.ask(point_id, FollowPower(session_id, version)))["power"]["version"]
            await asyncio.sleep(60)
            state = "idle" if minute >= 10 else None
            session = await garage.ask(point_id, Meter(session_id, 100 * min(minute + 1, 10), state=state))
        assert (session["cost_minor"], session["idle_since_ms"]) == (50, None)

    at_site.play(tmp_path, story, points=1)
