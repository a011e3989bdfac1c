"""Tokens: JSON Web Tokens (RFC 7519) with the claims ``iss aud sub role iat exp jti``.

Validation follows RFC 8725: the token names its key, the key determines the algorithm, and all claims are required.
"""

import secrets
from collections.abc import Callable, Mapping
from dataclasses import dataclass, replace
from typing import Any

import jwt

from nodes.auth.keys import Key, KeySet
from nodes.auth.revocations import NOTHING_REVOKED, Revoked
from nodes.domain.drivers import LEEWAY_MS
from nodes.domain.ids import is_node_id
from nodes.errors import ConfigError, Unauthenticated
from nodes.requests.principal import SIGNED_IN, Principal, Role

ISSUER = "recarga"
TOKEN_BYTES_MAX = 4_096
"""Longest accepted token; usual tokens have some 300 bytes."""
_ADDRESSEE = "node:"
"""Prefix of further audiences, which name the nodes that a token is limited to. (Cluster names contain no colon.)

A node's own token is accepted only at the named nodes: a node's address may come from forged gossip, and then the token
is sent to a stranger, who must not be able to use the token elsewhere. Other tokens are accepted everywhere, because
any node forwards requests, and the owner of the data checks the limit (``Principal.check_node``).
"""
_SUB_CHARS_MAX = 100
"""Maximum length of a subject, the same as for driver ids."""
_CLAIMS = ("iss", "aud", "sub", "role", "iat", "exp", "jti")
LIFETIME_S_MAX = 366 * 86_400


@dataclass(frozen=True, slots=True)
class Grant:
    """The subject of a new token: a driver, operator, node or reader of a cluster."""

    cluster: str
    role: Role
    sub: str
    to: str | frozenset[str] | None = None
    """The node or nodes for which the token is valid; None: all nodes."""

    def __post_init__(self) -> None:
        """Raise ``ConfigError`` if the name is invalid for the role."""
        if self.role not in SIGNED_IN:
            raise ConfigError(f"role: expected one of {', '.join(SIGNED_IN)}")
        if not is_sub(self.role, self.sub):
            wanted = "a node's id" if self.role is Role.NODE else f"1 to {_SUB_CHARS_MAX} printable characters"
            raise ConfigError(f"sub: expected {wanted}")
        if self.nodes is not None and not (self.nodes and all(map(is_node_id, self.nodes))):
            raise ConfigError(f"node: expected the ids of nodes, got {', '.join(sorted(self.nodes))[:100]!r}")

    @property
    def nodes(self) -> frozenset[str] | None:
        """The nodes for which the token is valid; None: all nodes."""
        return frozenset((self.to,)) if isinstance(self.to, str) else self.to


def sign(key: Key, grant: Grant, now_ms: int, lifetime_s: int, more: Mapping[str, str] | None = None) -> str:
    """Return a token that expires after ``lifetime_s`` seconds, with ``more`` claims. Raises ``ConfigError`` for an
    invalid lifetime.
    """
    assert key.signs, "a public key cannot sign"
    if not 1 <= lifetime_s <= LIFETIME_S_MAX:
        raise ConfigError(f"expires: expected 1 second to {LIFETIME_S_MAX // 86_400} days")
    now_s = now_ms // 1000
    claims = {
        "iss": ISSUER,
        "aud": grant.cluster if grant.nodes is None else [grant.cluster, *map(_addressee, sorted(grant.nodes))],
        "sub": grant.sub,
        "role": str(grant.role),
        "iat": now_s,
        "exp": now_s + lifetime_s,
        "jti": secrets.token_urlsafe(12),
        **(more or {}),
    }
    return jwt.encode(claims, key.material, key.algorithm, headers={"kid": key.kid})


def key_of(token: str, keys: KeySet) -> Key | None:
    """Return the key named by a token's ``kid``; None if there is no such key.

    Raises ``Unauthenticated`` if the token is malformed.
    """
    if len(token) > TOKEN_BYTES_MAX:
        raise Unauthenticated(f"the token is longer than {TOKEN_BYTES_MAX} bytes")
    try:
        header = jwt.get_unverified_header(token)
    except (jwt.InvalidTokenError, RecursionError) as error:
        raise Unauthenticated("the token is not a JSON Web Token") from error
    kid = header.get("kid")
    key = keys.find(kid) if isinstance(kid, str) else None
    if key is not None and header.get("alg") != key.algorithm:
        raise Unauthenticated("the token's algorithm is not its key's")
    return key


