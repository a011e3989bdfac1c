"""``/v1/partners``: agreements with other companies' nodes. ``/v1/roaming``: where a driver can book."""

from functools import partial
from typing import Annotated, Any

from fastapi import APIRouter, Path
from fastapi import Request as HttpRequest
from fastapi import Response as HttpResponse

from nodes.api.middleware.caller import caller_of
from nodes.api.operations import ANY_TOKEN, NODES, OPERATORS, Operations
from nodes.api.parameters import AskedNode, IfVersion, invalid
from nodes.api.request_handler import RequestHandler, ok
from nodes.core.core import Core
from nodes.domain.ids import NODE_ID_PATTERN
from nodes.domain.json_object import Json
from nodes.features.partners.notes import notes_json
from nodes.features.partners.schemas import MessageBody, PartnerAnswer, PartnerBody, PartnerList, RoamingAnswer
from nodes.features.partners.service import Partners
from nodes.features.tariffs.catalog import TariffCatalog
from nodes.features.tariffs.routes.tariffs import at_owner, operator
from nodes.requests.actions import AskPartner
from nodes.responses.problem_types import PROBLEM_TYPES
from nodes.responses.problems import problem
from nodes.responses.response import Response
from nodes.responses.versions import check_version, version_of

_PartnerPath = Annotated[str, Path(alias="id", pattern=NODE_ID_PATTERN, examples=["server2"])]


def partners_router(handler: RequestHandler, partners: Partners, tariffs: TariffCatalog) -> APIRouter:
    """Return the routes."""
    api = Operations("partners", "/v1")
    node = handler.node

    async def show(partner: str, _: str) -> Response:
        if partner not in partners.agreements.partners:
            return unknown_partner(node, partners, partner)
        await partners.exchange.catch_up(partner)
        return ok(_partner_json(node, partners, partner))

    @api.get("/partners", "listPartners", "List a node's partners", OPERATORS, PartnerList, cost="few")
    async def list_partners(http: HttpRequest, asked: AskedNode = None) -> HttpResponse:
        """Returns all partners, including partners that have only made an offer, and partners whose agreement has
        ended.
        """

        async def respond(_: str) -> Response:
            return ok(
                {"items": [_partner_json(node, partners, node_id) for node_id in sorted(partners.agreements.partners)]}
            )

        return await at_owner(handler, http, f"{asked or node.id}.", respond)

    @api.get(
        "/partners/{id}", "getPartner", "Get the agreement with a partner", OPERATORS, PartnerAnswer, "unknown-partner"
    )
    async def get_partner(http: HttpRequest, partner: _PartnerPath, asked: AskedNode = None) -> HttpResponse:
        """Returns the agreement with a partner, after asking the partner for the current terms."""
        return await at_owner(handler, http, f"{asked or node.id}.", partial(show, partner))

    @api.put(
        "/partners/{id}",
        "putPartner",
        "Set this node's terms for a partner",
        OPERATORS,
        PartnerAnswer,
        "unknown-partner",
        "record-changed",
    )
    async def put_partner(
        http: HttpRequest,
        partner: _PartnerPath,
        body: PartnerBody,
        asked: AskedNode = None,
        if_version: IfVersion = None,
    ) -> HttpResponse:
        """Sets this node's side of the agreement with a partner.

        Drivers can use the other company's points once both sides' terms match. A company with several nodes sets the
        terms at each node.
        """

        async def respond(own: str) -> Response:
            caller = caller_of(http)
            nodes = sorted((caller and caller.principal.nodes) or ())
            _check_is_other_node(partners, partner, [node.id, *nodes])
            if partner not in node.view.nodes and partner not in partners.agreements.partners:
                detail = (
                    f"{node.id} knows no node {partner}; check its id, or start this node with --peer {partner}=URL"
                )
                return problem(PROBLEM_TYPES["unknown-partner"], detail)
            check_version(if_version, partner_version(node, partners, partner))
            if body.group is not None:
                put_in_group(node, tariffs, partner, body.group, operator(http))
            changes: dict[str, Any] = body.model_dump(exclude_none=True, exclude={"group"})
            partners.agreements.put(partner, nodes=tuple(nodes), **changes)
            return await show(partner, own)

        return await at_owner(handler, http, f"{asked or node.id}.", respond, body.model_dump())

    @api.delete(
        "/partners/{id}",
        "endPartner",
        "End the agreement with a partner",
        OPERATORS,
        PartnerAnswer,
        "unknown-partner",
        "record-changed",
    )
    async def end_partner(
        http: HttpRequest, partner: _PartnerPath, asked: AskedNode = None, if_version: IfVersion = None
    ) -> HttpResponse:
        """Ends the agreement in both directions.

        Existing bookings can still be started, and are billed. The statements stay.
        """

        async def respond(own: str) -> Response:
            if partner in partners.agreements.partners:
                check_version(if_version, partner_version(node, partners, partner))
                partners.agreements.end(partner)
            return await show(partner, own)

        return await at_owner(handler, http, f"{asked or node.id}.", respond)

    _add_roaming(api, handler, partners)
    return api.router


