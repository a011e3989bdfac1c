"""What an erasure waits for, and what comes after it, in virtual time."""

import asyncio
from pathlib import Path
from typing import Any

import pytest

from nodes.domain.billing.bill import BillQuery
from nodes.domain.commands import PlugIn, PrepareStop, ReportFault, Reserve, Stop
from nodes.domain.stations.station import Card
from nodes.errors import DriverBlocked, StoreFailed
from nodes.features.billing.queries import list_bills
from nodes.features.points_files.tariff_entries import CatalogEntries
from nodes.features.stations.ocpp.schemas import Version
from nodes.features.stations.ocpp.times import time_text
from nodes.features.stations.queries import find_transaction
from nodes.features.stations.transactions.delivery import QUIET_S
from nodes.ports import Batch, Outcome
from nodes.requests.request import Request
from nodes.store.queries import find_reservation, journal_after
from tests.nodes.features.history.erasures import a_minute_later, columns_with, erase, progress
from tests.nodes.features.stations.virtual_site import ELSEWHERE, POINT, SECOND, VERSIONS, VirtualSite, play

pytestmark = pytest.mark.slow

HOUR = 3_600_000


async def bills(place: VirtualSite) -> list[tuple[str, int]]:
    found = await place.node.store.read(list_bills, BillQuery(limit=10, is_oldest_first=True))
    return [(bill.driver_id.partition("-")[0], bill.energy_wh) for bill, _ in found]


async def reserve(place: VirtualSite, hours: int, point_id: str = SECOND) -> Any:
    start_ms = place.clock.now_ms() + hours * HOUR
    return await place.ask(Reserve("ana", start_ms, start_ms + HOUR), point_id)


def test_the_cards_are_withdrawn_while_an_erasure_waits(tmp_path: Path) -> None:
    async def story(place: VirtualSite) -> None:
        box = await place.box(VERSIONS[0])
        await box.begin()
        await erase(place)
        assert await progress(place) == ["charge"]
        assert "card_withdrawal.id" in columns_with(tmp_path, "ana")

    play(tmp_path, story)


@pytest.mark.parametrize("version", VERSIONS)
@pytest.mark.long_for("ocpp2.0.1")
def test_a_running_charge_goes_on_and_is_billed_under_the_pseudonym(tmp_path: Path, version: Version) -> None:
    async def story(place: VirtualSite) -> None:
        box = await place.box(version)
        box.replies["GetLocalListVersion"] = {"listVersion": 0} if box.is_16 else {"versionNumber": 0}
        await box.begin()
        await reserve(place, 5)
        await erase(place)
        assert await progress(place) == ["charge"]
        assert [each.status for each in place.node.actor.reservations_of("ana")] == ["ACTIVE"]
        with pytest.raises(DriverBlocked):
            await place.node.handle(Request(ELSEWHERE, PlugIn("ana")))
        await box.end(1_200)
        await asyncio.sleep(QUIET_S)
        assert (await progress(place), box.heard(box.stop_action)) == ("done", [])
        assert (await bills(place), columns_with(tmp_path, "ana")) == ([("erased", 200)], set())

    play(tmp_path, story)


@pytest.mark.parametrize("version", VERSIONS)
@pytest.mark.long_for("ocpp2.0.1")
def test_a_station_that_was_offline_drops_the_card_and_its_late_charges_have_none(
    tmp_path: Path, version: Version
) -> None:
    async def story(place: VirtualSite) -> None:
        box = await place.box(version)
        await box.begin()
        box.disconnect()
        await asyncio.sleep(3 * 86_400)  # the session has ended without its station
        await erase(place)
        assert await progress(place) == ["stations", "CP1"]
        assert columns_with(tmp_path, "ana") == {"card_withdrawal.id"}
        await place.restart()
        box.replies["GetLocalListVersion"] = {"listVersion": 1} if box.is_16 else {"versionNumber": 1}
        box.connect()
        await box.end(2_000, ago_s=3 * 86_400 - 600)
        assert await box.begin(register=2_000, ago_s=86_400) == "Invalid"
        await box.end(5_000, ago_s=80_000)
        await asyncio.sleep(QUIET_S)
        assert await progress(place) == "done"
        assert "ANA1" in str(box.heard("SendLocalList"))
        assert sorted((await bills(place))[-2:]) == [("card:ERASED", 3_000), ("erased", 1_000)]
        assert columns_with(tmp_path, "ana") == set()
        await place.operator.put_card(Card(id_tag="ANA1", driver_id="rui", created_ms=0))
        assert await box.begin(register=5_000) == "Accepted", "the card can be given to somebody else"

    play(tmp_path, story)


