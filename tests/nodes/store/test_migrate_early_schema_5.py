"""Databases of schema 5 open also if they lack its last two columns."""

import sqlite3
from contextlib import closing
from pathlib import Path

from tests.nodes.running import running_node


async def test_stations_and_cards_are_kept_and_get_the_missing_columns(tmp_path: Path) -> None:
    async with running_node(tmp_path) as client:
        assert (await client.send("PUT", "/v1/stations/CP1", {"registration": "ACCEPTED"})).status < 300
        assert (await client.send("PUT", "/v1/cards/CARD1", {"driver_id": "ana", "status": "ACCEPTED"})).status < 300
        station, cards = (await client.get("/v1/stations/CP1")).body, (await client.get("/v1/cards")).body
    with closing(sqlite3.connect(tmp_path / "server1.db")) as connection:
        connection.executescript("alter table card drop column concurrent; alter table station drop column lenient;")
    async with running_node(tmp_path) as client:
        assert (await client.get("/v1/stations/CP1")).body == station
        assert (await client.get("/v1/cards")).body == cards
