"""The tokens that parties push. They stay in the database, because one party may have millions."""

import asyncio
from collections import defaultdict
from dataclasses import replace

from nodes.core import Core
from nodes.domain.history.erasure import UNKNOWN_DRIVER
from nodes.domain.ocpi import Party, PartyState, PushedToken
from nodes.domain.stations.station import Card, CardStatus
from nodes.ocpi import queries
from nodes.ocpi.messages import Refused, Status, Token, read, time_ms
from nodes.ocpi.parties import Parties
from nodes.partners.books import Books
from nodes.responses.record_json import Json
from nodes.stations.gateway import StationGateway

TOKENS_MAX = 2_000_000
"""Of one party; about 500 bytes each."""
CARD_TYPES = ("RFID", "OTHER", "EMAID")
"""What a station can be shown. The id of an app's user is no secret, so a card that copies it must not charge."""
_CLAIMS_MAX = 100
_UNUSED_PASS_MS = 90 * 86_400_000
_SWEPT_AT_ONCE = 500


class Tokens:
    """Its methods raise ``Refused``. The last token that is pushed counts, because a party's clock may be wrong."""

    def __init__(self, core: Core, parties: Parties, books: Books, stations: StationGateway) -> None:
        self._core = core
        self._journal = core.actor.journal
        self._parties = parties
        self._books = books
        self._stations = stations
        self._locks: dict[str, asyncio.Lock] = defaultdict(asyncio.Lock)
        """By party: held from reading a token to saving it."""

    async def find(self, party: Party, owner: str, token_type: str, uid: str) -> Token:
        """Return a party's token."""
        token = await self._stored(party, self._key(party, owner, token_type, uid))
        if token is None:
            raise Refused("there is no such token", Status.UNKNOWN_TOKEN, 404)
        return token

    async def put(self, party: Party, owner: str, token_type: str, uid: str, members: Json, *, is_patch: bool) -> None:
        """Store a token, or some of its members."""
        if not self._parties.sends_drivers(party.id):
            raise Refused("the drivers of this platform aren't accepted", Status.CLIENT_ERROR, 403)
        key = self._key(party, owner, token_type, uid)
        async with self._locks[party.id]:
            former = await self._stored(party, key)
            if is_patch and former is None:
                raise Refused("there is no such token", Status.UNKNOWN_TOKEN, 404)
            kept = former.model_dump(exclude={"last_updated"}) if is_patch and former else {}
            token = read(Token, kept | members)
            if self._key(party, token.owner, token.type, token.uid) != key:
                raise Refused("the token's country_code, party_id, uid and type must be those of its address")
            if former is None:
                self._count_one_more(party.id)
            self._save(party, key, token)
        await self._tell_stations(token, former)

    async def refresh(self, party: Party, token: Token) -> None:
        """Replace a stored token by a pulled one that has a later ``last_updated``, or that blocks it.

        Any other is ignored, because a push may have arrived while the page was on its way.
        """
        key = self._key(party, token.owner, token.type, token.uid)
        async with self._locks[party.id]:
            former = await self._stored(party, key)
            if former is None:
                return
            is_later = time_ms(token.last_updated) > time_ms(former.last_updated)
            is_blocking = former.valid and not token.valid
            if not (is_later or is_blocking):
                return
            self._save(party, key, token)
        await self._tell_stations(token, former)

    async def claims(self, id_tag: str) -> list[tuple[Party, Token]]:
        """Return the tokens for a card of the parties that may send drivers."""
        found = []
        for row in await self._books.read(queries.list_tokens, id_tag, CARD_TYPES, _CLAIMS_MAX):
            party = self._parties.by_name[row.partner]
            token = Token.model_validate_json(row.document)
            if self._parties.sends_drivers(party.id) and self._parties.acts_for(party, token.owner):
                found.append((party, token))
        return found

    async def sweep(self) -> None:
        """Delete the tokens of ended registrations, and old passes that no charge has used."""
        for party in list(self._parties.by_name.values()):
            while await self._sweep_tokens(party.id):
                pass
        before_ms = self._core.clock.now_ms() - _UNUSED_PASS_MS
        while passes := await self._books.read_long(queries.list_unused_passes, before_ms, _SWEPT_AT_ONCE):
            for unused in passes:
                self._journal.register(replace(unused, is_deleted=True))

    async def _sweep_tokens(self, name: str) -> bool:
        async with self._locks[name]:
            party = self._parties.by_name[name]
            before = party.registration + (party.state is not PartyState.CONNECTED)
            rows = await self._books.read(queries.list_old_tokens, name, before, _SWEPT_AT_ONCE)
            for row in rows:
                self._journal.register(replace(row, is_deleted=True))
        return bool(rows)

    def _key(self, party: Party, owner: str, token_type: str, uid: str) -> str:
        if not self._parties.acts_for(party, owner.upper()):
            raise Refused(f"this platform doesn't act for {owner[:20]!a}", Status.CLIENT_ERROR, 404)
        return f"{party.id} {f'{owner} {token_type} {uid}'.upper()}"

    async def _stored(self, party: Party, key: str) -> Token | None:
        row = await self._books.read(queries.find_token, key)
        is_current = row is not None and row.registration == party.registration
        return Token.model_validate_json(row.document) if row and is_current else None

    def _count_one_more(self, name: str) -> None:
        count = self._parties.by_name[name].tokens
        if count >= TOKENS_MAX:
            raise Refused(f"the node keeps at most {TOKENS_MAX} tokens of one platform", Status.CLIENT_ERROR)
        self._parties.change(name, tokens=count + 1)

    def _save(self, party: Party, key: str, token: Token) -> None:
        row = PushedToken(
            id=key,
            partner=party.id,
            registration=party.registration,
            uid=token.uid.upper(),
            type=token.type.upper(),
            document=token.model_dump_json(exclude_none=True),
        )
        self._journal.register(row)

    async def _tell_stations(self, token: Token, former: Token | None) -> None:
        """Take a card that has become invalid out of the stations' caches, unless none has ever accepted it as a party's."""
        was_valid = former is None or former.valid
        if token.type.upper() not in CARD_TYPES or token.valid == was_valid:
            return
        id_tag = token.uid.upper()
        if await self._books.read(queries.has_pass, id_tag) and id_tag not in self._stations.registry.cards:
            status = CardStatus.ACCEPTED if token.valid else CardStatus.BLOCKED
            card = Card(id_tag=id_tag, driver_id=UNKNOWN_DRIVER + id_tag, status=status, created_ms=0)
            self._stations.withdrawals.on_card(card, True)
