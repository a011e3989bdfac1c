"""Authorises the cards of outside parties' drivers at this node's stations.

Of a party with several eMSPs, the first eMSP is asked about an unknown card. The other eMSPs are asked too, unless the
first allows the card within 0.5 s.
"""

import asyncio
from collections import OrderedDict
from collections.abc import Sequence
from dataclasses import replace
from typing import NamedTuple

from nodes.actors.node_actor import NodeActor
from nodes.domain.history.erasure import UNKNOWN_DRIVER
from nodes.domain.json_object import Json
from nodes.domain.ocpi import Party, Pass
from nodes.domain.partners.contract import home_of, parent_of
from nodes.domain.stations.station import Card, CardStatus
from nodes.features.ocpi import queries
from nodes.features.ocpi.client import Client, Reply, url_of
from nodes.features.ocpi.messages import AuthorizationInfo, Refused, Status, Token, read
from nodes.features.ocpi.parties import Parties
from nodes.features.ocpi.publication import Publication
from nodes.features.ocpi.tokens import CARD_TYPES, Tokens
from nodes.features.partners.cards import CARD_GRACE_MS
from nodes.features.partners.service import Partners
from nodes.features.stations.registry import StationRegistry
from nodes.ports import Clock

ASK_S = 4.0
"""Time limit of a real-time authorisation. Stations wait for 10 seconds or more."""
_OTHERS_S = 0.5
"""Time left for the other parties to claim a card after the first party has allowed the card.

The limit is short, so that an unreachable party delays no driver.
"""
_REFUSALS = {"EXPIRED": CardStatus.EXPIRED}
_NOT_KNOWN = (Status.NOT_ENOUGH_INFORMATION, Status.UNKNOWN_LOCATION, Status.UNKNOWN_TOKEN)
"""Statuses of a party that has read the question, and doesn't allow the charge."""
_REMEMBERED_MAX = 20_000


class CardPresentation(NamedTuple):
    """A card that is presented at a station. The fields are the arguments of ``OtherCards.check``."""

    id_tag: str
    has_begun: bool
    point_id: str | None
    station_id: str | None


Decision = Pass | CardStatus
"""A party's consent, or why a card is refused."""
_Response = tuple[Party, Decision | None]


