"""Records for the audit when a node has had the time to react to a station.

Clocks may be wrong, and nodes may be down or cut off. So only time in which station and node can talk is counted, and a
moment is recorded as the point's version at that moment.
"""

import asyncio
from collections import deque
from collections.abc import Mapping
from dataclasses import dataclass

from sim.city.charger.connector import Connector, Status
from sim.city.charger.firmware import BROKEN_JSON
from sim.city.charger.memory import Charge
from sim.city.charger.station import Station
from sim.city.city import CityStation
from sim.records.history import Json
from sim.worlds.virtual.host import Host
from sim.worlds.virtual.stations.connections import StationConnection, StationConnections

_LOOK_S = 30.0
_FREE_CHECKS = 6
"""Number of checks (three minutes) after which a connector without a car must be free at the node
(``sim.audit.stations.p11_energy``).
"""
_UNASKED_CHECKS = 20
"""Number of checks (ten minutes) within which a node must ask again to stop a charge."""
_WARNING_CHECKS = 4
"""Number of checks for which past warnings are kept.

A warning may come two minutes before a late response, when the call has timed out.
"""
_WARN_S = 1.0
"""Time that a node has to show a warning. Warnings don't wait for the disk."""

_Warning = tuple[str | None, int | None]
_Version = tuple[int, int]


@dataclass(slots=True)
class _Period:
    """Consecutive checks at which a connector was in the same state."""

    state: tuple[str, int, bool]
    """The connector's last transaction, the number of requests to stop it, and whether the connector is charging."""
    version: _Version
    """The point's version at the first check."""
    checks: int = 0


class StationWatch:
    """Observes one station and its node at intervals, without changing either."""

    def __init__(
        self, station: Station, place: CityStation, hosts: Mapping[str, Host], connections: StationConnections
    ) -> None:
        self.notes: dict[str, Json] = {}
        """Additional members of transactions in ``stations.json``, by the station's key of the transaction."""
        self.unwarned: list[str] = []
        """The station's messages that should have caused a warning to the operator, but left the node's warning
        unchanged.
        """
        self._station = station
        self._place = place
        self._hosts = hosts
        self._connections = connections
        self._connection: StationConnection | None = None
        """The connection at the last check; None if station and node could not talk."""
        self._periods: dict[int, _Period] = {}
        self._warnings: deque[_Warning] = deque(maxlen=_WARNING_CHECKS)
        """The node's warning at each of the last checks over the current connection."""
        self._rejection: str | None = None
        """Prefix of the response that would reject the last ``ReserveNow``."""

    async def run(self) -> None:
        """Check the station at intervals until cancelled."""
        while True:
            await asyncio.sleep(_LOOK_S)
            connection = self._connections.working(self._station)
            if connection is not self._connection:
                self._periods.clear()
                self._warnings.clear()
            self._connection = connection
            if connection is not None:
                self._warnings.append(self._warning())
                for connector in self._station.connectors.values():
                    self._check_connector(connector)

    def on_message(self, text: str) -> None:
        """Inspect a message that has arrived at the station or the node, and expect a warning if the message calls
        for one.
        """
        if '","ReserveNow",' in text:
            self._rejection = f'[3,{text.split(",")[1]},{{"status":"Rejected"'
        is_rejection = self._rejection is not None and text.startswith(self._rejection)
        if (is_rejection or BROKEN_JSON in text) and len(self._warnings) == _WARNING_CHECKS and self._can_talk():
            asyncio.get_running_loop().call_later(_WARN_S, self._expect_warning, text, self._warnings[0])

    def _expect_warning(self, text: str, before: _Warning) -> None:
        if self._can_talk() and self._warning() == before:
            self.unwarned.append(text)

    def _can_talk(self) -> bool:
        """Whether the connection of the last check still works."""
        return self._connection is not None and self._connections.working(self._station) is self._connection

    def _warning(self) -> _Warning:
        """Return the text and time of the node's last warning about the station."""
        node = self._hosts[self._place.node_id].node
        assert node is not None
        warnings = node.stations.actor(self._place.id).warnings
        return warnings.last, warnings.last_ms

    def _check_connector(self, connector: Connector) -> None:
        """Count the checks at which a connector has been in one state, so that ``_note`` knows when the node must have reacted.

        The node must react only to a charge that goes on, and to a vehicle that has left. Any other state ends the period.
        """
        station = self._station
        node = self._hosts[self._place.node_id].node
        before = self._periods.pop(connector.id, None)
        charge = next((charge for charge in reversed(station.charges) if charge.connector_id == connector.id), None)
        point = None if node is None else node.actor.point(self._place.points[connector.id - 1].id)
        status = station.status(connector.id)
        is_charging = status is Status.CHARGING
        if charge is None or point is None or not (is_charging or status in (Status.AVAILABLE, Status.RESERVED)):
            return
        state = (charge.transaction, charge.stop_requests, is_charging)
        version = (point.epoch, point.seq)
        if before is not None and before.state == state:
            before.checks += 1
            self._periods[connector.id] = before
            self._note(charge, before, version)
        elif not station.memory.messages:  # the node knows all that has happened
            self._periods[connector.id] = _Period(state, version)

    def _note(self, charge: Charge, period: _Period, version: _Version) -> None:
        if charge.end_ms is not None and period.checks == _FREE_CHECKS:
            self.notes.setdefault(charge.transaction, {}).setdefault("free_at", version)
        elif charge.end_ms is None and period.checks == _UNASKED_CHECKS:
            unasked = {"unasked_from": period.version, "stops_before": charge.stop_requests}
            self.notes.setdefault(charge.transaction, {}).update(unasked)
            period.version = version
            period.checks = 0
