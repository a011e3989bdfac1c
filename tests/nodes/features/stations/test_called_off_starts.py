"""OCPP can't take a start by app back. Whether a later charge is the driver's depends on the card having been shown."""

from asyncio import sleep

import pytest

from nodes.domain.commands import PlugIn, Stop
from tests.nodes.features.stations.virtual_site import play


@pytest.mark.parametrize(("shown", "payer"), [("ANA1", "ana"), ("OTHER", "card:ANA1")])
def test_a_restart_does_not_forget_that_the_driver_has_shown_the_card(tmp_path, shown, payer):
    async def story(place):
        box = await place.box()
        await place.ask(Stop((await place.ask(PlugIn("ana"), status=201))["id"]))
        await sleep(300)
        await box.authorize(shown)
        await box.authorize("ANOTHER")
        await sleep(1)
        await place.restart()
        box.connect()
        await box.begin("ANA1")
        point = place.node.actor.point((await place.point())["id"])
        assert (point.session or next(iter(point.open_sessions.values()))).driver_id == payer

    play(tmp_path, story)
