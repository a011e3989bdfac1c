"""A station's clock that is set during a charge. The tariff: 1.00 per kWh from 07:00 UTC, else 9.00, and 0.10 per minute."""

import asyncio
from pathlib import Path

import pytest

from nodes.domain.commands import ChangePoint, NoteClock, Stop
from nodes.domain.events import SessionClockNoted
from nodes.features.stations.ocpp.schemas import Version
from nodes.responses.response import Response
from tests.nodes.features.billing.charges import DAY_S, bills, with_tariff
from tests.nodes.features.stations.virtual_site import POINT, START_MS, VERSIONS, Box, VirtualSite, play
from tests.support.pairs import all_pairs

pytestmark = pytest.mark.slow

HOUR_S = 3_600


async def begun(place: VirtualSite, version: Version, behind_s: int) -> tuple[Box, str]:
    """Return a station that has just begun a charge at 07:00 with a clock that is behind, and the session."""
    await place.ask(ChangePoint(time_zone="UTC"))
    await with_tariff(place, energy=9, per_min=0.1, times=[{"from": "07:00", "until": "12:00", "energy": 1}])
    box = await place.box(version)
    await box.begin(ago_s=behind_s)
    return box, (await place.point())["session_id"]


async def sample(box: Box, registers: range, behind_s: int) -> None:
    for register in registers:
        await asyncio.sleep(300)
        await box.meter(register, ago_s=behind_s)


async def total(place: VirtualSite) -> int:
    ((incl_minor,),) = await bills(place, "incl_minor")
    return int(incl_minor)


@pytest.mark.parametrize(
    ("version", "behind_s", "restarts"),
    all_pairs(VERSIONS, [600, HOUR_S, 3 * HOUR_S, 40 * DAY_S, 26 * 365 * DAY_S], [False, True]),
    ids=str,
)
def test_a_clock_that_is_set_forward_changes_neither_duration_nor_prices(
    tmp_path: Path, version: Version, behind_s: int, restarts: bool
) -> None:
    async def story(place: VirtualSite) -> None:
        box, session_id = await begun(place, version, behind_s)
        await sample(box, range(2_000, 4_000, 1_000), behind_s)
        if restarts:
            await place.restart()
            box.connect()
        await sample(box, range(4_000, 6_000, 1_000), 0)
        await box.end(5_000)
        assert await total(place) == pytest.approx(400 + 200, abs=1)
        assert (await place.session(session_id))["started_ms"] == pytest.approx(START_MS, abs=5_000)
        assert ("was set forward" in (place.warning() or "")) == (behind_s < 366 * DAY_S)

    play(tmp_path, story)


@pytest.mark.parametrize("version", VERSIONS)
@pytest.mark.parametrize("behind_s", [HOUR_S, 40 * DAY_S])
def test_a_clock_that_is_set_before_the_first_sample_is_not_billed(
    tmp_path: Path, version: Version, behind_s: int
) -> None:
    async def story(place: VirtualSite) -> None:
        box, _ = await begun(place, version, behind_s)
        await asyncio.sleep(1_200)
        await box.end(5_000)
        assert await total(place) == pytest.approx(400 + 200, abs=1)
        assert "may have been set forward" in (place.warning() or "")

    play(tmp_path, story)


@pytest.mark.parametrize("version", VERSIONS)
def test_a_car_that_becomes_idle_after_the_clock_was_set_does_not_explain_the_step(
    tmp_path: Path, version: Version
) -> None:
    async def story(place: VirtualSite) -> None:
        box, session_id = await begun(place, version, 3 * HOUR_S)
        await asyncio.sleep(600)
        await box.shows("SuspendedEV")
        await asyncio.sleep(300)
        await sample(box, range(2_000, 3_000, 1_000), 0)
        await box.end(2_000)
        assert (await place.session(session_id))["started_ms"] == pytest.approx(START_MS, abs=5_000)
        assert "may have been set forward" in (place.warning() or "")

    play(tmp_path, story)


def test_a_clock_that_is_set_between_the_stop_by_app_and_the_stations_stop_is_not_billed(tmp_path: Path) -> None:
    async def story(place: VirtualSite) -> None:
        box, session_id = await begun(place, Version.V1_6, 40 * DAY_S)
        await sample(box, range(2_000, 6_000, 1_000), 40 * DAY_S)
        await place.ask(Stop(session_id))
        await box.end(5_000)
        assert await total(place) == pytest.approx(400 + 200, abs=1)

    play(tmp_path, story)


@pytest.mark.parametrize("version", VERSIONS)
def test_after_a_clock_is_set_back_reports_count_from_their_arrival(tmp_path: Path, version: Version) -> None:
    async def story(place: VirtualSite) -> None:
        box, _ = await begun(place, version, 0)
        await sample(box, range(2_000, 4_000, 1_000), 0)
        await sample(box, range(4_000, 6_000, 1_000), HOUR_S)
        await box.end(5_000, ago_s=HOUR_S)
        assert await total(place) == pytest.approx(400 + 200, abs=1)
        assert "was set back by 60 min" in (place.warning() or "")

    play(tmp_path, story)


@pytest.mark.parametrize("version", VERSIONS)
@pytest.mark.parametrize(("rest_s", "minutes"), [(900, 75), (2 * HOUR_S, 60)])
def test_a_backlog_keeps_its_times_and_a_long_step_without_energy_is_a_pause(
    tmp_path: Path, version: Version, rest_s: int, minutes: int
) -> None:
    async def story(place: VirtualSite) -> None:
        box, _ = await begun(place, version, 0)
        await box.end(1_000)
        await asyncio.sleep(4 * HOUR_S)
        await box.begin(ago_s=4 * HOUR_S)
        await box.meter(11_000, ago_s=3 * HOUR_S)
        await box.end(11_000, ago_s=3 * HOUR_S - rest_s)
        assert (await bills(place, "incl_minor"))[1][0] == pytest.approx(1_000 + 10 * minutes, abs=1)
        assert (place.warning() is None) == (rest_s == 900)

    play(tmp_path, story)


