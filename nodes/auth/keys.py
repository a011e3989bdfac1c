"""Keys as a JWK Set (RFC 7517): the first suitable private key signs, all keys verify.

Additional members limit a key to roles (``recarga_roles``), to a principal (``recarga_sub``) and to nodes
(``recarga_nodes``): other tokens signed with the key are invalid. So a stolen node key can impersonate only the key's
own node.
"""

import secrets
from collections.abc import Collection, Sequence
from dataclasses import dataclass, field
from typing import Any

import orjson
from jwt import PyJWK
from jwt.exceptions import PyJWTError
from jwt.utils import base64url_decode, base64url_encode

from nodes.auth.algorithm import Algorithm
from nodes.auth.revocations import NOTHING_REVOKED, REVOKED_MEMBER, Revoked, read_revocations
from nodes.domain.ids import is_node_id
from nodes.errors import ConfigError
from nodes.requests.principal import SIGNED_IN, Role

KEYS_MAX = 256
"""Maximum number of keys in a set: a rotation needs two keys, and every node may have its own."""
ROLES_MEMBER = "recarga_roles"
SUB_MEMBER = "recarga_sub"
NODES_MEMBER = "recarga_nodes"
_SECRET_BYTES_MIN = 32
"""Shortest key for HS256: the length of the hash (RFC 7518, section 3.2)."""
_KID_CHARS_MAX = 100


@dataclass(frozen=True, slots=True)
class Key:
    """A key of the set."""

    kid: str
    algorithm: Algorithm
    signs: bool
    """Whether the key has a private half, and so can sign."""
    material: PyJWK = field(repr=False)
    """The key object for PyJWT."""
    roles: frozenset[Role] = frozenset(SIGNED_IN)
    """The roles for which the key may sign."""
    sub: str | None = None
    """The only principal for which the key may sign; None: any principal."""
    nodes: frozenset[str] | None = None
    """Nodes for which the key may sign: each token must be limited to some of these nodes. None: no limit."""

    def is_for(self, role: Role, sub: str, nodes: frozenset[str] | None = None) -> bool:
        """Whether the key may sign for a principal in the given role, at ``nodes`` (None: at all nodes)."""
        is_within = self.nodes is None or (nodes is not None and nodes <= self.nodes)
        return role in self.roles and self.sub in (None, sub) and is_within

    def is_limited_to(self, node_ids: Collection[str]) -> bool:
        """Whether the key signs only as a node in ``node_ids``, or only tokens limited to such nodes."""
        is_a_nodes = self.roles == {Role.NODE} and self.sub in node_ids
        return is_a_nodes or (self.nodes is not None and self.nodes.issubset(node_ids))


@dataclass(frozen=True, slots=True)
class KeySet:
    """All valid keys."""

    keys: tuple[Key, ...]
    revoked: Revoked = NOTHING_REVOKED
    """Revoked tokens."""

    def signing(self, role: Role, sub: str, nodes: frozenset[str] | None = None) -> Key | None:
        """Return the key that signs new tokens of a principal for these nodes (None: all); None if no key can or may."""
        return next((key for key in self.keys if key.signs and key.is_for(role, sub, nodes)), None)

    def find(self, kid: str) -> Key | None:
        """Return the key with the given ``kid``."""
        return next((key for key in self.keys if key.kid == kid), None)


def read_keys(text: bytes | str, where: str) -> KeySet:
    """Parse a JWK Set. Raises a ``ConfigError`` naming ``where`` and never the content."""
    try:
        found = orjson.loads(text)
    except orjson.JSONDecodeError as error:
        raise ConfigError(f"{where}: expected a JWK Set (RFC 7517), and this is not JSON") from error
    entries = found.get("keys") if isinstance(found, dict) else None
    if not isinstance(entries, list) or not 1 <= len(entries) <= KEYS_MAX:
        raise ConfigError(f'{where}: expected {{"keys": […]}} with 1 to {KEYS_MAX} keys')
    keys = tuple(_read_key(entry, f"{where}: keys[{number}]") for number, entry in enumerate(entries))
    if len({key.kid for key in keys}) < len(keys):
        raise ConfigError(f"{where}: two keys have the same kid")
    revoked = read_revocations(found.get(REVOKED_MEMBER, []), f"{where}: {REVOKED_MEMBER}")
    return KeySet(keys, Revoked(revoked))


