"""A station's events, messages, uptime and configuration."""

from collections.abc import Callable, Coroutine
from typing import Annotated, Any, Literal

import orjson
from fastapi import APIRouter, Path, Query, Response
from fastapi import Request as HttpRequest
from pydantic import Field

from nodes.api.documentation import problems, success
from nodes.api.request_handler import RequestHandler
from nodes.api.routes._at_node import AskedNode, run_at
from nodes.api.schemas.fields import Body, Millis, response_field
from nodes.api.schemas.responses import AnswerModel
from nodes.api.schemas.stations import StationEventAnswer
from nodes.domain._station_events import EventKind, Uptime
from nodes.domain.station import STATION_ID_PATTERN
from nodes.ocpp._configuration import Configuration
from nodes.ocpp._recorder import event_json
from nodes.ocpp.operator import StationOperator
from nodes.ocpp.schemas import Json
from nodes.responses.answer import Answer
from nodes.responses.record_json import record_json
from nodes.responses.record_models import ModelOf

_StationPath = Annotated[str, Path(alias="id", pattern=STATION_ID_PATTERN, examples=["CP1"])]
_Kinds = Annotated[list[EventKind] | None, Query(alias="kind", description="only these kinds; may be repeated")]
_Cursor = Annotated[str | None, Query(pattern=r"^[0-9]{1,18}$", description="`next_cursor` of the page before")]
_Limit = Annotated[int, Query(ge=1, le=200)]


class StationEventPage(AnswerModel):
    """Events, newest first."""

    items: list[StationEventAnswer]
    next_cursor: str | None


class StationMessage(AnswerModel):
    """An OCPP message."""

    at_ms: Millis
    direction: Literal["from-station", "to-station"]
    type: Literal["call", "result", "error", "unreadable"]
    action: str | None = Field(description="of a response: that of its call")
    text: str = Field(description="with `***` in place of secrets", examples=['[2,"7","Heartbeat",{}]'])
    size: int = Field(description="length of the whole message")
    is_cut: bool


class StationMessages(AnswerModel):
    """Messages, newest first."""

    items: list[StationMessage]


class UptimePeriod(ModelOf[AnswerModel, Uptime, response_field]):
    """How a period that ends now divides."""


class StationUptime(AnswerModel):
    """The last 24 hours, 7 days and 30 days."""

    day: UptimePeriod
    week: UptimePeriod
    month: UptimePeriod


class ConfigurationKey(AnswerModel):
    """A setting of a station."""

    key: str = Field(examples=["HeartbeatInterval"])
    value: str | None
    is_read_only: bool
    is_secret: bool = Field(description="whether its value, or a part of it, is hidden")


class StationConfiguration(AnswerModel):
    """The settings of a station, sorted by key."""

    items: list[ConfigurationKey]
    is_complete: bool = Field(description="false: the station's report has broken off")


class ConfigurationBody(Body):
    """A setting's new value."""

    key: str = Field(
        min_length=1,
        max_length=400,
        description="as the list has it; in OCPP 2.0.1 `Component/Variable`",
        examples=["HeartbeatInterval"],
    )
    value: str = Field(max_length=2_500, examples=["300"])


class ConfigurationChange(AnswerModel):
    """A setting that the station has accepted."""

    key: str
    needs_restart: bool = Field(description="whether it takes effect only after the station's restart")


