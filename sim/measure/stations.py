"""Figures about the charging stations of a run, from ``ocpp.jsonl`` and ``stations.json``."""

from array import array
from collections import Counter, defaultdict, deque
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from math import ceil
from pathlib import Path

import orjson

from sim.city.charger.times import to_text
from sim.errors import MeasureError
from sim.measure.headroom.load import Calls, Period
from sim.records.history import Json
from sim.scenario.limits.terms import Figure, quantile_of
from sim.util.statistics.samples import percentile

CONNECT = "Connect"
"""Name used in place of an OCPP action for the WebSocket handshake."""
_BUCKETS = 120


@dataclass(frozen=True, slots=True)
class OcppAction:
    """Counts and latencies of the stations' calls of an OCPP action, or of the central system's commands."""

    action: str
    calls: int
    refused: int
    """Number of calls that were answered without accepting the station or the card."""
    errors: int
    """Number of calls with a CALLERROR, an invalid response or no response.

    Calls that the station itself cut off, as in a storm, aren't errors.
    """
    reasons: dict[str, int]
    """Counts of the reasons for refusals and errors, most frequent first."""
    p50_ms: float | None = None
    """Median time from sending to the response or the timeout. None for commands."""
    p90_ms: float | None = None
    p99_ms: float | None = None
    max_ms: float | None = None


@dataclass(slots=True)
class OcppStorm:
    """A storm of reconnections, in the history's time."""

    from_s: float
    to_s: float | None
    stations: int
    """Number of accepted stations that the storm affected."""
    back: int = 0
    recovery_s: float | None = None
    """Time from the storm's end until all affected stations were connected and accepted again, including the stations'
    own pause.

    None if some station never came back.
    """


@dataclass(frozen=True, slots=True)
class OcppTimeline:
    """Connections and calls over the history's time; a value for each bucket."""

    bucket_s: float
    connected: list[int]
    """Number of connected stations at the end of each bucket."""
    accepted: list[int]
    """Number of the connected stations whose last ``BootNotification`` was accepted."""
    calls: list[int]
    """Number of calls that ended in each bucket, including handshakes."""
    errors: list[int]
    p99_ms: list[float | None]


@dataclass(frozen=True, slots=True)
class OcppTransaction:
    """A transaction as the station's meter counted it."""

    station: str
    protocol: str
    connector: int | None
    transaction: str | None
    """The transaction's id at the central system. None with OCPP 1.6 if the response to the start never came."""
    started: str
    ended: str | None
    """End of the transaction in RFC 3339, as in the station's messages."""
    meter_start_wh: int
    meter_stop_wh: int | None
    energy_wh: int | None
    reason: str | None
    confirmed: bool
    """Whether the central system answered the message about the transaction's end without an error."""


@dataclass(frozen=True, slots=True)
class StationLoad:
    """The behaviour of the central system, as observed by the charging stations."""

    stations: int
    accepted: int
    """Stations that were accepted at some time."""
    connected_max: int
    lost: int
    """Connections that the central system or the network ended."""
    undelivered: int
    """Messages about transactions that stations still had at the end."""
    actions: list[OcppAction]
    commands: list[OcppAction]
    storms: list[OcppStorm]
    timeline: OcppTimeline
    transactions: list[OcppTransaction]

    @property
    def calls(self) -> int:
        """Calls of all actions, with handshakes."""
        return sum(action.calls for action in self.actions)

    @property
    def errors(self) -> int:
        """Failed calls and handshakes."""
        return sum(action.errors for action in self.actions)

    @property
    def energy_wh(self) -> int:
        """Energy of all transactions that have ended."""
        return sum(transaction.energy_wh or 0 for transaction in self.transactions)


