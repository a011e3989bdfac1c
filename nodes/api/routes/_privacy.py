"""``/v1/driver-data`` and ``/v1/erasures``: all that the network holds about one driver."""

import asyncio
from collections.abc import AsyncIterator, Awaitable, Callable
from functools import partial
from typing import Annotated, Any, TypeVar
from urllib.parse import urlencode

import orjson
from fastapi import APIRouter, Query, Response
from fastapi import Request as HttpRequest
from fastapi.responses import StreamingResponse
from pydantic import BaseModel, ValidationError

from nodes.api.documentation import problems, success
from nodes.api.middleware.caller import caller_of, check_token_for, driver_of
from nodes.api.request_handler import RequestHandler, read_headers
from nodes.api.routes._at_node import AskedNode, run_at
from nodes.api.routes._drivers import _authority, _ok, _operators_node
from nodes.api.schemas._privacy import DataPage, DriverData, ErasureAnswer, ErasureBody, NodeErasure
from nodes.api.schemas.fields import WHO_DRIVES, DriverId, NodeId, invalid
from nodes.domain._erasure import Json, card_digest
from nodes.drivers._blocks import erasure_subject
from nodes.drivers._notices import CARDS_MAX, Notices
from nodes.errors import PeerTimeout, PeerUnreachable
from nodes.node import Node
from nodes.requests.principal import Caller
from nodes.requests.request import CallApi, NodeState, Request
from nodes.responses.answer import Answer
from nodes.responses.problems import error_answer
from nodes.store._personal_data import EXPORTED

M = TypeVar("M", bound=BaseModel)
_Driver = Annotated[DriverId | None, Query(description=WHO_DRIVES)]
_OnlyNode = Annotated[NodeId | None, Query(alias="node", description="only this node's; default: all")]
_NUMBERED = ("bill", "station_event", "idempotency_key", "journal")
"""Tables whose keys are numbers."""
_CURSOR = rf"^(({'|'.join(_NUMBERED)})(:[0-9]{{1,18}})?|({'|'.join(each for each in EXPORTED if each not in _NUMBERED)})(:[ -~]+)?)$"
_KEEP_ALIVE_S = 2.0


def privacy_router(handler: RequestHandler) -> APIRouter:
    """Return the routes."""
    router = APIRouter(tags=["drivers"])
    _add_export(router, handler)
    _add_erasure(router, handler)
    return router


