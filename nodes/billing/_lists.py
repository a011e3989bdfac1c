"""Lists of bills: pages of one node or of several, and all pages of a filter for an export."""

import asyncio
from collections.abc import AsyncIterator, Awaitable, Callable, Sequence
from dataclasses import astuple, dataclass, field, replace
from urllib.parse import urlencode

import orjson

from nodes.actors.node_actor import NodeActor
from nodes.cluster.gossip.view import View
from nodes.domain._charges import ChargeTotals
from nodes.domain.bill import Bill, BillQuery, BillTotals
from nodes.domain.ids import owner_of
from nodes.errors import NodeBusy, PeerTimeout, RequestError
from nodes.ports import Store
from nodes.requests.principal import Caller
from nodes.requests.request import Ask, CallApi, NodeState, Request
from nodes.responses.answer import Answer
from nodes.responses.problems import error_answer
from nodes.responses.record_json import Json, record_json

Position = tuple[int, str, int]
"""A bill's place in a list: its time, node and number."""
_EXPORT_PAGE = 200
_EXPORT_PART = 20
"""Bills that are converted without a pause for other requests: a few milliseconds."""
ANY_NUMBER = 2**62
FILTERS = ("from_ms", "until_ms", "driver_id", "driver_contains", "id_tag", "point_id", "site_id", "session_id")


def bill_json(bill: Bill, replaced_by: str | None = None) -> Json:
    """Return a bill as JSON data."""
    json: Json = orjson.loads(orjson.dumps(bill))
    json["replaced_by"] = replaced_by
    return json


class NodeMissing(Exception):
    """A node didn't return its bills."""

    def __init__(self, node_id: str, answer: Answer) -> None:
        super().__init__(f"{node_id} did not return its bills: {answer.body[:300].decode(errors='replace')}")
        self.node_id = node_id
        self.answer = answer


@dataclass(slots=True)
class Page:
    """One node's part of a list."""

    items: list[Json] = field(default_factory=list)
    totals: Sequence[BillTotals | ChargeTotals] = ()
    has_more: bool = False


