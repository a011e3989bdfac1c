"""Reads a party's list of tokens, and stores what has changed.

Some providers push no tokens at all. A party doesn't repeat a push that the node has missed, and a restored node has lost some.
"""

from dataclasses import dataclass
from http import HTTPStatus
from urllib.parse import urlencode

from nodes.domain.ocpi import Party
from nodes.ocpi.client import Client, Reply
from nodes.ocpi.messages import Refused, Status, Token, read, time_text
from nodes.ocpi.parties import Parties
from nodes.ocpi.retry_queue import DONE, RetryQueue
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
    """The list's ``date_from``."""
    begun_ms: int = 0
    offset: int = 0
    next_url: str | None = None
    """The last page's link to the next page. Without links, pages are requested by offset."""
    last_page: object = None
    flaw: str | None = None
    """The error in the first unreadable token."""


class TokenPull:
    """Pulls a party's tokens: all tokens after the node's start or the party's registration, and later only changed
    tokens.

    The queue's keys are the ids to ask on the party's platform: the hub's id, or else the providers' ids.
    """

    def __init__(self, name: str, clock: Clock, parties: Parties, client: Client, tokens: Tokens) -> None:
        self.queue = RetryQueue(f"tokens of {name}", clock, self._pull_page)
        self._name = name
        self._clock = clock
        self._parties = parties
        self._client = client
        self._tokens = tokens
        self._progress: dict[str, _Progress] = {}

    async def run(self) -> None:
        """Queue a pull at regular intervals until the task is cancelled."""
        while True:
            await self._clock.sleep_s(_AGAIN_S)
            self._make_due()

    def begin_anew(self) -> None:
        """Read the whole list now."""
        self._progress.clear()
        self._make_due()

    def _make_due(self) -> None:
        party = self._parties.by_name[self._name]
        self.queue.catch_up([party.hub] if party.hub else party.providers)

    async def _pull_page(self, receiver: str) -> Reply:
        party = self._parties.by_name[self._name]
        if not self._parties.sends_drivers(party.id) or (endpoint := party.url("tokens")) is None:
            return DONE
        progress = self._progress.setdefault(receiver, _Progress())
        if progress.offset == 0:
            progress.begun_ms = self._clock.now_ms()
        reply = await self._client.call(
            party, "GET", progress.next_url or _page_url(endpoint, progress), None, receiver
        )
        if self._progress.get(receiver) is not progress:  # the party has registered again meanwhile
            return DONE
        if reply.problem is not None and progress.next_url is not None:
            self._progress[receiver] = _Progress(progress.from_ms)  # a link may expire
        if reply.http_status in _NO_LIST:
            is_only_asked = not party.tokens and progress.offset == 0
            return DONE if is_only_asked else _unreadable(reply.problem)
        if reply.problem is not None:
            return reply
        page = reply.data or []
        if not isinstance(page, list):
            return _unreadable("its data is no list")

        is_repeated = page == progress.last_page  # some platforms ignore the offset
        if not is_repeated:
            await self._take(party, page, progress)
        has_ended = reply.next_url is None and (not page or progress.next_url is not None)
        if has_ended or is_repeated or progress.offset >= TOKENS_MAX:
            return self._finish(receiver, progress, reply.total_count)
        progress.next_url = reply.next_url
        self.queue.catch_up([receiver])
        return DONE

    async def _take(self, party: Party, page: list[object], progress: _Progress) -> None:
        for members in page:
            try:
                await self._tokens.refresh(party, read(Token, members))
            except Refused as error:  # an invalid token, or another party's, must not hide the others
                if error.status is Status.INVALID:
                    progress.flaw = progress.flaw or str(error)
        progress.offset += len(page)
        progress.last_page = page

    def _finish(self, receiver: str, progress: _Progress, total_count: int | None) -> Reply:
        """End a pull. The next pull covers the same time again if tokens were missing."""
        if total_count is not None and progress.offset < total_count:
            self._progress[receiver] = _Progress(progress.from_ms)
            return _unreadable(f"its pages have {progress.offset:,} of {total_count:,} tokens")
        self._progress[receiver] = _Progress(from_ms=progress.begun_ms - _CLOCK_ERROR_MS)
        return DONE if progress.flaw is None else _unreadable(f"a token is invalid ({progress.flaw})")


def _unreadable(reason: str | None) -> Reply:
    """Return a refusal, which is shown among the party's problems and opens no alert."""
    return Reply(f"its list can't be read: {reason}", HTTPStatus.BAD_REQUEST)


def _page_url(endpoint: str, progress: _Progress) -> str:
    since = {} if progress.from_ms is None else {"date_from": time_text(progress.from_ms)}
    return f"{endpoint}?{urlencode({**since, 'offset': progress.offset, 'limit': _PAGE_SIZE})}"
