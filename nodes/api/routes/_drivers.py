"""``/v1/drivers``, and their invitations, devices and blocks."""

from dataclasses import replace
from itertools import islice
from typing import Annotated, Any

import orjson
from fastapi import APIRouter, Path, Query, Response
from fastapi import Request as HttpRequest

from nodes.api._driver_list import all_drivers, device_json, own_drivers
from nodes.api.documentation import problems, success
from nodes.api.middleware.caller import asked_hosts, asked_prefix, caller_of, check_node, coordinator_of, is_tls
from nodes.api.request_handler import RequestHandler, read_headers
from nodes.api.routes._at_node import AskedNode, run_at
from nodes.api.routes.sign_in import _with_cookie
from nodes.api.schemas._drivers import (
    BlockBody,
    DriverList,
    InvitationAnswer,
    InvitationBody,
    NoticeAnswer,
    NoticesBody,
    OpeningAnswer,
    OpeningBody,
    ReceiptAnswer,
)
from nodes.api.schemas.fields import DriverId, NodeId
from nodes.auth._grants import Authority
from nodes.domain._drivers import DriverQuery
from nodes.domain.ids import is_node_id
from nodes.drivers._blocks import NOTICES_PATH, device_subject, driver_subject
from nodes.drivers._invitations import Invitations
from nodes.drivers._notices import NoticePage, Notices
from nodes.errors import InvitationInvalid
from nodes.requests.request import CallApi, Request
from nodes.responses.answer import Answer
from nodes.responses.problem_types import PROBLEM_TYPES
from nodes.responses.problems import problem

_DevicePath = Annotated[
    str,
    Path(alias="id", max_length=100, pattern=r"^[a-z0-9-]+\.[0-9a-f]{32}$", examples=[f"server1.{'9f86d081' * 4}"]),
]
_SIMILAR_MAX = 20
_NOTICES_PAGE = 500


def drivers_router(handler: RequestHandler) -> APIRouter:
    """Return the routes."""
    router = APIRouter(tags=["drivers"])
    node = handler.node
    invitations = Invitations(node.actor, node.clock, node.drivers, handler.authenticator)
    notices = Notices(node.drivers, handler.authenticator)
    _add_list_and_inviting(router, handler, invitations)
    _add_opening(router, handler, invitations)
    _add_blocking(router, handler, invitations, notices)
    _add_passing_on(router, handler, notices)
    return router


def _add_list_and_inviting(router: APIRouter, handler: RequestHandler, invitations: Invitations) -> None:
    node, limits = handler.node, handler.node.config.limits

    @router.get(
        "/v1/drivers",
        operation_id="listDrivers",
        summary="List the drivers, with their devices",
        responses=success(DriverList, point=False) | problems(),
    )
    async def list_drivers(
        http: HttpRequest,
        q: Annotated[str | None, Query(max_length=100, description="only names that contain this")] = None,
        like: Annotated[DriverId | None, Query(description="only names that equal this")] = None,
        asked: Annotated[NodeId | None, Query(alias="node", description="only this node's; default: all")] = None,
        cursor: Annotated[DriverId | None, Query(description="`next_cursor` of the previous page")] = None,
        limit: Annotated[int, Query(ge=1, le=limits.page_size_max)] = limits.page_size,
    ) -> Response:
        """Names are sorted and compared without case and accents: `marcia` finds `Márcia`."""
        query = DriverQuery(limit, q, like, cursor)
        is_of_all = asked is None and read_headers(http).forwarded_by is None

        async def answer() -> Answer:
            if not is_of_all:
                return _ok(await own_drivers(node, invitations, query))
            return _ok(await all_drivers(node, invitations, query, caller_of(http)))

        return await run_at(handler, http, "listDrivers", asked, answer, is_public=is_of_all)

    @router.post(
        "/v1/invitations",
        operation_id="inviteDriver",
        summary="Invite a driver by a link that works once",
        responses=success(InvitationAnswer, point=False) | problems("similar-name", "driver-blocked"),
    )
    async def invite_driver(http: HttpRequest, body: InvitationBody, asked: AskedNode = None) -> Response:
        """The link can be used for 7 days. It signs one device in for 180 days, at the nodes that the operator's token is
        for. `similar-name` lists the known names as `similar`: send one of them, or `is_new`.
        """
        caller, page_url = caller_of(http), body.page_url or _own_page(http)

        async def answer() -> Answer:
            authority = _authority(handler, http)
            if not body.is_new:
                page = await all_drivers(node, invitations, DriverQuery(_SIMILAR_MAX, like=body.driver_id), caller)
                if (similar := [each["id"] for each in page["items"]]) and body.driver_id not in similar:
                    detail = f"there is a driver {similar[0]}; invite that one, or say that {body.driver_id} is new"
                    return problem(PROBLEM_TYPES["similar-name"], detail, similar=similar)
            by = None if caller is None else caller.principal
            invitation, code = await invitations.create(body.driver_id, by, authority)
            url, nodes = f"{page_url}#/invite/{code}", None if by is None or by.nodes is None else sorted(by.nodes)
            link = {"driver_id": body.driver_id, "url": url, "qr": _qr_code(url), "nodes": nodes}
            return _ok(device_json(node.id, invitation) | link)

        forwarded = body.model_dump() | {"page_url": page_url}
        response = await run_at(
            handler, http, "inviteDriver", asked or _operators_node(handler, http), answer, forwarded
        )
        response.headers["Cache-Control"] = "no-store"
        return response


