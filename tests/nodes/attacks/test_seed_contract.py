"""The seed contract where there are keys: open, with a token, or not at all; over two nodes."""

from collections.abc import AsyncIterator
from pathlib import Path

import pytest

from nodes.auth.permissions import LegacyApi
from tests.nodes.attacks.network import Caller, NodesWithKeys, network

POINT = "/?nome=Praia&localizacao=Recife&potencia_maxima=22&tipo_conector=CCS2&preco_kwh=1.89"


async def reserve(who: Caller, name: str, server: str = "server2", **headers: str) -> tuple[int, str]:
    wish = {"server_id": server, "nome_posto": "Centro 1", "nome_cliente": name}
    response = await who.send("POST", "/reservar", wish, **headers)
    return response.status, response.body.get("message") or response.problem


@pytest.fixture(params=list(LegacyApi))
async def net(tmp_path: Path, request: pytest.FixtureRequest) -> AsyncIterator[NodesWithKeys]:
    async with network(tmp_path, "server1", "server2", seed_contract=request.param) as made:
        yield made


async def test_who_may_speak_it(net: NodesWithKeys) -> None:
    """Seed clients know of no tokens; where they are let in, they are let in everywhere, other nodes' points included."""
    mode: LegacyApi = net.settings["seed_contract"]
    guest = net.guest()
    driver = net.caller("driver", "ana")
    operator = net.caller("operator", "root")
    if mode is LegacyApi.OFF:
        for who in (guest, driver, operator):
            assert (await who.get("/")).status == 404
            assert (await who.send("POST", POINT)).status == 404
            assert (await who.send("POST", "/reservar", {})).status == 404
        return
    is_open = mode in (LegacyApi.OPEN, LegacyApi.LOCAL)
    assert (await guest.get("/")).status == (200 if is_open else 401)
    assert (await guest.send("POST", POINT)).status == (200 if is_open else 401)
    assert (await driver.send("POST", POINT.replace("Praia", "B"))).status == (200 if is_open else 403)
    assert (await operator.send("POST", POINT.replace("Praia", "C"))).status == 200
    assert (await driver.get("/")).status == 200
    assert (await reserve(guest, "Bia"))[0] == (200 if is_open else 401)
    assert (await reserve(driver, "Bia")) == (403, "forbidden")
    if not is_open:
        assert (await reserve(driver, "ana"))[0] == 200
    assert (await reserve(operator, "Carlos", "server1"))[0] == 200
    assert (await guest.get("/v1/points")).status == 401


@pytest.mark.parametrize("headers", [{"X-Forwarded-For": "127.0.0.1"}, {"Host": "charging.example"}])
async def test_the_local_mode_needs_a_token_behind_a_proxy(tmp_path, headers):
    async with network(tmp_path, "server1", seed_contract=LegacyApi.LOCAL) as net:
        assert (await net.guest().send("POST", POINT, **headers)).status == 401
        assert (await reserve(net.guest(), "Bia", "server1", **headers))[0] == 401
        assert (await net.caller("driver", "ana").send("POST", POINT, **headers)).status == 403
        assert (await net.caller("operator", "root").send("POST", POINT, **headers)).status == 200
