"""Which proxies are trusted, and whose request it is."""

import pytest

from nodes.api.server.forwarded import caller_of, parse_proxies
from nodes.errors import ConfigError

PROXIES = parse_proxies(["10.0.0.0/24, fd00::/64", "127.0.0.1 ::ffff:10.1.0.1", ""])


@pytest.mark.parametrize(
    ("peer", "values", "caller"),
    [
        ("10.0.0.1", [], "10.0.0.1"),
        ("10.0.0.1", ["192.0.2.7"], "192.0.2.7"),
        ("10.0.1.1", ["192.0.2.7"], "10.0.1.1"),
        ("10.0.0.1", ["198.51.100.1, 192.0.2.7,10.0.0.2"], "192.0.2.7"),
        ("10.0.0.1", ["198.51.100.1", "192.0.2.7", "10.0.0.2"], "192.0.2.7"),
        ("10.0.0.1", ["10.0.0.3, 10.0.0.2"], "10.0.0.3"),
        ("10.0.0.1", ["192.0.2.7:4711, 10.0.0.2:80"], "192.0.2.7"),
        ("fd00::1%eth0", ["[2001:DB8::1]:4711, [fd00::2]"], "2001:db8::1"),
        ("10.1.0.1", ["2001:db8::1:80"], "2001:db8::1:80"),
        ("::ffff:10.0.0.1", ["::ffff:192.0.2.7, ::ffff:10.0.0.2"], "192.0.2.7"),
        ("10.0.0.1", ["192.0.2.7, ,", ""], "192.0.2.7"),
        ("10.0.0.1", ["nonsense, 192.0.2.7"], "192.0.2.7"),
        ("10.0.0.1", ["192.0.2.7, unknown, 10.0.0.2"], "10.0.0.2"),
        ("10.0.0.1", ["192.0.2.7, \xff"], "10.0.0.1"),
        ("10.0.0.1", ["fe80::1%any text"], "fe80::1"),
        ("10.0.0.1", ["1" * 5_000], "10.0.0.1"),
        ("10.0.0.1", ["127.0.0.1, 192.0.2.7"], "192.0.2.7"),
        ("10.0.0.1", ["192.0.2.7, 127.0.0.1"], "10.0.0.1"),
        ("10.0.0.1", ["::ffff:127.0.0.1"], "10.0.0.1"),
        ("127.0.0.1", ["127.0.0.9"], "127.0.0.9"),
    ],
    ids=lambda value: str(value)[:40],
)
def test_the_caller_is_the_last_address_that_is_not_trusted(peer: str, values: list[str], caller: str) -> None:
    headers = [(b"x-real-ip", b"203.0.113.1"), *((b"x-forwarded-for", each.encode("latin-1")) for each in values)]
    assert caller_of(peer, headers, PROXIES) == caller


@pytest.mark.parametrize("text", ["proxy", "*", "10.0.0.1:80", "10.0.0.0/33"])
def test_a_proxy_is_an_address_or_a_network(text: str) -> None:
    with pytest.raises(ConfigError, match="--trusted-proxy: expected an IP address or a network"):
        parse_proxies([f"10.0.0.1,{text}"])


def test_an_address_with_a_mask_is_ambiguous() -> None:
    with pytest.raises(ConfigError, match=r"write 10\.0\.0\.5 or 10\.0\.0\.0/24"):
        parse_proxies(["10.0.0.5/24"])
