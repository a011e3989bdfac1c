"""The rule for tokens while a node has two times."""

import jwt
import pytest

from nodes.auth.doubted_time import DoubtedTime, TokenUse
from nodes.requests.principal import Principal, Role

COUNTED_S = 1_000


def token(**claims):
    return jwt.encode(claims, jwt.PyJWK({"kty": "oct", "k": "k" * 43}))


@pytest.mark.parametrize(
    ("issued_s", "machine_s", "is_count_exact", "use", "expected_s"),
    [
        (100, 150, True, TokenUse.READING, COUNTED_S),
        (100, 150, True, TokenUse.ENDING_DOUBT, 150),
        (100, 250, True, TokenUse.ENDING_DOUBT, COUNTED_S),
        (5_000, 5_050, True, TokenUse.CHANGING, 5_000),
        (5_000, 9_000, True, TokenUse.READING, COUNTED_S),
        (5_000, 2_000, True, TokenUse.READING, COUNTED_S),
        (5_000, 9_000, False, TokenUse.READING, 5_000),
    ],
)
def test_the_time_at_which_a_token_of_100_s_is_verified(issued_s, machine_s, is_count_exact, use, expected_s):
    time = DoubtedTime(COUNTED_S * 1000, machine_s * 1000, is_count_exact)
    assert time.verification_time_ms(token(iat=issued_s, exp=issued_s + 100), use) == expected_s * 1000


@pytest.mark.parametrize("text", ["no token", token(iat="now", exp=5), token(iat=5)])
def test_a_malformed_token_is_verified_at_the_count(text):
    assert DoubtedTime(7, 9, False).verification_time_ms(text, TokenUse.ENDING_DOUBT) == 7


@pytest.mark.parametrize(
    ("role", "expires_ms", "is_count_exact", "use", "is_postponed"),
    [
        (Role.OPERATOR, 50, False, TokenUse.CHANGING, True),
        (Role.OPERATOR, 150, False, TokenUse.CHANGING, False),
        (Role.OPERATOR, 50, True, TokenUse.CHANGING, False),
        (Role.OPERATOR, 50, False, TokenUse.READING, False),
        (Role.NODE, 50, False, TokenUse.CHANGING, False),
    ],
)
def test_which_changes_wait_for_the_end_of_the_doubt(role, expires_ms, is_count_exact, use, is_postponed):
    assert DoubtedTime(0, 100, is_count_exact).postpones(Principal(role, "me", expires_ms), use) is is_postponed
