"""The companies' operators in a virtual run, who make and end agreements.

``sim.audit.partners.companies`` describes the record that the operators leave.
"""

import asyncio
from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from functools import partial
from pathlib import Path

import orjson
from simpy.events import Event

from nodes.domain.partners.agreement import Partner
from nodes.domain.partners.contract import Contract
from nodes.node import Node
from sim.city.companies import Companies
from sim.engine.randomness import Randomness
from sim.scenario.schema import Scenario
from sim.worlds.virtual.feature import VirtualFeature
from sim.worlds.virtual.host import until_done
from sim.worlds.virtual.stations.feature import VirtualStations
from sim.worlds.virtual.world import VirtualWorld

_ENDED_S = (5.0, 600.0)
"""How long an agreement stays ended."""
_DRAIN_S = 300
"""How long nodes have to fetch their partners' bills at the end. Nodes repeat a failed message within 10 s."""


class PartnerOperators(VirtualFeature):
    """The operators of all companies, who make and end agreements between nodes."""

    def __init__(
        self, scenario: Scenario, companies: Companies, world: VirtualWorld, stations: VirtualStations
    ) -> None:
        world.shared.on_boot.add(self._watch)
        self._scenario = scenario
        self._companies = companies
        self._stations = stations
        self._loop = world.loop
        self._proxy = world.proxy
        self._hosts = world.hosts
        self._ends: list[tuple[str, str, int]] = []
        self._operating: list[Event] = []
        self._offers = {
            node_id: [other for other, theirs in companies.of_node.items() if own.offers_to(theirs)]
            for node_id, own in companies.of_node.items()
        }
        self._contracts: list[Mapping[str, Contract]] = []
        """The contracts of every process so far, because a replaced or erased database lacks some contracts."""
        self._drained_ms: dict[str, int] = {}
        self._alerts: dict[str, list[tuple[str, str]]] = {}
        self._stops: list[tuple[str, str, float]] = []

    def _watch(self, node: Node) -> None:
        """Keep a new process's present and future contracts, and record if the process stops serving."""
        self._contracts.append(node.partners.contracts.by_id)
        node.events.fenced.add(lambda: self._note_stop(node, "fenced"))
        node.events.forked.add(lambda _evidence: self._note_stop(node, "forked"))

    async def set_up(self) -> None:
        """Let every node offer all its agreements."""
        await asyncio.gather(*(self._put(node_id, others, is_offered=True) for node_id, others in self._offers.items()))

    def start_operators(self) -> list[Event]:
        """Start ending and renewing agreements."""
        self._operating = [self._loop.event_of(self._end_agreements(self._scenario))]
        return self._operating

    def end_load(self) -> Iterator[Event]:
        """Renew all agreements so that the bills can be settled, because a fault may have lost an operator's change."""
        yield from self._operating
        yield self._loop.event_of(self.set_up())

    async def _end_agreements(self, scenario: Scenario) -> None:
        """End and renew agreements between two nodes, ``virtual.agreement_ends_per_hour`` times an hour on average."""
        loop = asyncio.get_running_loop()
        rng = Randomness(scenario.seed).stream("agreements")
        per_hour = scenario.virtual.agreement_ends_per_hour
        until_s = scenario.time.duration_s
        pairs = [(node_id, other) for node_id, others in self._offers.items() for other in others]
        while pairs and per_hour and loop.time() + (pause_s := rng.expovariate(per_hour / 3_600)) < until_s:
            await asyncio.sleep(pause_s)
            node_id, other = rng.choice(pairs)
            self._ends.append((node_id, other, self._hosts[node_id].clock.now_ms()))
            await self._put(node_id, [other], is_offered=False)
            await asyncio.sleep(min(rng.uniform(*_ENDED_S), until_s - loop.time()))
            await self._put(node_id, [other], is_offered=True)

    async def drain(self) -> None:
        """Wait until every node has its partners' bills. No request is sent: the nodes must catch up unprompted."""
        for _ in range(_DRAIN_S):
            if all(self._has_told_all(node_id) for node_id in self._hosts):
                break
            await asyncio.sleep(1)
        self._drained_ms = {node_id: host.clock.now_ms() for node_id, host in self._hosts.items()}
        for node_id, host in self._hosts.items():
            node = host.node
            if node is None or node.forked is not None or node.fencing.refusal is not None:
                self._stops.append((node_id, "not serving at the end", asyncio.get_running_loop().time()))
            else:
                conditions = node.alerts.conditions.present({}, host.clock.now_ms())
                self._alerts[node_id] = [(condition.kind, condition.subject) for condition in conditions]

    def figures(self) -> Counter[str]:
        """Return how often operators have ended an agreement, lied, and shown a bill after a restore; without zeros."""
        proxy = self._proxy
        return +Counter(
            agreement_end=len(self._ends),
            untrue_bill=len(proxy.untrue_bills),
            false_reply=proxy.false_replies,
            bill_after_restore=len(proxy.renamed),
        )

    def write_logs(self, folder: Path) -> None:
        """Write ``companies.json``, for the audit."""
        contracts = (contract for known in self._contracts for contract in known.values())
        record = {
            "nodes": {node_id: company.name for node_id, company in self._companies.of_node.items()},
            "homes": {driver_id: company.name for driver_id, company in self._companies.homes.items()},
            "keys": self._companies.keys,
            "cards": self._stations.card_places(),
            "contracts": {
                contract.id: (contract.driver_id, contract.partner, contract.secret) for contract in contracts
            },
            "drained_ms": self._drained_ms,
            "liars": [node_id for node_id, company in self._companies.of_node.items() if company.lies],
            "search_liars": [
                node_id for node_id, company in self._companies.of_node.items() if "searches" in company.lies
            ],
            "renamed": self._proxy.renamed,
            "alerts": self._alerts,
            "stops": self._stops,
            "ends": self._ends,
        }
        (folder / "companies.json").write_bytes(orjson.dumps(record))

    def _note_stop(self, node: Node, how: str) -> None:
        """Record that a node has stopped serving, unless a move or a takeover has replaced the process."""
        host = self._hosts[node.id]
        if host.node is node and not host.is_superseded:
            self._stops.append((node.id, how, asyncio.get_running_loop().time()))

    def _has_told_all(self, node_id: str) -> bool:
        if (node := self._hosts[node_id].node) is None or not node.partners.exchange.is_idle:
            return False
        return all(self._has_received(home, node_id) for home in node.partners.agreements.partners.values())

    def _has_received(self, home: Partner, owner: str) -> bool:
        """Whether a home node has received all bills that ``owner`` has for it.

        ``home`` is the owner's record of the home.
        """
        if (node := self._hosts[home.id].node) is None:
            return False
        key = node.partners.agreements.get(owner).received_key
        return home.sent_key in (key, self._proxy.renamed.get(key, {}).get("key"))

    async def _put(self, node_id: str, others: Sequence[str], *, is_offered: bool) -> None:
        await until_done(self._hosts, node_id, partial(self._put_at, others, is_offered))

    async def _put_at(self, others: Sequence[str], is_offered: bool, node: Node) -> None:
        nodes = tuple(self._companies.of_node[node.id].nodes)
        for other in others:
            node.partners.agreements.put(other, accept_drivers=is_offered, send_drivers=is_offered, nodes=nodes)
        await node.actor.flushed()
