"""Pushes the published locations, and the tariffs named by the connectors, to a party.

A changed EVSE is pushed with PUT, and the whole location if more has changed or the party doesn't take the EVSE. A
tariff goes before the connector that names it, unless tariffs are failing. After a failure the node waits 2 to 30
seconds.
"""

from dataclasses import dataclass, field
from hashlib import sha256

import orjson

from nodes.actors.node_actor import NodeActor
from nodes.domain.json_object import Json
from nodes.domain.ocpi import Party, PartyState
from nodes.domain.tariffs.pricing.tariff_output import party_members
from nodes.features.ocpi.client import Client, Reply, url_of
from nodes.features.ocpi.parties import Parties
from nodes.features.ocpi.prices import Price
from nodes.features.ocpi.publication import Publication
from nodes.features.ocpi.receiver_queues import ReceiverQueues
from nodes.features.ocpi.retry_queue import DONE
from nodes.ports import Clock
from nodes.util.supervisor import Supervisor

_UNUSED_TARIFFS = ""
"""Special key in the queue of tariffs: delete the unused tariffs. All other keys identify locations."""
_SINGLE_EVSES_MAX = 5
"""Maximum number of changed EVSEs that are sent separately. With more, the whole location is sent."""
_GONE = (404, 405, 501)
"""Responses to a deletion after which nothing is left to do: the tariff is unknown, or the party deletes none."""


@dataclass(slots=True)
class _Known:
    """The tariffs and locations that a receiver on the party's platform has confirmed since the node's start."""

    prices: set[Price] = field(default_factory=set)
    digests: dict[str, list[bytes]] = field(default_factory=dict)
    """Digests by location: first of the location's own members, then of each EVSE."""


