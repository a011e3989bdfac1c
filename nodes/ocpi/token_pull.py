"""Compares the stored tokens with a party's list.

A party doesn't repeat a push that the node has missed, and a restored node has lost some. Either may have blocked a card.
"""

from contextlib import suppress
from dataclasses import dataclass
from http import HTTPStatus
from urllib.parse import urlencode

from nodes.domain.ocpi import Party
from nodes.ocpi.client import Client, Reply
from nodes.ocpi.lane import DONE, Lane
from nodes.ocpi.messages import Refused, Token, read, time_text
from nodes.ocpi.parties import Parties
from nodes.ocpi.tokens import TOKENS_MAX, Tokens
from nodes.ports import Clock

_PAGE_SIZE = 200
_AGAIN_S = 900
_CLOCK_ERROR_MS = 86_400_000
"""How far a party's clock may be behind the node's."""
_NO_LIST = (HTTPStatus.NOT_FOUND, HTTPStatus.METHOD_NOT_ALLOWED, HTTPStatus.NOT_IMPLEMENTED)


@dataclass(slots=True)
class _Progress:
    """How far one list has been read."""

    from_ms: int | None = None
    """Its ``date_from``."""
    begun_ms: int = 0
    offset: int = 0
    last_page: object = None


class TokenPull:
    """Reads all tokens after the node's start, and from then on those that have changed.

    The keys of its lane are the ids that are asked on the party's platform: its hub's, or else those of its eMSPs.
    """

    def __init__(self, name: str, clock: Clock, parties: Parties, client: Client, tokens: Tokens) -> None:
        self.lane = Lane(f"tokens of {name}", clock, self._pull_page)
        self._name = name
        self._clock = clock
        self._parties = parties
        self._client = client
        self._tokens = tokens
        self._progress: dict[str, _Progress] = {}

    async def run(self) -> None:
        """Make pulls due until this is cancelled."""
        while True:
            party = self._parties.by_name[self._name]
            self.lane.catch_up([party.hub] if party.hub else party.providers)
            await self._clock.sleep_s(_AGAIN_S)

    async def _pull_page(self, receiver: str) -> Reply:
        party = self._parties.by_name[self._name]
        if not party.tokens or (endpoint := party.url("tokens")) is None:
            return DONE
        progress = self._progress.setdefault(receiver, _Progress())
        if progress.offset == 0:
            progress.begun_ms = self._clock.now_ms()
        reply = await self._client.call(party, "GET", _page_url(endpoint, progress), None, receiver)
        if reply.http_status in _NO_LIST:
            return _unreadable(reply.problem)
        if reply.problem is not None:
            return reply

        page = reply.data or []
        if not isinstance(page, list):
            return _unreadable("its data is no list")
        is_repeated = page == progress.last_page  # some platforms ignore the offset
        if not page or is_repeated or progress.offset >= TOKENS_MAX:
            self._progress[receiver] = _Progress(from_ms=progress.begun_ms - _CLOCK_ERROR_MS)
            return DONE
        await self._take(party, page)
        progress.offset += len(page)
        progress.last_page = page
        self.lane.catch_up([receiver])
        return DONE

    async def _take(self, party: Party, page: list[object]) -> None:
        for members in page:
            with suppress(Refused):  # one that is invalid, or another party's, must not hide the others
                await self._tokens.refresh(party, read(Token, members))


def _unreadable(reason: str | None) -> Reply:
    """Return a refusal, which is shown among the party's problems and opens no alert."""
    return Reply(f"its list can't be read: {reason}", HTTPStatus.BAD_REQUEST)


def _page_url(endpoint: str, progress: _Progress) -> str:
    since = {} if progress.from_ms is None else {"date_from": time_text(progress.from_ms)}
    return f"{endpoint}?{urlencode({**since, 'offset': progress.offset, 'limit': _PAGE_SIZE})}"
