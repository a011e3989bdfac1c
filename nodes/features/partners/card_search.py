"""Finds out whether a partner has a card, without showing it the card (a private equality test, Meadows 1986).

A card's id is a credential, and so short that its hash would give it away. So the id is hashed to a point of Curve25519, and
each side multiplies by a random secret of its own: the products are equal only for the same card. The home learns which of
4,096 groups the card is in. The owner learns how many of the home's cards are in that group, and can test one id per request.

The groups are keyed by the owner's id, so that a partner can't tell that two owners ask for the same card. They aren't keyed
by the home as well: every node that is asked would then get another 12 bits of the same id, and three of them all of a short one.
"""

import hmac
from collections.abc import Callable, Iterable
from hashlib import sha256

from cryptography.hazmat.primitives.asymmetric.x25519 import X25519PrivateKey, X25519PublicKey

from nodes.features.partners.messages import CardsFound, FindCard

_BUCKETS = 4_096


def bucket_of(id_tag: str, owner: str) -> int:
    """Return the group of a card in an owner's searches."""
    return int.from_bytes(hmac.digest(owner.encode(), id_tag.encode(), "sha256")[:4]) % _BUCKETS


class Blinding:
    """The secret with which a side blinds cards during a single search.

    The methods raise ``ValueError`` for a curve point that would match any card.
    """

    def __init__(self, random_bytes: Callable[[int], bytes]) -> None:
        self._secret = X25519PrivateKey.from_private_bytes(random_bytes(32))

    def question(self, id_tag: str, owner: str) -> FindCard:
        """Return the owner's blinded question about a card."""
        blinded = self._times(_point_of(id_tag))
        return FindCard(bucket=bucket_of(id_tag, owner), blinded=blinded)

    def respond(self, question: FindCard, id_tags: Iterable[str]) -> CardsFound:
        """Return the home's response, given the home's cards in the question's group."""
        cards = sorted(self._times(_point_of(id_tag)) for id_tag in id_tags)
        return CardsFound(blinded=self._times(question.blinded), cards=cards)

    def is_found(self, response: CardsFound) -> bool:
        """Whether the home has the card."""
        return any(self._times(card) == response.blinded for card in response.cards)

    def _times(self, point: str) -> str:
        return self._secret.exchange(X25519PublicKey.from_public_bytes(bytes.fromhex(point))).hex()


def _point_of(id_tag: str) -> str:
    return sha256(f"recarga card {id_tag}".encode()).hexdigest()
