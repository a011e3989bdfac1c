"""Cards at a partner's stations: ``PartnerCards`` asks the partners, and ``HomeCards`` answers them."""

import asyncio
from collections import defaultdict, deque
from collections.abc import Callable, Iterable, Mapping
from contextlib import suppress
from dataclasses import replace
from functools import partial
from itertools import islice

from nodes.auth.rate_limits import RateLimit, RateLimiter
from nodes.domain.history.erasure import UNKNOWN_DRIVER
from nodes.domain.ids import owner_of
from nodes.domain.partners.agreement import Partner
from nodes.domain.partners.contract import PartnerCard, home_of, parent_of
from nodes.domain.stations.station import Card, CardStatus
from nodes.errors import Forbidden
from nodes.features.partners.agreements import PARTNERS_MAX, Agreements
from nodes.features.partners.authorizations import Authorizations
from nodes.features.partners.card_search import Blinding, bucket_of
from nodes.features.partners.contracts import Contracts
from nodes.features.partners.messages import BUCKET_CARDS_MAX, CardsFound, CardVouched, FindCard, VouchCard, send
from nodes.ports import Clock
from nodes.requests.request import Ask
from nodes.responses.problems import NO_AGREEMENT, is_problem
from nodes.responses.response import Response
from nodes.store.journal import Journal
from nodes.util.own_commands import ask_until_decided

CARD_CHECK_MS = 2_000
"""Time limit of each of the two steps of a card's check. Stations wait for 10 seconds or more."""
CARD_GRACE_MS = 900_000
"""Grace period after a card's check.

In this time the charge may begin although the card's home is down, and a station may cache the card.
"""
_CHECKS = RateLimit(per_s=40, burst=400)
"""Rate limit of one partner's messages about cards. It bounds how fast ids can be guessed."""
_CHECKS_OF_CARD = RateLimit(per_s=1 / 300, burst=100)
"""Rate limit of checks, per partner and card.

The limit bounds how many charges a partner can invent for a card that the partner has seen.
"""
_CARDS_COUNTED_MAX = 100_000
_INDEXED_AT_ONCE = 1_000
_UNKNOWN = CardVouched(status=CardStatus.INVALID)


