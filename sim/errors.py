"""The laboratory's exceptions. The messages are for users, and name the file, seed or option, the problem and the remedy.

::

    LaboratoryError
    ├── AuditError       a run's files cannot be read for the audit         sim.audit
    ├── ChildError       a process did not start, or ended unexpectedly     sim.worlds
    ├── CommandError     a command cannot continue                          sim.cli
    ├── DockerError      Docker is missing, or its command has failed       sim.worlds
    ├── ExperimentError  a sweep or a comparison cannot continue            sim.studies.experiments
    │   └── BadSweep
    ├── ExploreError     an exploration cannot continue                     sim.studies.explore
    │   ├── BadSeeds
    │   ├── WorkerDied
    │   └── ReplayError
    ├── HistoryError     a history file cannot be read                      sim.records.history
    ├── MeasureError     a run cannot be measured                           sim.measure
    ├── OwnCodeError     a user's own code has a mistake                    sim.own_code
    ├── PlantingError    a bug cannot be planted                            sim.studies.planted_bugs
    ├── ReportError      a run cannot be reported                           sim.report
    ├── TargetError      another's server, or its adapter, cannot be used   sim.studies.outside
    └── WorkerError      a worker process cannot be used                    sim.engine.processes

An invalid scenario is a ``nodes.util.documents.DocumentError``, like every invalid document. A broken promise is a result
of the audit, not an exception.
"""


class LaboratoryError(Exception):
    """Base class of the laboratory's exceptions."""


class AuditError(LaboratoryError):
    """The audit cannot read a run's files, and gives no verdict. The text names file, line or row, and problem."""


class MeasureError(LaboratoryError):
    """A run's files cannot be read for measuring. The text is a single line with file, place and problem."""


class ReportError(LaboratoryError):
    """A run cannot be reported. The text is a single line with file, place and problem."""


class TargetError(LaboratoryError):
    """A server tested from outside, or the server's adapter, cannot be used.

    The text names request or line, and reason.
    """


class OwnCodeError(LaboratoryError):
    """A user's strategy, behaviour or check has a mistake. The text names the user's file and line."""


class WorkerError(LaboratoryError):
    """A worker process cannot be used."""


class ExperimentError(LaboratoryError):
    """A sweep or a comparison cannot continue."""


class BadSweep(ExperimentError):
    """An option or a range of a sweep is invalid."""


class ExploreError(LaboratoryError):
    """An exploration cannot continue."""


class BadSeeds(ExploreError):
    """``--seeds`` is not a valid range."""


class WorkerDied(ExploreError):
    """A worker process ended while running ``seed``. The message includes the end of the process's stderr."""

    def __init__(self, seed: int, how: str) -> None:
        super().__init__(f"seed {seed}: its worker process {how}")
        self.seed = seed


class ReplayError(ExploreError):
    """A run folder cannot be replayed. The text names file and problem."""
