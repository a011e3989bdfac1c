"""When bills are issued and replaced, at a node with stations in virtual time."""

import asyncio
from pathlib import Path
from typing import Any

import orjson
import pytest

from nodes.domain.commands import Cancel, Meter, PlugIn, ReportFault, Reserve, Stop
from nodes.features.billing.corrections import Assignment
from nodes.features.stations.ocpp.schemas import Version
from nodes.ports import Batch
from tests.nodes.features.billing.charges import DAY_S, bills, correct, unreported, with_tariff
from tests.nodes.features.stations.virtual_site import POINT, VERSIONS, VirtualSite, charging, play
from tests.support.task_failures import tolerate

pytestmark = pytest.mark.slow


@pytest.mark.parametrize("version", VERSIONS)
def test_a_bill_is_written_in_one_transaction_with_the_stations_stop(tmp_path: Path, version: Version) -> None:
    async def story(place: VirtualSite) -> None:
        box, session_id = await charging(place, version)
        batches: list[Batch] = []
        append = place.node.store.append
        place.node.store.append = lambda batch: (batches.append(batch), append(batch))[1]  # type: ignore[method-assign,func-returns-value] # records them
        await box.end(6_000)
        await box.end(6_000)
        (stopping,) = (each for each in batches if any(e.event.type == "session.stopped" for e in each.events))
        assert "server1.b1" in {name for _, name in stopping.registered}
        assert await bills(place, "session_id", "id_tag", "energy_wh", "incl_minor") == [
            (session_id, "ANA1", 5_000, 5_000)
        ]

    play(tmp_path, story)


@pytest.mark.parametrize("version", VERSIONS)
def test_a_bill_waits_for_the_station_through_restarts_and_late_energy_replaces_it(
    tmp_path: Path, version: Version
) -> None:
    async def story(place: VirtualSite) -> None:
        box = await unreported(place, version)
        box.disconnect()
        await place.restart()
        await asyncio.sleep(DAY_S - 60)
        assert await bills(place) == []
        await asyncio.sleep(120)
        await place.restart()
        assert await bills(place) == [("wait", 4_000, 4_000)]
        box.connect()
        await box.meter(5_500, ago_s=DAY_S - 100)
        await box.meter(6_000, ago_s=DAY_S - 200)
        await box.end(7_000, ago_s=DAY_S - 500)
        assert (await bills(place))[1:] == [("late-report", -4_000, -4_000), ("late-report", 6_000, 6_000)]
        await place.restart()
        assert place.node.billing.issuer.due == {}

    play(tmp_path, story)


def test_a_bill_that_is_due_when_the_node_ends_is_issued_once_after_its_start(tmp_path: Path) -> None:
    async def story(place: VirtualSite) -> None:
        box = await unreported(place)
        place.node.billing.issuer.halt()
        await box.end(6_000)
        assert await bills(place) == []
        for _ in range(2):
            await place.restart()
            assert await bills(place) == [("session", 5_000, 5_000)]

    play(tmp_path, story)


def test_a_session_over_http_waits_a_minute_for_its_closing_reading(tmp_path: Path) -> None:
    async def story(place: VirtualSite) -> None:
        await place.operator.put("CP1", None, {}, None)
        for delay_s in (5, 90):
            session_id = (await place.ask(PlugIn("ana")))["id"]
            await asyncio.sleep(600)
            await place.ask(Meter(session_id, 1_000))
            await place.ask(Stop(session_id))
            await asyncio.sleep(delay_s)
            await place.ask(Meter(session_id, 1_500))
        await place.ask(PlugIn("ana"))
        await place.ask(ReportFault("broken"))
        await asyncio.sleep(90)
        assert await bills(place, "cause", "energy_wh") == [
            ("session", 1_500), ("session", 1_000), ("late-report", -1_000), ("late-report", 1_500),
        ]  # fmt: skip

    play(tmp_path, story)


