"""The line and its mail through a takeover, with processes, PostgreSQL and an SMTP server."""

import sys
from contextlib import AsyncExitStack

import aiohttp
import pytest

from tests.nodes.node_process import started
from tests.nodes.running import POINT
from tests.nodes.runtime.standbys import START_MS, Process
from tests.support.smtp import serving
from tests.support.waiting import PROCESS_PATIENCE_S, until

pytestmark = pytest.mark.long

COMMAND = [sys.executable, "-m", "nodes", "node", "--id", "server1", "--port", "0", "--json"]
DRIVERS = ("ana", "bia", "caio", "dora")


async def ask_for_yard(node, driver_id):
    wish = {"site_id": "server1.yard", "start_ms": START_MS, "end_ms": START_MS + 3_600_000, "wait": True}
    return await node.ask("POST", "/v1/reservations", wish | {"driver_id": driver_id}, driver_id)


async def cancel(node, reservation_id):
    status, body = await node.ask("DELETE", f"/v1/reservations/{reservation_id}", key=reservation_id)
    assert status == 200, body


async def read(node, path):
    status, body = await node.ask("GET", path)
    assert status == 200, body
    return body


async def test_the_standby_keeps_the_order_and_sends_the_mail_that_was_due(new_database, tmp_path):
    async with AsyncExitStack() as stack, aiohttp.ClientSession() as http, serving() as (inbox, mail_port):
        env = {
            "RECARGA_DATABASE_URL": new_database(),
            "RECARGA_DATA": str(tmp_path),
            "RECARGA_STANDBY": "1",
            "RECARGA_MAIL_URL": f"smtp://127.0.0.1:{mail_port}",
            "RECARGA_MAIL_FROM": "bays@works.example",
        }
        first = Process(*await stack.enter_async_context(started(COMMAND, env)), http)
        await first.ready()
        second = Process(*await stack.enter_async_context(started(COMMAND, env)), http)
        await first.ask("POST", "/v1/points", {"id": "a", **POINT})
        await first.ask("PUT", "/v1/sites/server1.yard", {"points": ["a"]})
        for name in DRIVERS:
            await first.ask("PATCH", f"/v1/contacts/{name}", {"email": f"{name}@works.example"})
        responses = [await ask_for_yard(first, name) for name in DRIVERS]
        assert [status for status, _ in responses] == [201, 202, 202, 202]
        ana, bia, caio, dora = (body["id"] for _, body in responses)

        inbox.replies["RCPT"] = "451 try again later"
        await cancel(first, ana)
        first.process.kill()
        await first.process.wait()
        inbox.replies.clear()
        assert await second.ready() == 2
        await until(lambda: inbox.mails, PROCESS_PATIENCE_S)

        assert [await ask_for_yard(second, name) for name in DRIVERS] == responses
        _, newcomer = await ask_for_yard(second, "edu")
        assert newcomer["position"] == 3
        await cancel(second, (await read(second, f"/v1/waiting/{bia}"))["reservation_id"])
        assert (await read(second, f"/v1/waiting/{caio}"))["status"] == "BOOKED"
        line = await read(second, "/v1/waiting?site_id=server1.yard")
        assert [entry["id"] for entry in line["items"]] == [dora, newcomer["id"]]
        await until(lambda: len(inbox.mails) > 1, PROCESS_PATIENCE_S)
        assert [mail["To"] for mail in inbox.mails] == ["bia@works.example", "caio@works.example"]
