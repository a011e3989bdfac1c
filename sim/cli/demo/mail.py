"""The mail server of ``recarga up``, which prints each mail and delivers none."""

import asyncio
from collections.abc import AsyncGenerator, Iterable
from contextlib import asynccontextmanager
from email import message_from_bytes, policy

from aiosmtpd.smtp import SMTP, Envelope

from nodes.util.http_sessions import direct_session
from sim.city.charger.background import DRIVERS
from sim.cli.terminal import console, say

_DOMAIN = "recarga.example"


class _Printer:
    def __init__(self, *, json: bool) -> None:
        self._json = json

    async def handle_DATA(self, _server: SMTP, _session: object, envelope: Envelope) -> str:  # noqa: N802 - aiosmtpd's name
        mail = message_from_bytes(envelope.original_content or b"", policy=policy.default)
        text = "\n".join(mail.get_content().splitlines())
        if self._json:
            say(event="mail", to=str(mail["To"]), subject=str(mail["Subject"]), text=text)
        else:
            console().print(f"\nmail to {mail['To']}: {mail['Subject']}\n{text}\n")
        return "250 OK"


@asynccontextmanager
async def printing_mail(*, json: bool) -> AsyncGenerator[dict[str, str]]:
    """Context manager that runs the mail server. Yields the environment variables by which a node uses the server."""
    printer = _Printer(json=json)
    server = await asyncio.get_running_loop().create_server(lambda: SMTP(printer, hostname=_DOMAIN), "127.0.0.1", 0)
    port = server.sockets[0].getsockname()[1]
    try:
        yield {"RECARGA_MAIL_URL": f"smtp://127.0.0.1:{port}", "RECARGA_MAIL_FROM": f"bays@{_DOMAIN}"}
    finally:
        server.close()


async def give_addresses(urls: Iterable[str]) -> None:
    """Give each demo driver without an email address an address, at each node."""
    async with direct_session() as session:
        for url in urls:
            for driver_id in DRIVERS:
                path = f"{url}/v1/contacts/{driver_id}"
                async with session.get(path) as response:
                    email = (await response.json()).get("email")
                if not email:
                    (await session.patch(path, json={"email": f"{driver_id}@{_DOMAIN}"})).release()
