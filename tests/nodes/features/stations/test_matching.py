"""Which charge a report belongs to, with firmware as it is: every watt-hour is billed once, or shown to the operator."""

import asyncio
import sqlite3
from contextlib import closing
from functools import wraps
from inspect import Parameter, signature
from pathlib import Path

import pytest

from nodes.core.metrics import NodeMetrics
from nodes.domain.commands import PlugIn, Stop
from nodes.domain.stations.station import Card
from nodes.features.stations.ocpp.schemas import Version
from nodes.features.stations.ocpp.times import time_text
from nodes.requests.actions import BookingKind, ReadBookings
from nodes.responses.response import Response
from nodes.store.queries import list_bookings
from sim.worlds.virtual.store import VirtualStore
from tests.nodes.features.stations.virtual_site import POINT, SECOND, VERSIONS, play

pytestmark = pytest.mark.slow

ODD_IDS = [-1, 0, 1, 4_711, 2**31, 2**63 - 1, -1_804_289_383]


@pytest.fixture
def version():
    """Tests that don't parametrize it have a station of OCPP 1.6."""
    return Version.V1_6


def story(test):
    """Run a test in virtual time, with a ``Garage`` as its first argument."""

    @wraps(test)
    def run(tmp_path, version, **arguments):
        async def main(place):
            await place.operator.put_card(Card(id_tag="BIA1", driver_id="bia", created_ms=0))
            await test(Garage(place, await place.box(version)), **arguments)

        play(tmp_path, main)

    others = list(signature(test).parameters.values())[1:]
    run.__signature__ = signature(test).replace(
        parameters=[*(Parameter(name, Parameter.POSITIONAL_OR_KEYWORD) for name in ("tmp_path", "version")), *others]
    )
    return run


class Garage:
    """A station with two connectors. Ten minutes pass before each of its reports."""

    def __init__(self, place, box):
        self.place = place
        self.box = box

    async def later(self):
        await asyncio.sleep(600)
        return time_text(self.place.clock.now_ms())

    async def one_connector(self):
        await self.place.operator.put("CP1", None, {"1": POINT}, None)

    async def start(self, card, register, connector=1):
        await self.later()
        status = await self.box.begin(card, register, connector=connector)
        if status == "Accepted":
            await self.box.shows("Charging", connector)
        return self.box.transaction

    async def sample(self, name, register, connector=1):
        value = {"timestamp": await self.later(), "sampledValue": [{"value": str(register)}]}
        named = {} if name is None else {"transactionId": name}
        assert await self.box.call("MeterValues", connectorId=connector, meterValue=[value], **named) == {}

    async def stop(self, name, register, **more):
        payload = {"transactionId": name, "meterStop": register, "timestamp": await self.later()} | more
        assert isinstance(await self.box.call("StopTransaction", **payload), dict)
        return payload

    async def bills(self, point=POINT):
        """Return payer and energy of each session, the oldest first. One that isn't closed has a third member."""
        store: VirtualStore = self.place.node.stations._store
        found = await store.read(list_bookings, ReadBookings(BookingKind.SESSIONS, 99, point_id=point))
        return [(each.driver_id, each.energy_wh, *["open"] * each.is_open) for each in reversed(found)]

    def unassigned(self):
        entries = self.place.node.stations.registry.stations["CP1"].unassigned
        return [(each.cause.value, each.energy_wh) for each in entries]


@pytest.mark.parametrize("name", ODD_IDS)
@pytest.mark.parametrize("card", [{}, {"idTag": "ana1"}], ids=str)
@pytest.mark.parametrize("first_wh", [0, 700_000])
@story
@pytest.mark.nightly_but_one_in(4)
async def test_charges_with_an_id_that_the_station_makes_up_are_billed(garage, name, card, first_wh):
    for start_wh, energy_wh in (first_wh, 8_000), (first_wh and first_wh + 8_000, 5_000):
        await garage.start("ANA1", start_wh)
        await garage.sample(name, start_wh + 2_000)
        await garage.sample(name, start_wh + 4_000)
        stop = await garage.stop(name, start_wh + energy_wh, **card)
        await garage.box.call("StopTransaction", **stop)
        await garage.sample(name, start_wh + energy_wh)
    assert await garage.bills() == [("ana", 8_000), ("ana", 5_000)]
    assert (garage.unassigned(), garage.place.warning()) == ([], None)
    assert garage.place.node.stations.registry.stations["CP1"].pending == ()


