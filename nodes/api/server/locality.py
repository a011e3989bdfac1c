"""Tells from a request's headers whether the caller is on this machine.

Behind a reverse proxy, every connection comes from loopback. Only the headers show that the caller is elsewhere.
"""

import re
from collections.abc import Iterable
from functools import lru_cache

from nodes.api.server.forwarded import FORWARDED_FOR, address_of

Headers = Iterable[tuple[bytes, bytes]]

_CALLER_HEADERS = frozenset((FORWARDED_FOR, b"x-real-ip", b"forwarded"))
"""The headers in which a proxy names its caller."""
_PROXY_HEADERS = _CALLER_HEADERS | {b"x-forwarded-host", b"x-forwarded-proto", b"via"}
_FOR_PARAMETER = re.compile(r'for="?([^;,"]*)', re.IGNORECASE)
"""A caller in the header ``Forwarded`` (RFC 7239)."""


def is_direct_to_localhost(headers: Headers) -> bool:
    """Whether a request is addressed to localhost, and no proxy has passed it on."""
    return not any(
        name in _PROXY_HEADERS or (name == b"host" and not _is_localhost(host_name(value))) for name, value in headers
    )


def is_from_elsewhere(headers: Headers) -> bool:
    """Whether a request that has arrived on loopback was passed on for another machine.

    A proxy that names no caller may serve anybody. Some proxies show only by a ``Host`` that other machines use.
    """
    callers: list[str] = []
    shows_proxy = False
    for name, value in headers:
        if name == b"host":
            shows_proxy |= _is_public(value)
        elif name in _PROXY_HEADERS:
            shows_proxy = True
            callers += _callers_in(name, value.decode("latin-1"))
    return not all(map(_is_localhost, callers)) if callers else shows_proxy


def forwarded_for(headers: Headers, caller: str) -> str:
    """Return the ``X-Forwarded-For`` with which ``recarga web`` passes on the request of ``caller``.

    The addresses of an untrusted proxy are dropped, but the node must still learn that the caller is elsewhere.
    """
    return f"unknown, {caller}" if _is_localhost(caller) and is_from_elsewhere(headers) else caller


def host_name(host: bytes) -> str:
    """Return the name or address in a ``Host`` header, without the port."""
    text = host.decode("latin-1").strip().lower()
    name = text[1:].partition("]")[0] if text.startswith("[") else text.partition(":")[0]
    return name.rstrip(".")


def _callers_in(name: bytes, value: str) -> list[str]:
    if name == b"forwarded":
        return _FOR_PARAMETER.findall(value)
    return [hop.strip() for hop in value.split(",")] if name in _CALLER_HEADERS else []


def _is_localhost(name: str) -> bool:
    address = address_of(name)
    if address is None:
        return name == "localhost" or name.endswith(".localhost")
    return address.is_loopback


@lru_cache(maxsize=64)
def _is_public(host: bytes) -> bool:
    """Whether a ``Host`` is an address or a full domain name, other than this machine's loopback."""
    name = host_name(host)
    return ("." in name or ":" in name) and not _is_localhost(name)