@dataclass(frozen=True, slots=True)
class OcppMeasures:
    """The figures for the report, and all latencies for limits."""

    load: StationLoad
    latencies_ms: dict[str, array[float]]
    calls_s: Mapping[str, Sequence[float]] = field(default_factory=dict)
    """The time of each call of the load, by the station's node."""

    @property
    def calls(self) -> Calls:
        """The calls as load for the headroom. A station that is back from a storm reports its state within a second."""
        ended = ((storm.to_s, storm.recovery_s or 0.0) for storm in self.load.storms if storm.to_s is not None)
        return Calls(self.calls_s, [Period(to_s, to_s + recovery_s + 1) for to_s, recovery_s in ended])

    def value(self, figure: Figure) -> float | None:
        """Return a figure of ``sim.scenario.limits.parser.OF_STATIONS``; its ``kind`` is an action. None: no data."""
        load = self.load
        name = figure.name.removeprefix("ocpp.")
        chosen = [action for action in load.actions if figure.kind in (None, action.action)]
        if name == "accepted_stations":
            return load.accepted
        if name == "lost_connections":
            return load.lost
        if name == "recovery_s":
            storms = [storm for storm in load.storms if storm.stations]
            times = [storm.recovery_s for storm in storms if storm.recovery_s is not None]
            return max(times) if times and len(times) == len(storms) else None
        if figure.function is None:
            return sum(getattr(action, name) for action in chosen) if chosen else None
        ordered = sorted(ms for action in chosen for ms in self.latencies_ms[action.action])
        if not ordered:
            return None
        share = quantile_of(figure.function)
        return sum(ordered) / len(ordered) if share is None else percentile(ordered, share)


@dataclass(slots=True)
class _Tally:
    outcomes: Counter[str] = field(default_factory=Counter)
    reasons: Counter[str] = field(default_factory=Counter)
    times_ms: array[float] = field(default_factory=lambda: array("d"))

    def add(self, line: Json) -> None:
        self.outcomes[line["outcome"]] += 1
        if line["reason"]:
            self.reasons[line["reason"]] += 1

    def figures(self, action: str) -> OcppAction:
        ordered = sorted(self.times_ms)
        outcomes = self.outcomes
        times = [percentile(ordered, share) for share in (0.5, 0.9, 0.99, 1)] if ordered else []
        reasons = dict(self.reasons.most_common())
        return OcppAction(action, outcomes.total(), outcomes["refused"], outcomes["error"], reasons, *times)


class _Reader:
    """Processes the lines of ``ocpp.jsonl`` in order."""

    def __init__(self, duration_s: float) -> None:
        self.bucket_s = max(duration_s, 0.001) / _BUCKETS
        self.calls: defaultdict[str, _Tally] = defaultdict(_Tally)
        self.calls_s: defaultdict[str, array[float]] = defaultdict(lambda: array("d"))
        self.commands: defaultdict[str, _Tally] = defaultdict(_Tally)
        self.buckets = [_Tally() for _ in range(_BUCKETS)]
        self.levels: list[tuple[int, int]] = []
        """Numbers of connected and of accepted stations at the end of each finished bucket."""
        self.connected: set[str] = set()
        self.registered: set[str] = set()
        self.ever_accepted: set[str] = set()
        self.connected_max = 0
        self.lost = 0
        self.storms: dict[int, OcppStorm] = {}
        self._away: dict[int, set[str]] = {}
        """Affected stations that aren't back yet, by storm number."""

    def end_buckets(self, count: int) -> None:
        while len(self.levels) < count:
            self.levels.append((len(self.connected), len(self.connected & self.registered)))

    def take(self, line: Json) -> None:
        bucket = min(_BUCKETS - 1, max(0, ceil(line["at_s"] / self.bucket_s) - 1))
        self.end_buckets(bucket)
        station = line["station"]
        outcome = line["outcome"]
        match line["kind"]:
            case "call":
                self._take_call(line, self.buckets[bucket])
            case "command":
                self.commands[line["action"]].add(line)
            case "storm":
                self._take_storm(line)
            case "connection":
                (self.connected.add if outcome == "opened" else self.connected.discard)(station)
                self.connected_max = max(self.connected_max, len(self.connected))
                self.lost += outcome == "lost"
        if self._away and station in self.connected and station in self.registered:
            self._take_return(station, line["at_s"])

    def _take_call(self, line: Json, bucket: _Tally) -> None:
        outcome = line["outcome"]
        if "tidying" not in line:
            node_id = line["station"].rpartition("-")[0]  # a simulated station's id is like server1-cp2
            self.calls_s[node_id].append(line["at_s"])
        for tally in () if "tidying" in line else (self.calls[line["action"]], bucket):
            tally.add(line)
            if _has_latency(line):
                tally.times_ms.append(line["ms"])
        if line["action"] == "BootNotification":
            (self.registered.add if outcome == "accepted" else self.registered.discard)(line["station"])
            if outcome == "accepted":
                self.ever_accepted.add(line["station"])

    def _take_storm(self, line: Json) -> None:
        number = line["number"]
        if line["outcome"] == "ended":
            self.storms[number].to_s = line["at_s"]
            for station in self._away[number] & self.connected & self.registered:  # the end of another outage freed it
                self._take_return(station, line["at_s"])
            return
        away = self._away[number] = self.registered.intersection(line["stations"])
        self.storms[number] = OcppStorm(line["at_s"], None, len(away))
        self.connected.difference_update(line["stations"])
        if line["restart"]:
            self.registered -= away

    def _take_return(self, station: str, at_s: float) -> None:
        for number, away in self._away.items():
            storm = self.storms[number]
            if storm.to_s is not None and station in away:
                away.remove(station)
                storm.back += 1
                storm.recovery_s = None if away else round(at_s - storm.to_s, 3)

    def timeline(self) -> OcppTimeline:
        self.end_buckets(_BUCKETS)
        return OcppTimeline(
            self.bucket_s,
            [connected for connected, _ in self.levels],
            [accepted for _, accepted in self.levels],
            [bucket.outcomes.total() for bucket in self.buckets],
            [bucket.outcomes["error"] for bucket in self.buckets],
            [percentile(sorted(bucket.times_ms), 0.99) if bucket.times_ms else None for bucket in self.buckets],
        )


