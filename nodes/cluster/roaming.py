"""The questions about partner companies and their drivers that the core, trips and the booking directory ask."""

from collections.abc import Awaitable, Container
from typing import Protocol

from nodes.errors import NoAgreement
from nodes.requests.actions import PlanTrip
from nodes.requests.principal import Caller
from nodes.requests.request import Request
from nodes.responses.response import Response


class Roaming(Protocol):
    """A node's agreements with partners, as seen by lower components. ``nodes.features.partners.roaming`` implements it."""

    def has_terms(self, node_id: str, /) -> bool:
        """Whether this node has ever stated terms for the other node."""

    def has_partners(self) -> bool:
        """Whether this node has ever stated terms for any other node."""

    def usable_nodes(self, caller: Caller | None, /) -> frozenset[str] | None:
        """Return the nodes at whose points a caller can book, or None if the caller can book at all nodes."""

    def nodes_of_trip(self, caller: Caller, plan: PlanTrip, /) -> frozenset[str] | None:
        """Return the nodes whose points a caller's trip may use, or None if the trip may use all nodes."""

    def nodes_with_bookings(self, caller: Caller | None, driver_id: str | None, /) -> list[str]:
        """Return the partners at which a driver may have booked."""

    def nodes_with_contract(self, driver_id: str, /) -> Container[str]:
        """Return the partners that know a driver under a contract, and must not learn the driver's name."""

    def vouches_for(self, request: Request, sender: str | None, /) -> bool:
        """Whether this node vouches for the caller of a request that goes to another node."""

    def relay(self, request: Request, owner: str, sender: str | None, /) -> Awaitable[Response] | None:
        """Send a driver's request to a partner under a contract, and return the awaitable response.

        Returns None if this node doesn't vouch for the driver. The dispatcher then forwards the request unchanged.
        """

    def partner_driver_of(self, credential: str, sender: str, /) -> Caller | None:
        """Return the driver for whom the sending node vouches with a credential. Raises ``UntrustedNode``.

        Returns None if the credential names no contract, and so may be a token.
        """

    async def check_agreement(self, home: str, key: str | None, /) -> None:
        """Raise ``NoAgreement`` unless a driver of the node ``home`` may book here with this idempotency key."""


class NoRoaming:
    """The ``Roaming`` of a node without agreements: a token is valid only at its own nodes, and partners' drivers are refused."""

    def has_terms(self, _node_id: str, /) -> bool:
        """Return False: a node without agreements has stated no terms."""
        return False

    def has_partners(self) -> bool:
        """Return False: a node without agreements has no partners."""
        return False

    def usable_nodes(self, caller: Caller | None, /) -> frozenset[str] | None:
        """Return the nodes at which the caller's token is valid, or None if the caller can book at all nodes."""
        return None if caller is None else caller.principal.nodes

    def nodes_of_trip(self, caller: Caller, _plan: PlanTrip, /) -> frozenset[str] | None:
        """Return the nodes at which the caller's token is valid, or None if the trip may use all nodes."""
        return caller.principal.nodes

    def nodes_with_bookings(self, _caller: Caller | None, _driver_id: str | None, /) -> list[str]:
        """Return an empty list: there is no partner at which a driver may have booked."""
        return []

    def nodes_with_contract(self, _driver_id: str, /) -> Container[str]:
        """Return no nodes: without partners, a driver has no contracts."""
        return ()

    def vouches_for(self, _request: Request, _sender: str | None, /) -> bool:
        """Return False: a node without partners vouches for nobody."""
        return False

    def relay(self, _request: Request, _owner: str, _sender: str | None, /) -> Awaitable[Response] | None:
        """Return None, so that the dispatcher forwards the request unchanged."""
        return None

    def partner_driver_of(self, _credential: str, _sender: str, /) -> Caller | None:
        """Return None: without partners, no credential names a contract."""
        return None

    async def check_agreement(self, home: str, _key: str | None, /) -> None:
        """Raise ``NoAgreement``: no driver of another company may book here."""
        raise NoAgreement(f"this node has no agreement with {home}")
