"""The key ``network.parties`` of a scenario: outside companies that are connected to every node over OCPI."""

from typing import Annotated, Literal

from pydantic import Field

from sim.scenario.distribution import Distribution, DurationS
from sim.scenario.quantities import NodeId, PerHour, ScenarioModel, Share

PartyFault = Literal[
    "down",
    "slow",
    "loses_responses",
    "fails",
    "refuses",
    "loses_state",
    "renews",
    "drops_pushes",
    "answers_incompletely",
    "fails_one_cdr",
    "blocks_many",
]


class Party(ScenarioModel):
    """A mobility provider or a hub. It has no nodes, and its drivers use the stations with its cards and its app."""

    name: NodeId
    """Its name as the nodes' partner. No node may have it."""
    version: Literal["2.2.1", "2.3.0"] = "2.2.1"
    """Its version of OCPI."""
    is_hub: bool = False
    """Whether it acts for providers that aren't in its credentials."""
    providers: Annotated[int, Field(ge=1, le=9)] = 1
    """How many providers its drivers belong to, each with an id of its own."""
    share: Share = 0.4
    """Share of the stations' drivers that are its customers."""
    faults_per_hour: dict[PartyFault, PerHour] = {}
    """Rates at its connection to each node. It is ``down``, is ``slow``, ``loses_responses`` after storing, ``fails`` with
    status 3000 behind HTTP 200, ``refuses`` CDRs with 2001, ``loses_state`` and registers again, or ``renews`` its
    credentials. It ``drops_pushes`` of tokens, ``answers_incompletely`` from then on when it refuses a card,
    ``fails_one_cdr`` with HTTP 500 for ever, or ``blocks_many``: half of its tokens at once.
    Explorations draw the rates unless this key is given."""
    fault_s: DurationS = Distribution(lognormal=(60, 1))
    """How long such a fault lasts."""