@story
async def test_a_sample_with_an_id_that_the_station_makes_up_counts_while_the_nodes_clock_is_set_back(garage):
    await garage.start("ANA1", 1_000)
    await garage.sample(4, 2_000)
    value = {"timestamp": await garage.later(), "sampledValue": [{"value": "2100"}]}
    garage.place.clock.jump(-50 * 60_000)
    await garage.box.call("MeterValues", connectorId=1, transactionId=4, meterValue=[value])
    assert (await garage.bills(), garage.unassigned()) == ([("ana", 1_100, "open")], [])


@pytest.mark.parametrize(
    ("start_wh", "register_wh", "billed_wh"),
    [(700_000, 700_875, 875), (700_000, 699_000, 0), (700_000, 7_000_000, 0), (3, 875, 0)],
)
@story
async def test_a_sample_that_is_dated_before_the_start_counts_if_a_cumulative_register_has_risen(
    garage, start_wh, register_wh, billed_wh
):
    await garage.start("ANA1", start_wh)
    await garage.later()
    value = {
        "timestamp": time_text(garage.place.clock.now_ms() - 6_000_000),
        "sampledValue": [{"value": str(register_wh)}],
    }
    await garage.box.call("MeterValues", connectorId=1, transactionId=-1, meterValue=[value])
    assert await garage.bills() == [("ana", billed_wh, "open")]


@pytest.mark.parametrize("names", [(2**63 - 1, 2**63 - 1), (1, 2), (-1, -1)], ids=str)
@pytest.mark.parametrize("starts_wh", [(20_000, 900_000), (20_000, 21_000), (0, 0)], ids=str)
@story
async def test_two_charges_at_once_with_made_up_ids_and_no_cards_in_their_stops(garage, names, starts_wh):
    await garage.start("ANA1", starts_wh[0])
    await garage.start("BIA1", starts_wh[1], 2)
    await garage.sample(names[0], starts_wh[0] + 6_000)
    await garage.sample(names[1], starts_wh[1] + 1_000, 2)
    await garage.stop(names[0], starts_wh[0] + 6_500)
    await garage.stop(names[1], starts_wh[1] + 3_000)
    assert (await garage.bills(), await garage.bills(SECOND)) == ([("ana", 6_500)], [("bia", 3_000)])


@story
async def test_a_stop_by_app_is_repeated_with_the_id_that_the_station_uses(garage):
    given = await garage.start("ANA1", 1_000)
    await garage.sample(4_711, 2_000)
    garage.box.replies["RemoteStopTransaction"] = "Rejected"
    await garage.place.ask(Stop((await garage.place.point())["session_id"]))
    await garage.later()
    assert [each["transactionId"] for each in garage.box.heard("RemoteStopTransaction")][:3] == [given, 4_711, given]


@story
async def test_an_operator_sees_and_dismisses_what_is_not_billed(garage):
    for register in 1_000, 5_000:
        await garage.stop(await garage.start("ANA1", register, 3), register + 700)
    first, second = garage.place.operator.stations()[0]["unassigned"]
    assert (
        first.items() >= {"number": 1, "cause": "no-point", "connector": 3, "id_tag": "ANA1", "energy_wh": 700}.items()
    )
    assert b"recarga_unassigned_reports 2.0" in NodeMetrics(garage.place.node).text()
    for _ in range(2):
        assert (await garage.place.operator.dismiss("CP1", second["number"])).status == 200
    assert garage.place.warning() is None
    await garage.place.restart()
    assert garage.place.operator.stations()[0]["unassigned"] == [first]


@story
async def test_a_stop_that_fits_two_charges_alike_ends_neither_and_is_kept(garage):
    await garage.start("ANA1", 20_000)
    await garage.start("BIA1", 20_500, 2)
    await garage.stop(-1, 24_000)
    assert (await garage.bills(), await garage.bills(SECOND)) == ([("ana", 0, "open")], [("bia", 0, "open")])
    await garage.place.restart()
    (entry,) = garage.place.node.stations.registry.stations["CP1"].unassigned
    assert (entry.cause, entry.transaction_id, entry.last_wh, entry.stop_reason) == ("no-charge", "-1", 24_000, "Local")


@story
async def test_a_stop_whose_samples_begin_with_a_charges_start_ends_that_charge(garage):
    await garage.start("ANA1", 20_000)
    began = {"timestamp": time_text(garage.place.clock.now_ms()), "sampledValue": [{"value": "20000"}]}
    await garage.start("BIA1", 20_500, 2)
    await garage.stop(-1, 24_000, transactionData=[began])
    assert (await garage.bills(), await garage.bills(SECOND)) == ([("ana", 4_000)], [("bia", 0, "open")])