def _add_opening(router: APIRouter, handler: RequestHandler, invitations: Invitations) -> None:
    node = handler.node

    @router.post(
        "/v1/invitations/open",
        operation_id="openInvitation",
        summary="Read an invitation, or sign in with it",
        responses=success(OpeningAnswer, point=False)
        | problems("invitation-invalid", "invitation-used", "driver-blocked"),
    )
    async def open_invitation(http: HttpRequest, body: OpeningBody) -> Response:
        """With `accept`, the response sets the cookie of `POST /v1/session`. The node that has the invitation must be up."""
        home, token, left_s = body.code.partition(".")[0], "", 0

        async def answer() -> Answer:
            nonlocal token, left_s
            if home != node.id and (not is_node_id(home) or home not in node.view.nodes):
                raise InvitationInvalid("this link is incomplete, or of another network")
            if home == node.id:
                node.check_history()
                found = await _open(invitations, body) | {"authentication": handler.authenticator is not None}
            else:
                request = Request(home, CallApi("POST", "/v1/invitations/open", body.model_dump()))
                told = await node.handle(request, forwarded_by=read_headers(http).forwarded_by)
                if told.status != 200:
                    return told
                found = orjson.loads(told.body)
            # Only the node that sets the cookie gets the token in the body, where a page's scripts could read it.
            if coordinator_of(http) is None:
                token = str(found.pop("token", None) or "")
            if token and handler.authenticator is not None:
                expires_ms = handler.authenticator.principal(token).expires_ms or 0
                left_s = (expires_ms - node.clock.now_ms()) // 1000
            return _ok(found)

        response = await handler.run("openInvitation", answer)
        if left_s > 0:
            response.headers["Set-Cookie"] = _with_cookie(http, token, left_s).headers["Set-Cookie"]
        response.headers["Cache-Control"] = "no-store"
        return response


