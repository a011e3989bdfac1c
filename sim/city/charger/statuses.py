"""The connectors' statuses, and their reporting to the central system."""

from collections.abc import Callable, Mapping

from sim.city.charger.connector import Connector, Status
from sim.city.charger.dialect import Dialect
from sim.city.charger.memory import Memory
from sim.city.charger.uplink import Uplink
from sim.records.history import Json


class Statuses:
    """Sends ``StatusNotification`` for every change. After a time offline, only changed statuses are sent."""

    def __init__(
        self,
        memory: Memory,
        connectors: Mapping[int, Connector],
        uplink: Uplink,
        dialect: Dialect,
        tell: Callable[[str], None],
    ) -> None:
        self._memory = memory
        self._connectors = connectors
        self._uplink = uplink
        self._dialect = dialect
        self._tell = tell
        self._told: dict[int, Status] = {}
        self._sent: dict[int, Json] = {}
        self._confirmed: dict[int, Json] = {}
        """The last status message that the central system has answered, by connector."""

    def of(self, connector: Connector) -> Status:
        """Return the present status of a connector."""
        is_reserved = any(
            reservation.connector_id == connector.id for reservation in self._memory.reservations.values()
        )
        return connector.status(is_operative=self.is_operative(connector), is_reserved=is_reserved)

    def is_operative(self, connector: Connector) -> bool:
        """Whether the central system has a connector in service."""
        return self._memory.inoperative.isdisjoint((0, connector.id))

    def report(self) -> None:
        """Send the statuses that have changed."""
        for number, connector in self._connectors.items():
            if (status := self.of(connector)) != self._told.get(number, Status.AVAILABLE):
                self._told[number] = status
                self._tell(f"connector {number}: {status}")
        if self._uplink.is_online:
            for number in (0, *self._connectors):
                self.send(number, only_if_changed=True)

    def send(self, number: int, *, only_if_changed: bool = False) -> None:
        """Send the status of a connector, or of the station (0)."""
        connector = self._connectors.get(number)
        station = Status.AVAILABLE if 0 not in self._memory.inoperative else Status.UNAVAILABLE
        payload = self._dialect.status(connector, station if connector is None else self.of(connector))
        if payload is None:
            return
        content = {name: value for name, value in payload.items() if name != "timestamp"}
        if only_if_changed and self._sent.get(number) == content:
            return

        def confirm(_response: Json) -> None:
            self._confirmed[number] = content

        self._sent[number] = content
        self._uplink.notify("StatusNotification", payload, confirm)

    def on_online(self) -> None:
        """Report the statuses after a reconnect. Unanswered statuses may have been lost, and are sent again."""
        self._sent = dict(self._confirmed)
        self.report()

    def restart(self) -> None:
        """Forget the sent statuses after a start of the station, so that all statuses are reported anew."""
        self._sent = {}
        self._confirmed = {}
