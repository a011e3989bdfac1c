"""Authentication: the cache of verified tokens, changes of the key file, and the node's own tokens."""

import logging
import os
import time
from pathlib import Path

import orjson
import pytest

from nodes.auth.authenticator import OWN_TOKEN_S, Authenticator
from nodes.auth.key_file import FixedKeys, KeyFile
from nodes.auth.keys import Algorithm, new_key, public_half, read_keys
from nodes.auth.tokens import Grant, sign, unverified_claims
from nodes.errors import ConfigError, Unauthenticated
from nodes.requests.principal import Role
from nodes.util.trusted_clock import TrustedClock
from tests.nodes.auth.ring import Ring
from tests.nodes.manual_clock import ManualClock

SIGNER = (Role.NODE, "server1")


@pytest.fixture
def ring(tmp_path: Path) -> Ring:
    return Ring(tmp_path / "keys.json")


@pytest.fixture
def clock() -> ManualClock:
    return ManualClock(time.time_ns() // 1_000_000)


def authenticator(ring: Ring, clock: ManualClock, remembered_max: int = 100) -> Authenticator:
    source = KeyFile(ring.path, clock, SIGNER)
    return Authenticator(
        source, TrustedClock(clock), node_id="server1", cluster="recarga", remembered_max=remembered_max
    )


async def test_a_token_is_verified_once_and_cached_until_it_expires(ring: Ring, clock: ManualClock) -> None:
    made = authenticator(ring, clock)
    token = ring.token(lifetime_s=10)
    assert not made.remembers(token)
    first = made.principal(token)
    assert made.remembers(token)
    assert made.principal(token) is first
    await clock.advance(12)
    for _ in range(2):
        with pytest.raises(Unauthenticated, match="expired"):
            made.principal(token)
    assert not made.remembers(token)


def test_the_cache_is_bounded_and_holds_valid_tokens_only(ring: Ring, clock: ManualClock) -> None:
    """P10."""
    made = authenticator(ring, clock, remembered_max=3)
    tokens = [ring.token(sub=f"d{n}") for n in range(5)]
    assert [made.principal(token).sub for token in tokens] == [f"d{n}" for n in range(5)]
    assert [made.remembers(token) for token in tokens] == [False, False, True, True, True]
    with pytest.raises(Unauthenticated):
        made.principal(tokens[0] + "x")
    assert not made.remembers(tokens[0] + "x")


async def test_added_and_removed_keys_take_effect_without_a_restart(ring: Ring, clock: ManualClock) -> None:
    """A new key at once, a removed one at the next check of the file."""
    made = authenticator(ring, clock)
    old = ring.token()
    assert made.principal(old).sub == "ana"
    ring.add()
    assert made.principal(ring.token(sub="bob")).sub == "bob"
    assert made.principal(old).sub == "ana"
    ring.jwks.pop()
    ring.write()
    await clock.advance(1.5)
    with pytest.raises(Unauthenticated):
        made.principal(old)
    assert made.principal(ring.token(sub="bob")).sub == "bob"


@pytest.mark.parametrize("text", ["", "{", '{"keys": []}'])
async def test_an_invalid_key_file_is_ignored(
    ring: Ring, clock: ManualClock, text: str, caplog: pytest.LogCaptureFixture
) -> None:
    """A half-written file must not lock everybody out. The log reports it once, without the content."""
    made = authenticator(ring, clock)
    token = ring.token()
    ring.path.write_text(text)
    with caplog.at_level(logging.ERROR):
        for _ in range(3):
            await clock.advance(1.5)
            assert made.principal(token).sub == "ana"
    assert len(caplog.records) == 1
    ring.path.unlink()
    await clock.advance(1.5)
    assert made.principal(token).sub == "ana"


async def test_a_file_without_a_private_key_is_ignored(ring: Ring, clock: ManualClock) -> None:
    """The node could not sign its own tokens with it, so the others would reject its requests."""
    made = authenticator(ring, clock)
    jwk = public_half(ring.jwks[0])
    assert jwk is not None
    ring.jwks = [jwk]
    ring.write()
    await clock.advance(1.5)
    assert made.principal(made.own_token("server1")).role is Role.NODE
    with pytest.raises(ConfigError, match="private half"):
        KeyFile(ring.path, clock, SIGNER)
    with pytest.raises(ConfigError, match="private half"):
        FixedKeys(ring.path.read_text(), SIGNER)


async def test_a_nodes_own_token_is_renewed_after_half_its_lifetime(ring: Ring, clock: ManualClock) -> None:
    """Then it does not expire while a slow peer reads it."""
    made = authenticator(ring, clock)
    first = made.own_token("server1")
    assert made.principal(first).sub == "server1"
    assert made.own_token("server1") is first
    await clock.advance(OWN_TOKEN_S / 2 - 5)
    assert made.own_token("server1") is first
    await clock.advance(10)
    second = made.own_token("server1")
    assert second != first
    assert made.principal(second).role is Role.NODE


def test_a_nodes_own_token_is_valid_at_one_node_only(ring: Ring, clock: ManualClock) -> None:
    """The address of a peer may come from forged gossip, and belong to somebody who collects tokens."""
    made = authenticator(ring, clock)
    shown = made.own_token("server3")
    with pytest.raises(Unauthenticated, match="another node"):
        made.principal(shown)
    assert made.own_token("server3") is shown
    assert made.own_token("server1") != shown


async def test_a_nodes_own_token_is_kept_when_a_key_is_added_and_renewed_when_its_key_is_removed(
    ring: Ring, clock: ManualClock
) -> None:
    """The other nodes may not have the new key yet."""
    made = authenticator(ring, clock)
    first = made.own_token("server1")
    ring.add()
    await clock.advance(1.5)
    assert made.own_token("server1") is first
    ring.jwks.pop()
    ring.write()
    await clock.advance(1.5)
    assert made.own_token("server1") != first


async def test_a_revoked_token_is_rejected_although_it_is_cached(ring: Ring, clock: ManualClock) -> None:
    """By its id, or with all earlier tokens of its principal. Later tokens, and those of others, stay valid."""
    made = authenticator(ring, clock)
    now_s = clock.now_ms() // 1000
    ana = ring.token(age_s=5)
    other = ring.token(age_s=5)
    bia = ring.token(sub="bia", age_s=5)
    reader = ring.token("reader", "bia", age_s=5)
    later = ring.token(sub="bia")
    assert all(map(made.counts, (ana, other, bia, reader, later)))
    claims = unverified_claims(ana)
    ring.revoked = [
        {"jti": claims["jti"], "until_s": now_s + 3_600},
        {"sub": "bia", "role": "driver", "before_s": now_s - 2, "until_s": now_s + 3_600},
    ]
    ring.write()
    await clock.advance(1.5)
    assert [made.counts(token) for token in (ana, other, bia, reader, later)] == [False, True, False, True, True]
    with pytest.raises(Unauthenticated, match="revoked"):
        made.principal(ana)
    ring.revoked = []
    ring.write()
    await clock.advance(1.5)
    assert made.counts(ana)


async def test_a_node_whose_tokens_are_revoked_signs_new_ones(ring: Ring, clock: ManualClock) -> None:
    made = authenticator(ring, clock)
    first = made.own_token("server1")
    ring.revoked = [{"sub": "server1", "before_s": clock.now_ms() // 1000 + 1, "until_s": 2**33}]
    ring.write()
    await clock.advance(1.5)
    assert not made.counts(first)
    assert made.counts(made.own_token("server1"))


async def test_a_limited_key_signs_for_its_principal_only(ring: Ring, clock: ManualClock) -> None:
    """Whatever its holder writes into a token."""
    ring.jwks.append(new_key(Algorithm.EDDSA, [Role.NODE], "server2"))
    ring.write()
    made = authenticator(ring, clock)
    stolen = read_keys(orjson.dumps({"keys": ring.jwks[1:]}), "stolen").keys[0]
    for role, sub, counts in (
        ("node", "server2", True),
        ("node", "server1", False),
        ("operator", "server2", False),
        ("driver", "ana", False),
    ):
        assert made.counts(sign(stolen, Grant("recarga", Role(role), sub), clock.now_ms(), 60)) is counts, (role, sub)
    ring.jwks = [new_key(Algorithm.EDDSA, [Role.NODE], "server2")]
    ring.write()
    with pytest.raises(ConfigError, match="node server1"):
        authenticator(ring, clock)


def test_a_missing_or_oversized_key_file_is_an_error_at_the_start(tmp_path: Path, clock: ManualClock) -> None:
    for path in (tmp_path / "nowhere.json", tmp_path):
        with pytest.raises(ConfigError, match=str(path)):
            KeyFile(path, clock, SIGNER)
    large = tmp_path / "large.json"
    with large.open("wb") as file:
        os.truncate(file.fileno(), 10_000_000)
    with pytest.raises(ConfigError, match="larger"):
        KeyFile(large, clock, SIGNER)
