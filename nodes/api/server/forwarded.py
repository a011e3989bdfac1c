"""Reads callers' addresses from ``X-Forwarded-For``, as far as trusted proxies have written the header.

uvicorn's ``ProxyHeadersMiddleware`` takes any text for an address, doesn't recognise IPv4-mapped proxies, and changes
the scheme. The middleware also runs too late for the limit of connections.
"""

import re
from collections.abc import Iterable, Sequence
from functools import lru_cache
from ipaddress import IPv4Address, IPv4Network, IPv6Address, IPv6Network, ip_address, ip_interface, ip_network

from nodes.errors import ConfigError

FORWARDED_FOR = b"x-forwarded-for"
_WITH_PORT = re.compile(r"\[(.+)\](?::\d+)?|([\d.]+):\d+")
_HOP_CHARACTERS_MAX = 80
_HOPS_MAX = 16

Network = IPv4Network | IPv6Network


def parse_proxies(texts: Iterable[str]) -> tuple[Network, ...]:
    """Return the networks of ``--trusted-proxy``; a text may have several, between spaces or commas. Raises ``ConfigError``."""
    return tuple(_network(word) for text in texts for word in text.replace(",", " ").split())


def _network(text: str) -> Network:
    try:
        given = ip_interface(text)
    except ValueError:
        raise ConfigError(
            f"--trusted-proxy: expected an IP address or a network, such as 10.0.0.0/24, got {text[:100]!r}"
        ) from None
    network = given.network
    if int(given.ip) != int(network.network_address):
        raise ConfigError(f"--trusted-proxy: {text} is ambiguous: write {given.ip} or {network}")
    if isinstance(network, IPv6Network) and (mapped := network.network_address.ipv4_mapped) is not None:
        return ip_network((mapped, network.prefixlen - 96))
    return network


@lru_cache(maxsize=8_192)
def address_of(text: str) -> IPv4Address | IPv6Address | None:
    """Return the address without port and zone; None if the text isn't an address."""
    if match := _WITH_PORT.fullmatch(text):
        text = match[1] or match[2]
    try:
        address = ip_address(text.partition("%")[0])
    except ValueError:
        return None
    return (address.ipv4_mapped or address) if isinstance(address, IPv6Address) else address


def is_trusted(host: str, proxies: Sequence[Network]) -> bool:
    """Whether the address belongs to a trusted proxy."""
    address = address_of(host)
    return address is not None and any(address in network for network in proxies)


def caller_of(peer: str, headers: Iterable[tuple[bytes, bytes]], proxies: Sequence[Network]) -> str:
    """Return the address of a request's caller, for a connection from ``peer``.

    Each proxy appends the address of its own peer. So the list is read from the end, up to the first untrusted address:
    earlier entries may be forged. A proxy that names no address, or its own machine's loopback, counts as the caller.
    """
    if (caller := address_of(peer)) is None:
        return peer
    hops = b",".join(value for name, value in headers if name == FORWARDED_FOR).rsplit(b",", _HOPS_MAX)
    for hop in filter(None, map(bytes.strip, reversed(hops))):
        if not any(caller in network for network in proxies):
            break
        named = address_of(hop.decode("latin-1")) if len(hop) <= _HOP_CHARACTERS_MAX else None
        if named is None or (named.is_loopback and not caller.is_loopback):
            break
        caller = named
    return str(caller)
