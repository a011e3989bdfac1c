"""Finds the present problems of a node in the state of the node's components."""

import asyncio
import shutil
from collections.abc import Callable, Container, Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field, replace
from itertools import chain
from pathlib import Path
from typing import NamedTuple

from nodes.actors.node_actor import NodeActor
from nodes.domain.alerts import DOUBTS, Alert, AlertDetails, AlertKind, Condition, ConditionSource
from nodes.domain.billing.bill import Bill
from nodes.domain.billing.rules import unpriced_wh
from nodes.domain.ids import point_of
from nodes.domain.point import Point
from nodes.domain.stations.station import Registration, Station
from nodes.domain.tariffs.catalog import name_in
from nodes.domain.tariffs.pricing import gap
from nodes.errors import StoreError
from nodes.features.billing.issuer import BillIssuer
from nodes.features.history.archiver import Archiver
from nodes.features.site_power.service import PowerControl
from nodes.features.stations.gateway import StationGateway
from nodes.ports import Store
from nodes.responses.record_json import public_fault
from nodes.store.queries import size_bytes
from nodes.store.sql_store import SqlStore
from nodes.util.trusted_clock import ADVICE


class Disk(NamedTuple):
    """Free and total space of the file system that holds a folder."""

    free_bytes: int
    total_bytes: int
    device: int = 0


@dataclass(slots=True)
class Space:
    """The last measurement of disks and database size. PostgreSQL doesn't tell clients how much disk space is free."""

    disks: dict[str, Disk] = field(default_factory=dict)
    """The disks, by the folder's purpose: ``data`` or ``archive``."""
    database_bytes: int | None = None

    async def measure(self, store: Store, folders: Mapping[str, Path]) -> None:
        """Measure again.

        A failed measurement keeps the old value: a lost disk or database fails the next write anyway.
        """
        for name, folder in folders.items():
            with suppress(OSError):
                self.disks[name] = await asyncio.to_thread(_disk_of, folder)
        if isinstance(store, SqlStore):
            with suppress(StoreError, OSError):
                self.database_bytes = await store.read_long(size_bytes)


def _disk_of(folder: Path) -> Disk:
    existing = next(path for path in (folder, *folder.absolute().parents) if path.exists())
    usage = shutil.disk_usage(existing)
    return Disk(usage.free, usage.total, existing.stat().st_dev)


Key = tuple[AlertKind, str]
"""An alert's kind and subject. There is at most one alert per key."""
_RECOVERED = 1.2
"""Hysteresis against flapping: a disk's alert closes at this multiple of the free space at which the alert opens."""
LOCKED_OUT_MS = 5_000
"""Time from a refused password to the alert. Some stations send their password only after a first refusal."""
_CHECKED_AT_ONCE = 500
"""How many stations and points are checked before other tasks get a turn."""


