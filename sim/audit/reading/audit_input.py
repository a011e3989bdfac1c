"""The input of all checks: a run's history and databases, indexed."""

from collections import defaultdict
from collections.abc import Iterator
from dataclasses import dataclass, field
from pathlib import Path

from sim.audit.billing.bill_rows import Books
from sim.audit.downtimes import WholeHistory
from sim.audit.key_expiry import outlived_keys
from sim.audit.leaps import Clocks
from sim.audit.ocpi.records import OcpiEvidence, read_ocpi
from sim.audit.partners.companies import Companies, read_companies, without_searches
from sim.audit.point_model import PointLog, point_logs
from sim.audit.reading.databases import Database, node_of, read_databases
from sim.audit.reading.erasures import with_names
from sim.audit.reading.history import History, OnLine, Operation, owner_of, read_operations
from sim.audit.reading.rows import Event, PointVersion, ReservationRow, SessionRow, TripRow
from sim.audit.reading.run_metadata import RunMetadata
from sim.audit.requests import Callers, Request, requests_of, under_clients_keys
from sim.audit.site_power.sites import AuditedSite, read_sites
from sim.audit.stations.records import Stations, read_stations
from sim.audit.verdicts import Findings
from sim.errors import AuditError


@dataclass(slots=True)
class AuditInput:
    """The history of a run and its nodes' databases, or the part of both that concerns some of the points."""

    history: History
    databases: dict[str, Database]
    stations: Stations | None = None
    """The charging stations' own measurements; None: the run had no stations."""
    sites: list[AuditedSite] = field(default_factory=list)
    """The sites that have a limit, with the power that flowed at each site."""
    companies: Companies | None = None
    """The run's companies; None: the run had no companies.

    With companies, ``databases`` have the names of partners' drivers in place of contract ids.
    """
    raw_books: dict[str, Books] = field(default_factory=dict)
    """Tariffs and bills by node, exactly as stored."""
    ocpi: OcpiEvidence = field(default_factory=OcpiEvidence)
    whole_history: WholeHistory = field(init=False)
    """The operations of all parts."""
    requests: list[Request] = field(init=False)
    callers: Callers = field(init=False)
    clocks: Clocks = field(init=False)
    logs: dict[str, PointLog] = field(init=False)
    """The replayed journal of each point, by point id."""
    reservations: dict[str, ReservationRow] = field(init=False)
    sessions: dict[str, SessionRow] = field(init=False)
    trips: dict[str, TripRow] = field(init=False)
    sessions_of: dict[str, list[SessionRow]] = field(init=False)
    """The sessions of each reservation, by reservation id."""
    _logs_by_node: dict[str, list[PointLog]] = field(init=False)
    _acknowledged: dict[str, Operation] = field(init=False)
    _callers_of: dict[tuple[str, int], list[Request]] = field(default_factory=dict, init=False)
    """Cached results of ``callers_of``, by the event's point and ``ver``: several checks need the results."""

    def __post_init__(self) -> None:
        self.whole_history = WholeHistory(self.history.metadata, self.history.__iter__)
        outlived = outlived_keys(self.history, self.databases)
        self.requests = requests_of(self.history.operations, self.history.metadata.copied, outlived)
        databases = self.databases.values()
        self.logs = {name: log for found in databases for name, log in point_logs(found.own_events()).items()}
        self._logs_by_node = defaultdict(list)
        self.clocks = Clocks(self.history.metadata, self.databases)
        for log in self.logs.values():
            self._logs_by_node[node_of(log.point_id)].append(log)
        self.reservations = {name: row for found in databases for name, row in found.reservations.items()}
        self.sessions = {name: row for found in databases for name, row in found.sessions.items()}
        drivers = {name: row.driver_id for name, row in self.reservations.items()}
        drivers |= {name: row.driver_id for name, row in self.sessions.items()}
        self.trips = {name: row for found in databases for name, row in found.trips.items()}
        drivers |= {name: row.driver_id for name, row in self.trips.items()}
        keys = {name: row.idempotency_key for name, row in self.trips.items()}
        self.callers = Callers(self.requests, drivers, keys)
        self.sessions_of = defaultdict(list)
        for session in self.sessions.values():
            self.sessions_of[session.reservation_id].append(session)
        self._acknowledged = {}
        for operation in self.acknowledged("reserve", "start"):
            self._acknowledged.setdefault(operation.response["id"], operation)

    @property
    def metadata(self) -> RunMetadata:
        """The run's settings, faults and final measurements."""
        return self.history.metadata

    @property
    def folder(self) -> Path:
        """The run's folder."""
        return self.history.path.parent

    def log_of(self, operation: Operation) -> PointLog | None:
        """Return the log of the requested point; None if no journal has that point."""
        return self.logs.get(operation.point or "")

    def logs_of(self, database: Database) -> list[PointLog]:
        """Return the logs of the points that a database's node owns."""
        return self._logs_by_node[database.node.id]

    def was_moved_back(self, row: ReservationRow | SessionRow) -> bool:
        """Whether a session has moved back with its node's clock. Its window then begins only at the time of the move."""
        return any(event.type == "session.moved_back" for event in self.events_of(row))

    def events_of(self, row: ReservationRow | SessionRow) -> list[Event]:
        """Return the events of a reservation or session."""
        return self.events_about(row.point_id, row.id)

    def events_about(self, point_id: str | None, subject: str | None) -> list[Event]:
        """Return the events of the reservation or session with an id; none if the point's journal doesn't know the id."""
        return self.logs[point_id].about.get(subject, []) if point_id in self.logs and subject else []

    def has_final_cost(self, stop: Operation) -> bool:
        """Whether a stop was acknowledged with the final cost. A station's later reading or state changes the cost."""
        events = self.events_about(stop.point, stop.response["id"])
        reports = (event for event in events if event.type in ("session.settled", "session.state"))
        return all(event.version <= (stop.version or (0, 0)) for event in reports)

    def objection_to_version(self, point_id: str, version: PointVersion) -> str | None:
        """Return why a point never had a version on disk, or None if the point had that version."""
        if point_id not in self.logs:
            return "its owner has no such point"
        epoch = self.databases[node_of(point_id)].node.epoch
        return (
            f"its owner is only at epoch {epoch}" if version[0] > epoch else self.logs[point_id].state_exists(version)
        )

    def acknowledged(self, *functions: str) -> Iterator[Operation]:
        """Yield the successful operations of the given kinds. Each operation has the id in its response."""
        return (found for found in self.history.operations if found.f in functions and found.is_ok)

    @property
    def has_other_clients(self) -> bool:
        """Whether the databases may hold data of requests unknown to the audit: on deployed nodes, or from a lost
        worker.
        """
        return self.history.metadata.mode == "remote" or bool(self.history.metadata.lost_workers)

    def askers(self, *subjects: str) -> list[Operation]:
        """Return the acknowledged operations that created the given reservations and sessions."""
        return [self._acknowledged[subject] for subject in subjects if subject in self._acknowledged]

    def report_anomalies(self, findings: Findings, checks: dict[str, str]) -> None:
        """Report the journals' anomalies of some kinds. ``checks`` has the name of the check for each of these kinds."""
        for log in self.logs.values():
            for anomaly in log.anomalies:
                if anomaly.kind in checks:
                    asked = self.askers(*anomaly.subjects)
                    findings.violated(
                        checks[anomaly.kind], log.point_id, anomaly.text, operations=asked, events=[anomaly.event]
                    )

    def callers_of(self, event: Event) -> list[Request]:
        """Return the requests that may have caused an event."""
        found = self._callers_of.get((event.point_id, event.ver))
        if found is None:
            made = event.data.get("reservation_id")
            found = self.callers.of(event, None if made is None else self.reservations.get(made))
            self._callers_of[event.point_id, event.ver] = found
        return found


