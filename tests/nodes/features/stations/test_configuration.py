"""Reading and changing a station's configuration, in virtual time."""

import asyncio
from pathlib import Path
from typing import Any

import orjson

from nodes.features.stations.configuration import Configuration
from nodes.features.stations.ocpp.schemas import Version
from nodes.responses.response import Response
from tests.nodes.features.stations.virtual_site import VirtualSite, play


def body(response: Response, status: int = 200) -> Any:
    assert response.status == status, response.body
    return orjson.loads(response.body)


def test_keys_of_16_are_read_and_changed(tmp_path: Path) -> None:
    async def story(place: VirtualSite) -> None:
        configuration = Configuration(place.node.stations, place.operator)
        assert body(await configuration.read("CP1"), 409)["type"].endswith("station-offline")
        box = await place.box()
        keys = [("Url", False, "ws://a:b@host/x"), ("Connectors", True, "2"), ("AuthorizationKey", False, "6162")]
        listed = [dict(zip(("key", "readonly", "value"), each, strict=True)) for each in keys]
        box.replies["GetConfiguration"] = {"configurationKey": listed}
        assert [tuple(each.values()) for each in body(await configuration.read("CP1"))["items"]] == [
            ("AuthorizationKey", None, False, True),
            ("Connectors", "2", True, False),
            ("Url", "ws://***@host/x", False, True),
        ]
        for status, needs_restart in (("Accepted", False), ("RebootRequired", True)):
            box.replies["ChangeConfiguration"] = status
            assert body(await configuration.change("CP1", "Url", "x"))["needs_restart"] is needs_restart
        for reply, words in (("Rejected", "read-only"), ("NotSupported", "no such key"), (None, "didn't answer")):
            box.replies["ChangeConfiguration"] = reply
            assert words in body(await configuration.change("CP1", "Connectors", "3"), 409)["detail"]
        box.replies["ChangeConfiguration"] = "Accepted"
        await configuration.change("CP1", "AuthorizationKey", "6162636465666768696a6b6c6d6e6f70")
        assert body(place.operator.station("CP1"))["has_password"]
        assert "616263" not in str(place.node.stations.actor("CP1").recorder.messages.shown())

    play(tmp_path, story)


def test_variables_of_201_come_in_parts_and_are_set_by_their_keys(tmp_path: Path) -> None:
    async def story(place: VirtualSite) -> None:
        configuration = Configuration(place.node.stations, place.operator)
        box = await place.box(Version.V2_0_1)
        odd = {
            "component": {"name": "a/b", "instance": "x", "evse": {"id": 1, "connectorId": 2}},
            "variable": {"name": "Power", "instance": "50%"},
        }
        attributes = [{"value": "7", "mutability": "ReadOnly"}, {"type": "Target", "value": "11"}]
        plain = {"component": {"name": "C"}, "variable": {"name": "V"}, "variableAttribute": [{"value": "1"}]}
        for is_complete in (False, True):
            reading = asyncio.ensure_future(configuration.read("CP1"))
            await asyncio.sleep(1)
            part = {"requestId": box.heard("GetBaseReport")[-1]["requestId"], "generatedAt": "2026-05-04T07:00:00Z"}
            await box.call(
                "NotifyReport", **part, seqNo=0, tbc=True, reportData=[odd | {"variableAttribute": attributes}]
            )
            await box.call("NotifyReport", **part, seqNo=1, tbc=not is_complete, reportData=[plain])
            found = body(await reading)
            assert found["is_complete"] is is_complete
        key = "a%2Fb[x]@1:2/Power[50%25]"
        assert [(each["key"], each["value"], each["is_read_only"]) for each in found["items"]] == [
            (key, "7", True),
            (f"{key}#Target", "11", False),
            ("C/V", "1", False),
        ]
        box.replies["SetVariables"] = {"setVariableResult": [odd | {"attributeStatus": "RebootRequired"}]}
        assert body(await configuration.change("CP1", f"{key}#Target", "9"))["needs_restart"]
        wanted = odd | {"attributeType": "Target", "attributeValue": "9"}
        assert box.heard("SetVariables") == [{"setVariableData": [wanted]}]
        assert "Component/Variable" in body(await configuration.change("CP1", "HeartbeatInterval", "9"), 422)["detail"]

    play(tmp_path, story)
