"""The frames of a run in progress. They come from the growing history, so watching asks the nodes for no point."""

from collections.abc import Collection
from datetime import tzinfo
from pathlib import Path
from typing import BinaryIO

import orjson

from sim.measure.drivers.point_waits import PointPeriod
from sim.measure.gossip_counts import GossipCounts
from sim.measure.propagation.lags import LagTracker
from sim.measure.propagation.readings import ReadingsFile
from sim.measure.recording import Recorder
from sim.records.history import Json
from sim.report.watch.frames import Frame
from sim.report.watch.layout import Layout
from sim.report.watch.occupancy import Occupancy, Use
from sim.report.watch.recorder import FrameRecorder


class AcknowledgedUses:
    """Follows reservations and charges by the responses that drivers got."""

    def __init__(self, occupancy: Occupancy, no_show_ms: dict[str, int]) -> None:
        """``no_show_ms`` says for each point how long a reservation waits for its driver."""
        self._occupancy = occupancy
        self._no_show_ms = no_show_ms
        self._periods: dict[str, PointPeriod] = {}
        """The periods of reservations and sessions, by id."""

    def take(self, line: Json, civil_ms: int) -> None:
        """Process an ``ok`` line of the history."""
        response = line.get("value") or {}
        for record in response.get("stops") or [response]:
            if "id" not in record:
                continue
            point_id = record["id"].rpartition(".")[0]
            status = record.get("status")
            if status == "RESERVED" and "start_ms" in record:
                no_show_at_ms = record["start_ms"] + self._no_show_ms.get(point_id, 0)
                period = PointPeriod(point_id, record["start_ms"], min(record["end_ms"], no_show_at_ms))
                self._begin(record["id"], Use.RESERVED, period, civil_ms)
            elif status == "ACTIVE" and line["f"] == "start":
                self._end(record.get("reservation_id", ""), civil_ms)
                self._begin(record["id"], Use.CHARGING, PointPeriod(point_id, civil_ms), civil_ms)
            elif status not in ("RESERVED", "ACTIVE"):
                self._end(record["id"], civil_ms)

    def _begin(self, record_id: str, use: Use, period: PointPeriod, civil_ms: int) -> None:
        self._end(record_id, civil_ms)  # a reservation may have moved
        self._periods[record_id] = period
        self._occupancy.add(use, period)

    def _end(self, record_id: str, civil_ms: int) -> None:
        if (period := self._periods.pop(record_id, None)) is not None:
            period.until_ms = min(period.until_ms, civil_ms)


class LiveStaleness:
    """Follows the record of versions while the run writes the record."""

    def __init__(self, versions: Path, node_ids: Collection[str]) -> None:
        self._file = ReadingsFile(versions)
        self._tracker = LagTracker(node_ids)

    def __call__(self, _frame: int) -> dict[str, float]:
        """Return the age of the oldest missing change at each node that was read since the last call."""
        readings = self._file.new_readings()
        self._tracker.add(readings)
        oldest_ms = {reading.node: 0.0 for reading in readings}
        ended = self._tracker.found.lags
        for lag in (*ended, *self._tracker.open_lags()):
            if lag.node in oldest_ms:
                oldest_ms[lag.node] = max(oldest_ms[lag.node], lag.age_ms())
        ended.clear()
        return oldest_ms


class LiveRecord:
    """Reads a history while the history is written, and builds its frames."""

    def __init__(
        self, layout: Layout, no_show_ms: dict[str, int], frame_s: int, zone: tzinfo | None, versions: Path
    ) -> None:
        self.gossip = GossipCounts()
        self._layout = layout
        self._frame_s = frame_s
        self._zone = zone
        self._occupancy = Occupancy(layout.place_of, is_exact=False)
        self._uses = AcknowledgedUses(self._occupancy, no_show_ms)
        self._staleness = LiveStaleness(versions, layout.row_of)
        self._recorders: tuple[Recorder, FrameRecorder] | None = None
        self._incomplete = b""

    def frames_until(self, elapsed_s: float, history: BinaryIO) -> list[Frame]:
        """Read the history's new lines, and return the new frames that end by a moment of the history's time."""
        self._read(history)
        if self._recorders is None:
            return []
        recorder, frame_recorder = self._recorders
        frames = []
        while frame_recorder.until_s + self._frame_s <= elapsed_s:
            frames.append(frame_recorder.next_frame(recorder.recording.faults.without_requests()))
        return frames

    def faults_under_way(self, history: BinaryIO) -> list[str]:
        """Read the history's new lines, and return the names of the faults that are ``broken`` and not yet ``mended``."""
        self._read(history)
        if self._recorders is None:
            return []
        recorder, _ = self._recorders
        return [fault.words for fault in recorder.recording.faults.without_requests() if fault.mended is None]

    def remaining_frames(self, history: BinaryIO) -> list[Frame]:
        """Read the rest of a finished run's history, and return the frames up to the run's end."""
        self._read(history)
        if self._recorders is None:
            return []
        recorder, frame_recorder = self._recorders
        return frame_recorder.remaining_frames(recorder.recording.faults.without_requests())

    def _read(self, history: BinaryIO) -> None:
        *texts, self._incomplete = (self._incomplete + history.read()).split(b"\n")
        for text in texts:
            self._take(orjson.loads(text))

    def _take(self, line: Json) -> None:
        if self._recorders is None:
            self._begin(line)
            return
        recorder, _ = self._recorders
        recorder.take(line)
        if line["type"] == "ok":
            self._uses.take(line, recorder.recording.civil_ms(line["time_ns"]))

    def _begin(self, line: Json) -> None:
        recorder = Recorder(line)
        frame_recorder = FrameRecorder(
            self._layout,
            recorder.recording,
            occupancy=self._occupancy,
            staleness_ms=self._staleness,
            gossip=self.gossip,
            frame_s=self._frame_s,
            zone=self._zone,
        )
        self._recorders = recorder, frame_recorder
