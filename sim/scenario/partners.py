"""The key ``network.companies`` of a scenario: each company's nodes, and the partners at which its drivers may
charge.
"""

from collections.abc import Sequence
from typing import Annotated, Literal

from pydantic import Field

from sim.scenario.quantities import NodeId, ScenarioModel

Lie = Literal["inflates", "invents", "repeats", "reprices", "pads", "epochs", "history", "searches"]

_NODES_MAX = 50
"""Maximum number of nodes of one company."""


class Company(ScenarioModel):
    """A company with its own nodes and drivers.

    The drivers send all requests to the company's nodes, which vouch for the drivers at partners.
    """

    name: Annotated[str, Field(min_length=1, max_length=100)]
    """Name of the company in the report."""
    given_nodes: (
        Annotated[int, Field(ge=1, le=_NODES_MAX)]
        | Annotated[list[NodeId], Field(min_length=1, max_length=_NODES_MAX)]
        | None
    ) = Field(None, alias="nodes")
    """Ids or number of the company's nodes. Every node belongs to exactly one company.

    Default: the remaining nodes are dealt out to the companies without this key, the greatest ``share`` first.
    """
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
    def nodes(self) -> list[str]:
        """Ids of the company's nodes."""
        assert isinstance(self.given_nodes, list), "a network deals out its nodes when it is validated"
        return self.given_nodes

    @property
    def has_proxy(self) -> bool:
        """Whether a proxy alters the replies of the company's nodes before partners receive them."""
        return bool(self.lies) or self.restored_after_bills is not None

    def offers_to(self, other: Company) -> bool:
        """Whether this company offers an agreement to ``other``."""
        return other.name != self.name and (self.partners is None or other.name in self.partners)


def with_nodes_dealt_out(companies: Sequence[Company], node_ids: Sequence[str]) -> list[Company]:
    """Return the companies, each with the ids of its nodes. Raises ``ValueError`` if there are too few nodes."""
    named = {node for company in companies if isinstance(company.given_nodes, list) for node in company.given_nodes}
    free = [node for node in node_ids if node not in named]
    counts = [company.given_nodes or 1 for company in companies if not isinstance(company.given_nodes, list)]
    if sum(counts) > len(free):
        raise ValueError(
            f"companies: need at least {len(named) + sum(counts)} nodes, because no two companies share a node; "
            f"network.nodes has {len(node_ids)}"
        )
    nodes: dict[int, list[str]] = {}
    for number, company in enumerate(companies):
        if isinstance(company.given_nodes, list):
            nodes[number] = company.given_nodes
        elif company.given_nodes is not None:
            nodes[number] = [free.pop(0) for _ in range(company.given_nodes)]
    others = [number for number in range(len(companies)) if number not in nodes]
    others.sort(key=lambda number: -companies[number].share)
    for turn, number in enumerate(others):
        nodes[number] = free[turn :: len(others)]
        if len(nodes[number]) > _NODES_MAX:
            raise ValueError(
                f"companies[{number}]: would get {len(nodes[number])} nodes; expected at most {_NODES_MAX}"
            )
    return [company.model_copy(update={"given_nodes": nodes[number]}) for number, company in enumerate(companies)]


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
        raise ValueError(
            f"companies: expected every node in a company; none has {', '.join(left)}; "
            "a company without the key nodes gets the remaining nodes"
        )
