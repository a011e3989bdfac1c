"""The parts of a node that deal with partners, and where their messages go."""

from collections.abc import Callable

from nodes.actors.node_actor import NodeActor
from nodes.cluster.gossip.view import View
from nodes.errors import Forbidden, NoAgreement
from nodes.partners import queries
from nodes.partners.agreements import Agreements
from nodes.partners.books import Books, FindTariff
from nodes.partners.cards import GuestCards, HomeCards
from nodes.partners.contracts import Contracts
from nodes.partners.disputes import Disputes
from nodes.partners.exchange import Exchange
from nodes.partners.messages import FindCard, Message, Sync, VouchCard
from nodes.partners.statements import Statements
from nodes.partners.vouching import Send, Vouching
from nodes.ports import Clock, Store
from nodes.requests.request import Ask, AskPartner
from nodes.responses.answer import Answer
from nodes.responses.problems import BAD_REQUEST, NOT_FOUND, problem
from nodes.store.queries import find_answer


class Partners:
    """A node is a *home* for its own drivers, and an *owner* for those of its partners."""

    def __init__(
        self,
        node_actor: NodeActor,
        store: Store,
        view: View,
        clock: Clock,
        ask: Ask,
        send: Send,
        random_bytes: Callable[[int], bytes],
        find_tariff: FindTariff,
    ) -> None:
        node_id, journal, loaded = node_actor.config.node_id, node_actor.journal, node_actor.recovered(queries.load)
        self.agreements = agreements = Agreements(node_actor, clock, loaded.partners)
        self.contracts = contracts = Contracts(node_id, journal, store, clock, random_bytes, loaded.contracts)
        self.vouching = Vouching(node_id, clock, agreements, contracts, send)
        self.guest_cards = GuestCards(journal, clock, ask, random_bytes, agreements, loaded.guest_cards)
        self.home_cards = HomeCards(clock, random_bytes, agreements, contracts)
        self.books = Books(journal, store, clock, agreements, contracts, find_tariff, Disputes(loaded.disputed))
        self.exchange = Exchange(node_actor, view, clock, ask, agreements, self.books)
        self.statements = Statements(store, agreements, contracts, self.books, self.exchange)
        self._node_actor = node_actor

    async def check_guest(self, home: str, key: str | None) -> None:
        """Raise ``NoAgreement`` unless a partner's drivers are accepted, or a request with that key has its response already."""
        try:
            self.agreements.check_accepts(home)
        except NoAgreement:
            if key is None or await self.books.read(find_answer, key) is None:
                raise

    async def answer(self, asked: AskPartner, sender: str | None) -> Answer:
        """Answer another node's message. Raises ``RequestError`` or ``StoreError``."""
        if sender is None:
            raise Forbidden("only another node sends this")
        reply: Message
        with self._node_actor.count_request():
            try:
                match asked.kind:
                    case Sync.__name__:
                        reply = await self.exchange.answer(sender, Sync.model_validate(asked.message))
                    case FindCard.__name__:
                        reply = self.home_cards.find(sender, FindCard.model_validate(asked.message))
                    case VouchCard.__name__:
                        reply = await self.home_cards.vouch(sender, VouchCard.model_validate(asked.message))
                    case _:
                        return problem(NOT_FOUND, "this version has no such message")
            except ValueError as error:
                return problem(BAD_REQUEST, str(error)[:500])
        return Answer(200, reply.model_dump_json().encode())
