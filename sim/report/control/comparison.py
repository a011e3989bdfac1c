"""The control run: the same drivers without concurrency control, to show that the scenario can break P1."""

from pathlib import Path

from pydantic import BaseModel, ConfigDict

from sim.errors import ReportError
from sim.records.files import read_versioned
from sim.report.diagram import Diagram
from sim.report.wording import count

SCHEMA_VERSION = 1
_MECHANISMS = {"mailbox": "the mailbox", "row_lock": "the row lock", "optimistic": "the version check"}


class Control(BaseModel):
    """The result of ``recarga run --control``, and the content of ``control.json``."""

    model_config = ConfigDict(frozen=True, defer_build=True)

    schema_version: int = SCHEMA_VERSION
    strategy: str
    """Concurrency strategy of the main run, which the control run lacked."""
    double_bookings: int
    """Number of reservations granted although another reservation held part of the window."""
    diagram: Diagram | None
    """Sequence diagram of the first double booking."""
    command: str
    """Command that plays the control run alone, with a separate report."""
    error: str | None = None
    """Name of the error that ended the control run early.

    ``double_bookings`` then covers only the time before the error.
    """

    @property
    def words(self) -> str:
        """The result in a sentence."""
        found = count(self.double_bookings, "double booking") if self.double_bookings else "no double booking either"
        early = "" if self.error is None else f" until it ends early with {self.error}"
        mechanism = _MECHANISMS.get(self.strategy, "your strategy")
        return f"Without {mechanism}, the same run has {found}{early}."


def read_control(path: Path) -> Control | None:
    """Read ``control.json``; None if the run had no control. Raises ``ReportError``."""
    return read_versioned(path, SCHEMA_VERSION, Control.model_validate, ReportError) if path.exists() else None