@story
async def test_a_stop_is_not_that_of_an_earlier_charge_whose_stop_never_came(garage):
    for register in (20_000, 20_600):
        await garage.start("ANA1", register)
        await garage.box.shows("Available", 1)
    await garage.stop(-1, 21_300)
    assert await garage.bills() == [("ana", 0, "open"), ("ana", 700)]


@pytest.mark.parametrize("name", [-1, 0])
@story
async def test_samples_with_a_placeholder_for_the_id_count_after_a_new_connection(garage, name):
    """Unlike samples without any id, they don't overtake a backlog."""
    await garage.start("ANA1", 20_000)
    await garage.later()
    garage.box.disconnect()
    garage.box.connect()
    await garage.sample(name, 21_000)
    assert await garage.bills() == [("ana", 1_000, "open")]


@story
async def test_a_bill_that_ended_here_after_its_stop_takes_nothing_of_the_next_charge(garage):
    """Both charges are from the backlog of a station that was offline when the driver stopped by app."""
    first = await garage.start("ANA1", 20_000)
    stopped, started, sampled = [await garage.later() for _ in range(3)]
    await garage.later()
    session = garage.place.node.actor.point(POINT).session
    await garage.place.ask(Stop(session.id, None, "ana"))
    await garage.box.call("StopTransaction", transactionId=first, meterStop=21_000, timestamp=stopped)
    await garage.box.call("StartTransaction", connectorId=1, idTag="BIA1", meterStart=21_000, timestamp=started)
    value = {"timestamp": sampled, "sampledValue": [{"value": "21900"}]}
    await garage.box.call("MeterValues", connectorId=1, transactionId=first, meterValue=[value])
    assert await garage.bills() == [("ana", 1_000), ("bia", 900, "open")]


@pytest.mark.parametrize("reason", ["DeAuthorized", "Other"])
@pytest.mark.parametrize("name", [-1, 0, 2**63 - 1])
@pytest.mark.parametrize("starts_wh", [(20_000, 83_000), (20_000, 23_001), (20_000, 24_000), (0, 0)], ids=str)
@story
@pytest.mark.nightly_but_one_in(4)
async def test_the_stop_of_a_refused_card_leaves_its_charge_at_the_other_connector(garage, starts_wh, name, reason):
    running = await garage.start("ANA1", starts_wh[0])
    await garage.sample(running, starts_wh[0] + 3_000)
    await garage.start("ANA1", starts_wh[1], 2)
    stop = await garage.stop(name, starts_wh[1], idTag="ANA1", reason=reason)
    await garage.box.call("StopTransaction", **stop)
    assert (await garage.bills(), await garage.bills(SECOND)) == ([("ana", 3_000, "open")], [("ana", 0)])
    await garage.stop(name, starts_wh[0] + 7_000, idTag="ANA1")
    assert (await garage.bills(), garage.unassigned()) == ([("ana", 7_000)], [])


@story
async def test_a_second_stop_of_a_refused_card_leaves_its_charge_although_the_register_fits(garage):
    running = await garage.start("ANA1", 20_000)
    await garage.start("ANA1", 22_000, 2)
    for register in 22_000, 22_900:
        await garage.stop(-1, register, idTag="ANA1", reason="DeAuthorized")
    await garage.stop(running, 27_000)
    assert (await garage.bills(), await garage.bills(SECOND)) == ([("ana", 7_000)], [("ana", 0)])


@story
async def test_the_stop_of_a_refused_charge_ends_none_whose_id_the_station_knows(garage):
    """Both count from 0 and have the same card."""
    await garage.stop(await garage.start("BIA1", 0), 500)
    running = await garage.start("ANA1", 0)
    await garage.start("ANA1", 0, 2)
    await garage.stop(-1, 600, idTag="ANA1", reason="EVDisconnected")
    await garage.stop(running, 7_000)
    assert (await garage.bills(), await garage.bills(SECOND)) == ([("bia", 500), ("ana", 7_000)], [("ana", 600)])


@story
async def test_a_stop_that_repeats_a_charges_last_sample_is_that_charges(garage):
    await garage.start("BIA1", 1_000, 2)
    await garage.start("ANA1", 0)
    await garage.sample(-1, 2_000, 2)
    await garage.sample(-1, 2_100)
    sampled = (await garage.place.session((await garage.place.point())["session_id"]))["metered_ms"]
    data = [
        {"timestamp": time_text(at_ms), "sampledValue": [{"value": value}]}
        for at_ms, value in ((sampled - 900_000, "0"), (sampled, "2100"))
    ]
    await garage.stop(-1, 3_000, transactionData=data)
    assert (await garage.bills(), garage.unassigned()) == ([("ana", 3_000)], [])


