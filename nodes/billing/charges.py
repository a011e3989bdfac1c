"""The list of charges, of one node or of several."""

from collections.abc import Sequence
from dataclasses import replace
from functools import partial

import orjson

from nodes.actors.node_actor import NodeActor
from nodes.billing import queries
from nodes.billing.lists import (
    ANY_NUMBER,
    FILTERS,
    Page,
    merged,
    page_from,
)
from nodes.cluster.fan_out import FanOut, Question, api_get
from nodes.domain.billing.bill import number_of
from nodes.domain.billing.charges import RUNNING_MS, ChargeQuery, ChargeTotals
from nodes.domain.ids import is_session_id, owner_of
from nodes.ports import Store
from nodes.requests.principal import Caller
from nodes.responses.answer import Answer
from nodes.responses.record_json import Json
from nodes.sites.registry import SiteRegistry

_Position = tuple[int, str, int, str]
"""A charge's place in a list: its time and node, then its bill's number, or 0 and its session's id."""
_ANY_SESSION = "~"
"""Sorts after every id."""


class ChargeLists:
    """Reads durable charges. Only a node knows its own, so others are asked."""

    def __init__(self, node_actor: NodeActor, store: Store, sites: SiteRegistry, fan_out: FanOut) -> None:
        self._node_actor = node_actor
        self._node_id = node_actor.config.node_id
        self._store = store
        self._sites = sites
        self._fan_out = fan_out

    async def page(
        self, query: ChargeQuery, node_ids: Sequence[str], caller: Caller | None, cursor: str | None = None
    ) -> Answer:
        """Return a page of these nodes' charges. It names those that are missing; if that is the only one, its problem."""
        bills = query.bills
        filters = {name: getattr(bills, name) for name in FILTERS}
        call = api_get("/v1/charges", **filters, running=query.is_running, totals=query.has_totals, cursor=cursor)
        read = partial(page_from, ChargeTotals, lambda item: _position(_cursor(item))[1], bills.driver_id)
        question = Question(caller, partial(self._own, query, cursor), call, read, is_slow=bills.driver_id is None)
        gathered = await self._fan_out.gather(node_ids, question)
        return merged(gathered, bills, _cursor, _position, has_totals=query.has_totals)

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
            charges, totals = await self._store.read_long(
                queries.list_charges, replace(query, bills=bills, site_points=site_points, after_session=after_session)
            )
        return Page(orjson.loads(orjson.dumps(charges)), totals)


def _cursor(item: Json) -> str:
    at_ms = RUNNING_MS + item["started_ms"] if item["ended_ms"] is None else item["ended_ms"]
    return f"{at_ms}_{item['bill_id'] or item['id']}"


def _position(cursor: str) -> _Position:
    at_ms, _, name = cursor.partition("_")
    number, session_id = (0, name) if is_session_id(name) else (number_of(name), "")
    return int(at_ms), owner_of(name), number, session_id
