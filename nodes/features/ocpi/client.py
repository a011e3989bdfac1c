"""Calls outside parties, and reads OCPI's envelope."""

import re
from base64 import b64encode
from collections.abc import Callable
from contextlib import suppress
from typing import Any, NamedTuple
from urllib.parse import quote, urljoin
from uuid import UUID

import orjson

from nodes.cluster.lease import Lease
from nodes.domain.ocpi import Party, origin_of
from nodes.features.ocpi.messages import Status
from nodes.features.tariffs.catalog import TariffCatalog
from nodes.ports import Web, WebRequest, WebResponse

_RESPONSE_BYTES_MAX = 262_144
_PAGE_BYTES_MAX = 4_194_304
"""Maximum size of one page of a list. Some parties send thousands of tokens, whatever limit was asked for."""
_NEXT_LINK = re.compile(r'<([^>]*)>[^,<]*\brel="?next\b', re.IGNORECASE)
_TIMEOUT_S = 15.0
_MESSAGE_CHARS_MAX = 200
_OF_RECEIVER = (4001, 4002, 4003)
"""A hub's statuses: the receiver is unknown, doesn't respond, or isn't connected."""
REQUEST_IDS = ("X-Request-ID", "X-Correlation-ID")


class Reply(NamedTuple):
    """The outcome of a call to a party."""

    problem: str | None
    """Why the call failed. None: the call succeeded."""
    http_status: int = 0
    status: int = 0
    data: Any = None
    """The envelope's ``data``, which is kept even if the response reports an error."""
    next_url: str | None = None
    """URL of the next page of a list."""
    total_count: int | None = None
    """The number of objects in all pages of a list."""

    @property
    def is_of_receiver(self) -> bool:
        """Whether the failure concerns only the call's receiver: a hub hasn't reached this client."""
        return self.status in _OF_RECEIVER

    @property
    def is_refusal(self) -> bool:
        """Whether the party is working but rejected this one object, so that other objects needn't wait."""
        is_client_error = 200 <= self.http_status < 300 and Status.CLIENT_ERROR <= self.status < Status.SERVER_ERROR
        return self.http_status in (400, 422) or is_client_error or self.is_of_receiver


def url_of(endpoint: str, *ids: str) -> str:
    """Return the address of an object below an endpoint, which may end with a slash."""
    return "/".join([endpoint.rstrip("/"), *(quote(part, safe="") for part in ids)])


def routing_headers(side: str, party_id: str | None) -> dict[str, str]:
    """Return the headers that name a message's sender (``from``) or receiver (``to``), if it is known."""
    if party_id is None:
        return {}
    return {f"OCPI-{side}-country-code": party_id[:2], f"OCPI-{side}-party-id": party_id[3:]}


class Client:
    """HTTP client for OCPI. All of the node's calls to parties go through this class."""

    def __init__(
        self, random_bytes: Callable[[int], bytes], lease: Lease | None, tariffs: TariffCatalog, web: Web | None
    ) -> None:
        self._random_bytes = random_bytes
        self._lease = lease
        self._tariffs = tariffs
        self._web = web

    async def call(
        self, party: Party, method: str, url: str, body: object, to: str | None, timeout_s: float = _TIMEOUT_S
    ) -> Reply:
        """Call a module. ``to``: the id of the receiver on the party's platform; None: a hub is to find it."""
        routing = routing_headers("from", self._tariffs.party) | routing_headers("to", to)
        return await self._send(party, method, url, body, routing, timeout_s)

    async def configure(self, party: Party, method: str, url: str, body: object = None) -> Reply:
        """Call the versions or credentials endpoint, without routing headers: both belong to the whole platform."""
        return await self._send(party, method, url, body, {}, _TIMEOUT_S)

    def request_id(self) -> str:
        """Return a new id for a message."""
        return str(UUID(bytes=self._random_bytes(16), version=4))

    async def close(self) -> None:
        """Close the connections."""
        if self._web is not None:
            await self._web.close()

    async def _send(
        self, party: Party, method: str, url: str, body: object, routing: dict[str, str], timeout_s: float
    ) -> Reply:
        lease = self._lease
        if self._web is None or (lease is not None and not lease.is_valid):
            return Reply("this process calls nobody")
        if (origin := origin_of(url)) not in party.origins:
            return Reply(f"{origin or 'an invalid address'} isn't one of the party's origins")
        headers = routing | {name: self.request_id() for name in REQUEST_IDS}
        headers["Authorization"] = f"Token {_encoded(party.secret)}"
        content = None if body is None else orjson.dumps(body)
        if content is not None:
            headers["Content-Type"] = "application/json"
        is_list = method == "GET" and bool(routing)
        bytes_max = _PAGE_BYTES_MAX if is_list else _RESPONSE_BYTES_MAX
        response = await self._web.request(WebRequest(method, url, headers, content, timeout_s, bytes_max))
        reply = _reply_of(response, party.secret)
        return _with_paging(reply, response, url) if is_list else reply


def _with_paging(reply: Reply, response: WebResponse, url: str) -> Reply:
    if re.fullmatch(r"[0-9]{1,9}", response.total_count):
        reply = reply._replace(total_count=int(response.total_count))
    if (link := _NEXT_LINK.search(response.link)) is None:
        return reply
    try:
        return reply._replace(next_url=urljoin(url, link[1]))
    except ValueError:
        return reply._replace(problem="its link to the next page is no URL")


def _encoded(secret: str) -> str:
    return b64encode(secret.encode()).decode()


def _reply_of(response: WebResponse, secret: str) -> Reply:
    """Parse a response's OCPI envelope.

    Success requires OCPI's status too, because many platforms send their errors with HTTP 200.
    """
    if response.status is None:
        return Reply(response.error)
    envelope = None
    with suppress(orjson.JSONDecodeError):
        envelope = orjson.loads(response.body)
    if not isinstance(envelope, dict) or type(status := envelope.get("status_code")) is not int:
        return Reply(f"HTTP {response.status} without a status of OCPI", response.status)
    if 200 <= response.status < 300 and Status.SUCCESS <= status < Status.CLIENT_ERROR:
        return Reply(None, response.status, status, envelope.get("data"))
    problem = f"HTTP {response.status}, status {status}"
    if isinstance(message := envelope.get("status_message"), str) and message:
        message = message.replace(secret, "…").replace(_encoded(secret), "…")[:_MESSAGE_CHARS_MAX]
        problem += ": " + "".join(char if char.isprintable() else " " for char in message)
    return Reply(problem, response.status, status, envelope.get("data"))
