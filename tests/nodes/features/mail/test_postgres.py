"""Bad news is read from PostgreSQL as it is from SQLite."""

import pytest
from sqlalchemy import make_url

from nodes.runtime.smtp_mailer import read_mailer
from tests.nodes.running import ok, running_node
from tests.support.smtp import serving
from tests.support.waiting import until


@pytest.mark.long
@pytest.mark.slow
async def test_a_cancellation_is_mailed_after_a_restart(tmp_path, new_database):
    async with serving() as (inbox, port):
        mailer = read_mailer(f"smtp://127.0.0.1:{port}", "bays@works.example", None)
        settings = {"database": make_url(new_database()), "mailer": mailer}
        async with running_node(tmp_path, **settings) as client:
            await ok(client, "PATCH", "/v1/contacts/ana", {"email": "ana@works.example"})
            await client.create()
            reservation = (await client.reserve()).body
            await ok(client, "DELETE", f"/v1/reservations/{reservation['id']}?by=operator")
        async with running_node(tmp_path, **settings):
            await until(lambda: inbox.mails)
    assert inbox.mails[0]["Recarga-Kind"] == "cancelled"