@story
async def test_no_stop_has_the_stations_own_id_while_an_unreported_charge_may_have_it(garage):
    given = await garage.start("ANA1", 1_000)
    await garage.sample(-1, 2_000)
    await garage.box.shows("Charging", 2)
    garage.box.replies["RemoteStopTransaction"] = "Rejected"
    await garage.place.ask(Stop((await garage.place.point())["session_id"]))
    await garage.later()
    assert {each["transactionId"] for each in garage.box.heard("RemoteStopTransaction")} == {given}


@story
async def test_the_second_stop_of_a_refused_charge_leaves_the_next_one_where_each_counts_from_0(garage):
    await garage.stop(await garage.start("BIA1", 0), 900)
    await garage.start("STRANGER", 0)
    await garage.stop(-1, 500)
    running = await garage.start("ANA1", 0)
    stop = await garage.stop(-1, 2_300)
    await garage.box.call("StopTransaction", **stop)
    await garage.stop(running, 7_000)
    assert await garage.bills() == [("bia", 900), ("card:STRANGER", 500), ("ana", 7_000)]
    assert garage.unassigned() == [("no-charge", 1_800)]
    assert "at connector 1 (1,800 Wh) is not billed" in garage.place.warning()


@pytest.mark.parametrize(
    ("ahead_s", "reason"), [(0, "Local"), (5, "Local"), (7_200, "DeAuthorized")], ids=["by time", "nearly", "by reason"]
)
@story
async def test_the_second_stop_of_a_refused_charge_leaves_the_next_one_with_its_card_and_register(
    garage, ahead_s, reason
):
    elsewhere = await garage.start("ANA1", 500_000, 2)
    await garage.start("ANA1", 700_000)
    begin = {
        "timestamp": time_text(garage.place.clock.now_ms() + ahead_s * 1000),
        "sampledValue": [{"value": "700000"}],
    }
    await garage.stop(-1, 700_000, idTag="ANA1", reason=reason)
    await garage.stop(elsewhere, 501_000)
    running = await garage.start("ANA1", 700_000)
    await garage.sample(running, 700_400)
    await garage.stop(-1, 700_400, idTag="ANA1", reason=reason, transactionData=[begin])
    await garage.stop(running, 702_000)
    assert (await garage.bills(), garage.unassigned()) == ([("ana", 0), ("ana", 2_000)], [])


@story
async def test_a_forgotten_charge_does_not_take_a_later_stop_of_the_other_connector(garage):
    await garage.start("ANA1", 5_000)
    await garage.sample(-1, 9_000)
    await garage.box.shows("Available")
    await garage.start("BIA1", 15_000, 2)
    await garage.stop(-1, 15_600)
    assert (await garage.bills(), await garage.bills(SECOND)) == ([("ana", 4_000, "open")], [("bia", 600)])


@story
async def test_a_second_stop_is_no_sample_of_a_charge_whose_samples_count_from_0(garage):
    first = await garage.start("ANA1", 700_000)
    await garage.stop(first, 702_000)
    second = await garage.start("BIA1", 702_000)
    await garage.sample(second, 800)
    await garage.stop(first, 702_800)
    await garage.sample(second, 2_000)
    assert (await garage.bills(), garage.unassigned()) == ([("ana", 2_000), ("bia", 2_000, "open")], [])


@story
async def test_a_start_by_app_is_not_sent_again_when_its_driver_may_have_left(garage):
    await garage.place.ask(PlugIn("ana"))
    garage.box.disconnect()
    await garage.place.node.stop()
    await asyncio.sleep(300)
    await garage.place.start()
    box = await garage.place.box()
    await asyncio.sleep(200)
    assert (len(garage.box.heard(box.start_action)), box.heard(box.start_action)) == (1, [])
    assert (await garage.place.point())["status"] == "AVAILABLE"


@pytest.mark.parametrize("version", [Version.V2_0_1])
@story
async def test_an_ignored_stop_is_repeated_after_a_reading_that_is_not_billed(garage):
    await garage.start("ANA1", 0)
    await garage.place.ask(Stop((await garage.place.point())["session_id"]))
    await garage.later()
    assert len(garage.box.heard("RequestStopTransaction")) == 1
    await garage.box.meter(700_000)
    await asyncio.sleep(1)
    assert len(garage.box.heard("RequestStopTransaction")) == 2


