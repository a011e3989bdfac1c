"""The identifier of a driver's app can't be guessed, and is valid only for what it was made for."""

import hashlib
import sqlite3
from asyncio import sleep
from base64 import b32encode
from contextlib import closing
from pathlib import Path

import pytest

from nodes.domain.commands import Cancel, PlugIn, Reserve, ReserveNow, StartReservation, Stop
from nodes.domain.stations.station import Card
from nodes.features.stations.ocpp.schemas import Version
from nodes.features.stations.queries import find_transaction
from tests.nodes.features.stations.virtual_site import (
    ELSEWHERE,
    POINT,
    SECOND,
    START_MS,
    VERSIONS,
    Box,
    VirtualSite,
    play,
)

pytestmark = pytest.mark.slow

both_versions = pytest.mark.parametrize("version", VERSIONS)


async def bill(place: VirtualSite, box: Box, station_id: str = "CP1") -> tuple[str, int]:
    """Return who pays for a station's last transaction, and its energy."""
    session = await place.node.store.read(find_transaction, station_id, str(box.transaction))
    return session.driver_id, session.energy_wh


async def is_useless(place: VirtualSite, box: Box, tag: str, station_id: str = "CP1", connector: int = 1) -> bool:
    """Whether an identifier is refused at a connector, and no driver pays for what it takes all the same."""
    status = await box.begin(tag, 50_000, connector=connector)
    await box.end(50_030)
    return (status, await bill(place, box, station_id)) == ("Invalid", (f"card:{tag}", 30))


def test_every_start_on_every_node_has_another_identifier_and_few_are_stored(tmp_path: Path) -> None:
    tags = set()

    async def story(place: VirtualSite) -> None:
        box = await place.box()
        for _ in range(20):
            session = await place.ask(PlugIn("bia"))
            tags.add(box.last_tag())
            await place.ask(Stop(session["id"]))
        registry = place.node.stations.registry
        assert (len(registry.stations["CP1"].app_tags), list(registry.cards)) == (8, ["ANA1"])

    for name in ("one", "other"):
        (tmp_path / name).mkdir()
        play(tmp_path / name, story)
    assert len(tags) == 40


@both_versions
def test_it_starts_one_transaction_at_its_connector_also_after_a_restart(tmp_path: Path, version: Version) -> None:
    async def story(place: VirtualSite) -> None:
        box = await place.box(version)
        await place.ask(PlugIn("bia"))
        tag = box.last_tag()
        await place.restart()
        box.connect()
        other = await place.box(version, "CP2")
        assert (await other.authorize(tag))["status"] == "Invalid"
        assert await is_useless(place, other, tag, "CP2")
        assert await is_useless(place, box, tag, connector=2)
        assert box.last_tag() == tag, "in the start that is sent again"
        assert (await box.authorize(tag.lower()))["status"] == "Accepted"
        assert await box.begin(tag) == "Accepted"
        await box.end(1_200)
        assert await bill(place, box) == ("bia", 200)
        assert (await box.authorize(tag))["status"] == "Invalid"
        assert await is_useless(place, box, tag)

    play(tmp_path, story)


@both_versions
@pytest.mark.parametrize("end", ["refused", "stopped", "unused"])
def test_it_is_useless_when_its_start_has_come_to_nothing(tmp_path: Path, version: Version, end: str) -> None:
    async def story(place: VirtualSite) -> None:
        box = await place.box(version)
        box.replies[box.start_action] = "Rejected" if end == "refused" else "Accepted"
        session = await place.ask(PlugIn("bia"))
        if end == "stopped":
            await place.ask(Stop(session["id"]))
        await sleep(1_000 if end == "unused" else 11)
        assert (await box.authorize(box.last_tag()))["status"] == "Invalid"
        assert await is_useless(place, box, box.last_tag())

    play(tmp_path, story)


@both_versions
def test_a_reservation_and_its_start_have_the_same_one(tmp_path: Path, version: Version) -> None:
    async def story(place: VirtualSite) -> None:
        box = await place.box(version)
        await place.ask(Cancel((await place.ask(ReserveNow("bia", 3_600)))["id"]))
        assert await is_useless(place, box, box.last_tag("ReserveNow"))
        await place.ask(StartReservation((await place.ask(ReserveNow("bia", 3_600)))["id"]))
        assert box.last_tag() == box.last_tag("ReserveNow")
        assert await box.begin(box.last_tag()) == "Accepted"

    play(tmp_path, story)


@both_versions
@pytest.mark.parametrize("ahead_s", [0, -7_200, 7_200, 86_400])
@pytest.mark.parametrize("has_next_left", [False, True])
def test_a_charge_that_is_reported_hours_late_is_its_drivers(
    tmp_path: Path, version: Version, ahead_s: int, has_next_left: bool
) -> None:
    """Whatever the station's clock says, and although another driver has started by app meanwhile."""

    async def story(place: VirtualSite) -> None:
        box = await place.box(version)
        await place.ask(PlugIn("bia"))
        tag = box.last_tag()
        box.disconnect()
        await sleep(18_000)
        await place.restart()
        box.connect()
        following = await place.ask(PlugIn("rui"))
        if has_next_left:
            await place.ask(Stop(following["id"]))
        await box.begin(tag, ago_s=17_970 - ahead_s)
        await box.end(9_000, ago_s=10_000 - ahead_s)
        assert await bill(place, box) == ("bia", 8_000)

    play(tmp_path, story)