def _check_is_other_node(partners: Partners, partner: str, own_nodes: list[str]) -> None:
    if partner in own_nodes:
        raise invalid("path", "id", "expected a node of another company", partner)
    if partners.agreements.get(partner).is_outside:
        raise invalid("path", "id", "expected a node; an outside party gets its terms when it is connected", partner)


def _add_roaming(api: Operations, handler: RequestHandler, partners: Partners) -> None:
    node = handler.node

    @api.get("/roaming", "getRoaming", "Get the nodes at whose points the caller can book", ANY_TOKEN, RoamingAnswer)
    async def get_roaming(http: HttpRequest) -> HttpResponse:
        """Returns the nodes at whose points the caller can book by sending requests to this node.

        Only a node of the caller's own company can vouch for the caller at the company's partners.
        """

        async def respond() -> Response:
            nodes = partners.vouching.usable_nodes(caller_of(http))
            return ok({"nodes": nodes and sorted(nodes)})

        return await handler.respond(respond)

    @api.post(
        "/partner-messages/{kind}",
        "takePartnerMessage",
        "Exchange terms, bills and disputes, or check a card (between nodes)",
        NODES,
        dict[str, Any],
        "no-agreement",
    )
    async def take_message(
        http: HttpRequest, kind: Annotated[str, Path(max_length=40, examples=["Sync"])], body: MessageBody
    ) -> HttpResponse:
        """Handles a message from a partner's node. `nodes/features/partners/messages.py` describes the messages."""
        return await handler.send(http, node.id, AskPartner(kind, body.message))


def unknown_partner(node: Core, partners: Partners, partner: str) -> Response:
    """Return the problem ``unknown-partner`` for a node that isn't a partner."""
    known = ", ".join(sorted(partners.agreements.partners)[:10]) or "none"
    return problem(PROBLEM_TYPES["unknown-partner"], f"{partner} is no partner of {node.id}, which has {known}")


def _partner_json(node: Core, partners: Partners, node_id: str) -> Json:
    agreements = partners.agreements
    partner = agreements.get(node_id)
    return {
        "node": node_id,
        "company": partner.theirs and partner.theirs.company,
        "own": partner.own,
        "theirs": partner.theirs,
        "group": next(iter(_groups_of(node, node_id)), None),
        "accepts_drivers": partner.accepts_drivers,
        "sends_drivers": partner.sends_drivers,
        "is_reachable": agreements.problems[node_id] is None if node_id in agreements.problems else None,
        "ocpi": partners.outside_parties.current.describe(node_id),
        "version": partner_version(node, partners, node_id),
        **notes_json(agreements.notes(node_id)),
    }


def partner_version(node: Core, partners: Partners, node_id: str) -> int:
    """Return the version of this node's side of an agreement; 0 if this node has stated no terms."""
    own = partners.agreements.get(node_id).own
    if own is None:
        return 0
    party = partners.outside_parties.current.describe(node_id)
    terms = own.accept_drivers, own.send_drivers, own.offline_cards_s, own.time_zone
    return version_of((terms, _groups_of(node, node_id), party and party["hub_clients"]))


def _groups_of(node: Core, partner: str) -> list[str]:
    return sorted(name for name, group in node.actor.tariffs.groups.items() if f"@{partner}" in group)


def put_in_group(node: Core, tariffs: TariffCatalog, partner: str, wanted: str, by: str | None) -> None:
    """Move the entry that stands for a partner's drivers into the group ``wanted``, and out of all other groups."""
    catalog = node.actor.tariffs
    entry = f"@{partner}"
    if wanted and catalog.group(wanted) is None:
        raise invalid("body", "group", f"{node.id} has no such group; create it, and give it a tariff", wanted)
    for name in filter(None, [*_groups_of(node, partner), wanted]):
        others = [driver for driver in catalog.groups[name].drivers or () if driver != entry]
        tariffs.put_group(name, [*others, entry] if name == wanted else others, by)
