"""Builds the OCPI components of a node, and runs the background tasks."""

from collections.abc import Awaitable, Callable, Iterator, Sequence
from contextlib import suppress

from nodes.actors.node_actor import NodeActor
from nodes.cluster.lease import Lease
from nodes.core.events import NodeEvents
from nodes.domain.alerts import AlertDetails, AlertKind, Condition
from nodes.domain.json_object import Json
from nodes.domain.ocpi import Party, PartySession, PartyState
from nodes.domain.partners.bills import PartnerBill
from nodes.errors import StoreUnreadable
from nodes.features.ocpi import queries
from nodes.features.ocpi.cards import PartyCards
from nodes.features.ocpi.cdrs import Cdrs
from nodes.features.ocpi.client import Client
from nodes.features.ocpi.commands import Commands
from nodes.features.ocpi.handshake import Handshake
from nodes.features.ocpi.late_consent import LateConsent
from nodes.features.ocpi.outbox import NEXT_CDR, Outbox
from nodes.features.ocpi.parties import Parties
from nodes.features.ocpi.publication import Publication
from nodes.features.ocpi.receiver_queues import ReceiverQueues
from nodes.features.ocpi.sessions import Sessions
from nodes.features.ocpi.token_pull import TokenPull
from nodes.features.ocpi.tokens import Tokens
from nodes.features.partners.service import Partners
from nodes.features.stations.gateway import StationGateway
from nodes.features.tariffs.catalog import TariffCatalog
from nodes.ports import Web
from nodes.requests.request import Ask
from nodes.util.trusted_clock import TrustedClock

_FAILING_MS = 3_600_000
_SWEEP_S = 86_400


