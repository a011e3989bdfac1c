"""Writes the nodes' readings into the run's record of versions, in virtual time and on real nodes alike."""

from pathlib import Path

import orjson

from nodes.features.load_tests.versions import Versions
from sim.measure.propagation.readings import Ending, Reading


class VersionRecorder:
    """Appends each reading to the file at once, because the live view follows the file."""

    def __init__(self, path: Path) -> None:
        self.cursors: dict[str, int] = {}
        """Where the next reading of each node begins."""
        self._path = path

    def add(self, node_id: str, read_s: float, versions: Versions, end: Ending | None = None) -> None:
        """Add a response that arrived at the history's ``read_s``."""
        entries = [(entry.at_s, entry.kind, entry.subject, entry.epoch, entry.seq) for entry in versions.entries]
        reading = Reading(node_id, read_s, versions.now_s, versions.is_snapshot, entries, end)
        with self._path.open("ab") as file:
            file.write(orjson.dumps(reading, option=orjson.OPT_APPEND_NEWLINE))
        self.cursors[node_id] = versions.cursor
