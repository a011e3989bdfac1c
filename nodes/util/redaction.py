"""Removes credentials from what users have typed, before it is printed."""

import re

_HIDDEN = "***"
_BEFORE_USER = re.compile(r"(?:[\w.-]+=)?[A-Za-z][\w+.-]*://")
_AFTER_PATH = re.compile(r"([?#]).+", re.DOTALL)
_NO_PORT = re.compile(r"^(\[[^]]*\]|[^:/[]*):(?!\d{0,5}(?:[/?#]|$)).*", re.DOTALL)
_TOKEN = re.compile(r"eyJ[\w-]{8,}[\w.-]*")
"""A JWT begins with ``{"`` in Base64."""
_PRIVATE_KEY = re.compile(r'\{\s*"keys".*|-----BEGIN .*', re.DOTALL)


def redacted_url(text: str) -> str:
    """Return a URL, or ``id=URL``, without user, password and query.

    It isn't parsed, because the URLs in messages are often invalid: a password may contain ``/`` or ``@``, or the scheme or
    the host may be missing. In doubt more is hidden.
    """
    scheme = match[0] if (match := _BEFORE_USER.match(text)) else ""
    user, at, rest = text.removeprefix(scheme).rpartition("@")
    if "?" in user and "=" in user:  # the @ may be a part of the query
        return scheme + _HIDDEN
    rest = _AFTER_PATH.sub(rf"\1{_HIDDEN}", _NO_PORT.sub(rf"\1:{_HIDDEN}", rest))
    return redacted(f"{scheme}{_HIDDEN if at else ''}{at}{rest}")


def redacted(text: str) -> str:
    """Return a message without tokens and private keys, which people pass to options that expect their file."""
    return _PRIVATE_KEY.sub(_HIDDEN, _TOKEN.sub(_HIDDEN, text))
