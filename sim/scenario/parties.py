"""The key ``network.parties`` of a scenario: outside companies that are connected to every node over OCPI."""

from typing import Literal

from sim.scenario.distribution import Distribution, DurationS
from sim.scenario.quantities import NodeId, PerHour, ScenarioModel, Share

PartyFault = Literal["down", "slow", "loses_responses", "fails", "refuses", "loses_state", "renews"]


class Party(ScenarioModel):
    """A mobility provider or a hub. It has no nodes, and its drivers use the stations with its cards and its app."""

    name: NodeId
    """Its name as the nodes' partner. No node may have it."""
    version: Literal["2.2.1", "2.3.0"] = "2.2.1"
    """Its version of OCPI."""
    is_hub: bool = False
    """Whether it acts for another provider."""
    share: Share = 0.4
    """Share of the stations' drivers that are its customers."""
    faults_per_hour: dict[PartyFault, PerHour] = {}
    """Rates at its connection to each node. It is ``down``, is ``slow``, ``loses_responses`` after storing, ``fails`` with
    status 3000 behind HTTP 200, ``refuses`` CDRs with 2001, ``loses_state`` and registers again, or ``renews`` its
    credentials. Explorations draw the rates unless this key is given."""
    fault_s: DurationS = Distribution(lognormal=(60, 1))
    """How long such a fault lasts."""
