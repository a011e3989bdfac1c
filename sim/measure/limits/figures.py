"""Looks up the figures that limits name, and decides which requests each figure covers."""

from array import array
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from itertools import chain
from math import fsum, inf, nextafter

from nodes.domain.ids import owner_of
from sim.measure.actors import queue_lengths
from sim.measure.contention.concentration import concentration, fairness
from sim.measure.contention.race_count import Races, count_races
from sim.measure.drivers.vehicle_outcomes import NO_SHOW, ClassOutcomes
from sim.measure.faults.bystanders import bystander_rows
from sim.measure.headroom.estimate import Headroom
from sim.measure.node_record import NodeRecord
from sim.measure.own_figures import statistic
from sim.measure.points import PointFigures
from sim.measure.propagation.lags import Propagation
from sim.measure.recording import Recording
from sim.measure.request_table import last_attempts, selected
from sim.measure.site_power.economics import SiteEconomics, total_of
from sim.measure.site_power.power import ClassEnergy, SitePower, over_sites
from sim.measure.stations import OcppMeasures
from sim.measure.throughput import RequestTimes, counted_rows
from sim.scenario.limits.of_sites import OF_POWER, is_named
from sim.scenario.limits.terms import (
    COUNTS,
    HEADROOM,
    MAILBOX_LENGTH,
    MQTT_MESSAGES,
    OF_REQUESTS,
    OF_STATIONS,
    OF_USAGE,
    RATE,
    TOTAL_LATENCY,
    Figure,
    quantile_of,
)
from sim.scenario.site_power.economics import OF_ECONOMICS
from sim.util.statistics.samples import known_sum, percentile