class LocationPushes:
    """Pushes locations and tariffs to a party.

    Tariffs have a separate queue, so that a failing tariff holds back no point's status.
    """

    def __init__(
        self,
        name: str,
        node_actor: NodeActor,
        clock: Clock,
        supervisor: Supervisor,
        parties: Parties,
        client: Client,
        publication: Publication,
    ) -> None:
        self.locations = ReceiverQueues(f"locations for {name}", clock, supervisor, self._send_location)
        self.tariffs = ReceiverQueues(f"tariffs for {name}", clock, supervisor, self._repeat_tariffs)
        self._name = name
        self._node_actor = node_actor
        self._parties = parties
        self._client = client
        self._publication = publication
        self._known: dict[str | None, _Known] = {}
        self._locations_on_the_way = 0

    @property
    def _party(self) -> Party:
        return self._parties.by_name[self._name]

    def catch_up(self) -> None:
        """Send every location whole, with its tariffs."""
        self._known.clear()
        for receiver in self._party.receivers:
            self.locations.of(receiver).catch_up(self._publication.locations)

    def on_changed(self, key: str) -> None:
        """Queue a changed location for each receiver."""
        for receiver in self._party.receivers:
            self.locations.of(receiver).add(key)

    async def _send_location(self, receiver: str | None, key: str) -> Reply:
        """Send a location to a receiver. The location's tariffs are sent first, unless tariffs are failing."""
        party = self._party
        if party.state is not PartyState.CONNECTED or receiver not in party.receivers:
            return DONE
        location = self._publication.location_json(key, party.id, party.version)
        prices = self._publication.prices_at(key, party.id)
        tariffs = self.tariffs.of(receiver)
        self._locations_on_the_way += 1
        try:
            await self._node_actor.flushed()
            if tariffs.failing or (await self._send_tariffs(party, prices, receiver)).problem is not None:
                tariffs.catch_up([key])
            reply = await self._send_changes(party, key, location, receiver)
        finally:
            self._locations_on_the_way -= 1
        if self.locations.is_idle and self._unused_tariff_ids():
            self.tariffs.of(None).catch_up([_UNUSED_TARIFFS])
        return reply

    async def _send_changes(self, party: Party, key: str, location: Json, receiver: str | None) -> Reply:
        """Send the EVSEs that have changed, or else the whole location."""
        known = self._known.setdefault(receiver, _Known())
        digests = _digests_of(location)
        changed = _changed_evses(location, digests, known.digests.pop(key, []))
        replies = [
            await self._call(party, "PUT", "locations", [location["id"], evse["uid"]], evse, receiver)
            for evse in changed or ()
        ]
        if changed is None or any(reply.problem and reply.http_status for reply in replies):
            replies = [await self._call(party, "PUT", "locations", [location["id"]], location, receiver)]
        reply = _worst_of(replies)
        if reply.problem is None:
            known.digests[key] = digests
        else:
            known.prices.clear()  # the party may come back without them
        return reply

    async def _send_tariffs(self, party: Party, prices: dict[Price, int], receiver: str | None) -> Reply:
        sent = self._known.setdefault(receiver, _Known()).prices
        for price in [price for price in prices if price not in sent]:
            reply = await self._send_tariff(party, price, prices[price], receiver)
            if reply.problem is not None:
                sent.clear()
                return reply._replace(problem=f"tariff {price.id}: {reply.problem}")
            sent.add(price)
        return DONE

    async def _send_tariff(self, party: Party, price: Price, updated_ms: int, receiver: str | None) -> Reply:
        if party.url("tariffs") is not None and price.id not in self._party.tariff_ids:
            self._parties.change(self._name, tariff_ids=(*self._party.tariff_ids, price.id))
        tariff = price.json(self._node_actor.tariffs, party.version, self._publication.own_id, updated_ms)
        return await self._call(party, "PUT", "tariffs", [price.id], tariff, receiver)

    async def _repeat_tariffs(self, receiver: str | None, key: str) -> Reply:
        """Send a location's tariffs again after a failure, or delete the unused tariffs."""
        party = self._party
        if party.state is not PartyState.CONNECTED:
            return DONE
        if key == _UNUSED_TARIFFS:
            await self._node_actor.flushed()
            return await self._delete_unused(party)
        if receiver not in party.receivers:
            return DONE
        prices = self._publication.prices_at(key, party.id)
        await self._node_actor.flushed()
        reply = await self._send_tariffs(party, prices, receiver)
        locations = self.locations.of(receiver)
        if reply.problem is None and key in locations.refused:  # the reason may have been the missing tariff
            locations.catch_up([key])
        return reply

    async def _delete_unused(self, party: Party) -> Reply:
        """Delete the tariffs that no connector names, once the party has all locations in their present state."""
        for tariff_id in self._unused_tariff_ids():
            is_sending = self._locations_on_the_way or not self.locations.is_idle  # a failed location is queued again
            if is_sending or self.locations.refused:
                break
            for known in self._known.values():
                known.prices = {price for price in known.prices if price.id != tariff_id}
            for receiver in party.receivers:
                reply = await self._call(party, "DELETE", "tariffs", [tariff_id], None, receiver)
                if reply.problem is not None and not reply.is_refusal and reply.http_status not in _GONE:
                    return reply._replace(problem=f"deleting tariff {tariff_id}: {reply.problem}")
            self._parties.change(
                self._name, tariff_ids=tuple(kept for kept in self._party.tariff_ids if kept != tariff_id)
            )
            if any(price.id == tariff_id for price in self._publication.prices_for(self._name)):
                self.catch_up()  # the tariff has come into use again during its deletion
        return DONE

    def _unused_tariff_ids(self) -> list[str]:
        in_use = {price.id for price in self._publication.prices_for(self._name)}
        return [tariff_id for tariff_id in self._party.tariff_ids if tariff_id not in in_use]

    async def _call(
        self, party: Party, method: str, module: str, ids: list[str], body: Json | None, receiver: str | None
    ) -> Reply:
        if (endpoint := party.url(module)) is None:
            return DONE
        owner = party_members(self._publication.own_id)
        url = url_of(endpoint, owner["country_code"], owner["party_id"], *ids)
        return await self._client.call(party, method, url, body, receiver)


def _digests_of(location: Json) -> list[bytes]:
    own_members = location | {"evses": [evse["uid"] for evse in location["evses"]], "last_updated": None}
    return [sha256(orjson.dumps(part)).digest() for part in (own_members, *location["evses"])]


def _changed_evses(location: Json, digests: list[bytes], known: list[bytes]) -> list[Json] | None:
    """Return the few EVSEs in which a location differs from what its receiver has; None: the whole location is due."""
    if known[:1] != digests[:1]:
        return None
    changed = [evse for evse, new, old in zip(location["evses"], digests[1:], known[1:], strict=True) if new != old]
    return changed if len(changed) <= _SINGLE_EVSES_MAX else None


def _worst_of(replies: list[Reply]) -> Reply:
    """Return the first failure, or else the first refusal, or else a success."""
    problems = [reply for reply in replies if reply.problem is not None]
    return min(problems, key=lambda reply: reply.is_refusal, default=DONE)
