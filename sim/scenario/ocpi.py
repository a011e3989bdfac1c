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
    "unblocks",
    "fails_one_provider",
]


class Party(ScenarioModel):
    """An outside mobility provider or hub.

    A party has no nodes. The party's drivers use the stations with the party's cards and app.
    """

    name: NodeId
    """Name under which the nodes know the party as a partner. Must differ from all node ids."""
    version: Literal["2.2.1", "2.3.0"] = "2.2.1"
    """OCPI version that the party speaks."""
    is_hub: bool = False
    """Whether the party acts for providers that aren't listed in its credentials."""
    providers: Annotated[int, Field(ge=1, le=9)] = 1
    """Number of providers to which the party's drivers belong, each with its own id."""
    share: Share = 0.4
    """Share of the stations' drivers who are customers of the party."""
    faults_per_hour: dict[PartyFault, PerHour] = {}
    """Fault rates by kind, for the party's connection to each node.

    The party is ``down``, is ``slow``, ``loses_responses`` after storing, ``fails`` with status 3000 behind HTTP 200,
    ``refuses`` CDRs with 2001, ``loses_state`` and registers again, or ``renews`` its credentials. The party
    ``drops_pushes`` of tokens, ``answers_incompletely`` from then on when refusing a card, ``fails_one_cdr`` with HTTP
    500 for ever, or ``blocks_many``: half of its tokens at once. The party ``unblocks`` all its tokens, or
    ``fails_one_provider``: all calls to one of several providers fail.
    Explorations draw the rates unless this key is given.
    """
    fault_s: DurationS = Distribution(lognormal=(60, 1))
    """Duration of each fault of ``faults_per_hour``."""