def station_history_router(handler: RequestHandler) -> APIRouter:
    """Return the routes."""
    router = APIRouter(prefix="/v1", tags=["stations"])
    node = handler.node
    gateway, operator = node.stations, StationOperator(node.stations, node.actor, node.clock)
    configuration = Configuration(gateway, operator)

    async def run(
        http: HttpRequest,
        operation: str,
        asked: str | None,
        station_id: str | None,
        read: Callable[[], Coroutine[Any, Any, Json]],
    ) -> Response:
        async def answer() -> Answer:
            if station_id is not None and gateway.registry.find(station_id) is None:
                return operator.station(station_id)
            return Answer(200, orjson.dumps(await read()))

        return await run_at(handler, http, operation, asked, answer)

    async def events(station_id: str | None, kinds: list[EventKind] | None, cursor: str | None, limit: int) -> Json:
        before = None if cursor is None else int(cursor)
        found = await gateway.history.read(station_id, tuple(kinds or ()), limit + 1, before)
        next_cursor = str(found[limit - 1].id) if len(found) > limit else None
        return {"items": [event_json(each) for each in found[:limit]], "next_cursor": next_cursor}

    @router.get(
        "/station-events",
        operation_id="listAllStationEvents",
        summary="List the events of all stations of this node",
        responses=success(StationEventPage, point=False) | problems(),
    )
    async def list_all_events(
        http: HttpRequest, kinds: _Kinds = None, cursor: _Cursor = None, limit: _Limit = 50, asked: AskedNode = None
    ) -> Response:
        """With `kind=card`: the cards that were refused, and why."""
        return await run(http, "listAllStationEvents", asked, None, lambda: events(None, kinds, cursor, limit))

    @router.get(
        "/stations/{id}/events",
        operation_id="listStationEvents",
        summary="List the events of a station",
        responses=success(StationEventPage, point=False) | problems("unknown-station"),
    )
    async def list_events(
        http: HttpRequest,
        station_id: _StationPath,
        kinds: _Kinds = None,
        cursor: _Cursor = None,
        limit: _Limit = 50,
        asked: AskedNode = None,
    ) -> Response:
        """The last 100 of each kind. They survive restarts, once an operator has stored the station."""
        return await run(http, "listStationEvents", asked, station_id, lambda: events(station_id, kinds, cursor, limit))

    @router.get(
        "/stations/{id}/messages",
        operation_id="listStationMessages",
        summary="List the last OCPP messages of a station",
        responses=success(StationMessages, point=False) | problems("unknown-station"),
    )
    async def list_messages(http: HttpRequest, station_id: _StationPath, asked: AskedNode = None) -> Response:
        """Up to 100, in both directions, since the node's start."""

        async def read() -> Json:
            return {"items": gateway.actor(station_id).recorder.messages.shown()}

        return await run(http, "listStationMessages", asked, station_id, read)

    @router.get(
        "/stations/{id}/uptime",
        operation_id="getStationUptime",
        summary="Get the uptime of a station",
        responses=success(StationUptime, point=False) | problems("unknown-station"),
    )
    async def get_uptime(http: HttpRequest, station_id: _StationPath, asked: AskedNode = None) -> Response:
        """How long it was connected. Nothing is known of it while its node is down, so that time is told apart."""

        async def read() -> Json:
            return {name: record_json(each) for name, each in (await gateway.history.uptimes(station_id)).items()}

        return await run(http, "getStationUptime", asked, station_id, read)

    @router.get(
        "/stations/{id}/configuration",
        operation_id="getConfiguration",
        summary="Read the configuration of a station",
        responses=success(StationConfiguration, point=False)
        | problems("unknown-station", "station-offline", "station-refused"),
    )
    async def get_configuration(http: HttpRequest, station_id: _StationPath, asked: AskedNode = None) -> Response:
        """Asks the station, which has 30 s to respond, and in OCPP 2.0.1 another 30 s for its report."""
        return await run_at(handler, http, "getConfiguration", asked, lambda: configuration.read(station_id))

    @router.post(
        "/stations/{id}/configuration",
        operation_id="changeConfiguration",
        summary="Change a key of a station's configuration",
        responses=success(ConfigurationChange, point=False)
        | problems("unknown-station", "station-offline", "station-refused"),
    )
    async def change_configuration(
        http: HttpRequest, station_id: _StationPath, body: ConfigurationBody, asked: AskedNode = None
    ) -> Response:
        """Responds when the station has. If that refuses, `station_status` of the problem has its word."""
        return await run_at(
            handler, http, "changeConfiguration", asked, lambda: configuration.change(station_id, body.key, body.value)
        )

    return router