class BillLists:
    """Reads durable bills. Only a node knows its own, so others are asked."""

    def __init__(self, node_actor: NodeActor, store: Store, view: View, ask: Ask) -> None:
        self._node_actor = node_actor
        self._node_id = node_actor.config.node_id
        self._limits = node_actor.config.limits
        self._store = store
        self._view = view
        self._ask = ask
        self._in_flight = 0

    def nodes_of(self, query: BillQuery, caller: Caller | None, *, of_all: bool = False) -> list[str]:
        """Return the nodes that a query concerns, unless it names one: the owner of its point, site or session; all, for a
        driver or card, or with ``of_all``; else this one.
        """
        if (owned := query.session_id or query.point_id or query.site_id) is not None:
            return [owner_of(owned)]
        if not (of_all or query.driver_id or query.driver_contains or query.id_tag):
            return [self._node_id]
        known = [each.node_id for each in self._view.nodes.values() if each.state is not NodeState.REMOVED]
        permitted = None if caller is None else caller.principal.nodes
        return [each for each in sorted({self._node_id, *known}) if permitted is None or each in permitted]

    async def page(
        self,
        query: BillQuery,
        node_ids: Sequence[str],
        caller: Caller | None = None,
        *,
        after: Position | None = None,
        has_totals: bool = True,
    ) -> Answer:
        """Return a page of these nodes' bills. It names those that are missing; if that is the only one, its problem."""
        pages, missing = await self.from_nodes(
            node_ids, lambda node_id: self._page_of(node_id, query, caller, after, has_totals)
        )
        if missing and len(node_ids) == 1:
            return missing[node_ids[0]]
        items = [item for page in pages.values() for item in page.items]
        items.sort(key=lambda item: _position(query, item), reverse=not query.is_oldest_first)
        has_more = len(items) > query.limit or any(page.has_more for page in pages.values())
        del items[query.limit :]
        body = {
            "items": items,
            "next_cursor": _cursor(_position(query, items[-1])) if has_more and items else None,
            "totals": added([each for page in pages.values() for each in page.totals]) if has_totals else None,
            "nodes": sorted(pages),
            "missing": missing_json(missing),
        }
        return Answer(200, orjson.dumps(body))

    async def from_nodes(
        self, node_ids: Sequence[str], page_of: Callable[[str], Awaitable[Page]]
    ) -> tuple[dict[str, Page], dict[str, Answer]]:
        """Return the pages of these nodes, and the problems of those that are missing."""
        if self._in_flight >= self._limits.lists_max:
            raise NodeBusy(f"{self._in_flight} lists of bills are in progress")
        pages: dict[str, Page] = {}
        missing: dict[str, Answer] = {}
        at_once = asyncio.Semaphore(self._limits.list_peers_at_once)

        async def read(node_id: str) -> None:
            try:
                async with at_once:
                    pages[node_id] = await page_of(node_id)
            except NodeMissing as error:
                missing[node_id] = error.answer
            except RequestError as error:  # of this node, which is missing like any other
                missing[node_id] = error_answer(error)

        self._in_flight += 1
        try:
            await asyncio.gather(*map(read, node_ids))
        finally:
            self._in_flight -= 1
        return pages, missing

    async def all(self, query: BillQuery, node_ids: Sequence[str], caller: Caller | None) -> AsyncIterator[list[Json]]:
        """Yield all bills of a filter, node by node, oldest first. Raises ``NodeMissing``: for a node that is away, before
        anything is yielded.
        """
        query = replace(query, limit=_EXPORT_PAGE, is_oldest_first=True)
        firsts = [await self._page_of(node_id, query, caller, None, False) for node_id in node_ids]
        for node_id, first in zip(node_ids, firsts, strict=True):
            page = first
            while page.items:
                for start in range(0, len(page.items), _EXPORT_PART):
                    yield page.items[start : start + _EXPORT_PART]
                    await asyncio.sleep(0)
                if not page.has_more:
                    break
                page = await self._page_of(node_id, query, caller, _position(query, page.items[-1]), False)

    async def _page_of(
        self, node_id: str, query: BillQuery, caller: Caller | None, after: Position | None, has_totals: bool
    ) -> Page:
        if node_id != self._node_id:
            return await self._ask_for(node_id, query, caller, after, has_totals)
        if caller is not None:
            caller.principal.check_node(node_id)
        if after is not None:
            at_ms, of_node, number = after
            query = replace(query, after=(at_ms, number if of_node == node_id else ANY_NUMBER * (node_id < of_node)))
        with self._node_actor.count_request():
            found = await self._store.list_bills(replace(query, limit=query.limit + 1))
            totals = await self._store.sum_bills(query) if has_totals else []
        return Page([bill_json(*each) for each in found[: query.limit]], totals, len(found) > query.limit)

    async def _ask_for(
        self, node_id: str, query: BillQuery, caller: Caller | None, after: Position | None, has_totals: bool
    ) -> Page:
        parameters = {name: getattr(query, name) for name in FILTERS} | {
            "node": node_id,
            "time": "ended" if query.is_by_end else "issued",
            "order": "oldest" if query.is_oldest_first else "newest",
            "current": query.is_current,
            "totals": has_totals,
            "limit": query.limit,
            "cursor": None if after is None else _cursor(after),
        }
        path = "/v1/bills?" + urlencode({name: value for name, value in parameters.items() if value is not None})
        # A driver's list shall not wait long for a node that is away; the totals of a whole node may take seconds.
        timeout_ms = None if query.driver_id is None else self._limits.list_ms
        answer = await self._ask(Request(node_id, CallApi("GET", path), timeout_ms=timeout_ms, caller=caller))
        if answer.status != 200:
            raise NodeMissing(node_id, answer)
        try:
            body = orjson.loads(answer.body)
            totals = [BillTotals(*map(each.__getitem__, BillTotals.__match_args__)) for each in body["totals"] or ()]
            if all(_is_of(item, node_id, query) for item in body["items"]):
                return Page(body["items"], totals, body["next_cursor"] is not None)
        except (KeyError, TypeError, AttributeError):
            pass
        raise NodeMissing(node_id, error_answer(PeerTimeout(node_id, "its response doesn't match the request")))


def position_of(cursor: str) -> Position:
    """Return the place that a cursor stands for."""
    at_ms, _, bill_id = cursor.partition("_")
    node_id, _, number = bill_id.partition(".b")
    return int(at_ms), node_id, int(number)


def _cursor(position: Position) -> str:
    return "{}_{}.b{}".format(*position)


def _position(query: BillQuery, item: Json) -> Position:
    return item["ended_ms" if query.is_by_end else "issued_ms"], owner_of(item["id"]), item["number"]


def _is_of(item: Json, node_id: str, query: BillQuery) -> bool:
    at_ms, owner, number = _position(query, item)
    return owner == node_id and type(at_ms) is type(number) is int and query.driver_id in (None, item["driver_id"])


def missing_json(missing: dict[str, Answer]) -> list[Json]:
    """Return what a list says about the nodes that it lacks."""
    problems = {node_id: orjson.loads(answer.body) for node_id, answer in sorted(missing.items())}
    return [
        {"node": node_id, "type": problem.get("type"), "detail": str(problem.get("detail", ""))}
        for node_id, problem in problems.items()
    ]


def added(totals: Sequence[BillTotals | ChargeTotals]) -> list[Json]:
    """Return the sums by currency of totals of one kind."""
    by_currency: dict[str, list[tuple[int, ...]]] = {}
    for each in totals:
        by_currency.setdefault(each.currency, []).append(astuple(each)[1:])
    return [
        record_json(type(totals[0])(currency, *map(sum, zip(*rows, strict=True))))
        for currency, rows in sorted(by_currency.items())
    ]
