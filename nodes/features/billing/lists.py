"""Lists of bills and of charges: pages from a node or from several nodes, and all matching pages for an export."""

import asyncio
from collections.abc import AsyncIterator, Callable, Sequence
from dataclasses import astuple, dataclass, field, replace
from functools import partial
from operator import gt, lt
from typing import Any

import orjson

from nodes.actors.node_actor import NodeActor
from nodes.cluster.fan_out import FanOut, Gathered, Question, api_get
from nodes.domain.billing.bill import Bill, BillQuery, BillTotals, number_of
from nodes.domain.billing.charges import RUNNING_MS, ChargeQuery, ChargeTotals
from nodes.domain.ids import is_session_id, owner_of
from nodes.domain.json_object import Json
from nodes.features.billing import queries
from nodes.features.billing.other_items import OtherItems
from nodes.features.site_power.registry import SiteRegistry
from nodes.ports import Store
from nodes.requests.principal import Caller
from nodes.responses.record_json import record_json
from nodes.responses.response import Response

Position = tuple[int, str, int]
"""A bill's place in a list: time, node and number."""
_EXPORT_PAGE = 200
_EXPORT_PART = 20
"""Number of bills converted without a pause for other requests, which takes a few milliseconds."""
_ANY_NUMBER = 2**62
_FILTERS = (
    "from_ms",
    "until_ms",
    "driver_id",
    "driver_contains",
    "id_tag",
    "point_id",
    "site_id",
    "session_id",
    "limit",
)
_ChargePosition = tuple[int, str, int, str]
"""A charge's place in a list: time and node, then the bill's number, or 0 and the session's id."""
_ANY_SESSION = "~"
"""Placeholder for a session id that sorts after every real id."""


def bill_json(bill: Bill, replaced_by: str | None = None) -> Json:
    """Return a bill as JSON data."""
    json: Json = orjson.loads(orjson.dumps(bill))
    json["replaced_by"] = replaced_by
    return json


class NodeMissing(Exception):
    """Raised if a node didn't return its bills."""

    def __init__(self, node_id: str, response: Response) -> None:
        super().__init__(f"{node_id} did not return its bills: {response.body[:300].decode(errors='replace')}")
        self.node_id = node_id
        self.response = response


@dataclass(slots=True)
class Page:
    """A single node's part of a list."""

    items: list[Json] = field(default_factory=list)
    totals: Sequence[BillTotals | ChargeTotals] = ()
    has_more: bool = False
    missing: list[Json] = field(default_factory=list)
    """Partners that the node asked without getting a response."""

    def add(self, more: list[Json], place_of: Callable[[Json], Any], after: Any, query: BillQuery) -> None:
        """Merge further items into the page, up to the limit. ``after`` is the place of the cursor, if any."""
        is_later = gt if query.is_oldest_first else lt
        self.items += (item for item in more if after is None or is_later(place_of(item), after))
        self.items.sort(key=place_of, reverse=not query.is_oldest_first)
        self.has_more = self.has_more or len(self.items) > query.limit
        del self.items[query.limit :]


