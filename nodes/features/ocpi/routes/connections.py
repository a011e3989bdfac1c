"""``/v1/partners/{id}/ocpi``: the routes with which an operator connects an outside party."""

from collections.abc import Awaitable, Callable
from functools import partial
from typing import Annotated

from fastapi import APIRouter, Path
from fastapi import Request as HttpRequest
from fastapi import Response as HttpResponse

from nodes.api.operations import OPERATORS, Operations
from nodes.api.parameters import AskedNode, IfVersion, invalid
from nodes.api.request_handler import RequestHandler, ok
from nodes.core.core import Core
from nodes.domain.ids import NODE_ID_PATTERN
from nodes.domain.json_object import Json
from nodes.domain.ocpi import VERSIONS, Party
from nodes.features.ocpi.messages import Refused
from nodes.features.ocpi.schemas import ConnectionAnswer, ConnectionBody, HubClientsBody
from nodes.features.ocpi.service import Ocpi
from nodes.features.partners.routes.partners import partner_version, put_in_group, unknown_partner
from nodes.features.partners.schemas import PartyAnswer
from nodes.features.tariffs.routes.tariffs import at_owner, operator
from nodes.responses.response import Response
from nodes.responses.versions import check_version

_PartyPath = Annotated[str, Path(alias="id", pattern=NODE_ID_PATTERN, examples=["north"])]


def connections_router(handler: RequestHandler, ocpi: Ocpi) -> APIRouter:
    """Return the routes."""
    api = Operations("partners", "/v1/partners/{id}/ocpi")
    node = handler.node

    @api.post("", "connectParty", "Connect an outside party over OCPI", OPERATORS, ConnectionAnswer)
    async def connect(
        http: HttpRequest, name: _PartyPath, body: ConnectionBody, asked: AskedNode = None
    ) -> HttpResponse:
        """Sets up the connection with a party, and returns the details to pass on to the party.

        Repeating the request replaces the party's credentials, and keeps the party's bills. The party must then push
        its tokens again.
        """

        async def respond(_: str) -> Response:
            try:
                secrets = await _connect(node, ocpi, name, body, operator(http))
            except Refused as error:
                field = "versions_url" if body.endpoints is None else "endpoints"
                raise invalid("body", field, str(error), None) from None
            return ok({"versions_url": ocpi.handshake.versions_url} | secrets)

        return await at_owner(handler, http, f"{asked or node.id}.", respond, body.model_dump(exclude_none=True))

    async def at_party(
        http: HttpRequest, name: str, asked: str | None, body: Json, act: Callable[[], Awaitable[None] | None]
    ) -> HttpResponse:
        """Act on a known party at its node, and answer with the party's state."""

        async def respond(_: str) -> Response:
            if name not in ocpi.parties.by_name:
                return unknown_partner(node, ocpi.partners, name)
            if (work := act()) is not None:
                await work
            return ok(ocpi.describe(name))

        return await at_owner(handler, http, f"{asked or node.id}.", respond, body)

    @api.post(
        "/repetitions",
        "repeatRefused",
        "Resend the CDRs and locations that a party has refused",
        OPERATORS,
        PartyAnswer,
        "unknown-partner",
    )
    async def repeat_refused(http: HttpRequest, name: _PartyPath, asked: AskedNode = None) -> HttpResponse:
        """Resends the refused CDRs and locations in the background.

        The dispute of a CDR ends when the party confirms the CDR.
        """
        return await at_party(http, name, asked, {}, partial(_repeat_refused, ocpi, name))

    @api.put(
        "/hub-clients",
        "setHubClients",
        "Set the providers that a hub may act for",
        OPERATORS,
        PartyAnswer,
        "unknown-partner",
        "record-changed",
    )
    async def set_hub_clients(
        http: HttpRequest, name: _PartyPath, body: HubClientsBody, asked: AskedNode = None, if_version: IfVersion = None
    ) -> HttpResponse:
        """Replaces the list of providers that the hub may act for.

        The hub keeps its credentials. Charges that have begun are billed as before. `if_version` is the partner's `version`.
        """

        def allow() -> None:
            check_version(if_version, partner_version(node, ocpi.partners, name))
            ocpi.allow_hub_clients(name, body.hub_clients)

        return await at_party(http, name, asked, body.model_dump(), allow)

    @api.post("/renewals", "renewCredentials", "Renew a party's credentials", OPERATORS, PartyAnswer, "unknown-partner")
    async def renew(http: HttpRequest, name: _PartyPath, asked: AskedNode = None) -> HttpResponse:
        """Exchanges new credentials tokens with the party, while drivers go on charging.

        If the party's response is lost, connect the party again.
        """
        return await at_party(http, name, asked, {}, partial(_renew, ocpi, name))

    return api.router


def _repeat_refused(ocpi: Ocpi, name: str) -> None:
    if name in ocpi.outboxes:
        ocpi.outboxes[name].repeat_refused()


async def _renew(ocpi: Ocpi, name: str) -> None:
    try:
        await ocpi.handshake.renew(ocpi.parties.by_name[name])
    except Refused as error:
        raise invalid("path", "id", f"the party hasn't renewed its credentials ({error})", name) from None


async def _connect(node: Core, ocpi: Ocpi, name: str, body: ConnectionBody, by: str | None) -> Json:
    """Connect a party in the way that the body asks for, and return the token for the party. Raises ``Refused``."""
    _check(node, ocpi, name, body)
    secret = body.token_a or body.token or ""
    party = Party(id=name, origins=tuple(body.origins), secret=secret, version=body.version or VERSIONS[-1])
    secrets = {}
    company = None
    if body.versions_url is not None:
        party, company = await ocpi.handshake.register_at(party, body.versions_url)
        _check(node, ocpi, name, body)  # time has passed
    elif body.endpoints is not None:
        party, secrets["token"] = ocpi.handshake.without_handshake(party, tuple(body.endpoints.items()))

    agreements = ocpi.partners.agreements
    agreements.change(name, is_outside=True)
    agreements.put(name, accept_drivers=body.accept_drivers)
    if party.digests:
        ocpi.parties.connect(party, company, is_new=True)
    else:
        secrets["token_a"] = ocpi.handshake.invite(name, party.origins)
    if body.hub_clients is not None:
        ocpi.allow_hub_clients(name, body.hub_clients)
    if body.group is not None:
        put_in_group(node, ocpi.tariffs, name, body.group, by)
    return secrets


def _check(node: Core, ocpi: Ocpi, name: str, body: ConnectionBody) -> None:
    is_partner = name in ocpi.partners.agreements.partners
    if name not in ocpi.parties.by_name and (name == node.id or name in node.view.nodes or is_partner):
        raise invalid("path", "id", "expected a name that no node has", name)
    if ocpi.tariffs.party is None:
        raise invalid("path", "id", "first give the company its id in OCPI, such as NL-REC, as its party", name)
    if body.group and node.actor.tariffs.group(body.group) is None:
        raise invalid("body", "group", f"{node.id} has no such group; create it, and give it a tariff", body.group)
