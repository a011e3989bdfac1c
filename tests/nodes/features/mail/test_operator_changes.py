"""An operator's changes of a reservation reach the driver through a real mail server."""

from nodes.runtime.smtp_mailer import read_mailer
from tests.nodes.running import ok, running_node
from tests.support.smtp import serving
from tests.support.waiting import until


async def test_a_move_and_a_cancellation_are_mailed(tmp_path):
    async with serving() as (inbox, port):
        mailer = read_mailer(f"smtp://127.0.0.1:{port}", "bays@works.example", None)
        async with running_node(tmp_path, mailer=mailer) as client:
            await ok(client, "PATCH", "/v1/contacts/ana", {"email": "ana@works.example"})
            await client.create()
            reservation = (await client.reserve()).body
            path = f"/v1/reservations/{reservation['id']}?by=operator"
            await ok(client, "PATCH", path, {name: reservation[name] + 3_600_000 for name in ("start_ms", "end_ms")})
            await until(lambda: len(inbox.mails) == 1)
            await ok(client, "DELETE", path)
            await until(lambda: len(inbox.mails) == 2)
    assert [mail["Recarga-Kind"] for mail in inbox.mails] == ["changed", "cancelled"]
    assert {mail["To"] for mail in inbox.mails} == {"ana@works.example"}
