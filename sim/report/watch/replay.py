"""The replay of a finished run: all frames, from the run's history and databases."""

from collections.abc import Callable, Iterator, Mapping, Sequence
from datetime import tzinfo
from math import inf
from typing import Any

from sim.measure.databases import NodeDatabase
from sim.measure.drivers.point_waits import PointPeriod
from sim.measure.node_record import read_node_record
from sim.measure.propagation.figures import oldest_missing_ms
from sim.measure.propagation.lags import Propagation, read_propagation
from sim.measure.recording import Recording
from sim.records.history import Json, read_history
from sim.report.watch.frames import Notice
from sim.report.watch.layout import Layout
from sim.report.watch.occupancy import Occupancy, Use
from sim.report.watch.recorder import FrameRecorder
from sim.runs.run_folder import RunFolder


def replay_of(
    folder: RunFolder,
    recording: Recording,
    databases: Sequence[NodeDatabase],
    zone: tzinfo | None,
    violations: Mapping[str, Sequence[Json]],
) -> dict[str, Any]:
    """Return a replay's data for the page. ``violations`` has the audit's violations, by the name of their promise."""
    faults = recording.faults.without_requests()
    locations = {point_id: location for database in databases for point_id, location in database.locations.items()}
    layout = Layout([database.id for database in databases], locations, {fault.node for fault in faults})
    occupancy = Occupancy(layout.place_of, is_exact=True)
    for use, period in _uses(databases, recording):
        occupancy.add(use, period)
    frame_s = layout.replay_frame_s(recording.duration_s)
    recorder = FrameRecorder(
        layout,
        recording,
        occupancy=occupancy,
        staleness_ms=_staleness_of_frames(read_propagation(folder.versions, layout.row_of), frame_s),
        gossip=read_node_record(folder.steps, recording.duration_s),
        frame_s=frame_s,
        zone=zone,
    )
    frames = recorder.remaining_frames(faults)
    for notice in _violation_notices(folder, violations, layout, recording.duration_s):
        notices = frames[int(notice.at_s // frame_s)].notices
        if all(other.text != notice.text for other in notices):
            notices.append(notice)
    return layout.to_json() | {"frame_s": frame_s, "scale": recording.begin.scale, "frames": frames}


def _staleness_of_frames(propagation: Propagation, frame_s: int) -> Callable[[int], dict[str, float]]:
    """Return a function that gives the oldest missing change of a frame, at each node that has no hole then."""
    by_node = oldest_missing_ms(propagation.lags, frame_s)

    def of_frame(frame: int) -> dict[str, float]:
        unknown = {hole.node for hole in propagation.holes_in(frame * frame_s, (frame + 1) * frame_s)}
        return {node_id: oldest.get(frame, 0.0) for node_id, oldest in by_node.items() if node_id not in unknown}

    return of_frame


def _uses(databases: Sequence[NodeDatabase], recording: Recording) -> Iterator[tuple[Use, PointPeriod]]:
    for database in databases:
        for window in database.windows:
            yield Use.RESERVED, PointPeriod(window.point_id, window.start_ms, window.until_ms)
        for session in database.sessions:
            yield Use.CHARGING, PointPeriod(session.point_id, session.started_ms, session.ended_ms or inf)
    for period in recording.outages.periods():
        yield Use.OUT_OF_SERVICE, period


def _violation_notices(
    folder: RunFolder, violations: Mapping[str, Sequence[Json]], layout: Layout, end_s: float
) -> Iterator[Notice]:
    """Yield each violation at the time of its last request. A violation without requests is shown at the run's end."""
    last_lines = {_last_line(violation) for of_promise in violations.values() for violation in of_promise}
    if not last_lines:
        return
    lines = (line for line in read_history(folder.history) if line["index"] in last_lines)
    times_s = {line["index"]: line["time_ns"] / 1e9 for line in lines}
    for promise, of_promise in violations.items():
        for violation in of_promise:
            point_id = violation.get("point") or ""
            where = f" at {point_id}" if point_id else ""
            at_s = times_s.get(_last_line(violation), end_s)
            yield Notice("violation", at_s, f"{promise} was broken{where}.", layout.place_of.get(point_id))


def _last_line(violation: Json) -> int | None:
    return max(violation.get("history") or (), default=None)