class PartnerCards:
    """Checks and remembers the partners' cards that are presented at this node's stations."""

    def __init__(
        self,
        node_id: str,
        journal: Journal,
        clock: Clock,
        ask: Ask,
        random_bytes: Callable[[int], bytes],
        agreements: Agreements,
        cards: Iterable[PartnerCard],
    ) -> None:
        self._cards = {card.id: card for card in cards}
        self._node_id = node_id
        self._journal = journal
        self._clock = clock
        self._ask = partial(ask_until_decided, ask, clock, retries_max=2)  # the station waits meanwhile
        self._random_bytes = random_bytes
        self._agreements = agreements

    @property
    def has_partners(self) -> bool:
        """Whether the node has any partner, present or former, to which a card could belong."""
        return bool(self._agreements.partners)

    def card(self, id_tag: str, _station_id: str | None = None) -> Card | None:
        """Return a card with the result of its last ``check``. No partner pays for a refused card."""
        partner_card = self._cards.get(id_tag)
        if partner_card is None or partner_card.status is CardStatus.INVALID:
            return None
        if partner_card.status is not CardStatus.ACCEPTED:
            return Card(id_tag=id_tag, driver_id=UNKNOWN_DRIVER + id_tag, status=partner_card.status, created_ms=0)
        cached_ms = self._clock.now_ms() + max(CARD_GRACE_MS, self._offline_ms(partner_card))
        driver_id = partner_card.contract_id
        return Card(id_tag=id_tag, driver_id=driver_id, expires_ms=cached_ms, parent=parent_of(driver_id), created_ms=0)

    async def check(self, id_tag: str, has_begun: bool, point_id: str | None, _station_id: str | None = None) -> None:
        """Ask the partners about a card.

        ``has_begun`` means that the station has already let the card charge, at ``point_id`` if the point is known.
        """
        known = self._cards.get(id_tag)
        unused_charge = None if known is None else known.charge
        charge = unused_charge or self._random_bytes(8).hex()
        question = VouchCard(id_tag=id_tag, charge=charge, point_id=point_id)
        last_home = None if known is None else home_of(known.contract_id)
        vouched = await self._ask_all(question, last_home)
        await self._journal.wait_for_room()
        now_ms = self._clock.now_ms()
        if vouched is not None and vouched.status is CardStatus.ACCEPTED and vouched.contract_id:
            partner_card = PartnerCard(
                id=id_tag, contract_id=vouched.contract_id, status=vouched.status, vouched_ms=now_ms, charge=charge
            )
        elif vouched is not None and (known is not None or vouched.status is not CardStatus.INVALID):
            # The card is refused. One that nobody has ever known isn't stored, so strangers can't fill the table.
            partner_card = PartnerCard(id=id_tag, contract_id="", status=vouched.status, vouched_ms=0)
        elif known is not None:
            # Its home is down. The last check counts for its own charge, or for as long as the agreement allows.
            grace_ms = CARD_GRACE_MS if has_begun and unused_charge else 0
            is_valid = now_ms < known.vouched_ms + max(grace_ms, self._offline_ms(known))
            partner_card = replace(known, status=CardStatus.ACCEPTED if is_valid else CardStatus.INVALID)
        else:
            return
        if has_begun:
            partner_card = replace(partner_card, charge=None)  # the next charge needs a check of its own
        self._cards[id_tag] = partner_card
        self._journal.register(partner_card)

    async def _ask_all(self, question: VouchCard, last_home: str | None) -> CardVouched | None:
        """Return the response of the card's home, or None if the home is down.

        All partners are asked each time, because two may claim the same card.
        """
        id_tag = question.id_tag

        # 1. Search without showing the card.
        nodes = (partner for _, partner in sorted(self._agreements.partners.items()) if not partner.is_outside)
        partners = [partner for partner in nodes if partner.accepts_drivers]
        replies = await asyncio.gather(*(self._has(partner, id_tag) for partner in partners))
        has_card = dict(zip(partners, replies, strict=True))
        is_last_home_down = any(has_card[partner] is None and partner.id == last_home for partner in partners)
        if is_last_home_down:
            return None

        # 2. Exactly one company must claim it. Otherwise it isn't clear who pays.
        homes = [partner for partner in partners if has_card[partner]]
        if not all(home.is_of_company(homes[0]) for home in homes):
            self._agreements.note_doubled_card(id_tag, [home.id for home in homes])
            return _UNKNOWN
        if not homes:
            return _UNKNOWN

        # 3. Show the card to its home, which may vouch only with a contract of its own.
        vouched = await send(self._ask, homes[0].id, question, CardVouched, CARD_CHECK_MS)
        if isinstance(vouched, Response):
            return None
        is_theirs = vouched.status is not CardStatus.ACCEPTED or home_of(vouched.contract_id or "") == homes[0].id
        return vouched if is_theirs else _UNKNOWN

    async def _has(self, partner: Partner, id_tag: str) -> bool | None:
        """Whether a partner has a card. None: the partner doesn't respond."""
        blinding = Blinding(self._random_bytes)
        question = blinding.question(id_tag, self._node_id)
        found = await send(self._ask, partner.id, question, CardsFound, CARD_CHECK_MS)
        if isinstance(found, Response):
            return False if is_problem(found, NO_AGREEMENT) else None
        with suppress(ValueError):
            return blinding.is_found(found)
        return False

    def _offline_ms(self, partner_card: PartnerCard) -> int:
        return self._agreements.get(home_of(partner_card.contract_id) or "").offline_cards_ms


