"""No password, token or key is printed when an option is refused or a connection fails."""

import asyncio
import logging
import subprocess
import sys
from base64 import b64encode
from pathlib import Path
from unittest.mock import AsyncMock

import pytest
from aiohttp import web

from nodes.healthcheck import healthcheck
from nodes.runtime.broker_acl.files import AccessFolder
from nodes.runtime.broker_acl.sync import AclSync
from nodes.util.redaction import redacted, redacted_url
from nodes.web.proxy import Call, NoNodeResponds, Upstream
from sim.cli import app
from sim.worlds.process import free_port
from tests.nodes.running import running_node
from tests.support.cli_runner import CliRunner
from tests.support.waiting import until

SECRET = "s3cr3t"
TOKEN = f"eyJhbGciOiJFZERTQSJ9.{SECRET}.{SECRET}"
KEYS = f'{{"keys": [{{"kty": "oct", "k": "{SECRET}"}}]}}'
PASSWORDS = [SECRET, *(f"{SECRET}{sign}{SECRET}" for sign in "@/?#[ ="), f"12/{SECRET}", f"{SECRET * 30}"]
"""As people type them, without escapes."""
SMOKE = str(Path(__file__).parents[2] / "scenarios" / "smoke.yaml")
NODE = ["node", "--id", "a", "--port", "0"]


def output_of(arguments: list[str]) -> str:
    result = CliRunner().invoke(app, arguments)
    assert isinstance(result.exception, SystemExit), result.output
    assert result.exit_code in (1, 2)
    return result.output


