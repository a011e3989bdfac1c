"""Mail over SMTP, with one connection for each mail."""

import asyncio
import re
import ssl
from contextlib import suppress
from dataclasses import dataclass, field
from email.message import EmailMessage
from email.policy import SMTP
from email.utils import formataddr, formatdate, parseaddr
from hashlib import sha256
from urllib.parse import unquote, urlsplit

import aiosmtplib

from nodes.domain.mail import ADDRESS_PATTERN
from nodes.errors import ConfigError
from nodes.ports import ContentRefused, Letter, MailFailure
from nodes.util.process import is_this_machine
from nodes.util.tls import client_context, handshake_failure

_PORTS = {"smtp": 587, "smtps": 465}
_REPLY_CHARS_MAX = 200
_OF_SESSION = (421, 530)
"""Reply codes that may come at any step, and concern all mails: the server is closing, or demands a login or TLS."""
_OF_SETTINGS = re.compile(
    r"(?i)\b5\.(1\.[78]|[37]\.\d+|5\.[1-9])\b|sender|relay(?! recipient)|helo|client host|authenticat"
)
"""Matches a reply to RCPT that blames the node, and not the recipient. Postfix reports all restrictions at RCPT."""


@dataclass(frozen=True, slots=True, kw_only=True)
class SmtpMailer:
    """The ``Mailer`` port over SMTP, with a new connection for each mail."""

    host: str
    port: int
    has_implicit_tls: bool
    needs_starttls: bool
    user: str | None
    password: str | None = field(repr=False)
    sender_name: str
    sender_address: str
    timeout_s: float = 30.0
    """Timeout for all steps before the content. Some servers delay the greeting by several seconds, against spam."""
    content_timeout_s: float = 600.0
    """Timeout for the content and the reply, as RFC 5321 asks.

    A server that scans for long would else get the mail twice.
    """
    tls_context: ssl.SSLContext = field(default_factory=client_context)

    async def send(self, letter: Letter) -> MailFailure | None:
        """Hand a mail to the SMTP server in one attempt. Returns the failure, or None if the mail is accepted."""
        client = aiosmtplib.SMTP(
            hostname=self.host,
            port=self.port,
            username=self.user,
            password=self.password,
            local_hostname=self._domain,
            use_tls=self.has_implicit_tls,
            start_tls=self.needs_starttls,
            tls_context=self.tls_context,
            timeout=None,
        )
        timeout_s = self.timeout_s
        try:
            async with asyncio.timeout(timeout_s):
                await client.connect()
                await client.mail(self.sender_address)
                await client.rcpt(letter.to)
            timeout_s = self.content_timeout_s
            async with asyncio.timeout(timeout_s):
                await client.data(self._message(letter).as_bytes())
        except TimeoutError:
            return MailFailure(f"the mail server has not responded within {timeout_s:g} s")
        except (aiosmtplib.SMTPException, OSError) as error:
            return self._failure(error)
        else:
            with suppress(aiosmtplib.SMTPException, OSError):  # the server has the mail
                await client.quit(timeout=1)
            return None
        finally:
            client.close()

    @property
    def _domain(self) -> str:
        return self.sender_address.partition("@")[2]

    def _message(self, letter: Letter) -> EmailMessage:
        message = EmailMessage(SMTP.clone(cte_type="7bit"))  # not every server takes 8 bits
        message["From"] = formataddr((self.sender_name, self.sender_address))
        message["To"] = letter.to
        # The library would decode what looks like an encoded word (RFC 2047), even to a line break.
        message["Subject"] = " ".join(letter.subject.split()).replace("=?", "= ?")
        message["Date"] = formatdate(usegmt=True)
        digest = sha256(f"{letter.key} {letter.to}".encode()).hexdigest()[:24]
        message["Message-ID"] = f"<{digest}@{self._domain}>"
        message["Auto-Submitted"] = "auto-generated"  # no out-of-office replies (RFC 3834)
        message["Recarga-Kind"] = letter.kind
        message.set_content(letter.text)
        return message

    def _failure(self, error: Exception) -> MailFailure:
        if isinstance(error, aiosmtplib.SMTPAuthenticationError):  # its reply might quote the password
            if error.code < 500:
                return MailFailure(f"the mail server can't check the login at present ({error.code})")
            return MailFailure(f"the mail server refuses the login ({error.code}); check the user and the password")
        if isinstance(error, aiosmtplib.SMTPResponseException):
            return _refusal(error)
        cause = error.__cause__ or error
        if isinstance(cause, ssl.SSLCertVerificationError):
            return MailFailure(f"no connection to the mail server: {handshake_failure(cause)}")
        return MailFailure(f"no usable connection to the mail server: {cause}")


def _refusal(error: aiosmtplib.SMTPResponseException) -> MailFailure:
    reply = "".join(char if char.isprintable() else " " for char in error.message[:_REPLY_CHARS_MAX])
    text = f"the mail server replies {error.code} {reply}"
    is_of_recipient = isinstance(error, aiosmtplib.SMTPRecipientRefused)
    is_of_mail = is_of_recipient or isinstance(error, aiosmtplib.SMTPDataError)
    if error.code in _OF_SESSION or not is_of_mail:
        return MailFailure(text)
    is_of_settings = is_of_recipient and _OF_SETTINGS.search(_without_addresses(reply)) is not None
    is_final = error.code >= 500 and not is_of_settings
    kind = ContentRefused if is_final and not is_of_recipient else MailFailure
    return kind(text, is_of_server=False, is_final=is_final)


def _without_addresses(reply: str) -> str:
    return re.sub(r"\S+@\S+", "", reply)


def read_mailer(url: str | None, sender: str | None, password: str | None) -> SmtpMailer:
    """Return the mailer of ``--mail-url`` and ``--mail-from``. Raises ``ConfigError``, which quotes no password."""
    if url is None or sender is None:
        raise ConfigError("--mail-url and --mail-from: expected both or neither")
    scheme, user, host, port = _parse_url(url)
    if (user is None) != (password is None):
        raise ConfigError("a user in --mail-url and RECARGA_MAIL_PASSWORD: expected both or neither")
    name, address = parseaddr(sender)
    if not sender.isprintable() or sender.count("@") != 1 or not re.fullmatch(ADDRESS_PATTERN, address):
        raise ConfigError("--mail-from: expected one address, such as bays@example.com or 'Bays <bays@example.com>'")
    return SmtpMailer(
        host=host,
        port=port,
        has_implicit_tls=scheme == "smtps",
        needs_starttls=scheme == "smtp" and not is_this_machine(host),
        user=user,
        password=password,
        sender_name=name,
        sender_address=address,
    )


def _parse_url(url: str) -> tuple[str, str | None, str, int]:
    """Return scheme, user, host and port."""
    with suppress(ValueError):
        parts = urlsplit(url)
        if parts.password is not None:
            raise ConfigError("--mail-url: put the password in RECARGA_MAIL_PASSWORD, where other users can't see it")
        has_more = bool(parts.path.strip("/") or parts.query or parts.fragment)
        host = (parts.hostname or "").encode("idna").decode()
        if parts.scheme in _PORTS and re.fullmatch(r"[\w.:-]+", host) and parts.port != 0 and not has_more:
            return parts.scheme, unquote(parts.username or "") or None, host, parts.port or _PORTS[parts.scheme]
    raise ConfigError("--mail-url: expected smtp://[user@]host[:port] or smtps://[user@]host[:port]")
