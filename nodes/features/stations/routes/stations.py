"""``/v1/stations``: the OCPP stations of this node."""

from typing import Annotated

from fastapi import APIRouter, Path, Query
from fastapi import Request as HttpRequest
from fastapi import Response as HttpResponse

from nodes.api.operations import OPERATORS, Operations
from nodes.api.parameters import AskedNode, IfVersion
from nodes.api.request_handler import RequestHandler, ok
from nodes.domain.stations.station import STATION_ID_PATTERN
from nodes.features.stations.gateway import StationGateway
from nodes.features.stations.operator import StationOperator
from nodes.features.stations.routes.history import station_history_router
from nodes.features.stations.schemas import (
    CommandAnswer,
    CommandBody,
    StationAnswer,
    StationBody,
    StationList,
)
from nodes.responses.response import Response
from nodes.responses.versions import check_version

StationPath = Annotated[str, Path(alias="id", pattern=STATION_ID_PATTERN, examples=["CP1"])]
UnassignedPath = Annotated[
    int, Path(ge=1, description="`number` of the report in the station's list `unassigned`", examples=[1])
]


def stations_router(handler: RequestHandler, gateway: StationGateway) -> APIRouter:
    """Return the routes for stations.

    Each route concerns a single node, because a station connects to the owner of the station's points.
    """
    api = Operations("stations", "/v1")
    node = handler.node
    operator = StationOperator(gateway, node.actor, node.clock)

    @api.get("/stations", "listStations", "List the stations of this node", OPERATORS, StationList, cost="many")
    async def list_stations(http: HttpRequest, asked: AskedNode = None) -> HttpResponse:
        """Returns all stations, including stations that have connected and wait to be accepted (`PENDING`)."""

        async def respond() -> Response:
            return ok({"items": [station async for station in operator.each_station()]})

        return await handler.respond_at(http, asked, respond)

    @api.get("/stations/{id}", "getStation", "Get a station", OPERATORS, StationAnswer, "unknown-station")
    async def get_station(http: HttpRequest, station_id: StationPath, asked: AskedNode = None) -> HttpResponse:
        """Returns the station, with the last reported state of each connector."""
        return await handler.respond_at(http, asked, lambda: operator.with_refused_cards(station_id))

    @api.put(
        "/stations/{id}",
        "putStation",
        "Accept, reject or change a station",
        OPERATORS,
        StationAnswer,
        "station-refused",
        "record-changed",
    )
    async def put_station(
        http: HttpRequest,
        station_id: StationPath,
        body: StationBody,
        asked: AskedNode = None,
        if_version: IfVersion = None,
    ) -> HttpResponse:
        """Creates or changes a station. Omitted members stay unchanged, and a new station is accepted by default.

        A node with keys accepts a station only with a `password`, a `certificate_name` or `without_credentials`.
        A connected station gets a new password by OCPP. A station learns of being accepted when it asks again, after
        ten seconds at most.
        """

        async def respond() -> Response:
            check_version(if_version, operator.station_version(station_id))
            return await operator.put(
                station_id,
                body.registration,
                body.connectors,
                body.password,
                body.certificate_name,
                body.lenient,
                body.meter_keys,
                body.without_credentials,
            )

        return await handler.respond_at(http, asked, respond)

    @api.delete(
        "/stations/{id}",
        "deleteStation",
        "Delete a station",
        OPERATORS,
        StationAnswer,
        "unknown-station",
        "station-in-use",
        "reports-outstanding",
        "record-changed",
    )
    async def delete_station(
        http: HttpRequest,
        station_id: StationPath,
        force: Annotated[
            bool,
            Query(description="delete the station even if it may have unreported energy, which is then not billed"),
        ] = False,
        asked: AskedNode = None,
        if_version: IfVersion = None,
    ) -> HttpResponse:
        """Deletes the station, and returns the last state.

        The sessions stay, and the points become free for another station. A connected station has 30 s to show that it
        responds. A deleted station that connects again is a new station (`PENDING`).

        The response is `reports-outstanding` if the end of a session of the station is missing. It is also
        `reports-outstanding` if a station with points was ever connected, and now is offline, isn't accepted, doesn't
        respond, has a connector in use, or has connected or reported a transaction in the last 10 s.
        """
        return await handler.respond_at(http, asked, lambda: operator.delete(station_id, if_version, is_forced=force))

    @api.delete(
        "/stations/{id}/unassigned/{number}",
        "dismissUnassigned",
        "Dismiss a station's energy report that fits no charge",
        OPERATORS,
        StationAnswer,
        "unknown-station",
    )
    async def dismiss_unassigned(
        http: HttpRequest,
        station_id: StationPath,
        number: UnassignedPath,
        asked: AskedNode = None,
    ) -> HttpResponse:
        """Removes the entry of `unassigned` with the given number, if the entry still exists.

        The energy stays unbilled.
        """
        return await handler.respond_at(http, asked, lambda: operator.dismiss(station_id, number))

    @api.post(
        "/stations/{id}/commands",
        "commandStation",
        "Send a command to a station",
        OPERATORS,
        CommandAnswer,
        "unknown-station",
        "station-offline",
    )
    async def command_station(
        http: HttpRequest, station_id: StationPath, body: CommandBody, asked: AskedNode = None
    ) -> HttpResponse:
        """Sends any call of a central system, such as `Reset`, `UnlockConnector` or `GetConfiguration`, and returns the
        result.

        The payload must have the form of the station's OCPP version. The station has 30 s to respond. Before being
        sent, the command waits up to 90 s for the responses to earlier commands. A node that forwards the request waits
        60 s.
        """
        return await handler.respond_at(http, asked, lambda: operator.command(station_id, body.action, body.payload))

    api.router.routes.extend(station_history_router(handler, gateway).routes)
    return api.router
