"""Reads a party's list of tokens, and stores what has changed.

Some providers push no tokens at all. A party doesn't repeat a push that the node has missed, and a restored node has lost some.

The node follows ``Link``. If a link names an origin that isn't one of the party's, the node asks for the next page by
offset instead. The node takes a token that is new, is invalid or has a later ``last_updated``.
"""

from collections.abc import Sequence
from dataclasses import dataclass, field
from http import HTTPStatus
from urllib.parse import urlencode

from nodes.domain.ocpi import Party, origin_of
from nodes.features.ocpi.client import Client, Reply
from nodes.features.ocpi.messages import Refused, Status, Token, read, time_text
from nodes.features.ocpi.parties import Parties
from nodes.features.ocpi.receiver_queues import ReceiverQueues
from nodes.features.ocpi.retry_queue import DONE, Failure
from nodes.features.ocpi.tokens import TOKENS_MAX, Tokens
from nodes.ports import Clock
from nodes.util.supervisor import Supervisor

_PAGE_SIZE = 200
_AGAIN_S = 900
_PULLS_PER_DAY = 86_400 // _AGAIN_S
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
    """The last page's link to the next page. Without a link that may be called, pages are requested by offset."""
    has_links: bool = False
    """Whether a page had a link, so that a page without a link is the last."""
    last_page: object = None
    flaw: str | None = None
    """The error in the first unreadable token."""
    totals: set[int] = field(default_factory=set)
    """The pages' values of ``X-Total-Count``. If the values differ, a token may have slipped between two pages."""
    owners: set[str] = field(default_factory=set)
    """The providers whose tokens the pages had."""
    pulls_of_changes: int = 0
    """Number of pulls since the last pull of the whole list."""

    def from_the_start(self) -> _Progress:
        """Return the progress of the same pull before its first page."""
        return _Progress(self.from_ms, pulls_of_changes=self.pulls_of_changes)

    @property
    def has_all(self) -> bool:
        """Whether the pages had as many tokens as they announced."""
        return bool(self.totals) and self.offset >= min(self.totals)


