"""Revocations of single tokens, or of all tokens of a principal.

Revocations are stored in the key file, as additional members of the JWK Set (RFC 7517, section 5), so that keys and
revocations are read together. A revocation is dropped when the revoked tokens have expired.
"""

from collections.abc import Iterable
from dataclasses import dataclass
from typing import Any

from nodes.errors import ConfigError
from nodes.requests.principal import SIGNED_IN, Role
from nodes.util.names import normal

REVOKED_MEMBER = "recarga_revoked"
REVOKED_MAX = 10_000
"""Maximum number of revocations, at about 100 bytes each. To revoke more tokens, remove the signing key."""
_TEXT_CHARS_MAX = 200
_S_MAX = 253_402_300_799


@dataclass(frozen=True, slots=True)
class Revocation:
    """Revokes a token by ``jti``; or all tokens of ``sub`` issued before a time, in a given role or in any role."""

    until_s: int
    """The time when the last revoked token expires and the entry can be dropped."""
    jti: str | None = None
    sub: str | None = None
    role: Role | None = None
    before_s: int = 0
    """A revocation by ``sub`` applies to tokens issued (``iat``) before this time."""

    def json(self) -> dict[str, Any]:
        """Return the entry of the file."""
        if self.jti is not None:
            return {"jti": self.jti, "until_s": self.until_s}
        role = {} if self.role is None else {"role": str(self.role)}
        return {"sub": self.sub, **role, "before_s": self.before_s, "until_s": self.until_s}


class Revoked:
    """All revocations."""

    def __init__(self, revocations: Iterable[Revocation] = ()) -> None:
        self._jtis: set[str] = set()
        self._subs: dict[str, list[Revocation]] = {}
        for revocation in revocations:
            if revocation.jti is not None:
                self._jtis.add(revocation.jti)
            elif revocation.sub is not None:
                for sub in {revocation.sub, normal(revocation.sub)}:  # ``recarga token`` normalises a driver's name
                    self._subs.setdefault(sub, []).append(revocation)

    def covers(self, jti: object, role: Role, sub: str, issued_s: float) -> bool:
        """Whether a token is revoked."""
        if jti in self._jtis:
            return True
        found = self._subs.get(sub, ())
        return any(revocation.role in (None, role) and issued_s < revocation.before_s for revocation in found)


NOTHING_REVOKED = Revoked()


def read_revocations(entries: Any, where: str) -> list[Revocation]:
    """Parse the entries of a file. Raises ``ConfigError``, because ignoring an invalid entry would accept revoked
    tokens.
    """
    if not isinstance(entries, list) or len(entries) > REVOKED_MAX:
        raise ConfigError(f"{where}: expected a list of at most {REVOKED_MAX}")
    return [_read(entry, f"{where}[{number}]") for number, entry in enumerate(entries)]


def _read(entry: Any, where: str) -> Revocation:
    match entry:
        case {"jti": str(jti), "until_s": int(until_s), **rest} if not rest and _is_right(jti, until_s):
            return Revocation(until_s, jti=jti)
        case {"sub": str(sub), "before_s": int(before_s), "until_s": int(until_s), **rest} if (
            set(rest) <= {"role"} and rest.get("role", SIGNED_IN[0]) in SIGNED_IN and _is_right(sub, until_s, before_s)
        ):
            role = Role(str(rest["role"])) if rest else None
            return Revocation(until_s, sub=sub, role=role, before_s=before_s)
    raise ConfigError(f"{where}: expected jti and until_s; or sub, before_s, until_s and perhaps role")


def _is_right(text: str, *times_s: int) -> bool:
    return 1 <= len(text) <= _TEXT_CHARS_MAX and all(0 <= time_s <= _S_MAX for time_s in times_s)
