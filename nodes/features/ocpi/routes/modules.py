"""``/ocpi``: the modules that parties call.

These routes follow OCPI's specification, and aren't in the OpenAPI document.
"""

import re
from functools import partial
from typing import Any

from fastapi import FastAPI, Response
from fastapi import Request as HttpRequest
from starlette.exceptions import HTTPException

from nodes.api.middleware.body_limit import BodyLimit
from nodes.api.operations import CostlyRoute
from nodes.core.core import Core
from nodes.domain.json_object import Json
from nodes.domain.ocpi import VERSIONS, PartyState
from nodes.features.ocpi import queries
from nodes.features.ocpi.commands import command_response
from nodes.features.ocpi.handshake import OWN_ROLES
from nodes.features.ocpi.messages import ID_PATTERN, Credentials, Refused, StartSession, Status, StopSession, read
from nodes.features.ocpi.prices import Price
from nodes.features.ocpi.routes.transport import Call, Transport
from nodes.features.ocpi.service import Ocpi

_CONNECTED = (PartyState.CONNECTED,)
_REGISTERED = (*_CONNECTED, PartyState.ENDED)
_KNOWN = (*_REGISTERED, PartyState.INVITED)
_ANY = (*_KNOWN, PartyState.JOINING)


def ocpi_application(node: Core, ocpi: Ocpi) -> FastAPI:
    """Return the application. Every path may end with a slash."""
    app = FastAPI(
        openapi_url=None, redirect_slashes=False, telemetry={"tracing": False, "metrics": False, "logs": False}
    )
    app.add_middleware(BodyLimit, bytes_max=node.config.limits.body_bytes_max)
    transport = Transport(node, ocpi)
    modules = _Modules(ocpi, transport)
    routes = (
        ("GET", "versions", modules.versions, _ANY),
        ("GET", "{version}", modules.details, _ANY),
        ("GET POST PUT DELETE", "{version}/credentials", modules.credentials, _KNOWN),
        ("GET", "{version}/locations", modules.locations, _CONNECTED),
        ("GET", "{version}/locations/{ids:path}", modules.location, _CONNECTED),
        ("GET", "{version}/tariffs", modules.tariffs, _CONNECTED),
        ("GET", "{version}/sessions", modules.sessions, _REGISTERED),
        ("PUT", "{version}/sessions/{id}/charging_preferences", modules.preferences, _REGISTERED),
        ("GET", "{version}/cdrs", modules.cdrs, _REGISTERED),
        ("GET PUT PATCH", "{version}/tokens/{ids:path}", modules.token, _CONNECTED),
        ("POST", "{version}/commands/{command}", modules.command, _REGISTERED),
    )
    lists = (modules.locations, modules.tariffs, modules.sessions, modules.cdrs)
    for methods, path, handle, states in routes:
        for end in ("", "/"):
            endpoint = transport.endpoint(handle, *states)
            route_class = CostlyRoute if handle in lists else None
            app.router.add_api_route(
                f"/ocpi/{path}{end}", endpoint, methods=methods.split(), route_class_override=route_class
            )

    async def refuse(http: HttpRequest, error: Exception) -> Response:
        if isinstance(error, HTTPException):
            return transport.refusal(http, Refused(error.detail, Status.CLIENT_ERROR, error.status_code), error.headers)
        unexpected = Refused("an unexpected error; the node's log has the details", Status.SERVER_ERROR, 500)
        return transport.refusal(http, error if isinstance(error, Refused) else unexpected)

    for kind in (Refused, HTTPException, Exception):
        app.add_exception_handler(kind, refuse)
    return app


