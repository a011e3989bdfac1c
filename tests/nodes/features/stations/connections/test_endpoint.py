"""What the endpoint of stations refuses, and that it costs little."""

import asyncio
import json
from collections.abc import AsyncIterator
from contextlib import AsyncExitStack
from pathlib import Path

import pytest
import websockets
from ocpp.v16 import call
from websockets.exceptions import ConnectionClosed, InvalidStatus

from nodes.api.server.websocket_protocol import LimitedWebSocket
from nodes.features.stations import registry
from tests.nodes.features.stations.stations import PASSWORD, Site, basic, connected, site, status_of, strict
from tests.support.waiting import until


@pytest.fixture
async def place(tmp_path: Path) -> AsyncIterator[Site]:
    async with site(tmp_path) as running:
        yield running


@pytest.mark.slow
@pytest.mark.parametrize(
    ("path", "options", "status"),
    [
        ("CP1", {}, 401),
        ("CP1", basic("CP1", "wrong"), 401),
        ("CP1", basic("CP2", PASSWORD), 401),
        ("CP1", {"additional_headers": {"Authorization": "Basic %%"}}, 401),
        ("CP1", {"additional_headers": {"Authorization": "Bearer x"}}, 401),
        ("CP1", {"origin": "https://example.org", "user_agent_header": "Mozilla/5.0 (X11; Linux x86_64)"}, 403),
        ("CP2", {"origin": "null", "additional_headers": {"Accept-Language": "pt-BR"}}, 403),
        ("", {}, 404),
        ("a%2Fb", {}, 404),
        ("%20", {}, 404),
        ("x" * 49, {}, 404),
    ],
)
async def test_strangers_are_refused_before_the_handshake(place: Site, path: str, options: dict, status: int) -> None:
    await place.accept(password=PASSWORD)
    with pytest.raises(InvalidStatus) as refusal:
        async with websockets.connect(f"{place.url}/{path}", subprotocols=["ocpp1.6"], **options):
            pass
    assert refusal.value.response.status_code == status


@pytest.mark.parametrize(
    ("origin", "agent"),
    [("file://", "arduino-WebSocket-Client"), ("https://example.org/library", "Tiny"), ("http://127.0.0.1", None)],
)
async def test_a_station_may_send_an_origin(place: Site, origin: str, agent: str | None) -> None:
    async with connected(place.url, origin=origin, user_agent_header=agent) as station:
        assert (await station.boot()).status == "Pending"


@pytest.mark.slow
async def test_a_password_is_changed_by_ocpp(place: Site) -> None:
    """The old one is valid until the station has used the new one."""
    await place.accept(password=PASSWORD)
    async with connected(place.url, **basic("CP1", PASSWORD)) as station:
        await station.boot()
        await place.ask("PUT", "/v1/stations/CP1", password="another-password-2")
        told = await station.heard("ChangeConfiguration")
        assert (told["key"], bytes.fromhex(told["value"])) == ("AuthorizationKey", b"another-password-2")
    for password in (PASSWORD, "another-password-2"):
        async with connected(place.url, **basic("CP1", password)) as station:
            assert (await station.boot()).status == "Accepted"
    with pytest.raises(InvalidStatus):
        async with connected(place.url, **basic("CP1", PASSWORD)):
            pass


@pytest.mark.parametrize(("status", "without"), [("Accepted", 401), ("RebootRequired", 101)])
async def test_a_first_password_is_demanded_when_the_station_has_it(place: Site, status: str, without: int) -> None:
    """One that needs a restart for it is restarted, and may connect without it until then."""
    await place.accept()
    async with connected(place.url) as station:
        station.responses["ChangeConfiguration"] = status
        assert (await place.ask("PUT", "/v1/stations/CP1", password=PASSWORD))["has_password"] is (without == 401)
        if status == "RebootRequired":
            assert await station.heard("Reset") == {"type": "Soft"}
    assert [await status_of(place, "CP1", password) for password in (None, PASSWORD, None)] == [without, 101, 401]


async def test_a_station_that_charges_is_not_restarted_for_its_password(place: Site) -> None:
    await place.accept()
    async with strict(place) as station:
        await station.shows("Charging")
        station.responses["ChangeConfiguration"] = "RebootRequired"
        assert "only after a restart" in (await place.ask("PUT", "/v1/stations/CP1", password=PASSWORD))["warning"]
        await station.heard("GetConfiguration")
        await station.heard("ChangeConfiguration")
    for options, is_pending in (({}, True), (basic("CP1", PASSWORD), False)):
        async with connected(place.url, **options) as station:
            await station.boot()
            assert bool((await place.ask("GET", "/v1/stations/CP1"))["warning"]) is is_pending


@pytest.mark.parametrize("path", ["/CP1", "CP1/", "CP1/CP1", "7/CP1", "1.6/site/CP1/?a=b/c", "ocpp/CP1", "%43P1%20"])
async def test_the_last_segment_of_the_path_names_the_station(place: Site, path: str) -> None:
    await place.accept()
    async with connected(place.url, path) as station:
        assert (await station.boot()).status == "Accepted"


async def test_a_handshake_may_say_that_it_has_no_body(place: Site) -> None:
    async with connected(place.url, additional_headers={"Content-Length": "0"}) as station:
        assert (await station.boot()).status == "Pending"


async def test_many_wrong_passwords_are_not_checked(place: Site) -> None:
    await place.accept(password=PASSWORD)
    statuses = [await status_of(place, "CP1", "wrong") for _ in range(14)]
    assert (statuses[0], statuses[-1]) == (401, 429)