def test_the_running_cost_counts_the_time_that_has_passed_although_the_clock_is_behind(tmp_path: Path) -> None:
    async def story(place: VirtualSite) -> None:
        box, session_id = await begun(place, Version.V2_0_1, 40 * DAY_S)
        box.replies["CostUpdated"] = {}
        await sample(box, range(2_000, 3_000, 1_000), 40 * DAY_S)
        await asyncio.sleep(630)
        assert (await place.session(session_id))["cost_minor"] == pytest.approx(100 + 155, abs=1)
        assert box.heard("CostUpdated")[-1]["totalCost"] == pytest.approx(2.5, abs=0.02)

    play(tmp_path, story)


@pytest.mark.parametrize("is_steady", [False, True])
@pytest.mark.parametrize("offline_s", [600, 2 * HOUR_S])
def test_a_clock_that_is_set_while_the_station_is_offline_is_not_billed(
    tmp_path: Path, is_steady: bool, offline_s: int
) -> None:
    async def story(place: VirtualSite) -> None:
        box, _ = await begun(place, Version.V1_6, HOUR_S)
        await asyncio.sleep(300)
        if is_steady:
            await box.meter(2_000, ago_s=HOUR_S)
        box.disconnect()
        await asyncio.sleep(900 + offline_s)
        box.connect()
        await box.shows("SuspendedEV")  # it overtakes the backlog
        await box.meter(3_000, ago_s=HOUR_S + 600 + offline_s)
        await box.meter(4_000, ago_s=300 + offline_s)
        await box.end(5_000, ago_s=offline_s)
        ((periods,),) = await bills(place, "periods")
        assert sum(each.duration_s for each in periods if each.state == "charging") == pytest.approx(1_200, abs=3)
        assert "set forward" in (place.warning() or "")

    play(tmp_path, story)


@pytest.mark.parametrize("behind_s", [3 * HOUR_S, 40 * DAY_S])
@pytest.mark.parametrize("before", [0, 2])
def test_a_first_sample_on_another_scale_does_not_hide_that_the_clock_was_set(
    tmp_path: Path, behind_s: int, before: int
) -> None:
    async def story(place: VirtualSite) -> None:
        await place.ask(ChangePoint(time_zone="UTC"))
        await with_tariff(place, energy=1, per_min=0.1)
        box = await place.box(Version.V1_6)
        await box.begin(register=0, ago_s=behind_s)
        registers = range(6_001_000, 6_005_000, 1_000)
        await sample(box, registers[:before], behind_s)
        await sample(box, registers[before:], 0)
        await box.end(4_000)
        assert await total(place) == pytest.approx(400 + 200, abs=1)

    play(tmp_path, story)


@pytest.mark.parametrize("version", VERSIONS)
@pytest.mark.parametrize("behind_s", [0, HOUR_S], ids=["reports count from their arrival", "the station is right"])
def test_an_hour_that_the_nodes_clock_skips_is_not_billed(tmp_path: Path, version: Version, behind_s: int) -> None:
    async def story(place: VirtualSite) -> None:
        box, _ = await begun(place, version, 0)
        await sample(box, range(2_000, 4_000, 1_000), 0)
        place.clock.jump(HOUR_S * 1000)
        await sample(box, range(4_000, 6_000, 1_000), behind_s)
        await box.end(5_000, ago_s=behind_s)
        assert await total(place) == pytest.approx(400 + 200, abs=1)

    play(tmp_path, story)


def test_time_that_a_laboratory_runs_faster_is_billed(tmp_path: Path) -> None:
    async def story(place: VirtualSite) -> None:
        place.clock.runs_in_process_time = False
        place.node.clock.is_watching = False  # as at the start of a node with such a clock
        box, _ = await begun(place, Version.V1_6, 0)
        place.clock.jump(1_200_000)
        await box.end(5_000)
        assert await total(place) == pytest.approx(400 + 200, abs=1)

    play(tmp_path, story)


def test_a_step_changes_nothing_for_a_session_that_has_left_the_memory(tmp_path: Path) -> None:
    async def story(place: VirtualSite) -> None:
        point = place.node.actor.point(POINT)
        seq = point.seq
        await place.ask(NoteClock(SessionClockNoted("server1.p1.s1-3", None, skipped_ms=60_000)))
        assert point.seq == seq

    play(tmp_path, story)


def test_a_step_of_the_clock_is_taken_out_once_although_its_command_is_repeated(tmp_path: Path) -> None:
    """The first response is a timeout, as after a slow write, but the command has taken effect."""

    async def story(place: VirtualSite) -> None:
        box, session_id = await begun(place, Version.V1_6, 40 * DAY_S)
        await sample(box, range(2_000, 4_000, 1_000), 40 * DAY_S)
        connectors = place.node.stations.actor("CP1").connectors
        ask = connectors._ask

        async def lose_one_response(request):
            response = await ask(request)
            if not isinstance(request.action, NoteClock) or connectors._ask is ask:
                return response
            connectors._ask = ask
            return Response(504, b"{}")

        connectors._ask = lose_one_response
        await sample(box, range(4_000, 6_000, 1_000), 0)
        assert connectors._ask is ask
        session = await place.session(session_id)
        assert (session["started_ms"], session["energy_wh"]) == (pytest.approx(START_MS, abs=5_000), 4_000)

    play(tmp_path, story)
