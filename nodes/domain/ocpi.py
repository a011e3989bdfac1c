"""Records of OCPI: outside parties, their tokens and authorisations, and published locations."""

import re
from dataclasses import dataclass
from enum import StrEnum
from hashlib import sha256
from typing import Annotated

from nodes.domain.fields import IN_MEMORY, Layout, Millis

VERSIONS = ("2.3.0", "2.2.1")
"""The supported OCPI versions, the preferred version first."""
HUB = "HUB"
EMSP = "EMSP"
ANY_CLIENT = "*"
"""Wildcard among a hub's clients: stands for every provider without an agreement of its own, present or ended."""
_LATER = Layout(is_nullable=True, since=20)
_URL = re.compile(r"(?ai)(https?)://([a-z0-9.-]+|\[[0-9a-f:]+\])(?::([0-9]{1,5}))?(?:/[!-\"$-\[\]-~]*)?")
"""Pattern of an HTTP URL. Excludes a user, a fragment and a backslash, which parsers disagree about."""
_PORTS = {"http": 80, "https": 443}


def origin_of(url: str) -> str | None:
    """Return a URL's scheme, host and port in normalised form, or None if the text is not an HTTP URL."""
    if (match := _URL.fullmatch(url)) is None:
        return None
    scheme = match[1].lower()
    port = int(match[3] or _PORTS[scheme])
    origin = f"{scheme}://{match[2].lower()}"
    return origin if port == _PORTS[scheme] else f"{origin}:{port}"


class PartyState(StrEnum):
    """The state of the connection with a party."""

    INVITED = "invited"
    JOINING = "joining"
    """This node is registering with the party. This state is never stored."""
    CONNECTED = "connected"
    ENDED = "ended"
    """The operator has ended the agreement. The party still gets its sessions and CDRs."""
    UNREGISTERED = "unregistered"
    """Neither side calls the other."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Party:
    """An outside platform that is connected by OCPI. The ``Partner`` with the same id holds its terms and books."""

    id: str
    state: PartyState = PartyState.INVITED
    origins: tuple[str, ...] = ()
    """The only URL origins at which the node calls the party."""
    digests: tuple[str, ...] = ()
    """Digests of the credentials tokens with which the party may call this node.

    After a renewal there are two digests, until the party has used the newer token.
    """
    secret: str = ""
    """The credentials token with which this node calls the party."""
    version: str = VERSIONS[-1]
    endpoints: tuple[tuple[str, str], ...] = ()
    """The party's modules, as pairs of a module and its URL."""
    roles: tuple[tuple[str, str], ...] = ()
    """The party's roles, as pairs of a role and a party id such as ``DE-NOR``."""
    registration: int = 0
    """Number of the party's registrations. Tokens pushed during an earlier registration don't count."""
    tokens: int = 0
    """Number of tokens that the party has pushed during the current registration."""
    confirmed: int = 0
    """The ``sequence`` of the last bill whose CDR is confirmed, refused or set aside."""
    updated_ms: Millis = 0
    """The latest ``last_updated`` of the party's sessions and CDRs."""
    hub_clients: Annotated[tuple[str, ...], _LATER] = ()
    """The providers that the operator lets this party bring as a hub."""
    set_aside: Annotated[tuple[str, ...], _LATER] = ()
    """The bills whose CDRs have failed, and are retried while later CDRs go ahead."""
    tariff_ids: Annotated[tuple[str, ...], _LATER] = ()
    """The tariffs that were sent to the party, and not deleted there since."""
    ended_ms: Annotated[Millis | None, Layout(since=20)] = None
    """When the agreement or the registration ended; None while both last."""
    former_hub_clients: Annotated[tuple[str, ...], _LATER] = ()
    """The hub's clients before ``hub_clients_ms``, by which a charge that is reported late is judged."""
    hub_clients_ms: Annotated[Millis | None, Layout(since=20)] = None
    """When the operator last changed ``hub_clients``."""

    @property
    def hub(self) -> str | None:
        """The party's id in its role as a hub, or None if the party is no hub."""
        return next((party_id for role, party_id in self.roles if role == HUB), None)

    @property
    def providers(self) -> list[str]:
        """The ids of the party's eMSPs."""
        return [party_id for role, party_id in self.roles if role == EMSP]

    @property
    def receivers(self) -> list[str | None]:
        """The ids to which a message for all drivers is routed: the hub, or else each provider."""
        if self.hub is not None:
            return [self.hub]
        return [*self.providers] or [next((party_id for _, party_id in self.roles), None)]

    def url(self, module: str) -> str | None:
        """Return the URL of one of the party's modules.

        None if the party lacks the module, or is not called in its state.
        """
        is_called = self.state in (PartyState.CONNECTED, PartyState.ENDED)
        return dict(self.endpoints).get(module) if is_called else None


