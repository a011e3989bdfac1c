"""Writes a file of charging sessions, and reads it as a scenario does."""

from pathlib import Path

import pytest

from nodes.util.documents import DocumentError
from sim.city.recordings.session_file import RecordedSession, read_session_file
from sim.fleet.recorded_sessions import read_sessions
from sim.scenario.schema import Replay


def read(folder: Path, content: str, **more: object) -> list[RecordedSession]:
    path = folder / "sessions.csv"
    path.write_text(content)
    return read_sessions(Replay.model_validate({"path": str(path), **more}))


def warnings(folder: Path, **more: object) -> list[str]:
    """Return the warnings about the file that was read last."""
    return read_session_file(Replay.model_validate({"path": str(folder / "sessions.csv"), **more})).warnings


def refusal(folder: Path, content: str, **more: object) -> str:
    with pytest.raises(DocumentError) as caught:
        read(folder, content, **more)
    return str(caught.value).replace(f"{folder}/", "")
