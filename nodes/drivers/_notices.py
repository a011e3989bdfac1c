"""Notices as text: writing and verifying them, and fetching those that a node has missed while it was down."""

import asyncio
import logging
from collections.abc import Sequence
from contextlib import suppress
from typing import Annotated

from pydantic import BaseModel, Field, ValidationError

from nodes.auth._grants import SEPARATOR, Authority, Signed, read_chain, read_signed
from nodes.auth.authenticator import Authenticator
from nodes.cluster.gossip.view import View
from nodes.domain._drivers import DriverNotice
from nodes.domain.fields import MS_MAX
from nodes.drivers._blocks import NOTICES_PATH, Blocks
from nodes.errors import RequestError, Unauthenticated
from nodes.ports import Peers
from nodes.requests.request import CallApi, Request

CARDS_MAX = 20
"""In an erasure's notice, whose length is limited. Each node also finds the cards that are registered there."""

_log = logging.getLogger(__name__)


class _Statement(Signed):
    subject: str = Field(pattern=r"^(driver|device|erasure):[0-9a-f]{32}$")
    is_blocked: bool
    at_ms: int = Field(ge=0, le=MS_MAX)
    cards: tuple[Annotated[str, Field(pattern=r"^[0-9a-f]{16}$")], ...] | None = Field(None, max_length=CARDS_MAX)


class NoticePage(BaseModel):
    """Notices that count at the node that asks."""

    items: list[str]
    next_cursor: int | None


class Notices:
    """Converts between notices and their texts. Without an ``authenticator`` they aren't signed."""

    def __init__(self, blocks: Blocks, authenticator: Authenticator | None) -> None:
        self._blocks = blocks
        self._authenticator = authenticator

    def write(
        self, subject: str, authority: Authority | None, *, is_blocked: bool, cards: tuple[str, ...] = ()
    ) -> DriverNotice:
        """Return a new notice."""
        statement = _Statement(
            subject=subject, is_blocked=is_blocked, at_ms=self._blocks.next_ms(subject), cards=cards or None
        )
        return self._read(
            statement.model_dump_json(exclude_none=True) if authority is None else authority.sign(statement)
        )

    async def receive(self, texts: Sequence[str]) -> list[int]:
        """Keep another node's notices, durably. Returns the places of those that no operator has signed."""
        known, verified, refused = {each.text for each in self._blocks.notices.values()}, [], []
        for place, text in enumerate(texts):
            if text in known:
                continue
            try:
                verified.append(self._read(text))
            except (Unauthenticated, ValidationError) as error:
                reason = error if isinstance(error, Unauthenticated) else "it is malformed"
                _log.warning("a block, sign-out or erasure that another node has passed on is ignored: %s", reason)
                refused.append(place)
        await self._blocks.take(verified)
        return refused

    async def catch_up(self, view: View, peers: Peers, node_id: str, timeout_ms: int) -> None:
        """Fetch the notices of the configured peers, before this node serves. Those that don't respond send them later."""

        async def fetch(peer_id: str, url: str) -> None:
            cursor: int | None = 0
            with suppress(RequestError, ValidationError, TimeoutError):
                async with asyncio.timeout(timeout_ms / 1000):
                    while cursor is not None:
                        call = CallApi("GET", f"{NOTICES_PATH}?for={node_id}&cursor={cursor}")
                        answer = await peers.ask(peer_id, url, Request(peer_id, call), timeout_ms)
                        page = NoticePage.model_validate_json(answer.body)
                        await self.receive(page.items)
                        cursor = page.next_cursor

        await asyncio.gather(*(fetch(each.node_id, each.url) for each in view.nodes.values() if each.url is not None))

    def _read(self, text: str) -> DriverNotice:
        nodes: tuple[str, ...] = ()
        if self._authenticator is None:
            said = _Statement.model_validate_json(text)
        else:
            chain, _, signed = text.partition(SEPARATOR)
            operator = read_chain(chain, self._authenticator.keys(), self._authenticator.cluster)
            said, nodes = read_signed(_Statement, signed, operator), tuple(sorted(operator.nodes or ()))
            if not operator.was_valid(said.at_ms):
                raise Unauthenticated("the operator's token had expired")
        key = " ".join((said.subject, *nodes))
        return DriverNotice(
            id=key,
            subject=said.subject,
            is_blocked=said.is_blocked,
            at_ms=said.at_ms,
            nodes=nodes,
            text=text,
            cards=said.cards or (),
        )