class Conditions:
    """Finds the node's present problems in the in-memory state."""

    def __init__(
        self,
        node_actor: NodeActor,
        stations: StationGateway,
        power: PowerControl,
        started_ms: int,
        archiver: Archiver,
        issuer: BillIssuer,
        count_standbys: Callable[[], int | None],
        sources: Sequence[ConditionSource],
    ) -> None:
        """Keep the components to check.

        For ``count_standbys`` and ``sources``, see ``Core.count_standbys`` and ``Core.condition_sources``.
        """
        self.space = Space()
        self._count_standbys = count_standbys
        self._sources = sources
        self._alone_since_ms: int | None = None
        self.issuer = issuer
        self._node_actor = node_actor
        self._limits = node_actor.config.limits
        self._stations = stations
        self._power = power
        self._started_ms = started_ms
        self._archiver = archiver

    async def suspects(self, known: Mapping[Key, Alert], now_ms: int) -> list[str]:
        """Return the ids of the stations and points with a problem or an alert. Requests are served meanwhile."""
        of_stations = (
            self._of_station(station, known, now_ms) for station in list(self._stations.registry.stations.values())
        )
        of_points = (self._of_point(point, known, now_ms) for point in self._node_actor.points())
        found: list[str] = []
        for number, conditions in enumerate(chain(of_stations, of_points), 1):
            found.extend(condition.subject for condition in conditions)
            if number % _CHECKED_AT_ONCE == 0:
                await asyncio.sleep(0)
        found.extend(subject for _, subject in known)
        return list(dict.fromkeys(found))

    def present(self, known: Mapping[Key, Alert], now_ms: int) -> Iterator[Condition]:
        """Yield all problems. A problem with an alert (``known``) is reported until the problem is certainly over."""
        for station in self._stations.registry.stations.values():
            yield from self._of_station(station, known, now_ms)
        for point in self._node_actor.points():
            yield from self._of_point(point, known, now_ms)
        yield from self.of_node(known, now_ms)

    def of_suspect(self, subject: str, known: Mapping[Key, Alert], now_ms: int) -> Iterator[Condition]:
        """Yield the problems of the station or the point with this id."""
        if (station := self._stations.registry.stations.get(subject)) is not None:
            yield from self._of_station(station, known, now_ms)
        if (point := self._node_actor.point(subject)) is not None:
            yield from self._of_point(point, known, now_ms)

    def of_node(self, known: Mapping[Key, Alert], now_ms: int) -> Iterator[Condition]:
        """Yield the problems that are found in neither a station nor a point."""
        state = self._archiver.state
        failure = self._archiver.failure
        if failure is not None:
            yield Condition(AlertKind.ARCHIVE_UNWRITABLE, state.id, now_ms, AlertDetails(fault=failure))
        if state.jumped_ms is not None:
            yield Condition(AlertKind.CLOCK_JUMPED, state.id, state.jumped_ms, AlertDetails())
        if self._node_actor.journal.is_locked:
            yield Condition(AlertKind.DATABASE_LOCKED, self._node_actor.config.node_id, now_ms, AlertDetails())
        yield from self._of_disks(known, now_ms)
        yield from self._of_standbys(known, now_ms)
        yield from self._of_billing(known, now_ms)
        yield from self.of_tasks(now_ms)
        for source in self._sources:
            yield from source(now_ms)

    def of_tasks(self, now_ms: int) -> Iterator[Condition]:
        """Yield a problem for each background task that keeps failing."""
        for name, failures in self._node_actor.supervisor.failures.items():
            if failures.are_persistent:
                subject = f"{self._node_actor.config.node_id}/{name}"
                yield Condition(AlertKind.TASK_FAILING, subject, now_ms, AlertDetails())

    def of_bill(self, bill: Bill) -> Condition | None:
        """Return a condition if a gap in a bill's tariff left energy without a price.

        The condition lasts until the tariff's present version has been replaced.
        """
        catalog = self._node_actor.tariffs
        version = catalog.versions.get(bill.tariff_id or "")
        if version is None or (energy_wh := unpriced_wh(bill, version.tariff)) <= 0:
            return None
        current = catalog.current(version.name)
        if current is None or (current.id != version.id and not gap(current.tariff, bill.started_ms)):
            return None  # it has been mended since the charge began
        details = AlertDetails(point_name=bill.place.name, energy_wh=energy_wh, bill_id=bill.id)
        return Condition(AlertKind.UNPRICED_ENERGY, current.id, bill.issued_ms, details)

    def _of_billing(self, known: Mapping[Key, Alert], now_ms: int) -> Iterator[Condition]:
        for (kind, subject), alert in list(known.items()):
            if kind is AlertKind.UNPRICED_ENERGY:
                lasts = (version := self._node_actor.tariffs.current(name_in(subject))) and version.id == subject
            elif kind in DOUBTS:
                lasts = alert.closed_ms is None and not self._has_stop_come(alert)
            else:  # after a restart, until the next try
                lasts = kind is AlertKind.BILLING_FAILED and subject in self.issuer.due
            if lasts:
                yield Condition(kind, subject, now_ms, alert.details)
        for booking_id in self.issuer.failed:
            yield Condition(AlertKind.BILLING_FAILED, booking_id, now_ms, AlertDetails())

    def _has_stop_come(self, alert: Alert) -> bool:
        if alert.kind is not AlertKind.STOP_MISSING or alert.subject == alert.details.station_id:
            return False
        point = self._node_actor.point(point_of(alert.subject))
        return point is None or alert.subject not in point.open_sessions

    def _of_standbys(self, known: Container[Key], now_ms: int) -> Iterator[Condition]:
        if self._count_standbys() != 0:
            self._alone_since_ms = None
            return
        since_ms = self._alone_since_ms = self._alone_since_ms or now_ms
        key = AlertKind.NO_STANDBY, self._node_actor.config.node_id
        if key in known or now_ms - since_ms >= self._limits.alert_no_standby_s * 1000:
            yield Condition(*key, since_ms, AlertDetails())

    def _of_disks(self, known: Container[Key], now_ms: int) -> Iterator[Condition]:
        node_id = self._node_actor.config.node_id
        disks = self.space.disks
        for name, (free_bytes, total_bytes, device) in disks.items():
            if name != "data" and "data" in disks and disks["data"].device == device:
                continue
            subject = node_id if name == "data" else f"{node_id}/{name}"
            least_bytes = min(self._limits.alert_disk_bytes, total_bytes * self._limits.alert_disk_share)
            if free_bytes < least_bytes * (_RECOVERED if (AlertKind.DISK_FILLING, subject) in known else 1):
                details = AlertDetails(free_bytes=free_bytes, total_bytes=total_bytes)
                yield Condition(AlertKind.DISK_FILLING, subject, now_ms, details)

    def _of_station(self, station: Station, known: Mapping[Key, Alert], now_ms: int) -> Iterator[Condition]:
        yield from self._offline(station, known, now_ms)
        yield from self._locked_out(station, known, now_ms)
        if self._node_actor.config.has_keys and station.is_open and not station.without_credentials:
            yield Condition(AlertKind.STATION_UNPROTECTED, station.id, now_ms, AlertDetails(station_id=station.id))
        if shift_ms := station.clock_shift_ms:
            lag = f"{round(abs(shift_ms) / 60_000)} min {'behind' if shift_ms > 0 else 'ahead'}"
            details = AlertDetails(station_id=station.id, fault=lag)
            yield Condition(AlertKind.STATION_CLOCK_WRONG, station.id, now_ms, details)
        if reports := [
            unassigned_report for unassigned_report in station.unassigned if unassigned_report.bill_id is None
        ]:
            energy_wh = sum(report.energy_wh or 0 for report in reports)
            details = AlertDetails(station_id=station.id, reports=len(reports), energy_wh=energy_wh)
            yield Condition(AlertKind.UNBILLED_ENERGY, station.id, now_ms, details)

    def _offline(self, station: Station, known: Container[Key], now_ms: int) -> Iterator[Condition]:
        actor = self._stations.actors.get(station.id)
        if station.registration is not Registration.ACCEPTED or (actor is not None and actor.connection is not None):
            return
        points = [self._node_actor.point(connector.point_id) for connector in station.connectors]
        if points and all(point is None or point.maintenance for point in points):
            return
        # No station could connect while the node was down.
        since_ms = max(station.last_seen_ms or station.created_ms, self._started_ms)
        is_long = now_ms - since_ms >= self._limits.alert_offline_s * 1000
        if is_long or (AlertKind.STATION_OFFLINE, station.id) in known:
            details = AlertDetails(station_id=station.id, last_seen_ms=station.last_seen_ms)
            yield Condition(AlertKind.STATION_OFFLINE, station.id, since_ms, details)

    def _locked_out(self, station: Station, known: Mapping[Key, Alert], now_ms: int) -> Iterator[Condition]:
        actor = self._stations.actors.get(station.id)
        needs_password = station.registration is Registration.ACCEPTED and station.password_hash is not None
        if not needs_password or (actor is not None and actor.connection is not None):
            return
        key = AlertKind.STATION_LOCKED_OUT, station.id
        refused_ms = None if actor is None else actor.locked_out_ms
        if refused_ms is not None and now_ms - refused_ms >= LOCKED_OUT_MS:
            yield Condition(*key, refused_ms, AlertDetails(station_id=station.id))
        elif (alert := known.get(key)) is not None and (station.last_seen_ms or 0) <= alert.since_ms:
            yield Condition(*key, alert.since_ms, alert.details)  # the node has restarted, and forgotten the refusal

    def _of_point(self, point: Point, known: Container[Key], now_ms: int) -> Iterator[Condition]:
        if point.spec.retired_ms is not None:
            return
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
        if (slot := self._power.slot(point.id)) is not None and (slot.allotment.disobeys or slot.problem):
            site_id = self._power.by_point[point.id].limits.site.id
            details = AlertDetails(station_id=station_id, point_name=point.spec.name, site_id=site_id)
            if slot.allotment.disobeys:
                yield Condition(AlertKind.POWER_LIMIT_IGNORED, point.id, now_ms, details)
            else:
                yield Condition(AlertKind.SITE_PROBLEM, point.id, now_ms, replace(details, fault=slot.problem))


