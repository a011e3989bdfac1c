"""The outside parties of a node: in memory, and written through the journal."""

from collections.abc import Callable, Iterable
from dataclasses import replace
from hashlib import sha256
from typing import Any

from nodes.domain.ocpi import ANY_CLIENT, Party, PartyState, Pass
from nodes.domain.partners.agreement import Terms
from nodes.domain.partners.contract import contract_id
from nodes.features.ocpi.messages import Token
from nodes.features.partners.agreements import Agreements
from nodes.ports import Clock
from nodes.store.journal import Journal
from nodes.util.hooks import Observers


def digest_of(secret: str) -> str:
    """Return the stored digest of a credentials token that the node made. Tokens are random and need no salt."""
    return sha256(secret.encode()).hexdigest()


class Parties:
    """Finds parties by name and by token, and says what each may do."""

    def __init__(
        self,
        journal: Journal,
        clock: Clock,
        random_bytes: Callable[[int], bytes],
        agreements: Agreements,
        parties: Iterable[Party],
    ) -> None:
        self.by_name = {party.id: party for party in parties}
        self.on_connected: Observers[[str]] = Observers()
        """Called with the name of a party that has new credentials or new endpoints."""
        self._journal = journal
        self._clock = clock
        self._random_bytes = random_bytes
        self._agreements = agreements
        self._by_digest = {digest: party.id for party in self.by_name.values() for digest in party.digests}

    def change(self, name: str, **changes: Any) -> Party:
        """Change fields of a party, or create the party, in the journal's open transaction."""
        former = self.by_name.get(name) or Party(id=name)
        party = self.by_name[name] = replace(former, **changes)
        for digest in former.digests:
            del self._by_digest[digest]
        self._by_digest |= dict.fromkeys(party.digests, name)
        self._journal.register(party)
        return party

    def connect(self, party: Party, company: str | None, *, is_new: bool) -> None:
        """Store the result of a handshake. ``is_new`` is true for a registration, and false for a renewal."""
        names = ("origins", "digests", "secret", "version", "endpoints", "roles")
        changes = {name: getattr(party, name) for name in names}
        if is_new:
            registration = self.by_name[party.id].registration + 1 if party.id in self.by_name else 1
            changes |= {"state": PartyState.CONNECTED, "registration": registration, "tokens": 0, "ended_ms": None}
        self.change(party.id, **changes)
        self._agreements.change(party.id, theirs=Terms(company=company))
        self.show_terms(party.id)
        self.on_connected(party.id)

    def disconnect(self, name: str, state: PartyState, digests: tuple[str, ...] = ()) -> None:
        """Forget a party's credentials. The party may still call with the tokens whose ``digests`` are given."""
        ended_ms = self.by_name[name].ended_ms or self._clock.now_ms()
        self.change(name, state=state, digests=digests, secret="", endpoints=(), tokens=0, ended_ms=ended_ms)
        self.show_terms(name)

    def show_terms(self, name: str) -> None:
        """Derive the partner's terms from the party's state, because OCPI exchanges no terms."""
        party = self.by_name[name]
        partner = self._agreements.get(name)
        has_drivers = party.state is PartyState.CONNECTED and bool(party.hub or party.providers)
        is_sent = has_drivers and partner.own is not None and partner.own.accept_drivers
        self._agreements.change(name, theirs=replace(partner.theirs or Terms(), send_drivers=is_sent))

    def on_ended(self, name: str) -> None:
        """Update a party's state after an operator has ended its agreement."""
        party = self.by_name.get(name)
        if party is not None and party.state is PartyState.INVITED:
            self.disconnect(name, PartyState.UNREGISTERED)
        elif party is not None and party.state is PartyState.CONNECTED:
            self.change(name, state=PartyState.ENDED, tokens=0, ended_ms=self._clock.now_ms())

    def calling_with(self, secret: str) -> Party | None:
        """Return the party that a credentials token belongs to.

        The first use of a renewed token invalidates the previous token.
        """
        digest = digest_of(secret)
        if (name := self._by_digest.get(digest)) is None:
            return None
        party = self.by_name[name]
        return self.change(name, digests=(digest,)) if party.digests[1:] == (digest,) else party

    def new_secret(self) -> str:
        """Return a new credentials token."""
        return self._random_bytes(24).hex()

    def sends_drivers(self, name: str) -> bool:
        """Whether a party's drivers may begin to charge now."""
        return self._agreements.get(name).accepts_drivers

    def holder_of(self, owner: str) -> str | None:
        """Return the name of the connected platform whose hub or provider has the id ``owner``, if any."""
        connected = (party for party in self.by_name.values() if party.state is PartyState.CONNECTED)
        return next((party.id for party in connected if owner in (party.hub, *party.providers)), None)

    def sent_drivers_at(self, party: Party, owner: str, at_ms: int) -> bool:
        """Whether a provider's drivers could start charging through a platform at an earlier time.

        The time must lie within the platform's last registration.
        """
        if at_ms < (party.hub_clients_ms or 0):
            party = replace(party, hub_clients=party.former_hub_clients)
        had_agreement = self.sends_drivers(party.id) or at_ms < (party.ended_ms or 0)
        return had_agreement and self.acts_for(party, owner)

    def allow_hub_clients(self, name: str, clients: tuple[str, ...]) -> None:
        """Replace the providers that a party may bring as a hub."""
        former = self.by_name[name].hub_clients
        if clients != former:
            self.change(name, hub_clients=clients, former_hub_clients=former, hub_clients_ms=self._clock.now_ms())

    def acts_for(self, party: Party, owner: str) -> bool:
        """Whether a platform may act for a provider.

        A platform acts for its own providers or, as a hub, for the clients that the operator has allowed.
        """
        if party.hub is None or not party.hub_clients:
            return owner in party.providers
        if self.holder_of(owner) not in (None, party.id):
            return False
        return owner in party.hub_clients or (ANY_CLIENT in party.hub_clients and not self.is_shut_out(owner, party))

    def is_shut_out(self, owner: str, asking: Party) -> bool:
        """Whether the operator has ended or refused a provider's own agreement, which no other platform may bypass."""
        others = (party for party in self.by_name.values() if party.id != asking.id and owner in party.providers)
        own_terms = (self._agreements.get(party.id).own for party in others)
        return any(terms is not None and not terms.accept_drivers for terms in own_terms)

    def next_time_ms(self, name: str) -> int:
        """Return a ``last_updated`` that is later than any earlier value for the party, even if the clock went back."""
        updated_ms = max(self._clock.now_ms(), self.by_name[name].updated_ms + 1)
        self.change(name, updated_ms=updated_ms)
        return updated_ms

    def new_pass(self, name: str, token: Token, auth_method: str, reference: str | None) -> Pass:
        """Return a new pass, which records a party's consent to a charge. The pass isn't stored yet."""
        return Pass(
            id=contract_id(self._random_bytes(12), name),
            partner=name,
            owner=token.owner,
            uid=token.uid,
            token_type=token.type,
            contract_id=token.contract_id,
            auth_method=auth_method,
            reference=reference or None,
            group_id=token.group_id or None,
            created_ms=self._clock.now_ms(),
        )
