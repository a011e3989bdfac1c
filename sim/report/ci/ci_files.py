"""Writes a result for CI systems: ``junit.xml`` for their lists of tests, and ``summary.md`` for a job's summary."""

import re
from collections import Counter
from collections.abc import Iterable, Sequence
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path
from xml.etree.ElementTree import Element, SubElement, indent, tostring

from nodes.util.files import checked_output
from sim.errors import ReportError
from sim.measure.run_metadata import FAIL, INVALID, PASS
from sim.records.files import replace_file, run_mark
from sim.report.text_table import Table
from sim.report.wording import visible

_FILES = {
    "junit.xml": re.compile(rb"<\?xml [^>]*>\n<testsuites tests=\S+ failures=\S+ errors=\S+ time=\"0\">"),
    "summary.md": re.compile(rb"## [A-Z ]+: "),
}
"""The files, each with the beginning that tells it from another program's file in a folder that no run has marked."""
_TAGS = {PASS: "system-out", FAIL: "failure", INVALID: "error"}
"""The element for a test case's message, by the verdict. A case with any other verdict is skipped."""
_NOT_XML = re.compile("[\ud800-\udfff\ufffe\uffff]")
_MARKUP = re.compile(r"[\\`*\[\]|~$#@]|(?<![^\W_])_|_(?![^\W_])|:(?=\S)|(?<=www)\.")
"""Matches the characters that could begin formatting, a link or a mention in Markdown."""


@dataclass(frozen=True, slots=True)
class Case:
    """A test case, such as a promise or a limit."""

    group: str
    name: str
    verdict: str
    message: str


def write_ci_files(folder: Path, name: str, verdict: str, cases: Sequence[Case], parts: Iterable[str | Table]) -> None:
    """Write both files into a folder. ``parts`` are the summary's paragraphs and tables. Raises ``ReportError``."""
    blocks = [f"## {verdict}: {_as_text(name)}"]
    blocks += (_as_text(part) if isinstance(part, str) else _markdown_table(part) for part in parts)
    summary = "\n\n".join(filter(None, blocks))
    for file, text in zip(_FILES, (_junit(name, cases), summary), strict=True):
        replace_file(folder / file, _NOT_XML.sub("?", visible(f"{text}\n")).encode(), ReportError)


def check_ci_files(folder: Path) -> None:
    """Raise ``FileExistsError`` if ``write_ci_files`` would replace another program's file in a folder."""
    for name in _FILES:
        _checked(folder, name)


def _checked(folder: Path, name: str) -> Path:
    if run_mark(folder).is_file():
        return folder / name
    return checked_output(folder / name, "a result of Recarga", _FILES[name].match)


def remove_ci_files(folder: Path) -> None:
    """Remove both files of an earlier command, so that CI can't publish them as the result of a command that fails."""
    for name in _FILES:
        with suppress(OSError):  # writing the new files reports the problem
            _checked(folder, name).unlink()


def remove_earlier_results(folder: Path | None) -> None:
    """Do ``remove_ci_files`` if a folder holds the results of a run or a sweep, and not somebody else's files."""
    if folder is not None and any((folder / name).exists() for name in ("report.json", "sweep.json")):
        remove_ci_files(folder)


def case_table(title: str, cases: Iterable[Case]) -> Table:
    """Return test cases as a table of the summary."""
    return Table(title, [title, "Result", "Details"], [[case.name, case.verdict, case.message] for case in cases], 3)


def _junit(name: str, cases: Sequence[Case]) -> str:
    tags = [_TAGS.get(case.verdict, "skipped") for case in cases]
    counts = Counter(tags)
    totals = {"tests": str(len(cases)), "failures": str(counts["failure"]), "errors": str(counts["error"]), "time": "0"}
    suites = Element("testsuites", totals)
    suite = SubElement(suites, "testsuite", totals, name=name, skipped=str(counts["skipped"]))
    for case, tag in zip(cases, tags, strict=True):
        test = SubElement(suite, "testcase", classname=f"{name}.{case.group}", name=case.name, time="0")
        SubElement(test, tag, {} if case.verdict == PASS else {"message": case.message}).text = case.message
    indent(suites)
    return tostring(suites, encoding="unicode", xml_declaration=True)


def _markdown_table(table: Table) -> str:
    if table.notes:
        with_notes = [[*row, table.notes.get(index, "")] for index, row in enumerate(table.rows)]
        table = Table(table.title, [*table.columns, "Note"], with_notes, table.words)
    header, *rows = ([_as_text(cell) for cell in row] for row in (table.columns, *table.rows))
    alignments = ["---" if column < table.words else "---:" for column in range(len(header))]
    return "\n".join(f"| {' | '.join(row)} |" for row in (header, alignments, *rows)) if rows else ""


def _as_text(words: str) -> str:
    """Return Markdown that shows the words as they are, on one line."""
    escaped = _MARKUP.sub(r"\\\g<0>", " ".join(words.split())).replace("&", "&amp;")
    return re.sub("<(?![ =])", "&lt;", escaped)
