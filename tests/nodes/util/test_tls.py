"""Clients trust a home-made authority, verify chain and host name, and say why a handshake has failed."""

import asyncio
import ssl

import pytest
from aiohttp import web

from nodes.api.server.tls_listener import mutual_tls_context
from nodes.clients.errors import ClientError, Unreachable
from nodes.clients.http_client import HttpClient
from nodes.cluster.peers.http_peers import HttpPeers
from nodes.errors import PeerUnreachable
from nodes.healthcheck import healthcheck
from nodes.requests.actions import ReadSnapshot
from nodes.requests.request import Request
from nodes.runtime.traces import Traces
from nodes.util.tls import client_context, https_context
from nodes.web.proxy import Upstream
from tests.support.own_authority import write_certificates


@pytest.fixture(autouse=True)
def _authority(tmp_path, monkeypatch):
    write_certificates(tmp_path)
    monkeypatch.setenv("SSL_CERT_FILE", str(tmp_path / "ca.pem"))
    https_context.cache_clear()
    yield
    https_context.cache_clear()


@pytest.fixture
def paths():
    """The paths that the server was asked for."""
    return []


@pytest.fixture
async def port(tmp_path, paths):
    async def respond(request):
        paths.append(request.path)
        return web.json_response({})

    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(tmp_path / "cert.pem", tmp_path / "key.pem")
    runner = web.ServerRunner(web.Server(respond))
    await runner.setup()
    await web.TCPSite(runner, "127.0.0.1", 0, ssl_context=context).start()
    yield runner.addresses[0][1]
    await runner.cleanup()


@pytest.fixture
async def ask():
    peers = HttpPeers("a", requests_max=1)
    yield lambda url: peers.ask("b", url, Request("b", ReadSnapshot("", 10)), 30_000)
    await peers.close()


async def test_a_peer_and_the_health_check_trust_the_authority(port, ask):
    assert (await ask(f"https://localhost:{port}")).status == 200
    assert await asyncio.to_thread(healthcheck, f"https://localhost:{port}") is None


async def test_the_exporter_of_traces_trusts_the_authority(port, paths, monkeypatch):
    monkeypatch.setenv("OTEL_EXPORTER_OTLP_ENDPOINT", f"https://localhost:{port}")
    monkeypatch.setenv("OTEL_EXPORTER_OTLP_TIMEOUT", "2")
    monkeypatch.setenv("no_proxy", "localhost")
    traces = Traces("a")
    traces._tracer.start_span("work").end()
    await asyncio.to_thread(traces.close)
    assert paths == ["/v1/traces"]


async def test_another_host_name_is_refused_and_logged_once(port, ask, caplog):
    for _ in range(2):
        with pytest.raises(PeerUnreachable, match="mismatch"):
            await ask(f"https://127.0.0.1:{port}")
    (line,) = [record.message for record in caplog.records if record.name.startswith("nodes.")]
    assert "mismatch" in line


async def test_the_web_clients_server_warns_once_of_a_failed_handshake(port, caplog):
    upstream = Upstream([f"https://127.0.0.1:{port}"], only_guarded=True)
    await upstream.start()
    assert [await upstream.url_for_station(None) for _ in range(2)] == [None, None]
    await upstream.stop()
    (line,) = [record.message for record in caplog.records if record.levelname == "WARNING"]
    assert "mismatch" in line


@pytest.mark.parametrize("is_set", [False, True])
async def test_an_unknown_authority_is_refused_with_advice_unless_that_is_followed(
    port, ask, tmp_path, monkeypatch, is_set
):
    write_certificates(tmp_path)  # of another authority than the server's
    if not is_set:
        monkeypatch.delenv("SSL_CERT_FILE")
    with pytest.raises(PeerUnreachable, match="certificate is refused") as refused:
        await ask(f"https://localhost:{port}")
    assert ("SSL_CERT_FILE" in str(refused.value)) != is_set


async def test_a_server_takes_a_client_certificate_of_the_authority(tmp_path):
    files = tmp_path / "cert.pem", tmp_path / "key.pem"
    context = client_context()
    context.load_cert_chain(*files)

    def greet(_reader, writer):
        writer.write(b"welcome")
        writer.close()

    demanding = mutual_tls_context(files, tmp_path / "ca.pem")
    async with await asyncio.start_server(greet, "127.0.0.1", 0, ssl=demanding) as server:
        reader, writer = await asyncio.open_connection("localhost", server.sockets[0].getsockname()[1], ssl=context)
        assert await reader.read() == b"welcome"
        writer.close()
        await writer.wait_closed()


async def test_a_client_names_a_missing_certificate_file_without_retrying(port, monkeypatch):
    monkeypatch.setenv("SSL_CERT_FILE", "ca.pme")
    async with HttpClient([f"https://localhost:{port}"]) as client:
        with pytest.raises(ClientError, match=r"SSL_CERT_FILE names ca\.pme, but there is no such file") as refusal:
            await client.ask("GET", "/v1/points")
    assert not isinstance(refusal.value, Unreachable)
