"""At a node with keys, nobody without credentials connects as an accepted station, unless an operator chooses that."""

import asyncio
from collections.abc import AsyncIterator
from contextlib import AsyncExitStack
from pathlib import Path
from typing import Any

import pytest
from websockets.exceptions import ConnectionClosed

from nodes.features.alerts import conditions
from nodes.features.stations.connections import endpoint
from tests.nodes.features.stations.protected_site import CP1, site_with_keys, unprotected
from tests.nodes.features.stations.stations import PASSWORD, Site, basic, connected, status_of
from tests.nodes.running import running_node
from tests.support.waiting import until


@pytest.fixture
async def place(tmp_path: Path) -> AsyncIterator[Site]:
    async with site_with_keys(tmp_path) as running:
        yield running


@pytest.mark.parametrize("before", [None, "PENDING", "REJECTED"])
async def test_a_station_is_not_accepted_without_credentials(place: Site, before: str | None) -> None:
    if before:
        await place.ask("PUT", CP1, registration=before)
    refusal = await place.ask("PUT", CP1, 422, registration=before and "ACCEPTED")
    assert "without_credentials" in refusal["detail"]
    async with connected(place.url) as station:
        assert (await station.boot()).status != "Accepted"


async def test_the_only_credential_is_not_removed(place: Site) -> None:
    await place.ask("PUT", CP1, certificate_name="SN-1")
    await place.ask("PUT", CP1, 422, certificate_name="")
    assert await status_of(place, "CP1", None) == 403


@pytest.mark.parametrize("credential", [{"password": PASSWORD}, {"certificate_name": "SN-1"}])
async def test_the_choice_and_credentials_replace_each_other(place: Site, credential: dict[str, str]) -> None:
    await place.ask("PUT", CP1, 422, without_credentials=True, **credential)
    assert (await place.ask("PUT", CP1, without_credentials=True))["without_credentials"]
    assert not (await place.ask("PUT", CP1, **credential))["without_credentials"]
    assert await status_of(place, "CP1", None) in (401, 403)
    await place.ask("PUT", CP1, without_credentials=True)
    assert await status_of(place, "CP1", None) == 101


async def test_a_station_of_before_the_keys_works_and_is_reported_until_the_operator_decides(tmp_path: Path) -> None:
    async with running_node(tmp_path) as client:
        for name in ("CP1", "CP2"):
            await Site(client).ask("PUT", f"/v1/stations/{name}", registration="ACCEPTED")
        assert unprotected(Site(client)) == []
    async with site_with_keys(tmp_path) as place:
        await place.ask("PUT", CP1, registration="ACCEPTED", lenient=True)
        async with connected(place.url) as station:
            assert (await station.boot()).status == "Accepted"
        assert unprotected(place) == ["CP1", "CP2"]
        await place.ask("PUT", CP1, without_credentials=True)
        await place.ask("PUT", "/v1/stations/CP2", password=PASSWORD)
    async with site_with_keys(tmp_path) as place:
        assert unprotected(place) == []


async def test_a_first_password_is_demanded_before_the_station_has_restarted(place: Site) -> None:
    async with connected(place.url) as station:
        station.responses["ChangeConfiguration"] = "RebootRequired"
        await place.ask("PUT", CP1, password=PASSWORD)
        assert await station.heard("Reset") == {"type": "Soft"}
    assert [await status_of(place, "CP1", password) for password in (None, PASSWORD)] == [401, 101]


async def test_a_station_that_refuses_its_password_keeps_waiting(place: Site) -> None:
    async with connected(place.url) as station:
        station.responses["ChangeConfiguration"] = "Rejected"
        await place.ask("PUT", CP1, 409, password=PASSWORD)
        assert (await station.boot()).status == "Pending"


async def test_whoever_connects_while_the_password_is_hashed_is_closed_without_it(
    place: Site, monkeypatch: pytest.MonkeyPatch
) -> None:
    registry = place.node.stations.registry
    hash_of = registry.hash_of
    strangers = []
    async with AsyncExitStack() as stack:

        async def connect_and_hash(password: str) -> str:
            strangers.append(await stack.enter_async_context(connected(place.url)))
            await strangers[0].boot()
            return await hash_of(password)

        monkeypatch.setattr(registry, "hash_of", connect_and_hash)
        await place.ask("PUT", CP1, password=PASSWORD)
        with pytest.raises(ConnectionClosed, match="needs its password"):
            async with asyncio.timeout(10):
                await strangers[0].task
        assert strangers[0].calls == []


async def test_a_handshake_that_began_before_the_password_was_set_is_closed(
    place: Site, monkeypatch: pytest.MonkeyPatch
) -> None:
    serve = endpoint.StationEndpoint._serve

    async def accept_and_serve(*arguments: Any) -> None:
        await place.ask("PUT", CP1, password=PASSWORD)
        await serve(*arguments)

    monkeypatch.setattr(endpoint.StationEndpoint, "_serve", accept_and_serve)
    async with connected(place.url) as stranger:
        with pytest.raises(ConnectionClosed, match="password has changed"):
            async with asyncio.timeout(10):
                await stranger.task


async def locked_out(place: Site) -> list[str]:
    """Return the texts of the alerts about refused passwords."""
    alerts = (await place.ask("GET", "/v1/alerts"))["items"]
    return [alert["text"] for alert in alerts if alert["kind"] == "station_locked_out"]


@pytest.mark.parametrize("sent", [None, "its-old-password-1"])
async def test_a_refused_password_is_one_alert_until_the_station_connects(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, sent: str | None
) -> None:
    monkeypatch.setattr(conditions, "LOCKED_OUT_MS", 0)
    async with site_with_keys(tmp_path) as place:
        await place.ask("PUT", CP1, password=PASSWORD)
        assert [await status_of(place, "CP1", sent) for _ in range(3)] == [401] * 3
        (text,) = await locked_out(place)
        assert "--password" in text
    async with site_with_keys(tmp_path) as place:
        assert await locked_out(place) == [text]
        await place.ask("PUT", CP1, password="its-old-password-1")
        assert await status_of(place, "CP1", "its-old-password-1") == 101
        assert await locked_out(place) == []


async def test_a_challenge_and_a_strangers_guess_beside_the_station_are_no_alert(
    place: Site, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(conditions, "LOCKED_OUT_MS", 600_000)
    await place.ask("PUT", CP1, password=PASSWORD)
    assert await status_of(place, "CP1", None) == 401
    assert await locked_out(place) == []
    monkeypatch.setattr(conditions, "LOCKED_OUT_MS", 0)
    async with connected(place.url, **basic("CP1", PASSWORD)) as station:
        await station.boot()
        assert await status_of(place, "CP1", "a-guessed-password") == 401
    await until(lambda: place.node.stations.actor("CP1").connection is None)
    assert await locked_out(place) == []
