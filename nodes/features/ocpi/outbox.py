"""The outgoing pushes to a party. Each module has a queue for each receiver, so that none waits for another."""

from nodes.actors.node_actor import NodeActor
from nodes.domain.json_object import Json
from nodes.domain.ocpi import Party, PartyState
from nodes.domain.partners.bills import PartnerBill
from nodes.features.ocpi import queries
from nodes.features.ocpi.cdrs import Cdrs
from nodes.features.ocpi.client import Client, Reply, url_of
from nodes.features.ocpi.location_pushes import LocationPushes
from nodes.features.ocpi.parties import Parties
from nodes.features.ocpi.publication import Publication
from nodes.features.ocpi.queries import StoredCdr
from nodes.features.ocpi.receiver_queues import ReceiverQueues
from nodes.features.ocpi.retry_queue import DONE, RetryQueue
from nodes.features.ocpi.sessions import LAST_STATES, Sessions
from nodes.features.partners.books import Books
from nodes.features.partners.messages import REASON_CHARS_MAX
from nodes.ports import Clock
from nodes.util.supervisor import Supervisor

NEXT_CDR = ""
"""Special key in the queue of CDRs: send the first unconfirmed CDR.

All other keys of that queue are ids of bills whose CDRs were refused or set aside.
"""
_KNOWN_ID = 409
_OF_ALL_CALLS = (0, 401, 429)
"""HTTP statuses that say nothing about one CDR: no response, wrong credentials, and too many requests."""
_ATTEMPTS_IN_ORDER = 5
"""Number of failures of any kind after which a CDR is set aside. A party may hang on one particular CDR."""
_SET_ASIDE_MAX = 200
"""Maximum number of CDRs set aside for a party with one provider. At this number, later CDRs wait."""
_SET_ASIDE_SHARED_MAX = 10_000
"""Maximum number of CDRs set aside for all providers of a hub or a shared platform together.

At this number, a failing CDR becomes a dispute, so that the CDRs of the other providers need not wait.
"""