@pytest.mark.parametrize(
    "refusal",
    [Response(429, b"point-busy"), Response(503, b"node-busy"), Response(503, b"deadline-passed"), Response(504, b"")],
    ids=str,
)
@story
async def test_a_stop_waits_for_a_node_that_is_busy_for_half_a_minute(garage, refusal):
    name = await garage.start("ANA1", 1_000)
    connectors = garage.place.node.stations.actor("CP1").connectors
    free_s = garage.place.clock.monotonic_s() + 630
    ask = connectors._ask

    async def busy(request):
        return await ask(request) if garage.place.clock.monotonic_s() > free_s else refusal

    connectors._ask = busy
    await garage.stop(name, 4_000)
    assert await garage.bills() == [("ana", 3_000)]


@story
async def test_a_forgotten_charge_from_a_backlog_without_usable_times_frees_its_point(garage):
    await garage.box.shows("Available")
    await garage.box.begin("ANA1", 1_000, ago_s=-7_200)
    await asyncio.sleep(60)
    assert (await garage.place.point())["status"] == "AVAILABLE"


@pytest.mark.parametrize("other", ["has no point", "never started"])
@story
async def test_the_stop_of_a_charge_without_a_session_leaves_the_same_cards_charge(garage, other):
    running = await garage.start("ANA1", 20_000)
    await garage.sample(running, 23_000)
    if other == "has no point":
        await garage.start("ANA1", 24_000, 3)
    await garage.stop(-1, 24_000 if other == "has no point" else 83_000, idTag="ANA1", reason="DeAuthorized")
    assert await garage.bills() == [("ana", 3_000, "open")]
    assert garage.unassigned() == [("no-point" if other == "has no point" else "no-charge", None)]


@story
async def test_the_stop_of_another_card_that_was_refused_ends_no_charge(garage):
    await garage.one_connector()
    await garage.start("ANA1", 20_000)
    await garage.stop(-1, 21_000, idTag="STRANGER", reason="DeAuthorized")
    assert await garage.bills() == [("ana", 0, "open")]


@story
async def test_a_station_that_keeps_one_id_for_both_connectors(garage):
    await garage.start("ANA1", 20_000)
    name = await garage.start("BIA1", 83_000, 2)
    await garage.sample(name, 22_000)
    await garage.sample(name, 84_000, 2)
    await garage.stop(name, 23_000, idTag="ANA1")
    await garage.stop(name, 85_000, idTag="BIA1")
    assert (await garage.bills(), await garage.bills(SECOND)) == ([("ana", 3_000)], [("bia", 2_000)])


@pytest.mark.parametrize("version", VERSIONS)
@pytest.mark.parametrize("restarts", [False, True])
@pytest.mark.parametrize("late", ["reading", "second stop"])
@story
async def test_a_closed_bill_takes_nothing_of_the_next_charge(garage, late, restarts):
    first = await garage.start("ANA1", 1_000)
    await garage.later()
    await garage.box.end(1_010)
    second = await garage.start("BIA1", 1_010)
    version = Version.V1_6 if garage.box.is_16 else Version.V2_0_1
    if restarts:
        await garage.place.restart()
        garage.box.connect()
    await garage.later()
    garage.box.transaction = first
    await (garage.box.meter if late == "reading" else garage.box.end)(1_200)
    is_sample = late == "reading" or version is Version.V1_6
    assert await garage.bills() == [("ana", 10), ("bia", 190 if is_sample else 0, "open")]
    garage.box.transaction = second
    await garage.box.end(1_300)
    assert (await garage.bills(), garage.unassigned()) == ([("ana", 10), ("bia", 290)], [])


@story
async def test_a_station_that_never_takes_the_next_id_is_understood_by_the_card(garage):
    first = await garage.start("ANA1", 1_000)
    await garage.stop(first, 2_000, idTag="ANA1")
    await garage.start("BIA1", 2_000)
    await garage.sample(first, 3_000)
    await garage.stop(first, 4_500, idTag="BIA1")
    assert await garage.bills() == [("ana", 1_000), ("bia", 2_500)]


@pytest.mark.parametrize("connector", [1, 2])
@story
async def test_a_second_stop_does_not_end_a_charge_whose_samples_have_their_own_id(garage, connector):
    """Although card, register and the connector's state fit."""
    first = await garage.start("ANA1", 0)
    await garage.stop(first, 2_000, idTag="ANA1")
    second = await garage.start("ANA1", 0, connector)
    await garage.sample(second, 1_000, connector)
    stopped = await garage.later()
    await garage.box.shows("Finishing", connector)
    await garage.box.call("StopTransaction", transactionId=first, meterStop=3_000, timestamp=stopped, idTag="ANA1")
    await garage.stop(second, 4_500, idTag="ANA1")
    assert await garage.bills() + await garage.bills(SECOND) == [("ana", 2_000), ("ana", 4_500)]


