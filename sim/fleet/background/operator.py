"""The operator, who changes prices and takes points out of service, and read-only clients that observe points and
views.
"""

from collections.abc import Generator
from random import Random
from typing import Any, ClassVar

from simpy.events import Event

from nodes.domain.commands import ChangePoint, ClearFault, ReportFault
from nodes.domain.ids import owner_of
from nodes.requests.actions import ReadPoint
from nodes.requests.request import Request
from nodes.util.backoff import backoff
from sim.city.generated_points import place_in
from sim.city.outages import Outage
from sim.fleet.background.background_client import BackgroundClient
from sim.fleet.client.fleet_client import FleetClient
from sim.fleet.client.request_client import NO_VEHICLE, Identity
from sim.fleet.client.request_outcome import RequestOutcome
from sim.records.history import Json

_KINDS = ("price", "maintenance", "fault")
_STATIONS_SHARE = 0.7
"""Share of changes at charging stations, if there are any."""
_PRICES_MINOR = (50, 500)
_OUTAGE_S = (5.0, 300.0)
"""How long a point stays out of service."""
_FAILURE = "failed"
_PAUSE_S = (0.5, 10.0)
"""First and longest pause between attempts; doubled each time."""
_GIVE_UP_S = 600.0
"""How long a request is repeated after the last fault. A node that still refuses it will not recover."""
_UNDO: dict[str, tuple[ChangePoint | ClearFault, Json]] = {
    "maintenance": (ChangePoint(maintenance=False), {"maintenance": False}),
    "fault": (ClearFault(), {"fault": ""}),
    "retirement": (ChangePoint(maintenance=False, retired=False), {"maintenance": False, "retired": False}),
}
"""The command that ends each kind of outage, with its recorded value."""


class Operator(BackgroundClient):
    """Changes prices, takes points out of service and reports faults, ``per_hour`` times on average until
    ``until_s``.

    Requests are repeated until they are decided, through any node. A point left out of service would look stuck to
    the audit.
    """

    class_name: ClassVar = "operator"
    rate_key: ClassVar = "virtual.operator_acts_per_hour"

    def __init__(self, client: FleetClient, rng: Random, *, per_hour: float, until_s: float) -> None:
        super().__init__(client, rng, per_hour=per_hour, until_s=until_s)
        self._serial = 0
        self._taken_out: dict[tuple[str, str], None] = {}
        """Points that were out of service, with the kind of outage."""

    def take_out(self, outage: Outage) -> Generator[Event, Any]:
        """Take a point out of service for an outage that the scenario plans, at most until the run closes."""
        client = self._client
        kind = "fault" if outage.is_failure else "maintenance"
        yield from client.pause(max(0.0, outage.from_s - client.environment.now))
        if client.closing.triggered:
            return
        self._taken_out[outage.point_id, kind] = None
        if outage.is_failure:
            yield from self._send(outage.point_id, ReportFault(_FAILURE), {"fault": _FAILURE})
        else:
            yield from self._send(outage.point_id, ChangePoint(maintenance=True), {"maintenance": True})
        yield from client.pause(max(0.0, outage.until_s - client.environment.now))
        yield from self._send(outage.point_id, *_UNDO[kind])
        client.queue.freed(outage.point_id)

    def retire_points(self, rng: Random, per_hour: float) -> Generator[Event, Any]:
        """Retire a point and bring it back after a while, ``per_hour`` times on average."""
        client = self._client
        environment = self._client.environment

        def retire() -> Generator[Event, Any]:
            """Retire one point, and bring it back after a drawn time, at the latest at ``until_s``."""
            point_id = self._choose_point(rng)
            self._taken_out[point_id, "retirement"] = None
            yield from self._send(point_id, ChangePoint(retired=True), {"maintenance": True, "retired": True})
            yield environment.timeout(min(max(0.0, self._until_s - environment.now), rng.uniform(*_OUTAGE_S)))
            yield from self._send(point_id, *_UNDO["retirement"])
            client.queue.freed(point_id)

        return self._repeat(retire, rng, per_hour, "virtual.retirements_per_hour")

    def relocate_points(self, rng: Random, per_hour: float) -> Generator[Event, Any]:
        """Give a point new coordinates, ``per_hour`` times on average."""
        client = self._client

        def relocate() -> Generator[Event, Any]:
            """Move one random point to a random place in the network's area."""
            place = place_in(client.scenario.network.area, rng)
            location = {"lat": place.lat, "lon": place.lon}
            move = ChangePoint(location=tuple(location.items()))
            yield from self._send(rng.choice(client.city.points).id, move, {"location": location})

        return self._repeat(relocate, rng, per_hour, "virtual.relocations_per_hour")

    def _choose_point(self, rng: Random) -> str:
        """Draw a point's id: mostly a charging station's point if there are stations, or else a point by popularity."""
        city = self._client.city
        is_of_station = bool(city.station_points) and rng.random() < _STATIONS_SHARE
        return (rng.choice(city.station_points) if is_of_station else city.favourite(rng)).id

    def restore_points(self) -> Generator[Event, Any]:
        """Put every point that was out of service back into service: a delayed duplicate may have taken it out
        again.
        """
        for point_id, kind in self._taken_out:
            yield from self._send(point_id, *_UNDO[kind])

    def _act(self) -> Generator[Event, Any]:
        """Change a price, or take a point out of service for a while."""
        point_id = self._client.city.favourite(self._rng).id
        kind = self._rng.choice(_KINDS)
        if (of_stations := self._client.city.station_points) and self._rng.random() < _STATIONS_SHARE:
            point_id = self._rng.choice(of_stations).id
        if kind == "price":
            price_minor = self._rng.randint(*_PRICES_MINOR)
            value = {"price_per_kwh_minor": price_minor}
            yield from self._send(point_id, ChangePoint(price_per_kwh_minor=price_minor), value)
            return
        self._taken_out[point_id, kind] = None
        if kind == "maintenance":
            yield from self._send(point_id, ChangePoint(maintenance=True), {"maintenance": True})
        else:
            fault = f"fault {self._serial}"
            yield from self._send(point_id, ReportFault(fault), {"fault": fault})
        left_s = max(0.0, self._until_s - self._client.environment.now)
        yield self._client.environment.timeout(min(left_s, self._rng.uniform(*_OUTAGE_S)))
        yield from self._send(point_id, *_UNDO[kind])

    def _send(
        self, point_id: str, action: ChangePoint | ReportFault | ClearFault, value: Json
    ) -> Generator[Event, Any]:
        """Send a request, and retry with the same key through random nodes until the request is decided or time runs
        out.
        """
        client = self._client
        rng = self._rng
        pauses = 0
        self._serial += 1
        request = Request(point_id, action, f"{client.run_id}-operator-{self._serial}")
        given_up_s = max(self._until_s, client.environment.now) + _GIVE_UP_S
        while client.environment.now < given_up_s:
            node_id = rng.choice(client.city.node_ids)
            outcome: RequestOutcome = yield client.send_as_event(
                self._identities.new(), "operate", node_id, request, value
            )
            if not outcome.may_be_retried:
                return
            yield client.environment.timeout(max(outcome.retry_after_s, backoff(*_PAUSE_S, pauses)) * client.scale)
            pauses += 1