def _add_export(router: APIRouter, handler: RequestHandler) -> None:
    node, reading = handler.node, asyncio.Lock()

    async def own_page(driver_id: str, cursor: str) -> Answer:
        node.check_history()
        table, _, text = cursor.partition(":")
        after = int(text) if text and table in _NUMBERED else text or None
        async with reading:  # any driver may ask, and the journal has no index of drivers
            await node.actor.flushed()
            rows, key = await node.store.export_driver(driver_id, table, after, node.config.limits.history_step_rows)
        following = next(iter(EXPORTED[EXPORTED.index(table) + 1 :]), None) if key is None else f"{table}:{key}"
        return _ok({"table": table, "rows": rows, "next_cursor": following})

    async def data_of(node_id: str, driver_id: str, caller: Caller | None) -> Json | Answer:
        tables: dict[str, list[Json]] = {}
        cursor: str | None = EXPORTED[0]
        while cursor is not None:
            query = {"node": node_id, "driver_id": driver_id, "cursor": cursor}
            own = partial(own_page, driver_id, cursor)
            page = await _read(node, node_id, f"/v1/driver-data/pages?{urlencode(query)}", caller, DataPage, own)
            if isinstance(page, Answer):
                return page
            tables.setdefault(page.table, []).extend(page.rows)
            cursor = page.next_cursor
        return tables

    async def document(driver_id: str, node_ids: list[str], caller: Caller | None) -> AsyncIterator[bytes]:
        all_data = asyncio.gather(*(data_of(each, driver_id, caller) for each in node_ids))
        try:
            while (await asyncio.wait([all_data], timeout=_KEEP_ALIVE_S))[1]:
                yield b" "  # years of journal take longer than proxies wait in silence
        finally:
            all_data.cancel()
        found = dict(zip(node_ids, all_data.result(), strict=True))
        nodes = {node_id: data for node_id, data in found.items() if not isinstance(data, Answer)}
        missing = [_missing(node_id, data) for node_id, data in found.items() if isinstance(data, Answer)]
        yield orjson.dumps({"driver_id": driver_id, "at_ms": node.clock.now_ms(), "nodes": nodes, "missing": missing})

    @router.get(
        "/v1/driver-data",
        operation_id="exportDriver",
        summary="Export all data of a driver",
        responses=success(DriverData, point=False) | problems(forwarded=False),
    )
    async def export_driver(http: HttpRequest, driver_id: _Driver = None, asked: _OnlyNode = None) -> Response:
        """From all nodes of the caller's token. With years of history it takes a while."""
        if asked is not None:
            check_token_for(http, asked)
        caller = caller_of(http)
        body = document(_whose(http, driver_id), _node_ids(node, caller) if asked is None else [asked], caller)
        return StreamingResponse(body, media_type="application/json", headers={"Cache-Control": "no-store"})

    @router.get(
        "/v1/driver-data/pages",
        operation_id="exportDriverPage",
        summary="Export a part of a driver's data at one node",
        responses=success(DataPage, point=False) | problems(),
    )
    async def export_driver_page(
        http: HttpRequest,
        driver_id: _Driver = None,
        asked: AskedNode = None,
        cursor: Annotated[str, Query(max_length=200, pattern=_CURSOR, description="`next_cursor`")] = EXPORTED[0],
    ) -> Response:
        """`GET /v1/driver-data` joins these pages. One may be empty and still have a `next_cursor`."""
        whose = _whose(http, driver_id)
        return await run_at(handler, http, "exportDriverPage", asked, lambda: own_page(whose, cursor))


def _add_erasure(router: APIRouter, handler: RequestHandler) -> None:
    node = handler.node
    notices = Notices(node.drivers, handler.authenticator)

    async def own_state(driver_id: str) -> Answer:
        node.check_history()
        state = NodeErasure(node=node.id, state="not-asked")
        if (notice := node.drivers.erasure_of(driver_id)) is not None:
            state.done_ms, state.waits_for, state.stations = node.eraser.progress(notice)
            state.state = "done" if state.done_ms else "waiting" if state.waits_for else "working"
            state.asked_ms, state.asked_of = notice.at_ms, list(notice.nodes) or None
        await node.actor.flushed()
        return _ok({"is_done": state.state == "done", "nodes": [state.model_dump()]})

    async def state_of(node_id: str, driver_id: str, caller: Caller | None) -> NodeErasure:
        path = f"/v1/erasures?{urlencode({'node': node_id, 'driver_id': driver_id})}"
        told = await _read(node, node_id, path, caller, ErasureAnswer, lambda: own_state(driver_id))
        if isinstance(told, Answer):
            return NodeErasure(node=node_id, state="too-old" if _is_too_old(told) else "unreachable")
        return told.nodes[0].model_copy(update={"node": node_id})

    async def all_states(driver_id: str, caller: Caller | None) -> Answer:
        states = await asyncio.gather(*(state_of(each, driver_id, caller) for each in _node_ids(node, caller)))
        asked = [(each.asked_ms, each.asked_of) for each in states if each.asked_ms is not None]
        for state in states:
            last_ms = max((at_ms for at_ms, nodes in asked if nodes is None or state.node in nodes), default=None)
            if (
                last_ms is not None
                and (state.asked_ms or 0) < last_ms
                and state.state not in ("too-old", "unreachable")
            ):
                state.state, state.done_ms = "not-received", None
        is_done = all(each.state == "done" for each in states)
        return _ok({"is_done": is_done, "nodes": [each.model_dump() for each in states]})

    async def cards_at(node_id: str, driver_id: str, caller: Caller | None) -> list[str]:
        if node_id == node.id:
            return [card.id_tag for card in node.stations.registry.cards.values() if card.driver_id == driver_id]
        path = f"/v1/cards?{urlencode({'node': node_id, 'driver_id': driver_id})}"
        page = await _read(node, node_id, path, caller, _Cards, None)
        return [] if isinstance(page, Answer) else [each.id_tag for each in page.items if each.driver_id == driver_id]

    @router.post(
        "/v1/erasures",
        operation_id="eraseDriver",
        summary="Erase a driver",
        responses=success(ErasureAnswer, point=False) | problems(),
    )
    async def erase_driver(http: HttpRequest, body: ErasureBody, asked: AskedNode = None) -> Response:
        """At all nodes of the operator's token, in the background; one that is down does it when it is back. It can't be
        undone. Tokens, devices and cards stop working, reservations are cancelled, and a running charge is waited for. Bills
        keep their numbers and amounts under a pseudonym.
        """

        async def answer() -> Answer:
            authority, caller = _authority(handler, http), caller_of(http)
            # A card that only one node knows may have been refused at the stations of another.
            found = await asyncio.gather(*(cards_at(each, body.driver_id, caller) for each in _node_ids(node, caller)))
            cards = tuple(sorted({card_digest(each) for tags in found for each in tags}))[:CARDS_MAX]
            await node.drivers.deliver(
                notices.write(erasure_subject(body.driver_id), authority, is_blocked=False, cards=cards)
            )
            return await all_states(body.driver_id, caller)

        at = asked or _operators_node(handler, http)
        return await run_at(handler, http, "eraseDriver", at, answer, body.model_dump())

    @router.get(
        "/v1/erasures",
        operation_id="getErasure",
        summary="Read how far a driver's erasure is",
        responses=success(ErasureAnswer, point=False) | problems(),
    )
    async def get_erasure(
        http: HttpRequest,
        driver_id: Annotated[DriverId, Query()],
        asked: _OnlyNode = None,
    ) -> Response:
        """At all nodes of the operator's token. It is about the last erasure of that name."""
        if asked is not None or read_headers(http).forwarded_by is not None:
            return await run_at(handler, http, "getErasure", asked, lambda: own_state(driver_id))
        return await handler.run("getErasure", lambda: all_states(driver_id, caller_of(http)))


