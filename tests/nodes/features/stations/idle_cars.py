"""A tariff with an idle fee, and a car that stays plugged in when it is full."""

from typing import Any

from nodes.domain.commands import ChangePoint
from nodes.domain.tariffs.pricing import read_tariff
from nodes.features.stations.ocpp.schemas import Version
from nodes.features.tariffs.entries import TariffEntry
from nodes.node import Node
from nodes.requests.request import Request
from tests.nodes.features.stations.virtual_site import Box, VirtualSite, charging


async def assign_tariff(node: Node) -> None:
    tariff = read_tariff({"energy": 0.5, "idle": {"after_min": 10, "per_min": 0.1}}, "BRL").tariff
    node.tariffs.put([TariffEntry("standard", tariff)])
    for point in list(node.actor.points()):
        assert (await node.handle(Request(point.id, ChangePoint(tariff="standard")))).status == 200


async def says(box: Box, state: str) -> Any:
    if box.is_16:
        return await box.shows(state)
    info = {"transactionId": box.transaction, "chargingState": state}
    event = {"eventType": "Updated", "triggerReason": "ChargingStateChanged", "seqNo": 99}
    return await box.call("TransactionEvent", timestamp=box._time(0), transactionInfo=info, **event)


async def full_car(place: VirtualSite, version: Version) -> tuple[Box, str]:
    """Return a station whose car has just become full with 4 kWh, and its session."""
    await assign_tariff(place.node)
    box, session_id = await charging(place, version)
    await says(box, "SuspendedEV")
    return box, session_id


async def cost(place: VirtualSite, session_id: str) -> int:
    return int((await place.session(session_id))["cost_minor"])