class HomeCards:
    """Answers partners about the cards of this node's drivers. Its methods raise ``RequestError``."""

    def __init__(
        self,
        clock: Clock,
        random_bytes: Callable[[int], bytes],
        agreements: Agreements,
        contracts: Contracts,
        authorizations: Authorizations,
        cards: Mapping[str, Card],
        is_blocked: Callable[[str], bool],
    ) -> None:
        """``cards`` is a live view of this node's cards. ``is_blocked`` tells whether an operator blocked a driver."""
        self._cards = cards
        self._is_blocked = is_blocked
        self._clock = clock
        self._random_bytes = random_bytes
        self._agreements = agreements
        self._contracts = contracts
        self._authorizations = authorizations
        self._rates = RateLimiter(clock, PARTNERS_MAX)
        self._card_rates = RateLimiter(clock, _CARDS_COUNTED_MAX)
        self._buckets: dict[str, dict[int, list[str]]] = {}
        """Card ids by owner and group, including deleted cards.

        Built at an owner's first search.
        """
        self._unindexed: dict[str, deque[str]] = {}
        """The card ids that an owner's index still lacks."""

    def on_changed(self, former: Card | None, card: Card | None) -> None:
        """Index a new or changed card. If a card is deleted, invalid or reassigned, end its former driver's checks."""
        if card is not None:
            for owner in self._buckets:
                self._index(card.id_tag, owner)
        is_valid = card is not None and card.at(self._clock.now_ms()).status is CardStatus.ACCEPTED
        if former is None:
            return
        has_same_driver = card is not None and card.driver_id == former.driver_id
        if not (is_valid and has_same_driver):
            self._authorizations.end_checks_of_driver(former.driver_id)

    async def prepare(self, partner: str) -> None:
        """Build the index for a partner's search in steps, so that ``find`` needn't build the index at once."""
        self._agreements.check_sends(partner)
        while self._index_more(partner):  # noqa: ASYNC110 - it works in steps, and is no polling
            await asyncio.sleep(0)

    def find(self, partner: str, question: FindCard) -> CardsFound:
        """Respond to a partner's search."""
        self._admit(partner)
        group = self._buckets_for(partner).get(question.bucket, ())
        id_tags = (id_tag for id_tag in group if id_tag in self._cards)
        return Blinding(self._random_bytes).respond(question, islice(id_tags, BUCKET_CARDS_MAX))

    async def vouch(self, partner: str, question: VouchCard) -> CardVouched:
        """Return whether a card may charge at a partner's stations."""
        self._admit(partner)
        if question.point_id is not None and owner_of(question.point_id) != partner:
            raise Forbidden("the point is another node's")
        card = self._cards.get(question.id_tag)
        now_ms = self._clock.now_ms()
        if card is None:
            return _UNKNOWN
        status = CardStatus.BLOCKED if self._is_blocked(card.driver_id) else card.at(now_ms).status
        if status is not CardStatus.ACCEPTED:
            return CardVouched(status=status)
        self._card_rates.take(f"{partner} {card.id_tag}", _CHECKS_OF_CARD)
        contract = self._contracts.at(partner, card.driver_id)
        offline_ms = self._agreements.get(partner).offline_cards_ms
        await self._authorizations.for_card(contract, card, question, offline_ms)
        return CardVouched(status=status, contract_id=contract.id)

    def _buckets_for(self, owner: str) -> dict[int, list[str]]:
        while self._index_more(owner):
            pass
        return self._buckets[owner]

    def _index_more(self, owner: str) -> bool:
        """Add some cards to an owner's index. Returns whether the index still lacks any card."""
        if owner not in self._buckets:
            self._buckets[owner] = defaultdict(list)
            self._unindexed[owner] = deque(self._cards)
        unindexed = self._unindexed[owner]
        for _ in range(min(_INDEXED_AT_ONCE, len(unindexed))):
            self._index(unindexed.popleft(), owner)
        return bool(unindexed)

    def _index(self, id_tag: str, owner: str) -> None:
        id_tags = self._buckets[owner][bucket_of(id_tag, owner)]
        if id_tag not in id_tags:
            id_tags.append(id_tag)

    def _admit(self, partner: str) -> None:
        self._agreements.check_sends(partner)
        self._rates.take(partner, _CHECKS)
