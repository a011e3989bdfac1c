"""The mistakes of a first hour with curl, at every operation of the OpenAPI document."""

import re
from pathlib import Path
from random import Random

import orjson
import pytest
from yarl import URL

from tests.nodes.running import CENTRO

PATHS = orjson.loads((Path(__file__).parents[3] / "docs" / "openapi.json").read_bytes())["paths"]
IGNORED = "Recarga-Ignored-Parameters"


def filled(path):
    return re.sub(r"{\w+}", "x", path)


def operations():
    return [(method, filled(path), operation) for path in PATHS for method, operation in PATHS[path].items()]


@pytest.mark.slow
async def test_every_operation_names_a_drawn_typo_and_none_of_its_own_parameters(client):
    draw = Random(1)
    for method, path, operation in operations():
        names = [parameter["name"] for parameter in operation.get("parameters", ()) if parameter["in"] == "query"]
        meant = draw.choice(names or [""])
        place = draw.randint(0, len(meant))
        typo = f"{meant[:place]}z{meant[place:]}"
        query = dict.fromkeys([*names, typo], "1")
        async with client.session.request(method, client.url + path, params=query) as response:
            assert response.headers[IGNORED] == (f'"{typo}";nearest="{meant}"' if meant else '"z"'), (method, path)


async def test_an_ignored_name_changes_no_answer_and_stays_short_text(client):
    await client.create()
    plain = await client.get(f"{CENTRO}/quote?energy_wh=20000")
    odd = {f'{number}"\r\nX-Own: é,' + "a" * 200: "1" for number in range(20)}
    reply = await client.get(f"{CENTRO}/quote", params={"energy_wh": "20000"} | odd)
    assert IGNORED not in plain.headers
    assert reply.body["energy_wh"] == 20_000
    assert re.fullmatch(r'("\d%22%0D%0AX-Own%3A%20%C3%A9%2Ca{34}"(, )?){8}', reply.headers[IGNORED])


@pytest.mark.slow
async def test_a_405_lists_all_methods_of_the_path(client):
    also_match_an_id = {"/v1/load-tests/activity", "/v1/reservations/weekly", "/v1/tariffs/preview"}
    for path in PATHS.keys() - also_match_an_id:
        reply = await client.send("OPTIONS", filled(path))
        methods = {method.upper() for method in PATHS[path]} | ({"HEAD"} if "get" in PATHS[path] else set())
        assert (reply.status, set(reply.headers["Allow"].split(", "))) == (405, methods), path


@pytest.mark.slow
@pytest.mark.parametrize("headers", [{}, {"Content-Type": "application/x-www-form-urlencoded"}])
async def test_json_without_its_content_type_is_told_the_header(client, headers):
    for method, path, operation in operations():
        if path.startswith("/v1/") and "application/json" in operation.get("requestBody", {}).get("content", ()):
            reply = await client.send(method, path, data=b"{}", headers=headers, skip_auto_headers=["Content-Type"])
            assert (reply.status, "Content-Type: application/json" in reply.body["detail"]) == (422, True), path


async def test_ids_without_their_node_and_offsets_without_their_plus_get_advice(client):
    for reply in (await client.reserve(point_id="p02"), await client.get("/v1/points/p02")):
        assert (reply.status, "with its node, such as server1.p02" in reply.body["detail"]) == (422, True)
    assert "ids with their nodes" in (await client.get("/v1/events?points=p01")).body["detail"]

    async def search(time):
        url = f"{client.url}/v1/points?free_from={time}&free_until=2031-01-01T00:00:00Z"
        async with client.session.get(URL(url, encoded=True)) as response:
            return response.status, "%2B" in await response.text()

    assert await search("2030-12-31T09:00:00+01:00") == (422, True)
    assert await search("2030-12-31T09:00:00%2B01:00") == (200, False)
    assert await search("2030-12-31+09:00") == (422, False)
