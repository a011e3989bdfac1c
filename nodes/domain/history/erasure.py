"""The erasure of a driver at one node, and the rules for replacing the driver's name and cards."""

import hmac
import re
from collections.abc import Sequence
from dataclasses import dataclass
from functools import cached_property
from hashlib import sha256
from typing import Any

from nodes.domain.fields import Millis
from nodes.domain.json_object import Json
from nodes.domain.session import Session

ERASED = "erased"
"""Replacement for erased free text, and prefix of drivers' pseudonyms."""
ERASED_CARD = "ERASED"
"""Placeholder for an erased card that a station reports, and prefix of cards' pseudonyms."""
UNKNOWN_DRIVER = "card:"
"""Prefix of the driver id that is used for a card that nobody has registered."""
_DRIVERS = ("driver_id", "refused_driver")
_BOOKINGS = ("id", "reservation_id", "session_id", "trip_id")
_NAME_LETTERS_MIN = 3
_CARD_CHARS_MIN = 6
"""Minimum lengths for searching a name or a card in free text, where ``1`` rarely means a driver."""


def name_digest(driver_id: str) -> str:
    """Return the hash that stands for a driver's name in notices."""
    return sha256(driver_id.encode()).hexdigest()[:32]


def card_digest(id_tag: str) -> str:
    """Return the hash that stands for a card in erasures."""
    return sha256(f"card {id_tag}".encode()).hexdigest()[:16]


@dataclass(frozen=True, slots=True, kw_only=True)
class Erasure:
    """This node's progress in carrying out an operator's erasure notice."""

    id: str
    """The notice's subject and time."""
    until_ms: Millis
    """Cut-off time: records that begin later belong to a new driver with the same name."""
    card_digests: tuple[str, ...]
    secret: str | None
    """Random key from which the pseudonyms are derived.

    ``secret``, ``name`` and ``cards`` are dropped when all rows have been rewritten.
    """
    name: str | None = None
    cards: tuple[str, ...] = ()
    done_ms: Millis | None = None

    @property
    def name_digest(self) -> str:
        """The hash of the erased driver's name."""
        return self.id.partition(":")[2].partition(" ")[0]


@dataclass(frozen=True, slots=True)
class Rewrite:
    """One step of an erasure in one table."""

    id: str
    table: str
    changed: Sequence[Sequence[Any]]
    """The changed rows. Each holds the columns that an erasure may change, then the row's key."""
    deleted: Sequence[Any]
    """The keys of the rows to delete."""
    following: str | int | None
    """The key after which the next step begins; None: the table is done."""
    cached: Sequence[str] = ()
    """Idempotency keys whose responses have changed."""


