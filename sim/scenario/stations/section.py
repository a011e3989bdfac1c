"""The section ``network.stations`` of a scenario: charging stations that connect to the nodes by OCPP."""

from typing import Annotated

from pydantic import Field

from sim.scenario.distribution import Distribution, DurationS, WattHours
from sim.scenario.quantities import PerHour, ScenarioModel, Seconds, Share, Slug
from sim.scenario.stations.quirks import Quirk


class Storm(ScenarioModel):
    """A storm of reconnections: many stations lose their connection at one moment, and come back at another."""

    at_s: Seconds
    """Time when the stations lose the connection, in seconds of civil time after the scenario's start."""
    for_s: Seconds = 0
    """How long the stations stay disconnected.

    The stations go on charging, and send their stored messages after reconnecting.
    """
    share: Share = 1
    """Share of the stations that the storm affects."""
    restart: bool = False
    """Whether the stations lose power instead of the network: transactions end, and each station sends
    ``BootNotification`` again.
    """


class Stations(ScenarioModel):
    """Charging stations with drivers of their own (docs/guides/load_test_with_stations.md). Each connector is a further point of the node."""

    per_node: Annotated[int, Field(ge=0, le=20_000)] = 0
    """Number of stations per node. Another central system (``--target ws://…``) gets the stations of all nodes."""
    ramp_s: Seconds = 0
    """Time over which the stations connect, one after the other.

    At the end the stations' drivers leave in the same way, within ``time.drain_s``.
    """
    storms: Annotated[list[Storm], Field(max_length=100)] = []
    """Storms of reconnections."""
    delivery_s: Annotated[float, Field(gt=0, le=3_600)] = 120
    """Wall-clock seconds that stations have at the end of a real-time run to deliver their stored messages."""
    cards_only: bool = False
    """Whether all drivers use a card, and none reserves or starts by app. Always so at another central system."""
    connectors: Annotated[int, Field(ge=1, le=16)] = 2
    """Number of connectors per station."""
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
    """How often a station's connection breaks. Messages in transit are lost, and the station connects again."""
    offline_per_hour: PerHour = 0
    """How often a station loses its network."""
    offline_s: DurationS = Distribution(exponential=3_600)
    """How long a station stays offline after losing its network."""
    restarts_per_hour: PerHour = 0
    """How often a station loses its power for a moment, which ends its transactions."""
    failures_per_hour: PerHour = 0
    """How often a connector has a fault for some minutes, which ends its transaction."""
    clock_skew_s: Distribution = Distribution(constant=0)
    """Offset of a station's clock for the whole run, drawn once per station; below 0: behind."""
    forgets_share: Share = 0.25
    """Share of restarts after which the station has forgotten transactions and unsent messages."""
    quirks: list[Quirk] = []
    """Faults of real firmware that stations have, as far as their OCPP version allows.

    Among mutually exclusive quirks, a station gets a single quirk at random.
    """
    quirk_share: Share = 1
    """Share of stations that have each of ``quirks``."""
    idle_share: Share = 0
    """Share of drivers who come with a nearly full battery, and leave the car plugged in after charging."""
    idle_s: DurationS = Distribution(uniform=(3_600, 36_000))
    """How long the full car of such a driver (``idle_share``) stays plugged in."""
    stay_s: DurationS | None = None
    """Longest time that a driver waits for the wanted energy. Default: until the car has the energy."""
    reaction_s: DurationS = Distribution(uniform=(10, 55))
    """Time that the cars of a station take to follow a new power limit, drawn once per station of a site with a
    limit.
    """
    group: Slug | None = None
    """Driver group of the stations' drivers, for tariffs with separate prices for the group."""

    @property
    def driver_numbers(self) -> range:
        """The numbers of a station's drivers."""
        return range(1, 2 * self.connectors + 2)
