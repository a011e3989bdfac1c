"""A report with thousands of readings, of which the point's actor sees only some, bills the same energy."""

import asyncio
from pathlib import Path

import pytest

from nodes.features.stations.ocpp.schemas import Version
from nodes.store.queries import find_readings
from tests.nodes.features.stations.virtual_site import VirtualSite, charging, play

COUNT = 4_000


@pytest.mark.parametrize(
    ("register", "energy_wh"),
    [
        (lambda at: 5_000 + at, 4_000 + COUNT),
        (lambda at: 5_000 + at if at <= 1_001 else at - 1_001, 4_000 + COUNT),
        (lambda at: 0 if at == 1_001 else 5_000 + at, 4_000 + COUNT),
        (lambda at: 5_000 + at + 9_000_000 * (at > 1_001), 4_000 + COUNT - 1),
    ],
    ids=["steady", "reset", "single zero", "jump"],
)
def test_the_energy_of_thousands_of_readings(tmp_path: Path, register, energy_wh: int) -> None:
    async def story(place: VirtualSite) -> None:
        box, session_id = await charging(place, Version.V1_6)
        await asyncio.sleep(COUNT + 10)
        values = [
            {"timestamp": box._time(COUNT - at), "sampledValue": [{"value": str(register(at))}]}
            for at in range(1, COUNT + 1)
        ]
        await box.call("MeterValues", connectorId=1, transactionId=box.transaction, meterValue=values)
        assert (await place.session(session_id))["energy_wh"] == energy_wh
        assert len(await place.node.store.read(find_readings, session_id)) > COUNT

    play(tmp_path, story)
