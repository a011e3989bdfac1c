"""``/v1/cards``: the cards with which drivers charge at this node's stations."""

import logging
from collections.abc import Awaitable, Callable
from functools import partial
from typing import Annotated

from fastapi import APIRouter, Path, Query
from fastapi import Request as HttpRequest
from fastapi import Response as HttpResponse
from pydantic import Field
from starlette.convertors import PathConvertor, register_url_convertor

from nodes.api.operations import OPERATORS, Operations
from nodes.api.parameters import AskedNode, IfVersion
from nodes.api.request_handler import RequestHandler, ok
from nodes.api.schemas.fields import DriverId
from nodes.domain.stations.station import ID_TAG_PATTERN, Card, CardStatus, canonical_tag
from nodes.errors import Forbidden
from nodes.features.drivers.blocks import Blocks
from nodes.features.drivers.notices import Notices
from nodes.features.drivers.routes.accounts import authority_of
from nodes.features.stations.cards.card_notices import CardNotices, card_subject, state_of
from nodes.features.stations.gateway import StationGateway
from nodes.features.stations.operator import StationOperator
from nodes.features.stations.schemas import CardAnswer, CardBody, CardPage
from nodes.responses.record_json import record_json
from nodes.responses.response import Response
from nodes.responses.versions import check_version

_log = logging.getLogger(__name__)

_Change = Callable[[Callable[[], None] | None], Awaitable[Response]]
"""Saves or deletes a card, and calls its argument in the same transaction."""
_CardPath = Annotated[str, Path(alias="id", pattern=ID_TAG_PATTERN, examples=["04A1B2C3"])]


class _CardConvertor(PathConvertor):
    """Matches a card's identifier in a path.

    An identifier may contain slashes (Base64), which are decoded before routing.
    """

    regex = ".*[^/]"


register_url_convertor("card", _CardConvertor())


def cards_router(
    handler: RequestHandler, gateway: StationGateway, blocks: Blocks, card_notices: CardNotices
) -> APIRouter:
    """Return the routes for cards."""
    api = Operations("stations", "/v1")
    node = handler.node
    operator = StationOperator(gateway, node.actor, node.clock)
    notices = Notices(blocks, handler.authenticator)

    async def with_notice(http: HttpRequest, id_tag: str, card: Card | None, change: _Change) -> Response:
        """Make a change, and tell the other nodes of the changed ``card``; None: of the deletion."""
        try:
            authority = authority_of(handler, http)
        except Forbidden as error:
            _log.warning("other nodes won't learn of a card's change from this node: %s", error)
            return await change(None)
        is_blocked = card is None or card.status is not CardStatus.ACCEPTED
        state = None if card is None else state_of(card)
        notice = notices.write(card_subject(id_tag), authority, is_blocked=is_blocked, card=state)
        response = await change(partial(blocks.note, [notice]))
        if response.status == 200:
            await blocks.deliver(notice)
        return response

    @api.get("/cards", "listCards", "List cards", OPERATORS, CardPage, cost="many")
    async def list_cards(
        http: HttpRequest,
        cursor: Annotated[
            str | None, Query(pattern=ID_TAG_PATTERN, description="`next_cursor` of the previous page")
        ] = None,
        limit: Annotated[int, Query(ge=1, le=node.config.limits.page_size_max)] = node.config.limits.page_size_max,
        q: Annotated[
            str,
            Query(
                max_length=100,
                description="only cards whose identifier or driver contains this text; case and accents are ignored",
            ),
        ] = "",
        driver_id: Annotated[DriverId | None, Query()] = None,
        id_tag: Annotated[
            tuple[Annotated[str, Field(pattern=ID_TAG_PATTERN)], ...],
            Query(max_length=100, description="only cards with these identifiers"),
        ] = (),
        asked: AskedNode = None,
    ) -> HttpResponse:
        """Returns a page of the node's cards, sorted by identifier."""

        async def respond() -> Response:
            return ok(operator.cards(cursor or "", limit, q, driver_id, id_tag))

        return await handler.respond_at(http, asked, respond)

    @api.put(
        "/cards/{id:card}", "putCard", "Add or change a card", OPERATORS, CardAnswer, "card-exists", "record-changed"
    )
    async def put_card(
        http: HttpRequest,
        id_tag: _CardPath,
        body: CardBody,
        asked: AskedNode = None,
        if_new: Annotated[bool, Query(description="only add a new card; refuse to change a registered card")] = False,
        if_version: IfVersion = None,
    ) -> HttpResponse:
        """Stores a card at the node. The identifier is not case-sensitive.

        The change takes effect at once, also for stations that ask about the card.

        A block, another driver or an earlier expiry also reaches the card's copies at the other nodes that the operator's
        token is for, and so does every later change of that card. A node that is down follows before it serves again.
        A card that is added with `if_new` gets such a block too.
        """
        card = Card(
            id_tag=canonical_tag(id_tag),
            driver_id=body.driver_id,
            status=body.status,
            expires_ms=body.expires_ms,
            parent=body.parent,
            concurrent=body.concurrent,
            created_ms=node.clock.now_ms(),
        )

        async def respond() -> Response:
            known = gateway.registry.cards.get(card.id_tag)
            changes_nothing = known is not None and record_json(known) == record_json(card)
            if not (changes_nothing or card_notices.is_announced(card)):
                check_version(if_version, operator.card_version(card.id_tag))
            put = partial(operator.put_card, card_notices.to_save(card, if_new=if_new), if_new=if_new)
            if card_notices.needs_notice(card, if_new=if_new):
                return await with_notice(http, card.id_tag, card, put)
            return await put()

        return await handler.respond_at(http, asked, respond)

    @api.delete(
        "/cards/{id:card}",
        "deleteCard",
        "Delete a card",
        OPERATORS,
        CardAnswer,
        "unknown-card",
        "card-in-use",
        "record-changed",
    )
    async def delete_card(
        http: HttpRequest, id_tag: _CardPath, asked: AskedNode = None, if_version: IfVersion = None
    ) -> HttpResponse:
        """Deletes the card at all nodes that the operator's token is for, and returns the last state.

        The card's sessions stay. A charge that began before the deletion and is reported later is billed to the card's
        driver.
        """
        id_tag = canonical_tag(id_tag)

        async def respond() -> Response:
            if id_tag in gateway.registry.cards:
                check_version(if_version, operator.card_version(id_tag))
            deleted = card_notices.just_deleted.pop(id_tag, None)
            if deleted is None or id_tag in gateway.registry.cards:
                return await with_notice(http, id_tag, None, partial(operator.delete_card, id_tag))
            await node.actor.flushed()
            return ok(record_json(deleted.at(node.clock.now_ms())))

        return await handler.respond_at(http, asked, respond)

    return api.router
