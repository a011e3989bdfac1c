"""The interface that hides the differences between the OCPP versions."""

from abc import ABC, abstractmethod
from collections.abc import Iterable
from dataclasses import dataclass
from typing import ClassVar, Protocol

from nodes.features.stations.ocpp.schemas import Version
from sim.city.charger.configuration import Configuration
from sim.city.charger.connector import Connector, Status
from sim.city.charger.memory import Authorization, Reading, StoredMessage, Transaction
from sim.records.history import Json

Call = tuple[str, Json]
"""An OCPP call: action and payload."""


@dataclass(frozen=True, slots=True)
class Sample:
    """One value of a reading."""

    measurand: str
    value: int | float
    unit: str
    phase: str | None = None


def samples(reading: Reading, measurands: Iterable[str], phases: int) -> list[Sample]:
    """Return a reading's values for the requested measurands; the energy register if none of these is available."""
    register = Sample("Energy.Active.Import.Register", reading.register_wh, "Wh")
    known = {
        register.measurand: register,
        "Power.Active.Import": Sample("Power.Active.Import", reading.power_w, "W"),
        "Power.Offered": Sample("Power.Offered", reading.offered_w, "W"),
        "Voltage": Sample("Voltage", reading.voltage_v, "V"),
    }
    if reading.soc is not None:
        known["SoC"] = Sample("SoC", reading.soc, "Percent")
    found = []
    for name in measurands:
        if name == "Current.Import":
            current_a = round(reading.power_w / reading.voltage_v / min(phases, reading.phases), 1)
            by_phase = [Sample(name, current_a * (pin < reading.phases), "A", f"L{pin + 1}") for pin in range(phases)]
            found += by_phase if reading.phases < phases else [Sample(name, current_a, "A")]
        elif name in known:
            found.append(known[name])
    return found or [register]


class _Configured(Protocol):
    configuration: Configuration


class Dialect(ABC):
    """The messages and commands of an OCPP version.

    The station and its parts know only this interface. The implementations (``Dialect16``, ``Dialect201``) use the
    whole station.
    """

    version: ClassVar[Version]

    def __init__(self, station: _Configured) -> None:
        self.station = station

    def measurands(self, setting: str) -> list[str]:
        """Return the measurands of a setting."""
        return [name.strip() for name in self.station.configuration[setting].split(",") if name.strip()]

    @abstractmethod
    def boot(self, reason: str) -> Json:
        """Return the payload of ``BootNotification``. The reason is 2.0.1's."""

    @abstractmethod
    def status(self, connector: Connector | None, status: Status) -> Json | None:
        """Return the payload of ``StatusNotification`` for a connector or, with None, for the station.

        Return None if the OCPP version has no status of the station.
        """

    @abstractmethod
    def authorize(self, card: str) -> Json:
        """Return the payload of ``Authorize``."""

    @abstractmethod
    def authorization(self, response: Json) -> Authorization | None:
        """Return the card authorization in a response, or None."""

    @abstractmethod
    def started(self, transaction: Transaction, reading: Reading, trigger: str) -> Call:
        """Return the message about a transaction's start. Triggers are 2.0.1's."""

    @abstractmethod
    def updated(self, transaction: Transaction, reading: Reading | None, trigger: str) -> Call | None:
        """Return the message with a reading, or about a change of the transaction's state."""

    @abstractmethod
    def ended(self, transaction: Transaction) -> Call:
        """Return the message about a transaction's end. The transaction's last reading is the closing reading."""

    @abstractmethod
    def idle(self, connector: Connector, reading: Reading) -> Call:
        """Return the message with a reading outside of a transaction."""

    def complete(self, message: StoredMessage) -> Json:
        """Return a stored message's payload, completed with values that were unknown when the message was stored."""
        return message.payload

    def on_stored_response(self, message: StoredMessage, response: Json | None) -> None:  # noqa: B027 - not every version needs it
        """Handle the response to a stored message. ``response`` is None if the message was given up."""

    def reservation_ended(self, reservation_id: int) -> None:  # noqa: B027 - not every version needs it
        """Notify the central system, if the OCPP version requires it, that a reservation has expired."""

    @abstractmethod
    async def respond(self, action: str, payload: Json) -> Json:
        """Respond to a call of the central system. Raises ``CallFailed``."""