def test_an_unused_reservation_is_billed_unless_it_is_cancelled_in_time_or_excused(tmp_path: Path) -> None:
    async def story(place: VirtualSite) -> None:
        await with_tariff(place, energy=1, start_fee=7, reservation={"per_min": 0.1, "no_show_fee": 5})

        async def reserved(wait_s: float) -> str:
            start_ms = (place.clock.now_ms() // 1000 + 600) * 1000
            made = await place.ask(Reserve("ana", start_ms, start_ms + 3_600_000))
            await asyncio.sleep((start_ms - place.clock.now_ms()) / 1000 + wait_s)
            return str(made["id"])

        await place.ask(Cancel(await reserved(-1)))
        await place.ask(Cancel(await reserved(300.5)))
        await place.box()  # until now the station was offline
        await reserved(1_000)
        await reserved(10)
        await place.ask(ReportFault("broken"))
        await asyncio.sleep(1_000)
        assert await bills(place) == [("cancellation", 0, 50), ("no-show", 0, 650)]
        assert (await correct(place, 2, energy_wh=1)).status == 422
        assert (await correct(place, 2, is_free=True)).status == 201
        assert (await bills(place))[2:] == [("refund", 0, -650), ("refund", 0, 0)]

    play(tmp_path, story)


def test_of_two_operators_one_corrects_and_a_repetition_has_no_effect(tmp_path: Path) -> None:
    async def story(place: VirtualSite) -> None:
        await with_tariff(place, energy=1, start_fee=1, vat=20, tax_included="no")
        box, session_id = await charging(place, Version.V1_6)
        await box.end(6_000)
        assert (await place.session(session_id))["cost_minor"] == 720
        first, other = await asyncio.gather(
            correct(place, 1, refund_minor=120), correct(place, 1, "b", refund_minor=120)
        )
        assert (first.status, other.status, orjson.loads(other.body)["replaced_by"]) == (201, 409, "server1.b3")
        await place.restart()
        assert await correct(place, 1, refund_minor=120) == first
        for number, changes in ((2, {"is_free": True}), (3, {"refund_minor": 601}), (3, {"energy_wh": 5_000})):
            assert (await correct(place, number, **changes)).status == 422
        await correct(place, 3, energy_wh=2_000, driver_id="bia")
        assert await bills(
            place, "driver_id", "id_tag", "excl_minor", "incl_minor", "credits", "replaces", "issued_by"
        ) == [
            ("ana", "ANA1", 600, 720, None, None, None),
            ("ana", "ANA1", -600, -720, "server1.b1", None, "support"),
            ("ana", "ANA1", 500, 600, None, "server1.b1", "support"),
            ("ana", "ANA1", -500, -600, "server1.b3", None, "support"),
            ("bia", None, 300, 360, None, "server1.b3", "support"),
        ]
        for lines, taxes, excl_minor, incl_minor in await bills(place, "lines", "taxes", "excl_minor", "incl_minor"):
            assert (sum(each.excl_minor for each in lines), sum(each.incl_minor for each in lines)) == (
                excl_minor,
                incl_minor,
            )
            assert sum(each.amount_minor for each in taxes) == incl_minor - excl_minor

    play(tmp_path, story)


@pytest.mark.parametrize(
    ("changes", "last"),
    [
        ({"is_free": True}, ("late-report", 6_000, 0)),
        ({"refund_minor": 500}, ("late-report", 6_000, 5_500)),
        ({"energy_wh": 5_000}, ("correction", 5_000, 5_000)),
    ],
)
def test_a_late_report_doesnt_undo_a_correction(tmp_path: Path, changes: dict[str, Any], last: tuple[Any, ...]) -> None:
    async def story(place: VirtualSite) -> None:
        box = await unreported(place)
        box.disconnect()
        await asyncio.sleep(DAY_S + 60)
        await correct(place, 1, **changes)
        box.connect()
        await box.end(7_000, ago_s=DAY_S - 500)
        assert (await bills(place))[-1] == last

    play(tmp_path, story)


@pytest.mark.parametrize("to_session", [False, True])
def test_unassigned_energy_is_billed_once(tmp_path: Path, to_session: bool) -> None:
    async def story(place: VirtualSite) -> None:
        box, session_id = await charging(place, Version.V1_6)
        await box.end(6_000)
        await asyncio.sleep(600)
        await box.meter(8_000)
        payer: Any = {"session_id": session_id} if to_session else {"driver_id": "bia"}

        def assign(by: str) -> Any:
            return place.node.billing.operator.assign("CP1", 1, Assignment("why", **payer), by)

        def listed() -> list[tuple[int, int]]:
            station = orjson.loads(place.operator.station("CP1").body)
            return [(each["number"], each["energy_wh"]) for each in station["unassigned"]]

        assert listed() == [(1, 2_000)]
        first, other = await asyncio.gather(assign("a"), assign("b"))
        assert (first.status, other.status) == (201, 409)
        await place.restart()
        assert await assign("a") == first
        box.connect()
        await box.meter(8_000)
        assert listed() == []
        await asyncio.sleep(600)
        await box.meter(8_500)
        assert listed() == [(2, 500)]
        added = [("ana", -5_000), ("ana", 7_000)] if to_session else [("bia", 2_000)]
        assert await bills(place, "driver_id", "incl_minor") == [("ana", 5_000), *added]
        assert (await bills(place, "point_id"))[-1] == (POINT,)

    play(tmp_path, story)


def test_a_session_that_cannot_be_billed_is_counted_until_the_next_start_bills_it(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    async def story(place: VirtualSite) -> None:
        await unreported(place)
        with monkeypatch.context() as broken:
            tolerate(ZeroDivisionError)
            broken.setattr("nodes.domain.billing.rules.session_bill", lambda *_: 1 / 0)
            await asyncio.sleep(2 * DAY_S)
        assert await bills(place) == []
        assert b"recarga_bills_failed 1.0" in place.node.metrics.text()
        await place.restart()
        await asyncio.sleep(3_600)
        assert len(await bills(place)) == 1
        assert b"recarga_bills_failed 0.0" in place.node.metrics.text()

    play(tmp_path, story)


def test_a_station_that_stays_silent_is_billed_no_more_than_its_point_can_deliver(tmp_path: Path) -> None:
    async def story(place: VirtualSite) -> None:
        box, session_id = await charging(place, VERSIONS[0])
        await asyncio.sleep(3_600)
        await box.meter(45_000)
        await place.ask(Stop(session_id))
        box.disconnect()
        await asyncio.sleep(2 * DAY_S + 60)
        [(energy_wh,)] = await bills(place, "energy_wh")
        assert 22_000 < energy_wh < 36_000
        assert "doubtful_bill" in [alert["kind"] for alert in await place.node.alerts.read()]

    play(tmp_path, story)
