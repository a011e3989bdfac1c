"""What differs between the OCPP versions."""

from abc import ABC, abstractmethod
from collections.abc import Iterable
from dataclasses import dataclass
from typing import ClassVar, Protocol

from nodes.ocpp.schemas import Version
from sim.charger.configuration import Configuration
from sim.charger.connector import Connector, Status
from sim.charger.memory import Authorization, Json, Reading, StoredMessage, Transaction

Call = tuple[str, Json]
"""Action and payload."""


@dataclass(frozen=True, slots=True)
class Sample:
    """One value of a reading."""

    measurand: str
    value: int | float
    unit: str
    phase: str | None = None


def samples(reading: Reading, measurands: Iterable[str], phases: int) -> list[Sample]:
    """Return the values of a reading that were asked for, as far as there are any, or else the register."""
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
    """The messages and commands of an OCPP version. The station and its parts know only this interface; its
    implementations (``Dialect16``, ``Dialect201``) use the whole station.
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
        """Return the payload of ``StatusNotification``; without a connector that of the station, if there is one."""

    @abstractmethod
    def authorize(self, card: str) -> Json:
        """Return the payload of ``Authorize``."""

    @abstractmethod
    def authorization(self, response: Json) -> Authorization | None:
        """Return what a response says about a card, if anything."""

    @abstractmethod
    def started(self, transaction: Transaction, reading: Reading, trigger: str) -> Call:
        """Return the message that a transaction has started. Triggers are 2.0.1's."""

    @abstractmethod
    def updated(self, transaction: Transaction, reading: Reading | None, trigger: str) -> Call | None:
        """Return the message with a reading, or that the transaction's state has changed."""

    @abstractmethod
    def ended(self, transaction: Transaction) -> Call:
        """Return the message that a transaction has ended. Its last reading is the closing one."""

    @abstractmethod
    def idle(self, connector: Connector, reading: Reading) -> Call:
        """Return the message with a reading outside of a transaction."""

    def complete(self, message: StoredMessage) -> Json:
        """Return a stored message's payload, with what wasn't known when it was stored."""
        return message.payload

    def on_stored_response(self, message: StoredMessage, response: Json | None) -> None:  # noqa: B027 - not every version needs it
        """Learn from the response to a stored message; None: it was given up."""

    def reservation_ended(self, reservation_id: int) -> None:  # noqa: B027 - not every version needs it
        """A reservation has expired."""

    @abstractmethod
    async def answer(self, action: str, payload: Json) -> Json:
        """Answer a call of the central system. Raises ``CallFailed``."""
