"""The tokens pushed by parties. Tokens stay in the database, because a single party may have millions."""

import asyncio
from collections import defaultdict
from collections.abc import Collection
from dataclasses import replace

from nodes.domain.history.erasure import UNKNOWN_DRIVER
from nodes.domain.json_object import Json
from nodes.domain.ocpi import Consent, ConsentChange, Party, PartyState, Pass, PushedToken
from nodes.domain.stations.station import Card, CardStatus
from nodes.features.ocpi import queries
from nodes.features.ocpi.consent_history import consent_at, consent_in, history_of, refusals_in, with_consent
from nodes.features.ocpi.messages import Refused, Status, Token, read, time_ms, time_text
from nodes.features.ocpi.parties import Parties
from nodes.features.ocpi.unlisted_cards import UnlistedCards
from nodes.features.partners.books import Books
from nodes.features.stations.gateway import StationGateway
from nodes.store.journal import Journal
from nodes.util.trusted_clock import TrustedClock

TOKENS_MAX = 2_000_000
"""Maximum number of tokens per party. A token takes about 500 bytes."""
CARD_TYPES = ("RFID", "OTHER", "EMAID")
"""Token types that can be presented at a station.

The id of an app's user is no secret, so a card that copies such an id must not charge.
"""
LATE_REPORT_MS = 30 * 86_400_000
"""How long after its beginning a charge can be reported and still find its party's consent."""
_CLOCK_AHEAD_MS = 86_400_000
"""How far a ``last_updated`` may lie in the future. A later value is wrong, and doesn't make new tokens outdated."""
_CLAIMS_MAX = 100
_UNUSED_PASS_MS = 90 * 86_400_000
_SWEPT_AT_ONCE = 500


