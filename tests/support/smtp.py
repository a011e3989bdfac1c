"""An SMTP server on loopback, by aiosmtpd."""

import asyncio
from contextlib import asynccontextmanager
from email import message_from_bytes, policy

from aiosmtpd.smtp import SMTP, AuthResult

PASSWORD = "s3cret-pass"


class Inbox:
    def __init__(self):
        self.mails = []
        self.replies = {}

    async def handle_RCPT(self, _server, _session, envelope, address, _options):  # noqa: N802 - aiosmtpd's name
        envelope.rcpt_tos.append(address)
        return self.replies.get("RCPT", "250 OK")

    async def handle_DATA(self, _server, _session, envelope):  # noqa: N802 - aiosmtpd's name
        self.mails.append(message_from_bytes(envelope.content, policy=policy.default))
        return self.replies.get("DATA", "250 OK")


def authenticate(_server, _session, _envelope, _mechanism, login):
    is_right = (login.login, login.password) == (b"bays@works.example", PASSWORD.encode())
    return AuthResult(success=is_right, handled=False, message=None if is_right else f"535 not {login.password}")


@asynccontextmanager
async def serving(implicit_tls=None, **options):
    """Yield an inbox and its port."""
    inbox = Inbox()
    server = await asyncio.get_running_loop().create_server(
        lambda: SMTP(inbox, hostname="inbox", authenticator=authenticate, **options), "127.0.0.1", 0, ssl=implicit_tls
    )
    async with server:
        yield inbox, server.sockets[0].getsockname()[1]
