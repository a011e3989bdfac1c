"""Identifies the caller of a request: the credentials in the headers, and on whose behalf the request acts.

Without authentication there is no ``CallerIdentity``, and callers may name any driver.
"""

from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass, field

from fastapi import Request as HttpRequest

from nodes.api.parameters import invalid
from nodes.api.server.root_path import PREFIX_HEADER, is_path
from nodes.cluster.peers.http_encoding import BEHALF_HEADER, EPOCH_HEADER, FORWARDED_HEADER, MET_HEADER
from nodes.errors import DriverBlocked, Forbidden, Unauthenticated
from nodes.requests.principal import GUEST, Caller, Principal, Role
from nodes.util.names import normal

FORWARDED_HOST = b"x-forwarded-host"
"""Header with the host that a proxy was asked for. CORS forbids another site's page to set this header."""
_FORWARDED_PROTO = b"x-forwarded-proto"


def asked_hosts(headers: Iterable[tuple[bytes, bytes]]) -> list[bytes]:
    """Return all hosts named in a request: the hosts forwarded by proxies, from the first proxy on, then ``Host``."""
    forwarded = []
    own = []
    for name, value in headers:
        if name == FORWARDED_HOST:
            forwarded += [host.strip() for host in value.split(b",")]
        elif name == b"host":
            own.append(value.strip())
    return forwarded + own


def asked_prefix(headers: Iterable[tuple[bytes, bytes]]) -> str:
    """Return the path prefix below which proxies publish this node, such as ``/charging``; empty if there is none.

    The prefix begins the paths that browsers and other clients must use, in ``Location``, ``Link`` and cookies.
    """
    found = b",".join(value for name, value in headers if name == PREFIX_HEADER).decode("latin-1")
    prefix = "".join(prefix.strip().rstrip("/") for prefix in found.split(","))  # the first proxy's first
    return prefix if is_path(prefix) else ""


def asked_port(headers: Iterable[tuple[bytes, bytes]], scheme: str) -> int:
    """Return the port in the browser's address bar. ``scheme`` is the scheme of the request to this node."""
    headers = list(headers)
    hosts = asked_hosts(headers)
    text = hosts[0].rpartition(b"]")[2].rpartition(b":")[2] if hosts and b":" in hosts[0] else b""
    if text.isdigit() and len(text) <= 5:
        return int(text)
    return 443 if is_tls(headers, scheme) else 80


def is_tls(headers: Iterable[tuple[bytes, bytes]], scheme: str) -> bool:
    """Whether the browser uses TLS, to the node or to a proxy in front of the node. A wrong True does no harm."""
    return scheme == "https" or any(
        name == _FORWARDED_PROTO and value.strip().lower() == b"https" for name, value in headers
    )


COOKIE = "recarga_session_"
"""Prefix of the cookie that holds a browser's token; the port follows. Cookies are shared between ports of a host, so without
the port, signing in to a second node on one machine would sign out the first."""
CLIENT_HEADER = "Recarga-Client"
WEB_CLIENT = b"web"
"""Value of ``CLIENT_HEADER`` in the web client's requests. CORS forbids another site's page to set this header."""


@dataclass(slots=True)
class Credentials:
    """The credentials in a request's headers."""

    token: str | None = None
    by_cookie: bool = False
    is_doubtful: bool = False
    """Whether the credentials are ambiguous or malformed: two tokens, or not a bearer token."""
    behalf: str | None = None
    """The token of the caller on whose behalf a node sends the request."""
    forwarded_by: str | None = None
    """The node that claims to have sent the request."""
    claims_node: bool = False
    """Whether the request has headers that only nodes may send."""
    by_web_client: bool = False


def cookie_name(headers: Sequence[tuple[bytes, bytes]], scheme: str) -> str:
    """Return the name of the caller's cookie. ``scheme`` is the scheme of the request to this node."""
    return f"{COOKIE}{asked_port(headers, scheme)}"


def read_credentials(headers: Sequence[tuple[bytes, bytes]], scheme: str) -> Credentials:
    """Return the credentials in a request's headers. ``Authorization`` takes precedence over a cookie."""
    found = Credentials()
    cookie = None
    own_name = ""
    for name, value in headers:
        if name == b"cookie":
            own_name = own_name or cookie_name(headers, scheme)
            cookie = _session_of(value, own_name) or cookie
        elif (read := _READERS.get(name)) is not None:
            read(found, value)
    if cookie is not None and found.token is None and not found.is_doubtful:
        found.token = cookie
        found.by_cookie = True
    return found


def _session_of(cookies: bytes, name: str) -> str | None:
    begins = f"{name}=".encode()
    for part in cookies.split(b";"):
        text = part.strip()
        if text.startswith(begins):
            return text[len(begins) :].decode("latin-1") or None
    return None


