"""Runs and audits one seed in the current process."""

import gc
import time
from collections.abc import Iterable, Iterator
from contextlib import contextmanager
from dataclasses import replace
from hashlib import sha256
from pathlib import Path
from tempfile import TemporaryDirectory
from types import TracebackType

from sim.audit import AuditResult, audit
from sim.engine.randomness import Randomness
from sim.errors import LaboratoryError, OwnCodeError
from sim.records.history import Json
from sim.runs.run_folder import RunFolder
from sim.runs.virtual_run import VirtualResult, VirtualRun
from sim.scenario.load import scenario_from_data
from sim.scenario.schedules.swarm import swarm
from sim.studies.explore.outcome import (
    MAILBOX,
    OUTCOME_FILE,
    Mistake,
    ReportedViolation,
    SeedOutcome,
    select_violations,
)
from sim.studies.explore.story import readable_lines
from sim.studies.explore.task import Task


def play(task: Task, planted: str | None = None) -> SeedOutcome:
    """Run and audit a task. Raises ``DocumentError`` for an invalid scenario.

    ``planted`` names the bug already planted in this process.
    """
    started_s = time.process_time()
    with _folder_for(task) as folder:
        loaded = scenario_from_data(scenario_data(task), f"seed {task.seed}")
        result: VirtualResult | None = None
        mistake: Mistake | None = None
        found: AuditResult | None = None
        own: list[ReportedViolation] = []
        audit_cpu_s = 0.0
        try:
            result = VirtualRun(loaded, folder, task.command, lambda _: None, planted=planted).play()
            played_s = time.process_time()
            found = audit(folder.path)
            own = list(_violations_of_checks(folder, found)) if loaded.scenario.checks else []
            own += _violations_of_mailboxes(result)
            audit_cpu_s = time.process_time() - played_s
        except LaboratoryError as error:
            # While shrinking, a scenario in which the user's code fails is merely no candidate.
            if isinstance(error, OwnCodeError) and task.swarm:
                raise
            mistake = mistake_with_suspects(mistake_of(error), folder.history)
        violations = [] if found is None else [*violations_in(found), *own]
        violations = with_suspects(select_violations(violations), folder.history)
        history_hash = _history_hash(folder.history)
    gc.collect()  # frees reference cycles, so that thousands of runs in one process don't accumulate them
    promises = {} if found is None else found.promises
    need_peers = ("P6", "P7") if len(loaded.scenario.network.node_ids) == 1 else ()
    verdict = "MISTAKE" if mistake is not None or found is None else found.verdict.value
    return SeedOutcome(
        seed=task.seed,
        verdict="FAIL" if own else verdict,
        trace_hash=None if result is None else result.trace_hash,
        history_hash=history_hash,
        violations=violations,
        violation_count=sum(promise.violation_count for promise in promises.values()) + len(own),
        mistake=mistake,
        figures={} if result is None else result.figures,
        agreed_ms=[] if result is None else list(result.agreed_ms),
        virtual_s=0.0 if result is None else result.virtual_s,
        cpu_s=time.process_time() - started_s,
        audit_cpu_s=audit_cpu_s,
        unchecked=[name for name, promise in promises.items() if promise.verdict == "NO DATA" or name in need_peers],
    )


def scenario_data(task: Task) -> Json:
    """Return the task's scenario as plain data, with all faults and settings drawn by the seed written out."""
    if not task.swarm:
        return task.data
    data = task.data
    if task.through_api_share is not None:
        through_api = Randomness(task.seed).stream("explore", "through_api").random() < task.through_api_share
        data = data | {"virtual": {**(data.get("virtual") or {}), "through_api": through_api}}
    drawn: Json = swarm(data, task.seed)
    return drawn


def mistake_of(error: BaseException) -> Mistake:
    """Describe the exception that ended a run."""
    cause = error.__cause__ or error
    place = getattr(error, "place", "") or _place_in_nodes(cause.__traceback__)
    return Mistake(type(cause).__name__, str(place), str(error))


