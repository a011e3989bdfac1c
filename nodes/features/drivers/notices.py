"""Writes and verifies the texts of notices, and fetches the notices that a node missed while it was down.

A notice says when it was signed, but whoever has an old token can write any date. So a notice whose grant has ended is
refused, except when honest nodes deliver it late (``Notices._check_late``).
"""

import asyncio
import logging
from collections.abc import Sequence
from contextlib import suppress
from typing import Annotated

from pydantic import BaseModel, Field, ValidationError

from nodes.auth.authenticator import Authenticator
from nodes.auth.grants import SEPARATOR, Authority, Signed, check_source, is_countersigned, read_chain, read_signed
from nodes.cluster.gossip.view import NodeView
from nodes.domain.drivers import LEEWAY_MS, CardState, DriverNotice
from nodes.domain.fields import MS_MAX
from nodes.domain.stations.station import CardStatus
from nodes.errors import RequestError, Unauthenticated
from nodes.features.drivers.blocks import NOTICES_PATH, Blocks, device_subject
from nodes.ports import Peers
from nodes.requests.actions import CallApi
from nodes.requests.principal import Role
from nodes.requests.request import Request
from nodes.responses.problem_types import PROBLEM_TYPES
from nodes.responses.problems import is_problem

CARDS_MAX = 20
"""Maximum number of cards in an erasure's notice, whose length is limited.

Each node also finds the cards that are registered there.
"""

_PAGES_MAX = 2_000
"""Maximum number of pages that a node fetches from one peer, so that a faulty peer can't keep the node from serving.

These pages hold a million notices, four times as many as a node can have cards and blocks.
"""
_BUSY_PAUSE_S = 0.1

_log = logging.getLogger(__name__)


class _Statement(Signed):
    subject: str = Field(pattern=r"^(driver|device|erasure|card):[0-9a-f]{32}$")
    is_blocked: bool
    at_ms: int = Field(ge=0, le=MS_MAX)
    cards: tuple[Annotated[str, Field(pattern=r"^[0-9a-f]{16}$")], ...] | None = Field(None, max_length=CARDS_MAX)
    card: CardState | None = None


class NoticePage(BaseModel):
    """A page of the notices that apply to the requesting node."""

    items: list[str]
    next_cursor: int | None


