"""The tariff of a station's charge: that of its beginning, however late the node hears of it or of its driver."""

from datetime import UTC, datetime, timedelta
from pathlib import Path

from tests.nodes.features.stations.messages_16 import start, stop
from tests.nodes.features.stations.messages_201 import TOKEN, boot, event
from tests.nodes.features.stations.stations import POINTS, Site, Station201, ago, connected, site
from tests.support.waiting import until


async def with_staff(place: Site) -> None:
    await place.accept()
    await place.ask("PUT", "/v1/cards/TAG1", driver_id="ana")
    await place.ask("PUT", "/v1/groups/staff", drivers=["ana"])
    await place.ask("PUT", "/v1/tariffs/cheap", currency="BRL", energy=1.25)
    await place.ask("PUT", "/v1/tariffs/standard", currency="BRL", energy=3, groups={"staff": "cheap"})
    await place.ask("PATCH", f"/v1/points/{POINTS[0]}", tariff="standard")


async def test_a_backlog_has_the_version_and_the_group_of_its_beginning_after_a_restart(tmp_path: Path) -> None:
    async with site(tmp_path) as place:
        await with_staff(place)
        began = datetime.now(UTC)
        await until(lambda: datetime.now(UTC) - began > timedelta(milliseconds=2))
        await place.ask("PUT", "/v1/tariffs/cheap", energy=2)
        await place.ask("PUT", "/v1/groups/staff", drivers=[])
    async with site(tmp_path) as place, connected(place.url) as station:
        for at in (began.isoformat(), ago(seconds=-1)):
            await stop(station, (await start(station, at=at)).transaction_id, 2_000)
        sessions = [(each["tariff_id"], each["cost_minor"]) for each in await place.sessions("ana")]
    assert sessions == [("server1.standard.v2", 300), ("server1.cheap.v1", 125)]


async def test_a_card_that_comes_after_the_energy_brings_its_groups_tariff(tmp_path: Path) -> None:
    async with site(tmp_path) as place, connected(place.url, kind=Station201) as station:
        await with_staff(place)
        await boot(station)
        await station.call(event("Updated", 1, 1.0, ago(seconds=-1)))
        await station.call(event("Updated", 2, 1.1, ago(seconds=-2)))
        await station.call(event("Started", 0, 1.0, ago(seconds=-1), id_token=TOKEN))
        await station.call(event("Ended", 3, 1.2, ago(seconds=-3)))
        (session,) = await place.sessions("ana")
    assert (session["tariff_id"], session["cost_minor"]) == ("server1.cheap.v1", 25)
