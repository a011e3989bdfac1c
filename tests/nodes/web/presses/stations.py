"""An operator's presses about a charging station: its record, its configuration and its commands."""

import json
import threading
from collections.abc import Callable
from contextlib import suppress
from typing import Any

from websockets.exceptions import ConnectionClosed
from websockets.sync.client import ClientConnection, connect

from tests.nodes.charging_station import call
from tests.nodes.web.presses.accounts import give_card
from tests.nodes.web.presses.scene import (
    Press,
    Scene,
    about_record,
    asking,
    button,
    filling,
)

CONFIGURATION = {"configurationKey": [{"key": "LightIntensity", "readonly": False, "value": "50"}]}
RESULTS = {"GetConfiguration": CONFIGURATION, "UnlockConnector": {"status": "Unlocked"}}
"""A station's results by action. Each other call is accepted."""


def add_station(scene: Scene, **members: Any) -> tuple[str, str]:
    """Add a station with the scene's name at the far node, and return its path and its view."""
    address = f"stations/{scene.name}?node={scene.far_node}"
    scene.send("PUT", address, {"registration": "ACCEPTED"} | members)
    return address, f"operator/{address}"


def about_station(scene: Scene, prepare: Callable[[Any], Any], **wish: Any) -> Press:
    """Return a press that changes or deletes a station, whose certificate name a rival changes."""
    path, view = add_station(scene, connectors={"1": scene.far})
    return about_record(scene, view, prepare, path, {"certificate_name": f"rival-{scene.name}"}, **wish)


def change_station(scene: Scene) -> Press:
    return about_station(scene, filling(asking("Points"), station__certificate=scene.name), certificate_name=scene.name)


def reject_station(scene: Scene) -> Press:
    return about_station(scene, asking("Reject"), registration="REJECTED")


def delete_station(scene: Scene) -> Press:
    return about_station(scene, asking("Delete"))


def answer_calls(connection: ClientConnection, calls: list[tuple[str, Any]]) -> None:
    """Note the action and payload of each call of the node, and carry the call out, until the connection ends."""
    with suppress(ConnectionClosed):
        for message in connection:
            _, message_id, action, payload = json.loads(message)
            calls.append((action, payload))
            connection.send(json.dumps([3, message_id, RESULTS.get(action, {"status": "Accepted"})]))


def about_call(scene: Scene, prepare: Callable[[Any], Any], action: str, **members: Any) -> Press:
    """Return a press whose effect is that a connected station gets a call with these members."""
    _, view = add_station(scene, connectors={"1": scene.far})
    url = f"{scene.far_url.replace('http', 'ws')}/ocpp/{scene.name}"
    connection = scene.cleanup.enter_context(connect(url, subprotocols=["ocpp1.6"], ping_interval=None))
    call(connection, "BootNotification", chargePointVendor="Faisca", chargePointModel="F-22")
    call(connection, "StatusNotification", connectorId=1, status="Available", errorCode="NoError")
    calls: list[tuple[str, Any]] = []
    threading.Thread(target=answer_calls, args=(connection, calls), daemon=True).start()

    def effects() -> list[bool]:
        return [any(called == action and members.items() <= payload.items() for called, payload in calls)]

    return Press(view, prepare, effects, is_keyed=False)


def configure_station(scene: Scene) -> Press:
    def prepare(page: Any) -> Any:
        button(page, "Read configuration").click()
        return filling(asking("Change LightIntensity"), config__value="75")(page)

    return about_call(scene, prepare, "ChangeConfiguration", key="LightIntensity", value="75")


def restart_station(scene: Scene) -> Press:
    return about_call(scene, asking("Restart"), "Reset")


def unlock_connector(scene: Scene) -> Press:
    return about_call(scene, asking(f"{scene.name}, connector 1: unlock"), "UnlockConnector", connectorId=1)


def start_at_station(scene: Scene) -> Press:
    give_card(scene, scene.name)
    tag = scene.name.upper()
    prepare = filling(asking(f"{scene.name}, connector 1: start charging"), start__card=tag)
    return about_call(scene, prepare, "RemoteStartTransaction", idTag=tag)


PRESSES = [
    change_station,
    reject_station,
    delete_station,
    configure_station,
    restart_station,
    unlock_connector,
    start_at_station,
]
