"""Key sources: a file that may change while nodes run, or a fixed text."""

import logging
import os
from collections.abc import Sequence
from pathlib import Path
from typing import Any, Protocol

import orjson

from nodes.auth.keys import KEYS_MAX, Key, KeySet, read_keys
from nodes.auth.revocations import REVOKED_MAX, REVOKED_MEMBER, Revocation, read_revocations
from nodes.errors import ConfigError
from nodes.ports import Clock
from nodes.requests.principal import Role
from nodes.util.files import PRIVATE, replacing

_CHECK_INTERVAL_S = 1.0
"""How often the file is checked for changes, and so how long a removed key stays valid."""
_BYTES_MAX = 4_194_304
"""Size limit of the file: enough for the maximum numbers of keys and revocations."""
Signer = tuple[Role, str]
"""Role and name of the principal for which a key must be able to sign."""

_log = logging.getLogger(__name__)


class KeySource(Protocol):
    """Provides the keys of the network."""

    def keys(self) -> KeySet:
        """Return the present keys: the same object as before if nothing has changed."""

    def reload(self) -> KeySet:
        """Return the present keys without caching, because a token names an unknown key."""


class FixedKeys:
    """Fixed keys: a JWK Set as text. Implements ``KeySource``."""

    def __init__(self, text: str, signer: Signer) -> None:
        """Parse the keys. Raises ``ConfigError``."""
        self._keys = _own_keys(text, "the keys", signer)

    def keys(self) -> KeySet:
        """Return the fixed keys."""
        return self._keys

    reload = keys


class KeyFile:
    """Keys in a file, which is reread after each change, so that keys can be added and removed without a restart.

    A change that cannot be parsed (partly written, or wrong) is ignored and logged once.

    Implements ``KeySource``.
    """

    def __init__(self, path: Path, clock: Clock, signer: Signer) -> None:
        """Read the file. Raises ``ConfigError``."""
        self._signer = signer
        self._path = path
        self._clock = clock
        self._checked_s = clock.monotonic_s()
        self._seen = _state_of(path)
        self._keys = _own_keys(_read(path), str(path), signer)

    def keys(self) -> KeySet:
        """Return the keys, after checking the file for a change if the last check is old enough."""
        if self._clock.monotonic_s() - self._checked_s >= _CHECK_INTERVAL_S:
            self.reload()
        return self._keys

    def reload(self) -> KeySet:
        """Reread the file now if the file has changed, and return the keys."""
        self._checked_s = self._clock.monotonic_s()
        state = _state_of(self._path)
        if state != self._seen:
            self._seen = state
            try:
                self._keys = _own_keys(_read(self._path), str(self._path), self._signer)
                _log.info("%s: %d keys", self._path, len(self._keys.keys))
            except ConfigError as error:
                _log.error("the change of the keys is ignored: %s", error)
        return self._keys


def write_key_file(
    path: Path, jwks: list[dict[str, Any]], revocations: Sequence[Revocation] = (), *, is_new: bool
) -> None:
    """Write keys and revocations atomically. Raises ``ConfigError``.

    With ``is_new``, the file must not exist, and is created readable by the owner only. Otherwise the file keeps its
    owner and permissions.
    """
    if len(jwks) > KEYS_MAX:
        raise ConfigError(f"{path}: more than {KEYS_MAX} keys; remove those whose tokens have expired")
    if len(revocations) > REVOKED_MAX:
        raise ConfigError(f"{path}: more than {REVOKED_MAX} revocations; remove the key of the tokens instead")
    revoked = {REVOKED_MEMBER: [revocation.json() for revocation in revocations]} if revocations else {}
    text = orjson.dumps({"keys": jwks, **revoked}, option=orjson.OPT_INDENT_2 | orjson.OPT_APPEND_NEWLINE)
    try:
        mode, owner = (PRIVATE, None) if is_new else _rights_of(path)
        with replacing(path, mode=mode, durable=True, exclusive=is_new) as draft:
            draft.write_bytes(text)
            if owner is not None and owner != (os.geteuid(), os.getegid()):
                os.chown(draft, *owner)  # the new file has the old one's owner, so that the same users can read it
    except FileExistsError as error:
        raise ConfigError(f"{path}: the file exists; add a key to it with 'recarga keys add'") from error
    except OSError as error:
        raise ConfigError(f"{path}: {error.strerror}") from error


def read_key_file(path: Path) -> tuple[list[dict[str, Any]], list[Revocation]]:
    """Return the valid keys of a file as JSON, and the revocations. Raises ``ConfigError``."""
    text = _read(path)
    read_keys(text, str(path))
    found = orjson.loads(text)
    return found["keys"], read_revocations(found.get(REVOKED_MEMBER, []), str(path))


def signing_key(path: Path, signer: Signer, nodes: frozenset[str] | None = None) -> Key:
    """Return the key in a file that signs for ``signer``, for ``nodes`` (None: all). Raises ``ConfigError``."""
    found = _own_keys(_read(path), str(path), signer, nodes).signing(*signer, nodes)
    assert found is not None, "_own_keys has checked this"
    return found


def _own_keys(text: bytes | str, where: str, signer: Signer, nodes: frozenset[str] | None = None) -> KeySet:
    """Read a key set, which must include a key able to sign for ``signer``. Raises ``ConfigError``."""
    keys = read_keys(text, where)
    if not any(key.signs for key in keys.keys):
        raise ConfigError(f"{where}: none of the keys has a private half, which nodes need to sign their own tokens")
    if keys.signing(*signer, nodes) is None:
        role, sub = signer
        others = {
            name for key in keys.keys if key.signs and key.is_for(role, sub, key.nodes) for name in key.nodes or ()
        }
        roles = {role for key in keys.keys if key.signs for role in key.roles}
        hint = f", only for the nodes {', '.join(sorted(others))} (--node)" if others else ""
        hint = hint if role in roles else f", only for {', '.join(sorted(roles))}"
        at = "" if nodes is None else f" at {', '.join(sorted(nodes))}"
        raise ConfigError(f"{where}: no private key may sign for {role} {sub}{at}{hint}")
    return keys


def _read(path: Path) -> bytes:
    try:
        with path.open("rb") as file:
            text = file.read(_BYTES_MAX + 1)
    except OSError as error:
        raise ConfigError(f"{path}: {error.strerror}") from error
    if len(text) > _BYTES_MAX:
        raise ConfigError(f"{path}: the file is larger than {_BYTES_MAX} bytes")
    return text


def _rights_of(path: Path) -> tuple[int, tuple[int, int]]:
    found = path.stat()
    return found.st_mode & 0o777, (found.st_uid, found.st_gid)


def _state_of(path: Path) -> tuple[int, int, int] | None:
    try:
        found = path.stat()
    except OSError:
        return None
    return found.st_mtime_ns, found.st_size, found.st_ino
