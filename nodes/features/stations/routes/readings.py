"""``/v1/sessions/{id}/readings`` and ``/signed-values``: a session's meter readings and signed values."""

from collections.abc import Awaitable, Callable
from typing import Annotated, Any, Literal
from urllib.parse import urlencode

import orjson
from fastapi import APIRouter, Query
from fastapi import Request as HttpRequest
from fastapi import Response as HttpResponse

from nodes.api.documentation import success
from nodes.api.middleware.caller import caller_of, check_token_for, driver_of
from nodes.api.operations import DRIVERS, Operations
from nodes.api.parameters import SessionPath, WhoseQuery
from nodes.api.request_handler import RequestHandler, ok, read_headers
from nodes.domain.billing.usage import billed_states
from nodes.domain.ids import owner_of, point_of
from nodes.domain.refusals import UnknownSession
from nodes.domain.session import Session
from nodes.domain.stations.readings import Reading, with_energies
from nodes.features.stations.gateway import StationGateway
from nodes.features.stations.queries import find_archived_readings
from nodes.features.stations.schemas import ReadingsAnswer, SignedValuesAnswer
from nodes.features.stations.transactions.signatures import checked, transparency_xml
from nodes.requests.actions import CallApi
from nodes.requests.request import Request
from nodes.responses.problems import refusal_answer
from nodes.responses.response import Response
from nodes.store.queries import find_readings, find_session, find_signed_values
from nodes.util.long_work import in_thread

_Format = Annotated[
    Literal["json", "xml"],
    Query(alias="format", description="the response's format; `xml` is a file for the Transparenzsoftware of S.A.F.E."),
]
_Read = Callable[[Session], Awaitable[dict[str, Any]]]


def readings_router(handler: RequestHandler, gateway: StationGateway) -> APIRouter:
    """Return the routes for a session's readings and signed values."""
    api = Operations("sessions", "/v1/sessions", is_about_points=True)
    node = handler.node

    async def ask(http: HttpRequest, session_id: str, named: str | None, part: str, read: _Read) -> Response:
        """Respond to a request about a session, or forward the request to the node that owns the session."""
        driver_id = driver_of(http, named)
        point_id = point_of(session_id)
        if owner_of(point_id) != node.id:
            query = "" if driver_id is None else f"?{urlencode({'driver_id': driver_id})}"
            call = CallApi("GET", f"/v1/sessions/{session_id}/{part}{query}")
            request = Request(point_id, call, caller=caller_of(http))
            return await node.handle(request, forwarded_by=read_headers(http).forwarded_by)
        check_token_for(http, node.id)
        node.check_history()
        with node.actor.count_request():
            session = await node.store.read(find_session, session_id)
            if session is None or driver_id not in (None, session.driver_id):
                return refusal_answer(UnknownSession(session_id), None)
            return ok(await read(session))

    async def readings(session: Session) -> dict[str, Any]:
        stored = await node.store.read(find_readings, session.id)
        left = None if stored or session.ended_ms is None else await node.store.read(find_archived_readings, session.id)
        if left is not None:
            stored = [Reading(*sample) for sample in left.curve]
        repeat = node.actor.journal.repeated_reading(session)
        if repeat is not None and all(reading.at_ms < repeat.at_ms for reading in stored[-1:]):
            stored = [*stored, repeat]  # it shows that the car takes nothing
        items = [
            {
                "at_ms": reading.at_ms,
                "energy_wh": energy_wh,
                "register_wh": reading.register_wh,
                "power_w": reading.power_w,
                "current_a": None if reading.current_ma is None else reading.current_ma / 1000,
                "soc": reading.soc,
            }
            for reading, energy_wh in with_energies(session, stored)
        ]
        now_ms = node.actor.clock.now_ms()
        states = [{"at_ms": at_ms, "state": state} for at_ms, state in billed_states(session, now_ms)]
        archived = {} if left is None else {"archived": {"file": left.file, "count": left.count}}
        actor = gateway.actors.get(session.station_id or "")
        suspended = {"is_suspended": True} if actor is not None and actor.states.is_suspended(session) else {}
        return {"session_id": session.id, "readings": items, "states": states, **suspended, **archived}

    async def signed_values(session: Session) -> dict[str, Any]:
        values = await node.store.read(find_signed_values, session.id)
        if not values:
            return checked(session, (), ())
        station = gateway.registry.find(session.station_id or "")
        return await in_thread(checked, session, values, () if station is None else station.meter_keys)

    @api.get(
        "/{id}/readings",
        "getReadings",
        "Get a session's readings",
        DRIVERS,
        ReadingsAnswer,
        "unknown-session",
        cost="many",
    )
    async def get_readings(session_id: SessionPath, http: HttpRequest, driver_id: WhoseQuery = None) -> HttpResponse:
        """Returns the session's meter readings and states, oldest first.

        Only the first and the last of a run of equal readings are kept. Drivers can only read their own sessions.
        """
        return await handler.respond(lambda: ask(http, session_id, driver_id, "readings", readings))

    @api.get(
        "/{id}/signed-values",
        "getSignedValues",
        "Get and verify a session's signed meter values",
        DRIVERS,
        {200: success(SignedValuesAnswer, point=False)[200] | {"content": {"application/xml": {}}}},
        "unknown-session",
        cost="many",
    )
    async def get_signed_values(
        session_id: SessionPath, http: HttpRequest, driver_id: WhoseQuery = None, form: _Format = "json"
    ) -> HttpResponse:
        """Returns the values that the session's meter has signed, each with a verdict.

        Signatures are verified with the station's `meter_keys`, or, if there are none, with the key that the station
        has sent. Drivers can only read their own sessions.
        """
        response = await handler.respond(lambda: ask(http, session_id, driver_id, "signed-values", signed_values))
        if form == "json" or response.status_code != 200:
            return response
        headers = {"Content-Disposition": f'attachment; filename="{session_id}.xml"'}
        return HttpResponse(transparency_xml(orjson.loads(response.body)["values"]), 200, headers, "application/xml")

    return api.router
