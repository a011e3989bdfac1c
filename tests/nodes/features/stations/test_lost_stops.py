"""Energy that only the next start's register shows, and stops that are a little below their start."""

import asyncio
from pathlib import Path
from typing import Any

import pytest

from nodes.features.billing.corrections import Assignment
from nodes.features.stations.ocpp.connection import TryLater
from nodes.features.stations.ocpp.schemas import Version
from tests.nodes.features.billing.charges import DAY_S, bills
from tests.nodes.features.stations.virtual_site import VERSIONS, Box, VirtualSite, charging, play

pytestmark = pytest.mark.slow


def unassigned(place: VirtualSite) -> list[tuple[Any, ...]]:
    entries = place.node.stations.actor("CP1").record.unassigned
    return [(each.cause, each.id_tag, each.energy_wh) for each in entries if each.bill_id is None]


async def begin_next(box: Box, register: int = 12_000) -> tuple[Any, Any]:
    """Begin the next charge without having stopped. Return what the box needs to report about the one before."""
    before = box.transaction, box._seq_nos
    await asyncio.sleep(3_600)
    await box.begin(register=register)
    return before


@pytest.mark.parametrize("version", VERSIONS)
@pytest.mark.parametrize("meanwhile", ["nothing", "restart", "bill"])
def test_the_energy_of_a_lost_stop_is_unassigned_until_the_stop_comes(
    tmp_path: Path, version: Version, meanwhile: str
) -> None:
    async def story(place: VirtualSite) -> None:
        box, _ = await charging(place, version)
        await box.shows("Available")
        if meanwhile == "bill":
            await asyncio.sleep(2 * DAY_S)
            assert await bills(place) == [("wait", 4_000, 4_000)]
        if meanwhile != "nothing":
            await place.restart()
            box.connect()
        before = await begin_next(box)
        assert unassigned(place) == [("no-stop", "ANA1", 7_000)]
        assert [each["kind"] for each in await place.node.alerts.read()].count("unbilled_energy") == 1
        await box.end(13_000)
        await begin_next(box, 13_000)
        assert unassigned(place) == [("no-stop", "ANA1", 7_000)]
        box.transaction, box._seq_nos = before
        await box.meter(8_000, ago_s=5_400)
        assert unassigned(place) == [("no-stop", "ANA1", 4_000)]
        await box.end(11_950, ago_s=4_000)
        assert unassigned(place) == []
        assert sum(wh for (wh,) in await bills(place, "energy_wh")) == 10_950 + 1_000

    play(tmp_path, story)


def test_a_stop_that_comes_after_the_assignment_gives_a_warning(tmp_path: Path) -> None:
    async def story(place: VirtualSite) -> None:
        box, _ = await charging(place, Version.V1_6)
        box.transaction, _ = await begin_next(box)
        assert (await place.node.billing.operator.assign("CP1", 1, Assignment("why", "ana"), "support")).status == 201
        assert await bills(place) == [("assignment", 7_000, 7_000)]
        await box.end(12_000, ago_s=60)
        assert "server1.b1 has billed" in (place.warning() or "")

    play(tmp_path, story)


@pytest.mark.parametrize("register", [5_080, 0])
def test_standby_and_a_register_that_counts_from_0_show_no_lost_energy(tmp_path: Path, register: int) -> None:
    async def story(place: VirtualSite) -> None:
        box, _ = await charging(place, Version.V1_6)
        await begin_next(box, register)
        assert unassigned(place) == []

    play(tmp_path, story)


@pytest.mark.parametrize(
    ("sample", "stop", "billed_wh"),
    [
        (369_460, 369_455, 0),
        (369_460, 369_456, 0),
        (369_450, 369_455, 0),
        (369_500, 369_440, 0),
        (370_000, 369_455, 0),
        (369_911, 369_455, 455),  # after a power failure, the stop has the register that was last saved
    ],
)
def test_rounded_samples_are_no_energy_if_the_stop_is_the_start_but_for_jitter(
    tmp_path: Path, sample: int, stop: int, billed_wh: int
) -> None:
    async def story(place: VirtualSite) -> None:
        box = await place.box()
        await box.begin(register=369_456, ago_s=120)
        await box.meter(sample, ago_s=60)
        await box.end(stop)
        assert await bills(place, "energy_wh") == [(billed_wh,)]

    play(tmp_path, story)


@pytest.mark.parametrize(("payer", "card"), [("ana", "ANA1"), ("bob", None)])
def test_an_assigned_bill_shows_the_card_only_to_its_holder(tmp_path: Path, payer: str, card: str | None) -> None:
    async def story(place: VirtualSite) -> None:
        box, _ = await charging(place, Version.V1_6)
        await begin_next(box)
        assert (await place.node.billing.operator.assign("CP1", 1, Assignment("why", payer), "support")).status == 201
        assert ("assignment", payer, card) in await bills(place, "cause", "driver_id", "id_tag")

    play(tmp_path, story)


@pytest.mark.parametrize("version", VERSIONS)
@pytest.mark.parametrize("obstacle", ["lease", "busy"])
def test_the_stop_of_a_station_that_hangs_up_is_stored_when_the_node_serves_again(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, version: Version, obstacle: str
) -> None:
    def refuse(*_: object) -> None:
        raise TryLater(obstacle)

    async def story(place: VirtualSite) -> None:
        box, session_id = await charging(place, version)
        if obstacle == "lease":
            monkeypatch.setattr(place.node.stations, "check_history", refuse)
        else:
            monkeypatch.setattr(place.node.stations.actor("CP1").connectors, "command", refuse)
        ending = asyncio.ensure_future(box.end(6_000))
        await asyncio.sleep(0.05)
        box.disconnect()
        ending.cancel()
        await asyncio.sleep(280)
        monkeypatch.undo()
        await asyncio.sleep(10)
        assert (await place.session(session_id))["energy_wh"] == 5_000

    play(tmp_path, story)