def _add_blocking(router: APIRouter, handler: RequestHandler, invitations: Invitations, notices: Notices) -> None:
    node = handler.node

    @router.delete(
        "/v1/devices/{id}",
        operation_id="signOutDevice",
        summary="Sign a device out, or withdraw its invitation",
        responses=success(NoticeAnswer, point=False) | problems("unknown-device"),
    )
    async def sign_out_device(http: HttpRequest, device_id: _DevicePath, asked: AskedNode = None) -> Response:
        """At all nodes of the operator's token. Its event streams end within a second."""
        home, _, invitation_id = device_id.partition(".")

        async def answer() -> Answer:
            # Only its own node can tell that there is none, and a lost phone must be signed out while that is down.
            if home == node.id and invitations.find(invitation_id) is None:
                return problem(PROBLEM_TYPES["unknown-device"], f"{home} has no such device or invitation")
            notice = notices.write(device_subject(invitation_id), _authority(handler, http), is_blocked=True)
            return _ok({"pending": await node.drivers.deliver(notice)})

        return await run_at(handler, http, "signOutDevice", asked or _operators_node(handler, http), answer)

    @router.post(
        "/v1/blocks",
        operation_id="blockDriver",
        summary="Block a driver, or end a block",
        responses=success(NoticeAnswer, point=False) | problems(),
    )
    async def block_driver(http: HttpRequest, body: BlockBody, asked: AskedNode = None) -> Response:
        """At all nodes of the operator's token. The driver's tokens, devices and cards are refused, event streams end within
        a second, and nobody can book or start for them. Reservations and a running charge stay until an operator ends them.
        """

        async def answer() -> Answer:
            notice = notices.write(driver_subject(body.driver_id), _authority(handler, http), is_blocked=body.blocked)
            return _ok({"pending": await node.drivers.deliver(replace(notice, driver_id=body.driver_id))})

        return await run_at(
            handler, http, "blockDriver", asked or _operators_node(handler, http), answer, body.model_dump()
        )


def _add_passing_on(router: APIRouter, handler: RequestHandler, notices: Notices) -> None:
    node = handler.node

    @router.post(
        NOTICES_PATH,
        operation_id="takeNotices",
        summary="Pass on blocks and sign-outs (between nodes)",
        responses=success(ReceiptAnswer, point=False) | problems(forwarded=False),
    )
    async def take_notices(http: HttpRequest, body: NoticesBody) -> Response:
        """Each counts by its operator's signature, whichever node brings it."""

        async def answer() -> Answer:
            return _ok({"refused": await notices.receive(body.items)})

        return await run_at(handler, http, "takeNotices", None, answer)

    @router.get(
        NOTICES_PATH,
        operation_id="listNotices",
        summary="List blocks and sign-outs (between nodes)",
        responses=success(NoticePage, point=False) | problems(forwarded=False),
    )
    async def list_notices(
        http: HttpRequest,
        asker: Annotated[NodeId, Query(alias="for", description="the node that asks", examples=["server2"])],
        cursor: Annotated[int, Query(ge=0, le=10**9)] = 0,
    ) -> Response:
        """A node asks before it serves. They have hashes in place of drivers' names."""
        check_node(http, asker)

        async def answer() -> Answer:
            page = list(islice(node.drivers.notices.values(), cursor, cursor + _NOTICES_PAGE))
            following = cursor + _NOTICES_PAGE if len(page) == _NOTICES_PAGE else None
            return _ok({"items": [each.text for each in page if each.is_for(asker)], "next_cursor": following})

        return await run_at(handler, http, "listNotices", None, answer)


async def _open(invitations: Invitations, body: OpeningBody) -> dict[str, Any]:
    if body.accept:
        invitation, token = await invitations.accept(body.code, body.key, body.device)
    else:
        invitation, token = invitations.open(body.code, body.key), None
    return {"role": invitation.role, "sub": invitation.holder, "expires_ms": invitation.expires_ms, "token": token}


def _authority(handler: RequestHandler, http: HttpRequest) -> Authority | None:
    caller = caller_of(http)
    return None if caller is None or handler.authenticator is None else handler.authenticator.authority(caller)


def _operators_node(handler: RequestHandler, http: HttpRequest) -> str | None:
    """Return a node that the caller's token is for, if it isn't for this one."""
    caller = caller_of(http)
    nodes = None if caller is None or read_headers(http).forwarded_by is not None else caller.principal.nodes
    return None if nodes is None or handler.node.id in nodes else min(nodes)


def _own_page(http: HttpRequest) -> str:
    headers = http.scope["headers"]
    scheme, host = "https" if is_tls(headers, http.scope["scheme"]) else "http", next(iter(asked_hosts(headers)), b"")
    return f"{scheme}://{host[:255].decode('latin-1')}{asked_prefix(headers)}/ui/"


def _qr_code(url: str) -> list[str]:
    import segno

    return ["".join(map(str, row)) for row in segno.make_qr(url, error="m").matrix]


def _ok(data: dict[str, Any]) -> Answer:
    return Answer(200, orjson.dumps(data))
