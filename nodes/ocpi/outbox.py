"""What the node pushes to one party. Locations, sessions and CDRs each have a lane, so that none waits for another."""

from nodes.core import Core
from nodes.domain.ocpi import Party, PartyState
from nodes.ocpi import queries
from nodes.ocpi.cdrs import Cdrs
from nodes.ocpi.client import Client, Reply, url_of
from nodes.ocpi.lane import DONE, Lane
from nodes.ocpi.parties import Parties
from nodes.ocpi.prices import Price
from nodes.ocpi.publication import Publication
from nodes.ocpi.queries import StoredCdr
from nodes.ocpi.sessions import LAST_STATES, Sessions
from nodes.partners.books import Books
from nodes.partners.messages import REASON_CHARS_MAX
from nodes.responses.record_json import Json

NEXT_CDR = ""
"""The key of the first CDR that isn't confirmed. All other keys of that lane are bills whose CDRs were refused."""
_KNOWN_ID = 409


class Outbox:
    """Nothing leaves before it is on disk."""

    def __init__(
        self,
        name: str,
        core: Core,
        books: Books,
        parties: Parties,
        client: Client,
        publication: Publication,
        sessions: Sessions,
        cdrs: Cdrs,
    ) -> None:
        sends = {"locations": self._send_location, "sessions": self._send_session, "cdrs": self._send_cdr}
        self.lanes = {module: Lane(f"{module} for {name}", core.clock, send) for module, send in sends.items()}
        self._name = name
        self._core = core
        self._books = books
        self._parties = parties
        self._client = client
        self._publication = publication
        self._sessions = sessions
        self._cdrs = cdrs
        self._sent_prices: set[Price] = set()

    @property
    def _party(self) -> Party:
        return self._parties.by_name[self._name]

    def catch_up(self) -> None:
        """Send all that the party may lack."""
        self._sent_prices.clear()
        self.lanes["locations"].catch_up(self._publication.locations)
        self.lanes["sessions"].catch_up(shown.id for shown in self._sessions.unsettled_of(self._name))
        self.lanes["cdrs"].add(NEXT_CDR)

    def repeat_refused(self) -> None:
        """Send the refused CDRs and locations again, the oldest CDR first."""
        entry_ids = sorted(self._books.disputes.of(self._name), key=lambda key: int(key.rpartition(" ")[2]))
        self.lanes["cdrs"].catch_up(key.partition(" ")[0] for key in entry_ids)
        self.lanes["locations"].catch_up(self.lanes["locations"].refused)

    async def _send_location(self, key: str) -> Reply:
        """Send a location, after the tariffs that it names. A refused tariff doesn't keep the points' states back."""
        party = self._party
        if party.state is not PartyState.CONNECTED:
            return DONE
        location = self._publication.location_json(key, party.id, party.version)
        prices = self._publication.prices_at(key, party.id)
        await self._core.actor.flushed()
        of_tariffs = await self._send_tariffs(party, prices)
        if of_tariffs.problem is not None and not of_tariffs.is_refusal:
            return of_tariffs
        reply = await self._put(party, "locations", location, _receiver_of_all(party))
        if reply.problem is None:
            return of_tariffs
        self._sent_prices.clear()  # it may come back without them
        return reply

    async def _send_tariffs(self, party: Party, prices: dict[Price, int]) -> Reply:
        for price, updated_ms in prices.items():
            if price not in self._sent_prices:
                tariff = price.json(self._core.actor.tariffs, party.version, self._publication.own_id, updated_ms)
                reply = await self._put(party, "tariffs", tariff, _receiver_of_all(party))
                if reply.problem is not None:
                    self._sent_prices.clear()
                    return reply._replace(problem=f"tariff {price.id}: {reply.problem}")
                self._sent_prices.add(price)
        return DONE

    async def _send_session(self, key: str) -> Reply:
        stored = await self._books.read(queries.find_party_session, key)
        party = self._party
        if stored is None or party.state not in (PartyState.CONNECTED, PartyState.ENDED):
            return DONE
        session = await self._sessions.json(stored, party.version)
        reply = await self._put(party, "sessions", session, stored.consent.owner)
        is_decided = reply.problem is None or (reply.is_refusal and not reply.is_of_receiver)
        if not is_decided or session["status"] not in LAST_STATES:
            return reply
        self._sessions.settle(stored.shown)  # also a refused one: its CDR counts, and it can be pulled
        return DONE

    async def _send_cdr(self, key: str) -> Reply:
        """Send the next CDR, or a refused one again. A refusal becomes the dispute of its bill, and holds up no other.

        The credit of a refused CDR is sent too: the party may have stored that CDR, and refused only its repetition.
        """
        if self._party.url("cdrs") is None:
            return DONE
        stored = await self._find_cdr(key)
        if stored is None:
            return DONE
        entry = stored.entry
        reply = await self._post_cdr(stored)
        if reply.problem is not None and not reply.is_refusal:
            return reply._replace(problem=f"{entry.bill_id}: {reply.problem}")
        reason = reply.problem and f"the CDR is refused: {reply.problem}"[:REASON_CHARS_MAX]
        if reason != entry.dispute:
            await self._books.note_disputes(self._name, {entry.id: reason}, is_payable=False)
        if key != NEXT_CDR:
            return reply if reply.is_of_receiver else DONE  # the lane tries a hub's client again later
        self._parties.change(self._name, confirmed=entry.sequence)
        self.lanes["cdrs"].add(NEXT_CDR)
        if reply.is_of_receiver:
            self.lanes["cdrs"].catch_up([entry.bill_id])
        return DONE

    async def _find_cdr(self, key: str) -> StoredCdr | None:
        if key == NEXT_CDR:
            return await self._books.read(queries.find_cdr_after, self._name, self._party.confirmed)
        found = await self._books.read(queries.list_cdrs_of_bills, self._name, [key])
        return next((stored for stored in found if stored.entry.dispute is not None), None)

    async def _post_cdr(self, stored: StoredCdr) -> Reply:
        party = self._party
        cdr = await self._cdrs.json(stored, party.version)
        receiver = _receiver_of_all(party) if stored.consent is None else stored.consent.owner
        reply = await self._client.call(party, "POST", party.url("cdrs") or "", cdr, receiver)
        return DONE if reply.http_status == _KNOWN_ID else reply

    async def _put(self, party: Party, module: str, body: Json, to: str | None) -> Reply:
        if (endpoint := party.url(module)) is None:
            return DONE
        url = url_of(endpoint, body["country_code"], body["party_id"], body["id"])
        return await self._client.call(party, "PUT", url, body, to)


def _receiver_of_all(party: Party) -> str | None:
    """Return to whom a message is routed that concerns all of a platform's drivers."""
    return party.hub or next(iter(party.providers), None) or next((party_id for _, party_id in party.roles), None)