def write_mistake(error: BaseException, seed: int, folder: RunFolder) -> None:
    """Save the exception that ended a run in the run's folder, so that ``replay`` can compare an unfinished run."""
    mistake = mistake_with_suspects(mistake_of(error), folder.history)
    (folder.path / OUTCOME_FILE).write_bytes(SeedOutcome(seed, "MISTAKE", mistake=mistake).to_line())


def _place_in_nodes(traceback: TracebackType | None) -> str:
    """Return the innermost function of ``nodes`` in a traceback."""
    place = ""
    while traceback is not None:
        frame = traceback.tb_frame
        module = frame.f_globals.get("__name__", "")
        if module.partition(".")[0] == "nodes":
            place = f"{module}:{frame.f_code.co_qualname}"
        traceback = traceback.tb_next
    return place


@contextmanager
def _folder_for(task: Task) -> Iterator[RunFolder]:
    if task.folder is not None:
        yield RunFolder(Path(task.folder))
        return
    with TemporaryDirectory(prefix="recarga-", ignore_cleanup_errors=True) as path:
        yield RunFolder(Path(path))


def _history_hash(path: Path) -> str:
    """Hash a history without the first line, which has time and machine."""
    try:
        with path.open("rb") as file:
            file.readline()
            return sha256(file.read()).hexdigest()[:32]
    except OSError:
        return ""


def violations_in(found: AuditResult) -> Iterator[ReportedViolation]:
    """Yield the audit's violations, in order of promises."""
    for name, promise in found.to_json().items():
        for violation in promise["violations"]:
            yield ReportedViolation(
                name,
                violation["check"],
                violation["point"],
                violation["message"],
                violation["history"],
                violation["story"],
            )


def _violations_of_checks(folder: RunFolder, found: AuditResult) -> Iterator[ReportedViolation]:
    """Run the user's own checks, and yield their violations. The word ``check`` stands in place of a promise."""
    from sim.report.own_checks.check_runner import run_checks  # other seeds need not wait for the report's imports

    for result in run_checks(folder.path, found.to_json()):
        yield from (ReportedViolation("check", result.name, None, text, [], [text]) for text in result.violations)


def _violations_of_mailboxes(result: VirtualResult) -> Iterator[ReportedViolation]:
    """Yield a violation for each change of a point outside its mailbox. The changed field stands in place of a check."""
    for (point_id, field), text in result.outside_writes.items():
        yield ReportedViolation(MAILBOX, field, point_id, text, [], [text])


_LAST_LINES = 60
"""Number of history lines before an exception that are searched for vehicles."""


def with_suspects(violations: list[ReportedViolation], history: Path) -> list[ReportedViolation]:
    """Add groups of vehicles that may suffice to reproduce each violation, the smallest group first.

    The groups are the vehicles in the evidence, the users of the violation's point, and the users of the point's node.
    These groups spare the shrinker most tries.
    """
    lines = readable_lines(history) if violations else []
    return [replace(violation, suspects=_groups(violation, lines)) for violation in violations]


def mistake_with_suspects(mistake: Mistake, history: Path) -> Mistake:
    """Add the vehicles that sent the last requests before the exception."""
    return replace(mistake, suspects=[group for group in [_vehicles(readable_lines(history)[-_LAST_LINES:])] if group])


def _groups(broken: ReportedViolation, lines: list[Json]) -> list[list[int]]:
    point = broken.point or ""
    owner = point.partition(".")[0]
    groups = [
        _vehicles(lines[index] for index in broken.history if index < len(lines)),
        _vehicles(line for line in lines if line.get("point") == point),
        _vehicles(line for line in lines if line.get("point", "").partition(".")[0] == owner),
    ]
    return [list(vehicles) for vehicles in dict.fromkeys(tuple(group) for group in groups if group)]


def _vehicles(lines: Iterable[Json]) -> list[int]:
    return sorted({line["vehicle"] for line in lines if line.get("vehicle", -1) >= 0})
