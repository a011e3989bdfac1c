"""The questions about outside parties (providers that are connected over OCPI) that tariffs and partners ask."""

from collections.abc import Awaitable, Sequence
from typing import Protocol

from nodes.domain.json_object import Json
from nodes.domain.partners.bills import PartnerBill


class OutsideParties(Protocol):
    """A node's OCPI connections, as seen by lower features. ``nodes.features.ocpi.service.Ocpi`` implements it."""

    def has_parties(self) -> bool:
        """Whether the node has any outside party, whatever the state of the connection."""

    def describe(self, name: str, /) -> Json | None:
        """Return the connection with a partner as operators see it, or None if the partner is no outside party."""

    def cdrs_of_bills(self, name: str, bill_ids: Sequence[str], /) -> Awaitable[list[Json]] | None:
        """Return the awaitable CDRs of a partner's bills, or None if the partner is no outside party."""

    def complete_bill(self, entry: PartnerBill, /) -> PartnerBill:
        """Return a partner's new bill as it is to be stored. An outside party's bill gains the data for its CDR."""

    async def give_up_cdr(self, bill_id: str, /) -> PartnerBill | None:
        """Stop sending a bill's failing CDR, and return the bill. Returns None if no such CDR is set aside."""


class NoOutsideParties:
    """The ``OutsideParties`` of a node without OCPI."""

    def has_parties(self) -> bool:
        """Return False: a node without OCPI has no outside parties."""
        return False

    def describe(self, _name: str, /) -> Json | None:
        """Return None: there is no OCPI connection to describe."""
        return None

    def cdrs_of_bills(self, _name: str, _bill_ids: Sequence[str], /) -> Awaitable[list[Json]] | None:
        """Return None: a node without OCPI has no CDRs."""
        return None

    def complete_bill(self, entry: PartnerBill, /) -> PartnerBill:
        """Return the bill unchanged: no bill needs data for a CDR."""
        return entry

    async def give_up_cdr(self, _bill_id: str, /) -> PartnerBill | None:
        """Return None: no CDR is being sent."""
        return None