def test_a_station_of_1_6_gets_no_identifier_over_20_characters(tmp_path: Path) -> None:
    async def story(place: VirtualSite) -> None:
        for id_tag, driver_id in (("L" * 21, "bia"), ("M" * 21, "rui"), ("RUI", "rui"), ("EVA", "eva")):
            await place.operator.put_card(Card(id_tag=id_tag, driver_id=driver_id, parent="P" * 21, created_ms=0))
        box = await place.box()
        newer = await place.box(Version.V2_0_1, "CP2")
        await place.ask(PlugIn("bia"), ELSEWHERE)
        assert newer.last_tag() == "L" * 21
        await place.ask(PlugIn("bia"))
        assert len(box.last_tag()) == 16
        assert await box.begin(box.last_tag()) == "Accepted"
        await place.ask(Reserve("rui", START_MS + 60_000, START_MS + 3_600_000), SECOND)
        (told,) = box.heard("ReserveNow")
        assert (told["idTag"], len(told["parentIdTag"])) == ("RUI", 20)
        assert (await box.authorize("EVA"))["parentIdTag"] == told["parentIdTag"]

    play(tmp_path, story)


def old_tag(driver_id: str) -> str:
    return "APP" + b32encode(hashlib.sha256(driver_id.encode()).digest()).decode()[:13]


def test_what_was_under_way_at_the_upgrade_ends_right_and_nothing_new_starts(tmp_path: Path) -> None:
    """At CP1, bia charges at connector 1; at 2, ivo's start was refused and caio's accepted. CP2 keeps its connector for davi,
    and has been offline since eva started there.
    """
    with closing(sqlite3.connect(tmp_path / "server1.db")) as connection:
        connection.executescript(Path(__file__).with_name("app_cards_schema_6.sql").read_text("utf-8"))

    async def story(place: VirtualSite) -> None:
        await place.restart()
        assert list(place.node.stations.registry.cards) == ["ANA1"]
        box = Box(place, Version.V1_6, "CP1")
        other = Box(place, Version.V1_6, "CP2")
        box.connect()
        other.connect()
        box.transaction = int(place.node.actor.point(POINT).session.transaction_id)
        await box.end(2_000)
        assert await bill(place, box) == ("bia", 1_000)
        assert await box.begin(old_tag("caio"), connector=2) == "Accepted"
        await box.end(1_300)
        assert await bill(place, box) == ("caio", 300)
        await other.begin(old_tag("eva"), ago_s=250)
        await other.end(1_500, ago_s=10)
        assert await bill(place, other, "CP2") == ("eva", 500)
        await place.ask(PlugIn("davi"), ELSEWHERE)
        assert other.last_tag() == old_tag("davi"), "the station may still keep its connector for that"
        assert await other.begin(old_tag("davi"), 1_500) == "Accepted"
        await other.end(1_600)
        assert await bill(place, other, "CP2") == ("davi", 100)
        for driver_id in ("bia", "caio", "davi", "eva", "ivo"):
            assert await is_useless(place, box, old_tag(driver_id))
            assert await is_useless(place, box, old_tag(driver_id), connector=2)
            assert await is_useless(place, other, old_tag(driver_id), "CP2")
        await place.ask(PlugIn("bia"))
        assert box.last_tag() != old_tag("bia")

    play(tmp_path, story, START_MS + 260_000)


@both_versions
@pytest.mark.parametrize("reconnects", [False, True])
def test_a_start_that_the_station_has_kept_does_not_pay_for_the_next_driver(tmp_path, version, reconnects):
    async def story(place: VirtualSite) -> None:
        box = await place.box(version)
        called_off = await place.ask(PlugIn("bia"))
        tag = box.last_tag()
        await place.ask(Stop(called_off["id"]))
        if reconnects:
            await place.restart()
            box = await place.box(version)
        await sleep(20)
        refused = await place.ask(PlugIn("rui"))
        await place.ask(Stop(refused["id"]))
        assert await is_useless(place, box, tag)

    play(tmp_path, story)


@both_versions
@pytest.mark.parametrize(("driver_id", "next_driver"), [("bia", None), ("ana", None), ("bia", "rui")])
def test_a_late_charge_that_is_dated_after_the_stop_is_its_starters_unless_another_has_started(
    tmp_path, version, driver_id, next_driver
):
    """The station's clock is five minutes ahead. Ana has a card, and Bia gets an app tag."""

    async def story(place: VirtualSite) -> None:
        box = await place.box(version)
        session = await place.ask(PlugIn(driver_id))
        tag = box.last_tag()
        box.disconnect()
        await sleep(14)
        await place.ask(Stop(session["id"]))
        await sleep(60)
        box.connect()
        if next_driver:
            await place.ask(Stop((await place.ask(PlugIn(next_driver)))["id"]))
        await box.begin(tag, ago_s=74 - 300)
        await box.end(1_080, ago_s=60 - 300)
        assert await bill(place, box) == (f"card:{tag}" if next_driver else driver_id, 80)
        assert "doubtful_bill" in [alert["kind"] for alert in await place.node.alerts.read()]

    play(tmp_path, story)
