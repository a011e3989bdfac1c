"""Handling common to all requests of parties: authentication, rate limits, OCPI's envelope, and paging."""

from base64 import b64decode
from collections.abc import Awaitable, Callable, Iterable, Mapping
from contextlib import suppress
from dataclasses import dataclass, field
from typing import Any
from urllib.parse import unquote, urlencode

import orjson
from fastapi import Request as HttpRequest
from fastapi import Response as HttpResponse

from nodes.auth.rate_limits import RateLimit, RateLimiter, address_name
from nodes.core.core import Core
from nodes.domain.fields import MS_MAX
from nodes.domain.json_object import Json
from nodes.domain.ocpi import VERSIONS, Party, PartyState
from nodes.errors import RecargaError
from nodes.features.ocpi.client import REQUEST_IDS
from nodes.features.ocpi.messages import Refused, Status, time_ms, time_text
from nodes.features.ocpi.parties import digest_of
from nodes.features.ocpi.queries import PageQuery
from nodes.features.ocpi.service import Ocpi

PAGE_MAX = 100
_OF_PARTY = RateLimit(per_s=200, burst=2_000)
_OF_STRANGER = RateLimit(per_s=5, burst=50)
_NUMBER_DIGITS_MAX = 9
_ROUTING = ("country-code", "party-id")


@dataclass(slots=True)
class Call:
    """A request of a party."""

    http: HttpRequest
    party: Party
    secret: str
    headers: dict[str, str] = field(default_factory=dict)
    """Headers to add to the response."""
    http_status: int = 200
    """HTTP status of the response, if the request succeeds."""

    @property
    def version(self) -> str:
        """The version in the request's path."""
        version: str = self.http.path_params["version"]
        return version

    @property
    def ids(self) -> list[str]:
        """The parts of the path after the module's name. Each may contain an encoded slash."""
        raw_path: str = self.http.scope["raw_path"].decode("latin-1")
        return [unquote(part) for part in raw_path.rstrip("/").split("/")[4:]]

    @property
    def owner(self) -> str | None:
        """The provider on whose behalf a hub or a platform with several providers is calling.

        That provider must see nothing of the other providers.
        """
        sender = "-".join(self.http.headers.get(f"OCPI-from-{name}", "") for name in _ROUTING).upper()
        has_several = self.party.hub is not None or len(self.party.providers) > 1
        return sender if has_several and sender not in ("-", self.party.hub) else None

    async def body(self) -> Json:
        """Return the JSON object in the request's body. Raises ``Refused``."""
        try:
            data = orjson.loads(await self.http.body())
        except orjson.JSONDecodeError:
            raise Refused("the body isn't JSON", http_status=400) from None
        if not isinstance(data, dict):
            raise Refused("expected an object")
        return data

    def page_query(self) -> PageQuery:
        """Return the paging parameters and time filters of a request for a list."""
        limit = min(self._number("limit") or PAGE_MAX, PAGE_MAX)
        times_ms = self._time_ms("date_from", 0), self._time_ms("date_to", MS_MAX)
        return PageQuery(self.party.id, *times_ms, self._number("offset"), limit, self.owner)

    def _number(self, name: str) -> int:
        text = self.http.query_params.get(name) or "0"
        if not (text.isascii() and text.isdigit()):
            raise Refused(f"{name}: expected a whole number")
        return int(text) if len(text) <= _NUMBER_DIGITS_MAX else int("9" * _NUMBER_DIGITS_MAX)

    def _time_ms(self, name: str, default_ms: int) -> int:
        text = self.http.query_params.get(name)
        try:
            return time_ms(text) if text else default_ms
        except ValueError, OverflowError:
            raise Refused(f"{name}: expected a time such as 2027-01-31T08:00:00Z") from None


Handler = Callable[[Call], Awaitable[Any]]
"""A request handler, which returns the response's ``data`` or raises ``Refused``."""


