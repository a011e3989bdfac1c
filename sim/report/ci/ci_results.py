"""A run's report as test cases and as a summary for CI systems."""

from pathlib import Path

from sim.measure.run_metadata import FAIL, INVALID, MODEL, PASS
from sim.report import headroom, load_summary, own_figures, routes
from sim.report.answers import unserved_words
from sim.report.challenges import why_untested
from sim.report.ci.ci_files import Case, case_table, write_ci_files
from sim.report.findings import VERDICTS
from sim.report.model import Report
from sim.report.text_table import Table
from sim.report.verdict import PROMISES, Promise, story_of


def write_ci_results(report: Report, run_dir: Path) -> None:
    """Write ``junit.xml`` and ``summary.md`` into a run's folder. Raises ``ReportError``."""
    promises = {name: _promise_case(name, promise) for name, promise in report.promises.items()}
    doubts = " ".join(finding.words for finding in report.findings if VERDICTS[finding.kind] == INVALID)
    cases = [Case("run", "The run is valid", INVALID if doubts else PASS, doubts), *promises.values()]
    needs_data = report.verdict == FAIL and report.run.mode != MODEL
    for limit in report.slo:
        result = load_summary.limit_result(limit)
        value = "" if limit.figure is None else load_summary.measured_value(limit)
        details = "; ".join(filter(None, (value, load_summary.limit_note(limit))))
        verdict = FAIL if limit.fails_the_run and needs_data else result
        cases.append(Case("limits", limit.limit, verdict, f"{result}: {details}"))
    cases += (Case("checks", check.name, check.verdict, check.words) for check in report.checks)

    figures = [[figure.words, figure.value, figure.more] for figure in load_summary.key_figures(report)]
    shown = [case for name, case in promises.items() if report.promises[name].applies and report.run.has_nodes]
    parts: list[str | Table] = [
        *load_summary.verdict_sentences(report),
        load_summary.users_words(report),
        Table("", ["Figure", "Value", "Details"], figures, words=3),
        load_summary.limit_table(report),
        *(headroom.sentences(report) if report.kind == "load" else ()),
        unserved_words(report),
        *(f"Warning: {text}" for text in report.warnings),
        load_summary.kind_table(report),
        load_summary.error_table(report),
        load_summary.whole_wait_table(report),
        routes.group_table(report),
        load_summary.usage_table(report),
        load_summary.fault_table(report),
        load_summary.never_decided_words(report),
        own_figures.table(report),
        load_summary.propagation_words(report),
        case_table("Promise", shown),
    ]
    write_ci_files(run_dir, report.run.name, report.verdict, cases, parts)


def _promise_case(name: str, promise: Promise) -> Case:
    if promise.verdict == FAIL:
        message = ": ".join([promise.damage, *(story_of(first).title for first in promise.violations[:1])])
    elif promise.challenge is not None and promise.challenge.count:
        message = promise.challenge.words
    else:
        message = why_untested(promise)
    return Case("promises", f"{name} {PROMISES[name].title}", promise.shown_verdict, message)
