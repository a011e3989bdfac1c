"""The stored results of a user's own checks. Nothing here runs a check."""

from collections.abc import Iterator, Sequence
from pathlib import Path

from pydantic import BaseModel, TypeAdapter, ValidationError

from sim.errors import ReportError
from sim.measure.run_metadata import FAIL, INVALID, PASS
from sim.runs.run_folder import RunFolder
from sim.scenario.load import load_scenario
from sim.util.wording import count


class CheckResult(BaseModel):
    """What one of the scenario's ``checks`` has found."""

    name: str
    violation_count: int | None = None
    """None if the check has not run to its end."""
    violations: list[str] = []
    """The first sentences that the check has yielded."""

    @property
    def verdict(self) -> str:
        """``PASS``, ``FAIL``, or ``INVALID`` for a check that has not run."""
        if self.violation_count is None:
            return INVALID
        return FAIL if self.violation_count else PASS

    @property
    def words(self) -> str:
        """The result in a sentence."""
        if self.violation_count is None:
            return f"The check {self.name} has not run to its end."
        if not self.violation_count:
            return f"The check {self.name} found nothing."
        first = self.violations[0].rstrip(".") if self.violations else ""
        return f"The check {self.name} found {count(self.violation_count, 'violation')}: {first}."


RESULTS = TypeAdapter(list[CheckResult])


def name_of(address: str) -> str:
    """Return the name by which reports know a check."""
    return address.rpartition(":")[2]


def read_checks(file: Path, addresses: Sequence[str] = ()) -> list[CheckResult]:
    """Return the stored results. Without the file, the checks at ``addresses`` have not run. Raises ``ReportError``."""
    if not file.exists():
        return [CheckResult(name=name_of(address)) for address in addresses]
    try:
        return RESULTS.validate_json(file.read_bytes())
    except ValidationError as error:
        raise ReportError(f"{file}: is damaged: {error.errors()[0]['msg']}") from error


def checks_of(folder: RunFolder) -> list[CheckResult]:
    """Return the results of a run's checks. A history without a scenario beside it has only the stored results."""
    addresses = load_scenario(folder.scenario).scenario.checks if folder.scenario.exists() else []
    return read_checks(folder.checks, addresses)


def violation_lines(results: Sequence[CheckResult], most: int) -> Iterator[str]:
    """Yield the first violations of each check, with the check's name."""
    for result in results:
        yield from (f"{result.name}: {sentence}" for sentence in result.violations[:most])