_SENTENCES = {
    AlertKind.DRIVER_DISPLACED: "A driver can't use the reserved point {subject}, and has no other. Repair the point, or free another",
    AlertKind.CLOCK_IN_DOUBT: f"Check the clock of {{subject}}: {{details.fault}}. To go on, {ADVICE}",
    AlertKind.STATION_CLOCK_WRONG: "The clock of station {subject} is {details.fault}. Check its time source and time zone",
    AlertKind.STATION_UNPROTECTED: (
        "Anybody can connect as station {subject}. Run recarga station accept with --password or --without-credentials"
    ),
    AlertKind.STATION_LOCKED_OUT: (
        "Station {subject} is refused, because it sends a wrong password or none. Check its password and SecurityProfile, "
        "and run recarga station accept with --password and the password that it uses, or with --without-credentials"
    ),
    AlertKind.DATABASE_LOCKED: "Node {subject} refuses requests, because another program holds its database's write lock",
    AlertKind.BILLS_MISDATED: "A wrong clock has dated {details.fault}. Check the prices, and dismiss this alert",
    AlertKind.BROKER_FAILING: "Node {subject} cannot gossip: {details.fault}",
    AlertKind.NODE_CUT_OFF: "Node {subject} is cut off: {details.fault}",
    AlertKind.BLOCKS_MISSING: (
        "Node {subject} may lack blocks of cards and drivers, because it has reached no other node of its company "
        "since its start. Start one of those nodes"
    ),
    AlertKind.DATABASE_RESTORED: (
        "Node {subject} may have lost all changes since {details.fault}, because its database was restored, deleted, or "
        "can't be proven to be the latest. Check the bookings, cards, blocks, tariffs and bills since then, and dismiss this alert"
    ),
    AlertKind.TASK_FAILING: "The background task {subject} keeps failing; the node's log has the error",
    AlertKind.FOREIGN_CLAIM: "{subject} says that {details.fault}; stop this node if it runs twice, or on an old copy",
    AlertKind.BILL_DISPUTED: "Bills between this node and {subject} are refused or disputed, such as {details.bill_id}",
    AlertKind.CARD_CLAIMED_TWICE: "{subject} and another company claim the same card, which is refused",
    AlertKind.MONTH_AHEAD: "The {details.fault}",
    AlertKind.TOTALS_DIFFER: "The totals with {subject} differ: {details.fault}",
    AlertKind.PARTY_FAILING: "Calls to the outside party {subject} have failed for an hour; {details.fault}",
}


