"""Builds the frames of a run's view from the run's record. The live view and the replay both use this code."""

from collections import Counter, defaultdict
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import replace
from datetime import UTC, datetime, tzinfo
from itertools import accumulate

from nodes.domain.ids import owner_of
from sim.measure.columns import BOOKINGS, Outcome
from sim.measure.contention.race_count import Claim, count_races, find_races
from sim.measure.faults.effects import Fault
from sim.measure.gossip_counts import GossipCounts
from sim.measure.node_record import NodeRecord
from sim.measure.recording import Recording
from sim.report.watch.frames import Frame, NodeFrame, Notice, Totals
from sim.report.watch.hosts import fault_notices, is_active, state_of
from sim.report.watch.layout import Layout
from sim.report.watch.occupancy import Occupancy, Use
from sim.report.watch.races import race_result
from sim.scenario.quantities import BROKER
from sim.util.statistics.samples import percentile

_CONTENDED_MAX = 2
_RACES_MAX = 4
_FAULTS_MAX = 8
"""A frame lists at most so many contended points of a node, races, and faults."""
_CLAIMS_MAX = 1_000
"""Number of answered requests after which the races of a point are listed although the point is never idle."""
_DAY_MS = 86_400_000
_PERCENTILES = (0.5, 0.95, 0.99)
_NO_RESPONSE = ("unreachable", "timeout", "disconnected")


