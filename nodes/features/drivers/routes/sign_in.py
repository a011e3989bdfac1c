"""``/v1/session``: exchanges a token for an HttpOnly cookie, for browsers."""

from typing import Annotated

import orjson
from fastapi import APIRouter
from fastapi import Request as HttpRequest
from fastapi import Response as HttpResponse
from pydantic import Field

from nodes.api.documentation import nothing
from nodes.api.middleware.caller import asked_prefix, caller_of, cookie_name, identity_of, is_tls
from nodes.api.operations import AT_CHARGER, EVERYBODY, Operations
from nodes.api.request_handler import RequestHandler, read_headers
from nodes.api.schemas.fields import Body, Millis
from nodes.api.schemas.responses import ResponseModel
from nodes.auth.tokens import TOKEN_BYTES_MAX
from nodes.config import Metering
from nodes.errors import Forbidden, Unauthenticated
from nodes.features.drivers.blocks import Blocks, device_subject
from nodes.features.drivers.notices import Notices
from nodes.requests.principal import Principal, Role
from nodes.responses.response import Response

_ATTRIBUTES = "HttpOnly; SameSite=Strict"


class SignInBody(Body):
    """The token to sign in with, for clients that cannot send an `Authorization` header."""

    token: Annotated[str, Field(min_length=1, max_length=TOKEN_BYTES_MAX)] | None = None


class WhoAnswer(ResponseModel):
    """The signed-in principal."""

    authentication: bool = Field(
        description="whether this node requires a token; false: every caller may do everything"
    )
    role: Role | None
    sub: str | None = Field(description="the id of the driver, operator, reader, charger or node")
    expires_ms: Millis | None
    reports_energy: bool = Field(True, description="whether the caller may report meter readings of sessions")
    nodes: list[str] | None = Field(None, description="the nodes that the token is limited to; null: all nodes")
    cluster: str = Field(description="the network's name, which the messages of the public feed carry too")


def session_router(handler: RequestHandler, blocks: Blocks) -> APIRouter:
    """Return the routes."""
    api = Operations("signing in", "/v1/session")

    @api.get("", "whoAmI", "Get the signed-in user", EVERYBODY, WhoAnswer, is_forwarded=False)
    async def who_am_i(http: HttpRequest) -> HttpResponse:
        """Returns the caller's identity and role.

        The status is 401 without a valid token. If the node requires no token, `authentication` is false instead.
        """
        identity = identity_of(http)
        cluster = handler.node.config.cluster
        if identity is None:
            return _who_response(None, cluster, reports_energy=True)
        if identity.principal.role is Role.GUEST:
            raise identity.flaw or Unauthenticated("not signed in")
        role = identity.principal.role
        metering = handler.node.config.metering
        is_left_out = role is Role.DRIVER and metering is Metering.CHARGERS
        return _who_response(identity.principal, cluster, reports_energy=role in AT_CHARGER and not is_left_out)

    @api.post(
        "",
        "signIn",
        "Exchange a token for a session cookie",
        EVERYBODY,
        nothing("Signed in: the cookie `recarga_session_<port>` is set"),
        is_forwarded=False,
    )
    async def sign_in(http: HttpRequest, body: SignInBody | None = None) -> HttpResponse:
        """Sets a session cookie for the token, which is sent as `Authorization: Bearer` or in the body.

        The cookie expires with the token. Requests with the cookie, except GET and HEAD, need the header
        `Recarga-Client: web`.

        Browsers share cookies between all ports of a host, so the cookie's name ends with the port in the address bar.
        The port comes from `X-Forwarded-Host` or `Host`, and defaults to 80 or 443. The cookie's path comes from
        `X-Forwarded-Prefix`, and defaults to `/`.
        """
        identity = identity_of(http)
        authenticator = handler.authenticator
        if identity is None or authenticator is None:
            return HttpResponse(status_code=204)
        token = None if identity.caller is None else identity.caller.token
        if body is not None and body.token is not None:
            token = body.token
        if token is None:
            raise identity.flaw or Unauthenticated("expected a token")
        principal = authenticator.principal(token)
        if principal.role is Role.NODE or principal.expires_ms is None:
            raise Forbidden("nodes cannot sign in")
        left_s = (principal.expires_ms - handler.node.clock.now_ms()) // 1000
        return with_cookie(http, token, left_s)

    @api.delete("", "signOut", "Sign out", EVERYBODY, nothing("The cookie is deleted"))
    async def sign_out(http: HttpRequest) -> HttpResponse:
        """Deletes the session cookie.

        A device that signed in by a link is signed out at all nodes, so a copy of the cookie is worthless. A token from
        `recarga token` stays valid until it expires or is revoked.
        """
        caller = caller_of(http)
        authenticator = handler.authenticator
        if caller is None or authenticator is None or (device := authenticator.device_of(caller)) is None:
            return with_cookie(http, "", 0)

        async def end_device() -> Response:
            authority = authenticator.authority(caller)
            await blocks.deliver(
                Notices(blocks, authenticator).write(device_subject(device), authority, is_blocked=True)
            )
            return Response(200, b"{}")

        ended = await handler.respond_at(http, handler.callers_node(http), end_device)
        is_for_browser = ended.status_code == 200 and read_headers(http).forwarded_by is None
        return with_cookie(http, "", 0) if is_for_browser else ended

    return api.router


def _who_response(principal: Principal | None, cluster: str, *, reports_energy: bool) -> HttpResponse:
    body = {
        "authentication": principal is not None,
        "role": None if principal is None else principal.role,
        "sub": None if principal is None else principal.sub,
        "expires_ms": None if principal is None else principal.expires_ms,
        "reports_energy": reports_energy,
        "nodes": None if principal is None or principal.nodes is None else sorted(principal.nodes),
        "cluster": cluster,
    }
    return HttpResponse(orjson.dumps(body), media_type="application/json", headers={"Cache-Control": "no-store"})


def with_cookie(http: HttpRequest, token: str, left_s: int) -> HttpResponse:
    """Return a response that sets the session cookie.

    The cookie is ``Secure`` if the node or a proxy before the node uses TLS.
    """
    headers = http.headers.raw
    scheme = http.scope["scheme"]
    name = cookie_name(headers, scheme)
    secure = "; Secure" if is_tls(headers, scheme) else ""
    path = f"Path={asked_prefix(headers)}/"
    cookie = f"{name}={token}; {path}; {_ATTRIBUTES}; Max-Age={max(0, left_s)}{secure}"
    return HttpResponse(status_code=204, headers={"Set-Cookie": cookie, "Cache-Control": "no-store"})