def read_audit_input(folder: Path, on_line: OnLine = lambda _: None) -> AuditInput:
    """Read a run's folder; ``on_line`` is called with every line of the history. Raises ``AuditError`` if the history or one of its databases cannot be read."""
    if not folder.is_dir():
        raise AuditError(f"{folder}: there is no such folder")
    history = read_operations(folder / "history.jsonl", on_line)
    databases = read_databases(folder / "nodes")
    return input_of(history, databases, read_sites(folder, history.metadata.civil_start_ms))


def input_of(history: History, databases: dict[str, Database], sites: list[AuditedSite]) -> AuditInput:
    """Return the input of the checks, with the run's further files. Raises ``AuditError``."""
    folder = history.path.parent
    for operation in history:
        owner = owner_of(operation)
        if owner and owner not in databases:
            where = f"{history.path}:{operation.index + 1}"
            raise AuditError(
                f"{folder / 'nodes' / owner}.db: missing, but {where} is a request about {operation.point}"
            )
    raw_books = {node_id: found.books for node_id, found in databases.items()}
    if (companies := read_companies(folder)) is not None:
        databases = {node_id: companies.revealed(without_searches(found)) for node_id, found in databases.items()}
        history.metadata.copied = dict.fromkeys(companies.revealed(list(history.metadata.copied)))
        first_tries = {operation.key: operation.index for operation in reversed(history.operations) if operation.key}
        for operation in history.operations:
            if companies.is_search(operation):
                operation.first_try_index = first_tries.get(operation.key or "")
                operation.key = None
    databases = {node_id: with_names(found, history, folder) for node_id, found in databases.items()}
    # In other runs clients have no tokens, and nodes know a key as it was sent.
    if history.metadata.mode in ("remote", "compose") or companies is not None:
        sent = {operation.key for operation in history.operations if operation.key is not None}
        databases = {node_id: under_clients_keys(found, sent) for node_id, found in databases.items()}
    parties = read_ocpi(folder, databases)
    return AuditInput(history, databases, read_stations(folder), sites, companies, raw_books, parties)