@pytest.fixture(autouse=True)
def _elsewhere(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(logging, "basicConfig", lambda **_: None)


@pytest.mark.parametrize(
    "command",
    [
        [*NODE, "--broker", "wss://me:{}@127.0.0.1:x/mqtt"],
        [*NODE, "--json", "--broker", "mqtt://me:{}@127.0.0.1:x"],
        [*NODE, "--broker", "me:{}@127.0.0.1"],
        [*NODE, "--broker", "mqtt://127.0.0.1/a?password={}"],
        [*NODE, "--broker", "mqtt://127.0.0.1", "--broker-password-file", "{}"],
        [*NODE, "--peer", "http://me:{}@127.0.0.1"],
        [*NODE, "--peer", "b=http://me:{}@127.0.0.1:x"],
        [*NODE, "--url", "http://me:{}@127.0.0.1:x"],
        [*NODE, "--web-broker", "wss://me:{}@127.0.0.1"],
        [*NODE, "--database-url", "mysql://me:{}@127.0.0.1/db"],
        ["web", "--node", "http://me:{}@127.0.0.1:x"],
        ["access", "access", "--node", "http://me:{}@127.0.0.1"],
        ["client", "nodes", "--node", "http://me:{}@127.0.0.1"],
        ["client", "nodes", "--json", "--node", "http://:{}@127.0.0.1"],
        ["run", SMOKE, "--target", "http://me:{}@127.0.0.1"],
        ["charger", "--url", "ws://me:{}@127.0.0.1:x/ocpp"],
    ],
    ids=" ".join,
)
def test_a_refused_url_is_printed_without_its_password(command: list[str]) -> None:
    for password in [each for each in PASSWORDS if command[0] != "charger" or not each[0].isdigit()]:  # no host "me"
        assert SECRET not in output_of([*command[:-1], command[-1].format(password)])


@pytest.mark.parametrize(
    "command",
    [
        [*NODE, "--auth-keys", KEYS],
        [*NODE, "--database-url", f"postgresql://me:a@{SECRET}@127.0.0.1/db"],
        [*NODE, "--database-url", f"postgresql://me:{SECRET}@127.0.0.1:PORT/db"],
        ["token", "--role", "driver", "--sub", "a", "--keys", KEYS],
        ["client", "nodes", "--token-file", TOKEN],
        ["run", SMOKE, "--target", "http://127.0.0.1:PORT", "--token-file", TOKEN],
        ["run", SMOKE, "--target", f"http://127.0.0.1:PORT/?token={SECRET}"],
        ["charger", "--url", f"ws://me:{SECRET}@127.0.0.1:PORT/ocpp"],
    ],
    ids=lambda command: " ".join(command[:1] + command[-2:-1]),
)
def test_secrets_in_the_wrong_place_and_failed_connections(command: list[str], tmp_path: Path) -> None:
    output = output_of([each.replace("PORT", str(free_port())) for each in command])
    assert SECRET not in output
    assert not any(SECRET.encode() in file.read_bytes() for file in tmp_path.rglob("*") if file.is_file())


def test_a_node_starts_with_a_login_in_its_url_and_does_not_publish_it(
    monkeypatch: pytest.MonkeyPatch, caplog: pytest.LogCaptureFixture
) -> None:
    serve = AsyncMock(return_value=0)
    monkeypatch.setattr("nodes.runtime.process.serve", serve)
    CliRunner().invoke(app, [*NODE, "--url", f"http://me:{SECRET}@127.0.0.1:9"])
    assert serve.call_args.args[0].url == "http://127.0.0.1:9"
    assert "user and password are left out" in caplog.text


@pytest.mark.slow
def test_a_url_whose_option_was_forgotten() -> None:
    command = [sys.executable, "-m", "sim", *NODE, f"mqtt://me:{SECRET}@host"]
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    assert "mqtt://***@host" in done.stderr


@pytest.mark.parametrize(
    ("url", "shown"),
    [
        ("mqtt://me:a@b/c@host:1883/x", "mqtt://***@host:1883/x"),
        ("b=http://[::1]:9000", "b=http://[::1]:9000"),
        ("mqtt://me:password", "mqtt://me:***"),
        ("wss://host/mqtt?signature=abc", "wss://host/mqtt?***"),
        ("localhost:1883", "localhost:1883"),
    ],
)
def test_what_is_no_secret_stays(url: str, shown: str) -> None:
    assert redacted_url(url) == shown


def test_messages_that_say_what_is_expected_stay() -> None:
    message = 'expected postgresql://user:password@host:port/db, {"keys": […]} or path.to.key=value at http://a:1/b'
    assert redacted(message) == message


async def test_logs_of_failed_requests(tmp_path: Path, caplog: pytest.LogCaptureFixture) -> None:
    """A peer's password still reaches the proxy that it is for."""
    caplog.set_level(logging.INFO, "nodes")
    logins: list[str | None] = []

    async def refuse(request: web.BaseRequest) -> web.Response:
        logins.append(request.headers.get("Authorization"))
        return web.Response(status=401)

    runner = web.ServerRunner(web.Server(refuse))
    port = free_port()
    await runner.setup()
    await web.TCPSite(runner, "127.0.0.1", port).start()
    async with running_node(tmp_path, peers={"b": f"http://me:{SECRET}@127.0.0.1:{port}"}) as client:
        await until(lambda: logins)
        assert logins[0] == "Basic " + b64encode(f"me:{SECRET}".encode()).decode()
        assert (await client.get("/v1/nodes")).body["items"][1]["url"] == f"http://127.0.0.1:{port}"
    acl_sync = AclSync(AccessFolder(tmp_path / "access", "c"), {"b": f"http://127.0.0.1:{port}"}, lambda: SECRET)
    following = asyncio.ensure_future(acl_sync.follow(1))
    await until(lambda: "cannot read its points" in caplog.text)
    following.cancel()
    await asyncio.wait([following])
    await runner.cleanup()
    upstream = Upstream([gone := f"http://me:{SECRET}@127.0.0.1:{port}"])
    await upstream.start()
    with pytest.raises(NoNodeResponds):
        await upstream.send(Call("GET", "/", [], b""))
    await upstream.stop()
    assert "cannot connect to http://***@127.0.0.1" in caplog.text
    assert SECRET not in f"{caplog.text}{healthcheck(gone)}"
