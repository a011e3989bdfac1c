"""Which starts shift a station's times, and which alerts follow. The tariff: 1.00 per kWh from 07:00 UTC, else 9.00."""

import asyncio
from pathlib import Path

import pytest

from nodes.domain.commands import ChangePoint
from nodes.features.stations.ocpp.schemas import Version
from tests.nodes.features.billing.charges import bills, with_tariff
from tests.nodes.features.stations.virtual_site import VERSIONS, Box, VirtualSite, play

pytestmark = [pytest.mark.slow, pytest.mark.parametrize("version", VERSIONS)]

BEHIND_S = 3 * 3_600


async def online(place: VirtualSite, version: Version, since_s: int = 1_000) -> Box:
    await place.ask(ChangePoint(time_zone="UTC"))
    await with_tariff(place, energy=9, times=[{"from": "07:00", "until": "08:00", "energy": 1}])
    box = await place.box(version)
    await asyncio.sleep(since_s)
    return box


async def alerts(place: VirtualSite) -> dict[str, str]:
    found = await place.node.alerts.read()
    return {alert["kind"]: alert["details"]["fault"] for alert in found if alert["subject"] != "CP2"}


@pytest.mark.parametrize(("behind_s", "lag"), [(BEHIND_S, "180 min behind"), (-120, "2 min ahead")])
def test_an_alert_gives_the_lag_until_the_clock_is_right(
    tmp_path: Path, version: Version, behind_s: int, lag: str
) -> None:
    async def story(place: VirtualSite) -> None:
        box = await online(place, version)
        await box.authorize("ANA1")
        await box.begin(ago_s=behind_s)
        assert await alerts(place) == {"station_clock_wrong": lag}
        await asyncio.sleep(600)
        await box.end(2_000)
        assert await bills(place, "incl_minor") == [(100,)]
        assert await alerts(place) == {}

    play(tmp_path, story)


def test_a_slow_link_is_no_wrong_clock(tmp_path: Path, version: Version) -> None:
    async def story(place: VirtualSite) -> None:
        box = await online(place, version)
        await box.authorize("ANA1")
        await asyncio.sleep(200)
        await box.begin(ago_s=190)
        assert await alerts(place) == {}

    play(tmp_path, story)


@pytest.mark.parametrize("is_overtaken", [False, True])
def test_a_backlog_keeps_its_times_without_doubt_even_after_a_permission(
    tmp_path: Path, version: Version, is_overtaken: bool
) -> None:
    async def story(place: VirtualSite) -> None:
        box = await online(place, version)
        box.disconnect()
        await asyncio.sleep(BEHIND_S + 100)
        box.connect()
        if is_overtaken:
            await box.authorize("ANA1")
        await box.begin(ago_s=BEHIND_S)
        await box.end(2_000, ago_s=BEHIND_S - 600)
        assert await bills(place, "incl_minor") == [(100,)]
        assert await alerts(place) == {}

    play(tmp_path, story)


def test_statuses_with_the_same_lag_tell_a_slow_clock_from_a_backlog(tmp_path: Path, version: Version) -> None:
    async def story(place: VirtualSite) -> None:
        box = await online(place, version, since_s=10)
        status = (
            {"status": "Available", "errorCode": "NoError"}
            if box.is_16
            else {"connectorStatus": "Available", "evseId": 1}
        )
        for _ in range(2):
            await box.call("StatusNotification", connectorId=1, timestamp=box._time(BEHIND_S), **status)
            await asyncio.sleep(30)
        await box.authorize("ANA1")
        await box.begin(ago_s=BEHIND_S)
        assert await alerts(place) == {"station_clock_wrong": "180 min behind"}

    play(tmp_path, story)


def test_a_measured_lag_also_moves_the_other_connectors_charge(tmp_path: Path, version: Version) -> None:
    async def story(place: VirtualSite) -> None:
        box = await online(place, version)
        began_ms = place.clock.now_ms()
        await box.begin(ago_s=600)
        await box.authorize("ANA1")
        await box.begin(ago_s=600, connector=2)
        session = await place.session((await place.point())["session_id"])
        assert session["started_ms"] == pytest.approx(began_ms, abs=1_000)

    play(tmp_path, story)


