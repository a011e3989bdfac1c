"""Removes credentials from messages that quote users' input."""

import re
from urllib.parse import urlsplit

_HIDDEN = "***"
_BEFORE_USER = re.compile(r"(?:[\w.-]+=)?[A-Za-z][\w+.-]*://")
_AFTER_PATH = re.compile(r"([?#]).+", re.DOTALL)
_NO_PORT = re.compile(r"^(\[[^]]*\]|[^:/[]*):(?!\d{0,5}(?:[/?#]|$)).*", re.DOTALL)
_TOKEN = re.compile(r"eyJ[\w-]{8,}[\w.-]*")
"""Matches a JWT, which begins with ``{"`` in Base64."""
_PRIVATE_KEY = re.compile(r'\{\s*"keys"\s*:\s*\[\s*\{.*\}|-----BEGIN .*-----', re.DOTALL)
_USER_IN_URL = re.compile(r"(?<=://)(?!user:password@)[^\s/:]{0,200}:\S{0,2000}(?=@)")
"""Matches the user and password in a URL, except the example ``user:password@`` in messages about the expected form."""
_SECRET_PARAMETER = re.compile(
    r"\b(\w{0,20}(?:token|password|secret|api_?key)=|(?<=[?&])key=)[^\s&'\")]+", re.IGNORECASE
)


def redacted_url(text: str) -> str:
    """Return a URL, or ``id=URL``, without user, password and query.

    The URL isn't parsed, because the URLs in messages are often invalid: a password may contain ``/`` or ``@``, or the
    scheme or the host may be missing. In doubt more is hidden.
    """
    scheme = match[0] if (match := _BEFORE_USER.match(text)) else ""
    user, at, rest = text.removeprefix(scheme).rpartition("@")
    if re.search(r"\?.*=", user):  # the @ may be a part of the query
        return scheme + _HIDDEN
    rest = _AFTER_PATH.sub(rf"\1{_HIDDEN}", _NO_PORT.sub(rf"\1:{_HIDDEN}", rest))
    return redacted(f"{scheme}{_HIDDEN if at else ''}{at}{rest}")


def redacted(text: str) -> str:
    """Return a message without tokens, private keys and the credentials in URLs.

    Tokens and keys get into messages when people pass them to options that expect a file name.
    """
    for secret in (_PRIVATE_KEY, _TOKEN, _USER_IN_URL):
        text = secret.sub(_HIDDEN, text)
    return _SECRET_PARAMETER.sub(rf"\1{_HIDDEN}", text)


def is_http_url(text: str) -> bool:
    """Whether a text is an HTTP URL to which paths can be appended.

    Libraries would refuse other URLs later, and quote them.
    """
    try:
        parts = urlsplit(text)
        has_address = parts.scheme in ("http", "https") and bool(parts.hostname) and parts.port != 0
    except ValueError:
        return False
    is_cut = "@" in parts.path  # by a / in the password
    return has_address and not (is_cut or "?" in text or "#" in text or "\\" in text)
