"""Builds the components for partners, and routes partners' messages to the components."""

from collections.abc import Callable, Mapping

from nodes.actors.node_actor import NodeActor
from nodes.cluster.gossip.view import View
from nodes.cluster.outside_parties import OutsideParties
from nodes.domain.history.erasure import Person
from nodes.domain.stations.station import Card
from nodes.errors import Forbidden, NoAgreement
from nodes.features.drivers.blocks import Blocks
from nodes.features.partners import queries
from nodes.features.partners.agreements import Agreements
from nodes.features.partners.authorizations import Authorizations
from nodes.features.partners.books import Books, FindTariff
from nodes.features.partners.cards import HomeCards, PartnerCards
from nodes.features.partners.contracts import Contracts
from nodes.features.partners.disputes import Disputes
from nodes.features.partners.exchange import Exchange
from nodes.features.partners.messages import FindCard, Message, Send, Sync, Totals, VouchCard
from nodes.features.partners.publications import Publications
from nodes.features.partners.statements import Statements
from nodes.features.partners.totals import Comparisons
from nodes.features.partners.vouching import Vouching
from nodes.ports import Store
from nodes.requests.actions import AskPartner
from nodes.requests.request import Ask
from nodes.responses.problems import BAD_REQUEST, NOT_FOUND, problem
from nodes.responses.response import Response
from nodes.store.queries import find_response
from nodes.util.hooks import ExtensionPoint
from nodes.util.trusted_clock import TrustedClock


class Partners:
    """The components for partners. A node is the *home* of its own drivers, and the *owner* for partners' drivers."""

    def __init__(
        self,
        node_actor: NodeActor,
        store: Store,
        view: View,
        clock: TrustedClock,
        ask: Ask,
        send: Send,
        random_bytes: Callable[[int], bytes],
        find_tariff: FindTariff,
        blocks: Blocks,
        cards: Mapping[str, Card],
        outside_parties: ExtensionPoint[OutsideParties],
    ) -> None:
        node_id = node_actor.config.node_id
        journal = node_actor.journal
        loaded = node_actor.recovered(queries.load)
        publications = Publications(view, send)
        self.contracts = contracts = Contracts(node_id, journal, clock, random_bytes, loaded.contracts)
        self.authorizations = authorizations = Authorizations(
            journal, store, clock, random_bytes, contracts, publications, loaded.open_checks
        )
        self.agreements = agreements = Agreements(node_actor, clock, loaded.partners, authorizations.end_checks_at)
        self.partner_cards = PartnerCards(node_id, journal, clock, ask, random_bytes, agreements, loaded.partner_cards)
        self.home_cards = HomeCards(
            clock, random_bytes, agreements, contracts, authorizations, cards, blocks.is_blocked
        )
        disputes = Disputes(loaded.disputed)
        self.books = books = Books(
            journal, store, clock, agreements, contracts, publications, find_tariff, disputes, outside_parties
        )
        self.vouching = Vouching(
            node_id,
            clock,
            agreements,
            contracts,
            authorizations,
            books,
            send,
            blocks.check_driver,
            journal.wait_for_room,
        )
        self.comparisons = Comparisons(ask, agreements, books)
        self.exchange = Exchange(node_actor, view, clock, ask, agreements, books, self.comparisons)
        self.statements = Statements(store, agreements, contracts, books, self.exchange, self.comparisons)
        self.outside_parties = outside_parties
        self._node_actor = node_actor

    async def check_agreement(self, home: str, key: str | None) -> None:
        """Raise ``NoAgreement`` unless a partner's drivers are accepted, or the key already has a stored response."""
        self.agreements.check_is_node(home)
        try:
            self.agreements.check_accepts(home)
        except NoAgreement:
            if key is None or await self.books.read(find_response, key) is None:
                raise

    def erase(self, person: Person) -> None:
        """Pseudonymise a person's contracts, and end the person's card checks, because the cards are deleted."""
        self.authorizations.end_checks_of_driver(person.name)
        self.contracts.erase(person)

    async def respond(self, asked: AskPartner, sender: str | None) -> Response:
        """Respond to another node's message. Raises ``RequestError`` or ``StoreError``."""
        if sender is None:
            raise Forbidden("only another node sends this")
        self.agreements.check_is_node(sender)
        reply: Message
        with self._node_actor.count_request():
            try:
                match asked.kind:
                    case Sync.__name__:
                        reply = await self.exchange.respond(sender, Sync.model_validate(asked.message))
                    case Totals.__name__:
                        reply = await self.comparisons.respond(sender, Totals.model_validate(asked.message))
                    case FindCard.__name__:
                        question = FindCard.model_validate(asked.message)
                        await self.home_cards.prepare(sender)
                        reply = self.home_cards.find(sender, question)
                    case VouchCard.__name__:
                        reply = await self.home_cards.vouch(sender, VouchCard.model_validate(asked.message))
                    case _:
                        return problem(NOT_FOUND, "this version has no such message")
            except ValueError as error:
                return problem(BAD_REQUEST, str(error)[:500])
        return Response(200, reply.model_dump_json().encode())