@pytest.mark.parametrize("is_watched", [True, False])
def test_one_status_after_a_boot_proves_nothing_and_the_bill_is_named(tmp_path, version, is_watched):
    async def story(place):
        box = await online(place, version, since_s=5)
        await box.shows("Available", ago_s=BEHIND_S)
        if is_watched:
            await box.authorize("ANA1")
        await box.begin(ago_s=BEHIND_S)
        await asyncio.sleep(600)
        await box.end(2_000, ago_s=BEHIND_S)
        assert await bills(place, "incl_minor") == [(900,)]
        assert list(await alerts(place)) == ["doubtful_bill"]

    play(tmp_path, story)


def test_a_drift_that_cannot_change_the_amount_opens_no_alert(tmp_path, version):
    async def story(place):
        box = await online(place, version)
        await box.begin(ago_s=90)
        await asyncio.sleep(600)
        await box.end(2_000, ago_s=90)
        assert (await bills(place, "incl_minor"), await alerts(place)) == ([(100,)], {})

    play(tmp_path, story)


def test_a_boot_ends_the_alert_but_not_the_shift_of_the_running_charge(tmp_path, version):
    async def story(place):
        box = await online(place, version)
        await box.authorize("ANA1")
        await box.begin(ago_s=BEHIND_S)
        await asyncio.sleep(600)
        await box.boot()
        assert await alerts(place) == {}
        await box.end(2_000, ago_s=BEHIND_S)
        ((started_ms, ended_ms),) = await bills(place, "started_ms", "ended_ms")
        assert ended_ms - started_ms == pytest.approx(600_000, abs=2_000)

    play(tmp_path, story)


@pytest.mark.parametrize(
    ("start_ago_s", "end_ago_s", "duration_s"),
    [
        pytest.param(-40, -10, 570, id="the end is 30 s late"),
        pytest.param(-40, 60, 500, id="the end is 100 s late"),
        pytest.param(-40, -40, 600, id="the end is in time"),
        pytest.param(-40, 0, 600, id="the clock was set"),
        pytest.param(-1, 60, 540, id="the clock is right"),
    ],
)
def test_a_late_end_is_dated_without_the_clocks_lead(
    tmp_path: Path, version: Version, start_ago_s: int, end_ago_s: int, duration_s: int
) -> None:
    async def story(place: VirtualSite) -> None:
        box = await online(place, version)
        await box.authorize("ANA1")
        await box.begin(ago_s=start_ago_s)
        await asyncio.sleep(600)
        await box.end(2_000, ago_s=end_ago_s)
        ((started_ms, ended_ms),) = await bills(place, "started_ms", "ended_ms")
        assert (ended_ms - started_ms) / 1000 == pytest.approx(duration_s, abs=0.5)

    play(tmp_path, story)


@pytest.mark.parametrize("proof", ["statuses", "start"])
@pytest.mark.parametrize("behind_s", [0, BEHIND_S])
def test_a_backlog_is_doubted_if_the_clock_turns_out_slow_afterwards(tmp_path, version, behind_s, proof):
    async def story(place):
        box = await online(place, version)
        box.disconnect()
        await asyncio.sleep(BEHIND_S + 100)
        box.connect()
        await box.begin(ago_s=BEHIND_S)
        await box.end(2_000, ago_s=BEHIND_S - 600)
        assert (await bills(place, "incl_minor"), await alerts(place)) == ([(100,)], {})
        if proof == "start":
            await asyncio.sleep(1_000)
            await box.authorize("ANA1")
            await box.begin(ago_s=behind_s)
        else:
            for _ in range(2):
                await box.shows("Available", ago_s=behind_s)
                await asyncio.sleep(60)
        await asyncio.sleep(1)
        assert ("doubtful_bill" in await alerts(place)) == bool(behind_s)
        assert await bills(place, "incl_minor") == [(100,)]

    play(tmp_path, story)
