"""Principals: the authenticated callers of a node."""

from dataclasses import dataclass, field
from enum import StrEnum

from nodes.errors import TokenForOtherNodes


class Role(StrEnum):
    """The role of a principal. Each operation declares the allowed roles (``nodes.api.operations``)."""

    DRIVER = "driver"
    """Reserves and charges for themselves."""
    OPERATOR = "operator"
    """Manages points and nodes, and acts on behalf of any driver."""
    NODE = "node"
    """Another node of the cluster."""
    READER = "reader"
    """A display or a metrics collector, for example: reads all data that belongs to no driver."""
    CHARGER = "charger"
    """Reports meter readings and stops sessions: a charger, or the system that connects chargers."""
    GUEST = "guest"
    """A caller without a valid token. No token has this role."""


SIGNED_IN = (Role.DRIVER, Role.OPERATOR, Role.NODE, Role.READER, Role.CHARGER)
"""The roles that a token can have."""


@dataclass(frozen=True, slots=True)
class Principal:
    """A caller, by role and name: a driver's id, an operator, or a node's id."""

    role: Role
    sub: str = ""
    expires_ms: int | None = None
    """When the principal's token expires; None without a token."""
    nodes: frozenset[str] | None = None
    """The only nodes for which the token is valid; None: all. At other nodes the principal reads only public data."""
    device: str | None = field(default=None, compare=False)
    """The id of the token's grant, by which an operator signs an invited device out."""
    issued_ms: int = field(default=0, compare=False)
    """When the token was issued."""

    def is_for(self, node_id: str) -> bool:
        """Whether the principal's token is valid for the given node."""
        return self.nodes is None or node_id in self.nodes

    def check_node(self, node_id: str) -> None:
        """Raise ``TokenForOtherNodes`` unless the principal's token is valid for the given node."""
        if self.nodes is not None and node_id not in self.nodes:
            raise TokenForOtherNodes(self.nodes, node_id)


GUEST = Principal(Role.GUEST)


@dataclass(frozen=True, slots=True)
class Caller:
    """A driver or operator on whose behalf a node sends a request, with the token that the point's owner checks."""

    principal: Principal
    token: str = field(repr=False)

    def key(self, key: str) -> str:
        """Return the key under which this caller's idempotency key is stored.

        Keys are private to a caller: the same key of two callers means two requests. The result contains a newline,
        which no client's key can.
        """
        return f"{key}\n{self.principal.role} {self.principal.sub}"