class BillLists:
    """Lists durable bills across nodes.

    A node knows only its own bills and its drivers' bills at partners, so other nodes are asked.
    """

    def __init__(self, node_actor: NodeActor, store: Store, fan_out: FanOut, at_partners: OtherItems) -> None:
        self._at_partners = at_partners
        self._node_actor = node_actor
        self._node_id = node_actor.config.node_id
        self._store = store
        self._fan_out = fan_out

    def nodes_of(self, query: BillQuery, caller: Caller | None, *, of_all: bool = False) -> list[str]:
        """Return the nodes to ask for a query that names no node.

        A query for a point, site or session goes to the owner. A query for a driver or card, or with ``of_all``, goes
        to all nodes. Any other query stays at this node.
        """
        owned = query.session_id or query.point_id or query.site_id
        if owned is not None and not self._at_partners.covers(owner_of(owned), query, caller):
            return [owner_of(owned)]
        is_personal = query.driver_id or query.driver_contains or query.id_tag
        return self._fan_out.nodes_of(caller) if of_all or is_personal else [self._node_id]

    async def page(
        self,
        query: BillQuery,
        node_ids: Sequence[str],
        caller: Caller | None = None,
        *,
        after: str | None = None,
        has_totals: bool = True,
    ) -> Response:
        """Return a page of the given nodes' bills.

        Lists unreachable nodes in ``missing``. If the only node asked fails, returns the node's error.
        """
        gathered = await self._fan_out.gather(node_ids, self._question(query, caller, after, has_totals))
        return _merged(gathered, query, partial(_cursor, query), position_of, has_totals=has_totals)

    async def all(self, query: BillQuery, node_ids: Sequence[str], caller: Caller | None) -> AsyncIterator[list[Json]]:
        """Yield all bills matching a filter, node by node, oldest first.

        Raises ``NodeMissing``; for a node that is unreachable from the start, before anything is yielded.
        """
        query = replace(query, limit=_EXPORT_PAGE, is_oldest_first=True)

        async def page_of(node_id: str, after: str | None) -> Page:
            page = await self._fan_out.ask(node_id, self._question(query, caller, after, False))
            if isinstance(page, Response):
                raise NodeMissing(node_id, page)
            return page

        node_ids = await self._fan_out.narrowed(node_ids, self._question(query, caller, None, False))
        firsts = [await page_of(node_id, None) for node_id in node_ids]
        for node_id, first in zip(node_ids, firsts, strict=True):
            page = first
            while page.items:
                for start in range(0, len(page.items), _EXPORT_PART):
                    yield page.items[start : start + _EXPORT_PART]
                    await asyncio.sleep(0)
                if not page.has_more:
                    break
                page = await page_of(node_id, _cursor(query, page.items[-1]))

    def _question(self, query: BillQuery, caller: Caller | None, after: str | None, has_totals: bool) -> Question[Page]:
        call = api_get(
            "/v1/bills",
            **{name: getattr(query, name) for name in _FILTERS},
            time="ended" if query.is_by_end else "issued",
            order="oldest" if query.is_oldest_first else "newest",
            current=query.is_current,
            totals=has_totals,
            cursor=after,
        )
        read = partial(_page_from, BillTotals, lambda item: position_of(_cursor(query, item))[1], query.driver_id)
        # A driver's list shall not wait long for a node that is away; the totals of a whole node may take seconds.
        return Question(
            caller, partial(self._own, query, after, has_totals), call, read, query.driver_id is None, query.driver_id
        )

    async def _own(self, query: BillQuery, after: str | None, has_totals: bool) -> Page:
        if position := after and position_of(after):
            at_ms, of_node, number = position
            query = replace(
                query, after=(at_ms, number if of_node == self._node_id else _ANY_NUMBER * (self._node_id < of_node))
            )
        with self._node_actor.count_request():
            is_lookup = query.number is not None or query.session_id is not None
            read = self._store.read if is_lookup else self._store.read_long
            found = await read(queries.list_bills, replace(query, limit=query.limit + 1))
            totals = await self._store.read_long(queries.sum_bills, query) if has_totals else []
        page = Page([bill_json(*row) for row in found[: query.limit]], totals, len(found) > query.limit)
        if copies := await self._at_partners.bills(query):
            page.add(copies, lambda item: position_of(_cursor(query, item)), position, query)
            page.totals = [*totals, *map(_totals_of_bill, copies)]
        return page


def _totals_of_bill(bill: Json) -> BillTotals:
    is_credit = bill["credits"] is not None
    amounts = (bill[name] for name in ("energy_wh", "excl_minor", "incl_minor"))
    return BillTotals(bill["currency"], not is_credit, is_credit, *amounts)


def _totals_of_charge(charge: Json) -> ChargeTotals:
    is_unbilled = charge["bill_id"] is None
    cost_minor = charge["cost_minor"]
    return ChargeTotals(charge["currency"], 1, charge["energy_wh"], cost_minor, is_unbilled, is_unbilled * cost_minor)


def position_of(cursor: str) -> Position:
    """Return the place in a list encoded in a cursor."""
    at_ms, _, bill_id = cursor.partition("_")
    node_id, _, number = bill_id.partition(".b")
    return int(at_ms), node_id, int(number)


def _cursor(query: BillQuery, item: Json) -> str:
    at_ms = item["ended_ms" if query.is_by_end else "issued_ms"]
    return f"{at_ms:d}_{owner_of(item['id'])}.b{item['number']:d}"


def _page_from(
    totals: type[BillTotals | ChargeTotals],
    node_of: Callable[[Json], str],
    driver_id: str | None,
    node_id: str,
    body: Json,
) -> Page | None:
    """Parse another node's page.

    Returns None unless every item belongs to the requested driver, and comes from or through the responding node.
    """
    for item in body["items"]:
        if node_id not in (node_of(item), item.get("via")) or driver_id not in (None, item["driver_id"]):
            return None
    sums = [totals(*map(row.__getitem__, totals.__match_args__)) for row in body["totals"] or ()]
    return Page(body["items"], sums, body["next_cursor"] is not None, body.get("missing", []))