class Transport:
    """Wraps request handlers as endpoints with authentication, rate limits and OCPI's envelope."""

    def __init__(self, core: Core, ocpi: Ocpi) -> None:
        self._ocpi = ocpi
        self._core = core
        self._rates = RateLimiter(core.clock, core.config.limits.rate_names_max)

    def endpoint(self, handle: Handler, *states: PartyState) -> Callable[[HttpRequest], Awaitable[HttpResponse]]:
        """Wrap a handler as an endpoint for parties in these states. A success is sent only after the commit."""

        async def serve(http: HttpRequest) -> HttpResponse:
            try:
                call = self._admit(http, states)
                self._core.check_history()
                with self._core.actor.count_request():
                    data = await handle(call)
                    await self._core.actor.flushed()
            except RecargaError as error:
                return self._of_error(http, error)
            return self._respond(http, call.http_status, {"data": data, "status_code": Status.SUCCESS}, call.headers)

        return serve

    def refusal(self, http: HttpRequest, refused: Refused, headers: Mapping[str, str] | None = None) -> HttpResponse:
        """Return the response to a request that is refused."""
        envelope = {"status_code": refused.status, "status_message": str(refused)}
        return self._respond(http, refused.http_status, envelope, headers or {})

    async def page[T](
        self, call: Call, asked: PageQuery, total: int, found: Iterable[T], write: Callable[[T], Awaitable[Json]]
    ) -> list[orjson.Fragment]:
        """Return the objects of a page, and set its headers. Other requests get a turn after each object."""
        items = []
        for item in found:
            items.append(orjson.Fragment(orjson.dumps(await write(item))))
            await self._core.clock.sleep_s(0)
        call.headers |= {"X-Total-Count": str(total), "X-Limit": str(PAGE_MAX)}
        if (offset := asked.offset + len(items)) < total:
            filters = {name: text for name, text in call.http.query_params.items() if name in ("date_from", "date_to")}
            query = urlencode(filters | {"offset": offset, "limit": asked.limit})
            path = call.http.scope["path"].removeprefix("/ocpi")
            call.headers["Link"] = f'<{self._ocpi.handshake.base_url}{path}?{query}>; rel="next"'
        return items

    def _admit(self, http: HttpRequest, states: tuple[PartyState, ...]) -> Call:
        for secret in _secrets_in(http.headers.get("Authorization", "")):
            party = self._ocpi.parties.calling_with(secret) or self._ocpi.handshake.offered.get(digest_of(secret))
            if party is not None and party.state in states:
                self._rates.take(f"party {party.id}", _OF_PARTY)
                if http.path_params.get("version", VERSIONS[0]) not in VERSIONS:
                    raise Refused(f"expected OCPI {' or '.join(VERSIONS)}", Status.UNSUPPORTED_VERSION, 404)
                return Call(http, party, secret)
        self._rates.take(address_name(http.client.host) if http.client else "unknown", _OF_STRANGER)
        raise Refused("expected Authorization: Token, with a token that is valid for this", Status.CLIENT_ERROR, 401)

    def _of_error(self, http: HttpRequest, error: RecargaError) -> HttpResponse:
        response = self._core.dispatcher.error_response(error)
        status = Status.CLIENT_ERROR if response.status < 500 else Status.SERVER_ERROR
        headers = {} if response.retry_after_s is None else {"Retry-After": str(response.retry_after_s)}
        return self.refusal(http, Refused(response.json()["title"], status, response.status), headers)

    def _respond(self, http: HttpRequest, status: int, envelope: Json, headers: Mapping[str, str]) -> HttpResponse:
        sent = {name: http.headers.get(name) or self._ocpi.client.request_id() for name in REQUEST_IDS}
        for side, other in (("from", "to"), ("to", "from")):
            for name in _ROUTING:
                if value := http.headers.get(f"OCPI-{other}-{name}"):
                    sent[f"OCPI-{side}-{name}"] = value
        members = {name: value for name, value in envelope.items() if value is not None}
        body = orjson.dumps(members | {"timestamp": time_text(self._core.clock.now_ms())})
        return HttpResponse(body, status, sent | dict(headers), "application/json")


def _secrets_in(authorization: str) -> list[str]:
    """Return the tokens that a header may mean: many platforms leave Base64 out, and some encode a final newline."""
    scheme, _, text = authorization.partition(" ")
    if scheme.lower() != "token":
        return []
    secrets = [text.strip()]
    with suppress(ValueError):
        secrets.append(b64decode(text).decode().strip())
    return secrets
