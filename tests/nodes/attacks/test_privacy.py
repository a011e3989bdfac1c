"""What each role learns of a driver who charges with a card and makes a trip."""

from collections.abc import AsyncIterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import orjson
import pytest
import pytest_asyncio

from nodes.auth.permissions import LegacyApi
from nodes.domain.commands import BeginTransaction, ReportFault, ReportTransaction
from nodes.requests.request import Request
from tests.nodes.attacks.network import Caller, NodesWithKeys, network
from tests.nodes.attacks.readers import NAME, READERS, events_of, stream

pytestmark = pytest.mark.asyncio(loop_scope="module")
CARD = "04A1B2C3"
TRANSACTION = "1804289383"
STATION = "garage-box"
FAULT = f"station: ReaderFailure, card {CARD} unreadable"
STRANGERS = pytest.mark.parametrize("who", list(READERS)[2:])


@dataclass
class Story:
    net: NodesWithKeys
    session_id: str
    trip_id: str
    live: dict[str, list[Any]]
    """The events that each reader got meanwhile."""
    following: dict[str, list[Any]]
    """The same for readers who asked for changes of her bookings."""

    def caller(self, who: str, at: str = "server1") -> Caller:
        return self.net.caller(**READERS[who], at=at)

    async def replayed(self, who: str, after_ver: int = 0) -> list[Any]:
        return await events_of(await stream(self.net, who, f"&after_ver={after_ver}"))


@pytest_asyncio.fixture(scope="module", loop_scope="module")
async def story(tmp_path_factory: pytest.TempPathFactory) -> AsyncIterator[Story]:
    async with network(tmp_path_factory.mktemp("privacy"), "server1", "server2") as net:
        node = net.nodes["server1"]
        her = net.caller("driver", NAME)
        streams = {who: await stream(net, who) for who in READERS}
        asking = {who: await stream(net, who, f"&driver_id={NAME}") for who in READERS if who != "driver"}
        trip = await her.trip("server1.a", "server2.a")
        started = await her.send("POST", "/v1/points/server1.a/start", {})
        now_ms = node.clock.now_ms()
        for command in (
            BeginTransaction(STATION, TRANSACTION, NAME, CARD, now_ms, 1_000, True),  # attached to her session
            BeginTransaction(STATION, f"{TRANSACTION}1", NAME, CARD, now_ms, 1_000, False),  # recorded beside it
            ReportTransaction(STATION, TRANSACTION, ((now_ms, 1_005),), now_ms, "Local"),
            BeginTransaction(STATION, f"{TRANSACTION}2", NAME, CARD, now_ms, 1_005, True),  # started by her card
            ReportFault(FAULT),
        ):
            assert (await node.handle(Request("server1.a", command))).status < 300
        live = {who: await events_of(response) for who, response in streams.items()}
        following = {who: await events_of(response) for who, response in asking.items()}
        yield Story(net, started.body["id"], trip.body["id"], live, following)


async def test_only_she_and_the_operator_are_told_that_her_bookings_have_changed(story: Story) -> None:
    told = [who for who, events in story.following.items() if "bookings.changed" in {each["type"] for each in events}]
    assert told == ["her", "operator"]
    async with await stream(story.net, "driver", f"&driver_id={NAME}") as response:
        assert response.status == 403


@STRANGERS
async def test_the_stream_tells_strangers_what_happens_but_nothing_of_her(story: Story, who: str) -> None:
    for events in (story.live[who], await story.replayed(who)):
        kinds = {each["type"] for each in events}
        assert {"session.started", "session.attached", "session.recorded", "session.stopped", "trip.confirmed"} <= kinds
        text = orjson.dumps(events).decode()
        assert [each for each in (NAME, CARD, TRANSACTION, STATION, story.trip_id, "server2.a") if each in text] == []


@pytest.mark.parametrize("who", ["her", "operator"])
async def test_she_and_the_operator_are_told_her_trip_and_transactions(story: Story, who: str) -> None:
    begun = next(each for each in story.live[who] if each["type"] == "trip.begun")
    resumed = await story.replayed(who, begun["ver"])
    for events in (story.live[who], await story.replayed(who), resumed):
        assert {each["point_id"] for each in events if each["type"].startswith("trip.")} == {story.trip_id}
        attached = next(each["data"] for each in events if each["type"] == "session.attached")
        assert (attached["station_id"], attached["transaction_id"]) == (STATION, TRANSACTION)
        assert CARD not in orjson.dumps(events).decode()
    session = (await story.caller(who).get(f"/v1/sessions/{story.session_id}")).body
    assert (session["driver_id"], session["id_tag"]) == (NAME, CARD)


@STRANGERS
@pytest.mark.parametrize("at", ["server1", "server2"])
async def test_no_route_tells_strangers_anything_of_her(story: Story, who: str, at: str) -> None:
    caller = story.caller(who, at)
    texts = []
    for path in (
        "/",
        "/metrics",
        "/v1/points",
        "/v1/points/server1.a?fresh=true",
        "/v1/points/server1.a/calendar",
        "/v1/nodes",
        "/v1/stations?node=server1",
        "/v1/cards?node=server1",
        "/v1/export/session",
        "/v1/journal",
        "/v1/reservations?point_id=server1.a",
        "/v1/sessions?point_id=server1.a",
        f"/v1/sessions?driver_id={NAME}",
        f"/v1/sessions/{story.session_id}",
        f"/v1/trips?driver_id={NAME}",
    ):
        async with story.net.session.get(caller.node.url + path, headers=caller.headers) as response:
            texts.append(await response.text())
    texts.append(str((await caller.send("POST", f"/v1/sessions/{story.session_id}/stop", {})).body))
    text = " ".join(texts)
    assert "station: ReaderFailure" in text
    assert [each for each in (NAME, CARD, TRANSACTION, story.trip_id) if each in text] == []


@pytest.mark.parametrize("at", ["server1", "server2"])
async def test_a_charger_reads_a_session_without_its_driver(story: Story, at: str) -> None:
    path = f"/v1/sessions/{story.session_id}"
    whole = (await story.caller("operator").get(path)).body
    shown = (await story.caller("charger", at).get(path)).body
    del whole["tariff_id"], whole["time_zone"]  # a tariff's name may be a group's
    del whole["needs_version"]  # it is derived from the driver's plans
    assert shown == whole | {"driver_id": "", "id_tag": None, "station_id": None, "transaction_id": None}


async def test_the_operator_reads_a_stations_whole_fault_at_its_connector(story: Story) -> None:
    wanted = {"registration": "ACCEPTED", "connectors": {"1": "server1.a"}, "password": "0123456789abcdef"}
    station = await story.caller("operator").send("PUT", f"/v1/stations/{STATION}", wanted)
    assert station.body["connectors"]["1"]["fault"] == FAULT


async def test_a_guest_cannot_look_for_the_stops_of_a_trip_by_their_keys(tmp_path: Path) -> None:
    """A used key would be ``idempotency-key-reused``, and an unused one would be taken from the trip."""
    async with network(tmp_path, seed_contract=LegacyApi.OPEN) as net:
        trip_id = (await net.caller("driver", NAME).trip("server1.a")).body["id"]
        wish = {"server_id": "server1", "nome_posto": "Centro 1", "nome_cliente": "eve"}
        for key in (f"{trip_id}/0.0", f"{trip_id}/1.0"):
            refused = await net.guest().send("POST", "/reservar", wish, Idempotency_Key=key)
            assert refused.problem == "idempotency-key-invalid"