@pytest.mark.parametrize(("other_name", "is_used"), [(7, False), (None, False), (8, True)])
@story
async def test_a_remote_stop_has_the_stations_id_only_if_no_other_charge_may_have_it(garage, other_name, is_used):
    await garage.start("ANA1", 20_000)
    await garage.sample(7, 21_000)
    await garage.start("BIA1", 83_000, 2)
    if other_name is not None:
        await garage.sample(other_name, 84_000, 2)
    await garage.place.ask(Stop(garage.place.node.actor.point(POINT).session.id, None, "ana"))
    await garage.later()
    assert ({"transactionId": 7} in garage.box.heard("RemoteStopTransaction")) is is_used


@story
async def test_a_second_stop_without_an_id_does_not_end_the_next_drivers_charge(garage):
    await garage.one_connector()
    await garage.start("ANA1", 1_000)
    await garage.stop(-1, 2_000, idTag="ANA1")
    await garage.start("BIA1", 2_000)
    await garage.stop(-1, 3_000, idTag="ANA1")
    await garage.stop(-1, 4_500, idTag="BIA1")
    assert await garage.bills() == [("ana", 1_000), ("bia", 2_500)]


@pytest.mark.parametrize("version", VERSIONS)
@pytest.mark.parametrize("late", ["reading", "second stop"])
@story
async def test_energy_after_the_end_is_shown_and_not_billed(garage, late):
    await garage.start("ANA1", 1_000)
    await garage.box.end(2_000)
    await garage.later()
    for _ in range(2):
        await (garage.box.meter if late == "reading" else garage.box.end)(2_700)
    assert (await garage.bills(), garage.unassigned()) == ([("ana", 1_000)], [("after-end", 700)])
    assert garage.place.warning().endswith("at connector 1 (700 Wh) is not billed: the charge that it names was over")


@pytest.mark.parametrize("charges_between", [0, 2])
@pytest.mark.parametrize("late_wh", [2_400, 2_500, 2_900])
@story
async def test_a_late_stop_bills_up_to_the_next_start_at_most(garage, late_wh, charges_between):
    first = await garage.start("ANA1", 1_000)
    await garage.sample(first, 2_000)
    for number in range(charges_between):
        await garage.stop(await garage.start("BIA1", 2_500 + 100 * number), 2_600 + 100 * number)
    start_wh = 2_500 + 100 * charges_between
    last = await garage.start("BIA1", start_wh)
    await garage.sample(first, 2_800)
    await garage.stop(first, late_wh)
    await garage.stop(last, 5_000)
    between = [("bia", 100)] * charges_between
    assert await garage.bills() == [("ana", min(late_wh, 2_500) - 1_000), *between, ("bia", 5_000 - start_wh)]


@story
async def test_a_register_that_rises_without_a_charge_is_shown_until_a_bill_has_it(garage):
    await garage.stop(await garage.start("ANA1", 1_000), 2_000)
    await garage.sample(None, 2_050)
    await garage.sample(None, 70_000, 0)
    await garage.sample(None, 90_000, 0)
    assert garage.unassigned() == []
    await garage.sample(None, 3_000)
    await garage.sample(None, 4_000)
    assert garage.unassigned() == [("no-charge", 2_000)]
    await garage.box.begin("BIA1", 2_000, ago_s=3_000)
    await garage.box.end(4_000, ago_s=60)
    assert (await garage.bills(), garage.unassigned()) == ([("ana", 1_000), ("bia", 2_000)], [])
    assert garage.place.warning() is None


@story
async def test_a_charge_whose_start_was_lost_is_shown_until_its_stop_names_the_card(garage):
    await garage.sample(4_711, 1_000)
    await garage.sample(4_711, 3_000)
    assert garage.unassigned() == [("no-charge", 2_000)]
    await garage.stop(4_711, 3_500, idTag="ANA1")
    assert (await garage.bills(), garage.unassigned()) == ([("ana", 2_500)], [])
    assert (
        garage.place.warning() == "session server1.p1.s1-5 is billed from its first sample: its start was not reported"
    )


@pytest.mark.parametrize("start_wh", [1_000, 700_000])
@story
async def test_a_stop_that_is_repeated_after_the_next_start_without_a_usable_time_ends_nothing(garage, start_wh):
    await garage.one_connector()
    await garage.start("ANA1", start_wh)
    stop = await garage.stop(1, start_wh + 2_000, timestamp="1970-01-01T00:20:00Z")
    await garage.start("BIA1", start_wh + 2_000)
    await garage.box.call("StopTransaction", **stop)
    await garage.stop(1, start_wh + 5_000)
    assert await garage.bills() == [("ana", 2_000), ("bia", 3_000)]


