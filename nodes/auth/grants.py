"""Signed grants: how an operator's authority reaches every node, although no node may sign for drivers or operators.

A grant states that the holder of the secret behind a public key is a certain driver or operator. A chain has one or two
grants::

    a key of the network --signs--> an operator's grant --its secret signs--> a driver's grant, or a notice

The token of an invited device carries the chain and the secret, and is signed by the node named in the grant. The node
signs the token only once, so the link alone is worthless afterwards. The node stores no secret, so the node's key and
database are worthless to a thief, too.

An operator's link holds the secret of the operator's grant, and stays in mailboxes. So the node that accepts the link
gives the device a second secret, and certifies the device's key with a *seal*. A payload signed with the link's secret
counts only with the device's signature. Further signatures stand in the header of a JWS, which older versions ignore.
"""

import secrets
from collections.abc import Iterable
from dataclasses import dataclass, field
from hashlib import sha256
from typing import Any, Literal

import orjson
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey
from jwt import InvalidTokenError, PyJWK, api_jws
from jwt.utils import base64url_encode
from pydantic import BaseModel, ConfigDict, Field, ValidationError

from nodes.auth.keys import Key, KeySet
from nodes.auth.tokens import LIFETIME_S_MAX, Grant, key_of, sign
from nodes.domain.drivers import DEVICE_S, LEEWAY_MS
from nodes.domain.fields import MS_MAX
from nodes.errors import Unauthenticated
from nodes.requests.principal import Principal, Role

SEPARATOR = "~"
"""Separator between the parts of a chain. No JWS contains this character."""
CHAIN_CHARS_MAX = 2_000
"""Maximum length of a chain, so that a token with the chain fits into a cookie. Usual chains have 900 characters."""


class Signed(BaseModel):
    """The payload of a JWS. Unknown members are an error, so that no kind of payload can pass for another."""

    model_config = ConfigDict(extra="forbid", frozen=True, strict=True, defer_build=True)


