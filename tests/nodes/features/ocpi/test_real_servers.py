"""A node on PostgreSQL and a party, both over TLS; and the limits of the HTTP adapter."""

import json
import ssl
import sys
from contextlib import asynccontextmanager

import aiohttp
import pytest
from aiohttp import web
from websockets.asyncio.client import connect

from nodes.auth.dev_ca import dev_ca
from nodes.ports import WebRequest
from nodes.runtime.http_web import HttpWeb
from sim.worlds.process import free_port
from tests.nodes.features.ocpi.party import NOW, Platform, authorization
from tests.nodes.features.ocpi.quay import QUAY
from tests.nodes.node_process import started
from tests.nodes.running import POINT
from tests.support.waiting import PROCESS_PATIENCE_S, until


@asynccontextmanager
async def serving(handle, tls=None):
    """Yield the port of a server."""
    runner = web.ServerRunner(web.Server(handle))
    await runner.setup()
    await web.TCPSite(runner, "127.0.0.1", 0, ssl_context=tls).start()
    try:
        yield runner.addresses[0][1]
    finally:
        await runner.cleanup()


@pytest.fixture
def tls(tmp_path):
    """The context of a server, whose files are in ``tmp_path``."""
    dev_ca(tmp_path, ["party"])
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(tmp_path / "party/cert.pem", tmp_path / "party/key.pem")
    return context


async def test_the_adapter_follows_no_redirect_bounds_the_body_and_checks_certificates(tls):
    async def handle(request):
        return web.Response(
            status=307, headers={"Location": "/again", "Set-Cookie": "a=b"}, text=str(request.cookies) * 999
        )

    adapter = HttpWeb()
    async with serving(handle) as port, serving(handle, tls) as tls_port:
        urls = [f"http://localhost:{port}/"] * 2 + [f"https://127.0.0.1:{tls_port}/"]
        first, second, untrusted = [await adapter.request(WebRequest("GET", url, {}, None, 30, 4)) for url in urls]
        await adapter.close()
    assert (first.status, first.body) == (second.status, second.body) == (307, b"{}{}")
    assert "its certificate is refused" in untrusted.error


@pytest.mark.long
async def test_from_the_handshake_to_a_credit_through_a_kill(new_database, tls, tmp_path):
    north = Platform("north", "DE-NOR")

    async def handle(request):
        response = await north.serve(
            WebRequest(request.method, str(request.url), request.headers, await request.read(), 9)
        )
        return web.Response(status=response.status, body=response.body)

    port = free_port()
    base = f"https://127.0.0.1:{port}"
    files = ["--tls-cert", str(tmp_path / "party/cert.pem"), "--tls-key", str(tmp_path / "party/key.pem")]
    command = [sys.executable, "-m", "nodes", "node", "--id", "server1", "--port", str(port), "--json", *files]
    env = {
        "RECARGA_DATABASE_URL": new_database(),
        "RECARGA_DATA": str(tmp_path),
        "SSL_CERT_FILE": str(tmp_path / "party/ca.pem"),
    }
    trust = ssl.create_default_context(cafile=env["SSL_CERT_FILE"])
    async with serving(handle, tls) as party_port, aiohttp.ClientSession() as http:
        north.base = f"https://127.0.0.1:{party_port}"

        async def do(method, path, body=None):
            headers = authorization(north.secret) if path.startswith("/ocpi") else {}
            async with http.request(method, base + path, json=body, headers=headers, ssl=trust) as response:
                assert response.status < 300, await response.text()
                return await response.json()

        async with started(command, env) as (process, _):
            await do("POST", "/v1/points", {"id": "p1", **POINT})
            await do("PUT", "/v1/stations/CP1", {"registration": "ACCEPTED", "connectors": {"1": "server1.p1"}})
            await do("PUT", "/v1/company", {"party": "NL-REC"})
            await do("PUT", "/v1/locations/quay", QUAY)
            way = {"versions_url": f"{north.base}/versions", "token_a": "secret-of-north"}
            await do("POST", "/v1/partners/north/ocpi", {"origins": [north.base], "accept_drivers": True, **way})
            await do("PUT", "/ocpi/2.2.1/tokens/DE/NOR/CARD", north.token("CARD"))
            async with connect(f"wss://127.0.0.1:{port}/ocpp/CP1", subprotocols=["ocpp1.6"], ssl=trust) as station:

                async def call(action, **payload):
                    await station.send(json.dumps([2, action, action, payload]))
                    while (frame := json.loads(await station.recv()))[0] == 2:
                        await station.send(json.dumps([4, frame[1], "NotImplemented", "", {}]))
                    return frame[2]

                await call("BootNotification", chargePointVendor="a", chargePointModel="b")
                begun = await call("StartTransaction", connectorId=1, idTag="CARD", meterStart=0, timestamp=NOW)
                await call("StopTransaction", transactionId=begun["transactionId"], meterStop=50, timestamp=NOW)
            process.kill()
            await process.wait()
        async with started(command, env):
            await do("POST", "/v1/bills/server1.b1/corrections", {"reason": "why", "energy_wh": 20})
            await until(lambda: len({cdr["id"] for cdr in north.cdrs}) == 3, PROCESS_PATIENCE_S)
            assert (await do("GET", "/ocpi/2.2.1/cdrs"))["data"] == list(
                {cdr["id"]: cdr for cdr in north.cdrs}.values()
            )
            await until(lambda: [each["status"] for each in north.sessions] == ["COMPLETED"], PROCESS_PATIENCE_S)
            assert [each["kwh"] for each in (await do("GET", "/ocpi/2.2.1/sessions"))["data"]] == [0.05]
