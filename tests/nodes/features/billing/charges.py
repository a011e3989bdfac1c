"""Makes charges, and reads and corrects their bills."""

import asyncio
from typing import Any

from nodes.domain.billing.bill import BillQuery, Correction
from nodes.domain.commands import ChangePoint, Stop
from nodes.domain.tariffs.pricing import read_tariff
from nodes.features.billing.queries import list_bills
from nodes.features.stations.ocpp.schemas import Version
from nodes.features.tariffs.entries import TariffEntry
from nodes.responses.response import Response
from tests.nodes.features.stations.virtual_site import VirtualSite, charging
from tests.nodes.running import Client

DAY_S = 86_400


async def bills(place: VirtualSite, *names: str) -> list[tuple[Any, ...]]:
    """Return these members of all bills, whose numbers have no gaps."""
    await asyncio.sleep(1)
    found = [bill for bill, _ in await place.node.store.read(list_bills, BillQuery(is_oldest_first=True, limit=100))]
    assert [bill.number for bill in found] == list(range(1, len(found) + 1))
    return [tuple(getattr(bill, name) for name in names or ("cause", "energy_wh", "incl_minor")) for bill in found]


async def correct(place: VirtualSite, number: int, by: str = "support", **changes: Any) -> Response:
    return await place.node.billing.operator.correct(f"server1.b{number}", Correction("why", **changes), by)


async def with_tariff(place: VirtualSite, **written: Any) -> None:
    tariff = read_tariff(written, "BRL").tariff
    place.node.tariffs.put([TariffEntry("standard", tariff, {})])
    await place.ask(ChangePoint(tariff="standard"))


async def unreported(place: VirtualSite, version: Version = Version.V1_6) -> Any:
    """Return a station whose session was stopped by app at 4,000 Wh, and which hasn't reported the end."""
    box, session_id = await charging(place, version)
    await place.ask(Stop(session_id))
    return box


async def charge(client: Client, point: str, driver_id: str, energy_wh: int) -> dict[str, Any]:
    """Return a bill of that energy, which follows the session's own and its credit: no charge is that fast."""
    session = (
        await client.post(
            f"/v1/points/{point}/start",
            {"driver_id": driver_id},
            headers={"Idempotency-Key": f"{driver_id.encode().hex()}{energy_wh}"},
        )
    ).body
    await client.post(f"/v1/sessions/{session['id']}/stop", {"energy_wh": 0})
    (empty,) = (await client.get("/v1/bills", params={"session_id": session["id"]})).body["items"]
    reply = await client.post(f"/v1/bills/{empty['id']}/corrections", {"reason": "=1+1", "energy_wh": energy_wh})
    assert reply.status == 201, reply.body
    return dict(reply.body["bill"])
