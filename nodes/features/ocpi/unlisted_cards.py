"""The history of consent of cards that a party has neither pushed nor listed, and answers for only in real time.

The history of a card that is neither pushed nor listed begins with a refusal, and is deleted 90 days after its last
change. Of such cards that have no pass, the node keeps the 10,000 that each party has refused last, and deletes the
surplus after every 100 refusals. The history of a card with a pass is never deleted to make room.
"""

from collections import Counter
from dataclasses import replace

from nodes.domain.ocpi import Consent, ConsentChange, Party, PushedToken
from nodes.features.ocpi import queries
from nodes.features.ocpi.consent_history import with_consent
from nodes.features.partners.books import Books
from nodes.ports import Clock
from nodes.store.journal import Journal

_MARK = "*"
"""Stands for the owner and the type in a row. No token has such an owner, so the row never claims a card."""
_SWEPT_AT_ONCE = 500
UNKNOWN_CARDS_MAX = 10_000
"""Number of rows that a party keeps for cards without a pass. Anybody can show any number of cards at a station.

The rows of cards with a pass don't count, because a charge or a bill may depend on their history.
"""
_REFUSALS_PER_TRIM = 100
"""Number of a party's refusals after which the surplus is deleted. Finding the surplus reads all of these rows."""


class UnlistedCards:
    """Keeps a row among the tokens for each unlisted card that a party has refused.

    The row has only a history, and in ``valid_until_ms`` the time of the last refusal.
    """

    def __init__(self, journal: Journal, clock: Clock, books: Books) -> None:
        self._journal = journal
        self._clock = clock
        self._books = books
        self._refusals: Counter[str] = Counter()

    async def find(self, party: Party, uid: str) -> PushedToken | None:
        """Return a card's row, if the party has ever refused the card."""
        return await self._books.read(queries.find_token, _key_of(party, uid))

    async def note_refusal(self, party: Party, uid: str) -> None:
        """Store that a party refuses a card now, and wait until the row is durable."""
        now_ms = self._clock.now_ms()
        row = await self.find(party, uid) or PushedToken(
            id=_key_of(party, uid),
            partner=party.id,
            registration=party.registration,
            uid=uid.upper(),
            type=_MARK,
            document="{}",
            history=(ConsentChange(now_ms, Consent.REFUSED),),
        )
        refused = replace(
            with_consent(row, Consent.REFUSED, now_ms), registration=party.registration, valid_until_ms=now_ms
        )
        await self._journal.flushed(self._journal.register(refused))
        is_trim_due = self._refusals[party.id] % _REFUSALS_PER_TRIM == 0
        self._refusals[party.id] += 1
        if is_trim_due:
            await self._delete_surplus(party)

    async def _delete_surplus(self, party: Party) -> None:
        """Delete some of a party's rows beyond ``UNKNOWN_CARDS_MAX``."""
        # All keys begin with the same text, which ends with a space. "!" is the character after the space.
        first_key = _key_of(party, "")
        beyond_last_key = f"{party.id} {_MARK}!"
        key_range = first_key, beyond_last_key
        for row in await self._books.read(queries.list_surplus_tokens, key_range, UNKNOWN_CARDS_MAX, _SWEPT_AT_ONCE):
            self._journal.register(replace(row, is_deleted=True))

    async def note_consent(self, party: Party, uid: str) -> None:
        """End a card's refusal."""
        if (row := await self.find(party, uid)) is not None:
            self._journal.register(with_consent(row, Consent.ON_REQUEST, self._clock.now_ms()))

    async def sweep(self, party: Party, before_ms: int) -> None:
        """Delete a party's rows that last changed before a time. These rows sort before all of the party's tokens."""
        last_key = prefix = _key_of(party, "")
        while rows := await self._books.read(queries.list_tokens_after, party, last_key, _SWEPT_AT_ONCE):
            for row in rows:
                if not row.id.startswith(prefix):
                    return
                if row.history[-1].at_ms < before_ms:
                    self._journal.register(replace(row, is_deleted=True))
            last_key = rows[-1].id


def _key_of(party: Party, uid: str) -> str:
    return f"{party.id} {_MARK} {uid.upper()}"