def test_a_stop_in_doubt_is_waited_for(tmp_path: Path) -> None:
    async def story(place: VirtualSite) -> None:
        start_ms = place.clock.now_ms() + HOUR
        stop = PrepareStop(
            trip_id="server2.trip.t1-1", stop=0, driver_id="ana", start_ms=start_ms, end_ms=start_ms + HOUR
        )
        await place.node.actor.handle(Request(POINT, stop))
        await erase(place)
        assert await progress(place) == ["trip"]

    play(tmp_path, story)


@pytest.mark.parametrize("commits", range(1, 8))
@pytest.mark.long_except("5")
def test_it_goes_on_after_a_crash_between_any_two_commits(tmp_path: Path, commits: int) -> None:
    async def story(place: VirtualSite) -> None:
        box = await place.box()
        for register in (1_000, 2_000):
            await box.begin(register=register)
            await asyncio.sleep(600)
            await box.end(register + 500)
        await place.node.stations.registry.delete("CP1")
        await erase(place)
        store = place.node.store
        left = iter(range(commits))
        append = store.append

        async def crashing(batch: Batch) -> None:
            if next(left, None) is None:
                raise StoreFailed("disk", "killed")
            await append(batch)

        store.append = crashing  # type: ignore[method-assign]
        await asyncio.wait([place.node.failed], timeout=30)
        assert place.node.failed.done()
        await place.restart()
        assert (await progress(place), columns_with(tmp_path, "ana")) == ("done", set())
        payers = {bill.driver_id for bill, _ in await place.node.store.read(list_bills, BillQuery(limit=10))}
        assert len(payers) == 1

    play(tmp_path, story)


def test_a_node_that_learns_late_spares_the_new_driver_of_that_name(tmp_path: Path) -> None:
    async def story(place: VirtualSite) -> None:
        old = await reserve(place, 50)
        await asyncio.sleep(7_200)
        new = await reserve(place, 60)
        await place.operator.put_card(Card(id_tag="NEW1", driver_id="ana", created_ms=place.clock.now_ms()))
        await erase(place, ago_ms=HOUR)
        assert await progress(place) == "done"
        found = [await place.node.store.read(find_reservation, each["id"]) for each in (old, new)]
        assert [(each.driver_id[:6], each.status) for each in found if each] == [
            ("erased", "CANCELED"),
            ("ana", "RESERVED"),
        ]
        assert list(place.node.stations.registry.cards) == ["NEW1"]
        events = await place.node.store.read(journal_after, 0, 100)
        assert [each.event.driver_id[:6] for each in events if hasattr(each.event, "driver_id")] == ["erased", "ana"]

    play(tmp_path, story)


def test_a_points_file_does_not_bring_the_name_back(tmp_path: Path, caplog: pytest.LogCaptureFixture) -> None:
    async def story(place: VirtualSite) -> None:
        await place.node.import_tariffs(CatalogEntries(groups={"staff": ("ana", "rui")}))
        await erase(place)
        assert await progress(place) == "done"
        await place.restart()
        await place.node.import_tariffs(CatalogEntries(groups={"staff": ("ana", "eva", "rui")}))
        assert place.node.tariffs.catalog.groups["staff"].drivers == ("eva", "rui")
        assert "groups.staff: ana has been erased" in caplog.text

    play(tmp_path, story)


def test_webhooks_that_wait_and_signed_values_that_come_late_keep_nothing(tmp_path: Path) -> None:
    class Down:
        key = name = "down"

        async def post(self, message_id: str, body: str) -> Outcome:
            return Outcome(503, "HTTP 503")

    async def story(place: VirtualSite) -> None:
        box = await place.box()
        box.replies["GetLocalListVersion"] = {"listVersion": 0}
        box.settings["AuthorizationCacheEnabled"] = "false"
        await box.begin()
        await place.ask(Stop((await place.node.store.read(find_transaction, "CP1", str(box.transaction))).id))
        place.node.alerts.start([Down()])
        await place.ask(ReportFault("cable cut by Ana"), SECOND)
        await a_minute_later(place)
        assert "webhook_message.body" in columns_with(tmp_path, "ana")
        await erase(place)
        assert await progress(place) == "done"
        signed = [{"value": 'OCMF|{"ID":"ANA1"}|{}', "format": "SignedData"}]
        value = {"timestamp": time_text(place.clock.now_ms()), "sampledValue": signed}
        end = {"transactionId": box.transaction, "meterStop": 1_100, "timestamp": value["timestamp"]}
        await box.call("StopTransaction", **end, transactionData=[value])
        await a_minute_later(place)
        assert (await bills(place), columns_with(tmp_path, "ana")) == ([("erased", 100)], set())

    play(tmp_path, story)