def _has_latency(line: Json) -> bool:
    """Whether a call has a meaningful latency: the call was answered or timed out.

    A lost or refused connection says nothing about speed.
    """
    outcome = str(line["outcome"])
    reason = str(line["reason"])
    if line["action"] == CONNECT:
        return outcome == "accepted" or reason == "timeout"
    return outcome != "interrupted" and reason != "connection lost"


def measure_stations(log: Path, record: Path) -> OcppMeasures | None:
    """Compute the stations' figures from the OCPP log and the stations' record. Raises ``MeasureError``.

    Returns None if the run had no stations, or is of an older version.
    """
    if not log.exists() or not record.exists():
        return None
    place = str(record)
    try:
        stations = orjson.loads(record.read_bytes())["stations"]
        transactions = sorted(_transactions(stations), key=lambda transaction: transaction.started)
        undelivered = sum(station["undelivered"] for station in stations)
        place = str(log)
        with log.open("rb") as file:
            last = deque(file, maxlen=1)
            reader = _Reader(orjson.loads(last[0])["at_s"] if last else 0.0)
            file.seek(0)
            for number, text in enumerate(file, 1):
                place = f"{log}:{number}"
                reader.take(orjson.loads(text))
    except (OSError, ValueError, TypeError, KeyError) as error:
        raise MeasureError(f"{place}: {type(error).__name__}: {error}") from error
    load = StationLoad(
        len(stations),
        len(reader.ever_accepted),
        reader.connected_max,
        reader.lost,
        undelivered,
        [tally.figures(action) for action, tally in reader.calls.items()],
        [tally.figures(action) for action, tally in reader.commands.items()],
        list(reader.storms.values()),
        reader.timeline(),
        transactions,
    )
    return OcppMeasures(load, {action: tally.times_ms for action, tally in reader.calls.items()}, reader.calls_s)


def _transactions(stations: list[Json]) -> Iterator[OcppTransaction]:
    for station in stations:
        for transaction in station["transactions"]:
            has_id = station["protocol"] != "ocpp1.6" or transaction["id"].removeprefix("-").isdecimal()
            has_ended = transaction["end_ms"] is not None
            yield OcppTransaction(
                station["id"],
                station["protocol"],
                transaction["connector"],
                transaction["id"] if has_id else None,
                to_text(transaction["start_ms"]),
                to_text(transaction["end_ms"]) if has_ended else None,
                transaction["start_wh"],
                transaction["end_wh"],
                transaction["end_wh"] - transaction["start_wh"] if has_ended else None,
                transaction["reason"],
                transaction["is_confirmed"],
            )
