"""The three ways in which a party is connected, and the renewal of its credentials."""

from dataclasses import replace
from typing import Any

from nodes.domain.json_object import Json
from nodes.domain.ocpi import VERSIONS, Party, PartyState, origin_of
from nodes.domain.tariffs.pricing.tariff_output import NO_PARTY, party_members
from nodes.features.ocpi.client import Client
from nodes.features.ocpi.messages import Credentials, Refused, Status, VersionDetails, Versions, read
from nodes.features.ocpi.parties import Parties, digest_of
from nodes.features.tariffs.catalog import TariffCatalog

OWN_ROLES = dict.fromkeys(("locations", "tariffs", "sessions", "cdrs"), "SENDER") | {
    "tokens": "RECEIVER",
    "commands": "RECEIVER",
}
"""The node's role (sender or receiver) in each module."""
_NAME_CHARS_MAX = 100
_ROLES_MAX = 200


class Handshake:
    """Exchanges credentials with parties. A method that raises ``Refused`` has changed nothing."""

    def __init__(self, parties: Parties, client: Client, tariffs: TariffCatalog, public_url: str) -> None:
        self.base_url = f"{public_url.rstrip('/')}/ocpi"
        self.versions_url = f"{self.base_url}/versions"
        self.offered: dict[str, Party] = {}
        """Parties with which the node is registering or renewing right now, by digest of token B.

        These parties read the node's versions during the handshake.
        """
        self._parties = parties
        self._client = client
        self._tariffs = tariffs

    def credentials(self, secret: str) -> Json:
        """Return the node's credentials object for the party whose token is ``secret``."""
        own_id = self._tariffs.party or NO_PARTY
        name = (self._tariffs.catalog.company or own_id)[:_NAME_CHARS_MAX]
        role = {"role": "CPO", **party_members(own_id), "business_details": {"name": name}}
        return {"token": secret, "url": self.versions_url, "roles": [role]}

    def invite(self, name: str, origins: tuple[str, ...]) -> str:
        """Return token A, with which a party can register."""
        secret = self._parties.new_secret()
        self._parties.change(name, origins=origins)
        self._parties.disconnect(name, PartyState.INVITED, (digest_of(secret),))
        return secret

    def without_handshake(self, party: Party, endpoints: tuple[tuple[str, str], ...]) -> tuple[Party, str]:
        """Set up a party from the token and endpoints that the operator gave.

        Returns the party, and the token with which the party can pull.
        """
        secret = self._parties.new_secret()
        party = replace(party, digests=(digest_of(secret),), endpoints=endpoints)
        _check_origins(party)
        self._check_roles(party)
        return party, secret

    async def register_at(self, party: Party, versions_url: str) -> tuple[Party, str]:
        """Register at a party whose ``secret`` is its one-time token for registration (OCPI's token A).

        Returns the updated party and its company's name.
        """
        party = await self._with_endpoints(party, versions_url, VERSIONS)
        url = dict(party.endpoints).get("credentials")
        if url is None:
            raise Refused("the party has no endpoint for credentials", Status.NO_ENDPOINTS)
        secret = self._parties.new_secret()
        digest = digest_of(secret)
        # The party calls this node with the new secret before it responds, so that secret counts during the POST.
        self.offered[digest] = replace(party, state=PartyState.JOINING)
        try:
            theirs = read(Credentials, await self._data(party, "POST", url, self.credentials(secret)))
        finally:
            del self.offered[digest]
        party = replace(party, digests=(digest,), secret=theirs.token, roles=theirs.own_roles)
        self._check_roles(party)
        return party, theirs.company

    async def renew(self, party: Party) -> None:
        """Exchange both credentials tokens with a connected party, which keeps its pushed tokens."""
        if (url := party.url("credentials")) is None:
            raise Refused("the party has no endpoint for credentials", Status.NO_ENDPOINTS)
        secret = self._parties.new_secret()
        digest = digest_of(secret)
        self.offered[digest] = replace(party, state=PartyState.JOINING)
        try:
            theirs = read(Credentials, await self._data(party, "PUT", url, self.credentials(secret)))
        finally:
            del self.offered[digest]
        self._parties.change(party.id, secret=theirs.token, digests=(*party.digests[-1:], digest))

    async def take(self, party: Party, used_secret: str, version: str, theirs: Credentials) -> Json:
        """Accept a party's registration or renewal, and return the node's new credentials."""
        is_new = party.state is PartyState.INVITED
        party = replace(party, secret=theirs.token, roles=theirs.own_roles)
        party = await self._with_endpoints(party, theirs.url, (version,))
        self._check_roles(party)
        if digest_of(used_secret) not in self._parties.by_name[party.id].digests:
            raise Refused("the token has been replaced meanwhile", Status.CLIENT_ERROR, 401)
        # The response to a renewal may be lost, so the used token holds until the new one is seen.
        secret = self._parties.new_secret()
        secrets = (secret,) if is_new else (used_secret, secret)
        self._parties.connect(replace(party, digests=tuple(map(digest_of, secrets))), theirs.company, is_new=is_new)
        return self.credentials(secret)

    async def _with_endpoints(self, party: Party, versions_url: str, wanted: tuple[str, ...]) -> Party:
        """Ask a party for versions and endpoints.

        Returns the party with the first offered version of ``wanted``, and the endpoints to call.
        """
        offered = read(Versions, {"versions": await self._data(party, "GET", versions_url)}).versions
        urls = {offer.version: offer.url for offer in offered}
        version = next((version for version in wanted if version in urls), None)
        if version is None:
            raise Refused(f"the party doesn't offer OCPI {' or '.join(wanted)}", Status.UNSUPPORTED_VERSION)
        endpoints = {}
        for endpoint in read(VersionDetails, await self._data(party, "GET", urls[version])).endpoints:
            module = endpoint.identifier
            is_other_side = module in OWN_ROLES and endpoint.role != OWN_ROLES[module]
            if is_other_side or module == "credentials":
                endpoints[module] = endpoint.url
        party = replace(party, version=version, endpoints=tuple(endpoints.items()))
        _check_origins(party)
        return party

    async def _data(self, party: Party, method: str, url: str, body: Json | None = None) -> Any:
        reply = await self._client.configure(party, method, url, body)
        if reply.problem is not None:
            raise Refused(f"{method} {url[:200]!a} has failed: {reply.problem}", Status.UNABLE_TO_CALL)
        return reply.data

    def _check_roles(self, party: Party) -> None:
        if len(party.roles) > _ROLES_MAX:
            raise Refused(f"expected at most {_ROLES_MAX} roles, or a hub")
        for owner in filter(None, (party.hub, *party.providers)):
            if self._parties.holder_of(owner) not in (None, party.id):
                raise Refused(f"{owner} is connected already, as another partner")
        former = self._parties.by_name.get(party.id)
        if former is not None and former.state is PartyState.CONNECTED and former.digests == party.digests:
            self._check_renewal(former, party)
        if former is not None and former.updated_ms and not set(former.roles) & set(party.roles):
            raise Refused(f"{party.id} has the charges of another company; the operator must choose a new name")

    def _check_renewal(self, former: Party, party: Party) -> None:
        """Refuse a renewal that brings a provider whom the operator hasn't accepted."""
        for owner in party.providers:
            is_gained = self._parties.acts_for(party, owner) and not self._parties.acts_for(former, owner)
            if is_gained or (owner not in former.providers and self._parties.is_shut_out(owner, party)):
                raise Refused(f"the operator doesn't accept the drivers of {owner}, and must connect the platform anew")


def _check_origins(party: Party) -> None:
    for module, url in party.endpoints:
        if (origin := origin_of(url)) not in party.origins:
            place = origin or "an invalid address"
            raise Refused(f"the endpoint for {module} is at {place}, which isn't one of the party's origins")