class Tokens:
    """Stores and finds the tokens of all parties. Its methods raise ``Refused``."""

    def __init__(
        self, journal: Journal, clock: TrustedClock, parties: Parties, books: Books, stations: StationGateway
    ) -> None:
        self.unlisted = UnlistedCards(journal, clock, books)
        self._journal = journal
        self._clock = clock
        self._parties = parties
        self._books = books
        self._stations = stations
        self._locks: dict[str, asyncio.Lock] = defaultdict(asyncio.Lock)
        """A lock per party, held from reading a token to saving it."""
        self._mentioned: dict[str, dict[str, set[str]]] = defaultdict(dict)
        """The keys that were pushed or listed since a pull of a whole list began, by party and receiver."""

    async def find(self, party: Party, owner: str, token_type: str, uid: str) -> Token:
        """Return a party's token."""
        token = _token_in(await self._row(party, self._key(party, owner, token_type, uid)))
        if token is None:
            raise Refused("there is no such token", Status.UNKNOWN_TOKEN, 404)
        return token

    async def put(self, party: Party, owner: str, token_type: str, uid: str, members: Json, *, is_patch: bool) -> bool:
        """Store a pushed token, or some of its members. Returns whether the token is new.

        A push that is older than the stored token was overtaken on its way. Such a push can block a card, and nothing else.
        """
        if not self._parties.sends_drivers(party.id):
            raise Refused("the drivers of this platform aren't accepted", Status.CLIENT_ERROR, 403)
        key = self._key(party, owner, token_type, uid)
        async with self._locks[party.id]:
            row = await self._mentioned_row(party, key)
            former = _token_in(row)
            if is_patch and former is None:
                raise Refused("there is no such token", Status.UNKNOWN_TOKEN, 404)
            kept = former.model_dump(exclude={"last_updated"}) if is_patch and former else {}
            token = read(Token, kept | members)
            if self._key(party, token.owner, token.type, token.uid) != key:
                raise Refused("the token's country_code, party_id, uid and type must be those of its address")
            if (
                former is not None
                and self._is_overtaken(token, former, is_patch=is_patch)
                and not _blocks(token, former)
            ):
                return False
            await self._save(party, key, token, row)
        await self._tell_stations(token, former)
        return former is None

    async def refresh(self, party: Party, token: Token) -> None:
        """Store a pulled token that is new, has a later ``last_updated``, or blocks its card.

        Any other is ignored, because a push may have arrived while the page was on its way.
        """
        key = self._key(party, token.owner, token.type, token.uid)
        async with self._locks[party.id]:
            row = await self._mentioned_row(party, key)
            former = _token_in(row)
            is_later = former is None or time_ms(token.last_updated) > time_ms(former.last_updated)
            if not (is_later or (former is not None and _blocks(token, former))):
                return
            await self._save(party, key, token, row)
        await self._tell_stations(token, former)

    def begin_comparison(self, party: Party, receiver: str) -> None:
        """Begin to note which tokens a party mentions, before the first page of a receiver's whole list."""
        self._mentioned[party.id][receiver] = set()

    async def end_comparison(self, party: Party, receiver: str, owners: Collection[str]) -> None:
        """Make the tokens of some providers invalid that were neither listed nor pushed since the comparison began."""
        mentioned = self._mentioned[party.id][receiver]
        prefixes = tuple(f"{party.id} {owner} " for owner in owners)
        last_key = ""
        while owners and (rows := await self._books.read(queries.list_tokens_after, party, last_key, _SWEPT_AT_ONCE)):
            for row in rows:
                if row.id.startswith(prefixes):
                    await self._withdraw_unless(mentioned, party, row.id)
            last_key = rows[-1].id
        del self._mentioned[party.id][receiver]

    async def _withdraw_unless(self, mentioned: set[str], party: Party, key: str) -> None:
        """Make an unlisted token invalid, with an earlier time, so that the unchanged token can come back."""
        async with self._locks[party.id]:
            if key in mentioned:  # perhaps by a push that has just held the lock
                return
            row = await self._row(party, key)
            former = _token_in(row)
            if former is None or not former.valid:
                return
            earlier = time_text(max(0, time_ms(former.last_updated) - 1_000))
            token = former.model_copy(update={"valid": False, "last_updated": earlier})
            await self._save(party, key, token, row)
        await self._tell_stations(token, former)

    async def note_response(self, party: Party, token: Token, *, is_allowed: bool) -> None:
        """Add a provider's real-time answer to the history of a stored token."""
        async with self._locks[party.id]:
            if (row := await self._row(party, _key_of(party.id, token.owner, token.type, token.uid))) is None:
                return
            stored = Token.model_validate_json(row.document)
            allowed = Consent.GIVEN if consent_in(stored) is Consent.GIVEN else Consent.ON_REQUEST
            consent = allowed if is_allowed else Consent.REFUSED
            if consent is history_of(row)[-1].consent:
                return
            segment = self._journal.register(with_consent(row, consent, self._clock.now_ms()))
        await self._journal.flushed(segment)

    async def is_refused(self, party: Party, owner: str, token_type: str, uid: str) -> bool:
        """Whether a provider's last word about a token was a refusal."""
        row = await self._row(party, _key_of(party.id, owner, token_type, uid))
        return row is not None and history_of(row)[-1].consent is Consent.REFUSED

    async def was_refused(self, consent: Pass, at_ms: int) -> bool:
        """Whether the last word about a pass's card up to a time was a refusal."""
        party = self._parties.by_name[consent.partner]
        row = await self._row(party, _key_of(party.id, consent.owner, consent.token_type, consent.uid))
        if row is None or at_ms < history_of(row)[0].at_ms:
            row = await self.unlisted.find(party, consent.uid)
        return row is not None and consent_at(row, at_ms) is Consent.REFUSED

    async def claims(self, id_tag: str) -> list[tuple[Party, Token]]:
        """Return the pairs of party and token for a card, from the parties that may send drivers."""
        found = []
        for row in await self._books.read(queries.list_tokens, id_tag, CARD_TYPES, _CLAIMS_MAX):
            party = self._parties.by_name[row.partner]
            token = Token.model_validate_json(row.document)
            if self._parties.sends_drivers(party.id) and self._parties.acts_for(party, token.owner):
                found.append((party, token))
        return found

    async def valid_at(self, id_tag: str, at_ms: int) -> list[tuple[Party, Token]]:
        """Return the tokens that allowed a card to charge without a real-time authorisation at an earlier time."""
        found = []
        for row in await self._books.read(queries.list_tokens, id_tag, CARD_TYPES, _CLAIMS_MAX):
            party = self._parties.by_name[row.partner]
            token = Token.model_validate_json(row.document)
            is_given = consent_at(row, at_ms) is Consent.GIVEN
            if is_given and self._parties.sent_drivers_at(party, token.owner, at_ms):
                found.append((party, token))
        return found

    async def sweep(self) -> None:
        """Delete the tokens of ended registrations, old refusals of unlisted cards, and old unused passes."""
        before_ms = self._clock.counted_ms() - _UNUSED_PASS_MS
        for party in list(self._parties.by_name.values()):
            await self.unlisted.sweep(party, before_ms)
            while await self._sweep_tokens(party.id):
                pass
        while passes := await self._books.read_long(queries.list_unused_passes, before_ms, _SWEPT_AT_ONCE):
            for unused in passes:
                self._journal.register(replace(unused, is_deleted=True))

    async def _sweep_tokens(self, name: str) -> bool:
        async with self._locks[name]:
            party = self._parties.by_name[name]
            is_long_over = (party.ended_ms or 0) + LATE_REPORT_MS < self._clock.counted_ms()
            before = party.registration + (party.state is not PartyState.CONNECTED and is_long_over)
            rows = await self._books.read(queries.list_old_tokens, name, before, _SWEPT_AT_ONCE)
            for row in rows:
                self._journal.register(replace(row, is_deleted=True))
        return bool(rows)

    def _key(self, party: Party, owner: str, token_type: str, uid: str) -> str:
        if not self._parties.acts_for(party, owner.upper()):
            raise Refused(f"this platform doesn't act for {owner[:20]!a}", Status.CLIENT_ERROR, 404)
        return _key_of(party.id, owner, token_type, uid)

    async def _row(self, party: Party, key: str) -> PushedToken | None:
        row = await self._books.read(queries.find_token, key)
        return row if row is not None and row.registration == party.registration else None

    async def _mentioned_row(self, party: Party, key: str) -> PushedToken | None:
        """Return the row of a token that a party sends. Only stored tokens count as mentioned, which bounds their number."""
        if (row := await self._row(party, key)) is not None:
            self._mention(party, key)
        return row

    def _mention(self, party: Party, key: str) -> None:
        for keys in self._mentioned[party.id].values():
            keys.add(key)

    def _is_overtaken(self, token: Token, former: Token, *, is_patch: bool) -> bool:
        """Whether a push may be older than the stored token. Within one second, a block beats a whole token."""
        former_ms = time_ms(former.last_updated)
        pushed_ms = time_ms(token.last_updated)
        loses_tie = pushed_ms == former_ms and _blocks(former, token) and not is_patch
        return (pushed_ms < former_ms or loses_tie) and former_ms <= self._clock.now_ms() + _CLOCK_AHEAD_MS

    def _count_one_more(self, name: str) -> None:
        count = self._parties.by_name[name].tokens
        if count >= TOKENS_MAX:
            raise Refused(f"the node keeps at most {TOKENS_MAX} tokens of one platform", Status.CLIENT_ERROR)
        self._parties.change(name, tokens=count + 1)

    async def _save(self, party: Party, key: str, token: Token, former_row: PushedToken | None) -> None:
        history = _history_with(token, former_row, self._clock.now_ms())
        if former_row is None:
            history = (*await self._former_refusals(party, key), *history)
            self._count_one_more(party.id)
            self._mention(party, key)
        row = PushedToken(
            id=key,
            partner=party.id,
            registration=party.registration,
            uid=token.uid.upper(),
            type=token.type.upper(),
            document=token.model_dump_json(exclude_none=True),
            history=history,
        )
        self._journal.register(row)

    async def _former_refusals(self, party: Party, key: str) -> tuple[ConsentChange, ...]:
        """Return a token's refusals from before the party's present registration."""
        row = await self._books.read(queries.find_token, key) if party.registration > 1 else None
        return () if row is None else refusals_in(row)

    async def _tell_stations(self, token: Token, former: Token | None) -> None:
        """Notify the stations that a card has become invalid, or valid again, because they cache cards.

        Skips the node's own cards, and cards that were never accepted as a party's.
        """
        was_valid = former is None or former.valid
        if token.type.upper() not in CARD_TYPES or token.valid == was_valid:
            return
        id_tag = token.uid.upper()
        if await self._books.read(queries.has_pass, id_tag) and id_tag not in self._stations.registry.cards:
            status = CardStatus.ACCEPTED if token.valid else CardStatus.BLOCKED
            card = Card(id_tag=id_tag, driver_id=UNKNOWN_DRIVER + id_tag, status=status, created_ms=0)
            self._stations.withdrawals.on_card(card, True)


def _key_of(name: str, owner: str, token_type: str, uid: str) -> str:
    return f"{name} {f'{owner} {token_type} {uid}'.upper()}"


def _token_in(row: PushedToken | None) -> Token | None:
    return None if row is None else Token.model_validate_json(row.document)


def _blocks(token: Token, former: Token) -> bool:
    return former.valid and not token.valid


def _history_with(token: Token, former_row: PushedToken | None, now_ms: int) -> tuple[ConsentChange, ...]:
    """Return the history after a push or pull. An unchanged token is no news, and ends no real-time refusal."""
    if former_row is None:
        return (ConsentChange(now_ms, consent_in(token)),)
    if token == _token_in(former_row):
        return history_of(former_row)
    return with_consent(former_row, consent_in(token), now_ms).history
