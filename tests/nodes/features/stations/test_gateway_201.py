"""A node and stations of OCPP 2.0.1, whose messages are in other forms and may come in another order."""

from collections.abc import AsyncIterator
from itertools import permutations
from pathlib import Path

import pytest
from ocpp.v201 import call

from tests.nodes.features.stations.messages_201 import TOKEN, boot, event
from tests.nodes.features.stations.stations import POINTS, Site, Station201, ago, connected, site

pytestmark = pytest.mark.slow


@pytest.fixture
async def place(tmp_path: Path) -> AsyncIterator[Site]:
    async with site(tmp_path) as running:
        await running.accept()
        await running.ask("PUT", "/v1/cards/TAG1", driver_id="ana")
        yield running


async def test_a_card_charges_and_is_billed(place: Site) -> None:
    async with connected(place.url, kind=Station201) as station:
        assert await boot(station) == "Accepted"
        assert (await station.call(call.Authorize(id_token=TOKEN))).id_token_info["status"] == "Accepted"
        response = await station.call(event("Started", 0, 1204.3, ago(minutes=30), id_token=TOKEN))
        assert response.id_token_info["status"] == "Accepted"
        response = await station.call(event("Updated", 1, 1206.3, ago(minutes=10)))
        assert response.total_cost == 20
        response = await station.call(event("Ended", 2, 1207.8, ago(), info={"stopped_reason": "Local"}))
        assert response.total_cost == 35
    (session,) = await place.sessions("ana")
    assert (session["energy_wh"], session["status"], session["stop_reason"]) == (3_500, "COMPLETED", "Local")


async def test_a_transaction_may_begin_before_a_card_is_shown(place: Site) -> None:
    async with connected(place.url, kind=Station201) as station:
        await boot(station)
        await station.call(event("Started", 0, 10, ago(minutes=9)))
        assert not await place.sessions("ana")
        await station.call(event("Updated", 1, 10, ago(minutes=8), id_token=TOKEN))
        await station.call(event("Ended", 2, 10.5, ago(minutes=1)))
    (session,) = await place.sessions("ana")
    assert (session["energy_wh"], session["meter_start_wh"]) == (500, 10_000)


async def test_an_offline_charge_is_billed_once_in_any_order(place: Site) -> None:
    events = [
        event("Started", 0, 10, ago(hours=5), id_token=TOKEN, offline=True),
        event("Updated", 1, 14, ago(hours=4), offline=True),
        event("Ended", 2, 17, ago(hours=3), id_token=TOKEN, offline=True),
    ]
    async with connected(place.url, kind=Station201) as station:
        await boot(station)
        for number in (2, 0, 1, 2, 1, 0):
            await station.call(events[number])
    (session,) = await place.sessions("ana")
    assert (session["energy_wh"], session["cost_minor"]) == (7_000, 7_000)
    assert session["ended_ms"] - session["started_ms"] == pytest.approx(7_200_000, abs=30_000)


@pytest.mark.parametrize("order", list(permutations((0, 1, 2))))
async def test_a_charge_whose_card_is_only_in_its_beginning_is_billed_in_any_order(
    place: Site, order: tuple[int, ...]
) -> None:
    """To the driver of that card, with all its energy."""
    events = [
        event("Started", 0, 10, ago(hours=5), id_token=TOKEN, offline=True),
        event("Updated", 1, 12, ago(hours=4), offline=True),
        event("Ended", 2, 15, ago(hours=3), offline=True),
    ]
    async with connected(place.url, kind=Station201) as station:
        await boot(station)
        for number in order:
            await station.call(events[number])
    (session,) = await place.sessions("ana")
    assert (session["energy_wh"], session["id_tag"], session["status"]) == (5_000, "TAG1", "COMPLETED")
    assert session["stop_reason"] is not None
    assert session["ended_ms"] - session["started_ms"] == 7_200_000


async def test_pending_stations_get_a_security_error(place: Site) -> None:
    async with connected(place.url, "CP2", kind=Station201) as station:
        assert await boot(station) == "Pending"
        assert await station.call(call.Authorize(id_token=TOKEN)) is None


# A station names the EVSE once, in the first event after it is known.


@pytest.mark.parametrize("order", list(permutations((0, 1, 2))))
@pytest.mark.parametrize(
    ("with_evse", "with_card"), [(0, 0), (0, 1), (1, 0)], ids=["together", "cable first", "card first"]
)
@pytest.mark.long_except("order0", "order5")
@pytest.mark.nightly_but_one_in(3)
async def test_a_charge_that_names_its_evse_once_is_billed_there(
    place: Site, order: tuple[int, ...], with_evse: int, with_card: int
) -> None:
    """The charge at the other EVSE goes on."""
    events = [
        event("Started", 0, 10, ago(minutes=50)),
        event("Updated", 1, 10, ago(minutes=49)),
        event("Ended", 2, 15, ago(minutes=1)),
    ]
    for number, each in enumerate(events):
        each.evse = {"id": 2} if number == with_evse else None
        each.id_token = TOKEN if number == with_card else None
    await place.ask("PUT", "/v1/cards/TAG2", driver_id="bia")
    async with connected(place.url, kind=Station201) as station:
        await boot(station)
        other = TOKEN | {"id_token": "TAG2"}
        await station.call(event("Started", 0, 3, ago(hours=1), id_token=other, info={"transaction_id": "other"}))
        responses = {number: await station.call(events[number]) for number in order}
    if order == (0, 1, 2):
        assert responses[with_card].id_token_info["status"] == "Accepted"
    (session,) = await place.sessions("ana")
    assert (session["point_id"], session["energy_wh"], session["status"]) == (POINTS[1], 5_000, "COMPLETED")
    assert session["stop_reason"] is not None
    assert [(each["status"], each["energy_wh"]) for each in await place.sessions("bia")] == [("ACTIVE", 0)]
