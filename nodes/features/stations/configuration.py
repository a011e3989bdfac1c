"""Reads and changes a station's configuration, as one list of keys for all OCPP versions.

A variable of OCPP 2.0.1 has the key ``Component[instance]@evse:connector/Variable[instance]#Attribute``, of which only the two
names are required. These signs are percent-encoded within names.
"""

import asyncio
import re
from contextlib import suppress
from urllib.parse import unquote

import orjson

from nodes.config import CALL_TIMEOUT_S
from nodes.domain.json_object import Json
from nodes.features.stations.actor import StationActor
from nodes.features.stations.gateway import StationGateway
from nodes.features.stations.ocpp.messages import status_in
from nodes.features.stations.ocpp.schemas import Version
from nodes.features.stations.ocpp.secrets import is_secret_name, shown_text
from nodes.features.stations.operator import StationOperator
from nodes.responses.problems import INVALID_REQUEST, STATION_REFUSED, problem
from nodes.responses.response import Response

_KEYS_MAX = 5_000
_VALUE_CHARS = 2_500
"""Maximum length of a value, which is the longest that OCPP allows."""
_NAME = r"[^][/@#]+"
_KEY = re.compile(
    rf"({_NAME})(?:\[({_NAME})\])?(?:@(\d{{1,4}})(?::(\d{{1,4}}))?)?/({_NAME})(?:\[({_NAME})\])?(?:#(\w+))?", re.ASCII
)
_UNKNOWN = "it has no such key"
_REFUSALS = {
    "Rejected": "the key is read-only, or the value isn't allowed",
    "NotSupported": _UNKNOWN,
    "UnknownComponent": _UNKNOWN,
    "UnknownVariable": _UNKNOWN,
    "NotSupportedAttributeType": "the variable has no such attribute",
}


class Configuration:
    """Reads and changes the configuration of stations.

    The node keeps no copy, because the configuration can be changed at the station, too.
    """

    def __init__(self, gateway: StationGateway, operator: StationOperator) -> None:
        self._gateway = gateway
        self._operator = operator

    async def read(self, station_id: str) -> Response:
        """Return a station's keys, sorted, without the values of secret ones."""
        actor = self._gateway.actors.get(station_id)
        if actor is not None and actor.dialect.version is not Version.V1_6:
            return await self._read_report(actor)
        response = await self._ask(station_id, "GetConfiguration", {})
        if isinstance(response, Response):
            return response
        listed = response.get("configurationKey")  # a lenient station's response isn't checked
        found = (
            [entry for entry in listed if isinstance(entry, dict) and "key" in entry]
            if isinstance(listed, list)
            else []
        )
        items = [
            _item(str(entry["key"]), str(entry["key"]), entry.get("value"), entry.get("readonly") in (True, "true"))
            for entry in found[:_KEYS_MAX]
        ]
        return _listed(items, is_complete=len(found) <= _KEYS_MAX)

    async def change(self, station_id: str, key: str, value: str) -> Response:
        """Set a key, and return whether the station needs a restart for it."""
        actor = self._gateway.actors.get(station_id)
        if actor is None or actor.connection is None or actor.dialect.version is Version.V1_6:
            response = await self._ask(station_id, "ChangeConfiguration", {"key": key, "value": value})
        elif (variable := _variable_of(key)) is not None:
            wanted = {"setVariableData": [variable | {"attributeValue": value}]}
            response = await self._ask(station_id, "SetVariables", wanted)
        else:
            flaw = "expected Component/Variable, such as OCPPCommCtrlr/HeartbeatInterval"
            return problem(INVALID_REQUEST, f"key: {flaw}", errors=[{"field": "key", "message": flaw}])
        if isinstance(response, Response):
            return response
        if (status := status_in(response)) in ("Accepted", "RebootRequired"):
            return Response(200, orjson.dumps({"key": key, "needs_restart": status == "RebootRequired"}))
        status = shown_text(status[:60])
        detail = f"{station_id} didn't change {key}: {_REFUSALS.get(status, 'it gave no reason')} ({status})"
        return problem(STATION_REFUSED, detail, station_status=status)

    async def _read_report(self, actor: StationActor) -> Response:
        """Read the configuration of an OCPP 2.0.1 station, which sends its variables in parts after the response."""
        items: list[Json] = []
        request_id = self._gateway.new_number()
        ended = asyncio.Event()

        def on_part(part: Json) -> None:
            for report_data in part.get("reportData", ()):
                if len(items) <= _KEYS_MAX:
                    items.extend(_items_of(report_data))
            if not part.get("tbc"):
                ended.set()

        actor.report_readers[request_id] = on_part
        try:
            wanted = {"requestId": request_id, "reportBase": "FullInventory"}
            if isinstance(response := await self._ask(actor.id, "GetBaseReport", wanted), Response):
                return response
            if (status := status_in(response)) == "EmptyResultSet":
                ended.set()
            elif status != "Accepted":
                return problem(STATION_REFUSED, f"{actor.id} doesn't report its configuration ({status[:60]})")
            with suppress(TimeoutError):
                async with asyncio.timeout(CALL_TIMEOUT_S):
                    await ended.wait()
        finally:
            del actor.report_readers[request_id]
        return _listed(items[:_KEYS_MAX], is_complete=ended.is_set() and len(items) <= _KEYS_MAX)

    async def _ask(self, station_id: str, action: str, payload: Json) -> Json | Response:
        """Send a call, and return the station's response or a problem.

        The call is sent as an operator's command, so that a new password is stored.
        """
        outcome = await self._operator.command(station_id, action, payload)
        if outcome.status != 200:
            return outcome
        result = outcome.json()
        response: Json = result["response"]
        if result["status"] == "ANSWERED":
            return response
        if result["status"] == "TIMED_OUT" or response["code"] == "Disconnected":
            return problem(STATION_REFUSED, f"{station_id} didn't answer {action}; read its configuration again")
        return problem(STATION_REFUSED, f"{station_id} answered {action} with {shown_text(response['code'][:60])}")


