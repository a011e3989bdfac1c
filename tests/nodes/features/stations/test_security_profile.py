"""A station of OCPP 1.6 in security profile 0 still connects after the node has given it a password."""

import asyncio
import json
from pathlib import Path
from typing import Any

import pytest

from nodes.clients.output import plain
from nodes.domain.stations.station import Registration
from nodes.util.clocks import LiveClock
from sim.city.charger.client import Client
from sim.city.charger.station import Model, Station
from sim.city.charger.v16 import Dialect16
from tests.nodes.features.stations.protected_site import CP1, site_with_keys, unprotected
from tests.nodes.features.stations.stations import PASSWORD, Site, connected
from tests.nodes.features.stations.virtual_site import Box, VirtualSite, play
from tests.nodes.running import running_node
from tests.support.waiting import until


def in_profile(profile: str) -> dict[str, Any]:
    return {"configuration_key": [{"key": "SecurityProfile", "readonly": False, "value": profile}]}


async def accept_before_the_keys(folder: Path) -> None:
    async with running_node(folder) as client:
        await Site(client).ask("PUT", CP1, registration="ACCEPTED")


@pytest.mark.slow
@pytest.mark.parametrize("is_unprotected", [False, True])
async def test_a_simulated_station_comes_back_with_its_first_password(tmp_path: Path, is_unprotected: bool) -> None:
    if is_unprotected:
        await accept_before_the_keys(tmp_path)
    async with site_with_keys(tmp_path) as place:
        station = Station(Model("CP1"), LiveClock(), Dialect16)
        client = Client(station, place.url, lambda _: None)
        running = asyncio.create_task(client.run())
        try:
            actor = place.node.stations.actor("CP1")
            await until(lambda: actor.booted_as is not None)
            await place.ask("PUT", CP1, registration="ACCEPTED", password=PASSWORD)
            assert station.configuration["SecurityProfile"] == "1"
            await until(lambda: actor.has_sent_password)
            assert unprotected(place) == []
        finally:
            await client.close()
            running.cancel()
            station.close()


@pytest.mark.parametrize(
    ("profile", "headers", "raised_to"),
    [("0", {}, ["1"]), ("0", {"X-Forwarded-Proto": "https"}, ["2"]), ("1", {}, [])],
)
async def test_only_profile_0_is_raised_and_after_the_key(
    tmp_path: Path, profile: str, headers: dict[str, str], raised_to: list[str]
) -> None:
    async with site_with_keys(tmp_path) as place, connected(place.url, additional_headers=headers) as station:
        station.responses["GetConfiguration"] = in_profile(profile)
        await place.ask("PUT", CP1, password=PASSWORD)
        key, *others = (payload for action, payload in station.calls if action == "ChangeConfiguration")
        assert key["key"] == "AuthorizationKey"
        assert [other["value"] for other in others if other["key"] == "SecurityProfile"] == raised_to


class Wallbox(Box):
    """A station in profile 0 that accepts a key, and answers a new profile with ``of_profile``."""

    of_profile: str | None = "Accepted"

    def send(self, text: str) -> None:
        self.settings["SecurityProfile"] = "0"
        self.replies["ChangeConfiguration"] = self.of_profile if "SecurityProfile" in text else "Accepted"
        super().send(text)


async def wallbox(place: VirtualSite, station_id: str, of_profile: str | None) -> Wallbox:
    box = Wallbox(place, Dialect16.version, station_id)
    box.of_profile = of_profile
    box.connect()
    await box.boot()
    return box


@pytest.mark.parametrize("station_id", ["NEW", "CP1"])
@pytest.mark.parametrize("reply", ["Rejected", "error"])
def test_a_refused_profile_leaves_the_record_as_it_was(tmp_path: Path, station_id: str, reply: str) -> None:
    async def story(place: VirtualSite) -> None:
        await wallbox(place, station_id, reply)
        before = place.node.stations.registry.find(station_id)
        response = await place.operator.put(station_id, Registration.ACCEPTED, None, PASSWORD)
        assert response.status == 409
        assert "didn't accept SecurityProfile 1" in response.json()["detail"]
        assert "--without-credentials" in response.json()["detail"]
        assert place.node.stations.registry.find(station_id) == before

    play(tmp_path, story)


def test_after_an_unanswered_profile_the_password_is_valid_but_not_demanded(tmp_path: Path) -> None:
    async def story(place: VirtualSite) -> None:
        await wallbox(place, "NEW", None)
        assert (await place.operator.put("NEW", Registration.ACCEPTED, None, PASSWORD)).status == 409
        record = place.node.stations.registry.stations["NEW"]
        assert (record.registration, record.password_hash) == (Registration.PENDING, None)
        assert record.next_password_hash is not None

    play(tmp_path, story)


def test_a_station_that_needs_a_restart_for_the_profile_is_restarted(tmp_path: Path) -> None:
    async def story(place: VirtualSite) -> None:
        box = await wallbox(place, "NEW", "RebootRequired")
        assert (await place.operator.put("NEW", Registration.ACCEPTED, None, PASSWORD)).status == 200
        await asyncio.sleep(1)
        assert box.heard("Reset")

    play(tmp_path, story)


class ReconnectingWallbox(Box):
    """A station that applies a change of the setting ``trigger``, and then hangs up. Only a key gets a response first."""

    trigger = ""
    returns = True

    def send(self, text: str) -> None:
        *_, payload = json.loads(text)
        key = payload.get("key") if "ChangeConfiguration" in text else None
        if key is not None:
            self.replies["ChangeConfiguration"] = "Rejected" if self.settings.get(key) == "1" else "Accepted"
            self.settings[key] = payload["value"]
        if not key == self.trigger == "SecurityProfile":
            super().send(text)
        if key == self.trigger:
            asyncio.get_running_loop().call_soon(self.disconnect)
            if self.returns:
                asyncio.get_running_loop().call_later(1, self.connect)


@pytest.mark.parametrize(
    ("trigger", "returns"), [("AuthorizationKey", True), ("SecurityProfile", True), ("AuthorizationKey", False)]
)
def test_a_station_may_reconnect_after_a_change(tmp_path: Path, trigger: str, returns: bool) -> None:
    async def story(place: VirtualSite) -> None:
        box = ReconnectingWallbox(place, Dialect16.version, "NEW")
        box.trigger = trigger
        box.returns = returns
        box.settings["SecurityProfile"] = "0"
        box.connect()
        await box.boot()
        response = await place.operator.put("NEW", Registration.ACCEPTED, None, PASSWORD)
        assert (response.status, box.settings["SecurityProfile"]) == ((200, "1") if returns else (409, "0"))
        assert [change["key"] for change in box.heard("ChangeConfiguration")].count("AuthorizationKey") == 1
        if not returns:
            assert plain(response.json()["detail"]).endswith("--without-credentials")

    play(tmp_path, story)