def described(alert: Alert) -> str:
    """Describe an alert in a sentence."""
    subject = alert.subject
    details = alert.details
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
        case AlertKind.SITE_PROBLEM:
            return f"In site {details.site_id}, {details.fault}"
        case AlertKind.ARCHIVE_UNWRITABLE:
            return f"The archive of {subject} cannot be written, so no history is removed ({details.fault})"
        case AlertKind.NO_STANDBY:
            return f"Node {subject} has no standby that could take over"
        case AlertKind.MAIL_FAILING:
            return f"Node {subject} cannot send mail: {details.fault}"
        case AlertKind.CLOCK_JUMPED:
            return f"The clock of {subject} has jumped ahead, or the node was off for days: archiving pauses"
        case AlertKind.UNPRICED_ENERGY:
            return f"Tariff {subject} has a gap: {details.energy_wh:,} Wh of bill {details.bill_id} had no price"
        case AlertKind.BILLING_FAILED:
            return f"{subject} could not be billed; the node's log has the error, and its next start tries again"
        case AlertKind.DOUBTFUL_BILL | AlertKind.STOP_MISSING:
            place = f"station {details.station_id}" if details.station_id else details.point_name
            return f"At {place}, {details.fault}"
        case AlertKind.DISK_FILLING:
            return f"The disk of {subject} has only {(details.free_bytes or 0) // 10**6:,} MB free"
        case _:
            return _SENTENCES[alert.kind].format(subject=subject, details=details)
