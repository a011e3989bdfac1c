"""Removes an earlier result's files for CI when a command line is refused, so that CI can't publish them as this result."""

from itertools import zip_longest
from pathlib import Path
from typing import Any

from typer.core import TyperCommand


class CommandWithResults(TyperCommand):
    """A command that writes ``junit.xml`` and ``summary.md``: ``run``, ``sweep`` or ``compare``."""

    def parse_args(self, ctx: Any, args: list[str]) -> list[str]:
        """Parse the command line. Before a usage error, remove the files at the place that the line names."""
        words = list(args)  # parsing consumes the list
        try:
            return super().parse_args(ctx, args)
        except Exception as error:  # the class of a usage error depends on typer's version
            if getattr(error, "exit_code", 0) and (out := _value_of_out(words)):
                self._remove_results(Path(out))
            raise

    def _remove_results(self, out: Path) -> None:
        from sim.cli.studies.compare import remove_earlier_comparison
        from sim.report.ci.ci_files import remove_earlier_results

        if self.name == "compare":
            remove_earlier_comparison(out)
        else:
            remove_earlier_results(out)


def _value_of_out(words: list[str]) -> str:
    """Return the value of ``--out`` in a command line that can't be parsed; empty if the line has none."""
    for word, following in zip_longest(words, words[1:], fillvalue=""):
        if word == "--out":
            return following
        if word.startswith("--out="):
            return word.removeprefix("--out=")
    return ""
