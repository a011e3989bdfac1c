"""Notes for the audit when a node has had the time to act on what a station does.

Clocks may be wrong, and nodes down or cut off. So only time counts in which both can talk, and a moment is noted as the version
that the point had then.
"""

import asyncio
from collections import deque
from collections.abc import Mapping
from dataclasses import dataclass

from sim.charger.connector import Connector, Status
from sim.charger.firmware import BROKEN_JSON
from sim.charger.memory import Charge
from sim.charger.station import Station
from sim.fleet.city import CityStation
from sim.history import Json
from sim.worlds.virtual.host import Host
from sim.worlds.virtual.station_connections import StationConnection, StationConnections

_LOOK_S = 30.0
_FREE_CHECKS = 6
"""Three minutes, after which a connector without a car must be free at the node (``sim.audit.p11_energy``)."""
_UNASKED_CHECKS = 20
"""Ten minutes, within which a node must ask again to stop a charge."""
_WARNING_CHECKS = 4
"""A warning may come two minutes before a late response, when the call has timed out."""
_WARN_S = 1.0
"""How long a node has for a warning. It needs no disk for that."""

_Warning = tuple[str | None, int | None]
_Version = tuple[int, int]


@dataclass(slots=True)
class _Period:
    """Consecutive looks at which a connector was in the same state."""

    state: tuple[str, int, bool]
    """Its last transaction, the requests to stop that, and whether it runs."""
    version: _Version
    """Of the point at the first look."""
    checks: int = 0


class StationWatch:
    """Looks at one station and its node at intervals. It changes neither."""

    def __init__(
        self, station: Station, place: CityStation, hosts: Mapping[str, Host], connections: StationConnections
    ) -> None:
        self.notes: dict[str, Json] = {}
        """Members of ``stations.json``, by the station's key of a transaction."""
        self.unwarned: list[str] = []
        """Messages of the station that the operator has to learn of, and after which its warning stayed as it was."""
        self._station = station
        self._place = place
        self._hosts = hosts
        self._connections = connections
        self._connection: StationConnection | None = None
        """At the last look; None: they could not talk."""
        self._periods: dict[int, _Period] = {}
        self._warnings: deque[_Warning] = deque(maxlen=_WARNING_CHECKS)
        """At the last looks over the present connection."""
        self._rejection: str | None = None
        """How the response begins that rejects the last ``ReserveNow``."""

    async def run(self) -> None:
        """Look until cancelled."""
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
        """A message has arrived at the station or at its node."""
        if '","ReserveNow",' in text:
            self._rejection = f'[3,{text.split(",")[1]},{{"status":"Rejected"'
        is_rejection = self._rejection is not None and text.startswith(self._rejection)
        if (is_rejection or BROKEN_JSON in text) and len(self._warnings) == _WARNING_CHECKS and self._can_talk():
            asyncio.get_running_loop().call_later(_WARN_S, self._expect_warning, text, self._warnings[0])

    def _expect_warning(self, text: str, before: _Warning) -> None:
        if self._can_talk() and self._warning() == before:
            self.unwarned.append(text)

    def _can_talk(self) -> bool:
        """Whether the connection of the last look still works."""
        return self._connection is not None and self._connections.working(self._station) is self._connection

    def _warning(self) -> _Warning:
        """Return the warning that the node shows about the station, and its time."""
        node = self._hosts[self._place.node_id].node
        assert node is not None
        warnings = node.stations.actor(self._place.id).warnings
        return warnings.last, warnings.last_ms

    def _check_connector(self, connector: Connector) -> None:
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
