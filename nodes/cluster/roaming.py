"""Hooks through which the core learns about drivers at other companies.

The defaults describe a node without agreements.
"""

from collections.abc import Awaitable

from nodes.errors import NoAgreement
from nodes.requests.principal import Caller
from nodes.requests.request import Request
from nodes.util.hooks import Hook


class Roaming:
    """The hooks for roaming, which the feature that keeps agreements implements."""

    def __init__(self) -> None:
        self.has_terms: Hook[[str], bool] = Hook(lambda _node_id: False)
        """Whether this node has ever stated terms for a given node."""
        self.usable_nodes: Hook[[Caller | None], frozenset[str] | None] = Hook(_nodes_of_token)
        """Returns the nodes at whose points a caller can book; None: all."""
        self.vouches_for: Hook[[Request, str | None], bool] = Hook(lambda _request, _sender: False)
        """Whether this node vouches for the caller of a request to another node."""
        self.guest_of: Hook[[str, str], Caller | None] = Hook(lambda _credential, _sender: None)
        """Returns the driver for whom another node vouches with a credential; None if the credential may be a token.

        Raises ``UntrustedNode``.
        """
        self.check_agreement: Hook[[str, str | None], Awaitable[None]] = Hook(_refuse_guests)
        """Raises ``NoAgreement`` unless a booking may be made, given the contract's home node and the idempotency
        key.
        """


def _nodes_of_token(caller: Caller | None) -> frozenset[str] | None:
    return None if caller is None else caller.principal.nodes


async def _refuse_guests(home: str, _key: str | None) -> None:
    raise NoAgreement(f"this node has no agreement with {home}")