class Consent(StrEnum):
    """The state of a provider's consent to the charges of a token."""

    GIVEN = "given"
    """The token may charge even if the provider can't be asked."""
    ON_REQUEST = "on_request"
    """Each charge needs the provider's response."""
    REFUSED = "refused"


@dataclass(frozen=True, slots=True)
class ConsentChange:
    """A provider's word about a token, with the time of its arrival by the node's clock."""

    at_ms: Millis
    consent: Consent


@dataclass(frozen=True, slots=True, kw_only=True)
class PushedToken:
    """A driver's card or app token, in the version that its party pushed last."""

    id: str
    """Key made of the partner, the owner, the type and the uid."""
    partner: str
    registration: int
    uid: str
    type: str
    """The token's type. ``type`` and ``uid`` are in upper case."""
    document: str
    """The token as JSON."""
    valid_from_ms: Annotated[Millis | None, Layout(since=20)] = None
    """When the token last began to allow charges without asking the party, by the node's clock. None: unknown."""
    valid_until_ms: Annotated[Millis | None, Layout(since=20)] = None
    """When the token ceased to allow such charges. None: the token still allows them, or never did."""
    history: Annotated[tuple[ConsentChange, ...], Layout(is_nullable=True, since=22)] = ()
    """The changes of consent, the oldest first. The two times above count only while the history is empty."""
    is_deleted: Annotated[bool, IN_MEMORY] = False
    """Makes the store delete the row."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Pass:
    """A party's consent to one charge."""

    id: str
    """A contract's id, which serves as the driver id of the session and its bills."""
    partner: str
    owner: str
    """The eMSP's id. This field and the next three are copied from the token."""
    uid: str
    token_type: str
    contract_id: str
    auth_method: str
    reference: str | None = None
    """OCPI's ``authorization_reference``."""
    id_tag: str | None = None
    """The card that was presented. ``station_id`` is the station at which it was presented."""
    station_id: str | None = None
    is_open: bool = False
    """Whether the card's next start at that station may use this pass."""
    created_ms: Millis
    """When the party consented. For a charge that was reported late, this is when the charge began."""
    group_id: Annotated[str | None, Layout(since=20)] = None
    """The token's group, whose cards may begin and stop each other's charges."""
    evse_uids: Annotated[tuple[str, ...], _LATER] = ()
    """The EVSEs to which the party has limited its consent, in upper case; empty: no limit."""
    connector: Annotated[str | None, Layout(since=20)] = None
    """The members of CdrLocation about the connector that a start by app has named, as JSON."""
    is_deleted: Annotated[bool, IN_MEMORY] = False
    """Makes the store delete the row."""


@dataclass(frozen=True, slots=True, kw_only=True)
class PartySession:
    """A session that a party has authorised with a ``Pass``."""

    id: str
    """The session's id in OCPI, which ``party_session_id`` derives from the ids of the session and the pass."""
    partner: str
    session_id: str
    pass_id: str
    updated_ms: Millis
    is_settled: bool = False
    """Whether the session's last state no longer needs to be sent to the party."""


def party_session_id(session_id: str, pass_id: str) -> str:
    """Return a session's id in OCPI. The pass makes the id unique, even if a restored node reuses the session's id."""
    return sha256(f"{session_id} {pass_id}".encode()).hexdigest()[:32].upper()


@dataclass(frozen=True, slots=True, kw_only=True)
class Evse:
    """A published point."""

    point_id: str
    uid: str
    members: str
    """The members of OCPI's EVSE object that the operator has given, as JSON."""
    is_removed: bool = False


@dataclass(frozen=True, slots=True, kw_only=True)
class PublishedLocation:
    """Published points at one address."""

    id: str
    number: int
    """The location's serial number among the node's locations."""
    members: str
    """OCPI's Location without its owner, id, EVSEs and time, as JSON."""
    evses: tuple[Evse, ...]
