"""Answers the questions of ``Roaming`` from a node's agreements and contracts."""

from collections.abc import Awaitable, Callable, Container

from nodes.features.partners.contracts import partner_driver_of
from nodes.features.partners.service import Partners
from nodes.requests.actions import PlanTrip
from nodes.requests.principal import Caller
from nodes.requests.request import Request
from nodes.responses.response import Response


class PartnerRoaming:
    """The ``Roaming`` of a node that can have agreements with partners."""

    def __init__(self, node_id: str, partners: Partners, check_history: Callable[[], None]) -> None:
        """``check_history`` raises if the node's data is outdated."""
        self._node_id = node_id
        self._partners = partners
        self._agreements = partners.agreements
        self._vouching = partners.vouching
        self._check_history = check_history

    def has_terms(self, node_id: str, /) -> bool:
        """Whether this node has ever stated terms for the other node."""
        return self._agreements.has_terms(node_id)

    def has_partners(self) -> bool:
        """Whether this node has ever stated terms for any other node."""
        return any(map(self._agreements.has_terms, self._agreements.partners))

    def usable_nodes(self, caller: Caller | None, /) -> frozenset[str] | None:
        """Return the nodes, including partners, at which a caller can book, or None for all nodes."""
        return self._vouching.usable_nodes(caller)

    def nodes_of_trip(self, caller: Caller, plan: PlanTrip, /) -> frozenset[str] | None:
        """Return the nodes whose points a caller's trip may use, or None if the trip may use all nodes."""
        return self._vouching.nodes_of_trip(caller, plan)

    def nodes_with_bookings(self, caller: Caller | None, driver_id: str | None, /) -> list[str]:
        """Return the partners at which a driver may have booked, here or through another node of the company."""
        return self._vouching.nodes_with_bookings(caller, driver_id)

    def nodes_with_contract(self, driver_id: str, /) -> Container[str]:
        """Return the partners that know a driver under a contract."""
        return self._partners.contracts.of(driver_id)

    def vouches_for(self, request: Request, sender: str | None, /) -> bool:
        """Whether this node sends drivers to the request's target node, and vouches for the request's driver."""
        partner = request.point_id
        return self._agreements.get(partner).sends_drivers and bool(self._vouching.driver_of(request, partner, sender))

    def relay(self, request: Request, owner: str, sender: str | None, /) -> Awaitable[Response] | None:
        """Send a driver's request to a partner under a contract, and return the awaitable response.

        Returns None if this node doesn't vouch for the driver. Raises if the node's data is outdated.
        """
        driver_id = self._vouching.driver_of(request, owner, sender)
        if driver_id is None:
            return None
        self._check_history()
        return self._vouching.forward(request, owner, driver_id, is_relayed=sender is not None)

    def partner_driver_of(self, credential: str, sender: str, /) -> Caller | None:
        """Return the driver for whom the sending node vouches, or None if the credential names no contract."""
        partner_driver = partner_driver_of(self._node_id, credential, sender)
        if partner_driver is not None:
            self._agreements.check_is_node(sender)
        return partner_driver

    async def check_agreement(self, home: str, key: str | None, /) -> None:
        """Raise ``NoAgreement`` unless the drivers of ``home`` are accepted, or the key has a stored response."""
        await self._partners.check_agreement(home, key)
