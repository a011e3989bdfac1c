"""A node's calls to other machines: behind a proxy, without keys, and to receivers that ask for a pause."""

import asyncio
import os
import time
from collections.abc import AsyncIterator
from email.utils import formatdate
from pathlib import Path

import pytest
from yarl import URL

from nodes.auth.key_file import write_key_file
from nodes.auth.keys import Algorithm, new_key
from nodes.errors import ConfigError
from nodes.ports import Outcome, WebRequest
from nodes.runtime.http_web import proxy_for
from nodes.runtime.webhook_receivers import read_receivers
from nodes.util.http_headers import retry_after_s
from tests.nodes.features.alerts.alerting import SECRET
from tests.nodes.running import running_node
from tests.support import refusing

ELSEWHERE = "http://hooks.invalid/hook"
"""An address whose name nobody looks up, because only the test's proxy gets the request."""


class Server:
    """A proxy or a receiver that records the heads of requests."""

    address: str

    def __init__(self) -> None:
        self.heads: list[str] = []
        self.response = "204 No Content"

    async def serve(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        self.heads.append((await reader.readuntil(b"\r\n\r\n")).decode())
        writer.write(f"HTTP/1.1 {self.response}\r\nContent-Length: 0\r\n\r\n".encode())
        await reader.read()
        writer.close()


@pytest.fixture
async def server(monkeypatch: pytest.MonkeyPatch) -> AsyncIterator[Server]:
    for name in [each for each in os.environ if each.lower().endswith("_proxy")]:
        monkeypatch.delenv(name)
    own = Server()
    async with await asyncio.start_server(own.serve, "127.0.0.1") as listening:
        own.address = f"127.0.0.1:{listening.sockets[0].getsockname()[1]}"
        yield own


async def post(url: str) -> Outcome:
    return await read_receivers([url], None, SECRET, 60)[0].post("id", "{}")


async def test_the_proxy_of_the_scheme_gets_its_own_password_and_none_of_netrc(
    server: Server, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    (tmp_path / "netrc").write_text("default login ana password s3cret")
    monkeypatch.setenv("NETRC", str(tmp_path / "netrc"))
    monkeypatch.setenv("HTTP_PROXY", f"bia:s3cret@{server.address}")
    assert await post(ELSEWHERE) == Outcome(204)
    assert server.heads[0].startswith(f"POST {ELSEWHERE} ")
    assert "\nProxy-Authorization: Basic YmlhOnMzY3JldA==" in server.heads[0]
    assert "\nAuthorization" not in server.heads[0]

    server.response = "407 Proxy Authentication Required"
    monkeypatch.setenv("https_proxy", f"http://bia:s3cret@{server.address}")
    assert await post("https://hooks.invalid/") == Outcome(None, "the proxy refuses the connection: HTTP 407")
    assert server.heads[1].startswith("CONNECT hooks.invalid:443 ")


async def test_no_proxy_is_followed_and_errors_hide_the_password(
    server: Server, monkeypatch: pytest.MonkeyPatch
) -> None:
    assert proxy_for(URL(ELSEWHERE)) is None
    monkeypatch.setenv("HTTP_PROXY", f"http://bia:s3cret@{refusing.ADDRESS}")
    failed = repr(await post(ELSEWHERE))
    assert ("no connection to the proxy" in failed, "s3cret" in failed) == (True, False)
    monkeypatch.setenv("HTTP_PROXY", f"socks5://bia:s3cret@{refusing.ADDRESS}")
    with pytest.raises(
        ConfigError, match=r"^HTTP_PROXY: expected http://\[user:password@\]host:port, for --webhook and OCPI$"
    ):
        await post(ELSEWHERE)
    assert await post(f"http://{server.address}/hook") == Outcome(204), "loopback needs no NO_PROXY"
    monkeypatch.setenv("NO_PROXY", "example.org, hooks.invalid")
    assert proxy_for(URL(ELSEWHERE)) is None


@pytest.mark.parametrize(("has_keys", "status"), [(False, None), (True, 204)])
async def test_only_a_node_with_keys_calls_a_party_on_another_machine(server, tmp_path, monkeypatch, has_keys, status):
    """A backup is tried without keys, and must not send its old data to the real parties."""
    keys = tmp_path / "keys.json"
    write_key_file(keys, [new_key(Algorithm.EDDSA)], is_new=True)
    monkeypatch.setenv("HTTP_PROXY", server.address)
    async with running_node(tmp_path, auth_keys=keys if has_keys else None) as client:
        web = client.node.ocpi.client._web
        remote = await web.request(WebRequest("GET", ELSEWHERE, {}, None, 60))
        assert (remote.status, len(server.heads)) == (status, int(has_keys))
        local = await web.request(WebRequest("GET", f"http://{server.address}/", {}, None, 60))
        assert local.status == 204


@pytest.mark.parametrize("proxy", ["socks5://proxy.invalid:1080", "http://:3128", "http://proxy.invalid:0"])
@pytest.mark.usefixtures("server")
async def test_a_proxy_needs_a_scheme_of_http_a_host_and_a_port(monkeypatch, proxy):
    monkeypatch.setenv("HTTP_PROXY", proxy)
    with pytest.raises(ConfigError, match="HTTP_PROXY: expected"):
        proxy_for(URL(ELSEWHERE))


async def test_a_receiver_may_name_the_end_of_its_pause(server: Server) -> None:
    server.response = f"429 Busy\r\nRetry-After: {formatdate(time.time() + 6_000, usegmt=True)}"
    assert 5_000 < (await post(f"http://{server.address}/hook")).retry_after_s <= 6_000


@pytest.mark.parametrize(
    ("text", "seconds"),
    [
        ("120", 120),
        ("Sun, 06 Nov 1994 08:51:37 GMT", 120),
        ("Sunday, 06-Nov-94 08:51:37 GMT", 120),
        ("Sun Nov  6 08:51:37 1994", 120),
        ("Sun, 06 Nov 1994 08:00:00 GMT", 0),
        ("Sun, 36 Nov 1994 08:51:37 GMT", None),
        ("Sun, 06 Nov 99999999999999999999 08:51:37 GMT", None),
        ("-1", None),
        ("soon", None),
        ("", None),
    ],
)
def test_retry_after_counts_from_the_date_of_its_response(text: str, seconds: int | None) -> None:
    assert retry_after_s({"Retry-After": text, "Date": "Sun, 06 Nov 1994 08:49:37 GMT"}) == seconds
