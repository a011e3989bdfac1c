"""Routes for a station's events, messages, uptime and configuration."""

from collections.abc import Callable, Coroutine
from typing import Annotated, Any, Literal

from fastapi import APIRouter, Path, Query
from fastapi import Request as HttpRequest
from fastapi import Response as HttpResponse
from pydantic import Field

from nodes.api.operations import OPERATORS, Operations
from nodes.api.parameters import AskedNode
from nodes.api.request_handler import RequestHandler, ok
from nodes.api.schemas.fields import Body, Millis, response_field
from nodes.api.schemas.responses import ResponseModel
from nodes.domain.json_object import Json
from nodes.domain.stations.history import EventKind, Uptime
from nodes.domain.stations.station import STATION_ID_PATTERN
from nodes.features.stations.configuration import Configuration
from nodes.features.stations.gateway import StationGateway
from nodes.features.stations.operator import StationOperator
from nodes.features.stations.recorder import event_json
from nodes.features.stations.schemas import StationEventAnswer
from nodes.responses.record_json import record_json
from nodes.responses.record_models import ModelOf
from nodes.responses.response import Response

_StationPath = Annotated[str, Path(alias="id", pattern=STATION_ID_PATTERN, examples=["CP1"])]
_Kinds = Annotated[
    list[EventKind] | None, Query(alias="kind", description="only events of these kinds; may be repeated")
]
_Cursor = Annotated[str | None, Query(pattern=r"^[0-9]{1,18}$", description="`next_cursor` of the previous page")]
_Limit = Annotated[int, Query(ge=1, le=200)]


class StationEventPage(ResponseModel):
    """A page of stations' events, newest first."""

    items: list[StationEventAnswer]
    next_cursor: str | None


class StationMessage(ResponseModel):
    """An OCPP message."""

    at_ms: Millis
    direction: Literal["from-station", "to-station"]
    type: Literal["call", "result", "error", "unreadable"]
    action: str | None = Field(description="the OCPP action; for a response, the action of the call that it answers")
    text: str = Field(
        description="the message's text, with `***` in place of secrets", examples=['[2,"7","Heartbeat",{}]']
    )
    size: int = Field(description="length of the whole message")
    is_cut: bool


class StationMessages(ResponseModel):
    """A station's last OCPP messages, newest first."""

    items: list[StationMessage]


class UptimePeriod(ModelOf[ResponseModel, Uptime, response_field]):
    """A station's online time, offline time and node downtime, in a period that ends now."""


class StationUptime(ResponseModel):
    """A station's uptime in the last 24 hours, 7 days and 30 days."""

    day: UptimePeriod
    week: UptimePeriod
    month: UptimePeriod


class ConfigurationKey(ResponseModel):
    """A setting of a station."""

    key: str = Field(examples=["HeartbeatInterval"])
    value: str | None
    is_read_only: bool
    is_secret: bool = Field(description="whether the setting's value, or a part of it, is hidden")


class StationConfiguration(ResponseModel):
    """The settings of a station, sorted by key."""

    items: list[ConfigurationKey]
    is_complete: bool = Field(description="whether all settings are listed; false: the station's report broke off")


class ConfigurationBody(Body):
    """A setting's new value."""

    key: str = Field(
        min_length=1,
        max_length=400,
        description="the setting's key, as the configuration lists it; in OCPP 2.0.1 `Component/Variable`",
        examples=["HeartbeatInterval"],
    )
    value: str = Field(max_length=2_500, examples=["300"])


class ConfigurationChange(ResponseModel):
    """A setting that the station has accepted."""

    key: str
    needs_restart: bool = Field(description="whether the change takes effect only after the station restarts")


