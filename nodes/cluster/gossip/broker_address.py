"""The address of a broker, with a client's credentials."""

import re
import secrets
import ssl
from collections.abc import Sequence
from dataclasses import dataclass, field, replace
from pathlib import Path
from urllib.parse import quote, unquote, urlsplit

from nodes.errors import ConfigError
from nodes.util.files import read_secret
from nodes.util.redaction import redacted_url
from nodes.util.tls import client_context

_PORTS = {"mqtt": 1883, "mqtts": 8883, "ws": 80, "wss": 443}
"""Default port by URL scheme (IANA)."""
_COMMA_BETWEEN_URLS = re.compile(r",\s*(?=\w+://|$)")
"""Separator in a list of URLs.

A comma separates only before a scheme, because a password or a query may contain commas.
"""


@dataclass(frozen=True, slots=True)
class BrokerAddress:
    """The address of a broker: ``mqtt://[user[:password]@]host[:port]``, or ``mqtts://`` for TLS.

    ``ws://`` and ``wss://`` are the same over WebSocket, and may have a path.
    """

    host: str
    port: int = 1883
    username: str | None = None
    password: str | None = field(default=None, repr=False)
    is_tls: bool = False
    websocket_path: str | None = field(default=None, repr=False)
    """The WebSocket's path with the query, which may hold a secret. None: no WebSocket."""
    certificate: tuple[Path, Path | None] | None = None
    """The PEM files of the client's certificate and private key. Without a second file, the first has both."""

    @property
    def name(self) -> str:
        """Host and port, for messages."""
        return f"{self.host}:{self.port}"

    @classmethod
    def parse(cls, url: str) -> BrokerAddress:
        """Parse a broker's URL. Raises ``ConfigError``."""
        hint = "; write / ? # [ ] and % in a password as %2F %3F %23 %5B %5D and %25" if "@" in url else ""
        expected = "mqtt://host:port, mqtts://host:port, ws://host:port/path or wss://host:port/path"
        invalid = ConfigError(f"broker: expected {expected}, got {redacted_url(url)!r}{hint}")
        try:
            parts = urlsplit(url)
            port = parts.port or _PORTS.get(parts.scheme, 0)
        except ValueError:
            raise invalid from None  # its text may quote the password
        is_websocket = parts.scheme in ("ws", "wss")
        is_cut = "@" in parts.path + parts.query + parts.fragment  # by a /, ? or # in the password
        has_wrong_path = not is_websocket and parts.path not in ("", "/")
        if parts.scheme not in _PORTS or not parts.hostname or has_wrong_path or is_cut:
            raise invalid
        username = None if parts.username is None else unquote(parts.username)
        password = None if parts.password is None else unquote(parts.password)
        target = (parts.path or "/") + (f"?{parts.query}" if parts.query else "")
        path = quote(target, safe="/?%:!$&'()*+,;=") if is_websocket else None
        return cls(parts.hostname, port, username, password, parts.scheme in ("mqtts", "wss"), path)

    def with_password_of(self, file: Path) -> BrokerAddress:
        """Return the address with the password from a file. Raises ``ConfigError``."""
        try:
            return replace(self, password=read_secret(file))
        except OSError as error:
            reason = error.strerror  # not the name, which may be the password
            raise ConfigError(f"the broker's password: cannot read --broker-password-file: {reason}") from None

    def with_certificate(self, certificate: Path, key: Path | None) -> BrokerAddress:
        """Return the address with a client certificate. Raises ``ConfigError`` if the certificate can't be used."""
        if not self.is_tls:
            raise ConfigError(f"--broker-cert needs mqtts:// or wss://, but the URL of {self.name} has no TLS")
        address = replace(self, certificate=(certificate, key))
        try:
            address.tls_context()
        except OSError as error:
            expected = "expected a certificate and its private key in PEM, without a passphrase"
            raise ConfigError(f"--broker-cert {certificate}: {expected} ({error.strerror or error})") from None
        return address

    def tls_context(self) -> ssl.SSLContext | None:
        """Return the TLS settings of a connection, or None without TLS. Raises ``OSError``.

        The files are read for each connection, so that a renewed certificate needs no restart.
        """
        if not self.is_tls:
            return None
        context = client_context()
        if self.certificate is not None:
            context.load_cert_chain(*self.certificate, password="")  # OpenSSL would prompt for a passphrase
        return context


def read_addresses(
    urls: str, password_file: Path | None = None, certificate: Path | None = None, key: Path | None = None
) -> Sequence[BrokerAddress]:
    """Return the addresses of the members of a broker cluster, each with the same login. Raises ``ConfigError``."""
    addresses = [BrokerAddress.parse(url) for url in _split_urls(urls)]
    if password_file is not None:
        addresses = [address.with_password_of(password_file) for address in addresses]
    if certificate is not None:
        return [address.with_certificate(certificate, key) for address in addresses]
    if key is not None:
        raise ConfigError("--broker-key needs --broker-cert")
    return addresses


def _split_urls(text: str) -> list[str]:
    """Split a list of URLs. A word continues an incomplete preceding URL, as when a password has a space."""
    urls: list[str] = []
    for word in _COMMA_BETWEEN_URLS.sub(" ", text).split():
        if urls and "://" not in word and not _is_valid(urls[-1]):
            urls[-1] += f" {word}"
        else:
            urls.append(word)
    return urls or [text]


def _is_valid(url: str) -> bool:
    """Whether a text is a complete URL of a broker."""
    try:
        BrokerAddress.parse(url)
    except ConfigError:
        return False
    return True


def random_client_id(node_id: str) -> str:
    """Return an unguessable MQTT client id. A broker disconnects a client when another client uses the same id."""
    return f"recarga-{node_id}-{secrets.token_hex(8)}"
