"""Totals of bills per driver or per point, added up over the nodes of a network."""

from collections.abc import Sequence
from dataclasses import replace
from itertools import chain, groupby
from operator import attrgetter

from pydantic import TypeAdapter

from nodes.actors.node_actor import NodeActor
from nodes.cluster.fan_out import FanOut, Question, api_get
from nodes.domain.billing.bill import BillQuery
from nodes.domain.json_object import Json
from nodes.features.billing import queries
from nodes.features.billing.other_items import OtherItems
from nodes.ports import Store
from nodes.requests.principal import Caller
from nodes.responses.response import Response

TOTALS_MAX = 2_000
"""Maximum number of rows in a response of ``/v1/totals``: about 200 kB. A row is a driver or point in a currency."""

_ROWS = TypeAdapter(list[queries.Subtotal])
_KEY = attrgetter("id", "currency")
_FILTERS = ("from_ms", "until_ms", "driver_id", "driver_contains", "id_tag", "point_id", "site_id", "session_id")


async def read_totals(
    node_actor: NodeActor,
    store: Store,
    fan_out: FanOut,
    by: str,
    query: BillQuery,
    node_ids: Sequence[str],
    caller: Caller | None,
    at_partners: OtherItems,
) -> Response:
    """Return the given nodes' totals ``by`` driver or point. A single driver's totals include bills ``at_partners``.

    Each node returns its first rows in the order of ids, so the returned rows are exact even if there are more. Rows
    can't be ranked by size, because each node's largest rows need not be the largest of all.

    A driver's staff number comes from this node's contact, or else from a node that has bills of the driver.
    """
    staff_numbers = await store.read_long(queries.staff_numbers) if by == "driver" else {}

    def read_part(_node_id: str, body: Json) -> tuple[list[queries.Subtotal], bool]:
        for item in body["items"]:
            if staff_number := item.pop("staff_number", None):
                staff_numbers.setdefault(item["id"], str(staff_number))
        return _ROWS.validate_python(body["items"]), body["has_more"]

    async def own() -> tuple[list[queries.Subtotal], bool]:
        with node_actor.count_request():
            rows = await store.read_long(queries.sum_bills_by, f"{by}_id", query, TOTALS_MAX + 1)
            copies = await at_partners.bills(replace(query, is_current=True))
        for bill in copies:
            rows.append(queries.Subtotal(bill[f"{by}_id"], bill["currency"], 1, bill["energy_wh"], bill["incl_minor"]))
        return rows, False  # a row beyond ``TOTALS_MAX`` sets ``has_more`` below

    call = api_get("/v1/totals", by=by, **{name: getattr(query, name) for name in _FILTERS})
    question = Question(
        caller,
        own,
        call,
        read_part,
        is_slow=True,
        driver_id=query.driver_id,
    )
    gathered = await fan_out.gather(node_ids, question)
    parts = gathered.parts.values()
    rows = sorted(chain.from_iterable(rows for rows, _ in parts))
    items = [_added_up(list(same))._asdict() for _, same in groupby(rows, _KEY)]
    if by == "driver":
        for item in items:
            item["staff_number"] = staff_numbers.get(item["id"], "")
    has_more = len(items) > TOTALS_MAX or any(is_cut for _, is_cut in parts)
    return gathered.respond({"items": items[:TOTALS_MAX], "has_more": has_more})


def _added_up(rows: Sequence[queries.Subtotal]) -> queries.Subtotal:
    """Return the sum of rows that have the same id and currency."""
    return rows[0]._replace(
        charges=sum(row.charges for row in rows),
        energy_wh=sum(row.energy_wh for row in rows),
        incl_minor=sum(row.incl_minor for row in rows),
    )