class SignedGrant(Signed):
    """A signed statement that the holder of a secret is a certain driver or operator."""

    iss: Literal["recarga-grant"] = "recarga-grant"
    """The issuer, different from the issuer of tokens so that no version takes a grant for a token."""
    aud: str
    role: Literal[Role.DRIVER, Role.OPERATOR]
    sub: str
    nodes: frozenset[str] | None = Field(default=None, min_length=1)
    key: str = Field(pattern=r"^[\w-]{43}$")
    jti: str
    iat: int = Field(ge=0, le=MS_MAX // 1000)
    exp: int = Field(ge=0, le=MS_MAX // 1000)
    node: str | None = None
    """The node that accepts an invitation, until ``use_by``. Both members are None in other grants."""
    use_by: int | None = None

    @property
    def is_operators_link(self) -> bool:
        """Whether the grant is an operator's sign-in link from ``recarga invite``."""
        return self.role is Role.OPERATOR and self.node is not None

    def is_for(self, node_id: str | None) -> bool:
        """Whether the grant is valid at the given node."""
        return self.nodes is None or node_id in self.nodes

    def was_valid(self, at_ms: int) -> bool:
        """Whether the grant's holder could sign at the given time."""
        return self.iat * 1000 - LEEWAY_MS <= at_ms < self.exp * 1000 + LEEWAY_MS


class _Seal(Signed):
    """A node's signed statement that the device with ``device_key`` has used an operator's link."""

    link: str
    device_key: str = Field(pattern=r"^[\w-]{43}$")


class _Digest(Signed):
    """The payload of a further signature: a hash of the payload of the JWS whose header carries the signature."""

    of: str


@dataclass(frozen=True, slots=True)
class Secret:
    """A secret of 128 random bits, from which an Ed25519 key derives.

    The text is hexadecimal, because messengers cut ``-`` and ``_`` off a link.
    """

    text: str = field(default_factory=lambda: secrets.token_hex(16), repr=False)

    @property
    def public_key(self) -> str:
        """The key's public half."""
        return base64url_encode(self._private_key().public_key().public_bytes_raw()).decode()

    @property
    def id(self) -> str:
        """A hash of the public key, under which an invitation is stored and listed."""
        return sha256(self.public_key.encode()).hexdigest()[:32]

    def sign(self, payload: Signed, headers: dict[str, str] | None = None) -> str:
        """Sign a payload with the derived key, and return the JWS."""
        private_half = base64url_encode(self._private_key().private_bytes_raw()).decode()
        key = PyJWK({"kty": "OKP", "crv": "Ed25519", "x": self.public_key, "d": private_half})
        return _jws(payload, key, headers or {})

    def _private_key(self) -> Ed25519PrivateKey:
        return Ed25519PrivateKey.from_private_bytes(sha256(b"recarga grant\n" + self.text.encode()).digest())


@dataclass(frozen=True, slots=True)
class Authority:
    """A grant with the grant's secret, able to sign for the duration of a request."""

    chain: str
    secret: Secret
    seal: str | None = None
    """The device's secret and the seal, as in the token; None unless the grant is an operator's link."""

    def sign(self, payload: Signed, countersigner: Key | None = None) -> str:
        """Return the chain extended by the signed payload.

        ``countersigner`` is the key of the node that has just checked the token.
        """
        headers = {}
        digest = _digest(payload)
        if self.seal is not None:
            device_secret, headers["seal"] = self.seal.split(SEPARATOR)
            headers["device"] = Secret(device_secret).sign(digest)
        if countersigner is not None:
            headers["witness"] = sign_grant(countersigner, digest)
        return self.chain + SEPARATOR + self.secret.sign(payload, headers)


def new_grant(secret: Secret, to: Grant, now_ms: int, lifetime_s: int, **more: Any) -> SignedGrant:
    """Return the grant for the holder of a secret. ``more`` sets further members."""
    now_s = now_ms // 1000
    members = {"key": secret.public_key, "jti": secret.id, "iat": now_s, "exp": now_s + lifetime_s} | more
    return SignedGrant.model_validate({"aud": to.cluster, "role": to.role, "sub": to.sub, "nodes": to.nodes} | members)


def sign_grant(key: Key, grant: Signed) -> str:
    """Sign a payload, such as the first grant of a chain, with a key of the network. Returns the JWS."""
    return _jws(grant, key.material, {"kid": key.kid})


def token_with(key: Key, grant: SignedGrant, chain: str, secret: Secret) -> str:
    """Return the token of a grant's holder. ``key`` is the key of the grant's node, or may sign for the holder."""
    to = Grant(grant.aud, grant.role, grant.sub, grant.nodes)
    more = {"jti": grant.jti, "grants": chain, "secret": secret.text}
    if grant.is_operators_link:
        more["seal"] = new_seal(key, secret)
    return sign(key, to, grant.iat * 1000, grant.exp - grant.iat, more)


def new_seal(key: Key, link: Secret) -> str:
    """Return a device's secret and seal.

    The secret derives from both the link and the node's key, and is the same each time.
    """
    device = Secret(sha256(sign_grant(key, _Digest(of=link.text)).encode()).hexdigest()[:32])
    return device.text + SEPARATOR + sign_grant(key, _Seal(link=link.id, device_key=device.public_key))


def operator_token(key: Key, to: Grant, now_ms: int, lifetime_s: int) -> str:
    """Return a token with which an operator can also invite and block drivers. Raises ``ConfigError``."""
    secret = Secret()
    grant = new_grant(secret, to, now_ms, min(lifetime_s, LIFETIME_S_MAX + 1))  # which ``sign`` refuses
    return token_with(key, grant, sign_grant(key, grant), secret)


def read_chain(chain: str, keys: KeySet, cluster: str) -> SignedGrant:
    """Verify a chain, and return the last grant, which may have expired. Raises ``Unauthenticated``."""
    first, _, second = chain.partition(SEPARATOR)
    key = key_of(first, keys)
    if key is None:
        raise Unauthenticated("the grant's key is unknown")
    grant = _read(SignedGrant, first, key.material)
    if not key.is_for(grant.role, grant.sub, grant.nodes):
        raise Unauthenticated("the grant's key may not sign for this role, subject and nodes")
    _check(grant, keys, cluster, LIFETIME_S_MAX)
    if not second:
        return grant
    invited = read_signed(SignedGrant, second, grant)
    is_within = grant.nodes is None or (invited.nodes is not None and invited.nodes <= grant.nodes)
    is_driver = (grant.role, invited.role) == (Role.OPERATOR, Role.DRIVER)
    if not (is_driver and is_within and grant.was_valid(invited.iat * 1000)):
        raise Unauthenticated("the invitation exceeds what its operator may do")
    check_source(second, invited, grant, keys, invited.node)
    _check(invited, keys, cluster, DEVICE_S)
    return invited


def read_signed[S: Signed](kind: type[S], text: str, holder: SignedGrant) -> S:
    """Verify and return a payload signed by the holder of a grant. Raises ``Unauthenticated``."""
    return _read(kind, text, _public(holder.key))


def check_source(text: str, said: Signed, grant: SignedGrant, keys: KeySet, node_id: str | None) -> None:
    """Raise ``Unauthenticated`` unless the node ``node_id`` may present a payload signed with a grant's secret.

    ``text`` is the JWS, and ``said`` the parsed payload. The grant must be valid at the node: any other node has the
    secret from somebody's old token. Only the node that accepts an operator's link is believed without the device's
    signature, which the blocks that version 0.3.0 has stored lack. A node that joins must still get those blocks.
    """
    if not grant.is_for(node_id):
        raise Unauthenticated("the operator's token is not for the node that presents this")
    if grant.is_operators_link and node_id != grant.node:
        seal = _read_of_node(_Seal, _header(text, "seal"), keys, [grant.node or ""])
        signed = _read(_Digest, _header(text, "device"), _public(seal.device_key))
        if (seal.link, signed) != (grant.jti, _digest(said)):
            raise Unauthenticated("the device that used the operator's link has not signed this")


def is_countersigned(text: str, said: Signed, grant: SignedGrant, keys: KeySet) -> bool:
    """Whether a node within the grant's scope has countersigned the payload, attesting that the token was valid."""
    try:
        return _read_of_node(_Digest, _header(text, "witness"), keys, grant.nodes) == _digest(said)
    except Unauthenticated:
        return False


def check_token(keys: KeySet, cluster: str, claims: dict[str, Any], signer: Key, found: Principal) -> None:
    """Raise ``Unauthenticated`` unless a token agrees with its grant, and has the grant's secret and the right
    signer.
    """
    chain = claims["grants"]
    secret = claims.get("secret")
    if not (isinstance(chain, str) and chain.isascii() and isinstance(secret, str) and secret.isascii()):
        raise Unauthenticated("the token's grant is invalid")
    grant = read_chain(chain, keys, cluster)
    said = found.role, found.sub, found.nodes, claims["jti"], claims["exp"], Secret(secret).public_key
    if said != (grant.role, grant.sub, grant.nodes, grant.jti, grant.exp, grant.key):
        raise Unauthenticated("the token is not that of its grant")
    if grant.is_operators_link and "seal" not in claims:
        raise Unauthenticated("the token of an operator's link has no seal")
    is_of_node = grant.node is not None and signer.is_for(Role.NODE, grant.node)
    if not is_of_node and not signer.is_for(found.role, found.sub, found.nodes):
        raise Unauthenticated("the token's key is not that of its grant's node")


def _check(grant: SignedGrant, keys: KeySet, cluster: str, lifetime_s: int) -> None:
    if grant.aud != cluster or not 0 < grant.exp - grant.iat <= lifetime_s:
        raise Unauthenticated("the grant is for another cluster, or for too long")
    if keys.revoked.covers(grant.jti, grant.role, grant.sub, grant.iat):
        raise Unauthenticated("the grant has been revoked")


def _digest(payload: Signed) -> _Digest:
    text = orjson.dumps(payload.model_dump(exclude_none=True), default=sorted)  # each process orders a set differently
    return _Digest(of=sha256(text).hexdigest()[:32])


def _header(text: str, name: str) -> str:
    return str(api_jws.get_unverified_header(text).get(name))


def _public(key: str) -> PyJWK:
    return PyJWK({"kty": "OKP", "crv": "Ed25519", "x": key})


def _read_of_node[S: Signed](kind: type[S], text: str, keys: KeySet, node_ids: Iterable[str] | None) -> S:
    """Verify and return a payload signed by a node in ``node_ids``, or by any node if ``node_ids`` is None."""
    key = key_of(text, keys)
    if key is None or not any(key.is_for(Role.NODE, node_id) for node_id in node_ids or [key.sub or ""]):
        raise Unauthenticated("a signature is not that of the right node")
    return _read(kind, text, key.material)


def _jws(payload: Signed, key: PyJWK, headers: dict[str, str]) -> str:
    text = payload.model_dump_json(exclude_none=True).encode()
    return api_jws.encode(text, key, headers={"typ": None, **headers})


def _read[S: Signed](kind: type[S], text: str, key: PyJWK) -> S:
    try:
        return kind.model_validate_json(api_jws.decode(text, key))
    except (InvalidTokenError, ValidationError, RecursionError) as error:
        raise Unauthenticated("a signature of the grant is wrong, or what it signs is invalid") from error
