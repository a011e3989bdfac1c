"""Notes on agreements and statements. Each has a code and parameters, from which its English text derives."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from enum import StrEnum

from nodes.domain.json_object import Json
from nodes.domain.partners.agreement import NOT_ACCEPTED_TEXT, NOT_SENT_TEXT


class NoteCode(StrEnum):
    """The subject of a note. Later versions may add codes."""

    EXCHANGE_FAILED = "exchange_failed"
    DRIVERS_NOT_SENT = "drivers_not_sent"
    DRIVERS_NOT_ACCEPTED = "drivers_not_accepted"
    CARD_CLAIMED_TWICE = "card_claimed_twice"
    MONTH_AHEAD = "month_ahead"
    RECEIVABLE_DIFFERS = "receivable_differs"
    PAYABLE_DIFFERS = "payable_differs"
    BILLS_MISSING = "bills_missing"


_SUMS = "bills of {month} add up to {own_sum} {currency} here, but to {their_sum} {currency} at {partner}"
TEXTS = {
    NoteCode.EXCHANGE_FAILED: "{partner} doesn't respond, so its terms and bills may be outdated ({detail})",
    NoteCode.DRIVERS_NOT_SENT: "the agreement is one-sided: " + NOT_SENT_TEXT,
    NoteCode.DRIVERS_NOT_ACCEPTED: "the agreement is one-sided: " + NOT_ACCEPTED_TEXT,
    NoteCode.CARD_CLAIMED_TWICE: "{partners} both claim the card ending in {card_ending}; it is refused",
    NoteCode.MONTH_AHEAD: "bills for {partner} count in {month}: this node's clock was ahead, or is behind now",
    NoteCode.RECEIVABLE_DIFFERS: "this node's " + _SUMS,
    NoteCode.PAYABLE_DIFFERS: "{partner}'s " + _SUMS,
    NoteCode.BILLS_MISSING: "the bills of {node} are missing: {detail}",
}


@dataclass(frozen=True, slots=True)
class Note:
    """Something that the reader of an agreement or statement should know."""

    code: NoteCode
    parameters: Mapping[str, str | list[str]]
    """The values for the code's text. Sums are decimal texts, because a partner may claim one beyond 64 bits."""

    @property
    def text(self) -> str:
        """The note in English."""
        words = {name: _in_words(value) for name, value in self.parameters.items()}
        return TEXTS[self.code].format_map(words)


def notes_json(notes: Sequence[Note]) -> Json:
    """Return a response's members ``notes`` and ``coded_notes``."""
    return {
        "notes": [note.text for note in notes],
        "coded_notes": [{"code": note.code, "parameters": note.parameters} for note in notes],
    }


def _in_words(value: str | list[str]) -> str:
    return value if isinstance(value, str) else " and ".join(value)