@dataclass(slots=True)
class Measured:
    """Looks up the figures that limits refer to. Figures that exist only after the run are passed in."""

    recording: Recording
    points: Sequence[PointFigures] = ()
    propagation: Propagation = field(default_factory=Propagation)
    _ordered: dict[Figure, Sequence[float]] = field(default_factory=dict)
    counts_lateness: bool = True
    """Whether ``latency_ms`` counts from the intended time.

    If false, ``latency_ms`` counts from the actual sending time.
    """

    ocpp: OcppMeasures | None = None
    power: Sequence[SitePower] = ()
    economics: Sequence[SiteEconomics] = ()
    warm_up_s: float = 0.0
    """End of the warm-up in civil time. Requests due earlier count only for a limit with an explicit window."""
    load_s: float = inf
    """End of the load in civil time, which is ``time.duration_s``. The idle time afterwards would lower a rate."""
    double_bookings: int | None = None
    """The audit's count of double bookings, or None if the audit hasn't checked P1."""
    usual_kind: str | None = None
    """The kind of request of a figure that names none. None: all kinds."""
    counts_responses: bool = False
    """Whether a count covers the requests that were answered in its window, instead of the requests that were due."""
    is_live: bool = False
    """Whether the run is still going on."""
    skips_in_flight: bool = False
    """Whether requests without a completion are left out. After a run, their outcome is unknown, which is an error."""
    rows: Sequence[int] | None = None
    """The only requests that count, such as the requests of a capacity's step. None: all requests."""
    are_last_attempts: bool = False
    """Whether ``rows`` is known to have no request that a retry follows."""
    node_record: NodeRecord = field(default_factory=lambda: NodeRecord(1, {}))
    headroom: Headroom = field(default_factory=Headroom)
    races: Races | None = None
    """The run's races, if they have been counted already."""
    _bystanders: set[int] | None = None

    def value(self, figure: Figure) -> float | None:
        """Return the value of a figure, or None if there is no data."""
        if figure.name in OF_STATIONS:
            return None if self.ocpp is None else self.ocpp.value(figure)
        if figure.own_name is not None:
            return self._of_own(figure.own_name, figure)
        if figure.needs_nodes and not self.recording.begin.has_nodes:
            return None
        if figure.name in COUNTS:
            return self._of_count(figure)
        if figure.name == MQTT_MESSAGES:
            rates = self.node_record.gossip(*self._span_s(figure))
            return None if rates is None else rates.mean_per_s
        if figure.function is not None:
            return self._of_distribution(figure)
        if figure.name in OF_USAGE:  # one node can break a limit, although another node has no figures
            return self.node_record.highest(figure.name, skips_gaps=True)
        if figure.name in OF_POWER:
            return over_sites(figure.name, self._sites(figure))
        if figure.name in OF_ECONOMICS:
            names = [site_economics.site for site_economics in self.economics]
            return total_of(
                figure.name,
                [
                    site_economics
                    for site_economics in self.economics
                    if is_named(site_economics.site, figure.site, names)
                ],
            )
        if figure.site is not None or figure.vehicle_class is not None:
            return self._of_group(figure)
        return _SCALARS[figure.name](self)

    def _of_own(self, name: str, figure: Figure) -> float | None:
        """Return a statistic of an own figure, or None if the window lies after the run. An unknown name has no values."""
        samples = self.recording.own_figures.get(name)
        from_s, until_s = self._span_s(figure)
        if from_s >= until_s or from_s > self.recording.duration_s:
            return None
        ordered = [] if samples is None else samples.ordered(from_s, until_s)
        assert figure.function is not None
        return fsum(ordered) / (until_s - from_s) if figure.function == RATE else statistic(figure.function, ordered)

    def _sites(self, figure: Figure) -> list[SitePower]:
        names = [site.site for site in self.power]
        return [site for site in self.power if is_named(site.site, figure.site, names)]

    def _of_group(self, figure: Figure) -> float | None:
        """Return a share of the vehicles of a site, of a class, or of both."""
        groups: Sequence[ClassEnergy]
        if figure.site is None:
            groups = [ClassEnergy.of_outcomes(class_outcomes) for class_outcomes in self.fates]
        else:
            groups = [vehicle_class for site in self._sites(figure) for vehicle_class in site.classes]
        names = [group.name for group in groups]
        groups = [group for group in groups if is_named(group.name, figure.vehicle_class, names)]
        part, whole = (known_sum(getattr(group, name) for group in groups) for name in _SHARES[figure.name])
        return (part or 0) / whole if whole else None

    def has_requests(self, figure: Figure) -> bool:
        """Whether a request with the figure's kind and tags was due in the part of the run that the figure covers."""
        return bool(self.due_count(replace(figure, name="offered", outcome=None)))

    def due_count(self, figure: Figure) -> int:
        """Return how many of a count's requests were due in the part of the run that the figure covers."""
        return sum(1 for _ in counted_rows(self.recording.operations, figure.name, self._rows_in_span(figure)))

    def request_times(self, figure: Figure) -> RequestTimes:
        """Return when a count's requests were sent or answered, in the whole run."""
        return RequestTimes(self.recording.operations, figure.name, self._rows(figure))

    def _of_count(self, figure: Figure) -> float | None:
        """Return a count or its rate, or None if the figure's window has no request of any kind."""
        from_s, until_s = self._span_s(figure)
        if until_s <= from_s:
            return None
        if figure.function != RATE and not self.counts_responses:
            value = float(self.due_count(figure))
        elif figure.function != RATE:
            value = float(self.request_times(figure).count(from_s, until_s))
        elif figure.window_s is None:
            value = self._rate_of_load(self.request_times(figure), from_s, until_s)
        else:
            value = self.request_times(figure).rate(from_s, until_s)
        is_empty = (
            figure.window_s is not None and not value and not self.has_requests(replace(figure, kind=None, tags=()))
        )
        return None if is_empty else value

    def _rate_of_load(self, times: RequestTimes, from_s: float, until_s: float) -> float:
        return times.rate_of_load(until_s, from_s)

    def _of_distribution(self, figure: Figure) -> float | None:
        same = replace(figure, function=None)
        if same not in self._ordered:
            self._ordered[same] = self._distribution(same)
        ordered = self._ordered[same]
        if not ordered:
            return None
        assert figure.function is not None
        share = quantile_of(figure.function)
        return sum(ordered) / len(ordered) if share is None else percentile(ordered, share)

    def _distribution(self, figure: Figure) -> Sequence[float]:
        if figure.name == "waited_s":
            return sorted(chain(*self.waits_s(figure).values()))
        if figure.name == MAILBOX_LENGTH:
            return sorted(self._queue_lengths(figure))
        return sorted(
            self.times_ms(figure) if figure.name in OF_REQUESTS else self.propagation.ages_ms(*self._window_s(figure))
        )

    def waits_s(self, figure: Figure) -> dict[tuple[str, str], Sequence[float]]:
        """Return the waits of the served vehicles of a figure's site and class, by site and class."""
        groups = self.recording.vehicle_outcomes.waited_by_group().items()
        by_group = {(site or "network", name): waits for (site, name), waits in groups}
        sites = [site for site, _ in by_group]
        classes = [name for _, name in by_group]
        return {
            (site, name): waits
            for (site, name), waits in by_group.items()
            if is_named(site, figure.site, sites) and is_named(name, figure.vehicle_class, classes)
        }

    def _queue_lengths(self, figure: Figure) -> Iterator[int]:
        """Yield the longest queue of a figure's points in each step of the figure's window."""
        record = self.node_record
        tags = dict(figure.tags)
        used = {point_id for marks in (*record.lines, *record.mailboxes) for point_id in marks}
        wanted = {
            point_id
            for point_id in used
            if is_named(point_id, tags.get("point"), used)
            and is_named(owner_of(point_id), tags.get("owner"), record.nodes)
        }
        return queue_lengths(record, record.steps_in(*self._span_s(figure)), wanted)

    def _window_s(self, figure: Figure) -> tuple[float, float]:
        """Return a figure's window in the history's time."""
        from_s, until_s = figure.window_s or (-inf, inf)
        return from_s / self.recording.begin.scale, until_s / self.recording.begin.scale

    def has_hole(self, figure: Figure) -> bool:
        """Whether a figure depends on a period that the record of versions lacks."""
        if figure.name == "recovery_s" and self.propagation.holes:
            return any(fault.has_hole for fault in self.recording.faults.with_recoveries(self.propagation))
        return figure.name == "staleness_ms" and bool(self.propagation.holes_in(*self._window_s(figure)))

    def times_ms(self, figure: Figure) -> Sequence[float]:
        """Return the values of a distribution of requests."""
        operations = self.recording.operations
        done_ns = operations.done_ns
        if figure.name == TOTAL_LATENCY:
            return self._total_latencies_ms(figure)
        rows = [row for row in self._rows_in_span(figure) if done_ns[row] >= 0]
        if figure.name in ("latency_ms", "sent_latency_ms"):
            is_from_intended = figure.name == "latency_ms" and self.counts_lateness
            begin_ns = operations.intended_ns if is_from_intended else operations.sent_ns
            return [(done_ns[row] - begin_ns[row]) / 1e6 for row in rows]
        timed = (row for row in rows if operations.queue_us[row] >= 0 and (operations.point[row] or figure.kind))
        if figure.name == "queue_ms":
            return [operations.queue_us[row] / 1000 for row in timed]
        return [(operations.decide_us[row] + operations.write_us[row]) / 1000 for row in timed]

    def _total_latencies_ms(self, figure: Figure) -> Sequence[float]:
        """Return the drivers' whole waits. A wait has the tags of its last attempt, and is due with its first."""
        operations = self.recording.operations
        from_s, until_s = self._span_s(figure)
        rows = self._rows(figure) if self.are_last_attempts else last_attempts(operations, self._rows(figure))
        waits_ns = ((operations.first_due_ns(row), operations.done_ns[row]) for row in rows)
        return [
            (done_ns - due_ns) / 1e6
            for due_ns, done_ns in waits_ns
            if done_ns >= 0 and from_s <= due_ns / 1e9 < until_s
        ]

    def _span_s(self, figure: Figure) -> tuple[float, float]:
        """Return the part of a figure's window in which the load ran, by the history's clock.

        A rate ends with the arrivals, because the few requests of later visits would dilute it. Every other figure, and
        a rate whose window begins after the arrivals, also covers the visits that went on afterwards.
        """
        from_s, until_s = (time_s / self.recording.begin.scale for time_s in figure.window_s or (self.warm_up_s, inf))
        arrivals_s = self._arrivals_end_s()
        if figure.function == RATE and (from_s < arrivals_s or figure.window_s is None):
            return from_s, min(until_s, arrivals_s)
        if until_s > arrivals_s and (figure.function == RATE or self.counts_responses):
            last_s = self._last_response_s(arrivals_s if from_s < arrivals_s else 0.0)
            return from_s, min(until_s, max(arrivals_s, last_s))
        return from_s, until_s

    def _arrivals_end_s(self) -> float:
        """Return until when vehicles have arrived. A complete run covers its load, even if all were done earlier."""
        recording = self.recording
        load_s = self.load_s / recording.begin.scale
        return min(load_s, recording.duration_s) if recording.is_cut_short or load_s == inf else load_s

    def _last_response_s(self, due_from_s: float) -> float:
        """Return the time just after the last response to a request that was due from ``due_from_s`` on."""
        operations = self.recording.operations
        times_ns = zip(operations.intended_ns, operations.done_ns, strict=True)
        last_ns = max((done_ns for due_ns, done_ns in times_ns if due_ns / 1e9 >= due_from_s), default=0)
        return nextafter(last_ns / 1e9, inf)

    def _rows_in_span(self, figure: Figure) -> Sequence[int]:
        rows = self._rows(figure)
        due_ns = self.recording.operations.intended_ns
        from_s, until_s = self._span_s(figure)
        if (from_s, until_s) == (0, inf):
            return rows
        return [row for row in rows if from_s <= due_ns[row] / 1e9 < until_s]

    def _rows(self, figure: Figure) -> Sequence[int]:
        """Return the requests of a figure's kind, outcome and tags."""
        operations = self.recording.operations
        rows = range(len(operations)) if self.rows is None else self.rows
        rows = selected(operations, replace(figure, kind=figure.kind or self.usual_kind).selection, rows)
        if figure.is_of_bystanders:
            if self._bystanders is None:
                self._bystanders = bystander_rows(self.recording)
            rows = sorted(self._bystanders.intersection(rows))
        return array("I", (row for row in rows if operations.done_ns[row] >= 0)) if self.skips_in_flight else rows

    @property
    def fates(self) -> list[ClassOutcomes]:
        """The outcomes of vehicles by class."""
        return self.recording.vehicle_outcomes.by_class()

    def gini(self) -> float | None:
        """Return the Gini coefficient of the demand for points."""
        return concentration(self.points).gini

    def jain(self) -> float | None:
        """Return Jain's fairness index between vehicle classes."""
        return fairness(self.fates).jain

    def attempts(self) -> float | None:
        """Return the mean number of reservations or points that a vehicle tried."""
        counts = [(number, count) for class_outcomes in self.fates for number, count in class_outcomes.attempts.items()]
        vehicles = sum(count for _, count in counts)
        return sum(number * count for number, count in counts) / vehicles if vehicles else None

    def share_of(self, outcome: str) -> float | None:
        """Return the share of vehicles with the outcome ``fate``."""
        vehicles = sum(class_outcomes.vehicles for class_outcomes in self.fates)
        return (
            sum(class_outcomes.fates.get(outcome, 0) for class_outcomes in self.fates) / vehicles if vehicles else None
        )

    def energy(self) -> float | None:
        """Return the share of the wanted energy that vehicles got."""
        return self.recording.vehicle_outcomes.service().energy_share

    def utilisation(self) -> float | None:
        """Return the share of the points' time in which a point was reserved or a vehicle was plugged in."""
        return self.mean_of_points(lambda point: point.busy_share)

    def mean_of_points(self, figure: Callable[[PointFigures], float]) -> float | None:
        """Return the mean of a figure over the points that exist."""
        own = [figure(point) for point in self.points if point.max_power_w is not None]
        return sum(own) / len(own) if own else None

    def race_count(self) -> int:
        """Return the number of races that had a winner."""
        return (self.races or count_races(self.recording.claims, self.recording.operations)).count

    def recovery(self) -> float | None:
        """Return the longest time from a fault's end to full recovery."""
        return self.recording.faults.longest_recovery_s(self.propagation)


_SHARES = {
    "served_share": ("served", "vehicles"),
    "satisfied_share": ("satisfied", "vehicles"),
    "energy_share": ("energy_wh", "wanted_wh"),
}
"""The part and the whole of each share, as members of ``ClassEnergy``."""
_SCALARS: Mapping[str, Callable[[Measured], float | None]] = {
    "jain_fairness": Measured.jain,
    "gini": Measured.gini,
    "attempts_per_intent": Measured.attempts,
    "served_share": lambda measured: measured.share_of("served"),
    "satisfied_share": lambda measured: measured.recording.vehicle_outcomes.service().satisfied_share,
    "no_show_share": lambda measured: measured.share_of(NO_SHOW),
    "energy_share": Measured.energy,
    "utilisation": Measured.utilisation,
    "charging_share": lambda measured: measured.mean_of_points(lambda point: point.charging_share),
    "idle_share": lambda measured: measured.mean_of_points(lambda point: point.idle_share),
    "recovery_s": Measured.recovery,
    "races": Measured.race_count,
    HEADROOM: lambda measured: measured.headroom.factor,
    "double_bookings": lambda measured: measured.double_bookings,
}
