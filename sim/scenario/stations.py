"""The section ``network.stations`` of a scenario: charging stations that connect to the nodes by OCPP."""

from typing import Annotated

from pydantic import Field

from sim.scenario.distribution import Distribution, DurationS, WattHours
from sim.scenario.quantities import PerHour, ScenarioModel, Seconds, Share, Slug
from sim.scenario.quirks import Quirk


class Storm(ScenarioModel):
    """A storm of reconnections: many stations lose their connection at one moment, and come back at another."""

    at_s: Seconds
    """When they lose it, in seconds of civil time after the scenario's start."""
    for_s: Seconds = 0
    """How long they stay away. They go on charging, and send what they have stored when they are back."""
    share: Share = 1
    """Share of the stations that it hits."""
    restart: bool = False
    """Whether they lose their power instead of their network: transactions end, and each sends ``BootNotification`` again."""


class Stations(ScenarioModel):
    """Charging stations with drivers of their own (docs/guides/load_test_with_stations.md). Each connector is a further point of the node."""

    per_node: Annotated[int, Field(ge=0, le=20_000)] = 0
    """Stations of each node. Another central system (``--target ws://…``) gets those of all nodes."""
    ramp_s: Seconds = 0
    """Stations connect one after the other during this time. At the end their drivers leave in the same way, within
    ``time.drain_s``."""
    storms: Annotated[list[Storm], Field(max_length=100)] = []
    """Storms of reconnections."""
    delivery_s: Annotated[float, Field(gt=0, le=3_600)] = 120
    """Wall-clock seconds that stations have at the end of a run in real time, to deliver what they have stored."""
    cards_only: bool = False
    """Whether all drivers use a card, and none reserves or starts by app. Always so at another central system."""
    connectors: Annotated[int, Field(ge=1, le=16)] = 2
    """Connectors of a station."""
    ocpp201_share: Share = 0.5
    """Share of stations that speak OCPP 2.0.1; the others speak 1.6."""
    pause_s: DurationS = Distribution(exponential=1_200)
    """Time between two drivers at a connector; at least 240 s, unless ``cards_only``."""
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
    stay_s: DurationS | None = None
    """How long a driver waits for the energy at most. Default: until the car has it."""
    reaction_s: DurationS = Distribution(uniform=(10, 55))
    """Time from a new limit until the cars of a station follow it, drawn once per station of a site with a limit."""
    group: Slug | None = None
    """The group of drivers that those of the stations are in, for tariffs with prices of their own for it."""

    @property
    def driver_numbers(self) -> range:
        """The numbers of a station's drivers."""
        return range(1, 2 * self.connectors + 2)
