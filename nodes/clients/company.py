"""Visits the company's nodes, each of which has its own cards, contacts, agreements, stations and alerts."""

import asyncio
from collections.abc import Awaitable, Callable
from dataclasses import dataclass, field
from typing import Protocol

from nodes.clients.errors import ClientError, MissingNode, NotAllowed, NotFound, TemporaryFailure, Unreachable
from nodes.clients.http_client import HttpClient
from nodes.clients.objects import Identity, KnownNode

_ABSENT = {"DEAD": "down", "LEFT": "shut_down"}
"""The states in which a node isn't asked, each with the reason why the node is missing."""
_ABOUT_THE_REQUEST = ("driver-blocked", "no-agreement")
"""The problems with the status 403 that don't concern the token."""


class _Network(Protocol):
    """The part of ``api.Network`` that tells which nodes are the company's."""

    client: HttpClient

    async def nodes(self) -> list[KnownNode]:
        """Return the nodes that the responding node knows, beginning with itself."""

    async def identity(self) -> Identity:
        """Return the subject and the scope of the client's token."""


@dataclass(slots=True)
class Visit[R]:
    """The outcome of a request at each node, in the order of the nodes' ids."""

    responses: dict[str, R] = field(default_factory=dict)
    missing: list[MissingNode] = field(default_factory=list)
    refusals: dict[str, ClientError] = field(default_factory=dict)
    """The errors of the nodes that have decided against the request."""
    named_otherwise: list[str] = field(default_factory=list)
    """The nodes that weren't asked only because their company has another name."""

    def unrefused(self) -> Visit[R]:
        """Return the visit. Raises the first refusal, if there is one."""
        for refusal in self.refusals.values():
            raise refusal
        return self

    def where_known(self) -> Visit[R]:
        """Return the visit without the refusals of nodes that don't know the object. Raises if no node has responded."""
        unknown = [node_id for node_id, error in self.refusals.items() if isinstance(error, NotFound)]
        not_found = [self.refusals.pop(node_id) for node_id in unknown]
        if not self.responses:
            self.complete()  # a missing node may have the object
            raise not_found[0]
        return self

    def complete(self) -> dict[str, R]:
        """Return the responses. Raises if a node has refused, or is missing."""
        for missing in self.unrefused().missing:
            raise missing
        return self.responses


async def visit_company[R](
    network: _Network, ask: Callable[[str], Awaitable[R]], *, own_only: bool = False, without: str = ""
) -> Visit[R]:
    """Call ``ask`` with the id of each node that the token is for. Raises ``NotAllowed`` if no node allows the request.

    A token without a limit may be valid at other companies' nodes too. Such a node is never missing, and with
    ``own_only`` it isn't asked. ``without`` names a partner, which is another company's even before the first agreement.
    """
    token_nodes, nodes = await asyncio.gather(_token_nodes(network), network.nodes())
    others = set() if token_nodes else {node.id for node in nodes if node.is_other_company}
    others |= {without} - {nodes[0].id}
    named_otherwise = await _named_otherwise(network, nodes[0].id) - others if own_only and not token_nodes else set()
    others |= named_otherwise
    wanted = [node for node in nodes if not token_nodes or node.id in token_nodes]
    wanted = [node for node in wanted if not (own_only and node.id in others)] or nodes[:1]  # that node says why not
    wanted.sort(key=lambda node: node.id)
    denials: list[NotAllowed] = []

    async def outcome_at(node: KnownNode) -> R | ClientError:
        if node.state in _ABSENT:
            return MissingNode(node.id, _ABSENT[node.state], refusal=node.reason_values.refusal)
        try:
            return await ask(node.id)
        except MissingNode as error:
            return error
        except (TemporaryFailure, Unreachable) as error:
            return MissingNode(node.id, "no_response", error.outcome, error.refusal)
        except ClientError as error:
            if isinstance(error, NotAllowed) and error.kind not in _ABOUT_THE_REQUEST:
                denials.append(error)
                return MissingNode(node.id, "token_refused")
            return error

    outcomes = await asyncio.gather(*map(outcome_at, wanted))
    if denials and all(isinstance(outcome, MissingNode) for outcome in outcomes):
        raise denials[0]
    visit: Visit[R] = Visit(named_otherwise=sorted(named_otherwise))
    for node, outcome in zip(wanted, outcomes, strict=True):
        if isinstance(outcome, MissingNode):
            if node.id not in others:
                visit.missing.append(outcome)
        elif isinstance(outcome, ClientError):
            visit.refusals[node.id] = outcome
        else:
            visit.responses[node.id] = outcome
    return visit


async def _token_nodes(network: _Network) -> tuple[str, ...] | None:
    return (await network.identity()).nodes if network.client.has_token else None


async def _named_otherwise(network: _Network, own_id: str) -> set[str]:
    """Return the nodes whose points have another company's name than the points of the node ``own_id``."""
    names = (await network.client.ask("GET", "/v1/point-summary")).data["companies"]
    own_name = names.get(own_id)
    return {node_id for node_id, name in names.items() if own_name and name and name != own_name}
