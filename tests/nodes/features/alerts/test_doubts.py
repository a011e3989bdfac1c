"""A warning about a bill is an alert that lasts until somebody has dealt with it."""

import asyncio
from collections.abc import Callable
from pathlib import Path

import pytest

from nodes.domain.billing.bill import BillQuery
from nodes.domain.billing.charges import ChargeQuery
from nodes.domain.commands import Stop
from nodes.domain.stations.readings import Reading
from nodes.features.billing.queries import list_charges
from nodes.features.stations.transactions.doubts import PowerTotal
from tests.nodes.features.alerts.alerting import alerts
from tests.nodes.features.billing.charges import bills, correct
from tests.nodes.features.stations.virtual_site import VERSIONS, Box, VirtualSite, charging, play

pytestmark = pytest.mark.slow


async def sample_9_kw(box: Box, register: Callable[[int], int]) -> None:
    for minute in range(5, 61, 5):
        await asyncio.sleep(300)
        samples = [{"value": str(register(minute))}, {"value": "9000", "measurand": "Power.Active.Import"}]
        values = [{"timestamp": box._time(0), "sampledValue": samples}]
        await box.call("MeterValues", connectorId=1, transactionId=box.transaction, meterValue=values)


async def charge_at_9_kw(place: VirtualSite, box: Box, register: Callable[[int], int]) -> str:
    """Charge for an hour, with a register that is given by the minute. Returns the session's id."""
    await box.begin(register=register(0))
    session_id = (await place.point())["session_id"]
    await sample_9_kw(box, register)
    await box.end(register(60))
    return session_id