class _Modules:
    """The request handlers of the OCPI modules."""

    def __init__(self, ocpi: Ocpi, transport: Transport) -> None:
        self._ocpi = ocpi
        self._transport = transport
        self._publication = ocpi.publication
        self._base_url = ocpi.handshake.base_url

    async def versions(self, _call: Call) -> list[Json]:
        return [{"version": version, "url": f"{self._base_url}/{version}"} for version in sorted(VERSIONS)]

    async def details(self, call: Call) -> Json:
        endpoints = [
            {"identifier": module, "role": role, "url": f"{self._base_url}/{call.version}/{module}"}
            for module, role in ({"credentials": "SENDER"} | OWN_ROLES).items()
        ]
        return {"version": call.version, "endpoints": endpoints}

    async def credentials(self, call: Call) -> Json | None:
        method = call.http.method
        is_registered = call.party.state is not PartyState.INVITED
        if method == "GET":
            return self._ocpi.handshake.credentials(call.secret)
        if (method == "POST") == is_registered:
            state = "registered already" if is_registered else "not registered yet"
            raise Refused(f"the platform is {state}", Status.CLIENT_ERROR, 405)
        if method == "DELETE":
            self._ocpi.parties.disconnect(call.party.id, PartyState.UNREGISTERED)
            return None
        theirs = read(Credentials, await call.body())
        return await self._ocpi.handshake.take(call.party, call.secret, call.version, theirs)

    async def locations(self, call: Call) -> Any:
        asked = call.page_query()
        keys = self._publication.changed_between(asked.from_ms, asked.until_ms)

        async def write(key: str) -> Json:
            return self._publication.location_json(key, call.party.id, call.version)

        return await self._transport.page(call, asked, len(keys), keys[asked.offset :][: asked.limit], write)

    async def location(self, call: Call) -> Json:
        """Return a Location, an EVSE or a Connector, depending on the ids in the path."""
        key, *inner_ids = (part.upper() for part in call.ids)
        unknown = Refused("there is no such object", Status.UNKNOWN_LOCATION, 404)
        levels = [("evses", "uid"), ("connectors", "id")]
        if key not in self._publication.locations or len(inner_ids) > len(levels):
            raise unknown
        found = self._publication.location_json(key, call.party.id, call.version)
        for wanted, (member, id_member) in zip(inner_ids, levels, strict=False):
            fitting = [part for part in found[member] if part[id_member].upper() == wanted]
            if not fitting:
                raise unknown
            found = fitting[0]
        return found

    async def tariffs(self, call: Call) -> Any:
        asked = call.page_query()
        times_ms = self._publication.prices_for(call.party.id)
        prices = [price for price, updated_ms in times_ms.items() if asked.from_ms <= updated_ms < asked.until_ms]

        async def write(price: Price) -> Json:
            return price.json(self._ocpi.tariffs.catalog, call.version, self._publication.own_id, times_ms[price])

        return await self._transport.page(call, asked, len(prices), prices[asked.offset :][: asked.limit], write)

    async def sessions(self, call: Call) -> Any:
        asked = call.page_query()
        total, found = await self._ocpi.partners.books.read_long(queries.list_sessions, asked)
        write = partial(self._ocpi.sessions.json, version=call.version)
        return await self._transport.page(call, asked, total, found, write)

    async def preferences(self, _call: Call) -> str:
        return "NOT_POSSIBLE"

    async def cdrs(self, call: Call) -> Any:
        asked = call.page_query()
        total, found = await self._ocpi.partners.books.read_long(queries.list_cdrs, asked)
        write = partial(self._ocpi.cdrs.json, version=call.version)
        return await self._transport.page(call, asked, total, found, write)

    async def token(self, call: Call) -> Json | None:
        """Get, put or patch a token. The uid may span path segments: some platforms don't encode its slashes."""
        owner = "-".join(call.ids[:2])
        uid = "/".join(call.ids[2:])
        token_type = call.http.query_params.get("type") or "RFID"
        if not all(re.fullmatch(ID_PATTERN, part) for part in (owner, uid, token_type)):
            raise Refused("expected a country_code, a party_id and a uid of up to 36 characters of ASCII")
        _check_sender(call, owner)
        tokens = self._ocpi.tokens
        if call.http.method == "GET":
            return (await tokens.find(call.party, owner, token_type, uid)).model_dump(exclude_none=True)
        members = await call.body()
        is_patch = call.http.method == "PATCH"
        if not is_patch and "type" not in call.http.query_params:  # many leave it out, though it isn't RFID
            token_type = str(members.get("type"))
        if await tokens.put(call.party, owner, token_type, uid, members, is_patch=is_patch):
            call.http_status = 201
        return None

    async def command(self, call: Call) -> Json:
        match call.http.path_params["command"].upper():
            case "START_SESSION":
                asked = read(StartSession, await call.body())
                _check_sender(call, asked.token.owner)
                return await self._ocpi.commands.start(call.party, asked)
            case "STOP_SESSION":
                return await self._ocpi.commands.stop(call.party, read(StopSession, await call.body()), call.owner)
        return command_response("NOT_SUPPORTED")


def _check_sender(call: Call, owner: str) -> None:
    """Raise ``Refused`` if a provider of a platform acts on another provider's token."""
    if call.owner not in (None, owner.upper()):
        raise Refused(f"{call.owner!a} doesn't act for {owner[:20]!a}", Status.CLIENT_ERROR, 404)
