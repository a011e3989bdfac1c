"""The key ``network.companies`` of a scenario: each company's nodes, and the partners at which its drivers may
charge.
"""

from collections.abc import Sequence
from typing import Annotated, Literal

from pydantic import Field

from sim.scenario.quantities import NodeId, ScenarioModel

Lie = Literal["inflates", "invents", "repeats", "reprices", "pads", "epochs", "history", "searches"]


class Company(ScenarioModel):
    """A company with its own nodes and drivers.

    The drivers send all requests to the company's nodes, which vouch for the drivers at partners.
    """

    name: Annotated[str, Field(min_length=1, max_length=100)]
    """Name of the company in the report."""
    nodes: Annotated[list[NodeId], Field(min_length=1, max_length=50)]
    """Ids of the company's nodes. Every node belongs to exactly one company."""
    share: Annotated[float, Field(gt=0, allow_inf_nan=False)] = 1
    """Relative weight of this company when drivers are assigned to companies."""
    partners: Annotated[list[str], Field(max_length=50)] | None = None
    """Names of the companies to which this company offers an agreement.

    Drivers charge at each other's points if both sides offer an agreement. Default: all other companies.
    """
    lies: list[Lie] = []
    """Ways in which this company lies to other companies.

    Five lies falsify half of the company's bills. The others are false replies about nodes' epochs and history, and to
    searches in a large network (docs/guides/simulate_companies.md). Explorations draw a lying company unless some
    company has this key.
    """
    restored_after_bills: Annotated[int, Field(ge=1, le=20)] | None = None
    """Number of bills and credits from a node of this company after which a partner's node sees the sender restored
    from a backup.

    The later half of these bills and credits is lost, and their ids are used again. Explorations draw this number
    unless some company has this key.
    """

    @property
    def has_proxy(self) -> bool:
        """Whether a proxy alters the replies of the company's nodes before partners receive them."""
        return bool(self.lies) or self.restored_after_bills is not None

    def offers_to(self, other: Company) -> bool:
        """Whether this company offers an agreement to ``other``."""
        return other.name != self.name and (self.partners is None or other.name in self.partners)


def check_companies(companies: Sequence[Company], node_ids: Sequence[str]) -> None:
    """Raise ``ValueError`` unless every node is in exactly one company, and all partners exist."""
    names = [company.name for company in companies]
    owners: dict[str, str] = {}
    for number, company in enumerate(companies):
        path = f"companies[{number}]"
        if company.name in names[:number]:
            raise ValueError(f"{path}.name: there is another company {company.name!r}")
        for place, node in enumerate(company.nodes):
            if node not in node_ids:
                raise ValueError(f"{path}.nodes[{place}]: there is no node {node}; there are {', '.join(node_ids)}")
            if node in owners:
                raise ValueError(f"{path}.nodes[{place}]: {node} belongs to {owners[node]} already")
            owners[node] = company.name
        others = [name for name in names if name != company.name]
        for place, name in enumerate(company.partners or ()):
            if name not in others:
                known = ", ".join(others) or "none"
                raise ValueError(f"{path}.partners[{place}]: there is no other company {name!r}; there are {known}")
    if companies and (left := [node for node in node_ids if node not in owners]):
        raise ValueError(f"companies: expected every node in a company; none has {', '.join(left)}")