@pytest.mark.slow
async def test_wrong_passwords_of_many_stations_at_one_address_are_not_checked(place: Site) -> None:
    names = [f"CP{number}" for number in range(20)]
    for name in names:
        await place.ask("PUT", f"/v1/stations/{name}", password=PASSWORD)
    assert {await status_of(place, name, "wrong") for name in names} == {401, 429}


async def test_a_station_with_a_wrong_password_locks_out_no_other(place: Site) -> None:
    for name in ("CP1", "CP2"):
        await place.ask("PUT", f"/v1/stations/{name}", password=PASSWORD)
    for _ in range(30):
        await status_of(place, "CP1", "wrong")
    assert await status_of(place, "CP2", PASSWORD) == 101


async def test_a_station_may_wait_for_the_challenge_each_time(place: Site) -> None:
    await place.accept(password=PASSWORD)
    statuses = [await status_of(place, "CP1", password) for password in (None, PASSWORD) * 12]
    assert statuses == [401, 101] * 12


async def test_the_log_says_why_a_station_is_refused_but_not_each_time(
    place: Site, caplog: pytest.LogCaptureFixture
) -> None:
    await place.accept(password=PASSWORD)
    for _ in range(40):
        await status_of(place, "CP1", "wrong")
    lines = [
        each.getMessage() for each in caplog.records if each.name == "nodes.features.stations.connections.endpoint"
    ]
    assert lines[0] == "connection to '/ocpp/CP1' from 127.0.0.1 refused: wrong password of a station"
    assert len(lines) < 30


@pytest.mark.slow
async def test_many_stations_behind_one_address_connect_at_once(place: Site) -> None:
    names = [f"CP{number}" for number in range(30)]
    for name in names:
        await place.ask("PUT", f"/v1/stations/{name}", password=PASSWORD)
    async with AsyncExitStack() as stack:
        stations = (stack.enter_async_context(connected(place.url, name, **basic(name, PASSWORD))) for name in names)
        assert len(await asyncio.gather(*stations)) == 30


async def test_wrong_messages_get_an_error_and_the_connection_goes_on(place: Site) -> None:
    """Also calls that don't wait for the response to the one before."""
    await place.accept()
    wrong = ("[2,", "{}", '[2,"1","Dance",{}]', '[2,"2","Authorize",{}]', b"\xff\x00", '[3,"9",{}]')
    async with websockets.connect(f"{place.url}/CP1", subprotocols=["ocpp1.6"]) as connection:
        for message in (*wrong, '[2,"3","Heartbeat",{}]', '[2,"4","Heartbeat",{}]'):
            await connection.send(message)
        responses = [json.loads(await connection.recv())[:3] for _ in range(7)]
    assert [response[:2] for response in responses if response[0] == 3] == [[3, "3"], [3, "4"]]
    assert sorted(response[1:] for response in responses if response[0] == 4) == [
        ["-1", "FormationViolation"],
        ["-1", "FormationViolation"],
        ["-1", "FormationViolation"],
        ["1", "NotImplemented"],
        ["2", "OccurenceConstraintViolation"],
    ]


async def test_the_newer_connection_of_a_station_wins(place: Site) -> None:
    await place.accept()
    async with connected(place.url) as old, connected(place.url) as new:
        with pytest.raises(ConnectionClosed):
            await old.task
        assert (await new.boot()).status == "Accepted"
        assert (await place.ask("GET", "/v1/stations/CP1"))["connected"]


async def test_a_message_of_10_mb_ends_the_connection(place: Site) -> None:
    async with websockets.connect(f"{place.url}/CP1", subprotocols=["ocpp1.6"]) as connection:
        with pytest.raises(ConnectionClosed) as end:
            await connection.send("x" * 10_000_000)
            await connection.recv()
    assert end.value.rcvd.code == 1009


async def test_strangers_cannot_fill_the_memory(place: Site, monkeypatch: pytest.MonkeyPatch) -> None:
    """Stations that nobody has accepted are forgotten when new ones come."""
    monkeypatch.setattr(registry, "UNKNOWN_MAX", 5)
    for number in range(12):
        async with connected(place.url, f"X{number}") as station:
            assert (await station.boot()).status == "Pending"
    await asyncio.sleep(0)
    assert len((await place.ask("GET", "/v1/stations"))["items"]) == len(place.node.stations.actors) == 5


async def test_a_flood_of_boots_writes_nothing(place: Site) -> None:
    await place.accept()
    async with connected(place.url) as station:
        await station.boot()
        async with asyncio.timeout(30):  # the points' states follow in the background
            while any(point.station_state is not None for point in place.node.actor.points()):
                await station.boot()
        await place.node.actor.flushed()
        before = place.node.actor.journal.records
        for _ in range(200):
            await station.boot()
        assert place.node.actor.journal.records == before


async def test_http_and_websockets_share_the_port(place: Site) -> None:
    """Also for a long time: connections of stations have no idle timeout."""
    async with connected(place.url) as station:
        assert (await place.ask("GET", "/v1/nodes"))["items"]
        assert (await station.call(call.Heartbeat())).current_time


@pytest.mark.slow
@pytest.mark.parametrize("hangs_up", [True, False])
async def test_a_station_was_online_until_it_hung_up_but_not_until_a_timeout(place, monkeypatch, hangs_up):
    await place.accept()
    actor = place.node.stations.actor("CP1")
    async with websockets.connect(f"{place.url}/CP1", subprotocols=["ocpp1.6"]) as link:
        await until(lambda: actor.connection is not None)
        if not hangs_up:
            monkeypatch.setattr(LimitedWebSocket, "check_timeouts", lambda self, _now_s: self._time_out())
            await link.wait_closed()
    await until(lambda: actor.connection is None)
    assert (actor.heard_ms > 0) == hangs_up
