"""The list of charges, of one node or of several."""

from collections.abc import Sequence
from dataclasses import replace
from urllib.parse import urlencode

import orjson

from nodes.actors.node_actor import NodeActor
from nodes.billing._lists import ANY_NUMBER, FILTERS, BillLists, NodeMissing, Page, added, missing_json
from nodes.domain._charges import RUNNING_MS, ChargeQuery, ChargeTotals
from nodes.domain.bill import number_of
from nodes.domain.ids import is_session_id, owner_of
from nodes.errors import PeerTimeout
from nodes.ports import Store
from nodes.power._registry import SiteRegistry
from nodes.requests.principal import Caller
from nodes.requests.request import Ask, CallApi, Request
from nodes.responses.answer import Answer
from nodes.responses.problems import error_answer
from nodes.responses.record_json import Json

_Position = tuple[int, str, int, str]
"""A charge's place in a list: its time and node, then its bill's number, or 0 and its session's id."""
_ANY_SESSION = "~"
"""Sorts after every id."""


class ChargeLists:
    """Reads durable charges. Only a node knows its own, so others are asked."""

    def __init__(self, node_actor: NodeActor, store: Store, sites: SiteRegistry, bills: BillLists, ask: Ask) -> None:
        self._node_actor = node_actor
        self._node_id = node_actor.config.node_id
        self._store = store
        self._sites = sites
        self._bills = bills
        self._ask = ask

    async def page(
        self, query: ChargeQuery, node_ids: Sequence[str], caller: Caller | None, cursor: str | None = None
    ) -> Answer:
        """Return a page of these nodes' charges. It names those that are missing; if that is the only one, its problem."""

        async def read(node_id: str) -> Page:
            if node_id != self._node_id:
                return await self._ask_for(node_id, query, caller, cursor)
            if caller is not None:
                caller.principal.check_node(node_id)
            return await self._own(query, cursor)

        pages, missing = await self._bills.from_nodes(node_ids, read)
        if missing and len(node_ids) == 1:
            return missing[node_ids[0]]
        items = [item for page in pages.values() for item in page.items]
        items.sort(key=lambda item: _position(_cursor(item)), reverse=True)
        has_more = len(items) > query.bills.limit or any(page.has_more for page in pages.values())
        del items[query.bills.limit :]
        body = {
            "items": items,
            "next_cursor": _cursor(items[-1]) if has_more and items else None,
            "totals": added([each for page in pages.values() for each in page.totals]) if query.has_totals else None,
            "nodes": sorted(pages),
            "missing": missing_json(missing),
        }
        return Answer(200, orjson.dumps(body))

    async def _own(self, query: ChargeQuery, cursor: str | None) -> Page:
        bills, after_session = replace(query.bills, limit=query.bills.limit + 1), None
        if cursor is not None:
            at_ms, node_id, number, session_id = _position(cursor)
            if node_id != self._node_id:  # of this millisecond, all of ours follow or none
                number, session_id = (ANY_NUMBER if self._node_id < node_id else 0), ""
            bills, after_session = (
                replace(bills, after=(at_ms, number)),
                (at_ms, _ANY_SESSION if number else session_id),
            )
        site = None if bills.site_id is None else self._sites.get(bills.site_id)
        site_points = () if site is None else tuple(each.point_id for each in site.points)
        with self._node_actor.count_request():
            charges, totals = await self._store.list_charges(
                replace(query, bills=bills, site_points=site_points, after_session=after_session)
            )
        return Page(orjson.loads(orjson.dumps(charges)), totals)

    async def _ask_for(self, node_id: str, query: ChargeQuery, caller: Caller | None, cursor: str | None) -> Page:
        parameters = {name: getattr(query.bills, name) for name in (*FILTERS, "limit")}
        parameters |= {"node": node_id, "running": query.is_running, "totals": query.has_totals, "cursor": cursor}
        path = "/v1/charges?" + urlencode({name: value for name, value in parameters.items() if value is not None})
        # A driver's list shall not wait long for a node that is away.
        timeout_ms = None if query.bills.driver_id is None else self._node_actor.config.limits.list_ms
        answer = await self._ask(Request(node_id, CallApi("GET", path), timeout_ms=timeout_ms, caller=caller))
        if answer.status != 200:
            raise NodeMissing(node_id, answer)
        try:
            body = orjson.loads(answer.body)
            totals = [
                ChargeTotals(*map(each.__getitem__, ChargeTotals.__match_args__)) for each in body["totals"] or ()
            ]
            if all(_is_of(item, node_id, query.bills.driver_id) for item in body["items"]):
                return Page(body["items"], totals, body["next_cursor"] is not None)
        except (KeyError, TypeError, ValueError, AttributeError):
            pass
        raise NodeMissing(node_id, error_answer(PeerTimeout(node_id, "its response doesn't match the request")))


def _cursor(item: Json) -> str:
    at_ms = RUNNING_MS + item["started_ms"] if item["ended_ms"] is None else item["ended_ms"]
    return f"{at_ms}_{item['bill_id'] or item['id']}"


def _position(cursor: str) -> _Position:
    at_ms, _, name = cursor.partition("_")
    number, session_id = (0, name) if is_session_id(name) else (number_of(name), "")
    return int(at_ms), owner_of(name), number, session_id


def _is_of(item: Json, node_id: str, driver_id: str | None) -> bool:
    return _position(_cursor(item))[1] == node_id and driver_id in (None, item["driver_id"])