class TokenPull:
    """Pulls a party's tokens: the whole list after a start or a registration and once a day, and else the changes.

    The queues' keys are the ids to ask on the party's platform: the hub's id, or else the providers' ids.
    """

    def __init__(
        self, name: str, clock: Clock, supervisor: Supervisor, parties: Parties, client: Client, tokens: Tokens
    ) -> None:
        self.queues = ReceiverQueues(
            f"tokens of {name}", clock, supervisor, lambda _, receiver: self._pull_page(receiver)
        )
        self.incomplete: dict[str, Failure] = {}
        """The lists that have broken off since they were last read to the end, by receiver."""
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
        self.incomplete.clear()
        self._make_due()

    def _make_due(self) -> None:
        party = self._parties.by_name[self._name]
        for receiver in [party.hub] if party.hub else party.providers:
            self.queues.of(receiver).catch_up([receiver])

    async def _pull_page(self, receiver: str) -> Reply:
        party = self._parties.by_name[self._name]
        if not self._parties.sends_drivers(party.id) or (endpoint := party.url("tokens")) is None:
            self.incomplete.clear()
            return DONE
        progress = self._progress.setdefault(receiver, _Progress())
        if progress.offset == 0:
            progress.begun_ms = self._clock.now_ms()
            if progress.from_ms is None:
                self._tokens.begin_comparison(party, receiver)
        reply = await self._client.call(
            party, "GET", progress.next_url or _page_url(endpoint, progress), None, receiver
        )
        if self._progress.get(receiver) is not progress:  # the party has registered again meanwhile
            return DONE
        if reply.problem is not None:
            return await self._after_problem(party, receiver, progress, reply)
        page = reply.data or []
        if not isinstance(page, list):
            return await self._after_problem(party, receiver, progress, _unreadable("its data is no list"))

        if page and reply.total_count is not None:
            progress.totals.add(reply.total_count)
        is_repeated = page == progress.last_page  # some platforms ignore the offset
        if not is_repeated:
            await self._take(party, page, progress)
        has_ended = reply.next_url is None and (not page or progress.has_links)
        if not (has_ended or is_repeated or progress.offset >= TOKENS_MAX):
            progress.has_links = reply.next_url is not None
            # Behind a proxy, links may name an inner host.
            may_follow = origin_of(reply.next_url or "") in party.origins
            progress.next_url = reply.next_url if may_follow else None
            self.queues.of(receiver).catch_up([receiver])
            return DONE
        total = min(progress.totals, default=reply.total_count or 0)
        if progress.offset < total:
            await self._end(party, receiver, progress, progress.from_the_start())
            return self._note_incomplete(receiver, f"its pages have {progress.offset:,} of {total:,} tokens")
        return await self._finish(party, receiver, progress, is_complete=has_ended or progress.has_all)

    async def _after_problem(self, party: Party, receiver: str, progress: _Progress, reply: Reply) -> Reply:
        """Handle a page that has failed. Unless the page lies beyond the list's end, the pull starts again."""
        has_no_page = reply.http_status in _NO_LIST
        if (has_no_page or reply.is_refusal) and progress.has_all and not progress.has_links:
            return await self._finish(party, receiver, progress, is_complete=True)
        await self._end(party, receiver, progress, progress.from_the_start())
        if progress.offset > 0:
            may_be_chance = receiver not in self.incomplete and not has_no_page
            refusal = self._note_incomplete(receiver, f"after {progress.offset:,} tokens: {reply.problem}")
            return reply if may_be_chance else refusal  # a failure is repeated within seconds, a refusal in minutes
        if has_no_page:
            return _unreadable(reply.problem) if party.tokens else DONE
        return reply

    async def _take(self, party: Party, page: list[object], progress: _Progress) -> None:
        for members in page:
            try:
                token = read(Token, members)
                await self._tokens.refresh(party, token)
                progress.owners.add(token.owner)
            except Refused as error:  # an invalid token, or another party's, must not hide the others
                if error.status is Status.INVALID:
                    progress.flaw = progress.flaw or str(error)
        progress.offset += len(page)
        progress.last_page = page

    async def _finish(self, party: Party, receiver: str, progress: _Progress, *, is_complete: bool) -> Reply:
        """End a pull that has reached its last page."""
        self.incomplete.pop(receiver, None)
        pulls = (progress.pulls_of_changes + 1) % _PULLS_PER_DAY
        following = _Progress(progress.begun_ms - _CLOCK_ERROR_MS if pulls else None, pulls_of_changes=pulls)
        is_certain = is_complete and progress.flaw is None and len(progress.totals) <= 1
        # Many providers push their tokens and list none, so a list speaks only for the providers that it has.
        owners = [owner for owner in sorted(progress.owners) if party.hub or owner == receiver]
        await self._end(party, receiver, progress, following, owners if is_certain else ())
        return DONE if progress.flaw is None else _unreadable(f"a token is invalid ({progress.flaw})")

    async def _end(
        self, party: Party, receiver: str, progress: _Progress, following: _Progress, owners: Sequence[str] = ()
    ) -> None:
        """Prepare the following pull. After a whole list, the unlisted tokens of ``owners`` become invalid."""
        if self._progress.get(receiver) is progress:
            self._progress[receiver] = following
        if progress.from_ms is None:
            await self._tokens.end_comparison(party, receiver, owners)

    def _note_incomplete(self, receiver: str, reason: str) -> Reply:
        former = self.incomplete.get(receiver) or Failure(reason, self._clock.now_ms(), 0)
        self.incomplete[receiver] = Failure(f"its list breaks off: {reason}", former.since_ms, former.attempts + 1)
        return _unreadable(reason)


def _unreadable(reason: str | None) -> Reply:
    """Return a refusal, which is shown among the party's problems."""
    return Reply(f"its list can't be read: {reason}", HTTPStatus.BAD_REQUEST)


def _page_url(endpoint: str, progress: _Progress) -> str:
    since = {} if progress.from_ms is None else {"date_from": time_text(progress.from_ms)}
    return f"{endpoint}?{urlencode({**since, 'offset': progress.offset, 'limit': _PAGE_SIZE})}"
