"""A node sets up what stations measure, and doesn't insist on settings that fail."""

import asyncio
from pathlib import Path
from typing import Any

import pytest

from nodes.features.stations.ocpp.schemas import CallFailed, ErrorCode, Version
from nodes.features.stations.transactions.delivery import QUIET_S
from sim.city.charger.configuration import STARTED_MEASURANDS
from sim.scenario.stations.quirks import Quirk
from tests.nodes.features.site_power.garage import SITE, Charger, Garage, play
from tests.nodes.features.stations.virtual_site import VERSIONS

REGISTER = "Energy.Active.Import.Register"


def _changes(charger: Charger) -> int:
    return sum(action in ("ChangeConfiguration", "SetVariables") for action, _ in charger.calls)


async def _reconnect(charger: Charger, times: int) -> None:
    """Connect a station again every 20 s, which is after any restart."""
    for _ in range(times):
        await asyncio.sleep(20)
        charger.disconnect()
        charger.connect()
    await asyncio.sleep(20)


async def _boot_with(charger: Charger, **settings: str) -> None:
    charger.disconnect()
    charger.station.lose_power()
    for name, value in settings.items():
        charger.station.configuration[name] = value
    charger.station.regain_power()
    charger.connect()
    await asyncio.sleep(5)


@pytest.mark.parametrize("takes_one_variable", [False, True])
def test_the_first_charge_of_a_station_that_samples_nothing_is_billed(tmp_path: Path, takes_one_variable: bool) -> None:
    async def story(garage: Garage) -> None:
        charger = await garage.add(Version.V2_0_1, quirks=(Quirk.SAMPLES_NOTHING,))
        station = charger.station
        respond = charger.station.dialect.respond

        async def one_at_a_time(action: str, payload: Any) -> Any:
            if len(payload.get("getVariableData") or payload.get("setVariableData") or ()) > 1:
                raise CallFailed(ErrorCode.GENERIC_ERROR, "too many")
            return await respond(action, payload)

        if takes_one_variable:
            station.dialect.respond = one_at_a_time
        await station.until(lambda: station.uplink.is_online)
        await charger.arrive(power_w=6_000)
        await asyncio.sleep(90)
        assert garage.node.actor.point(charger.point_id).session.energy_wh == 100
        station.unplug(1)
        await asyncio.sleep(1)
        assert (garage.node.actor.point(charger.point_id).ended_session.energy_wh, charger.warning) == (150, None)

    play(tmp_path, story, points=1)


@pytest.mark.parametrize("version", VERSIONS)
def test_a_station_that_is_set_up_is_asked_once_per_boot(tmp_path: Path, version: Version) -> None:
    async def story(garage: Garage) -> None:
        charger = await garage.add(version)
        await asyncio.sleep(2 * QUIET_S)
        await _reconnect(charger, 2)
        await asyncio.sleep(2 * QUIET_S)
        assert (len(charger.calls), _changes(charger)) == (1, 0)

    play(tmp_path, story, points=1)


def test_the_register_is_added_to_what_the_operator_has_set_after_each_boot_that_loses_it(tmp_path: Path) -> None:
    async def story(garage: Garage) -> None:
        charger = await garage.add(Version.V2_0_1)
        configuration = charger.station.configuration
        for _ in range(4):
            await _boot_with(charger, MeterValuesSampledData="SoC", MeterValueSampleInterval="900")
            assert configuration["MeterValuesSampledData"] == f"SoC,{REGISTER}"
            assert (configuration["MeterValueSampleInterval"], configuration[STARTED_MEASURANDS]) == ("900", REGISTER)
            await asyncio.sleep(20)

    play(tmp_path, story, points=1)


def test_a_station_of_1_6_gets_the_register_only_when_nobody_charges(tmp_path: Path) -> None:
    async def story(garage: Garage) -> None:
        charger = await garage.add()
        await _boot_with(charger, MeterValuesSampledData="SoC")
        await charger.arrive()
        await asyncio.sleep(3 * QUIET_S)
        assert not _changes(charger)
        charger.station.unplug(1)
        await asyncio.sleep(3 * QUIET_S)
        assert charger.station.configuration["MeterValuesSampledData"] == f"SoC,{REGISTER}"

    play(tmp_path, story, points=1)


@pytest.mark.parametrize("version", VERSIONS)
def test_a_setting_on_which_a_station_restarts_is_sent_twice_and_again_after_a_check(
    tmp_path: Path, version: Version
) -> None:
    async def story(garage: Garage) -> None:
        charger = await garage.add(version, quirks=(Quirk.RESTARTS_ON_SETTING,))
        garage.define(limit_w=11_000)
        await _reconnect(charger, 6)
        assert _changes(charger) == 2
        assert "isn't set up for readings of Current.Import" in str(charger.warning)
        await asyncio.sleep(70)
        garage.node.power.controllers[SITE].check()
        await _reconnect(charger, 6)
        assert _changes(charger) == 4

    play(tmp_path, story, points=1)


def test_a_setting_that_is_accepted_and_lost_in_a_restart_is_sent_twice_per_firmware(tmp_path: Path) -> None:
    async def story(garage: Garage) -> None:
        charger = await garage.add(Version.V2_0_1)
        for _ in range(5):
            await _boot_with(charger, StopTxnSampledData="")
        assert _changes(charger) == 2
        assert f"TxEndedMeasurands={REGISTER}" in str(charger.warning)
        charger.station.firmware = "2.0.0"
        await _boot_with(charger, StopTxnSampledData="")
        assert (_changes(charger), charger.warning) == (3, None)

    play(tmp_path, story, points=1)


def test_a_station_that_restarts_late_and_loses_a_setting_gets_it_twelve_times_an_hour(tmp_path: Path) -> None:
    async def story(garage: Garage) -> None:
        charger = await garage.add(Version.V2_0_1)
        for _ in range(15):
            await _boot_with(charger, StopTxnSampledData="")
            await asyncio.sleep(30)
        assert _changes(charger) == 12
        assert f"TxEndedMeasurands={REGISTER}" in str(charger.warning)

    play(tmp_path, story, points=1)