class FrameRecorder:
    """Returns one frame after another. The recording and the other sources may grow between two frames."""

    def __init__(
        self,
        layout: Layout,
        recording: Recording,
        *,
        occupancy: Occupancy,
        staleness_ms: Callable[[int], Mapping[str, float]],
        gossip: GossipCounts | NodeRecord,
        frame_s: int,
        zone: tzinfo | None,
    ) -> None:
        """``staleness_ms`` returns, for a frame's number, the age of the oldest missing change at each node that was read.

        Without ``zone``, the frames' clock starts at 00:00:00, and so shows the time since the start.
        """
        self.until_s = 0
        """The end of the latest frame, in the history's time."""
        self._layout = layout
        self._recording = recording
        self._operations = recording.operations
        self._occupancy = occupancy
        self._staleness_ms = staleness_ms
        self._gossip = gossip
        self._frame_s = frame_s
        self._zone = zone
        self._in_progress: list[int] = []
        """The rows of the requests that were sent, but not answered, at the end of the latest frame."""
        self._claims: dict[int, list[Claim]] = defaultdict(list)
        """The claims whose races aren't listed yet, by point."""
        self._next_row = 0
        self._next_claim = 0
        self._next_wait = 0
        self._totals = Totals(requests=0, errors=0, races=0, granted=0)

    def remaining_frames(self, faults: Sequence[Fault]) -> list[Frame]:
        """Return the frames up to the end of a complete recording. The last frame has the final state and totals."""
        frames = []
        while self.until_s + self._frame_s <= self._recording.duration_s:
            frames.append(self.next_frame(faults))
        last = self.next_frame(faults)

        end_s = self._recording.duration_s
        lasting = [fault for fault in faults if fault.mended is None]
        for name, node in zip(self._layout.rows, last.nodes, strict=True):
            if node.state != "silent":
                node.state = state_of(name, lasting, end_s)
        totals = replace(
            self._totals,
            errors=self._totals.errors + len(self._in_progress),  # a request without any response is unknown
            races=count_races(self._recording.claims, self._operations).count,  # ``_CLAIMS_MAX`` may split a race
        )
        words = [fault.words for fault in lasting[:_FAULTS_MAX]]
        return [*frames, replace(last, broker=state_of(BROKER, lasting, end_s), faults=words, totals=totals)]

    def next_frame(self, faults: Sequence[Fault]) -> Frame:
        """Return the next frame. ``faults`` are the run's faults, as far as they are known."""
        from_s = self.until_s
        self.until_s += self._frame_s
        until_ns = self.until_s * 10**9
        civil_ms = self._recording.civil_ms(until_ns)
        ended = self._advance_requests(until_ns)
        self._add_waits()
        point_ids = list(self._operations.points)
        active = [fault for fault in faults if is_active(fault, from_s, self.until_s)]

        nodes = [NodeFrame(state_of(name, active, from_s)) for name in self._layout.rows]
        self._mark_silent(nodes, ended)
        self._add_contention(nodes, ended, point_ids)
        self._add_staleness(nodes, from_s // self._frame_s)
        self._add_gossip(nodes)

        outcomes = Counter(self._operations.outcome[row] for row in ended)
        of_faults = [notice for fault in active for notice in fault_notices(fault, from_s, self.until_s)]
        races = sorted(self._races(point_ids), key=lambda race: race.drivers)
        self._totals = Totals(
            requests=self._next_row,
            errors=self._totals.errors + outcomes[Outcome.UNAVAILABLE] + outcomes[Outcome.UNKNOWN],
            races=self._totals.races + len(races),
            granted=self._totals.granted + self._granted(ended),
        )
        return Frame(
            until_s=self.until_s,
            local_s=self._local_s(civil_ms),
            places=self._occupancy.changes_until(civil_ms),
            nodes=nodes,
            broker=state_of(BROKER, active, from_s),
            forwarded=self._forwarded(ended, point_ids),
            outcomes=[outcomes[outcome] for outcome in Outcome],
            latency_ms=self._latencies(ended),
            faults=[fault.words for fault in active[:_FAULTS_MAX]],
            notices=[*races[-_RACES_MAX:], *of_faults[:_FAULTS_MAX]],
            totals=self._totals,
        )

    def _granted(self, ended: list[int]) -> int:
        operations = self._operations
        bookings = {operations.functions.get(kind) for kind in BOOKINGS}
        return sum(operations.function[row] in bookings for row in ended if operations.outcome[row] == Outcome.ACCEPTED)

    def _local_s(self, civil_ms: int) -> float:
        if self._zone is None:
            return (civil_ms - self._recording.begin.civil_start_ms % _DAY_MS) / 1000
        return datetime.fromtimestamp(civil_ms / 1000, self._zone).replace(tzinfo=UTC).timestamp()

    def _advance_requests(self, until_ns: int) -> list[int]:
        """Take in the requests that were sent until a moment, and return the rows of the requests that have ended."""
        operations = self._operations
        rows = self._in_progress
        while self._next_row < len(operations) and operations.sent_ns[self._next_row] < until_ns:
            rows.append(self._next_row)
            self._next_row += 1
        self._in_progress = [row for row in rows if not 0 <= operations.done_ns[row] < until_ns]
        return [row for row in rows if 0 <= operations.done_ns[row] < until_ns]

    def _add_waits(self) -> None:
        periods = self._recording.point_waits.periods
        for period in periods[self._next_wait :]:
            self._occupancy.add(Use.WAITING, period)
        self._next_wait = len(periods)

    def _mark_silent(self, nodes: list[NodeFrame], ended: list[int]) -> None:
        """Mark the nodes that were asked, and have answered nothing, although the run hasn't broken them."""
        operations = self._operations
        no_answer = {operations.errors.get(error) for error in _NO_RESPONSE}
        asked = {operations.node[row] for row in ended}
        silent = asked - {operations.node[row] for row in ended if operations.error[row] not in no_answer}
        for name, node in zip(self._layout.rows, nodes, strict=True):
            if node.state == "up" and operations.nodes.get(name) in silent:
                node.state = "silent"

    def _add_contention(self, nodes: list[NodeFrame], ended: list[int], point_ids: list[str]) -> None:
        operations = self._operations
        steps = defaultdict(list)
        for row in (*ended, *self._in_progress):
            steps[operations.point[row]].append((operations.sent_ns[row], 1))
        for row in ended:
            steps[operations.point[row]].append((operations.done_ns[row], -1))
        peaks: Counter[str] = Counter()
        for point, changes in steps.items():
            peaks[point_ids[point]] = max(accumulate(change for _, change in sorted(changes)))
        for point_id, peak in peaks.most_common():
            owner = self._layout.row_of.get(owner_of(point_id))
            if peak > 1 and owner is not None and len(nodes[owner].contended) < _CONTENDED_MAX:
                nodes[owner].contended.append((point_id, peak))

    def _add_staleness(self, nodes: list[NodeFrame], frame: int) -> None:
        for node_id, age_ms in self._staleness_ms(frame).items():
            node = nodes[self._layout.row_of[node_id]]
            node.behind_ms = max(node.behind_ms or 0, round(age_ms))

    def _add_gossip(self, nodes: list[NodeFrame]) -> None:
        for node_id, (published, received) in self._gossip.rates_at(self.until_s - self._frame_s / 2).items():
            node = nodes[self._layout.row_of[node_id]]
            published_before, received_before = node.gossip or (0, 0)
            node.gossip = round(published_before + published, 2), round(received_before + received, 2)

    def _forwarded(self, ended: list[int], point_ids: list[str]) -> list[tuple[int, int, int]]:
        operations = self._operations
        row_of = self._layout.row_of
        node_ids = list(operations.nodes)
        links: Counter[tuple[int, int]] = Counter()
        for row in ended:
            owner = owner_of(point_ids[operations.point[row]])
            if operations.forward_us[row] > 0 and owner in row_of:
                links[row_of[node_ids[operations.node[row]]], row_of[owner]] += 1
        return [(asked, owner_row, requests) for (asked, owner_row), requests in links.items()]

    def _latencies(self, ended: list[int]) -> dict[str, list[float]]:
        operations = self._operations
        kinds = list(operations.functions)
        by_kind = defaultdict(list)
        for row in ended:
            by_kind[kinds[operations.function[row]]].append(
                (operations.done_ns[row] - operations.intended_ns[row]) / 1e6
            )
        for latencies in by_kind.values():
            latencies.sort()
        return {kind: [round(percentile(by_kind[kind], share), 1) for share in _PERCENTILES] for kind in by_kind}

    def _races(self, point_ids: list[str]) -> Iterator[Notice]:
        """Yield the races of the points that have no request in progress, so that no race is split between frames."""
        claims = self._recording.claims
        while self._next_claim < len(claims.row) and (claim := claims[self._next_claim]).row < self._next_row:
            self._claims[claim.point].append(claim)
            self._next_claim += 1
        in_progress = set(self._in_progress)
        for point, of_point in list(self._claims.items()):
            if len(of_point) < _CLAIMS_MAX and any(claim.row in in_progress for claim in of_point):
                continue
            del self._claims[point]
            for race in find_races(of_point, self._operations):
                text = f"{len(race):,} drivers raced for {point_ids[point]}, {race_result(race, self._operations)}."
                at_s = self._operations.sent_ns[race[0].row] / 1e9
                yield Notice("race", at_s, text, self._layout.place_of.get(point_ids[point]), len(race))