@pytest.mark.parametrize(
    ("register", "is_doubtful"),
    [
        pytest.param(lambda minute: 500 + 150 * minute, False, id="right"),
        pytest.param(lambda minute: 150 * minute // 1000 * 1000 + 1000, False, id="in-steps-of-a-kwh"),
        pytest.param(lambda minute: 500 + 150 * minute // 1000, True, id="kwh-as-wh"),
        pytest.param(lambda minute: 500 + 150 * min(minute, 30), True, id="stuck-halfway"),
    ],
)
def test_a_register_is_compared_with_the_power(
    tmp_path: Path, register: Callable[[int], int], is_doubtful: bool
) -> None:
    async def story(place: VirtualSite) -> None:
        session_id = await charge_at_9_kw(place, await place.box(), register)
        found = await alerts(place, "doubtful_bill")
        assert [alert["subject"] for alert in found] == [session_id] * is_doubtful
        assert all("adds up to at least 825" in alert["text"] for alert in found), "eleven intervals of 750 Wh"

    play(tmp_path, story)


def test_a_pause_without_readings_and_a_repetition_add_no_energy() -> None:
    total = PowerTotal("p1", -60_000)
    total.add(Reading(minute * 60_000, None, 6_000) for minute in (0, 1, 2, 2, 1, 120, 121))
    assert total.energy_wh == 400


def test_a_current_without_a_power_counts_at_the_lowest_voltage() -> None:
    total = PowerTotal("p1", -3_600_000)
    total.add(Reading(hour * 3_600_000, current_ma=48_000) for hour in (0, 1))
    assert total.energy_wh == 4_800


def test_a_stop_that_comes_during_the_next_charge_leaves_both_their_doubts(tmp_path: Path) -> None:
    async def story(place: VirtualSite) -> None:
        box = await place.box()
        transactions = []
        for _ in range(2):
            await box.begin(register=500)
            transactions.append(box.transaction)
            await sample_9_kw(box, lambda _: 500)
        for transaction, ago_s in zip(transactions, (3_600, 0), strict=True):
            box.transaction = transaction
            await box.end(500, ago_s=ago_s)
        assert len(await alerts(place, "doubtful_bill")) == 2

    play(tmp_path, story)


def test_each_doubt_lasts_until_its_bill_is_corrected_or_it_is_dismissed(tmp_path: Path) -> None:
    async def story(place: VirtualSite) -> None:
        box = await place.box()
        sessions = [await charge_at_9_kw(place, box, lambda _: 500) for _ in range(3)]
        await place.restart()
        found = await alerts(place, "doubtful_bill")
        assert sorted(alert["subject"] for alert in found) == sorted(sessions)
        await correct(place, 1, energy_wh=9_000)
        await correct(place, 3, driver_id="bia")
        place.node.alerts.dismiss(next(alert["id"] for alert in found if alert["subject"] == sessions[1]))
        await asyncio.sleep(1)
        await place.restart()
        assert [alert["subject"] for alert in await alerts(place, "doubtful_bill")] == sessions[2:]

    play(tmp_path, story)


def test_a_stop_that_is_repeated_after_a_crash_opens_the_alert_that_was_lost(tmp_path: Path) -> None:
    async def story(place: VirtualSite) -> None:
        box, session_id = await charging(place, VERSIONS[0])
        place.node.stations.on_doubt.clear()
        await box.end(9_000_000)
        await place.restart()
        assert await alerts(place, "doubtful_bill") == []
        box.connect()
        await box.end(9_000_000)
        assert [alert["subject"] for alert in await alerts(place, "doubtful_bill")] == [session_id]

    play(tmp_path, story)


def test_the_further_doubts_of_a_station_share_one_alert(tmp_path: Path) -> None:
    async def story(place: VirtualSite) -> None:
        box = await place.box()
        for _ in range(23):
            await box.begin()
            await asyncio.sleep(120)
            await box.end(9_000_000)
        subjects = [alert["subject"] for alert in await alerts(place, "doubtful_bill")]
        assert (len(await bills(place)), len(subjects), subjects.count("CP1")) == (23, 21, 1)

    play(tmp_path, story)


@pytest.mark.parametrize("version", VERSIONS)
def test_a_missing_stop_has_an_alert_until_it_comes(tmp_path: Path, version) -> None:
    async def story(place: VirtualSite) -> None:
        box, session_id = await charging(place, version)
        await box.shows("Available")
        await asyncio.sleep(180)
        await place.restart()
        assert [alert["subject"] for alert in await alerts(place, "stop_missing")] == [session_id]
        box.connect()
        await box.end(5_500, ago_s=170)
        assert await alerts(place, "stop_missing") == []

    play(tmp_path, story)


def test_an_unreadable_message_has_an_alert_that_does_not_quote_it(tmp_path: Path) -> None:
    async def story(place: VirtualSite) -> None:
        box = await place.box()
        await box.call("StopTransaction", idTag="SECRET", transactionId="x", meterStop=[], timestamp=None)
        (alert,) = await alerts(place, "doubtful_bill")
        assert alert["subject"] == "CP1"
        assert "SECRET" not in str(alert)

    play(tmp_path, story)


@pytest.mark.parametrize("version", VERSIONS)
def test_a_session_is_suspended_while_its_station_says_so(tmp_path: Path, version) -> None:
    async def story(place: VirtualSite) -> None:
        box, _ = await charging(place, version)
        states = place.node.stations.actor("CP1").states
        session = place.node.actor.point("server1.p1").session
        for state in ("SuspendedEVSE", "Charging", "SuspendedEV"):
            await (box.shows(state) if box.is_16 else box.tells(state, 5_000))
            assert states.is_suspended(session) == (state != "Charging")

    play(tmp_path, story)


@pytest.mark.parametrize("version", VERSIONS)
@pytest.mark.parametrize("reply", ["Rejected", "error", None, "Accepted"])
def test_a_charge_that_does_not_stop_is_running_and_has_an_alert(tmp_path: Path, version, reply: str | None) -> None:
    async def running(place: VirtualSite) -> list[str]:
        query = ChargeQuery(BillQuery(limit=10), place.node.clock.now_ms(), is_running=True)
        charges, _ = await place.node.store.read(list_charges, query)
        return [charge.id for charge in charges]

    async def story(place: VirtualSite) -> None:
        box, session_id = await charging(place, version)
        box.replies[box.stop_action] = reply
        await place.ask(Stop(session_id))
        for minute in range(1, 121):
            await asyncio.sleep(60)
            await box.meter(5_000 + 100 * minute)
        assert [alert["subject"] for alert in await alerts(place, "stop_missing")] == [session_id]
        assert await running(place) == [session_id]
        await box.end(17_050)
        await asyncio.sleep(1)
        assert await alerts(place, "stop_missing") == []
        assert await running(place) == []

    play(tmp_path, story)
