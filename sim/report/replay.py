"""The replay on a report's page."""

from pathlib import Path
from typing import NamedTuple

from markupsafe import Markup

from sim.errors import MeasureError, ReportError
from sim.measure.databases import read_databases
from sim.measure.recording import Recording, read_recording
from sim.report.charts import script_json
from sim.report.model import Report
from sim.report.verdict import PROMISES
from sim.report.watch.page import script, style
from sim.report.watch.replay import replay_of
from sim.runs.run_folder import RunFolder


class Replay(NamedTuple):
    """The parts of a page that make up the replay."""

    data: Markup
    script: Markup
    style: Markup


def build_replay(report: Report, run_dir: Path, recording: Recording | None = None) -> Replay | None:
    """Return a run's replay; None without nodes. ``recording`` is the history, if already read. Raises ``ReportError``."""
    if not report.run.has_nodes:
        return None
    folder = RunFolder(run_dir)
    violations = {
        f"{name} “{PROMISES[name].title}”": [found for found in promise.violations if isinstance(found, dict)]
        for name, promise in report.promises.items()
        if name in PROMISES
    }
    try:
        recording = recording or read_recording(folder.history)
        node_ids = [node.id for node in report.nodes]
        databases = read_databases(folder.nodes, node_ids, unused_points=recording.begin.unused_points)
        zone = report.run.zone if report.run.has_times_of_day else None
        data = replay_of(folder, recording, databases, zone, violations)
    except MeasureError as error:
        raise ReportError(str(error)) from error
    return Replay(script_json(data), Markup(script("replay")), Markup(style()))  # noqa: S704 - files of ours
