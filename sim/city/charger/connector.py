"""A station's connector, with the plugged-in vehicle, the meter and the status."""

from dataclasses import dataclass
from enum import StrEnum

from sim.city.charger.energy import Conduct, Meter, Vehicle
from sim.city.charger.limits import VOLTAGE_V
from sim.city.charger.memory import Authorization, Reading, Transaction


class Status(StrEnum):
    """Status of a connector, as in 1.6."""

    AVAILABLE = "Available"
    PREPARING = "Preparing"
    CHARGING = "Charging"
    SUSPENDED_EVSE = "SuspendedEVSE"
    SUSPENDED_EV = "SuspendedEV"
    FINISHING = "Finishing"
    RESERVED = "Reserved"
    UNAVAILABLE = "Unavailable"
    FAULTED = "Faulted"


@dataclass(frozen=True, slots=True)
class Permit:
    """A card that may start a transaction as soon as a vehicle is plugged in."""

    card: str
    authorization: Authorization
    remote_start_id: int | None = None
    is_remote: bool = False


class Connector:
    """A connector, numbered from 1. In 2.0.1 each connector is also a separate EVSE."""

    def __init__(self, number: int, power_w: int, register_wh: int, now_ms: int) -> None:
        self.id = number
        self.power_w = power_w
        """The connector's maximum power."""
        self.meter = Meter(register_wh, now_ms)
        self.vehicle: Vehicle | None = None
        self.transaction: Transaction | None = None
        self.permit: Permit | None = None
        self.error: str | None = None
        """The error code (1.6) of the current fault, or None."""
        self.started_ms = 0
        """Start time of the connector's last transaction."""
        self.is_reading = False
        """Whether a card is being checked."""
        self.is_finishing = False
        """Whether the vehicle has been charged and is still plugged in."""
        self.offered_w = 0
        """Power offered to the vehicle: 0 without a transaction."""
        self.usable_w = 0
        """The part of the offered power that the vehicle can use, given its phases and minimum current.

        Follows the offer after the reaction time.
        """
        self.conduct = Conduct.UNMANAGED
        """Whether the offer behind ``usable_w`` obeys the accepted charging profiles."""
        self.has_disobeyed = False
        self.phases = 3
        self.is_ac = True
        self.reaction_s = 0.0
        self.voltage_v = VOLTAGE_V

    def measure(self, now_ms: int) -> None:
        """Count the energy up to now. Must be called before ``usable_w`` or the vehicle changes."""
        self.meter.advance(now_ms, self.vehicle, self.usable_w, self.conduct)

    def read(self, now_ms: int, context: str = "Sample.Periodic") -> Reading:
        """Read the meter."""
        self.measure(now_ms)
        power_w = min(self.vehicle.wanted_w(), self.usable_w) if self.vehicle else 0
        soc = self.vehicle.soc if self.vehicle else None
        register_wh = self.meter.register_wh
        return Reading(now_ms, register_wh, power_w, self.offered_w, soc, context, self.phases_used, self.voltage_v)

    @property
    def phases_used(self) -> int:
        """Number of phases on which the vehicle draws current, from the first pin on."""
        return min(self.phases, self.vehicle.phases) if self.vehicle and self.is_ac else self.phases

    def status(self, *, is_operative: bool, is_reserved: bool) -> Status:
        """Return the present status."""
        if self.error is not None:
            return Status.FAULTED
        if self.transaction is not None:
            if self.offered_w == 0:
                return Status.SUSPENDED_EVSE
            return (
                Status.CHARGING if self.vehicle and self.usable_w and self.vehicle.wanted_w() else Status.SUSPENDED_EV
            )
        if not is_operative:
            return Status.UNAVAILABLE
        if self.vehicle is not None:
            return Status.FINISHING if self.is_finishing else Status.PREPARING
        if self.permit is not None:
            return Status.PREPARING
        return Status.RESERVED if is_reserved else Status.AVAILABLE
