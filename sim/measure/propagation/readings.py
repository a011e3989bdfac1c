"""The record of versions, as the run's ``versions.jsonl`` holds it: one line for each reading of a node's ``VersionLog``."""

from dataclasses import dataclass
from pathlib import Path
from typing import Literal

from pydantic import TypeAdapter, ValidationError

from nodes.features.load_tests.versions import EntryKind
from sim.errors import MeasureError

Ending = Literal["process", "run"]


@dataclass(frozen=True, slots=True)
class Reading:
    """One response of a node's ``VersionLog``."""

    node: str
    read_s: float
    """When the response arrived, in the history's time."""
    now_s: float
    """When the node responded, on the node's own stopwatch."""
    is_snapshot: bool
    entries: list[tuple[float, EntryKind, str, int, int]]
    """The members of each ``VersionEntry``."""
    end: Ending | None = None
    """The process or the run that ended with this reading, so that no later entry is missing."""


class ReadingsFile:
    """Reads a record that may still grow."""

    def __init__(self, path: Path) -> None:
        self._path = path
        self._position = 0
        self._parse = TypeAdapter(Reading).validate_json

    def new_readings(self) -> list[Reading]:
        """Return the complete lines since the last call; none if there is no file. Raises ``MeasureError``."""
        if not self._path.exists():
            return []
        with self._path.open("rb") as file:
            file.seek(self._position)
            lines = [line for line in file if line.endswith(b"\n")]
        self._position += sum(map(len, lines))
        try:
            return list(map(self._parse, lines))
        except ValidationError as error:
            raise MeasureError(f"{self._path}: is damaged; the report can be built without this file") from error