def _listed(items: list[Json], *, is_complete: bool) -> Response:
    by_key = {item["key"]: item for item in items}  # a station may repeat a part
    ordered = [by_key[key] for key in sorted(by_key, key=str.lower)]
    return Response(200, orjson.dumps({"items": ordered, "is_complete": is_complete}))


def _item(key: str, name: str, value: object, is_read_only: bool, *, is_secret: bool = False) -> Json:
    text = None if value is None else (value if isinstance(value, str) else orjson.dumps(value).decode())[:_VALUE_CHARS]
    is_secret = is_secret or is_secret_name(name)
    shown = None if text is None or is_secret else shown_text(text)
    return {"key": key[:400], "value": shown, "is_read_only": is_read_only, "is_secret": is_secret or shown != text}


def _items_of(data: Json) -> list[Json]:
    component = data["component"]
    variable = data["variable"]
    evse = component.get("evse", {})
    place = ":".join(str(evse[name]) for name in ("id", "connectorId") if name in evse)
    key = f"{_named(component)}{'@' if place else ''}{place}/{_named(variable)}"
    return [
        _item(
            key if attribute.get("type", "Actual") == "Actual" else f"{key}#{attribute['type']}",
            variable["name"],
            attribute.get("value"),
            attribute.get("mutability") == "ReadOnly" or attribute.get("constant") is True,
            is_secret=attribute.get("mutability") == "WriteOnly" or is_secret_name(variable.get("instance", "")),
        )
        for attribute in data["variableAttribute"]
    ]


def _named(part: Json) -> str:
    name, instance = (
        re.sub(r"[][/@#%]", lambda sign: f"%{ord(sign[0]):02X}", part.get(member, ""))
        for member in ("name", "instance")
    )
    return f"{name}[{instance}]" if instance else name


def _variable_of(key: str) -> Json | None:
    """Return the members of ``SetVariables`` that a key stands for."""
    if (found := _KEY.fullmatch(key)) is None:
        return None
    component, of_component, evse, connector, variable, of_variable, attribute = found.groups()

    def named(name: str, instance: str | None) -> Json:
        return {"name": unquote(name)} | ({} if instance is None else {"instance": unquote(instance)})

    wanted: Json = {"component": named(component, of_component), "variable": named(variable, of_variable)}
    if evse is not None:
        wanted["component"]["evse"] = {"id": int(evse)} | ({} if connector is None else {"connectorId": int(connector)})
    return wanted if attribute is None else wanted | {"attributeType": attribute}
