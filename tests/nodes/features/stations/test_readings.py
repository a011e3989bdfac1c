"""A session's readings are kept: once, in order, durable with the response, bounded, and without commits of their own."""

import asyncio
from pathlib import Path
from typing import Any

import pytest

from nodes.domain.commands import Meter, PlugIn, Stop
from nodes.domain.stations import readings as _readings
from nodes.domain.stations.readings import Reading, with_energies
from nodes.features.stations.ocpp.samples import samples_of
from nodes.features.stations.ocpp.schemas import Version
from nodes.features.stations.ocpp.times import time_text
from nodes.store.queries import find_readings, find_session
from tests.nodes.features.stations.virtual_site import ELSEWHERE, START_MS, VERSIONS, Box, VirtualSite, charging, play

POWER = "Power.Active.Import"
CURRENT = "Current.Import"


def sample(measurand: str, value: object, **more: Any) -> dict[str, Any]:
    return {"measurand": measurand, "value": value, **more}


def meter_value(at_ms: int, register_wh: int | None, *more: dict[str, Any]) -> dict[str, Any]:
    register = [] if register_wh is None else [{"value": str(register_wh)}]
    return {"timestamp": time_text(at_ms), "sampledValue": [*register, *more]}


async def send(box: Box, *values: dict[str, Any]) -> None:
    await box.call("MeterValues", connectorId=1, transactionId=box.transaction, meterValue=list(values))


async def energies(place: VirtualSite, session_id: str) -> list[int | None]:
    session = await place.node.store.read(find_session, session_id)
    assert session is not None
    return [wh for _, wh in with_energies(session, await place.node.store.read(find_readings, session_id))]


@pytest.mark.parametrize(
    ("samples", "expected"),
    [
        ([sample(POWER, "7,4", unit="kW"), sample("SoC", "55.4", location="EV")], (7_400, None, 55)),
        ([sample(POWER, "3000", phase=f"L{n}-N") for n in (1, 2, 3)], (9_000, None, None)),
        ([sample(POWER, "3000", phase="L1"), sample(POWER, "8000")], (8_000, None, None)),
        ([sample(POWER, "7000", location="Outlet"), sample(POWER, "9000", location="Inlet")], (7_000, None, None)),
        ([sample(POWER, 74, unitOfMeasure={"unit": "W", "multiplier": 2})], (7_400, None, None)),
        ([sample(CURRENT, "15.5", phase=name) for name in ("L1", "L2", "L3", "N")], (None, 46_500, None)),
        ([sample(CURRENT, "16", phase="L1"), sample(CURRENT, "5.3")], (None, 16_000, None)),
        ([sample(CURRENT, 250.5)], (None, 250_500, None)),
        ([sample(POWER, "nan"), sample(CURRENT, "-1"), sample("SoC", "255"), sample(POWER, "1", unit="Wh")], None),
        ([sample(POWER, "1e999"), sample(CURRENT, ""), sample(POWER, 10**400)], None),
    ],
)
def test_power_current_and_state_of_charge_are_read(samples: list[Any], expected: tuple[Any, ...] | None) -> None:
    readings, _ = samples_of([meter_value(START_MS, None, *samples)], START_MS)
    assert [each[2:] for each in readings] == ([] if expected is None else [expected])


@pytest.mark.parametrize("version", VERSIONS)
def test_a_reading_is_durable_with_its_response_and_shares_the_commit(tmp_path: Path, version: Version) -> None:
    async def story(place: VirtualSite) -> None:
        box, session_id = await charging(place, version)
        await asyncio.sleep(60)
        commits = place.node.actor.journal.commits
        await box.meter(5_200)
        assert place.node.actor.journal.commits == commits + 1
        assert await energies(place, session_id) == [0, 4_000, 4_200]
        await place.restart()
        box.connect()
        await box.end(5_300)
        assert await energies(place, session_id) == [0, 4_000, 4_200, 4_300]

    play(tmp_path, story)