class Outbox:
    """Pushes locations, tariffs, sessions and CDRs to one party. An item is sent only after it has been committed."""

    def __init__(
        self,
        name: str,
        node_actor: NodeActor,
        clock: Clock,
        supervisor: Supervisor,
        books: Books,
        parties: Parties,
        client: Client,
        publication: Publication,
        sessions: Sessions,
        cdrs: Cdrs,
    ) -> None:
        self.location_pushes = LocationPushes(name, node_actor, clock, supervisor, parties, client, publication)
        self.queues = {
            "locations": self.location_pushes.locations,
            "tariffs": self.location_pushes.tariffs,
            "sessions": ReceiverQueues(f"sessions for {name}", clock, supervisor, self._send_session),
            "cdrs": ReceiverQueues(f"cdrs for {name}", clock, supervisor, self._send_cdr),
        }
        self._name = name
        self._books = books
        self._parties = parties
        self._client = client
        self._sessions = sessions
        self._cdrs = cdrs

    @property
    def _party(self) -> Party:
        return self._parties.by_name[self._name]

    @property
    def _is_shared(self) -> bool:
        """Whether sessions and CDRs go to several providers."""
        return self._party.hub is not None or len(self._party.providers) > 1

    @property
    def _can_set_aside(self) -> bool:
        return len(self._party.set_aside) < (_SET_ASIDE_SHARED_MAX if self._is_shared else _SET_ASIDE_MAX)

    def catch_up(self) -> None:
        """Queue everything that the party may lack."""
        self.location_pushes.catch_up()
        self.queues["cdrs"].of(None).catch_up(self._party.set_aside)
        self.queues["sessions"].of(None).catch_up(shown.id for shown in self._sessions.unsettled_of(self._name))
        self.queues["cdrs"].of(None).add(NEXT_CDR)

    def repeat_refused(self) -> None:
        """Send the refused CDRs and locations again, the oldest CDR first."""
        entry_ids = sorted(self._books.disputes.of(self._name), key=lambda key: int(key.rpartition(" ")[2]))
        self.queues["cdrs"].of(None).catch_up(key.partition(" ")[0] for key in entry_ids)
        for module in ("tariffs", "locations"):
            self.queues[module].repeat_refused()

    async def give_up(self, bill_id: str) -> PartnerBill | None:
        """Stop sending a CDR that is set aside, and return its bill. Returns None for any other bill."""
        if bill_id not in self._party.set_aside or (stored := await self._find_cdr(bill_id)) is None:
            return None
        self._take_back(bill_id)
        return stored.entry

    async def _send_session(self, receiver: str | None, key: str) -> Reply:
        stored = await self._books.read(queries.find_party_session, key)
        party = self._party
        if stored is None or party.state not in (PartyState.CONNECTED, PartyState.ENDED):
            return DONE
        if receiver is None and self._is_shared:
            self.queues["sessions"].of(stored.consent.owner).add(key)
            return DONE
        session = await self._sessions.json(stored, party.version)
        reply = await self._put(party, "sessions", session, stored.consent.owner)
        if reply.is_of_receiver:
            return Reply(reply.problem)  # a failure is repeated within seconds, a refusal only in minutes
        is_decided = reply.problem is None or reply.is_refusal
        if not is_decided or session["status"] not in LAST_STATES:
            return reply
        self._sessions.settle(stored.shown)  # also a refused one: its CDR counts, and it can be pulled
        return DONE

    async def _send_cdr(self, receiver: str | None, key: str) -> Reply:
        """Send the next CDR, or an earlier one again. Neither a refused nor a failing CDR holds up the others.

        A refusal becomes the dispute of its bill. The credit of a refused CDR is sent too: the party may have stored that CDR,
        and refused only its repetition.
        """
        if self._party.url("cdrs") is None:
            return DONE
        stored = await self._find_cdr(key)
        if stored is None:
            return DONE
        if receiver is None and self._hand_over(key, stored):
            return DONE
        entry = stored.entry
        if entry.credits in self._party.set_aside:
            reply = Reply(f"it credits {entry.credits}, which hasn't arrived", 424)
        else:
            reply = await self._post_cdr(stored)
        has_failed = reply.problem is not None and (reply.is_of_receiver or not reply.is_refusal)
        if has_failed and not self._counts_as_refused(key, stored):
            return self._note_failure(key, stored, reply)
        reason = reply.problem and f"the CDR is refused: {reply.problem}"[:REASON_CHARS_MAX]
        if reason != entry.dispute:
            await self._books.note_disputes(self._name, {entry.id: reason}, is_payable=False)
        if key == NEXT_CDR:
            self._go_on_after(entry)
        elif key in self._party.set_aside:
            self._take_back(key)
        return DONE

    def _counts_as_refused(self, key: str, stored: StoredCdr) -> bool:
        """Whether a failed CDR counts as refused, because the CDR can't be set aside and would hold up other providers."""
        if key != NEXT_CDR or not self._is_shared or self._can_set_aside:
            return False
        return bool(self._queue_of(stored).failing) or self._attempts_of(key) >= _ATTEMPTS_IN_ORDER

    def _attempts_of(self, key: str) -> int:
        """Return the number of attempts in a row at a CDR, including the attempt that has just failed."""
        failure = self.queues["cdrs"].of(None).failing.get(key)
        return 1 if failure is None else failure.attempts + 1

    def _queue_of(self, stored: StoredCdr) -> RetryQueue:
        """Return the queue that repeats a CDR."""
        return self.queues["cdrs"].of(stored.consent.owner if stored.consent and self._is_shared else None)

    def _hand_over(self, key: str, stored: StoredCdr) -> bool:
        """Pass a repetition, or the next CDR of a failing provider, to the provider's queue. Returns whether it did."""
        queue = self._queue_of(stored)
        if queue is self.queues["cdrs"].of(None):
            return False
        if key == NEXT_CDR:
            if not queue.failing or not self._can_set_aside:
                return False
            self._set_aside(stored.entry)
        queue.add(stored.entry.bill_id)
        return True

    def _set_aside(self, entry: PartnerBill) -> None:
        self._parties.change(self._name, set_aside=(*self._party.set_aside, entry.bill_id))
        self._go_on_after(entry)

    def _take_back(self, bill_id: str) -> None:
        self._parties.change(self._name, set_aside=tuple(other for other in self._party.set_aside if other != bill_id))

    def _note_failure(self, key: str, stored: StoredCdr, reply: Reply) -> Reply:
        """Handle a failed CDR. The next CDR in order is set aside if the fault may be in that CDR or its provider.

        The queue then retries the CDR under its bill's id.
        """
        entry = stored.entry
        may_be_its_fault = reply.http_status not in _OF_ALL_CALLS or self._attempts_of(key) >= _ATTEMPTS_IN_ORDER
        should_set_aside = may_be_its_fault or self._is_shared
        if key != NEXT_CDR or not should_set_aside or not self._can_set_aside:
            return Reply(f"{entry.bill_id}: {reply.problem}")
        self._set_aside(entry)
        self._queue_of(stored).retry_later(entry.bill_id, f"{entry.bill_id}: {reply.problem}")
        return DONE

    def _go_on_after(self, entry: PartnerBill) -> None:
        self._parties.change(self._name, confirmed=entry.sequence)
        self.queues["cdrs"].of(None).add(NEXT_CDR)

    async def _find_cdr(self, key: str) -> StoredCdr | None:
        if key == NEXT_CDR:
            return await self._books.read(queries.find_cdr_after, self._name, self._party.confirmed)
        found = await self._books.read(queries.list_cdrs_of_bills, self._name, [key])
        return next((stored for stored in found if stored.entry.dispute or key in self._party.set_aside), None)

    async def _post_cdr(self, stored: StoredCdr) -> Reply:
        party = self._party
        cdr = await self._cdrs.json(stored, party.version)
        receiver = party.receivers[0] if stored.consent is None else stored.consent.owner
        reply = await self._client.call(party, "POST", party.url("cdrs") or "", cdr, receiver)
        return DONE if reply.http_status == _KNOWN_ID else reply

    async def _put(self, party: Party, module: str, body: Json, to: str | None) -> Reply:
        if (endpoint := party.url(module)) is None:
            return DONE
        url = url_of(endpoint, body["country_code"], body["party_id"], body["id"])
        return await self._client.call(party, "PUT", url, body, to)
