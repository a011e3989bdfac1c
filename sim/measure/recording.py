"""Reads a history once and collects everything that the figures need."""

from collections import Counter, defaultdict
from collections.abc import Callable, Collection
from dataclasses import dataclass, field, replace
from pathlib import Path

from nodes.domain.ids import owner_of
from sim.errors import MeasureError
from sim.measure.columns import Operations, Outcome, Wishes, outcome_of, refused_point, stop_outcomes_of, wishes_of
from sim.measure.contention.race_count import Claims
from sim.measure.drivers.point_waits import PointWaits
from sim.measure.drivers.vehicle_outcomes import VehicleOutcomes
from sim.measure.faults.effects import Faults, Moment
from sim.measure.faults.outages import OutageLog
from sim.measure.own_figures import Samples
from sim.measure.refusals_by_view import Seen, Views
from sim.measure.request_table import owner_and_route
from sim.measure.run_metadata import Agreed, Gauges, ProcessUse, RunBegin, RunEnd, facts_from
from sim.records.history import HistoryError, Json, read_history
from sim.scenario.visits import TERMS_BY_ERROR

OnLines = Callable[[int], None]
"""Progress callback, called with the number of lines read every ``_LINES_PER_CALL`` lines, and at the end."""
_LINES_AT_ONCE = 128
_LINES_PER_CALL = 20_000
_UNDECIDED = (Outcome.UNAVAILABLE, Outcome.UNKNOWN)
_WINDOW_TAKEN = "window-taken"
_IN_LINE = "in-line"
_TRIP = "trip"
_PENDING = "PENDING"
_OF_SITES = frozenset({"site_id", "point_id", "entry"})
"""The members whose ids name the owner of a request for any free point, or about a waiting entry."""
_FAR_AHEAD_MS = 60_000
"""A driver whose booked time is further ahead than this is not active while waiting for that time."""
_AFTERMATH = range(-3_999_999, -3_000_000)
"""Process numbers of the liveness phase (``SingleUseIdentities``).

This phase repeats vehicles' requests after the run, so no driver waits for the responses.
"""
OBSERVERS = frozenset({"watcher", "reader", "aftermath", "greedy"})
"""Clients with which the simulator observes the nodes, for the audit, and the greedy caller, which only disturbs them.

These clients' requests are not part of the scenario's load.
"""


def is_load(invoke: Json) -> bool:
    """Whether a request counts in figures, charts and limits. Observing the nodes and tidying up at the end are no load."""
    is_observer = invoke.get("vehicle", 0) < 0 and invoke.get("class") in OBSERVERS
    return not (is_observer or "tidying" in invoke or invoke["process"] in _AFTERMATH)


def _read_of(invoke: Json) -> tuple[object, ...]:
    """Return what the attempts of one read have in common."""
    return invoke.get("vehicle"), invoke.get("point"), invoke.get("value", {}).get("what")


@dataclass(slots=True)
class Recording:
    """The content of a history."""

    begin: RunBegin
    end: RunEnd | None = None
    """The run's ``end`` line, or None if the run was not completed."""
    duration_s: float = 0.0
    """Time from the history's first line to the last, in the history's time."""
    operations: Operations = field(default_factory=Operations)
    vehicle_outcomes: VehicleOutcomes = field(default_factory=VehicleOutcomes)
    faults: Faults = field(default_factory=Faults)
    views: Views = field(default_factory=Views)
    gauges: Gauges = field(default_factory=Gauges)
    agreed: Agreed | None = None
    resources: list[ProcessUse] = field(default_factory=list)
    outages: OutageLog = field(default_factory=OutageLog)
    refused_by_terms: Counter[str] = field(default_factory=Counter)
    """Number of requested windows that a point's terms don't allow, by point."""
    claims: Claims = field(default_factory=Claims)
    repeats: int = 0
    """Number of requests sent again, by the sender or by the network, although the first attempt may have had an
    effect.
    """
    entry_classes: dict[str, str] = field(default_factory=dict)
    """The driver's class for each waiting entry, by the entry's id."""
    point_waits: PointWaits = field(default_factory=PointWaits)
    arrived: set[int] = field(default_factory=set)
    """Numbers of the fleet's vehicles that have sent a request."""
    crowd_rows: defaultdict[int | None, dict[int, list[int]]] = field(default_factory=lambda: defaultdict(dict))
    """Rows of the crowds' requests to reserve, by the entry of ``fleet.crowds`` (None: random) and the crowd's number."""
    vehicle_requests: int = 0
    """Number of the load's requests that the fleet's vehicles have sent."""
    away_ms: list[tuple[int, int]] = field(default_factory=list)
    """The periods of civil time in which a driver only waited for a booked time that was far ahead."""
    own_figures: defaultdict[str, Samples] = field(default_factory=lambda: defaultdict(Samples))
    """The values that the user's behaviours have recorded, by the figure's name."""

    @property
    def is_cut_short(self) -> bool:
        """Whether the run was interrupted, or ended early by a limit or a spectator."""
        return self.end is None or self.end.is_early

    @property
    def vehicles(self) -> int:
        """Number of vehicles that the drivers' shares refer to: in a run that was cut short, only those that had arrived.

        Drivers who wanted no charge are left out.
        """
        planned = self.begin.vehicles or len(self.arrived)  # Users plan no visits.
        came = min(len(self.arrived), planned) if self.is_cut_short else self.begin.vehicles
        return came - len(self.vehicle_outcomes.looks_ms)

    def civil_ms(self, at_ns: int) -> int:
        """Return the scenario's time at a moment of the history."""
        return self.begin.civil_start_ms + int(at_ns * self.begin.scale / 1e6)

    @property
    def civil_duration_s(self) -> float:
        """Simulated length of the run, in the scenario's time."""
        return self.duration_s * self.begin.scale if self.end is None else self.end.civil_s


