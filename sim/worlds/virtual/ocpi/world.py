"""All parties of a run, and the operators who connect them."""

import asyncio
from collections import Counter
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from datetime import timedelta
from functools import partial
from pathlib import Path

import orjson
from simpy.events import Event

from nodes.domain.ocpi import ANY_CLIENT, Evse, origin_of
from nodes.features.billing.cdr_export import ocpi_id
from nodes.node import Node
from nodes.ports import WebRequest, WebResponse
from sim.city.city import City, CityStation
from sim.engine.randomness import Randomness
from sim.fleet.background.station_drivers import StationDriver
from sim.records.history import Json
from sim.scenario.schema import Scenario
from sim.worlds.virtual.feature import VirtualFeature
from sim.worlds.virtual.host import Host, until_done
from sim.worlds.virtual.ocpi.client import PartyClient
from sim.worlds.virtual.ocpi.server import PartyServer
from sim.worlds.virtual.world import VirtualWorld

_ADDRESS = {
    "address": "Wilgenkade 3",
    "city": "Utrecht",
    "country": "NLD",
    "coordinates": {"latitude": "52.090000", "longitude": "5.120000"},
    "time_zone": "Europe/Amsterdam",
}
_DELIVERY_S = 60
"""Time within which a node must send any change to a working party."""
_DRAIN_ROUNDS = 10


@dataclass(frozen=True, slots=True)
class VirtualWeb:
    """The port ``Web`` of one process. Requests from a machine that the node has left fail."""

    host: Host
    servers: Mapping[str | None, PartyServer]
    """The parties' servers, by origin."""

    async def request(self, asked: WebRequest) -> WebResponse:
        """Pass a request to the simulated party at the URL's origin, and return the response.

        A call by a process that has lost its lock is reported.
        """
        if self.host.is_superseded:
            self.host.report_act("called an outside party")
        if self.host.is_retired:
            return WebResponse(error="the network is unreachable")
        return await self.servers[origin_of(asked.url)].serve(asked)

    async def close(self) -> None:
        """Do nothing: the port holds no connections."""


class OutsideParties(VirtualFeature):
    """All outside parties of a run. Each node is a CPO that publishes its stations and is connected to every party."""

    def __init__(self, scenario: Scenario, city: City, world: VirtualWorld) -> None:
        world.shared.web_of = self._web_of
        self._log = bytearray()
        """The content of ``parties.jsonl``."""
        self._counts: Counter[str] = Counter()
        """Number of lines in ``parties.jsonl``, by type."""
        self._loop = world.loop
        self._scenario = scenario
        self._city = city
        self._hosts = world.hosts
        randomness = Randomness(scenario.seed)
        self._rng = randomness.stream("party_drivers")
        self._clients: list[PartyClient] = []
        for node_id in city.node_ids:
            for number, party in enumerate(scenario.network.parties):
                rng = randomness.stream(f"party.{party.name}", node_id)
                note = partial(self._note, party.name, node_id)
                self._clients.append(PartyClient(party, number, node_id, world.hosts, rng, note, self._invite))

    def _web_of(self, host: Host) -> VirtualWeb:
        """Return the port for a new process."""
        return VirtualWeb(host, {client.server.origin: client.server for client in self._clients_of(host.id)})

    def adopt(self, place: CityStation, driver: StationDriver) -> StationDriver:
        """Return the driver, turned into a party's customer with the probability of the party's share."""
        roll = self._rng.random()
        for client in self._clients_of(place.node_id):
            roll -= client.party.share
            if roll < 0:
                return client.adopt(driver, place.id)
        return driver

    def start_operators(self) -> list[Event]:
        """Connect the parties, and let them act and fail while drivers come."""
        return [self._loop.event_of(self._run())]

    async def _run(self) -> None:
        """Act until the scenario's duration is over."""
        until_s = self._scenario.time.duration_s
        acts = [client.act(until_s) for client in self._clients]
        await asyncio.gather(*acts, *(client.suffer_faults(until_s) for client in self._clients))

    async def drain(self) -> None:
        """Give the nodes time to send everything, then pull all lists and read the statements.

        These steps are repeated if anything has happened meanwhile, such as a bill that waited for its station.
        """
        await asyncio.gather(*(client.connect() for client in self._clients))
        for _ in range(_DRAIN_ROUNDS):
            before = self._progress()
            await asyncio.sleep(_DELIVERY_S)
            for client in self._clients:
                for module in ("locations", "sessions", "cdrs"):
                    await client.pull(module)
                owed = await until_done(self._hosts, client.node_id, partial(self._read_owed, client.party.name))
                client.note("statement", owed=owed)
            if self._progress() == before:
                return

    def figures(self) -> dict[str, int]:
        """Return the number of the parties' faults."""
        return {"party_fault": self._counts["fault"]}

    def write_logs(self, folder: Path) -> None:
        """Write ``parties.jsonl``, for the audit."""
        (folder / "parties.jsonl").write_bytes(self._log)

    def _progress(self) -> list[int]:
        """Return how many events each node has, and how many bills for each party."""
        counts = []
        for node in filter(None, (host.node for host in self._hosts.values())):
            counts.append(node.actor.journal.durable_ver)
            counts += [partner.sent for partner in node.partners.agreements.partners.values()]
        return counts

    async def _read_owed(self, name: str, node: Node) -> list[Json]:
        """Return the amounts that a party owes by the statements of the run's months, which are in the node's time
        zone.
        """
        start = self._scenario.time.start
        last_day = int(asyncio.get_running_loop().time() / 86_400) + 2
        months = {f"{start + timedelta(days=day):%Y-%m}" for day in range(-1, last_day + 1)}
        statements = [await node.partners.statements.read(name, month) for month in sorted(months)]
        return [owed for statement in statements for owed in statement["receivable"]]

    async def _invite(self, client: PartyClient) -> str:
        return await until_done(self._hosts, client.node_id, partial(self._invite_at, client))

    async def _invite_at(self, client: PartyClient, node: Node) -> str:
        """Set up OCPI at a node and invite a party. Return token A.

        The whole set-up is repeated each time, because a restored node may have lost it.
        """
        name = client.party.name
        node.ocpi.tariffs.describe_company(party=f"NL-{self._city.node_ids.index(node.id):03}")
        for place in self._city.stations:
            if place.node_id == node.id:
                evses = [Evse(point_id=point.id, uid=ocpi_id(point.id), members="{}") for point in place.points]
                node.ocpi.publication.put(ocpi_id(place.id), _ADDRESS, evses)
        node.partners.agreements.change(name, is_outside=True)
        node.partners.agreements.put(name, accept_drivers=True)
        secret = node.ocpi.handshake.invite(name, (client.server.origin,))
        node.ocpi.allow_hub_clients(name, [ANY_CLIENT] if client.party.is_hub else [])
        await node.actor.flushed()
        return secret

    def _clients_of(self, node_id: str) -> Sequence[PartyClient]:
        return [client for client in self._clients if client.node_id == node_id]

    def _note(self, name: str, node_id: str, line_type: str, **members: object) -> None:
        at_s = round(asyncio.get_running_loop().time(), 3)
        node = self._hosts[node_id].node if node_id in self._hosts else None
        epoch = None if node is None else node.actor.epoch
        line = {"type": line_type, "party": name, "node": node_id, "epoch": epoch, "at_s": at_s, **members}
        self._counts[line_type] += 1
        self._log += orjson.dumps(line, option=orjson.OPT_APPEND_NEWLINE)
