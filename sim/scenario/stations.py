"""The section ``network.stations`` of a scenario: charging stations that connect to the nodes by OCPP."""

from typing import Annotated

from pydantic import Field

from sim.scenario.distribution import Distribution, DurationS, WattHours
from sim.scenario.quantities import PerHour, ScenarioModel, Share
from sim.scenario.quirks import Quirk


class Stations(ScenarioModel):
    """Charging stations with drivers of their own, in virtual runs. Each connector is a further point of the node."""

    per_node: Annotated[int, Field(ge=0, le=1_000)] = 0
    """Stations of each node."""
    connectors: Annotated[int, Field(ge=1, le=16)] = 2
    """Connectors of a station."""
    ocpp201_share: Share = 0.5
    """Share of stations that speak OCPP 2.0.1; the others speak 1.6."""
    pause_s: DurationS = Distribution(exponential=1_200)
    """Time between two drivers at a connector."""
    energy_wh: WattHours = Distribution(triangular=(1_000, 6_000, 25_000))
    """Energy that a driver wants."""
    reserve_share: Share = 0.25
    """Share of drivers who reserve before they come."""
    app_share: Share = 0.25
    """Share of drivers who start by app instead of a card."""
    breaks_per_hour: PerHour = 0
    """How often a station's connection breaks. What was under way is lost, and the station connects again."""
    offline_per_hour: PerHour = 0
    """How often a station loses its network."""
    offline_s: DurationS = Distribution(exponential=3_600)
    """For how long."""
    restarts_per_hour: PerHour = 0
    """How often a station loses its power for a moment, which ends its transactions."""
    failures_per_hour: PerHour = 0
    """How often a connector has a fault for some minutes, which ends its transaction."""
    clock_skew_s: Distribution = Distribution(constant=0)
    """Offset of a station's clock for the whole run, drawn once per station; below 0: behind."""
    forgets_share: Share = 0.25
    """Share of restarts after which the station has forgotten transactions and unsent messages."""
    quirks: list[Quirk] = []
    """Faults of real firmware that stations have, as far as their OCPP version allows. Of quirks that exclude each other, a
    station gets one at random."""
    quirk_share: Share = 1
    """Share of stations that have each of ``quirks``."""
    idle_share: Share = 0
    """Share of drivers who come with a nearly full battery, and leave the car plugged in when it is full."""
    idle_s: DurationS = Distribution(uniform=(3_600, 36_000))
    """How long such a car stays when it is full."""
