"""Running nodes, and a receiver on this machine that verifies with the library of Standard Webhooks."""

import asyncio
import sqlite3
from collections.abc import AsyncIterator, Callable
from contextlib import closing
from pathlib import Path
from typing import Any

import pytest
from aiohttp import web
from aiohttp.test_utils import TestServer as Server
from sqlalchemy import make_url
from standardwebhooks import Webhook

from nodes.config import Limits
from nodes.errors import ConfigError
from nodes.runtime.webhook_receivers import read_receivers
from tests.nodes.features.alerts.alerting import NEXT_SECRET, SECRET
from tests.nodes.running import running_node

QUICK = Limits(alert_check_s=0.02, alert_pause_s=0, webhook_retry_s=(0.02, 0.02), alert_disk_bytes=0)


class Receiver:
    """``/hook`` answers with ``statuses``, then with 204. ``/slow`` doesn't answer, ``/moved`` redirects."""

    def __init__(self) -> None:
        self.url = ""
        self.statuses: list[int] = []
        self.received: asyncio.Queue[tuple[str, Any]] = asyncio.Queue()
        self.is_over = asyncio.Event()

    async def respond(self, request: web.Request) -> web.Response:
        if request.path == "/moved":
            return web.Response(status=307, headers={"Location": "/hook"})
        if request.path == "/slow":
            await self.is_over.wait()
            return web.Response(status=503)
        message = Webhook(SECRET).verify(await request.read(), dict(request.headers))
        self.received.put_nowait((request.headers["webhook-id"], message))
        return web.Response(status=self.statuses.pop(0) if self.statuses else 204)


@pytest.fixture
async def receiver() -> AsyncIterator[Receiver]:
    own = Receiver()
    app = web.Application()
    app.router.add_post("/{name}", own.respond)
    async with Server(app, host="127.0.0.1") as server:
        own.url = f"http://127.0.0.1:{server.port}"
        yield own
        own.is_over.set()


async def test_an_alert_is_signed_repeated_listed_and_counted(tmp_path: Path, receiver: Receiver) -> None:
    receiver.statuses = [500]
    (tmp_path / "secret").write_text(f"\ufeff{NEXT_SECRET}\r\n{SECRET}\r\n", "utf-8")
    hooks = {"webhooks": (f"{receiver.url}/slow", f"{receiver.url}/hook"), "webhook_secret_file": tmp_path / "secret"}
    async with (
        running_node(tmp_path, limits=QUICK, **hooks) as first,
        running_node(tmp_path, "server2", limits=QUICK, peers={"server1": first.url}) as second,
    ):
        second.node.view.configure("server3", receiver.url)  # no node: it answers 404
        await first.create(name="São <b>Bento")
        await first.send("PATCH", "/v1/points/server1.centro-01", {"fault": "cable"})
        failed = await receiver.received.get()
        repeated = await receiver.received.get()
        assert failed == repeated
        listed = (await second.get("/v1/alerts")).body
        assert (failed[1]["type"], failed[1]["data"]["alerts"]) == ("alert.opened", listed["items"])
        assert listed["items"][0]["details"]["point_name"] == "São <b>Bento"
        assert (listed["nodes"], [each["node"] for each in listed["missing"]]) == (["server1", "server2"], ["server3"])
        assert (await second.get("/v1/alerts?node=server2")).body["items"] == []
        assert (await second.get("/v1/alerts?node=server1")).body == listed | {"nodes": ["server1"], "missing": []}
        assert 'recarga_alerts{kind="fault"} 1.0' in (await first.get("/metrics")).body
        await first.send("PATCH", "/v1/points/server1.centro-01", {"fault": ""})
        _, closed = await receiver.received.get()
        assert (closed["type"], closed["data"]["alerts"][0]["id"]) == ("alert.closed", listed["items"][0]["id"])