def read_recording(path: Path, on_lines: OnLines = lambda _: None, left_out: Collection[int] = ()) -> Recording:
    """Read a history, without the lines whose indexes are ``left_out``, and without requests that were cut off.

    Raises ``MeasureError`` naming file and line if the history is missing, truncated or malformed.
    """
    reader: Recorder | None = None
    number = 0
    try:
        for number, line in enumerate(read_history(path), 1):
            if reader is None:
                reader = Recorder(line)
            elif not left_out or line["index"] not in left_out:
                reader.take(line)
            if number % _LINES_PER_CALL == 0:
                on_lines(number)
    except HistoryError as error:
        raise MeasureError(str(error)) from error
    except KeyError as error:
        raise MeasureError(f"{path}:{number}: {error.args[0]} is missing") from error
    except (TypeError, ValueError, OverflowError) as error:
        raise MeasureError(f"{path}:{number}: {error}") from error
    if reader is None:
        raise MeasureError(f"{path}: is empty")
    on_lines(number)
    cut_off = reader.cut_off()
    return read_recording(path, left_out=cut_off) if cut_off and not left_out else reader.recording


class SharedReading:
    """Takes the lines of a history from another reader, the audit, so that the file is read once."""

    def __init__(self) -> None:
        self._recorder: Recorder | None = None
        self._is_valid = True
        self._lines: list[Json] = []
        """Buffer of unprocessed lines. Processing many lines in a row is faster than taking turns with the audit."""

    @property
    def recording(self) -> Recording | None:
        """The recording built from the lines.

        None if no line came or a line was malformed, which ``read_recording`` then reports, or if requests were cut off.
        """
        self._process()
        if self._recorder is None or not self._is_valid or self._recorder.cut_off():
            return None
        return self._recorder.recording

    def take(self, line: Json) -> None:
        """Take the next line, which must not change afterwards."""
        self._lines.append(line)
        if len(self._lines) >= _LINES_AT_ONCE:
            self._process()

    def _process(self) -> None:
        lines = self._lines
        self._lines = []
        try:
            for line in lines if self._is_valid else ():
                if self._recorder is None:
                    self._recorder = Recorder(line)
                else:
                    self._recorder.take(line)
        except KeyError, TypeError, ValueError, OverflowError:
            self._is_valid = False


