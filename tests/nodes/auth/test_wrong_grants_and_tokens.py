"""Grants, tokens and key files that are wrong in one respect."""

import orjson
import pytest

from nodes.auth.algorithm import Algorithm
from nodes.auth.authenticator import OWN_TOKEN_S, Authenticator
from nodes.auth.grants import Authority, Secret, is_countersigned, new_grant, read_chain, sign_grant, token_with
from nodes.auth.key_file import FixedKeys, write_key_file
from nodes.auth.keys import KEYS_MAX, new_key, read_keys
from nodes.auth.revocations import REVOKED_MAX, Revocation
from nodes.auth.tokens import TOKEN_BYTES_MAX, Grant, sign, unverified_claims
from nodes.domain.timekeeping import StartTime
from nodes.errors import ConfigError, Unauthenticated
from nodes.requests.principal import Role
from nodes.util.trusted_clock import TrustedClock
from tests.nodes.manual_clock import ManualClock

NOW_MS = ManualClock().now_ms()
LEAP_S = 30 * 86_400
OPERATOR = Grant("recarga", Role.OPERATOR, "Iara Lima")
DRIVER = Grant("recarga", Role.DRIVER, "ana")
ROOT_JWK = new_key(Algorithm.EDDSA)
NODES_JWK = new_key(Algorithm.EDDSA, [Role.NODE])


def key_set(*jwks, revoked=()):
    return read_keys(orjson.dumps({"keys": jwks, "recarga_revoked": revoked}), "test")


KEYS = key_set(ROOT_JWK, NODES_JWK)
ROOT, OF_NODES = KEYS.keys
(UNKNOWN,) = key_set(new_key(Algorithm.EDDSA)).keys
SECRET = Secret()
GRANT = new_grant(SECRET, OPERATOR, NOW_MS, 3_600)
CHAIN = sign_grant(ROOT, GRANT)


def authenticator(clock):
    source = FixedKeys(orjson.dumps({"keys": [ROOT_JWK, NODES_JWK]}).decode(), (Role.NODE, "server1"))
    return Authenticator(source, clock, node_id="server1", cluster="recarga", remembered_max=9)


def principal(token):
    return authenticator(TrustedClock(ManualClock())).principal(token)


@pytest.mark.parametrize(
    ("keys", "cluster", "reason"),
    [
        (key_set(NODES_JWK), "recarga", "unknown"),
        (KEYS, "other", "another cluster"),
        (key_set(ROOT_JWK, revoked=[{"jti": GRANT.jti, "until_s": GRANT.exp}]), "recarga", "revoked"),
    ],
)
def test_a_grant_counts_only_in_its_cluster_and_until_it_or_its_key_is_withdrawn(keys, cluster, reason):
    assert read_chain(CHAIN, KEYS, "recarga") == GRANT
    with pytest.raises(Unauthenticated, match=reason):
        read_chain(CHAIN, keys, cluster)


def test_an_expired_operator_invites_nobody():
    in_time, late = (new_grant(Secret(), DRIVER, NOW_MS + after_ms, 600, node="server1") for after_ms in (0, 7_200_000))
    assert read_chain(Authority(CHAIN, SECRET).sign(in_time), KEYS, "recarga") == in_time
    with pytest.raises(Unauthenticated, match="exceeds what its operator may do"):
        read_chain(Authority(CHAIN, SECRET).sign(late), KEYS, "recarga")


def test_a_witness_with_an_unknown_key_is_none():
    texts = (Authority(CHAIN, SECRET).sign(GRANT, key).rpartition("~")[2] for key in (OF_NODES, UNKNOWN))
    assert [is_countersigned(text, GRANT, GRANT, KEYS) for text in texts] == [True, False]


def test_a_node_signs_no_token_for_a_grant_that_names_no_node():
    assert principal(token_with(ROOT, GRANT, CHAIN, SECRET)).sub == "Iara Lima"
    with pytest.raises(Unauthenticated, match="not that of its grant's node"):
        principal(token_with(OF_NODES, GRANT, CHAIN, SECRET))


