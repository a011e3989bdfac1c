"""Principals: the authenticated callers of a node."""

from dataclasses import dataclass, field
from enum import StrEnum

from nodes.errors import TokenForOtherNodes


class Role(StrEnum):
    """The role of a principal. ``nodes.auth.permissions`` maps roles to operations."""

    DRIVER = "driver"
    """Reserves and charges for themselves."""
    OPERATOR = "operator"
    """Manages points and nodes, and acts on behalf of any driver."""
    NODE = "node"
    """Another node of the cluster."""
    READER = "reader"
    """Reads everything that belongs to no driver, such as a display or a metrics collector."""
    CHARGER = "charger"
    """Reports meter readings and stops sessions: a charger, or the system that connects chargers."""
    GUEST = "guest"
    """Has not signed in. No token has this role."""


SIGNED_IN = (Role.DRIVER, Role.OPERATOR, Role.NODE, Role.READER, Role.CHARGER)
"""The roles that a token can have."""


@dataclass(frozen=True, slots=True)
class Principal:
    """A caller, by role and name: a driver's id, an operator, or a node's id."""

    role: Role
    sub: str = ""
    expires_ms: int | None = None
    """When their token expires; None: there is none."""
    nodes: frozenset[str] | None = None
    """The only nodes that their token is for; None: all. At others it reads what every role may read."""
    device: str | None = field(default=None, compare=False)
    """The id of their token's grant, by which an operator signs an invited device out."""
    issued_ms: int = field(default=0, compare=False)
    """When their token was made."""

    def is_for(self, node_id: str) -> bool:
        """Whether their token is for that node."""
        return self.nodes is None or node_id in self.nodes

    def check_node(self, node_id: str) -> None:
        """Raise ``TokenForOtherNodes`` unless their token is for that node."""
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
