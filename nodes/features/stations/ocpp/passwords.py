"""Hashes of stations' passwords (HTTP Basic authentication, security profiles 1 and 2 of OCPP)."""

import hashlib
import hmac
import secrets
from binascii import Error as NotHexadecimal
from binascii import unhexlify

PASSWORD_CHARS = 8, 40
"""Minimum and maximum length of a password.

OCPP demands 16 characters, but some stations have a shorter password that can't be changed.
"""
_COST = {"n": 2**13, "r": 8, "p": 1}
"""Parameters of scrypt: 8 MB and about 15 ms for each attempt."""


def hashed(password: str) -> str:
    """Return salt and hash of a password."""
    salt = secrets.token_bytes(16)
    return f"{salt.hex()}${_hash(_plain(password.encode()), salt).hex()}"


def matches(password: bytes, stored: str) -> bool:
    """Whether the password matches the stored hash."""
    salt, expected = map(bytes.fromhex, stored.split("$"))
    return hmac.compare_digest(_hash(_plain(password), salt), expected)


def in_hexadecimal(password: str) -> str:
    """Return a password in the hexadecimal form that OCPP 1.6 passes to stations. A hexadecimal key stays unchanged."""
    return password if _plain(password.encode()) != password.encode() else password.encode().hex()


def _plain(password: bytes) -> bytes:
    """Decode a hexadecimal password to its bytes, and return any other password unchanged.

    OCPP 1.6 passes passwords to stations in hexadecimal. Some stations send that text and others send the bytes, so
    both must match.
    """
    while len(password) >= 2 * PASSWORD_CHARS[0]:
        try:
            password = unhexlify(password)
        except NotHexadecimal:
            break
    return password


def _hash(password: bytes, salt: bytes) -> bytes:
    return hashlib.scrypt(password, salt=salt, **_COST)