class Recorder:
    """Builds a ``Recording`` from the lines of a history in order, read from a file or received while the run
    writes them.
    """

    def __init__(self, first: Json) -> None:
        if first["process"] != "run" or first["f"] != "begin":
            raise ValueError("a history begins with the run's begin line")
        self.recording = Recording(facts_from(RunBegin, first["value"]))
        self._open: dict[tuple[object, ...], tuple[int | None, int, Json]] = {}
        """Requests without a completion so far.

        Each value holds the row (None for a request that is no load), the row of the first stop (-1 unless the request is a
        trip), and the ``invoke`` line.
        """
        self._undecided: dict[str, int] = {}
        """Row of the last request for each idempotency key whose last outcome was unavailable or unknown.

        The next request with such a key is a retry.
        """
        self._failed_reads: dict[tuple[object, ...], int] = {}
        """Row of a driver's last failed read of each subject. A read has no key, so its retry says that it is one."""
        self._pending: dict[str, int] = {}
        """Trips whose drivers haven't read the decision yet, by id, with the row that was answered as pending."""
        self._booked_ms: dict[int, int] = {}
        """When each vehicle without an outcome got its booking, in civil time."""
        self._last_errors: dict[int, str] = {}
        """The error of the last response to each vehicle without an outcome; empty if the request was accepted."""

    def take(self, line: Json) -> None:
        """Process the next line."""
        recording = self.recording
        process = line["process"]
        recording.duration_s = line["time_ns"] / 1e9
        if process == "nemesis":
            at_ns = line["time_ns"]
            node = line.get("node")
            recording.faults.add(line["f"], node, at_ns, line["civil_ms"], line["value"])
        elif process != "run":
            self._take_request(line)
        elif line["f"] == "fate":
            last_error = self._last_errors.pop(line.get("vehicle", -1), "")
            recording.vehicle_outcomes.add(line.get("class", ""), line["value"], line.get("civil_ms"), last_error)
            recording.point_waits.take(line, recording.civil_ms(line["time_ns"]))
            self._take_absence(line)
        elif line["f"] == "figure":
            civil_s = (line["civil_ms"] - recording.begin.civil_start_ms) / 1000
            recording.own_figures[line["value"]["name"]].add(civil_s / recording.begin.scale, line["value"]["value"])
        elif line["f"] == "restart":
            self._take_restart(line["node"], line["value"])
        elif line["f"] == "copy":
            recording.repeats += 1
        elif line["f"] == "gauges":
            recording.gauges.add(line["node"], line["value"]["gauges"])
        elif line["f"] == "agreement":
            recording.agreed = Agreed.of(line["value"])
        elif line["f"] == "calm":
            recording.agreed = Agreed.of_calm(line["value"])
        elif line["f"] == "resources":
            recording.resources = [ProcessUse(name, **used) for name, used in line["value"].items()]
        elif line["f"] == "rerun":
            recording.begin = replace(recording.begin, command=line["value"]["command"])
        elif line["f"] == "end":
            recording.end = facts_from(RunEnd, line["value"])
            if recording.begin.users:
                recording.begin = replace(recording.begin, vehicles=recording.end.departed + recording.end.unfinished)

    def cut_off(self) -> set[int]:
        """Return the indexes of the load's requests that were under way when the run was interrupted.

        Such a request is no error. A limit that ends a run doesn't count the request either.
        """
        if self.recording.end is not None:
            return set()
        return {invoked["index"] for row, _, invoked in self._open.values() if row is not None}

    def _take_absence(self, line: Json) -> None:
        booked_ms = self._booked_ms.pop(line.get("vehicle", -1), None)
        wished_ms = line["value"].get("wished_ms") or 0
        if booked_ms is not None and wished_ms - booked_ms > _FAR_AHEAD_MS:
            self.recording.away_ms.append((booked_ms, min(wished_ms, line["civil_ms"])))

    def _take_restart(self, node_id: str, restart: Json) -> None:
        recording = self.recording
        after, before = (
            Moment(at_ns / 1e9, recording.civil_ms(at_ns)) for at_ns in (restart["after_ns"], restart["before_ns"])
        )
        recording.faults.add_observed(node_id, after, before, restart["epoch"])

    def _take_request(self, line: Json) -> None:
        operations = self.recording.operations
        f = line["f"]
        point = line.get("point")
        key = line.get("key")
        identity = (line["process"], f, point, key)
        if line["type"] == "invoke":
            self._open[identity] = *self._take_invoke(line, f, key), line
            return
        if identity not in self._open:
            raise ValueError(f"process {line['process']} completes a {f} that it never invoked")
        sent, first_stop, invoked = self._open.pop(identity)
        outcome = outcome_of(line["type"], line.get("status"), line.get("error"))
        if key in self._undecided and outcome not in _UNDECIDED:
            undecided = self._undecided.pop(key)
            if "tidying" in invoked and line["process"] not in _AFTERMATH:
                operations.learned_ns[undecided] = line["time_ns"]
        if f == "operate" and outcome is Outcome.ACCEPTED and point is not None:
            at_ms = self.recording.civil_ms(line["time_ns"])
            self.recording.outages.add(point, invoked.get("value") or {}, key, at_ms)
        if line.get("error") == _IN_LINE:
            self.recording.entry_classes[line["value"]["entry"]] = line.get("class", "")
        if sent is None:
            return
        way = line.get("way_us")
        operations.complete(sent, outcome, line.get("error", ""), line["time_ns"], None if way is None else tuple(way))
        self._await_retry(sent, invoked, outcome)
        self._last_errors[line.get("vehicle", -1)] = line.get("error", "")
        if self.recording.begin.has_nodes:
            self.recording.faults.symptoms.take(invoked["time_ns"] / 1e9, line, is_decided=outcome not in _UNDECIDED)
        if f in ("reserve", "start") and outcome not in _UNDECIDED:
            self.recording.point_waits.take(line, self.recording.civil_ms(line["time_ns"]))
        if f in ("reserve", _TRIP) and outcome is Outcome.ACCEPTED and invoked.get("vehicle", -1) >= 0:
            self._booked_ms[invoked["vehicle"]] = self.recording.civil_ms(line["time_ns"])
        if f == _TRIP or self._pending:
            self._take_trip_wait(sent, invoked.get("value") or {}, line)
        if f == _TRIP:
            self._take_stops(line, first_stop, wishes_of(invoked.get("value") or {}), outcome)
        elif f == "reserve" and point is not None:
            self._take_refusal(point, line, invoked, outcome)

    def _await_retry(self, row: int, invoked: Json, outcome: Outcome) -> None:
        """Remember a request that a retry may follow."""
        key = invoked.get("key")
        if key is not None and outcome in _UNDECIDED:
            self._undecided[key] = row
        elif key is None and outcome is not Outcome.ACCEPTED:
            self._failed_reads[_read_of(invoked)] = row

    def _take_invoke(self, line: Json, f: str, key: str | None) -> tuple[int | None, int]:
        """Add a request that was sent. Return its row and the row of its first stop, as ``_open`` keeps them."""
        operations = self.recording.operations
        if key in self._undecided and operations.outcome[self._undecided[key]] == Outcome.UNKNOWN:
            self.recording.repeats += 1
        if not is_load(line):
            return None, -1
        if line.get("vehicle", -1) >= 0:
            self.recording.arrived.add(line["vehicle"])
            self.recording.vehicle_requests += 1
        owner, route = owner_and_route(line)
        driver = line["vehicle" if "vehicle" in line else "process"]
        row = operations.send(
            f,
            line.get("node", ""),
            line.get("point") or "",
            line["intended_ns"],
            line["time_ns"],
            line.get("class", ""),
            retried=key in self._undecided,
            owner=owner,
            is_forwarded=route == "forwarded",
            vehicle=int(driver),
        )
        if key in self._undecided:
            operations.retry_of[row] = self._undecided[key]
        elif "retry" in line.get("value", ()) and _read_of(line) in self._failed_reads:
            operations.retry_of[row] = self._failed_reads.pop(_read_of(line))
        if line.get("class") == "crowd" and "crowd" in line.get("value", ()):
            entry, number = line["value"]["crowd"]
            self.recording.crowd_rows[entry].setdefault(number, []).append(row)
        if self.recording.begin.has_nodes:
            self.recording.claims.add(operations, row, line, self.recording.civil_ms(line["time_ns"]))
        if f == _TRIP:
            wishes = wishes_of(line.get("value") or {})
            operations.needed_nodes[row] = frozenset([owner, *(owner_of(points[0]) for points in wishes if points[0])])
            return row, operations.stop_at(wishes)
        if "point" not in line and "value" in line:
            for name in _OF_SITES & line["value"].keys():
                operations.needed_nodes[row] = frozenset([owner_of(line["value"][name])])
        return row, -1

    def _take_trip_wait(self, row: int, asked: Json, line: Json) -> None:
        """Note when the driver read the decision on a pending trip."""
        operations = self.recording.operations
        trip = line.get("value") or {}
        if line["f"] == _TRIP:
            if trip.get("status") == _PENDING:
                self._pending[trip["id"]] = row
        elif asked.get("what") == _TRIP and trip.get("id") in self._pending and trip["status"] != _PENDING:
            operations.learned_ns[self._pending.pop(trip["id"])] = line["time_ns"]

    def _take_stops(self, line: Json, first: int, wishes: Wishes, outcome: Outcome) -> None:
        """Add the outcomes of a trip's stops. Drivers plan trips without reading the points' state."""
        response = line.get("value") or {}
        self.recording.operations.set_stop_outcomes(first, wishes, outcome, response)
        if line.get("error") in TERMS_BY_ERROR:
            stop_outcomes = stop_outcomes_of(wishes, outcome, response)
            self.recording.refused_by_terms.update(
                point for point, stop_outcome in stop_outcomes if stop_outcome == Outcome.REFUSED
            )
        if outcome is Outcome.REFUSED and line.get("error") == _WINDOW_TAKEN:
            self.recording.views.refused(refused_point(wishes, response), None, 0)

    def _take_refusal(self, point: str, line: Json, invoked: Json, outcome: Outcome) -> None:
        """Count a reservation that the point's terms don't allow, or note which view led a driver to a taken window."""
        if line.get("error") in TERMS_BY_ERROR:
            self.recording.refused_by_terms[point] += 1
        if outcome is Outcome.REFUSED and line.get("error") == _WINDOW_TAKEN and "witness" in line:
            state = invoked.get("seen")
            seen: Seen | None = None if state is None else (state[1], state[2])
            self.recording.views.refused(point, seen, line["witness"][1])
