"""The signature algorithms of tokens."""

from enum import StrEnum


class Algorithm(StrEnum):
    """The signature algorithm. The key determines the algorithm; the token's header must agree."""

    HS256 = "HS256"
    """A shared secret (``oct``): every verifier can sign."""
    EDDSA = "EdDSA"
    """Ed25519 (``OKP``, RFC 8037): the public half can only verify."""