@pytest.mark.parametrize(
    ("to", "node", "has_seal"), [(OPERATOR, "server1", True), (OPERATOR, None, False), (DRIVER, "server1", False)]
)
def test_only_the_token_from_an_operators_link_has_a_seal(to, node, has_seal):
    grant = new_grant(SECRET, to, NOW_MS, 600, node=node)
    assert ("seal" in unverified_claims(token_with(ROOT, grant, sign_grant(ROOT, grant), SECRET))) == has_seal


@pytest.mark.parametrize("wrong", [{"grants": 7}, {"grants": "é"}, {"secret": None}, {"secret": "é"}])
def test_a_token_whose_grant_or_secret_is_no_plain_text_is_refused(wrong):
    with pytest.raises(Unauthenticated, match="the token's grant is invalid"):
        principal(sign(ROOT, OPERATOR, NOW_MS, 3_600, {"grants": CHAIN, "secret": SECRET.text} | wrong))


def test_a_valid_token_that_is_too_long_is_refused():
    with pytest.raises(Unauthenticated, match="longer than"):
        principal(sign(ROOT, DRIVER, NOW_MS, 600, {"padding": "x" * TOKEN_BYTES_MAX}))


@pytest.mark.parametrize(("sub", "nodes"), [("iara", frozenset()), ("iara", "No Node"), (7, None)])
def test_no_token_is_made_for_invalid_names_or_for_no_node(sub, nodes):
    """One for no node would be read as one for all."""
    with pytest.raises(ConfigError, match="expected"):
        Grant("recarga", Role.OPERATOR, sub, nodes)


@pytest.mark.parametrize(
    "wrong", [{"kid": 7}, {"recarga_roles": {"operator": False}}, {"recarga_sub": 7}, {"kty": "EC"}, {"crv": "Ed448"}]
)
def test_a_key_with_a_member_of_another_kind_is_refused(wrong):
    (member,) = wrong
    with pytest.raises(ConfigError, match=member):
        key_set(ROOT_JWK | wrong)


@pytest.mark.parametrize(("jti", "until_s", "count"), [("", 1, 1), ("a", -1, 1), ("a", 1, REVOKED_MAX + 1)])
def test_invalid_or_too_many_revocations_are_refused(jti, until_s, count):
    with pytest.raises(ConfigError, match="recarga_revoked"):
        key_set(ROOT_JWK, revoked=[{"jti": jti, "until_s": until_s}] * count)


@pytest.mark.parametrize(("keys", "revocations"), [(KEYS_MAX + 1, 0), (1, REVOKED_MAX + 1)])
def test_no_key_file_is_written_that_nodes_would_refuse(tmp_path, keys, revocations):
    with pytest.raises(ConfigError, match="more than"):
        write_key_file(tmp_path / "keys.json", [ROOT_JWK] * keys, [Revocation(1, "a")] * revocations, is_new=True)
    assert not list(tmp_path.iterdir())


@pytest.mark.parametrize(("has_started_in_doubt", "lifetime_s"), [(False, OWN_TOKEN_S), (True, OWN_TOKEN_S + LEAP_S)])
def test_a_leap_of_the_clock_lengthens_a_nodes_token_only_if_the_node_was_off(has_started_in_doubt, lifetime_s):
    machine = ManualClock()
    machine.runs_in_process_time = True
    clock = TrustedClock(machine)
    machine.civil_ms += LEAP_S * 1000
    if has_started_in_doubt:
        clock.resume(StartTime(last_ms=NOW_MS, gap_max_ms=60_000))
    assert clock.is_in_doubt()

    claims = unverified_claims(authenticator(clock).own_token("server2"))
    assert claims["exp"] - claims["iat"] == lifetime_s
