"""The calls with which a node itself reads and changes a station's settings, in OCPP 1.6 and 2.0.1."""

from collections.abc import Mapping
from contextlib import suppress
from typing import NamedTuple

from nodes.config import CALL_TIMEOUT_S
from nodes.domain.json_object import Json
from nodes.features.stations.actor import StationActor
from nodes.features.stations.ocpp.connection import Connection, Disconnected
from nodes.features.stations.ocpp.messages import status_in
from nodes.features.stations.ocpp.schemas import CallFailed, ErrorCode, Version

UNSUPPORTED = (ErrorCode.NOT_IMPLEMENTED, ErrorCode.NOT_SUPPORTED)
_DIGITS_MAX = 9


class Setting(NamedTuple):
    """The names of a station's setting: the key in OCPP 1.6, if any, and the component and variable in 2.0.1."""

    key: str
    component: str
    variable: str

    @property
    def address(self) -> Json:
        """The setting's component and variable, as OCPP 2.0.1 writes them."""
        return {"component": {"name": self.component}, "variable": {"name": self.variable}}


class SettingCalls:
    """Calls about settings on one connection."""

    def __init__(self, actor: StationActor, connection: Connection) -> None:
        self.actor = actor
        self.connection = connection
        self.is_16 = connection.version is Version.V1_6

    async def send(self, action: str, payload: Json) -> Json:
        """Return the response to a call. Raises ``CallFailed``, ``TimeoutError`` and ``Disconnected``."""
        return await self.connection.call(action, payload, CALL_TIMEOUT_S, is_lenient=self.actor.record.lenient)

    async def value(self, setting: Setting) -> str:
        """Return the value of a setting; empty if the station doesn't say."""
        with suppress(TimeoutError, Disconnected):
            return (await self.read(setting)).get(setting, "")
        return ""

    async def read(self, *settings: Setting) -> dict[Setting, str]:
        """Return the values of the given settings, as far as the station shows them.

        Raises ``TimeoutError`` and ``Disconnected``.
        """
        if not self.is_16:
            results = await self._accepted("get", {setting: setting.address for setting in settings})
            return {setting: str(result.get("attributeValue", "")) for setting, result in results.items()}
        values = {}
        for setting in settings:
            with suppress(CallFailed):
                response = await self.send("GetConfiguration", {"key": [setting.key]})
                for entry in _items(response, "configurationKey"):  # some stations answer with all their keys
                    match entry:
                        case {"key": str(key), "value": str(text)} if key.lower() == setting.key.lower():
                            values[setting] = text
        return values

    async def write(self, values: Mapping[Setting, str]) -> list[Setting]:
        """Change settings, and return the accepted settings. Raises ``TimeoutError`` and ``Disconnected``."""
        if not self.is_16:
            items = {setting: setting.address | {"attributeValue": value} for setting, value in values.items()}
            return list(await self._accepted("set", items))
        accepted = []
        for setting, value in values.items():
            with suppress(CallFailed):
                response = await self.send("ChangeConfiguration", {"key": setting.key, "value": value})
                if status_in(response) == "Accepted":
                    accepted.append(setting)
        return accepted

    async def _accepted(self, verb: str, items: dict[Setting, Json]) -> dict[Setting, Json]:
        """Get or set variables in a single call, or separately if the call fails. Returns the accepted results."""
        results: dict[Setting, Json] = {}
        try:
            response = await self.send(f"{verb.title()}Variables", {f"{verb}VariableData": list(items.values())})
        except CallFailed as error:
            if len(items) > 1 and error.code not in UNSUPPORTED:
                for setting, item in items.items():
                    results |= await self._accepted(verb, {setting: item})
            return results
        by_name = {setting.variable.lower(): setting for setting in items}
        for result in _items(response, f"{verb}VariableResult"):
            match result:
                case {"attributeStatus": "Accepted", "variable": {"name": str(name)}} if name.lower() in by_name:
                    results[by_name[name.lower()]] = result
        return results


def count_in(text: str) -> int | None:
    """Parse a setting's value as a count. Returns None if the value is no count."""
    digits = text.strip()
    return int(digits) if digits.isdecimal() and len(digits) <= _DIGITS_MAX else None


def _items(response: Json, member: str) -> list[Json]:
    """Return a list member of a response, or an empty list. A lenient station's response may contain anything."""
    items = response.get(member)
    return items if isinstance(items, list) else []