@pytest.mark.slow
async def test_a_locked_database_is_waited_for_and_reported_meanwhile(tmp_path: Path, receiver: Receiver) -> None:
    (tmp_path / "secret").write_text(SECRET)
    hooks = {"webhooks": (f"{receiver.url}/hook",), "webhook_secret_file": tmp_path / "secret"}
    point = {"name": "A", "max_power_w": 1, "price_per_kwh_minor": 1, "currency": "BRL"}
    async with running_node(tmp_path, limits=QUICK, **hooks) as node:
        with closing(sqlite3.connect(tmp_path / "server1.db", isolation_level=None)) as browser:
            browser.execute("BEGIN IMMEDIATE")
            assert (await node.send("POST", "/v1/points", point | {"id": "early"})).status == 504
            _, opened = await receiver.received.get()
            assert [alert["kind"] for alert in opened["data"]["alerts"]] == ["database_locked"]
            assert (await node.get("/v1/alerts")).body["items"] == opened["data"]["alerts"]
            assert (await node.send("POST", "/v1/points", point | {"id": "late"})).status == 503
            browser.execute("ROLLBACK")
        _, closed = await receiver.received.get()
        assert closed["type"] == "alert.closed"
        assert (await node.send("POST", "/v1/points", point | {"id": "late"})).status == 201
        assert (await node.get("/v1/points/server1.early")).status == 200


@pytest.mark.long
async def test_nothing_is_sent_without_the_lease(
    tmp_path: Path, receiver: Receiver, new_database: Callable[[], str]
) -> None:
    limits = Limits(lease_renewal_s=400, lease_s=500, takeover_silence_s=600)
    standby: dict[str, Any] = {"database": make_url(new_database()), "standby": True, "limits": limits}
    async with running_node(tmp_path, **standby, webhooks=(f"{receiver.url}/hook",), webhook_secret=SECRET) as client:
        lease = client.node.lease
        webhooks = client.node.alerts.webhooks
        assert lease is not None
        lease._until_s = 0
        assert [each["error"] for each in await webhooks.test()] == ["this process doesn't serve"]
        assert receiver.received.empty()
        await lease._renew()
        assert [each["status"] for each in await webhooks.test()] == [204]


async def test_a_test_event_follows_no_redirect_and_shows_no_address(tmp_path: Path, receiver: Receiver) -> None:
    addresses = (receiver.url.replace("//", "//user:hidden@") + "/hook?token=hidden", f"{receiver.url}/moved")
    full = Limits(alert_disk_bytes=2**62, alert_disk_share=1.1)
    async with running_node(tmp_path, limits=full, webhooks=addresses, webhook_secret=SECRET) as client:
        assert (await receiver.received.get())[1]["data"]["alerts"][0]["kind"] == "disk_filling"
        outcomes = (await client.post("/v1/webhooks/test")).body["items"]
    assert [each["status"] for each in outcomes] == [204, 307]
    assert "redirects aren't followed" in outcomes[1]["error"]
    assert "hidden" not in str(outcomes)
    assert receiver.received.get_nowait()[1]["type"] == "webhook.test"
    assert receiver.received.empty()


async def test_a_receiver_that_does_not_answer_is_left(receiver: Receiver) -> None:
    (slow,) = read_receivers([f"{receiver.url}/slow"], None, SECRET, 0.01)
    assert await slow.post("msg_1", "{}") == (None, "no response within 0.01 s", 0)


@pytest.mark.parametrize(
    ("url", "file", "secret", "message"),
    [
        ("127.0.0.1/hidden", None, SECRET, "--webhook no. 1: expected one address"),
        ("http://127.0.0.1:hidden/", None, SECRET, "--webhook no. 1: expected one address"),
        ("http://127.0.0.1/hidden,http://127.0.0.1/", None, SECRET, "--webhook no. 1: expected one address"),
        ("http://127.0.0.1/", None, None, "needs either --webhook-secret-file or RECARGA_WEBHOOK_SECRET"),
        ("http://127.0.0.1/", None, "whsec_hidden", "RECARGA_WEBHOOK_SECRET: expected whsec_ and at least 24 bytes"),
        ("http://127.0.0.1/", Path("whsec_hidden"), None, "--webhook-secret-file: No such file"),
    ],
)
def test_wrong_settings_are_named_but_not_quoted(url: str, file: Path | None, secret: str | None, message: str) -> None:
    with pytest.raises(ConfigError, match=message) as raised:
        read_receivers([url], file, secret, 1)
    assert "hidden" not in str(raised.value)