def verify(
    token: str,
    key: Key,
    cluster: str,
    node_id: str,
    now_ms: int,
    revoked: Revoked = NOTHING_REVOKED,
    check_grants: Callable[[dict[str, Any], Key, Principal], None] | None = None,
) -> Principal:
    """Return the principal of a token that was sent to ``node_id``.

    Raises ``Unauthenticated`` with the reason, which contains nothing of the token. ``check_grants`` decides whether the
    key may sign a token with grants (``nodes.auth.grants``).
    """
    # times are checked below, by the node's clock, which is simulated in virtual time
    options: Any = {"require": list(_CLAIMS), "verify_exp": False, "verify_iat": False, "verify_nbf": False}
    try:
        claims = jwt.decode(token, key.material, [key.algorithm], options=options, audience=cluster, issuer=ISSUER)
    except jwt.InvalidAudienceError as error:
        raise Unauthenticated("the token is for another cluster") from error
    except jwt.InvalidSignatureError as error:
        raise Unauthenticated("the token's signature is wrong") from error
    except jwt.InvalidTokenError as error:
        raise Unauthenticated("the token is invalid, or a claim is missing") from error
    audience = [claims["aud"]] if isinstance(claims["aud"], str) else claims["aud"]
    nodes = (
        frozenset(addressee.removeprefix(_ADDRESSEE) for addressee in audience if addressee.startswith(_ADDRESSEE))
        or None
    )
    found = replace(_principal(claims, now_ms), nodes=nodes)
    if found.role is Role.NODE and nodes is not None and node_id not in nodes:
        raise Unauthenticated("the token is for another node")
    if check_grants is not None and "grants" in claims:
        check_grants(claims, key, found)
        found = replace(found, device=claims["jti"])
    elif not key.is_for(found.role, found.sub, nodes):
        raise Unauthenticated("the token's key may not sign for this role, subject and nodes")
    if revoked.covers(claims["jti"], found.role, found.sub, claims["iat"]):
        raise Unauthenticated("the token has been revoked")
    return found


def unverified_claims(token: str) -> dict[str, Any]:
    """Return the claims of a token without verification. Raises ``ConfigError``.

    The claims can be trusted only if the token has been verified elsewhere.
    """
    try:
        claims: dict[str, Any] = jwt.decode(token, options={"verify_signature": False})
    except (jwt.InvalidTokenError, RecursionError) as error:
        raise ConfigError("this is not a JSON Web Token") from error
    return claims


def _addressee(node_id: str) -> str:
    return f"{_ADDRESSEE}{node_id}"


def is_sub(role: Role, sub: object) -> bool:
    """Whether ``sub`` is a valid name for a principal in the given role."""
    if not isinstance(sub, str) or not 1 <= len(sub) <= _SUB_CHARS_MAX or not sub.isprintable():
        return False
    return role is not Role.NODE or is_node_id(sub)


def _principal(claims: dict[str, Any], now_ms: int) -> Principal:
    issued_s = claims["iat"]
    expires_s = claims["exp"]
    begins_s = claims.get("nbf", 0)
    if any(type(when) not in (int, float) or not 0 <= when < 1e12 for when in (issued_s, expires_s, begins_s)):
        raise Unauthenticated("the token's times are invalid")
    expires_ms = int(expires_s * 1000)
    if now_ms >= expires_ms:
        raise Unauthenticated("the token has expired")
    if max(issued_s, begins_s) * 1000 > now_ms + LEEWAY_MS:
        raise Unauthenticated("the token is not valid yet")
    role = claims["role"]
    sub = claims["sub"]
    if role not in SIGNED_IN:
        raise Unauthenticated("the token's role is unknown")
    if not is_sub(Role(role), sub):
        raise Unauthenticated("the token's subject is invalid")
    return Principal(Role(role), sub, expires_ms, issued_ms=int(issued_s * 1000))