class PartyCards:
    """Implements ``OtherCards`` for cards whose tokens were pushed. ``AskedCards`` handles all other cards.

    A decision holds for one station, because only some points are published, and because a party may allow only some places.
    """

    def __init__(
        self,
        node_actor: NodeActor,
        clock: Clock,
        registry: StationRegistry,
        partners: Partners,
        parties: Parties,
        client: Client,
        publication: Publication,
        tokens: Tokens,
    ) -> None:
        self._node_actor = node_actor
        self._clock = clock
        self._registry = registry
        self._partners = partners
        self._parties = parties
        self._client = client
        self._publication = publication
        self._tokens = tokens
        self._decided: OrderedDict[tuple[str | None, str], Decision | None] = OrderedDict()
        """Recent decisions, by station and card. None: no party claims the card."""

    @property
    def has_partners(self) -> bool:
        """Whether the node has any outside party."""
        return bool(self._parties.by_name)

    def card(self, id_tag: str, station_id: str | None) -> Card | None:
        """Return a card as last decided for a station, or None if no party claims the card.

        The card of a running charge stays known through a restart.
        """
        if not self._parties.by_name:
            return None
        if (station_id, id_tag) not in self._decided:
            driver_id = self._charging_driver(id_tag, station_id)
        elif isinstance(decision := self._decided[station_id, id_tag], CardStatus):
            return Card(id_tag=id_tag, driver_id=UNKNOWN_DRIVER + id_tag, status=decision, created_ms=0)
        else:
            driver_id = None if decision is None else decision.id
        if driver_id is None:
            return None
        cached_ms = self._clock.now_ms() + CARD_GRACE_MS
        return Card(id_tag=id_tag, driver_id=driver_id, expires_ms=cached_ms, parent=parent_of(driver_id), created_ms=0)

    async def check(self, id_tag: str, has_begun: bool, point_id: str | None, station_id: str | None) -> None:
        """Decide about a card by a start by app, an open pass or a pushed token, and remember the decision."""
        if self._parties.by_name:
            presentation = CardPresentation(id_tag, has_begun, point_id, station_id)
            if (started := await self._start_by_app(presentation)) is not None:
                self._remember(presentation, started)
            else:
                await self._keep(presentation, await self._decide_known(presentation))

    async def ask_all(self, presentation: CardPresentation) -> None:
        """Ask all parties that send drivers about an unclaimed card."""
        place = self._place_of(presentation)
        senders = [party for name, party in self._parties.by_name.items() if self._parties.sends_drivers(name)]
        if place is None or not senders:
            return
        responses = await self._responses_of(senders, presentation.id_tag, place)
        await self._note_responses(presentation.id_tag, responses)
        passes = [response for _, response in responses if isinstance(response, Pass)]
        if len({consent.owner for consent in passes}) > 1:
            await self._keep(
                presentation, self._refuse_doubled(presentation.id_tag, [consent.partner for consent in passes])
            )
        else:
            refusals = (response for _, response in responses if response not in (None, CardStatus.INVALID))
            await self._keep(presentation, passes[0] if passes else next(refusals, None))

    async def _note_responses(self, id_tag: str, responses: Sequence[_Response]) -> None:
        """Add the responses about an unlisted card to its history. If one provider allows the card, the others don't count."""
        allowing = [party for party, response in responses if isinstance(response, Pass)]
        for party in allowing:
            await self._tokens.unlisted.note_consent(party, id_tag)
        if not allowing:
            refusing = {party.id: party for party, response in responses if response is not None}
            for party in refusing.values():
                await self._tokens.unlisted.note_refusal(party, id_tag)

    async def _start_by_app(self, presentation: CardPresentation) -> Pass | None:
        """Return the pass of a session here that the card's provider started by app with the same card."""
        for consent in await self._passes_of_sessions(presentation):
            is_same_card = consent.uid.upper() == presentation.id_tag and consent.token_type.upper() in CARD_TYPES
            if consent.auth_method == "COMMAND" and is_same_card:
                claims = await self._tokens.claims(presentation.id_tag)
                is_blocked = any(token.owner == consent.owner and not token.valid for _, token in claims)
                return None if is_blocked else consent
        return None

    async def _of_same_group(self, presentation: CardPresentation, consent: Pass) -> Pass | None:
        """Return the pass of a session here whose token is in the same group as an accepted card."""
        if not consent.group_id:
            return None
        for other in await self._passes_of_sessions(presentation):
            is_same_provider = (other.partner, other.owner) == (consent.partner, consent.owner)
            if is_same_provider and (other.group_id or "").upper() == consent.group_id.upper():
                return other
        return None

    async def _passes_of_sessions(self, presentation: CardPresentation) -> list[Pass]:
        """Return the passes of the sessions that a card could begin or stop where it is shown.

        A transaction that has begun can only belong to a session which still waits for its station.
        """
        point_ids = (
            self._points_of(presentation.station_id) if presentation.point_id is None else [presentation.point_id]
        )
        sessions = (point.session for point in filter(None, map(self._node_actor.point, point_ids)))
        pass_ids = [
            session.driver_id
            for session in filter(None, sessions)
            if home_of(session.driver_id) in self._parties.by_name
            and not (presentation.has_begun and session.station_id)
        ]
        found = [await self._partners.books.read(queries.find_pass, pass_id) for pass_id in pass_ids]
        return list(filter(None, found))

    async def _decide_known(self, presentation: CardPresentation) -> Decision | None:
        """Decide by the pass of the card's ``Authorize``, or else by its pushed token."""
        if (place := self._place_of(presentation)) is None:
            return None
        claims = await self._tokens.claims(presentation.id_tag)
        consent = await self._take_open_pass(presentation, place)
        if consent is not None and presentation.has_begun and not await self._is_withdrawn(consent, claims):
            return consent
        # An invalid token stands back, so that a party can't block the tokens of another.
        claims = [claim for claim in claims if claim[1].valid] or claims[:1]
        if len({token.owner for _, token in claims}) > 1:
            return self._refuse_doubled(presentation.id_tag, [party.id for party, _ in claims])
        return await self._decide_pushed(*claims[0], place) if claims else None

    async def _is_withdrawn(self, consent: Pass, claims: Sequence[tuple[Party, Token]]) -> bool:
        """Whether the provider has taken back the consent of a card's ``Authorize``."""
        if consent.auth_method == "WHITELIST" and not _is_any_valid(claims):
            return True
        return await self._tokens.was_refused(consent, self._clock.now_ms())

    async def _take_open_pass(self, presentation: CardPresentation, place: Json) -> Pass | None:
        """Close the card's open passes at the station, and return a pass that is still usable, if any."""
        usable = None
        for consent in await self._partners.books.read(queries.list_open_passes, presentation.id_tag):
            if consent.station_id == presentation.station_id:
                self._node_actor.journal.register(replace(consent, is_open=False))
                is_recent = abs(self._clock.now_ms() - consent.created_ms) < CARD_GRACE_MS
                if is_recent and self._parties.sends_drivers(consent.partner) and _covers(consent, place):
                    usable = consent
        return usable

    async def _decide_pushed(self, party: Party, token: Token, place: Json) -> Decision:
        if token.whitelist in ("NEVER", "ALLOWED_OFFLINE"):
            response = await self._ask(party, token.uid, token.type, token.owner, place, token)
            if response is not None:
                await self._tokens.note_response(party, token, is_allowed=isinstance(response, Pass))
                return response
            if token.whitelist == "NEVER":
                return CardStatus.INVALID
            if await self._tokens.is_refused(party, token.owner, token.type, token.uid):
                return CardStatus.BLOCKED
        return self._parties.new_pass(party.id, token, "WHITELIST", None) if token.valid else CardStatus.BLOCKED

    async def _responses_of(self, senders: Sequence[Party], id_tag: str, place: Json) -> list[_Response]:
        """Ask the parties concurrently, and return the responses that arrive in time."""
        questions: dict[asyncio.Task[Decision | None], Party] = {}
        for party in senders:
            receivers: Sequence[str | None] = [None] if party.hub else party.providers
            first: asyncio.Task[Decision | None] | None = None
            for receiver in receivers:
                # unsupervised: this function awaits the result
                task = asyncio.create_task(self._ask_after(first, party, id_tag, receiver, place))
                questions[task] = party
                first = first or task
        try:
            for question in asyncio.as_completed(questions):
                if isinstance(await question, Pass):
                    await asyncio.wait(questions, timeout=_OTHERS_S)
                    break
            return [(party, task.result()) for task, party in questions.items() if task.done()]
        finally:
            for task in questions:
                task.cancel()

    async def _ask_after(
        self, first: asyncio.Task[Decision | None] | None, party: Party, id_tag: str, to: str | None, place: Json
    ) -> Decision | None:
        """Ask a provider about a card, unless the ``first`` question to the same platform has allowed the card.

        A platform that ignores OCPI's routing headers would authorise the card once for each provider, with different references.
        """
        if first is not None:
            await asyncio.wait([first], timeout=_OTHERS_S)
            if first.done() and isinstance(first.result(), Pass):
                return None
        return await self._ask(party, id_tag, "RFID", to, place)

    async def _ask(
        self, party: Party, uid: str, token_type: str, to: str | None, place: Json, stored: Token | None = None
    ) -> Decision | None:
        """Ask a party for a real-time authorisation. Returns None if the party gives no usable answer.

        ``stored`` is the card's pushed token, if there is one.
        """
        if (endpoint := party.url("tokens")) is None:
            return None
        url = f"{url_of(endpoint, uid, 'authorize')}?type={token_type}"
        reply = await self._client.call(party, "POST", url, place, to, ASK_S)
        if (refusal := _refusal_in(reply)) is not None:
            return refusal
        try:
            info = read(AuthorizationInfo, _completed(reply.data, stored))
        except Refused:
            return None
        is_about_card = info.token.uid.upper() == uid.upper() and self._parties.acts_for(party, info.token.owner)
        if reply.problem is not None or not is_about_card:
            return None
        consent = self._parties.new_pass(party.id, info.token, "AUTH_REQUEST", info.authorization_reference)
        if info.location is None:
            return consent
        consent = replace(consent, evse_uids=tuple(evse_uid.upper() for evse_uid in info.location.evse_uids or ()))
        is_here = info.location.location_id.upper() == place["location_id"].upper() and _covers(consent, place)
        return consent if is_here else CardStatus.BLOCKED

    async def _keep(self, presentation: CardPresentation, decision: Decision | None) -> None:
        """Remember a decision. A pass is committed before the station gets its response."""
        if isinstance(decision, Pass):
            is_open = not presentation.has_begun
            decision = replace(
                decision, id_tag=presentation.id_tag, station_id=presentation.station_id, is_open=is_open
            )
            journal = self._node_actor.journal
            await journal.flushed(journal.register(decision))
            decision = await self._of_same_group(presentation, decision) or decision
        self._remember(presentation, decision)

    def _remember(self, presentation: CardPresentation, decision: Decision | None) -> None:
        key = presentation.station_id, presentation.id_tag
        self._decided[key] = decision
        self._decided.move_to_end(key)
        if len(self._decided) > _REMEMBERED_MAX:
            self._decided.popitem(last=False)

    def _refuse_doubled(self, id_tag: str, claimants: list[str]) -> CardStatus:
        self._partners.agreements.note_doubled_card(id_tag, sorted(set(claimants)))
        return CardStatus.INVALID

    def _points_of(self, station_id: str | None) -> list[str]:
        station = self._registry.stations.get(station_id or "")
        return [] if station is None else [connector.point_id for connector in station.connectors]

    def _place_of(self, presentation: CardPresentation) -> Json | None:
        """Return OCPI's LocationReferences; None: the card isn't at a published point."""
        point_ids = (
            self._points_of(presentation.station_id) if presentation.point_id is None else [presentation.point_id]
        )
        places = [
            self._publication.places[point_id] for point_id in point_ids if self._publication.is_published(point_id)
        ]
        if not places:
            return None
        key, _ = places[0]
        uids = [evse.uid for other_key, evse in places if other_key == key]
        return {"location_id": self._publication.locations[key].id, "evse_uids": uids}

    def _charging_driver(self, id_tag: str, station_id: str | None) -> str | None:
        points = filter(None, map(self._node_actor.point, self._points_of(station_id)))
        drivers = (point.session.driver_id for point in points if point.session and point.session.id_tag == id_tag)
        return next((driver_id for driver_id in drivers if home_of(driver_id) in self._parties.by_name), None)