@pytest.mark.parametrize("version", VERSIONS)
@story
async def test_a_charge_at_a_connector_without_a_point_is_one_entry(garage):
    await garage.start("ANA1", 1_000, 3)
    await garage.later()
    await garage.box.end(4_000)
    await garage.box.end(4_000)
    (entry,) = garage.place.node.stations.registry.stations["CP1"].unassigned
    assert (entry.cause, entry.connector, entry.id_tag, entry.energy_wh) == ("no-point", 3, "ANA1", 3_000)


@story
async def test_of_too_many_entries_those_with_the_most_energy_stay(garage, caplog):
    for number in range(205):
        await garage.stop(await garage.start("ANA1", 10_000 * number, 3), 10_000 * number + 1_000 + number % 200)
    assert len(garage.unassigned()) == 200
    assert max(energy_wh for _, energy_wh in garage.unassigned()) == 1_199
    assert caplog.text.count("no longer kept") == 5


@pytest.mark.parametrize("start_wh", [0, 1_000])
@story
async def test_starts_with_the_same_hash_get_different_ids_and_their_repetitions_the_same(
    garage, start_wh, monkeypatch
):
    monkeypatch.setattr(
        "nodes.features.stations.transactions.matching.number_for",
        lambda text: int(text.split()[5]) + 1 if len(text.split()) > 5 else 1,
    )
    starts = []
    for number in range(3):
        start = {
            "connectorId": 1,
            "idTag": "ANA1",
            "meterStart": start_wh * (number + 1),
            "timestamp": await garage.later(),
        }
        starts.append(start)
        for _ in range(2):
            assert (await garage.box.call("StartTransaction", **start))["transactionId"] == number + 1
        await garage.stop(number + 1, start["meterStart"] + 700)
    await garage.place.restart()
    garage.box.connect()
    assert [(await garage.box.call("StartTransaction", **each))["transactionId"] for each in starts] == [1, 2, 3]
    assert await garage.bills() == [("ana", 700)] * 3


def test_a_charge_that_began_before_the_upgrade_keeps_its_id(tmp_path):
    with closing(sqlite3.connect(tmp_path / "server1.db")) as connection:
        connection.executescript((Path(__file__).parents[2] / "store" / "schema_6.sql").read_text("utf-8"))
        name, started_ms = connection.execute(
            "select transaction_id, started_ms from session where ended_ms is null"
        ).fetchone()

    async def main(place):
        box = await place.box()
        start = {"connectorId": 1, "idTag": "TAG2", "meterStart": 7_000, "timestamp": time_text(started_ms)[:19] + "Z"}
        garage = Garage(place, box)
        await garage.stop(int(name), 10_000)
        assert (await box.call("StartTransaction", **start))["transactionId"] == int(name)
        assert await garage.bills("server1.centro-01") == [("ana", 6_000), ("rui", 3_000)]

    play(tmp_path, main, started_ms + 1_900_000)


async def event(garage, kind, number, samples, name="1", **more):
    at = await garage.later()
    values = [{"timestamp": at, "sampledValue": [sample]} for sample in samples]
    payload = {"eventType": kind, "timestamp": at, "triggerReason": "ChargingStateChanged", "seqNo": number}
    payload |= {"transactionInfo": {"transactionId": name}, "meterValue": values} | more
    return await garage.box.call("TransactionEvent", **payload)


def card(tag):
    return {"evse": {"id": 1}, "idToken": {"idToken": tag, "type": "ISO14443"}}


@pytest.mark.parametrize("version", [Version.V2_0_1])
@pytest.mark.parametrize("was_ended", [True, False])
@pytest.mark.parametrize("counts_from_0", [True, False])
@pytest.mark.parametrize("card_comes_later", [True, False])
@story
async def test_an_id_that_a_station_uses_again_is_another_charge(garage, was_ended, counts_from_0, card_comes_later):
    for tag, start_wh in ("ANA1", 0 if counts_from_0 else 1_000), ("BIA1", 0 if counts_from_0 else 3_000):
        await event(
            garage, "Started", 0, [{"value": start_wh}], **({"evse": {"id": 1}} if card_comes_later else card(tag))
        )
        await event(garage, "Updated", 1, [{"value": start_wh}], **card(tag))
        await event(garage, "Updated", 2, [{"value": start_wh + 2_000}])
        if was_ended or tag == "BIA1":
            await event(garage, "Ended", 3, [{"value": start_wh + 2_000}])
    assert await garage.bills() == [("ana", 2_000), ("bia", 2_000)]


