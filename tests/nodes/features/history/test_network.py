"""Erasures and exports across nodes that have keys of their own."""

import asyncio
from datetime import UTC, datetime
from io import BytesIO
from pathlib import Path
from typing import Any

import pytest

from nodes.features.drivers.blocks import NOTICES_PATH, erasure_subject
from nodes.features.drivers.notices import Notices
from nodes.requests.actions import CallApi
from nodes.requests.principal import Role
from nodes.requests.request import Request
from nodes.store.backup import restore
from tests.nodes.attacks.network import Caller
from tests.nodes.features.drivers.companies import NODES, companies, kind_of
from tests.nodes.features.history.erasures import erased, files_with
from tests.nodes.features.stations.stations import Site
from tests.nodes.running import running_node

NAME = "zuleika"
WHO = {"driver_id": NAME}


async def until_states(operator: Caller, *wanted: str) -> None:
    async with asyncio.timeout(60):
        while (
            tuple(each["state"] for each in (await operator.get(f"/v1/erasures?driver_id={NAME}")).body["nodes"])
            != wanted
        ):
            await asyncio.sleep(0.1)


def stops(export: Any) -> dict[str, int]:
    return {node_id: len(tables["reservation"]) for node_id, tables in export["nodes"].items()}


@pytest.mark.long
async def test_a_node_that_was_down_erases_when_it_is_back(tmp_path: Path) -> None:
    async with companies(tmp_path) as net:
        old_phone = await net.phone(NAME)
        unused = await net.invite(NAME)
        await net.operator().send("PUT", "/v1/cards/04A1B2C3", WHO)
        await net.operator().send("PUT", "/v1/cards/RUI1?node=server2", {"driver_id": "rui", "parent": "04A1B2C3"})
        assert (await net.caller(old_phone).trip("server1.a", "server2.a")).status == 201
        await net.stop("server2")
        export = (await net.caller(old_phone).get("/v1/driver-data")).body
        assert (stops(export), [each["node"] for each in export["missing"]]) == ({"server1": 1}, ["server2"])
        await net.operator().send("POST", "/v1/erasures", WHO)
        await until_states(net.operator(), "done", "unreachable")
        assert kind_of(await net.accept(unused)) == "invitation-invalid"
        assert [Path(each).name for each in files_with(tmp_path, NAME, "04A1B2C3")] == ["server2.db"]
        new_phone = await net.phone(NAME)
        assert (await net.caller(new_phone).reserve()).status == 201

        await net.start("server2")
        await until_states(net.operator(), "done", "done")
        assert (await net.statuses(old_phone), await net.statuses(new_phone)) == ([401, 401], [200, 200])
        assert stops((await net.caller(new_phone).get("/v1/driver-data")).body) == {"server1": 1, "server2": 0}
        assert [each for each in files_with(tmp_path, NAME, "04A1B2C3") if "server2" in Path(each).name] == []


@pytest.mark.long
async def test_only_who_may_reads_and_erases(tmp_path: Path) -> None:
    async with companies(tmp_path) as net:
        her, rui = (net.caller(net.token(Role.DRIVER, each)) for each in (NAME, "rui"))
        await her.trip("server1.a", "server2.a")
        assert stops((await her.get("/v1/driver-data")).body) == dict.fromkeys(NODES, 1)
        assert stops((await net.operator("server2").get(f"/v1/driver-data?driver_id={NAME}")).body) == {"server2": 1}
        assert stops((await rui.get("/v1/driver-data")).body) == dict.fromkeys(NODES, 0)
        for path in ("driver-data?", "driver-data/pages?", "driver-data/pages?node=server2&", "erasures?"):
            assert (await rui.get(f"/v1/{path}driver_id={NAME}")).status == 403
        assert (await her.send("POST", "/v1/erasures", WHO)).status == 403
        for cursor in ("bill:x", "node", "journal:" + "9" * 19):
            assert (await her.get(f"/v1/driver-data/pages?cursor={cursor}")).status == 422

        node = net.nodes["server1"]
        unsigned = Notices(node.drivers, None).write(erasure_subject(NAME), None, is_blocked=False).text
        as_node = [CallApi("POST", NOTICES_PATH, {"items": [unsigned]}), CallApi("POST", "/v1/erasures", WHO)]
        passed_on, asked = [await node.dispatcher.ask(Request("server2", each)) for each in as_node]
        assert (passed_on.body, asked.status) == (b'{"refused":[0]}', 403), "a node's key erases nobody"

        await net.operator("server2").send("POST", "/v1/erasures", WHO)
        await until_states(net.operator(), "not-asked", "done")
        export = (await her.get("/v1/driver-data")).body
        assert (stops(export), [each["node"] for each in export["missing"]]) == ({"server1": 1}, ["server2"])


@pytest.mark.long
async def test_a_restored_backup_is_erased_again_without_any_peer(tmp_path: Path) -> None:
    async with running_node(tmp_path) as client:
        await client.create()
        await client.reserve(driver_id=NAME)
    backup = BytesIO((tmp_path / "server1.db").read_bytes())
    async with running_node(tmp_path) as client:
        await erased(Site(client), NAME)
    restore(backup, tmp_path / "server1.db", datetime.now(UTC), discards_newer=True)
    assert files_with(tmp_path, NAME)
    async with running_node(tmp_path) as client:
        await until_states(Caller(client.session, client.node, {}), "done")
        assert files_with(tmp_path, NAME) == []


@pytest.mark.slow
async def test_a_restored_backup_loses_the_cards_that_only_another_node_knew(tmp_path: Path) -> None:
    database = tmp_path / "server2.db"
    async with companies(tmp_path) as net:
        await net.operator().send("PUT", "/v1/cards/04A1B2C3", WHO)
        await net.operator().send("PUT", "/v1/cards/RUI1?node=server2", {"driver_id": "rui", "parent": "04A1B2C3"})
        await net.stop("server2")
        backup = BytesIO(database.read_bytes())
        await net.start("server2")
        await net.operator().send("POST", "/v1/erasures", WHO)
        await until_states(net.operator(), "done", "done")
        await net.stop("server1")
        await net.stop("server2")
        restore(backup, database, datetime.now(UTC), discards_newer=True)
        await net.start("server2")
        await until_states(net.operator(at="server2"), "unreachable", "done")
        assert str(database) not in map(str, files_with(tmp_path, "04A1B2C3"))
