"""A driver's bills and charges at other companies, which this node adds to every list."""

from typing import Protocol

from nodes.domain.billing.bill import BillQuery
from nodes.domain.billing.charges import ChargeQuery
from nodes.domain.json_object import Json
from nodes.domain.tariffs.pricing import Tariff
from nodes.requests.principal import Caller

Receipt = tuple[Json, Tariff | None]


class ItemSource(Protocol):
    """A feature that knows drivers' bills and charges at other companies."""

    def covers(self, owner: str, query: BillQuery, caller: Caller | None) -> bool:
        """Whether a driver's items at the node ``owner`` come through the nodes of the driver's own company."""

    async def bills(self, query: BillQuery) -> list[Json]:
        """Return all bills matching a query's filters."""

    async def receipt(self, bill_id: str, driver_id: str | None) -> Receipt | None:
        """Return a bill of the given driver, with the tariff.

        Without a driver, returns any bill, even a refused bill.
        """

    async def charges(self, query: ChargeQuery) -> tuple[list[Json], list[Json]]:
        """Return all charges matching a query's filters, and ``missing`` entries for companies that didn't respond."""


class OtherItems(ItemSource):
    """Combines the items of all ``sources``. A feature adds itself to ``sources``."""

    def __init__(self) -> None:
        self.sources: list[ItemSource] = []

    def covers(self, owner: str, query: BillQuery, caller: Caller | None) -> bool:
        """Whether any source supplies a driver's items at the node ``owner``."""
        return any(source.covers(owner, query, caller) for source in self.sources)

    async def bills(self, query: BillQuery) -> list[Json]:
        """Return the bills of all sources that match a query's filters."""
        bills = []
        for source in self.sources:
            bills += await source.bills(query)
        return bills

    async def receipt(self, bill_id: str, driver_id: str | None) -> Receipt | None:
        """Return a bill's receipt from the first source that has the bill, or None."""
        for source in self.sources:
            if (receipt := await source.receipt(bill_id, driver_id)) is not None:
                return receipt
        return None

    async def charges(self, query: ChargeQuery) -> tuple[list[Json], list[Json]]:
        """Return the matching charges of all sources, and ``missing`` entries for companies that didn't respond."""
        charges = []
        missing = []
        for source in self.sources:
            its_charges, its_missing = await source.charges(query)
            charges += its_charges
            missing += its_missing
        return charges, missing
