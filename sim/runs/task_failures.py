"""Fails a run on real processes in which a node has survived an unexpected exception, so that a restart hides no bug."""

from pathlib import Path

from nodes.util.supervisor import FAILURE_MESSAGE
from sim.errors import LaboratoryError


def check_no_task_failed(logs: Path) -> None:
    """Raise ``LaboratoryError`` if a node's log in the folder ``logs`` reports a failed task."""
    for path in sorted(logs.glob("*.log")):
        if FAILURE_MESSAGE.encode() in path.read_bytes():
            raise LaboratoryError(f"a node's background task has failed: search {path} for '{FAILURE_MESSAGE}'")