def station_history_router(handler: RequestHandler, gateway: StationGateway) -> APIRouter:
    """Return the routes for stations' events, messages, uptime and configuration."""
    api = Operations("stations", "/v1")
    node = handler.node
    operator = StationOperator(gateway, node.actor, node.clock)
    configuration = Configuration(gateway, operator)

    async def run(
        http: HttpRequest,
        asked: str | None,
        station_id: str | None,
        read: Callable[[], Coroutine[Any, Any, Json]],
    ) -> HttpResponse:
        async def respond() -> Response:
            if station_id is not None and gateway.registry.find(station_id) is None:
                return operator.station(station_id)
            return ok(await read())

        return await handler.respond_at(http, asked, respond)

    async def events(station_id: str | None, kinds: list[EventKind] | None, cursor: str | None, limit: int) -> Json:
        before = None if cursor is None else int(cursor)
        found = await gateway.history.read(station_id, tuple(kinds or ()), limit + 1, before)
        next_cursor = str(found[limit - 1].id) if len(found) > limit else None
        return {"items": [event_json(event) for event in found[:limit]], "next_cursor": next_cursor}

    @api.get(
        "/station-events",
        "listAllStationEvents",
        "List the events of all stations of this node",
        OPERATORS,
        StationEventPage,
        cost="limit",
    )
    async def list_all_events(
        http: HttpRequest, kinds: _Kinds = None, cursor: _Cursor = None, limit: _Limit = 50, asked: AskedNode = None
    ) -> HttpResponse:
        """Returns a page of events, newest first. `kind=card` lists the refused cards, with the reasons."""
        return await run(http, asked, None, lambda: events(None, kinds, cursor, limit))

    @api.get(
        "/stations/{id}/events",
        "listStationEvents",
        "List the events of a station",
        OPERATORS,
        StationEventPage,
        "unknown-station",
        cost="limit",
    )
    async def list_events(
        http: HttpRequest,
        station_id: _StationPath,
        kinds: _Kinds = None,
        cursor: _Cursor = None,
        limit: _Limit = 50,
        asked: AskedNode = None,
    ) -> HttpResponse:
        """Returns a page of the station's events, newest first.

        The last 100 events of each kind are kept. Events survive restarts, once an operator has stored the station.
        """
        return await run(http, asked, station_id, lambda: events(station_id, kinds, cursor, limit))

    @api.get(
        "/stations/{id}/messages",
        "listStationMessages",
        "List the last OCPP messages of a station",
        OPERATORS,
        StationMessages,
        "unknown-station",
        cost="many",
    )
    async def list_messages(http: HttpRequest, station_id: _StationPath, asked: AskedNode = None) -> HttpResponse:
        """Returns up to 100 messages in both directions, newest first.

        Only messages since the node's start are kept.
        """

        async def read() -> Json:
            return {"items": gateway.actor(station_id).recorder.messages.shown()}

        return await run(http, asked, station_id, read)

    @api.get(
        "/stations/{id}/uptime",
        "getStationUptime",
        "Get the uptime of a station",
        OPERATORS,
        StationUptime,
        "unknown-station",
    )
    async def get_uptime(http: HttpRequest, station_id: _StationPath, asked: AskedNode = None) -> HttpResponse:
        """Returns how long the station was connected in the last day, week and month.

        A station's state is unknown while the node is down, so the node's downtime is reported separately.
        """

        async def read() -> Json:
            return {name: record_json(uptime) for name, uptime in (await gateway.history.uptimes(station_id)).items()}

        return await run(http, asked, station_id, read)

    @api.get(
        "/stations/{id}/configuration",
        "getConfiguration",
        "Read the configuration of a station",
        OPERATORS,
        StationConfiguration,
        "unknown-station",
        "station-offline",
        "station-refused",
        cost="few",
    )
    async def get_configuration(http: HttpRequest, station_id: _StationPath, asked: AskedNode = None) -> HttpResponse:
        """Asks the station for its settings.

        The station has 30 s to respond, and in OCPP 2.0.1 another 30 s for the report.
        """
        return await handler.respond_at(http, asked, lambda: configuration.read(station_id))

    @api.post(
        "/stations/{id}/configuration",
        "changeConfiguration",
        "Change a key of a station's configuration",
        OPERATORS,
        ConfigurationChange,
        "unknown-station",
        "station-offline",
        "station-refused",
    )
    async def change_configuration(
        http: HttpRequest, station_id: _StationPath, body: ConfigurationBody, asked: AskedNode = None
    ) -> HttpResponse:
        """Sends the new value to the station, and waits for the response.

        If the station refuses, `station_status` in the problem has the station's status.
        """
        return await handler.respond_at(http, asked, lambda: configuration.change(station_id, body.key, body.value))

    return api.router
