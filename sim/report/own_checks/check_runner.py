"""Runs a user's own checks on a run that has just ended, and stores the results in the run's folder."""

from collections.abc import Mapping
from pathlib import Path
from typing import Any

from nodes.util.documents.problems import one_line
from recarga._finished_run import Run
from sim.errors import ReportError
from sim.own_code.loading import forked_workers, load
from sim.own_code.mistakes import mistake, reported
from sim.records.files import replace_file
from sim.report.build import report_of
from sim.report.files import write_tables
from sim.report.own_checks.results import RESULTS, CheckResult, name_of
from sim.report.run_files import read_run_files
from sim.runs.run_folder import RunFolder
from sim.scenario.load import load_scenario

_CPU_S_MAX = 60.0
_CHECK_S_MAX = 300.0
"""Time limit of a check, which may wait for other processes."""
_KEPT_MAX = 100
"""Number of a check's violations whose sentences are kept."""
_SENTENCE_CHARS_MAX = 1_000


def run_checks(run_dir: Path, audit: Mapping[str, Any]) -> list[CheckResult]:
    """Run the scenario's checks, if any. ``audit`` is the audit's result as JSON data. Raises ``OwnCodeError``.

    Only the command that has played a run may call this function: looking at a folder must execute none of its code.
    """
    folder = RunFolder(run_dir)
    if not (addresses := load_scenario(folder.scenario).scenario.checks):
        return []
    report = report_of(read_run_files(run_dir), audit, heeds_checks=False)
    write_tables(report, run_dir)
    run = Run(run_dir, report)
    with forked_workers():
        results = [_result_of(address, run) for address in addresses]
    replace_file(folder.checks, RESULTS.dump_json(results, indent=2), ReportError)
    return results


def _result_of(address: str, run: Run) -> CheckResult:
    check = load(address, "check")
    found = 0
    kept: list[str] = []
    with reported(address, _CPU_S_MAX, _CHECK_S_MAX):
        sentences = check(run)
        try:
            while True:
                sentence = next(sentences)
                if not isinstance(sentence, str):
                    raise mistake(address, f"yields {sentence!r:.60}; yield a sentence for each violation", sentences)
                found += 1
                if len(kept) < _KEPT_MAX:
                    kept.append(one_line(sentence[:_SENTENCE_CHARS_MAX]))
        except StopIteration as end:
            if end.value is not None:
                raise mistake(
                    address, f"returns {end.value!r:.60}; yield a sentence for each violation", check
                ) from None
    return CheckResult(name=name_of(address), violation_count=found, violations=kept)