class Notices:
    """Converts between notices and their texts. Without an ``authenticator``, notices aren't signed."""

    def __init__(self, blocks: Blocks, authenticator: Authenticator | None) -> None:
        self._blocks = blocks
        self._authenticator = authenticator

    def write(
        self,
        subject: str,
        authority: Authority | None,
        *,
        is_blocked: bool,
        cards: tuple[str, ...] = (),
        card: CardState | None = None,
    ) -> DriverNotice:
        """Return a new notice."""
        said = _Statement(
            subject=subject, is_blocked=is_blocked, at_ms=self._blocks.next_ms(subject), cards=cards or None, card=card
        )
        if authority is None or self._authenticator is None:
            return _notice(said, said.model_dump_json(exclude_none=True), None)
        grant = read_chain(authority.chain, self._authenticator.keys(), self._authenticator.cluster)
        return _notice(said, authority.sign(said, self._authenticator.own_key()), grant.nodes)

    async def receive(self, texts: Sequence[str], sender: str | None, *, is_fetched: bool = False) -> list[int]:
        """Verify and commit another node's notices. Returns the indexes of the refused texts."""
        verified = []
        refused = []
        for place, text in enumerate(texts):
            if text in self._blocks.texts:
                continue
            await asyncio.sleep(0)  # up to six signatures each
            try:
                verified.append(self._not_ahead(self._read(text, sender, is_fetched)))
            except (Unauthenticated, ValidationError) as error:
                reason = error if isinstance(error, Unauthenticated) else "it is malformed"
                _log.warning(
                    "a block, sign-out or erasure that %s has passed on is ignored: %s", sender or "a node", reason
                )
                refused.append(place)
        await self._blocks.take(verified)
        return refused

    async def fetch(self, nodes: Sequence[NodeView], peers: Peers, node_id: str, page_timeout_ms: int) -> set[str]:
        """Fetch the notices of other nodes. Returns the ids of the nodes that have delivered all their notices.

        Only each page has a time limit, so a peer that keeps responding delivers all its notices. A peer that doesn't
        respond sends its notices later.
        """
        delivered = set()

        async def fetch_from(peer_id: str, url: str) -> None:
            cursor: int | None = 0
            with suppress(RequestError, ValidationError, TimeoutError):
                for _ in range(_PAGES_MAX):
                    call = CallApi("GET", f"{NOTICES_PATH}?for={node_id}&cursor={cursor}")
                    async with asyncio.timeout(page_timeout_ms / 1000):
                        page = await _ask_for_page(peers, peer_id, url, call, page_timeout_ms)
                    await self.receive(page.items, peer_id, is_fetched=True)
                    if (cursor := page.next_cursor) is None:
                        delivered.add(peer_id)
                        break

        await asyncio.gather(*(fetch_from(node.node_id, node.url) for node in nodes if node.url is not None))
        return delivered

    def _read(self, text: str, sender: str | None, is_fetched: bool) -> DriverNotice:
        """Parse and verify another node's notice. Raises ``Unauthenticated`` or ``ValidationError``."""
        if self._authenticator is None:
            return _notice(_Statement.model_validate_json(text), text, None)
        keys = self._authenticator.keys()
        chain, _, signed = text.rpartition(SEPARATOR)
        grant = read_chain(chain, keys, self._authenticator.cluster)
        said = read_signed(_Statement, signed, grant)
        check_source(signed, said, grant, keys, sender)
        if grant.role is not Role.OPERATOR and said.subject != device_subject(grant.jti):
            raise Unauthenticated("a driver's device can only sign itself out")
        if said.subject.startswith("device:") and not said.is_blocked:
            raise Unauthenticated("a device that is signed out stays so")
        if said.is_blocked and said.card is not None and said.card.status is CardStatus.ACCEPTED:
            raise Unauthenticated("a block can't let a card charge")
        if not grant.was_valid(said.at_ms):
            raise Unauthenticated("it is dated when the operator's token wasn't valid")
        if (ended_ms := self._blocks.ended_ms(grant.jti, grant.exp * 1000)) is not None:
            self._check_late(said, ended_ms, is_fetched or is_countersigned(signed, said, grant, keys))
        return _notice(said, text, grant.nodes)

    def _not_ahead(self, notice: DriverNotice) -> DriverNotice:
        if self._blocks.is_ahead(notice.at_ms):
            raise Unauthenticated("it is dated in the future; check the clocks")
        return notice

    def _check_late(self, said: _Statement, ended_ms: int, is_attested: bool) -> None:
        """Raise ``Unauthenticated`` unless a notice is acceptable although its token has expired or was signed out.

        A node that the token was valid for must attest the notice: by countersigning it or, because the notices that
        version 0.3.0 has stored have no countersignature, as the peer from which this node fetched the notice. That is enough
        for a block, which an operator can lift. For an erasure or the end of a block, this node must also know of a
        reason for the delay by itself.
        """
        is_in_time = said.at_ms <= ended_ms + LEEWAY_MS
        if not (is_attested and is_in_time and (said.is_blocked or self._blocks.may_be_late(said.at_ms, ended_ms))):
            raise Unauthenticated("the operator's token has expired, or is signed out")


async def _ask_for_page(peers: Peers, peer_id: str, url: str, call: CallApi, timeout_ms: int) -> NoticePage:
    """Return a page of notices. The request is repeated while the peer is too busy; the caller limits the time."""
    while True:
        response = await peers.ask(peer_id, url, Request(peer_id, call), timeout_ms)
        if not is_problem(response, PROBLEM_TYPES["node-busy"]):
            return NoticePage.model_validate_json(response.body)
        await asyncio.sleep(_BUSY_PAUSE_S)


def _notice(said: _Statement, text: str, node_ids: frozenset[str] | None) -> DriverNotice:
    nodes = tuple(sorted(node_ids or ()))
    return DriverNotice(
        id=" ".join((said.subject, *nodes)),
        subject=said.subject,
        is_blocked=said.is_blocked,
        at_ms=said.at_ms,
        nodes=nodes,
        text=text,
        cards=said.cards or (),
        card=said.card,
    )