@dataclass(frozen=True)
class Person:
    """The driver who is being erased, with the rules for replacing the driver's data."""

    secret: str
    until_ms: int
    name: str | None
    """The driver's name, or None if this node doesn't know the name."""
    cards: frozenset[str]
    bookings: frozenset[str] = frozenset()
    """Ids of the driver's reservations, sessions, trips and bills, and of the bookings that these bills are for."""
    groups: frozenset[str] = frozenset()
    is_named: bool = False
    """Whether any of the driver's bookings still carries the name."""

    @cached_property
    def pseudonym(self) -> str:
        """The pseudonym that replaces the driver's name."""
        return f"{ERASED}-{self._keyed('')}"

    def owns(self, record: Json, at_ms: int) -> bool:
        """Whether a record that began at ``at_ms`` has the driver's name, and doesn't belong to a new driver of
        that name.
        """
        return self.name is not None and record.get("driver_id") == self.name and self._is_early(record, at_ms)

    def is_about(self, record: Json) -> bool:
        """Whether a record refers to any of the driver's bookings."""
        return any(isinstance(value := record.get(member), str) and value in self.bookings for member in _BOOKINGS)

    def without(self, data: Any, at_ms: int) -> Any:
        """Return a row or JSON data with the driver's name and cards replaced.

        Members are selected by their names, so that no other value changes.
        """
        if isinstance(data, list):
            return [self.without(item, at_ms) for item in data]
        if not isinstance(data, dict):
            return data
        is_theirs = self.owns(data, at_ms)
        new = {member: self.without(value, at_ms) for member, value in data.items()}
        for member in new.keys() & _DRIVERS:
            new[member] = self.driver(data[member], is_early=self._is_early(data, at_ms))
        id_tag = data.get("id_tag")
        if id_tag in self.cards or (is_theirs and id_tag is not None and id_tag == id_tag.upper()):
            new["id_tag"] = self.card(id_tag)  # also an app's; what isn't in upper case stands for no card
        if new.get("start_key") and new.get("id_tag") != id_tag:
            new["start_key"] = None  # this and the fingerprint are hashes, with which a guess could be checked
        if is_theirs and "fingerprint" in new:
            new["fingerprint"] = ERASED
        if is_theirs and new.get("idempotency_key"):
            new["idempotency_key"] = self.key(new["idempotency_key"])
        if new.get("fault"):
            new["fault"] = self.text(new["fault"])
        return new

    def is_named_in(self, session: Session) -> bool:
        """Whether ``rename`` would change a session."""
        members = _naming_members(session)
        return bool(self.without(members, session.started_ms) != members)

    def rename(self, session: Session) -> None:
        """Pseudonymise an ended session whose meter may still report, so that its bill gets the pseudonym."""
        new = self.without(_naming_members(session), session.started_ms)
        session.driver_id = new["driver_id"]
        session.id_tag = new["id_tag"]
        session.start_key = new["start_key"]

    def driver(self, driver_id: str | None, *, is_early: bool = True) -> str | None:
        """Return the pseudonym for a driver id that refers to the erased driver or their card.

        Other ids are unchanged.
        """
        if driver_id is None:
            return None
        if driver_id == self.name:
            return self.pseudonym if is_early else driver_id
        id_tag = driver_id.removeprefix(UNKNOWN_DRIVER)
        return UNKNOWN_DRIVER + self.card(id_tag) if id_tag != driver_id and id_tag in self.cards else driver_id

    def card(self, id_tag: str) -> str:
        """Return a card's pseudonym, which fits into the 20 characters of OCPP 1.6."""
        return id_tag if id_tag.startswith(ERASED_CARD) else f"{ERASED_CARD}-{self._keyed(id_tag).upper()}"

    def parent(self, parent: str | None) -> str | None:
        """Return the replacement for the parent of somebody else's card. Cards that shared a parent still share one."""
        if parent is None:
            return None
        return self.card(parent.upper()) if parent.upper() in self.cards or self.text(parent) == ERASED else parent

    def key(self, key: str) -> str:
        """Return the replacement for an idempotency key of the driver's requests. Different keys stay different."""
        chosen, newline, caller = key.partition("\n")
        if self.name is not None and self._is_distinctive:
            chosen = re.sub(rf"(?<![^\W_]){re.escape(self.name)}(?![^\W_])", self.pseudonym, chosen)
        rest = chosen.replace(self.pseudonym, "").casefold()
        if any(word.casefold() in rest for word in self.words):
            chosen = f"{ERASED}.{self._keyed(key)}"
        return chosen + newline + (f"driver {self.pseudonym}" if caller == f"driver {self.name}" else caller)

    def text(self, text: str) -> str:
        """Return free text without the name and the cards as whole words, whatever their case."""
        return self._whole_words.sub(ERASED, text) if self.words else text

    @cached_property
    def words(self) -> list[str]:
        """The name and cards to search for in free text, the longest first."""
        cards = [card for card in self.cards if len(card) >= _CARD_CHARS_MIN]
        return sorted([*cards, self.name] if self.name and self._is_distinctive else cards, key=len, reverse=True)

    @cached_property
    def _whole_words(self) -> re.Pattern[str]:
        """Pattern that matches ``words`` as whole words, but not after a dot within a word, as in the id
        ``server1.ana``.
        """
        return re.compile(rf"(?<![^\W_])(?<!\w\.)(?:{'|'.join(map(re.escape, self.words))})(?![^\W_])", re.IGNORECASE)

    @property
    def _is_distinctive(self) -> bool:
        name = self.name or ""
        return sum(map(str.isalpha, name)) >= _NAME_LETTERS_MIN or len(name) >= _CARD_CHARS_MIN

    def _is_early(self, record: Json, at_ms: int) -> bool:
        return at_ms < self.until_ms or self.is_about(record) or record.get("id_tag") in self.cards

    def _keyed(self, text: str) -> str:
        return hmac.new(self.secret.encode(), text.encode(), "sha256").hexdigest()[:12]


def _naming_members(session: Session) -> Json:
    """Return the members of a session that show whose session it is."""
    return {name: getattr(session, name) for name in ("id", "reservation_id", "driver_id", "id_tag", "start_key")}
