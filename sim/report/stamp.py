"""Tells whether a run's stored report still stands, so that a comparison needn't audit the run again."""

from hashlib import file_digest, sha256
from pathlib import Path

from nodes.util.version import VERSION
from sim.errors import ReportError
from sim.records.files import replace_file
from sim.report.files import read_report
from sim.report.model import Report
from sim.runs.run_folder import RunFolder

_IGNORED_FOLDERS = ("tables", "charts", "compose")
_IGNORED_SUFFIXES = (".html", ".xml", ".md", ".sha256", ".log", ".pyc", ".db-shm")
"""Endings of the files that no audit and no report reads."""


def stamp_report(run_dir: Path) -> None:
    """Store the hash of a report that was just built from a new audit. Raises ``ReportError``."""
    replace_file(RunFolder(run_dir).report_stamp, _hash_of(run_dir), ReportError)


def stamped_report(run_dir: Path) -> Report | None:
    """Return the run's report if this version has made it, and no file has changed since. Raises ``ReportError``."""
    stamp = RunFolder(run_dir).report_stamp
    return read_report(run_dir) if stamp.is_file() and stamp.read_bytes() == _hash_of(run_dir) else None


def _hash_of(run_dir: Path) -> bytes:
    """Return a hash of this version, of ``report.json``, and of every file from which the report may be made."""
    total = sha256(VERSION.encode())
    for path in sorted(run_dir.rglob("*")):
        name = path.relative_to(run_dir)
        if path.is_file() and name.parts[0] not in _IGNORED_FOLDERS and name.suffix not in _IGNORED_SUFFIXES:
            try:
                with path.open("rb") as file:
                    total.update(bytes(name) + file_digest(file, "sha256").digest())
            except OSError as error:
                raise ReportError(f"{path}: cannot be read: {error.strerror}") from error
    return f"{total.hexdigest()}\n".encode()
