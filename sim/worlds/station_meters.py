"""Writes the energy that a station's meters count for each vehicle into the run's power log."""

from sim.city.charger.connector import Connector
from sim.city.charger.energy import MJ_PER_WH, Conduct, Visit
from sim.city.charger.limits import OWN_LIMIT_A
from sim.city.charger.station import Station
from sim.city.city import CityStation
from sim.fleet.client.fleet_client import FleetClient
from sim.records.history import Json
from sim.records.power_log import PowerLog
from sim.scenario.stations.quirks import Quirk

STATION_CLOCK_ERROR_MS = 50_000
NODE_CLOCK_ERROR_MS = 10_000
"""Allowed error of a node's clock.

With ``STATION_CLOCK_ERROR_MS`` this adds up to the minute by which clocks may differ where a limit changes
(docs/explanation/promises.md).
"""


class StationMeters:
    """Logs the power that each vehicle at one station really drew between plugging in and unplugging."""

    def __init__(self, station: Station, place: CityStation, client: FleetClient, skew_ms: float) -> None:
        self.has_wrong_clock = abs(skew_ms) > STATION_CLOCK_ERROR_MS
        self._station = station
        self._place = place
        self._client = client
        self._zero_ms = client.start_ms + skew_ms
        """The time on the station's clock at the scenario's start."""
        self._plugged_ms: dict[int, int] = {}
        station.on_plug_in = self._begin
        station.on_unplug = self._end

    def close(self) -> None:
        """Log the vehicles that are still plugged in."""
        for number in list(self._plugged_ms):
            self._end(self._station.connectors[number])

    def _begin(self, connector: Connector) -> None:
        assert connector.vehicle is not None
        connector.vehicle.flows = []
        self._plugged_ms[connector.id] = self._station.clock.now_ms()

    def _end(self, connector: Connector) -> None:
        vehicle = connector.vehicle
        now_ms = self._station.clock.now_ms()
        if vehicle is None or (plugged_ms := self._plugged_ms.pop(connector.id, None)) is None:
            return
        connector.measure(now_ms)
        point_id = self._place.points[connector.id - 1].id
        flows = vehicle.flows or []
        site = self._client.city.power_site_of[point_id]
        visit = vehicle.visit or Visit(self._place.id, "station", 0)
        for_audit: Json = {"conduct": [flow.conduct for flow in flows], "has_wrong_clock": self.has_wrong_clock}
        quirks = self._station.model.quirks
        if Quirk.OWN_LIMIT in quirks:
            for_audit["own_limit_a"] = OWN_LIMIT_A
        for_audit["takes_profiles"] = Quirk.REJECTS_PROFILES not in quirks
        write = self._client.power_log.write
        PowerLog(write if site.definition is None else lambda line: write(line | for_audit)).charge(
            site.name,
            point_id,
            visit.vehicle,
            visit.class_name,
            arrival_s=self._seconds(plugged_ms) if visit.arrival_s is None else visit.arrival_s,
            plugged_s=self._seconds(plugged_ms),
            departure_s=visit.departure_s,
            unplugged_s=self._seconds(now_ms),
            wanted_wh=visit.wanted_wh,
            max_w=min(vehicle.power_w, connector.power_w * connector.phases_used // connector.phases),
            segments=[
                (self._seconds(f.from_ms), self._seconds(f.until_ms), f.first_w, f.last_w, f.energy_mj / MJ_PER_WH)
                for f in flows
            ],
            phases=connector.phases_used,
            obeys=site.definition is None or all(flow.conduct is Conduct.OBEYS for flow in flows),
        )

    def _seconds(self, station_ms: int) -> float:
        return round((station_ms - self._zero_ms) / 1000, 3)
