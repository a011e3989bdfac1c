"""What is wrong at a node now, as the state of its components shows."""

from collections.abc import Container, Iterator
from typing import NamedTuple

from nodes.actors.node_actor import NodeActor
from nodes.alerts._disks import Space
from nodes.domain._alerts import Alert, AlertDetails, AlertKind
from nodes.domain.station import Registration, Station
from nodes.ocpp.gateway import StationGateway
from nodes.power._control import PowerControl
from nodes.responses.record_json import public_fault
from nodes.retention._archiver import Archiver

Key = tuple[AlertKind, str]
"""Kind and subject: each has at most one alert."""
_RECOVERED = 1.2
"""A disk's alert closes at this multiple of the free space at which it opens, so that it doesn't flap."""


class Condition(NamedTuple):
    """A problem that exists."""

    kind: AlertKind
    subject: str
    since_ms: int
    details: AlertDetails


class Conditions:
    """Reads the problems from memory."""

    def __init__(
        self, node_actor: NodeActor, stations: StationGateway, power: PowerControl, started_ms: int, archiver: Archiver
    ) -> None:
        self.space = Space()
        self._node_actor = node_actor
        self._limits = node_actor.config.limits
        self._stations = stations
        self._power = power
        self._started_ms = started_ms
        self._archiver = archiver

    def present(self, known: Container[Key], now_ms: int) -> Iterator[Condition]:
        """Yield all problems. Those that have an alert (``known``) last until they are certainly over."""
        for station in self._stations.registry.stations.values():
            yield from self._offline(station, known, now_ms)
            if reports := [each for each in station.unassigned if each.bill_id is None]:
                energy_wh = sum(each.energy_wh or 0 for each in reports)
                details = AlertDetails(station_id=station.id, reports=len(reports), energy_wh=energy_wh)
                yield Condition(AlertKind.UNBILLED_ENERGY, station.id, now_ms, details)
        yield from self._of_points(known, now_ms)
        state, failure = self._archiver.state, self._archiver.failure
        if failure is not None:
            yield Condition(AlertKind.ARCHIVE_UNWRITABLE, state.id, now_ms, AlertDetails(fault=failure))
        if state.jumped_ms is not None:
            yield Condition(AlertKind.CLOCK_JUMPED, state.id, state.jumped_ms, AlertDetails())
        yield from self._of_disks(known, now_ms)

    def _of_disks(self, known: Container[Key], now_ms: int) -> Iterator[Condition]:
        node_id, disks = self._node_actor.config.node_id, self.space.disks
        for name, (free_bytes, total_bytes, device) in disks.items():
            if name != "data" and "data" in disks and disks["data"].device == device:
                continue
            subject = node_id if name == "data" else f"{node_id}/{name}"
            least_bytes = min(self._limits.alert_disk_bytes, total_bytes * self._limits.alert_disk_share)
            if free_bytes < least_bytes * (_RECOVERED if (AlertKind.DISK_FILLING, subject) in known else 1):
                details = AlertDetails(free_bytes=free_bytes, total_bytes=total_bytes)
                yield Condition(AlertKind.DISK_FILLING, subject, now_ms, details)

    def _offline(self, station: Station, known: Container[Key], now_ms: int) -> Iterator[Condition]:
        actor = self._stations.actors.get(station.id)
        if station.registration is not Registration.ACCEPTED or (actor is not None and actor.connection is not None):
            return
        points = [self._node_actor.point(each.point_id) for each in station.connectors]
        if points and all(point is None or point.maintenance for point in points):
            return
        # No station could connect while the node was down.
        since_ms = max(station.last_seen_ms or station.created_ms, self._started_ms)
        is_long = now_ms - since_ms >= self._limits.alert_offline_s * 1000
        if is_long or (AlertKind.STATION_OFFLINE, station.id) in known:
            details = AlertDetails(station_id=station.id, last_seen_ms=station.last_seen_ms)
            yield Condition(AlertKind.STATION_OFFLINE, station.id, since_ms, details)

    def _of_points(self, known: Container[Key], now_ms: int) -> Iterator[Condition]:
        for point in self._node_actor.points():
            if point.spec.retired_ms is not None:
                continue
            station_id, connector = self._stations.registry.connectors.get(point.id, (None, 0))
            fault = public_fault(point.fault)
            if fault is None and station_id is not None and point.session is not None:
                # A point gets its station's fault only after the charge. After a restart, states are unknown at first.
                status = self._stations.actor(station_id).status
                is_unknown = connector not in status and (AlertKind.FAULT, point.id) in known
                if is_unknown or "Faulted" in (status.get(connector), status.get(0)):
                    fault = "station: Faulted"
            if fault is not None:
                details = AlertDetails(station_id=station_id, point_name=point.spec.name, fault=fault)
                yield Condition(AlertKind.FAULT, point.id, now_ms, details)
            if (slot := self._power.slot(point.id)) is not None and slot.allotment.disobeys:
                site_id = self._power.by_point[point.id].limits.site.id
                details = AlertDetails(station_id=station_id, point_name=point.spec.name, site_id=site_id)
                yield Condition(AlertKind.POWER_LIMIT_IGNORED, point.id, now_ms, details)


def described(alert: Alert) -> str:
    """Return an alert as one sentence."""
    subject, details = alert.subject, alert.details
    match alert.kind:
        case AlertKind.STATION_OFFLINE:
            return f"Station {subject} {'has never connected' if details.last_seen_ms is None else 'is offline'}"
        case AlertKind.FAULT:
            return f"Point {subject} has a fault ({details.fault})"
        case AlertKind.UNBILLED_ENERGY:
            energy = f"{details.energy_wh:,} Wh" if details.energy_wh else "a charge"
            return f"Station {subject} has reported {energy} that nobody is billed for"
        case AlertKind.POWER_LIMIT_IGNORED:
            return f"Point {subject} doesn't keep its power limit in site {details.site_id}"
        case AlertKind.ARCHIVE_UNWRITABLE:
            return f"The archive of {subject} cannot be written, so no history is removed ({details.fault})"
        case AlertKind.CLOCK_JUMPED:
            return f"The clock of {subject} has jumped ahead, or the node was off for days: archiving pauses"
        case AlertKind.DISK_FILLING:
            return f"The disk of {subject} has only {(details.free_bytes or 0) // 10**6:,} MB free"