class _Card(BaseModel):
    id_tag: str
    driver_id: str


class _Cards(BaseModel):
    items: list[_Card]


def _whose(http: HttpRequest, named: str | None) -> str:
    if (driver_id := driver_of(http, named)) is None:
        raise invalid("query", "driver_id", "Field required", None)
    return driver_id


def _node_ids(node: Node, caller: Caller | None) -> list[str]:
    """Return the nodes that the caller's token is for."""
    wanted = None if caller is None else caller.principal.nodes
    known = [node.id, *(each.node_id for each in node.view.nodes.values() if each.state is not NodeState.REMOVED)]
    return sorted(known if wanted is None else wanted)


async def _read(
    node: Node,
    node_id: str,
    path: str,
    caller: Caller | None,
    kind: type[M],
    own: Callable[[], Awaitable[Answer]] | None,
) -> M | Answer:
    """Return what a node responds, or the problem instead. ``own`` answers for this one."""
    peer = node.view.nodes.get(node_id)
    if node_id == node.id and own is not None:
        answer = await node.catch_errors(own())
    elif peer is not None and peer.state in (NodeState.DEAD, NodeState.LEFT):
        answer = error_answer(PeerUnreachable(node_id, f"it is {peer.state} ({peer.reason})"))
    else:
        request = Request(node_id, CallApi("GET", path), timeout_ms=node.config.limits.list_ms, caller=caller)
        answer = await node.dispatcher.ask(request)
    try:
        return kind.model_validate_json(answer.body) if answer.status == 200 else answer
    except ValidationError:
        return error_answer(PeerTimeout(node_id, "its response doesn't match the request"))


def _is_too_old(answer: Answer) -> bool:
    return answer.status == 404 and not answer.body.count(b"unknown-node")


def _missing(node_id: str, answer: Answer) -> dict[str, Any]:
    problem = orjson.loads(answer.body)
    detail = "its version can't export drivers; upgrade it" if _is_too_old(answer) else str(problem.get("detail", ""))
    return {"node": node_id, "type": problem["type"], "detail": detail}
