"""A node knows whether it has served anybody but load tests."""

import sqlite3
from contextlib import closing
from pathlib import Path

import pytest

from tests.nodes.running import POINT, Client, ok, running_node
from tests.nodes.store.older_databases import write_older

pytestmark = pytest.mark.slow


async def real_use(client: Client) -> list[str]:
    kinds: list[str] = (await ok(client, "GET", "/v1/load-tests"))["real_use"]
    return kinds


async def test_data_is_real_unless_its_test_has_registered(tmp_path: Path) -> None:
    async with running_node(tmp_path) as client:
        await ok(client, "POST", "/v1/points", {"id": "a", **POINT})
        assert await real_use(client) == []
        await ok(client, "POST", "/v1/points/server1.a/start", {"driver_id": "driver-7-1f3a9c02"})
        await ok(client, "PUT", "/v1/cards/LT1F3A9C02-1-1", {"driver_id": "cp1-driver1-1f3a9c02"})
        await ok(client, "PUT", "/v1/stations/loadtest-1f3a9c02-1", {"connectors": {}})
        assert await real_use(client) == ["cards", "stations", "reservations", "sessions"]
        await ok(client, "PUT", "/v1/load-tests/1f3a9c02")
    async with running_node(tmp_path) as client:
        assert await real_use(client) == []
        await ok(client, "PUT", "/v1/cards/04C0FFEE", {"driver_id": "ines-20240101"})
        assert await real_use(client) == ["cards"]


async def test_only_a_database_that_has_always_been_a_sample_is_one(tmp_path: Path) -> None:
    async with running_node(tmp_path, is_sample=True) as client:
        await ok(client, "PUT", "/v1/cards/ANA", {"driver_id": "ana"})
    for is_sample, expected in ((True, []), (False, ["cards"]), (True, ["cards"])):
        async with running_node(tmp_path, is_sample=is_sample) as client:
            assert await real_use(client) == expected


@pytest.mark.parametrize(("key", "is_real"), [("1f3a9c02-7-1", False), ("5b0e77aa-7-1", True)])
async def test_an_upgrade_recognises_the_runs_of_earlier_versions(tmp_path: Path, key: str, is_real: bool) -> None:
    write_older(tmp_path, 28)
    with closing(sqlite3.connect(tmp_path / "server1.db")) as database, database:
        database.execute("update reservation set driver_id = 'driver-7-1f3a9c02', idempotency_key = ?", (key,))
    async with running_node(tmp_path) as client:
        assert ("reservations" in await real_use(client)) is is_real