class Ocpi:
    """Builds the OCPI components and runs their background tasks. Stays idle until the node has a party.

    Implements ``OutsideParties``.
    """

    def __init__(
        self,
        node_actor: NodeActor,
        clock: TrustedClock,
        events: NodeEvents,
        ask: Ask,
        random_bytes: Callable[[int], bytes],
        lease: Lease | None,
        tariffs: TariffCatalog,
        stations: StationGateway,
        partners: Partners,
        web: Web | None,
        public_url: str,
    ) -> None:
        journal = node_actor.journal
        loaded = node_actor.recovered(queries.load)
        registry = stations.registry
        self._node_actor = node_actor
        self._clock = clock
        self._supervisor = node_actor.supervisor.child()
        self.tariffs = tariffs
        self.partners = partners
        self.parties = parties = Parties(journal, clock, random_bytes, partners.agreements, loaded.parties)
        self.client = client = Client(random_bytes, lease, tariffs, web)
        self.handshake = Handshake(parties, client, tariffs, public_url)
        self.publication = publication = Publication(node_actor, clock, events, tariffs, registry, loaded.locations)
        self.tokens = Tokens(journal, clock, parties, partners.books, stations)
        self.cards = PartyCards(node_actor, clock, registry, partners, parties, client, publication, self.tokens)
        self.late_consent = LateConsent(journal, clock, partners.books, parties, publication, self.tokens)
        self.sessions = Sessions(node_actor, clock, tariffs, parties, publication, loaded.unsettled)
        self.cdrs = Cdrs(tariffs, parties, publication)
        self.commands = Commands(
            node_actor, clock, ask, stations, partners.books, parties, client, publication, self._supervisor
        )
        self.outboxes: dict[str, Outbox] = {}
        self._queues: dict[str, dict[str, ReceiverQueues]] = {}
        """Queues by party and module: the outbox's queues, and the queue that pulls the party's tokens."""
        self._pulls: dict[str, TokenPull] = {}
        self._groups: list[tuple[str, str]] = []
        parties.on_connected.add(self._push_all)
        publication.on_changed.add(self._on_location)
        self.sessions.on_changed.add(self._on_session)
        if parties.by_name:
            self._observe()

    def start(self) -> None:
        """Start the tasks, and send each party all possibly missing data."""
        self._groups = self._groups_of_parties()
        for name in self.parties.by_name:
            self._push_all(name)

    def halt(self) -> None:
        """Cancel all tasks, so that no party is called any more."""
        self._supervisor.halt()

    def on_bill(self, name: str) -> None:
        """Queue the next CDR of a party that has a new bill."""
        if name in self.outboxes:
            self.outboxes[name].queues["cdrs"].of(None).add(NEXT_CDR)

    def allow_hub_clients(self, name: str, clients: Sequence[str]) -> None:
        """Set the providers that a party may bring as a hub, and read the tokens that the node has ignored so far."""
        self.parties.allow_hub_clients(name, tuple(clients))
        if name in self._pulls:
            self._pulls[name].begin_anew()

    def on_group(self) -> None:
        """Push all locations again if a party's groups have changed, because any point's tariff may now differ."""
        if (groups := self._groups_of_parties()) != self._groups:
            self._groups = groups
            self.publication.renew()
            for outbox in self.outboxes.values():
                outbox.catch_up()

    def conditions(self, now_ms: int) -> Iterator[Condition]:
        """Yield alert conditions for parties with a long-failing module, or that unregistered with unconfirmed CDRs."""
        for name, queues in self._queues.items():
            party = self.parties.by_name[name]
            lacks_cdrs = self._unconfirmed_cdrs(party) > 0
            if party.state is PartyState.UNREGISTERED and lacks_cdrs and now_ms - party.updated_ms >= _FAILING_MS:
                details = AlertDetails(fault="it has unregistered, and hasn't confirmed all its CDRs")
                yield Condition(AlertKind.PARTY_FAILING, name, party.updated_ms, details)
                continue
            failures = [(module, failure) for module, queue in queues.items() for failure in queue.failures[:1]]
            failures += [("tokens", failure) for failure in self._pulls[name].incomplete.values()]
            for module, failure in failures:
                if now_ms - failure.since_ms >= _FAILING_MS:
                    details = AlertDetails(fault=f"{module}: {failure.problem}")
                    yield Condition(AlertKind.PARTY_FAILING, name, failure.since_ms, details)
                    break

    def has_parties(self) -> bool:
        """Whether the node has any outside party, whatever the state of the connection."""
        return bool(self.parties.by_name)

    def complete_bill(self, entry: PartnerBill) -> PartnerBill:
        """Return an outside party's new bill with the location and time of its CDR, and other bills unchanged."""
        return self.cdrs.completed(entry)

    def describe(self, name: str) -> Json | None:
        """Return the connection with a party as operators see it, or None if no party has this name."""
        if (party := self.parties.by_name.get(name)) is None:
            return None
        is_registered = party.state in (PartyState.CONNECTED, PartyState.ENDED)
        only_pulls = is_registered and party.url("cdrs") is None
        return {
            "state": party.state,
            "version": party.version if is_registered else None,
            "origins": party.origins,
            "roles": [" ".join(role) for role in party.roles],
            "hub_clients": party.hub_clients,
            "modules": sorted(module for module, _ in party.endpoints),
            "tokens": party.tokens,
            "unconfirmed_cdrs": None if only_pulls else self._unconfirmed_cdrs(party),
            "refused_cdrs": len(self.partners.books.disputes.of(name)),
            "problems": dict(self._problems(name)),
        }

    def cdrs_of_bills(self, name: str, bill_ids: Sequence[str]) -> Awaitable[list[Json]] | None:
        """Return the awaitable CDRs of a party's bills, or None if no party has this name."""
        return self._cdrs_of(name, bill_ids) if name in self.parties.by_name else None

    async def give_up_cdr(self, bill_id: str) -> PartnerBill | None:
        """Stop sending a bill's failing CDR, and return the bill. Returns None if no such CDR is set aside."""
        for outbox in list(self.outboxes.values()):
            if (entry := await outbox.give_up(bill_id)) is not None:
                await self._node_actor.flushed()
                return entry
        return None

    async def _cdrs_of(self, name: str, bill_ids: Sequence[str]) -> list[Json]:
        cdrs = []
        for stored in await self.partners.books.read_long(queries.list_cdrs_of_bills, name, bill_ids):
            cdrs.append(await self.cdrs.json(stored, self.parties.by_name[name].version))
            await self._clock.sleep_s(0)
        return cdrs

    def _unconfirmed_cdrs(self, party: Party) -> int:
        return self.partners.agreements.get(party.id).sent - party.confirmed + len(party.set_aside)

    def _problems(self, name: str) -> Iterator[tuple[str, str]]:
        party = self.parties.by_name[name]
        if party.hub is not None and not party.hub_clients and self.parties.sends_drivers(name):
            yield "credentials", "it says that it is a hub, and brings no other provider until you set its hub_clients"
        for module, queue in self._queues.get(name, {}).items():
            if failures := queue.failures:
                oldest, *others = failures
                yield module, f"{oldest.problem}; {len(others)} more are failing" if others else oldest.problem
            elif queue.refused:
                key, reason = next(iter(queue.refused.items()))
                yield module, f"{len(queue.refused)} refused, such as {key}: {reason}"

    def _observe(self) -> None:
        journal = self._node_actor.journal
        if self.sessions.on_records not in journal.on_records:
            journal.on_records.add(self.sessions.on_records)

    def _push_all(self, name: str) -> None:
        self._observe()
        if not self.outboxes:
            self._supervisor.restarting("ocpi_sweep", self._sweep_daily)
        if name not in self.outboxes:
            parts = self.partners.books, self.parties, self.client, self.publication, self.sessions, self.cdrs
            self.outboxes[name] = Outbox(name, self._node_actor, self._clock, self._supervisor, *parts)
            self._pulls[name] = pull = TokenPull(
                name, self._clock, self._supervisor, self.parties, self.client, self.tokens
            )
            self._queues[name] = self.outboxes[name].queues | {"tokens": pull.queues}
            self._supervisor.restarting("ocpi_tokens", pull.run)
        self.outboxes[name].catch_up()
        self._pulls[name].begin_anew()

    def _on_location(self, key: str) -> None:
        for outbox in self.outboxes.values():
            outbox.location_pushes.on_changed(key)

    def _on_session(self, shown: PartySession) -> None:
        if shown.partner in self.outboxes:
            self.outboxes[shown.partner].queues["sessions"].of(None).add(shown.id)

    def _groups_of_parties(self) -> list[tuple[str, str]]:
        groups = self.tariffs.catalog.groups
        return [(name, group) for name in self.parties.by_name for group in groups if f"@{name}" in groups[group]]

    async def _sweep_daily(self) -> None:
        while True:
            with suppress(StoreUnreadable):
                await self.tokens.sweep()
            await self._clock.sleep_s(_SWEEP_S)