_VIEWS_PROCESS = -1_000_000
_POINTS_PROCESS = -2_000_000
"""First process numbers of the two readers in the history, far from each other and from those of the final reads."""


class Watcher:
    """Reads points and views, so that the audit can check the responses in the history. Changes nothing."""

    def __init__(self, client: FleetClient) -> None:
        self._client = client

    def watch_views(self, rng: Random, per_hour: float) -> Generator[Event, Any]:
        """Read a random node's view of another node's point, ``per_hour`` times on average. In a large network, search
        around it too.
        """
        client = self._client
        nodes = self._client.city.node_ids
        if per_hour <= 0 or len(nodes) < 2:
            return
        reader = Identity(NO_VEHICLE, "watcher", _VIEWS_PROCESS)
        while not client.closing.triggered:
            yield client.environment.timeout(rng.expovariate(per_hour / 3600)) | client.closing
            point_id = rng.choice(client.city.points).id
            others = [node for node in nodes if node != owner_of(point_id)]
            yield client.bridge.event_of(client.read_view(reader, rng.choice(others), point_id))
            if len(nodes) > client.scenario.virtual.node_limits().small_network_nodes:
                place = client.city.by_id[point_id].place
                yield client.bridge.event_of(client.search_circle(reader, rng.choice(nodes), place))

    def watch_points(self, rng: Random, per_hour: float) -> Generator[Event, Any]:
        """Read a point through any node at the moment at which a request to change it is sent.

        Such a read can meet a change that is not durable yet. A read at a random time would hardly ever do so.
        """
        client = self._client
        nodes = self._client.city.node_ids
        reader = Identity(NO_VEHICLE, "watcher", _POINTS_PROCESS)
        while per_hour > 0 and not client.closing.triggered:
            yield client.environment.timeout(rng.expovariate(per_hour / 3600)) | client.closing
            change = client.next_change()
            yield change | client.closing
            if client.closing.triggered:
                return
            assert change.value is not None, "a change is one of a point"
            read = Request(change.value, ReadPoint())
            yield client.bridge.event_of(client.send(reader, "read", rng.choice(nodes), read, {"what": "point"}))