@pytest.mark.parametrize("version", [Version.V2_0_1])
@pytest.mark.parametrize(("start_wh", "samples_wh"), [(5_000, 0), (312_000, 0), (0, 5_000), (0, 312_000)])
@story
async def test_begin_and_end_decide_in_2_0_1(garage, start_wh, samples_wh):
    def both(context, energy_wh):
        return [
            {"value": samples_wh + energy_wh, "context": "Sample.Periodic"},
            {"value": start_wh + energy_wh, "context": context},
        ]

    await event(garage, "Started", 0, both("Transaction.Begin", 0), **card("ANA1"))
    await event(garage, "Updated", 1, [{"value": samples_wh + 4_000}])
    await event(garage, "Ended", 2, both("Transaction.End", 9_000))
    assert await garage.bills() == [("ana", 9_000)]


@pytest.mark.parametrize(("start_wh", "samples_wh"), [(5_000, 0), (0, 5_000), (0, 312_000)])
@story
async def test_the_samples_in_a_stop_do_not_override_it(garage, start_wh, samples_wh):
    name = await garage.start("ANA1", start_wh)
    at = await garage.later()
    data = [{"timestamp": at, "sampledValue": [{"value": str(samples_wh + 9_000), "context": "Transaction.End"}]}]
    await garage.stop(name, start_wh + 9_000, transactionData=data, timestamp=at)
    assert await garage.bills() == [("ana", 9_000)]


@pytest.mark.parametrize("version", [Version.V2_0_1])
@story
async def test_a_cost_of_0_is_sent_only_at_the_end_and_a_huge_multiplier_is_no_register(garage):
    assert "totalCost" not in await event(garage, "Started", 0, [{"value": 1_000}], **card("ANA1"))
    assert await event(garage, "Updated", 1, [{"value": 3, "unitOfMeasure": {"multiplier": 10**7}}]) == {}
    assert await event(garage, "Ended", 2, [{"value": 1_000}]) == {"totalCost": 0}


@pytest.mark.parametrize("version", VERSIONS)
@pytest.mark.parametrize("set_back_s", [0, 3_600])
@story
async def test_the_next_charge_ends_a_forgotten_one_although_the_clock_stands_still_or_was_set_back(garage, set_back_s):
    box = garage.box
    at_ms = garage.place.clock.now_ms()
    box._time = lambda _ago_s: time_text(at_ms)
    await box.begin("ANA1", 50_000)
    await box.meter(53_000)
    first = box.transaction
    at_ms -= set_back_s * 1_000
    assert await box.begin("BIA1", 57_000) == "Accepted"
    await box.meter(58_000)
    second = box.transaction
    box.transaction = first
    await box.end(58_500)  # with the register of the moment
    box.transaction = second
    await box.end(60_000)
    assert sorted(await garage.bills()) == [("ana", 7_000), ("bia", 3_000)]
    assert (await garage.place.point())["session_id"] is None


@pytest.mark.parametrize("version", [Version.V2_0_1])
@story
async def test_an_id_is_used_again_while_the_clock_stands_still(garage):
    box = garage.box
    at = await garage.later()
    box._time = lambda _ago_s: at
    box.transaction = "1"
    for card, start_wh, stop_wh in ("ANA1", 50_000, 57_000), ("BIA1", 57_000, 60_000):
        for _ in range(2):
            more = {"idToken": {"idToken": card, "type": "Central"}, "evse": {"id": 1}}
            await box._event("Started", "Authorized", start_wh, 0, **more)
            await box.end(stop_wh)
    assert (await garage.bills(), garage.unassigned()) == ([("ana", 7_000), ("bia", 3_000)], [])


@story
async def test_a_stop_in_doubt_is_not_billed_to_the_forgotten_charge_of_another_connector(garage):
    """One id for all charges. Connector 2 takes nothing twice, so that its second stop looks like a repetition of the first."""
    await garage.start("ANA1", 10_007, connector=2)
    await garage.stop(2**63 - 1, 10_007, idTag="ANA1")
    await garage.start("ANA1", 1_191)
    await garage.later()
    await garage.box.shows("Available", 1)
    await garage.start("ANA1", 10_007, connector=2)
    await asyncio.sleep(50)
    stop = {"meterStop": 10_007, "idTag": "ANA1", "timestamp": time_text(garage.place.clock.now_ms())}
    await garage.box.call("StopTransaction", transactionId=2**63 - 1, **stop)
    assert await garage.bills() == [("ana", 0, "open")]
