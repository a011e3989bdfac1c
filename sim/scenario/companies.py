"""The key ``network.companies`` of a scenario: who runs which nodes, and whose drivers may charge where."""

from collections.abc import Sequence
from typing import Annotated, Literal

from pydantic import Field

from sim.scenario.quantities import NodeId, ScenarioModel

Lie = Literal["inflates", "invents", "repeats", "reprices", "pads", "epochs", "history", "searches"]


class Company(ScenarioModel):
    """A company with its own nodes and drivers. Its drivers send all requests to its nodes, which vouch for them at partners."""

    name: Annotated[str, Field(min_length=1, max_length=100)]
    """Its name in the report."""
    nodes: Annotated[list[NodeId], Field(min_length=1, max_length=50)]
    """Its nodes. Every node belongs to exactly one company."""
    share: Annotated[float, Field(gt=0, allow_inf_nan=False)] = 1
    """Weight of this company among the drivers."""
    partners: Annotated[list[str], Field(max_length=50)] | None = None
    """Names of the companies to which it offers an agreement. Drivers charge at each other's points if both sides offer one.
    Default: all others."""
    lies: list[Lie] = []
    """How it lies to other companies: five ways about half of its bills, and false replies about their nodes' epochs, their
    history, and their searches in a large network (docs/guides/simulate_companies.md). Explorations draw a liar unless some company has this key."""
    restored_after_bills: Annotated[int, Field(ge=1, le=20)] | None = None
    """After so many bills and credits from one of its nodes, a partner's node sees that one restored from a backup: the
    later half of them is lost, and their ids are used again. Explorations draw that unless some company has this key."""

    @property
    def has_proxy(self) -> bool:
        """Whether its partners get other replies than its nodes give."""
        return bool(self.lies) or self.restored_after_bills is not None

    def offers_to(self, other: "Company") -> bool:
        """Whether it offers an agreement to another company."""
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