def _merged(
    gathered: Gathered[Page],
    query: BillQuery,
    cursor_of: Callable[[Json], str],
    place_of: Callable[[str], tuple[object, ...]],
    *,
    has_totals: bool,
) -> Response:
    """Merge the pages of several nodes into a single page. ``place_of`` orders the items' cursors."""
    pages = gathered.parts.values()
    items = [item for page in pages for item in page.items]
    items.sort(key=lambda item: place_of(cursor_of(item)), reverse=not query.is_oldest_first)
    has_more = len(items) > query.limit or any(page.has_more for page in pages)
    del items[query.limit :]
    return gathered.respond(
        {
            "items": items,
            "next_cursor": cursor_of(items[-1]) if has_more and items else None,
            "totals": added([row for page in pages for row in page.totals]) if has_totals else None,
        },
        (missing_node for page in pages for missing_node in page.missing),
    )


def added(totals: Sequence[BillTotals | ChargeTotals]) -> list[Json]:
    """Add up totals of the same kind by currency."""
    by_currency: dict[str, list[tuple[int, ...]]] = {}
    for total in totals:
        by_currency.setdefault(total.currency, []).append(astuple(total)[1:])
    return [
        record_json(type(totals[0])(currency, *map(sum, zip(*rows, strict=True))))
        for currency, rows in sorted(by_currency.items())
    ]


class ChargeLists:
    """Lists durable charges across nodes.

    A node knows only its own charges and its drivers' charges at partners, so other nodes are asked.
    """

    def __init__(
        self, node_actor: NodeActor, store: Store, sites: SiteRegistry, fan_out: FanOut, at_partners: OtherItems
    ) -> None:
        self._at_partners = at_partners
        self._node_actor = node_actor
        self._node_id = node_actor.config.node_id
        self._store = store
        self._sites = sites
        self._fan_out = fan_out

    async def page(
        self, query: ChargeQuery, node_ids: Sequence[str], caller: Caller | None, cursor: str | None = None
    ) -> Response:
        """Return a page of the given nodes' charges.

        Lists unreachable nodes in ``missing``. If the only node asked fails, returns the node's error.
        """
        bills = query.bills
        filters = {name: getattr(bills, name) for name in _FILTERS}
        call = api_get("/v1/charges", **filters, running=query.is_running, totals=query.has_totals, cursor=cursor)
        read = partial(
            _page_from, ChargeTotals, lambda item: _charge_position(_charge_cursor(item))[1], bills.driver_id
        )
        question = Question(
            caller,
            partial(self._own, query, cursor),
            call,
            read,
            is_slow=bills.driver_id is None,
            driver_id=bills.driver_id,
        )
        gathered = await self._fan_out.gather(node_ids, question)
        return _merged(gathered, bills, _charge_cursor, _charge_position, has_totals=query.has_totals)

    async def _own(self, query: ChargeQuery, cursor: str | None) -> Page:
        bills = replace(query.bills, limit=query.bills.limit + 1)
        after_session = None
        if cursor is not None:
            at_ms, node_id, number, session_id = _charge_position(cursor)
            if node_id != self._node_id:  # of this millisecond, all of ours follow or none
                number = _ANY_NUMBER if self._node_id < node_id else 0
                session_id = ""
            bills = replace(bills, after=(at_ms, number))
            after_session = (at_ms, _ANY_SESSION if number else session_id)
        site = None if bills.site_id is None else self._sites.get(bills.site_id)
        site_points = () if site is None else tuple(point.point_id for point in site.points)
        with self._node_actor.count_request():
            charges, totals = await self._store.read_long(
                queries.list_charges, replace(query, bills=bills, site_points=site_points, after_session=after_session)
            )
        page = Page(orjson.loads(orjson.dumps(charges)), totals)
        more, page.missing = await self._at_partners.charges(query)
        if more:
            after = cursor and _charge_position(cursor)
            page.add(more, lambda item: _charge_position(_charge_cursor(item)), after, query.bills)
            page.totals = [*totals, *map(_totals_of_charge, more)]
        return page


def _charge_cursor(item: Json) -> str:
    at_ms = RUNNING_MS + item["started_ms"] if item["ended_ms"] is None else item["ended_ms"]
    return f"{at_ms}_{item['bill_id'] or item['id']}"


def _charge_position(cursor: str) -> _ChargePosition:
    at_ms, _, name = cursor.partition("_")
    number, session_id = (0, name) if is_session_id(name) else (number_of(name), "")
    return int(at_ms), owner_of(name), number, session_id
