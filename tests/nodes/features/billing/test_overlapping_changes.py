"""What keeps bills right when reports, operators and the disk overlap, in virtual time."""

import asyncio

import pytest

from nodes.domain.billing.bill import Correction
from nodes.domain.commands import Meter, PlugIn, Reserve, Stop
from nodes.features.billing.corrections import Assignment
from nodes.features.stations.ocpp.schemas import Version
from sim.worlds.virtual.disk import VirtualDisk
from tests.nodes.features.billing.charges import DAY_S, bills, correct, unreported, with_tariff
from tests.nodes.features.stations.virtual_site import ELSEWHERE, POINT, SECOND, charging, play
from tests.support.task_failures import tolerate


async def with_unassigned_energy(place):
    """Return a station and its billed session, after which it has reported 2,000 Wh more."""
    box, session_id = await charging(place, Version.V1_6)
    await box.end(6_000)
    await asyncio.sleep(600)
    await box.meter(8_000)
    return box, session_id


async def assign(place, station_id="CP1", number=1, *, is_preview=False, **payer):
    assignment = Assignment("why", **payer)
    return await place.node.billing.operator.assign(station_id, number, assignment, "support", is_preview=is_preview)


async def billed_wh(place):
    return sum(energy_wh for (energy_wh,) in await bills(place, "energy_wh"))


def test_a_station_gets_time_to_reconnect_if_its_wait_has_ended_while_the_node_was_down(tmp_path):
    async def story(place):
        box = await unreported(place)
        box.disconnect()
        await place.node.stop()
        await asyncio.sleep(DAY_S + 60)
        await place.start()
        await asyncio.sleep(840)
        assert await bills(place) == []
        await asyncio.sleep(120)
        assert await bills(place) == [("wait", 4_000, 4_000)]

    play(tmp_path, story)


def test_a_reading_that_arrives_at_any_moment_of_billing_is_billed(tmp_path, monkeypatch):
    async def story(place):
        await place.operator.put("CP1", None, {}, None)
        monkeypatch.setattr(VirtualDisk, "read_s", lambda _: 2)
        for number in range(1, 9):
            session_id = (await place.ask(PlugIn("ana")))["id"]
            await asyncio.sleep(600)
            await place.ask(Meter(session_id, 1_000))
            await place.ask(Stop(session_id))
            await asyncio.sleep(59 + number)  # billing begins after a minute
            await place.ask(Meter(session_id, 1_500))
            await asyncio.sleep(120)
            assert await billed_wh(place) == 1_500 * number

    play(tmp_path, story)


def test_a_report_that_grows_while_it_is_assigned_is_billed_once(tmp_path, monkeypatch):
    async def story(place):
        box, session_id = await with_unassigned_energy(place)
        await asyncio.sleep(600)
        with monkeypatch.context() as slow:
            slow.setattr(VirtualDisk, "read_s", lambda _: 10)
            assigning = asyncio.create_task(assign(place, session_id=session_id))
            await asyncio.sleep(1)
        await box.meter(8_500)
        assert (await assigning).status == 409
        assert (await assign(place, session_id=session_id)).status == 201
        assert await billed_wh(place) == 7_500

    play(tmp_path, story)


def test_a_report_whose_station_is_removed_while_it_is_assigned_is_not_billed(tmp_path, monkeypatch):
    async def story(place):
        _, session_id = await with_unassigned_energy(place)
        monkeypatch.setattr(VirtualDisk, "read_s", lambda _: 10)
        assigning = asyncio.create_task(assign(place, session_id=session_id))
        await asyncio.sleep(1)
        assert (await place.operator.delete("CP1", is_forced=True)).status < 300
        assert ((await assigning).status, await billed_wh(place)) == (409, 5_000)

    play(tmp_path, story)


def test_an_operator_learns_of_no_bill_before_it_is_on_disk(tmp_path, monkeypatch):
    write = VirtualDisk.write

    async def write_slowly(disk, batch):
        await asyncio.sleep(2)
        await write(disk, batch)

    async def story(place):
        await with_unassigned_energy(place)
        monkeypatch.setattr(VirtualDisk, "write", write_slowly)
        await correct(place, 1, energy_wh=4_000)
        assert await billed_wh(place) == 4_000
        await assign(place, driver_id="bia")
        assert await billed_wh(place) == 6_000

    play(tmp_path, story)


def test_a_preview_or_a_refused_correction_issues_nothing(tmp_path):
    async def story(place):
        await with_unassigned_energy(place)
        operator = place.node.billing.operator
        to_caio = Correction("why", driver_id="caio")
        assert (await correct(place, 1, driver_id="bia")).status == 201
        assert (await operator.correct("server1.b3", to_caio, "support", is_preview=True)).status == 200
        assert (await assign(place, driver_id="bia", is_preview=True)).status == 200
        credit = await operator.correct("server1.b2", to_caio, "support")
        assert (credit.status, b"is the credit of" in credit.body) == (422, True)
        for unknown in ("server1.b4", "server2.b3"):
            assert (await operator.correct(unknown, to_caio, "support")).status == 404
        assert await bills(place, "cause") == [("session",), ("correction",), ("correction",)]

    play(tmp_path, story)