def new_key(
    algorithm: Algorithm, roles: Collection[Role] = (), sub: str | None = None, nodes: Collection[str] = ()
) -> dict[str, Any]:
    """Return a new private key as a JWK, limited to ``roles``, ``sub`` and ``nodes`` if given."""
    kid = secrets.token_hex(8)
    limits: dict[str, Any] = {ROLES_MEMBER: sorted(map(str, roles))} if roles else {}
    limits |= {} if sub is None else {SUB_MEMBER: sub}
    limits |= {NODES_MEMBER: sorted(nodes)} if nodes else {}
    if algorithm is Algorithm.HS256:
        return {"kty": "oct", "kid": kid, "alg": "HS256", "k": _text(secrets.token_bytes(_SECRET_BYTES_MIN)), **limits}
    from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey

    private = Ed25519PrivateKey.generate()
    halves = {"x": _text(private.public_key().public_bytes_raw()), "d": _text(private.private_bytes_raw())}
    return {"kty": "OKP", "crv": "Ed25519", "kid": kid, "alg": "EdDSA", **halves, **limits}


def successors(jwks: Sequence[dict[str, Any]], algorithm: Algorithm) -> list[dict[str, Any]]:
    """Return the new keys of a rotation, which may sign no more than the private keys among ``jwks``.

    Each set of limits gets one successor. A key without limits needs no others beside it.
    """
    keys = (_read_key(jwk, "keys") for jwk in jwks)
    limits = dict.fromkeys((key.roles, key.sub, key.nodes) for key in keys if key.signs)
    if (frozenset(SIGNED_IN), None, None) in limits:
        return [new_key(algorithm)]
    return [new_key(algorithm, roles, sub, nodes or ()) for roles, sub, nodes in limits]


def public_half(jwk: dict[str, Any]) -> dict[str, Any] | None:
    """Return the public half of a key; None for a shared secret."""
    return None if jwk.get("kty") != "OKP" else {name: value for name, value in jwk.items() if name != "d"}


def _read_key(jwk: Any, where: str) -> Key:
    if not isinstance(jwk, dict):
        raise ConfigError(f"{where}: expected a JSON object")
    kid = jwk.get("kid")
    if not isinstance(kid, str) or not 1 <= len(kid) <= _KID_CHARS_MAX:
        raise ConfigError(f"{where}.kid: expected 1 to {_KID_CHARS_MAX} characters")
    algorithm = _algorithm(jwk, where)
    if jwk.get("alg", algorithm) != algorithm:
        raise ConfigError(f"{where}.alg: expected {algorithm} for a key of this type")
    if jwk.get("use", "sig") != "sig":
        raise ConfigError(f"{where}.use: expected sig")
    try:
        if algorithm is Algorithm.HS256 and len(base64url_decode(jwk["k"])) < _SECRET_BYTES_MIN:
            raise ConfigError(f"{where}.k: a secret for HS256 has at least {_SECRET_BYTES_MIN} bytes")
        material = PyJWK.from_dict(jwk, algorithm=algorithm)
    except (PyJWTError, ValueError, KeyError, TypeError, AttributeError) as error:
        raise ConfigError(f"{where}: the key is invalid ({type(error).__name__})") from None
    return Key(kid, algorithm, algorithm is Algorithm.HS256 or "d" in jwk, material, *_limits(jwk, where))


def _limits(jwk: dict[str, Any], where: str) -> tuple[frozenset[Role], str | None, frozenset[str] | None]:
    """Return the limits of a key.

    An unknown limit is an error, because ignoring a limit would extend the key's rights.
    """
    roles = jwk.get(ROLES_MEMBER, list(SIGNED_IN))
    sub = jwk.get(SUB_MEMBER)
    if not isinstance(roles, list) or not roles or not all(role in SIGNED_IN for role in roles):
        raise ConfigError(f"{where}.{ROLES_MEMBER}: expected some of {', '.join(SIGNED_IN)}")
    if SUB_MEMBER in jwk and (not isinstance(sub, str) or not sub):
        raise ConfigError(f"{where}.{SUB_MEMBER}: expected the id of the principal whose tokens it signs")
    nodes = jwk.get(NODES_MEMBER)
    if NODES_MEMBER in jwk and not (
        isinstance(nodes, list) and nodes and all(isinstance(node, str) and is_node_id(node) for node in nodes)
    ):
        raise ConfigError(f"{where}.{NODES_MEMBER}: expected the ids of the nodes that its tokens are for")
    return frozenset(map(Role, roles)), sub, None if nodes is None else frozenset(nodes)


def _algorithm(jwk: dict[str, Any], where: str) -> Algorithm:
    if jwk.get("kty") == "oct":
        return Algorithm.HS256
    if jwk.get("kty") == "OKP" and jwk.get("crv") == "Ed25519":
        return Algorithm.EDDSA
    raise ConfigError(f"{where}.kty: expected oct (HS256), or OKP with crv Ed25519 (EdDSA)")


def _text(data: bytes) -> str:
    return base64url_encode(data).decode("ascii")