class AskedCards:
    """Implements ``OtherCards`` by asking the parties in real time.

    This source of cards is consulted last, because it reveals a card's id to all parties that send drivers.
    """

    has_partners = False

    def __init__(self, cards: PartyCards) -> None:
        self._cards = cards

    def card(self, id_tag: str, station_id: str | None) -> Card | None:
        """Return a card as last decided for a station, or None if no party claims the card."""
        return self._cards.card(id_tag, station_id)

    async def check(self, id_tag: str, has_begun: bool, point_id: str | None, station_id: str | None) -> None:
        """Ask all parties that send drivers about a card, and remember the decision."""
        await self._cards.ask_all(CardPresentation(id_tag, has_begun, point_id, station_id))


def _is_any_valid(claims: Sequence[tuple[Party, Token]]) -> bool:
    return any(token.valid for _, token in claims)


def _completed(response: object, stored: Token | None) -> object:
    """Return a response with the stored token in place of a missing or unreadable one, so that the response's limits hold."""
    if stored is None or not stored.is_valid_offline or not isinstance(response, dict):
        return response
    try:
        read(Token, response.get("token"))
    except Refused:
        return response | {"token": stored.model_dump()}
    return response


def _refusal_in(reply: Reply) -> CardStatus | None:
    """Return the refusal in a party's response about a card. A refusal counts however incomplete the rest of the response is."""
    response = reply.data[0] if isinstance(reply.data, list) and reply.data else reply.data
    allowed = response.get("allowed") if isinstance(response, dict) else None
    if isinstance(allowed, str) and allowed != "ALLOWED":
        return _REFUSALS.get(allowed, CardStatus.BLOCKED)
    is_not_found = reply.http_status == 404 and reply.status != 0  # without OCPI's status, a proxy may have answered
    is_unknown = reply.status in _NOT_KNOWN or is_not_found
    return CardStatus.INVALID if is_unknown else None


def _covers(consent: Pass, place: Json) -> bool:
    """Whether a pass holds for at least one of the EVSEs at which its card is shown."""
    return not consent.evse_uids or any(evse_uid.upper() in consent.evse_uids for evse_uid in place["evse_uids"])