def test_energy_is_assigned_only_to_a_point_or_a_billed_charge_of_its_station(tmp_path):
    async def story(place):
        await with_unassigned_energy(place)
        other = await place.box(station_id="CP2")
        await other.begin()
        elsewhere = (await place.point(ELSEWHERE))["session_id"]
        assert (await assign(place, session_id=elsewhere)).status == 409
        await other.end(1_000)
        assert (await assign(place, session_id=elsewhere)).status == 422
        assert (await assign(place, "CP9", driver_id="bia")).status == 404
        assert (await assign(place, number=2, driver_id="bia")).status == 409
        assert (await assign(place, driver_id="bia", point_id="server1.gone")).status == 422
        assert await billed_wh(place) == 5_000

    play(tmp_path, story)


@pytest.mark.parametrize("is_of_station", [True, False], ids=["its former point", "its present point"])
def test_energy_can_be_assigned_to_a_charge_from_before_its_station_was_rewired(tmp_path, is_of_station):
    async def story(place):
        await place.operator.put("CP2", None, {}, None)
        over_http = (await place.ask(PlugIn("bia"), ELSEWHERE))["id"]
        await place.ask(Stop(over_http, 0), ELSEWHERE)
        _, of_station = await with_unassigned_energy(place)
        await place.operator.put("CP1", None, {"1": ELSEWHERE}, None)
        assert (await assign(place, session_id=of_station if is_of_station else over_http)).status == 201

    play(tmp_path, story)


def test_an_assignment_to_another_payer_or_point_is_no_repetition_and_its_energy_can_be_corrected(tmp_path):
    async def story(place):
        _, session_id = await with_unassigned_energy(place)
        first = await assign(place, driver_id="bia")
        assert await assign(place, driver_id="bia", point_id=POINT) == first
        for other in ({"driver_id": "caio"}, {"session_id": session_id}, {"driver_id": "bia", "point_id": SECOND}):
            assert (await assign(place, **other)).status == 409
        await correct(place, 2, energy_wh=1_000)
        assert await billed_wh(place) == 6_000

    play(tmp_path, story)


def test_an_assignment_to_a_session_is_repeated_whatever_point_it_names(tmp_path):
    async def story(place):
        _, session_id = await with_unassigned_energy(place)
        first, again = [await assign(place, session_id=session_id, point_id=SECOND) for _ in range(2)]
        assert (first.status, again) == (201, first)

    play(tmp_path, story)


def test_a_transaction_without_a_point_is_assigned_only_after_its_end(tmp_path):
    async def story(place):
        box = await place.box(Version.V2_0_1)
        await box.begin(connector=3)
        await asyncio.sleep(600)
        await box.meter(2_000)
        early = await assign(place, driver_id="ana", point_id=POINT)
        assert (early.status, b"still running" in early.body) == (409, True)
        await box.end(2_100)
        await assign(place, driver_id="ana", point_id=POINT)
        assert await billed_wh(place) == 1_100

    play(tmp_path, story)


def test_a_stop_without_a_start_is_assigned_only_with_its_energy(tmp_path):
    async def story(place):
        box = await place.box()
        box.transaction = 4_711
        await box.end(9_000)
        assert (await assign(place, driver_id="ana", point_id=POINT)).status == 422
        await assign(place, driver_id="ana", point_id=POINT, energy_wh=700)
        assert await billed_wh(place) == 700

    play(tmp_path, story)


def test_a_bill_is_not_delayed_by_one_that_is_due_later(tmp_path):
    async def story(place):
        await place.operator.put("CP2", None, {}, None)
        _, awaited = await charging(place, Version.V1_6)
        over_http = (await place.ask(PlugIn("bia"), ELSEWHERE))["id"]
        await place.ask(Stop(over_http), ELSEWHERE)
        await place.ask(Stop(awaited))
        await asyncio.sleep(60)
        assert await bills(place, "session_id") == [(over_http,)]

    play(tmp_path, story)


def test_a_no_show_whose_billing_has_failed_is_billed_after_the_next_start_and_takes_no_energy(tmp_path, monkeypatch):
    async def story(place):
        await with_tariff(place, energy=1, reservation={"no_show_fee": 5})
        await place.operator.put("CP1", None, {}, None)
        start_ms = place.clock.now_ms() + 60_000
        await place.ask(Reserve("ana", start_ms, start_ms + 3_600_000))
        with monkeypatch.context() as broken:
            tolerate(ZeroDivisionError)
            broken.setattr("nodes.domain.billing.rules.reservation_bill", lambda *_, **__: 1 / 0)
            await asyncio.sleep(1_000)
        assert await bills(place) == []
        await place.restart()
        assert await bills(place) == [("no-show", 0, 500)]
        assert (await correct(place, 1, energy_wh=1_000, refund_minor=100)).status == 422

    play(tmp_path, story)


def test_a_refund_of_a_free_bill_changes_no_amount(tmp_path):
    async def story(place):
        await with_unassigned_energy(place)
        assert (await correct(place, 1, refund_minor=10)).status == 201
        assert (await correct(place, 3, energy_wh=0)).status == 201
        assert sum(minor for (minor,) in await bills(place, "incl_minor")) == 0

    play(tmp_path, story)
