"""The station of a point that is retired."""

from pathlib import Path

from tests.nodes.features.stations.messages_16 import start, stop
from tests.nodes.features.stations.stations import POINTS, connected, site


async def test_a_station_stops_and_switches_off_and_its_last_reading_is_billed(tmp_path: Path) -> None:
    async with site(tmp_path) as place, connected(place.url) as station:
        await place.accept()
        await place.ask("PUT", "/v1/cards/TAG1", driver_id="ana")
        await station.boot()
        begun = await start(station)
        await place.ask("PATCH", f"/v1/points/{POINTS[0]}", retired=True)
        assert await station.heard("RemoteStopTransaction") == {"transaction_id": begun.transaction_id}
        assert await station.heard("ChangeAvailability") == {"connector_id": 1, "type": "Inoperative"}
        await stop(station, begun.transaction_id, 1_130, reason="Remote")
        (ended,) = await place.sessions("ana")
        assert (ended["status"], ended["reason"], ended["energy_wh"]) == ("COMPLETED", "point-retired", 130)
        await place.ask("PATCH", f"/v1/points/{POINTS[0]}", retired=False)
        assert (await station.heard("ChangeAvailability"))["type"] == "Operative"