def test_repeated_and_late_samples_appear_once_and_in_order(tmp_path: Path) -> None:
    async def story(place: VirtualSite) -> None:
        box = await place.box()
        await box.begin()
        session_id = (await place.point())["session_id"]
        at_ms = START_MS + 60_000
        await asyncio.sleep(600)
        second = meter_value(at_ms + 60_000, 1_200, sample(POWER, "6000"), sample("SoC", "41"))
        await send(box, second)
        await send(box, second)
        await send(box, meter_value(at_ms, 1_100, sample(POWER, "5000")))
        await send(box, meter_value(at_ms + 90_000, None, sample(CURRENT, "16")))
        assert len(await place.node.store.read(find_readings, session_id)) == 3  # also without an event
        data = [meter_value(at_ms + 60_000 * n, 1_100 + 100 * n) for n in range(3)]
        stop = {"meterStop": 1_400, "timestamp": time_text(at_ms + 180_000), "transactionData": data}
        for _ in range(2):
            await box.call("StopTransaction", transactionId=box.transaction, **stop)
        assert await place.node.store.read(find_readings, session_id) == [
            Reading(at_ms, 1_100, 5_000),
            Reading(at_ms + 60_000, 1_200, 6_000, None, 41),
            Reading(at_ms + 90_000, None, None, 16_000),
            Reading(at_ms + 120_000, 1_300),
            Reading(at_ms + 180_000, 1_400),
        ]

    play(tmp_path, story)


def test_a_clock_that_is_ahead_adds_no_reading_by_a_repeated_stop(tmp_path: Path) -> None:
    async def story(place: VirtualSite) -> None:
        box, session_id = await charging(place, Version.V1_6)
        for _ in range(2):
            await box.end(5_100, ago_s=-3_600)
        assert await energies(place, session_id) == [0, 4_000, 4_100]

    play(tmp_path, story)


def test_a_car_that_stands_full_costs_no_rows(tmp_path: Path) -> None:
    async def story(place: VirtualSite) -> None:
        box, session_id = await charging(place, Version.V1_6)
        for register_wh in (*[5_000] * 10, 5_100):
            await asyncio.sleep(60)
            await box.meter(register_wh)
        first, last, following = await place.node.store.read(find_readings, session_id)
        assert (first.register_wh, last.register_wh, following.register_wh) == (5_000, 5_000, 5_100)
        assert round((last.at_ms - first.at_ms) / 60_000) == 10

    play(tmp_path, story)


def test_energy_goes_on_after_a_reset_of_the_register(tmp_path: Path) -> None:
    async def story(place: VirtualSite) -> None:
        box, session_id = await charging(place, Version.V1_6)
        for register_wh in (100, 900_000_000, 200):
            await asyncio.sleep(60)
            await box.meter(register_wh)
        await box.end(300)
        assert await energies(place, session_id) == [0, 4_000, 4_100, None, 4_200, 4_300]

    play(tmp_path, story)


def test_the_readings_of_a_session_are_bounded(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """Also across a restart. The stop is always kept."""
    monkeypatch.setattr(_readings, "READINGS_MAX", 5)

    async def story(place: VirtualSite) -> None:
        box, session_id = await charging(place, Version.V1_6)
        for number in range(1, 31):
            await asyncio.sleep(300)
            await box.meter(5_000 + number)
            if number == 25:
                await place.restart()
                box.connect()
        await box.end(6_000)
        assert await energies(place, session_id) == [0, *(4_000 + n for n in (0, 1, 2, 3, 4, 7, 10, 13, 16, 19)), 5_000]

    play(tmp_path, story)


def test_readings_through_the_api_are_kept(tmp_path: Path) -> None:
    async def story(place: VirtualSite) -> None:
        await place.operator.delete("CP2", is_forced=True)
        session_id = (await place.ask(PlugIn("ana"), ELSEWHERE))["id"]
        for command in (Meter(session_id, 100), Meter(session_id, 100), Meter(session_id, 250), Stop(session_id, 300)):
            await asyncio.sleep(60)
            await place.ask(command, ELSEWHERE)
        assert await energies(place, session_id) == [0, 100, 250, 300]

    play(tmp_path, story)