def _read_authorization(found: Credentials, value: bytes) -> None:
    scheme, _, token = value.strip().partition(b" ")
    if found.token is not None or scheme.lower() != b"bearer" or not token.strip():
        found.is_doubtful = True
        found.token = None
    else:
        found.token = token.strip().decode("latin-1")


def _read_behalf(found: Credentials, value: bytes) -> None:
    if found.behalf is not None:
        found.is_doubtful = True
    found.behalf = value.strip().decode("latin-1")
    found.claims_node = True


def _read_forwarded(found: Credentials, value: bytes) -> None:
    found.forwarded_by = value.strip().decode("latin-1")
    found.claims_node = True


def _read_claim(found: Credentials, _: bytes) -> None:
    found.claims_node = True


def _read_client(found: Credentials, value: bytes) -> None:
    found.by_web_client = value.strip() == WEB_CLIENT


_READERS: dict[bytes, Callable[[Credentials, bytes], None]] = {
    b"authorization": _read_authorization,
    BEHALF_HEADER.lower().encode(): _read_behalf,
    FORWARDED_HEADER.lower().encode(): _read_forwarded,
    EPOCH_HEADER.lower().encode(): _read_claim,
    MET_HEADER.lower().encode(): _read_claim,
    CLIENT_HEADER.lower().encode(): _read_client,
}


SCOPE_KEY = "recarga.visit"
"""Key of the ``CallerIdentity`` in an ASGI scope."""


@dataclass(frozen=True, slots=True)
class CallerIdentity:
    """The authenticated caller of a request."""

    principal: Principal = GUEST
    caller: Caller | None = None
    """The caller on whose behalf the request is forwarded; None for nodes and guests."""
    flaw: Unauthenticated | DriverBlocked | None = None
    """Why the token of a guest was rejected."""
    token: str | None = field(default=None, repr=False)
    """The credentials of the request."""
    sent_by: str | None = None
    """The node that has sent the request on the caller's behalf."""


def identity_of(http: HttpRequest) -> CallerIdentity | None:
    """Return the caller's identity; None without authentication."""
    identity: CallerIdentity | None = http.scope.get(SCOPE_KEY)
    return identity


def caller_of(http: HttpRequest) -> Caller | None:
    """Return the caller on whose behalf the request would be forwarded; None for nodes, guests or no authentication."""
    identity: CallerIdentity | None = http.scope.get(SCOPE_KEY)
    return None if identity is None else identity.caller


def driver_of(http: HttpRequest, named: str | None) -> str | None:
    """Return the driver whose data the request may read or change; None if the request is not limited to a driver.

    Raises ``Forbidden`` if a driver names another driver.
    """
    identity: CallerIdentity | None = http.scope.get(SCOPE_KEY)
    if identity is None or identity.principal.role is not Role.DRIVER:
        return named
    if named is not None and normal(named) != normal(identity.principal.sub):
        raise Forbidden(f"driver_id: expected {identity.principal.sub}, the token's driver")
    return identity.principal.sub


def claims_operator(http: HttpRequest) -> bool:
    """Whether the request has ``?by=operator``. Raises ``Forbidden`` if the caller is not an operator."""
    if not http.scope["query_string"] or http.query_params.get("by") != "operator":
        return False
    identity = identity_of(http)
    if identity is not None and identity.principal.role is not Role.OPERATOR:
        raise Forbidden("by: only an operator acts as the operator")
    return True


def coordinator_of(http: HttpRequest) -> str | None:
    """Return the id of the node that sends the request on its own behalf; None if the caller is not a node.

    Such a node may only release stops of the trips that it coordinates.
    """
    identity: CallerIdentity | None = http.scope.get(SCOPE_KEY)
    return None if identity is None or identity.principal.role is not Role.NODE else identity.principal.sub


def driver_who(http: HttpRequest, named: str | None) -> str:
    """Return the driver for a booking: the driver sending the request, or the driver named by an operator.

    Raises ``Forbidden`` if a driver names another driver, and a validation error if no driver is named.
    """
    driver_id = driver_of(http, named)
    if driver_id is None:
        raise invalid("body", "driver_id", "Field required", None)
    return driver_id


def check_token_for(http: HttpRequest, node_id: str) -> None:
    """Raise ``TokenForOtherNodes`` if the caller's token is valid only for other nodes than ``node_id``.

    Used for requests that concern a node as a whole. For all other requests, ``Dispatcher.handle`` checks the token at
    the owner.
    """
    identity: CallerIdentity | None = http.scope.get(SCOPE_KEY)
    if identity is not None:
        identity.principal.check_node(node_id)


def check_node(http: HttpRequest, node_id: str) -> None:
    """Raise ``Forbidden`` if the request has the token of another node or caller."""
    identity: CallerIdentity | None = http.scope.get(SCOPE_KEY)
    if identity is not None and identity.principal.sub != node_id:
        raise Forbidden(f"only {node_id} may send this, and the token is of {identity.principal.sub}")
